"""Measures how long a write at one node takes to appear at another node."""
import json
import time
from concurrent.futures import ThreadPoolExecutor

import load
import nodes as clusters
import population as people
import rows
from cluster_report import Figure
from servers import free_port

WRITES_PER_SECOND = 5_000
PROBES_PER_SECOND = {"musterd": 100, "spring": 20}
FIRST = 500_000  # the first number of the measured instances; the background writes use smaller ones
SERVERS_CORE = 0
SETTLES_S = 1.5  # the time from the start of the background writes to the measurement
SPRING_SETTLES_S = 5  # Spring connects to its replica only at the first write


def appear(writer, reader, first, kind, seconds):
    rate = PROBES_PER_SECOND[kind]
    output, _ = load.start_background("appear", writer.port, reader.port, first, rate, seconds).communicate()
    if not output:
        raise load.LoadFailed("background.py appear failed")
    return json.loads(output)


def under_writes(writer, file, seconds, work):
    """Calls `work` while wrk writes. Returns its result, and the writes per second that the server accepted."""
    with ThreadPoolExecutor(1) as pool:
        writes = pool.submit(load.wrk, writer.port, file, int(seconds + 2 * SETTLES_S), rate=WRITES_PER_SECOND)
        time.sleep(SETTLES_S)
        result = work()
        report = writes.result()
    return result, report["requests"] / report["seconds"]


def measure(kind, title, writer, reader, file, options, say):
    """Each round measures once at rest and once under writes."""
    p50, p99, rates = {False: [], True: []}, {False: [], True: []}, []
    number, seconds = FIRST, options.seconds * 5
    for turn in range(options.rounds):
        for busy in (False, True):
            look = lambda: appear(writer, reader, number, kind, seconds)
            if busy:
                seen, rate = under_writes(writer, file, seconds, look)
                rates.append(rate)
            else:
                seen = look()
            number += seen["instances"]
            p50[busy].append(seen["p50_ms"])
            p99[busy].append(seen["p99_ms"])
            say(f"    {title}, {'under writes' if busy else 'at rest'}, round {turn + 1}: {seen}")
            if seen["refused"] or (seen["lost"] and kind == "musterd"):
                raise load.LoadFailed(f"{seen['refused']} registrations were refused, {seen['lost']} never seen")
    goals = {(False, "p99"): 10, (True, "p99"): 50} if kind == "musterd" else {}
    lines = []
    for busy, place in ((False, "at rest"), (True, f"under {WRITES_PER_SECOND:,} writes/s")):
        for name, values in (("p50", p50[busy]), ("p99", p99[busy])):
            lines.append(Figure(f"{title}: time until the other node has a write, {place}, {name}", "ms", values,
                                most=goals.get((busy, name))))
    lines.append(Figure(f"{title}: writes that were accepted during this", "/s", rates))
    return lines


def of_musterd(options, work, say):
    file = work / "writes"
    people.write_requests(file, rows.registrations(None, None))
    with clusters.Cluster(work / "propagation", 3, cores=[SERVERS_CORE] * 3) as cluster:
        return measure("musterd", "musterd, 3 nodes on one core", cluster.nodes[0], cluster.nodes[1], file, options, say)


def of_spring(options, work, say):
    file = work / "writes-spring"
    people.write_requests(file, rows.registrations(None, None))
    ports = [free_port(), free_port()]
    say("starting and warming two Spring servers")
    with clusters.SpringPair(work / "propagation-spring", ports, ports, [SERVERS_CORE] * 2) as pair:
        clusters.warm(pair.nodes[0], work, options.warm_up_s)
        time.sleep(SPRING_SETTLES_S)
        return measure("spring", "Spring, 2 servers on one core", *pair.nodes, file, options, say)
