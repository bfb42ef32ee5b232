"""Goal: a caller always has a list, knows how current it is, and sees changes with the next poll.
Method: agents read from real daemons that stop and start. The test writes and reads cache files itself, as client/CONTRACT.md describes
them."""
import itertools
import os
import stat
import time
from pathlib import Path

import cluster
import namespaces
from stand_in import instance

from .base import Scenario, file_name, names, of_cluster, ordered, packed, some, unpacked

HOUR_MS = 3_600_000
BIG = "x" * 4000


class Polling(Scenario):
    def test_changes_and_304(self):
        """Goal: the next poll shows each change, and polls without a change get a 304. Method: instances are registered, changed and
        cancelled at a real daemon."""
        daemon = self.daemon()
        agent = self.agent(daemon)
        daemon.put("/v1/services/seen/instances/a", {"port": 1, "metadata": {"weight": "7"}})
        found = agent.ask("find", service="SEEN")
        self.assertEqual((found["service"], found["source"], found["state"], found["preserved"]), ("seen", "registry", "fresh", []))
        self.assertEqual(found["instances"], [{"id": "a", "status": "UP", "address": "127.0.0.1", "port": 1, "secure_port": None,
                                               "weight": 7, "metadata": {"weight": "7"}}])
        self.some_polls(agent)
        self.assertGreaterEqual(agent.ask("stats")["not_modified"], 3)
        daemon.put("/v1/services/seen/instances/b", {"port": 2, "status": "STARTING"})
        self.soon_equal(lambda: agent.ids("seen"), ["a", "b"])
        daemon.put("/v1/services/seen/instances/b/status", {"status": "UP"})
        self.soon(lambda: self.assertEqual(agent.ask("pick", service="seen", count=2)["picks"].count("b"), 1))
        daemon.delete("/v1/services/seen/instances/a")
        self.soon_equal(lambda: agent.ids("seen"), ["b"])
        self.assertLess(agent.ask("find", service="seen")["age_ms"], 5000)

    def test_polls_are_spread(self):
        """Goal: clients that start together do not poll together. Method: compares the times at which a stand-in is
        polled."""
        node = self.stand_in(spread=some(1))
        agent = self.agent(node, poll_ms=200)
        agent.ask("find", service="spread")
        self.soon(lambda: self.assertGreaterEqual(len(node.asked("GET", "/spread$")), 15))
        times = [one.at for one in node.asked("GET", "/spread$")]
        gaps = [later - earlier for earlier, later in zip(times, times[1:])]
        self.assertGreater(sorted(gaps)[len(gaps) // 2], 0.14, gaps)  # a busy machine may delay one, but not the next
        self.assertGreater(max(gaps) - min(gaps), 0.01, f"no jitter: {gaps}")

    def test_an_unknown_service_is_an_empty_list(self):
        """Goal: finding an unknown service is not an error. Method: a real daemon first does not know the service, and
        then has an instance of it."""
        daemon = self.daemon()
        agent = self.agent(daemon)
        found = agent.ask("find", service="none")
        self.assertEqual((found["state"], found["instances"]), ("fresh", []))
        daemon.put("/v1/services/none/instances/a", {})
        self.soon_equal(lambda: agent.ids("none"), ["a"])
        self.assertEqual(agent.ask("stats")["failures"], 0)


class WithoutNodes(Scenario):
    def test_all_nodes_die(self):
        """Goal: while no node responds, the client keeps its list, and shows its age. Method: the only daemon is
        killed, and started again."""
        node = self.node()
        for name in ("a", "b"):
            node.put(f"/v1/services/gone/instances/{name}", {"port": 80})
        agent = self.agent(node)
        self.assertEqual(agent.ids("gone"), ["a", "b"])
        node.crash()
        self.soon_equal(lambda: agent.ask("find", service="gone")["state"], "stale")
        found = agent.ask("find", service="gone")
        self.assertEqual((names(found["instances"]), found["source"]), (["a", "b"], "registry"))
        self.assertGreaterEqual(found["age_ms"], 300)  # the age is rounded down
        self.assertEqual(sorted(agent.ask("pick", service="gone", count=2)["picks"]), ["a", "b"])
        self.soon_equal(lambda: bool(agent.ask("stats")["last_error"]), True)
        node.restart(wipe=True)
        for name in ("a", "b"):
            node.put(f"/v1/services/gone/instances/{name}", {"port": 80})
        self.soon_equal(lambda: agent.ask("find", service="gone")["state"], "fresh")

    def test_all_nodes_are_down_at_the_start(self):
        """Goal: a program that starts while the whole registry is down gets its list from disk. Method: a second
        process starts with the files of the first one."""
        node = self.node()
        node.put("/v1/services/disk/instances/a", {"port": 80})
        with_list = self.agent(node, cache=self.cache)
        self.assertEqual(with_list.ids("disk"), ["a"])
        with_list.ask("exit")
        self.assertEqual(with_list.end(), 0)
        node.crash()
        silent = self.stand_in()
        silent.manner = "silent"
        agent = self.agent(node, silent, cache=self.cache, ready_timeout_ms=600_000, request_timeout_ms=600_000)
        found = agent.ask("find", service="disk")  # fails if the client waits for a response before it reads the disk
        self.assertEqual((names(found["instances"]), found["source"], found["state"]), (["a"], "disk", "cached_only"))
        self.assertTrue(0 <= found["age_ms"] < 60_000, found["age_ms"])
        self.assertEqual(agent.ask("pick", service="disk")["picks"], ["a"])
        silent.stop()
        node.restart(wipe=True)
        node.put("/v1/services/disk/instances/a", {"port": 81})
        self.soon_equal(lambda: agent.ask("find", service="disk")["state"], "fresh")
        self.soon_equal(lambda: agent.ask("find", service="disk")["instances"][0]["port"], 81)

    def test_no_node_and_no_file(self):
        """Goal: the first call waits for a limited time, and returns a list that says that nothing is known. Method:
        there is no node and no file."""
        agent = self.agent(f"http://127.0.0.1:{cluster.free_port()}", ready_timeout_ms=300)
        found = agent.ask("find", service="void")
        self.assertEqual((found["source"], found["state"], found["age_ms"], found["instances"]), ("none", "never", None, []))

    def test_a_node_that_is_ready_late(self):
        """Goal: a program that starts together with its registry can soon pick an instance. Method: the only node is
        not ready for the first request, and the time between polls is long."""
        node = self.stand_in(late=some(1))
        node.always(503)
        agent = self.agent(node, poll_ms=600_000, ready_timeout_ms=20_000)
        agent.send(b'{"id": 1, "do": "pick", "service": "late"}')
        self.soon(lambda: self.assertTrue(node.log))
        node.heal()
        self.assertEqual(agent.receive().get("picks"), ["i0"])


class Files(Scenario):
    def written(self, service):
        return os.path.join(self.cache, file_name(service))

    def test_the_format_of_a_file(self):
        """Goal: clients of all languages can read the file. Method: the test checks its name, mode, checksum and
        content."""
        service = "Some Service:" + "y" * 80
        node = self.stand_in(**{service.lower(): some(2)})
        agent = self.agent(node, cache=self.cache)
        agent.ask("find", service=service)
        document = self.soon(lambda: unpacked(of_cluster(self.written(service.lower()), node), "service"))
        self.assertEqual((document["service"], names(document["instances"])), (service.lower(), ["i0", "i1"]))
        self.assertLess(abs(document["confirmed_at_ms"] - time.time() * 1000), 60_000)
        self.assertTrue(document["etag"])
        self.assertEqual(stat.S_IMODE(os.stat(of_cluster(self.written(service.lower()), node)).st_mode), 0o600)
        self.assertEqual(stat.S_IMODE(os.stat(self.cache).st_mode), 0o700)

    def put(self, nodes, service, instances, age_ms=1000.0, text=None):
        os.makedirs(self.cache, exist_ok=True)
        document = {"nodes": nodes, "service": service, "confirmed_at_ms": int(time.time() * 1000 - age_ms), "etag": "", "instances": instances}
        with open(self.written(service), "wb") as file:
            file.write(packed("service", document) if text is None else text(packed("service", document)))

    def dead(self):
        return f"http://127.0.0.1:{cluster.free_port()}"

    def test_a_file_of_another_language_is_read(self):
        """Goal: a client reads any file that has the format of client/CONTRACT.md. Method: the test writes the file."""
        dead = self.dead()
        self.put(["http://127.0.0.1:1", dead], "made", some(3, weight=5))
        agent = self.agent(dead, cache=self.cache)
        found = agent.ask("find", service="made")
        self.assertEqual((found["state"], [one["weight"] for one in found["instances"]]), ("cached_only", [5, 5, 5]))
        self.assertTrue(900 < found["age_ms"] < 60_000, found["age_ms"])

    def test_a_damaged_file_is_ignored(self):
        """Goal: a damaged file does not end the program, and never gives it a part of a list. Method: files are
        incomplete, changed, empty, deeply nested, or belong to another program."""
        damages = {"torn": lambda text: text[:-20], "flipped": lambda text: text.replace(b"8001", b"8009"),
                   "empty": lambda _: b"", "foreign": lambda _: b"hello\nworld\n", "nested": lambda _: b"[" * 100_000 + b"\n",
                   "format": lambda text: text.replace(b'"format": 1', b'"format": 2')}
        dead = self.dead()
        for name, damage in damages.items():
            self.put([dead], name, some(2), text=damage)
        agent = self.agent(dead, cache=self.cache, ready_timeout_ms=100)
        for name in damages:
            found = agent.ask("find", service=name)
            self.assertEqual((found["state"], found["instances"]), ("never", []), name)
        self.assertEqual(agent.ask("stats")["cache_ignored"], len(damages))

    def test_a_file_from_the_future_has_no_age(self):
        """Goal: if the wall clock was set back, the age of the list is unknown. Method: the date of the file is one
        hour in the future."""
        dead = self.dead()
        self.put([dead], "future", some(1), age_ms=-HOUR_MS)
        agent = self.agent(dead, cache=self.cache)
        found = agent.ask("find", service="future")
        self.assertEqual((found["state"], found["age_ms"], names(found["instances"])), ("cached_only", None, ["i0"]))

    def test_an_old_list_is_replaced(self):
        """Goal: the client does not mix old addresses with new ones, because the old ones may belong to other services
        now. Method: a file is two hours or one second old, and the registry has other instances."""
        node = self.stand_in(old=[instance("n")], young=[instance("n")])
        for service, age in (("old", 2 * HOUR_MS), ("young", 1000)):
            self.put([node.url], service, some(3), age_ms=age)
        agent = self.agent(node, cache=self.cache)
        for service, wanted in (("old", ["n"]), ("young", ["i0", "i1", "i2", "n"])):
            self.soon_equal(lambda service=service: agent.ask("find", service=service)["source"], "registry")
            self.assertEqual(agent.ids(service), wanted)

    def test_a_file_does_not_hide_a_healthy_registry(self):
        """Goal: the first pick after a start uses the current list. Method: the file is a second old. It has no
        instance, or one that has left."""
        node = self.stand_in(none=some(1), left=some(1))
        self.put([node.url], "none", [])
        self.put([node.url], "left", [instance("gone")])
        agent = self.agent(node, cache=self.cache, connect_timeout_ms=20_000, ready_timeout_ms=20_000)
        for service in ("none", "left"):
            self.assertEqual(agent.ask("pick", service=service)["picks"], ["i0"])

    def test_an_unknown_service_gets_no_file(self):
        """Goal: names that users type do not fill the disk. Method: the agent finds one unknown and one known
        service."""
        node = self.stand_in(known=some(1))
        agent = self.agent(node, cache=self.cache)
        for service in ("unknown", "known"):
            agent.ask("find", service=service)
        agent.ask("exit")
        agent.end()
        self.assertEqual([name for name in os.listdir(self.cache) if name.startswith("service")], [of_cluster(file_name("known"), node)])

    def test_a_full_disk(self):
        """Goal: lists stay in memory, the old file stays complete, and the new one is written when there is space.
        Method: the test fills a file system of 256 KB."""
        disk = os.path.join(self.folder, "disk")
        os.mkdir(disk)
        wrapper = [*namespaces.unshare("--mount"), "sh", "-c", 'mount -t tmpfs -o size=256k tmpfs "$0" && exec "$@"', disk]
        node = self.stand_in(full=some(1))
        agent = self.agent(node, cache=disk, wrapper=wrapper)
        self.assertEqual(agent.ids("full"), ["i0"])
        inside = f"/proc/{agent.process.pid}/root{disk}"
        path = os.path.join(inside, of_cluster(file_name("full"), node))
        self.soon(lambda: unpacked(path, "service"))
        with open(os.path.join(inside, "filler"), "wb", buffering=0) as filler:
            with self.assertRaises(OSError):
                while True:
                    filler.write(b"\0" * 4096)
        node.has("full", *some(2, metadata={"big": BIG}))
        self.soon_equal(lambda: agent.ids("full"), ["i0", "i1"])
        self.soon(lambda: self.assertGreaterEqual(agent.ask("stats")["cache_errors"], 1))
        self.assertTrue(agent.ask("stats")["last_cache_error"])
        self.assertEqual(names(unpacked(path, "service")["instances"]), ["i0"], "the old file is still complete")
        os.unlink(os.path.join(inside, "filler"))
        self.soon_equal(lambda: names(unpacked(path, "service")["instances"]), ["i0", "i1"], "the new file")
        self.assertEqual(sorted(name for name in os.listdir(inside)), [os.path.basename(path)])

    def test_unfinished_files_are_removed(self):
        """Goal: files of processes that were killed while they wrote do not stay on the disk for ever. Method: some
        unfinished files are two hours old, and others are new."""
        os.makedirs(self.cache)
        left = [f".{file_name('left')}.77.0123abcd", ".nodes.jsonl.77.0123abcd", f".{file_name('left')}.78.0123abcd"]
        for name in left:
            path = os.path.join(self.cache, name)
            with open(path, "wb") as file:
                file.write(b"half")
            if name != left[-1]:
                os.utime(path, (time.time() - 7200, time.time() - 7200))
        agent = self.agent(self.stand_in(left=some(1)), cache=self.cache)
        self.assertEqual(agent.ids("left"), ["i0"])
        self.assertEqual([name for name in left if name in os.listdir(self.cache)], left[-1:], "another process may be writing it")

    def test_a_cache_folder_that_cannot_be_used_is_reported(self):
        """Goal: a wrong cache_dir does not stop the client, and is reported to the user. Method: cache_dir is the path
        of a file."""
        with open(self.cache, "wb"):
            pass
        agent = self.agent(self.stand_in(there=some(2)), cache=self.cache)
        self.assertEqual(agent.ids("there"), ["i0", "i1"])
        self.soon(lambda: self.assertGreaterEqual(agent.ask("stats")["cache_errors"], 1))
        self.soon(lambda: self.assertIn(f"in the cache folder {self.cache}: ", "\n".join(agent.log)), "the warning")


class DefaultFolder(Scenario):
    """Goal: a client without `cache_dir` keeps its lists in the user's cache folder, for itself alone, and never complains.
    Method: agents get a home in the test's folder, and a file /etc/hosts in which two names lead to loopback."""

    def setUp(self):
        super().setUp()
        self.home = Path(self.folder, "home")
        self.home.mkdir()
        self.lists = self.home / ".cache" / "muster"
        self.hosts = Path(self.folder, "hosts")
        self.hosts.write_text("127.0.0.1 east.test west.test\n", encoding="utf-8")
        self.registry = self.stand_in(orders=some(2))
        self.east, self.west = (f"http://{name}.test:{self.registry.port}" for name in ("east", "west"))

    def start(self, *nodes, read_only=False, **variables):
        script = 'mount --bind "$0" /etc/hosts && ' + 'mount --bind -o ro "$HOME" "$HOME" && ' * read_only
        return self.agent(
            *nodes or [self.east], wrapper=[*namespaces.unshare("--mount"), "sh", "-c", script + 'exec "$@"', self.hosts],
            environment={"HOME": str(self.home), "XDG_CACHE_HOME": "", "MUSTER_CACHE_DIR": "", **variables})

    def use(self, *nodes, **variables):
        """Runs a program that finds the service at the registry."""
        agent = self.start(*nodes, **variables)
        self.soon_equal(lambda: agent.ids("orders"), ["i0", "i1"])
        agent.ask("exit")
        self.assertEqual(agent.end(), 0)

    def restarted(self, *nodes, read_only=False, **variables):
        """Returns what a program finds that starts while the registry is down."""
        self.registry.stop()
        agent = self.start(*nodes, read_only=read_only, **variables)
        found = agent.ids("orders")
        self.has_no_complaint(agent)
        return found

    def has_no_complaint(self, agent):
        stats = agent.ask("stats")
        self.assertEqual((stats["cache_errors"], stats["cache_ignored"]), (0, 0))
        agent.ask("exit")
        self.assertEqual(agent.end(), 0)
        for reader in agent.readers:
            reader.join()
        self.assertNotIn("cache", "\n".join(agent.log))

    def only_file(self):
        file, = self.lists.iterdir()
        return file

    def make_older(self, age_ms):
        document = unpacked(self.only_file(), "service")
        self.only_file().write_bytes(packed("service", {**document, "confirmed_at_ms": int(time.time() * 1000) - age_ms}))

    def test_a_program_restarts_while_the_registry_is_down(self):
        self.use(MUSTER_TOKEN="secret")
        self.assertEqual([stat.S_IMODE(one.stat().st_mode) for one in (self.lists, self.only_file())], [0o700, 0o600])
        self.assertNotIn("secret", self.only_file().read_text(encoding="utf-8"))
        self.assertEqual(self.restarted(MUSTER_TOKEN="secret"), ["i0", "i1"])

    def test_a_cluster_with_a_node_in_common_gets_no_list(self):
        self.use(self.east, self.west)
        self.assertEqual(self.restarted(self.east), [])
        self.assertEqual(self.restarted(self.west, self.east), ["i0", "i1"])

    def test_a_program_with_another_token_gets_no_list(self):
        self.use(MUSTER_TOKEN="one")
        self.assertEqual([self.restarted(MUSTER_TOKEN=token) for token in ("two", "", "one")], [[], [], ["i0", "i1"]])

    def test_the_lists_outlast_the_rotation_of_a_token_file(self):
        token = Path(self.folder, "token")
        token.write_text("one", encoding="utf-8")
        self.use(MUSTER_TOKEN_FILE=str(token))
        token.write_text("two", encoding="utf-8")
        self.assertEqual(self.restarted(MUSTER_TOKEN_FILE=str(token)), ["i0", "i1"])

    def test_a_file_of_another_user_is_not_read(self):
        """As when several users have the home /tmp."""
        if os.geteuid() != 0:
            self.skipTest("only root can give a file away")
        self.use()
        self.only_file().chmod(0o644)
        os.chown(self.only_file(), 12345, 12345)
        self.assertEqual(self.restarted(), [])

    def test_a_list_is_used_for_a_day_and_in_a_named_folder_for_longer(self):
        self.use()
        self.make_older(23 * HOUR_MS)
        self.assertEqual(self.restarted(), ["i0", "i1"])
        self.make_older(25 * HOUR_MS)
        self.assertEqual(self.restarted(), [])
        self.assertEqual(self.restarted(MUSTER_CACHE_DIR=str(self.lists)), ["i0", "i1"])

    def test_discovered_nodes_are_forgotten_since_the_name_may_lead_to_another_cluster_next_time(self):
        self.registry.nodes = [self.east, self.west]
        agent = self.start()
        self.assertEqual(agent.ids("orders"), ["i0", "i1"])
        self.soon(lambda: self.assertIn(self.west, agent.ask("nodes")["nodes"]))
        self.has_no_complaint(agent)
        self.assertEqual(self.start().ask("nodes")["nodes"], [self.east])
        self.assertRegex(self.only_file().name, "^service-orders-")

    def test_a_read_only_home_and_a_damaged_file_are_no_errors(self):
        agent = self.start(read_only=True)
        self.assertEqual(agent.ids("orders"), ["i0", "i1"])
        self.some_polls(agent)
        self.has_no_complaint(agent)
        self.assertEqual(list(self.home.iterdir()), [])
        self.use()
        self.assertEqual(self.restarted(read_only=True), ["i0", "i1"])
        self.only_file().write_bytes(b"half")
        self.assertEqual(self.restarted(), [])

    def test_loopback_and_none_leave_no_file(self):
        self.use(self.registry.url)
        self.use(MUSTER_CACHE_DIR="none")
        self.assertEqual((list(self.home.iterdir()), Path("none").exists()), ([], False))


class DiscoveredNodes(Scenario):
    def test_nodes_are_discovered_and_kept_on_disk(self):
        """Goal: a client needs only one address, even if that node is dead at the next start. Method: one of three real
        nodes is configured. It is killed, and a second process starts with the same files."""
        nodes = self.cluster()
        nodes[0].put("/v1/services/discovered/instances/a", {"port": 80})
        everyone = ordered("kit", [f"http://{node.address}" for node in nodes])
        first = self.agent(nodes[0], cache=self.cache)
        self.assertEqual(first.ids("discovered"), ["a"])
        self.soon_equal(lambda: first.ask("nodes")["nodes"], everyone, "the other nodes")
        self.soon(lambda: self.assertEqual(sorted(unpacked(os.path.join(self.cache, of_cluster("nodes.jsonl", nodes[0])), "nodes")["nodes"]), sorted(everyone)))
        first.ask("exit")
        first.end()
        nodes[0].crash()
        second = self.agent(nodes[0], cache=self.cache)
        self.assertEqual(second.ask("nodes")["nodes"], everyone)
        self.assertEqual(second.ids("discovered"), ["a"])
        registration = second.ask("register", service="discovered", instance="b")
        self.assertEqual(registration["state"], "registered")

    def test_outdated_nodes_do_not_hide_the_configured_one(self):
        """Goal: a client can start although all discovered nodes were replaced. Method: the file has five dead nodes,
        and the living one is the last in the order of the client."""
        node = self.stand_in(today=some(1))
        os.makedirs(self.cache)
        dead = [f"http://127.0.0.1:{cluster.free_port()}" for _ in range(5)]
        with open(os.path.join(self.cache, "nodes.jsonl"), "wb") as file:
            file.write(packed("nodes", {"nodes": [node.url, *dead]}))
        client = next(name for name in map(str, itertools.count()) if ordered(name, [node.url, *dead])[-1] == node.url)
        agent = self.agent(node, cache=self.cache, client_id=client, poll_ms=600_000, peers_ms=600_000, retry_ms=600_000)
        self.assertEqual(agent.ask("nodes")["nodes"][-1], node.url)
        self.assertEqual(agent.ids("today"), ["i0"])

    def test_a_client_moves_to_another_cluster(self):
        """Goal: after a change to another cluster, the client uses no data of the old one. Method: the agent runs with
        the first cluster, and then with the second one. Both clusters keep running."""
        old, new = self.stand_in(moved=some(3)), self.stand_in(moved=some(5)[3:])
        old.nodes = [old.url, "http://127.0.0.1:1"]
        first = self.agent(old, cache=self.cache)
        self.assertEqual(len(first.ids("moved")), 3)
        self.soon(lambda: unpacked(os.path.join(self.cache, of_cluster("nodes.jsonl", old)), "nodes"))
        first.ask("exit")
        first.end()
        second = self.agent(new, cache=self.cache)
        self.assertEqual(second.ask("nodes")["nodes"], [new.url])
        self.assertEqual(second.ids("moved"), ["i3", "i4"])
