#!/usr/bin/env python3
"""Goal: Spring's callers follow a split, also if they prefer a zone, and the starter's reports show a bad release.
Method: as in test_balancer.py. The arguments are the kinds of caller to test, or names for unittest."""
import sys
import unittest

import test_balancer
from test_balancer import NO_RETRY, Scenes, failures
from waiting import until

NEW, OLD = "2.0", "1.0"


class Shares:
    """The tests for each registry's client."""
    clients, settings = ("RestTemplate",), (*NO_RETRY, "spring.cloud.loadbalancer.zone=here")

    def release(self, new, old):
        """A service that the caller has reached, and its instances. The caller's zone has only the first new one."""
        name = self.unused_names.pop()
        instances = self.register(
            name, **{f"new{number}": {"version": NEW, "zone": "there" if number else "here"} for number in range(new)},
            **{f"old{number}": {"version": OLD, "zone": "there"} for number in range(old)})
        self.reach("RestTemplate", name)
        return name, instances

    def put_split(self, name, share, **options):
        reply = self.node.put(f"/v1/services/{name}/split", {"shares": {NEW: share}, **options})
        self.assertEqual(reply.status, 200, reply.raw)

    def split(self, name, share, **options):
        """Returns once the calls show the share."""
        self.put_split(name, share, **options)
        until(10, lambda: self.percent_new(name, 40), "the share", accept=lambda percent: abs(percent - share) <= 5)

    def percent_new(self, name, count):
        results = self.caller.call("RestTemplate", name, count)
        self.assertEqual(failures(results), [])
        return 100 * sum(result.startswith("new") for result in results) / count

    def test_a_version_gets_its_share_however_many_instances_it_has(self):
        def scene(sizes):
            name, _ = self.release(*sizes)
            # From one share to the next, only the metadata changes. Spring's cache would hide that for 35 s.
            self.split(name, 50)
            self.split(name, 5)
            percent = self.percent_new(name, 600)
            print(f"{self.kind}, {sizes[0]} new beside {sizes[1]}: {percent:.2f} %\n", end="", flush=True)
            self.assertAlmostEqual(percent, 5, delta=1)
        self.play(scene, ((1, 9), (9, 1)))


class Starter(Shares, Scenes):
    kind = "servlet"

    def calls_until(self, seconds, name, look, what):
        """Makes calls until `look` returns true."""
        def call():
            self.caller.call("RestTemplate", name, 100)
            return look()
        took = until(seconds, call, what)
        print(f"{what} after {took:.1f} s", flush=True)
        self.assertLessEqual(took, seconds)

    def test_the_nodes_learn_of_an_avoided_instance_by_its_service(self):
        """Calls use a VIP address that is not the service's name. A split does not end the ejection."""
        vip = self.unused_names.pop()
        bad, *_ = self.register("shop", {"vip_address": vip}, a={"version": NEW}, b={"version": NEW}, c={})
        self.reach("RestTemplate", vip)

        def avoided():
            return [one["id"] for one in self.node.get("/v1/alerts").json()["avoided"] if one["service"] == "shop"]
        bad.set_fault("500")
        self.calls_until(10, vip, lambda: avoided() == [bad.name], "the alert")
        bad.set_fault("500")
        self.put_split("shop", 99)
        until(5, lambda: self.caller.call("RestTemplate", vip, 20).count("b"), "the share", accept=lambda n: n > 17)
        self.assertEqual(bad.calls, 0)

    def test_the_guard_takes_back_a_version_that_fails(self):
        name, (bad, *_) = self.release(1, 9)
        self.split(name, 5, guard=True)
        bad.set_fault("500")

        def verdict():
            return self.node.get(f"/v1/services/{name}/split").json()["versions"][0]["verdict"]
        self.calls_until(60, name, lambda: verdict() == "taken_back", "the verdict")
        self.assertEqual(self.node.get(f"/v1/services/{name}/instances/{bad.name}").json()["status"], "OUT_OF_SERVICE")


class Nacos(Shares, test_balancer.NacosScenes):
    pass


class Consul(Shares, test_balancer.ConsulScenes):
    pass


if __name__ == "__main__":
    KINDS = {"servlet": ["Starter"], "reactive": [], "nacos": ["Nacos"], "consul": ["Consul"]}
    unittest.main(argv=[name for argument in sys.argv for name in KINDS.get(argument, [argument])])
