#!/usr/bin/env python3
"""Goal: the guides' canary, rollback, blue-green switch and restore print what they show, and the pipeline works.
Method: takes the commands from the pages and from recipes.md, and runs them against one node. The test does what the
prose asks for: it starts and stops versions, and sends the reports of their callers. Counts of calls are not
compared."""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from muster_command import CommandTest, binary, path, register, url
from repository.test_guides import PORTS, blocks, steps
from repository.test_tutorial import matches

CANARY = "deploying-services#Send a canary a share of the calls"
ROLLBACK, SWITCH = "recipes#Roll back", "recipes#Switch between blue and green"
SPLIT = "/v1/services/orders/split"
BAD_VERSION = "2.1"
VERDICT_SECONDS = 90


def without_counts(output: str) -> str:
    return re.sub(r"(?<![\w./])\d[\d,]*(?![\w/%]|\.\d)", "N", re.sub(r"\w+ ago", "0s ago", output))


class ReleaseGuides(CommandTest):
    def setUp(self) -> None:
        self.node = self.enterContext(musterd.Daemon())
        self.nodes = url(self.node)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.start_version("1.0", 2)

    def start_version(self, version: str, count: int = 1) -> None:
        for number in range(count):
            register(self.node, "orders", f"{version}-{number}", metadata={"version": version})

    def stop_version(self, version: str) -> None:
        for one in self.node.get(f"/v1/services/orders?meta.version={version}").json()["instances"]:
            self.node.delete(path("orders", one["id"]))

    def call(self, version: str) -> None:
        """Once the version has a share, it starts, and three callers report a round of calls."""
        if version not in [one["version"] for one in self.node.get(SPLIT).json().get("versions", [])]:
            return
        self.start_version(version)
        calls = [{"version": version, "calls": 10, "failures": 10 if version == BAD_VERSION else 0},
                 {"version": None, "calls": 190, "failures": 0}]
        for caller in "abc":
            self.node.post("/v1/reports", {"caller": caller, "services": [{"service": "orders", "calls": calls}]})

    def shell(self, lines: str, code: int, canary: str) -> str:
        """Returns both outputs, without the lines of progress, which a terminal overwrites."""
        variables = self.environment(PATH=f"{Path(binary()).parent}:{os.environ['PATH']}", VERSION=canary)
        process = self.enterContext(subprocess.Popen(["bash", "-ec", lines], cwd=self.folder, env=variables, text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)

        def has_ended() -> None:
            if canary:
                self.call(canary)
            self.assertIsNotNone(process.poll())
        musterd.eventually(VERDICT_SECONDS, has_ended, lines)
        printed = process.communicate()[0]
        self.assertEqual(process.returncode, code, f"{lines}\n{printed}")
        return re.sub(r"(?m)^muster: .* left\n", "", printed)

    def check(self, step: tuple[str, str], code: int = 0, canary: str = "") -> None:
        command, shown = step
        printed = self.shell(command, code, canary)
        pair = map(without_counts, (shown, printed)) if canary else (shown, printed)
        self.assertTrue(matches(*pair), f"$ {command}\n{printed}\nThe guide shows:\n{shown}")

    def test_a_canary_a_rollback_and_a_switch(self) -> None:
        share, wait, promote, end = steps(CANARY) + steps("recipes#Promote a canary")
        self.check(share)
        self.check(wait, canary="2.0")
        self.check(promote)
        self.stop_version("1.0")
        self.check(end)

        guarded, by_hand = steps(ROLLBACK)
        self.start_version(BAD_VERSION)
        self.check(guarded, code=1, canary=BAD_VERSION)
        self.start_version("2.2")
        self.check(by_hand)
        self.stop_version(BAD_VERSION)
        self.stop_version("2.2")
        self.muster("split", "orders", "--end")

        keep_out, switch = steps(SWITCH)
        self.check(keep_out)
        self.shell(switch[0], code=1, canary="")
        self.start_version("3.0")
        self.check(switch)

    def test_the_pipeline_promotes_a_good_version_and_keeps_a_bad_one_out(self) -> None:
        pipeline, = blocks(CANARY, "sh")
        (self.folder / "start-instances").symlink_to("/bin/true")
        for version, code, share in (BAD_VERSION, 1, 0), ("2.2", 0, 100):
            self.shell(pipeline, code, version)
            shares = {one["version"]: one["share"] for one in self.node.get(SPLIT).json()["versions"]}
            self.assertEqual((shares[version], shares[BAD_VERSION]), (share, 0))

    def test_a_deregistration_is_undone(self) -> None:
        self.node.put(path("db", "d1"), {"address": "127.10.0.5", "port": int(PORTS["5432"]),
                                         "check": {"kind": "none"}})
        register(self.node, "orders", "o1", address="127.10.0.7", port=int(PORTS["8080"]))
        for service, name in ("db", "d1"), ("orders", "o1"):
            self.muster("cancel", service, name, "--force")
        listing, restore = steps("recipes#Undo a deregistration")
        self.check(listing)
        self.check(restore)


if __name__ == "__main__":
    musterd.main()
