#!/usr/bin/env python3
"""Goal: the charts of the manual show the figures of docs/benchmarks.md.
Method: the test draws each chart again, and compares it with the file."""
import runpy
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Charts(unittest.TestCase):
    def assert_current(self, chart, script):
        figures = (ROOT / "docs/benchmarks.md").read_text(encoding="utf-8")
        drawn = runpy.run_path(str(ROOT / script))["draw"](figures)
        self.assertEqual((ROOT / chart).read_text(encoding="utf-8"), drawn, f"run {script}")

    def test_the_chart_of_throughput_shows_the_measured_figures(self):
        self.assert_current("docs/benchmarks.svg", "tests/bench/chart.py")

    def test_the_chart_of_policies_shows_the_measured_figures(self):
        self.assert_current("docs/benchmarks-balancing.svg", "tests/balancing/chart.py")


if __name__ == "__main__":
    unittest.main()
