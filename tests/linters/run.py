#!/usr/bin/env python3
"""Runs each language's linter on the new files, and mypy and tsc on the new files that are not tests."""
import argparse
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import checks
import full_check
import new_files
import tools
import whole_daemon


class Check(NamedTuple):
    name: str
    run: Callable
    languages: tuple
    covers_tests: bool = True
    is_slow: bool = False  # it reads only what has changed since the last full check
    run_full: Callable | None = None  # replaces `run` in a full check


CHECKS = (
    Check("ruff", checks.ruff, ("Python",)),
    Check("mypy", checks.mypy, ("Python",), covers_tests=False),
    Check("eslint", checks.eslint, ("JavaScript",)),
    Check("tsc", checks.tsc, ("JavaScript", "TypeScript"), covers_tests=False),
    Check("checkstyle", checks.checkstyle, ("Java",)),
    Check("actionlint", checks.actionlint, ("workflow",)),
    Check("go vet", checks.go_vet, ("Go",), is_slow=True),
    Check("clippy", checks.clippy, ("Rust",), is_slow=True),
    Check("clang-tidy", checks.clang_tidy, ("C++",), is_slow=True, run_full=whole_daemon.clang_tidy),
)


def report(name, subject, findings):
    """Prints the result of one check, and returns whether it passed."""
    for finding in findings:
        print(finding)
    print(f"{name}: {'FAIL' if findings else 'ok'} ({subject})", flush=True)
    return not findings


def run_check(check, root, build, paths, is_full):
    run = check.run_full if is_full and check.run_full else check.run
    try:
        findings = run(root, build, paths)
    except tools.ToolError as error:
        findings = [f"{check.name} could not run: {error}"]
    return report(check.name, f"{len(paths)} file{'s' if len(paths) > 1 else ''}", findings)


def run_all(root, build, is_full=False):
    """Returns the exit code. A check that has no files counts neither as passed nor as failed."""
    results = [report("moved files", new_files.MOVED_FILES, list(new_files.findings_in_moves(root)))]
    languages = {path: new_files.language(root, path) for path in new_files.find(root, build)}
    commit = full_check.commit_to_record(root)
    saves_time = False  # otherwise each commit of the record would lead to another one
    for check in CHECKS:
        paths = [path for path, language in languages.items()
                 if language in check.languages and (check.covers_tests or not new_files.is_test(path))]
        if check.is_slow and not is_full:
            paths = sorted(full_check.unchecked(root, paths))
        if paths:
            saves_time |= check.is_slow
            results.append(run_check(check, root, build, paths, is_full))
        else:
            print(f"{check.name}: no files to check")
    if not all(results):
        print(f"If one of these files was moved or split from an old file, add it to {new_files.MOVED_FILES}.")
    elif saves_time and commit and commit == full_check.commit_to_record(root):
        full_check.record(root, commit)
        print(f"Commit {full_check.RECORD}, so that later runs read only what has changed since.")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_DIRECTORY", type=Path,
                        help="configured by CMake, without precompiled headers")
    parser.add_argument("--all", action="store_true",
                        help="also check what has not changed since the last full check, and the daemon's old C++")
    arguments = parser.parse_args()
    build = arguments.build.resolve()
    if tools.ROOT.is_relative_to(build):
        parser.error("the build directory must not contain the sources")
    try:
        return run_all(tools.ROOT, build, arguments.all)
    except tools.ToolError as error:
        return str(error)


if __name__ == "__main__":
    sys.exit(main())
