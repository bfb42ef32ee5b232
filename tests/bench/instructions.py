"""Counts the instructions that musterd executes for a request, and compares them with instructions.json.

Called by `tests/run instructions`. Unlike a time, the count hardly depends on what else the machine does."""
import argparse
import contextlib
import json
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))

import nodes
import population as people
from servers import Musterd, StartFailed, find_musterd

RECORDS = Path(__file__).with_name("instructions.json")
INSTANCES = 2_000
ALLOWED_GROWTH = 0.1
ALLOWED_GROWTH_ELSEWHERE = 0.5  # other compilers and processors need other instructions for the same work


def renewal(number):
    return (f"PUT /v1/services/{people.service_of(number)}/instances/{people.instance_id(number)}/renew HTTP/1.1\r\n"
            "Host: 127.0.0.1\r\nContent-Length: 0\r\n\r\n").encode()


# For each kind of request: the expected status, and a function that builds it for an instance and a round.
KINDS = {
    "heartbeat": (200, lambda number, _: people.heartbeat(number)),
    "renewal": (204, lambda number, _: renewal(number)),
    "registration": (204, people.registration),
}


class CountedMusterd(Musterd):
    """Runs under callgrind. It has no data directory, so that no snapshot falls into a count."""

    ready_within = 120.0

    def command(self):
        return ["valgrind", "--tool=callgrind", f"--callgrind-out-file={self.directory}/callgrind",
                str(find_musterd()), "--listen", f"127.0.0.1:{self.port}", "--in-memory"]

    def count(self, work, profile):
        """Returns the instructions of all threads during `work`, outside of the kernel. Saves their profile."""
        self._tell("zero")
        work()
        self._tell("dump")
        next(self.directory.glob("callgrind.[0-9]*")).replace(profile)
        return int(re.search(r"^summary: (\d+)", profile.read_text(errors="replace"), re.MULTILINE)[1])

    def _tell(self, command):
        run = subprocess.run(["vgdb", f"--pid={self.pid()}", command], capture_output=True, text=True, timeout=120,
                             check=False)
        if run.returncode != 0:
            sys.exit(f"vgdb {command} failed:\n{run.stdout}{run.stderr}")


def processor():
    """glibc and simdjson choose their code by the processor. Under valgrind, all with AVX2 look the same."""
    has_avx2 = re.search(r"\bavx2\b", Path("/proc/cpuinfo").read_text())
    return platform.machine() + (" with AVX2" if has_avx2 else "")


def measure(out, rounds):
    """Returns the compiler and processor, and the instructions for each kind of request. Timers add a little to each
    count, and more on a busy machine, so the lowest of all rounds is taken."""
    counts = {kind: [] for kind in KINDS}
    with CountedMusterd(out) as node, contextlib.closing(people.Connection(node.port)) as connection:
        def send(kind, version):
            status, request = KINDS[kind]
            statuses = {connection.exchange(request(number, version)) for number in range(INSTANCES)}
            if statuses != {status}:
                sys.exit(f"A {kind} should get {status}, but the responses had {sorted(statuses)}; see {node.log}")

        build = nodes.document(node.port, "/v1/node")["build"]
        print(f"Counting with {INSTANCES:,} instances, over one connection", flush=True)
        send("registration", 0)
        send("heartbeat", 0)
        for version in range(1, rounds + 1):
            print(f"  round {version} of {rounds}", flush=True)
            for kind, seen in counts.items():
                total = node.count(lambda kind=kind, version=version: send(kind, version), out / f"{kind}.callgrind")
                seen.append(total // INSTANCES)
    return f"{build}, {processor()}", {kind: min(seen) for kind, seen in counts.items()}


def too_costly(setup, counts, records):
    """Prints the table, and returns the kinds of requests that are over their limit."""
    recorded, growth = records.get(setup), ALLOWED_GROWTH
    if recorded is None:
        recorded = {kind: max(record[kind] for record in records.values()) for kind in counts}
        growth = ALLOWED_GROWTH_ELSEWHERE
        print(f"There is no record for {setup}. Comparing with the highest of the others, which finds only a growth "
              f"of {growth:.0%}. To add a record: tests/run instructions --record")
    print(f"\n| instructions ({setup}) | now | recorded | change | fails from |\n|---|---|---|---|---|")
    limits = {kind: round(recorded[kind] * (1 + growth)) for kind in counts}
    for kind, count in counts.items():
        print(f"| {kind} | {count:,} | {recorded[kind]:,} | {count / recorded[kind] - 1:+.1%} | {limits[kind]:,} |")
    if setup in records and any(count < recorded[kind] * (1 - growth) for kind, count in counts.items()):
        print("\nA request has become cheaper. To keep that gain: tests/run instructions --record")
    return [kind for kind, count in counts.items() if count >= limits[kind]]


def main():
    parser = argparse.ArgumentParser(prog="tests/run instructions", description=__doc__)
    parser.add_argument("--record", action="store_true", help="save the counts as those of this compiler and processor")
    parser.add_argument("--rounds", type=int, default=2, choices=range(1, 11), metavar="N", help="from 1 to 10 (2)")
    options = parser.parse_args()
    out = ROOT / "build" / "instructions"
    shutil.rmtree(out, ignore_errors=True)
    try:
        setup, counts = measure(out, options.rounds)
    except StartFailed as error:
        sys.exit(str(error))
    records = json.loads(RECORDS.read_text(encoding="utf-8"))
    if options.record:
        records[setup] = counts
        RECORDS.write_text(json.dumps(records, indent=2, sort_keys=True) + "\n", encoding="utf-8")
        print(f"Written: {RECORDS.relative_to(ROOT)}")
    if over := too_costly(setup, counts, records):
        sys.exit(f"\nOver the limit: {', '.join(over)}. To see where the instructions go:\n"
                 f"  callgrind_annotate --inclusive=yes {out.relative_to(ROOT)}/{over[0]}.callgrind\n"
                 "If the cost is intended: tests/run instructions --record")


if __name__ == "__main__":
    main()
