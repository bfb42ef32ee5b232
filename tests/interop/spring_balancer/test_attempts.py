#!/usr/bin/env python3
"""Goal: with no setting and no time limit, each of Spring's clients moves the calls for which that is safe, never sends
a POST twice, and waits for no dead host.
Method: one of two instances gets a fault while the registry lists it as UP. The arguments are names for unittest."""
import subprocess
import time
import unittest
from typing import ClassVar

from test_balancer import DEFAULTS, Scenes, failures

POSTS = ("X-Post", "X-Empty-Post")
# The JDK writes this one into a pooled connection without looking whether that is closed. So it may have been sent.
UNCHECKED = ("Feign", "X-Empty-Post")
CALLS = 20
WAIT_MAX_S = 15


class EachClient:
    settings = DEFAULTS

    def spoilt_service(self, client, fault, size=2):
        """Its connections are pooled. Returns its name and its instances, of which the first has the fault."""
        name, instances = self.working_service(client, size)
        instances[0].set_fault(fault)
        return name, instances

    def test_a_call_that_was_never_sent_goes_to_another_instance(self):
        def scene(client, header):
            if (client, header) == UNCHECKED:
                name = self.unused_names.pop()
                bad, good = self.register(name, bad={}, good={})
                bad.set_fault("refuse")
                self.reach(client, name)
            else:
                name, (_, good) = self.spoilt_service(client, "refuse")
            self.assertEqual(self.caller.call(client, name, CALLS, header, "N"), [good.name] * CALLS)
        # A first call to another service stalls Netty, which then writes into connections before it sees them closed.
        self.play(scene, self.clients, ("X-Get", *POSTS), at_a_time=1)

    def test_so_does_one_whose_route_is_closed(self):
        def scene(client, route):
            name = self.unused_names.pop()
            reply = self.node.put(f"/v1/services/{name}/instances/closed", {
                "address": addresses[route], "port": 80, "lease": {"duration_s": 3600}})
            self.assertEqual(reply.status, 201)
            self.register(name, good={})
            self.reach(client, name)
            self.assertEqual(self.caller.call(client, name, CALLS, "X-Post", "N"), ["good"] * CALLS)
            self.assertIn(f"Ejected closed of {name} ", self.caller.log())
        addresses = {"blackhole": "192.0.2.1", "prohibit": "192.0.2.2", "unreachable": "192.0.2.3"}
        for route, address in addresses.items():
            subprocess.run(["ip", "route", "replace", route, address], check=True)
        self.play(scene, self.clients, addresses)

    def test_a_get_whose_connection_broke_goes_to_another_instance(self):
        def scene(client, fault):
            name, (bad, good) = self.spoilt_service(client, fault)
            self.assertEqual(self.caller.call(client, name, CALLS), [good.name] * CALLS)
            self.eject(client, name, bad, fault)
        self.play(scene, self.clients, ("drop", "no HTTP"))

    def test_a_post_that_was_sent_goes_nowhere_else(self):
        def scene(client, header, fault):
            name, (bad, good) = self.spoilt_service(client, fault)
            for number in range(6):
                self.caller.call(client, name, 1, header, str(number))
            self.assertTrue(bad.posts)
            if (client, header) != UNCHECKED and fault != "503, then die":  # that can die with an unread POST
                self.assertEqual(len(set(bad.posts + good.posts)), 6)
            self.assertEqual(set(bad.posts) & set(good.posts), set())
        self.play(scene, self.clients, POSTS, ("drop", "die", "redirect", "503, then die"))

    def test_no_call_waits_for_a_dead_host(self):
        def scene(client, size, header, fault="silent"):
            name, instances = self.spoilt_service(client, fault, size)
            began = time.monotonic()
            failed = failures(self.caller.call(client, name, 4, header, "N"))
            self.assertLess(time.monotonic() - began, WAIT_MAX_S)
            if size == 1 or header == "X-Get":
                self.assertEqual(len(failed), 4 if size == 1 else 0, failed)
            if fault != "silent":
                self.assertTrue(instances[0].posts)
                self.assertEqual(set(instances[0].posts) & set(instances[1].posts), set())
        self.play(scene, self.clients, (1, 2), ("X-Get", "X-Post"), at_a_time=20)
        self.play(scene, self.clients, (2,), POSTS, ("fall silent",), at_a_time=20)

    def test_a_post_that_waits_for_its_connection_goes_to_another_instance(self):
        def scene(client):
            name, (bad, good) = self.spoilt_service(client, "accept none")
            self.assertEqual(self.caller.call(client, name, 4, "X-Post", "N"), [good.name] * 4)
            self.assertEqual(bad.posts, [])
        # WebClient's connector for the JDK does not tell whether it has begun to send.
        self.play(scene, set(self.clients) - {"WebClient-JDK"}, at_a_time=20)

    def test_a_long_call_goes_on(self):
        def scene(client):
            name, (slow,) = self.spoilt_service(client, "long", 1)
            self.assertEqual(self.caller.call(client, name, 2), [slow.name] * 2)
            self.assertEqual(slow.calls, 2)
        self.play(scene, self.clients, at_a_time=20)

    def test_a_filter_that_throws_hides_no_500_and_invents_none(self):
        name, (bad, _) = self.spoilt_service(self.checking, "404")
        self.assertGreater(len(failures(self.caller.call(self.checking, name, 100))), 10)
        self.assertNotIn(f"of {name} at", self.caller.log())
        self.eject(self.checking, name, bad, "500")


class Servlet(EachClient, Scenes):
    kind, clients = "servlet", ("RestClient", "RestClient-Apache", "RestTemplate", "Feign", "MVC-gateway")
    checking = "RestClient-Apache"


class Reactive(EachClient, Scenes):
    kind, clients, checking = "reactive", ("WebClient", "WebClient-JDK", "WebFlux-gateway"), "WebClient-checking"

    def test_a_post_whose_request_a_filter_makes_anew_is_sent_once(self):
        name, (bad, good) = self.spoilt_service("WebClient-anew", "drop")
        self.caller.call("WebClient-anew", name, CALLS, "X-Empty-Post", "N")
        self.assertTrue(bad.posts)
        self.assertEqual(set(bad.posts) & set(good.posts), set())

    def test_web_sockets_leave_an_instance_that_refuses_them(self):
        name, (bad, good) = self.spoilt_service("WebSocket", "refuse")
        self.assertEqual(self.caller.call("WebSocket", name, CALLS), [good.name] * CALLS)
        self.assertIn(f"Ejected {bad.name} of {name} ", self.caller.log())


class OwnRetries:
    """`attempts` has how often each client's own retry sends a GET."""

    def test_attempts_do_not_multiply(self):
        def scene(client):
            name, instances = self.working_service(client, 5)
            for one in instances:
                one.set_fault("no HTTP" if client in self.repeat_drops else "drop")
            self.assertEqual(len(failures(self.caller.call(client, name, 1))), 1)
            self.assertEqual(sum(one.calls for one in instances), self.attempts[client])
        self.play(scene, self.clients)

    def test_a_post_that_was_never_sent_still_moves(self):
        def scene(client):
            name, (bad, good) = self.working_service(client, 2)
            bad.set_fault("refuse")
            self.assertEqual(self.caller.call(client, name, CALLS, "X-Post", "N"), [good.name] * CALLS)
        self.play(scene, self.clients, at_a_time=1)

    # These libraries send a GET again by themselves if its connection ends without a byte.
    repeat_drops = ("RestClient", "RestTemplate", "Feign", "MVC-gateway")


class ServletWithSpringsRetry(OwnRetries, Scenes):
    attempts: ClassVar = {"RestClient": 2, "RestTemplate": 2, "Feign": 2}
    kind, clients, settings = "servlet", tuple(attempts), ("spring.cloud.loadbalancer.retry.enabled=true",)


class FeignWithRetryer(OwnRetries, Scenes):
    attempts: ClassVar = {"Feign": 4}
    kind, clients, settings = "servlet", tuple(attempts), (*DEFAULTS, "caller.feign-attempts=4")


class ReactiveWithSpringsRetry(OwnRetries, Scenes):
    attempts: ClassVar = {"WebClient": 2, "WebFlux-gateway": 2}
    kind, clients, settings = "reactive", tuple(attempts), ("spring.cloud.loadbalancer.retry.enabled=true",)

    def test_the_log_warns_that_webclient_repeats_posts(self):
        self.assertRegex(self.caller.log(), r"WARN .*retry.enabled=true, WebClient repeats a POST")


if __name__ == "__main__":
    unittest.main()
