#!/usr/bin/env python3
"""Goal: a node that is cut off from its peers sends Eureka and Nacos clients to them, and serves those that know no
other node. A node whose peers have no better place to offer sends nobody away.
Method: real nodes, and stand-ins for the clients. tests/interop has the real clients."""
import itertools
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import eureka
import http_exchange
import musterd
from cable import Cable
from cut_cluster import CutCluster, metric, wait_isolated
from nacos_grpc import NacosConnection
from parts.test_nacos import NACOS, ports, register

SENT_AWAY = "muster_clients_sent_away_total"
DELTA = "/eureka/apps/delta"


class StickyClient:
    """Like Netflix's client: after a failure it begins its list again, and it tries three times at most."""

    def __init__(self, test, nodes):
        self.test, self.nodes, self.node, self.connection = test, nodes, nodes[0], None

    def ask(self, method, target):
        for node in [self.node, *self.nodes][:3]:
            self.node = node
            self.connection = self.connection or self.test.enterContext(http_exchange.Connection(node.port))
            reply = self.connection.exchange(method, target)
            if reply.status < 500:
                break
            self.test.assertTrue(self.connection.at_end())
            self.connection = None
        return reply.status


class CutOff(unittest.TestCase):
    def test_eureka_clients_at_one_address_move_if_they_can(self):
        nodes = self.enterContext(CutCluster())
        here = nodes[0]
        requests = [("GET", DELTA), ("GET", DELTA), ("GET", "/eureka/apps")]
        for name in "ab":
            eureka.register(here, "ORDERS", name)
            requests.append(("PUT", f"/eureka/apps/ORDERS/{name}"))
        clients = [(StickyClient(self, nodes.nodes), request) for request in requests]
        nodes.wait_equal()
        for client, request in clients:
            self.assertEqual((client.ask(*request), client.node), (200, here))
        balancer = self.enterContext(Cable(*(node.port for node in nodes), in_turn=True))
        balanced = StickyClient(self, [balancer])
        self.assertEqual(balanced.ask("GET", DELTA), 200)
        with nodes.cut_off(here):
            here.wait_for_log("sending clients away")
            for client, request in clients:
                self.assertEqual((client.ask(*request), client.node), (200, nodes[1]), request)
            self.assertEqual([balanced.ask("GET", DELTA) for _ in range(10)], [200] * 10)
            self.assertEqual(metric(here, SENT_AWAY), len(clients) + 1)

            self.assertEqual(eureka.register(here, "ORDERS", "c").status, 204)
            for request in ("PUT", "/eureka/apps/ORDERS/c"), ("GET", "/eureka/vips/orders"):
                client = StickyClient(self, [here])
                statuses = [client.ask(*request) for _ in range(30)]
                self.assertIn(statuses.count(502), (2, 3), request)
                self.assertNotIn((502, 502), itertools.pairwise(statuses))
            for target in "/eureka/apps", "/v1/services", "/readyz":
                self.assertEqual(here.get(target).status, 200, target)
        self.assertEqual([node.ids("orders") for node in nodes], [["a", "b", "c"]] * 3)

    def test_a_nacos_instance_stays_while_its_connection_moves(self):
        nodes = self.enterContext(CutCluster(NACOS))
        here = nodes[0]

        def connect(node):
            client = self.enterContext(NacosConnection(ports(node)[1])).set_up()
            self.assertTrue(register(client, "orders", nodes[2].port)["success"])  # any port that is open
            return client

        def statuses():
            return [[one["status"] for one in node.get("/v1/services/orders").json()["instances"]] for node in nodes]

        first = connect(here)
        nodes.wait_equal()
        with nodes.cut_off(here) as others:
            here.wait_for_log("sending clients away")
            first.wait_closed(10)
            self.assertEqual(metric(here, SENT_AWAY), 1)
            self.assertEqual(statuses(), [["UP"]] * 3)
            connect(others[0])
            moved = others[0].get("/v1/services/orders").json()["instances"][0]["incarnation"]
        self.assertEqual(statuses(), [["UP"]] * 3)
        self.assertEqual(here.get("/v1/services/orders").json()["instances"][0]["incarnation"], moved)

    def assert_serves(self, node):
        wait_isolated(node)
        eureka.register(node, "ORDERS", "a")
        self.assertEqual([node.put("/eureka/apps/ORDERS/a").status, node.get(DELTA).status], [200, 200])
        self.assertEqual(metric(node, SENT_AWAY), 0)

    def test_the_last_survivor_sends_nobody_away(self):
        with cluster.Cluster() as nodes:
            nodes[1].crash()
            nodes[2].crash()
            self.assert_serves(nodes[0])

    def test_a_node_with_one_peer_sends_nobody_away(self):
        with cluster.Cluster(2) as nodes, nodes[1].frozen():
            self.assert_serves(nodes[0])


if __name__ == "__main__":
    musterd.main()
