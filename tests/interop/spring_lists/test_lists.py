#!/usr/bin/env python3
"""Goal: with Nacos's or Consul's client and the balancer's jar, a caller learns of each change at once, and goes on
while that node hangs, is down, or has lost its data.
Method: a real caller, without a setting for its lists except their folder, calls instances that one node lists. The
arguments are the kinds of caller to test, or names for unittest."""
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / name) for name in ("support", "functional", "interop/spring_balancer")]

import musterd
from balancing_caller import Caller
from nacos_servers import next_port
from stand_ins import Instance
from waiting import until

NOTICE_S = 5  # for a busy machine. Spring's cache alone takes up to 35 s
START_S = 60
# It exists only in the test's namespace. A single node does not protect the lists of Nacos's clients on loopback.
HOST = "198.18.0.1"


class Lists:
    """A subclass names the caller's kind, and the settings that lead it to the node."""
    kind = ""

    @classmethod
    def setUpClass(cls):
        cls.nacos_port, cls.consul_port = next_port(), next_port()
        consul = f'[consul]\nlisten = "127.0.0.1:{cls.consul_port}"\n'
        cls.node = cls.enterClassContext(musterd.Daemon(
            "--nacos-listen", f"{HOST}:{cls.nacos_port}", "--insecure", config=consul))
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.caller = cls.enterClassContext(cls.new_caller())

    @classmethod
    def new_caller(cls):
        return Caller(cls.kind, f"muster.cache-dir={cls.folder}", *cls.registry_settings())

    def setUp(self):
        self.service = self._testMethodName.replace("_", "-")[:40].strip("-")
        self.addCleanup(lambda: self.node.up() or self.node.start())

    def path(self, name):
        return f"/v1/services/{self.service}/instances/{name}"

    def register(self, name):
        instance = Instance(name)
        self.addCleanup(instance.close)
        reply = self.node.put(self.path(name), {"address": "127.0.0.1", "port": instance.port,
                                                "lease": {"duration_s": 3600}})
        self.assertEqual(reply.status, 201, reply.raw)

    def called(self, count=6, caller=None):
        """The instances that respond, and "failed" if a call does."""
        return {one.split(":")[0] for one in (caller or self.caller).call("RestTemplate", self.service, count)}

    def await_calls(self, expected, seconds=NOTICE_S):
        return until(seconds, self.called, f"calls to {expected}", accept=expected.__eq__)

    def begin_with(self, *names):
        """Waits long for each, since a node that has just started holds back its first push to Nacos's clients."""
        for count, name in enumerate(names, 1):
            self.register(name)
            self.await_calls(set(names[:count]), START_S)

    def test_the_log_names_the_features(self):
        self.assertRegex(self.caller.log(), "muster has on: .*current lists, saved on disk")

    def test_changes_arrive_at_once(self):
        self.begin_with("a", "b")
        seconds = {}
        self.register("c")
        seconds["new"] = self.await_calls({"a", "b", "c"})
        self.assertEqual(self.node.put(self.path("a") + "/drain").status, 200)
        seconds["drained"] = self.await_calls({"b", "c"})
        for name in "abc":
            self.node.delete(self.path(name))
        seconds["last one gone"] = self.await_calls({"failed"})
        self.register("d")
        seconds["back"] = self.await_calls({"d"})
        print(self.kind, {change: round(value, 2) for change, value in seconds.items()}, file=sys.stderr)

    def test_an_unknown_name_works_once_it_has_an_instance(self):
        self.assertEqual(self.called(), {"failed"})
        self.begin_with("a")

    def test_calls_do_not_wait_for_a_node_that_hangs(self):
        self.begin_with("a", "b")
        self.node.pause()
        try:
            self.assertEqual(self.called(600), {"a", "b"})
        finally:
            self.node.resume()
        self.register("c")
        self.await_calls({"a", "b", "c"}, START_S)

    def test_a_node_that_lost_its_data_takes_no_instance_away(self):
        self.begin_with("a", "b")
        self.assertEqual(self.called(400), {"a", "b"})
        self.node.kill()
        self.assertEqual(self.called(400), {"a", "b"})
        shutil.rmtree(self.node.data_dir)
        self.node.start()
        self.assertEqual(self.called(2000), {"a", "b"})
        self.register("c")
        until(START_S, lambda: "c" in self.called(), "a call to the new instance")
        self.node.stop()  # the other tests need a node that no longer waits for instances to return

    def test_the_first_call_works_after_a_restart_without_the_node(self):
        saved = set(self.folder.glob("*.properties"))
        self.begin_with("a")
        until(START_S, lambda: set(self.folder.glob("*.properties")) - saved, "the saved list")
        self.node.kill()
        with self.new_caller() as caller:
            began = time.monotonic()
            self.assertEqual(self.called(1, caller), {"a"}, caller.log()[-3000:])
            print(f"{self.kind}: the first call took {time.monotonic() - began:.1f} s", file=sys.stderr)
            self.node.start()
            self.register("b")
            until(START_S, lambda: "b" in self.called(6, caller), "a call to the new instance")


class Nacos(Lists, unittest.TestCase):
    kind = "nacos"

    @classmethod
    def registry_settings(cls):
        return (f"spring.cloud.nacos.discovery.server-addr={HOST}:{cls.nacos_port}",)


class Consul(Lists, unittest.TestCase):
    kind = "consul"

    @classmethod
    def registry_settings(cls):
        return ("spring.cloud.consul.host=127.0.0.1", f"spring.cloud.consul.port={cls.consul_port}")


if __name__ == "__main__":
    unittest.main(argv=[{"nacos": "Nacos", "consul": "Consul"}.get(argument, argument) for argument in sys.argv])
