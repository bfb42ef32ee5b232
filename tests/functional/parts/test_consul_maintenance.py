#!/usr/bin/env python3
"""Goal: Consul's maintenance lasts until it is ended, and no longer, whichever node gets the requests.
Method: each case has a host and a service of its own. The nodes keep one tombstone, so they archive the others at once.
For a partition, only one of two nodes runs at a time."""
import functools
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from consul_calls import Consul, consul_port
from test_consul import CONFIG, soon

ARCHIVING = CONFIG + "[limits]\ntombstones = 1\n"

# The steps of each phase, and then the kinds of maintenance of each instance. `on` and `off` alone mean the host.
AFTER_ABSENCE = {
    "ended": ("add:a on remove:a", "off add:a add:b", {"a": "", "b": ""}),
    "lasts": ("add:a on remove:a", "add:b add:a", {"a": "node", "b": "node"}),
    "repeated": ("add:a on remove:a", "on add:b", {"b": "node"}),
    "ended-later": ("add:a on remove:a", "add:b off add:a", {"a": "", "b": ""}),
    "begun-again": ("add:a on remove:a", "off add:b on add:a", {"a": "node", "b": "node"}),
    "both-ended": ("add:a on on:a remove:a", "off add:a", {"a": ""}),
    "both": ("add:a on on:a remove:a", "add:a", {"a": "node"}),
    "service": ("add:a on:a remove:a", "add:a", {"a": ""}),
    "cancelled": ("add:a on:a cancel:a", "add:a", {"a": ""}),
    "undrained": ("add:a on remove:a", "undrain:a add:b", {"b": ""}),
    "operator": ("add:a drain:a on remove:a", "off add:a", {"a": "service"}),
}
# The phases are at both nodes, at the first, later at the second, and at both again.
ACROSS_PARTITION = {
    "unseen-host": ("", "add:a on", "off", "add:b", {"a": "", "b": ""}),
    "unseen-absent": ("", "add:a on remove:a", "off", "add:a add:b", {"a": "", "b": ""}),
    "unseen-heir": ("add:a on", "add:b", "off", "", {"a": "", "b": ""}),
    "later-heir": ("add:a on", "off", "add:b", "add:c", {"a": "", "b": "", "c": ""}),
    "later-return": ("add:a on remove:a", "off", "add:a", "", {"a": ""}),
    "earlier-neighbour": ("add:a", "add:b", "on", "", {"a": "node", "b": "node"}),
    "later-neighbour": ("add:a", "on remove:a", "add:b", "", {"b": "node"}),
    "begun-again": ("add:a on", "off add:b", "on", "", {"a": "node", "b": "node"}),
    "earlier-end": ("", "off", "add:a on", "", {"a": "node"}),
    "host-first": ("add:a on on:a", "off", "off:a", "", {"a": ""}),
    "service-first": ("add:a on on:a", "off:a", "off", "", {"a": ""}),
    "service-ended": ("add:a on:a", "off:a", "on", "", {"a": "node"}),
    "service-stays": ("add:a on", "off", "on:a", "", {"a": "service"}),
    "unseen-both": ("add:a", "on on:a", "off:a", "", {"a": "node"}),
    "unseen-service": ("add:a", "on on:a", "off", "", {"a": "service"}),
    "restarted": ("add:a on:a", "remove:a add:a", "on", "", {"a": "node"}),
    "undrained": ("add:a add:b on undrain:a", "", "", "", {"a": "", "b": "node"}),
}


def take_step(node: cluster.Node, host: Consul, service: str, step: str) -> None:
    verb, _, name = step.partition(":")
    if verb == "add":
        host.register(service, ID=name, Address=host.source.replace("127.", "10."))
    elif verb == "remove":
        host.put(f"agent/service/deregister/{name}")
    elif verb in ("on", "off"):
        path = f"service/maintenance/{name}" if name else "maintenance"
        host.put(f"agent/{path}?enable={str(verb == 'on').lower()}")
    else:
        path = f"/v1/services/{service}/instances/{name}@{host.source.replace('127.', '10.')}"
        reply = node.request("PUT" if verb == "drain" else "DELETE",
                             path + {"cancel": "", "drain": "/drain", "undrain": "/drain?all=true"}[verb])
        assert reply.status < 300, reply


def run_phase(node: cluster.Node, cases: dict, phase: int) -> None:
    for number, (service, case) in enumerate(cases.items(), 2):
        for step in case[phase].split():
            take_step(node, Consul(consul_port(node), f"127.0.0.{number}"), service, step)


def kinds(node: cluster.Node, service: str) -> dict[str, str]:
    return {one["Service"]["ID"]: " ".join(check["CheckID"].split("_")[1] for check in one["Checks"]
                                           if check["Status"] == "critical")
            for one in Consul(consul_port(node)).get(f"health/service/{service}").json()}


class Maintenance(unittest.TestCase):
    def finish_absence(self, node: cluster.Node) -> None:
        run_phase(node, AFTER_ABSENCE, 1)
        for service, case in AFTER_ABSENCE.items():
            with self.subTest(service):
                self.assertEqual(kinds(node, service), case[-1])

    def test_at_one_node(self) -> None:
        for restarts in False, True:
            with self.subTest(restarts=restarts), cluster.Node(cluster.free_port(), config=ARCHIVING) as node:
                run_phase(node, AFTER_ABSENCE, 0)
                if restarts:
                    node.crash()
                    node.restart()
                self.finish_absence(node)

    def test_at_a_node_that_never_saw_the_instances(self) -> None:
        first, second = self.enterContext(cluster.Cluster(2, config=ARCHIVING))
        second.crash()
        run_phase(first, AFTER_ABSENCE, 0)
        second.restart(wipe=True)
        self.finish_absence(second)

    def test_across_a_partition(self) -> None:
        first, second = nodes = self.enterContext(cluster.Cluster(2, config=ARCHIVING))
        run_phase(first, ACROSS_PARTITION, 0)
        nodes.wait_equal()
        second.stop()
        run_phase(first, ACROSS_PARTITION, 1)
        first.stop()
        second.restart()
        run_phase(second, ACROSS_PARTITION, 2)
        first.restart()
        nodes.wait_equal()
        run_phase(first, ACROSS_PARTITION, 3)
        for node in nodes:
            for service, case in ACROSS_PARTITION.items():
                with self.subTest(service):
                    soon(functools.partial(kinds, node, service), case[-1])


if __name__ == "__main__":
    musterd.main()
