"""Goal: with the library of 0.5.0, which returns at any address, an old process cannot keep the id from a later one.
Method: two of its Python agents register one id. The later one is stopped until the earlier one has returned in its
place. Today's daemon and the one in EARLIER_MUSTERD must agree on the record."""
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / folder) for folder in ("tests/compatibility", "tests/functional",
                                               "tests/functional/thin_clients", "tests/support", "client/python")]

import musterd
from agent import Agent
from nodes import Cluster, Program
from scenarios.base import NO_PRESERVATION, ordered, url_of

LIBRARY_RELEASE = "0ee3cf05"
PATH = "/v1/services/shop/instances/s"
PATIENCE_S = 30


class StandIn(unittest.TestCase):
    def setUp(self):
        today, earlier = Program(musterd.binary()), Program(os.environ["EARLIER_MUSTERD"])
        if not earlier.has_owners:
            self.skipTest("this release is older than 0.4.0")
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-test-"))
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", LIBRARY_RELEASE, "client/python"])
        subprocess.run(["tar", "-x", "-C", self.folder], input=archive, check=True)
        self.nodes = self.enterContext(Cluster(today, earlier, config=NO_PRESERVATION))

    def start(self, home, checkout=None, duration_s=4):
        """Returns an agent that has registered at this node, and its port."""
        urls = [url_of(node) for node in self.nodes]
        client_id = next(name for name in map(str, range(100)) if ordered(name, urls)[0] == url_of(home))
        command = [sys.executable, "-B", f"{checkout or self.folder}/client/python/examples/agent.py"]
        agent = self.enterContext(Agent(command, urls, client_id=client_id, request_timeout_ms=30_000))
        port = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000)).getsockname()[1]
        agent.ask("register", service="shop", instance="s", port=port, status="UP", interval_s=1, duration_s=duration_s)
        self.is_listed(port)
        return agent, port

    def is_listed(self, port):
        def listed():
            return [node.get(PATH).json().get("port") for node in self.nodes]
        musterd.eventually(PATIENCE_S, lambda: self.assertEqual(listed(), [port, port]))

    def is_replaced(self, agent):
        musterd.eventually(PATIENCE_S, lambda: self.assertEqual(agent.state("shop", "s")["state"], "replaced"))

    def test_the_later_start_gets_the_id_back_each_time(self):
        old, old_port = self.start(self.nodes[0])
        new, new_port = self.start(self.nodes[1])
        for _ in range(2):
            self.is_replaced(old)
            new.process.send_signal(signal.SIGSTOP)
            self.is_listed(old_port)
            new.process.send_signal(signal.SIGCONT)
            self.is_listed(new_port)
        self.is_replaced(old)

    def fail_second_starts(self, checkout=None):
        """The first of them leaves, and the other is evicted."""
        node = self.nodes[0]
        old, old_port = self.start(node)
        new, new_port = self.start(node, checkout, duration_s=600)
        for leaves in (True, False):
            self.is_replaced(old)
            failed = {"incarnation": node.get(PATH).json()["incarnation"] + 100, "port": new_port}
            node.put(PATH, failed)
            self.is_replaced(new)
            new.process.send_signal(signal.SIGSTOP)
            if leaves:
                node.delete(f"{PATH}?incarnation={failed['incarnation']}")
            else:
                node.put(PATH, {**failed, "lease": {"interval_s": 1, "duration_s": 2}})
            self.is_listed(old_port)
            new.process.send_signal(signal.SIGCONT)
            self.is_listed(new_port)
        self.is_replaced(old)

    def test_a_later_start_that_waits_too_gets_the_id(self):
        self.fail_second_starts()

    def test_it_does_so_with_todays_library(self):
        self.fail_second_starts(ROOT)


if __name__ == "__main__":
    unittest.main(verbosity=2)
