"""Runs a suite, and records how each of its cases ends: recorder.py RECORDS LEFT_OUT SCRIPT [ARGUMENT]...

RECORDS is a file, which gets one line of JSON for each result. LEFT_OUT is a JSON list of cases that do not run.
The suites of a release cannot be changed, so this hooks into unittest.
"""
import enum
import json
import os
import runpy
import sys
import traceback
import unittest
from pathlib import Path
from typing import Any, NamedTuple

CRASHED = 3  # the exit code for an exception outside any case; a suite with failed cases ends with 1


class Ending(enum.StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"
    LEFT_OUT = "left out"
    BROKEN_OFF = "broken off"  # only of a whole suite


class Record(NamedTuple):
    """A case has several records if several of its subtests fail."""
    case: str
    ending: Ending
    text: str = ""


def read(path: Path) -> list[Record]:
    rows = map(json.loads, path.read_text(encoding="utf-8").splitlines())
    return [Record(case, Ending(ending), text) for case, ending, text in rows]


def name_of(test: Any) -> str:
    """`Class.test_name`. An error in a fixture of a class has unittest's name for it: `setUpClass (module.Class)`."""
    test = getattr(test, "test_case", test)  # the case of a subtest
    return ".".join(test.id().split(".")[-2:]) if isinstance(test, unittest.TestCase) else str(test.id())


def hook_into_unittest(records: Path, left_out: list[str]) -> None:
    def write(test: Any, ending: Ending, text: str = "") -> None:
        with records.open("ab", buffering=0) as file:  # one write, since some suites run their cases in threads
            file.write(json.dumps(Record(name_of(test), ending, text)).encode() + b"\n")

    def write_error(test: Any, error: Any) -> None:
        if not error:  # a subtest has passed
            return
        kind, exception, frames = error
        while frames and "__unittest" in frames.tb_frame.f_globals:  # unittest's own frames say nothing
            frames = frames.tb_next
        write(test, Ending.FAILED, f"{test}\n{''.join(traceback.format_exception(kind, exception, frames))}")

    def also_call(method: str, listener: Any) -> None:
        original = getattr(unittest.TestResult, method)

        def both(result: unittest.TestResult, *arguments: Any) -> None:
            listener(*arguments)
            original(result, *arguments)
        setattr(unittest.TestResult, method, both)

    also_call("addSuccess", lambda test: write(test, Ending.PASSED))
    also_call("addSkip", lambda test, reason: write(test, Ending.SKIPPED, reason))
    also_call("addFailure", write_error)
    also_call("addError", write_error)
    also_call("addSubTest", lambda _test, subtest, error: write_error(subtest, error))
    also_call("addUnexpectedSuccess", lambda test: write(test, Ending.FAILED, "It was expected to fail."))
    run = unittest.TestCase.run

    def run_unless_left_out(test: unittest.TestCase, result: Any = None) -> Any:
        if name_of(test) not in left_out:
            return run(test, result)
        write(test, Ending.LEFT_OUT)
        return result
    unittest.TestCase.run = run_unless_left_out  # type: ignore[method-assign,assignment]


def main() -> None:
    records, left_out, *sys.argv = sys.argv[1:]
    hook_into_unittest(Path(records), json.loads(left_out))
    sys.path[0] = os.path.dirname(sys.argv[0])
    try:
        runpy.run_path(sys.argv[0], run_name="__main__")
    except Exception:  # noqa: BLE001
        traceback.print_exc()
        sys.exit(CRASHED)


if __name__ == "__main__":
    main()
