#!/usr/bin/env python3
"""Goal: run.py fails for each difference that its list does not allow, and for each entry that no longer applies.
Method: a small repository with two releases, whose suites and library are stand-ins."""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
DECLARATIONS = """
function(suite name)
  add_test(NAME functional.${name} COMMAND %s ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(functional.${name} PROPERTIES LABELS functional TIMEOUT 60
    ENVIRONMENT "MUSTERD=${CMAKE_BINARY_DIR}/bin/musterd;PYTHONDONTWRITEBYTECODE=1" ${ARGN})
endfunction()
suite(mixed)
suite(today)
suite(skips)
suite(crashes)
suite(fixture)
suite(script)
suite(hangs TIMEOUT 0.1)
suite(alone RUN_SERIAL TRUE)
"""
CASES = """import os, pathlib, subprocess, sys, unittest
ROOT = pathlib.Path(__file__).parents[2]
class Cases(unittest.TestCase):
%s
"""
SUITES = {
    "mixed": CASES % """
    def test_same(self): pass
    def test_changed(self):
        for number in (1, 2):
            with self.subTest(number): self.fail(f"change {number}")
unittest.main()""",
    "today": CASES % """
    def test_the_old_example_uses_the_new_library(self):
        self.assertEqual(subprocess.check_output([sys.executable, "-m", "examples.agent"], cwd=ROOT / "client/python"),
                         b"old example, new library\\n")
    def test_a_removed_file_is_gone(self): self.assertFalse((ROOT / "client/python/removed.py").exists())
    def test_the_daemon(self): self.assertEqual(pathlib.Path(os.environ["MUSTERD"]).read_text(), "new daemon")
    def test_only_the_version_of_nodes_changes(self):
        self.assertEqual((ROOT / "docs/page.md").read_text(), "Since 0.1.0\\n10.0.0.1:8761  ready  0.2.0  equal\\n")
unittest.main()""",
    "skips": CASES % "    def test_it(self): self.skipTest('no tool')\nunittest.main()",
    "crashes": CASES % "    def test_it(self): self.fail('change')\nunittest.main(exit=False)\nraise OSError('later')",
    "fixture": CASES % "    def setUpClass(): raise OSError('no node')\n    def test_it(self): pass\nunittest.main()",
    "script": "raise SystemExit('one request differs')",
    "hangs": "import signal\nsignal.pause()",
    "alone": "",
}


def entry(kind, suite, *cases, **more):
    fields = {"suites": [suite], "reason": "Because.", **({"cases": cases} if cases else {}), **more}
    return f"[[{kind}]]\n" + "".join(f"{name} = {json.dumps(value)}\n" for name, value in fields.items())


CHANGED = entry("differs", "mixed", "Cases.test_changed", fails_with="change [12]")


class Runs(unittest.TestCase):
    @classmethod
    def write(cls, files):
        for name, text in files.items():
            (cls.root / name).parent.mkdir(parents=True, exist_ok=True)
            (cls.root / name).write_text(text, encoding="utf-8")

    @classmethod
    def release(cls, files):
        cls.write(files)
        git = ["git", "-C", cls.root, "-c", "user.name=test", "-c", "user.email=test@example.org"]
        for words in (["init"], ["add", "."], ["commit", "-m", "release"], ["rev-parse", "HEAD"]):
            commit = subprocess.run([*git, *words], capture_output=True, text=True, check=True).stdout[:8]
        (cls.root / "tests/compatibility/stored/releases" / commit).mkdir(parents=True)
        return commit

    @classmethod
    def setUpClass(cls):
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.older = cls.release({
            "CMakeLists.txt": "project(muster VERSION 0.1.0 LANGUAGES CXX)",
            "docs/page.md": "Since 0.1.0\n10.0.0.1:8761  ready  0.1.0  equal\n",
            "client/python/library.py": "AGE = 'old'", "client/python/removed.py": "",
            "client/python/examples/agent.py": "import library\nprint(f'old example, {library.AGE} library')",
            "tests/functional/CMakeLists.txt": DECLARATIONS % sys.executable,
            **{f"tests/functional/{name}.py": "" for name in SUITES}})
        cls.latest = cls.release({f"tests/functional/{name}.py": text for name, text in SUITES.items()})
        (cls.root / "client/python/removed.py").unlink()
        cls.write({"client/python/library.py": "AGE = 'new'", "client/python/examples/agent.py": "",
                   "tests/functional/mixed.py": "", "build/release/bin/musterd": "new daemon",
                   "build/release/CMakeCache.txt": f"CMAKE_HOME_DIRECTORY:INTERNAL={cls.root}\n"
                                                   "CMAKE_PROJECT_VERSION:STATIC=0.2.0\n"})
        shutil.copytree(HERE, cls.root / "tests/compatibility/previous")
        shutil.copy(HERE.parent / "breaks.py", cls.root / "tests/compatibility")
        cls.write({"tests/support/isolated": '#!/bin/sh\nexec "$@"\n'})  # these suites use no network
        (cls.root / "tests/support/isolated").chmod(0o755)

    def expect(self, words, listed, passed, failed, *texts, breaks=""):
        self.write({f"tests/compatibility/previous/differences/{self.latest}.toml": listed,
                    "tests/compatibility/breaks.toml": breaks})
        done = subprocess.run([sys.executable, "-B", "tests/compatibility/previous/run.py", "build/release",
                               *words.split()], cwd=self.root, capture_output=True, text=True, check=False)
        self.assertEqual((done.stdout.splitlines()[-1:], done.returncode),
                         ([f"{passed} passed, {failed} failed"], int(failed > 0)), done.stdout + done.stderr)
        for text in texts:
            self.assertIn(text, done.stdout)

    def test_the_tests_and_examples_are_old_and_the_rest_is_new(self):
        self.expect("today", "", 4, 0)

    def test_a_difference_fails_although_todays_test_was_adapted(self):
        self.expect("mixed", "", 1, 1, "FAIL mixed: Cases.test_changed", "change 1", "change 2")

    def test_a_listed_difference_passes(self):
        self.expect("mixed|script", CHANGED + entry("differs", "script", fails_with="one request"), 3, 0, "Because.")

    def test_an_entry_of_a_break_counts_too(self):
        self.expect("mixed", "", 2, 0, "Because.", breaks=CHANGED.replace("[[differs]]", "[[a-step.differs]]"))

    def test_a_listed_case_must_not_fail_in_another_way(self):
        self.expect("mixed", CHANGED.replace("[12]", "1"), 1, 1, "change 2", "allows only")

    def test_an_entry_whose_case_passes_is_an_error(self):
        self.expect("mixed", CHANGED + CHANGED.replace("changed", "same"), 1, 1, "remove its entry")

    def test_an_entry_that_matches_nothing_is_an_error(self):
        unknown = CHANGED.replace("changed", "a") + entry("left_out", "mixed", "Cases.test_b") + entry("left_out", "c")
        self.expect("mixed", CHANGED + unknown, 2, 3, "FAIL mixed: Cases.test_a", "FAIL mixed: Cases.test_b", "FAIL c")

    def test_an_entry_needs_a_reason(self):
        self.expect("mixed", CHANGED.replace("Because.", ""), 0, 1, "an entry of differs needs")

    def test_what_is_left_out_does_not_run(self):
        listed = entry("left_out", "mixed", "Cases.test_changed") + entry("left_out", "script")
        self.expect("mixed|script", listed, 1, 0)

    def test_no_entry_excuses_a_skip_a_crash_or_a_hang(self):
        listed = [entry("differs", suite, "Cases.test_it", fails_with=".") for suite in ("skips", "crashes")]
        self.expect("skips|crashes|hangs", "".join(listed) + entry("differs", "hangs", fails_with="."), 1, 3,
                    "skipped: no tool", "OSError: later", "reached its limit")

    def test_a_failure_outside_any_case_counts(self):
        self.expect("fixture|script", "", 0, 2, "OSError: no node", "one request differs")

    def test_some_suites_need_all(self):
        self.expect("alone|today", entry("only_with_all", "today"), 0, 1, "No suite matches")
        self.expect("alone|today --all", entry("only_with_all", "today"), 5, 0)
        self.expect("alone|today --rest", entry("only_with_all", "today"), 5, 0)
        self.expect("today --rest", "", 0, 1, "No suite matches")

    def test_another_release_has_its_own_tests_and_list(self):
        self.expect(f"mixed --release {self.older}", "", 0, 1, "There is no list")
        self.expect(f"mixed --release {self.older} --differences /dev/null", CHANGED, 1, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
