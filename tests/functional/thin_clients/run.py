#!/usr/bin/env python3
"""Runs the scenarios with the client of one language: run.py LANGUAGE [WORD]... runs those whose name has all words. See README.md."""
import os
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support"),
                os.path.join(HERE, "..", "..", "..", "client", "python")]

# pylint: disable=wrong-import-position
import languages  # noqa: E402
import musterd  # noqa: E402
from scenarios import MODULES  # noqa: E402
from scenarios.base import Scenario  # noqa: E402

AT_A_TIME = 4  # scenarios run in parallel, since they mostly wait


def tests_of(suite):
    for part in suite:
        if isinstance(part, unittest.TestSuite):
            yield from tests_of(part)
        else:
            yield part


class Outcome(unittest.TestResult):
    """The result of one scenario."""

    def reasons(self):
        return [text for _, text in [*self.failures, *self.errors, *self.skipped]]

    def verdict(self):
        return "FAILED" if not self.wasSuccessful() else "skipped" if self.skipped else "ok"


def run(test):
    outcome, began = Outcome(), time.monotonic()
    test.run(outcome)
    print(f"{outcome.verdict():7} {time.monotonic() - began:5.1f} s  {test.id().removeprefix('scenarios.')}", flush=True)
    return test, outcome


def main(arguments):
    if not arguments:
        print(f"run.py LANGUAGE [WORD]...: {', '.join(languages.LANGUAGES)}", file=sys.stderr)
        return 2
    language, words = arguments[0], arguments[1:]
    musterd.binary()  # fails at once if there is none
    with tempfile.TemporaryDirectory(prefix="muster-agent-") as folder:
        Scenario.language, Scenario.command = language, languages.command(language, folder)
        loaded = [unittest.defaultTestLoader.loadTestsFromModule(module) for module in MODULES]
        able = language in languages.WATCHING
        chosen = [test for test in tests_of(loaded) if all(word in test.id() for word in words) and (able or not test.watches)]
        if not chosen:
            print(f"No scenario has {' '.join(words)!r} in its name.", file=sys.stderr)
            return 2
        with ThreadPoolExecutor(AT_A_TIME) as pool:
            done = list(pool.map(run, chosen))
    for test, outcome in done:
        if outcome.verdict() != "ok":
            print(f"\n======== {language}: {test.id().removeprefix('scenarios.')}\n{test._testMethodDoc}\n", *outcome.reasons())
    count = [outcome.verdict() for _, outcome in done].count
    print(f"\n{language}: {count('ok')} scenarios passed, {count('FAILED')} failed, {count('skipped')} skipped")
    return musterd.exit_code(*(outcome for _, outcome in done))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
