#!/usr/bin/env python3
"""Goal: every node gives an operator complete information, and names the nodes by their addresses.
Method: three real nodes. One dies, shuts down and starts again, or preserves instances that no longer renew."""
import re
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from musterd import eventually

SERVICE = "/v1/services/orders/instances"


def what_happened(node, service="orders"):
    """The events of a node, without their numbers, which differ between nodes."""
    events = node.get(f"/v1/events?service={service}&limit=1000").json()["events"]
    return sorted(str({key: value for key, value in event.items() if key != "number"}) for event in events)


def peer(node, other):
    return next(one for one in node.peers()["peers"] if one["address"] == other.address)


class Death(unittest.TestCase):
    def test_the_death_and_return_of_a_node_are_logged_once_with_its_address(self):
        with cluster.Cluster() as nodes:
            dead, *others = nodes
            dead.put(f"{SERVICE}/a", {"lease": {"interval_s": 600, "duration_s": 3000}})
            nodes.wait_equal()
            dead.crash()
            for node in others:
                line = node.wait_for_log(rf"warning.* node unreachable address={dead.address} .*instances=1:")
                self.assertIn("last_message_s_ago=", line.string)
                self.check_answers(node, dead, others)
            others[1].stop()
            others[1].restart()
            eventually(20, lambda: others[0].linked_to(1), "the link to the node that was started again")
            for node in others:
                self.check_answers(node, dead, others)
            dead.restart()
            others[0].wait_for_log(rf"info.* node back address={dead.address} away_s=")
            logged = [line for line in others[0].lines if f"node unreachable address={dead.address}" in line]
            self.assertEqual(len(logged), 1, logged)
            for node in others:
                eventually(10, lambda node=node: self.assertIsNone(peer(node, dead)["unreachable_since"]), "its return")

    def check_answers(self, node, dead, others):
        """Checks what `node` reports about the dead node. `node` may have started after the other one died, and may
        never have had a link to it."""
        shown = peer(node, dead)
        self.assertEqual((shown["state"], shown["ready"], shown["linked"]), ("unreachable", False, False))
        self.assertRegex(shown["unreachable_since"], r"^\d{4}-\d\d-\d\dT")
        self.assertIn(dead.address, [one["address"] for one in node.get("/v1/diff").json()["peers"]])
        self.assertEqual(node.get("/v1/self-preservation").json()["missing_nodes"], [dead.address])
        status = node.get("/eureka/status", accept="application/json").json()["applicationStats"]
        self.assertEqual(status["unavailable-replicas"], f"http://{dead.address}/eureka/,")
        text = node.get("/metrics").text
        labels = set(re.findall(r'muster_peer_linked\{peer="([^"]+)"\}', text))
        self.assertEqual(labels, {one.address for one in [dead, *others] if one is not node})
        for name in ("linked", "ready", "equal"):
            self.assertIn(f'muster_peer_{name}{{peer="{dead.address}"}} 0\n', text)

    def test_a_shutdown_is_not_reported_as_a_failure(self):
        with cluster.Cluster() as nodes:
            leaving, *others = nodes
            leaving.stop()
            for node in others:
                node.wait_for_log(rf"info.* node left address={leaving.address} ")
                self.assertEqual(peer(node, leaving)["state"], "left")
                self.assertEqual(node.get("/v1/self-preservation").json()["missing_nodes"], [])
            leaving.start()
            for node in others:
                node.wait_for_log(rf"info.* node back address={leaving.address} ")
                self.assertNotIn("unreachable", node.log_tail(1000))


class Reasons(unittest.TestCase):
    def test_every_node_reports_who_made_a_change_also_after_a_restart(self):
        with cluster.Cluster(config=cluster.SNAPSHOTS) as nodes:
            for name in ("a", "b", "c"):
                nodes[0].put(f"{SERVICE}/{name}", {})
            nodes.wait_equal()
            nodes[1].delete(f"{SERVICE}/a")
            nodes[2].put(f"{SERVICE}/b/drain", {"reason": "disk", "by": "ops"})
            nodes.wait_equal()
            expected = what_happened(nodes[0])
            self.assertEqual(len(expected), 5)
            for node in nodes:
                self.assertEqual(what_happened(node), expected)
            for wipe in (False, True):
                nodes[0].stop()
                nodes[0].restart(wipe=wipe)
                nodes.wait_linked()
                again = what_happened(nodes[0])
                for cause, by, node in (("cancelled", "127.0.0.1", nodes[1]), ("drained", "ops", nodes[2])):
                    event = next(one for one in expected if cause in one)
                    self.assertIn(f"'by': '{by}', 'node_address': '{node.address}'", event)
                    self.assertIn(event, again)


class Preservation(unittest.TestCase):
    def renew(self, node, names, until):
        while not until.wait(0.4):
            node.post("/v1/renew", {"instances": [{"service": "orders", "id": name} for name in names]})

    def test_any_node_explains_and_releases_a_preservation_of_another_node(self):
        names = [f"i{number}" for number in range(30)]
        with cluster.Cluster() as nodes:
            for number, name in enumerate(names):
                body = {"address": f"10.1.2.{number}", "lease": {"interval_s": 1, "duration_s": 4}}
                nodes[0].put(f"{SERVICE}/{name}", body)
            done = threading.Event()
            renewing = threading.Thread(target=self.renew, args=(nodes[0], names[:20], done))
            renewing.start()
            try:
                self.explained_and_released(nodes)
            finally:
                done.set()
                renewing.join()

    def explained_and_released(self, nodes):
        def shown(node):
            scopes = node.get("/v1/self-preservation").json()["scopes"]
            self.assertEqual([(scope["node_address"], scope["preserved_count"]) for scope in scopes], [(nodes[0].address, 10)])
            return scopes[0]
        for node in nodes:
            eventually(30, lambda node=node: shown(node), "the preservation")
        scope = shown(nodes[2])
        path = f"/v1/self-preservation/{scope['kind']}/{scope['name']}"
        with nodes[0].frozen():
            refused = nodes[1].delete(path)
        self.assertEqual(refused.status, 503)
        self.assertIn(nodes[0].address, refused.json()["detail"])
        self.assertEqual(nodes[2].delete(path).status, 204)

        def gone():
            for node in nodes:
                self.assertEqual(len(node.ids("orders")), 20)
                self.assertEqual(node.get("/v1/self-preservation").json()["scopes"], [])
        eventually(30, gone, "the end of it")
        for node in nodes:
            ended = [one for one in node.get("/v1/events?limit=1000").json()["events"] if one["cause"] == "preservation_ended"]
            self.assertEqual([(one["by"], one["node_address"]) for one in ended], [("127.0.0.1", nodes[0].address)])


if __name__ == "__main__":
    musterd.main()
