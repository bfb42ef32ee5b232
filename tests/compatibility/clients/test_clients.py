#!/usr/bin/env python3
"""Goal: programs for the latest release work with today's clients, and the cache files of every release open.
Method: runs the recorded examples against today's daemon, opens the recorded files, and looks for the names."""
import json
import os
import shlex
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import public_names
import releases
from releases import CACHED_NODES, CLIENT, GO_ENVIRONMENT, HERE, run

# isort: split
import breaks
import cluster
import languages
import musterd
import release_table
from agent import Agent

WAIT_SECONDS = 30
LONG_MS = 600_000
IDS = ["a", "b", "c"]
RECORDED = HERE / release_table.LATEST


def recorded_names(language):
    return (RECORDED / "names" / f"{language}.txt").read_text(encoding="utf-8").splitlines()


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-test-")))

    def soon_equal(self, read, wanted):
        musterd.eventually(WAIT_SECONDS, lambda: self.assertEqual(read(), wanted))

    def unpack(self):
        """Puts the examples into a folder, where they find today's libraries in place of their own."""
        folder = shutil.copytree(RECORDED / "examples", self.folder / "examples")
        # Go's examples for the documentation need a node on a fixed port. As a package, they are compiled only.
        (folder / "go" / "documented").mkdir()
        (folder / "go" / "example_test.go").rename(folder / "go" / "documented" / "examples.go")
        for path in ("python/muster", "node/index.js"):
            (folder / path).symlink_to(CLIENT / path)
        (folder / "go" / "go.mod").write_text(
            "module example\ngo 1.27\nrequire muster.internal/muster v0.0.0\n"
            f"replace muster.internal/muster => {json.dumps(str(CLIENT / 'go'))}\n", encoding="utf-8")
        return folder


class Agents(Case):
    def test_python(self):
        self.check(lambda folder: [sys.executable, "-B", "-W", "error", folder / "python/examples/agent.py"])

    def test_node(self):
        self.check(lambda folder: ["node", "--throw-deprecation", folder / "node/examples/agent.mjs"])

    def test_go(self):
        def build(folder):
            run(["go", "build", "./documented"], folder / "go", **GO_ENVIRONMENT)
            run(["go", "build", "-buildvcs=false", "./examples/agent"], folder / "go", **GO_ENVIRONMENT)
            return [folder / "go" / "agent"]
        self.check(build)

    def check(self, command_in):
        command = command_in(self.unpack())
        nodes = self.enterContext(cluster.Cluster(2))
        urls = sorted(f"http://{node.address}" for node in nodes)
        for name in IDS:
            nodes[0].put(f"/v1/services/orders/instances/{name}", {"port": 80, "lease": {"duration_s": 600}})
        self.soon_equal(lambda: nodes[1].ids("orders"), IDS)
        # The time limits are long, so that a busy machine causes no warning.
        limits = {f"{name}_timeout_ms": 30_000 for name in ("connect", "request", "ready", "stop")}
        patient, hasty = (self.enterContext(Agent(command, urls[:1], preserve_ms=time, **limits))
                          for time in (LONG_MS, 1))
        self.check_registering(patient, nodes[0])
        self.check_finding(patient, urls)
        self.assertEqual((hasty.ids("orders"), patient.log, hasty.log), (IDS, [], []))
        nodes.together(cluster.Node.crash)
        nodes.together(lambda node: node.restart(wipe=True))
        self.check_preserving(patient, hasty)

    def check_registering(self, agent, node):
        path, names = "/v1/services/shop/instances/s", {"service": "shop", "instance": "s"}
        self.assertEqual(agent.ask("register", port=8080, address="127.0.0.1", **names)["state"], "registered")
        agent.ask("status", status="UP", **names)
        self.soon_equal(lambda: node.get(path).json()["status"], "UP")
        self.assertEqual(agent.ask("cancel", **names)["state"], "cancelled")
        self.soon_equal(lambda: node.get(path).status, 404)

    def check_finding(self, agent, urls):
        found = agent.ask("find", service="orders")
        self.assertEqual((found["source"], found.get("preserved"), agent.ids("orders")), ("registry", [], IDS))
        self.assertEqual(set(agent.ask("pick", service="orders", count=30)["picks"]), set(IDS))
        self.assertEqual(set(agent.ask("pick", service="orders", policy="random", count=200)["picks"]), set(IDS))
        self.assertEqual(agent.ask("report", service="orders", instance="a", success=True)["ejected"], [])
        self.soon_equal(lambda: agent.ask("nodes").get("discovered"), urls)
        self.assertIn(agent.ask("nodes")["current"], urls)

    def check_preserving(self, patient, hasty):
        """The nodes have lost all instances. Without their setting, both agents would preserve them for ten minutes."""
        self.soon_equal(lambda: patient.ask("find", service="orders").get("preserved"), IDS)
        self.soon_equal(lambda: hasty.ids("orders"), [])
        self.assertEqual(patient.ids("orders"), IDS)
        patient.ask("exit")
        self.assertEqual(patient.end(), 0)


class CppAndC(Case):
    def test_examples_run_and_names_compile(self):
        node = self.enterContext(musterd.Daemon())
        node.put("/v1/services/demo/instances/demo-1", {"port": 9001, "lease": {"duration_s": 600}})
        url = f"http://127.0.0.1:{node.port}"
        environment = languages.cpp_library(self.folder / "installed")
        # Python itself has no sanitizers. With ASan, the library needs its runtime from the start.
        preload = languages.PRELOAD_SANITIZERS if "address" in environment["CFLAGS"] else ""
        names = [name for name in recorded_names("cpp") if f"cpp: {name}" not in breaks.listed("names")]
        folder = self.unpack() / "cpp"
        # The example gets the URL of this test's node.
        source = (folder / "shop.cpp").read_text(encoding="utf-8").replace("http://127.0.0.1:8761", url)
        self.assertIn(url, source)
        # The headers take most of the time, so the rest shares its source.
        source += '#include "examples/cached_orders.hpp"\n' + "".join(public_names.cpp_uses(names))
        (folder / "all.cpp").write_text(source, encoding="utf-8")
        for command, wanted in (
            ("g++ -std=c++20 $CXXFLAGS all.cpp $(pkg-config --cflags --libs muster) && ./a.out", "127.0.0.1:9001\n"),
            (f"gcc $CFLAGS tests/c/c_test.c $(pkg-config --cflags --libs muster-c) && ./a.out {url}", ""),
            (f"ASAN_OPTIONS=detect_leaks=0 {preload} {shlex.quote(sys.executable)} examples/orders.py {url}",
             "127.0.0.1 9001\n"),
        ):
            self.assertEqual(run(["sh", "-c", command], folder, **environment), wanted)


class CacheFiles(Case):
    def test_each_client_opens_the_files_of_all_clients_without_a_registry(self):
        for port in releases.CACHED_PORTS:
            self.enterContext(releases.unreachable_node(port))
        written = [HERE / release / "cache" / language for release in release_table.since()
                   for language in ("cpp", "go", "node", "python") if (release, language) != ("c67efda", "cpp")]
        for language in languages.present():
            command = languages.command(language, self.folder)
            if language == "python":
                command[0] = sys.executable
            for folder in written:
                with self.subTest(reader=language, files=os.path.relpath(folder, HERE)):
                    self.check(command, folder, self.folder / "-".join((language, *folder.parts[-3:])))

    def check(self, command, folder, cache):
        shutil.copytree(folder, cache, copy_function=shutil.copy)  # with today's date: clients remove old files
        listed = json.loads((folder.parent / "listed.json").read_text(encoding="utf-8"))
        with Agent(command, CACHED_NODES[:1], cache=cache, ready_timeout_ms=0) as agent:
            self.soon_equal(lambda: agent.ask("find", service=listed["service"])["source"], "disk")
            found = agent.ask("find", service=listed["service"])
            self.assertEqual((found["state"], found["instances"]), ("cached_only", listed["instances"]))
            self.soon_equal(lambda: agent.ask("nodes")["discovered"], CACHED_NODES)
            self.assertEqual(agent.ask("stats")["cache_ignored"], 0)


class Names(Case):
    def test_no_name_is_gone_except_by_a_break(self):
        self.assertCountEqual([file.stem for file in HERE.glob("*/names/*.txt")], public_names.RECORDED)
        gone = [f"{language}: {name}" for language, lister in public_names.LISTERS.items()
                for name in set(recorded_names(language)) - set(lister(CLIENT))]
        self.assertCountEqual(gone, [name for name in breaks.listed("names") if not name.startswith("cpp: ")])


if __name__ == "__main__":
    musterd.main()
