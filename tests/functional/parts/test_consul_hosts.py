#!/usr/bin/env python3
"""Goal: hosts that share Consul's API find each other, and never remove each other's instances.
Method: real nodes; the addresses of loopback stand for hosts."""
import functools
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from check_targets import Target
from consul_calls import Consul, consul_port
from test_consul import CONFIG, PASSING, soon
from test_consul_lists import filtered


def config_with(line: str) -> str:
    return CONFIG.replace("[consul]\n", f"[consul]\n{line}\n")


class HostsTest(musterd.DaemonTest):
    def host(self, number: int) -> Consul:
        return Consul(consul_port(self.daemon), f"127.0.0.{number}")


class OwnAgents(HostsTest):
    config = config_with('advertise_address = "127.0.0.99"')

    def test_only_a_filter_that_requires_a_name_looks_beyond_the_host(self) -> None:
        for number in 2, 3:
            self.host(number).register("orders", Port=1)
        for text, count in [("Service == orders", 2), ("Port == 1 and (Service == orders)", 2), ("", 0),
                            ("Service == orders or Port == 1", 0), ("Service != x", 0), ("not Service == x", 0),
                            ("Service == orders or Service == x", 0), ("orders in Service", 0), ("ID == orders", 0)]:
            self.assertEqual(len(filtered(self.host(4), "agent/services", text).json()), count, text)
        self.daemon.wait_for_log(r"agent/services.*consul\.shared_agent")

    def test_a_host_that_deregisters_its_own_id_before_it_registers_removes_no_neighbour(self) -> None:
        self.host(21).register("shop", ID="shop-api", Check=PASSING)
        for path in "service/deregister/shop-api", "check/deregister/service:shop-api":
            self.assertIn("shop-api@127.0.0.21", self.host(22).put("agent/" + path, status=404).text)
        self.assertEqual(self.host(22).addresses("shop"), ["127.0.0.21"])
        self.host(22).put("agent/service/maintenance/shop-api?enable=true")
        self.host(22).put("agent/service/deregister/shop-api", status=404)
        self.host(22).put("agent/service/deregister/shop-api@127.0.0.21")
        self.assertEqual(self.host(22).addresses("shop", ""), [])

    def test_another_host_removes_an_instance_that_has_failed_but_none_that_starts(self) -> None:
        self.host(23).register("cart", ID="cart-api", Check={"TTL": "1h"})
        self.host(24).put("agent/service/deregister/cart-api", status=404)
        for result in "pass", "fail":
            self.host(23).put(f"agent/check/{result}/service:cart-api")
        self.host(24).put("agent/service/deregister/cart-api")
        self.host(25).register("base", ID="base-1", Address="127.0.0.26")
        self.host(24).put("agent/service/deregister/base-1")
        self.assertEqual([self.host(24).addresses(name, "") for name in ("cart", "base")], [[], []])

    def test_springs_default_request_gets_no_critical_instance_while_another_works(self) -> None:
        spring = Consul(consul_port(self.daemon), headers={"User-Agent": "Apache-HttpClient/4.5.14 (Java/25)"})
        both = ["127.0.0.27", "127.0.0.28"]
        for number in 27, 28:
            self.host(number).register("stock", Check=PASSING)
        self.host(27).put("agent/check/fail/service:stock")
        self.host(28).put("agent/check/warn/service:stock")
        self.assertEqual(spring.addresses("stock", "passing=false"), both[1:])
        self.assertEqual(spring.addresses("stock", ""), both)
        self.assertEqual(self.host(4).addresses("stock", "passing=false"), both)
        self.host(28).put("agent/check/fail/service:stock")
        self.assertEqual(spring.addresses("stock", "passing=false"), both)

    def test_a_new_address_replaces_a_dead_one_and_keeps_its_checks_and_maintenance(self) -> None:
        host, port = self.host(5), cluster.free_port()
        host.register("moves", ID="m", Address="127.0.0.50", Port=port, Check=PASSING)
        host.put("agent/service/maintenance/m?enable=true")
        host.register("moves", ID="m", Address="127.0.0.51", Port=port)
        self.assertEqual(host.addresses("moves", ""), ["127.0.0.51"])
        self.assertEqual(host.states("moves"), {"service:m": "passing", "_service_maintenance:m": "critical"})
        host.put("agent/service/deregister/m")
        self.assertEqual(host.addresses("moves", ""), [])

    def test_the_port_of_a_check_shows_whether_the_old_address_answers(self) -> None:
        host, closed, addresses = self.host(12), cluster.free_port(), ["127.0.0.52", "127.0.0.53"]
        for address in addresses:
            page = self.enterContext(Target(address=address))
            host.register("udp", ID="u", Address=address, Port=closed, Check={"TCP": f":{page.port}", "Interval": "1h"})
            host.register("portless", ID="p", Address=address, Check={"TCP": f":{closed}", "Interval": "1h"})
        self.assertEqual(host.addresses("udp", ""), addresses)
        self.assertEqual(host.addresses("portless", ""), addresses[1:])

    def test_ten_hosts_behind_one_nat_coexist(self) -> None:
        nat, port = self.host(6), cluster.free_port()
        for number in range(60, 70):
            target = self.enterContext(Target(address=f"127.0.0.{number}"))
            nat.register("answers", ID="same", Address=target.address, Port=target.port)
            nat.register("spring", ID=f"spring-{port}", Address=target.address, Port=port)
            nat.register("plain", Address=target.address, Port=port)
            nat.register("not-allowed", ID="n", Address=f"127.0.1.{number}", Port=port)
            self.host(number).register("other-callers", ID="o", Port=port)
        for name in "answers", "spring", "plain", "not-allowed", "other-callers":
            self.assertEqual(len(nat.addresses(name)), 10, name)

    def test_a_service_beside_the_node_gets_its_address_unless_it_names_loopback(self) -> None:
        local, target = self.host(1), self.enterContext(Target())
        local.register("beside", Check={"TCP": f"localhost:{target.port}", "Interval": "1s"})
        local.register("explicit", Address="127.0.0.1")
        soon(lambda: local.addresses("beside") + local.addresses("explicit"), ["127.0.0.99", "127.0.0.1"])
        self.assertCountEqual(self.host(99).get("agent/services").json(), ["beside", "explicit"])

    def test_the_maintenance_of_a_host_outlasts_restarts_and_leaves_that_of_a_service(self) -> None:
        host = self.host(7)
        self.host(8).register("kept", ID="elsewhere")
        host.register("kept", ID="k1")
        host.put("agent/maintenance?enable=true&reason=disk")
        host.put("agent/service/deregister/k1")
        for name in "k2", "k3":
            host.register("kept", ID=name)
        for path in "k2?enable=true", "k2?enable=false", "k3?enable=true":
            host.put("agent/service/maintenance/" + path)
        self.assertEqual(host.addresses("kept"), ["127.0.0.8"])
        self.assertEqual(host.get("agent/checks").json()["_node_maintenance"]["Notes"], "disk")
        host.put("agent/maintenance?enable=false")
        host.register("kept", ID="k1")
        self.assertEqual(host.states("kept"), {"_service_maintenance:k3": "critical"})

    def test_an_only_instance_stays_out_until_both_kinds_of_maintenance_have_ended(self) -> None:
        host, kinds = self.host(14), ["agent/maintenance", "agent/service/maintenance/twice"]
        host.register("twice")
        for begun in kinds, kinds[::-1]:
            for ended in kinds, kinds[::-1]:
                for kind in begun:
                    host.put(kind + "?enable=true")
                for kind in ended:
                    self.assertEqual(host.addresses("twice"), [])
                    host.put(kind + "?enable=false")
                self.assertEqual(host.addresses("twice"), ["127.0.0.14"])

    def test_one_host_cannot_drain_all_behind_an_untrusted_proxy(self) -> None:
        proxy = Consul(consul_port(self.daemon), "127.0.0.13", headers={"X-Forwarded-For": "127.0.0.54"})
        proxy.register("proxied", Address="127.0.0.55")
        self.assertIn("trusted_proxies", proxy.put("agent/maintenance?enable=true", status=400).text)
        self.assertEqual(proxy.addresses("proxied"), ["127.0.0.55"])

    def test_the_health_of_an_own_service_is_the_status_of_the_response(self) -> None:
        host = self.host(9)
        host.register("well", Check=PASSING)
        for verb, status in ("fail", 503), ("warn", 429), ("pass", 200):
            host.put(f"agent/check/{verb}/service:well")
            for by in "id", "name":
                self.assertEqual(host.get(f"agent/health/service/{by}/well").status, status)
                self.assertEqual(self.host(10).get(f"agent/health/service/{by}/well").status, 404)
        self.assertEqual(host.get("agent/health/service/id/well?format=text").text, "passing")
        self.assertIn("127.0.0.9", [one["Addr"] for one in host.get("agent/members").json()])

    def test_an_external_service_belongs_to_its_node(self) -> None:
        host = self.host(11)
        for address in "192.0.2.1", "db.invalid":
            entry = {"Node": "rds", "Address": address, "Service": {"Service": "db", "Port": 5432}}
            self.assertIs(host.put("catalog/register", entry).json(), True)
            self.assertEqual(host.addresses("db"), [address])
        self.assertEqual(list(host.get("catalog/node/rds").json()["Services"]), ["db"])
        self.assertEqual(host.get("agent/services").json(), {})
        for status, count in ("critical", 0), ("passing", 1):
            host.put("catalog/register", {**entry, "Check": {"Name": "c", "Status": status}})
            self.assertEqual(len(host.addresses("db")), count)
        host.put("catalog/deregister", {"Node": "rds", "ServiceIT": "x"}, 400)
        for name, count in ("other", 1), ("db", 0):
            host.put("catalog/deregister", {"Node": "rds", "ServiceID": name})
            self.assertEqual(len(host.addresses("db")), count)


class SharedAgent(HostsTest):
    config = config_with("shared_agent = true")

    def test_each_host_sees_and_deregisters_all(self) -> None:
        self.host(2).register("orders", Check=PASSING)
        other = self.host(3)
        single = other.get("agent/service/orders").json()
        del single["ContentHash"]
        self.assertEqual(other.get("agent/services").json(), {"orders": single})
        self.assertEqual(list(other.get("agent/checks").json()), ["service:orders"])
        other.put("agent/service/deregister/orders")
        self.assertEqual(other.addresses("orders"), [])


class MovedNode(unittest.TestCase):
    def test_a_service_beside_it_goes_on_reporting_and_follows_it(self) -> None:
        stored = self.enterContext(tempfile.TemporaryDirectory())
        for address, status in ("127.0.0.2", 404), ("127.0.0.3", 200):
            with musterd.Daemon(data_dir=stored, config=config_with(f'advertise_address = "{address}"')) as node:
                local = Consul(consul_port(node))
                local.put("agent/check/pass/service:beside", status=status)
                local.register("beside", Check=PASSING)
                self.assertEqual(local.addresses("beside", ""), [address])
                instance, = node.get("/v1/services/beside").json()["instances"]
                self.assertEqual(instance["metadata"]["consul-agent"], "127.0.0.1")


class TwoNodes(unittest.TestCase):
    def test_callers_over_loopback_are_different_hosts(self) -> None:
        addresses, ports = ["127.0.0.2", "127.0.0.3"], [cluster.free_port(), cluster.free_port()]
        nodes = cluster.Cluster(2)
        nodes.nodes = [cluster.Node(port, peers=[f"127.0.0.1:{one}" for one in ports],
                                    config=config_with(f'advertise_address = "{address}"'))
                       for address, port in zip(addresses, ports)]
        first, second = (Consul(consul_port(node)) for node in self.enterContext(nodes))
        for host in first, second:
            host.register("exporter", ID="e", Port=cluster.free_port())
        soon(lambda: first.addresses("exporter"), addresses)
        first.put("agent/service/deregister/e")
        self.assertEqual(first.get("agent/services").json(), {})
        soon(lambda: second.addresses("exporter"), addresses[1:])

        for host, other, count in (first, second, 1), (second, first, 2), (second, first, 2):
            host.register("cache", Address="127.0.0.1", Check=PASSING)
            soon(functools.partial(other.addresses, "cache"), ["127.0.0.1"] * count)
        for host in first, second:
            host.put("agent/check/pass/service:cache")
            host.put("agent/service/deregister/cache")
        soon(lambda: first.addresses("cache", ""), [])


if __name__ == "__main__":
    musterd.main()
