#!/usr/bin/env python3
"""Goal: the daemon, the clients, the chart and the changelogs have the version of CMakeLists.txt.
Method: the test reads each file that must spell the version out, and asks the daemon."""
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = Path(__file__).resolve().parents[3]
# Each file, and the text before its version. Of several matches, the first counts.
COPIES = (
    ("client/cpp/include/muster/client.hpp", r'\* version = "'),
    ("client/go/doc.go", r'^const Version = "'),
    ("client/python/muster/version.py", r'^__version__ = "'),
    ("client/node/package.json", r'^  "version": "'),
    ("client/node/lib/version.js", r"^export const version = '"),
    ("package.json", r'^  "version": "'),  # for installations from git
    ("client/spring/pom.xml", r"^  <version>"),
    ("client/spring/balancer/pom.xml", r"^    <version>"),  # of its parent
    ("client/spring/starter/pom.xml", r"^    <version>"),
    ("docs/clients/spring.md", r"^  <version>"),
    ("deploy/helm/Chart.yaml", r"^version: "),
    ("deploy/helm/Chart.yaml", r"^appVersion: "),
    ("proto/v1/openapi.json", r'^  "version": "'),
    ("deploy/debian/changelog", r"\Amusterd \("),
    ("CHANGELOG.md", r"^## "),
)


def version_in(path, before):
    found = re.search(before + r"(\d+\.\d+\.\d+)", (ROOT / path).read_text(encoding="utf-8"), re.MULTILINE)
    return found[1] if found else "no version"


class Version(unittest.TestCase):
    maxDiff = None
    version = version_in("CMakeLists.txt", r"^project\(muster VERSION ")

    def test_each_copy_agrees(self):
        copies = [(path, version_in(path, before)) for path, before in COPIES]
        self.assertEqual([f"{path} has {found}" for path, found in copies if found != self.version], [],
                         f"CMakeLists.txt has {self.version}")

    def test_the_daemon_reports_it(self):
        printed = subprocess.check_output([musterd.binary(), "--version"], text=True)
        self.assertEqual(printed, f"musterd {self.version}\n")


if __name__ == "__main__":
    musterd.main()
