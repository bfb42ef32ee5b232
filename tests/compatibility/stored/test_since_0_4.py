#!/usr/bin/env python3
"""Goal: drains with owners, limited tokens, events and what a release knew of failures still work with today's daemon.
Method: start it on copies of what teams.py, failures.py and events.py have recorded. The test has a network of its own,
so its servers listen on the recorded ports, and no file is changed."""
import json
import shutil
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional"), str(HERE.parents[1] / "support")]

import events
import failures
import musterd
import own_network
import recordings
import teams
from check_targets import HttpTarget
from edge_names import native_instances, native_path
from failures import FLEET, verdict, wait_for
from recordings import RELEASES, within
from release_table import for_releases, since
from since_0_2 import done

PASSES = ("UP", "check_passed")


class Recorded:
    release = part = ""
    maxDiff = None

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()), "copy")
        # The copy gets today's date, so the age of the checkout does not matter.
        shutil.copytree(RELEASES / self.release / self.part, self.folder, copy_function=shutil.copy)
        self.shown = json.loads((self.folder / "shown.json").read_text(encoding="ascii"))

    def tearDown(self) -> None:
        self.assertEqual(list(self.folder.rglob("*.damaged*")), [])


@for_releases(since("0.4.0"))
class Teams(Recorded):
    part = "teams"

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


class RecordedFailures(Recorded):
    part = "failures"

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


@for_releases(since("0.4.0"))
class Failures(RecordedFailures):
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


@for_releases(["863a6f61"])
class WrongVerdicts(RecordedFailures):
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


@for_releases(since("0.5.0"))
class Notes(RecordedFailures):
    def test_the_same_instances_are_suspected_since_the_same_time_also_after_a_stop(self) -> None:
        self.assertEqual([service for service, _ in self.shown["suspected"]], ["cart"])
        for service in ("cart", "mail", "orders", "wiki"):
            self.listen(service)
        for _ in range(2):
            daemon = self.start()
            # With the notes `address` and `failure`, `cart` is suspected. Without `appeared`, `mail` would be too.
            musterd.eventually(30, lambda daemon=daemon: self.assertTrue(failures.suspected(daemon)), "a suspicion")
            self.assertEqual(failures.suspected(daemon), self.shown["suspected"])
            daemon.stop()

    def test_a_replaced_process_learns_who_has_removed_its_replacement_also_after_a_stop(self) -> None:
        for _ in range(2):
            daemon = self.start()
            # Without the note `barred`, both would count as removed by an operator.
            self.assertEqual([failures.replacement(daemon, service) for service in ("left", "cancelled")],
                             ["left", "cancelled"])
            daemon.stop()


class RecordedEvents(Recorded):
    def start(self, config: str = "", after_s: int = 60) -> musterd.Daemon:
        """A node keeps events for a week, so its clock goes back to this time after the end of the recording."""
        clock = recordings.clock_at(self.shown["ended_at_s"] + after_s)
        # A node shows its own events with its present address.
        return self.enterContext(musterd.Daemon(config=config, data_dir=str(self.folder / "data"), environment=clock,
                                                listen=self.shown["events"][0]["node_address"]))

    def assert_whole(self, daemon: musterd.Daemon) -> tuple[list[dict], list[dict]]:
        """Returns the starts and the gaps that follow the recorded ones."""
        found, last = events.shown(daemon), self.shown["events"][-1]["number"]
        for name in ("events", "gaps"):
            self.assertEqual(within(found[name][:len(self.shown[name])], self.shown[name]), self.shown[name])
        self.assertEqual(found["kept_since"], self.shown["kept_since"])
        for query, numbers in self.shown["found"].items():
            self.assertEqual([number for number in found["found"][query] if number <= last], numbers, query)
        return ([one for one in found["events"] if one["number"] > last and one["cause"] == "node_started"],
                found["gaps"][len(self.shown["gaps"]):])


class History(RecordedEvents):
    reason_of_gap = ""
    next_numbers = range(0)  # by how much the first new event's number may exceed that of the last recorded one

    def test_events_numbers_and_gaps_go_on_also_after_a_stop(self) -> None:
        daemon = self.start()
        (started,), (gap,) = self.assert_whole(daemon)
        self.assertIn(started["number"] - self.shown["events"][-1]["number"], self.next_numbers)
        self.assertEqual(gap, {"from": started["away_since"], "until": started["at"], "reason": self.reason_of_gap})
        daemon.stop()
        starts, gaps = self.assert_whole(self.start(after_s=120))
        self.assertEqual((starts[:-1], gaps[:-1], gaps[-1]["reason"]), ([started], [gap], "stopped"))

    def test_queries_find_the_events_that_memory_does_not_hold(self) -> None:
        self.assert_whole(self.start("[limits]\nevents = 3\n"))


@for_releases(since("0.5.0"))
class EventsAfterAStop(History):
    part, reason_of_gap, next_numbers = "events/stopped", "stopped", range(1, 2)


@for_releases(since("0.5.0"))
class EventsAfterAKill(History):
    part, reason_of_gap, next_numbers = "events/killed", "ended", range(1_000_000, 2_000_000)


@for_releases(since("0.5.0"))
class Restored(RecordedEvents):
    part = "events/restored"

    def test_only_the_next_start_is_recorded_as_one_from_a_backup(self) -> None:
        for after_s in (60, 120):
            daemon = self.start(after_s=after_s)
            self.assertEqual(list(native_instances(daemon)), [("orders", "saved")])
            starts, _ = self.assert_whole(daemon)
            daemon.stop()
        self.assertEqual(["backup" in one["reason"] for one in starts], [True, False])


if __name__ == "__main__":
    own_network.enter()
    musterd.main()
