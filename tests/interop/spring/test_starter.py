#!/usr/bin/env python3
"""Goal: with the starter, callers learn of changes from muster's stream, and poll if there is none.
Method: a Spring program with the installed starter calls instances by name. It repeats no fetch and no poll,
so any change that the program sees came from the stream. SPRING_BOOT names the version: 3.5, 4 or newest."""
import json
import re
import secrets
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / name) for name in ("support", "functional", "interop")]

import cluster
import eureka
import http_exchange
import musterd
import servers
from caller_case import BOOT, NO_FETCHES, SOON_S, A, B, CallerTest, path, register
from credentials import Credentials
from spring_caller import BLOCKING, GATEWAY, Caller, Instance
from tap import Tap

# Registrations that the Eureka API completes or changes.
NATIVE = {
    "plain": {"port": 8080},
    "no-port": {"zone": "z1", "metadata": {"weight": "3", "text": "${größe}"}},
    "secure": {"secure_port": 8443, "host_name": "web_1", "status_page_url": "/info", "home_page_url": "a b"},
    "both": {"port": 80, "secure_port": 443, "host_name": "web.example", "health_check_url": "http://h/up",
             "vip_address": "Other,FORMS", "app_group": "G", "asg_name": "asg", "country_id": 2},
    "six": {"port": 80, "address": "::1", "disabled_secure_port": 444},
    "secure-vip-only": {"port": 80, "vip_address": "other", "secure_vip_address": "forms"},
    "down": {"port": 80, "status": "DOWN"},
}


def trust_store(credentials, folder):
    store = f"{folder}/trust.p12"
    subprocess.run(["keytool", "-importcert", "-noprompt", "-file", credentials.authority.file, "-keystore", store,
                    "-storepass", "changeit"], check=True, capture_output=True)
    return store


class GatewayWithTls(CallerTest):
    """A reactive program, and three nodes with TLS and tokens."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        credentials = Credentials(cls.folder)
        cls.token = credentials.token("caller", "read", "register:caller")
        config = f'[cluster]\nsecret = "{secrets.token_hex(32)}"\n'
        cls.nodes = cls.enterClassContext(cluster.Cluster(config=config, credentials=credentials))
        for name, fields in NATIVE.items():
            assert cls.nodes[0].put(path("forms", name), {"lease": {"duration_s": 600}, **fields}).status == 201
        spring = eureka.a_spring_instance(app="FORMS")
        spring["instance"].update(ipAddr="127.0.0.1", leaseInfo=eureka.lease(200, 600))
        assert cls.nodes[0].post("/eureka/apps/FORMS", spring).status == 204
        register(cls.nodes[0], "last", A)
        cls.nodes.wait_equal()
        cls.caller = cls.enterClassContext(Caller(
            cls.folder, BOOT, [f"https://caller:{cls.token}@{node.address}/eureka/" for node in cls.nodes], NO_FETCHES,
            *GATEWAY, "eureka.client.tls.enabled=true", "eureka.client.tls.trust-store-password=changeit",
            f"eureka.client.tls.trust-store=file:{trust_store(credentials, cls.folder)}"))
        cls.caller.ask("services")
        cls.caller.ask("fetched")  # Eureka's client keeps the copy of this moment

    def test_each_kind_of_caller_follows_changes(self):
        self.follows_changes(self.nodes[0], ("rest", "template", "web", "feign", "gateway"))

    def test_gateway_gets_and_loses_the_route_of_a_service(self):
        register(self.nodes[0], "late", A, status="STARTING")
        register(self.nodes[0], "later", A)
        self.soon(lambda: self.assertIn("later", self.caller.ask("services")))
        self.assertNotIn("late", self.caller.ask("services"), "as in Eureka's list, since no instance is UP")
        self.nodes[0].put(path("late", "a") + "/status", {"status": "UP"})
        self.reaches("gateway", "late", "a")
        self.nodes[0].delete(path("late", "a"))
        self.soon(lambda: self.assertRaisesRegex(AssertionError, "404", self.caller.ask, "gateway", "late"))
        self.soon(lambda: self.assertNotIn("late", self.caller.ask("services")))

    def test_new_names_cost_no_further_handshakes(self):
        def handshakes():
            return sum(int(re.search(r"^muster_tls_handshakes_total (\d+)", node.get("/metrics").text, re.MULTILINE)[1])
                       for node in self.nodes)

        names = [f"name{number}" for number in range(10)]
        for name in names:
            register(self.nodes[0], name, A)
        self.nodes.wait_equal()
        first = handshakes()
        before = handshakes()
        for name in names:
            self.assertEqual(list(self.caller.instances(name)), ["a"])
        self.assertLess(handshakes() - before - (before - first), len(names) / 2)

    def test_eurekas_old_copy_does_not_bring_back_the_last_instance(self):
        self.reaches("web", "last", "a")
        self.nodes[0].put(path("last", "a") + "/drain", {})
        self.lists("last", "")
        self.assertEqual(list(self.caller.instances("last", "fetched")), ["a"])
        self.assertRaisesRegex(AssertionError, "503", self.caller.ask, "web", "last")

    def test_instances_are_those_that_eurekas_client_reads(self):
        fetched = self.caller.instances("forms", "fetched")
        self.assertEqual(len(fetched), 6)
        register(self.nodes[0], "forms", A)
        self.lists("forms", sorted(["a", *fetched]))
        watched = self.caller.instances("forms")
        for name, expected in fetched.items():
            self.assertAlmostEqual(int(watched[name]["lastUpdatedTimestamp"]), int(expected["lastUpdatedTimestamp"]),
                                   delta=SOON_S * 1000)
            for one in expected, watched[name]:  # times differ between nodes, and /v1 has no action type
                del one["lastUpdatedTimestamp"], one["actionType"]
                one["leaseInfo"] = one["leaseInfo"]["renewalIntervalInSecs"], one["leaseInfo"]["durationInSecs"]
            self.assertEqual(watched[name], expected)

    def test_the_only_node_is_followed_although_it_is_isolated(self):
        for node in self.nodes[1:]:
            node.crash()
        self.soon(lambda: self.assertEqual(self.nodes[0].get("/v1/services").headers.get("muster-isolated"), "true"))
        register(self.nodes[0], "alone", A)
        self.reaches("gateway", "alone", "a")
        self.nodes.together(cluster.Node.restart, self.nodes[1:])
        self.nodes.wait_linked()

    def test_the_stream_leaves_two_nodes_that_hang(self):
        for number, node in enumerate(self.nodes):
            first, second = (other for other in self.nodes if other is not node)
            with first.frozen(), second.frozen():
                register(node, "hanging", Instance(str(number)))
                self.lists("hanging", "012"[:number + 1])
            self.nodes.wait_linked()
            self.nodes.wait_equal()

    def test_the_stream_leaves_each_node_that_is_killed(self):
        for number, node in enumerate(self.nodes):
            node.crash()
            register(self.nodes.up[0], "moving", Instance(str(number)))
            self.lists("moving", "012"[:number + 1])
            node.restart()
            self.nodes.wait_linked()
            self.nodes.wait_equal()
        own_log = "".join(re.findall(r" muster\.spring\..*", self.caller.log.read_text()))
        self.assertIn("https://127.0.0.1", own_log)
        self.assertNotIn(self.token, own_log)


class Blocking(CallerTest):
    """A program without Gateway and reactive discovery, and one node whose requests are recorded."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = cls.enterClassContext(cluster.Node(cluster.free_port(), config="[v1]\nwatched_services = 8\n"))
        cls.tap = Tap(cls.node.port)
        cls.caller = cls.enterClassContext(Caller(cls.folder, BOOT, [cls.tap.base], NO_FETCHES, *BLOCKING))
        cls.caller.ask("own")

    def requests(self):
        return [target for _, target, _ in self.tap.since() if target.startswith("/v1/")]

    def test_1_only_the_names_that_the_program_uses_are_followed(self):
        self.assertEqual(self.requests(), [])
        self.follows_changes(self.node, ("rest", "template", "feign"))
        self.assertEqual(set(self.requests()), {"/v1/watch?alive_ms=2000&vip=ORDERS"})

    def test_2_instances_are_found_by_vip_address(self):
        register(self.node, "shop-v2", A, vip_address="other,Shop")
        self.reaches("rest", "shop", "a")
        register(self.node, "shop-v2", A, vip_address="other")
        self.lists("shop", "")

    def test_3_a_node_that_lost_its_data_does_not_empty_the_lists(self):
        register(self.node, "kept", A)
        self.lists("kept", "a")
        self.node.crash()
        self.node.restart(wipe=True)
        register(self.node, "shop", B)
        self.lists("shop", "b")
        self.assertEqual(self.caller.ask("rest", "kept"), "a")
        register(self.node, "kept", A, status="DOWN")
        self.lists("kept", "")

    def test_4_above_the_limit_of_the_node_everything_is_followed(self):
        for number in range(9):
            register(self.node, f"many-{number}", A)
            self.lists(f"many-{number}", "a")
        self.soon(lambda: self.assertEqual(self.requests()[-1], "/v1/watch?alive_ms=2000"))


class Registration(CallerTest):
    """Programs with a random port register at one node, whose requests are recorded."""

    def setUp(self):
        self.node = self.enterContext(cluster.Node(cluster.free_port()))
        self.tap = Tap(self.node.port)

    def start(self, *settings):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        return self.enterContext(Caller(folder, BOOT, [self.tap.base], NO_FETCHES, *settings))

    def own(self, caller):
        """The program's instance, as soon as the node has it UP."""
        (name,) = caller.instances("-", "own")
        self.soon(lambda: self.assertEqual(self.listed({"instanceId": name}).get("status"), "UP"))
        return caller.instances("-", "own")[name]

    def listed(self, instance):
        return json.loads(self.node.get(path("caller", instance["instanceId"])).raw)

    def has_deregistered(self):
        return any(method == "DELETE" for method, _, _ in self.tap.since())

    def has_fetched(self):
        return any(method == "GET" and target == "/eureka/apps/" for method, target, _ in self.tap.since())

    def test_each_process_is_listed_and_stays_through_a_refresh(self):
        first = self.start("eureka.instance.metadata-map.colour=${colour:red}")
        second = self.start("eureka.instance.metadata-map.run=${random.uuid}", "eureka.client.healthcheck.enabled=true",
                            "eureka.client.instance-info-replication-interval-seconds=2")
        one, other = self.own(first), self.own(second)
        self.assertNotEqual(one["instanceId"], other["instanceId"])
        for caller, before in (first, one), (second, other):
            self.assertGreater(self.listed(before)["port"], 0)
            caller.ask("refresh", "greeting=hello")
            self.assertFalse(self.has_deregistered())
            self.assertEqual(self.own(caller)["lastDirtyTimestamp"], before["lastDirtyTimestamp"], "it was never DOWN")

        first.ask("refresh", "colour=blue")
        self.assertEqual(self.own(first)["instanceId"], one["instanceId"])
        self.soon(lambda: self.assertEqual(self.listed(one).get("metadata", {}).get("colour"), "blue"))
        self.assertEqual(self.listed(one)["port"], one["port"]["$"])
        self.assertFalse(self.has_fetched())

        first.process.terminate()
        first.process.wait(SOON_S)
        self.assertEqual(self.node.get(path("caller", one["instanceId"])).status, 404)
        self.assertEqual(self.listed(other)["status"], "UP")

    def test_the_programs_own_id_and_choice_of_refreshes_stay(self):
        caller = self.start("eureka.instance.instance-id=mine", "eureka.client.refresh.enable=true")
        self.assertEqual(self.own(caller)["instanceId"], "mine")
        caller.ask("refresh", "greeting=hello")
        self.assertTrue(self.has_deregistered())
        self.own(caller)
        self.assertFalse(self.has_fetched())


class TrustStoreOfTheJvm(CallerTest):
    def test_the_stream_trusts_what_eurekas_client_trusts(self):
        credentials = Credentials(self.folder)
        node = self.enterContext(musterd.Daemon(credentials=credentials))
        jvm = (f"-Djavax.net.ssl.trustStore={trust_store(credentials, self.folder)}",
               "-Djavax.net.ssl.trustStorePassword=changeit")
        url = f"https://caller:{credentials.admin}@127.0.0.1:{node.port}/eureka/"
        self.caller = self.enterContext(Caller(self.folder, BOOT, [url], NO_FETCHES, *BLOCKING, jvm=jvm))
        self.caller.ask("own")
        self.follows_changes(node, ("rest",))


class HungNode(CallerTest):
    def test_eurekas_client_renews_at_another_node(self):
        def counted(node, name):
            return re.search(rf"^muster_{name}_total [1-9]", node.get("/metrics").raw.decode(), re.MULTILINE)

        nodes = self.enterContext(cluster.Cluster())
        caller = self.enterContext(Caller(self.folder, BOOT, [f"http://{node.address}/eureka/" for node in nodes],
                                          NO_FETCHES))
        caller.ask("own")
        self.soon(lambda: self.assertTrue(any(counted(node, "registrations") for node in nodes)))
        home = next(node for node in nodes if counted(node, "registrations"))
        others = [node for node in nodes if node is not home]
        with home.frozen():
            musterd.eventually(80, lambda: self.assertTrue(any(counted(node, "renewals") for node in others)),
                               "a renewal at another node")


class JavaServer(CallerTest):
    def test_polls_take_the_place_of_the_stream(self):
        server = self.enterContext(servers.Spring(self.folder))
        self.caller = self.enterContext(Caller(self.folder, BOOT, [server.base], *GATEWAY,
                                               "eureka.client.registry-fetch-interval-seconds=1"))
        self.caller.ask("services")
        body = eureka.an_instance("ORDERS", "a", hostName="127.0.0.1", ipAddr="127.0.0.1",
                                  port={"$": A.port, "@enabled": "true"})
        with http_exchange.Connection(server.port) as connection:
            self.assertEqual(connection.exchange("POST", "/eureka/apps/ORDERS", None, body).status, 204)
        for kind in "rest", "feign", "gateway":
            self.reaches(kind, "orders", "a")
        warning = re.compile("WARN.*instances.*Java server")
        self.soon(lambda: self.assertEqual(len(warning.findall(self.caller.log.read_text())), 1))


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # the relay leaves its sockets to the garbage collector
