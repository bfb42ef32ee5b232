#!/usr/bin/env python3
"""Goal: a real Eureka client that has missed the replacement of an instance follows it, although the hash is the same.
Method: the clients share one address, and read every 3 s. They are stopped until the change has left the delta."""
import shutil
import signal
import sys
import tempfile
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import eureka
from drivers import all_drivers
from musterd import Daemon, eventually
from servers import CACHE

START_S = 240
PATIENCE_S = 40
TIMES = {"EUREKA_CLIENT_REGISTRYFETCHINTERVALSECONDS": "3", "MUSTER_INTERVAL_S": "3", "MUSTER_LEASE_S": "600",
         "EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS": "600",
         "JAVA_TOOL_OPTIONS": "-Deureka.lease.duration=600"}


class LateReaders(unittest.TestCase):
    def follow(self, driver, version, seconds):
        eventually(seconds, lambda: self.assertEqual(list(driver.find("SHOP")), [version]), f"{driver.name}: {version}")

    def test_clients_follow_a_replacement_that_has_left_the_delta(self):
        folder = CACHE / "late-readers"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        node = self.enterContext(Daemon(config="[retention]\nchange_s = 16\n"))
        self.assertEqual(eureka.register(node, "SHOP", "old", leaseInfo=eureka.lease(1000, 3000)).status, 204)
        drivers = [all_drivers()[name]() for name in ("python", "spring", "netflix")]
        for driver in drivers:
            self.addCleanup(driver.kill)
            driver.start(f"http://127.0.0.1:{node.port}/eureka", folder, TIMES)
        for driver in drivers:
            driver.wait_ready(START_S)
            self.follow(driver, "old", START_S)

        def delta_is_empty():
            self.assertNotIn(b"actionType", node.get("/eureka/apps/delta").body)

        eventually(PATIENCE_S, delta_is_empty, "that the clients' own registrations leave the delta")
        for driver in drivers:
            driver.process.send_signal(signal.SIGSTOP)
        self.assertEqual(node.delete("/eureka/apps/SHOP/old").status, 200)
        self.assertEqual(eureka.register(node, "SHOP", "new", leaseInfo=eureka.lease(1000, 3000)).status, 204)
        eventually(PATIENCE_S, delta_is_empty, "that the replacement leaves the delta")
        for driver in drivers:
            driver.process.send_signal(signal.SIGCONT)
        for driver in drivers:
            with self.subTest(client=driver.name):
                self.follow(driver, "new", PATIENCE_S)

    def test_python_follows_at_another_node_with_the_same_revision_and_hash(self):
        # The second node takes the unknown client for a sign of lost data, and refuses deltas for about one interval.
        first, second = (self.enterContext(Daemon(config="[lease]\ninterval_s = 3\n")) for _ in range(2))
        for node, name in ((first, "kept"), (second, "kept"), (second, "new")):
            self.assertEqual(eureka.register(node, "SHOP", name, leaseInfo=eureka.lease(1000, 3000)).status, 204)
        driver = all_drivers()["python"]()
        self.addCleanup(driver.kill)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        driver.start(f"http://127.0.0.1:{first.port}/eureka/,http://127.0.0.1:{second.port}/eureka", folder, TIMES)
        driver.wait_ready(START_S)
        self.assertEqual(eureka.register(first, "SHOP", "old", leaseInfo=eureka.lease(1000, 3000)).status, 204)
        eventually(PATIENCE_S, lambda: self.assertEqual(sorted(driver.find("SHOP")), ["kept", "old"]))
        first.stop()
        eventually(PATIENCE_S, lambda: self.assertEqual(sorted(driver.find("SHOP")), ["kept", "new"]))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
