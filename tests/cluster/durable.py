#!/usr/bin/env python3
"""Goal: what was acknowledged is kept. After kills, partitions, old disk images and bad disks, each node shows the last
write to each part of each instance.
Method: real daemons run in network namespaces, as in faults.py. In each round of disasters.py, the owners write at
random nodes. Then the faults end, and last_write.py judges what each node shows. The exit code is as in faults.py."""
import argparse
import itertools
import os
import random
import sys
import time
from collections import Counter

import owners
import world
from disasters import RETENTION_S, ROUNDS, Disasters
from faults import CONVERGE_S, connect, equal, in_namespaces, running, wait_until
from history import History
from last_write import EXEMPTIONS, REGISTRATION, UNACKNOWLEDGED, allowed, last_acknowledged
from nodes import CONSUL_PORT, NACOS_PORT

CONFIG = f"""
[snapshot]
period_ms = 3000
[retention]
tombstone_s = {RETENTION_S}
change_s = 1
[checks]
allow = ["{world.CLIENTS}/32"]
[consul]
listen = "0.0.0.0:{CONSUL_PORT}"
[nacos]
listen = "0.0.0.0:{NACOS_PORT}"
[log]
level = "debug"
"""


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=120, help="after each has run once, rounds repeat until then")
    parser.add_argument("--seed", type=int, default=os.environ.get("SEED", "1"))
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--instances", type=int, default=30, help="of each kind")
    parser.add_argument("--rounds", nargs="+", choices=ROUNDS, default=ROUNDS)
    parser.add_argument("--kinds", nargs="+", choices=owners.KINDS, default=list(owners.KINDS))
    parser.add_argument("--examples", type=int, default=2, help="how many findings of each kind to print")
    parser.add_argument("--keep-logs", metavar="FOLDER", help="copies the logs of the nodes to FOLDER/durable")
    parser.add_argument("--clients", help=argparse.SUPPRESS)  # tests/run also passes the options of faults.py
    return parser.parse_args()


class Judge:
    def __init__(self, nodes, instances, history):
        self.nodes, self.instances, self.history = nodes, instances, history
        self.judged = {}      # each last write, and its exemption or None
        self.excused = set()  # those of the exempt ones that a node did not show
        self.reported = set()

    def settle(self, name):
        for _ in range(2):
            if wait_until(CONVERGE_S, lambda: equal(self.nodes)) is None:
                self.history.find("unequal", name, str([node.ask("GET", "/v1/diff")[2] for node in self.nodes]))
                return False
            for instance in self.instances:
                instance.prepare(self.nodes[0])
        return True

    def look(self, name):
        for instance in self.instances:
            shown = [instance.shown(node) for node in self.nodes]
            if None in shown:
                self.history.find("no response", instance.path, f"after {name}: {shown}")
                continue
            for part in instance.choices:
                if values := [one[part] for one in shown if part in one]:
                    self.judge(name, instance, part, values)

    def judge(self, name, instance, part, shown):
        values, exemption = allowed(instance.writes, part, part not in instance.lasting)
        last = last_acknowledged(instance.writes, part)
        if last:
            self.judged[last] = exemption or self.judged.get(last)
            if exemption and set(shown) != {last.value}:
                self.excused.add(last)
        if (len(set(shown)) == 1 and shown[0] in values) or (instance, part, last) in self.reported:
            return
        self.reported.add((instance, part, last))
        trail = [f"\n    {one.sent - self.history.began:7.3f} s  node {one.node}  {one.part} = {one.value}  "
                 f"({one.note})  {one.excuse or ''}" for one in instance.writes
                 if one.part in (part, REGISTRATION) or (last and one.sent > last.sent)]
        self.history.find(f"{type(instance).__name__} {part}", instance.id,
                          f"after {name}, the nodes show {shown}, not one of {values}" + "".join(trail[-10:]))

    def check_coverage(self):
        """A daemon that refuses a kind of write, or warns of each, loses nothing. It must not pass."""
        bound = Counter()
        for instance in self.instances:
            for write in instance.writes:
                bound[type(instance).__name__, write.part, "remove" if write.value is None else "set"] += (
                    not write.excuse)
        for kind, count in bound.items():
            if not count:
                self.history.find("untested", " ".join(kind), "no such write was acknowledged without a warning")

    def report(self, examples):
        printed = Counter()
        for kind, key, text in self.history.findings:
            printed[kind] += 1
            if printed[kind] <= examples:
                print(f"FOUND {kind}: {key}: {text}")
        excuses = Counter(write.excuse for instance in self.instances for write in instance.writes)
        print(f"writes {excuses.total()}, acknowledged {excuses.total() - excuses[UNACKNOWLEDGED]}, "
              f"judged as the last of their part {len(self.judged)}")
        exempt, missing = Counter(self.judged.values()), Counter(self.judged[write] for write in self.excused)
        for exemption in EXEMPTIONS:
            print(f"exempt, {exemption}: {exempt[exemption]}, of which not shown {missing[exemption]}")
        print(", ".join([f"findings {printed.total()}", *(f"{kind} {n}" for kind, n in sorted(printed.items()))]))


def rounds(options):
    chance, end = random.Random(options.seed), time.monotonic() + options.seconds
    for turn in itertools.count():
        # The long round begins again only if it fits.
        names = chance.sample(options.rounds, len(options.rounds))
        for name in names:
            if turn and time.monotonic() + (RETENTION_S if name == "long_partition" else 0) > end:
                return
            yield name


def trial(options, folder):
    nodes, switch = connect(options, folder, CONFIG)
    instances = [owners.KINDS[kind](number) for kind in options.kinds for number in range(options.instances)]
    history = History()
    judge, disasters = Judge(nodes, instances, history), Disasters(nodes, switch, history, instances, options.seed)
    try:
        with running(nodes, history, options.keep_logs and f"{options.keep_logs}/durable"):
            judge.settle("the start")
            for name in rounds(options):
                began, before = time.monotonic() - history.began, len(history.findings)
                disasters.run(name)
                if not judge.settle(name):
                    break
                judge.look(name)
                print(f"  {began:6.1f} s  {name}: {len(history.findings) - before} findings", flush=True)
            judge.check_coverage()
    finally:
        judge.report(options.examples)
    return 1 if history.findings else 0


if __name__ == "__main__":
    sys.exit(in_namespaces(trial, arguments()))
