#!/usr/bin/env python3
"""Goal: everything that clients do crosses between musterd and a Java server, once, and operators see where instances
renew. Method: real daemons beside the stand-in of java_server.py."""

import contextlib
import json
import signal
import socket
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import eureka
import musterd
from cluster import Cluster, Node, free_port
from eureka import DIRTY_MS, an_instance
from java_server import JavaServer, entry, send_batch
from musterd import Daemon, eventually

NATIVE = "/v1/services/orders/instances/"
WAIT_S = 30


class BridgeTest(unittest.TestCase):
    def bridged(self, java, config="", *options):
        self.enterContext(java)
        return self.enterContext(Daemon("--eureka-peer", java.url(), *options, config=config))

    def soon(self, read, wanted):
        eventually(WAIT_S, lambda: self.assertEqual(read(), wanted))

    def peer(self, daemon, number=0):
        return daemon.get("/v1/peers").json()["eureka_peers"][number]

    def settle(self, daemon, java):
        """Returns when all that the daemon had to send has arrived, since it keeps the order."""
        mark = f"mark{len(java.received)}-{daemon.port}"
        eureka.register(daemon, "MARK", mark)
        self.soon(lambda: java.status(mark), "UP")

    def wait_for_responses(self, daemon, java):
        """If an instance changes before the daemon has read the response to its entry, the daemon sends it again."""
        self.soon(lambda: len(java.received) - self.peer(daemon)["sent"], 0)


class Alerts(BridgeTest):
    def test_each_alert_names_its_own_server_if_one_url_begins_with_the_other(self):
        short = f"http://127.0.0.1:{free_port()}/eureka/"
        node = Daemon("--eureka-peer", short + "v2/", "--eureka-peer", short)
        self.addCleanup(node.clean)
        node.start(wait_ready=False)
        self.soon(lambda: sorted(alert["detail"].partition(" gets no changes")[0]
                                 for alert in node.get("/v1/alerts").json()["alerts"]
                                 if alert["names"] == ["MusterJavaPeerBehind"]),
                  [f"the Eureka peer {short}", f"the Eureka peer {short}v2/"])


class Outgoing(BridgeTest):
    def test_what_a_eureka_client_does_crosses_in_order(self):
        java = JavaServer()
        daemon = self.bridged(java)
        path = "/eureka/apps/A/a"
        steps = [
            (lambda: eureka.register(daemon, "A", "a"), ["Register"], "UP"),
            (lambda: daemon.put(path), ["Heartbeat"], "UP"),
            (lambda: daemon.put(path + "/status?value=OUT_OF_SERVICE"), ["StatusUpdate"], "OUT_OF_SERVICE"),
            (lambda: daemon.put(path + "/metadata?x=y"), ["Register"], "OUT_OF_SERVICE"),
            (lambda: daemon.delete(path + "/status"), ["StatusUpdate", "DeleteStatusOverride"], "UP"),
            (lambda: daemon.delete(path), ["Cancel"], None),
        ]
        for number, (act, _, status) in enumerate(steps):
            act()
            sent = [action for step in steps[: number + 1] for action in step[1]]
            self.soon(lambda: (java.actions("a"), java.status("a")), (sent, status))
            self.wait_for_responses(daemon, java)
        self.assertEqual(java.received[3]["instanceInfo"]["metadata"], {"x": "y"})
        self.assertEqual({one["lastDirtyTimestamp"] for one in java.received[:6]}, {DIRTY_MS})

    def test_a_native_instance_gets_a_long_lease_and_few_heartbeats(self):
        java = JavaServer()
        daemon = self.bridged(java)
        daemon.put(NATIVE + "n", {"port": 80, "lease": {"interval_s": 5, "duration_s": 20}})
        for _ in range(3):
            self.assertLess(daemon.put(NATIVE + "n/renew").status, 300)
            self.settle(daemon, java)
        self.assertEqual(java.actions("n"), ["Register", "Heartbeat"])
        for shown in (java.instances["n"], eureka.read(daemon, "ORDERS", "n")):
            self.assertEqual(shown["leaseInfo"]["durationInSecs"], 90)
        daemon.put(NATIVE + "n/drain", {"ttl_s": 1})
        self.soon(lambda: java.actions("n")[2:], ["StatusUpdate", "StatusUpdate", "DeleteStatusOverride"])
        self.assertEqual(java.status("n"), "UP")

    def test_a_slow_native_client_gets_the_heartbeats_that_java_expects_and_a_silent_one_none(self):
        java = JavaServer()
        daemon = self.bridged(java, "[eureka]\npeer_renewal_interval_s = 1\n")
        daemon.put(NATIVE + "slow", {"port": 80, "lease": {"interval_s": 600}})
        daemon.put(NATIVE + "dead", {"port": 81, "lease": {"interval_s": 1, "duration_s": 2}})
        self.soon(lambda: java.actions("slow").count("Heartbeat") >= 3 and eureka.ids(daemon, "ORDERS"), ["slow"])
        self.assertIn(java.actions("dead"), (["Register"], ["Register", "Heartbeat"]))

    def test_a_drain_ends_at_a_server_that_shows_it_without_an_override(self):
        java = JavaServer()
        daemon = self.bridged(java)
        eureka.register(daemon, "A", "a")
        daemon.put("/v1/services/a/instances/a/drain", {})
        self.soon(lambda: java.status("a"), "OUT_OF_SERVICE")
        java.instances["a"]["overriddenStatus"] = "UNKNOWN"  # as an old server copies it
        send_batch(daemon, {"appName": "A", "action": "Register", "instanceInfo": java.instances["a"]})
        self.settle(daemon, java)
        java.instances["a"]["overriddenStatus"] = "UNKNOWN"
        daemon.delete("/v1/services/a/instances/a/drain")
        self.soon(lambda: (java.status("a"), java.instances["a"]["overriddenStatus"]), ("UP", "UNKNOWN"))

    def test_a_drain_leaves_no_override_for_an_id_that_two_services_have(self):
        java = JavaServer()
        daemon = self.bridged(java)
        for app in "AB":
            eureka.register(daemon, app, "same")
        self.settle(daemon, java)
        for change, status in ((lambda path: daemon.put(path, {}), "OUT_OF_SERVICE"), (daemon.delete, "UP")):
            self.wait_for_responses(daemon, java)
            before = len(java.received)
            change("/v1/services/a/instances/same/drain")
            self.settle(daemon, java)
            sent = [(one["appName"], one["action"], one["status"]) for one in java.received[before:-1]]
            self.assertEqual(sent, [(app, action, wanted) for app, wanted in (("A", status), ("B", "UP"))
                                    for action in ("StatusUpdate", "DeleteStatusOverride")])

    def test_a_crash_is_a_cancel(self):
        java = JavaServer()
        daemon = self.bridged(java)
        with daemon.connect() as connection, socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(WAIT_S)
            connection.exchange("PUT", NATIVE + "n", {}, {"port": listener.getsockname()[1]})
            with listener.accept()[0] as probe:
                probe.settimeout(WAIT_S)
                probe.recv(1)  # the node closes it when it has learned that the port is open
            connection.exchange("PUT", NATIVE + "n/renew", {})
            self.soon(lambda: java.status("n"), "UP")
        self.soon(lambda: java.status("n"), None)
        daemon.put(NATIVE + "n/renew")
        self.soon(lambda: java.status("n"), "UP")

    def test_404_brings_a_registration_and_409_is_adopted(self):
        java = JavaServer()
        daemon = self.bridged(java)
        eureka.register(daemon, "A", "a")
        daemon.put(NATIVE + "n", {"port": 80})
        self.settle(daemon, java)
        del java.instances["a"]
        daemon.put("/eureka/apps/A/a")
        self.soon(lambda: java.actions("a"), ["Register", "Heartbeat", "Register"])
        java.instances["a"].update(lastDirtyTimestamp=str(DIRTY_MS + 5), metadata={"new": "1"})
        daemon.put("/eureka/apps/A/a")
        self.soon(lambda: eureka.read(daemon, "A", "a")["metadata"], {"new": "1"})
        java.instances["n"].update(lastDirtyTimestamp=str(2 * DIRTY_MS), ipAddr="10.6.6.6")
        daemon.put(NATIVE + "n/renew")
        self.soon(lambda: java.instances["n"]["ipAddr"], "127.0.0.1")

    def test_the_last_writes_are_sent_before_the_node_stops(self):
        java = JavaServer()
        daemon = self.bridged(java)
        eureka.register(daemon, "A", "a")
        daemon.signal(signal.SIGTERM)
        self.assertEqual((daemon.wait(), java.status("a")), (0, "UP"))

    def test_a_reload_joins_with_the_instances_from_before_and_leaves_again(self):
        java = self.enterContext(JavaServer(an_instance("A", "theirs")))
        daemon = self.enterContext(Daemon(config=""))
        daemon.put(NATIVE + "n", {"port": 80, "lease": {"interval_s": 20, "duration_s": 60}})
        daemon.put(NATIVE + "n/drain", {})

        def listed_lease():
            listed = daemon.get("/eureka/apps", accept="application/json").json()["applications"]["application"]
            return listed[-1]["instance"][0]["leaseInfo"]["durationInSecs"]

        self.assertEqual(listed_lease(), 60)
        daemon.write_config(f'[eureka]\npeers = ["{java.url()}"]\n')
        daemon.signal(signal.SIGHUP)
        self.soon(
            lambda: (java.status("n"), eureka.ids(daemon, "A"), listed_lease()), ("OUT_OF_SERVICE", ["theirs"], 90)
        )
        daemon.write_config("# the defaults")
        daemon.signal(signal.SIGHUP)
        self.soon(lambda: "eureka_peers" in daemon.get("/v1/peers").json(), False)
        self.assertNotIn("muster_eureka_", daemon.get("/metrics").text)


class Incoming(BridgeTest):
    def test_the_list_is_copied_before_the_node_opens(self):
        drained = an_instance("A", "b", status="OUT_OF_SERVICE", overriddenStatus="OUT_OF_SERVICE")
        java = self.enterContext(JavaServer(an_instance("A", "a"), an_instance("A", "bad", port="x"), drained))
        java.awake.clear()
        daemon = Daemon("--eureka-peer", java.url())
        self.addCleanup(daemon.__exit__, None, None, None)
        daemon.start(wait_ready=False)
        self.assertIn("copies", daemon.get("/readyz").text)
        self.assertEqual(daemon.get("/eureka/apps").status, 503)
        self.assertEqual(daemon.post("/eureka/peerreplication/batch/", {"replicationList": []}).status, 503)
        java.awake.set()
        self.soon(lambda: daemon.get("/readyz").status, 200)
        self.assertEqual(eureka.ids(daemon, "A"), ["a", "b"])
        daemon.wait_for_log("unreadable=1")
        self.assertEqual(daemon.get("/v1/peers").json()["eureka_others"][0]["instances"], 2)
        # The list was older than a drain, and than the end of another.
        send_batch(
            daemon,
            entry("Heartbeat", "A", "a", status="OUT_OF_SERVICE", overriddenStatus="OUT_OF_SERVICE"),
            entry("Heartbeat", "A", "b", status="UP"),
        )
        self.assertEqual([eureka.read(daemon, "A", one)["status"] for one in "ab"], ["OUT_OF_SERVICE", "UP"])
        self.settle(daemon, java)
        self.assertEqual(java.actions("a") + java.actions("b"), [])

    def test_a_heartbeat_never_ends_a_drain_of_this_cluster(self):
        daemon = self.bridged(JavaServer(an_instance("A", "a")))
        daemon.put("/v1/services/a/instances/a/drain", {"by": "via deploy script"})
        send_batch(daemon, entry("Heartbeat", "A", "a", status="UP"))
        self.assertEqual(eureka.read(daemon, "A", "a")["status"], "OUT_OF_SERVICE")

    def test_an_instance_that_arrives_drained_is_up_after_the_drain(self):
        daemon = self.bridged(JavaServer())
        drained = {"status": "OUT_OF_SERVICE", "overriddenStatus": "OUT_OF_SERVICE"}
        send_batch(daemon, *(entry("Register", "A", name, **drained) for name in "abc"))
        daemon.delete("/v1/services/a/instances/a/drain?all=true")
        send_batch(
            daemon,
            entry("DeleteStatusOverride", "A", "b", status="UP"),
            entry("DeleteStatusOverride", "A", "c", status="UNKNOWN"),
        )
        self.assertEqual([eureka.read(daemon, "A", name)["status"] for name in "abc"], ["UP"] * 3)

    def test_a_server_that_sends_no_batches_stays_in_use(self):
        java = JavaServer(an_instance("A", "a", leaseInfo=eureka.lease(1, 2)))
        daemon = self.bridged(java, "[eureka]\npeer_renewal_interval_s = 1\n")
        self.soon(lambda: [self.peer(daemon)["only_there"], eureka.ids(daemon, "A")], [1, []])
        self.assertTrue(self.peer(daemon)["in_use"])
        self.assertRegex(daemon.get("/v1/node").text, "1 instance that .*: a/a.* add this node to its service URLs")
        send_batch(daemon)
        self.assertEqual([self.peer(daemon)[name] for name in ("only_there", "in_use")], [0, False])
        self.soon(lambda: "still lists 1 instance that does not renew here: a/a" in daemon.get("/v1/node").text, True)
        self.assertNotIn("add this node", daemon.get("/v1/node").text)

    def test_the_own_entry_of_a_server_does_not_count_under_another_name_and_address(self):
        java = JavaServer()
        daemon = self.bridged(java)
        own = {"hostName": "localhost", "ipAddr": "192.0.2.2", "port": {"$": java.server_port}}
        send_batch(daemon, entry("Register", "E", "e", **own), entry("Heartbeat", "E", "e"))
        self.assertEqual(daemon.get("/v1/instances").json()["instances"][0]["renews_at"], "server")
        self.assertEqual([self.peer(daemon)[name] for name in ("instances", "in_use")], [0, False])

    def test_metadata_at_java_does_not_move_an_instance_there(self):
        java = JavaServer()
        daemon = self.bridged(java)
        eureka.register(daemon, "A", "a")
        self.settle(daemon, java)
        for weight in "556":
            changed = {**java.instances["a"], "metadata": {"weight": weight}}
            send_batch(daemon, {"appName": "A", "action": "Register", "instanceInfo": changed})
            self.assertEqual(eureka.read(daemon, "A", "a")["metadata"], {"weight": weight})
            self.assertEqual(self.peer(daemon)["instances"], 0)
        send_batch(daemon, entry("Heartbeat", "A", "a"))
        self.assertEqual(self.peer(daemon)["instances"], 1)

    def test_a_bad_entry_costs_only_itself(self):
        daemon = self.bridged(JavaServer())
        statuses = send_batch(
            daemon,
            entry("Register", "A", "a"),
            None,
            entry("Explode", "A", "a"),
            entry("Register", "A", "half", metadata={"x": "\ud800"}),
            entry("Register", "A", "gone", actionType="DELETED"),
            entry("Register", "A", "z"),
        )
        self.assertEqual((statuses, eureka.ids(daemon, "A")), ([200, 500, 500, 200, 200, 200], ["a", "z"]))
        daemon.wait_for_log("batch entry ignored")
        self.assertIn("muster_eureka_unreadable_total 3\n", daemon.get("/metrics").text)

    def test_the_recorded_batches_of_a_real_server_are_read(self):
        daemon = self.bridged(JavaServer())
        recording = Path(__file__).resolve().parents[2] / "interop/transcripts/60-peer-wire.json"
        requests = [one["request"] for one in json.loads(recording.read_text(encoding="utf-8"))["capture"]]
        statuses = [
            status
            for one in requests
            if "peerreplication" in one["path"]
            for status in send_batch(daemon, *json.loads(one["body"])["replicationList"])
        ]
        self.assertEqual(
            (len(statuses) > 20, set(statuses), eureka.ids(daemon, "PEER")), (True, {200, 404}, ["p1", "p2"])
        )
        self.assertEqual(eureka.read(daemon, "PEER", "p2")["metadata"]["x"], "y")
        self.assertIn("muster_eureka_unreadable_total 0\n", daemon.get("/metrics").text)

    def test_a_native_instance_stays_native_when_java_changes_it(self):
        java = JavaServer()
        daemon = self.bridged(java)
        daemon.put(NATIVE + "n", {"port": 80, "zone": "a"})
        self.settle(daemon, java)
        copy = java.instances["n"]
        changed = {**copy, "metadata": {**copy["metadata"], "weight": "5"}}
        send_batch(daemon, {"appName": "ORDERS", "action": "Register", "instanceInfo": changed})
        row = daemon.get("/v1/instances").json()["instances"][-1]
        self.assertEqual((row["api"], row["metadata"]), ("native", {"weight": "5"}))
        send_batch(daemon, entry("Cancel", "ORDERS", "n"))
        self.assertEqual(daemon.put(NATIVE + "n/renew").status, 404)

    def test_a_cluster_does_not_echo_and_shows_where_instances_renew(self):
        java = self.enterContext(JavaServer())
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        nodes = self.enterContext(Cluster(2, f'[audit]\nfile = "{folder}/audit"\n', ("--eureka-peer", java.url())))
        own = {"ipAddr": "127.0.0.1", "port": {"$": java.server_port}}
        for node in nodes:
            send_batch(
                node,
                entry("Register", "A", "a"),
                entry("Heartbeat", "A", "a"),
                entry("Register", "E", "e", **own),
                entry("StatusUpdate", "A", "a", status="OUT_OF_SERVICE"),
                entry("Register", "A", "b"),
                entry("Cancel", "A", "b"),
            )
        for node in nodes:
            self.settle(node, java)
            shown = self.peer(node)
            self.assertEqual(
                (shown["instances"], shown["examples"], shown["in_use"]), (1, [{"service": "a", "id": "a"}], True)
            )
            for wanted in ("*", shown["addresses"][0]):
                rows = node.get(f"/v1/instances?renews_at={wanted}").json()["instances"]
                self.assertEqual(
                    [(row["id"], row["renews_at"], row["override"]["by"]) for row in rows],
                    [("a", "127.0.0.1", "via 127.0.0.1")],
                )
            self.assertIn(f'muster_eureka_peer_instances{{peer="{java.url()}"}} 1\n', node.get("/metrics").text)
        self.assertEqual({one["appName"] for one in java.received}, {"MARK"})
        self.assertEqual([java.actions(mark) for mark in java.instances], [["Register"]] * 2)
        self.soon(lambda: [line.get("gateway")
                           for line in map(json.loads, (folder / "audit").read_text().split("\n")[:-1])
                           if line["event"] != "peer"][:1], ["127.0.0.1"])
        nodes[0].put("/eureka/apps/A/a")
        self.soon(lambda: (self.peer(nodes[1])["instances"], self.peer(nodes[1])["in_use"]), (0, False))

    def test_a_sender_that_is_not_listed_keeps_all_peers_in_use(self):
        daemon = self.bridged(JavaServer(), '[http]\ntrusted_proxies = ["127.0.0.1"]\n')
        send_batch(daemon, entry("Register", "A", "a"), x_forwarded_for="10.5.5.5")
        daemon.wait_for_log("address=10.5.5.5 .* no URL of eureka.peers")
        self.assertEqual((self.peer(daemon)["instances"], self.peer(daemon)["in_use"]), (0, True))
        send_batch(
            daemon, entry("Heartbeat", "A", "a"), x_forwarded_for="10.5.5.5", **{"DiscoveryIdentity-Id": "127.0.0.1"}
        )
        self.assertEqual((self.peer(daemon)["instances"], daemon.get("/v1/peers").json()["eureka_others"]), (1, []))


class Settings(BridgeTest):
    def test_the_log_names_the_setting(self):
        java = self.enterContext(JavaServer())
        daemon = Daemon("--peer", java.url())
        self.addCleanup(daemon.__exit__, None, None, None)
        daemon.start(wait_ready=False)
        self.assertEqual(daemon.post("/eureka/peerreplication/batch/", {"replicationList": []}).status, 404)
        daemon.wait_for_log(r"batch ignored address=127.0.0.1.* eureka\.peers")
        daemon.wait_for_log(r"peer refused .* Eureka server, list it in eureka\.peers")

    def test_an_address_is_skipped_while_musterd_responds_there(self):
        port = free_port()
        with contextlib.ExitStack() as replaced:
            other = replaced.enter_context(Node(port))
            daemon = self.enterContext(Daemon("--eureka-peer", f"http://127.0.0.1:{port}/eureka/"))
            eureka.register(daemon, "A", "a")
            shown = self.peer(daemon)
            self.assertEqual((shown["state"], shown["backlog"], shown["in_use"]), ("musterd", 0, False))
            self.assertNotIn("batch ignored", other.log_tail())
        with JavaServer(port=port) as java:
            self.soon(lambda: java.status("a"), "UP")


if __name__ == "__main__":
    musterd.main()
