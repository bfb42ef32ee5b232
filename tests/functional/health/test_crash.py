#!/usr/bin/env python3
"""Goal: a killed process is DOWN on every node at once, though its lease of 90 s runs on. Nothing else makes an instance
DOWN.
Method: three nodes, and programs in processes of their own that register, renew, and are killed or stopped."""
import os
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from cable import Cable
from eureka import read
from musterd import eventually

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "instance_program.py")
SOON_S = 20  # tolerance for a busy machine; far less than the lease
QUIET_S = 3  # longer than a crash needs to be detected
LEARNED = 8  # renewals until the nodes have connected to the port, and follow the connection


class Program:
    def __init__(self, node, name, *options, port=None):
        self.node, self.name, self.options = node, name, options
        self.port = port or cluster.free_port()
        self.start()

    def start(self):
        self.process = subprocess.Popen([sys.executable, PROGRAM, str(self.node.port), self.name, str(self.port), *self.options],
                                        stdout=subprocess.PIPE, text=True)
        self.renew(1)

    def renew(self, times):
        """Waits for the responses to this many requests."""
        for _ in range(times):
            if not self.process.stdout.readline():
                raise AssertionError(f"the program {self.name} has ended")

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()


class Crash(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster.Cluster()
        cls.cluster.__enter__()

    @classmethod
    def tearDownClass(cls):
        cls.cluster.__exit__(None, None, None)

    def program(self, name, *options, node=0, port=None):
        program = Program(self.cluster[node], name, *options, port=port)
        self.addCleanup(program.kill)
        return program

    def instance(self, name, node):
        reply = node.get(f"/v1/services/crash/instances/{name}")
        self.assertEqual(reply.status, 200, reply.raw[:300])
        return reply.json()

    def expect_status(self, name, status):
        for node in self.cluster:
            self.assertEqual(self.instance(name, node)["status"], status)

    def causes(self, name, node=1):
        events = self.cluster[node].get(f"/v1/events?after=0&service=crash&id={name}").json()["events"]
        return [one["cause"] for one in events]

    def expect_no_accusation(self, *names):
        time.sleep(QUIET_S)
        for name in names:
            self.assertNotIn("unreachable", self.causes(name), name)
            self.expect_status(name, "UP")

    def test_a_killed_process_is_down_everywhere_and_up_after_its_restart(self):
        program = self.program("killed")
        program.renew(LEARNED)
        program.kill()
        eventually(SOON_S, lambda: self.expect_status("killed", "DOWN"), "DOWN at all nodes")
        shown = self.instance("killed", self.cluster[2])
        self.assertEqual((shown["reported_status"], shown["lease"]["state"]), ("UP", "late"))
        self.assertRegex(shown["unreachable"]["reason"], rf"^127.0.0.1:{program.port} refuses connections from \S+ and \S+$")
        self.assertEqual(read(self.cluster[1], "CRASH", "killed")["status"], "DOWN")
        self.cluster[0].wait_for_log(r"unreachable instances=\d+ example=.* refuses connections")
        program.start()
        eventually(SOON_S, lambda: self.expect_status("killed", "UP"), "UP at all nodes")
        self.assertNotIn("unreachable", self.instance("killed", self.cluster[1]))
        for node in range(3):
            self.assertEqual(self.causes("killed", node), ["registered", "unreachable", "reachable_again"])

    def test_a_client_that_closes_its_connection_after_each_heartbeat_stays_up(self):
        self.program("closing", "--close-every", "1").renew(LEARNED)
        self.expect_no_accusation("closing")

    def test_a_client_whose_pool_closes_connections_stays_up(self):
        self.program("pooled", "--close-every", "4").renew(3 * LEARNED)
        self.expect_no_accusation("pooled")

    def test_a_stopped_process_stays_up(self):
        program = self.program("stopped")
        program.renew(LEARNED)
        program.process.send_signal(signal.SIGSTOP)
        self.expect_no_accusation("stopped")
        program.process.send_signal(signal.SIGCONT)

    def test_a_port_proxy_that_accepts_and_closes_proves_nothing(self):
        port = cluster.free_port()
        proxy = self.enterContext(Cable(port))  # like docker-proxy
        program = self.program("proxied", "--behind", str(proxy.port), port=port)
        program.renew(LEARNED)
        program.kill()
        self.expect_no_accusation("proxied")
        program.start()

    def test_an_instance_that_closes_its_port_but_renews_is_up_and_accused_once_at_most(self):
        program = self.program("mute", "--closes-port-after", "2", "--close-every", "4")
        program.renew(40)
        eventually(SOON_S, lambda: self.expect_status("mute", "UP"), "UP at all nodes")
        self.assertLessEqual(self.causes("mute").count("unreachable"), 1)

    def test_a_node_that_stood_still_accuses_nobody(self):
        program = self.program("patient", node=2)
        program.renew(LEARNED)
        with self.cluster[2].frozen():
            time.sleep(QUIET_S)
        program.renew(LEARNED)
        self.expect_no_accusation("patient")


if __name__ == "__main__":
    musterd.main()
