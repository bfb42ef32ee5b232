"""Measures what checks cost three nodes, and heartbeats beside them. Called by `tests/bench/run checks`.

Each instance has its own loopback address and an HTTP check every 10 s. All pass at first; then the server of a tenth
of them freezes. Heartbeats are measured before the first check, and after that.
"""
import argparse
import contextlib
import http.client
import json
import multiprocessing
import os
import signal
import socket
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from load import background
from nodes import Cluster, document, until

SERVER_CORE, LOAD_CORE = 0, 1
LEASED, HEARTBEATS_PER_S, WRITERS = 300, 500, 50


def serve(listener):
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")


@contextlib.contextmanager
def target():
    """Yields its port and its process. The benchmark has a network of its own, so it may listen on all addresses."""
    with socket.create_server(("0.0.0.0", 0), backlog=1024) as listener:
        process = multiprocessing.Process(target=serve, args=(listener,))
        process.start()
        try:
            yield listener.getsockname()[1], process
        finally:
            process.kill()
            process.join()


def register(node, numbers, ports):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port)) as connection:
        for number in numbers:
            body = {"address": f"127.1.{number // 250}.{number % 250 + 1}", "port": ports[number % 10 == 0],
                    "check": {"kind": "http", "path": "/health", "interval_s": 10}}
            connection.request("PUT", f"/v1/services/checked-{number // 20}/instances/i{number}", json.dumps(body))
            response = connection.getresponse()
            text = response.read()
            if response.status != 201:
                raise SystemExit(f"registration {number}: {text}")


def all_show_up(cluster, count):
    return all(document(node.port, "/v1/summary")["statuses"].get("UP") == LEASED + count for node in cluster.nodes)


def measure(cluster, seconds):
    """Returns the p99 of heartbeats in milliseconds, and the part of a core that all nodes have used."""
    before, began = sum(node.cpu_seconds() for node in cluster.nodes), time.monotonic()
    with background("probe", cluster.nodes[0].port, LEASED, HEARTBEATS_PER_S, seconds) as report:
        pass
    if report["refused"]:
        raise SystemExit(f"{report['refused']} heartbeats were refused")
    return report["p99_ms"], (sum(node.cpu_seconds() for node in cluster.nodes) - before) / (time.monotonic() - began)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--size", type=int, default=10_000, help="checked instances")
    parser.add_argument("--rounds", type=int, default=3, help="of 10 s, with and without checks")
    options = parser.parse_args()
    os.sched_setaffinity(0, {LOAD_CORE})
    with tempfile.TemporaryDirectory() as folder, target() as (passing, _), target() as (hanging, freezes):
        cluster = Cluster(Path(folder), 3, [SERVER_CORE] * 3)
        for node in cluster.nodes:
            node.more = '[checks]\nallow = ["127.1.0.0/16"]'
        with cluster, ThreadPoolExecutor(WRITERS) as writers:
            cluster.fill(LEASED)
            without = [measure(cluster, 10) for _ in range(options.rounds)]
            began = time.monotonic()
            list(writers.map(lambda first: register(cluster.nodes[first % 3], range(first, options.size, WRITERS),
                                                    (passing, hanging)), range(WRITERS)))
            print(f"{WRITERS} writers registered {options.size:,} in {time.monotonic() - began:.1f} s", flush=True)
            until(60, lambda: all_show_up(cluster, options.size), "all checks to pass")
            os.kill(freezes.pid, signal.SIGSTOP)
            began = time.monotonic()
            working = options.size - len(range(0, options.size, 10))
            until(120, lambda: all_show_up(cluster, working), "the hanging instances to be hidden")
            print(f"A tenth hangs, and is DOWN after {time.monotonic() - began:.0f} s", flush=True)
            beside = [measure(cluster, 10) for _ in range(options.rounds)]
            if not all_show_up(cluster, working):
                raise SystemExit("an instance has changed its status")
    print("| | p99 of heartbeats, ms | part of a core, all nodes |\n|---|---|---|")
    for title, rounds in (("without checks", without), ("with checks", beside)):
        delays, cores = zip(*rounds, strict=True)
        print(f"| {title} | {statistics.median(delays):.2f} ({min(delays):.2f}-{max(delays):.2f}) | "
              f"{statistics.median(cores):.3f} |")


if __name__ == "__main__":
    main()
