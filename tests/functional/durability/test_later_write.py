#!/usr/bin/env python3
"""Goal: in each API, a request wins over an earlier one that its node has not seen.
Method: of two nodes, only one runs at a time. Each case has a service of its own."""
import unittest

from durable_writes import CONFIG, consul, done, nacos, native

# isort: split
import cluster
import musterd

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


def send(node, step):
    for name, case in CASES.items():
        for write in case[step]:
            done(write(node, name))


class LaterWrite(unittest.TestCase):
    def test_it_wins(self):
        with cluster.Cluster(2, config=CONFIG) as nodes:
            first, second = nodes
            send(first, 0)
            nodes.wait_equal()
            second.stop()
            second.close_log()
            send(first, 1)
            first.stop()
            first.close_log()
            second.restart()
            send(second, 2)
            first.restart()
            nodes.wait_equal()
            for name, (*_, statuses) in CASES.items():
                with self.subTest(name):
                    musterd.eventually(10, lambda name=name, statuses=statuses: self.check(nodes, name, statuses))

    def check(self, nodes, name, statuses):
        for node in nodes:
            instances = node.get(f"/v1/instances?service={name}").json()["instances"]
            # Nothing listens at the port of Nacos's instances, so their checks fail.
            field = "reported_status" if name == "disabled" else "status"
            self.assertEqual([one[field] for one in instances], statuses)


if __name__ == "__main__":
    musterd.main()
