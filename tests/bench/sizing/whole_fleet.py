"""A cluster serves a whole fleet, and one node is killed. Called by `tests/bench/run fleet`.
A run takes six minutes or more. Exits with 1 if a request fails, or an instance expires, is DOWN or is wrongly listed.
With --busy, requests may fail, and with --half-cpu until the nodes have had two minutes to recover."""
import argparse
import contextlib
import functools
import itertools
import json
import math
import resource
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / "bench"), str(ROOT / "tests" / "support")]

import goals
import nodes
import surroundings
from cgroup_limit import SMALLEST_SHARE, limited
from cluster_report import number
from credentials import Credentials
from fleet_node import FleetNode
from load import LoadFailed
from phase import FAILED, LEASES_ENDED, LOOP, UNSERVED, Phase, Row, add_up

# The seconds of each phase. The instances register for 30 s, and stay in Eureka's delta for 180 s more. The node is
# killed at the beginning of KILL. A lease of 90 s that was last renewed there ends before the run does.
KILL, SURVIVORS, RETURN = "kill", "survivors", "return"
PHASES = {"start": 215, "steady": 30, KILL: 30, SURVIVORS: 75}
QUICK_PHASES = {"start": 60, "steady": 5, KILL: 5, SURVIVORS: 5}
# At the beginning of RETURN, the killed node starts again without its data. A steady phase has whole snapshot periods.
LARGE_PHASES = {"start": 100, "steady": 60, KILL: 40, SURVIVORS: 60, RETURN: 30, "all nodes": 30}
QUICK_LARGE_PHASES = {"start": 100, "steady": 60}
# During HALF_CPU, each node gets half of the CPU time that it used in the phase before.
HALF_CPU = "half the CPU"
HALF_CPU_PHASES = {HALF_CPU: 120, "recovery": 120, "recovered": 30}
USUAL_CHURN = 0.1
SIZE_MIN, SPRING_SIZE_MIN = 1_000, 200
SPARE_FILES = 1_000  # for the probes of the nodes
METRICS_PERIOD_S = 5
NODE_IDLE_S = 120


def idle_connections(size, options):
    """The starter ends its streams over a second connection, which then stays open until the node's idle time-out."""
    return math.ceil(size * min(1, NODE_IDLE_S / options.start)) if options.watch_only else 0


def plan_for(size, options):
    plan = {"Instances": size, "ReplacementsPerSecond": size * options.churn / 100, "StartSeconds": 30, "Shards": 1}
    if options.large:
        return plan | {"Large": True, "Connections": 600, "Services": size // 10, "Watchers": min(size // 10, 15_000),
                       "StartSeconds": 60}
    if options.spring:
        # An application that waits for a slow node may open a second connection.
        files = 1.25 * size + idle_connections(size, options)
        return plan | {"Spring": True, "Connections": size, "Services": size // 20,
                       "WatchOnly": options.watch_only, "Watchers": size if options.watch_only else size // 3,
                       "StartSeconds": options.start, "Shards": math.ceil(files / files_for_connections())}
    return plan | {"Connections": size // 20, "Services": size // 100, "Watchers": size // 50,
                   "EurekaClients": size // 200, "EagerEurekaClients": size // 10_000}


def files_needed(size, options):
    """The connections of the busiest process. A node of a Spring fleet has the most after the kill."""
    plan = plan_for(size, options)
    if not options.spring:
        return max(plan["Connections"], plan["Watchers"])
    kept = (1 if options.watch_only else 2) * plan["Connections"] + plan["Watchers"]
    return max(kept // (options.nodes - 1), (kept + idle_connections(size, options)) // options.nodes)


def files_for_connections():
    return max(resource.getrlimit(resource.RLIMIT_NOFILE)[1] - SPARE_FILES, 1)


def phases_for(options):
    if options.large:
        return QUICK_LARGE_PHASES if options.quick else LARGE_PHASES
    if not options.spring:
        return QUICK_PHASES if options.quick else PHASES
    if options.quick:
        return QUICK_PHASES | {"start": options.start + 30}
    # The start stays in short deltas for a minute. After a sudden one, the nodes get three minutes.
    calm = {"start": options.start, "settling": max(210 - options.start, 65), "steady": 30}
    return calm | (HALF_CPU_PHASES if options.half_cpu else {name: PHASES[name] for name in (KILL, SURVIVORS)})


def watch_until(end, running):
    """Returns the metrics of all nodes from every few seconds, and the peak of the largest node's memory."""
    resident, between, read_at = 0, [], time.time()
    while True:
        left = end - time.time()
        resident = max(resident, *(node.resident_bytes() for node in running))
        if left <= 0:
            return between, resident
        time.sleep(min(left, 0.5))
        if time.time() >= read_at + METRICS_PERIOD_S and left > METRICS_PERIOD_S:
            between += [node.metrics() for node in running]
            read_at = time.time()


def follow_phases(cluster, phases, begin, say):
    """Samples the nodes, and kills the first one."""
    running, measured, end = list(cluster), [], begin
    samples = {node: node.sample() for node in running}
    for name, seconds in phases.items():
        if name == KILL:
            running.pop(0).stop(at_once=True)
        if name == RETURN:
            cluster[0].start_empty()
            say(f"    the empty node is ready after {cluster[0].start_seconds:.1f} s")
            running.append(cluster[0])
            samples[cluster[0]] = {}
        say(f"    {name}: {seconds} s")
        end += seconds
        with contextlib.ExitStack() as limits:
            if name == HALF_CPU:
                for node, used_s in zip(running, measured[-1].growth("cpu_s"), strict=True):
                    limits.enter_context(limited(node.pid(), max(used_s / measured[-1].seconds / 2, SMALLEST_SHARE)))
            between, resident = watch_until(end, running)
        before, samples = samples, {node: node.sample() for node in running}
        pairs = [(before[node], samples[node]) for node in running]
        measured.append(Phase(seconds, pairs, [*between, *samples.values()], resident))
    return measured


def run(size, options, work, say, program=None):
    """Returns the rows of each phase."""
    shutil.rmtree(work, ignore_errors=True)
    credentials = None if options.large else Credentials(work)
    # One identity is the worst case for the limits.
    token = credentials.token("fleet", "read", "register:service-*") if credentials else ""
    cluster = [FleetNode(work / f"node-{index}", credentials, program) for index in range(options.nodes)]
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(open(work / "load.log", "w", encoding="utf-8"))
        for node in cluster:
            node.set_peers([each.port for each in cluster])
            stack.callback(node.clean)
        nodes.Group(cluster).start()
        begin, ends = time.time() + 1, list(itertools.accumulate(options.phases.values()))
        addresses = [f"127.0.0.1:{node.port}" for node in cluster]
        stays_dead = KILL in options.phases and RETURN not in options.phases
        plan = plan_for(size, options) | {"Nodes": addresses, "Survivors": addresses[1:] if stays_dead else addresses,
                                          "Token": token, "Begin": int(begin * 1000), "PhaseEnds": ends}
        # Linux may divide the cores among sessions, and each node has its own.
        start = functools.partial(subprocess.Popen, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                  start_new_session=True)
        if options.busy:
            spin = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
            stack.callback(stack.enter_context(start(spin)).kill)
        parts = ("instances", "watchers") if options.watch_only else ("instances", "watchers", "eureka")
        loads = [stack.enter_context(start([options.program, "-part", part, json.dumps(plan | {"Shard": shard})]))
                 for part in parts for shard in range(plan["Shards"])]
        phases = follow_phases(cluster, options.phases, begin, say)
        say("    checking the lists")
        lines = [load.stdout.readline() for load in loads]
    if not all(lines):
        raise LoadFailed(f"the load ended early: see {log.name}")
    results = [json.loads(line) for line in lines]
    seen = [add_up(of_phase) for of_phase in zip(*(result["phases"] for result in results), strict=True)]
    rows = [phase.rows(clients) for phase, clients in zip(phases, seen, strict=True)]
    lists = add_up(result["lists"] or {} for result in results)
    if options.watch_only:
        for of_phase, clients in zip(rows, seen, strict=True):
            of_phase.append(Row("first list of a service, p99, ms", clients.get("first_list_p99_ms")))
    elif options.spring:
        for of_phase, phase, clients in zip(rows, phases, seen, strict=True):
            of_phase += phase.spring_rows(clients, add_up(seen), size)
        rows[-1].append(Row("wrong entries in the last lists of Eureka clients", lists["eureka"], fault=True))
    rows[-1] += [Row("wrong entries in the last lists of nodes", lists["nodes"], fault=True),
                 Row("wrong entries in the last lists of watchers", lists["watchers"], fault=True)]
    if not options.large:
        rows[-1].append(Row("instances whose port was never probed, %", 100 * lists["never_probed"] / size))
    return dict(zip(options.phases, rows, strict=True))


def combine(rounds):
    """The median of each row in each phase. A fault of any round counts."""
    table = {}
    for phase in rounds[0]:
        for rows in zip(*(one[phase] for one in rounds), strict=True):
            values = [row.value for row in rows if row.value is not None]
            entry = table.setdefault(rows[0].what, {"cost": rows[0].cost, "fault": rows[0].fault, "phases": {}})
            if values:
                entry["phases"][phase] = sum(values) if rows[0].fault else statistics.median(values)
    return table


def text(title, values):
    """`values` has the value in each phase, for each row."""
    names = list(next(iter(values.values())))
    lines = [f"| {title} | {' | '.join(names)} |", "|---" * (1 + len(names)) + "|"]
    for what, phases in values.items():
        cells = (number(phases[name]) if name in phases else "" for name in names)
        lines.append(f"| {what} | {' | '.join(cells)} |")
    return "\n".join(lines)


def ratios_of(table, base):
    return {what: {name: table[what]["phases"][name] / value for name, value in row["phases"].items() if value}
            for what, row in base.items() if row["cost"]}


def report(tables):
    parts = [text(f"{size:,} instances", {what: row["phases"] for what, row in table.items()})
             for size, table in tables.items()]
    small, large = min(tables), max(tables)
    if small != large:
        parts.append(text(f"growth for {large / small:g} times the fleet", ratios_of(tables[large], tables[small])))
    unserved, ended = (tables[large][what]["phases"].values() for what in (UNSERVED, LEASES_ENDED))
    parts.append(f"At {large:,} instances, the longest time without a successful registration is "
                 f"{max(unserved):.1f} s, and {sum(ended):.0f} leases ended.")
    if busy := tables[large][LOOP]["phases"].get(SURVIVORS):
        room = 100 / busy
        parts.append(f"After the kill, an event loop is full between {large * room ** 0.5:,.0f} instances (if all its "
                     f"work grows with the square of the fleet) and {large * room:,.0f} (if none does).")
    return "\n\n".join(parts)


def publish(tables, options):
    document = {**surroundings.of_this_run(), "phases": options.phases, "rounds": options.rounds, "busy": options.busy,
                "churn": options.churn, "nodes": options.nodes, "sizes": tables}
    (options.out / f"{options.name}.json").write_text(json.dumps(document, indent=1), encoding="utf-8")
    table = f"{document['date']}, {document['machine']}, commit {document['commit']}\n\n{report(tables)}\n"
    (options.out / f"{options.name}.md").write_text(table, encoding="utf-8")
    return table


def name_of(options):
    name = "fleet" + "-large" * options.large + "-spring" * options.spring + "-watch-only" * options.watch_only
    name += "-busy" * options.busy + "-half-cpu" * options.half_cpu
    return name + f"-{options.churn:g}" * (options.churn != USUAL_CHURN)


def read_arguments():
    """Returns the options and the sizes of each shape to measure."""
    parser = argparse.ArgumentParser(prog="tests/bench/run fleet", description=__doc__)
    parser.add_argument("--size", type=int, action="append", help="the instances; may be repeated (10000 and 100000)")
    parser.add_argument("--quick", action="store_true", help="a trial at one size, too short to judge a kill")
    shape = parser.add_mutually_exclusive_group()
    shape.add_argument("--large", action="store_true",
                       help="small instances on 600 connections without TLS, and 15,000 watchers (250000 and 500000)")
    shape.add_argument("--spring", action="store_true", help="each instance is a Spring program (5000 and 15000)")
    parser.add_argument("--watch-only", action="store_true",
                        help="with --spring: each program has the starter, and fetches nothing")
    parser.add_argument("--goals", action="store_true",
                        help="with --watch-only: also runs the largest size without it, and compares the two")
    parser.add_argument("--churn", type=float, default=USUAL_CHURN, help="the %% replaced each second (%(default)s)")
    parser.add_argument("--nodes", type=int, default=3, help="the size of the cluster (3)")
    parser.add_argument("--start", type=int, default=180, help="with --spring: the seconds in which all start (180)")
    parser.add_argument("--half-cpu", action="store_true",
                        help="with --spring: halves the nodes' CPU time for two minutes, and kills none; needs root")
    parser.add_argument("--busy", action="store_true", help="runs a program beside it that takes one core")
    parser.add_argument("--against", metavar="COMMIT|PROGRAM", help="compares the costs with another musterd")
    parser.add_argument("--rounds", type=int, default=1, help="the runs of each size (1)")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    parser.add_argument("--program", help=argparse.SUPPRESS)
    options = parser.parse_args()
    usual_sizes = [250_000, 500_000] if options.large else [5_000, 15_000] if options.spring else [10_000, 100_000]
    sizes = options.size or usual_sizes[:1 if options.quick else 2]
    size_min = SPRING_SIZE_MIN if options.spring else SIZE_MIN
    if min(sizes) < size_min or options.rounds < 1:
        parser.error(f"--size must be at least {size_min}, and --rounds at least 1")
    if not 0 < options.churn <= 1 or options.nodes < 3 or options.start < 1:
        parser.error("--churn must be above 0 and at most 1, --nodes at least 3, and --start at least 1")
    if options.half_cpu and (options.quick or not options.spring):
        parser.error("--half-cpu needs --spring, and does not work with --quick")
    if options.watch_only and not options.spring:
        parser.error("--watch-only needs --spring")
    if options.goals and (options.half_cpu or not options.watch_only or len(set(sizes)) < 2):
        parser.error("--goals needs --watch-only and two sizes, and does not work with --half-cpu")
    options.phases = phases_for(options)
    shapes = [(options, sizes)]
    if options.goals:
        shapes.append((argparse.Namespace(**vars(options) | {"watch_only": False}), [max(sizes)]))
    files = max(files_needed(max(sizes), one) for one, _ in shapes)
    if files > files_for_connections():
        parser.error(f"a process needs {files + SPARE_FILES:,} open files; raise `ulimit -Hn`, or lower --size"
                     + ", or raise --nodes" * options.spring)
    return shapes


def measure(options, sizes, faults):
    """Prints and returns the table of each size, and adds to `faults`."""
    options.name = name_of(options)
    say, tables, work = surroundings.Progress(), {}, "work-fleet" + "-watch-only" * options.watch_only
    for size in sizes:
        rounds, other_rounds = [], []
        for turn in range(options.rounds):
            say(f"{size:,} instances, round {turn + 1}")
            with surroundings.noting_failure(f"a round at {size:,}", faults):
                rounds.append(run(size, options, options.out / f"{work}-{size}", say))
                tables[size] = combine(rounds)
                publish(tables, options)
                if options.against:
                    other_rounds.append(run(size, options, options.out / f"work-other-{size}", say, options.against))
                    other = combine(other_rounds)
                    print(f"The other musterd:\n\n{report({size: other})}\n")
                    ratios = ratios_of(tables[size], other)
                    print(text(f"{size:,} instances, over the other musterd", ratios))
    if tables:
        print(f"\n{publish(tables, options)}\nwritten: {options.out}/{options.name}.json, {options.name}.md")
    may_fail = options.phases if options.busy else (HALF_CPU, "recovery")
    faults += [f"{what} at {size:,}{' with --watch-only' * options.watch_only} ({phase})"
               for size, rows in tables.items() for what, row in rows.items() for phase, count in row["phases"].items()
               if row["fault"] and count and not (what == FAILED and phase in may_fail)]
    return tables


def main():
    shapes, faults = read_arguments(), []
    options, sizes = shapes[0]
    results = [measure(*shape, faults) for shape in shapes]
    if options.goals and set(results[0]) == set(sizes) and results[1]:
        table = goals.report(*results, steady="steady", after_kill=(KILL, SURVIVORS))
        (options.out / f"{options.name}-goals.md").write_text(table + "\n", encoding="utf-8")
        print(f"\n{table}\n\nwritten: {options.out}/{options.name}-goals.md")
    if faults:
        sys.exit(f"{'; '.join(faults)}: see the logs in {options.out}/work-fleet-*")


if __name__ == "__main__":
    main()
