"""Registers and reads instances in the terms of each API, as its usual clients do."""
import ipaddress
import json
from collections.abc import Iterator
from dataclasses import dataclass
from urllib.parse import quote, urlencode

import eureka
import musterd
from consul_calls import Consul, consul_port
from dig import dig, dns_port

OPTIONS = ("--nacos-listen", "127.0.0.1:0", "--consul-listen", "127.0.0.1:0", "--dns-listen", "127.0.0.1:0")
CONFIG = '[prometheus]\nhttp_sd = true\n[crash_detection]\nenabled = false\n[checks]\nallow = ["127.0.0.0/8"]\n'


@dataclass
class Instance:
    host: str
    port: int = 80
    up: bool = True
    tls: bool = False
    zone: str = ""
    weight: float = 1

    def metadata(self, *keys: str) -> dict[str, str]:
        """Those of the keys that differ from their defaults."""
        values = {"secure": "true" if self.tls else "", "zone": self.zone,
                  "weight": "" if self.weight == 1 else str(round(100 * self.weight))}
        return {key: values[key] for key in keys if values[key]}


class EveryApi:
    """The daemon needs OPTIONS and CONFIG."""

    def __init__(self, node: musterd.Daemon) -> None:
        self.node, self.consul, self.dns = node, Consul(consul_port(node)), dns_port(node)
        self.nacos_port = int(node.wait_for_log(r"nacos .* http_port=(\d+)")[1])
        self.writers = {"native": self.write_native, "eureka": self.write_eureka, "nacos": self.write_nacos,
                        "consul": self.write_consul}
        self.readers = {"native": self.read_native, "eureka": self.read_eureka, "nacos": self.read_nacos,
                        "consul": self.read_consul, "dns": self.read_dns, "http_sd": self.read_http_sd}

    def nacos(self, method: str, path: str, **query: object) -> str:
        with musterd.http_exchange.Connection(self.nacos_port) as connection:
            reply = connection.exchange(method, f"/nacos/v1/ns/{path}?{urlencode(query)}", {}, None)
        assert reply.status == 200, reply.text
        return reply.text

    def path(self, service: str, host: str) -> str:
        """That of an instance in the native API."""
        path = f"/v1/services/{quote(service)}"
        (found,) = [one["id"] for one in self.node.get(path).json()["instances"] if one["address"] == host]
        return f"{path}/instances/{quote(found)}"

    def set_weight(self, service: str, host: str, weight: int) -> None:
        reply = self.node.patch(self.path(service, host) + "/metadata", {"weight": str(weight)})
        assert reply.status == 200, reply.text

    def write_native(self, service: str, one: Instance) -> None:
        place = {"address": one.host} if one.host[0].isdigit() else {"host_name": one.host, "check": {"kind": "none"}}
        reply = self.node.put(f"/v1/services/{quote(service)}/instances/{one.host}", {
            **place, **one.metadata("zone"), "secure_port" if one.tls else "port": one.port,
            "status": "UP" if one.up else "DOWN", "metadata": one.metadata("weight")})
        assert reply.status == 201, reply.text

    def write_eureka(self, service: str, one: Instance) -> None:
        reply = self.node.post(f"/eureka/apps/{quote(service.upper())}", eureka.an_instance(
            service.upper(), one.host, hostName=one.host, ipAddr=one.host, status="UP" if one.up else "DOWN",
            port={"$": one.port, "@enabled": json.dumps(not one.tls)}, metadata=one.metadata("weight", "zone"),
            securePort={"$": one.port, "@enabled": json.dumps(one.tls)}))
        assert reply.status == 204, reply.text

    def write_nacos(self, service: str, one: Instance) -> None:
        self.nacos("POST", "instance", serviceName=service, ip=one.host, port=one.port, healthy=json.dumps(one.up),
                   weight=one.weight, clusterName=one.zone or "DEFAULT", metadata=json.dumps(one.metadata("secure")))

    def write_consul(self, service: str, one: Instance) -> None:
        meta = one.metadata("secure", "zone") | ({} if one.weight else {"weight": "0"})  # `Weights` has no 0
        self.consul.register(service, ID=f"{service}-{one.host}", Address=one.host, Port=one.port, Meta=meta,
                             Weights={"Passing": one.weight or 1, "Warning": 1},
                             Check=None if one.up else {"TTL": "1h"})

    def read_native(self, service: str) -> Iterator[Instance]:
        for one in self.node.get(f"/v1/services/{quote(service)}").json()["instances"]:
            yield Instance(one["host_name"], one["secure_port"] or one["port"], one["status"] == "UP",
                           bool(one["secure_port"]), one["zone"] or "", int(one["metadata"].get("weight", 100)) / 100)

    def read_eureka(self, service: str) -> Iterator[Instance]:
        reply = self.node.get(f"/eureka/apps/{quote(service)}", accept="application/json")
        for one in reply.json()["application"]["instance"]:
            tls = one["securePort"]["@enabled"] == "true"
            yield Instance(one["hostName"], one["securePort" if tls else "port"]["$"], one["status"] == "UP", tls,
                           one["metadata"].get("zone", ""))

    def read_nacos(self, service: str) -> Iterator[Instance]:
        for one in json.loads(self.nacos("GET", "instance/list", serviceName=service))["hosts"]:
            yield Instance(one["ip"], one["port"], one["healthy"] and one["enabled"],
                           one["metadata"].get("secure") == "true", one["clusterName"].replace("DEFAULT", ""),
                           one["weight"])

    def read_consul(self, service: str) -> Iterator[Instance]:
        passing = self.consul.addresses(quote(service))
        for entry in self.consul.get(f"health/service/{quote(service)}").json():
            one, up = entry["Service"], all(check["Status"] != "critical" for check in entry["Checks"])
            assert up == (one["Address"] in passing), "Traefik reads the checks, and Spring asks for `passing`"
            tls = one["Meta"].get("secure") == "true" or "secure=true" in one["Tags"]
            yield Instance(one["Address"], one["Port"], up, tls, one["Meta"].get("zone", ""), one["Weights"]["Passing"])

    def read_dns(self, service: str) -> Iterator[Instance]:
        for record in dig(self.dns, f"{service}.service.consul", "SRV").answers:
            _, weight, port, target = record.split()
            host = str(ipaddress.ip_address(int(target[:8], 16))) if ".addr." in target else target.rstrip(".")
            yield Instance(host, int(port), weight=int(weight))

    def read_http_sd(self, service: str) -> Iterator[Instance]:
        for one in self.node.get(f"/prometheus/targets?service={quote(service)}").json():
            host, _, port = one["targets"][0].rpartition(":")
            labels = {name.removeprefix("__meta_muster_"): value for name, value in one["labels"].items()}
            yield Instance(host, int(port), labels["status"] == "UP", labels.get("__scheme__") == "https",
                           labels["zone"], int(labels.get("metadata_weight", 100)) / 100)
