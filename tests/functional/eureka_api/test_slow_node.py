#!/usr/bin/env python3
"""Goal: a node that loses CPU time under a fleet of Spring readers sends no more, ends no lease, and recovers.
Method: readers fetch every 2 s while instances are replaced. The node gets half of the CPU time that it has used, and
half of that again until it is overloaded. Waits count fetches, and bytes are compared for each replacement."""
import contextlib
import re
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "support")]

import eureka
import musterd
from cpu_limit import CpuLimit, cpu_clock
from credentials import Credentials
from musterd import Daemon, eventually

READERS, INSTANCES, REPLACEMENTS_PER_S = 200, 200, 20
INTERVAL_S, WAIT_S = 2, 120
SPRING = {"User-Agent": "Apache-HttpClient/5", "Accept": "application/json"}
CONFIG = "[eureka]\nrepair_period_s = 0\n[crash_detection]\nenabled = false\n"


def pod(number, duration_s=3000):
    return eureka.an_instance("SHOP", str(number), ipAddr="127.0.0.1", port={"$": 0, "@enabled": "false"},
                              leaseInfo=eureka.lease(duration_s // 3, duration_s))


def postponed(node):
    return int(re.search(r"(?m)^muster_deltas_postponed_total (\d+)$", node.get("/metrics").text)[1])


class Fleet(contextlib.ExitStack):
    """`fetches` gets the bytes of each response. The first reader keeps its list in `ids`, and checks each hash."""

    def __init__(self, node):
        super().__init__()
        self.node, self.fetches, self.replaced, self.ids = node, [], 0, set()
        self.ended, self.deployed = threading.Event(), threading.Event()
        with node.connect() as link:
            for body in (*map(pod, range(INSTANCES)), pod("renewing", duration_s=6)):
                assert link.exchange("POST", "/eureka/apps/SHOP", body=body).status == 204
        pool = self.enter_context(ThreadPoolExecutor(READERS + 2))
        self.callback(self.ended.set)
        self.callback(self.deployed.set)
        self.tasks = [pool.submit(self._deploy), pool.submit(self._renew),
                      *(pool.submit(self._read, number) for number in range(READERS))]

    def bytes_per_replacement(self, rounds):
        """Waits for this many rounds of fetches."""
        first, replaced = len(self.fetches), self.replaced

        def have_fetched():
            assert len(self.fetches) >= first + rounds * READERS or any(task.done() for task in self.tasks)
        eventually(WAIT_S, have_fetched, pause=0.1)
        for task in self.tasks:
            assert not task.done(), task.exception()
        return sum(self.fetches[first:]) / max(self.replaced - replaced, 1)

    def _deploy(self):
        """It pipelines its requests, so that it keeps its rate at a slow node."""
        began = time.monotonic()
        with self.node.connect() as link:
            while not self.deployed.wait(0.5):
                due = range(self.replaced, int((time.monotonic() - began) * REPLACEMENTS_PER_S))
                for number in due:
                    link.send("POST", "/eureka/apps/SHOP", body=pod(INSTANCES + number))
                    link.send("DELETE", f"/eureka/apps/SHOP/{number}")
                for _ in due:
                    assert (link.read().status, link.read().status) == (204, 200)
                    self.replaced += 1

    def _renew(self):
        with self.node.connect() as link:
            while not self.ended.wait(INTERVAL_S):
                assert link.exchange("PUT", "/eureka/apps/SHOP/renewing").status == 200

    def _read(self, number):
        path, headers, pause_s = "/eureka/apps", dict(SPRING), INTERVAL_S * number / READERS
        with self.node.connect() as link:
            while not self.ended.wait(pause_s):
                reply = link.exchange("GET", path, headers)
                assert reply.status == 200
                if cookie := reply.headers.get("set-cookie"):
                    headers["Cookie"] = cookie.partition(";")[0]
                if number == 0:
                    self._apply(reply.json()["applications"])
                self.fetches.append(len(reply.raw))
                path, pause_s = "/eureka/apps/delta", INTERVAL_S

    def _apply(self, document):
        for application in document["application"]:
            for one in application["instance"]:
                (self.ids.discard if one["actionType"] == "DELETED" else self.ids.add)(one["instanceId"])
        assert document["apps__hashcode"] == f"UP_{len(self.ids)}_"


class SlowNode(unittest.TestCase):
    def test_it_sends_no_more_and_recovers(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        node = self.enterContext(Daemon(config=CONFIG, credentials=credentials))
        fleet = self.enterContext(Fleet(node))
        fleet.bytes_per_replacement(rounds=5)  # the first instances leave the short deltas
        clock = cpu_clock(node.process.pid)
        used_s, began = time.clock_gettime(clock), time.monotonic()
        calm = fleet.bytes_per_replacement(rounds=3)
        share = (time.clock_gettime(clock) - used_s) / (time.monotonic() - began)

        before = postponed(node)  # the start of the readers may have overloaded the node for a moment
        with CpuLimit(node.process.pid, share) as limit:
            while postponed(node) == before:
                limit.share /= 2
                self.assertLess(fleet.bytes_per_replacement(rounds=6), calm)

        eventually(WAIT_S, lambda: self.assertIn("\nmuster_behind 0\n", node.get("/metrics").text), pause=0.1)
        fleet.bytes_per_replacement(rounds=3)  # the postponed changes go twice
        self.assertLess(fleet.bytes_per_replacement(rounds=3), 1.3 * calm)
        fleet.deployed.set()
        fleet.tasks[0].result()
        live = {"renewing", *map(str, range(fleet.replaced, fleet.replaced + INSTANCES))}
        eventually(WAIT_S, lambda: self.assertEqual(set(fleet.ids), live))


if __name__ == "__main__":
    musterd.main()
