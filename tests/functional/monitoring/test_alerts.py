#!/usr/bin/env python3
"""Goal: `muster status` names the reason of each shipped alert, and an operator can end those about what is gone.
Method: real nodes get real faults. The metrics show what Prometheus would see."""
import contextlib
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import alert_scenes
import cluster
import musterd
from muster_command import SECONDS, CommandTest, binary, closed_url, path, register, url
from secured import Credentials


class AlertTest(CommandTest):
    def says(self, node, *texts, absent=()):
        trust = {"MUSTER_CA_FILE": node.credentials.authority.file} if node.credentials else {}

        def check():
            done = subprocess.run([binary(), "status", "--nodes", url(node)], env=self.environment(**trust), text=True,
                                  capture_output=True, timeout=SECONDS, check=False)
            shown = done.stdout + done.stderr
            wrong = [text for text in texts if text not in shown] + [text for text in absent if text in shown]
            self.assertEqual(wrong, [], shown)
            return shown
        return self.soon(check)


class Status(AlertTest):
    def test_each_alert_has_its_line(self):
        seen = set()
        for scenes in alert_scenes.ALL:
            with contextlib.closing(scenes()) as each:
                for node, texts in each:
                    self.says(node, *texts, absent=["Nothing needs attention"])
                    seen |= alert_scenes.names_in(texts)
        self.assertEqual(seen, alert_scenes.SHOWN)

    def test_why_tells_of_failing_checks_and_names_the_successor(self):
        with contextlib.closing(alert_scenes.of_failing_checks()) as scenes:
            suspected = "(?s)Status +DOWN.*Successor +billing b1.*`muster cancel orders o1`"
            for (node, texts), line in zip(scenes, ("Why +not responding: its check", suspected), strict=True):
                self.says(node, *texts)
                self.assertRegex(self.muster("why", "orders", "--nodes", url(node)).stdout, line)

    def test_apply_ends_a_suspicion_although_its_entry_has_not_changed(self):
        with contextlib.closing(alert_scenes.of_failing_checks()) as scenes:
            for node, texts in itertools.islice(scenes, 2):
                self.says(node, *texts)
            entry = {"service": "orders", "id": "o1", "address": "127.0.0.1",
                     "port": node.get("/v1/services/orders/instances/o1").json()["port"],
                     "check": {"kind": "http", "path": "/o1", "interval_s": 1, "timeout_s": 1}}
            file = self.enterContext(tempfile.NamedTemporaryFile("w"))
            json.dump([entry], file)
            file.flush()
            self.assertIn("suspected", self.muster("apply", file.name, "--nodes", url(node)).stdout)
            self.soon(lambda: self.assertNotIn("MusterAddressTaken", node.get("/v1/alerts").text))
            self.assertIn("the same", self.muster("apply", file.name, "--nodes", url(node)).stdout)

    def test_a_service_that_is_only_preserved_is_down_until_one_renews(self):
        node = self.enterContext(musterd.Daemon())
        for number in range(12):
            register(node, "orders", f"o{number}", address=f"10.{number}.0.1", lease={"interval_s": 1, "duration_s": 2})
        self.assertRegex(self.says(node, "1 down"), r"orders +down +0/12")
        self.assertIn('muster_service_only_preserved{service="orders"} 1', node.get("/metrics").text)
        register(node, "orders", "new")
        self.says(node, "1 degraded", absent=["MusterServiceDown"])
        self.assertNotIn("muster_service_only_preserved", node.get("/metrics").text)

    def test_a_registry_that_refills_is_not_called_well(self):
        node = self.enterContext(musterd.Daemon())
        self.assertEqual(node.put(path("orders", "o1") + "/renew").status, 404)
        register(node, "orders", "o1")
        self.says(node, "is refilling", absent=["Nothing needs attention"])

    def test_each_node_that_cannot_be_used_is_named_with_the_cause(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        credentials = Credentials(folder)
        good, frozen = (self.enterContext(cluster.Node(cluster.free_port(), credentials=credentials)) for _ in range(2))
        plain, closed = self.enterContext(musterd.Daemon()), closed_url()
        self.nodes = f"{url(good)},{url(frozen)},https://127.0.0.1:{plain.port},{closed}"
        with frozen.frozen():
            done = self.muster("status", MUSTER_CA_FILE=credentials.authority.file, MUSTER_TOKEN=credentials.admin)
        for node, cause in ((url(frozen), "timed out"), (plain.port, "wrong version"), (closed, "refused")):
            self.assertRegex(done.stdout, f"cannot use .*{node}: .*{cause}")
        self.assertNotIn("certificates", done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("("), done.stdout.count(")"), done.stdout)

    def test_the_hint_fits_the_cause(self):
        credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        secured, plain = (self.enterContext(cluster.Node(cluster.free_port(), credentials=one))
                          for one in (credentials, None))
        for nodes, code, hint in ((url(secured), 3, "set MUSTER_CA_FILE"), (closed_url(), 3, "MUSTER_NODES"),
                                  (f"https://127.0.0.1:{plain.port}", 3, "begin the URL with http://"),
                                  (f"http://127.0.0.1:{secured.port}", 4, "begin the URL with https://$")):
            self.assertRegex(self.muster("services", "--nodes", nodes, code=code).stderr, hint)
        with plain.frozen():
            self.assertIn("the node hangs", self.muster("services", "--nodes", url(plain), code=3).stderr)


class Incidents(AlertTest):
    def setUp(self):
        self.node = self.enterContext(musterd.Daemon())
        self.nodes = url(self.node)
        for service in ("mail", "orders"):
            register(self.node, service, "well", address="10.0.0.8")

    def register_on_host_7(self, duration_s):
        lease = {"interval_s": 1, "duration_s": duration_s}
        register(self.node, "orders", "o7", address="10.0.0.7", host_name="app-7", lease=lease)
        register(self.node, "mail", "m7", address="10.0.0.7", lease=lease)

    def test_a_dead_host_is_named_with_a_command_that_stops_the_calls(self):
        register(self.node, "orders", "hangs", address="10.0.0.8", lease={"interval_s": 1, "duration_s": 600})
        self.register_on_host_7(600)
        shown = self.says(self.node, "Host 10.0.0.7 (app-7) may be dead: it has 2 instances", "3 late",
                          absent=["10.0.0.8"])
        self.assertIn("2 instances drained", self.muster(*re.search("`muster (drain .*)`", shown)[1].split()).stdout)
        self.says(self.node, "may be dead", absent=["muster drain"])

    def test_a_host_is_not_called_dead_because_its_node_is_lost(self):
        lost, self.node, _ = nodes = self.enterContext(cluster.Cluster())
        register(lost, "orders", "o9", address="10.0.0.9", lease={"interval_s": 4, "duration_s": 600})
        self.soon(lambda: self.assertEqual([node.ids("orders") for node in nodes], [["o9"]] * 3))
        lost.crash()
        self.register_on_host_7(600)
        self.soon(lambda: self.assertEqual(self.node.get("/v1/summary").json()["late"], 3))
        self.says(self.node, "Host 10.0.0.7 (app-7) may be dead", absent=["Host 10.0.0.9"])

    def test_a_dead_host_is_named_after_the_eviction_until_it_is_back(self):
        self.register_on_host_7(2)
        self.node.put(path("mail", "m7") + "/drain", {"reason": "dead"})
        self.says(self.node, "Host 10.0.0.7 (app-7) has lost 2 instances", "mail m7, orders o7",
                  absent=["Nothing needs"])
        self.assertRegex(self.muster("why", "orders", "o7").stdout, "Last address +10.0.0.7, app-7")
        self.assertRegex(self.muster("events", "--host", "APP-7").stdout, "evicted +mail +m7")
        register(self.node, "orders", "o7", address="10.0.0.9")
        register(self.node, "mail", "new", address="10.0.0.7")
        self.node.delete(path("mail", "m7") + "/drain")
        self.says(self.node, "Nothing needs attention")

    def test_a_crash_shows_while_old_instances_serve_and_a_planned_stop_does_not(self):
        for name, query in (("planned", ""), ("new", "?reason=its%20program%20exited%20with%203")):
            register(self.node, "orders", name, status="STARTING")
            self.node.delete(path("orders", name) + query)
        register(self.node, "orders", "new", status="STARTING")
        self.says(self.node, "1 instance of orders failed", "new (its program exited with 3)", "roll it back")
        register(self.node, "orders", "new")
        self.says(self.node, "Nothing needs attention")

    def test_the_advice_for_a_service_can_be_pasted(self):
        register(self.node, "mail", "worst", status="DOWN")
        self.assertRegex(self.muster("why", "mail").stdout, "Instance +mail worst")
        for name in ("worst", "well"):
            self.node.delete(path("mail", name))
        why, retire, history = re.findall("`muster (.*?)`", self.says(self.node, "have deregistered in mail"))
        self.assertRegex(self.muster(*why.split()).stdout, "(?s)mail well.*deregistered")
        self.assertRegex(self.muster(history).stdout, "stopped +mail .* were deregistered")
        self.muster(*retire.split())
        self.assertIn("did you mean", self.muster("why", "ordres", code=1).stderr)

    def test_a_disk_that_works_again_is_no_longer_called_full(self):
        node = self.enterContext(cluster.Node(cluster.free_port(), config="[snapshot]\nperiod_ms = 100\n"))
        self.soon(lambda: self.assertIn("muster_snapshots_total 1", node.get("/metrics").text))
        Path(node.data_dir).rename(f"{node.data_dir}.away")
        self.says(node, "cannot write its snapshots")
        Path(f"{node.data_dir}.away").rename(node.data_dir)
        self.says(node, "writes its snapshots again")

    def test_a_full_disk_is_named_for_the_audit_log(self):
        node = self.enterContext(musterd.Daemon(config='[audit]\nfile = "/dev/full"\n'))
        register(node, "orders", "o1")
        self.says(node, "cannot use its audit file: audit.file cannot be written: No space left",
                  absent=["  audit.file"])


class Retiring(AlertTest):
    def test_a_service_at_all_nodes_until_it_returns(self):
        nodes = self.enterContext(cluster.Cluster(2))
        self.nodes = url(nodes[0])
        register(nodes[0], "dev@@shop@@old", "o1")
        self.assertIn("has instances", self.muster("retire", "dev/shop/old", code=1).stderr)
        self.assertIn("did you mean", self.muster("retire", "dev/shop/olt", code=1).stderr)
        for _ in range(2):
            register(nodes[0], "dev@@shop@@old", "o1")
            nodes[0].delete(path("dev@@shop@@old", "o1") + "?w=2")
            self.says(nodes[1], "All instances have deregistered in dev/shop/old")
            self.muster("retire", "dev/shop/old")
            for node in nodes:
                self.says(node, absent=["MusterService", "ended"])
                self.assertNotIn("@@old", node.get("/metrics").text)
        nodes[1].stop()
        nodes[1].restart()
        self.says(nodes[1], "2 of 2 ready", absent=["MusterService"])

    def test_a_single_node_keeps_a_retirement_when_it_restarts(self):
        # The result must not depend on the snapshot's modification time. That time is too early if the file system
        # rounds it down, and too late if the file was copied.
        for file_time_error_s in (-2, 2):
            with self.subTest(file_time_error_s=file_time_error_s), cluster.Node(cluster.free_port()) as node:
                self.nodes = url(node)
                for service in ("old", "missed", "returned"):
                    register(node, service, "o1")
                    node.delete(path(service, "o1"))
                for service in ("returned", "old"):
                    self.muster("retire", service)
                register(node, "returned", "o2")
                node.delete(path("returned", "o2"))
                node.stop()
                for file in Path(node.data_dir).glob("snapshot-*"):
                    os.utime(file, (file.stat().st_mtime + file_time_error_s,) * 2)
                node.restart()
                self.says(node, "All instances have deregistered in returned, missed", absent=["old"])

    def test_a_service_that_only_a_peer_remembers(self):
        nodes = self.enterContext(cluster.Cluster(2, config="[limits]\ntombstones = 1\n"))
        register(nodes[0], "orders", "stays")
        for service in ("old", "orders", "orders"):
            register(nodes[0], service, "o1")
            nodes[0].delete(path(service, "o1") + "?w=2")
        self.soon(lambda: self.assertIn("muster_tombstones 1", nodes[0].get("/metrics").text))
        nodes[1].stop()
        nodes[1].restart(wipe=True)
        self.says(nodes[1], "All instances have deregistered in old")
        self.muster("retire", "old", "--nodes", url(nodes[1]))
        self.says(nodes[0], absent=["MusterService"])

    def test_a_node_once_it_is_stopped_and_not_listed(self):
        nodes = self.enterContext(alert_scenes.ShrinkingCluster(3))
        own, second, third = nodes
        self.nodes = url(own)
        second.get("/v1/alerts")
        retire = ["retire", "--node", third.address]
        self.assertIn("runs", self.muster(*retire, code=1).stderr)
        self.assertIn("No node", self.muster("retire", "--node", "orders", code=1).stderr)
        third.crash()
        self.says(own, f"{third.address} is unreachable", f"`muster retire --node {third.address}`")
        self.assertIn("No node", self.muster("retire", "--node", "10.9.9.9:1", code=1).stderr)
        self.assertIn("cluster.peers", self.muster(*retire, code=1).stderr)
        nodes.unlist_the_dead()
        self.says(own, f"missing: {third.address}")
        self.muster(*retire)
        for node in (own, second):
            self.says(node, "2 of 2 ready", absent=["MusterNode", third.address])
            self.assertRegex(node.get("/metrics").text,
                             rf'(?s)muster_nodes_wanted 2\n.*muster_peer_retired{{peer="{third.address}"}} 1')

        second.crash()
        self.says(own, "MusterNodeIsolated")
        nodes.unlist_the_dead()
        self.says(own, f"missing: {second.address}", absent=["isolated"])
        self.muster("retire", "--node", second.address)
        self.says(own, "1 of 1 ready", absent=["MusterNode"])

    def test_a_node_that_only_prometheus_remembers(self):
        node = self.enterContext(musterd.Daemon())
        self.nodes = url(node)
        self.assertIn("does not remember", self.muster("retire", "--node", "https://muster-3:8761/").stderr)
        self.assertRegex(node.get("/metrics").text, r'(?s)muster_nodes_wanted 1\n.*retired{peer="muster-3:8761"} 1')


if __name__ == "__main__":
    musterd.main()
