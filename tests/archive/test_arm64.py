#!/usr/bin/env python3
"""Goal: nodes for arm64 and for x86-64 work together, and can take over each other's data.
Method: run both archives, that for arm64 under qemu. `tests/run arm64` provides the namespaces."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import archives  # also adds the other folders of tests to the path
import cluster
import killed
import musterd
import roots
import test_archive
from archives import PROGRAMS, SECONDS, output_of
from check_targets import HttpTarget
from credentials import Credentials
from edge_names import native_instances, native_path

# `char` has a sign on x86-64 and none on arm64. Names with bytes above 127 would show that in an order or a hash.
NAMES = ("a", "z", "größe", "订单", "é", "~")
programs = {}  # the folder bin of each architecture


def setUpModule():
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    programs.update({name: archives.unpack(name, folder) / "bin" for name in ("amd64", "arm64")})


def daemons_for(architecture):
    return mock.patch.dict(os.environ, MUSTERD=str(programs[architecture] / "musterd"))


def newest_snapshot(data):
    return max(data.glob("snapshot-*[0-9]"))


class Contents(test_archive.Contents):
    architecture = "arm64"

    def test_each_program_and_library_is_for_arm64(self):
        files = [self.top / folder / name for folder in ("bin", "libexec") for name in PROGRAMS]
        for file in [*files, *(self.top / "lib").iterdir()]:
            self.assertRegex(output_of("readelf", "--file-header", file), "Machine: +AArch64", file)


class EmptyRoot(unittest.TestCase):
    def test_a_node_and_the_cli_need_only_dev_urandom_from_this_machine(self):
        shared, scratch, empty = (Path(self.enterContext(tempfile.TemporaryDirectory())) for _ in range(3))
        self.enterContext(mock.patch.object(tempfile, "tempdir", str(shared)))
        root = self.enterContext(roots.Root(empty, scratch, shared))
        # On x86-64, libstdc++ asks the processor for random numbers.
        subprocess.run(["mount", "--bind", "/dev/urandom", root.write("/dev/urandom", "")], check=True)
        inside = [shutil.which("chroot"), str(root.path)]
        folder = archives.unpack("arm64", shared) / "bin"
        node = self.enterContext(archives.Node([*inside, str(folder / "musterd")], cluster.free_port()))
        killed.register(node, "größe")
        listed = output_of(*inside, folder / "muster", "instances", "db", MUSTER_NODES=f"http://127.0.0.1:{node.port}")
        self.assertIn("größe", listed)
        self.assertIn("muster-sync", output_of(*inside, folder / "muster-sync", "--help"))


class MixedCluster(unittest.TestCase):
    def setUp(self):
        self.credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory()), "credentials"))
        commands = [[str(programs[name] / "musterd")] for name in ("amd64", "arm64", "arm64")]
        self.nodes = self.enterContext(archives.Cluster(commands, "localhost", self.credentials))

    def muster(self, architecture, node, *words):
        return output_of(programs[architecture] / "muster", *words, MUSTER_NODES=self.nodes.urls[node],
                         MUSTER_TOKEN=self.credentials.admin, MUSTER_CA_FILE=self.credentials.authority.file)

    def expect_everywhere(self, statuses):
        def shown():
            for node in self.nodes:
                self.assertEqual({key: one["status"] for key, one in native_instances(node).items()}, statuses)
        musterd.eventually(SECONDS, shown)
        self.nodes.wait_equal(SECONDS)
        self.assertEqual(len({tuple(native_instances(node)) for node in self.nodes}), 1, "the orders differ")

    def test_writes_cross_in_both_directions_and_refill_an_empty_node(self):
        statuses = {}
        for number, node in enumerate(self.nodes):
            for name in NAMES:
                killed.register(node, f"{name}{number}", metadata={key: name for key in NAMES})
                reply = node.put(native_path("web", f"{name}{number}"), {"lease": {"interval_s": 600}})
                self.assertEqual(reply.status, 201, reply.text)
                statuses.update({(service, f"{name}{number}"): "UP" for service in ("db", "web")})
        self.expect_everywhere(statuses)

        self.muster("arm64", 0, "drain", "db", "größe1", "--reason", "Prüfung")
        self.muster("amd64", 1, "cancel", "db", "订单0")
        statuses["db", "größe1"] = "OUT_OF_SERVICE"
        del statuses["db", "订单0"]
        self.expect_everywhere(statuses)

        for emptied in (self.nodes[:1], self.nodes[1:]):
            self.nodes.together(archives.Node.crash, emptied)
            self.nodes.together(lambda node: node.restart(wipe=True), emptied)
            self.nodes.wait_linked()
            self.expect_everywhere(statuses)


class DataDirectories(unittest.TestCase):
    maxDiff = None

    def write_and_kill(self, data):
        """Leaves most of the data in a snapshot, and the last write only in the database's WAL. Returns all of it."""
        config = killed.CONFIG + '[checks]\nallow = ["127.0.0.0/8"]\n'
        with HttpTarget() as target, musterd.Daemon(config=config, data_dir=str(data)) as node:
            killed.write_before_the_snapshot(node, target.port, cluster.free_port())
            killed.write_after_the_snapshot(node, target.port)
        earlier = newest_snapshot(data)
        with musterd.Daemon(config=killed.CONFIG, data_dir=str(data)) as node:
            musterd.eventually(SECONDS, lambda: self.assertNotEqual(newest_snapshot(data), earlier))
            killed.register(node, "last-größe")
            written = killed.shown(node)
            node.kill()
        self.assertNotIn("last-größe".encode(), newest_snapshot(data).read_bytes())
        return written

    def take_over(self, writer, reader):
        data = Path(self.enterContext(tempfile.TemporaryDirectory()), "data")
        with daemons_for(writer):
            written = self.write_and_kill(data)
        for architecture in (reader, writer):
            with daemons_for(architecture), musterd.Daemon(config=killed.CONFIG, data_dir=str(data)) as node:
                self.assertEqual(killed.shown(node), written, architecture)
            self.assertEqual(list(data.rglob("*.damaged*")), [])

    def test_arm64_opens_that_of_x86_64_and_hands_it_back(self):
        self.take_over("amd64", "arm64")

    def test_x86_64_opens_that_of_arm64_and_hands_it_back(self):
        self.take_over("arm64", "amd64")


if __name__ == "__main__":
    unittest.main(verbosity=2)
