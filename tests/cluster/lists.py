#!/usr/bin/env python3
"""Goal: once the faults have ended, the readers of every API have exactly the instances that should get calls.
Method: real daemons, pods and readers each run in a network namespace. In each round, pods replace each other during
faults. Then all becomes calm, and apps/judge.py compares each reader's own list with the pods that run. The exit code
is as in faults.py."""
import argparse
import contextlib
import io
import math
import multiprocessing
import os
import sys
import time
import traceback
from collections import Counter
from pathlib import Path

import world
from apps.actor import LEASE_S, RETENTION_S, ROLLOUT_S, SERVICES, Phase
from apps.judge import LINGERS_S, Judge
from apps.pods import Host
from apps.readers import READERS, native_entries
from faults import CONVERGE_S, connect, equal, in_namespaces, running, wait_until
from history import History
from nemesis import FleetNemesis
from nodes import CONSUL_PORT, DNS_PORT, NACOS_PORT, faulty_disk, wrong_clock

ROUND_S = 30
REPAIR_PERIOD_S = 40
FIRST_HOST, FIRST_READER = 101, 201  # the ends of their addresses
HOSTS, LASTING_HOSTS = 21, 2 * len(SERVICES)
IMPERSONATED = "exempt: a dead pod was listed, and its TCP check passed at its successor"
LINGERED = f"exempt: a dead pod was listed for over {LINGERS_S} s, but within its lease"
CONFIG = f"""
snapshot.period_ms = 5000
retention.change_s = {RETENTION_S}
retention.tombstone_s = 60
checks.allow = ["{world.NETWORK}0/24"]
consul.listen = "0.0.0.0:{CONSUL_PORT}"
nacos.listen = "0.0.0.0:{NACOS_PORT}"
dns.listen = "0.0.0.0:{DNS_PORT}"
dns.allow = ["{world.NETWORK}0/24"]
log.level = "debug"
"""


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=90, help=f"of faults, in rounds of {ROUND_S}")
    parser.add_argument("--seed", type=int, default=os.environ.get("SEED", "1"), help="the first seed")
    parser.add_argument("--seeds", type=int, default=2, help="how many; even ones have no regular repair for Eureka")
    parser.add_argument("--jobs", type=int, default=10, help="how many seeds run side by side")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--keep-logs", metavar="FOLDER", help="writes all logs and trails to this folder")
    parser.add_argument("--clients", "--instances", help=argparse.SUPPRESS)  # tests/run passes those of faults.py too
    return parser.parse_args()


class Trial:
    """One seed. It needs a process of its own."""

    def __init__(self):
        self.history, self.phase, self.slowest = History(), Phase(), Counter()
        self.nodes, self.hosts, self.readers = [], [], []

    def run(self, options, folder):
        print(f"times count from {time.strftime('%T', time.gmtime())}.{int(time.time() * 10) % 10} UTC")
        self.history.began = time.monotonic()
        common = self.history, self.phase, options.seed
        self.hosts = [Host(FIRST_HOST + number, number < LASTING_HOSTS, *common) for number in range(HOSTS)]
        self.readers = [kind(FIRST_READER + number, *common) for number, kind in enumerate(READERS)]
        actors = self.hosts + self.readers
        repair = f"eureka.repair_period_s = {options.seed % 2 * REPAIR_PERIOD_S}\n"
        self.nodes, switch = connect(options, folder, CONFIG + repair, [one.place for one in actors])
        nemesis = FleetNemesis([one.address for one in actors], self.nodes, switch, self.history, options.seed)
        logs = options.keep_logs and f"{options.keep_logs}/lists-{options.seed}"
        with running(self.nodes, self.history, logs):
            for actor in actors:
                actor.begin(self.nodes)
            self.judge()
            for number in range(1 + math.ceil(options.seconds / ROUND_S)):
                if self.history.findings:
                    break
                self.phase.begin_round(rollout=number == 0)
                if self.phase.rollout:  # after a fault of its own, a node would expect readers that have missed changes
                    time.sleep(ROLLOUT_S + RETENTION_S + LEASE_S)
                else:
                    nemesis.run(ROUND_S)
                self.phase.calm.set()
                self.judge()
        if logs:
            Path(logs, "trails.log").write_text("".join(sorted(f"{line}\n" for one in actors for line in one.trail)))
        for kind, key, text in self.history.findings:
            print(f"FOUND {kind}: {key}: {text}")
        return 1 if self.history.findings else 0

    def settle(self):
        """Waits until the last writes are acknowledged, and the nodes agree. Returns whether that has happened."""
        began = time.monotonic()
        wait_until(CONVERGE_S, lambda: all(host.settled_at > began for host in self.hosts))
        for host in self.hosts:
            if host.settled_at <= began:
                self.history.find("refused writer", host.address, self.trail(host.address))
        if wait_until(CONVERGE_S, lambda: equal(self.nodes)) is None:
            self.history.find("unequal", "all", str([node.ask("GET", "/v1/diff")[2] for node in self.nodes]))
        self.slowest |= {"agreement": time.monotonic() - began}
        print(f"  {began - self.history.began:6.1f} s  calm; the nodes agree {time.monotonic() - began:.1f} s later")
        return not self.history.findings

    def judge(self):
        if not self.settle():
            return
        judge = Judge({entry for host in self.hosts for entry in host.wanted()},
                      {entry for host in self.hosts for entry in host.impersonated()},
                      {entry: term for host in self.hosts for entry, term in host.terms_s.items()
                       if not host.pod or entry != host.pod.entry})
        began, reported = time.monotonic(), set()
        while not judge.is_done(now := time.monotonic() - began):
            for node in self.nodes:
                status, _, found = node.ask("GET", "/v1/instances?status=UP&limit=1000", timeout=10)
                judge.look_at_node(now, node.address, native_entries(found["instances"] if status == 200 else []))
            for reader in self.readers:
                judge.look_at_reader(now, reader)
            for kind, address, error, entry in judge.findings:
                if (kind, entry.address) not in reported:
                    reported.add((kind, entry.address))
                    self.history.find("wrong list", f"{kind} {address}", f"{error} {entry}"
                                      f"{self.states(entry.address)}{self.trail(entry.address)}{self.trail(address)}")
            for entry in judge.lingered - reported:
                reported.add(entry)
                print(f"{LINGERED}: {entry}{self.states(entry.address)}")
            time.sleep(1)
        self.slowest |= judge.slowest
        self.history.count("judged: calm periods", *["judged: readers' lists"] * len(self.readers),
                           *["judged: pods that should get calls"] * len(judge.wanted),
                           *[IMPERSONATED] * len(judge.excused), *[LINGERED] * len(judge.lingered))

    def states(self, address):
        """What each node knows of the instances at an address."""
        return "".join(f"\n    {node.address}: {one['service']} {one['id']} {one['metadata'].get('pod')} "
                       f"{one['status']} {one['lease']}" for node in self.nodes
                       for one in (node.ask("GET", f"/v1/instances?host={address}")[2] or {}).get("instances", ()))

    def trail(self, address):
        return "".join(f"\n    {line}" for one in self.hosts + self.readers if one.address == address
                       for line in one.trail[-15:])


def run_seed(options):
    trial = Trial()
    with contextlib.redirect_stdout(io.StringIO()) as output:
        try:
            code = in_namespaces(trial.run, options)
        except (RuntimeError, SystemExit):
            code = 1
            traceback.print_exc(file=output)
    if options.keep_logs:
        Path(options.keep_logs).mkdir(parents=True, exist_ok=True)
        Path(options.keep_logs, f"lists-{options.seed}.txt").write_text(output.getvalue())
    return options.seed, code, output.getvalue(), trial.history.counts, trial.slowest


def main(options):
    faulty_disk.library()  # both are compiled once for all seeds
    wrong_clock.library()
    seeds = [argparse.Namespace(**vars(options) | {"seed": options.seed + step}) for step in range(options.seeds)]
    codes, counts, slowest = [], Counter({IMPERSONATED: 0, LINGERED: 0}), Counter()
    with multiprocessing.get_context("fork").Pool(min(options.jobs, options.seeds), maxtasksperchild=1) as pool:
        for seed, code, output, its_counts, its_slowest in pool.imap_unordered(run_seed, seeds):
            print(f"{output}seed {seed} FAILED" if code else f"seed {seed} passed", flush=True)
            codes.append(code)
            counts.update(its_counts)
            slowest |= its_slowest
        pool.close()
        pool.join()
    for name, count in sorted(counts.items()):
        print(f"{count:6}  {name}")
    print("slowest: " + ", ".join(f"{kind} {seconds:.0f} s" for kind, seconds in sorted(slowest.items())))
    print(f"{codes.count(0)} of {len(codes)} seeds passed")
    return max(codes)


if __name__ == "__main__":
    sys.exit(main(arguments()))
