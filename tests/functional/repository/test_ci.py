#!/usr/bin/env python3
"""Goal: CI drops no check, gives every commit the same steps and seeds, and resumes only with the same files.
Method: `.ci/run` in a small repository, where the test makes the commits and a script stands in for the steps."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = Path(__file__).resolve().parents[3]
RECORD = "tests/linters/last_full_check.txt"
# It notes its call, and then runs the commands in $STEP.
STAND_IN = '#!/bin/sh\necho "${SEED:-}${MUSTER_SIM_SEED:-}:$*" >>build/calls\neval "${STEP:-}"\n'


def output_of(*command, folder=ROOT, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "CI_"))}
    return subprocess.run(command, cwd=folder, env={**environment, **variables}, text=True, timeout=60, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


class Coverage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.steps = [line.split() for line in output_of(".ci/run", "--plan", "all").stdout.splitlines()[1:]]
        cls.paths = tuple(output_of("bash", "-c", "group() { echo $2; }; source .ci/groups.sh").stdout.split())

    def test_every_set_but_the_benchmarks_runs(self):
        sets = set(re.findall(r"(?m)^tests/run ([a-z0-9]+)", output_of("tests/run", "help").stdout))
        self.assertEqual(sets - {step[1] for step in self.steps}, {"bench", "help"})

    def test_every_part_of_interop_runs(self):
        parts = set(re.findall(r"(?m)^  ([a-z-]+) ", output_of("tests/interop/run", "help").stdout))
        run = {part for step in self.steps if step[1] == "interop" for part in step[2:]}
        larger_parts = {"starter": "starter-all"}
        self.assertEqual({larger_parts.get(part, part) for part in parts}, run)

    def test_every_set_of_cpp_runs_with_sanitizers(self):
        self.assertEqual({step[2] for step in self.steps if step[1] == "sanitized"},
                         {"unit", "net", "sim", "functional", "prometheus", "sync"})

    def test_wrong_arguments_start_no_set(self):
        for words in ("bogus", "sanitized bogus", "sanitized demo", "all unit", "demo --help", "sanitized sync x"):
            done = output_of("tests/run", *words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertRegex(done.stdout, r"^There is no set|takes no arguments")

    def test_the_paths_of_each_group_exist(self):
        for path in self.paths:
            self.assertTrue(list(ROOT.glob(path + "*")), path)

    def test_each_test_of_interop_is_in_the_paths_of_a_group(self):
        files = {str(file.relative_to(ROOT)) + "/" * file.is_dir() for file in ROOT.glob("tests/interop/[a-z]*")}
        self.assertEqual({file for file in files if not file.startswith(self.paths)},
                         {"tests/interop/run", "tests/interop/grpc_module.py"})  # `base` runs these


class Skips(unittest.TestCase):
    def test_a_skipped_case_fails_in_ci_and_is_reported_elsewhere(self):
        suite = ("import musterd, unittest\n"
                 "class Sample(unittest.TestCase):\n"
                 "    def test(self): self.{}('why')\n"
                 "musterd.main()")
        for call, ci, code in (("skipTest", "true", 1), ("skipTest", "", musterd.SKIPPED), ("fail", "", 1),
                               ("assertTrue", "true", 0)):
            done = output_of(sys.executable, "-Bc", suite.format(call), folder=ROOT / "tests/functional", CI=ci)
            self.assertEqual(done.returncode, code, done.stdout)

    def test_every_functional_suite_uses_the_shared_main(self):
        self.assertEqual([file.name for file in ROOT.glob("tests/functional/*/test_*.py")
                          if re.search(r"unittest\.main\(", file.read_text())], [])


class Runs(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        self.write("deploy/packages.sh", "install_packages() { :; }\ninstall_linter_packages() { :; }\n")
        self.write("deploy/quickstart", STAND_IN)
        self.write("tests/run", STAND_IN)
        self.write(".gitignore", "/build/\n")
        self.write(RECORD, "first")
        self.git("init", "--quiet")
        self.commit()

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        (self.root / path).chmod(0o755)

    def git(self, *words):
        done = output_of("git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words, folder=self.root,
                         GIT_CONFIG_GLOBAL=os.devnull)
        self.assertEqual(done.returncode, 0, done.stdout)

    def commit(self, message="change"):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", message)

    def ci(self, *words, **variables):
        return output_of("bash", ".ci/run", *words, folder=self.root, **variables)

    def groups(self, *words):
        return self.ci("--plan", *words).stdout.splitlines()[0].split(".ci/run ")[1].split()

    def calls(self, *words, **variables):
        """Returns SEED:ARGUMENTS for each step that runs."""
        self.write("build/calls", "")
        self.ci(*words, **variables)
        return sorted((self.root / "build/calls").read_text().splitlines())

    def test_every_commit_gets_the_same_steps_and_seeds(self):
        first = self.calls()
        self.assertIn(":all", first)
        self.assertEqual(self.calls(SEED="7", MUSTER_SIM_SEED="7"), first)
        for path in ("deploy/helm/values.yaml", "server/core/a.cpp"):
            self.write(path, "")
            self.commit(path)
            self.assertEqual(self.calls(), first)

    def test_only_a_given_seed_brings_new_inputs(self):
        self.assertEqual(self.calls("fuzz"), [":build fuzz", ":fuzz 0"])
        self.assertEqual(self.calls("fuzz", "--seed", "7"), ["7:build fuzz", "7:fuzz 15"])
        self.assertEqual(self.groups("fuzz", "--seed", "7"), ["fuzz", "--seed", "7"])

    def test_since_adds_every_group_whose_files_have_changed(self):
        usual = self.groups()
        self.write("tests/portable/run", "moved")
        self.write("tests/demo/a.py", "")
        self.commit()
        self.git("tag", "before")
        self.assertEqual(self.groups("--since", "before"), usual)
        self.git("mv", "tests/portable/run", "elsewhere")
        self.commit()
        self.write("tests/demo/a.py", "not committed")
        self.write("deploy/helm/untracked.yaml", "")
        self.assertEqual(self.groups("--since", "before"), [*usual, "browser", "helm", "portable"])

    def test_a_long_run_resumes_with_the_steps_that_have_not_passed(self):
        self.ci("all", STEP='[ "$1" != all ] || kill $PPID')
        rest = self.calls("all", STEP='[ "$1" != arm64 ]')
        self.assertEqual([step in rest for step in (":--check", ":all", ":tidy")], [False, True, True])
        self.commit("the same files")
        self.assertEqual(self.calls("all"), [":arm64"])
        done = self.ci("all")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout, r"ok +\d+ s  tests/run helm \(in an earlier run\)")

    def test_a_failure_ends_the_mark_of_an_earlier_pass(self):
        self.ci()
        self.ci(STEP='[ "$1" != all ]')
        self.assertEqual(self.calls("--since", "HEAD"), [":all"])

    def test_a_mark_counts_only_for_the_same_files_and_seed(self):
        count = len(self.calls())
        self.assertEqual(len(self.calls("--since", "HEAD", "--seed", "2")), count)
        for text in ("untracked", "changed"):
            for change in (partial(self.write, "a", text), partial(self.write, "a", text * 2), self.commit):
                change()
                self.assertEqual(len(self.calls("--since", "HEAD")), count)
        self.assertEqual(self.calls("--since", "HEAD"), [])

    def test_a_step_leaves_no_mark_if_a_file_changes_meanwhile(self):
        self.ci("helm", STEP="touch a")
        (self.root / "a").unlink()
        self.assertEqual(self.calls("helm", "--since", "HEAD"), [":helm"])

    def test_the_record_of_the_linters_is_no_change(self):
        self.assertEqual(self.ci(STEP=f"echo second >{RECORD}").returncode, 0)
        self.assertEqual(self.calls("--since", "HEAD"), [])
        self.commit()
        self.assertEqual(self.calls("--since", "HEAD~"), [])

    def test_each_run_keeps_its_reports(self):
        for code in (1, 0):
            self.ci("helm", STEP=f'touch "$CI_REPORTS/set.xml"; exit {code}')
        tables = [file.with_name("steps.txt").read_text() for file in self.root.glob("build/ci/reports/*/set.xml")]
        self.assertCountEqual([table.splitlines()[1].split()[0] for table in tables], ["FAIL", "ok"])

    def test_a_failed_step_fails_the_run_and_does_not_stop_the_others(self):
        for failing in ("all", "linters", "instructions"):  # before, in and beside the background
            done = self.ci("base", "tsan", STEP=f'[ "$1" != {failing} ]')
            self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "6 passed, 1 failed"), done.stdout)
        self.assertEqual(self.ci("tsan").returncode, 0)

    def test_a_wrong_argument_is_named(self):
        for words, message in (("base tsna", "no group 'tsna'"), ("--since mian", "no commit 'mian'"),
                               ("--since", "needs a commit"), ("all --seed x", "needs a number"),
                               ("--sead 1", "Unknown option --sead")):
            done = self.ci(*words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(message, done.stdout)


if __name__ == "__main__":
    musterd.main()
