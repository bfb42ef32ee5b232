#!/usr/bin/env python3
"""Goal: an empty node holds /readyz back while a silent peer may have the only copy of the data, and at no other time.
Method: start two of three nodes empty. The third is frozen, stopped or empty too. The first gets a heartbeat before or
after it has met the second. Two nodes that link serve reads after three seconds, so a 503 from then on is this wait."""
import signal
import socket
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("compatibility", "support")]

import cluster
import musterd
from consul_calls import consul_port
from eureka import an_instance
from http_exchange import Connection
from java_server import JavaServer
from muster_command import CommandTest, path, register, url
from musterd import eventually

DATABASE = {"address": "127.0.0.5", "check": {"kind": "none"}}
SECONDS = 60  # a node that reaches no peer serves reads after 33 s


def mark(node):
    return Path(node.data_dir, "checked/started-empty")


class EmptyNodes(CommandTest):
    def make(self, *options):
        self.all = cluster.Cluster(config=cluster.SNAPSHOTS, options=options)
        self.addCleanup(self.all.clean)
        self.first, self.second, self.third = self.all
        self.two = [self.first, self.second]

    def start_serving(self, *nodes, wipe=False):
        for node in nodes:
            node.restart(wipe=wipe, wait_ready=False)
        for node in nodes:
            eventually(SECONDS, lambda node=node: node.ids("db"))

    def start_alone(self):
        self.first.restart(wipe=Path(self.first.data_dir).exists(), wait_ready=False)
        self.soon(lambda: self.assertIn("WARMING", self.first.get("/readyz").text))

    def add_second(self):
        self.start_serving(self.second, wipe=Path(self.second.data_dir).exists())
        eventually(SECONDS, lambda: self.first.ids("db"))

    def earlier_client_renews(self, node):
        self.assertEqual(node.put(path("orders", "earlier") + "/renew").status, 404)

    def expect_readyz(self, status, *nodes):
        for node in nodes:
            self.soon(lambda node=node: self.assertEqual(node.get("/readyz").status, status))

    def silence_third(self):
        self.enterContext(socket.create_server(("127.0.0.1", self.third.port)))

    def fill(self):
        self.make()
        self.start_serving(*self.all)
        self.assertEqual(self.third.put(path("db", "main"), DATABASE).status, 201)
        for node in self.all:
            self.soon(lambda node=node: self.assertEqual((node.ids("db"), mark(node).exists()), (["main"], False)))


class LastCopyIsSilent(EmptyNodes):
    def setUp(self):
        self.fill()
        self.third.signal(signal.SIGSTOP)
        self.all.together(cluster.Node.crash, self.two)
        self.start_alone()

    def begin_waiting(self):
        self.soon(lambda: self.earlier_client_renews(self.first))
        self.add_second()
        self.assertEqual(self.first.get("/readyz").status, 503)
        self.expect_readyz(503, self.second)

    def save_a_lease(self, *nodes):
        register(self.first, "orders", "meanwhile")
        for node in nodes:
            self.soon(lambda node=node: self.assertTrue(
                any(b"meanwhile" in file.read_bytes() for file in Path(node.data_dir).glob("snapshot-*"))))

    def test_they_say_why_they_wait_serve_clients_and_are_ready_with_the_data(self):
        self.begin_waiting()
        node = self.first
        status = self.muster("status", MUSTER_NODES=url(node)).stdout
        self.assertNotIn("with an empty disk", status)
        self.soon(lambda: self.assertIn("0 of 3 ready", self.muster("status", MUSTER_NODES=url(node)).stdout))
        for text in (node.get("/readyz").text, node.get("/v1/node").text, status):
            self.assertRegex(text, f"started empty.*{self.third.address}.*stop-waiting.*wait_for_data")
        node.wait_for_log("started empty")
        self.assertIn("\nmuster_ready 0\n", node.get("/metrics").text)
        self.assertEqual(node.request("OPTIONS", "/readyz").status, 503)
        self.assertEqual(node.get("/v1/snapshot").status, 503)
        for route in ("/healthz", "/actuator/health", "/v1/services", "/eureka/apps"):
            self.assertEqual(node.get(route).status, 200, route)
        self.third.signal(signal.SIGCONT)
        for node in self.two:
            self.expect_readyz(200, node)
            self.assertEqual(node.ids("db"), ["main"])
            self.soon(lambda node=node: self.assertFalse(mark(node).exists()))

    def test_the_wait_survives_leases_snapshots_and_restarts_and_passes_to_a_new_node(self):
        self.begin_waiting()
        self.save_a_lease(*self.two)
        self.soon(lambda: self.assertIn("earlier-cluster", mark(self.first).read_text()))
        self.all.together(cluster.Node.crash, self.two)
        self.first.restart(wait_ready=False)
        self.assertEqual(self.first.get("/v1/services/orders").status, 503)
        self.start_serving(self.second, wipe=True)
        self.soon(lambda: self.assertEqual(self.first.ids("orders"), ["meanwhile"]))
        self.assertEqual(self.first.get("/readyz").status, 503)
        self.assertNotIn(self.first.address, self.first.wait_for_log("unreachable peers.*If that is lost")[0])
        self.assertEqual(self.second.get("/readyz").status, 503)

    def test_evidence_counts_after_a_restart_too(self):
        self.save_a_lease(self.first)
        self.first.crash()
        self.first.restart(wait_ready=False)
        self.begin_waiting()

    def test_the_command_ends_the_wait_of_all_linked_nodes_for_good(self):
        self.assertFalse(self.json("stop-waiting", url(self.first))["changed"])
        self.begin_waiting()
        self.assertIn("one node", self.muster("stop-waiting", self.first.address, code=2).stderr)
        self.assertIn("no longer waits", self.muster("stop-waiting", url(self.first)).stdout)
        self.expect_readyz(200, *self.two)
        self.all.together(cluster.Node.stop, self.two)
        self.start_serving(self.first)
        self.earlier_client_renews(self.first)
        self.assertEqual(self.first.get("/readyz").status, 200)

    def test_the_setting_ends_the_wait_of_its_node(self):
        self.begin_waiting()
        self.first.write_config(cluster.SNAPSHOTS + "[cluster]\nwait_for_data = false\n")
        self.first.signal(signal.SIGHUP)
        self.expect_readyz(200, self.first)
        self.assertEqual(self.second.get("/readyz").status, 503)

    def test_a_peer_that_refuses_connections_holds_nothing_back(self):
        self.begin_waiting()
        self.third.crash()
        self.expect_readyz(200, *self.two)


class OtherStarts(EmptyNodes):
    def test_a_node_that_no_client_reaches_waits_for_a_silent_peer_too(self):
        self.fill()
        self.all.together(cluster.Node.crash, self.two)
        with self.third.frozen():
            self.start_serving(self.first, wipe=True)
            self.assertRegex(self.first.get("/readyz").text, f"started empty.*{self.third.address}")
            self.assertIn("never-ready", mark(self.first).read_text())
        self.expect_readyz(200, self.first)
        self.assertEqual(self.first.ids("db"), ["main"])

    def test_a_new_cluster_is_ready_although_a_peer_is_silent(self):
        self.make()
        self.silence_third()
        self.start_serving(*self.two)
        register(self.first, "orders", "new")
        self.assertEqual(self.first.put(path("orders", "new") + "/renew").status, 204)
        self.expect_readyz(200, *self.two)

    def test_stray_heartbeats_close_neither_a_new_cluster_nor_its_catalog(self):
        self.make("--consul-listen", "127.0.0.1:0")
        self.silence_third()
        self.start_serving(*self.two)
        for node in self.two:
            self.earlier_client_renews(node)
            with Connection(consul_port(node)) as consul:
                self.assertEqual(consul.exchange("PUT", "/v1/agent/check/pass/service:a").status, 404)
                self.assertEqual(consul.exchange("GET", "/v1/catalog/services").status, 200)
            self.assertEqual(node.get("/readyz").status, 200)
        self.first.wait_for_log("lost its data, because the unknown instance orders/earlier .* 40 s")
        for number in range(4):
            self.first.put(path("orders", f"o{number}") + "/renew")
        with Connection(consul_port(self.first)) as consul:
            self.assertEqual(consul.exchange("GET", "/v1/catalog/services").status, 503)
        self.first.stop()
        self.start_serving(self.first)
        self.earlier_client_renews(self.first)
        self.assertEqual([node.get("/readyz").status for node in self.two], [200, 200])

    def test_a_report_for_an_unknown_ttl_check_is_evidence_only_for_readyz(self):
        self.make("--consul-listen", "127.0.0.1:0")
        self.silence_third()
        self.start_alone()
        with Connection(consul_port(self.first)) as consul:
            consul.exchange("PUT", "/v1/agent/check/deregister/other")
            self.assertNotIn("started empty", self.first.get("/readyz").text)
            consul.exchange("PUT", "/v1/agent/check/pass/service:a")
            self.add_second()
            self.expect_readyz(503, *self.two)
            for route in ("/v1/status/leader", "/v1/health/service/web"):
                self.assertEqual(consul.exchange("GET", route).status, 200)
        self.assertNotIn("refilling", self.first.get("/v1/node").text)

    def test_a_move_from_eureka_is_ready_although_a_peer_is_silent(self):
        java = self.enterContext(JavaServer(an_instance("ORDERS", "moved")))
        self.make("--eureka-peer", java.url())
        self.silence_third()
        self.start_serving(*self.two)
        for node in self.two:
            self.soon(lambda node=node: self.assertEqual(node.ids("orders"), ["moved"]))
            self.earlier_client_renews(node)
            self.assertEqual(node.get("/readyz").status, 200)

    def renew_during_an_import(self, response):
        """The second node serves with the first one's data, and has a heartbeat while Eureka holds its list back. Then
        Eureka sends the list, or `response`."""
        java = self.enterContext(JavaServer(an_instance("ORDERS", "moved")))
        self.make("--eureka-peer", java.url())
        self.silence_third()
        self.start_serving(self.first)
        released = threading.Event()
        self.addCleanup(released.set)
        java.fault = lambda entries: entries is None and released.wait() and response
        self.start_serving(self.second)
        self.expect_readyz(200, self.first)  # alone, it has waited for the third
        self.earlier_client_renews(self.second)
        self.assertEqual(self.second.get("/readyz").status, 200)
        released.set()

    def test_a_heartbeat_before_the_end_of_an_import_is_no_evidence(self):
        self.renew_during_an_import(None)
        self.second.wait_for_log("list copied")
        self.assertEqual([node.get("/readyz").status for node in self.two], [200, 200])

    def test_a_heartbeat_during_an_import_that_fails_leaves_linked_nodes_ready(self):
        self.renew_during_an_import((500, {}))
        self.second.wait_for_log("warn.*500")
        self.assertEqual([node.get("/readyz").status for node in self.two], [200, 200])

    def test_a_move_from_eureka_is_ready_while_a_listed_host_still_runs_eureka(self):
        self.make()
        self.enterContext(JavaServer(port=self.third.port))
        self.start_serving(*self.two)
        self.earlier_client_renews(self.first)
        self.expect_readyz(200, *self.two)

    def test_a_cluster_that_has_lost_all_data_is_ready_and_stays_so_in_a_partition(self):
        self.fill()
        self.all.together(cluster.Node.crash)
        with socket.create_server(("127.0.0.1", self.third.port)):
            self.start_alone()
            self.earlier_client_renews(self.first)
            self.add_second()
            self.expect_readyz(503, *self.two)
        self.start_serving(self.third, wipe=True)
        self.expect_readyz(200, *self.all)
        self.soon(lambda: self.assertFalse(mark(self.first).exists()))
        with self.third.frozen():
            self.soon(lambda: self.first.linked_to(1))
            self.assertEqual(self.first.get("/readyz").status, 200)

    def test_a_lost_snapshot_is_evidence_and_one_peer_with_the_data_is_enough(self):
        self.fill()
        self.first.crash()
        for file in Path(self.first.data_dir).glob("snapshot-*"):
            file.write_bytes(b"damaged")
        self.third.signal(signal.SIGSTOP)
        with self.second.frozen():
            self.first.restart(wait_ready=False)
            self.assertIn("started empty", self.first.get("/readyz").text)
        self.expect_readyz(200, self.first)
        self.assertEqual(self.first.ids("db"), ["main"])


if __name__ == "__main__":
    musterd.main()
