#!/usr/bin/env python3
"""Goal: musterd and a Java server agree again after a change was lost, or has crossed another one.
Method: real daemons beside the stand-in of java_server.py."""

import itertools
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import eureka
import musterd
from cluster import Cluster
from eureka import DIRTY_MS, an_instance
from java_server import JavaServer, entry, send_batch
from test_java_peers import NATIVE, BridgeTest


class Repairs(BridgeTest):
    def joined(self, **fields):
        """Returns a server and a node that both have the instance A/a, which renews at the server."""
        java = JavaServer(an_instance("A", "a", **fields))
        daemon = self.bridged(java)
        send_batch(daemon, entry("Heartbeat", "A", "a", status="UP"))
        return java, daemon

    def test_a_drain_that_java_has_forgotten_is_sent_again(self):
        java, daemon = self.joined()
        daemon.put("/v1/services/a/instances/a/drain", {})
        for shown in (entry("Heartbeat", "A", "a", status="UP"), entry("Register", "A", "a")):
            self.soon(lambda: java.status("a"), "OUT_OF_SERVICE")
            self.settle(daemon, java)
            java.instances["a"].update(status="UP", overriddenStatus="UNKNOWN")
            send_batch(daemon, shown)
        self.soon(lambda: java.status("a"), "OUT_OF_SERVICE")

    def test_changes_of_a_drain_at_java_do_not_come_back_after_a_plain_registration(self):
        java = JavaServer()
        daemon = self.bridged(java)
        daemon.put(NATIVE + "n", {"port": 80})
        self.soon(lambda: java.status("n"), "UP")
        for action, status in (("StatusUpdate", "OUT_OF_SERVICE"), ("DeleteStatusOverride", "UP")):
            self.settle(daemon, java)
            send_batch(daemon, entry(action, "ORDERS", "n", status=status))
            self.assertEqual(eureka.read(daemon, "ORDERS", "n")["status"], status)
        self.settle(daemon, java)
        self.assertEqual([action for action in java.actions("n") if action != "Heartbeat"], ["Register"])

    def test_an_override_that_has_overtaken_its_end_at_java_holds_and_can_be_ended(self):
        """Java reads the status of an entry when it sends it. By then, either side may have set the override again."""
        daemon = self.bridged(JavaServer())
        for status, side in itertools.product(("OUT_OF_SERVICE", "DOWN"), ("node", "java")):
            name = f"{status}-{side}"
            daemon.put(NATIVE + name, {"port": 80})
            if side == "node":
                daemon.put(f"/eureka/apps/ORDERS/{name}/status?value={status}")
            else:
                send_batch(daemon, entry("StatusUpdate", "ORDERS", name, status=status))
            for shown in (status, "UP"):
                send_batch(daemon, entry("DeleteStatusOverride", "ORDERS", name, status=shown))
                self.assertEqual(eureka.read(daemon, "ORDERS", name)["status"], shown, name)

    def test_a_drain_at_java_that_a_cancel_of_the_node_has_removed_is_sent_back(self):
        java, daemon = self.joined()
        daemon.delete("/eureka/apps/A/a")
        self.soon(lambda: java.status("a"), None)
        eureka.register(daemon, "A", "a", lastDirtyTimestamp=DIRTY_MS + 1)
        self.settle(daemon, java)
        send_batch(daemon, entry("StatusUpdate", "A", "a", status="OUT_OF_SERVICE"))
        self.soon(lambda: java.status("a"), "OUT_OF_SERVICE")

    def test_a_drain_in_the_backlog_of_a_killed_node_arrives(self):
        java = self.enterContext(JavaServer())
        nodes = self.enterContext(Cluster(2, options=("--eureka-peer", java.url())))
        eureka.register(nodes[0], "A", "a")
        self.soon(lambda: (java.status("a"), nodes[1].ids("a")), ("UP", ["a"]))
        java.fault = lambda entries: (503, {})
        nodes[1].put("/v1/services/a/instances/a/drain?w=2", {})
        nodes[1].crash()
        java.fault = lambda entries: None
        self.soon(lambda: (nodes[0].put("/eureka/apps/A/a").status, java.status("a")), (200, "OUT_OF_SERVICE"))

    def test_a_patch_that_crosses_a_cancel_does_not_revive_the_instance(self):
        java, daemon = self.joined()
        del java.instances["a"]
        daemon.put("/v1/services/a/instances/a/drain", {})
        self.settle(daemon, java)
        self.settle(daemon, java)
        self.assertEqual(java.actions("a"), ["StatusUpdate"])
        daemon.patch("/v1/services/a/instances/a/metadata", {"x": "y"})
        self.soon(lambda: java.status("a"), "OUT_OF_SERVICE")
        send_batch(daemon, entry("Cancel", "A", "a"))
        self.soon(lambda: java.status("a"), None)

    def test_metadata_at_java_replaces_a_patch_but_a_new_registration_does_not(self):
        java, daemon = self.joined(metadata={"weight": "0"})
        for dirty_ms, weight in ((DIRTY_MS, "0"), (DIRTY_MS + 1, "100")):
            daemon.patch("/v1/services/a/instances/a/metadata", {"weight": "100"})
            self.soon(lambda: java.instances["a"]["metadata"], {"weight": "100"})
            registration = entry("Register", "A", "a", metadata={"weight": "0"}, lastDirtyTimestamp=dirty_ms)
            java.instances["a"] = registration["instanceInfo"]
            send_batch(daemon, registration)
            self.settle(daemon, java)
            self.assertEqual(
                [one["metadata"] for one in (java.instances["a"], eureka.read(daemon, "A", "a"))],
                [{"weight": weight}] * 2,
            )

    def test_a_native_instance_keeps_its_heartbeats_after_a_reload_and_a_failover(self):
        java = self.enterContext(JavaServer())
        nodes = self.enterContext(Cluster(2, ""))
        nodes[0].put(NATIVE + "quiet", {"port": 80, "lease": {"interval_s": 600}})
        nodes[0].put(NATIVE + "moving", {"port": 81, "lease": {"interval_s": 1, "duration_s": 600}})
        self.soon(lambda: nodes[0].get("/v1/instances?lease=late").json()["total"], 1)
        for node in nodes:
            node.write_config(f'[eureka]\npeers = ["{java.url()}"]\npeer_renewal_interval_s = 1\n')
            node.signal(signal.SIGHUP)
        self.soon(lambda: java.actions("quiet").count("Heartbeat") >= 2, True)
        self.assertEqual(java.actions("moving"), [])
        nodes[1].put(NATIVE + "moving/renew")
        self.soon(lambda: java.status("moving"), "UP")


if __name__ == "__main__":
    musterd.main()
