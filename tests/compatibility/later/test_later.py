"""Goal: today's daemon keeps, stores and passes on what a later release has added, and does not misread it.
Method: nodes change between today's daemon and the one in LATER_MUSTERD, which has next_release.patch."""
import os
import socket
import sys
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder)
             for folder in ("compatibility", "compatibility/upgrade", "functional", "support")]

import cluster
import musterd
from consul_calls import Consul, consul_port
from nodes import Cluster, Program

PATIENCE_S = 60
CONFIG = '[checks]\nallow = ["127.0.0.0/8"]\n[consul]\nlisten = "127.0.0.1:0"\n'
DB = "/v1/services/db/instances/"


def shown(node):
    return {one["id"]: (one["status"], one.get("rack"), one["check"]["kind"])
            for one in node.get("/v1/services/db").json()["instances"]}


class LaterRelease(unittest.TestCase):
    def setUp(self):
        self.today, self.later = Program(musterd.binary()), Program(os.environ["LATER_MUSTERD"])
        self.first, self.second = self.nodes = self.enterContext(Cluster(self.later, self.later, config=CONFIG))
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000))
        for name, port in (("open", listener.getsockname()[1]), ("closed", cluster.free_port())):
            body = {"address": "127.0.0.1", "port": port, "rack": "r7", "check": {"kind": "knock"}}
            self.assertEqual(self.first.put(DB + name, body).status, 201)
        self.all_show_what_they_know()

    def all_show_what_they_know(self):
        def check():
            for node in self.nodes:
                known = ("r7", "knock") if node.program is self.later else (None, "unknown")
                self.assertEqual(shown(node), {"open": ("UP", *known), "closed": ("DOWN", *known)})
        self.nodes.wait_linked()
        musterd.eventually(PATIENCE_S, check)
        self.nodes.wait_equal()

    def start_empty(self, node, program):
        node.stop()
        node.program = program
        node.restart(wipe=True)
        self.all_show_what_they_know()

    def test_a_field_and_a_check_pass_through_a_cluster_of_today(self):
        for node in self.nodes:
            self.start_empty(node, self.today)
        self.assertEqual(self.first.get(DB + "open").json()["lease"]["evidence"], "check_unknown")
        for name in ("open", "closed"):
            self.assertEqual(self.first.put(DB + name + "/status", {"status": "UP"}).status, 200)
            self.assertEqual(self.second.patch(DB + name + "/metadata", {"weight": "5"}).status, 200)
        self.nodes.together(cluster.Node.crash)
        self.nodes.together(cluster.Node.restart)
        self.all_show_what_they_know()
        self.start_empty(self.first, self.later)

    def test_the_catalog_keeps_them_and_copies_no_check_that_it_does_not_know(self):
        node = {"Node": "db", "Address": "127.0.0.1"}
        Consul(consul_port(self.first)).put("catalog/register", {**node, "Service": {"Service": "ext", "Port": 1}})
        path = "/v1/services/ext/instances/ext@127.0.0.1"
        body = {name: self.first.get(path).json()[name] for name in ("address", "host_name", "port", "metadata")}
        self.assertEqual(self.first.put(path, {**body, "rack": "r7", "check": {"kind": "knock"}}).status, 200)
        self.start_empty(self.second, self.today)
        catalog = Consul(consul_port(self.second))
        catalog.put("catalog/register", {**node, "Check": {"Name": "disk", "ServiceID": "ext", "Status": "warning"}})
        catalog.put("catalog/register", {**node, "Address": "127.0.0.2"}, 503)
        self.nodes.wait_equal()
        kept = self.first.get(path).json()
        self.assertEqual((kept["rack"], kept["check"]["kind"]), ("r7", "knock"))

    def test_an_event_outlasts_a_rollback(self):
        self.first.patch(DB + "open/metadata", {"weight": "5"})
        for program, cause in ((self.today, "unknown"), (self.later, "weighed")):
            self.first.change_to(program)
            events = self.first.get("/v1/events?service=db&changed=weight").json()["events"]
            self.assertEqual([(one["cause"], one["id"], one["new_weight"]) for one in events], [(cause, "open", "5")])


if __name__ == "__main__":
    unittest.main(verbosity=2)
