"""For each route that can write: requests with names that no earlier round has used, and texts as long as allowed."""
import json
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import urlencode

import eureka

INSTANCES = 25  # of each API; the routes that change an instance take them in turn
TEXT = "t" * 900
LONG_LEASE = {"interval_s": 600, "duration_s": 3000}


class Request(NamedTuple):
    port: str
    method: str
    target: str
    body: object = None


class Round(NamedTuple):
    """A route of security/routes.txt, and how often it has been used."""
    port: str
    method: str
    path: str
    number: int

    @property
    def new(self) -> str:
        return f"n{self.number}-".ljust(200, "x")

    @property
    def known(self) -> str:
        return f"i{self.number % INSTANCES}"

    @property
    def metadata(self) -> dict[str, str]:
        return {f"k{self.number}-{key}": TEXT for key in range(4)}

    def request(self, body: object = None, query: object = None, **names: str) -> Request:
        """The path names a known instance, except where `names` say otherwise."""
        known = {"service": "web", "app": "web", "id": self.known, "version": "v1", "kind": "service"}
        path = self.path.partition("?")[0].replace("...}", "}").format(**(known | names))
        if isinstance(query, dict):
            path += "?" + urlencode(query, doseq=True)
        return Request(self.port, self.method, path, body)


def known_instances(port: str, number: int) -> Request:
    name = f"i{number}"
    if port == "main":
        return Request(port, "PUT", f"/v1/services/web/instances/{name}", {"port": 1, "lease": LONG_LEASE})
    if port == "consul":
        body = {"Name": "web", "ID": name, "Check": {"CheckID": name, "TTL": "1h"}}
        return Request(port, "PUT", "/v1/agent/service/register", body)
    host = {"serviceName": "web", "ip": f"127.0.0.{1 + number}", "port": 1, "ephemeral": "false"}
    return Request("nacos", "POST", "/nacos/v1/ns/instance?" + urlencode(host))


def native_instance(at: Round) -> dict[str, object]:
    vips = ",".join(f"v{at.number}-{vip}" for vip in range(100))
    return {"port": 1, "lease": LONG_LEASE, "metadata": at.metadata, "vip_address": vips}


def eureka_instance(at: Round) -> dict[str, object]:
    return dict(eureka.an_instance(at.new, at.new, ipAddr="127.0.0.1", metadata=at.metadata))


def come_drain_and_go(at: Round) -> list[Request]:
    path = f"/v1/services/{at.new}/instances/{at.new}"
    return [Request("main", "PUT", path, native_instance(at)),
            Request("main", "PUT", path + "/drain", {"reason": TEXT, "owner": "deployment"}),
            at.request(service=at.new, app=at.new, id=at.new)]


def replicate(at: Round) -> list[Request]:
    entry = {"appName": at.new, "id": at.new, "action": "Register", "instanceInfo": eureka_instance(at)["instance"]}
    return [at.request({"replicationList": [entry]})]


def consul_service(at: Round) -> Request:
    checks = [{"CheckID": f"{at.new[:100]}{check}", "TTL": "1h"} for check in range(4)]
    return Request("consul", "PUT", "/v1/agent/service/register", {"Name": at.new, "Checks": checks})


def consul_check(at: Round) -> Request:
    return Request("consul", "PUT", "/v1/agent/check/register",
                   {"Name": at.new[:100], "ServiceID": at.known, "TTL": "1h", "Notes": TEXT})


def consul_node(at: Round) -> Request:
    body = {"Node": at.new[:60], "Address": "127.0.0.1", "Service": {"Service": at.new}}
    return Request("consul", "PUT", "/v1/catalog/register", body)


def maintain_host(at: Round) -> list[Request]:
    """It changes every instance of the host, so most rounds leave it out."""
    if at.number % 20:
        return []
    return [consul_service(at), *(at.request(query={"enable": on, "reason": at.new}) for on in ("true", "false")),
            Request("consul", "PUT", f"/v1/agent/service/deregister/{at.new}")]


def nacos_write(at: Round) -> list[Request]:
    """Names a known instance, a new lease and a new persistent instance in turn."""
    service, is_lease = [("web", False), (at.new, True), (at.new, False)][at.number % 3]
    host = {"serviceName": service, "ip": f"127.0.0.{1 + at.number % INSTANCES}", "port": 1}
    query = {**host, "ephemeral": json.dumps(is_lease), "healthy": json.dumps(at.number % 2 == 0)}
    if at.path.endswith("/beat"):
        query["beat"] = json.dumps({**host, "metadata": at.metadata})
    else:
        query["metadata"] = json.dumps(at.metadata)
    if at.path.endswith("/batch"):
        query |= {"consistencyType": "persist", "instances": json.dumps([{**host, "ephemeral": False}])}
    return [at.request(query=query)]


def nacos_checker(at: Round) -> list[Request]:
    """It changes every instance of the cluster, so most rounds leave it out."""
    checker = {"type": "HTTP", "path": "/" + at.new} if at.number else {"type": "NONE"}
    query = {"serviceName": "web", "clusterName": "DEFAULT", "checkPort": 1, "useInstancePort4Check": "true",
             "healthChecker": json.dumps(checker)}
    return [] if at.number % 20 else [at.request(query=query)]


def nacos_health(at: Round) -> list[Request]:
    """It needs a cluster without a checker."""
    return [*([] if at.number else nacos_checker(at._replace(path="/nacos/v1/ns/cluster"))), *nacos_write(at)]


def grpc_write(at: Round) -> list[Request]:
    host = {"ip": "127.0.0.1", "port": 1, "metadata": at.metadata, "ephemeral": "Persistent" not in at.path}
    if "Batch" in at.path:
        return [at.request({"serviceName": at.new, "type": "batchRegisterInstance", "instances": [host]})]
    kind = "deregisterInstance" if at.number % 2 else "registerInstance"
    return [at.request({"serviceName": at.new, "type": kind, "instance": host})]


def with_new_names(at: Round) -> list[Request]:
    return [at.request(**dict.fromkeys(("service", "app", "id", "name", "node", "group", "rest"), at.new))]


def status_of(at: Round) -> str:
    return "DOWN" if at.number // INSTANCES % 2 else "UP"


ONE = "/v1/services/{service}/instances/{id}"
IN_EUREKA = "/eureka/apps/{app}/{id...}"
Writes = Callable[[Round], list[Request]]

# By method and path. The node accepts some requests of each.
WRITES: dict[str, Writes] = {
    "POST /v1/services/{service}/instances": lambda at: [at.request(native_instance(at), service=at.new)],
    f"PUT {ONE}": lambda at: [at.request(native_instance(at), id=at.new)],
    f"DELETE {ONE}": come_drain_and_go,
    f"PUT {ONE}/status": lambda at: [at.request({"status": status_of(at)})],
    f"PATCH {ONE}/metadata": lambda at: [at.request({f"k{at.number}-{key}": None for key in range(60)})],
    f"DELETE {ONE}/metadata": lambda at: [
        known_instances("main", at.number),
        at.request(query={"key": [f"k{key}" for key in range(250)]}, id=f"i{at.number}")],
    f"PUT {ONE}/drain": lambda at: [
        known_instances("main", at.number // 4),
        at.request({"reason": TEXT, "owner": at.new[:60]}, id=f"i{at.number // 4}")],
    f"DELETE {ONE}/drain": lambda at: [at.request(query={name: at.new[:60]}) for name in ("owner", "reason")],
    "PUT /v1/hosts/drain": lambda at: [
        at.request({"reason": TEXT}, {"address": f"10.9.{at.number // 256}.{at.number % 256}", "host": at.new})],
    "DELETE /v1/hosts/drain": lambda at: [
        at._replace(method="PUT").request({"reason": TEXT}, {"address": "10.9.0.1", "host": at.new}),
        at.request(query={"host": at.new})],
    f"PUT {ONE}/enable": lambda at: [at.request()],
    "POST /v1/renew": lambda at: [at.request({"instances": [{"service": at.new, "id": at.new}]})],
    "PUT /v1/retired/services/{service}": lambda at: [
        *come_drain_and_go(at._replace(method="DELETE", path=ONE)), at.request(service=at.new)],
    "PUT /v1/services/{service}/split": lambda at: [
        at.request({"shares": {at.new[:60]: 5}, "force": True}, service=at.new)],
    "POST /v1/reports": lambda at: [
        at.request({"caller": at.new[:120], "services": [{"service": "web", "ejected": ["i0", at.new]}]})],
    "POST /eureka/apps/{app}": lambda at: [at.request(eureka_instance(at), app=at.new)],
    f"DELETE {IN_EUREKA}": come_drain_and_go,
    f"PUT {IN_EUREKA}/status": lambda at: [at.request(query={"value": status_of(at)})],
    f"DELETE {IN_EUREKA}/status": lambda at: [at.request(query={"value": status_of(at)})],
    f"PUT {IN_EUREKA}/metadata": lambda at: [
        known_instances("main", at.number), at.request(query=at.metadata, id=f"i{at.number}")],
    "POST /eureka/peerreplication/batch": replicate,
    "PUT /v1/catalog/register": lambda at: [consul_node(at)],
    "PUT /v1/catalog/deregister": lambda at: [
        consul_node(at), at.request({"Node": at.new[:60]}), at.request({"Node": at.new[:50], "ServiceID": at.new})],
    "PUT /v1/agent/service/register": lambda at: [consul_service(at)],
    "PUT /v1/agent/service/deregister/{id...}": lambda at: [
        consul_service(at), at.request(id=at.new + "y"), at.request(id=at.new)],
    "PUT /v1/agent/check/register": lambda at: [consul_check(at)],
    "PUT /v1/agent/check/deregister/{id...}": lambda at: [
        consul_check(at), at.request(id=at.new), at.request(id=at.new[:100])],
    **{f"PUT /v1/agent/check/{state}/{{id...}}": lambda at: [at.request(query={"note": at.new + TEXT})]
       for state in ("pass", "warn", "fail")},
    "PUT /v1/agent/check/update/{id...}": lambda at: [at.request({"Status": "passing", "Output": at.new + 4 * TEXT})],
    "PUT /v1/agent/service/maintenance/{id...}": lambda at: [
        consul_service(at), *(at.request(query={"enable": on, "reason": TEXT}, id=at.new) for on in ("true", "false"))],
    "PUT /v1/agent/maintenance": maintain_host,
    **{f"{method} /nacos/{path}": nacos_write for path, methods in {
        "{version}/ns/instance": "POST PUT PATCH DELETE",
        "{version}/ns/instance/beat": "PUT",
        "{version}/ns/instance/metadata/batch": "PUT DELETE",
        "v3/client/ns/instance": "POST DELETE",
        "v3/admin/ns/instance": "POST PUT DELETE",
        "v3/admin/ns/instance/partial": "PUT",
        "v3/admin/ns/instance/metadata/batch": "PUT DELETE",
    }.items() for method in methods.split()},
    **{f"{method} /nacos/{version}/ns/service": lambda at: [at.request(query={"serviceName": at.new})]
       for method in ("POST", "PUT", "DELETE") for version in ("{version}", "v3/admin")},
    **{f"PUT /nacos/{version}/ns/cluster": nacos_checker for version in ("v1", "v3/admin")},
    **{f"PUT /nacos/{path}": nacos_health
       for path in ("{version}/ns/health", "{version}/ns/health/instance", "v3/admin/ns/health/instance")},
    **{f"CALL /{kind}InstanceRequest": grpc_write for kind in ("", "Batch", "Persistent")},
    # Reads that make the node remember their caller or their question.
    "CALL /SubscribeServiceRequest": lambda at: [at.request({"serviceName": at.new, "subscribe": True})],
    "GET /eureka/apps/delta": with_new_names,
    "GET /v1/services/{service}": lambda at: [at.request()],
    "GET /v1/health/service/{name...}": lambda at: [at.request(query={"tag": at.new}, name="web")],
    "GET /nacos/{version}/ns/instance/list": lambda at: [at.request(query={"serviceName": "web", "clusters": at.new})],
}

# The node finds nothing by these names, and must not keep them either.
WRITES_OF_UNKNOWN: dict[str, Writes] = dict.fromkeys((
    f"PUT {ONE}/renew",
    f"PUT {IN_EUREKA}",
    "PUT /eureka/asg/{group}/status",
    "PUT /v1/retired/nodes/{node}",
    f"PUT {ONE}/restore",
    "DELETE /v1/services/{service}/split",
    "DELETE /v1/data-wait",
    "DELETE /v1/self-preservation/{kind}",
    "DELETE /v1/self-preservation/{kind}/{name...}",
    "DELETE /v1/self-preservation/zone/{name...}",
), with_new_names)
