#!/usr/bin/env python3
"""Goal: the examples of what a caller gets, in the manual and in recipes.md, print what they show.
Method: one node gets the instances that the prose describes, and the examples run with its ports. The copy from another
region is registered with the metadata of a stale one. tests/interop/sync tests that muster-sync marks it so."""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from muster_command import SECONDS, register, url
from repository.test_tutorial import ROOT, matches, steps

# isort: split
from dig import dns_port

RECIPES = "tests/functional/repository/recipes.md"


class Lookups(musterd.DaemonTest):
    config = '[dns]\nlisten = "127.0.0.1:0"\n'

    def page(self, name):
        ports = {"8761": self.daemon.port, "8600": dns_port(self.daemon)}
        return re.sub("|".join(ports), lambda port: str(ports[port[0]]), (ROOT / name).read_text("utf-8"))

    def recipe(self, heading):
        return steps(self.page(RECIPES).partition(f"\n## {heading}\n")[2].partition("\n## ")[0])

    def printed_by(self, *command):
        environment = {"PATH": f"{Path(musterd.binary()).resolve().parent}:{os.environ['PATH']}",
                       "MUSTER_NODES": url(self.daemon), "PYTHONPATH": str(ROOT / "client" / "python")}
        return subprocess.check_output(command, env=environment, text=True, timeout=SECONDS)

    def follow(self, *shown_steps):
        self.assertTrue(shown_steps)
        for command, shown in shown_steps:
            printed = self.printed_by("bash", "-ec", command)
            self.assertTrue(matches(shown, printed), f"$ {command}\n{printed}\nThe manual shows:\n{shown}")

    def test_the_native_api_lists_an_instance_that_is_down(self):
        register(self.daemon, "orders", "o1")
        register(self.daemon, "orders", "o2", status="DOWN")
        self.follow(*self.recipe("List an instance that is down"))

    def test_a_key_leads_to_one_instance(self):
        for number in (1, 2, 3):
            register(self.daemon, "carts", f"c{number}", port=9000 + number)
        (program, shown), = re.findall(r"^```python\n(.*?)^```\n\n```text\n(.*?)^```$",
                                       self.page("docs/clients/load-balancing.md"), re.MULTILINE | re.DOTALL)
        self.assertEqual(self.printed_by(sys.executable, "-B", "-c", program), shown)

    def test_a_stale_copy_gets_calls_only_when_nothing_else_is_left(self):
        *before, after = self.recipe("Look up a stale copy")
        register(self.daemon, "shared-orders", "o1", address="10.0.0.7", port=8080)
        register(self.daemon, "shared-orders", "muster-sync.west.10.1.0.7:8080", address="10.1.0.7", port=8080,
                 metadata={"muster-origin": "west", "muster-stale": "true", "muster-reserve": "last"})
        self.follow(*before)
        self.expect(self.daemon.put("/v1/services/shared-orders/instances/o1/status", {"status": "DOWN"}), 200)
        self.follow(after)


if __name__ == "__main__":
    musterd.main()
