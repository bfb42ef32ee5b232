"""Uses each route and each type of request of the Nacos API, and condenses the responses to facts.

The requests never change, so most facts have values. These show that the daemon still reads each parameter."""
import json
import re
import socket

import guarded
import musterd
import nacos_port
from guarded import ELSEWHERE
from json_facts import json_facts, word
from nacos_port import INSTANCE

VARYING = ("accessToken", "connectionId", "lastRefTime", "message")
SCOPED = {"serviceName": "Cart", "groupName": "Web"}
LOGINS = ("/nacos/v1/auth/users/login", "/nacos/v1/auth/login", "/nacos/v3/auth/user/login")


class Dialogue:
    def __init__(self, daemon, token=""):
        self.daemon, self.token, self.facts = daemon, token, set()

    def http(self, method, path, case="", headers=None, **parameters):
        reply = nacos_port.request(self.daemon, method, path, {"accessToken": self.token, **parameters}, headers)
        place = f"{method} {path}" + (f" ({case})" if case else "")
        kind = reply.headers.get("content-type", "none").partition(";")[0]
        self.facts |= {(place, str(reply.status)), (place, kind)}
        if kind == "application/json":
            self.facts.update(json_facts(place, reply.json(), lambda name: name not in VARYING))
        elif reply.status == 200:
            self.facts.add((place, word(reply.text)))

    def add(self, place, kind, body, varying=VARYING):
        self.facts |= {(place, kind), *json_facts(place, body, lambda name: name not in varying)}

    def call(self, client, kind, case="", token=None, raw=None, **body):
        headers = {"accessToken": self.token if token is None else token}
        self.add(kind + (f" ({case})" if case else ""), *client.call(kind, raw or {"requestId": "7", **body}, headers))

    def receive(self, client, kind):
        """Confirms the daemon's requests until one is of this type. A push of an empty list does not count."""
        while True:
            found, body = client.receive()
            client.send(found.replace("Request", "Response"), {"requestId": body["requestId"]})
            if found == kind and body.get("serviceInfo", {}).get("hosts") != []:
                return self.add(f"the daemon's {kind}", kind, body, (*VARYING, "requestId"))


def http_naming(talk):
    scoped = {**SCOPED, "namespaceId": "dev"}
    # A long lease, so that no instance ends on a busy machine.
    lasting = {"preserved.heart.beat.timeout": "600000", "preserved.ip.delete.timeout": "600000"}
    first = {**scoped, "ip": ELSEWHERE, "port": 1, "clusterName": "East"}
    second = {**scoped, "ip": ELSEWHERE, "port": 2}
    talk.http("POST", INSTANCE, **first, weight=2.5, metadata=json.dumps(lasting))
    talk.http("POST", INSTANCE, "unhealthy", **second, healthy="false", metadata=json.dumps(lasting))
    talk.http("POST", INSTANCE, "disabled", **{**second, "port": 3}, enabled="false")
    talk.http("GET", INSTANCE, **first)
    talk.http("GET", f"{INSTANCE}/list", **scoped)
    talk.http("GET", f"{INSTANCE}/list", "healthyOnly", **scoped, healthyOnly="true")
    talk.http("GET", f"{INSTANCE}/list", "clusters", serviceName="Web@@Cart", namespaceId="dev", clusters="DEFAULT")
    talk.http("PUT", f"{INSTANCE}/beat", **first)
    talk.http("PUT", INSTANCE, **second, weight=3, enable="false", metadata="version=2")
    talk.http("GET", INSTANCE, "updated", **second)
    talk.http("DELETE", INSTANCE, **first)
    talk.http("GET", INSTANCE, "unknown", **first)
    talk.http("PUT", INSTANCE, "unknown", **first)
    talk.http("PUT", f"{INSTANCE}/beat", "unknown", **first)
    beat = json.dumps({"ip": ELSEWHERE, "port": 1, "cluster": "West", "metadata": lasting})
    talk.http("PUT", f"{INSTANCE}/beat", "registers", **{**scoped, "serviceName": "Door"}, beat=beat)
    talk.http("GET", "/nacos/v1/ns/service/list", namespaceId="dev", groupName="Web", pageNo=2, pageSize=1)
    talk.http("POST", INSTANCE, "no port", **scoped, ip=ELSEWHERE)
    talk.http("POST", INSTANCE, "persistent", **first, ephemeral="false")
    talk.http("POST", INSTANCE, "no token", **first, accessToken="")
    talk.http("GET", INSTANCE, "token in a header", {"accessToken": talk.token}, **second, accessToken="")


def health(talk, case=""):
    for path in ("ns/operator/metrics", "console/health/liveness", "console/health/readiness"):
        talk.http("GET", f"/nacos/v1/{path}", case)


def http_others(talk):
    health(talk)
    for method in ("GET", "POST"):
        for path in LOGINS:
            talk.http(method, path, username="any", password=talk.token, accessToken="")
    talk.http("POST", LOGINS[0], "wrong password", username="any", password="wrong", accessToken="")
    for method in ("GET", "POST", "DELETE"):
        talk.http(method, "/nacos/v1/cs/configs")
    talk.http("POST", "/nacos/v1/cs/configs/listener", headers={"Long-Pulling-Timeout-No-Hangup": "true"})


def grpc_connecting(talk, client):
    talk.call(client, "ServerCheckRequest")
    talk.call(client, "HealthCheckRequest", "no setup")
    talk.call(client, "HealthCheckRequest", "no setup, again")
    client.open_stream()
    client.send("ConnectionSetupRequest", {"labels": {"module": "naming"}, "abilityTable": {}})
    talk.receive(client, "SetupAckRequest")
    talk.call(client, "HealthCheckRequest")


def grpc_naming(talk, client):
    scoped = {**SCOPED, "namespace": "test"}
    first = {"ip": ELSEWHERE, "port": 1, "weight": 2.5, "clusterName": "East", "metadata": {"version": "1"}}
    hosts = [first, {"ip": ELSEWHERE, "port": 2, "healthy": False}, {"ip": ELSEWHERE, "port": 3, "enabled": False}]
    register, batch = {**scoped, "type": "registerInstance"}, {**scoped, "type": "batchRegisterInstance"}
    talk.call(client, "BatchInstanceRequest", **batch, instances=hosts)
    talk.call(client, "ServiceQueryRequest", **scoped)
    talk.call(client, "ServiceQueryRequest", "healthyOnly", **scoped, healthyOnly=True)
    talk.call(client, "ServiceQueryRequest", "cluster", **scoped, cluster="DEFAULT")
    door = {**scoped, "serviceName": "Door"}
    talk.call(client, "SubscribeServiceRequest", **door, clusters="East", subscribe=True)
    talk.call(client, "InstanceRequest", **{**register, **door}, instance=first)
    talk.receive(client, "NotifySubscriberRequest")
    talk.call(client, "SubscribeServiceRequest", "ends", **door, clusters="East", subscribe=False)
    talk.call(client, "ServiceListRequest", **scoped, pageNo=2, pageSize=1)
    talk.call(client, "InstanceRequest", "deregisters", **door, type="deregisterInstance", instance=first)
    talk.call(client, "ServiceQueryRequest", "deregistered", **door)
    talk.call(client, "InstanceRequest", "no instance", **register)
    talk.call(client, "InstanceRequest", "no token", token="", **register, instance=first)
    talk.call(client, "InstanceRequest", "persistent", **register, instance={**first, "ephemeral": False})
    talk.call(client, "BatchInstanceRequest", "over a limit", **batch, instances=hosts * 2)
    # The daemon asks whether the client lives before it registers a cancelled instance again.
    talk.daemon.delete(f"/v1/services/test@@web@@cart/instances/{ELSEWHERE}:2")
    talk.receive(client, "ClientDetectionRequest")


def grpc_others(talk, client):
    for kind in ("PersistentInstance", "ConfigQuery", "ConfigPublish", "ConfigRemove", "ConfigBatchListen", "Unknown"):
        talk.call(client, f"{kind}Request")
    talk.call(client, "ServiceQueryRequest", "unreadable", raw=b"{")


def facts_of_a_starting_node():
    """Its only peer refuses connections, so it is not ready for half a minute."""
    with socket.socket() as peer:
        peer.bind(("127.0.0.1", 0))
        daemon = musterd.Daemon("--peer", f"127.0.0.1:{peer.getsockname()[1]}", config=nacos_port.CONFIG)
        talk = Dialogue(daemon)
        try:
            daemon.start(wait_ready=False)
            health(talk, "starting")
            talk.http("GET", f"{INSTANCE}/list", "starting", **SCOPED)
            with nacos_port.connect(daemon) as client:
                talk.call(client, "ServerCheckRequest", "starting")
        finally:
            daemon.kill()
            daemon.clean()
    return talk.facts


def nacos_facts():
    with guarded.daemon(nacos_port.CONFIG + "connection_instances = 4\n") as daemon:
        talk = Dialogue(daemon, daemon.admin)
        http_naming(talk)
        http_others(talk)
        with nacos_port.connect(daemon) as client:
            for part in (grpc_connecting, grpc_naming, grpc_others):
                part(talk, client)
        # These labels appear with their first use.
        for name, label, value in re.findall(r'^(muster_nacos_\w+)\{(\w+)="(\w+)"', daemon.get("/metrics").text,
                                             re.MULTILINE):
            talk.facts.add((name, f"{label}={value}"))
    return talk.facts | facts_of_a_starting_node()
