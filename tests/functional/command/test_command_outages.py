#!/usr/bin/env python3
"""Goal: commands mean a service's own instances, call a state by one name, and give advice that can be pasted.
Method: runs the CLI against real nodes, whose services have standbys and fail in different ways."""
import re
import shlex
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import alert_scenes
import cluster
import musterd
from event_stream import Watcher
from muster_command import CommandTest, binary, path, register, url

RESERVE = {"muster-reserve": "true"}
NOW = ("--timeout", "0s")


class TwoNodes(CommandTest):
    def test_the_history_lacks_nothing_after_a_crash_and_has_an_outage_whole_after_an_empty_start(self) -> None:
        first, second = nodes = self.enterContext(cluster.Cluster(2))
        register(first, "shop", "own")
        nodes.wait_equal()
        second.crash()
        first.wait_for_log("warning .*isolated")
        register(first, "shop", "own", status="DOWN")
        second.restart()
        nodes.wait_linked()
        first.wait_for_log("no longer isolated")
        outages = []
        for node in nodes:
            found = self.json("history", "--nodes", url(node))
            self.assertEqual(found["gaps"], [])
            self.assertEqual([one["subject"] for one in found["episodes"] if one["kind"] == "node lost"],
                             [second.address])
            outages += [one["from"] for one in found["episodes"] if one["kind"] == "outage"]
        self.assertEqual(outages, outages[:1] * 2)
        second.stop()
        second.restart(wipe=True)

        def check() -> None:
            found = self.json("history", "--nodes", url(second))
            self.assertEqual([(one["from"] < found["since"], one["times"]) for one in found["episodes"]
                              if one["kind"] == "outage"], [(True, 1)])
        self.soon(check)


class Waiting(CommandTest):
    def test_a_failed_deployment_fails_at_each_node_and_after_a_restart(self) -> None:
        first, second = nodes = self.enterContext(cluster.Cluster(2))
        register(first, "shop", "old")
        for service in ("shop", "abroad"):
            register(first, service, "spare", metadata=RESERVE)
        first.delete(path("shop", "old"))
        nodes.wait_equal()
        for restarts in (False, True):
            if restarts:
                second.stop()
                second.restart()
                nodes.wait_linked()
            for node in nodes:
                self.nodes = url(node)
                self.muster("wait", "abroad")
                self.assertIn("--with-reserves", self.muster("wait", "shop", *NOW, code=1).stderr)
                self.muster("wait", "shop", "--with-reserves", *NOW)
        self.muster("retire", "shop")
        self.muster("wait", "shop")

    def test_the_old_instance_may_leave_while_it_waits(self) -> None:
        node = self.enterContext(musterd.Daemon())
        self.nodes = url(node)
        register(node, "shop", "old", status="DOWN")
        register(node, "shop", "spare", metadata=RESERVE)
        waiting = self.start("wait", "shop", "--timeout", "60s")
        self.soon(lambda: self.assertIn("waiting for 1", waiting.text("err")))
        node.delete(path("shop", "old"))
        lines = waiting.text("err").count("waiting for 1")
        self.soon(lambda: self.assertGreater(waiting.text("err").count("waiting for 1"), lines))
        register(node, "shop", "new")
        self.assertEqual(waiting.process.wait(30), 0)
        self.assertEqual(waiting.text(), "shop has 1 instance UP, apart from its reserve.\n")


class OneNode(CommandTest):
    def setUp(self) -> None:
        self.node = self.enterContext(musterd.Daemon(config='[checks]\nallow = ["127.0.0.0/8"]\n'))
        self.nodes = url(self.node)

    def changed(self, *words: str) -> list[str]:
        return [row["id"] for row in self.json(*words)["results"]]

    def on_terminal(self, *words: str) -> str:
        return str(self.terminal(binary(), *words, NO_COLOR="1").read())

    def call(self, caller: str, *services: str) -> None:
        self.enterContext(Watcher(self.node.port, *services, headers={"Muster-Caller": caller}))

    def test_writes_leave_the_reserve_out_unless_it_is_named(self) -> None:
        register(self.node, "shop", "own", address="10.0.0.1", metadata={"version": "2"})
        register(self.node, "shop", "spare", address="10.0.0.2", metadata={"version": "2", **RESERVE})
        self.assertEqual(self.changed("weight", "shop", "--meta", "version=2", "50"), ["own"])
        self.assertEqual(self.changed("weight", "shop", "50", "--with-reserves"), ["own", "spare"])
        self.assertEqual(self.changed("drain", "--address", "10.0.0.2", "--reason", "disk"), ["spare"])
        self.assertIn("the reserve stays drained", self.muster("undrain", "shop").stderr)
        self.assertEqual(self.changed("undrain", "shop", "--with-reserves", "--all"), ["spare"])
        self.node.delete(path("shop", "own"))
        self.assertIn("only reserves match", self.muster("drain", "shop", "--reason", "x", "--force", code=1).stderr)

    def test_a_reserve_that_gets_calls_does_not_excuse_the_loss_of_the_last_own_instance(self) -> None:
        register(self.node, "shop", "own")
        register(self.node, "shop", "spare", metadata={"muster-reserve-below": "2", **RESERVE})
        self.assertIn("its reserve (spare) is in use, because too few of its own instances can take calls",
                      self.muster("why", "shop").stdout)
        for words in (("drain", "shop", "own", "--reason", "x"), ("cancel", "shop", "own"),
                      ("weight", "shop", "own", "0")):
            self.assertIn("would leave no instance UP", self.muster(*words, code=1).stderr)
        self.muster("drain", "shop", "spare", "--reason", "x")

    def test_each_command_has_the_same_name_for_a_state_and_the_most_callers_come_first(self) -> None:
        hanging: set[str] = set()
        register(self.node, "db", "d1", address="127.0.0.1", port=self.enterContext(alert_scenes.health_pages(hanging)),
                 lease=None, check={"kind": "http", "path": "/", "interval_s": 1, "timeout_s": 1})
        self.soon(lambda: alert_scenes.has_evidence(self.node, "db", "d1", "check_passed"))
        hanging.add("/")
        register(self.node, "pay", "spare", metadata=RESERVE)
        for service in ("pay", "mail"):
            register(self.node, service, "own")
            register(self.node, service, "own", status="DOWN")
        for service in ("orders", "cart"):
            register(self.node, service, "own", metadata={"version": "2.4.1"})
        self.call("orders", "cart", "db", "pay")
        self.call("cart", "db")
        self.soon(lambda: self.assertRegex(self.muster("why", "orders").stdout,
                                           r"Calls +db \(not responding\), pay \(failed over\), cart\n"))
        self.assertEqual([one["name"] for one in self.json("status")["troubled"]], ["db", "pay", "mail"])
        self.assertRegex(self.muster("why", "pay").stdout,
                         r"Service +failed over since .*: its reserve \(spare\) serves its callers, because its own "
                         r"instances report DOWN\nInstance +pay own")
        self.assertIn("1 down, 1 not responding, 1 failed over, 2 ok", self.muster("status").stdout)
        for command in ("status", "services"):
            for shown in (self.on_terminal(command), self.muster(command).stdout):
                self.assertRegex(shown, r"(?s)\ndb +not responding .*\npay +failed over ")
                self.assertNotRegex(shown, "late|degraded")
        register(self.node, "cart", "other", status="DOWN")
        self.assertEqual(re.findall(r"\n(\w+) ", self.muster("services").stdout),
                         ["mail", "db", "pay", "cart", "orders"])
        self.assertRegex(self.muster("instances", "db").stdout, "UP +not responding")
        self.assertRegex(self.on_terminal("instances", "orders"), r"(?s)VERSION.* 2\.4\.1 +UP")
        self.assertNotIn("VERSION", self.muster("instances", "orders").stdout)

    def test_a_first_own_instance_is_no_failback_but_a_return_after_a_retirement_is(self) -> None:
        def kinds() -> list[str]:
            return [one["kind"] for one in self.json("history")["episodes"] if "served_by" in one]
        register(self.node, "shop", "spare", metadata=RESERVE)
        register(self.node, "shop", "own")
        self.assertEqual(kinds(), [])
        self.node.delete(path("shop", "own"))
        self.muster("retire", "shop")
        self.soon(lambda: self.assertIn("it was retired", self.muster("history").stdout))
        register(self.node, "shop", "new")
        self.assertEqual(kinds(), ["failover", "failback"])

    def test_the_advice_for_a_drained_host_ends_the_endless_drains_and_no_others(self) -> None:
        for service in ("a", "b", "c"):
            register(self.node, service, "i", address="10.0.0.7")
        self.muster("drain", "a", "--force", "--owner", "hosts", "--reason", "kernel update")
        self.muster("drain", "b", "--force", "--reason", "Bob's $disk")
        self.muster("drain", "c", "--force", "--owner", "deploy", "--reason", "deploy 42", "--for", "1h")
        commands = re.findall("`muster (undrain [^`]*)`", self.muster("status").stdout)
        self.assertIn("undrain --address 10.0.0.7 --owner hosts", commands)
        for command in commands:
            self.muster(*shlex.split(command))
        self.assertEqual([one["service"] for one in self.json("instances", "--drained")["instances"]], ["c"])
        self.assertNotIn("muster undrain", self.muster("status").stdout)


if __name__ == "__main__":
    musterd.main()
