#!/usr/bin/env python3
"""Goal: repairs heal the list of each real client, and none hangs, warns or loses an instance meanwhile.
Method: a proxy falsifies an instance in each client's first list, which no hash shows. Other instances are replaced all
the time, and every look at the client's list must find those that stay."""
import gzip
import itertools
import re
import shutil
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import eureka
from drivers import all_drivers
from musterd import Daemon, eventually
from servers import CACHE
from unreliable_proxy import UnreliableProxy

START_S, PATIENCE_S, REPAIRS = 240, 120, 4
CLIENTS = ("spring", "netflix", "netflix-1", "python", "js-delta")
CONFIG = "[retention]\nchange_s = 12\n[eureka]\nrepair_period_s = 10\n"
LONG_LEASES = {"MUSTER_LEASE_S": "600", "EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS": "600",
               "JAVA_TOOL_OPTIONS": "-Deureka.lease.duration=600"}
KEPT = {f"kept-{number}" for number in range(20)}


class FalsifyingProxy(UnreliableProxy):
    has_falsified = False

    def forward(self, upstream, method, path, headers, body=b""):
        response, body = super().forward(upstream, method, path, headers, body)
        plain = gzip.decompress(body) if response.getheader("Content-Encoding") else body
        if not self.has_falsified and b"genuine" in plain:
            self.has_falsified, body = True, plain.replace(b"genuine", b"falsified")
            del response.headers["Content-Encoding"]
            response.headers.replace_header("Content-Length", str(len(body)))
        return response, body


def regular_repairs(node):
    return int(re.search(rb'muster_delta_repairs_total\{reason="regular"\} (\d+)', node.get("/metrics").body)[1])


def warnings_of(driver):
    logs = (driver.log, driver.log.with_name(f"{driver.name}-own.log"))
    return [line for log in logs if log.exists() for line in log.read_text().splitlines()
            if re.search("WARN|ERROR|Traceback", line)]


class Repairs(unittest.TestCase):
    def register(self, node, instance_id, host=None):
        reply = eureka.register(node, "SHOP", instance_id, hostName=host or instance_id, vipAddress="shop",
                                leaseInfo=eureka.lease(1000, 3000))
        self.assertEqual(reply.status, 204)

    def follow_replacements(self, node, proxy, driver):
        """Each replacement has the host and port of the instance before it."""
        lost = set()
        for number in itertools.count(1):
            with proxy.lock:
                node.delete(f"/eureka/apps/SHOP/pod-{number - 1}")
                self.register(node, f"pod-{number}", "pod")

            def has_followed(number=number):
                found = set(driver.find("SHOP"))
                lost.update(KEPT - found)
                self.assertEqual({one for one in found if one.startswith("pod")}, {f"pod-{number}"})

            eventually(PATIENCE_S, has_followed, f"that {driver.name} follows")
            self.assertFalse(lost)
            self.assertLess(number, 300, "there are too few repairs")
            if regular_repairs(node) >= REPAIRS:
                return

    def play(self, name, folder):
        with Daemon(config=CONFIG) as node, FalsifyingProxy(node.port) as proxy:
            for instance_id in ("genuine", *KEPT):
                self.register(node, instance_id)
            eventually(PATIENCE_S, lambda: self.assertNotIn(b"actionType", node.get("/eureka/apps/delta").body))
            driver = all_drivers()[name]()
            self.addCleanup(driver.kill)
            driver.start(proxy.base, folder, LONG_LEASES)
            driver.wait_ready(START_S)
            eventually(PATIENCE_S, lambda: self.assertLess(KEPT, set(driver.find("SHOP"))))
            self.assertTrue(proxy.has_falsified)
            of_start = warnings_of(driver)
            self.follow_replacements(node, proxy, driver)
            self.assertIn("genuine", driver.find("SHOP"))
            if name != "js-delta":  # it checks no hash
                self.assertNotIn("falsified", driver.find("SHOP"))
            self.assertEqual(warnings_of(driver), of_start)
            driver.kill()

    def test_each_client_heals_and_takes_no_harm(self):
        folder = CACHE / "repairs"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        with ThreadPoolExecutor() as pool:
            plays = {name: pool.submit(self.play, name, folder) for name in CLIENTS}
        for name, play in plays.items():
            with self.subTest(client=name):
                play.result()


if __name__ == "__main__":
    unittest.main(warnings="ignore")
