#!/usr/bin/env python3
"""Goal: drains with owners, limited tokens and what a release knew of failures still work with today's daemon.
Method: start it on copies of what teams.py and failures.py have recorded. The test has a network of its own, so its
servers listen on the recorded ports, and no file is changed."""
import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional"), str(HERE.parents[1] / "support")]

import failures
import musterd
import own_network
import recordings
import teams
from check_targets import HttpTarget
from edge_names import native_instances, native_path
from failures import FLEET, verdict, wait_for
from recordings import RELEASES, within
from since_0_2 import done

PASSES = ("UP", "check_passed")


class Recorded(unittest.TestCase):
    release = part = ""
    maxDiff = None

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()), "copy")
        # The copy gets today's date, so the age of the checkout does not matter.
        shutil.copytree(RELEASES / self.release / self.part, self.folder, copy_function=shutil.copy)
        self.shown = json.loads((self.folder / "shown.json").read_text(encoding="ascii"))

    def tearDown(self) -> None:
        self.assertEqual(list(self.folder.rglob("*.damaged*")), [])


class Release040Teams(Recorded):
    release, part = "863a6f61", "teams"

    def start(self, after_s: int = 60) -> teams.Node:
        """Some drains have an end, so the clock goes back to this time after the kill."""
        clock = recordings.clock_at(self.shown["killed_at_s"] + after_s)
        return self.enterContext(teams.Node(self.folder, self.shown["tokens"]["admin"], environment=clock))

    def assert_whole(self, node: teams.Node) -> None:
        for name, found in teams.shown(node).items():
            self.assertEqual(within(found, self.shown[name]), self.shown[name], name)

    def assert_owners(self, node: teams.Node, name: str, wanted: list[str | None]) -> None:
        for kind in teams.KINDS:
            one = node.get(native_path("shop-web", f"{kind}-{name}")).json()
            drains = one["override"].get("drains", [one["override"]]) if one["override"] else []
            self.assertCountEqual([drain.get("owner") for drain in drains], wanted, one["id"])
            self.assertEqual(one["status"], "OUT_OF_SERVICE" if wanted else "UP", one["id"])

    def test_all_is_there_also_after_another_kill_and_after_a_stop(self) -> None:
        for after_s, end in ((60, teams.Node.kill), (120, teams.Node.stop), (180, teams.Node.stop)):
            node = self.start(after_s)
            self.assert_whole(node)
            end(node)

    def test_its_backup_restores_all(self) -> None:
        shutil.rmtree(self.folder / "data")
        (self.folder / "data").mkdir()
        recordings.snapshot_command("restore", self.folder / "backup", "--data-dir", self.folder / "data")
        self.assert_whole(self.start())

    def test_each_owner_ends_only_its_own_drain(self) -> None:
        node = self.start()
        for name, left in (("early", "deploy"), ("late", "deploy"), ("mixed", None)):
            self.assert_owners(node, name, ["hosts", left])
            for kind in teams.KINDS:
                done(node.delete(native_path("shop-web", f"{kind}-{name}") + "/drain?owner=hosts"))
            self.assert_owners(node, name, [left])

    def test_a_drain_ends_at_its_time_and_leaves_the_others(self) -> None:
        node = self.start(teams.DEPLOY_S + 60)
        musterd.eventually(30, lambda: self.assert_owners(node, "ended", []))
        for name in ("early", "late"):
            musterd.eventually(30, lambda name=name: self.assert_owners(node, name, ["hosts"]))

    def test_an_instance_that_returns_gets_the_drains_of_all_owners(self) -> None:
        node = self.start()
        for kind in teams.KINDS:
            teams.register(node, "shop-web", f"{kind}-absent")
        self.assert_owners(node, "absent", ["hosts", "deploy"])

    def test_limited_tokens_allow_what_they_did_and_no_more(self) -> None:
        node = self.start()
        allowed = {}
        for name in ("shop", "shop-ci"):
            node.token = self.shown["tokens"][name]
            for service in teams.SERVICES:
                path = native_path(service, "checked-plain")
                replies = {"read": node.get(path), "operate": node.put(path + "/drain", {"owner": name}),
                           "register": node.put(native_path(service, "new"), {})}
                self.assertLessEqual({reply.status for reply in replies.values()}, {200, 201, 403})
                allowed[name, service] = [role for role, reply in replies.items() if reply.status != 403]
            self.assertEqual({service for service, _ in native_instances(node)},
                             {service for service in teams.SERVICES if "read" in allowed[name, service]})
            self.assertEqual(node.get("/v1/snapshot").status, 403)
        self.assertEqual({key: roles for key, roles in allowed.items() if roles},
                         {("shop", "shop-web"): ["read", "register"], ("shop", "pay-api"): ["read"],
                          ("shop-ci", "shop-web"): ["read", "operate"]})


class Release040Failures(Recorded):
    release, part = "863a6f61", "failures"

    def start(self) -> musterd.Daemon:
        return self.enterContext(musterd.Daemon(config=failures.CONFIG, data_dir=str(self.folder / "data")))

    def listen(self, service: str, name: str | None = None) -> HttpTarget:
        """Opens the recorded port of an instance."""
        one, = (one for one in self.shown["instances"] if one["service"] == service and name in (None, one["id"]))
        target = HttpTarget(address=one["address"])
        target.port = one["port"]
        return self.enterContext(target)

    def assert_whole(self, daemon: musterd.Daemon) -> None:
        self.assertEqual(within(failures.registrations(daemon), self.shown["instances"]), self.shown["instances"])

    def test_all_is_there_also_after_a_kill_and_after_a_stop(self) -> None:
        for name in FLEET:
            self.listen("fleet", name)
        for end in (musterd.Daemon.kill, musterd.Daemon.stop, musterd.Daemon.stop):
            daemon = self.start()
            self.assert_whole(daemon)
            end(daemon)

    def test_known_ports_are_probed_although_no_instance_renews(self) -> None:
        for name in FLEET:
            self.listen("fleet", name)
        daemon = self.start()
        # Without the file, the node would evict them unprobed.
        for name in FLEET:
            wait_for(daemon, ("UP", "port_open"), "fleet", name)

    def test_an_instance_that_timed_out_is_down_from_the_start(self) -> None:
        self.listen("db", "works")
        self.listen("db", "hangs").response = None
        daemon = self.start()
        # Without the note, it would be UP until its check has timed out again.
        self.assertEqual([verdict(daemon, "db", name) for name in ("works", "hangs")],
                         [PASSES, ("DOWN", "check_silent")])

    def test_a_crashed_lease_at_the_port_of_another_service_stays_down_until_it_renews(self) -> None:
        pod = self.listen("billing")
        daemon = self.start()
        done(daemon.put(native_path("billing", "a") + "/renew"))
        musterd.eventually(30, lambda: self.assertTrue(pod.requests), "a probe of the port")
        self.assertEqual([verdict(daemon, service)[0] for service in ("crashed", "billing")], ["DOWN", "UP"])
        done(daemon.put(native_path("crashed", "a") + "/renew"))
        wait_for(daemon, ("UP", "renewed"), "crashed")

    def test_an_instance_recovers_beside_its_earlier_companion(self) -> None:
        daemon = self.start()
        wait_for(daemon, ("DOWN", "check_failed"), "search")
        failures.register(daemon, "suggest", self.listen("search"), lease=failures.LONG_LEASE)
        wait_for(daemon, PASSES, "search")

    def test_an_instance_that_timed_out_is_checked_after_the_start_and_returns(self) -> None:
        for name in ("works", "hangs"):
            self.listen("db", name)
        wait_for(self.start(), PASSES, "db", "hangs")

    def test_instances_that_were_hidden_although_they_work_return_when_their_checks_pass(self) -> None:
        hidden = [(service, name) for service, name, *was in self.shown["verdicts"] if was == ["DOWN", "succeeded"]]
        self.assertEqual([service for service, _ in hidden], ["blog", "orders", "shop"])
        # Their successors, `invoices` and `wiki`, stay registered and work too.
        for service in ("invoices", "wiki"):
            self.listen(service)
        for name in FLEET:
            self.listen("fleet", name)
        for end in (musterd.Daemon.kill, musterd.Daemon.stop, musterd.Daemon.stop):
            daemon = self.start()
            self.assert_whole(daemon)
            done(daemon.put("/eureka/apps/INVOICES/a"))
            for service, name in [("wiki", f"wiki@{failures.INGRESS}"), *hidden]:
                wait_for(daemon, PASSES, service, name)
            self.assertEqual(verdict(daemon, "invoices"), ("UP", "renewed"))
            end(daemon)


class Recordings(unittest.TestCase):
    def test_each_is_tested(self) -> None:
        self.assertEqual({path.parts[-2:] for part in ("teams", "failures") for path in RELEASES.glob(f"*/{part}")},
                         {(one.release, one.part) for one in Recorded.__subclasses__()})


if __name__ == "__main__":
    own_network.enter()
    musterd.main()
