#!/usr/bin/env python3
"""Goal: with muster's balancer, each of Spring's clients avoids a bad instance that the registry lists as UP, and
Spring's own features keep working.
Method: an application sends 200 calls a second to a service, with a timeout of 1 s. Each scene has a service of its
own, and a few scenes run at a time. The arguments are the kinds of caller to test, or names for unittest."""
import collections
import json
import re
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / name) for name in ("support", "functional")]

import musterd
from balancing_caller import TIME_LIMITS, Caller
from consul_calls import consul_port
from musterd import eventually
from nacos_servers import next_port
from stand_ins import Instance

CALLS = 4000
SCENES_AT_A_TIME = 4
# How many of these calls the bad instance may spoil, by its fault and the number of instances. Round robin gives it 400
# of them with ten instances, and 2,000 with two.
BOUNDS = {"500": {10: 8, 2: 40}, "hang": {10: 12, 2: 40}, "refuse": {10: 8, 2: 40}, "slow": {10: 100, 2: 500}}
SIZES = (10, 2)
SCENES_MAX = 150  # for one caller; its gateway has a route for each
# Spring's own retry is on as soon as an application has spring-retry, as the servlet caller does.
DEFAULTS = ("spring.cloud.loadbalancer.retry.enabled=false",)
NO_RETRY = (*DEFAULTS, *TIME_LIMITS)
SPRINGS_RETRY = ("spring.cloud.loadbalancer.retry.enabled=true",
                 "spring.cloud.loadbalancer.retry.retry-on-all-exceptions=true",
                 "spring.cloud.loadbalancer.retry.retryable-status-codes=502,503,504", *TIME_LIMITS)


def failures(results):
    return [result for result in results if result.startswith("failed")]


class Scenes(unittest.TestCase):
    """A node and a caller. A subclass names the caller's kind, clients and settings."""
    kind, clients, settings = "", (), NO_RETRY

    @classmethod
    def registry_settings(cls):
        return (f"eureka.client.service-url.defaultZone=http://127.0.0.1:{cls.node.port}/eureka/",)

    @classmethod
    def setUpClass(cls):
        cls.nacos_address = f"127.0.0.1:{next_port()}"
        cls.node = cls.enterClassContext(musterd.Daemon("--nacos-listen", cls.nacos_address,
                                                        config='[consul]\nlisten = "127.0.0.1:0"\n'))
        cls.unused_names = [f"scene-{number}" for number in range(SCENES_MAX)]
        routes = "caller.services=" + ",".join(["hinted", "sticky", "hashed", "own", *cls.unused_names])
        cls.caller = cls.enterClassContext(Caller(cls.kind, routes, *cls.registry_settings(), *cls.settings))
        for client in cls.clients:  # the first calls load classes, and may time out
            cls.caller.call(client, cls.service(client, 2)[0], 300)

    @classmethod
    def register(cls, service, fields=(), **metadata_by_id):
        instances = [Instance(name) for name in metadata_by_id]
        for one in instances:
            cls.addClassCleanup(one.close)
            reply = cls.node.put(f"/v1/services/{service}/instances/{one.name}", {
                "address": "127.0.0.1", "port": one.port, "lease": {"duration_s": 3600},
                "metadata": metadata_by_id[one.name], **dict(fields)})
            assert reply.status == 201, reply.raw
        return instances

    @classmethod
    def reach(cls, client, service):
        def call():
            assert not (failed := failures(cls.caller.call(client, service, 1))), (failed, cls.caller.errors())
        eventually(60, call, f"a first call of {client}")

    @classmethod
    def service(cls, client, size):
        """A new service that the client has reached, and its instances."""
        name = cls.unused_names.pop()
        instances = cls.register(name, **{f"i{number}": {} for number in range(size)})
        cls.reach(client, name)
        return name, instances

    def working_service(self, client, size):
        """The same after 100 calls, from which the balancer knows their usual length."""
        name, instances = self.service(client, size)
        self.assertEqual(set(self.caller.call(client, name, 100)), {one.name for one in instances})
        return name, instances

    def retried_faults(self, _client):
        return ("refuse",)

    def play(self, scene, *choices, at_a_time=SCENES_AT_A_TIME):
        """Plays the scene for each combination of the choices."""
        with ThreadPoolExecutor(at_a_time) as pool:
            plays = {arguments: pool.submit(scene, *arguments) for arguments in product(*choices)}
        for arguments, played in plays.items():
            with self.subTest(arguments):
                played.result()

    def stays_within_bounds(self, client, size, fault):
        name, (bad, *_) = self.working_service(client, size)
        bad.set_fault(fault)
        failed = failures(self.caller.call(client, name, CALLS))
        print(f"{type(self).__name__}, {client}, {size} instances, {fault}: {len(failed)} calls failed, "
              f"{bad.calls} reached it\n", end="", flush=True)  # one write, since other scenes print too
        self.assertEqual(self.node.get(f"/v1/services/{name}/instances/{bad.name}").json()["status"], "UP")
        self.assertLessEqual(max(len(failed), bad.calls), BOUNDS[fault][size], (failed[-3:], self.caller.errors()))
        if fault == "slow" or fault in self.retried_faults(client):
            self.assertEqual(failed, [])
        else:
            self.assertTrue(failed, "the fault had no effect")

    def eject(self, client, name, bad, fault, *header):
        bad.set_fault(fault)

        def call():
            self.caller.call(client, name, 100, *header)
            assert re.search(rf"Ejected \S+ of {name} at 127.0.0.1:{bad.port} for", self.caller.log())
        eventually(60, call, "the ejection")

    def recovers(self, client, size):
        name, (bad, *_) = self.working_service(client, size)
        self.eject(client, name, bad, "hang")
        bad.set_fault("none")

        def call():
            self.assertGreaterEqual(self.caller.call(client, name, 100).count(bad.name), 80 / size)
        eventually(60, call, "its share", pause=0.5)

    def leaves_none_out(self, client, size):
        name, instances = self.working_service(client, size)
        for count in (100, 300):  # during the first calls, some instances are ejected before all have failed
            for one in instances:
                one.set_fault("500")
            self.assertEqual(len(failures(self.caller.call(client, name, count))), count)
        self.assertGreaterEqual(min(one.calls for one in instances), count / size / 3)


class EachClient:
    """The tests for each client, with and without retries."""

    def test_a_bad_instance_spoils_few_calls(self):
        self.play(self.stays_within_bounds, self.clients, SIZES, BOUNDS)

    def test_a_recovered_instance_gets_its_share_again(self):
        self.play(self.recovers, self.clients, SIZES)

    def test_if_all_fail_none_is_left_out(self):
        self.play(self.leaves_none_out, self.clients, SIZES)

    def test_a_key_goes_where_the_libraries_send_it(self):
        cases = json.loads((ROOT / "client/testdata/consistent_hash.json").read_text(encoding="utf-8"))["cases"]
        (case,) = (one for one in cases if one.get("name") == "equal weights")
        self.register("hashed", **{name: {} for name in case["instances"]})
        owners = [case["keys"][f"user-{number}"] for number in range(len(case["keys"]))]
        for client in self.clients:
            self.reach(client, "hashed")
            self.assertEqual(self.caller.call(client, "hashed", len(owners), "X-User", "user-N"), owners, client)

    def test_hints_select_instances_and_a_bad_one_among_them_is_avoided(self):
        bad, *_ = self.register("hinted", a={"hint": "x"}, b={"hint": "x"}, c={"hint": "y"}, d={})
        for client in self.clients:
            self.reach(client, "hinted")
            for hint, names in (("x", {"a", "b"}), ("y", {"c"})):
                self.assertEqual(set(self.caller.call(client, "hinted", 30, "X-SC-LB-Hint", hint)), names, client)
        self.eject(self.clients[0], "hinted", bad, "500")
        self.assertEqual(set(self.caller.call(self.clients[0], "hinted", 30, "X-SC-LB-Hint", "x")), {"b"})

    def test_a_sticky_session_keeps_its_instance(self):
        self.register("sticky", a={}, b={}, c={})
        for client in set(self.clients) - {"Feign"}:  # it passes no cookies to any balancer
            self.reach(client, "sticky")
            for name in "ab":
                results = self.caller.call(client, "sticky", 10, "Cookie", f"sc-lb-instance-id={name}")
                self.assertEqual(set(results), {name}, client)
        self.assertIn("Calls to sticky use muster's balancer", self.caller.log())

    def test_the_applications_own_balancer_stays(self):
        bad, _ = self.register("own", a={}, b={})
        self.reach(self.clients[0], "own")
        bad.set_fault("500")
        self.caller.call(self.clients[0], "own", 200)
        self.assertGreater(bad.calls, 60)
        self.assertIn("Calls to own keep their own balancer, randomBalancer", self.caller.log())


class WithRetry(EachClient):
    def retried_faults(self, client):
        """The gateways' filters retry any 5xx, but the MVC gateway's retries no timeout."""
        of_gateways = {"MVC-gateway": ("500", "refuse"), "WebFlux-gateway": ("500", "hang", "refuse")}
        return of_gateways.get(client, ("hang", "refuse"))

    def test_no_call_fails_if_an_instance_is_unavailable(self):
        def scene(client):
            name, (bad, _) = self.working_service(client, 2)
            bad.set_fault("503")
            self.assertEqual(failures(self.caller.call(client, name, 200)), [])
            self.assertGreater(bad.calls, 0)
        self.play(scene, self.clients)


class Servlet(EachClient, Scenes):
    kind, clients = "servlet", ("RestClient", "RestTemplate", "Feign", "MVC-gateway")

    def test_posts_that_time_out_eject(self):
        name, (bad, _) = self.working_service("RestTemplate", 2)
        self.eject("RestTemplate", name, bad, "hang", "X-Post", "N")


class ServletWithRetry(WithRetry, Scenes):
    kind, clients, settings = "servlet", Servlet.clients, SPRINGS_RETRY


class Reactive(EachClient, Scenes):
    kind, clients = "reactive", ("WebClient", "WebFlux-gateway")


class ReactiveWithRetry(WithRetry, Scenes):
    kind, clients, settings = "reactive", Reactive.clients, SPRINGS_RETRY


class WithoutEureka:
    """The tests for a caller that has the balancer, but not the starter."""
    clients = ("RestTemplate",)

    def test_a_bad_instance_spoils_few_calls(self):
        self.assertEqual([jar.name for jar in (self.caller.build / "lib").glob("*eureka*")], [])
        self.play(self.stays_within_bounds, self.clients, (10,), BOUNDS)

    def test_weights_count(self):
        self.register("weighted", light={"weight": "50"}, heavy={"weight": "150"})
        self.reach("RestTemplate", "weighted")
        counts = collections.Counter(self.caller.call("RestTemplate", "weighted", 400))
        self.assertAlmostEqual(counts["light"], 100, delta=30, msg=counts)


class NacosScenes(Scenes):
    kind = "nacos"

    @classmethod
    def registry_settings(cls):
        return (f"spring.cloud.nacos.discovery.server-addr={cls.nacos_address}",)


class Nacos(WithoutEureka, NacosScenes):
    pass


class NacosWithItsBalancer(NacosScenes):
    settings = (*NO_RETRY, "spring.cloud.loadbalancer.nacos.enabled=true")

    def test_it_stays(self):
        name, (bad, _) = self.working_service("RestTemplate", 2)
        bad.set_fault("500")
        self.assertGreater(len(failures(self.caller.call("RestTemplate", name, 200))), 60)
        self.assertIn(f"Calls to {name} keep their own balancer, nacosLoadBalancer", self.caller.log())


class ConsulScenes(Scenes):
    kind = "consul"

    @classmethod
    def registry_settings(cls):
        return ("spring.cloud.consul.host=127.0.0.1", f"spring.cloud.consul.port={consul_port(cls.node)}")


class Consul(WithoutEureka, ConsulScenes):
    pass


if __name__ == "__main__":
    KINDS = {"servlet": ["Servlet", "ServletWithRetry"], "reactive": ["Reactive", "ReactiveWithRetry"],
             "nacos": ["Nacos", "NacosWithItsBalancer"], "consul": ["Consul"]}
    unittest.main(argv=[name for argument in sys.argv for name in KINDS.get(argument, [argument])])
