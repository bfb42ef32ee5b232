#!/usr/bin/env python3
"""Goal: each change that matters is one event at every node, and no event says what has not happened.
Method: two nodes, with checked servers that hang, drains of absent instances, and restarts."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from check_targets import HttpTarget
from event_reads import expect_causes, page

DB = "/v1/services/db/instances/"


class TrueEvents(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes = self.enterContext(cluster.Cluster(2, config='[checks]\nallow = ["127.0.0.0/24"]\n'))

    def all_tell(self, query: str, causes: str) -> None:
        for node in self.nodes:
            expect_causes(node, query, causes)

    def register_and_hang(self, name: str) -> HttpTarget:
        target = self.enterContext(HttpTarget())
        self.nodes[0].put(DB + name, {"address": target.address, "port": target.port,
                                      "check": {"kind": "http", "interval_s": 1}})
        self.all_tell(f"id={name}", "registered changed")
        target.response = None
        return target

    def test_a_check_that_fails_open_is_told_once_also_across_a_restart(self) -> None:
        target = self.register_and_hang("only")
        self.all_tell("service=db", "registered changed check_failing")
        node = self.nodes[1]
        node.stop()
        node.restart()
        musterd.eventually(30, lambda: self.assertEqual(node.get(DB + "only").json()["lease"]["state"], "late"))
        del target.response
        self.all_tell("service=db", "registered changed check_failing check_passing")
        self.nodes[0].wait_for_log("checks get no response instances=1")

    def test_the_first_pass_of_a_check_has_its_own_time(self) -> None:
        target = self.enterContext(HttpTarget())
        target.response = None
        self.nodes[0].put(DB + "slow", {"address": target.address, "port": target.port, "check": {"kind": "http"}})
        musterd.eventually(30, lambda: self.assertTrue(target.requests))
        del target.response
        registered, passed = expect_causes(self.nodes[0], "id=slow", "registered changed")
        self.assertLess(registered["at"], passed["at"])

    def test_neither_a_removal_nor_failing_open_is_a_recovery(self) -> None:
        self.nodes[0].put(DB + "sound", {"address": "192.0.2.5", "port": 1, "check": {"kind": "none"}})
        for name in "ab":
            self.register_and_hang(name)
        hidden = "registered changed check_failing unreachable"
        for name in "ab":
            self.all_tell(f"id={name}", hidden)
        self.nodes[0].delete(DB + "a")
        self.nodes[0].delete(DB + "sound")
        for node in self.nodes:
            self.assertEqual(expect_causes(node, "id=a", hidden + " cancelled")[-1]["old_status"], "DOWN")
            self.assertEqual(expect_causes(node, "id=b", hidden + " check_failing")[-1]["new_status"], "UP")

    def test_drains_of_an_absent_instance_do_not_hide_why_it_left(self) -> None:
        node = self.nodes[0]
        node.put(DB + "a", {"address": "192.0.2.5", "port": 1})
        replies = [node.put(DB + "a/drain", {"owner": "bob"}), node.delete(DB + "a"),
                   node.put(DB + "a/drain", {"owner": "alice", "reason": "new disk"}),
                   node.delete(DB + "a/drain?owner=bob"), node.delete(DB + "a/drain?owner=alice")]
        self.assertEqual([one.text for one in replies if one.status >= 300], [])
        for each in self.nodes:
            events = expect_causes(each, "id=a&absent=true", "registered drained cancelled drained undrained undrained")
            self.assertIn("alice", events[3]["by"])
            self.assertIn("new disk", events[3]["reason"])
            self.assertEqual((events[3]["absent_id"], events[3]["old_status"]), ("a", None))
            as_libraries_read_them = {one.get("id"): one["cause"] for one in events}
            self.assertEqual(as_libraries_read_them["a"], "cancelled")
            unasked = expect_causes(each, "service=db", "registered drained cancelled")
            self.assertEqual({one["id"] for one in unasked}, {"a"})

    def test_a_node_that_was_away_learns_the_true_times_and_repeats_nothing(self) -> None:
        stays, goes = self.nodes
        for name in "abc":
            stays.put(DB + name, {"address": "192.0.2.5"})
        stays.put(DB + "a/drain", {})
        stays.delete(DB + "b")
        self.nodes.wait_equal()
        of_nodes = "cause=node_left,node_unreachable,node_back,node_started"
        goes.stop()
        expect_causes(stays, of_nodes, "node_left")
        stays.delete(DB + "c")
        goes.restart()
        self.nodes.wait_equal()
        self.assertEqual(expect_causes(stays, of_nodes, "node_left node_back")[1]["name"], goes.address)
        expect_causes(goes, of_nodes, "node_started")
        seen, learned = ([(one["cause"], one["id"], one["at"]) for one in page(node, "service=db")["events"]]
                         for node in self.nodes)
        self.assertEqual(learned, seen)
        goes.crash()
        lost = expect_causes(stays, of_nodes, "node_left node_back node_unreachable")[-1]
        self.assertLess(lost["away_since"], lost["at"])

    def test_a_shutdown_is_told_however_soon_the_node_is_back(self) -> None:
        stays, goes = self.nodes
        for wipe in (False, True):
            goes.stop()
            goes.restart(wipe=wipe)
            self.nodes.wait_linked()
            self.assertEqual(page(goes, "cause=node_left")["events"], [], "its own shutdown is not its peer's")
        events = expect_causes(stays, "", "node_left node_back node_left node_joined")
        self.assertEqual({one["name"] for one in events}, {goes.address})

    def test_a_kill_is_told_however_soon_the_node_is_back(self) -> None:
        stays, goes = self.nodes
        for wipe in (False, True):
            goes.crash()
            goes.restart(wipe=wipe)
            self.nodes.wait_linked()

        def told() -> str:
            return "".join(f"{one['cause']}: {one['reason']}\n" for one in page(stays)["events"])
        # On a slow machine, the node is missed before it is back.
        restart = "node_back: it has restarted\n|node_unreachable: .*\nnode_(back|joined): .*\n"
        musterd.eventually(60, lambda: self.assertRegex(told(), rf"\A({restart}){{2}}\Z"))


class OwnShutdown(unittest.TestCase):
    def test_no_peer_has_left_while_a_node_waits_for_one_that_hangs(self) -> None:
        goes, stays, hangs = self.enterContext(cluster.Cluster(3))
        goes.wait_for_log(f"node joined address={stays.address}")
        with hangs.frozen():
            for number in range(1000):  # more than the buffers of the link's sockets hold
                metadata = {key: f"{number:04}" * 250 for key in "abcdef"}
                self.assertLess(goes.put(DB + "a", {"address": "192.0.2.5", "metadata": metadata}).status, 300)
            goes.stop()
        goes.restart()
        expect_causes(goes, "cause=node_started", "node_started")
        self.assertEqual(page(goes, "cause=node_left")["events"], [])


if __name__ == "__main__":
    musterd.main()
