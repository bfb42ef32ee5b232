"""Compares the throughput of a node that has peers with that of a single node."""
import time

import load
import nodes as clusters
import population as people
import rows
from cluster_report import Figure
from memory import fill
from servers import Musterd, Spring, free_port

SERVER_CORE, PEERS_CORE = 0, load.LOAD_CORE
SIZE = 1_000
SETTLES_S = 3


def paired(alone, attached, file, options):
    """Measures both nodes in each round, so that other load on the machine affects both. Each ratio compares two values
    of the same round."""
    pairs = []
    for _ in range(options.rounds):
        pairs.append([load.measure(server, file, options.seconds) for server in (alone, attached)])
        time.sleep(SETTLES_S)
    return pairs


def figures(server, peers, words, pairs, goal):
    column = lambda which, key: [pair[which][key] for pair in pairs]
    ratio = lambda key: [attached[key] / alone[key] for alone, attached in pairs]
    return [Figure(f"{server} alone: {words} per CPU second", "/cpu-s", column(0, "per_cpu_second")),
            Figure(f"{server} with {peers}: {words} per CPU second", "/cpu-s", column(1, "per_cpu_second")),
            Figure(f"with {peers} / alone, per CPU second", "times", ratio("per_cpu_second"), least=goal),
            Figure(f"with {peers} / alone, per second", "times", ratio("per_second"))]


def requests_of(work):
    beats, writes = work / "beats", work / "registrations"
    people.write_requests(beats, [people.heartbeat(number) for number in range(SIZE)])
    people.write_requests(writes, rows.registrations(None, None))
    return beats, writes


def of_musterd(options, work, say):
    beats, writes = requests_of(work)
    lines = []
    with Musterd(work / "alone", core=SERVER_CORE) as alone, \
            clusters.Cluster(work / "attached", 3, cores=(SERVER_CORE, PEERS_CORE, PEERS_CORE)) as cluster:
        for server in (alone, cluster.nodes[0]):
            fill(server, 0, SIZE)
        for name, words, file, goal in (("heartbeats", "heartbeats", beats, 0.95),
                                        ("registrations", "registrations that each change an instance", writes, None)):
            if name not in options.loads:
                continue
            say(f"musterd: {name} alone and with two peers")
            pairs = paired(alone, cluster.nodes[0], file, options)
            lines += figures("musterd", "two peers", words, pairs, goal)
            cluster.wait_equal()
    return lines


def of_spring(options, work, say):
    beats, _ = requests_of(work)
    ports = [free_port(), free_port()]
    say("starting and warming three Spring servers")
    with Spring(work / "alone-spring", core=SERVER_CORE) as alone, \
            clusters.SpringPair(work / "attached-spring", ports, ports, (SERVER_CORE, PEERS_CORE)) as pair:
        for server in (alone, pair.nodes[0]):
            fill(server, 0, SIZE)
            clusters.warm(server, work, options.warm_up_s)
        say("spring: heartbeats alone and with one peer")
        return figures("Spring", "one peer", "heartbeats", paired(alone, pair.nodes[0], beats, options), None)
