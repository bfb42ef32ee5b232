#!/usr/bin/env python3
"""Goal: `muster history`, `why` and `status` tell what has happened in plain words, and invent nothing.
Method: real nodes get a crash, a hang and a lost peer. test_episodes.py has the long histories."""
import contextlib
import json
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import alert_scenes
import cluster
import histories
import musterd
from event_node import EventNode
from health.test_crash import LEARNED, Program
from muster_command import CommandTest, path, register, url


class History(CommandTest):
    def test_why_passes_over_a_removal_before_the_return(self):
        self.nodes = self.enterContext(EventNode([histories.comes(9, "a"), histories.leaves(0, "a")][::-1])).url
        self.assertNotIn("Why", self.muster("why", "s", "a").stdout)

    def test_a_node_that_returns_empty_tells_nothing_of_the_time_before(self):
        nodes = self.enterContext(cluster.Cluster(2))
        register(nodes[0], "mail", "old")
        register(nodes[0], "mail", "new")
        self.assertEqual(nodes[0].delete(path("mail", "old")).status, 204)
        nodes[1].crash()
        nodes[1].restart(wipe=True)
        nodes.wait_equal()
        register(nodes[1], "pay", "p1")
        self.nodes = url(nodes[1])
        self.assertEqual([one["subject"] for one in self.json("history")["episodes"]], ["pay"])
        self.assertIn("no earlier events; another node may", self.muster("history").stderr)
        self.soon(lambda: self.assertNotIn("no earlier events", self.muster("history", "--since", "1s").stderr))

    def test_a_peer_tells_what_happened_while_the_node_was_away(self):
        nodes = self.enterContext(cluster.Cluster(2))
        register(nodes[0], "pay", "p1")
        nodes.wait_equal()
        nodes[1].stop()
        for status in ["DOWN", "UP"] * 4:
            register(nodes[0], "pay", "p1", status=status)
        nodes[1].restart()
        nodes.wait_equal()
        self.nodes = url(nodes[1])
        self.soon(lambda: self.assertRegex(self.muster("history").stdout, "flapping +pay +p1 failed 4 times"))
        self.assertEqual(self.json("history")["gaps"], [])
        self.assertNotIn("recorded nothing", self.muster("history").stderr)


class PlainWords(CommandTest):
    def start_node(self, config=None):
        node = self.enterContext(musterd.Daemon(config=config))
        self.nodes = url(node)
        return node

    def test_a_period_in_the_future_and_an_empty_filter_are_refused(self):
        node = self.start_node()
        self.assertIn("is in the future", self.muster("history", "--since", "2999-01-01", code=2).stderr)
        self.assertEqual(node.get("/v1/history?service=").json()["detail"],
                         "service must not be empty; leave it out to get everything.")

    def test_a_crash_is_no_missed_heartbeat_and_no_fault_of_the_host(self):
        node = self.start_node("[lease]\ninterval_s = 4\nduration_s = 12\n")
        program = Program(node, "c1")
        try:
            program.renew(LEARNED)
        finally:
            program.kill()
        self.soon(lambda: self.assertRegex(self.muster("why", "crash").stdout, r"Why +it crashed \w+ ago"))
        for words in ("why crash", "status", "services", "instances"):
            self.assertNotRegex(self.muster(*words.split()).stdout, "late|overdue|Reason|Host")
        self.soon(lambda: self.assertRegex(self.muster("why", "crash").stdout,
                                           r"Why +it crashed \w+ ago, and was evicted \w+ ago: .* refuses"))
        self.assertNotRegex(self.muster("status").stdout, "[Hh]ost|heartbeat")
        self.assertRegex(self.muster("history", "crash").stdout, "crashed +crash +c1: .*evicted, and not up since")
        self.assertIn("did you mean", self.muster("history", "crahs", code=1).stderr)

    def test_why_names_a_failed_instance_that_has_left_a_healthy_one_behind(self):
        node = self.start_node()
        register(node, "pay", "p1")
        register(node, "pay", "p2")
        self.assertEqual(node.delete(path("pay", "p2")).status, 204)
        self.assertNotIn("p2", self.muster("why", "pay").stderr)
        self.muster("register", "pay", "--id", "p3", "--port", "1", "--", "false", code=1)
        self.assertRegex(self.muster("why", "pay").stderr, "another instance, p3, .*its program")
        register(node, "pay", "p4")
        self.assertEqual(node.delete(path("pay", "p4")).status, 204)
        self.assertIn("another instance, p3", self.muster("why", "pay").stderr)

    def test_a_hang_has_a_time_in_place_of_a_setting(self):
        scenes = self.enterContext(contextlib.closing(alert_scenes.of_failing_checks()))
        self.nodes = url(next(scenes).node)
        self.soon(lambda: self.assertRegex(
            self.muster("why", "orders").stdout,
            r"Status +UP \(not responding\)\n"
            r"Why +not responding: .*callers still get it until [\w :]+ \(in 1[45]m\w*\), because too few"))
        self.assertNotIn("_", self.muster("why", "orders").stdout)

    def test_each_instance_is_counted_once_and_wait_names_the_drain(self):
        node = self.start_node()
        register(node, "orders", "well")
        for name, status in (("late", "UP"), ("down", "DOWN"), ("drained", "UP")):
            register(node, "orders", name, status=status, lease={"interval_s": 1, "duration_s": 600})
        for name in ("down", "drained"):
            node.put(path("orders", name) + "/drain", {"reason": "new disk"})
        self.soon(lambda: self.assertEqual(node.get("/v1/summary").json()["late"], 3))
        for command in ("status", "services"):
            self.assertIn(" 1 up, 1 late, 1 down, 1 drained\n", self.muster(command).stdout)
        self.assertRegex(self.muster("status").stdout, "orders +degraded +1/4")
        states = node.get("/v1/services?details=true").json()["services"][0]["states"]
        self.assertEqual({name: n for name, n in states.items() if n}, {"up": 1, "late": 1, "down": 1, "drained": 1})
        self.assertRegex(self.muster("wait", "orders", "--up=3", "--timeout=0", code=1).stderr, "drained .*new disk")

    def test_tables_show_the_drain_of_an_absent_instance_and_json_always_has_an_id(self):
        node = self.start_node()
        register(node, "db", "a")
        node.put(path("db", "a") + "/drain", {"owner": "bob"})
        node.delete(path("db", "a"))
        node.put(path("db", "a") + "/drain", {"owner": "alice", "reason": "new disk"})
        for words in ("events db", "why db a", "history"):
            self.assertRegex(self.muster(*words.split()).stdout, "drained .*new disk")
        lines = self.muster("events", "--json").stdout.splitlines()
        for events in (map(json.loads, lines), self.json("why", "db", "a")["events"]):
            self.assertEqual([one["id"] for one in events], ["a"] * 3)

    def test_apply_warns_of_a_version_that_is_a_number(self):
        self.start_node()
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "db.json"
        file.write_text('[{"service": "db", "id": "a", "address": "127.0.0.1", "port": 1, "check": {"kind": "none"},'
                        ' "metadata": {"version": 15.10, "schema": "2.10", "shards": 10}}]', encoding="utf-8")
        warnings = self.muster("apply", str(file)).stderr
        self.assertIn("version of db a is a number, and is stored as 15.1;", warnings)
        self.assertNotRegex(warnings, "schema|shards")

    def test_only_a_page_with_details_has_versions_and_tags(self):
        node = self.start_node()
        register(node, "db", "d1", metadata={"version": "15", "consul-tags": "primary,eu"})
        register(node, "long", "l1", metadata={"version": "9" * 65})
        for number in range(7):
            register(node, "web", f"w{number}", metadata={"version": str(9 - number), "consul-tags": '["a,b"]'})
        rows = node.get("/v1/services?details=true").json()["services"]
        self.assertEqual([(row["versions"], row["tags"], row["more_labels"]) for row in rows],
                         [(["15"], ["eu", "primary"], False), ([], [], True), (list("34567"), ["a,b"], True)])
        self.assertNotIn("versions", self.json("services")["services"][0])
        for target in ("/v1/services?details=some", "/v1/instances?details=true"):
            self.assertEqual(node.get(target).status, 400)

    def test_status_has_the_totals_then_the_worst_and_a_dead_node_once(self):
        nodes = self.enterContext(cluster.Cluster())
        self.nodes = ",".join(map(url, nodes))
        register(nodes[0], "mail", "m1", status="DOWN")
        nodes[2].crash()
        self.soon(lambda: self.assertRegex(
            self.muster("status").stdout,
            r"(?s)\ANodes .*\ncritical +No instance is UP.*\nwarning +Node \S+ is unreach"))
        self.soon(lambda: self.assertNotIn("cannot use", self.muster("status").stdout))
        self.nodes = url(nodes[0])
        self.soon(lambda: self.assertIn("node lost", self.muster("history").stdout))
        lost = [one["from"] for one in self.json("history")["episodes"] if one["kind"] == "node lost"]
        self.assertRegex(self.muster("events").stdout, f"node unreachable .*away since {lost[-1]}")


if __name__ == "__main__":
    musterd.main()
