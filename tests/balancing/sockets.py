#!/usr/bin/env python3
"""Measures how many calls fail, and how long they take, while real callees fail one after the other.
Prints figures for tests/balancing/README.md.
MUSTERD has the path of a musterd; the program balancing_calls must be in the same folder."""
import functools
import os
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
sys.path[:0] = [os.path.join(ROOT, "tests", name) for name in ("functional", "bench")]

# pylint: disable=wrong-import-position
import surroundings  # noqa: E402
from calls import Callee, Caller  # noqa: E402
from cluster import Cluster  # noqa: E402

POLICIES = ("automatic", "least_active", "least_connections", "adaptive", "fastest", "round_robin", "random", "consistent_hash", "hash")
CALLEES, CALLS_PER_SECOND = 10, 100
WARM_UP_SECONDS, FAULT_SECONDS = 4, 3
CALL_SECONDS = 3.5  # the longest call has three attempts of a second

HEAD = """# Calls over real sockets

tests/balancing/README.md explains the method.

{date}, {machine}
"""
COLUMNS = "| policy | calls | failed without a retry | failed | p50, ms | p99, ms | p99.9, ms |\n|---|---|---|---|---|---|---|"

# how each fault begins, how many seconds it lasts, and how it ends
FAULTS = {
    "Callees are killed": (Callee.kill, FAULT_SECONDS, Callee.start),
    "Callees are frozen": (Callee.freeze, FAULT_SECONDS, Callee.recover),
    "Callees are cut off": (Callee.cut_off, FAULT_SECONDS, Callee.recover),
    "Callees are slow": (Callee.slow_down, FAULT_SECONDS, Callee.recover),
    "Callees are drained and restarted": (Callee.drain, 0, Callee.start),
}


class Measurement:
    def __init__(self, nodes, callees, folder):
        self.nodes, self.callees = nodes, callees
        self.callers = {policy: Caller(nodes, policy=policy, rate=CALLS_PER_SECOND,
                                       cache=os.path.join(folder, policy)) for policy in POLICIES}

    def all_callers(self, action):
        with ThreadPoolExecutor(len(self.callers)) as pool:
            list(pool.map(action, self.callers.values()))

    def phase(self, title, run):
        """Prints the results of the calls that begin during `run`. The callers are new, so they remember no earlier faults."""
        self.all_callers(Caller.start)
        time.sleep(WARM_UP_SECONDS)
        began = time.monotonic()
        run()
        ended = time.monotonic()
        time.sleep(CALL_SECONDS)
        self.all_callers(Caller.kill)
        print(f"\n**{title}**, {ended - began:.0f} s\n\n{COLUMNS}")
        for policy, caller in self.callers.items():
            print(row(policy, [call for call in caller.calls(began) if call.due < ended]), flush=True)

    def one_after_the_other(self, begin, seconds, end):
        for callee in self.callees:
            begin(callee)
            time.sleep(seconds)
            end(callee)

    def without_registry(self):
        self.nodes.together(lambda node: node.crash())
        self.all_callers(Caller.kill)
        self.all_callers(Caller.start)
        time.sleep(15)


def row(policy, calls):
    times = sorted(call.took_ms for call in calls)
    first = sum(not call.ok or len(call.tried) > 1 for call in calls)
    failed = sum(not call.ok for call in calls)
    quantiles = " | ".join(f"{times[int(part * len(times))]:.0f}" for part in (0.5, 0.99, 0.999))
    return f"| `{policy}` | {len(calls)} | {first} | {failed} | {quantiles} |"


def main():
    with tempfile.TemporaryDirectory() as folder, Cluster(3) as nodes:
        callees = [Callee(nodes, f"callee-{number}") for number in range(CALLEES)]
        try:
            for callee in callees:
                callee.start()
            measurement = Measurement(nodes, callees, folder)
            print(HEAD.format(**surroundings.of_this_run()), end="")
            measurement.phase("No fault", lambda: time.sleep(10))
            for title, fault in FAULTS.items():
                measurement.phase(title, functools.partial(measurement.one_after_the_other, *fault))
            measurement.phase("All nodes are down, and the callers restart", measurement.without_registry)
        finally:
            for callee in callees:
                callee.kill()


if __name__ == "__main__":
    main()
