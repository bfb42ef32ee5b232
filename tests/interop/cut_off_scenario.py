#!/usr/bin/env python3
"""Goal: when a node is cut off from its peers only, real Eureka clients go to the others, and follow a deployment
there. No live instance is missing there, and a client that knows only that node keeps working.
Method: each node is cut off in turn, since Netflix's client shuffles its list. All clients share one address. They
renew and read every 3 s, with a lease of 10 s. The test prints how long they need to follow."""
import shutil
import sys
import time
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import eureka
from cut_cluster import CutCluster, metric, wait_isolated
from drivers import all_drivers
from musterd import eventually
from servers import CACHE

PATIENCE_S = 40
CUT_S = 25  # a lease that nobody renews would end by then
LEASE_S = 10
START_S = 240
TIMES = {"EUREKA_INSTANCE_LEASERENEWALINTERVALINSECONDS": "3", "EUREKA_CLIENT_REGISTRYFETCHINTERVALSECONDS": "3",
         "EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS": str(LEASE_S),
         "MUSTER_INTERVAL_S": "3", "MUSTER_LEASE_S": str(LEASE_S)}


class CutOff(unittest.TestCase):
    def launch(self, name, nodes):
        driver = all_drivers()[name]()
        folder = CACHE / "cut-off" / f"{name}-{driver.port}"
        folder.mkdir(parents=True)
        self.addCleanup(driver.kill)
        driver.start("/,".join(f"http://{node.address}/eureka" for node in nodes), folder, TIMES)
        return driver

    def deploy(self, node, app, version):
        """Replaces the only instance of `app`."""
        for old in eureka.ids(node, app):
            self.assertEqual(node.delete(f"/eureka/apps/{app}/{old}").status, 200)
        self.assertEqual(eureka.register(node, app, version, leaseInfo=eureka.lease(1000, 3000)).status, 204)

    def follow(self, drivers, app, version, seconds):
        def have_it():
            time.sleep(0.1)  # the clients need the processor
            self.assertEqual([list(driver.find(app)) for driver in drivers], [[version]] * len(drivers))
        eventually(seconds, have_it, f"{version} of {app}")

    def assert_listed(self, node, drivers):
        found = [eureka.read(node, driver.app, driver.id) for driver in drivers]
        self.assertEqual([one and one["status"] for one in found], ["UP"] * len(drivers))

    def test_clients_move_if_they_can(self):
        shutil.rmtree(CACHE / "cut-off", ignore_errors=True)
        nodes = self.enterContext(CutCluster())
        movers = [self.launch(name, nodes) for name in ("spring", "spring", "python")]
        stayers = [self.launch(name, [nodes[0]]) for name in ("spring", "python", "js-delta")]
        for driver in movers + stayers:
            driver.wait_ready(START_S)
        self.deploy(nodes[0], "SHOP", "first")
        self.follow(movers + stayers, "SHOP", "first", START_S)
        nodes.wait_equal()

        for number, node in enumerate(nodes):
            version = f"version-{number}"
            with nodes.cut_off(node) as others:
                began = time.monotonic()
                self.deploy(others[0], "SHOP", version)
                self.follow(movers, "SHOP", version, PATIENCE_S)
                print(f"\n  node {number}: all follow after {time.monotonic() - began:.1f} s", end="", flush=True)
                wait_isolated(node)
                self.deploy(nodes[0], f"LOCAL{number}", version)
                self.follow(stayers, f"LOCAL{number}", version, PATIENCE_S)
                while time.monotonic() < began + CUT_S:
                    self.assert_listed(others[1], movers)
                    self.assert_listed(nodes[0], stayers)
                    time.sleep(0.2)
                for driver in movers:
                    lease = others[1].get(f"/v1/services/{driver.app}/instances/{driver.id}").json()["lease"]
                    self.assertEqual(lease["state"], "ok", driver.id)
                print(f", {metric(node, 'muster_clients_sent_away_total'):.0f} times sent away", end=" ", flush=True)
            eventually(PATIENCE_S, lambda: self.assert_listed(nodes[1], movers + stayers), "the return of all")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # the pipes of killed drivers stay open
