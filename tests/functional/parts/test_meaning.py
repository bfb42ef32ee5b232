#!/usr/bin/env python3
"""Goal: an instance means the same to the callers of every API, whichever API has registered it.
Method: a matrix. Each case registers through each API, and reads through each API, DNS and `http_sd`."""
import itertools
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import eureka
import musterd
from dig import dig
from every_api import CONFIG, OPTIONS, EveryApi, Instance

A, B, C = "127.1.0.1", "127.1.0.2", "127.1.0.3"
# Users write aliases into their settings, so these must never change.
ALIASES = {"providers:shop.stock:1.0:": "providers-shop-stock-1-0-7dcefc53ea", "订单": "service-421b0b8202"}
SCOPED, SCOPED_ALIAS = "prod@@default_group@@orders", "prod-default-group-orders-9c2bc4bcb6"


class Matrix(unittest.TestCase):
    numbers = itertools.count()
    apis: EveryApi

    @classmethod
    def setUpClass(cls) -> None:
        cls.apis = EveryApi(cls.enterClassContext(musterd.Daemon(*OPTIONS, config=CONFIG)))

    def through_each_api(self, *instances: Instance) -> Iterator[tuple[str, str]]:
        """Yields each API, and a new service with these instances."""
        for api, register in self.apis.writers.items():
            service = f"of-{api}-{next(self.numbers)}"
            for instance in instances:
                register(service, instance)
            yield api, service

    def expect(self, service: str, field: str, wanted: dict, **exceptions: dict | None) -> None:
        """`wanted` has the field of each instance that a caller would use, by host. None exempts a reader."""
        for reader, read in self.apis.readers.items():
            if (here := exceptions.get(reader, wanted)) is not None:
                with self.subTest(service=service, reader=reader, field=field):
                    self.assertEqual({one.host: getattr(one, field) for one in read(service) if one.up}, here)

    def expect_ratio(self, service: str, ratio: float, readers: tuple = ("native", "nacos", "consul", "dns")) -> None:
        for reader in readers:
            with self.subTest(service=service, reader=reader):
                weights = {one.host: one.weight for one in self.apis.readers[reader](service)}
                self.assertAlmostEqual(weights[A] / weights[B] / ratio, 1, delta=0.01)

    def test_status(self) -> None:
        for _, service in self.through_each_api(Instance(A), Instance(B, up=False)):
            self.expect(service, "port", {A: 80})

    def test_drain(self) -> None:
        for _, service in self.through_each_api(Instance(A), Instance(B)):
            self.apis.node.put(self.apis.path(service, B) + "/drain", {})
            self.expect(service, "port", {A: 80})
            self.apis.node.delete(self.apis.path(service, B) + "/drain")
            self.expect(service, "port", {A: 80, B: 80})

    def test_weights_keep_their_ratio(self) -> None:
        for _, service in self.through_each_api(Instance(A, weight=3), Instance(B)):
            self.expect_ratio(service, 3)
            self.apis.set_weight(service, B, 5)
            self.expect_ratio(service, 60)

    def test_weights_beyond_the_scale_of_the_metadata_and_fractions(self) -> None:
        for api, heavy, light in ("consul", 1000, 100), ("nacos", 10000, 200), ("nacos", 1, 0.1), ("native", 1, 0.01):
            service = f"of-{api}-{next(self.numbers)}"
            self.apis.writers[api](service, Instance(A, weight=heavy))
            self.apis.writers[api](service, Instance(B, weight=light))
            self.expect_ratio(service, heavy / light, ("nacos", "consul", "dns"))

    def test_weight_0_gets_calls_only_if_no_other_instance_can(self) -> None:
        for _, service in self.through_each_api(Instance(A), Instance(B, weight=0), Instance(C)):
            self.apis.set_weight(service, C, 0)
            every = {A: 80, B: 80, C: 80}
            # Native and Nacos clients obey the weight themselves, and Prometheus should go on scraping.
            self.expect(service, "port", {A: 80}, native=every, nacos=every, http_sd=every)
            self.expect(service, "weight", {A: 1, B: 0, C: 0}, eureka=None, consul=None, dns=None)
            for path in "health/state/critical", "agent/checks":  # scripts deregister what these show as critical
                self.assertNotIn("muster-weight", self.apis.consul.get(path).text)
            self.apis.node.put(self.apis.path(service, A) + "/drain", {})
            self.expect(service, "port", {B: 80, C: 80})

    def test_a_warning_has_its_own_weight_and_does_not_displace_weight_0(self) -> None:
        for host, status in (A, "passing"), (B, "warning"):
            self.apis.consul.register("warns", ID=f"warns{host}", Address=host, Port=80,
                                      Weights={"Passing": 10, "Warning": 2}, Check={"TTL": "1h", "Status": status})
        self.expect_ratio("warns", 5, ("nacos", "dns"))
        self.apis.set_weight("warns", A, 0)
        self.assertEqual(self.apis.consul.addresses("warns"), [A])

    def test_tls(self) -> None:
        for _, service in self.through_each_api(Instance(A, port=8443, tls=True), Instance(B)):
            self.expect(service, "port", {A: 8443, B: 80})
            self.expect(service, "tls", {A: True, B: False}, dns=None)

    def test_springs_other_marks_of_tls(self) -> None:
        port = {"$": 8443, "@enabled": "true"}
        eureka.register(self.apis.node, "MARKED", "a", hostName=A, ipAddr=A, port=port, securePort=port)
        self.apis.consul.register("marked", ID="b", Address=B, Port=8443, Tags=["secure=true"])
        self.expect("marked", "port", {A: 8443, B: 8443})
        self.expect("marked", "tls", {A: True, B: True}, dns=None)

    def test_a_host_name_with_tls_reaches_the_caller(self) -> None:
        for api, service in self.through_each_api(Instance("localhost", tls=True)):
            host = "127.0.0.1" if api == "native" else "localhost"  # only that API has the node look it up
            self.expect(service, "port", {"localhost": 80}, dns={host: 80})
            answers = dig(self.apis.dns, f"{service}.service.consul").answers
            self.assertEqual([one.rstrip(".") for one in answers], [host])

    def test_zone(self) -> None:
        for _, service in self.through_each_api(Instance(A, zone="east"), Instance(B)):
            self.expect(service, "zone", {A: "east", B: ""}, dns=None)
        amazon = {"@class": "com.netflix.appinfo.AmazonInfo", "name": "Amazon",
                  "metadata": {"availability-zone": "east", "instance-id": "i-1"}}
        eureka.register(self.apis.node, "CLOUD", "i-1", hostName=A, ipAddr=A, dataCenterInfo=amazon)
        self.expect("cloud", "zone", {A: "east"}, dns=None, eureka=None)

    def test_odd_names(self) -> None:
        for (api, register), (name, alias) in itertools.product(self.apis.writers.items(), ALIASES.items()):
            register(name, Instance(A))
            self.expect(name, "port", {A: 80}, dns=None)
            self.expect(alias, "port", {A: 80}, native=None, eureka=None, nacos=None, http_sd=None)
            listed = self.apis.consul.get("catalog/services").json()
            self.assertEqual({name, alias} & set(listed), {name if api == "consul" else alias})
            self.assertLess(self.apis.node.delete(self.apis.path(name, A)).status, 300)

    def test_a_setting_restores_the_list_of_odd_names(self) -> None:
        config = CONFIG + "[consul]\nalias_odd_names = false\n"
        old = EveryApi(self.enterContext(musterd.Daemon(*OPTIONS, config=config)))
        for apis, listed in (self.apis, SCOPED_ALIAS), (old, SCOPED):
            apis.nacos("POST", "instance", serviceName="orders", namespaceId="prod", ip=A, port=80)
            self.assertEqual({SCOPED, SCOPED_ALIAS} & set(apis.consul.get("catalog/services").json()), {listed})
            for name in SCOPED, SCOPED_ALIAS:
                (entry,) = apis.consul.get(f"catalog/service/{name}").json()
                self.assertEqual(entry["ServiceName"], name)


if __name__ == "__main__":
    musterd.main()
