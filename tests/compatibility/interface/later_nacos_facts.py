"""Uses the HTTP routes that the Nacos API got in 0.3.0 and later, and its persistent instances."""
import json

import cluster
import guarded
import nacos_port
from guarded import ELSEWHERE
from json_facts import registration_facts
from nacos_facts import SCOPED, Dialogue

V1, V2, CLIENT, ADMIN = (f"/nacos/{edition}/ns" for edition in ("v1", "v2", "v3/client", "v3/admin"))
# A long lease, so that no instance ends on a busy machine.
LASTING = json.dumps({"preserved.heart.beat.timeout": "600000", "preserved.ip.delete.timeout": "600000"})
READS = {V1: ("service", "service/names", "catalog/instances", "catalog/service", "catalog/services",
              "instance/statuses"),
         V2: ("service", "service/list", "catalog/instances", "instance/list", "instance/statuses/Web@@Cart",
              "operator/metrics", "ops/metrics"),
         CLIENT: ("instance/list",),
         ADMIN: ("service", "service/list", "instance/list", "ops/metrics")}


def reading(talk):
    host = {**SCOPED, "ip": ELSEWHERE, "port": 1}
    talk.http("POST", f"{CLIENT}/instance", **host, metadata=LASTING)
    talk.http("POST", f"{CLIENT}/instance", "heartBeat", **host, heartBeat="true")
    talk.http("PUT", f"{V2}/instance/beat", **host)
    for base, paths in READS.items():
        for path in paths:
            talk.http("GET", f"{base}/{path}", **SCOPED, clusterName="DEFAULT", key="Web@@Cart", pageNo=1, pageSize=9)
    talk.http("DELETE", f"{CLIENT}/instance", **host)
    for base in ("v2/console/health", "v3/admin/core/state"):
        for path in ("liveness", "readiness"):
            talk.http("GET", f"/nacos/{base}/{path}")


def marking(talk):
    for port, base in enumerate((V1, V2, ADMIN), 2):
        path, host = f"{base}/instance", {**SCOPED, "ip": ELSEWHERE, "port": port}
        patch = ("PUT", f"{path}/partial") if base == ADMIN else ("PATCH", path)
        talk.http("POST", path, "marks", **host, metadata=LASTING)
        talk.http("PUT", path, "marks", **host, weight=2, metadata='{"a":"1"}')
        talk.http(*patch, **host, weight=3)
        talk.http("PUT", f"{path}/metadata/batch", **SCOPED, metadata='{"b":"2","c":"3"}')
        talk.http("DELETE", f"{path}/metadata/batch", **SCOPED, metadata='{"c":"3"}')
        talk.http("GET", path, "marks", **host)
        talk.http("DELETE", path, "marks", **host)


def persisting(talk):
    """The check goes to a reserved port, on which nothing listens."""
    names = {"serviceName": "Store", "clusterName": "DEFAULT"}
    host = {**names, "ip": "127.0.0.1", "port": cluster.free_port(), "ephemeral": "false"}
    talk.http("POST", f"{V1}/instance", "persistent and allowed", **host)
    talk.facts.update(registration_facts(talk.daemon, "store", host["port"]))
    for base in (V1, ADMIN):
        talk.http("PUT", f"{base}/cluster", **names, checkPort=host["port"], useInstancePort4Check="true",
                  healthChecker='{"type":"NONE"}')
    for base in (V1, V2, ADMIN):
        talk.http("PUT", f"{base}/health/instance", **host, healthy="false")
    talk.http("DELETE", f"{V1}/instance", "persistent and allowed", **host)


def creating(talk):
    for base in (V1, V2, ADMIN):
        for method in ("POST", "PUT"):
            talk.http(method, f"{base}/service", serviceName="Created", protectThreshold=0)


def later_nacos_facts():
    with guarded.daemon(nacos_port.CONFIG + guarded.CHECKS) as daemon:
        talk = Dialogue(daemon, daemon.admin)
        for part in (reading, marking, persisting, creating):
            part(talk)
    return talk.facts
