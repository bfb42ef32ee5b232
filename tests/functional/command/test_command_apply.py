#!/usr/bin/env python3
"""Goal: `muster apply` makes the checked instances match a file, touches nothing else, and writes nothing for a wrong
file. `muster why` explains a check.
Method: the command runs against one daemon, and the test reads the result through the API."""
import json
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from check_targets import HttpTarget
from muster_command import SECONDS, CommandTest, binary, path, register, url


def entry(name, **fields):
    return {"service": "db", "id": name, "address": "192.0.2.5", "port": 5432, "check": {"kind": "none"}, **fields}


class Apply(CommandTest):
    def setUp(self):
        self.node = self.enterContext(musterd.Daemon(config='[checks]\nallow = ["127.0.0.0/24"]\n'))
        self.nodes = url(self.node)
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "instances.json")

    def apply(self, entries, *options, code=0):
        self.file.write_text(json.dumps(entries), encoding="utf-8")
        results = self.json("apply", str(self.file), *options, code=code)["results"]
        return {one["id"]: " ".join(filter(None, [one.get("action"), one["result"]])) for one in results}

    def ids(self):
        return sorted(one["id"] for one in self.node.get("/v1/instances").json()["instances"])

    def test_standard_input_may_be_a_socket(self):
        ours, its = map(self.enterContext, socket.socketpair())
        ours.sendall(json.dumps([entry("d1")]).encode())
        ours.shutdown(socket.SHUT_WR)
        variables = self.environment(MUSTER_NODES=f'\ufeff"{self.nodes}","{self.nodes}"')
        subprocess.run([binary(), "apply", "-"], env=variables, stdin=its, stdout=subprocess.DEVNULL, timeout=SECONDS,
                       check=True)
        self.assertEqual(self.ids(), ["d1"])

    def test_what_an_editor_leaves_is_named(self):
        for text, cause in (json.dumps([entry("d1", service=" db ")]), "spaces"), ('[{"a": 1},]', "comma"):
            self.file.write_text(text, encoding="utf-8")
            self.assertIn(cause, self.muster("apply", str(self.file), code=2).stderr)

    def test_an_owner_prunes_only_its_own_entries(self) -> None:
        self.apply([entry("free"), entry("p1")])
        self.apply([entry("s1", metadata={"role": "main"})], "--owner", "shop")
        self.apply([entry("p1"), entry("p2", metadata={"pad": "x" * 4000})], "--owner", "pay")
        self.assertEqual(self.apply([entry("p1")], "--owner", "pay", "--prune"), {"p1": "kept", "p2": "cancel done"})
        self.assertEqual(self.apply([entry("p1", port=1)]), {"p1": "update done"})
        self.assertIn("db free", self.muster("apply", str(self.file), "--prune", "--force", code=1).stderr)
        self.assertIn("p1 (pay)", self.muster("apply", str(self.file), "--owner", "shop", "--prune", code=1).stderr)
        self.assertEqual(self.ids(), ["free", "p1", "s1"])
        self.assertEqual(self.node.get(path("db", "s1")).json()["metadata"], {"role": "main", "muster-owner": "shop"})
        self.apply([entry("p1")], "--owner", "shop", "--take-over")
        self.assertEqual(self.apply([], "--owner", "pay", "--prune", "--force"), {})

    def test_only_what_differs_is_written(self):
        full = entry("d2", service="DB", zone="a", metadata={"role": "main", "size": 3, "tls": True, "pad": "x" * 4000})
        named = {"service": "db", "id": "db:81", "host_name": "localhost",
                 "check": {"kind": " http", "interval_s": 1.0}}
        entries = [entry("d1"), full, named]
        self.assertEqual(set(self.apply(entries, "--dry-run").values()), {"register planned"})
        self.assertEqual(self.ids(), [])
        self.assertEqual(set(self.apply(entries).values()), {"register done"})
        self.muster("weight", "db", "d1", "7")
        self.muster("drain", "db", "d1", "--reason", "backup")
        self.assertEqual(set(self.apply(entries).values()), {"kept"})
        for change in ({"port": 1}, {"zone": "b"}, {"metadata": {"a": "b"}}, {"host_name": "db"}, {"status": "DOWN"},
                       {"check": {"kind": "none", "interval_s": 5}}):
            for wanted in (entry("d1", **change), entry("d1")):
                self.assertEqual(self.apply([wanted]), {"d1": "update done"}, wanted)
                self.assertEqual(self.apply([wanted]), {"d1": "kept"}, wanted)
        after = self.node.get(path("db", "d1")).json()
        self.assertEqual((after["status"], after["metadata"]), ("OUT_OF_SERVICE", {"weight": "7"}))

    def test_prune_cancels_only_checked_instances_of_the_native_api(self):
        register(self.node, "db", "leased")
        own = ("--owner", "shop")
        self.apply([entry("d1"), entry("d2"), entry("d3", service="cache"),
                    entry("theirs", metadata={"consul-id": "x"})], *own)
        self.assertEqual(self.apply([entry("d1")], *own), {"d1": "kept"})
        self.assertIn("--prune would deregister 2", self.muster("apply", str(self.file), *own).stderr)
        self.assertEqual(self.apply([entry("d1")], *own, "--prune", "--dry-run"),
                         {"d1": "kept", "d2": "cancel planned", "d3": "cancel planned"})
        self.assertEqual(len(self.ids()), 5)
        self.apply([entry("d1")], *own, "--prune")
        self.assertEqual(self.ids(), ["d1", "leased", "theirs"])
        self.assertEqual(self.apply([entry("d2")], *own), {"d2": "register done"})
        self.assertEqual(set(self.apply([], *own, "--prune", "--dry-run", code=1)), {"d1", "d2"})
        self.assertIn("--force", self.muster("apply", str(self.file), *own, "--prune", code=1).stderr)
        self.apply([], *own, "--prune", "--force")
        self.assertEqual(self.ids(), ["leased", "theirs"])

    def test_a_refusal_names_the_instance_and_nothing_is_pruned(self):
        self.node = self.enterContext(musterd.Daemon())
        self.nodes = url(self.node)
        self.apply([entry("old")], "--owner", "shop")
        outside = entry("new", address=None, host_name="localhost", check={"kind": "tcp"})
        self.assertEqual(self.apply([outside], "--owner", "shop", "--prune", code=2),
                         {"new": "register failed", "old": "cancel not_tried"})
        self.assertRegex(self.muster("apply", str(self.file), code=2).stderr, "db new: .*checks.allow")
        self.assertEqual(self.ids(), ["old"])

    def test_a_wrong_file_is_named_with_its_fault(self):
        self.apply([entry("old")])
        good = json.dumps([entry("d1")], indent=1)
        for content, cause in [(b"", "not valid JSON"), (good[:-2].encode(), "line 10"), (b"{}", "an array"),
                               (good.encode("utf-16-le"), "UTF-16"), (b"[" * 100_000, "not valid JSON"),
                               (good.replace('"port"', '"id"').encode(), '"id" twice'),
                               ([entry("d1"), entry("d1", service="DB")], "entry 2 repeats"),
                               ([entry("d1"), entry("d2", prot=1)], "db d2: 400 invalid-field: prot"),
                               ([entry("d1"), entry("d2", check={"kind": "TCP"})],
                                "db d2: 400 invalid-field: check.kind"),
                               ([entry("d1"), entry("d2", check={"kind": "tcp"})], "checks.allow"),
                               ([entry("d1", check={"kind": "tcp", "interval": 1})], "interval_s"),
                               ([entry("d1", check=None)], "has no check"), ([entry("")], "has no id"),
                               ([entry("d1", address=None)], "neither an address"), ([7], "not an object")]:
            self.file.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
            for option in ("--prune", "--dry-run"):
                self.assertIn(cause, self.muster("apply", str(self.file), option, code=2).stderr)
        self.assertIn("No such file", self.muster("apply", f"{self.file}.missing", code=2).stderr)
        self.assertIn("Is a directory", self.muster("apply", str(self.file.parent), code=2).stderr)
        self.assertEqual(self.ids(), ["old"])
        self.file.write_text(good, encoding="utf-8-sig", newline="\r\n")
        self.assertIn("1 instance changed", self.muster("apply", str(self.file)).stdout)
        self.file.write_text(json.dumps([entry("größe")], ensure_ascii=False), encoding="utf-16")
        self.muster("apply", str(self.file))
        self.assertEqual(self.ids(), ["d1", "größe", "old"])

    def test_why_shows_the_last_result_and_no_lease(self):
        with HttpTarget() as target:
            target.response = b"HTTP/1.1 503 Busy\r\n\r\n"
            check = {"kind": "http", "path": "/health", "interval_s": 1}
            self.apply([entry("d1", address=target.address, port=target.port, check=check)])
            self.soon(lambda: self.assertRegex(self.muster("why", "db", "d1").stdout,
                                               r"(?s)Status +DOWN.*Check +http /health every 1s\n"
                                               r"Last result +HTTP status 503, seen by \S+"))
        self.assertNotIn("Lease", self.muster("why", "db", "d1").stdout)
        self.assertEqual(self.json("instances")["instances"][0]["home_node"], "")


if __name__ == "__main__":
    musterd.main()
