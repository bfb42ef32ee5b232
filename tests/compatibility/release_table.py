"""The releases, as the table in docs/upgrading.md lists them. Each must have the recordings of its stored data."""
import re
import sys
import unittest
from collections.abc import Callable
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs" / "upgrading.md"
# The version of each release by its commit, the oldest first.
VERSIONS = {commit: version for version, commit in re.findall(
    r"^\| (\d+\.\d+\.\d+)[^|]*\| ([0-9a-f]{7,8}) \|$", PAGE.read_text(encoding="utf-8"), re.MULTILINE)}
LATEST = list(VERSIONS)[-1]


def since(version: str = "0.1.0") -> list[str]:
    """The commits of the releases from this version on."""
    return list(VERSIONS)[list(VERSIONS.values()).index(version):]


def for_releases(commits: list[str]) -> Callable[[type], type]:
    """Decorates a class of tests that is no TestCase. For each release, its module gets the TestCase CLASS_COMMIT,
    whose attribute `release` has the commit."""
    def decorate(tests: type) -> type:
        for commit in commits:
            name = f"{tests.__name__}_{commit}"
            case = type(name, (tests, unittest.TestCase), {"release": commit, "__module__": tests.__module__})
            setattr(sys.modules[tests.__module__], name, case)
        return tests
    return decorate
