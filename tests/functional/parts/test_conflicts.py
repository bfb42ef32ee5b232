#!/usr/bin/env python3
"""Goal: drains, patches and checks that were written on both sides of a partition merge part by part.
Method: of two nodes, only one runs at a time. Each service has one conflict."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from consul_calls import Consul, consul_port
from test_consul import CONFIG, soon

HOST = "127.0.0.2"


def path(service):
    return f"/v1/services/{service}/instances/{service}@{HOST}"


def ttl(name):
    return {"CheckID": name, "Name": name, "TTL": "1h", "Status": "passing"}


def weighing(weight):
    return {"check": {"kind": "none"}, "metadata": {"weight": weight}}


def shown(node, service):
    """The status, the owners of drains, the weight and the colour."""
    one = node.get(path(service)).json()
    drains = one["override"].get("drains", [{}]) if one["override"] else []
    return one["status"], [each.get("owner") for each in drains], *map(one["metadata"].get, ("weight", "color"))


class Conflicts(unittest.TestCase):
    def write(self, method, service, rest, body=None):
        self.assertLess(self.node.request(method, path(service) + rest, body=body).status, 300)

    def go_to(self, node):
        self.node.stop()
        self.node = node
        node.restart()
        return Consul(consul_port(node), HOST)

    def test_five_conflicts(self):
        first, second = nodes = self.enterContext(cluster.Cluster(2, config=CONFIG))
        self.node, agent = first, Consul(consul_port(first), HOST)
        for service in ("owners", "patches", "reasons"):
            self.write("PUT", service, "", weighing("10"))
        agent.register("checks", Checks=[ttl("x"), ttl("y")])
        agent.register("returns", Check=ttl("old"))
        for service in ("owners", "returns"):
            self.write("PUT", service, "/drain", {"owner": "deploy"})
        for service in ("patches", "returns"):
            self.write("PATCH", service, "/metadata", {"weight": "20"})
        agent.put("agent/service/maintenance/returns?enable=true")
        nodes.wait_equal()
        second.stop()

        self.write("PUT", "owners", "/drain", {"owner": "hosts"})
        self.write("PATCH", "patches", "/metadata", {"weight": "30", "color": "red"})
        agent.put("agent/check/fail/y")
        agent.put("agent/service/deregister/returns")
        self.write("PUT", "reasons", "/drain", {"owner": "deploy", "reason": "r1"})
        self.write("PUT", "reasons", "/drain", {"reason": "r2"})

        agent = self.go_to(second)
        self.write("DELETE", "owners", "/drain?all=true")
        self.write("DELETE", "patches", "/metadata?key=weight")
        agent.put("agent/check/deregister/y")
        agent.register("returns", Check=ttl("new"))
        self.write("DELETE", "reasons", "/drain?reason=r1")
        self.write("DELETE", "reasons", "/drain")

        agent = self.go_to(first)
        self.write("PUT", "owners", "/drain", {"owner": "audit"})
        self.write("PUT", "patches", "", weighing("40"))
        agent.put("agent/check/register", {**ttl("z"), "ServiceID": "checks"})

        agent = self.go_to(second)
        agent.put("agent/check/warn/x")
        first.restart()
        expected = {"owners": ("OUT_OF_SERVICE", ["audit"], "10", None), "patches": ("UP", [], "40", "red"),
                    "checks": ("UP", [], None, None), "returns": ("OUT_OF_SERVICE", ["deploy"], None, None),
                    "reasons": ("UP", [], "10", None)}
        nodes.wait_equal()
        soon(lambda: [{service: shown(node, service) for service in expected} for node in nodes], [expected] * 2)
        self.assertEqual(agent.states("checks"), {"x": "warning", "z": "passing"})
        self.assertEqual(set(agent.states("returns")), {"new", "_service_maintenance:returns"})


if __name__ == "__main__":
    musterd.main()
