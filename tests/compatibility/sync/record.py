#!/usr/bin/env python3
"""Records in releases/NAME what the muster-sync of a release offers, and what it writes to real servers.

    MUSTERD=path/to/musterd SYNC_PROGRAM=path/to/muster-sync tests/compatibility/sync/record.py NAME
"""
import json
import sys

import imported
import reserves
import scenario
import since_0_3

# isort: split
import interface


def record(registries, folder):
    registries.fill(scenario.originals(), registries.zookeeper.client)
    syncs = registries.start_links()
    held, facts = registries.held(), scenario.facts(syncs["endpoints"])
    folder.mkdir(parents=True)
    interface.write_facts(folder / "interface.txt", facts)
    write_held(folder / "held.json", held)


def record_notes(registries, folder):
    def noted():
        held = registries.held()
        assert all(any(key.startswith(since_0_3.NOTES) for key in held[side]) for side in ("etcd", "zookeeper")), held
    registries.fill(since_0_3.originals(), registries.zookeeper.client)
    registries.start_links(since_0_3.LINKS)
    registries.wait(noted)
    write_held(folder / "noted.json", registries.held())


def write_held(path, held):
    lines = {side: [f"{json.dumps(key)}: {json.dumps(one)}" for key, one in held[side].items()] for side in held}
    parts = [f'"{side}": {{\n' + ",\n".join(lines[side]) + "}" for side in held]
    path.write_text("{" + ",\n".join(parts) + "}\n", encoding="ascii")


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    folder = scenario.RELEASES / sys.argv[1]
    if folder.exists():
        sys.exit(f"{folder} is recorded already.")
    for step in (record, record_notes):
        registries = scenario.Registries()
        try:
            registries.setUp()
            step(registries, folder)
        finally:
            registries.doCleanups()
    imported.record(folder / "imported")
    reserves.record(folder / "reserves")
    reserves.record(folder / "reserves_below_two", *reserves.BELOW_TWO)


if __name__ == "__main__":
    main()
