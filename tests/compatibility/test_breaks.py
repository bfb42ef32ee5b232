#!/usr/bin/env python3
"""Goal: users can read what to do about each break that the tests allow.
Method: looks for the tables of breaks.toml among the headings that the changelog has gained since the last release."""
import re
import unittest
from pathlib import Path

import breaks
import release_table

CHANGELOG = Path(__file__).resolve().parents[2] / "CHANGELOG.md"


def steps_since(version: str, changelog: str) -> set[str]:
    """The anchors of the headings that have text below them, above the section of this release."""
    newer, _ = re.split(rf"^## {re.escape(version)}$", changelog, flags=re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"^###+ (.*)\n+[^#\n]", newer, re.MULTILINE)}


class Breaks(unittest.TestCase):
    def test_each_has_its_step_in_the_changelog(self) -> None:
        steps = steps_since(release_table.VERSIONS[release_table.LATEST], CHANGELOG.read_text(encoding="utf-8"))
        self.assertEqual(breaks.BY_STEP.keys() - steps, set(), "CHANGELOG.md has no new heading with this anchor")

    def test_an_empty_section_or_one_of_a_release_is_no_step(self) -> None:
        changelog = "## 2.0.0\n\n### Empty\n\n#### `a.b` is gone\n\nRemove it.\n\n## 1.0.0\n\n### Old\n\nDone.\n"
        self.assertEqual(steps_since("1.0.0", changelog), {"ab-is-gone"})

    def test_each_key_is_one_that_a_test_reads(self) -> None:
        for step, table in breaks.BY_STEP.items():
            self.assertEqual(table.keys() - breaks.KEYS, set(), step)


if __name__ == "__main__":
    unittest.main(verbosity=2)
