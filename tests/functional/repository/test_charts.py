#!/usr/bin/env python3
"""Goal: the charts of the manual show the measured figures, and the benchmark of all routes leaves none out.
Method: the test draws each chart again, and compares it with the file. It looks for routes in the daemon's source."""
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = Path(__file__).resolve().parents[3]
AP_OR_CP = ROOT / "tests/bench/ap_or_cp"
PUBLISHED = AP_OR_CP / "published.json.gz"


def load(module):
    with mock.patch.multiple(sys, path=[str(AP_OR_CP), *sys.path], dont_write_bytecode=True):
        return runpy.run_path(str(AP_OR_CP / module))


class Charts(unittest.TestCase):
    def assert_current(self, chart, script, page):
        figures = (ROOT / page).read_text(encoding="utf-8")
        drawn = runpy.run_path(str(ROOT / script))["draw"](figures)
        self.assertEqual((ROOT / chart).read_text(encoding="utf-8"), drawn, f"run {script}")

    def test_the_chart_of_throughput_shows_the_measured_figures(self):
        self.assert_current("docs/reference/benchmarks.svg", "tests/bench/chart.py", "docs/reference/benchmarks.md")

    def test_the_chart_of_overload_shows_the_measured_figures(self):
        self.assert_current("tests/bench/overload/served.svg", "tests/bench/overload/served_chart.py",
                            "tests/bench/RESULTS.md")

    def test_the_chart_of_policies_shows_the_measured_figures(self):
        self.assert_current("tests/balancing/policies.svg", "tests/balancing/chart.py", "tests/balancing/README.md")


class Growth(unittest.TestCase):
    def test_the_benchmark_requests_every_route(self):
        routes = runpy.run_path(str(ROOT / "tests/bench/growth/routes.py"))
        self.assertEqual(list(routes["missing_routes"]()), [])


class ApOrCp(unittest.TestCase):
    def test_the_page_shows_the_published_run(self):
        command = [sys.executable, "-B", AP_OR_CP / "compare.py", "--redraw", PUBLISHED]
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([*command, "--out", folder], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual((ROOT / "docs/explanations/ap-or-cp.svg").read_bytes(),
                             Path(folder, "ap-or-cp.svg").read_bytes())
        page = (ROOT / "docs/explanations/ap-or-cp.md").read_text(encoding="utf-8")
        tables = page.partition("<!-- measured -->")[2].partition("<!-- end -->")[0]
        self.assertIn("| muster: cache |", tables)
        self.assertIn(f"{tables}The picture is", done.stdout)

    def test_a_run_that_lost_its_pace_gets_no_picture(self):
        compare = load("compare.py")
        for change in (lambda run: run["samples"].pop(), lambda run: run["samples"][0].update(began=1.5),
                       lambda run: run["events"][0].update(done=run["events"][0]["second"] + 1),
                       lambda run: run["overload"].update(offered=5 * run["overload"]["capacity"])):
            runs, picture = compare["read"](PUBLISHED), mock.Mock()
            change(runs[0])
            with self.assertRaisesRegex(compare["Failed"], "less busy"):
                compare["show"](runs, picture)
            picture.write_text.assert_not_called()

    def test_results_of_different_stories_are_not_compared(self):
        compare = load("compare.py")
        runs = compare["read"](PUBLISHED)
        runs[0]["events"].pop()
        with self.assertRaisesRegex(compare["Failed"], "same faults"):
            compare["show"](runs, mock.Mock())

    def test_new_runs_replace_the_stored_ones_of_their_system(self):
        stored = [{"title": title, "age": "old"} for title in ("muster", "etcd", "etcd", "ZooKeeper")]
        new = {"title": "etcd", "age": "new"}
        self.assertEqual(load("compare.py")["merged"]([new], stored), [stored[0], new, stored[3]])

    def test_the_ratios_compare_medians_with_the_better_system_of_each_column(self):
        def run(title, missing_s, dead_s):
            """Both sides miss an instance that never registers, and list a dead one, for so many seconds."""
            samples = [{"second": second, "began": second + 0.5, "took_ms": 0, "side": side, "question": question,
                        "ids": ["new"] * (second >= missing_s) + ["dead"] * (second < dead_s)}
                       for second in range(10) for side in ("majority", "minority") for question in ("cache", "eureka")]
            return {"title": title, "events": [], "samples": samples,
                    "instances": {"new": {"side": "majority", "started": 0, "registered": None, "killed": None},
                                  "dead": {"side": "majority", "started": -1, "registered": -1, "killed": 0}}}

        runs = [run("muster", 1, 9), run("muster", 9, 3), run("muster", 2, 1), run("etcd", 8, 9),
                run("ZooKeeper", 10, 6)]
        self.assertIn("| muster: cache | 4 s of 16 s: **0.25** | 6 s of 12 s: **0.50** |",
                      load("tables.py")["ratios"](runs))

    def test_lists_are_compared_with_what_ran(self):
        score = runpy.run_path(str(AP_OR_CP / "score.py"))
        lives = {"here": ("majority", -1, -1, None), "there": ("minority", -1, -1, None),
                 "dead": ("majority", -1, -1, 1), "dying": ("majority", -1, -1, 6),
                 "starting": ("majority", 6, 6, None), "refused": ("majority", 4, None, None)}
        run = {"events": [{"second": 5, "event": "cut"}],
               "instances": {name: dict(zip(("side", "started", "registered", "killed"), life))
                             for name, life in lives.items()}}

        def counts(second, ids):
            found = score["cell"](run, {"second": second, "began": second + 0.5, "took_ms": 1000, "side": "majority",
                                        "question": "read", "ids": ids})
            return found.failed, found.missing, found.since_start, found.beyond, found.dead

        self.assertEqual(counts(2, ["here", "there", "dying"]), (False, 0, 0, 0, 0))
        self.assertEqual(counts(2, ["dead"]), (False, 3, 3, 0, 1))
        self.assertEqual(counts(5, []), (False, 1, 2, 1, 0))
        self.assertEqual(counts(7, ["dead", "dying", "here", "there"]), (False, 1, 2, 0, 2))
        self.assertEqual(counts(7, None), (True, 0, 0, 0, 0))


if __name__ == "__main__":
    musterd.main()
