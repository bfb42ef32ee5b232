#!/usr/bin/env python3
"""Goal: GET /v1/hosts lists each address once, the troubled ones first, with its states and drains.
Method: registers instances at a real node, and walks through the pages."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from muster_command import path, register


class Hosts(unittest.TestCase):
    def setUp(self) -> None:
        self.node = self.enterContext(musterd.Daemon())

    def walk(self, query: str) -> list[str]:
        addresses, after = [], ""
        while after is not None:
            page = self.node.get(f"/v1/hosts?{query}&after={after}").json()
            addresses += [host["address"] for host in page["hosts"]]
            after = page["next"]
        return addresses

    def test_pages_begin_with_trouble_and_order_addresses_by_their_numbers(self) -> None:
        for number in (100, 9, 10, 20, 30):
            register(self.node, "shop", f"s{number}", address=f"10.0.0.{number}", host_name=f"App-{number}",
                     status="DOWN" if number == 30 else "UP")
        self.node.put(path("shop", "s20") + "/drain", {})
        register(self.node, "shop", "muster-sync.west.s1", address="10.1.0.1", metadata={"muster-reserve": "true"})
        for limit in (1, 2, 100):
            self.assertEqual(self.walk(f"limit={limit}"), [f"10.0.0.{number}" for number in (30, 20, 9, 10, 100)])
        self.assertEqual(self.walk("q=aPP-10"), ["10.0.0.10", "10.0.0.100"])
        self.assertEqual(self.walk("health=failing,paused&limit=1"), ["10.0.0.30", "10.0.0.20"])
        self.assertEqual(self.node.get("/v1/hosts?limit=0&health=ok").json(),
                         {"total": 3, "health": {"failing": 1, "paused": 1, "ok": 3}, "hosts": [], "next": None})
        for query in ("limit=1001", "health=down", "after=s000", "service=shop"):
            self.assertEqual(self.node.get(f"/v1/hosts?{query}").status, 400, query)

    def test_a_host_stays_listed_while_its_drained_instances_are_away(self) -> None:
        for number in range(10):
            for name in ("a", "b"):
                register(self.node, f"s{number}", name, address="10.0.0.7")
        self.node.put(path("s3", "a") + "/drain", {"reason": "disk"})
        [host] = self.node.get("/v1/hosts").json()["hosts"]
        self.assertEqual((host["instances"], host["states"]["up"], host["states"]["drained"]), (20, 19, 1))
        self.assertEqual((host["services"], host["services_total"]), ([f"s{number}" for number in range(8)], 10))
        for one in self.node.get("/v1/instances").json()["instances"]:
            self.node.delete(path(one["service"], one["id"]))
        [host] = self.node.get("/v1/hosts").json()["hosts"]
        self.assertEqual((host["health"], host["instances"], host["absent_drains"], host["drain"]["reason"]),
                         ("paused", 0, 1, "disk"))
        self.node.delete(path("s3", "a") + "/drain")
        self.assertEqual(self.walk("limit=1"), [])


if __name__ == "__main__":
    musterd.main()
