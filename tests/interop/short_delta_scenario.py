#!/usr/bin/env python3
"""Goal: real Java clients that get short deltas miss no replacement, despite lost responses, connections and nodes.
Method: each client fetches every 3 s, through a proxy of its own. An instance is replaced just before each fault. The
hash stays the same, and the client must follow without a full list, except that of a repair."""
import contextlib
import itertools
import shutil
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import eureka
from cluster import Cluster
from drivers import all_drivers
from musterd import eventually
from servers import CACHE
from unreliable_proxy import Fault, UnreliableProxy

START_S, PATIENCE_S = 240, 90
FILLERS = 250  # a smaller delta stays whole
LONG_LEASE = eureka.lease(1000, 3000)
TIMES = {"EUREKA_CLIENT_REGISTRYFETCHINTERVALSECONDS": "3", "EUREKA_INSTANCE_LEASERENEWALINTERVALINSECONDS": "600",
         "EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS": "3000",
         "JAVA_TOOL_OPTIONS": "-Deureka.client.refresh.interval=3 -Deureka.lease.renewalInterval=600 "
                              "-Deureka.lease.duration=3000"}


class Scene(contextlib.ExitStack):
    """Two nodes, and one client."""

    def __init__(self, test, name, folder):
        super().__init__()
        self.test, self.name, self.folder = test, name, folder
        self.numbers, self.current = itertools.count(1), "shop-0"

    def start(self):
        self.nodes = self.enter_context(Cluster(2, config="[retention]\nchange_s = 1800\n"))
        self.fill(self.nodes[0])
        for instance_id in ("kept", self.current):  # a client that empties a service fetches the full list
            self.register(self.nodes[0], "SHOP", instance_id)
        self.proxy = self.enter_context(UnreliableProxy(*(node.port for node in self.nodes)))
        self.driver = all_drivers()[self.name]()
        self.callback(self.driver.kill)
        self.driver.start(self.proxy.base, self.folder, TIMES)
        self.driver.wait_ready(START_S)
        self.expect_current("the start")

    def register(self, node, app, instance_id):
        self.test.assertEqual(eureka.register(node, app, instance_id, leaseInfo=LONG_LEASE).status, 204)

    def fill(self, node):
        for _ in range(FILLERS):
            self.register(node, "FILLER", f"filler-{next(self.numbers)}")

    def replace(self, node=None):
        node = node or self.nodes[0]
        with self.proxy.lock:  # no fetch sees only a half of it
            self.test.assertEqual(node.delete(f"/eureka/apps/SHOP/{self.current}").status, 200)
            self.current = f"shop-{next(self.numbers)}"
            self.register(node, "SHOP", self.current)

    def expect_current(self, after):
        eventually(PATIENCE_S,
                   lambda: self.test.assertEqual(sorted(self.driver.find("SHOP")), ["kept", self.current]),
                   f"that {self.name} follows after {after}")

    def expect_short_deltas(self, shares=False):
        self.proxy.reset(shares)
        eventually(PATIENCE_S,
                   lambda: self.test.assertTrue(any(one.instances < FILLERS for one in self.proxy.fetches)),
                   f"a short delta for {self.name}")

    def lose_responses(self):
        for shares, body in itertools.product((False, True), (None, 0.5)):
            self.expect_short_deltas(shares)
            self.proxy.fault = Fault(self.replace, body)
            eventually(PATIENCE_S, lambda: self.test.assertIsNone(self.proxy.fault))
            with self.proxy.lock:  # the fault has ended
                pass
            self.expect_current(f"getting {body} of a body, with shares={shares}")
            # Spring drops its cookie after a failure, and is repaired. The empty delta for that must not come first.
            for before, one in itertools.pairwise(self.proxy.fetches):
                self.test.assertTrue(one.is_delta or (before.instances == 0 and before.cookie), (before, one))

    def share_a_connection(self):
        self.expect_short_deltas(shares=True)
        with self.proxy.lock:
            self.replace()
            headers = [("Host", "proxy"), ("User-Agent", "Apache-HttpClient/5")]
            self.proxy.forward(None, "GET", "/eureka/apps/delta", headers)
        self.expect_current("another reader on its connection")

    def fail_over_and_return(self):
        first, second = self.nodes
        self.expect_short_deltas()
        with self.proxy.lock:
            first.kill()
            self.replace(second)
        self.expect_current("a failover")
        self.expect_short_deltas()
        first.start()
        with self.proxy.lock:
            self.replace(second)
            second.stop()
        self.expect_current("a restart")


class ShortDeltas(unittest.TestCase):
    def play(self, name, folder):
        with Scene(self, name, folder) as scene:
            scene.start()
            if name != "spring":
                scene.replace()
                scene.expect_current("a replacement")
                eventually(PATIENCE_S, lambda: self.assertGreater(len(scene.proxy.fetches), 5))
                self.assertGreater(min(one.instances for one in scene.proxy.fetches), FILLERS)
            if name == "netflix":  # it returns no cookies
                return
            if name == "netflix-1":  # under this name, it stands for clients that keep their cookie after a failure
                scene.proxy.agent = "Apache-HttpClient/4.5.3"
            if name == "spring":  # tests/bench/sizing/load plays these habits
                eventually(PATIENCE_S, lambda: self.assertGreater(len(scene.proxy.fetches), 3))
                first, *later = scene.proxy.fetches
                self.assertEqual((first.is_delta, first.cookie), (False, None))
                for one in later:
                    self.assertTrue(one.is_delta and one.cookie and one.connection == first.connection, one)
            scene.lose_responses()
            scene.share_a_connection()
            scene.fail_over_and_return()

    def test_no_client_misses_a_replacement(self):
        folder = CACHE / "short-deltas"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        with ThreadPoolExecutor() as pool:
            plays = {name: pool.submit(self.play, name, folder) for name in ("spring", "netflix-1", "netflix")}
        for name, play in plays.items():
            with self.subTest(client=name):
                play.result()


if __name__ == "__main__":
    unittest.main(warnings="ignore")
