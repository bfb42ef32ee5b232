"""Measures how soon clients that watch know of a change. Called by `tests/bench/run watch`."""
import argparse
import json
import os
import statistics
import subprocess
import sys
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))

import cluster_delay
import cluster_report as report
import etcd_servers
import load
import nodes as clusters
import population as people
import rows
from cluster_report import Figure

SERVERS_CORE = 0
CHANGES = 200
FEW_CHANGES = 5
FREQUENT_MS = 6
WATCHERS = 5_000
IDLE_WATCHERS = 10_000
EVENT_BYTES = 750  # about as many as musterd sends for a change
HEARTBEATS_PER_SECOND = 200
HEARTBEAT_SECONDS = 10  # about as long as the changes take
INSTANCES = 1_000


def arguments():
    parser = argparse.ArgumentParser(prog="tests/bench/run watch", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one short round, as a trial")
    parser.add_argument("--rounds", type=int, help="the rounds of each row (5; quick: 1)")
    parser.add_argument("--rows", default=",".join(ROWS), help="rows to measure, separated by commas: " + ", ".join(ROWS))
    parser.add_argument("--program", type=Path, help="the program watch_load")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    options.rounds = options.rounds or (1 if options.quick else 5)
    options.changes = CHANGES // 10 if options.quick else CHANGES
    options.storm_s = 5 if options.quick else 30
    return options


def command(options, core, *words):
    return ["taskset", "-c", str(core), str(options.program), *map(str, words)]


def changes(options, *words):
    """Returns the milliseconds until the median and the last watcher had each change."""
    run = subprocess.run(command(options, load.LOAD_CORE, *words), stdout=subprocess.PIPE, text=True, check=True)
    return [[float(word) / 1000 for word in line.split()] for line in run.stdout.splitlines()]


def single_node(folder):
    node = clusters.Node(folder, core=SERVERS_CORE)
    node.set_peers([])
    return node


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


def delay(options, work, say):
    """The time from a write to its event: at rest and during writes, at the same node and at another one."""
    file = work / "writes"
    people.write_requests(file, rows.registrations(None, None))
    figures = {}
    with clusters.Cluster(work / "delay", 3, cores=[SERVERS_CORE] * 3) as cluster:
        writer, other = cluster.nodes[:2]
        for turn in range(options.rounds):
            for place, node, goal in (("the same node", writer, 2), ("another node", other, 5)):
                look = lambda: [last for _, last in changes(options, "delay", writer.port, node.port, options.changes)]
                quiet = look()
                busy, rate = cluster_delay.under_writes(writer, file, options.changes * 0.06, look)
                say(f"    round {turn + 1}, {place}: p99 {percentile(quiet, .99):.2f} ms, during {rate:,.0f} writes/s {percentile(busy, .99):.2f} ms")
                for state, values, most in (("at rest", quiet, goal), ("during 5,000 writes/s", busy, 50)):
                    for name, share, limit in (("p50", 0.5, None), ("p99", 0.99, most)):
                        what = f"time from a write to its event at {place}, {state}, {name}"
                        figures.setdefault(what, Figure(what, "ms", [], most=limit)).values.append(percentile(values, share))
    return list(figures.values())


def frequent(options, work, say):
    """The time from a write to its event, when the service of the only watcher changes every 6 ms."""
    rounds = []
    with single_node(work / "frequent") as node:
        for turn in range(options.rounds):
            rounds.append([last for _, last in changes(options, "frequent", node.port, options.changes * 5, FREQUENT_MS)])
            say(f"    round {turn + 1}: p99 {percentile(rounds[-1], .99):.2f} ms")
    return [Figure(f"time from a write to its event, a write to the service every {FREQUENT_MS} ms, {name}", "ms",
                   [percentile(values, share) for values in rounds], most=goal)
            for name, share, goal in (("p50", 0.5, None), ("p99", 0.99, 5))]


def loop_of_writes(options, count):
    """A server that only writes the same number of bytes to each watcher. Returns the median time until the last one has
    them, and the CPU seconds of the server."""
    process = subprocess.Popen(command(options, SERVERS_CORE, "loop", EVENT_BYTES), stdout=subprocess.PIPE, text=True)
    times = changes(options, "spread", int(process.stdout.readline()), WATCHERS, count)
    _, _, used = os.wait4(process.pid, 0)
    return statistics.median(last for _, last in times), used.ru_utime + used.ru_stime


def changes_at(options, node, count):
    before = node.cpu_seconds()
    times = changes(options, "spread", node.port, WATCHERS, count)
    return statistics.median(last for _, last in times), node.cpu_seconds() - before


def spread(options, work, say):
    """One change to many watchers, beside a plain loop of writes to as many sockets. Heartbeats go on meanwhile."""
    lasts, loops, ratios, delays = [], [], [], []
    few, many = FEW_CHANGES, FEW_CHANGES + options.changes // 4
    with single_node(work / "spread") as node:
        people.register_all(node.port, 0, INSTANCES)
        for turn in range(options.rounds):
            # The difference leaves out what the connections cost.
            (_, loop_few), (loop, loop_many) = loop_of_writes(options, few), loop_of_writes(options, many)
            (_, node_few), (last, node_many) = changes_at(options, node, few), changes_at(options, node, many)
            loops.append(loop)
            lasts.append(last)
            ratios.append((node_many - node_few) / (loop_many - loop_few))
            heart = load.start_background("probe", node.port, INSTANCES, HEARTBEATS_PER_SECOND, HEARTBEAT_SECONDS)
            changes(options, "spread", node.port, WATCHERS, HEARTBEAT_SECONDS * 8)
            delays.append(json.loads(heart.communicate()[0])["p99_ms"])
            say(f"    round {turn + 1}: {last:.1f} ms, plain loop {loop:.1f} ms, CPU time {ratios[-1]:.2f} x, "
                f"heartbeats' p99 {delays[-1]} ms")
    return [Figure(f"one change to {WATCHERS:,} watchers: time until the last one has it", "ms", lasts),
            Figure("the same with a plain loop of writes", "ms", loops),
            Figure("CPU time of the server, relative to the plain loop", "x", ratios, most=1.2),
            Figure("heartbeats while these changes go on, p99", "ms", delays, most=10)]


def one_storm(options, folder, instances):
    with single_node(folder) as node:
        people.register_all(node.port, 0, INSTANCES)
        heart = load.start_background("probe", node.port, INSTANCES, HEARTBEATS_PER_SECOND, options.storm_s + 2)
        [(took, last)] = changes(options, "storm", node.port, IDLE_WATCHERS, options.storm_s, instances)
        delays = json.loads(heart.communicate()[0])
        return options.storm_s * 1e6 / took, last, delays["p99_ms"], node.resident_bytes() / 1e6


def storm(options, work, say):
    """1,000 changes per second for 10,000 watchers, of which 1 % read nothing."""
    figures = []
    for instances in (1, 20):
        say(f"    {instances} instances")
        rates, lasts, delays, sizes = zip(*(one_storm(options, work / f"storm-{instances}-{turn}", instances)
                                            for turn in range(options.rounds)))
        title = f"storm for {IDLE_WATCHERS:,} watchers, service of {instances}"
        figures += [Figure(f"{title}: changes", "1/s", rates),
                    Figure(f"{title}: time until all that read have the last state", "ms", lasts),
                    Figure(f"{title}: heartbeats, p99", "ms", delays, most=10),
                    Figure(f"{title}: resident memory", "MB", sizes)]
    return figures


def restart(options, work, say):
    """All watchers return at once after a restart of their node."""
    times, delays = [], []
    with single_node(work / "restart") as node:
        people.register_all(node.port, 0, INSTANCES)
        for turn in range(options.rounds):
            with urllib.request.urlopen(f"http://127.0.0.1:{node.port}/v1/watch?service=watched") as stream:
                cursor = next(line for line in stream if line.startswith(b"id: "))[4:].decode().strip()
            changes(options, "storm", node.port, 0, 1, 20)  # the watchers miss the changes of 20 instances
            node.stop()
            node.start()
            heart = load.start_background("probe", node.port, INSTANCES, HEARTBEATS_PER_SECOND, 2)
            times += changes(options, "return", node.port, IDLE_WATCHERS, cursor)[0]
            delays.append(json.loads(heart.communicate()[0])["p99_ms"])
            say(f"    round {turn + 1}: {times[-1]:.0f} ms, heartbeats' p99 {delays[-1]} ms")
    return [Figure(f"{IDLE_WATCHERS:,} watchers return after a restart: time until all are synced", "ms", times),
            Figure("heartbeats meanwhile, p99", "ms", delays, most=10)]


def kilobytes_per_watcher(options, server, *flags):
    before = server.resident_bytes()
    clients = subprocess.Popen(command(options, load.LOAD_CORE, "idle", server.port, IDLE_WATCHERS, *flags),
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    clients.stdout.readline()
    each = (server.resident_bytes() - before) / IDLE_WATCHERS / 1024
    clients.communicate()
    return each


def memory(options, work, _):
    """The memory of watchers that wait."""
    with single_node(work / "memory") as node, etcd_servers.cluster(1, SERVERS_CORE) as (member,):
        return [Figure(f"memory of an idle watcher, of {IDLE_WATCHERS:,}", "KB", [kilobytes_per_watcher(options, node)], most=3),
                Figure("the same with etcd", "KB", [kilobytes_per_watcher(options, member, "--etcd")])]


def beside_etcd(options, work, say):
    """Three nodes of each server, measured in turn."""
    figures = []
    with clusters.Cluster(work / "etcd", 3, cores=[SERVERS_CORE] * 3) as cluster, \
            etcd_servers.cluster(3, SERVERS_CORE) as members:
        for what, share, words in (
                ("write to event at another node, p99", 0.99,
                 lambda nodes: ("delay", nodes[0].port, nodes[1].port, options.changes)),
                (f"one change to {WATCHERS:,} watchers, the last one", 0.5,
                 lambda nodes: ("spread", nodes[0].port, WATCHERS, options.changes // 10))):
            say(f"    {what}")
            ours, theirs = [], []
            for _ in range(options.rounds):
                ours.append(percentile([last for _, last in changes(options, *words(cluster.nodes))], share))
                theirs.append(percentile([last for _, last in changes(options, *words(members), "--etcd")], share))
            figures += [Figure(f"{what}: musterd", "ms", ours), Figure(f"{what}: etcd", "ms", theirs),
                        Figure(f"{what}: etcd / musterd", "x", [b / a for a, b in zip(ours, theirs)])]
    return figures


ROWS = {"delay": delay, "frequent": frequent, "spread": spread, "storm": storm, "restart": restart, "memory": memory,
        "etcd": beside_etcd}


def main():
    report.measure_rows("watch", ROWS, arguments())


if __name__ == "__main__":
    main()
