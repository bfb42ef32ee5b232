"""Reads the ports of the instances that a node offers to callers, in each of its APIs."""
import json
import socket
import struct

import dig
import http_exchange

TIMEOUT_S = 10
SRV = 33


def fetch(node, port, path):
    """Returns None for an unknown service."""
    with http_exchange.Connection(port, timeout=TIMEOUT_S, host=node.host) as connection:
        reply = connection.exchange("GET", path, {"Accept": "application/json", "Connection": "close"})
    assert reply.status in (200, 404), f"{node.host}{path}: {reply.status} {reply.text}"
    return json.loads(reply.text) if reply.status == 200 else None


def in_native_api(node, service):
    found = fetch(node, node.port, f"/v1/services/{service}")
    return {one["port"] for one in found["instances"] if one["status"] == "UP"} if found else set()


def in_eureka(node, service):
    found = fetch(node, node.port, f"/eureka/apps/{service}")
    return {one["port"]["$"] for one in found["application"]["instance"] if one["status"] == "UP"} if found else set()


def in_nacos(node, service):
    found = fetch(node, node.nacos_port, f"/nacos/v1/ns/instance/list?serviceName={service}")
    return {one["port"] for one in found["hosts"] if one["healthy"] and one["enabled"]}


def in_consul(node, service):
    return {one["Service"]["Port"] for one in fetch(node, node.consul_port, f"/v1/health/service/{service}?passing")}


def in_dns(node, service):
    """Asks over TCP, where no record is left out."""
    query = dig.query(f"{service}.service.muster", kind=SRV)
    with socket.create_connection((node.host, node.dns_port), TIMEOUT_S) as connection:
        connection.sendall(dig.framed(query))
        with connection.makefile("rb") as stream:
            reply = stream.read(int.from_bytes(stream.read(2), "big"))
    ports, at = set(), len(query)
    for _ in range(int.from_bytes(reply[6:8], "big")):
        # A record has a pointer to the question's name, type, class, TTL, length, priority, weight, port and target.
        kind, length, port = struct.unpack_from("!2xH6xH4xH", reply, at)
        assert kind == SRV, reply
        ports.add(port)
        at += 12 + length
    return ports


APIS = {"the native API": in_native_api, "Eureka": in_eureka, "Nacos": in_nacos, "Consul": in_consul, "DNS": in_dns}


def read_all(nodes, service):
    """The ports in each list, by the name of the list."""
    return {f"{api} at {node.host}": read(node, service) for node in nodes for api, read in APIS.items()}
