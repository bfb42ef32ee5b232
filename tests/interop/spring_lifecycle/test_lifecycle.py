#!/usr/bin/env python3
"""Goal: a Spring application is listed only while it is ready, and a plain SIGTERM fails no call.
Method: real applications register with each registry's client, and the tests read the list at a node. The arguments
are the kinds of application to test, or names for unittest."""
import sys
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / name) for name in ("support", "functional", "interop/spring_balancer")]

import musterd
from cluster import Cluster
from consul_calls import consul_port
from late_caller import LateCaller, call
from nacos_servers import next_port
from spring_app import App
from waiting import until

# The goal is a second. This allows for a busy machine, and is far below the 15 s of Eureka's rate limit.
CHANGE_S = 5
CALLER_LATE_S = 5.5
STOP_S = 30
CONFIG = '[consul]\nlisten = "127.0.0.1:0"\n[checks]\nallow = ["127.0.0.0/8"]\n'


class Scenes(unittest.TestCase):
    """A subclass names the kind of application, and how it finds the node."""
    kind = ""

    def setUp(self):
        self.nacos_address = f"127.0.0.1:{next_port()}"
        self.node = self.enterContext(musterd.Daemon("--nacos-listen", self.nacos_address, config=CONFIG))
        self.apps = []

    def settings(self):
        return (f"eureka.client.service-url.defaultZone=http://127.0.0.1:{self.node.port}/eureka/",)

    def start(self, *settings):
        app = App(self.kind, "spring.application.name=orders", *self.settings(), *settings)
        self.apps.append(self.enterContext(app))
        return app

    def instances(self):
        reply = self.node.get("/v1/services/orders")
        return reply.json()["instances"] if reply.status == 200 else []

    def listed(self):
        return {one["port"] for one in self.instances() if one["status"] == "UP"}

    def expect(self, *apps):
        until(CHANGE_S, self.listed, "the list", accept={app.port for app in apps}.__eq__)

    def change(self, app, order, *listed):
        """Returns the seconds from the order to the new list."""
        began = time.monotonic()
        app.order(order)
        self.expect(*listed)
        return time.monotonic() - began

    def stays_unlisted(self, seconds=1.5):
        with self.assertRaises(AssertionError, msg="it is listed"):
            until(seconds, self.listed, "an instance")

    def replace(self, *old, new, caller):
        """Stops the old applications together. The new one gets ready when all are waiting for it."""
        until(30, lambda: all(caller.served[app.port] for app in old), "calls")
        began = time.monotonic()
        for app in old:
            app.process.terminate()
        for app in old:
            app.wait_for_log("stays listed until one is UP")
        new.order("warm")
        for app in old:
            app.process.wait(STOP_S)
        print(f"{self.kind}: replaced in {time.monotonic() - began:.1f} s", file=sys.stderr)
        until(30, lambda: caller.served[new.port], "calls to the new instance")
        self.assertEqual(caller.failures, [])
        self.assertEqual([one["port"] for one in self.instances()], [new.port])


class EveryClient:
    set_aside = "OUT_OF_SERVICE"

    def test_the_list_follows_readiness_and_a_laptop_does_not_wait(self):
        app = self.start("spring.application.version=2.0")
        self.assertRegex(app.log(), "muster has on: .*calls only while ready.*drain at shutdown")
        self.stays_unlisted()
        times = [self.change(app, "warm", app)]
        self.assertEqual(self.instances()[0]["metadata"]["version"], "2.0")
        for _ in range(5):
            times += self.change(app, "refuse"), self.change(app, "accept", app)
        print(f"{self.kind}: the slowest of {len(times)} changes took {max(times):.2f} s", file=sys.stderr)

        self.change(app, f"status {self.set_aside}")
        app.order("refuse")
        self.stays_unlisted()
        app.order("accept")
        self.stays_unlisted()
        app.order("status UP")
        until(30, self.listed, "the instance")  # Consul's check may have seen the refusal, and runs every 10 s

        self.assertEqual(call(app.port, host="localhost"), 200)
        app.process.terminate()
        app.wait_for_log("stops without a drain")
        app.process.wait(9)  # Nacos's client would pause for 10 s
        self.assertEqual(self.instances(), [])

    def test_no_call_fails_when_all_instances_stop_before_their_successor_is_ready(self):
        first, second, new = self.start(), self.start(), self.start()
        self.change(first, "warm", first)
        self.change(second, "warm", first, second)
        with LateCaller(self.listed, CALLER_LATE_S) as caller:
            self.replace(first, second, new=new, caller=caller)


class Servlet(EveryClient, Scenes):
    """Eureka's client without Actuator."""
    kind = "servlet"

    def test_an_endless_runner_delays_the_calls_only_until_the_timeout(self):
        app = self.start("muster.readiness.timeout=2s")
        app.wait_for_log("has not reported ready within 2 s")
        self.expect(app)

    def test_readiness_does_not_overrule_the_initial_status(self):
        app = self.start("eureka.instance.initial-status=STARTING")
        app.order("warm")
        until(CHANGE_S, self.instances, "the registration")
        self.stays_unlisted()

    def test_a_new_client_after_a_refresh_keeps_the_readiness_and_the_version(self):
        app = self.start("spring.application.version=2.0")
        self.change(app, "warm", app)
        self.change(app, "refuse")
        app.order("refresh eureka.instance.metadata-map.colour red")
        until(CHANGE_S, lambda: [one for one in self.instances() if one["metadata"].get("colour")], "the new client")
        self.assertEqual(self.instances()[0]["metadata"]["version"], "2.0")
        self.stays_unlisted()
        self.change(app, "accept", app)


class Reactive(EveryClient, Scenes):
    """Eureka's client with Actuator on a port of its own, and with a health that includes the readiness."""
    kind = "reactive"

    def settings(self):
        return (*super().settings(), "eureka.client.healthcheck.enabled=true", "management.server.port=0")


class HangingNode(Scenes):
    kind = "servlet"

    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        self.cluster.wait_linked()
        self.node, self.apps = self.cluster.nodes[0], []

    def settings(self):
        return ()

    def test_no_call_fails_while_the_instances_own_node_hangs(self):
        own, other = (f"http://{node.address}/eureka/" for node in self.cluster.nodes[1:])
        old = self.start("eureka.client.availability-zones.us-east-1=near,far", f"eureka.client.service-url.near={own}",
                         f"eureka.client.service-url.far={other}")
        new = self.start(f"eureka.client.service-url.defaultZone={other}")
        self.change(old, "warm", old)
        (id_,) = (one["id"] for one in self.instances() if one["port"] == old.port)
        written = self.node.get(f"/v1/services/orders/instances/{id_}").json()["version"]
        self.assertIn(self.cluster.nodes[1].peers()["node"], written)
        with LateCaller(self.listed, CALLER_LATE_S) as caller, self.cluster.nodes[1].frozen():
            self.replace(old, new=new, caller=caller)


class Nacos(EveryClient, Scenes):
    kind, set_aside = "nacos", "DOWN"

    def settings(self):
        return (f"spring.cloud.nacos.discovery.server-addr={self.nacos_address}",)


class Consul(EveryClient, Scenes):
    kind = "consul"

    def settings(self):
        return ("spring.cloud.consul.host=127.0.0.1", f"spring.cloud.consul.port={consul_port(self.node)}",
                f"spring.cloud.consul.discovery.instance-id=orders-{len(self.apps)}x")


if __name__ == "__main__":
    KINDS = {"servlet": ["Servlet", "HangingNode"], "reactive": ["Reactive"], "nacos": ["Nacos"], "consul": ["Consul"]}
    unittest.main(argv=[name for argument in sys.argv for name in KINDS.get(argument, [argument])])
