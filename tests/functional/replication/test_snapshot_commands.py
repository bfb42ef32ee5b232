#!/usr/bin/env python3
"""Goal: the commands that save, inspect and restore a snapshot never lose good data, and explain each refusal.
Method: run them on one node, with damaged files, full disks and missing roles. test_backup.py restores a cluster."""
import contextlib
import ctypes
import http.server
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import cluster
import musterd
from credentials import Credentials
from muster_command import SECONDS, CommandTest, path, register, url

DATABASE = {"address": "127.0.0.5", "check": {"kind": "none"}}


def files_in(folder):
    return {str(file.relative_to(folder)): file.read_bytes() for file in Path(folder).rglob("*") if file.is_file()}


def with_checksum(data):
    checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    checksum.restype = ctypes.c_uint64
    return data + checksum(data, ctypes.c_size_t(len(data))).to_bytes(8, "little")


class FixedBody(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + self.server.body)


class SnapshotTest(CommandTest):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "backup"
        self.node = self.enterContext(cluster.Node(cluster.free_port()))
        self.data, self.nodes = Path(self.node.data_dir), url(self.node)
        self.assertEqual(self.node.put(path("db", "main"), DATABASE).status, 201)
        self.assertEqual(self.node.put(path("db", "main") + "/drain", {}).status, 200)
        self.assertEqual(self.node.put("/v1/retired/nodes/gone.example:8761").status, 200)
        register(self.node, "orders", "leased")
        self.save()

    def save(self, **options):
        return self.muster("snapshot", "save", self.file, **options)

    def snapshot(self, *words, code=0, wrapper=()):
        done = subprocess.run([*wrapper, musterd.binary(), "snapshot", *words], capture_output=True, text=True,
                              timeout=SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stderr if code else done.stdout).split())

    def restore(self, **options):
        return self.snapshot("restore", self.file, "--data-dir", self.data, **options)

    def stop(self):
        self.node.stop()


class DeadInstances(SnapshotTest):
    def test_those_of_a_backup_are_down_long_before_their_leases_end_also_on_a_new_disk(self):
        with socket.create_server(("127.0.0.1", 0)) as dead, socket.create_server(("127.0.0.1", 0)) as alive:
            for service, server in ("dead", dead), ("alive", alive):
                register(self.node, service, "a", address="127.0.0.1", port=server.getsockname()[1],
                         lease={"interval_s": 1, "duration_s": 600})
                server.settimeout(SECONDS)
                with server.accept()[0] as probe, contextlib.suppress(ConnectionResetError):
                    probe.recv(1)
            self.save()
            self.stop()
            dead.close()
            shutil.rmtree(self.data)
            self.restore()
            self.node.restart()
            self.soon(lambda: self.assertEqual(self.node.get(path("dead", "a")).json()["status"], "DOWN"))
            self.assertEqual(self.node.get(path("alive", "a")).json()["status"], "UP")


class Save(SnapshotTest):
    def test_the_file_has_the_last_write_and_only_its_owner_may_read_it(self):
        self.assertIn("services 2 instances 2 checked instances 1 status overrides 1 retirements 1 "
                      "last registration 2", self.snapshot("inspect", self.file))
        self.file.chmod(0o644)
        self.assertEqual(self.json("snapshot", "save", self.file)["bytes"], self.file.stat().st_size)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertEqual(list(self.folder.iterdir()), [self.file])

    def test_a_node_with_a_full_disk_or_none_saves(self):
        full = self.enterContext(cluster.small_disk(cluster.free_port(), 1, ""))
        ballast = Path(full.inside("ballast"))
        self.addCleanup(ballast.unlink)
        self.assertRaises(OSError, ballast.write_bytes, bytes(2 << 20))
        for node in (full, self.enterContext(musterd.Diskless())):
            register(node, "orders", "leased")
            self.save(MUSTER_NODES=url(node))
            self.assertIn("services 1 instances 1", self.snapshot("inspect", self.file))

    def test_it_needs_both_roles_and_is_audited(self):
        self.file.unlink()
        credentials, audit = Credentials(self.folder), self.folder / "audit"
        codes = {credentials.token("reader", "read", "register:*"): 4, credentials.token("operator", "operate"): 4,
                 credentials.token("backup", "read", "operate"): 0}
        with musterd.Daemon(credentials=credentials, config=f'[audit]\nfile = "{audit}"\n') as node:
            for token, code in codes.items():
                self.save(code=code, MUSTER_NODES=url(node), MUSTER_TOKEN=token,
                          MUSTER_CA_FILE=str(credentials.authority.file))
        (line,) = [line for line in audit.read_text().splitlines() if "save_snapshot" in line]
        self.assertIn('"backup"', line)

    def test_a_wrong_response_keeps_the_earlier_backup_and_a_large_one_is_saved(self):
        good = self.file.read_bytes()
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), FixedBody))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.nodes = f"http://127.0.0.1:{server.server_port}"
        for body in (b"", b"<html>Please log in</html>", good[:-1], good.replace(b"leased", b"leaked")):
            server.body = body
            self.assertIn("nothing was saved", self.save(code=1).stderr)
            self.assertEqual(files_in(self.folder), {"backup": good})
        server.body = with_checksum(good + bytes(65 << 20) + good[:-8])
        self.assertIn("did not say whether", self.save(code=1).stderr)
        self.file.unlink()
        self.save()
        self.assertEqual(self.file.stat().st_size, len(server.body))

    def check_only_a_new_name_is_saved(self, reason):
        before = files_in(self.folder)
        self.assertRegex(self.save(code=1).stderr, f"{reason}.*nothing was saved")
        self.assertEqual(files_in(self.folder), before)
        self.file = self.folder / "new"
        self.assertRegex(self.save().stderr, f"warning: .*{reason}")
        self.snapshot("inspect", self.file)

    def test_an_empty_registry_replaces_no_backup(self):
        self.stop()
        self.node.restart(wipe=True)
        self.check_only_a_new_name_is_saved("empty registry")

    def test_a_damaged_registry_replaces_no_backup(self):
        self.stop()
        (self.data / "checked/durable.db").write_text("damaged" * 1000)
        self.node.restart()
        self.check_only_a_new_name_is_saved("MusterDataDamaged")

    def test_mistakes_are_explained(self):
        self.assertIn("`muster snapshot save", self.snapshot("save", self.file, code=2))
        self.assertIn("regular file", self.muster("snapshot", "save", self.folder, code=2).stderr)
        self.assertIn("No such file", self.muster("snapshot", "save", self.folder / "no/file", code=1).stderr)
        self.assertIn("musterd snapshot restore", self.muster("snapshot", "restore", self.file, code=2).stderr)
        self.assertIn("No such file", self.snapshot("inspect", self.folder / "none", code=1))
        self.assertIn("regular file", self.snapshot("inspect", self.folder, code=1))
        self.assertIn("--data-dir", self.snapshot("restore", self.file, code=2))
        self.assertIn("--data-dir", self.snapshot("restore", self.file, "--data-dir", "", code=2))
        self.assertEqual(self.node.get("/v1/snapshot?service=db").status, 400)


class Restore(SnapshotTest):
    def test_it_keeps_what_it_replaces_and_can_be_undone(self):
        self.assertEqual(self.node.put(path("db", "later"), DATABASE).status, 201)
        self.stop()
        (self.data / "snapshot-000000000099.damaged").write_text("damaged")
        (self.data / "checked/unknown").write_text("unknown")
        before = files_in(self.data)
        self.assertRegex(self.restore(), "kept in .*replaced-1.*All nodes must be stopped")
        moved = {f"replaced-1/{name}" if name.startswith(("snapshot-", "checked/")) else name: content
                 for name, content in before.items()}
        added = {"snapshot-000000000001": self.file.read_bytes(), "restored": b""}
        self.assertEqual(files_in(self.data), moved | added)
        self.assertEqual(self.node.restart().ids("db"), ["main"])
        self.assertEqual(self.node.get(path("db", "main")).json()["status"], "OUT_OF_SERVICE")
        self.stop()
        self.file = max(self.data.glob("replaced-1/snapshot-*[0-9]"))
        self.assertIn("replaced-2", self.restore())
        self.assertEqual(self.node.restart().ids("db"), ["later", "main"])

    def test_the_history_shows_it_although_the_first_start_fails(self):
        self.stop()
        self.restore()
        with socket.create_server(("127.0.0.1", self.node.port)):
            failed = subprocess.run(self.node.command(), capture_output=True, timeout=SECONDS, check=False)
        self.assertEqual(failed.returncode, 2, failed.stderr)
        self.assertIn("from a backup", self.node.restart().get("/v1/events?cause=node_started").text)

    def test_a_damaged_file_is_refused_and_changes_nothing(self):
        self.stop()
        good, before = self.file.read_bytes(), files_in(self.data)
        flipped = [good[:at] + bytes([good[at] ^ 1]) + good[at + 1:] for at in (0, 9, len(good) // 2, len(good) - 1)]
        for damaged in (b"", good[:len(good) // 2], good + b"\n", *flipped):
            self.file.write_bytes(damaged)
            self.assertIn(str(self.file), self.snapshot("inspect", self.file, code=1))
            self.assertIn("Nothing was replaced", self.restore(code=1))
            self.assertEqual((files_in(self.data), self.file.read_bytes()), (before, damaged))

    def test_a_copy_that_cannot_be_written_changes_nothing(self):
        self.stop()
        before = files_in(self.data)
        no_room = ["env", "--ignore-signal=XFSZ", "prlimit", "--fsize=50"]
        self.assertIn("free some space", self.restore(code=1, wrapper=no_room))
        self.assertEqual(files_in(self.data), before)

    def test_it_says_whether_the_directory_existed(self):
        self.data = self.folder / "mistyped"
        self.assertIn("did not exist", self.restore())
        self.data = self.folder
        self.assertIn("had no earlier data", self.restore())

    def test_the_directory_of_a_running_node_is_refused(self):
        self.assertIn("stop all nodes", self.restore(code=1))
        self.assertFalse(list(self.data.glob("replaced-*")))

    def test_the_snapshots_of_all_releases_are_valid(self):
        files = list(Path(__file__).resolve().parents[2].glob("compatibility/stored/releases/**/data/snapshot-*[0-9]"))
        self.assertTrue(files)
        for file in files:
            self.snapshot("inspect", file)

    @unittest.skipUnless(os.geteuid() == 0, "only root can give files away")
    def test_root_leaves_the_files_to_the_owner_of_the_directory(self):
        self.data = self.folder / "data"
        self.data.mkdir()
        os.chown(self.data, 4321, 4321)
        self.restore()
        self.restore()
        self.assertEqual({file.stat().st_uid for file in self.data.rglob("*")}, {4321})


if __name__ == "__main__":
    musterd.main()
