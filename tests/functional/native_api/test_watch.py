#!/usr/bin/env python3
"""Goal: clients that watch learn of every change, at any node, also after failures; and those that read slowly disturb
nobody. Method: clients follow streams while others write, and while nodes stop and die. In the end each client must have
exactly the instances of the registry."""
import itertools
import json
import re
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from event_stream import Watcher
from musterd import eventually

TEXT = "x" * 4000  # large events fill the buffers of slow clients soon
METRIC = re.compile(r"^(muster_watch\S+) (\d+)$", re.MULTILINE)


def metrics(node):
    return {name: int(value) for name, value in METRIC.findall(node.get("/metrics").text)}


def register(node, service, name, **fields):
    reply = node.put(f"/v1/services/{service}/instances/{name}", json.dumps({"address": "10.0.0.1", "port": 80, **fields}))
    assert reply.status in (200, 201), reply.text


def content(node, service):
    """The instances of a service."""
    reply = node.get(f"/v1/services/{service}")
    return comparable(reply.json()["instances"] if reply.status == 200 else [])


def comparable(instances):
    """Instances by id, without what may differ between nodes: times, and the states of leases."""
    return {one["id"]: {name: value for name, value in one.items() if not name.endswith(("_at", "_since")) and name != "lease"}
            for one in instances}


def write_until_blocked(daemon, service, clients):
    """Changes 50 instances again and again, until this many clients lag behind, or none is left."""
    with daemon.connect() as writer:
        for number in itertools.count():
            path = f"/v1/services/{service}/instances/{number % 50}"
            if number % 7 == 6:
                writer.exchange("DELETE", path)
            else:
                body = json.dumps({"address": "10.0.0.1", "port": number % 60000 + 1, "metadata": {"text": TEXT}})
                reply = writer.exchange("PUT", path, body=body)
                assert reply.status in (200, 201), reply.text
            if number % 100 == 99:
                found = metrics(daemon)
                if found["muster_watchers_blocked"] == clients or not found['muster_watchers{form="stream"}']:
                    return


class OneNode(musterd.DaemonTest):
    def expect_watchers(self, streams, polls):
        found = metrics(self.daemon)
        self.assertEqual((found['muster_watchers{form="stream"}'], found['muster_watchers{form="poll"}']), (streams, polls))

    def test_a_client_that_hangs_up_frees_its_place(self):
        with Watcher(self.daemon.port, "orders") as watcher, self.daemon.connect() as poll:
            watcher.synced()
            poll.send("GET", "/v1/services/unknown?wait_ms=60000")
            eventually(10, lambda: self.expect_watchers(1, 1))
        eventually(10, lambda: self.expect_watchers(0, 0))

    def test_a_long_poll_ends_with_the_change(self):
        register(self.daemon, "polled", "a")
        tag = self.daemon.get("/v1/services/polled?wait_ms=0").headers["etag"]
        with self.daemon.connect() as poll:
            poll.send("GET", "/v1/services/polled?wait_ms=60000", {"If-None-Match": tag})
            eventually(10, lambda: self.expect_watchers(0, 1))
            register(self.daemon, "polled", "b")
            self.assertEqual([one["id"] for one in poll.read().json()["instances"]], ["a", "b"])

    def test_all_clients_get_the_last_states_after_a_storm(self):
        watchers = [Watcher(self.daemon.port, "storm") for _ in range(5)]
        slow = [Watcher(self.daemon.port, "storm") for _ in range(2)]
        threads = [threading.Thread(target=watcher.until, args=(has_last,)) for watcher in watchers]
        for thread in threads:
            thread.start()
        write_until_blocked(self.daemon, "storm", len(slow))
        register(self.daemon, "storm", "last")
        for thread in threads:
            thread.join()
        want = content(self.daemon, "storm")
        for watcher in watchers + slow:
            if not has_last(watcher):
                watcher.until(has_last)
            self.assertEqual(comparable(watcher.instances.values()), want)
            watcher.close()


def has_last(watcher):
    return ("storm", "last") in watcher.instances


class Silent(musterd.DaemonTest):
    config = "[http]\nstream_timeout_ms = 1000\n"

    def test_a_client_that_reads_nothing_is_disconnected_in_the_end(self):
        with Watcher(self.daemon.port, "orders", receive_buffer=4096) as watcher:
            watcher.synced()
            write_until_blocked(self.daemon, "orders", 1)
            eventually(30, lambda: self.assertEqual(metrics(self.daemon)['muster_watchers{form="stream"}'], 0))


class Nodes(unittest.TestCase):
    def test_streams_continue_at_other_nodes(self):
        with cluster.Cluster(3) as nodes:
            for number in range(20):
                register(nodes[0], "orders", str(number))
            eventually(10, lambda: self.assertEqual(len(content(nodes[1], "orders")), 20))
            with Watcher(nodes[1].port, "orders") as watcher:
                watcher.synced()
                register(nodes[0], "orders", "new")
                watcher.until(lambda one: ("orders", "new") in one.instances)

                nodes[1].crash()
                self.assertIsNone(watcher.next())
                register(nodes[0], "orders", "0", port=81)
                nodes[2].delete("/v1/services/orders/instances/1")
                watcher.open(nodes[2].port)
                self.assertNotIn("service", watcher.synced())
                watcher.until(lambda one: comparable(one.instances.values()) == content(nodes[2], "orders"))

                nodes[2].stop()
                retry = 0
                while event := watcher.next():
                    retry = event.retry or retry
                self.assertTrue(100 <= retry <= 1000, retry)
                watcher.open(nodes[0].port)
                self.assertEqual(watcher.synced(), ["synced"])


if __name__ == "__main__":
    musterd.main()
