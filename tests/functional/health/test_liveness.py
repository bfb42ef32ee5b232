#!/usr/bin/env python3
"""Goal: what a node concludes from the port of an instance without heartbeats reaches callers of every API, and
operators.
Method: three nodes, and programs in processes of their own with a lease of 3 s. A node hangs, or a program does."""
import signal
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import muster_command
import musterd
from eureka import read
from event_stream import Watcher
from test_crash import LEARNED, Program

CONFIG = "[lease]\ninterval_s = 1\nduration_s = 3\n"


class LivenessTest(muster_command.CommandTest):
    def setUp(self):
        self.cluster = self.enterContext(cluster.Cluster(config=CONFIG))
        self.nodes = muster_command.url(self.cluster[1])

    def program(self, name, node):
        program = Program(self.cluster[node], name)
        self.addCleanup(program.kill)
        program.renew(LEARNED)
        return program

    def expect(self, node, name, status, evidence):
        reply = self.cluster[node].get(f"/v1/services/crash/instances/{name}")
        self.assertEqual(reply.status, 200)
        self.assertEqual((reply.json()["status"], reply.json()["lease"]["evidence"]), (status, evidence))
        return reply.json()

    def test_an_instance_that_dies_with_its_node_is_down_until_its_port_is_open(self):
        dead = self.program("dead", 0)
        other = self.program("other", 1)
        with self.cluster[0].frozen(), Watcher(self.cluster[1].port, "crash") as watcher:
            dead.kill()
            watcher.until(lambda seen: seen.instances["crash", "dead"]["status"] == "DOWN")
            self.soon(lambda: self.assertEqual(
                self.expect(2, "dead", "DOWN", "port_closed")["lease"]["state"], "preserved"))
            self.assertEqual(read(self.cluster[1], "CRASH", "dead")["status"], "DOWN")
            self.assertIn(b"\nmuster_preserved_down_instances 1\n", self.cluster[1].get("/metrics").raw)
            self.assertRegex(self.muster("why", "crash", "dead").stdout, r"Why +it went down .*: it does not renew")
            self.assertEqual(self.cluster[1].get("/v1/self-preservation").json()["shown_down"], 1)

            watcher.close()
            other.kill()
            self.soon(lambda: self.assertIn("No instance is UP in crash", self.cluster[2].get("/v1/alerts").text))
            refused = self.expect(2, "dead", "DOWN", "port_closed")
            self.enterContext(socket.create_server((refused["address"], refused["port"])))
            self.soon(lambda: self.expect(2, "dead", "UP", "port_open"))
            watcher.open(self.cluster[2].port)
            watcher.synced()
            self.assertEqual(watcher.instances["crash", "dead"]["status"], "UP")

    def test_the_only_instance_of_a_service_stays_while_its_port_is_open(self):
        program = self.program("only", 0)
        program.process.send_signal(signal.SIGSTOP)
        for node in range(3):
            shown = self.soon(lambda node=node: self.expect(node, "only", "UP", "port_open"))
        self.assertEqual(self.cluster[0].put("/v1/services/crash/instances/only", shown).status, 200)


if __name__ == "__main__":
    musterd.main()
