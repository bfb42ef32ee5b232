#!/usr/bin/env python3
"""Goal: a node's history is whole after a partition, a wrong clock or damage, and says what it could not read.
Method: nodes with few events in memory, whose peers, clocks and files the test changes."""
import contextlib
import re
import sqlite3
import sys
import tempfile
import unittest
from datetime import UTC, datetime
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / name) for name in ("functional", "support")]

import cluster
import faulty_disk
import musterd
import wrong_clock
from event_reads import expect_causes, page

FEW = "[limits]\nevents = 3\n"
PAGE = 4096
HOUR_S, DAY_S = 3600, 86400


def path(name, service="shop"):
    return f"/v1/services/{service}/instances/{name}"


def register(node, name, service="shop", **fields):
    reply = node.put(path(name, service), {"address": "192.0.2.5", "lease": {"duration_s": 3000}, **fields})
    assert reply.status < 300, reply.text


def fill(node, count):
    """Each event takes 550 bytes."""
    for number in range(count):
        register(node, "i" * 250, "s" * 200, metadata={"number": str(number)})


def restart(node):
    node.stop()
    node.restart()


def now():
    return datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Partition(unittest.TestCase):
    def test_a_node_that_restarts_while_it_is_cut_off_tells_what_it_gets_afterwards(self):
        nodes = self.enterContext(cluster.Cluster(2))
        near, far = nodes
        register(near, "both")
        nodes.wait_equal()
        near.stop()  # the two never run together while they write
        far.patch(path("both") + "/metadata", {"version": "2"})
        register(far, "new")
        far.put(path("new") + "/drain", {})
        far.stop()
        near.restart(wait_ready=False)
        musterd.eventually(30, lambda: self.assertEqual(near.put(path("both") + "/drain", {}).status, 200))
        near.stop()
        near.restart(wait_ready=False)
        far.restart()
        for _ in range(2):
            expect_causes(near, "id=both", "registered drained changed")
            expect_causes(near, "id=new", "registered drained")
            restart(near)
            nodes.wait_equal()


class OneNode(unittest.TestCase):
    def start(self, config=FEW, environment=None):
        return self.enterContext(cluster.Node(cluster.free_port(), config=config, environment=environment))

    def stopped_file(self, node):
        """Stops the node, and moves the WAL into the database."""
        node.stop()
        file = Path(node.data_dir, "events.db")
        with contextlib.closing(sqlite3.connect(file)) as database:
            database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        return file

    def test_events_have_versions_also_after_the_instance_has_left(self):
        node = self.start()
        register(node, "a", metadata={"version": "1"})
        register(node, "a", metadata={"version": "2", "weight": "5"})
        node.patch(path("a") + "/metadata", {"version": "3"})
        node.delete(path("a"))
        restart(node)
        register(node, "a", metadata={"version": "é" * 40})
        register(node, "b")
        events = page(node, "service=shop")["events"]
        self.assertEqual([(one.get("previous_version"), one.get("version")) for one in events],
                         [(None, "1"), ("1", "2"), ("2", "3"), (None, "3"), ("3", "é" * 32 + "…"), (None, None)])

    def test_a_host_name_finds_the_events_at_its_address_wherever_the_name_is_known(self):
        node = self.start()
        register(node, "named", host_name="db1")
        node.delete(path("named"))
        for name in "abcd":
            register(node, name)
        self.assertEqual([one["id"] for one in node.get("/v1/events?host=DB1&limit=2").json()["events"]], ["c", "d"])
        expect_causes(node, "host=db1&after=5", "registered")
        register(node, "named", host_name="db2")
        self.stopped_file(node).unlink()
        node.restart()
        node.delete(path("a"))
        expect_causes(node, "host=db2&id=a", "cancelled")

    def test_a_query_for_one_service_reads_little_of_the_file(self):
        node = self.start()
        register(node, "rare")
        fill(node, 1500)
        self.stopped_file(node)  # or else the node's next checkpoint reads the WAL during the query
        node.restart()

        def bytes_read():
            return int(re.search(r"rchar: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text())[1])
        before = bytes_read()
        expect_causes(node, "service=shop", "registered")
        self.assertLess(bytes_read() - before, 100_000)

    def test_a_damaged_page_loses_its_own_events_and_leaves_a_gap(self):
        node = self.start()
        fill(node, 100)
        file = self.stopped_file(node)
        content = bytearray(file.read_bytes())
        middle = len(content) // PAGE * 2 // 3 * PAGE
        on_page = content[middle:middle + PAGE].count(b"i" * 250)
        for start in 0, 2 * PAGE, 3 * PAGE, middle:  # the header, the root of the blocks, the mark, and events
            content[start:start + PAGE] = bytes(PAGE)
        file.write_bytes(content)
        for _ in range(2):
            node.restart()
            found = page(node, "after=0&cause=registered,changed")
            self.assertEqual((len(found["events"]), found["dropped"]), (100 - on_page, True))
            self.assertEqual([gap["reason"] for gap in found["gaps"]].count("not_stored"), 1)
            node.stop()

    def test_damage_to_what_no_checksum_covers_loses_nothing(self):
        node = self.start()
        fill(node, 50)
        for change in ("mark SET last = last - 32", "mark SET first = first + 32",
                       "blocks SET first = first + 1000000 WHERE first = 1",
                       "blocks SET until_ms = until_ms + (1 << 36) WHERE first <= 20 AND last >= 20"):
            with contextlib.closing(sqlite3.connect(self.stopped_file(node))) as database, database:
                database.execute("UPDATE " + change)
            node.restart()
            self.assertEqual(len(page(node, "cause=registered,changed")["events"]), 50, change)
            restart(node)  # each shutdown writes, and drops what has expired
            self.assertEqual(len(page(node, "cause=registered,changed")["events"]), 50, change)

    def test_damage_that_a_query_meets_is_repaired(self):
        node = self.start()
        fill(node, 800)  # more than SQLite's cache holds
        file = self.stopped_file(node)
        node.restart()
        with file.open("r+b") as opened:
            opened.seek(20 * PAGE)
            on_page = opened.read(PAGE).count(b"i" * 250)
            opened.seek(20 * PAGE)
            opened.write(bytes(PAGE))
        found = page(node, "after=0&cause=registered,changed")
        self.assertEqual(len(found["events"]), 800 - on_page)
        self.assertEqual([gap["reason"] for gap in found["gaps"]], ["not_stored", "stopped"])

    def test_what_a_hanging_disk_withholds_is_not_reported_as_absent(self):
        disk = faulty_disk.Disk(Path(self.enterContext(tempfile.TemporaryDirectory())) / "disk")
        self.addCleanup(disk.unmount)
        node = cluster.Node(cluster.free_port(), config=FEW, environment=disk.environment())
        node.data_dir = str(disk.folder / "data")
        self.enterContext(node)
        self.addCleanup(disk.repair)
        kept_since = page(node)["kept_since"]
        disk.cause(faulty_disk.HANGING)
        fill(node, 1000)

        def partial(query):
            found = node.get("/v1/events?" + query).json()
            self.assertTrue(found["partial"])
            return found
        forwards = musterd.eventually(30, lambda: partial("after=0"))
        self.assertEqual([forwards[key] for key in ("events", "next", "dropped", "kept_since")],
                         [[], 0, False, kept_since])
        self.assertEqual(partial("limit=9")["previous"], 998)
        self.assertIsNone(partial("before=998")["previous"], "a reader of 0.5.0 would never end")
        history = node.get("/v1/history").json()
        self.assertEqual((history["shortfall"], history["partial"], history["totals"]["events"]),
                         ("unreadable", True, 3))
        disk.repair()
        self.assertEqual(len(page(node, "before=998")["events"]), 997)

    def test_a_wrong_clock_hides_and_deletes_nothing(self):
        clock = Path(self.enterContext(tempfile.TemporaryDirectory()), "clock")
        wrong_clock.set_offset(clock, 8 * HOUR_S)
        node = self.start(environment=wrong_clock.following(clock))
        for number, offset_s in enumerate((8 * DAY_S, -8 * DAY_S, 0)):
            wrong_clock.set_offset(clock, 0)
            register(node, f"right{number}")
            node.stop()
            wrong_clock.set_offset(clock, offset_s)
            node.restart()
            register(node, f"wrong{number}", "other")
            restart(node)
        found = page(node, "service=shop&cause=registered")
        self.assertEqual([one["id"] for one in found["events"]], ["right0", "right1", "right2"])
        for event in found["events"]:
            self.assertTrue(found["kept_since"] <= event["at"] < now(), found)
            self.assertEqual([gap for gap in found["gaps"] if gap["from"] < event["at"] < gap["until"]], [])
        self.assertLess(max(gap["until"] for gap in found["gaps"]), now())


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    musterd.main()
