#!/usr/bin/env python3
"""Goal: deploy/packages.sh installs what the system offers, and prints apt's output only if apt fails. Each client has
the licence. Method: small scripts stand in for dpkg-query, apt-cache, apt-get and sudo."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = Path(__file__).resolve().parents[3]
TOOLS = {
    "dpkg-query": 'case " $INSTALLED " in *" $3 "*) echo installed ;; esac',
    # Like the real one, it knows no package before the first update.
    "apt-cache": 'case " $(cat lists) " in *" $2 "*) echo "  Candidate: 1" ;; *) echo "  Candidate: (none)" ;; esac',
    "apt-get": 'echo chatter; case "$*" in *update) echo $OFFERED >lists ;; *) echo "$*" >asked; exit "$CODE" ;; esac',
    "sudo": '"$@"',
}


class Install(unittest.TestCase):
    def install(self, *packages, installed="", offered="", code=0):
        """Returns the exit code, the output, and the packages that apt-get was asked for."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in TOOLS.items():
            (folder / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
            (folder / name).chmod(0o755)
        (folder / "asked").touch()
        variables = {"PATH": f"{folder}:{os.defpath}", "INSTALLED": installed, "OFFERED": offered, "CODE": str(code)}
        script = f'. "{ROOT}/deploy/packages.sh"; install_packages "$@"'
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", script, "test", *packages], cwd=folder, env=variables,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        asked = (folder / "asked").read_text(encoding="utf-8").partition("--no-install-recommends")[2].split()
        return done.returncode, done.stdout, asked

    def test_it_installs_the_first_choice_that_is_offered(self):
        code, output, asked = self.install("plain", "old|new|newer", offered="new newer")
        self.assertEqual((code, asked), (0, ["plain", "new"]))
        self.assertNotIn("chatter", output)

    def test_it_does_nothing_if_any_choice_is_installed(self):
        self.assertEqual(self.install("plain", "old|new", installed="plain new"), (0, "", []))

    def test_a_failure_shows_what_apt_printed(self):
        code, output, asked = self.install("old|new", code=100)
        self.assertEqual((code, asked), (1, ["old"]))
        self.assertIn("chatter", output)


class License(unittest.TestCase):
    def test_each_client_has_the_whole_text(self):
        text = (ROOT / "LICENSE").read_text(encoding="utf-8")
        self.assertIn("END OF TERMS AND CONDITIONS", text)
        for client in ("python", "go", "node"):
            self.assertEqual((ROOT / "client" / client / "LICENSE").read_text(encoding="utf-8"), text, client)


if __name__ == "__main__":
    musterd.main()
