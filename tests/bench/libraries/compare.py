"""Measures each part of our own that replaces a library, beside that library. Called by `tests/bench/run libraries`."""
import argparse
import contextlib
import socket
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / "bench"), str(ROOT / "tests" / "support")]

import load
import population as people
from credentials import Authority
from servers import Process, free_port

PROGRAMS = ROOT / "build" / "shipped-bench" / "tests" / "bench" / "libraries"


class EmptyServer(Process):
    def __init__(self, directory, kind, certificate):
        super().__init__(directory, core=0, port=free_port())
        self.words = [kind, str(self.port), *certificate]

    def command(self):
        return [str(PROGRAMS / "libraries_server"), *self.words]

    def ready(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


def serving(folder, certificate, rounds):
    """Returns the nanoseconds of CPU time for a request, at our listener and at Beast's."""
    requests, scheme = folder / "requests", "https" if certificate else "http"
    people.write_requests(requests, [people.heartbeat(0)])
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(EmptyServer(folder / kind, kind, certificate)) for kind in ("own", "beast")]
        times = [[1e9 / load.measure(server, requests, 2, scheme)["per_cpu_second"] for server in servers]
                 for _ in range(rounds)]
    return [statistics.median(column) for column in zip(*times, strict=True)]


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run libraries", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="of 2 s, for each server (5)")
    options = parser.parse_args()
    lines = subprocess.run([PROGRAMS / "libraries_in_memory"], stdout=subprocess.PIPE, text=True, check=True).stdout
    rows = [line.split("\t") for line in lines.splitlines()]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        rows.append(["serve an empty response", *serving(folder, (), options.rounds)])
        rows.append(["the same over TLS", *serving(folder, Authority(folder).issue("server"), options.rounds)])
    print("| work | own code, µs | library, µs | library / own |\n|---|---|---|---|")
    for work, own, library in rows:
        own_us, library_us = float(own) / 1000, float(library) / 1000
        print(f"| {work} | {own_us:,.2f} | {library_us:,.2f} | {library_us / own_us:.2f} |")


if __name__ == "__main__":
    main()
