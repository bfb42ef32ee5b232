#!/usr/bin/env python3
"""Runs clang-tidy with the deep mode of its analyzer on the whole daemon, and on all other new C++ files.

Findings in old files are only shown, since these files are not rewritten for a linter.
"""
import argparse
import sys
from pathlib import Path

import checks
import new_files
import run
import tools

DAEMON_FOLDERS = ("proto", "config", "server")


def daemon_files(suffix):
    return {str(path.relative_to(tools.ROOT)) for folder in DAEMON_FOLDERS
            for path in (tools.ROOT / folder).rglob("*" + suffix)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_DIRECTORY", type=Path,
                        help="configured by CMake, without precompiled headers")
    build = parser.parse_args().build.resolve()
    try:
        new = {path for path in new_files.find(tools.ROOT, build) if new_files.language(tools.ROOT, path) == "C++"}
        paths = new | daemon_files(".cpp")
        findings = checks.clang_tidy(tools.ROOT, build, paths, included=daemon_files(".hpp"), depth="deep")
    except tools.ToolError as error:
        sys.exit(f"clang-tidy could not run: {error}")
    for finding in findings:
        if finding.path not in new:
            print(f"In an old file: {finding}")
    in_new_files = [finding for finding in findings if finding.path in new]
    return 0 if run.report("clang-tidy", f"{len(new)} new files", in_new_files) else 1


if __name__ == "__main__":
    sys.exit(main())
