#!/usr/bin/env python3
"""Goal: the quickstart proposes to kill a node. A user who does that loses no instance, and can start the node again.
Method: deploy/quickstart runs with the daemon under test. The test executes the commands that it prints."""
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
LAST_LINE = "Ctrl-C stops all nodes"


def instance(port, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/services/demo/instances/{name}", timeout=10) as response:
        return json.load(response)


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="muster-test-")
        self.addCleanup(self.folder.cleanup)
        self.script = subprocess.Popen([os.path.join(ROOT, "deploy/quickstart")], stdout=subprocess.PIPE, text=True,
                                       env={**os.environ, "MUSTERD": musterd.binary(), "TMPDIR": self.folder.name})
        self.addCleanup(self.stop)
        self.text = ""
        for line in iter(self.script.stdout.readline, ""):
            self.text += line
            if line.startswith(LAST_LINE):
                return
        self.fail(f"quickstart ended early:\n{self.text}")

    def stop(self):
        if self.script.stdout.closed:
            return
        self.script.send_signal(signal.SIGINT)
        with self.script.stdout as rest:
            rest.read()
        self.assertEqual(self.script.wait(musterd.STOP_SECONDS), 0)
        self.assertEqual(os.listdir(self.folder.name), [])

    def check_the_command(self):
        lines = iter(self.script.stdout.readline, "")
        export = next(line for line in lines if line.startswith("  export "))
        listing = next(line for line in lines if line.startswith("  muster instances"))
        self.assertIn("demo-3", subprocess.check_output(["bash", "-ec", export + listing], text=True))

    def test_a_killed_node_loses_no_instance_and_starts_again(self):
        ports = re.findall(r"^Node \d listens on 127.0.0.1:(\d+)", self.text, re.MULTILINE)
        self.assertEqual(len(ports), 3)
        self.assertRegex(self.text, rf"console +http://127.0.0.1:{ports[0]}/ui/")
        self.check_the_command()
        before = instance(ports[0], "demo-3")
        os.kill(int(re.search(r"kill -9 (\d+)", self.text).group(1)), signal.SIGKILL)

        def renewed_elsewhere():
            now = instance(ports[0], "demo-3")
            self.assertGreater(now["lease"]["renewed_at"], before["lease"]["expires_at"])
            self.assertEqual(now["registered_at"], before["registered_at"])
        musterd.eventually(60, renewed_elsewhere, "a renewal at another node")

        command = shlex.split(re.search(r"^ +(\S+ --listen .*)$", self.text, re.MULTILINE).group(1))
        again = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        musterd.eventually(musterd.START_SECONDS, lambda: instance(ports[2], "demo-1"), "the node that was started again")
        self.stop()  # stops this node, too
        self.assertEqual(again.wait(musterd.STOP_SECONDS), 0)


if __name__ == "__main__":
    unittest.main()
