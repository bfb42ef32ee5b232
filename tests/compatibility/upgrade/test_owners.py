"""Goal: both daemons keep the drains of owners apart, and what each does to them lasts.
Method: nodes change between today's daemon and the one in EARLIER_MUSTERD."""
import os
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path += [str(Path(__file__).resolve().parents[2] / folder)
             for folder in ("compatibility", "functional", "functional/durability", "support")]

import durable_writes as writes
import musterd
from durable_writes import done
from nodes import Cluster, Node, Program

PATIENCE_S = 30
UNDRAIN = writes.native("DELETE", "/drain")


def override(node: Node, service: str) -> dict[str, Any]:
    return done(writes.native("GET")(node, service)).json()["override"] or {}


def owners(node: Node, service: str) -> list[str | None]:
    shown = override(node, service)
    return [one.get("owner") for one in shown.get("drains", [shown])] if shown else []


def drain_twice(node: Node, service: str) -> str:
    """Returns the latest end."""
    done(writes.LEASED(node, service))
    for owner, ttl_s in (("hosts", 1800), ("deploy", 600)):
        done(writes.native("PUT", "/drain", {"owner": owner, "reason": owner, "ttl_s": ttl_s})(node, service))
    return override(node, service)["drains"][1]["until"]


class Owners(unittest.TestCase):
    def setUp(self) -> None:
        self.today, self.earlier = Program(musterd.binary()), Program(os.environ["EARLIER_MUSTERD"])

    def test_a_rollback_and_a_second_upgrade(self) -> None:
        node, = self.enterContext(Cluster(self.today))
        ends = {name: drain_twice(node, name) for name in ("kept", "ended", "set-up", "replaced", "absent")}
        done(writes.CANCEL(node, "absent"))
        node.change_to(self.earlier)
        done(writes.LEASED(node, "absent"))
        for name, end in ends.items():
            self.assertEqual((writes.statuses(node, name), override(node, name)["until"]), (["OUT_OF_SERVICE"], end))
        done(UNDRAIN(node, "ended"))
        done(writes.eureka_call("PUT", "/status?value=UP")(node, "set-up"))
        done(writes.DRAIN(node, "replaced"))
        node.change_to(self.today)
        for _ in range(2):
            self.assertEqual([owners(node, name) for name in ("kept", "ended", "replaced")],
                             [["deploy", "hosts"], [], [None, "deploy", "hosts"]])
            self.assertEqual(writes.statuses(node, "set-up"), ["OUT_OF_SERVICE"])
            self.assertEqual(override(node, "absent")["until"], ends["absent"])
            node.crash()
            node.restart()

    def test_a_mixed_cluster(self) -> None:
        new, old = nodes = self.enterContext(Cluster(self.today, self.today))
        for name in ("restarts", "ended"):
            drain_twice(new, name)
        old.change_to(self.earlier)
        nodes.wait_linked()

        def agree(service: str, expected: list[str]) -> None:
            def check() -> None:
                self.assertEqual({peer["registry"] for node in nodes for peer in node.get("/v1/diff").json()["peers"]},
                                 {"equal"})
                self.assertEqual(owners(new, service), expected)
                self.assertEqual(override(old, service).get("reason", ""), "; ".join(expected))
            musterd.eventually(PATIENCE_S, check)

        agree("restarts", ["deploy", "hosts"])
        done(writes.native("PUT", "/drain", {"owner": "more", "reason": "more"})(new, "restarts"))
        agree("restarts", ["deploy", "hosts", "more"])
        done(writes.native("DELETE", "/drain?owner=more")(old, "restarts"))
        agree("restarts", ["deploy", "hosts"])
        done(writes.CANCEL(old, "restarts"))
        done(writes.LEASED(old, "restarts"))
        done(UNDRAIN(old, "ended"))
        agree("ended", [])
        for owner, left in (("deploy", ["hosts"]), ("hosts", [])):
            done(writes.native("DELETE", f"/drain?owner={owner}")(new, "restarts"))
            agree("restarts", left)
        old.change_to(self.today)
        nodes.wait_linked()
        drain_twice(new, "ended")

    def test_a_drain_ends_on_time_although_its_node_was_rolled_back(self) -> None:
        new, old = nodes = self.enterContext(Cluster(self.today, self.today))
        done(writes.native("PUT", "?w=2", {"check": {"kind": "none"}})(old, "orders"))
        for node, owner, ttl_s in ((old, "deploy", 10), (new, "hosts", 12)):
            done(writes.native("PUT", "/drain?w=2", {"owner": owner, "ttl_s": ttl_s})(node, "orders"))
        old.change_to(self.earlier)
        nodes.wait_linked()
        musterd.eventually(PATIENCE_S, lambda: self.assertEqual([override(node, "orders") for node in nodes], [{}, {}]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
