#!/usr/bin/env python3
"""Goal: a damaged file is kept, and an alert says so unless a peer has supplied the data.
Method: register instances, end the node, change bytes of its files, and start it again."""
import contextlib
import sqlite3
import sys
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "support")]

import cluster
import faulty_disk
import musterd
from disk_nodes import on_own_disks
from durable_writes import CHECKED, CONFIG, LEASED, count, done
from musterd import eventually

ALERT = "MusterDataDamaged"
SERVICES = [f"db{number}" for number in range(20)]


def flipped(data, at, length=1):
    return data[:at] + bytes(byte ^ 0xFF for byte in data[at:at + length]) + data[at + length:]


def rewrite(path, change):
    path.write_bytes(change(path.read_bytes()))
    return path.read_bytes()


class DataTest(unittest.TestCase):
    def start(self, nodes):
        self.nodes = self.enterContext(on_own_disks(cluster.Cluster(nodes, CONFIG)))
        self.node = self.nodes[0]
        self.data = Path(self.node.data_dir)
        self.database, self.wal = self.data / "checked/durable.db", self.data / "checked/durable.db-wal"
        if nodes == 1:  # without any snapshot, a node that has lost its data waits 30 s for its clients
            done(LEASED(self.node, "leased"))
            self.stop()
            self.node.restart()
        for name in SERVICES:
            done(CHECKED(self.node, name))
        self.nodes.wait_equal()

    def stop(self):
        self.node.stop()

    def kill_and_open(self):
        """Closing the database moves the content of the WAL into it."""
        self.node.crash()
        return contextlib.closing(sqlite3.connect(f"file:{self.database}?mode=rw", uri=True, isolation_level=None))

    def set_aside(self):
        return list(self.data.rglob("*.damaged*"))

    def assert_has(self, names):
        self.assertEqual([name for name in names if not count(self.node, name)], [], "these are missing")

    def wait_alert(self, shown):
        eventually(15, lambda: self.assertEqual(ALERT in self.node.get("/v1/alerts").text, shown),
                   "the alert" if shown else "the end of the alert")


class Damage:
    """The tests for every damage. `damage()` ends the node, and returns bytes that must be kept."""

    intact = ()  # what the node has even without a peer

    def assert_kept(self, content):
        self.assertTrue(any(content in path.read_bytes() for path in self.set_aside()), list(self.data.rglob("*")))

    def test_alone_it_alerts_until_the_files_are_removed(self):
        self.start(1)
        content = self.damage()
        later = []
        for end in (self.node.crash, self.stop, self.stop, self.stop):  # more snapshots than a node keeps
            self.node.restart()
            self.wait_alert(True)
            self.assert_has([*self.intact, *later])
            later.append(f"later{len(later)}")
            done(CHECKED(self.node, later[-1]))
            end()
        self.assert_kept(content)
        self.node.restart()
        for path in self.set_aside():
            path.unlink()
        self.wait_alert(False)

    def test_a_peer_supplies_the_data_and_the_file_stays(self):
        self.start(2)
        content = self.damage()
        self.node.restart()
        self.nodes.wait_linked()
        self.nodes.wait_equal()
        self.assert_has(SERVICES)
        self.wait_alert(False)
        self.assert_kept(content)


class DatabaseHeader(Damage, DataTest):
    intact = SERVICES  # from the snapshot

    def damage(self, at=0):
        self.stop()
        with contextlib.closing(sqlite3.connect(f"file:{self.database}?mode=rw", uri=True)) as database:
            database.execute("PRAGMA wal_checkpoint")
        return rewrite(self.database, lambda data: flipped(data, at))

    def test_a_second_damage_does_not_replace_the_first_file(self):
        self.start(1)
        contents = []
        for at in range(2):
            contents.append(self.damage(at))
            self.node.restart()
            done(CHECKED(self.node, f"later{at}"))
        for content in contents:
            self.assert_kept(content)


class DatabasePage(Damage, DataTest):
    def damage(self):
        with self.kill_and_open() as database:
            page, = database.execute("SELECT rootpage FROM sqlite_schema WHERE name = 'records'").fetchone()
            size, = database.execute("PRAGMA page_size").fetchone()
        return rewrite(self.database, lambda data: flipped(data, (page - 1) * size, size))


class EmptiedDatabase(Damage, DataTest):
    """SQLite takes it for a new one, and deletes its WAL."""

    def damage(self):
        self.node.crash()
        self.database.write_bytes(b"")
        return self.wal.read_bytes()


class Row(Damage, DataTest):
    """Only the checksum can reveal this one."""

    intact = SERVICES[1:]

    def damage(self):
        first = "WHERE lower(CAST(service AS TEXT)) = 'db0'"
        with self.kill_and_open() as database:
            record, = database.execute(f"SELECT record FROM records {first}").fetchone()
            changed = record.replace(b"127.0.0.1", b"127.0.0.2")
            self.assertNotEqual(changed, record)
            database.execute(f"UPDATE records SET record = ? {first}", (changed,))
        return changed


class WalHeader(Damage, DataTest):
    """SQLite ignores such a WAL without an error."""

    def damage(self):
        self.node.crash()
        return rewrite(self.wal, lambda data: flipped(data, 0))


class WalFrame(Damage, DataTest):
    """SQLite ignores this commit and all later ones without an error."""

    intact = SERVICES[:10]

    def damage(self):
        self.node.crash()
        return rewrite(self.wal, lambda data: flipped(data, data.lower().index(b"db10")))


class EmptiedWalAndCount(Damage, DataTest):
    def damage(self):
        self.node.crash()
        for path in self.data.glob("checked/durable.db-*"):
            path.write_bytes(b"")
        return self.database.read_bytes()


class FurtherFaults(DataTest):
    def test_sound_rows_outlast_a_start_that_cannot_store_them(self):
        self.start(1)
        Row.damage(self)
        self.node.disk.cause(faulty_disk.FULL)
        self.node.restart()
        self.node.crash()
        self.node.disk.repair()
        self.node.restart()
        self.assert_has(Row.intact)

    def test_nothing_is_acknowledged_into_a_removed_wal(self):
        self.start(1)
        self.wal.unlink()
        eventually(15, lambda: done(CHECKED(self.node, "later")))
        self.node.crash()
        self.node.restart()
        self.assert_has([*SERVICES, "later"])


class ShortenedWal(Damage, DataTest):
    """It looks like a crash during a write, but acknowledged writes are missing."""

    intact = SERVICES[:10]

    def damage(self):
        self.node.crash()
        return rewrite(self.wal, lambda data: data[:data.lower().index(b"db10")])


class Snapshot(Damage, DataTest):
    intact = SERVICES  # from the database

    def damage(self):
        self.stop()
        return rewrite(max(self.data.glob("snapshot-*")), lambda data: flipped(data, len(data) // 2))


class NoDamage(DataTest):
    def test_a_write_that_a_crash_cut_short_raises_no_alert(self):
        self.start(1)
        self.node.disk.cause(faulty_disk.HANGING)
        with self.node.connect() as connection:
            connection.send("PUT", "/v1/services/unfinished/instances/i", body={"check": {"kind": "none"}})
            eventually(10, lambda: self.assertTrue(b"unfinished" in self.wal.read_bytes().lower()), "the write")
            self.node.crash()
        self.node.disk.repair()
        rewrite(self.wal, lambda data: data[:data.lower().index(b"unfinished")])
        self.node.restart()
        self.assert_has(SERVICES)
        self.assertEqual(self.set_aside(), [])
        self.assertNotIn(ALERT, self.node.get("/v1/alerts").text)


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    musterd.main()
