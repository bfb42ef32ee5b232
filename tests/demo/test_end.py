#!/usr/bin/env python3
"""Goal: the demo starts in any environment. It can be stopped at any time, and leaves no process and no file.
Method: each test starts the demo with --stay in its own temporary directory, sends a signal, and looks for processes
and files that remain."""
import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DEMO = ROOT / "deploy/compose/demo"
END_SECONDS = 60
MUSTERD = os.environ.get("MUSTERD") or ROOT / "build/release/bin/musterd"


def left(folder):
    """The other processes that have this folder in their command or environment."""
    found = []
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit() or int(entry.name) == os.getpid():
            continue
        try:
            text = (entry / "cmdline").read_bytes() + (entry / "environ").read_bytes()
        except OSError:
            continue
        if folder.encode() in text:
            found.append(entry.name)
    return found


class End(unittest.TestCase):
    def ended(self, number, until, code, *options, typed="", meanwhile=lambda pids: None, **environment):
        """Starts the demo, types the text, waits for a line that matches `until`, and sends the signal `number`. The
        demo must exit with `code`, and leave no process and no file."""
        with tempfile.TemporaryDirectory(prefix="muster-demo-end-") as folder:
            demo = subprocess.Popen([DEMO, "--processes", "--stay", *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                    stderr=subprocess.STDOUT, text=True, env={**os.environ, "TMPDIR": folder, **environment})
            demo.stdin.write(typed)
            demo.stdin.flush()
            output = ""
            for line in demo.stdout:
                output += line
                if re.search(until, line):
                    break
            try:
                self.assertTrue(left(folder), output)
                meanwhile(left(folder))
            finally:
                demo.send_signal(number)
                rest, _ = demo.communicate(timeout=END_SECONDS)
            self.assertEqual(demo.returncode, code, output + rest)
            self.assertEqual(left(folder), [])
            self.assertEqual(os.listdir(folder), [])
            return output

    def test_ctrl_c_while_it_runs(self):
        self.ended(signal.SIGINT, "Ctrl-C stops everything", 130)

    def test_commands_kill_and_start_services(self):
        output = self.ended(signal.SIGINT, "orders-2 is started", 130, typed="kill node2 orders nobody\nstart\n")
        found = re.findall(r"^\S+ is \w+$|^Nothing .*", output, re.MULTILINE)
        self.assertEqual(found, ["node2-1 is killed", "orders-1 is killed", "orders-2 is killed", "Nothing with the name nobody runs.",
                                 "node2-1 is started", "orders-1 is started", "orders-2 is started"])

    def test_sigterm_while_it_starts(self):
        for line in ("starting secret", "starting node1", "starting shop"):
            with self.subTest(line):
                self.ended(signal.SIGTERM, line, 143)

    def test_logs_cannot_be_written(self):
        self.ended(signal.SIGTERM, "starting node1", 143, "--logs", "/dev/null/logs")

    def test_unusual_environment(self):
        """The daemon has another name, the checkout belongs to another user, and http_proxy names a port where nothing
        listens. The health checks must not use this proxy: `prices` starts only after they have passed."""
        with tempfile.TemporaryDirectory(prefix="muster-demo-daemon-") as folder:
            os.mkdir(f"{folder}/bin")
            os.symlink(os.path.abspath(f"{MUSTERD}/../../lib"), f"{folder}/lib")  # for its libstdc++
            daemon = shutil.copy(MUSTERD, f"{folder}/bin/another")

            def runs(pids):
                self.assertEqual([os.readlink(f"/proc/{pid}/exe") for pid in pids].count(daemon), 3)
            self.ended(signal.SIGTERM, "starting prices", 143, meanwhile=runs, MUSTERD=os.path.relpath(daemon),
                       http_proxy="http://127.0.0.1:9", no_proxy="localhost", GIT_TEST_ASSUME_DIFFERENT_OWNER="1")

    def test_musterd_is_not_a_program(self):
        for name in ("nothing", "/", __file__ + "/x"):
            ended = subprocess.run([DEMO, "--processes"], env={**os.environ, "MUSTERD": name}, capture_output=True, text=True, check=False)
            self.assertEqual((ended.returncode, ended.stderr), (2, f"MUSTERD is {name}, which is not a program.\n"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
