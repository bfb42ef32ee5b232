#!/usr/bin/env python3
"""Goal: with a cache folder, a caller's lists survive its restart. It reads only what it calls until its code reads
Eureka's client, and polls only its own names where no stream works. A node that does not know an instance takes none
away. Method: a Spring program with the installed starter calls instances by name, while its nodes fail. A lookup
outside `soon` must succeed at the first attempt."""
import json
import re
import shutil
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / name) for name in ("support", "functional", "interop")]

import cluster
import eureka
import http_exchange
import servers
from buffering_proxy import BufferingProxy
from caller_case import BOOT, NO_FETCHES, A, B, CallerTest, path, register
from spring_caller import BLOCKING, GATEWAY, SMALL_JVM, Caller, Instance
from tap import Tap

FAST_POLLS = "eureka.client.registry-fetch-interval-seconds=1"


def component(health, name):
    """The first health indicator with this name, at any depth."""
    parts = health.get("components", {})
    return parts.get(name) or next(filter(None, (component(part, name) for part in parts.values())), None)


class Restarts(CallerTest):
    """A gateway with a cache folder, and one node. It is killed and started again in each test."""

    def setUp(self):
        self.node = self.enterContext(cluster.Node(cluster.free_port()))
        self.cache = Path(self.folder, self.id(), "cache")
        self.cache.parent.mkdir()

    def start(self, *settings, **options):
        self.caller = Caller(self.cache.parent, BOOT, [f"http://{self.node.address}/eureka/"], *settings, **options)
        return self.caller

    def stored(self, pattern, text):
        self.soon(lambda: self.assertIn(text, "".join(file.read_text() for file in self.cache.glob(pattern))))

    def test_the_first_call_succeeds_while_all_nodes_are_dead(self):
        for service in "orders", "damaged":
            register(self.node, service, A)
        self.node.stop()
        backup = shutil.copytree(self.node.data_dir, self.cache.with_name("backup"))
        self.node.restart()
        with self.start(*GATEWAY, environment={"MUSTER_CACHE_DIR": str(self.cache)}):
            self.reaches("gateway", "orders", "a")
            register(self.node, "orders", B)
            self.node.put(path("orders", "a") + "/drain", {})
            self.lists("orders", "b")
            self.soon(lambda: self.assertEqual(
                [re.findall(r'"instanceId":"(\w)"', file.read_text()) for file in sorted(self.cache.glob("vip-*"))
                 if "caller" not in file.name], [["a"], ["b"]]))
            self.stored("services-*", "orders")
        self.node.crash()
        damaged, = self.cache.glob("vip-damaged-*")
        damaged.write_bytes(damaged.read_bytes()[:-20])
        with self.start(*GATEWAY, environment={"MUSTER_CACHE_DIR": str(self.cache)}):
            for kind in "rest", "template", "web", "feign":
                self.assertEqual(self.caller.ask(kind, "orders"), "b")
            self.reaches("gateway", "orders", "b")
            self.assertEqual(self.caller.instances("damaged"), {})
            self.assertRegex(self.caller.log.read_text(), f"WARN.*{damaged.name}: it is incomplete or damaged")
            shutil.rmtree(self.node.data_dir)
            shutil.move(backup, self.node.data_dir)
            self.node.restart()
            register(self.node, "orders", Instance("c"))
            self.soon(lambda: self.assertIn("c", self.caller.instances("orders")))
            self.assertIn("b", self.caller.instances("orders"), "although the node's snapshot is older")

    def test_a_node_that_hangs_or_is_empty_leaves_the_lists_from_disk(self):
        settings = (f"muster.cache-dir={self.cache}",)
        register(self.node, "orders", A)
        with self.start(*settings, *GATEWAY):
            self.reaches("gateway", "orders", "a")
            self.stored("vip-orders-*", '"instanceId":"a"')
            self.stored("services-*", "orders")
        with self.node.frozen(), self.start(*settings, *BLOCKING):
            self.assertEqual(self.caller.ask("rest", "orders"), "a")
        self.node.crash()
        self.node.restart(wipe=True)
        with self.start(*settings, *GATEWAY):
            # Not before the start, which can be slow: 40 s after a registration, the node calls its lists complete.
            register(self.node, "shop", B)
            self.reaches("gateway", "shop", "b")
            self.reaches("gateway", "orders", "a")
            register(self.node, "orders", A, status="DOWN")
            self.lists("orders", "")


class OnlyWhatItCalls(CallerTest):
    """A reactive program without routes, and three nodes whose requests are recorded. The tests share them, because
    they start slowly, and are numbered because each leaves traces. The first needs a program that has read nothing
    else, and the third one that has not yet asked for the services. The last two kill nodes, and the fifth wipes
    them."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = cls.enterClassContext(cluster.Cluster())
        for service in "first", "uncalled":
            register(cls.nodes[0], service, A)
        cls.nodes.wait_equal()
        cls.taps = [cls.enterClassContext(Tap(node.port)) for node in cls.nodes]
        cls.caller = cls.enterClassContext(Caller(cls.folder, BOOT, [tap.base for tap in cls.taps], NO_FETCHES))

    def test_1_it_registers_and_reads_only_what_it_calls_also_for_actuator(self):
        self.assertEqual(self.caller.ask("web", "first"), "a")
        self.soon(lambda: self.assertEqual(len(self.nodes[0].ids("caller")), 1))
        health = json.loads(self.caller.ask("actuator", "health"))
        self.assertEqual(health["status"], "UP")
        self.assertEqual(component(health, "discoveryClient")["details"]["services"], ["first"])
        self.assertEqual(component(health, "eureka")["details"]["applications"], {"FIRST": 1})
        self.assertEqual(component(health, "eureka")["status"], "UP")
        reads = {target for tap in self.taps for method, target, _ in tap.since() if method == "GET"}
        self.assertEqual({target for target in reads if "first" not in target.lower()} - {"/v1/whoami"}, set())
        self.assertIn("/v1/watch?alive_ms=2000&vip=FIRST", reads)

    def test_2_each_kind_of_caller_follows_changes(self):
        self.follows_changes(self.nodes[0], ("rest", "template", "web", "feign"))

    def test_3_the_first_question_for_the_services_gets_all(self):
        self.assertLessEqual({"first", "uncalled"}, set(self.caller.ask("services")))

    def test_4_nodes_that_hang_or_die_cost_no_list(self):
        for number, node in enumerate(self.nodes):
            other = self.nodes[number - 1]
            with node.frozen():
                register(other, "moving", Instance(f"hung-{number}"))
                self.soon(lambda name=f"hung-{number}": self.has_first_and("moving", name))
            self.nodes.wait_linked()
            self.nodes.wait_equal()
            node.crash()
            register(other, "moving", Instance(f"dead-{number}"))
            self.soon(lambda name=f"dead-{number}": self.has_first_and("moving", name))
            node.restart()
            self.nodes.wait_linked()
            self.nodes.wait_equal()

    def test_5_a_cluster_that_restarts_empty_costs_no_list(self):
        self.lists("first", "a")
        self.soon(lambda: self.assertIn("uncalled", self.caller.ask("services")))
        for node in self.nodes:
            node.crash()
        self.soon(lambda: self.assertIn("Cannot follow the instances at any node", self.caller.log.read_text()))
        self.assertEqual(self.caller.ask("rest", "first"), "a")
        self.nodes.together(lambda node: node.restart(wipe=True), list(self.nodes))
        register(self.nodes[0], "refilled", B)
        self.soon(lambda: self.has_first_and("refilled", "b"))
        self.soon(lambda: self.assertIn("refilled", self.caller.ask("services")))
        self.assertIn("uncalled", self.caller.ask("services"))

    def has_first_and(self, service, name):
        """Fails at once if the list of `first` is lost, even for a moment."""
        found = self.caller.instances(service)
        if list(self.caller.instances("first")) != ["a"]:
            raise RuntimeError("the caller has lost the list of first")
        self.assertIn(name, found)


class EurekasClient(CallerTest):
    """A program whose health is checked, and whose code later reads Eureka's client."""

    def test_it_fetches_from_the_first_read_on(self):
        def status():
            return component(json.loads(self.caller.ask("actuator", "health")), "eureka")["status"]

        def fetches():
            return [target for _, target, _ in tap.since() if target in ("/eureka/apps/", "/eureka/apps/delta")]

        node = self.enterContext(cluster.Node(cluster.free_port()))
        tap = self.enterContext(Tap(node.port))
        register(node, "orders", A)
        self.caller = self.enterContext(Caller(self.folder, BOOT, [tap.base], FAST_POLLS,
                                               "management.endpoint.health.status.http-mapping.out-of-service=200"))
        (own,) = self.caller.instances("-", "own")
        self.assertIn("fetching only what is called", self.caller.log.read_text())
        self.soon(lambda: self.assertEqual(node.put(path("caller", own) + "/drain", {}).status, 200))
        self.soon(lambda: self.assertEqual(status(), "OUT_OF_SERVICE"))
        self.assertEqual(fetches(), [])

        self.assertEqual(list(self.caller.instances("orders", "fetched")), ["a"])
        register(node, "orders", B)
        self.soon(lambda: self.assertEqual(sorted(self.caller.instances("orders", "fetched")), ["a", "b"]))
        self.assertIn("/eureka/apps/delta", fetches())
        self.soon(lambda: self.assertEqual(status(), "OUT_OF_SERVICE"))
        self.caller.process.terminate()
        self.soon(lambda: self.assertEqual(node.get(path("caller", own)).status, 404))


class WithoutStreams(CallerTest):
    """Programs whose server has no stream, or whose proxy holds it back."""

    def awaits_a_poll(self, reads):
        """Waits until a poll that begins from now on is over. `reads` returns the targets so far."""
        before = reads().count("/eureka/vips/orders")
        self.soon(lambda: self.assertGreaterEqual(reads().count("/eureka/vips/orders"), before + 3))

    def assert_only_orders_was_polled(self, reads):
        self.assertEqual({target for target in reads if target.startswith("/eureka")},
                         {"/eureka/vips/orders", "/eureka/apps/ORDERS"})

    def test_behind_a_proxy_that_buffers(self):
        node = self.enterContext(cluster.Node(cluster.free_port()))
        proxy = self.enterContext(BufferingProxy(node.port))
        register(node, "orders", A, vip_address="Orders")
        register(node, "uncalled", A)
        self.caller = self.enterContext(Caller(self.folder, BOOT, [proxy.base], FAST_POLLS, *BLOCKING))
        self.assertEqual(self.caller.ask("rest", "orders"), "a")
        register(node, "orders-v2", B, vip_address="other,orders")
        self.reaches("feign", "orders", "ab")
        node.put(path("orders", "a") + "/drain", {})
        self.reaches("template", "orders", "b")
        with node.frozen():
            self.soon(lambda: self.assertIn("Cannot poll any node", self.caller.log.read_text()))
            self.assertEqual(self.caller.ask("rest", "orders"), "b")
        node.crash()
        node.restart(wipe=True)
        self.awaits_a_poll(lambda: proxy.reads)
        self.assertEqual(self.caller.ask("rest", "orders"), "b")
        register(node, "orders-v2", B, vip_address="other,orders", status="DOWN")
        self.lists("orders", "")
        self.assert_only_orders_was_polled(proxy.reads)
        register(node, "uncalled", A)
        self.assertIn("uncalled", self.caller.ask("services"))

    def test_at_a_eureka_server(self):
        def add(app, instance, vip):
            body = eureka.an_instance(app, instance.name, hostName="127.0.0.1", ipAddr="127.0.0.1", vipAddress=vip,
                                      port={"$": instance.port, "@enabled": "true"})
            self.assertEqual(send("POST", app, body), 204)

        def send(method, target, body=None):
            with http_exchange.Connection(server.port) as connection:
                return connection.exchange(method, f"/eureka/apps/{target}", None, body).status

        def reads():
            return [target for method, target, status in tap.since() if method == "GET" and status in (200, 404)]

        # If a registration coincides with a read, the server can cache the old list until that expires.
        server = servers.Spring(self.folder, options=["--eureka.server.response-cache-auto-expiration-in-seconds=1"])
        server.environment = {"JAVA_TOOL_OPTIONS": " ".join(SMALL_JVM)}
        self.enterContext(server)
        tap = self.enterContext(Tap(server.port))
        add("ORDERS", A, "Orders")
        add("UNCALLED", A, "uncalled")
        self.caller = Caller(self.folder, BOOT, [tap.base], FAST_POLLS, *BLOCKING)
        with self.caller:
            self.assertEqual(self.caller.ask("rest", "orders"), "a")
            add("ORDERS-V2", B, "orders")
            self.reaches("feign", "orders", "ab")
            self.assertEqual(send("DELETE", "ORDERS/a"), 200)
            self.reaches("template", "orders", "b")
            server.kill()
            self.soon(lambda: self.assertIn("Cannot poll any node", self.caller.log.read_text()))
            server.start()
            self.awaits_a_poll(reads)
            self.assertEqual(self.caller.ask("rest", "orders"), "b")
            self.assert_only_orders_was_polled(reads())
        add("ORDERS", A, "Orders")
        self.caller = self.enterContext(Caller(self.folder, BOOT, [server.base], FAST_POLLS, *GATEWAY))
        self.assertIn("orders", self.caller.ask("services"))
        self.reaches("gateway", "orders", "a")
        add("LATE", B, "late")
        self.reaches("gateway", "late", "b")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # the relays leave their sockets to the garbage collector
