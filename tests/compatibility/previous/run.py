#!/usr/bin/env python3
"""Runs the previous release's functional tests and examples against today's daemon, CLI and libraries."""
import argparse
import contextlib
import fcntl
import os
import re
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

import suites
from differences import Differences, Verdict
from release import HERE, ROOT, Release, Today, Unusable, find_commit

FOLDER = ROOT / "build" / "previous"
JOBS_PER_CORE = 3  # the suites mostly wait


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build folder with the target functional")
    parser.add_argument("pattern", type=re.compile, nargs="?", default="",
                        help="runs only the suites whose names match")
    parser.add_argument("--release", metavar="COMMIT", help="instead of the latest release and its breaks")
    parser.add_argument("--differences", type=Path, metavar="FILE", help="instead of differences/COMMIT.toml")
    scope = parser.add_mutually_exclusive_group()
    scope.add_argument("--all", action="store_true", help="also the suites that run alone, or are listed as costly")
    scope.add_argument("--rest", action="store_true", help="only the suites that --all adds")
    parser.add_argument("--jobs", type=int, default=JOBS_PER_CORE * len(os.sched_getaffinity(0)),
                        help="how many suites run at once (%(default)s)")
    options = parser.parse_intermixed_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return options


def add_failures(total: Verdict, failures: dict[str, str]) -> None:
    total.failures.update(failures)
    for name, text in failures.items():
        print(f"\n======== {name}\n{text}\n", flush=True)


def compile_programs(release: Release, chosen: list[suites.Suite], total: Verdict) -> None:
    for program in release.changed_programs():
        if any(suite.name in program.suites for suite in chosen):
            print(f"Compiling the release's {program.name}, since its source has changed", flush=True)
            try:
                release.compile(program)
            except Unusable as error:
                add_failures(total, {program.name: str(error)})


def run_suites(release: Release, differences: Differences, chosen: list[suites.Suite], jobs: int,
               total: Verdict) -> None:
    logs = release.folder / "logs"
    logs.mkdir()
    results = suites.run_all(chosen, jobs, lambda suite: suites.Running(suite, differences.left_out(suite), logs))
    with contextlib.closing(results):
        for number, result in enumerate(results, 1):
            verdict = differences.judge(result)
            print(f"{number:3}/{len(chosen)} {result.suite.name:24} {'FAIL' if verdict.failures else 'ok':4} "
                  f"{verdict.passed:4} passed {result.seconds:6.1f} s {result.cpu_seconds:6.1f} s of CPU", flush=True)
            total.passed += verdict.passed
            total.differences += verdict.differences
            add_failures(total, verdict.failures)


def is_chosen(suite: suites.Suite, differences: Differences, options: argparse.Namespace) -> bool:
    if options.rest:
        return differences.runs(suite, with_all=True) and not differences.runs(suite, with_all=False)
    return differences.runs(suite, options.all)


def check(options: argparse.Namespace, total: Verdict) -> None:
    commit, today = find_commit(options.release), Today(options.build)
    differences = Differences(options.differences or HERE / "differences" / f"{commit}.toml", not options.release)
    release = Release(commit, FOLDER / commit, today)
    FOLDER.mkdir(parents=True, exist_ok=True)
    with (FOLDER / f"{commit}.lock").open("wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        print(f"The tests of {commit} with the programs of {today.build} and the libraries of {today.source}, "
              f"in {release.folder}", flush=True)
        release.assemble()
        declared = suites.declared(release)
        add_failures(total, differences.unknown_suites(declared))
        chosen = [suite for suite in declared
                  if options.pattern.search(suite.name) and is_chosen(suite, differences, options)]
        if not chosen:
            raise Unusable(f"No suite matches {options.pattern.pattern!r}, or it is left out, or needs --all.")
        compile_programs(release, chosen, total)
        run_suites(release, differences, chosen, options.jobs, total)


def main() -> int:
    options, total = parse_arguments(), Verdict()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the suites are killed too
    try:
        check(options, total)
    except Unusable as error:
        add_failures(total, {"the run cannot begin": str(error)})
    for entry in total.differences:
        print(f"Differs as allowed: {entry.suite}: {entry.case}\n  {entry.reason}")
    for name in total.failures:
        print(f"FAIL {name}")
    print(f"{os.times().children_user + os.times().children_system:.0f} s of CPU in all")
    print(f"{total.passed + len(total.differences)} passed, {len(total.failures)} failed")
    return 1 if total.failures else 0


if __name__ == "__main__":
    sys.exit(main())
