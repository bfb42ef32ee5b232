#!/usr/bin/env python3
"""Goal: the workflows for GitHub only call our scripts, and these publish under the repository's own name. The
linters have so little left to read that CI ends in time.
Method: the scripts run in a copy, with stand-ins for docker, gh, git and the scripts of deploy that note their
arguments."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = Path(__file__).resolve().parents[3]
NOTE = '#!/bin/sh\necho "${0##*/} $*" >>"$CALLS"\n'
STAND_INS = {
    "tools/docker": 'case $1 in login) cat >input;; run) while [ $# != 0 ]; do shift; [ "${1:-}" != debian:12 ] '
                    '|| { shift; exec "$@"; }; done;; esac',
    "tools/gh": "cat >input",
    "tools/git": "",
    "tools/micromamba": "",
    "deploy/toolchain": "",
    "deploy/package": 'mkdir -p build/package; cd build/package; touch a.deb a.tar.gz a.tar.gz.sha256 cpack.log; '
                      '[ "$*" != "${FAILING:-none}" ]',
}
FILES = {"CMakeLists.txt": "project(muster VERSION 1.2.3 LANGUAGES CXX)\n",
         "CHANGELOG.md": "# Changelog\n## 1.2.3\nnew\n### Fixed\nfault\n## 1.2.2\nold\n",
         "deploy/packages.sh": "install_packages() { :; }\n"}


class Workflows(unittest.TestCase):
    def test_each_step_is_one_call_of_a_script(self):
        text = "".join(file.read_text(encoding="utf-8") for file in (ROOT / ".github/workflows").iterdir())
        commands = re.findall(r"\brun: (.*)", text)
        self.assertEqual(len(commands), 4)
        for command in commands:
            self.assertRegex(command, r"^\.ci/[\w ./-]+$")
            self.assertTrue(os.access(ROOT / command.split()[0], os.X_OK), command)


class Release(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        for name, text in {**FILES, **{name: f"{NOTE}{body}\n" for name, body in STAND_INS.items()}}.items():
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).write_text(text, encoding="utf-8")
            (self.root / name).chmod(0o755)

    def release(self, step, code=0, **variables):
        """Returns the calls of the stand-ins, and the errors."""
        calls = self.root / "calls"
        calls.write_text("", encoding="utf-8")
        environment = {"PATH": f"{self.root}/tools:/usr/bin:/bin", "CALLS": str(calls), "TAG": "v1.2.3",
                       "REPOSITORY": "Some-One/Muster", "GH_TOKEN": "the-token", **variables}
        done = subprocess.run([self.root / ".ci/release", step], env=environment, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return calls.read_text(encoding="utf-8").splitlines(), done.stderr

    def test_the_draft_gets_all_packages_and_archives_and_the_newest_changes(self):
        calls, _ = self.release("files")
        self.assertNotIn("--privileged", calls[0])
        self.assertIn("toolchain /opt/toolchain c++", calls)
        self.assertEqual([call.removeprefix("package ") for call in calls if call.startswith("package")],
                         ["", "--client", "--sync", "--archive", "--archive --arch arm64"])
        (call,), _ = self.release("draft")
        self.assertIn("release create v1.2.3 --repo Some-One/Muster --draft", call)
        self.assertCountEqual(re.findall(r"build/published/(\S+)", call),
                              ["SHA256SUMS", "a.deb", "a.tar.gz", "a.tar.gz.sha256"])
        self.assertEqual((self.root / "input").read_text(encoding="utf-8"), "new\n### Fixed\nfault\n")

    def test_a_failed_package_fails_the_step(self):
        self.release("files", code=1, FAILING="--client")
        self.assertFalse((self.root / "build/published").exists())

    def test_the_image_has_the_name_of_the_repository_in_lower_case_and_no_argument_has_the_token(self):
        calls, _ = self.release("image")
        self.assertIn("--tag ghcr.io/some-one/muster:1.2.3 ", calls[0])
        self.assertEqual(calls[-1], "docker push ghcr.io/some-one/muster:1.2.3")
        self.assertNotIn("the-token", "".join(calls))
        self.assertEqual((self.root / "input").read_text(encoding="utf-8"), "the-token\n")

    def test_wrong_input_is_refused_before_anything_is_built(self):
        for step, variables, reason in (("files", {"TAG": "v1.2.4"}, "must be v1.2.3"), ("all", {}, "release files"),
                                        ("image", {"REPOSITORY": ""}, "OWNER/NAME"),
                                        ("image", {"GH_TOKEN": ""}, "GH_TOKEN")):
            calls, errors = self.release(step, code=2, **variables)
            self.assertEqual(calls, [])
            self.assertIn(reason, errors)


class Linters(unittest.TestCase):
    def test_at_most_100_committed_files_await_clang_tidy(self):
        record = "tests/linters/last_full_check.txt"
        commit = (ROOT / record).read_text("ascii").split()[0]
        # Git lists nothing if a shallow clone lacks that commit. CI has the whole history.
        log = subprocess.run(["git", "log", "--format=", "--name-only", f"{commit}..HEAD", "--", "*.cpp", "*.hpp"],
                             cwd=ROOT, capture_output=True, text=True, check=False)
        self.assertLessEqual(len(set(log.stdout.split())), 100, f"Run `tests/run linters`, and commit {record}.")


if __name__ == "__main__":
    musterd.main()
