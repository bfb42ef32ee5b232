"""Measures how long a node takes to join a cluster and to restart, and the memory per instance on each node."""
import time

import memory
import nodes as clusters
from cluster_report import Figure

CORES = (0, 0, 1)  # the two running nodes share a core; the joining node has the other one
JOIN_GOALS_S = {100_000: 1.5, 1_000_000: 10}
MEMORY_SIZE = 100_000
FREQUENT_SNAPSHOTS = "[snapshot]\nperiod_ms = 5000"


def sizes(options):
    return [size for size in JOIN_GOALS_S if size <= options.size_max] or [options.size_max]


def rounds_of(options, size):
    return options.rounds if size < 1_000_000 else min(options.rounds, 3)


def join_and_restart(options, work, say):
    """Two nodes run. A third one joins them without data, and then restarts with its data."""
    lines = []
    with clusters.Cluster(work / "join", 2, cores=CORES) as cluster:
        for size in sizes(options):
            say(f"two nodes: registering up to {size:,} instances")
            cluster.fill(size)
            took = {"join": [], "bytes": [], "ended": [], "killed": []}
            for turn in range(rounds_of(options, size)):
                joining = cluster.add(work / f"joining-{size}-{turn}", core=CORES[2], more=FREQUENT_SNAPSHOTS)
                start_three_times(cluster, joining, took)
                say(f"    {size:,} instances, round {turn + 1}: ready after " +
                    ", ".join(f"{key} {took[key][-1]:.2f} s" for key in ("join", "ended", "killed")) +
                    f", {took['bytes'][-1]:,.0f} bytes received per instance during the join")
            goal = JOIN_GOALS_S.get(size)
            lines += [Figure(f"join with {size:,} instances, start to READY", "s", took["join"], most=goal),
                      Figure("bytes received per instance during the join", "bytes", took["bytes"]),
                      Figure(f"restart with {size:,} instances after SIGTERM, start to READY", "s", took["ended"]),
                      Figure(f"restart with {size:,} instances after SIGKILL, start to READY", "s", took["killed"])]
    return lines


def start_three_times(cluster, node, took):
    """Starts the node without data, again after SIGTERM, and again after SIGKILL. Adds the results to `took`."""
    same = lambda: node.content() == cluster.nodes[0].content()
    try:
        took["join"].append(node.start().start_seconds)
        took["bytes"].append(node.bytes_in() / cluster.size)
        clusters.until(60, same, "the joining node to have all instances")
        node.stop()
        took["ended"].append(node.start().start_seconds)
        clusters.until(60, same, "the restarted node to have all instances")
        wait_for_snapshot(node)
        node.stop(at_once=True)
        took["killed"].append(node.start().start_seconds)
        clusters.until(60, same, "the restarted node to have all instances")
    finally:
        node.stop(at_once=True)


def wait_for_snapshot(node):
    """Waits for a snapshot that is newer than this call, so that it has all instances."""
    began = time.time()
    newest = lambda: max((file.stat().st_mtime for file in (node.directory / "data").rglob("*")), default=0)
    clusters.until(60, lambda: newest() > began, "a snapshot")


def memory_of_nodes(options, work, say):
    size = min(MEMORY_SIZE, options.size_max)
    with clusters.Cluster(work / "memory", 3) as cluster:
        idle = [memory.settled(node) for node in cluster.nodes]
        say(f"three nodes: registering {size:,} instances")
        cluster.fill(size)
        cluster.wait_told()
        each = [(memory.settled(node) - before) / size for node, before in zip(cluster.nodes, idle)]
    return [Figure("resident memory of an idle node with two peers", "MB", [value / 1e6 for value in idle], most=15),
            Figure(f"memory per instance on each of three nodes, {size:,} instances", "bytes", each, most=1200)]
