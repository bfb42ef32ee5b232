#!/usr/bin/env python3
"""Goal: `muster restore` lists what was deregistered, brings back only what was selected, and says when it returns.
Method: the command runs against one daemon with tokens, and the test reads the result through the API."""
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from muster_command import CommandTest, path, register, url
from secured import Credentials


class Restore(CommandTest):
    def setUp(self) -> None:
        credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.tokens = {name: credentials.token(name, "read", "operate") for name in ("alice", "cleanup")}
        self.tokens["reader"] = credentials.token("reader", "read")
        self.node = self.enterContext(musterd.Daemon(credentials=credentials))
        self.nodes, self.authority = url(self.node), credentials.authority.file
        for service, name, by in ("db", "d1", "alice"), ("db", "d2", "cleanup"), ("cache", "c1", "cleanup"):
            reply = self.node.put(path(service, name), {"address": "192.0.2.5", "port": 80, "check": {"kind": "none"}})
            self.assertEqual(reply.status, 201, reply.raw)
            self.muster("cancel", service, name, "--force", MUSTER_TOKEN=self.tokens[by])

    def environment(self, **variables: str) -> dict[str, str]:
        return super().environment(**{"MUSTER_CA_FILE": self.authority, "MUSTER_TOKEN": self.tokens["alice"],
                                      **variables})

    def ids(self) -> list[str]:
        return sorted(one["id"] for one in self.node.get("/v1/instances").json()["instances"])

    def results(self, *words: str) -> dict[str, str]:
        return {one["id"]: one["result"] for one in self.json("restore", *words)["results"]}

    def test_without_a_selection_it_only_lists(self) -> None:
        self.assertRegex(self.muster("restore").stdout, r"\ndb +d1 +192.0.2.5:80 +\w+ ago +alice +at once\n")
        self.assertCountEqual([one["id"] for one in self.json("restore", "--since", "10m")["instances"]],
                              ["d1", "d2", "c1"])
        self.assertIn("there is nothing to restore", self.muster("restore", "--since", "2999-01-01").stderr)
        self.assertEqual(self.results("db", "--dry-run"), {"d1": "planned", "d2": "planned"})
        self.assertEqual(self.ids(), [])

    def test_it_restores_named_instances_and_can_be_repeated(self) -> None:
        done = self.muster("restore", "DB", "d1")
        self.assertRegex(done.stdout, r"\ndb +d1 .* done +deregistered \w+ ago by alice\n1 instance restored\.\n")
        self.assertEqual(done.stderr, "muster: these are back, and get calls when their check passes: db d1\n")
        self.assertEqual(self.ids(), ["d1"])
        self.assertEqual(self.results("db", "d1", "d2"), {"d1": "kept", "d2": "done"})
        self.assertEqual(self.ids(), ["d1", "d2"])

    def test_it_restores_what_one_token_has_removed(self) -> None:
        self.assertEqual(self.results("--by", "cleanup", "--since", "10m"), {"d2": "done", "c1": "done"})
        self.assertEqual(self.ids(), ["c1", "d2"])

    def test_a_wrong_selection_changes_nothing(self) -> None:
        for words in "db d1 d3", "mail", "--by bob", "db d1 --by cleanup", "db --since 2999-01-01":
            self.assertIn("to undo; nothing was changed", self.muster("restore", *words.split(), code=1).stderr)
        self.assertIn("--since must be", self.muster("restore", "db", "--since", "soon", code=2).stderr)
        self.assertNotIn("are back", self.muster("restore", "db", code=4, MUSTER_TOKEN=self.tokens["reader"]).stderr)
        self.assertEqual(self.ids(), [])

    def test_an_instance_with_a_lease_returns_with_its_heartbeat(self) -> None:
        register(self.node, "orders", "o1", incarnation=7)
        self.assertIn("`muster restore SERVICE ID`", self.muster("cancel", "orders", "o1", "--force").stderr)
        self.assertRegex(self.muster("restore").stdout, r"\norders +o1 .* alice +with its next heartbeat\n")
        self.assertIn("return with their next heartbeat, if they still run: orders o1",
                      self.muster("restore", "orders", "o1").stderr)
        self.assertIn("await their heartbeat", self.muster("restore", "orders", "o1", code=1).stderr)
        renewal = self.node.put(path("orders", "o1") + "/renew?incarnation=7")
        self.assertEqual(renewal.json()["replacement"], "restored")


if __name__ == "__main__":
    musterd.main()
