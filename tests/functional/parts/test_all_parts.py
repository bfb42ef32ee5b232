#!/usr/bin/env python3
"""Goal: the optional parts work together, with TLS and tokens, and each caches its own form of a shared service.
Method: one real daemon has all parts on. Each part adds an instance to the service, and must show those of all."""
import re
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import secured  # also adds tests/support to the path
from consul_calls import Consul, consul_port
from dig import dig, dns_port
from java_server import JavaServer, entry, send_batch
from musterd import eventually
from nacos_grpc import NacosConnection

LIST_OF_PARTS = Path(__file__).resolve().parents[3] / "server" / "parts" / "parts.cpp"


class JavaPeer:
    def __init__(self, test):
        self.java = test.enterContext(JavaServer())
        self.config = f'[eureka]\npeers = ["{self.java.url()}"]\n'
        self.authorization = secured.basic(test.credentials.token("java", "replicate"))

    def register(self, test, port):
        sent = entry("Register", "ORDERS", "java", port={"$": port, "@enabled": "true"})
        self.java.register(sent["instanceInfo"], None)
        test.assertEqual(send_batch(test.node, sent, authorization=self.authorization), [200])

    def ports(self):
        return [int(one["port"]["$"]) for one in list(self.java.instances.values())]


class Nacos:
    config = '[nacos]\nlisten = "127.0.0.1:0"\n'

    def __init__(self, test):
        self.token = {"accessToken": test.credentials.token("nacos", "read", "register:orders")}
        self.client = None

    def register(self, test, port):
        grpc_port = int(test.node.wait_for_log(r"nacos .* grpc_port=(\d+)")[1])
        self.client = test.enterContext(NacosConnection(grpc_port, test.credentials.context)).set_up()
        body = {"serviceName": "orders", "type": "registerInstance", "instance": {"ip": "127.0.0.1", "port": port}}
        test.assertEqual(self.client.call("InstanceRequest", body)[1]["errorCode"], 403)
        test.assertTrue(self.client.call("InstanceRequest", body, self.token)[1]["success"])

    def ports(self):
        _, response = self.client.call("ServiceQueryRequest", {"serviceName": "orders"}, self.token)
        return [host["port"] for host in response["serviceInfo"]["hosts"]]


class ConsulApi:
    config = '[consul]\nlisten = "127.0.0.1:0"\n'

    def __init__(self, test):
        self.token = {"X-Consul-Token": test.credentials.token("consul", "read", "register:orders")}
        self.client = None

    def register(self, test, port):
        self.client = Consul(consul_port(test.node), tls=test.credentials.context, headers=self.token)
        self.client.register("orders", Port=port)

    def ports(self):
        return [one["Service"]["Port"] for one in self.client.get("health/service/orders").json()]


class Reader:
    """A part through which nothing registers."""

    def __init__(self, test):
        self.test = test

    def register(self, test, port):
        test.expect(201, "PUT", f"/v1/services/orders/instances/{port}", {"port": port})


class Dns(Reader):
    config = '[dns]\nlisten = "127.0.0.1:0"\n'

    def ports(self):
        return [int(one.split()[2]) for one in dig(dns_port(self.test.node), "orders.service.muster", "SRV").answers]


class Prometheus(Reader):
    config = "[prometheus]\nhttp_sd = true\n"

    def ports(self):
        listed = self.test.expect(200, "GET", "/prometheus/targets").json()
        return [int(one["labels"]["__meta_muster_port"]) for one in listed]


# By their lines in LIST_OF_PARTS.
PARTS = {"eureka_peers::Bridge::kind()": JavaPeer, "nacos::part_kind()": Nacos, "dns::part_kind()": Dns,
         "consul::part_kind()": ConsulApi, "http_sd::part_kind()": Prometheus}


class ListOfParts(unittest.TestCase):
    def test_every_part_of_the_daemon_is_used_here(self):
        listed = re.search(r"PartKind> all\{(.*?)\};", LIST_OF_PARTS.read_text(encoding="utf-8"), re.DOTALL)[1]
        self.assertCountEqual(listed.replace(",", " ").split(), PARTS, "add the new part to PARTS")


class Together(secured.SecuredTest):
    def native_ports(self):
        return [one["port"] for one in self.expect(200, "GET", "/v1/services/orders").json()["instances"]]

    def eureka_ports(self):
        listed = self.node.get("/eureka/apps/ORDERS", accept="application/json").json()["application"]["instance"]
        return [one["port"]["$"] for one in listed]

    def all_show(self, parts, wanted):
        for read in self.native_ports, self.eureka_ports, *(part.ports for part in parts):
            eventually(secured.SOON_S, lambda read=read: self.assertCountEqual(read(), wanted), read.__qualname__)

    def test_all_parts_share_a_service_before_and_after_a_reload(self):
        parts = [kind(self) for kind in PARTS.values()]
        node = self.start("[crash_detection]\nenabled = false\n" + "".join(part.config for part in parts))
        ports = list(range(9001, 9001 + len(parts)))
        for part, port in zip(parts, ports, strict=True):
            part.register(self, port)
        self.all_show(parts, ports)

        node.signal(signal.SIGHUP)
        node.wait_for_log("reloaded changed=0 needs_restart=0")
        self.expect(201, "PUT", secured.INSTANCE, {"port": 9000})
        self.all_show(parts, [9000, *ports])


if __name__ == "__main__":
    musterd.main()
