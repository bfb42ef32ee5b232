#!/usr/bin/env python3
"""Goal: every node warns of a registration that a setting has refused, in any API, until it succeeds.
Method: real nodes with low limits. tests/unit/app/registry/refused_registrations_test.cpp has the times and floods."""
import gzip
import json
import secrets
import signal
import sys
import tempfile
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / folder) for folder in ("functional", "support")]

import cluster
import eureka
import musterd
from consul_calls import Consul, consul_port
from credentials import Credentials
from http_exchange import Connection
from muster_command import CommandTest, path, register, url
from nacos_grpc import NacosConnection

PORTS = 'consul.listen = "127.0.0.1:0"\nnacos.listen = "127.0.0.1:0"\ncrash_detection.enabled = false\n'
CHECK = {"TCP": "127.0.0.2:1", "Interval": "1h"}
ALERT = "MusterRegistrationRefused"
Metadata = dict[str, str]


def refused(node: musterd.Daemon) -> set[tuple[str | None, str]]:
    return {(one["service"], one["setting"]) for one in node.get("/v1/alerts").json()["refused_registrations"]}


def reload(node: musterd.Daemon, config: str) -> None:
    node.write_config(config)
    node.signal(signal.SIGHUP)
    node.wait_for_log("reloaded changed=")


def nacos_port(node: musterd.Daemon, kind: str) -> int:
    return int(node.wait_for_log(rf"nacos address=.*{kind}_port=(\d+)")[1])


class EveryApi(CommandTest):
    SERVICES = ("native", "eureka", "agent", "catalog", "nacos", "grpc")

    def start_node(self, config: str) -> None:
        self.node = self.enterContext(musterd.Daemon(config=PORTS + config))
        self.consul = Consul(consul_port(self.node))
        self.grpc = self.enterContext(NacosConnection(nacos_port(self.node, "grpc"))).set_up()

    def post_to_nacos(self, form: dict[str, object]) -> None:
        with Connection(nacos_port(self.node, "http")) as connection:
            connection.exchange("POST", "/nacos/v1/ns/instance", {}, urlencode({"ip": "127.0.0.2", "port": 1, **form}))

    def register_in_each_api(self, metadata: Metadata, suffix: str = "") -> None:
        self.node.put(path("native" + suffix, "i"), {"metadata": metadata})
        self.node.post(f"/eureka/apps/EUREKA{suffix}",
                       eureka.an_instance("EUREKA" + suffix, "i", ipAddr="127.0.0.2", metadata=metadata))
        self.consul.send("PUT", "agent/service/register", {"Name": "agent" + suffix, "Meta": metadata})()
        service = {"Service": "catalog" + suffix, "Meta": metadata}
        self.consul.send("PUT", "catalog/register", {"Node": "n", "Address": "127.0.0.2", "Service": service})()
        self.post_to_nacos({"serviceName": "nacos" + suffix, "metadata": json.dumps(metadata)})
        host = {"ip": "127.0.0.2", "port": 1, "metadata": metadata}
        self.grpc.call("InstanceRequest",
                       {"serviceName": "grpc" + suffix, "type": "registerInstance", "instance": host})

    def test_each_limit_warns_until_the_registration_succeeds(self) -> None:
        metadata = {f"{number}".ljust(40, "k"): "v" * 100 for number in range(12)}
        for setting, value in {"limits.instances": 1, "limits.services": 1, "memory.limit_bytes": 1 << 20,
                               "instance.metadata_entries": 11, "instance.metadata_key_bytes": 39,
                               "instance.metadata_value_bytes": 99, "instance.service_name_bytes": 4,
                               "instance.metadata_bytes": "1000\ninstance.metadata_value_bytes = 1000"}.items():
            with self.subTest(setting):
                self.start_node(f"{setting} = {value}\n")
                if setting.startswith("limits."):
                    register(self.node, "a", "a")
                self.register_in_each_api(metadata, "-1")
                self.assertEqual(refused(self.node), {(service + "-1", setting) for service in self.SERVICES})
                reload(self.node, PORTS)
                self.assertEqual(len(refused(self.node)), len(self.SERVICES))
                self.register_in_each_api(metadata, "-1")
                self.assertEqual(refused(self.node), set())
            self.doCleanups()

    def test_a_request_that_is_too_large_warns_only_if_it_registers(self) -> None:
        large = {"metadata": {"a": "a" * 2000}}
        self.start_node("http = {body_bytes = 1024, inflated_body_bytes = 1024, headers = 20, body_depth = 4}\n")
        self.assertEqual(self.node.patch(path("patched", "i") + "/metadata", large).status, 413)
        self.assertEqual(self.node.put(path("tried", "i") + "?dry_run=true", large).status, 413)
        self.assertEqual(refused(self.node), set())
        self.node.put(path("plain", "i"), large)
        self.node.post("/eureka/apps/JAVA", large)
        zipped = gzip.compress(json.dumps(large).encode())
        self.node.request("PUT", path("zipped", "i"), {"Content-Encoding": "gzip"}, zipped)
        self.node.request("PUT", path("headers", "i"), {f"H{number}": "" for number in range(30)}, {})
        self.node.put(path("deep", "i"), {"metadata": {"a": [[[[[]]]]]}})
        self.consul.register("unread", 413, Meta=large["metadata"])
        self.node.request("POST", "/eureka/apps/XML", {"Content-Type": "application/xml"}, b"<a>" * 9)
        self.assertEqual(refused(self.node), {
            ("xml", "http.body_depth"), ("plain", "http.body_bytes"), ("java", "http.body_bytes"),
            (None, "http.body_bytes"), ("zipped", "http.inflated_body_bytes"), ("headers", "http.headers"),
            ("deep", "http.body_depth")})

    def test_the_other_settings_warn(self) -> None:
        self.start_node("limits.checked_instances = 0\nnacos.connection_instances = 1\n")
        self.consul.register("address", 400, Address="127.0.0.2", Check=CHECK)
        self.consul.register("name", 400, Address="localhost", Check=CHECK)
        self.consul.register("ttl", 503, Check={"TTL": "1h"})
        self.consul.put("catalog/register", {"Datacenter": "dc2", "Node": "n", "Service": {"Service": "far"}}, 400)
        self.node.request("PUT", path("proxied", "i"), {"X-Forwarded-For": "127.0.0.2"}, {})
        self.post_to_nacos({"serviceName": "persistent", "ephemeral": "false"})
        for kind, name in (("PersistentInstance", "stored"), ("Instance", "first"), ("Instance", "second")):
            host = {"ip": "127.0.0.2", "port": 1}
            self.grpc.call(kind + "Request", {"serviceName": name, "type": "registerInstance", "instance": host})
        self.assertEqual(refused(self.node), {
            *((service, "checks.allow") for service in ("address", "name", "persistent", "stored")),
            ("ttl", "limits.checked_instances"), ("far", "consul.datacenter"),
            ("proxied", "http.trusted_proxies"), ("second", "nacos.connection_instances")})

    def test_another_datacenter_in_the_query_names_the_service(self) -> None:
        self.start_node("")
        self.consul.put("agent/service/register?dc=dc2", {"Name": "orders"}, 400)
        self.consul.put("catalog/register?dc=dc2", {"Node": "n", "Address": "a", "Service": {"Service": "far"}}, 400)
        self.consul.put("agent/service/deregister/other?dc=dc2", {"Name": "other"}, 400)
        self.assertEqual(refused(self.node), {("orders", "consul.datacenter"), ("far", "consul.datacenter")})

    def test_a_rate_limit_warns(self) -> None:
        self.start_node("rate_limits = {writes_per_second = 1, without_tokens = true}\n")
        self.assertIn(429, [self.node.put(path("hasty", str(number)), {}).status for number in range(50)])
        self.assertEqual(refused(self.node), {("hasty", "rate_limits.writes_per_second")})

    def test_a_rate_limit_is_no_warning_for_an_instance_that_is_registered(self) -> None:
        self.start_node("rate_limits = {writes_per_second = 1, without_tokens = true}\n")
        self.assertIn(429, [self.node.put(path("hasty", "i"), {}).status for _ in range(50)])
        self.assertEqual(refused(self.node), set())

    def test_a_copy_without_spare_room_is_no_warning(self) -> None:
        self.start_node("limits.instances = 40\n")
        statuses = [self.node.put(path("copied", str(number)) + "?spare=true", {}).status for number in range(40)]
        self.assertEqual(set(statuses), {201, 507})
        self.assertEqual(refused(self.node), set())

    def test_a_mistake_of_the_client_is_no_warning(self) -> None:
        self.start_node("")
        self.assertEqual(self.node.put(path("orders", "i"), {"port": "many"}).status, 400)
        self.consul.register("orders", 400, Chek={"TTL": "1h"})
        self.assertEqual(self.node.get("/v1/alerts").json()["alerts"], [])


class Operators(CommandTest):
    def test_every_node_tells_it_until_any_node_accepts_the_instance(self) -> None:
        nodes = self.enterContext(cluster.Cluster(2, config=PORTS))
        nodes.wait_linked()
        refusing, other = nodes
        Consul(consul_port(refusing), "127.0.0.2").register("orders", 400, ID="o\u202e1", Check=CHECK)
        self.nodes = url(other)
        self.soon(lambda: self.assertEqual(refused(other), {("orders", "checks.allow")}))
        for shown in (self.muster("status").stdout, self.muster("why", "orders", code=1).stderr):
            self.assertRegex(shown, rf"{refusing.address} .*from 127.0.0.2.* to checks.allow on all nodes")
            self.assertNotIn("\u202e", shown)
        self.assertRegex(self.muster("status").stdout, f'(?s)service "orders".*{ALERT}')
        self.assertIn("muster_refused_registrations 1", refusing.get("/metrics").text)
        register(other, "orders", "o2")
        self.assertRegex(self.muster("why", "orders").stdout, "Refused .*checks.allow")
        self.assertEqual(self.json("why", "orders", "o2")["refused_registrations"], [])
        reload(other, PORTS + 'checks.allow = ["127.0.0.2"]\n')
        Consul(consul_port(other), "127.0.0.2").register("orders", ID="o\u202e1", Check=CHECK)
        self.soon(lambda: self.assertEqual([refused(node) for node in nodes], [set(), set()]))
        self.assertNotIn(ALERT, self.muster("status").stdout)

    def test_a_team_sees_and_causes_only_the_warnings_of_its_own_services(self) -> None:
        credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        tokens = {team: credentials.token(team, f"read:{team}-*", f"register:{team}-*")
                  for team in ("shop", "bank", "idle")}
        config = f'instance.instance_id_bytes = 4\ncluster.secret = "{secrets.token_hex(32)}"\n'
        nodes = self.enterContext(cluster.Cluster(2, config=config, credentials=credentials))
        nodes.wait_linked()

        def ask(node: musterd.Daemon, team: str, method: str, target: str) -> Any:
            with node.connect(token=tokens.get(team)) as connection:
                return connection.exchange(method, target)

        for team, service in (("shop", "shop-web"), ("bank", "bank-web"), ("bank", "shop-forged"), ("none", "odd")):
            self.assertGreaterEqual(ask(nodes[0], team, "PUT", path(service, "too-long")).status, 400)
        wanted = {(service, "instance.instance_id_bytes") for service in ("shop-web", "bank-web")}
        self.soon(lambda: self.assertEqual([refused(node) for node in nodes], [wanted, wanted]))
        for node in nodes:
            seen = ask(node, "shop", "GET", "/v1/alerts")
            (alert,) = (one for one in seen.json()["alerts"] if one["names"] == [ALERT])
            self.assertRegex(alert["detail"], r'"shop-web".*\(token shop\).*instance_id_bytes')
            self.assertNotIn("bank", seen.text)
            self.assertNotIn(ALERT, ask(node, "idle", "GET", "/v1/alerts").text)


if __name__ == "__main__":
    musterd.main()
