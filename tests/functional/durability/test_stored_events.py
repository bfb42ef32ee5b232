#!/usr/bin/env python3
"""Goal: events outlast a restart and a kill, and trouble with their file harms nothing else.
Method: a node with few events in memory, on a small disk that the test fills and breaks."""
import contextlib
import shutil
import sqlite3
import sys
import tempfile
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / name) for name in ("functional", "support")]

import cluster
import faulty_disk
import musterd
from event_reads import expect_causes, page
from secured import Credentials

FIVE = "registered " * 5


class StoredEvents(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.disk = faulty_disk.Disk(Path(folder) / "disk")
        self.addCleanup(self.disk.unmount)
        credentials = Credentials(folder)
        self.team = "Bearer " + credentials.token("team", "read:shop")
        self.node = cluster.Node(cluster.free_port(), config="[limits]\nevents = 3\n", credentials=credentials,
                                 environment=self.disk.environment())
        self.node.data_dir = str(self.disk.folder / "data")
        self.enterContext(self.node)
        self.addCleanup(self.disk.repair)
        self.register("shop")

    def register(self, service: str, count: int = 5, name: str = "i") -> None:
        with self.node.connect() as connection:
            for number in range(count):
                reply = connection.exchange("PUT", f"/v1/services/{service}/instances/{name}{number}", None,
                                           {"address": "192.0.2.5", "host_name": name})
                self.assertEqual(reply.status, 201, reply.text)

    def files(self) -> list[Path]:
        return sorted(Path(self.node.data_dir).glob("events.db*"))

    def stored(self) -> bytes:
        return b"".join(file.read_bytes() for file in self.files())

    def wait_until_stored(self) -> None:
        """The second write begins only when the first is complete."""
        for service in "first-mark", "second-mark":
            self.register(service, 1)
            musterd.eventually(30, lambda text=service: self.assertTrue(text.encode() in self.stored()))

    def restart(self) -> None:
        self.node.stop()
        self.node.restart()

    def test_a_restart_keeps_events_numbers_and_filters(self) -> None:
        self.register("payroll")
        self.node.delete("/v1/services/shop/instances/i0")
        before = page(self.node)
        self.restart()
        after = page(self.node, "after=0")
        *earlier, started = after["events"]
        self.assertEqual((earlier, after["kept_since"], after["dropped"]),
                         (before["events"], before["kept_since"], False))
        self.assertEqual((started["number"], started["cause"]), (12, "node_started"))
        self.assertEqual(after["gaps"], [{"from": started["away_since"], "until": started["at"], "reason": "stopped"}])
        self.assertEqual({one.get("service") for one in page(self.node, authorization=self.team)["events"]},
                         {"shop", None})
        expect_causes(self.node, "host=I&id=i0", "registered registered cancelled")

    def test_a_drain_that_was_sent_twice_is_told_once(self) -> None:
        for _ in range(2):
            self.node.put("/v1/services/shop/instances/i0/drain", {})
        self.restart()
        expect_causes(self.node, "", FIVE + "drained node_started")

    def test_after_a_loss_of_the_registry_muster_sync_gets_no_old_removal(self) -> None:
        self.node.delete("/v1/services/shop/instances/i0")
        self.register("shop", 1)
        self.node.stop()
        shutil.rmtree(Path(self.node.data_dir) / "checked", ignore_errors=True)
        for snapshot in Path(self.node.data_dir).glob("snapshot-*"):
            snapshot.unlink()
        self.node.restart(wait_ready=False)
        musterd.eventually(30, lambda: self.assertIn("muster-refilling", self.node.get("/v1/services").headers))
        self.register("shop", 1, "new")
        self.node.delete("/v1/services/shop/instances/new0")
        self.assertEqual([one["id"] for one in page(self.node, "cause=cancelled,expired")["events"]], ["new0"])
        expect_causes(self.node, "id=i0", "registered cancelled registered")

    def test_after_a_kill_no_number_is_used_twice(self) -> None:
        self.wait_until_stored()
        self.register("late")
        last = page(self.node)["next"]
        self.node.crash()
        self.node.restart(wait_ready=False)
        expect_causes(self.node, "service=shop", FIVE)
        after = page(self.node, f"after={last}")
        self.assertEqual((after["events"][0]["cause"], after["gaps"][0]["reason"]), ("node_started", "ended"))

    def test_a_damaged_file_is_replaced(self) -> None:
        self.node.stop()
        for file in self.files():
            file.write_bytes(b"rubbish" * 1000)
        self.node.restart()
        self.node.wait_for_log("earlier events are missing")
        self.assertEqual(len(self.node.ids("shop")), 5)
        self.register("later")
        self.restart()
        expect_causes(self.node, "", FIVE + "node_started")

    def test_a_file_that_is_locked_at_the_start_is_used_once_it_is_free(self) -> None:
        self.node.stop()
        with contextlib.closing(sqlite3.connect(self.files()[0])) as reader:
            reader.execute("SELECT * FROM mark").fetchall()
            self.node.restart()
            self.register("meanwhile")
            self.assertIn("cannot use its events file", self.node.get("/v1/alerts").text)
            self.assertIn('muster_file_error{file="events"} 1', self.node.get("/metrics").text)
        self.node.wait_for_log("events are stored again")
        self.assertNotIn("events file", self.node.get("/v1/alerts").text)
        expect_causes(self.node, "", FIVE * 2)
        self.restart()
        expect_causes(self.node, "", FIVE * 2 + "node_started")
        self.assertEqual([gap["reason"] for gap in self.node.get("/v1/events").json()["gaps"]], ["stopped"] * 2)

    def test_events_wait_for_a_failing_disk(self) -> None:
        self.disk.cause(faulty_disk.FAILING)
        self.register("meanwhile")
        self.node.wait_for_log("new events are kept only in memory")
        expect_causes(self.node, "", FIVE * 2)
        self.assertIn("cannot use its events file", self.node.get("/v1/alerts").text)
        self.disk.repair()
        self.restart()
        expect_causes(self.node, "", FIVE * 2 + "node_started")

    def test_no_request_waits_for_a_hanging_disk_and_a_full_one_gets_its_space_back(self) -> None:
        self.disk.cause(faulty_disk.HANGING)
        self.register("s" * 200, 900, "n" * 250)
        musterd.eventually(30, lambda: self.assertTrue(self.node.get("/v1/events").json()["partial"]))
        self.disk.repair()
        self.register("t" * 200, 600, "n" * 250)  # the events alone now exceed 1 MiB, whatever the WAL holds
        self.wait_until_stored()
        self.assertGreater(len(self.stored()), 1 << 20)
        self.disk.cause(faulty_disk.FULL)
        musterd.eventually(30, lambda: self.assertEqual(self.files(), []))
        self.register("meanwhile")
        self.disk.repair()
        self.restart()
        expect_causes(self.node, "service=meanwhile", FIVE)
        self.assertTrue(page(self.node, "after=0")["dropped"])


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    musterd.main()
