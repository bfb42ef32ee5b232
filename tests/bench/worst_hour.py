#!/usr/bin/env python3
"""Measures what operators run when much has failed: `muster history` over many events, `muster services` in a wide
failover, and changes in a service whose reserve has `muster-reserve-below`.

    MUSTERD=build/release/bin/musterd tests/bench/worst_hour.py
"""
import itertools
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "functional"))

import histories
import musterd
import stored_events
from muster_command import binary, path, url

EVENTS = 237_000
LONG = {"interval_s": 1200, "duration_s": 3600}
RESERVE = {"muster-reserve": "true"}


def node_seconds(node: musterd.Daemon) -> float:
    threads = Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")
    return sum(int(one.read_text().split()[0]) for one in threads) / 1e9


def cost(node: musterd.Daemon, work: Callable[[], object]) -> tuple[float, float, float]:
    """The elapsed time, and the CPU time of the node and of the command, in seconds."""
    def clocks() -> tuple[float, float, float]:
        return time.monotonic(), node_seconds(node), sum(os.times()[2:4])
    before = clocks()
    work()
    after = clocks()
    return after[0] - before[0], after[1] - before[1], after[2] - before[2]


def run(node: musterd.Daemon, command: str) -> None:
    subprocess.run([binary(), command, "--nodes", url(node)], check=True, stdout=subprocess.DEVNULL)


def register(node: musterd.Daemon, instances: Iterable[tuple[str, str, dict[str, Any]]]) -> None:
    with node.connect() as connection:
        for batch in itertools.batched(instances, 100, strict=False):
            for service, name, fields in batch:
                connection.send("PUT", path(service, name), {}, {"lease": LONG, **fields})
            assert all(connection.read().status < 300 for _ in batch)


def busy_day() -> Iterator[dict[str, Any]]:
    """In 12 hours, 500 services of 10 instances are deployed again and again, and every tenth new instance crashes."""
    for turn in itertools.count():
        second, service, version = turn * 0.36, f"service-{turn // 10 % 500}", turn // 5000
        old, new = (f"{service}-{one}-{turn % 10}" for one in (version, version + 1))
        address = f"10.0.{turn % 200}.{turn % 250}"
        yield histories.comes(second, new, service=service, version=str(version + 1), address=address)
        yield histories.leaves(second + 1, old, service=service, version=str(version), address=address)
        if turn % 10 == 0:
            yield from histories.blips(second + 2, name=new, service=service, version=str(version + 1), address=address)


def history() -> None:
    node = musterd.Daemon()
    stored_events.store(node.data_dir, itertools.islice(busy_day(), EVENTS), [], histories.at(0), histories.END)
    with node:
        elapsed, of_node, of_command = min(cost(node, lambda: run(node, "history")) for _ in range(3))
    print(f"muster history, {EVENTS} events: {elapsed:.2f} s; "
          f"CPU of the node {of_node:.2f} s, of the command {of_command:.2f} s")


def failover(services: int) -> float:
    with musterd.Daemon() as node:
        for name, fields in ("spare", {"metadata": RESERVE}), ("own", {}), ("own", {"status": "DOWN"}):
            register(node, ((f"s{number}", name, fields) for number in range(services)))

        def once(number: int) -> float:
            register(node, [("other", str(number), {})])  # so that no page is cached
            return cost(node, lambda: run(node, "services"))[1]
        return min(map(once, range(3)))


def threshold(instances: int) -> float:
    with musterd.Daemon() as node:
        register(node, [("s", "spare", {"metadata": {**RESERVE, "muster-reserve-below": str(instances)}})])
        changes = (("s", str(number), {"status": status}) for status in ("UP", "DOWN") for number in range(instances))
        return cost(node, lambda: register(node, changes))[1]


def main() -> None:
    history()
    for title, measure, size in (("muster services in a failover", failover, 400),
                                 ("changes under muster-reserve-below", threshold, 1000)):
        few, many = measure(size), measure(10 * size)
        print(f"{title}: CPU of the node {few * 1000:.1f} ms for {size}, {many * 1000:.1f} ms for {10 * size}; "
              f"ratio {many / few:.1f}")


if __name__ == "__main__":
    main()
