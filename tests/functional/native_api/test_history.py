#!/usr/bin/env python3
"""Goal: every node tells the history of an instance and of a host: what changed, when, why, and who decided.
Method: an instance lives and leaves at the first of two nodes with tokens. The tests read the events of both."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from secured import Credentials

O1 = "/v1/services/orders/instances/o1"
REASON = "kernel update " + "ä" * 200


class History(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        credentials = Credentials(cls.enterClassContext(tempfile.TemporaryDirectory()))
        alice = {"authorization": "Bearer " + credentials.token("alice", "operate")}
        cls.nodes = cls.enterClassContext(cluster.Cluster(2, config='[cluster]\nsecret = "the secret of this test"\n',
                                                          credentials=credentials))
        node = cls.nodes[0]
        body = {"address": "10.0.0.7", "host_name": "H7.example", "port": 80, "incarnation": 1}
        replies = [
            node.put("/v1/services/bills/instances/b1", {"address": "10.0.1.8", "port": 80}),
            node.put(O1, body),
            node.patch(O1 + "/metadata", {"weight": "5"}, **alice),
            node.patch(O1 + "/metadata", {"version": "2"}),
            node.put(O1 + "/drain", {"reason": REASON, "ttl_s": 600}, **alice),
            node.put(O1 + "/drain", {"reason": "longer"}, **alice),
            node.delete(O1 + "/drain", **alice),
            node.put(O1, {**body, "port": 81, "incarnation": 2}),
            node.delete(O1),
        ]
        assert all(reply.status < 300 for reply in replies), [reply.raw for reply in replies]
        cls.nodes.wait_equal()

    def page(self, query, node=0):
        reply = self.nodes[node].get("/v1/events?" + query)
        self.assertEqual(reply.status, 200, reply.raw)
        return reply.json()

    def numbers(self, query):
        return [one["number"] for one in self.page(query)["events"]]

    def test_both_nodes_have_the_time_line_of_an_instance_that_has_left(self):
        for node in (0, 1):
            events = self.page("service=orders&id=o1", node)["events"]
            self.assertEqual([(one["changed"], one["by"]) for one in events], [
                ([], "admin"), (["weight"], "alice"), (["metadata"], "admin"), (["status", "drain"], "alice"),
                (["drain"], "alice"), (["status", "drain"], "alice"), (["endpoint", "incarnation"], "admin"),
                ([], "admin")])
            self.assertEqual({(one["address"], one["host_name"], one["node_address"]) for one in events},
                             {("10.0.0.7", "H7.example", self.nodes[0].address)})
            self.assertEqual((events[1]["old_weight"], events[1]["new_weight"]), (None, "5"))
            self.assertEqual(events[3]["reason"], REASON[:135] + "…")
            self.assertGreater(events[3]["until"], events[3]["at"])
            self.assertEqual((events[4]["cause"], events[4]["at"]),
                             ("drained", self.page("service=orders&id=o1")["events"][4]["at"]))
            self.assertEqual((events[4]["reason"], events[4]["until"]), ("longer", None))
            self.assertNotIn("reason", events[5])

    def test_filters(self):
        for query, numbers in {"address=10.0.1.8": [1], "address=10.0.0.0/16&cause=registered": [1, 2],
                               "address=::ffff:10.0.0.7&limit=1": [9], "host=h7.EXAMPLE&cause=cancelled": [9],
                               "host=10.0.1.8": [1],
                               "by=alice": [3, 5, 6, 7], "changed=weight,endpoint": [3, 8], "kind=zone": [],
                               "cause=drained,undrained&order=newest": [7, 6, 5], "before=3": [1, 2]}.items():
            self.assertEqual(self.numbers(query), numbers, query)

    def test_a_time_divides_the_events(self):
        at = self.page("changed=weight")["events"][0]["at"]
        self.assertIn(3, self.numbers("since=" + at))
        self.assertEqual(self.numbers("until=" + at) + self.numbers("since=" + at), list(range(1, 10)))

    def test_a_page_says_whose_numbers_it_has_and_how_far_back_they_reach(self):
        page, node = self.page("limit=4"), self.nodes[0].get("/v1/node").json()
        self.assertEqual((page["previous"], page["node"], page["boot"], page["kept_since"][:19]),
                         (6, node["id"], node["boot"], node["started"][:19]))


class Weight(musterd.DaemonTest):
    def test_the_reset_of_a_weight_is_an_event_with_the_registered_value(self):
        self.daemon.put(O1, {"metadata": {"weight": "50"}})
        self.daemon.patch(O1 + "/metadata", {"weight": "5"})
        self.expect(self.daemon.delete(O1 + "/metadata?key=weight"), 200)
        events = self.daemon.get("/v1/events?changed=weight").json()["events"]
        self.assertEqual([(one["old_weight"], one["new_weight"], one["by"]) for one in events],
                         [("50", "5", "127.0.0.1"), ("5", "50", "127.0.0.1")])


if __name__ == "__main__":
    musterd.main()
