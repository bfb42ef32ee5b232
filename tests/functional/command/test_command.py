#!/usr/bin/env python3
"""Goal: the command `muster` shows what one node has, changes only what was selected, and suits scripts.
Method: runs it against a real node, and checks its effects through the API."""
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import unicodedata
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import namespaces
from muster_command import SECONDS, CommandTest, binary, path, register, url
from secured import Credentials


class WithNode(CommandTest):
    config = None

    def setUp(self):
        self.node = self.enterContext(musterd.Daemon(config=self.config))
        self.nodes = url(self.node)
        for service, name, host in [("orders", "o1", 7), ("orders", "o2", 8), ("mail", "m1", 7), ("mail", "m2", 9)]:
            register(self.node, service, name, address=f"10.0.0.{host}", zone=f"z{host}",
                     metadata={"weight": "50", "version": name[1]})

    def instance(self, service, name):
        return self.node.get(path(service, name)).json()

    def drained(self):
        return sorted(one["id"] for service in ("orders", "mail")
                      for one in self.node.get(f"/v1/services/{service}").json()["instances"] if one["override"])


class Reading(WithNode):
    def test_status_says_what_is_down_and_why(self):
        self.assertIn("Nothing needs attention.", self.muster("status").stdout)
        self.node.put(path("orders", "o2") + "/status", {"status": "DOWN"})
        for name in ("m1", "m2"):
            self.node.put(path("mail", name) + "/drain", {"reason": "disk", "by": "alice", "ttl_s": 600})
        register(self.node, "search", "s1")
        self.node.delete(path("search", "s1"))
        shown = self.muster("status").stdout
        self.assertRegex(shown, r"mail +down +0/2 +m1 \(and 1 more\): drained \w+ ago by alice: disk; ends in \d+m")
        self.assertRegex(shown, r"search +ended +0/0 +its last instance, s1, was deregistered \w+ ago by 127.0.0.1")
        self.assertIn("3: 1 down, 1 ended, 1 degraded", shown)
        self.assertEqual([one["name"] for one in self.json("services", "--health", "ended")["services"]], ["search"])
        self.assertRegex(shown, r"orders +degraded +1/2 +o2: it reported DOWN")
        self.assertEqual([one["name"] for one in self.json("status")["troubled"]], ["mail", "search", "orders"])
        self.muster("retire", "search")  # each kind of alert has two lines of its own
        for number in range(31):
            register(self.node, f"broken-{number}", "a", status="DOWN")
        lines = self.muster("status").stdout.splitlines()
        self.assertLessEqual(len(lines), 24)
        self.assertIn("And 23 more: see `muster services`.", lines)

    def test_a_service_of_a_nacos_namespace_is_shown_and_named_with_slashes(self):
        stored, shown = "dev@@shop@@orders", "dev/shop/orders"
        register(self.node, stored, "n1", status="DOWN", metadata={"nacos-name": "dev@@Shop@@Orders"})
        for plain in "a@@b", "@@a@@b":
            register(self.node, plain, "p1")
            self.assertIn(f"\n{plain} ", self.muster("services").stdout)
        self.assertRegex(self.muster("services", "dev/shop").stdout, rf"^\[NAMESPACE/GROUP/\]SERVICE .*\n{shown} .*\n$")
        self.assertRegex(self.muster("why", shown, "n1").stdout, r"Namespace +dev\nGroup +shop\n[^@]*the Nacos API")
        for words in ["status"], ["instances", "Dev/Shop/Orders"], ["events", stored], ["drain", shown, "--reason=x"]:
            self.assertIn(f"{shown} ", self.muster(*words).stdout)
        self.assertIsNotNone(self.instance(stored, "n1")["override"])
        self.assertEqual(self.drained(), [])
        self.assertEqual([one["service"] for one in self.json("instances", shown)["instances"]], [stored])
        self.assertIn(f'did you mean "{shown}"', self.muster("instances", "dev/shop/ordres", code=1).stderr)
        self.muster("why", shown, "/", "n1")
        for pasted in (shown, stored, f"{shown} / n1", f"{shown}/n1"):
            self.assertEqual(len(self.json("instances", "--search", pasted)["instances"]), 1, pasted)
        for target in (f"/v1/services?q={shown}", f"/v1/instances?service={shown}"):
            self.assertEqual(self.node.get(target).json()["total"], 1)
        self.assertEqual(self.muster("__complete", "why", "dev/s").stdout, f"{shown}\n")
        self.assertEqual(self.muster("__complete", "why", shown, "").stdout, "n1\n")

    def test_status_says_how_a_service_was_lost(self):
        register(self.node, "search", "s1", lease={"interval_s": 1, "duration_s": 2})
        self.soon(lambda: self.assertRegex(self.muster("status").stdout,
                                           r"search +gone +0/0 +its last instance, s1, was evicted \w+ ago"))

    def test_events_select_a_host_by_its_address_too(self):
        self.assertEqual(self.json("events", "--host", "10.0.0.8")["id"], "o2")

    def test_selections(self):
        self.node.put(path("mail", "m2") + "/drain")
        for words, ids in [("", "m1 m2 o1 o2"), ("ORDERS", "o1 o2"), ("orders o2", "o2"), ("--drained", "m2"),
                           ("--address 10.0.0.7", "m1 o1"), ("--zone z8 --zone=z9", "m2 o2"),
                           ("mail --status up", "m1"), ("--meta version=2 orders", "o2"), ("--search z9", "m2"),
                           ("--health paused", "m2"), ("--host 10.0.0.8", "o2"), ("orders --zone none", "")]:
            found = self.json("instances", *words.split())["instances"]
            self.assertEqual([one["id"] for one in found], ids.split(), words)
        self.assertEqual([one["name"] for one in self.json("services", "ord")["services"]], ["orders"])
        self.assertIn("status must be one of", self.muster("instances", "--status", "SLEEPY", code=2).stderr)

    def test_long_lists_are_complete(self):
        with self.node.connect() as connection:
            for number in range(1200):
                connection.exchange("PUT", path(f"many-{number}", "a"), {}, {})
        self.assertEqual(len({one["name"] for one in self.json("services")["services"]}), 1202)
        self.assertEqual(len(self.muster("instances").stdout.splitlines()), 1 + 1204)
        lines = self.muster("events", "--since", "1h", "--json").stdout.splitlines()
        self.assertEqual([json.loads(line)["number"] for line in lines], list(range(1, 1205)))
        self.assertIn("these are the last 50 events", self.muster("events").stderr)

    def test_why_explains_an_instance_also_after_it_left(self):
        self.muster("drain", "orders", "o1", "--reason", "deploy 42", "--by", "alice")
        self.assertRegex(self.muster("why", "orders", "o1").stdout, r"Why +drained \w+ ago by alice: deploy 42")
        self.muster("cancel", "orders", "o1")
        self.assertRegex(self.muster("cancel", "orders", "o1", code=1).stderr, "o1 was deregistered .* may return")
        shown = self.muster("why", "Orders", "o1").stdout
        self.assertRegex(shown, r"not registered\nWhy +it was deregistered \w+ ago by 127.0.0.1\n"
                                r"Last address +10.0.0.7\nIf it returns +it is still dr")
        self.assertEqual([one["cause"] for one in self.json("why", "orders", "o1")["events"]],
                         ["registered", "drained", "cancelled"])
        self.assertIn('did you mean "o2"?', self.muster("why", "orders", "o22", code=1).stderr)

    def test_stale_copies_are_pointed_out(self):
        for name, status in ("c1", "UP"), ("c2", "OUT_OF_SERVICE"):
            register(self.node, "orders", name, status=status, address="10.0.0.5", port=80,
                     metadata={"muster-origin": "west", "muster-stale": "true"})
            shown = self.muster("why", "orders", name).stdout
            self.assertIn("the link west cannot read its source", shown)
            self.assertNotIn("crash", shown)
        self.assertRegex(shown, "Why +it is a stale copy")
        self.assertRegex(self.muster("status").stdout, "Stale copies: .* 2 instances")

    def test_full_memory_is_not_also_near_its_limit(self):
        self.nodes = url(self.enterContext(musterd.Daemon(config='[memory]\nlimit_bytes = "1MiB"\n')))
        self.soon(lambda: self.assertRegex(self.muster("status", "--json").stdout, "MemoryFull.*NodeNearLimit"))
        shown = self.muster("status").stdout
        self.assertIn("MusterMemoryFull", shown)
        self.assertNotIn("near a limit", shown)

    def test_a_status_set_through_eureka_is_explained_and_ended(self):
        instance = {"app": "SHOP", "instanceId": "s1", "hostName": "h", "ipAddr": "10.0.0.7", "status": "UP",
                    "dataCenterInfo": {"name": "MyOwn"}}
        self.node.post("/eureka/apps/SHOP", {"instance": instance}, content_type="application/json")
        self.node.put("/eureka/apps/SHOP/s1/status?value=DOWN")
        self.assertRegex(self.muster("why", "SHOP", "s1").stdout, r"(?s)set to DOWN \w+ ago by 127.0.0.1.*Eureka API")
        self.assertRegex(self.muster("undrain", "SHOP", "--all").stdout, "s1 .* kept +set to DOWN")
        self.assertEqual(self.instance("shop", "s1")["status"], "DOWN")
        self.node.put("/eureka/apps/SHOP/s1/status?value=UP")
        self.muster("drain", "SHOP", "--reason", "x", "--force")
        self.assertEqual(self.instance("shop", "s1")["status"], "OUT_OF_SERVICE")
        self.node.put("/eureka/apps/SHOP/s1/status?value=DOWN")
        self.muster("undrain", "SHOP", "s1", "--all")
        self.assertEqual(self.instance("shop", "s1")["status"], "UP")

    def test_a_mistyped_service_gets_a_suggestion(self):
        for words, code in [("instances ordres", 1), ("services ordres", 0), ("why ordres o1", 1), ("events ordres", 0),
                            ("watchers ordres", 0), ("wait ordres --timeout 0", 1), ("drain ordres --reason x", 1),
                            ("undrain ordres", 1), ("weight ordres 5", 1), ("cancel ordres o1", 1)]:
            self.assertIn('did you mean "orders"?', self.muster(*words.split(), code=code).stderr, words)

    def test_a_mistyped_id_gets_a_suggestion(self):
        for words, code in [("instances", 0), ("drain --reason x", 1), ("undrain", 1), ("weight --reset", 1),
                            ("cancel", 1)]:
            self.assertIn('did you mean "o2"?', self.muster(*words.split(), "orders", "o22", code=code).stderr, words)

    def test_drains_of_absent_instances_are_listed(self):
        for service, name in [("orders", "o1"), ("mail", "m1")]:
            self.node.put(path(service, name) + "/drain", {"reason": "disk"})
        self.node.delete(path("mail", "m1"))
        self.assertRegex(self.muster("instances", "--drained").stdout, r"(?s)o1 .*m1 .* not registered +drained.*disk")
        found = self.json("instances", "mail", "--drained")
        self.assertEqual((found["instances"], [one["id"] for one in found["absent"]]), ([], ["m1"]))
        self.assertEqual(self.json("instances", "orders", "--drained")["absent"], [])
        self.assertIn("mail m1", self.muster("instances", "--drained", "--zone", "z7").stderr)
        self.assertIn('did you mean "m1"?', self.muster("undrain", "mail", "m11", code=1).stderr)

    def test_registered_text_stays_text_and_columns_stay_aligned(self):
        hostile = "\x1b]0;x\x07\r\n\x9b2J\u202e\x7f"
        register(self.node, "订单", "一号", address="10.0.0.1", metadata={"weight": hostile})
        reason = "\x9b2J\u202e"  # nodes refuse the other control characters here
        self.assertEqual(self.node.put(path("订单", "一号") + "/drain", {"reason": reason}).status, 200)
        for words in ("status", "instances", "why 订单 一号", "events", "undrain 订单 --dry-run"):
            for form in ([], ["--json"]) if "--dry-run" not in words else ([],):
                shown = self.muster(*words.split(), *form).stdout
                self.assertIn("\\u009b2J\\u202e", shown, words)
                self.assertNotRegex(shown, "[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]", words)
        self.assertEqual(self.json("instances", "订单")["instances"][0]["metadata"]["weight"], hostile)
        self.assertNotIn("\x1b", self.muster("\x1b[2J", code=2).stderr)
        starts = {sum(1 + (unicodedata.east_asian_width(one) == "W") for one in re.split(r"10\.0|ADDRESS", line)[0])
                  for line in self.muster("instances", LC_ALL="C").stdout.splitlines()}
        self.assertEqual(len(starts), 1, starts)

    def test_only_a_terminal_gets_colours(self):
        self.assertIn("\x1b[32mUP\x1b[0m", self.terminal(binary(), "instances").read())
        self.assertNotIn("\x1b", self.terminal(binary(), "instances", NO_COLOR="1").read())
        self.assertNotIn("\x1b", self.terminal(binary(), "instances", TERM="dumb").read())
        self.assertNotIn("\x1b", self.muster("instances").stdout)

    def test_a_closed_pipe_ends_it_quietly(self):
        for words in (["instances"], ["watch", "orders"], ["events", "--follow"]):
            for ignored in (False, True):
                with subprocess.Popen([binary(), *words], env=self.environment(), stdout=subprocess.PIPE,
                                      stderr=subprocess.PIPE, restore_signals=not ignored) as process:
                    if len(words) > 1:
                        process.stdout.readline()
                    process.stdout.close()
                    self.assertIn(process.wait(SECONDS), (0, -signal.SIGPIPE, 128 + signal.SIGPIPE))
                    self.assertEqual(process.stderr.read(), b"")


class Writing(WithNode):
    def test_an_undrain_names_a_late_starter_at_the_earlier_address_of_its_host(self):
        register(self.node, "named", "n1", address="10.0.5.1", host_name="moved")
        register(self.node, "late", "l1", address="10.0.5.1")
        self.muster("drain", "--host", "moved", "--reason", "reboot", "--force")
        self.node.delete(path("late", "l1"))
        register(self.node, "named", "n1", address="10.0.5.2", host_name="moved")
        self.assertIn("late l1", self.muster("undrain", "--host", "moved", code=1).stderr)
        self.muster("undrain", "late", "l1", "--owner", "host:127.0.0.1")
        self.muster("undrain", "--host", "moved")

    def test_a_host_is_drained_and_undrained_in_one_step(self):
        done = self.muster("drain", "--address", "10.0.0.7", "--reason", "kernel", "--for", "1h30m")
        self.assertIn("2 instances drained.", done.stdout)
        self.assertEqual(self.drained(), ["m1", "o1"])
        self.assertRegex(self.muster("instances", "mail", "m1").stdout, "kernel; ends in 1h(30|29)m")
        self.node.delete(path("mail", "m1"))
        self.assertIn("mail m1", self.muster("undrain", "--zone", "z7", "--owner", "host:127.0.0.1", code=1).stderr)
        self.assertIn("0 instances undrained.", self.muster("undrain", "--address", "10.0.0.8").stdout)
        self.assertIn("1 instance undrained.", self.muster("undrain", "--address", "10.0.0.7").stdout)
        register(self.node, "mail", "m1")
        self.assertEqual(self.drained(), [])
        self.assertIn("0 instances undrained.", self.muster("undrain", "mail").stdout)

    def test_the_last_instance_that_is_up_needs_force(self):
        self.node.put(path("mail", "m2") + "/status", {"status": "DOWN"})
        words = ["drain", "--address", "10.0.0.7", "--reason", "kernel"]
        self.assertIn("no instance UP in mail; nothing was changed", self.muster(*words, code=1).stderr)
        self.assertRegex(self.muster(*words, "--dry-run", code=1).stdout, r"(?s)m1 .* planned.*o1 .* planned.*refused")
        self.muster("drain", "orders", "--reason", "both", code=1)
        self.assertEqual(self.drained(), [])
        self.muster("drain", "mail", "m2", "--reason", "it is not UP")
        self.muster(*words, "--force")
        self.assertEqual(self.drained(), ["m1", "m2", "o1"])

    def test_a_host_drain_leaves_other_drains_alone(self):
        host = ["--address", "10.0.0.7"]
        self.muster("drain", "mail", "m1", "--reason", "keep out")
        kept = self.instance("mail", "m1")["override"]
        results = self.json("drain", *host, "--reason", "short", "--for", "1h")["results"]
        self.assertEqual({one["id"]: one["result"] for one in results}, {"m1": "done", "o1": "done"})
        self.muster("undrain", *host, "--reason", "shrot", code=1)
        self.assertEqual(self.drained(), ["m1", "o1"])
        self.assertIn("stay drained by others: mail m1", self.muster("undrain", *host).stderr)
        self.assertEqual((self.drained(), self.instance("mail", "m1")["override"]), (["m1"], kept))

    def test_a_drain_of_a_service_keeps_the_earlier_drain_of_an_instance(self):
        self.muster("drain", "mail", "m1", "--reason", "keep out", "--for", "1h")
        kept = self.instance("mail", "m1")["override"]
        longer = self.muster("drain", "mail", "--reason", "all", "--force")
        self.assertIn("come back before this drain ends: mail m1\n", longer.stderr)
        self.assertIn('different reasons: "all", "keep out"', self.muster("undrain", "mail", code=1).stderr)
        self.muster("undrain", "mail", "--reason", "all")
        self.assertEqual((self.drained(), self.instance("mail", "m1")["override"]), (["m1"], kept))
        self.muster("drain", "mail", "--reason", "replaced", "--replace", "--force")
        self.muster("drain", "mail", "m2", "--reason", "named")
        self.assertEqual([self.instance("mail", name)["override"]["reason"] for name in ("m1", "m2")],
                         ["replaced", "named"])
        self.muster("undrain", "mail", "--force")
        self.assertEqual(self.drained(), [])

    def test_a_host_is_not_drained_partly_in_silence(self):
        register(self.node, "orders", "named", address="10.0.0.7", host_name="db1.example")
        register(self.node, "orders", "other", address="10.0.0.7", host_name="db2.example")
        register(self.node, "orders", "twin", address="10.0.1.7", host_name="db2.example")
        found = self.json("instances", "mail", "--host", "db1.example")["instances"]
        self.assertEqual([one["id"] for one in found], ["m1"])
        warnings = self.muster("drain", "--host", "Db1.example", "--host", "db3.example", "--reason", "x").stderr
        self.assertEqual(self.drained(), ["m1", "named", "o1"])
        self.assertIn("same host: orders other (db2.example at 10.0.0.7)\n", warnings)
        self.assertIn("no instance has registered with the host db3.example", warnings)
        self.assertIn("same host: orders twin", self.muster("undrain", "--address", "10.0.0.7").stderr)
        self.assertEqual(self.drained(), [])

    def test_the_node_finds_a_host_also_while_the_program_with_its_name_is_away(self):
        register(self.node, "orders", "named", address="10.0.0.7", host_name="db1.example")
        register(self.node, "orders", "other", address="10.0.0.7", host_name="db2.example")
        found = self.node.get("/v1/instances?host=DB1.example").json()["instances"]
        self.assertEqual([one["id"] for one in found], ["m1", "named", "o1"])
        self.muster("drain", "--host", "db1.example", "--reason", "reboot")
        for name in ("named", "o1"):
            self.node.delete(path("orders", name))
        self.assertIn("3 instances undrained.", self.muster("undrain", "--host", "db1.example").stdout)
        self.assertEqual((self.drained(), self.node.get("/v1/overrides").json()["total"]), ([], 0))

    def test_a_host_is_found_by_the_ids_of_the_wrapper(self):
        register(self.node, "orders", "web1:8080", address="10.0.0.9")
        register(self.node, "orders", "old-web1:8080", address="10.0.0.8")
        self.assertNotIn("warning", self.muster("drain", "--host", "WEB1", "--reason", "x").stderr)
        self.assertEqual(self.drained(), ["m2", "web1:8080"])

    def test_cancel_needs_force_for_the_last_instance_that_is_up(self):
        self.assertIn("stays out until it restarts", self.muster("cancel", "orders", "o1").stderr)
        self.assertIn("no instance UP in orders", self.muster("cancel", "orders", "o2", code=1).stderr)
        self.assertIn("planned", self.muster("cancel", "orders", "o2", "--dry-run", code=1).stdout)
        self.assertEqual(self.instance("orders", "o2")["status"], "UP")
        self.muster("cancel", "orders", "o2", "--force")
        self.assertEqual(self.node.get(path("orders", "o2")).status, 404)

    def test_a_weight_that_is_an_id_or_stops_all_calls_needs_force(self):
        register(self.node, "mail", "2")
        self.assertIn("2 is also an id of mail", self.muster("weight", "mail", "2", code=2).stderr)
        self.assertIn("weight above 0 in orders", self.muster("weight", "orders", "0", code=1).stderr)
        self.muster("weight", "orders", "o1", "0")
        self.muster("weight", "orders", "o2", "0", code=1)
        watched = [("mail", "m1"), ("orders", "o2")]
        self.assertEqual([self.instance(*one)["metadata"]["weight"] for one in watched], ["50", "50"])
        self.muster("weight", "mail", "2", "--force")
        self.muster("weight", "orders", "0", "--force")
        self.assertEqual([self.instance(*one)["metadata"]["weight"] for one in watched], ["2", "0"])

    def test_dry_runs_and_mistakes_change_nothing(self):
        self.node.put(path("mail", "m2") + "/drain")
        self.node.patch(path("mail", "m2") + "/metadata", {"weight": "1"})
        before = self.node.get("/v1/services").json()["hash"]
        for words in ("drain orders o1 --reason x", "undrain mail", "weight orders o1 5", "weight mail m2 --reset",
                      "cancel orders o1"):
            self.assertEqual([one["result"] for one in self.json(*words.split(), "--dry-run")["results"]], ["planned"])
        drain = ["drain", "--force", "--reason", "x"]
        for words in (drain, [*drain, ""], [*drain, "orders", ""], [*drain, "--address", ""], [*drain, "--zone="],
                      [*drain, "--status", ","], [*drain, "--meta", "="], [*drain, "orders", "--for", "30"],
                      [*drain, "orders", "--for", "0"], [*drain, "orders", "--for", "366d", "--dry-run"],
                      [*drain, "orders", "o1", "o2"], ["drain", "orders", "o1"],
                      ["drain", "orders", "o1", "--reason", "--dry-run"], [*drain, "orders", "--dry-run=no"],
                      ["undrain"], ["weight", "5"], ["weight", "--reset"], ["weight", "orders"],
                      ["weight", "orders", "-1"], ["weight", "orders", "10001"], ["cancel", "orders"],
                      ["weight", "orders", "o1", "5", "--reset"], ["preservation", "release", "zone"]):
            self.muster(*words, code=2)
        self.muster(*drain, "--address", "10.9.9.9", code=1)
        self.assertEqual(self.node.get("/v1/services").json()["hash"], before)

    def test_a_weight_is_set_and_reset(self):
        self.muster("weight", "orders", "o1", "0")
        self.muster("weight", "--zone", "z8", "7")
        self.assertEqual([self.instance("orders", name)["metadata"]["weight"] for name in ("o1", "o2")], ["0", "7"])
        self.assertRegex(self.muster("why", "orders", "o2").stdout, r"weight was set to 7, \w+ ago; registered: 50")
        self.muster("weight", "orders", "--reset")
        self.assertEqual([self.instance("orders", name)["metadata"]["weight"] for name in ("o1", "o2")], ["50", "50"])

    def test_ids_need_no_encoding(self):
        for name in ("http://a:1/b?c=%20&d#e", "-x", "[a,b]", "a b+c"):
            register(self.node, "orders", name)
            self.muster("drain", "--reason", "x", "--", "orders", name)
            self.assertEqual(self.drained(), [name])
            self.muster("cancel", "--", "orders", name)
            self.assertEqual(self.node.get(path("orders", name)).status, 404)


class RateLimit(WithNode):
    config = "[rate_limits]\nwithout_tokens = true\nwrites_per_second = 4\n"

    def test_a_batch_outlasts_it(self):
        self.muster("drain", "--status", "UP", "--reason", "x", "--force")
        self.muster("undrain", "--drained")
        self.assertEqual(self.drained(), [])


class Waiting(WithNode):
    def test_wait_shows_progress_and_ends_when_the_instances_are_up(self):
        waiting = self.start("wait", "orders", "--up", "3")
        self.soon(lambda: self.assertIn("orders has 2 instances UP; waiting for 3", waiting.text("err")))
        register(self.node, "orders", "o3")
        self.assertEqual(waiting.process.wait(SECONDS), 0)
        self.assertEqual(self.json("wait", "orders", "--up", "0", "--timeout", "0", code=1)["up"], 3)
        self.assertIn("gave up", self.muster("wait", "orders", "--up", "4", "--timeout", "1s", code=1).stderr)

    def test_a_mistyped_service_does_not_count_as_stopped(self):
        self.assertIn('did you mean "orders"?', self.muster("wait", "ordres", "--up", "0", code=1).stderr)
        self.muster("wait", "unrelated", "--up", "0")

    def test_signals_end_it_as_pid_1(self):
        as_pid_1 = [*namespaces.unshare("--pid", "--kill-child"), binary()]
        for words, number in [("watch orders", signal.SIGTERM), ("events --follow", signal.SIGINT)]:
            with subprocess.Popen([*as_pid_1, *words.split()], env=self.environment(), stdout=subprocess.PIPE,
                                  start_new_session=True) as process:
                try:
                    process.stdout.readline()
                    os.killpg(process.pid, number)  # unshare ignores both
                    self.assertEqual(process.wait(SECONDS), 128 + number)
                finally:
                    process.kill()

    def test_watch_runs_a_command_with_each_list_and_is_listed_as_a_watcher(self):
        watching = self.start("watch", "orders", "--", "sh", "-c", "cat; exit 7", "--help")

        def lists(*wanted):
            self.assertEqual([[one["id"] for one in each["instances"]] for each in watching.objects()], list(wanted))
        self.soon(lambda: lists(["o1", "o2"]))
        self.node.delete(path("mail", "m1"))
        self.node.delete(path("orders", "o1"))
        self.soon(lambda: lists(["o1", "o2"], ["o2"]))
        self.assertIn("sh exited with 7", watching.text("err"))
        self.assertRegex(self.muster("watchers", "orders").stdout, r"127.0.0.1 +1 +stream +service .* muster-cpp/")
        self.assertIn("cannot run", self.muster("watch", "orders", "--", "no-such-program", code=1).stderr)

    def test_watch_leaves_no_program_behind(self):
        for number in signal.SIGTERM, signal.SIGUSR1:
            watching = self.start("watch", "orders", "--", "sh", "-c", "sleep 600 & echo $!; wait")
            self.soon(lambda watching=watching: self.assertTrue(watching.objects()))
            watching.process.send_signal(number)
            self.assertEqual(watching.process.wait(SECONDS), -number)
            self.assertFalse(Path(f"/proc/{watching.objects()[0]}").exists())


class Secured(CommandTest):
    def test_files_and_variables_as_editors_and_pipes_deliver_them(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        credentials = Credentials(folder)
        node = self.enterContext(musterd.Daemon(credentials=credentials))
        self.nodes, authority, file = url(node), credentials.authority.file, folder / "saved"
        for encoding in ("utf-8-sig", "utf-16"):
            file.write_text(credentials.admin + "\r\n", encoding=encoding)
            self.muster("services", MUSTER_TOKEN_FILE=f"{file}\r", MUSTER_CA_FILE=f'"{authority}"',
                        MUSTER_NODES=f"{self.nodes} {self.nodes}\r")
        self.assertRegex(self.muster("services", code=2, MUSTER_CA_FILE=str(file)).stderr, "MUSTER_CA_FILE.*UTF-16")
        self.assertIn("No such file", self.muster("services", code=2, MUSTER_CA_FILE=f"{file}.none").stderr)
        piped = 'MUSTER_TOKEN_FILE=/dev/stdin MUSTER_CA_FILE=<(cat "$1") "$0" status --json'
        done = subprocess.run(["bash", "-c", piped, binary(), authority], input=credentials.admin, text=True,
                              env=self.environment(MUSTER_NODES=f"{self.nodes},{self.nodes}/"), capture_output=True,
                              timeout=SECONDS, check=True)
        self.assertEqual(json.loads(done.stdout)["unusable_nodes"], [])

    def test_tokens_roles_and_certificates(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        credentials = Credentials(folder)
        reader, owner = credentials.token("reader", "read"), credentials.token("shop", "register:orders")
        node = self.enterContext(musterd.Daemon(credentials=credentials))
        self.nodes = url(node)
        for name in ("o1", "o2", "o3"):
            register(node, "orders", name)
        self.assertIn("the TLS handshake failed", self.muster("status", code=3, MUSTER_TOKEN=reader).stderr)
        trust = {"MUSTER_CA_FILE": credentials.authority.file}
        for words in ("status", "events", "nodes", "watch orders", "wait orders"):
            self.assertIn("MUSTER_TOKEN", self.muster(*words.split(), code=4, **trust).stderr)
        self.assertNotIn("wrong-token", self.muster("whoami", code=4, MUSTER_TOKEN="wrong-token", **trust).stderr)
        me = self.json("whoami", MUSTER_TOKEN=reader, **trust)
        self.assertEqual((me["identity"], me["roles"]), ("reader", ["read"]))
        drain = ["drain", "orders", "--reason", "x", "--force"]
        results = self.json(*drain, code=4, MUSTER_TOKEN=reader, **trust)["results"]
        self.assertEqual([one["result"] for one in results], ["failed", "not_tried", "not_tried"])
        self.muster("cancel", "orders", "o3", MUSTER_TOKEN=owner, **trust)
        (folder / "token").write_text(credentials.admin + os.linesep)
        self.muster(*drain, MUSTER_TOKEN_FILE=str(folder / "token"), **trust)
        self.assertEqual([one["override"]["by"] for one in node.get("/v1/services/orders").json()["instances"]],
                         ["admin", "admin"])
        self.muster("status", code=2, MUSTER_TOKEN_FILE=str(folder / "missing"), **trust)


if __name__ == "__main__":
    musterd.main()
