#!/usr/bin/env python3
"""Goal: the commands of the tutorial print what it shows.
Method: types them into one bash, with free ports. The comparison ignores times, the widths of columns and which node
is named, and takes `…` for any text. A command that only looks is repeated until it matches, as a reader would do."""
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import muster_command
import musterd

ROOT = Path(__file__).resolve().parents[3]
NODE_PORTS, INSTANCE_PORTS = ("8761", "8762", "8763"), ("9001", "9002", "9003")
PORTS = {port: str(cluster.free_port()) for port in NODE_PORTS + INSTANCE_PORTS}
LOOKS = re.compile(r"muster (nodes|instances|why|status|diff)\b|curl |python3 call")
END = "the command has ended"


def steps(page: str) -> list[tuple[str, str]]:
    """Each command, with the output below it."""
    blocks = "".join(re.findall(r"^```console\n(.*?)^```$", page, re.MULTILINE | re.DOTALL))
    return re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", blocks, re.MULTILINE)


def comparable(output: str) -> list[str]:
    timeless = re.sub(r"\d{4}-[\d-]+T[\d:.]+Z|\b\d+s ago", "TIME", output)
    anonymous = re.sub("|".join(PORTS[port] for port in NODE_PORTS), "NODE", timeless)
    of_any_version = re.sub(r"( ready +)\d+\.\d+\.\d+", r"\1VERSION", anonymous)
    return [" ".join(line.split()) for line in of_any_version.strip().splitlines()]


def matches(shown: str, printed: str) -> bool:
    pattern = "".join(r"(.*\n)*" if line == "…" else re.escape(line).replace("…", ".*") + "\n"
                      for line in comparable(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in comparable(printed))) is not None


class Tutorial(unittest.TestCase):
    def start_shell(self, folder: str) -> None:
        environment = {"PATH": f"{Path(muster_command.binary()).parent}:{os.environ['PATH']}",
                       "PYTHONPATH": str(ROOT / "client" / "python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.shell = self.enterContext(subprocess.Popen(["bash"], cwd=folder, env=environment, stdin=subprocess.PIPE,
                                                        stdout=subprocess.PIPE, text=True, start_new_session=True))
        self.addCleanup(self.kill_shell)

    def kill_shell(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)

    def type(self, command: str) -> str:
        print(f"{command}\nprintf '\\n{END}\\n'", file=self.shell.stdin, flush=True)
        printed = ""
        for line in self.shell.stdout:
            if line == END + "\n":
                return printed
            printed += line
        raise RuntimeError(f"the shell has ended at {command}")

    def check(self, command: str, shown: str) -> None:
        printed = self.type(command)
        self.assertTrue(matches(shown, printed), f"$ {command}\n{printed}\nThe tutorial shows:\n{shown}")

    def check_probed(self) -> None:
        """A crash is noticed only after the nodes have probed the instance once. No reader is quicker than that."""
        metrics = self.type("for node in ${MUSTER_NODES//,/ }; do curl -s $node/metrics; done")
        probes = re.findall(r"^muster_probes_total (\d+)", metrics, re.MULTILINE)
        self.assertGreaterEqual(min(map(int, probes)), len(INSTANCE_PORTS))

    def test_each_command_prints_what_the_page_shows(self) -> None:
        page = re.sub("|".join(PORTS), lambda port: PORTS[port[0]], (ROOT / "docs/tutorial.md").read_text("utf-8"))
        folder = self.enterContext(tempfile.TemporaryDirectory())
        caller, = re.findall(r"^```python\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
        Path(folder, "call.py").write_text(caller, encoding="utf-8")
        self.start_shell(folder)
        for command, shown in steps(page):
            if command == "kill -9 $o3":
                musterd.eventually(cluster.LINKED_SECONDS, self.check_probed, "the first probes")
            patience = cluster.LINKED_SECONDS if LOOKS.match(command) else 0
            musterd.eventually(patience, lambda step=(command, shown): self.check(*step), "the output")
        self.assertIn("Nothing needs attention.", steps(page)[-1][1])

    def test_other_output_does_not_match(self) -> None:
        self.assertTrue(matches("o1  UP 1s ago …\n…\n", "o1 UP 20s ago here\nmore\n"))
        for printed in ("o1 DOWN\n", "o1 UP\no2 UP\n", "an alert\no1 UP\n", ""):
            self.assertFalse(matches("o1 UP\n", printed), printed)


if __name__ == "__main__":
    musterd.main()
