"""Compares the bytes of an application of `fleet --spring --watch-only` with those of a real one. Called by
`tests/bench/run fleet-bytes`. Both call the same five services of a small fleet, over TLS and through a relay that
counts. Exits with 1 if the bytes that they receive, or all their bytes, differ by more than a tenth."""
import argparse
import contextlib
import json
import shutil
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / name) for name in ("bench", "support", "interop/spring")]

from cable import Cable
from credentials import Credentials
from fleet_node import FleetNode
from spring_caller import Caller, trust_settings
from waiting import until

# The load plays every other place, so that the played application can have a place of its own. That leaves five
# services of 20 instances, of which one is replaced every 10 s, as in a fleet of any size at 0.1 %.
PLACES, SERVICES, INSTANCES_OF_SERVICE, REPLACEMENTS_PER_SECOND = 200, 5, 20, 0.2
OWN_PLACE = PLACES - 2  # no run is long enough to replace it
START_S = 5
LIST_BYTES_MIN = 250 * INSTANCES_OF_SERVICE  # less than any list, and more than a handshake
DIFFERENCE_MAX = 0.1
RECEIVED, SENT, BOTH, CONNECTIONS = "bytes received", "bytes sent", "all bytes", "new connections"


class Meter(Cable):
    """Counts the bytes of each direction."""

    def __init__(self, target):
        self.counts, self.read_before = Counter(), Counter()
        self.of_connections, self.received_before = [], None
        super().__init__(target)

    def shape(self, from_client, from_server):
        own = Counter()
        with self.lock:
            self.of_connections.append(own)
        return self.counted(from_client, SENT, own), self.counted(from_server, RECEIVED, own)

    def counted(self, pieces, name, own):
        for piece in pieces:
            with self.lock:
                self.counts.update({name: len(piece), BOTH: len(piece)})
                own[name] += len(piece)
            yield piece

    def has_all_lists(self):
        """Whether a stream for each service has got its list, and nothing has arrived since the last question."""
        with self.lock:
            before, self.received_before = self.received_before, self.counts[RECEIVED]
            lists = sum(own[RECEIVED] >= LIST_BYTES_MIN for own in self.of_connections)
        return lists >= SERVICES and before == self.received_before

    def since_last_reading(self):
        with self.lock:
            before, self.read_before = self.read_before, self.counts + Counter({CONNECTIONS: self.connections})
        return self.read_before - before


def measure(options, work):
    """Returns the counts of the real application and of the played one, for each phase."""
    shutil.rmtree(work, ignore_errors=True)
    credentials = Credentials(work)
    token = credentials.token("fleet", "read", "register:service-*")
    node = FleetNode(work / "node", credentials)
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(open(work / "load.log", "w", encoding="utf-8"))
        node.set_peers([node.port])
        stack.callback(node.clean)
        node.start()
        meters = real, played = [stack.enter_context(Meter(node.port)) for _ in range(2)]

        def play(parts, address, **plan):
            plan |= {"Spring": True, "WatchOnly": True, "Instances": PLACES, "Connections": PLACES, "Token": token,
                     "Services": SERVICES, "CalledServices": list(range(SERVICES)), "Nodes": [address],
                     "Begin": int(time.time() * 1000), "StartSeconds": START_S, "PhaseEnds": [3600],
                     "ReplacementsPerSecond": REPLACEMENTS_PER_SECOND}
            for part in parts:
                stack.enter_context(subprocess.Popen([options.program, "-part", part, json.dumps(plan)],
                                                     stdin=subprocess.PIPE, stderr=log))

        def registrations():
            return node.metrics().get("muster_registrations_total", 0)

        caller = stack.enter_context(Caller(
            work, "4", [f"https://fleet:{token}@{real.address}/eureka/"],
            "spring.application.name=service-real", *trust_settings(credentials.authority.file, work)))
        until(180, registrations, "the real application's registration")
        play(["instances"], f"127.0.0.1:{node.port}", Shard=1, Shards=2)
        until(60, lambda: registrations() > PLACES // 2, "the fleet's registrations")
        until(120, lambda: not node.refills(), "the end of the node's refill")  # until then, no stream is resumed
        play(["instances", "watchers"], played.address, Shard=OWN_PLACE, Shards=PLACES)
        until(60, lambda: played.connections, "the played application's start")
        for service in range(SERVICES):
            assert len(caller.instances(f"service-{service:04}")) >= INSTANCES_OF_SERVICE - 1
        until(60, played.has_all_lists, "the played application's lists", pause=0.1)
        start = [meter.since_last_reading() for meter in meters]
        time.sleep(options.seconds)
        return {"start": start, f"the next {options.seconds} s": [meter.since_last_reading() for meter in meters]}


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run fleet-bytes", description=__doc__)
    parser.add_argument("--seconds", type=int, default=120, choices=range(60, 901, 30), metavar="N",
                        help="how long to count after the start: a multiple of 30, from 60 to 900 (120)")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the logs go")
    parser.add_argument("--program", help=argparse.SUPPRESS)
    options = parser.parse_args()
    phases = measure(options, options.out / "work-fleet-bytes")
    print("| | real application | played application |\n|---|---|---|")
    for phase, (real, played) in phases.items():
        for name in RECEIVED, SENT, CONNECTIONS:
            print(f"| {phase}: {name} | {real[name]:,} | {played[name]:,} |")
    faults = [f"{name} in {phase}" for phase, (real, played) in phases.items() for name in (RECEIVED, BOTH)
              if abs(played[name] - real[name]) > DIFFERENCE_MAX * real[name]]
    if faults:
        sys.exit(f"These differ by more than {DIFFERENCE_MAX:.0%}: {', '.join(faults)}")


if __name__ == "__main__":
    main()
