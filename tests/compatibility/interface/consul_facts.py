"""Uses each route of Consul's API, and condenses the responses to facts.

The requests never change, so most facts have values. These show that the daemon still reads each parameter."""
import cluster
import guarded
import http_exchange
from consul_calls import consul_port
from guarded import ELSEWHERE
from json_facts import json_facts, registration_facts

CONFIG = '[consul]\nlisten = "127.0.0.1:0"\ndatacenter = "east"\n' + guarded.CHECKS
VARYING = ("CreateIndex", "ModifyIndex")
FULL = {"Name": "Cart", "ID": "c1", "Address": ELSEWHERE, "Port": 1, "Tags": ["blue", "a,b"],
        "Meta": {"version": "1", "secure": "true"}, "Weights": {"Passing": 3, "Warning": 2},
        "TaggedAddresses": {"wan": {"Address": "192.0.2.2", "Port": 2}},
        "Check": {"CheckID": "alive", "Name": "Alive", "Notes": "noted", "TTL": "1h", "Status": "passing",
                  "DeregisterCriticalServiceAfter": "2h"}}
READS = f"""
health/service/Cart health/service/Cart?passing health/service/Cart?tag=blue health/service/Cart?tag=blue&tag=red
health/service/native health/service/unknown health/checks/Cart health/state/any health/state/critical
health/node/{ELSEWHERE} catalog/services catalog/service/Cart catalog/service/Cart?tag=blue catalog/nodes
catalog/node/{ELSEWHERE} catalog/node/unknown catalog/datacenters catalog/services?dc=east catalog/services?dc=west
catalog/services?stale catalog/services?consistent agent/services agent/checks agent/service/c1
agent/service/c1@{ELSEWHERE} agent/service/unknown
"""
# Each changes the checks of c1.
CHANGES = (("agent/check/warn/alive?note=slow", None), ("agent/check/fail/alive?note=broken", None),
           ("agent/check/pass/alive?note=well", None),
           ("agent/check/update/alive", {"Status": "warning", "Output": "updated"}),
           ("agent/check/register", {"ID": "second", "Name": "Second", "ServiceID": "c1", "TTL": "2h"}),
           ("agent/check/deregister/second", None), ("agent/service/maintenance/c1?enable=true&reason=disk", None),
           ("agent/service/maintenance/c1?enable=false", None),
           ("agent/service/register?replace-existing-checks=true", {**FULL, "Check": {"TTL": "3h"}}),
           ("agent/service/deregister/c1", None))


class Dialogue:
    def __init__(self, daemon):
        self.daemon, self.facts = daemon, set()

    def exchange(self, method, path, body=None, headers=None):
        headers = {"X-Consul-Token": self.daemon.admin} if headers is None else headers
        with http_exchange.Connection(consul_port(self.daemon)) as connection:
            return connection.exchange(method, f"/v1/{path}", headers, body)

    def add(self, place, reply, is_fixed=lambda name: name not in VARYING):
        kind = reply.headers.get("content-type", "none").partition(";")[0]
        self.facts |= {(place, str(reply.status)), (place, kind)}
        for name, value in reply.headers.items():
            if name.startswith("x-consul-"):
                is_index = name == "x-consul-index" and int(value) > 0
                self.facts.add((place, f"{name}={'POSITIVE' if is_index else value}"))
        if kind == "application/json":
            self.facts.update(json_facts(place, {"body": reply.json()}, is_fixed))

    def http(self, method, path, case="", body=None, headers=None):
        self.add(f"{method} {path}" + (f" ({case})" if case else ""), self.exchange(method, path, body, headers))


def reading(talk):
    talk.http("PUT", "agent/service/register", body=FULL)
    talk.http("PUT", "agent/service/register", "defaults", {"Name": "Cart", "Checks": [{"TTL": "1h"}, {"TTL": "2h"}]})
    talk.daemon.put("/v1/services/native/instances/a",
                    {"address": "192.0.2.3", "secure_port": 3, "zone": "a", "lease": {"duration_s": 600},
                     "metadata": {"consul-tags": "x, y", "weight": "300"}})
    talk.facts.update(registration_facts(talk.daemon, "cart"))
    for path in READS.split():
        talk.http("GET", path)
    for path in ("agent/self", "status/leader", "status/peers"):  # these have the node's port or version
        talk.add(f"GET {path}", talk.exchange("GET", path), ("Datacenter", "Server").__contains__)
    index = talk.exchange("GET", "catalog/services").headers["x-consul-index"]
    reply = talk.exchange("GET", f"catalog/services?index={index}&wait=10ms")
    talk.add("a blocking query", reply)
    talk.facts.add(("a blocking query", f"same-index={reply.headers.get('x-consul-index') == index}"))


def tokens(talk):
    path, token = "catalog/datacenters", talk.daemon.admin
    talk.add(f"GET {path}?token=TOKEN", talk.exchange("GET", f"{path}?token={token}", headers={}))
    talk.http("GET", path, "Authorization", headers={"Authorization": f"Bearer {token}"})
    talk.http("GET", path, "wrong token", headers={"X-Consul-Token": "wrong"})
    talk.http("GET", "catalog/services", "no token", headers={})
    talk.http("PUT", "agent/service/register", "no token", FULL, {})
    talk.add("GET status/leader (no token)", talk.exchange("GET", "status/leader", headers={}), lambda _: False)


def changing(talk):
    for path, body in CHANGES:
        talk.http("PUT", path, body=body)
        talk.add(f"checks after {path}", talk.exchange("GET", f"health/node/{ELSEWHERE}"))
    talk.http("PUT", "agent/service/register", "no name", {})
    talk.http("PUT", "agent/service/deregister/unknown")
    talk.http("PUT", "agent/check/pass/unknown")


def checking(talk):
    """The checks go to a reserved port, on which nothing listens."""
    port = cluster.free_port()
    target = f"127.0.0.1:{port}"
    checks = {"tcp": {"TCP": target}, "grpc": {"GRPC": f"{target}/shop", "GRPCUseTLS": True},
              "http": {"HTTP": f"http://{target}/health?full", "Method": "HEAD", "Header": {"X-Check": ["1"]}},
              "https": {"HTTP": f"https://{target}/", "TLSSkipVerify": True}}
    for name, check in checks.items():
        body = {"Name": "checked", "ID": name, "Port": port, "Check": {**check, "Interval": "1m", "Timeout": "3s"}}
        talk.http("PUT", "agent/service/register", name, body)
    talk.facts.update(registration_facts(talk.daemon, "checked", port))
    talk.add("GET health/checks/checked", talk.exchange("GET", "health/checks/checked"),
             lambda name: name not in (*VARYING, "Output"))


def writing_to_the_catalog(talk):
    """Since 0.5.0, a request changes only the parts that it has."""
    service = {"ID": "db", "Service": "external", "Port": 5432, "Tags": ["primary"]}
    check = {"CheckID": "replication", "ServiceID": "db", "Status": "passing"}
    for case, body in (
        ("new", {"Address": "192.0.2.7", "Service": service, "Check": check}),
        ("without checks", {"Address": "192.0.2.7", "Service": {**service, "Tags": ["replica"]}}),
        ("only a check", {"Address": "192.0.2.8", "SkipNodeUpdate": True, "Check": {**check, "Status": "critical"}}),
        ("only an address", {"Address": "192.0.2.9"}),
    ):
        talk.http("PUT", "catalog/register", case, {"Node": "rds", **body})
        talk.http("GET", "health/service/external", case)
    talk.http("PUT", "catalog/deregister", "a node", {"Node": "rds"})
    talk.http("GET", "health/service/external", "removed")


def removing_checks(talk):
    """Since 0.6.0, an empty list removes the checks of a service again, and null does not."""
    body = {"Node": "cache", "Address": "192.0.2.7", "Service": {"Service": "emptied", "Port": 6379}}
    check = {"CheckID": "memory", "ServiceID": "emptied", "Status": "critical"}
    for case, checks in (("a list of checks", [check]), ("null checks", None), ("no checks", [])):
        talk.http("PUT", "catalog/register", case, {**body, "Checks": checks})
        talk.http("GET", "health/checks/emptied", case)


def consul_facts():
    with guarded.daemon(CONFIG) as daemon:
        talk = Dialogue(daemon)
        for part in (reading, tokens, changing, checking, writing_to_the_catalog, removing_checks):
            part(talk)
    return talk.facts
