#!/usr/bin/env python3
"""Goal: a node does not start without data that it may not read, and never removes such data.
Method: takes the rights from each file of a real data directory. A daemon of root runs without its privileges."""
import os
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

CONFIG = '[snapshot]\nperiod_ms = 1000\n[checks]\nallow = ["127.0.0.0/8"]\n'
INSTANCES = "/v1/services/db/instances"


class Unprivileged(musterd.Daemon):
    def command(self):
        drop = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []
        return drop + super().command()


class Rights(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = self.enterContext(Unprivileged(config=CONFIG, data_dir=f"{folder}/a node's data"))
        self.data = Path(self.node.data_dir)
        self.register("first")

    def register(self, name):
        body = {"address": "127.0.0.1", "port": self.node.port, "check": {"kind": "tcp"}}
        reply = self.node.put(f"{INSTANCES}/{name}", body)
        self.assertEqual(reply.status, 201, reply.text)

    def content(self):
        return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in self.data.rglob("*")}

    def refuses(self, path, *options):
        done = subprocess.run([*self.node.command(), *options], capture_output=True, text=True, check=False,
                              timeout=musterd.START_SECONDS)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"{path}: cannot be read: Permission denied", done.stderr)
        self.assertIn(f"chown -R {os.geteuid()} {shlex.quote(str(self.data))}", done.stderr)

    def test_a_node_names_what_it_may_not_read_and_changes_nothing(self):
        self.node.stop()
        before = self.content()
        folders = [(path, mode) for path in (self.data, self.data / "checked") for mode in (0, 0o300, 0o600)]
        needed = [path for path in before if path.is_file() and not path.name.startswith("events.db")]
        for path, mode in [(path, 0o200) for path in needed] + folders:
            with self.subTest(path=path.name, mode=oct(mode)):
                path.chmod(mode)
                try:
                    self.refuses(path, "--check-config")
                    self.refuses(path)
                finally:
                    path.chmod(0o700)
                self.assertEqual(self.content(), before)
        self.assertEqual(self.node.start().get(f"{INSTANCES}/first").status, 200)

    def test_files_that_it_does_not_need_stay_and_stop_no_start(self):
        self.node.stop()
        (self.data / "lost+found").mkdir(0)
        damaged = [self.data / f"snapshot-{number:012}.damaged" for number in (50, 51)]
        for path in damaged:
            path.touch(0)
        (self.data / "events.db").chmod(0)
        self.node.start().stop()
        self.assertEqual(sorted(self.data.glob("*.damaged")), damaged)
        self.assertEqual((self.data / "events.db").stat().st_mode & 0o777, 0)

    def test_a_running_node_keeps_a_snapshot_that_it_may_not_read(self):
        def after_next_snapshot(name):
            before = set(self.data.glob("snapshot-*"))
            self.register(name)
            musterd.eventually(30, lambda: self.assertTrue(set(self.data.glob("snapshot-*")) - before))
            return max(self.data.glob("snapshot-*"))

        snapshot = after_next_snapshot("second")
        snapshot.chmod(0)
        for name in ("third", "fourth", "fifth"):
            after_next_snapshot(name)
        self.assertTrue(snapshot.exists())


if __name__ == "__main__":
    musterd.main()
