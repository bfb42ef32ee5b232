#!/usr/bin/env python3
"""Goal: all nodes may have the same list of peers. The list may have duplicates, and may change at any time. Nodes that
are not in it are refused, and /v1/peers gives the reason.
Method: real nodes whose lists have their own addresses, duplicates and host names. The lists change in a file, and by
SIGHUP."""
import json
import os
import shutil
import signal
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from cable import Cable
from musterd import eventually

SECRET = "a secret of sixteen"


def lists(peers, more=""):
    return "[cluster]\npeers = [" + ", ".join(f'"{peer}"' for peer in peers) + f"]\n{more}"


class Nodes(unittest.TestCase):
    """Creates nodes for a test, and removes them at its end."""

    def node(self, *options, **more):
        node = cluster.Node(cluster.free_port(), *options, **more)
        self.addCleanup(node.clean)
        return node

    def stop(self, *nodes):
        for node in nodes:
            node.stop()

    def linked(self, count, *nodes):
        for node in nodes:
            eventually(cluster.LINKED_SECONDS, lambda node=node: node.linked_to(count), "the links")

    def one_registry(self, *nodes):
        for number, node in enumerate(nodes):
            node.put(f"/v1/services/one/instances/i{number}", {})
        for node in nodes:
            eventually(20, lambda node=node: self.assertEqual(len(node.ids("one")), len(nodes)), "one registry")


class Lists(Nodes):
    def test_all_nodes_have_the_same_list_with_duplicates(self):
        nodes = [self.node() for _ in range(3)]
        first, second, third = (node.port for node in nodes)
        careless = [f"127.0.0.1:{first}", f"http://localhost:{first}/eureka/", f"localhost:{second}",
                    f"http://127.0.0.1:{second}", f"http://127.0.0.1:{second}/", f"http://LOCALHOST:{third}/",
                    f"127.0.0.1:{third}"]
        for node in nodes:
            node.options = [word for peer in careless for word in ("--peer", peer)]
            node.start(wait_ready=False)
        self.linked(2, *nodes)
        self.one_registry(*nodes)
        for node in nodes:
            eventually(30, lambda node=node: self.shows(node, careless), "the state of each entry")
        self.stop(*nodes)

    def shows(self, node, careless):
        """Checks that /v1/peers shows the node's own addresses as its own, and all others as connected. The node finds
        out which addresses are its own by connecting to them."""
        found = node.peers()
        self.assertEqual(found["expected"], 2)
        self.assertEqual([one["address"] for one in found["addresses"]], careless)
        states = [one["state"] for one in found["addresses"]]
        own = sum(f":{node.port}" in peer for peer in careless)
        self.assertEqual((states.count("ourselves"), states.count("connected")), (own, len(careless) - own), found)

    def test_an_unknown_host_is_reported_and_the_other_peers_are_linked(self):
        first, second = self.node(), self.node()
        first.config, second.config = lists([second.address]), lists([first.address, "no.such.host.invalid:1"])
        for node in (first, second):
            node.start(wait_ready=False)
        self.linked(1, second)
        wrong = second.entry("no.such.host.invalid:1")
        eventually(30, lambda: self.assertTrue(second.entry("no.such.host.invalid:1").get("reason")), "a reason")
        self.assertIn(wrong["state"], ("unresolved", "connecting"))
        self.stop(first, second)

    def test_a_file_of_peers_that_changes_adds_and_removes_a_node(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "peers")
            nodes = [self.node() for _ in range(3)]

            def write(members):
                with open(path + ".new", "w", encoding="utf-8") as file:
                    file.write("# the nodes\n" + "".join(f"{node.address}\n" for node in members))
                os.replace(path + ".new", path)
            write(nodes[:2])
            for node in nodes:
                node.config = f'[cluster]\npeers_file = "{path}"\n'
            for node in nodes[:2]:
                node.start(wait_ready=False)
            self.linked(1, *nodes[:2])
            nodes[0].put("/v1/services/file/instances/a", {})
            write(nodes)
            nodes[2].start()
            self.linked(2, *nodes)
            self.assertEqual(nodes[2].ids("file"), ["a"])
            os.unlink(path)  # the last list stays in use
            nodes[0].wait_for_log("warning .*cannot be read")
            self.linked(2, *nodes)
            write([])
            nodes[0].wait_for_log("warning .*lists no nodes any more")
            self.linked(2, *nodes)
            write(nodes[:2])
            for node in nodes[:2]:
                eventually(30, lambda node=node: self.assertEqual(node.peers()["expected"], 1), "the shorter list")
            self.stop(*nodes)

    def test_sighup_applies_a_changed_list_of_peers(self):
        first, second = self.node(), self.node()
        first.config, second.config = lists([]), lists([])
        first.start()
        second.start()
        first.put("/v1/services/met/instances/a", {})
        second.put("/v1/services/met/instances/b", {})
        for node in (first, second):
            node.write_config(lists([first.address, second.address]))
            node.signal(signal.SIGHUP)
        self.linked(1, first, second)
        for node in (first, second):
            eventually(20, lambda node=node: self.assertEqual(node.ids("met"), ["a", "b"]),
                       "one registry with the instances of both")
        for node in (first, second):
            node.write_config(lists([]))
            node.signal(signal.SIGHUP)
        self.linked(0, first, second)
        second.put("/v1/services/met/instances/c", {})
        self.assertEqual((first.ids("met"), second.ids("met")), (["a", "b"], ["a", "b", "c"]),
                         "two separate registries again")
        self.stop(first, second)


class Balanced(Nodes):
    def test_nodes_that_are_given_one_balanced_address_are_one_registry(self):
        nodes = [self.node() for _ in range(3)]
        with Cable(*(node.port for node in nodes), in_turn=True) as balanced:
            for node in nodes:
                node.options = ["--peer", balanced.address]
                node.start(wait_ready=False)
            self.linked(2, *nodes)
            self.one_registry(*nodes)
            for node in nodes:
                others = {other.address: "connected" for other in nodes if other is not node}
                eventually(30, lambda node=node, others=others: self.discovered(node, others),
                           "the addresses of the other nodes")
            self.stop(*nodes)

    def discovered(self, node, others):
        found = node.peers()
        self.assertEqual({one["endpoint"]: one["state"] for one in found["discovered"]}, others, found)
        self.assertEqual(found["expected"], len(others))

    def test_a_list_that_leads_only_to_the_node_itself_is_reported(self):
        node = self.node()
        with Cable(node.port) as balanced:
            node.options = ["--peer", balanced.address]
            node.start()
            node.wait_for_log("warning .*every entry of cluster.peers leads to this node itself")
            self.stop(node)


class Unlisted(Nodes):
    """Nodes without a secret."""

    def test_a_node_without_a_list_accepts_no_links_and_both_sides_report_it(self):
        first, second = self.node(), self.node()
        first.start()
        second.config = lists([first.address])
        second.start(wait_ready=False)
        for node in (first, second):
            node.wait_for_log("warning .*peer refused .*neither cluster.secret nor cluster.peers; set one")
        refused = first.peers()["refused"]
        self.assertEqual([(one["cause"], one["address"], one["dialed"]) for one in refused],
                         [("unlisted", second.address, False)])
        self.assertEqual(second.entry(first.address)["state"], "refused")
        metrics = first.get("/metrics").text
        self.assertRegex(metrics, r'muster_peer_refusals_total{cause="unlisted"} [1-9]')
        self.assertRegex(second.get("/metrics").text, r'muster_peer_addresses{state="refused"} 1')
        eventually(10, lambda: self.assertGreaterEqual(first.peers()["refused"][0]["count"], 6), "more attempts")
        for node in (first, second):
            self.assertEqual(sum("peer refused" in line for line in node.lines), 1, node.log_tail())
        self.stop(first, second)

    def test_two_clusters_stay_apart_when_an_address_changes_hands(self):
        blue, moved, green = (self.node() for _ in range(3))
        blue.config = moved.config = lists([blue.address, moved.address])
        for node in (blue, moved):
            node.start(wait_ready=False)
        self.linked(1, blue, moved)
        blue.put("/v1/services/blue/instances/a", {})
        moved.stop()
        shutil.rmtree(moved.data_dir)
        green.config = moved.config = lists([moved.address, green.address])
        for node in (green, moved):
            node.start(wait_ready=False)
        self.linked(1, green)
        green.put("/v1/services/green/instances/a", {})
        blue.wait_for_log("warning .*peer refused .*is not in cluster.peers of the called node")
        self.linked(1, moved)
        self.assertEqual([node.ids("blue") for node in (blue, moved, green)], [["a"], [], []])
        eventually(10, lambda: self.assertEqual([node.ids("green") for node in (blue, moved, green)], [[], ["a"], ["a"]]))
        self.stop(blue, moved, green)

    def test_nodes_that_connect_from_other_addresses_than_they_listen_on(self):
        nodes = [self.node() for _ in range(3)]
        for number, node in enumerate(nodes):
            node.listen = f"127.0.0.{number + 2}:{node.port}"
        config = lists([node.listen for node in nodes])
        for node in nodes:
            node.config = config
            node.start(wait_ready=False)
        for node in nodes:
            eventually(cluster.LINKED_SECONDS, lambda node=node: self.assertEqual(self.linked_at(node), 2), "the links")
            self.assertFalse([line for line in node.lines if "peer refused" in line])
        for node in nodes:
            node.signal(signal.SIGTERM)
            self.assertEqual(node.wait(), 0)

    @staticmethod
    def linked_at(node):
        with urllib.request.urlopen(f"http://{node.listen}/v1/peers", timeout=10) as answer:
            return sum(peer["linked"] for peer in json.load(answer)["peers"])


class Strangers(Nodes):
    def refused(self, one, other, *reasons):
        """Starts two nodes with these settings. Both must refuse the other and give a reason, and neither may be
        ready."""
        first, second = self.node(), self.node()
        for node, more in ((first, one), (second, other)):
            node.config = lists([first.address, second.address], more)
            node.start(wait_ready=False)
        for node, peer in ((first, second), (second, first)):
            def shown(node=node, peer=peer):
                entry = node.entry(peer.address)
                self.assertEqual(entry["state"], "refused", entry)
                self.assertTrue(any(reason in entry["reason"] for reason in reasons), entry)
            eventually(30, shown, "the reason")

            def closed(node=node, peer=peer):
                answer = node.get("/readyz")
                self.assertEqual(answer.status, 503)
                detail = answer.json()["detail"]
                self.assertIn(peer.address, detail)
                self.assertTrue(any(reason in detail for reason in reasons), detail)
            eventually(10, closed, "a response with the reason")
        first.put("/v1/services/mine/instances/a", {})
        text = str(first.peers()) + str(first.get("/v1/node").json()) + first.log_tail(1000)
        self.assertNotIn(SECRET, text)
        self.stop(first, second)

    def test_another_cluster_is_refused(self):
        self.refused('id = "blue"\n', 'id = "green"\n', "cluster")

    def test_another_secret_is_refused(self):
        self.refused(f'secret = "{SECRET}"\n', f'secret = "{SECRET[::-1]}"\n', "cluster.secret")

    def test_a_node_without_the_secret_is_refused(self):
        self.refused(f'secret = "{SECRET}"\n', "", "cluster.secret")

    def test_a_node_with_data_serves_it_although_its_peer_refuses_it(self):
        first, second = self.node(), self.node()
        first.config, second.config = lists([]), lists([], f'secret = "{SECRET}"\n')
        first.start()
        first.put("/v1/services/mine/instances/a", {})
        first.stop()
        second.start()
        first.config = lists([second.address], f'secret = "{SECRET[::-1]}"\n')
        first.start()
        self.assertEqual(first.ids("mine"), ["a"])
        eventually(30, lambda: self.assertEqual(first.entry(second.address)["state"], "refused"), "the refusal")
        self.stop(first, second)

    def test_nodes_with_the_same_secret_are_linked(self):
        with cluster.Cluster(2, config=f'[cluster]\nsecret = "{SECRET}"\n') as nodes:
            self.one_registry(*nodes)


if __name__ == "__main__":
    musterd.main()
