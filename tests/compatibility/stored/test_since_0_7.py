#!/usr/bin/env python3
"""Goal: what 0.7.0 has added to stored data keeps its effect: outages, failovers and isolations in the history, the
limits of tokens, what the audit log has recorded, the verification of checks, and the exact time of retirements.
Method: as in test_since_0_4.py, with what outages.py, access.py, verification.py and retirements.py have recorded."""
import contextlib
import http.client
import os
import shutil
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional"), str(HERE.parents[1] / "support")]

import access
import events
import musterd
import outages
import own_network
import recordings
import retirements
import verification
from check_targets import HttpTarget
from credentials import Authority
from edge_names import native_instances, native_path
from event_reads import page
from recordings import within
from release_table import for_releases, since
from test_since_0_4 import Recorded, RecordedEvents


def restore_backup(folder: Path) -> None:
    shutil.rmtree(folder / "data")
    (folder / "data").mkdir()
    recordings.snapshot_command("restore", folder / "backup", "--data-dir", folder / "data")


@for_releases(since("0.7.0"))
class Outages(RecordedEvents):
    part = "outages/services"

    def test_all_is_there_also_after_a_stop_and_with_few_events_in_memory(self) -> None:
        for config, after_s in (("", 60), ("[limits]\nevents = 3\n", 120)):
            daemon = self.start(config, after_s)
            for name, found in outages.shown(daemon).items():
                self.assertEqual(within(found[:len(self.shown[name])], self.shown[name]), self.shown[name], name)
            daemon.stop()

    def test_a_failover_stays_critical_and_ends_with_its_recorded_beginning(self) -> None:
        daemon = self.start()
        self.assertEqual([alert["names"][0] for alert in daemon.get("/v1/alerts").json()["alerts"]
                          if "failed" in alert.get("services", ())], ["MusterServiceFailedOver"])
        events.register(daemon, "failed", "own")
        for kind in ("outage", "failover"):
            began, ended = page(daemon, f"after=0&service=failed&cause={kind}_began,{kind}_ended")["events"]
            self.assertEqual(ended["began_at"], began["at"])

    def test_a_standby_serves_until_its_service_has_enough_own_instances(self) -> None:
        daemon = self.start()
        # Without `muster-reserve-below`, the one own instance would keep it idle.
        self.assertEqual(native_instances(daemon)["too_few", "standby"]["status"], "UP")
        events.register(daemon, "too_few", "second")
        self.assertEqual(native_instances(daemon)["too_few", "standby"]["status"], "OUT_OF_SERVICE")


@for_releases(since("0.7.0"))
class Isolation(RecordedEvents):
    part = "outages/isolated"

    def test_a_gap_stays_and_one_that_was_open_ends_with_its_run(self) -> None:
        ended, was_open = self.shown["gaps"]
        for after_s in (60, 120):
            daemon = self.start(after_s=after_s)
            first, second = outages.isolations(daemon)[:2]
            self.assertEqual((first, second["from"]), (ended, was_open["from"]))
            self.assertLess(second["until"], page(daemon, "after=0&cause=node_started")["events"][0]["at"])
            daemon.stop()


@for_releases(since("0.7.0"))
class Access(Recorded):
    part = "access"

    def clock(self, after_s: int = 60) -> dict[str, str]:
        return recordings.clock_at(self.shown["ended_at_s"] + after_s)

    def statuses(self, after_s: int, source: str) -> list[int]:
        """Of a read from this address, with the tokens `admin`, `laptop` and `office`."""
        found = []
        with access.audited_node(self.folder, self.shown["ports"][0], environment=self.clock(after_s)) as node:
            for name in ("admin", "laptop", "office"):
                connection = http.client.HTTPConnection("127.0.0.1", node.port, 30, (source, 0))
                self.addCleanup(connection.close)
                connection.request("GET", "/v1/services", None,
                                   {"Authorization": f"Bearer {self.shown['tokens'][name]}"})
                found.append(connection.getresponse().status)
        return found

    def test_a_token_works_until_it_expires_and_only_from_its_networks(self) -> None:
        self.assertEqual(self.statuses(access.DAY_S - 600, "127.0.9.1"), [200, 200, 200])
        self.assertEqual(self.statuses(access.DAY_S + 600, "127.0.0.1"), [200, 401, 401])

    def test_the_log_repeats_no_token_and_no_node(self) -> None:
        recorded, (port, peer_port) = access.audit_lines(self.folder), self.shown["ports"]
        node = access.audited_node(self.folder, port, environment=self.clock())
        access.link(self.folder, node, peer_port, environment=self.clock())
        self.assertEqual(access.audit_lines(self.folder), recorded)

    def test_the_same_changes_get_the_same_lines(self) -> None:
        recorded = access.audit_lines(self.folder)
        for name in ("audit.log", "data/audited-access"):
            (self.folder / name).unlink()
        access.change_tokens_while_stopped(self.folder, *self.shown["ports"], environment=self.clock())
        self.assertEqual(within(access.audit_lines(self.folder), recorded), recorded)


@for_releases(since("0.7.0"))
class Verification(Recorded):
    part = "verification"

    def check_with(self, daemon: musterd.Daemon, signer: Authority, wanted: dict[str, str]) -> None:
        """Serves the recorded ports, until the last check of each service has the wanted words."""
        targets = []
        for one in self.shown["instances"]:
            # Without the word `verified_name`, Consul's check would want a certificate for the address.
            names = "DNS:localhost" if one["address"] == verification.CALLER else "IP:127.0.0.1"
            targets.append(HttpTarget(verification.server_context(signer, names), one["address"]))
            targets[-1].port = one["port"]

        def reached() -> None:
            for one in self.shown["instances"]:
                check = daemon.get(native_path(one["service"], one["id"])).json()["check"]
                self.assertIn(wanted[one["service"].partition("-")[2]], check.get("last", {}).get("detail", ""), one)
        with contextlib.ExitStack() as stack:
            for target in targets:
                stack.enter_context(target)
            musterd.eventually(60, reached, "the checks")

    def check_all(self) -> None:
        ours, theirs = (Authority(self.folder / name, name) for name in ("ours", "theirs"))
        with musterd.Daemon(config=verification.config(ours), data_dir=str(self.folder / "data")) as daemon:
            self.assertEqual(within(verification.shown(daemon), self.shown["instances"]), self.shown["instances"])
            self.check_with(daemon, theirs, {"verifies": "cannot be verified", "skips": "passed"})
            self.check_with(daemon, ours, {"verifies": "passed", "skips": "passed"})

    def test_they_do_not_turn_to_the_cas_of_the_system(self) -> None:
        ours, theirs = (Authority(self.folder / name, name) for name in ("ours", "theirs"))
        without_file = verification.config(ours).partition("checks.ca_file")[0]
        for config, detail in ((verification.config(ours), "cannot be verified"), (without_file, "has no valid CA")):
            with musterd.Daemon(config=config, data_dir=str(self.folder / "data"),
                                environment={"SSL_CERT_FILE": theirs.file}) as daemon:
                self.check_with(daemon, theirs, {"verifies": detail, "skips": "passed"})

    def test_the_checks_in_the_snapshot_verify_as_was_decided(self) -> None:
        shutil.rmtree(self.folder / "data" / "checked")
        self.check_all()

    def test_so_do_those_in_the_database(self) -> None:
        for snapshot in self.folder.glob("data/snapshot-*"):
            snapshot.unlink()
        self.check_all()

    def test_so_do_those_in_the_backup(self) -> None:
        restore_backup(self.folder)
        self.check_all()


@for_releases(since("0.7.0"))
class Retirements(Recorded):
    part = "retirements"

    def check_with_file_time(self, error_s: int) -> None:
        """Without the chunk, a file that is too old ends the retirement, and one that is too new hides `returned`."""
        snapshot, = self.folder.glob("data/snapshot-*")
        os.utime(snapshot, (time.time() - 600 + error_s,) * 2)  # the daemon's wrong clock shifts this time too
        clock = recordings.clock_at(self.shown["ended_at_s"] + 600)
        with musterd.Daemon(data_dir=str(self.folder / "data"), environment=clock) as daemon:
            self.assertEqual(retirements.missed(daemon), retirements.MISSED)

    def test_a_snapshot_may_seem_too_old(self) -> None:
        self.check_with_file_time(-300)

    def test_a_snapshot_may_seem_too_new(self) -> None:
        self.check_with_file_time(300)

    def test_a_backup_may_be_restored_later(self) -> None:
        restore_backup(self.folder)
        self.check_with_file_time(300)


if __name__ == "__main__":
    own_network.enter()
    musterd.main()
