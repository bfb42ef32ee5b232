#!/usr/bin/env python3
"""Goal: during an outage, an operator's commands keep the promises of the API, and messages are true.
Method: run the command while a peer with an earlier write is down, or all disks are full. Start without a snapshot."""
import json
import sys
import tempfile
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "support")]

import cluster
import faulty_disk
import musterd
from disk_nodes import on_own_disks
from durable_writes import CANCEL, CHECKED, CONFIG, DRAIN, WEIGHT, count, done, native, overridden, weights
from muster_command import CommandTest, url


class Outages(CommandTest):
    def test_a_command_that_changes_nothing_here_wins_over_an_absent_node(self):
        nodes = self.enterContext(cluster.Cluster(2, CONFIG))
        here, absent = nodes
        self.nodes = url(here)
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "instances.json")
        filed = {"service": "filed", "id": "i", "address": "127.0.0.1", "check": {"kind": "none"}}
        file.write_text(json.dumps([filed]))
        self.muster("apply", file)
        stays_drained = {"named": False, "whole": False, "enabled": False, "dry": True, "reason": True,
                         "mine": False, "drained": False, "status": False}
        for name in (*stays_drained, "kept"):
            done(CHECKED(here, name))
        done(DRAIN(here, "kept"))
        nodes.wait_equal()
        here.stop()
        for name in stays_drained:
            done(native("PUT", "/drain", {"reason": "mine" if name == "mine" else "mine too"})(absent, name))
        done(WEIGHT(absent, "named"))
        done(CANCEL(absent, "filed"))
        absent.crash()
        here.restart()
        for words in ("undrain named i", "undrain whole", "enable enabled i", "undrain dry i --dry-run",
                      "undrain reason --reason mine", "undrain drained --drained",
                      "undrain status --status out_of_service"):
            self.assertEqual(self.json(*words.split())["results"], [])
        said = self.muster("undrain", "--drained", "--reason", "mine", code=1).stderr  # it sees only that of "kept"
        self.assertIn("drains that only it knows may remain", said)
        self.assertEqual([row["result"] for row in self.json("apply", file)["results"]], ["kept"])
        self.start("weight", "named", "i", "--reset").process.wait(30)  # it fails once the node counts as isolated
        self.assertIn("an absent node", self.muster("drain", "kept", "--reason", "mine").stderr)
        absent.restart()
        nodes.wait_linked()
        nodes.wait_equal()
        self.assertEqual({name: overridden(here, name)[0] for name in stays_drained}, stays_drained)
        self.assertEqual(count(here, "filed"), 1)
        self.assertEqual(weights(here, "named"), [None])

    def test_the_api_ends_a_drain_only_for_its_whole_reason(self) -> None:
        node = self.enterContext(musterd.Daemon(config=CONFIG))
        done(CHECKED(node, "db"))
        done(native("PUT", "/drain", {"reason": "disk swap"})(node, "db"))
        for reason, status, stays in (("", 400, True), ("a&reason=b", 400, True), ("disk", 200, True),
                                      ("disk%20swap", 200, False)):
            self.assertEqual(native("DELETE", f"/drain?reason={reason}")(node, "db").status, status)
            self.assertEqual(overridden(node, "db"), [stays])

    def test_cancel_names_the_disk_until_the_removal_is_stored(self):
        nodes = self.enterContext(on_own_disks(cluster.Cluster(3, CONFIG)))
        self.nodes = url(nodes[0])
        done(CHECKED(nodes[0], "db"))
        nodes.wait_equal()
        for node in nodes:
            node.disk.cause(faulty_disk.FULL)
        for _ in range(2):
            said = self.muster("cancel", "db", "i", "--force", code=1).stderr
            self.assertEqual(said.count("full disk"), 1, said)
            self.assertNotIn("MUSTER_NODES", said)
        self.assertIn("nothing was changed", self.muster("cancel", "db", "mistyped", code=1).stderr)
        for node in nodes:
            node.disk.repair()
        self.soon(lambda: self.assertIn("nothing was changed", self.muster("cancel", "db", "i", code=1).stderr))

    def test_a_single_node_serves_its_database_at_once_without_a_snapshot(self):
        node = self.enterContext(cluster.Node(cluster.free_port(), config=CONFIG))
        done(CHECKED(node, "db"))
        node.crash()
        self.assertFalse(list(Path(node.data_dir).glob("snapshot-*")))
        node.restart(wait_ready=False)
        node.wait_for_log("starting with only the durable data")
        self.assertEqual(count(node, "db"), 1)
        done(CANCEL(node, "db"))
        node.crash()
        node.restart(wait_ready=False)
        self.assertIn("it found no instances", node.get("/readyz").text)


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    musterd.main()
