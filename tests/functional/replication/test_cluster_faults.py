#!/usr/bin/env python3
"""Goal: clients do not notice when nodes crash, restart, lose their disk or are updated one by one. No instance is
lost, no list is too short, and no renewal gets a 404.
Method: the tests kill real nodes with SIGKILL, damage snapshot files, and fill a disk. Clients use another node when
one does not answer."""
import os
import signal
import sys
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import http_exchange
import musterd
from musterd import eventually
from stopwatch import Stopwatch

SHORT = {"lease": {"interval_s": 1, "duration_s": 3}}
LONG = {"lease": {"interval_s": 10, "duration_s": 30}}
READY = "state=READY"


class Crashes(unittest.TestCase):
    def test_clients_of_a_node_that_crashes_go_on_at_another(self):
        names = [f"i{number}" for number in range(20)]
        with cluster.Cluster() as nodes:
            for name in names:
                nodes[0].put(f"/v1/services/moving/instances/{name}?w=2", SHORT)
            nodes.wait_equal()
            nodes[0].crash()
            end, turn = time.monotonic() + 9, 0
            while time.monotonic() < end:
                turn += 1
                for number, name in enumerate(names):
                    reply = nodes[1 + number % 2].put(f"/v1/services/moving/instances/{name}/renew")
                    self.assertLess(reply.status, 300, (name, turn))
                for node in nodes.up:
                    self.assertEqual(node.ids("moving"), sorted(names))
                time.sleep(0.8)  # the clients' heartbeat interval
            nodes[0].restart()
            nodes.wait_linked()
            nodes.wait_equal()
            self.assertEqual(nodes[0].ids("moving"), sorted(names))

    def test_an_isolated_node_marks_every_response(self):
        with cluster.Cluster() as nodes:
            for other in (nodes[1], nodes[2]):
                other.crash()

            def marked(wanted):
                for reply in (nodes[0].get("/v1/services"), nodes[0].put("/v1/services/s/instances/none/renew")):
                    self.assertEqual(reply.headers.get("muster-isolated"), wanted)
            eventually(20, lambda: marked("true"), "Muster-Isolated: true")
            nodes[1].restart()
            eventually(20, lambda: marked(None), "no Muster-Isolated")

    def test_a_missing_node_is_visible_in_status_peers_and_responses_to_w_2(self):
        with cluster.Cluster(2) as nodes:
            here, other = nodes
            gone = f"http://{other.address}/eureka/"
            other.crash()

            def unavailable():
                page = here.get("/eureka/status", accept="application/json").json()["applicationStats"]
                self.assertEqual(page["unavailable-replicas"].strip(","), gone)
                self.assertEqual(page["available-replicas"].strip(","), "")
            eventually(20, unavailable, "the replica being unavailable")
            self.assertTrue(here.entry(other.address)["reason"])
            watch = Stopwatch(here)
            reply = here.put("/v1/services/alone/instances/a?w=2", {})
            self.assertEqual(reply.status, 201)
            self.assertRegex(reply.headers["muster-acknowledged"], "^w=1; requested=2; reason=.")
            self.assertLess(watch.seconds(), 5)

    def test_drains_work_with_one_node_of_three(self):
        path = "/v1/services/last/instances/a"
        with cluster.Cluster() as nodes:
            nodes[0].put(path + "?w=2", {})
            nodes.wait_equal()
            nodes[1].crash()
            nodes[2].crash()
            self.assertLess(nodes[0].put(path + "/drain", {"reason": "x", "ttl_s": 600}).status, 300)
            self.assertEqual(nodes[0].get(path).json()["status"], "OUT_OF_SERVICE")
            self.assertLess(nodes[0].delete(path + "/drain").status, 300)
            self.assertEqual(nodes[0].get(path).json()["status"], "UP")
            self.assertLess(nodes[0].put(path + "/drain", {"reason": "x", "ttl_s": 600}).status, 300)
            nodes.together(cluster.Node.restart, [nodes[1], nodes[2]])
            nodes.wait_linked()
            for node in nodes:
                eventually(20, lambda node=node: self.assertEqual(node.get(path).json()["status"], "OUT_OF_SERVICE"))


def snapshots(node):
    """Paths of the snapshot files, the newest first."""
    folder = node.data_dir
    return [os.path.join(folder, name) for name in sorted(os.listdir(folder), reverse=True)
            if name.startswith("snapshot-") and not name.endswith(".damaged")]


def change_byte(path):
    with open(path, "r+b") as file:
        file.seek(os.path.getsize(path) // 2)
        byte = file.read(1)
        file.seek(-1, os.SEEK_CUR)
        file.write(bytes([byte[0] ^ 0x10]))


def cut(path):
    os.truncate(path, os.path.getsize(path) // 2)


class Restarts(unittest.TestCase):
    def test_all_nodes_crash_at_once_and_the_registry_is_back(self):
        names = [f"instance-{number}" for number in range(50)]
        with cluster.Cluster(config=cluster.SNAPSHOTS) as nodes:
            for number, name in enumerate(names):
                nodes[number % 3].put(f"/v1/services/kept/instances/{name}", LONG)
            nodes[0].put("/v1/services/kept/instances/instance-0/drain", {"reason": "a new disk"})
            nodes.wait_equal()
            for node in nodes:
                self.snapshot_has(node, names[-1], "a new disk")
            nodes.together(cluster.Node.crash)
            watchers = [Impatient(node, "kept", names) for node in nodes]
            nodes.together(lambda node: node.restart())
            for watcher in watchers:
                watcher.stop()
                self.assertEqual(watcher.wrong, [])
            nodes.wait_equal()
            for node in nodes:
                self.assertEqual(node.ids("kept"), sorted(names))
                self.assertEqual(node.get("/v1/services/kept/instances/instance-0").json()["status"], "OUT_OF_SERVICE")

    def test_a_restart_does_not_change_when_instances_registered_and_came_up(self):
        node = cluster.Node(cluster.free_port())
        self.addCleanup(node.clean)
        node.start()
        node.put("/v1/services/kept/instances/plain", LONG)
        node.put("/v1/services/kept/instances/slow", {**LONG, "status": "STARTING"})
        for status in ("UP", "DOWN"):
            node.put("/v1/services/kept/instances/slow/status", {"status": status})

        def times():
            delta = node.get("/eureka/apps/delta", accept="application/json").json()["applications"]["application"][0]["instance"]
            return ([(one["registered_at"], one["up_since"]) for one in node.get("/v1/services/kept").json()["instances"]],
                    sorted((one["leaseInfo"]["registrationTimestamp"], one["leaseInfo"]["serviceUpTimestamp"]) for one in delta))
        before = times()
        node.stop()
        node.restart()
        self.assertEqual(times(), before)

    def test_the_first_snapshot_with_instances_is_written_early(self):
        node = cluster.Node(cluster.free_port())
        self.addCleanup(node.clean)
        node.start()
        eventually(15, lambda: self.assertTrue(snapshots(node)), "the snapshot of the empty registry")
        began = time.monotonic()
        names = [f"instance-{number}" for number in range(10)]
        node.put(f"/v1/services/kept/instances/{names[0]}", LONG)
        self.snapshot_has(node, names[0])
        for name in names[1:]:
            node.put(f"/v1/services/kept/instances/{name}", LONG)
        self.snapshot_has(node, names[-1])
        self.assertLess(time.monotonic() - began, 25, "by default the next one is due after 30 s")
        node.crash()
        node.restart()
        self.assertEqual(node.ids("kept"), names)
        node.stop()

    def snapshot_has(self, node, *texts):
        """The texts must be long, or times and checksums contain them by chance."""
        def written():
            files = snapshots(node)
            self.assertTrue(files)
            with open(files[0], "rb") as file:
                content = file.read()
            for text in texts:
                self.assertIn(text.encode(), content)
        eventually(30, written, "the snapshot")

    def test_a_node_without_its_data_gets_all_from_the_others(self):
        with cluster.Cluster(config=cluster.SNAPSHOTS) as nodes:
            for number in range(50):
                nodes[0].put(f"/v1/services/kept/instances/i{number}", LONG)
            nodes.wait_equal()
            nodes[0].crash()
            watcher = Impatient(nodes[0], "kept", [f"i{number}" for number in range(50)])
            nodes[0].restart(wipe=True)
            watcher.stop()
            self.assertEqual(watcher.wrong, [])
            nodes.wait_equal()


class Impatient:
    """Reads and renews at a node while it starts. Until the node is READY, it may respond with 503, but never with a
    short list or a 404."""

    def __init__(self, node, service, names):
        self.node, self.service, self.names = node, service, names
        self.wrong, self.stopped = [], threading.Event()
        self.thread = threading.Thread(target=self._run)
        self.thread.start()

    def stop(self):
        self.stopped.set()
        self.thread.join()

    def _run(self):
        while not self.stopped.is_set():
            try:
                self._look()
            except (OSError, http_exchange.Closed):
                self.stopped.wait(0.002)

    def _look(self):
        for path in (f"/v1/services/{self.service}", f"/eureka/apps/{self.service.upper()}"):
            reply = self.node.get(path, accept="application/json")
            if reply.status == 200:
                body = reply.json()
                found = body["instances"] if "instances" in body else body["application"]["instance"]
                if len(found) != len(self.names):
                    self.wrong.append((path, len(found)))
            elif reply.status != 503:
                self.wrong.append((path, reply.status))
        for path in (f"/v1/services/{self.service}/instances/{self.names[0]}/renew",
                     f"/eureka/apps/{self.service.upper()}/{self.names[1]}"):
            status = self.node.put(path).status
            if status not in (200, 204, 503):
                self.wrong.append((path, status))


class DamagedDisks(unittest.TestCase):
    def setUp(self):
        self.node = cluster.Node(cluster.free_port(), config=cluster.SNAPSHOTS)
        self.addCleanup(self.node.clean)
        self.node.start()
        for number in range(2):  # the first snapshot has one instance, the second has both
            self.node.put(f"/v1/services/kept/instances/i{number}", LONG)
            known = set(snapshots(self.node))
            eventually(30, lambda known=known: self.assertTrue(set(snapshots(self.node)) - known), "another snapshot")
        eventually(30, lambda: self.assertEqual(len(snapshots(self.node)), 2), "two generations")
        self.node.crash()

    def test_the_newest_snapshot_has_a_changed_byte(self):
        self.falls_back(change_byte)

    def test_the_newest_snapshot_is_truncated(self):
        self.falls_back(cut)

    def falls_back(self, damage):
        newest, older = snapshots(self.node)
        damage(newest)
        self.node.restart()
        self.node.wait_for_log(rf"warning .*{os.path.basename(newest)}: is damaged")
        self.node.wait_for_log(rf"restored file=\S*{os.path.basename(older)}")
        self.assertEqual(self.node.ids("kept"), ["i0"])
        self.assertLess(self.node.put("/v1/services/kept/instances/i0/renew").status, 300)
        self.node.stop()

    def test_both_snapshots_are_damaged(self):
        for path in snapshots(self.node):
            cut(path)
        self.node.restart(wait_ready=False)
        self.node.wait_for_log("warning .*has no valid snapshot")
        self.node.wait_for_log("state=WARMING")
        self.assertEqual(self.node.get("/healthz").status, 200)
        self.assertEqual(self.node.get("/readyz").status, 503)
        self.assertEqual(self.node.get("/v1/services/kept").status, 503)
        self.assertEqual(self.node.get("/eureka/apps").status, 503)
        for path in ("/v1/services/kept/instances/i0/renew", "/eureka/apps/KEPT/i0"):
            self.assertEqual(self.node.put(path).status, 404,
                             "no node knows the instance, so the client must register again")
        self.assertEqual(self.node.put("/v1/services/kept/instances/i0", LONG).status, 201,
                         "the node accepts writes at once")
        self.assertLess(self.node.put("/v1/services/kept/instances/i0/renew").status, 300)
        self.node.stop()


class FullDisk(unittest.TestCase):
    def test_a_node_with_a_full_disk_continues_and_reports_it_once(self):
        with cluster.small_disk(cluster.free_port(), 1, cluster.SNAPSHOTS) as node:
            eventually(30, lambda: self.assertTrue(os.listdir(node.inside("data"))), "the data directory")
            self.fill(node.inside("data/ballast"))
            for number in range(100):
                reply = node.put(f"/v1/services/full/instances/i{number}", {"metadata": {"text": "x" * 4000}})
                self.assertEqual(reply.status, 201)
            node.wait_for_log(r"error .*(No space left|full)")
            for _ in range(10):  # ten snapshot periods
                self.assertEqual(len(node.ids("full")), 100)
                self.assertLess(node.put("/v1/services/full/instances/i1/renew").status, 300)
                time.sleep(0.1)
            node.wait_for_log("error this node cannot store")
            errors = [line for line in node.lines if " error " in line]
            self.assertEqual(len(errors), 2, errors)  # one for the snapshots, and one for the database
            os.unlink(node.inside("data/ballast"))
            node.put("/v1/services/full/instances/more", {})
            node.wait_for_log("snapshots can be written again")
            self.fill(node.inside("data/ballast"))
            node.put("/v1/services/full/instances/last", {"metadata": {"text": "x" * 4000}})
            node.signal(signal.SIGTERM)
            self.assertEqual(node.wait(), 1, "its state is not saved")

    def fill(self, path):
        """Writes to a file until the disk is full."""
        with open(path, "wb", buffering=0) as file, self.assertRaises(OSError):
            while file.write(b"x" * 65536):
                pass


class Client:
    """A correct client with one instance. It renews on time, reads lists, and uses the next node when one does not
    answer or is not ready. `failed` has the requests that no node accepted."""

    def __init__(self, nodes, name, service="rolled"):
        self.nodes, self.name, self.service = list(nodes), name, service
        self.failed, self.lists, self.done = [], [], 0
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self._run)
        self.path = f"/v1/services/{service}/instances/{name}"

    def start(self):
        self.thread.start()
        return self

    def stop(self):
        self.stopped.set()
        self.thread.join()

    def ask(self, method, target, body=None):
        """Tries each node up to two times, because nodes stop and start during the test."""
        responses = []
        for _ in range(2 * len(self.nodes)):
            try:
                reply = self.nodes[0].request(method, target, {}, body)
                if reply.status != 503:
                    return reply
                responses.append((self.nodes[0].address, reply.status))
            except (OSError, http_exchange.Closed) as problem:
                responses.append((self.nodes[0].address, str(problem)))
            self.nodes.append(self.nodes.pop(0))
        self.failed.append((method, target, responses))
        return None

    def _run(self):
        self.ask("PUT", self.path, SHORT)
        while not self.stopped.wait(0.1):
            renewed = self.ask("PUT", self.path + "/renew")
            if renewed and renewed.status >= 300:
                self.failed.append(("renew", self.nodes[0].address, renewed.status))
            for path in (f"/v1/services/{self.service}", "/v1/services/steady"):
                found = self.ask("GET", path)
                if found:
                    self.lists.append((path, self.nodes[0].address, found.status,
                                       len(found.json().get("instances", []))))
            self.done += 3


class Rolling(unittest.TestCase):
    def test_three_nodes_are_updated_one_by_one_and_no_client_notices(self):
        with cluster.Cluster(config=cluster.SNAPSHOTS) as nodes:
            for number in range(300):
                nodes[number % 3].put(f"/v1/services/steady/instances/i{number}", {})
            nodes.wait_equal()
            clients = [Client(list(nodes)[turn:] + list(nodes)[:turn], f"c{turn}-{copy}").start()
                       for turn in range(3) for copy in range(2)]
            try:
                for node in nodes:
                    eventually(30, lambda node=node: self.assertEqual(len(node.ids("rolled")), 6), "all clients")
                began = {id(client): len(client.lists) for client in clients}
                for node in nodes:
                    node.stop()
                    node.restart()
                    nodes.wait_linked()
                    nodes.wait_equal()
            finally:
                for client in clients:
                    client.stop()
            for client in clients:
                self.assertEqual(client.failed, [])
                self.assertGreaterEqual(client.done, 15)
                for path, address, status, count in client.lists[began[id(client)]:]:
                    want = 300 if path.endswith("steady") else 6
                    self.assertEqual((status, count), (200, want), (path, address))
            for node in nodes:
                self.assertEqual(node.causes("rolled", "expired"), [])


if __name__ == "__main__":
    musterd.main()
