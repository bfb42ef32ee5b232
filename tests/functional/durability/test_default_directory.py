#!/usr/bin/env python3
"""Goal: a node stores what it acknowledges unless it was told not to. Method: start nodes without --data-dir, with a
home of their own, and restart them."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd

DATABASE = "/v1/services/db/instances/main"
CHECKED = {"address": "127.0.0.5", "check": {"kind": "none"}}


class PlainNode(musterd.Daemon):
    """Gets no option about its data from the harness."""

    def command(self) -> list[str]:
        return [musterd.binary(), *self.own_options(), *self.options]


class DefaultDirectory(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = cluster.free_port()

    def node(self, *options: str, listen: str = "", **variables: str) -> PlainNode:
        environment = {"HOME": str(self.home), "XDG_STATE_HOME": "", "STATE_DIRECTORY": "", **variables}
        node = PlainNode(*options, listen=listen or f"127.0.0.1:{self.port}", environment=environment)
        node.host = node.listen.partition(":")[0].replace("0.0.0.0", "127.0.0.1")
        return node

    def folders(self) -> list[str]:
        return sorted(str(file.parent.relative_to(self.home)) for file in self.home.rglob("node-id"))

    def test_a_write_survives_a_crash_and_a_change_of_the_address(self) -> None:
        with self.node() as node:
            self.assertEqual(node.put(DATABASE, CHECKED).status, 201)
            node.wait_for_log(f"starting .*{self.home}/.local/state/muster/node-{self.port}")
            node.kill()
        with self.node(listen=f"localhost:{self.port}") as node:
            self.assertEqual(node.get(DATABASE).status, 200)

    def test_the_nodes_of_one_host_have_a_directory_each(self) -> None:
        other = cluster.free_port()
        with self.node(), self.node(listen=f"127.0.0.1:{other}"), self.node(listen=f"127.0.0.2:{self.port}"):
            self.assertCountEqual([Path(folder).name for folder in self.folders()],
                                  [f"node-{self.port}", f"node-{other}", f"node-127.0.0.2-{self.port}"])

    def test_the_directories_of_systemd_and_xdg_come_before_the_home(self) -> None:
        with self.node(XDG_STATE_HOME=f"{self.home}/xdg"):
            pass
        with self.node(XDG_STATE_HOME=f"{self.home}/xdg", STATE_DIRECTORY=f"{self.home}/unit:{self.home}/second"):
            pass
        self.assertEqual(self.folders(), [f"unit/node-{self.port}", f"xdg/muster/node-{self.port}"])

    def test_a_node_for_tests_writes_nothing_and_gives_no_warning(self) -> None:
        for make in (lambda: self.node("--in-memory"), lambda: self.node(listen="127.0.0.1:0"),
                     lambda: self.node("--in-memory", MUSTER_DATA_DIR=f"{self.home}/of-the-image")):
            with make() as node:
                reply = node.put(DATABASE, CHECKED)
                self.assertEqual((reply.status, reply.json().get("warnings", [])), (201, []))
                self.assertEqual(node.get("/v1/node").json()["warnings"], [])
        self.assertEqual(list(self.home.iterdir()), [])

    def test_a_node_that_cannot_create_it_serves_leases_and_acknowledges_no_checked_instance(self) -> None:
        (self.home / "file").touch()
        with self.node(HOME=f"{self.home}/file") as node:
            node.wait_for_log("cannot be created")
            self.assertEqual(node.put(DATABASE, CHECKED).status, 507)
            self.assertEqual(node.get(DATABASE).status, 404)
            lease = "/v1/services/orders/instances/a"
            self.assertEqual(node.put(lease, {"port": 80}).status, 201)
            self.assertIn("muster-warning", node.put(lease + "/drain", {}).headers)
            self.assertRegex(node.get("/v1/alerts").text, "MusterFileUnusable.*--data-dir.*--in-memory")


if __name__ == "__main__":
    musterd.main()
