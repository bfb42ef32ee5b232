#!/usr/bin/env python3
"""Goal: the charts of the manual show the measured figures.
Method: the test draws each chart again, and compares it with the file."""
import gzip
import json
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
AP_OR_CP = ROOT / "tests/bench/ap_or_cp"
PUBLISHED = AP_OR_CP / "published.json.gz"


class Charts(unittest.TestCase):
    def assert_current(self, chart, script):
        figures = (ROOT / "docs/benchmarks.md").read_text(encoding="utf-8")
        drawn = runpy.run_path(str(ROOT / script))["draw"](figures)
        self.assertEqual((ROOT / chart).read_text(encoding="utf-8"), drawn, f"run {script}")

    def test_the_chart_of_throughput_shows_the_measured_figures(self):
        self.assert_current("docs/benchmarks.svg", "tests/bench/chart.py")

    def test_the_chart_of_policies_shows_the_measured_figures(self):
        self.assert_current("docs/benchmarks-balancing.svg", "tests/balancing/chart.py")


class ApOrCp(unittest.TestCase):
    def test_the_page_shows_the_published_run(self):
        command = [sys.executable, "-B", AP_OR_CP / "compare.py", "--redraw", PUBLISHED]
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([*command, "--out", folder], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual((ROOT / "docs/ap-or-cp.svg").read_bytes(), Path(folder, "ap-or-cp.svg").read_bytes())
        table = "\n".join(line for line in done.stdout.splitlines() if line.startswith("|"))
        self.assertIn(f"\n\n{table}\n\n", (ROOT / "docs/ap-or-cp.md").read_text(encoding="utf-8"))

    def test_a_run_that_lost_its_pace_gets_no_picture(self):
        with mock.patch.multiple(sys, path=[str(AP_OR_CP), *sys.path], dont_write_bytecode=True):
            compare = runpy.run_path(str(AP_OR_CP / "compare.py"))
        for change in (lambda run: run["samples"].pop(), lambda run: run["samples"][0].update(began=1.5),
                       lambda run: run["events"][0].update(done=run["events"][0]["second"] + 1)):
            document, picture = json.loads(gzip.decompress(PUBLISHED.read_bytes())), mock.Mock()
            change(document["runs"][0])
            with self.assertRaisesRegex(compare["Failed"], "less busy"):
                compare["show"](document, picture)
            picture.write_text.assert_not_called()

    def test_lists_are_compared_with_what_ran(self):
        score = runpy.run_path(str(AP_OR_CP / "score.py"))
        lives = {"here": ("majority", -1, None), "there": ("minority", -1, None), "dead": ("majority", -1, 1),
                 "dying": ("majority", -1, 6), "starting": ("majority", 6, None), "refused": ("majority", None, None)}
        run = {"events": [{"second": 5, "event": "cut"}],
               "instances": {name: dict(zip(("side", "registered", "killed"), life))
                             for name, life in lives.items()}}

        def counts(second, ids):
            found = score["cell"](run, {"second": second, "began": second + 0.5, "took_ms": 1000, "side": "majority",
                                        "question": "read", "ids": ids})
            return found.failed, found.missing, found.beyond, found.dead

        self.assertEqual(counts(2, ["here", "there", "dying"]), (False, 0, 0, 0))
        self.assertEqual(counts(2, ["dead"]), (False, 3, 0, 1))
        self.assertEqual(counts(5, []), (False, 1, 1, 0))
        self.assertEqual(counts(7, ["dead", "dying", "here", "there"]), (False, 1, 0, 2))
        self.assertEqual(counts(7, None), (True, 0, 0, 0))


if __name__ == "__main__":
    unittest.main()
