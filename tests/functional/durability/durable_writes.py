"""Each write that nobody sends again, in each API. Each has a service of its own, so a test can send all at once."""
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "compatibility", "support")]

import cluster
import eureka
import nacos_port
from consul_calls import consul_port
from http_exchange import Connection, Reply

# Only a stop writes a snapshot.
CONFIG = nacos_port.CONFIG + """[consul]
listen = "127.0.0.1:0"
[checks]
allow = ["127.0.0.1/32"]
[snapshot]
period_ms = 3600000
"""
WARNING = "not on any disk"
ADDRESS, PORT = "127.0.0.1", cluster.free_port()  # nothing listens there


def done(reply):
    """Fails unless the write was acknowledged without a warning."""
    assert reply.status < 300 and WARNING not in reply.headers.get("muster-warning", ""), reply
    return reply


# ------------------------------------------------------------------------------------------------ requests
# Each of these makes a function of a node and a service. In texts, {0} stands for the service.

def native(method, suffix="", body=None):
    return lambda node, name: node.request(method, f"/v1/services/{name}/instances/i{suffix}", body=body)


def eureka_call(method, suffix=""):
    return lambda node, name: node.request(method, f"/eureka/apps/{name}/i{suffix}")


def consul(path, **fields):
    def send(node, name):
        body = {key: value.format(name) for key, value in fields.items()}
        with Connection(consul_port(node)) as connection:
            return connection.exchange("PUT", "/v1/agent/" + path.format(name), body=body or None)
    return send


def nacos(method, suffix="", **fields):
    return lambda node, name: nacos_port.request(node, method, nacos_port.INSTANCE + suffix,
                                                 {"serviceName": name, "ip": ADDRESS, "port": PORT, **fields})


def nacos_grpc(kind):
    def send(node, name):
        body = {"serviceName": name, "type": kind, "instance": {"ip": ADDRESS, "port": PORT, "ephemeral": False}}
        with nacos_port.connect(node) as client:
            _, response = client.set_up().call("PersistentInstanceRequest", body)
        return Reply(200 if response["success"] else response["errorCode"], {}, str(response).encode())
    return send


def eureka_lease(node, name):
    return eureka.register(node, name, "i", ipAddr=ADDRESS, hostName=ADDRESS, port={"$": PORT, "@enabled": "true"})


CHECKED = native("PUT", body={"check": {"kind": "none"}})
LEASED = native("PUT", body={})
CANCEL = native("DELETE")
DRAIN = native("PUT", "/drain", {})
WEIGHT = native("PATCH", "/metadata", {"weight": "700"})
SET_STATUS = eureka_call("PUT", "/status?value=OUT_OF_SERVICE")
SERVICE = consul("service/register", Name="{0}")
ADD_CHECK = consul("check/register", Name="{0}-ttl", ServiceID="{0}", TTL="1h")
MAINTENANCE = consul("service/maintenance/{0}?enable=true")
PERSISTENT = nacos("POST", ephemeral="false")
EPHEMERAL = nacos("POST", metadata='{"preserved.heart.beat.timeout":"600000","preserved.ip.delete.timeout":"600000"}')
LEASES = (LEASED, eureka_lease, EPHEMERAL)


# ------------------------------------------------------------------------------------------------ what a node shows

def instances(node, name):
    reply = node.get(f"/v1/services/{name}")
    assert reply.status in (200, 404), reply
    return reply.json().get("instances", [])


def count(node, name):
    return len(instances(node, name))


def overridden(node, name):
    return [bool(one["override"]) for one in instances(node, name)]


def weights(node, name):
    return [one["metadata"].get("weight") for one in instances(node, name)]


def statuses(node, name):
    return [one["status"] for one in instances(node, name)]


def has_series(series):
    return lambda node, name: series.replace("{0}", name) in node.get("/metrics").text


class Write(NamedTuple):
    name: str  # also that of its service
    before: tuple
    request: Callable
    read: Callable
    result: object

    def prepare(self, node):
        for request in self.before:
            done(request(node, self.name))

    def send(self, node):
        return self.request(node, self.name)

    def shows(self, node):
        return self.read(node, self.name) == self.result

    def check(self, node):
        """A lease may have been lost, so its client first registers again."""
        if self.before and self.before[0] in LEASES and CANCEL not in self.before and not count(node, self.name):
            done(self.before[0](node, self.name))
        assert self.shows(node), f"{self.name}: {self.read(node, self.name)}, not {self.result}"


REGISTRATIONS = (
    Write("native-register", (), CHECKED, count, 1),
    Write("native-change", (CHECKED,), native("PUT", body={"check": {"kind": "none"}, "metadata": {"weight": "3"}}),
          weights, ["3"]),
    Write("consul-register", (), SERVICE, count, 1),
    Write("consul-add-check", (SERVICE,), ADD_CHECK, statuses, ["DOWN"]),
    Write("nacos-register", (), PERSISTENT, count, 1),
    Write("nacos-grpc-register", (), nacos_grpc("registerInstance"), count, 1),
)
DEREGISTRATIONS = (
    Write("native-deregister", (CHECKED,), CANCEL, count, 0),
    Write("eureka-deregister", (CHECKED,), eureka_call("DELETE"), count, 0),
    Write("consul-deregister", (SERVICE,), consul("service/deregister/{0}"), count, 0),
    Write("nacos-deregister", (PERSISTENT,), nacos("DELETE", ephemeral="false"), count, 0),
    Write("nacos-grpc-deregister", (PERSISTENT,), nacos_grpc("deregisterInstance"), count, 0),
)
REMOVE_CHECK = Write("consul-remove-check", (SERVICE, ADD_CHECK), consul("check/deregister/{0}-ttl"), statuses, ["UP"])
OVERRIDES = (
    Write("drain-checked", (CHECKED,), DRAIN, overridden, [True]),
    Write("drain-leased", (LEASED,), DRAIN, overridden, [True]),
    Write("undrain", (LEASED, DRAIN), native("DELETE", "/drain"), overridden, [False]),
    Write("enable", (eureka_lease, SET_STATUS), native("PUT", "/enable"), statuses, ["UP"]),
    Write("weight-checked", (CHECKED,), WEIGHT, weights, ["700"]),
    Write("weight-leased", (LEASED,), WEIGHT, weights, ["700"]),
    Write("weight-reset", (LEASED, WEIGHT), native("DELETE", "/metadata"), weights, [None]),
    Write("eureka-status", (eureka_lease,), SET_STATUS, overridden, [True]),
    Write("eureka-status-end", (eureka_lease, SET_STATUS), eureka_call("DELETE", "/status?value=UP"), statuses, ["UP"]),
    Write("eureka-metadata", (eureka_lease,), eureka_call("PUT", "/metadata?weight=700"), weights, ["700"]),
    Write("consul-maintenance", (SERVICE,), MAINTENANCE, overridden, [True]),
    Write("consul-maintenance-end", (SERVICE, MAINTENANCE), consul("service/maintenance/{0}?enable=false"),
          overridden, [False]),
    Write("nacos-mark-persistent", (PERSISTENT,), nacos("PUT", ephemeral="false", enabled="false"), overridden, [True]),
    Write("nacos-mark-ephemeral", (EPHEMERAL,), nacos("PUT", enabled="false"), overridden, [True]),
    Write("nacos-weight", (EPHEMERAL,), nacos("PATCH", weight=7), weights, ["700"]),
    Write("nacos-batch", (EPHEMERAL,), nacos("PUT", "/metadata/batch", metadata='{"weight":"9"}'), weights, ["9"]),
)
RETIREMENTS = (
    Write("retire-service", (LEASED, CANCEL), lambda node, name: node.put(f"/v1/retired/services/{name}"),
          has_series('muster_instances{service="{0}"'), False),
    Write("retire-node", (), lambda node, _: node.put(f"/v1/retired/nodes/{ADDRESS}:{PORT}"),
          has_series("\nmuster_peer_retired{"), True),
)


def split(method, body=None):
    return lambda node, name: node.request(method, f"/v1/services/{name}/split", body=body)


TAKE_OUT = split("PUT", {"shares": {"2.0": 100}, "force": True})
IS_SPLIT = has_series('muster_versions_failing{service="{0}"')
SPLITS = (
    Write("split", (CHECKED,), TAKE_OUT, IS_SPLIT, True),
    Write("split-end", (CHECKED, TAKE_OUT), split("DELETE"), IS_SPLIT, False),
)
OF_INSTANCES = (*REGISTRATIONS, *DEREGISTRATIONS, REMOVE_CHECK, *OVERRIDES)
ALL = (*OF_INSTANCES, *RETIREMENTS, *SPLITS)
