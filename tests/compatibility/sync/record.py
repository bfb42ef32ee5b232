#!/usr/bin/python3
"""Records in releases/NAME what the muster-sync of a release offers, and what it writes to real servers.

    MUSTERD=path/to/musterd SYNC_PROGRAM=path/to/muster-sync tests/compatibility/sync/record.py NAME
"""
import json
import sys

import scenario

# isort: split
import interface


def record(registries, folder):
    registries.fill(scenario.originals(), registries.zookeeper.client)
    syncs = registries.start_links()
    held, facts = registries.held(), scenario.facts(syncs["endpoints"])
    folder.mkdir(parents=True)
    interface.write_facts(folder / "interface.txt", facts)
    lines = {side: [f"{json.dumps(key)}: {json.dumps(one)}" for key, one in held[side].items()] for side in held}
    parts = [f'"{side}": {{\n' + ",\n".join(lines[side]) + "}" for side in held]
    (folder / "held.json").write_text("{" + ",\n".join(parts) + "}\n", encoding="ascii")


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    folder = scenario.RELEASES / sys.argv[1]
    if folder.exists():
        sys.exit(f"{folder} is recorded already.")
    registries = scenario.Registries()
    try:
        registries.setUp()
        record(registries, folder)
    finally:
        registries.doCleanups()


if __name__ == "__main__":
    main()
