#!/usr/bin/env python3
"""Goal: no route lets a caller grow a node beyond its memory limit. Method: for each route that can write, a new node
in a control group of 24 MiB gets requests with ever new names. So few rounds cannot fill it through every route, so the
test also fails if the node grows by much more than it counts. ROUNDS=3000 makes a long run, and ROUTE=TEXT selects
the paths with that text. Further nodes of 64 MiB get fleets of several shapes until they refuse, and then restart."""
import collections
import contextlib
import itertools
import os
import re
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / folder) for folder in ("functional", "support")]

import cluster
import musterd
from endless_writes import INSTANCES, WRITES, WRITES_OF_UNKNOWN, Request, Round, known_instances
from fleet_shapes import SHAPES, Shape, beside
from http_exchange import Connection
from java_server import JavaServer
from memory_limit import MemoryLimit
from nacos_grpc import NacosConnection
from waiting import until

MIB = 1 << 20
LIMIT = 24 * MIB
FLEET_LIMIT = 64 * MIB
# How many instances 0.5.0 accepts under that limit, by memory.registry_percent. Three shapes have no figure for 25 %:
# 0.5.0 accepts so many of them that no room is left for a list or a backup.
FITTED_WITH_0_5_0 = {
    "small instances": {10: 8326, 25: 20768},
    "large metadata": {10: 778, 25: 1904},
    "a service each": {10: 8279},
    "VIP addresses": {10: 2540, 25: 6342},
    "checked pairs": {10: 4498},
    "a checked service each": {10: 4494},
    "many checks": {10: 1879, 25: 4651},
}
ROUNDS = int(os.environ.get("ROUNDS", "200"))
ROUTES = [line.split() for line in (TESTS / "functional/security/routes.txt").read_text("ascii").splitlines()[1:]]
ONLY_READING = {"open", "read_any", "filtered", "read", "read_all", "backup"}
CONFIG = """nacos.listen = "127.0.0.1:0"
consul.listen = "127.0.0.1:0"
crash_detection.enabled = false
checks.allow = ["127.0.0.0/24"]
rate_limits = {writes_per_second = 0, reads_per_second = 0, full_reads_per_second = 0}
"""


def name_of(method: str, path: str) -> str:
    return f"{method} {path.partition('?')[0]}"


class LimitedNode:
    def __init__(self, stack: contextlib.ExitStack, config: str, limit: int = LIMIT) -> None:
        self.limit = stack.enter_context(MemoryLimit(limit))
        self.node = stack.enter_context(cluster.Node(cluster.free_port(), config=config, wrapper=self.limit.wrapper))
        consul, nacos, grpc = (int(self.node.wait_for_log(rf"{word}=(\d+)")[1])
                               for word in ("consul .*port", "nacos .* http_port", "grpc_port"))
        ports = {"main": self.node.port, "consul": consul, "nacos": nacos}
        self.connections = {name: stack.enter_context(Connection(port)) for name, port in ports.items()}
        self.grpc = stack.enter_context(NacosConnection(grpc)).set_up()

    def send(self, request: Request, agent: str = "test") -> int:
        if request.port == "grpc":
            return int(self.grpc.call(request.target[1:], request.body)[1].get("errorCode") or 200)
        connection = self.connections[request.port]
        return int(connection.exchange(request.method, request.target, {"User-Agent": agent}, request.body).status)

    def used_bytes(self) -> int:
        status = Path(f"/proc/{self.node.process.pid}/status").read_text("ascii")
        return int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) << 10

    def metric(self, name: str) -> float:
        return float(re.findall(rf"^{re.escape(name)} (\S+)", self.node.get("/metrics").text, re.MULTILINE)[0])

    def fill(self, shape: Shape) -> int:
        """Returns how many instances were accepted before the first refusal."""
        return next(number for number in itertools.count() if self.send(shape(number)) >= 300)

    def surge(self, shape: Shape, count: int) -> int:
        """Starts a further instance beside each of these, until the rollouts have no room. Returns how many."""
        surged = refused_in_a_row = 0
        for number in range(count):
            is_accepted = self.send(beside(shape(number))) < 300
            surged, refused_in_a_row = surged + is_accepted, 0 if is_accepted else refused_in_a_row + 1
            if refused_in_a_row > 100:  # no service has more instances
                break
        return surged

    def counted_bytes(self) -> float:
        text = self.node.get("/metrics").text
        return sum(map(float, re.findall(r"^muster_memory_(?:registry|removed|cache)_bytes (\S+)", text, re.MULTILINE)))


class EndlessWrites(unittest.TestCase):
    def test_no_route_is_missing(self) -> None:
        """security/test_roles.py compares routes.txt with the server's tables."""
        tested = set(WRITES | WRITES_OF_UNKNOWN)
        writing = {name_of(method, path) for _, role, method, path in ROUTES if role not in ONLY_READING}
        self.assertEqual(writing - tested, set(), "add these to endless_writes.py")
        self.assertEqual(tested - {name_of(method, path) for _, _, method, path in ROUTES}, set())

    def flood(self, node: LimitedNode, port: str, method: str, path: str) -> None:
        name = name_of(method, path)
        for request in (known_instances("main", 0), *(known_instances(port, one) for one in range(INSTANCES))):
            self.assertLess(node.send(request), 300)
        before, writes = node.used_bytes(), (WRITES | WRITES_OF_UNKNOWN)[name]
        statuses: collections.Counter[int] = collections.Counter()
        counted = 0.0  # the peak, since dropped caches leave holes in the heap that stay resident
        for at in (Round(port, method, path, number) for number in range(ROUNDS)):
            statuses.update([node.send(request, at.new) for request in writes(at)][-1:])
            if at.number % 250 == 249:
                counted = max(counted, node.counted_bytes())
        growth, counted = node.used_bytes() - before, max(counted, node.counted_bytes())
        print(f"{growth / MIB:4.1f} MiB, {counted / MIB:4.1f} counted: {name} {dict(statuses)}", flush=True)
        self.assertTrue(name in WRITES_OF_UNKNOWN or min(statuses) < 300, "no request was accepted")
        self.assertLess(growth, 4 * counted + 5 * MIB)  # the indexes of the APIs repeat long names several times
        self.assertEqual(node.node.put("/v1/services/web/instances/i0/renew").status, 204)
        self.assertEqual(node.limit.kills(), 0)

    def test_each_route_keeps_to_the_limit(self) -> None:
        for port, role, method, path in ROUTES:
            if name_of(method, path) not in WRITES | WRITES_OF_UNKNOWN or os.environ.get("ROUTE", "") not in path:
                continue
            with self.subTest(name_of(method, path)), contextlib.ExitStack() as stack:
                peers = f'eureka.peers = ["{stack.enter_context(JavaServer()).url()}"]' if role == "replicate" else ""
                self.flood(LimitedNode(stack, CONFIG + peers), port, method, path)


class FullFleets(unittest.TestCase):
    def fill(self, stack: contextlib.ExitStack, shape: Shape, percent: int) -> tuple[LimitedNode, int]:
        """Fails if the node is killed, or does not start again with all its instances, when it is full and a rollout
        has taken all that it may. Returns the number of instances before the rollout."""
        node = LimitedNode(stack, CONFIG + f"memory.registry_percent = {percent}\n", FLEET_LIMIT)
        accepted = node.fill(shape)
        print(f"{accepted} instances in {node.used_bytes() / MIB:.0f} MiB with a share of {percent} %", flush=True)
        self.assertEqual(node.metric('muster_memory_refusals_total{kind="write"}'), 1)
        surged = node.surge(shape, accepted)
        self.assertGreater(surged, 0)
        node.node.stop()
        node.node.restart()
        self.assertEqual(node.node.get("/v1/summary").json()["instances"], accepted + surged)
        self.assertEqual(node.limit.kills(), 0)
        return node, accepted

    def test_a_node_takes_what_0_5_0_took_if_that_fits_and_still_serves_its_lists(self) -> None:
        for name, shape in SHAPES.items():
            for percent, least in FITTED_WITH_0_5_0[name].items():
                with self.subTest(name, percent=percent), contextlib.ExitStack() as stack:
                    node, accepted = self.fill(stack, shape, percent)
                    self.assertGreaterEqual(accepted, least)
                    self.assertEqual(node.node.get("/v1/services?limit=1000").status, 200)
                    self.assertEqual(node.limit.kills(), 0)

    def test_a_full_node_serves_a_backup(self) -> None:
        for mib in (48, 64):
            with self.subTest(mib), contextlib.ExitStack() as stack:
                node = LimitedNode(stack, CONFIG, mib * MIB)
                node.fill(SHAPES["checked pairs"])
                until(30, lambda node=node: node.node.get("/v1/snapshot").status == 200, "a backup", pause=1)

    def test_a_node_keeps_to_its_limit_when_both_shares_are_full(self) -> None:
        for (name, shape), percent in itertools.product(SHAPES.items(), (25, 50)):
            if percent in FITTED_WITH_0_5_0[name]:
                continue  # the test above has filled and restarted it
            with self.subTest(name, percent=percent), contextlib.ExitStack() as stack:
                self.fill(stack, shape, percent)


if __name__ == "__main__":
    musterd.main()
