#!/usr/bin/env python3
"""Goal: the console shows what has failed, and never passes old data for new.
Method: Chromium watches three real nodes while a program is killed, the cluster splits, and nodes freeze and die."""
import unittest

from scene import SplittableCluster, done, path_of, shop
from tab import Tab

# isort: split
from browser import Chromium
from health.test_crash import LEARNED, Program
from musterd import main


class Faults(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SplittableCluster())
        self.tab = Tab(self.enterContext(Chromium()), f"http://{self.nodes[0].address}/")
        self.addCleanup(lambda: self.assertEqual(self.tab.errors(), []))
        shop(self.nodes[1])
        self.tab.sees("Every service is up", "3 of 3 reachable", absent=["Unreachable:"])

    def test_kills_of_a_program_of_a_peer_and_of_the_node_that_serves_the_page(self):
        tab, (own, second, third) = self.tab, self.nodes
        tab.go("#/services/orders/orders-1", "Last renewal Known only at its home node")
        tab.go("#/")
        program = Program(second, "c1")
        try:
            program.renew(LEARNED)
        finally:
            program.kill()
        tab.sees("crash has no instance UP", "c1: It crashed at", f"connections from {second.address}",
                 f"127.0.0.1:{program.port} refuses connections")
        third.crash()
        tab.sees(f"Node {third.address} is unreachable", "This side: 2 nodes", "Unreachable: 1 node")
        tab.sees("crash has no instance UP", within="h1")
        tab.sees("1 of 3 nodes is unreachable", within=".verdict")
        self.assertEqual(tab.barriers(), [])
        tab.go("#/services/orders", f"The list is incomplete. Node {third.address} is unreachable.")
        with own.frozen():
            tab.sees("The node does not respond. What you see is", "orders-1")
        tab.sees("Live", absent=["What you see is"])
        own.crash()
        tab.sees("The node does not respond. What you see is", "orders-1")
        self.assertEqual(tab.barriers(), [])
        tab.go("#/services/catalog")
        tab.sees("This view has no data", absent=["orders-1"])
        own.restart()
        tab.sees("catalog-6", "Live")

    def test_a_split_from_both_sides_and_its_end(self):
        tab, (own, _, third) = self.tab, self.nodes
        self.nodes.cut_off(third)
        tab.sees("1 of 3 nodes is unreachable", "This side: 2 nodes", "Unreachable: 1 node", absent=["isolated"])
        tab.open(f"http://{third.address}/")
        tab.sees("This node is isolated.", "2 of 3 nodes are unreachable", "This side: 1 node", "Unreachable: 2 nodes")
        done(own.put(path_of("orders", "orders-1") + "/drain", {"reason": "during the split"}))
        self.nodes.rejoin(third)
        tab.sees("3 of 3 reachable", "during the split", absent=["Unreachable:", "isolated"])

        own.stop()
        tab.go("#/nodes", f"Node {own.address} was shut down", "cluster.secret_file")
        own.config += "[lease]\nduration_s = 200\n"
        own.restart()
        tab.sees(f"Node {own.address} has a different configuration lease.", "Differs at a peer")
        self.assertEqual(tab.barriers(), [])


if __name__ == "__main__":
    main()
