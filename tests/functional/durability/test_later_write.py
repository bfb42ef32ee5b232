#!/usr/bin/env python3
"""Goal: in each API, a request wins over an earlier one that its node has not seen.
Method: of two nodes, only one runs at a time. Each case has a service of its own."""
import unittest
from collections.abc import Callable

from durable_writes import CANCEL, CONFIG, consul, done, instances, nacos, native

# isort: split
import cluster
import musterd
from consul_calls import Consul, consul_port
from muster_command import path

REGISTER, DEREGISTER = consul("service/register", Name="{0}"), consul("service/deregister/{0}")
MAINTAIN = consul("service/maintenance/{0}?enable=true")


def check(status):
    return consul("check/register", ServiceID="{0}", Name="{0}-ttl", TTL="1h", Status=status)


def drain(method):
    return lambda node, name: node.request(method, f"/v1/services/{name}/instances/{name}@127.0.0.1/drain", body={})


def persistent(method, suffix="", **fields):
    return nacos(method, suffix, ephemeral="false", **fields)


def in_other_service(node, name):
    return consul("service/register", Name="other-{0}", ID="{0}")(node, name)


UNCHECKED = native("PUT", body={"address": "127.0.0.1", "port": 1, "check": {"kind": "none"}})
# The writes at both nodes, at the first, and later at the second. Then the status of each instance.
CASES = {
    "restart": ([UNCHECKED], [native("DELETE")], [UNCHECKED], ["UP"]),
    "old-check": ([REGISTER, check("critical")], [DEREGISTER], [REGISTER], ["UP"]),
    "old-maintenance": ([REGISTER], [MAINTAIN], [DEREGISTER, REGISTER], ["UP"]),
    "maintenance": ([REGISTER, drain("PUT")], [drain("DELETE")], [MAINTAIN], ["OUT_OF_SERVICE"]),
    "failure": ([REGISTER, check("passing")], [consul("check/fail/{0}-ttl")], [REGISTER], ["DOWN"]),
    "renamed": ([in_other_service], [REGISTER], [DEREGISTER], []),
    "other-cluster": ([], [persistent("POST", clusterName="None")], [persistent("DELETE")], []),
    "disabled": ([persistent("POST", enabled="false")], [persistent("PUT", enabled="true")],
                 [persistent("PUT", enabled="false")], ["OUT_OF_SERVICE"]),
    "marked": ([persistent("POST", healthy="false")], [persistent("DELETE")], [persistent("PUT", enabled="false")], []),
}


def mark_cases(kind: str, write: Callable) -> dict:
    """As CASES, but each ends with whether the instance is kept out of service, and its weight."""
    start, start_disabled, stop = write("POST"), write("POST", enabled="false"), write("DELETE")
    disable, enable = write("PUT", enabled="false", weight=5), write("PUT", enabled="true", weight=7)
    drained, undrained = at_only_instance("PUT", "drain"), at_only_instance("DELETE", "drain?all=true")
    cases = {
        "unseen": ([start], [disable], [stop, start], (True, "500")),
        "twice": ([start], [disable], [stop, start, stop, start], (True, "500")),
        "replaced": ([start, disable], [enable], [stop, start], (False, "700")),
        "later": ([start], [disable], [enable, stop, start], (False, "700")),
        "after": ([start], [disable], [stop, start, enable], (False, "700")),
        "both": ([start, enable], [disable, stop, start], [stop, start], (True, "500")),
        "restart-first": ([start, disable], [stop, start], [enable], (False, "700")),
        "online": ([start_disabled], [enable], [stop, start_disabled], (False, "700")),
        "offline": ([start_disabled, enable], [disable], [stop, start_disabled], (True, "500")),
        "undrained": ([start, disable], [undrained], [stop, start], (False, "500")),
        "undrained-later": ([start], [disable], [undrained, stop, start], (False, "500")),
        "drained": ([start, disable], [enable, drained], [stop, start], (True, "700")),
        "reset": ([start], [enable], [at_only_instance("DELETE", "metadata"), stop, start], (False, "100")),
    }
    if write is persistent:
        cases["moved"] = ([start, disable], [stop], [start], (True, "500"))
        cases["unknown"] = ([], [start, disable], [stop, start], (True, "500"))
    return {f"{kind}-{name}": case for name, case in cases.items()}


def ephemeral(method: str, **fields: object) -> Callable:
    lasting = '{"preserved.heart.beat.timeout":"600000","preserved.ip.delete.timeout":"600000"}'
    return nacos(method, **fields, **({"metadata": lasting} if method == "POST" else {}))


def at_only_instance(method: str, part: str) -> Callable:
    return lambda node, name: node.request(method, f"{path(name, instances(node, name)[0]['id'])}/{part}", body={})


MARK_CASES = mark_cases("persistent", persistent) | mark_cases("ephemeral", ephemeral)


def send(node, step):
    for name, case in (CASES | MARK_CASES).items():
        for write in case[step]:
            done(write(node, name))


class LaterWrite(unittest.TestCase):
    def test_it_wins(self):
        with cluster.Cluster(2, config=CONFIG) as nodes:
            first, second = nodes
            send(first, 0)
            nodes.wait_equal()
            second.stop()
            send(first, 1)
            first.stop()
            second.restart()
            send(second, 2)
            first.restart()
            nodes.wait_equal()
            for name, (*_, statuses) in CASES.items():
                with self.subTest(name):
                    musterd.eventually(10, lambda name=name, statuses=statuses: self.check(nodes, name, statuses))
            for name, (*_, mark) in MARK_CASES.items():
                with self.subTest(name):
                    musterd.eventually(10, lambda name=name, mark=mark: self.check_mark(nodes, name, mark))
            nodes.wait_equal()

    def test_an_archived_removal_at_one_host_leaves_the_check_of_another(self) -> None:
        node = self.enterContext(musterd.Daemon(config=CONFIG + "[limits]\ntombstones = 1\n"))
        stays, leaves = (Consul(consul_port(node), source) for source in ("127.0.0.1", "127.0.0.2"))
        for host in (stays, leaves):
            host.register("web", ID="web-http", Port=80, Check={"TTL": "1h", "Status": "passing"})
        leaves.put("agent/service/deregister/web-http")
        leaves.put("agent/check/deregister/service:web-http")
        for report, status in (("fail", "DOWN"), ("pass", "UP"), ("fail", "DOWN")):
            for write in (UNCHECKED, CANCEL):  # its tombstone pushes the other into the archive
                done(write(node, "filler"))
            stays.put(f"agent/check/{report}/service:web-http")
            self.check([node], "web", [status])

    def check_mark(self, nodes: cluster.Cluster, name: str, mark: tuple[bool, str]) -> None:
        for node in nodes:
            one, = instances(node, name)
            status = one["override"]["value"] if one["override"] else one["reported_status"]
            self.assertEqual((status == "OUT_OF_SERVICE", one["metadata"].get("weight", "100")), mark)

    def check(self, nodes, name, statuses):
        for node in nodes:
            instances = node.get(f"/v1/instances?service={name}").json()["instances"]
            # Nothing listens at the port of Nacos's instances, so their checks fail.
            field = "reported_status" if name == "disabled" else "status"
            self.assertEqual([one[field] for one in instances], statuses)


if __name__ == "__main__":
    musterd.main()
