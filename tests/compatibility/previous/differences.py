"""Reads the list of a release's tests that are left out or may differ, and judges results by it. See README.md."""
import enum
import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import breaks
from recorder import Ending, Record
from release import Unusable
from suites import Result, Suite

WHOLE_SUITE = "the suite"  # stands for a case where an entry names none, or where a suite fails outside its cases


class Kind(enum.StrEnum):
    DIFFERS = "differs"
    LEFT_OUT = "left_out"
    ONLY_WITH_ALL = "only_with_all"


@dataclass(frozen=True)
class Entry:
    kind: Kind
    suite: str
    case: str
    reason: str
    fails_with: re.Pattern[str]


@dataclass
class Verdict:
    """What some suites have shown, counted in cases."""
    passed: int = 0
    differences: list[Entry] = field(default_factory=list)
    failures: dict[str, str] = field(default_factory=dict)  # the output for each name


def entries_of(kind: Kind, table: dict[str, Any]) -> list[Entry]:
    required = {"suites", "reason"} | ({"fails_with"} if kind == Kind.DIFFERS else set())
    optional = set() if kind == Kind.ONLY_WITH_ALL else {"cases"}
    if not required <= set(table) <= required | optional or not all(table.values()):
        raise ValueError(f"an entry of {kind} needs {sorted(required)}, and may have {sorted(optional)}: {table}")
    return [Entry(kind, suite, case, table["reason"], re.compile(table.get("fails_with", "")))
            for suite in table["suites"] for case in table.get("cases", [WHOLE_SUITE])]


def records_of(result: Result) -> list[Record]:
    """Adds a record for the suite as a whole, if it has no cases, or if they do not explain its exit code."""
    has_failed = any(record.ending in (Ending.FAILED, Ending.SKIPPED) for record in result.records)
    if result.code not in (0, int(has_failed)):
        ending = Ending.FAILED if result.code == 1 else Ending.BROKEN_OFF
        return [*result.records, Record(WHOLE_SUITE, ending, f"{result.output}The exit code is {result.code}.")]
    return result.records or [Record(WHOLE_SUITE, Ending.PASSED)]


class Differences:
    def __init__(self, path: Path, with_breaks: bool) -> None:
        try:
            lists = list(tomllib.loads(path.read_text(encoding="utf-8")).items())
            lists += [(kind, breaks.listed(kind)) for kind in Kind if with_breaks]
            self.entries = [entry for kind, tables in lists for table in tables
                            for entry in entries_of(Kind(kind), table)]
        except FileNotFoundError as error:
            raise Unusable(f"There is no list {path}. Copy that of the release before, without its entries of "
                           f"{Kind.DIFFERS}.") from error
        except (ValueError, re.error) as error:
            raise Unusable(f"{path} or breaks.toml: {error}") from error

    def _of(self, suite: Suite, kind: Kind) -> dict[str, Entry]:
        return {entry.case: entry for entry in self.entries if (entry.suite, entry.kind) == (suite.name, kind)}

    def runs(self, suite: Suite, with_all: bool) -> bool:
        if WHOLE_SUITE in self._of(suite, Kind.LEFT_OUT):
            return False
        return with_all or not (suite.alone or self._of(suite, Kind.ONLY_WITH_ALL))

    def left_out(self, suite: Suite) -> list[str]:
        return list(self._of(suite, Kind.LEFT_OUT))

    def unknown_suites(self, suites: list[Suite]) -> dict[str, str]:
        unknown = {entry.suite for entry in self.entries} - {suite.name for suite in suites}
        return {name: "An entry names it, but the release has no such suite." for name in sorted(unknown)}

    def judge(self, result: Result) -> Verdict:
        cases: dict[str, list[Record]] = {case: [] for case in self.left_out(result.suite)}
        allowed = self._of(result.suite, Kind.DIFFERS)
        cases.update({case: [] for case in allowed})
        for record in records_of(result):
            cases.setdefault(record.case, []).append(record)
        verdict = Verdict()
        for case, records in cases.items():
            if problem := self._problem(records, allowed.get(case)):
                verdict.failures[f"{result.suite.name}: {case}"] = problem
            elif case in allowed:
                verdict.differences.append(allowed[case])
            elif records[0].ending == Ending.PASSED:
                verdict.passed += 1
        return verdict

    def _problem(self, records: list[Record], entry: Entry | None) -> str | None:
        """Why the records of one case fail the run, if they do."""
        if not records:
            return "An entry names it, but no such case has run."
        bad = [record for record in records if record.ending not in (Ending.PASSED, Ending.LEFT_OUT)]
        if entry and not bad:
            return "It does not fail, so remove its entry."
        unexpected = [f"{record.ending}: {record.text}" for record in bad
                      if not (entry and record.ending == Ending.FAILED and entry.fails_with.search(record.text))]
        if entry and unexpected:
            unexpected.append(f"Its entry allows only a failure that matches {entry.fails_with.pattern}")
        return "\n".join(unexpected) or None
