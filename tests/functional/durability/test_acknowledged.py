#!/usr/bin/env python3
"""Goal: a write that nobody sends again is on some disk before it is acknowledged, or else the response says so.
Method: send each write of durable_writes.py while disks work, are full, fail or hang, and kill the nodes after the
response. A kill keeps what was written without a sync, so the disks that fail only their syncs test those."""
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "support")]

import cluster
import durable_writes as writes
import faulty_disk
import musterd
from disk_nodes import crash_and_restart, on_own_disks
from durable_writes import ALL, DEREGISTRATIONS, OVERRIDES, REGISTRATIONS, RETIREMENTS, SPLITS, done
from musterd import eventually
from stopwatch import Stopwatch

WARNING_S, REFUSAL_S = 1, 5  # the promised limits
BUSY_S = 0.9  # what a busy machine may add; less than a second wait for the disk
ALERT = "cannot use its checked file"


def timed(request, node, *arguments):
    watch = Stopwatch(node)
    return request(node, *arguments), watch.seconds()


def send_at_once(node, chosen):
    """Returns the reply and the seconds of each write, by its name."""
    with ThreadPoolExecutor(len(chosen)) as pool:
        return dict(pool.map(lambda write: (write.name, timed(write.send, node)), chosen))


class DiskTest(unittest.TestCase):
    def start(self, count, prepared=ALL):
        self.nodes = self.enterContext(on_own_disks(cluster.Cluster(count, writes.CONFIG)))
        self.node = self.nodes[0]
        for write in prepared:
            write.prepare(self.node)
        self.nodes.wait_equal()

    def check_after_a_crash(self, chosen):
        crash_and_restart(self.nodes)
        self.nodes.wait_equal()
        deadline = time.monotonic() + 5  # retirements are no part of that comparison
        for write in chosen:
            with self.subTest(write.name, when="after the kill"):
                for node in self.nodes:
                    eventually(deadline - time.monotonic(), lambda write=write, node=node: write.check(node))


class Kill(DiskTest):
    def kill_after_each(self, with_snapshot):
        self.start(1, prepared=())
        for write in ALL:
            with self.subTest(write.name):
                write.prepare(self.node)
                if with_snapshot:
                    self.node.stop()
                    crash_and_restart(self.nodes)
                self.assertFalse(write.shows(self.node), "it would pass without the write")
                done(write.send(self.node))
                crash_and_restart(self.nodes)
                write.check(self.node)

    def test_each_write_survives_without_a_snapshot(self):
        self.kill_after_each(with_snapshot=False)

    def test_each_write_wins_over_the_snapshot(self):
        self.kill_after_each(with_snapshot=True)


class DeregisteredLease(DiskTest):
    def test_it_does_not_return_from_a_snapshot_unless_it_has_registered_again(self):
        self.start(1, prepared=())
        commits = Path(self.node.data_dir) / "checked" / "durable.db-commits"

        def send_and_crash(request):
            done(writes.CHECKED(self.node, "other"))  # after this, no earlier save is under way
            before = commits.read_bytes()
            done(request(self.node, "pod"))
            eventually(10, lambda: self.assertNotEqual(commits.read_bytes(), before), "a save")
            crash_and_restart(self.nodes)
            return writes.native("GET")(self.node, "pod").status

        done(writes.LEASED(self.node, "pod"))
        self.node.stop()
        crash_and_restart(self.nodes)
        self.assertEqual(send_and_crash(writes.CANCEL), 404)
        self.assertEqual(send_and_crash(writes.LEASED), 200)


class ChangedLease(DiskTest):
    def test_its_older_data_does_not_return_from_a_snapshot(self):
        self.start(1, prepared=())
        done(writes.LEASED(self.node, "pod"))
        self.node.stop()
        crash_and_restart(self.nodes)
        done(writes.native("PUT", body={"metadata": {"version": "2"}})(self.node, "pod"))
        done(writes.CHECKED(self.node, "other"))  # its save includes all that waits to be stored
        crash_and_restart(self.nodes)
        self.assertEqual(writes.native("GET")(self.node, "pod").json()["metadata"], {"version": "2"})


class BadDisk:
    """The tests that hold for every fault."""

    fault = None

    def check_all_succeed(self, bad_nodes):
        for node in bad_nodes:
            node.disk.cause(self.fault)
        for name, (reply, _) in send_at_once(self.node, ALL).items():
            with self.subTest(name):
                done(reply)
        self.check_after_a_crash(ALL)

    def test_one_bad_disk_of_three_fails_no_write(self):
        self.start(3)
        self.check_all_succeed([self.node])

    def check_no_disk(self, count):
        self.start(count)
        for node in self.nodes:
            node.disk.cause(self.fault)
        for attempt in ("first", "repeated"):
            replies = send_at_once(self.node, ALL)
            for write in ALL:
                with self.subTest(write.name, attempt=attempt):
                    self.check_not_stored(write, *replies[write.name])
        eventually(10, lambda: self.assertIn(ALERT, self.node.get("/v1/alerts").text), "the alert")

        for node in self.nodes:
            node.disk.repair()
        eventually(30, lambda: self.assertNotIn(ALERT, self.node.get("/v1/alerts").text), "the end of the alert")
        for write in DEREGISTRATIONS:
            self.assertIn(write.send(self.node).status, (200, 204, 404), write.name)
        for write in (*REGISTRATIONS, writes.REMOVE_CHECK):
            done(write.send(self.node))
        self.check_after_a_crash(ALL)  # the node has stored the overrides by itself

    def check_not_stored(self, write, reply, seconds):
        if write in (*OVERRIDES, *RETIREMENTS, *SPLITS):
            self.assertLess(reply.status, 300, reply)
            self.assertIn(writes.WARNING, reply.headers.get("muster-warning", ""))
            self.assertLess(seconds, WARNING_S + BUSY_S)
        else:
            self.assertEqual(reply.status // 100, 5, reply)
            self.assertLess(seconds, REFUSAL_S + BUSY_S)
        if write in (*OVERRIDES, *RETIREMENTS, *SPLITS, *DEREGISTRATIONS):
            self.assertTrue(write.shows(self.node), "it has not taken effect")

    def test_a_single_node_says_what_is_not_stored(self):
        self.check_no_disk(1)


class Full(BadDisk, DiskTest):
    fault = faulty_disk.FULL

    def test_a_node_starts_on_it_with_all_its_data_and_writes_when_there_is_room(self):
        self.start(1)
        for write in ALL:
            done(write.send(self.node))
        self.node.crash()
        self.node.disk.cause(self.fault)
        self.node.restart()
        for write in ALL:
            write.check(self.node)
        self.node.disk.repair()
        eventually(30, lambda: done(writes.CHECKED(self.node, "later")))
        self.check_after_a_crash(ALL)
        self.assertEqual(self.node.ids("later"), ["i"])


class Failing(BadDisk, DiskTest):
    fault = faulty_disk.FAILING


class Unsynced(BadDisk, DiskTest):
    fault = faulty_disk.UNSYNCED

    def test_a_peer_that_cannot_sync_does_not_count(self):
        self.check_no_disk(2)


class Hanging(BadDisk, DiskTest):
    fault = faulty_disk.HANGING

    def test_a_working_disk_does_not_wait_for_those_of_peers(self):
        self.start(3)
        self.check_all_succeed(self.nodes[1:])

    def test_leases_heartbeats_and_ttl_reports_do_not_wait(self):
        self.start(1, prepared=())
        for name, request in (("ttl", writes.SERVICE), ("ttl", writes.ADD_CHECK),
                              ("drained", writes.LEASED), ("drained", writes.DRAIN)):
            done(request(self.node, name))
        self.node.disk.cause(self.fault)
        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(self.node.disk.repair)
        # Nor do they wait behind another write to their instance.
        pool.submit(writes.SERVICE, self.node, "ttl")
        pool.submit(writes.WEIGHT, self.node, "drained")
        eventually(10, lambda: self.assertEqual(writes.weights(self.node, "drained"), ["700"]))
        renew = writes.native("PUT", "/renew")
        for name, requests in {
            "drained": (renew, writes.LEASED),
            "ttl": [writes.consul(f"check/{verb}/ttl-ttl") for verb in ("pass", "fail", "pass", "pass")],
            "native": (writes.LEASED, renew, writes.CANCEL),
            "eureka": (writes.eureka_lease, writes.eureka_call("PUT"), writes.eureka_call("DELETE")),
            "nacos": (writes.EPHEMERAL, writes.nacos("PUT", "/beat"), writes.nacos("DELETE")),
        }.items():
            for number, request in enumerate(requests):
                with self.subTest(name, number=number):
                    reply, seconds = timed(request, self.node, name)
                    done(reply)
                    self.assertLess(seconds, BUSY_S)


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    musterd.main()
