#!/usr/bin/env python3
"""Goal: a node that stutters, a wrong wall clock and a restart of all nodes without data do no harm to callers.
Method: three real nodes. Signals stop one of them, and libfaketime moves its wall clock but not its monotonic clock.
The simulator tests the exact times."""
import contextlib
import os
import signal
import sys
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
import wrong_clock
from eureka import read, register
from musterd import eventually

CONFIG = "[self_preservation]\nenabled = false\n[snapshot]\nperiod_ms = 500\n"
LASTING = {"lease": {"interval_s": 600, "duration_s": 3000}}
SHORT = {"lease": {"interval_s": 1, "duration_s": 3}}
WEEK_S = 7 * 86400


def path(name):
    return f"/v1/services/orders/instances/{name}"


def set_clock(node, offset_s):
    file = os.path.join(node.folder, "offset")
    wrong_clock.set_offset(file, offset_s)
    node.environment = wrong_clock.following(file)


def stored_lead_s(node):
    """How far the mark in the data directory is ahead of the true time."""
    with open(os.path.join(node.data_dir, "clock"), encoding="ascii") as file:
        return (int(file.read(16), 16) >> 16) / 1000 - time.time()


@contextlib.contextmanager
def stuttering(node):
    ended = threading.Event()

    def stutter():
        while not ended.wait(0.1):
            node.signal(signal.SIGSTOP)
            ended.wait(0.6)
            node.signal(signal.SIGCONT)
    thread = threading.Thread(target=stutter)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


class BadTimes(unittest.TestCase):
    def start(self):
        nodes = cluster.Cluster(config=CONFIG)
        set_clock(nodes[0], 0)
        return self.enterContext(nodes)

    def expect_everywhere(self, nodes, names):
        for node in nodes:
            eventually(20, lambda node=node: self.assertEqual(node.ids("orders"), names), node.address)

    def expect_shifted(self, node, offset_s):
        """Registers an instance. Without this check, a libfaketime that does nothing would pass the test."""
        register(node, "ORDERS", "meanwhile")
        stamp_s = read(node, "ORDERS", "meanwhile")["leaseInfo"]["registrationTimestamp"] / 1000
        self.assertAlmostEqual(stamp_s, time.time() + offset_s, delta=60)

    def expect_no_harm(self, nodes):
        """Restarts the node with its data. The drain must still be there, and the node must be part of the cluster."""
        nodes[0].stop()
        nodes[0].restart()
        nodes.wait_linked()
        nodes[0].put(path("later"), LASTING)
        self.expect_everywhere(nodes, ["drained", "later", "meanwhile"])
        for node in nodes:
            self.assertEqual(node.get(path("drained")).json()["status"], "OUT_OF_SERVICE")
            self.assertIn(b"\nmuster_peer_clocks_refused_total 0\n", node.get("/metrics").raw)

    def drain(self, node):
        node.put(path("drained"), LASTING)
        self.assertEqual(node.put(path("drained") + "/drain", {"ttl_s": 600}).status, 200)

    def test_a_node_that_stutters_evicts_its_dead_and_no_live_instance(self):
        nodes = self.start()
        with stuttering(nodes[0]):
            for name in ("live", "dead"):
                nodes[0].put(path(name), SHORT)

            def only_live():
                self.assertLess(nodes[0].put(path("live") + "/renew").status, 300)
                self.assertEqual(nodes[1].ids("orders"), ["live"])
            eventually(12, only_live, "the eviction")

    def test_a_clock_that_is_a_week_ahead_for_a_while_leaves_no_trace(self):
        nodes = self.start()
        self.drain(nodes[0])
        nodes[0].put(path("dead"), SHORT)
        set_clock(nodes[0], WEEK_S)
        self.expect_shifted(nodes[0], WEEK_S)
        self.expect_everywhere(nodes, ["drained", "meanwhile"])
        self.assertLess(stored_lead_s(nodes[0]), 600)
        set_clock(nodes[0], 0)
        self.expect_no_harm(nodes)

    def test_a_node_that_starts_a_year_ahead_stays_in_the_cluster(self):
        nodes = self.start()
        self.drain(nodes[0])
        nodes[0].stop()
        set_clock(nodes[0], 52 * WEEK_S)
        nodes[0].restart()
        self.expect_shifted(nodes[0], 52 * WEEK_S)
        eventually(10, lambda: self.assertLess(stored_lead_s(nodes[0]), 600), "a lower mark")
        set_clock(nodes[0], 0)
        self.expect_no_harm(nodes)

    def test_after_a_loss_of_all_data_deltas_wait_at_all_nodes_until_instances_have_returned(self):
        # With this default interval, the wait takes 8 s.
        nodes = self.enterContext(cluster.Cluster(config="[lease]\ninterval_s = 6\n"))
        register(nodes[0], "ORDERS", "a")
        self.assertEqual(nodes[0].get("/eureka/apps/delta").status, 200)
        nodes.together(cluster.Node.crash)
        nodes.together(lambda node: node.restart(wipe=True))
        nodes.wait_linked()
        self.assertEqual(nodes[0].put("/eureka/apps/ORDERS/a").status, 404)
        register(nodes[0], "ORDERS", "a")
        self.expect_everywhere(nodes, ["a"])
        for node in nodes:
            self.assertEqual(node.get("/eureka/apps/delta").status, 503)
            self.assertEqual(node.get("/v1/services/orders").headers["muster-refilling"], "true")
            self.assertEqual(node.get("/eureka/apps").status, 200)
        for node in nodes:
            eventually(30, lambda node=node: self.assertEqual(node.get("/eureka/apps/delta").status, 200), "deltas")
            eventually(5, lambda node=node: self.assertNotIn("muster-refilling", node.get("/v1/services").headers))


if __name__ == "__main__":
    musterd.main()
