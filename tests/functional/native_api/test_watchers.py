#!/usr/bin/env python3
"""Goal: any node lists who watches a service at all nodes, and names the nodes that did not answer.
Method: clients stream and poll at three nodes, of which one is then frozen, killed, and replaced."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from event_stream import Watcher
from secured import Credentials

PATH = "/v1/watchers?service=Orders"


class ThreeNodes(unittest.TestCase):
    maxDiff = None

    def expect(self, node, watchers, missing):
        def attempt():
            found = node.get(PATH).json()
            self.assertEqual([(one["client"], one["kind"], one["node_address"]) for one in found["watchers"]], watchers)
            self.assertEqual([(one["node_address"], one["reason"]) for one in found["missing_nodes"]], missing)
            self.assertEqual(found["total"], len(watchers))
        musterd.eventually(30, attempt, "the list of watchers")

    def test_the_list_covers_all_nodes_that_answer(self):
        first, second, third = nodes = self.enterContext(cluster.Cluster(3))
        first.get("/v1/services/orders", user_agent="a")
        first.get("/v1/instances?service=orders", user_agent="only looks")
        stream = self.enterContext(Watcher(second.port, "orders", headers={"User-Agent": "b"}))
        self.enterContext(Watcher(second.port, "bills"))
        third.get("/v1/services/orders?wait_ms=1", user_agent="c")
        everybody = [("a", "poll", first.address), ("b", "stream", second.address), ("c", "long_poll", third.address)]
        for node in nodes:
            self.expect(node, everybody, [])
        self.assertIn("\nmuster_peer_messages_unknown_total 0\n", first.get("/metrics").text)
        with third.frozen():
            self.expect(first, everybody[:2], [(third.address, "no_answer")])
        third.crash()
        stream.close()
        self.expect(first, everybody[:1], [(third.address, "unreachable")])
        third.restart(wipe=True)
        self.expect(first, everybody[:1], [])

    def test_a_node_that_was_never_reached_is_named(self):
        port, absent = cluster.free_port(), f"127.0.0.1:{cluster.free_port()}"
        node = cluster.Node(port, peers=[f"127.0.0.1:{port}", absent])
        node.start(wait_ready=False)
        self.addCleanup(node.__exit__, None)
        self.expect(node, [], [(absent, "unreachable")])


class WithTokens(unittest.TestCase):
    def test_only_readers_see_the_identities(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        shop = "Bearer " + credentials.token("shop", "read")
        writer = "Bearer " + credentials.token("writer", "register:*", "operate")
        node = self.enterContext(musterd.Daemon(credentials=credentials))
        node.get("/v1/services/orders", authorization=shop)
        self.assertEqual(node.get("/v1/services/orders", authorization=writer).status, 403)
        self.assertEqual(node.get(PATH, authorization=writer).status, 403)
        found = node.get(PATH, authorization=shop).json()
        self.assertEqual([(one["identity"], one["address"]) for one in found["watchers"]], [("shop", "127.0.0.1")])
        self.assertEqual(found["identities"], [{"identity": "shop", "count": 1}])


class Queries(musterd.DaemonTest):
    def test_the_error_names_the_wrong_parameter(self):
        for query, field in (("", "service"), ("service=", "service"), ("service=a&service=b", "service"),
                             ("service=a&limit=1001", "limit"), ("servce=a", "servce")):
            self.assertEqual(self.expect(self.daemon.get("/v1/watchers?" + query), 400).json()["field"], field)

    def test_an_unchanged_list_gets_a_304(self):
        self.expect(self.daemon.get(PATH, if_none_match=self.daemon.get(PATH).headers["etag"]), 304)


if __name__ == "__main__":
    musterd.main()
