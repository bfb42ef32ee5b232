#!/usr/bin/env python3
"""Checks the format of C++ sources with clang-format. With --fix, formats them.

Old files are not reformatted for a new version of the tool. They keep each layout that they had in EARLIER_FORMAT, and
only the rest of their code is judged.
"""
import difflib
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import project

sys.path.append(str(Path(__file__).resolve().parents[1] / "linters"))
import new_files
import tools

TOOL = "clang-format-22"  # other versions format differently
EARLIER_FORMAT = "a706e0e141c8f3da777b3e4d06ceeaf48d696a60"  # the last release that clang-format 14 has formatted
AT_ONCE = 40
SKIPPED = 77  # the exit code that CTest reports as skipped


class Change(NamedTuple):
    start: int  # the index of its first line
    before: tuple
    after: tuple


def changes(root, path, lines):
    """Returns what the tool would change in these lines."""
    formatted = subprocess.run([TOOL, f"--assume-filename={path}"], cwd=root, input="".join(lines).encode(),
                               stdout=subprocess.PIPE, check=True).stdout.decode().splitlines(keepends=True)
    return [Change(start, tuple(lines[start:end]), tuple(formatted[first:last]))
            for kind, start, end, first, last in difflib.SequenceMatcher(None, lines, formatted).get_opcodes()
            if kind != "equal"]


def kept_layouts(root, path):
    """Returns the changes that a file is spared. It is found by its name, so that it can move to another folder."""
    if path not in new_files.old_and_moved(root):
        return set()
    earlier = [name for name in tools.git_paths(root, "ls-tree", "-rz", "--name-only", EARLIER_FORMAT)
               if Path(name).name == Path(path).name]
    texts = (tools.git(root, "show", f"{EARLIER_FORMAT}:{name}") for name in earlier)
    return {(change.before, change.after)
            for text in texts for change in changes(root, path, text.splitlines(keepends=True))}


def differing(root, paths):
    """Yields the files that the tool would change. One process for each file would take much longer."""
    for start in range(0, len(paths), AT_ONCE):
        some = paths[start:start + AT_ONCE]
        done = tools.execute([TOOL, "--dry-run", *some], root)
        yield from (path for path in some if f"\n{path}:" in f"\n{done.stderr}")


def run(paths, fix, root=tools.ROOT):
    """Returns the findings, or repairs them."""
    findings = []
    for path in differing(root, paths):
        lines = (root / path).read_bytes().decode().splitlines(keepends=True)
        kept = kept_layouts(root, path)
        needed = [change for change in changes(root, path, lines) if (change.before, change.after) not in kept]
        if not fix:
            findings += [f"{path}:{change.start + 1}: is not formatted; run tests/lint/format.py --fix"
                         for change in needed]
        elif needed:
            for change in reversed(needed):
                lines[change.start:change.start + len(change.before)] = change.after
            (root / path).write_text("".join(lines), encoding="utf-8")
    return findings


def main(arguments):
    if not shutil.which(TOOL):
        print(f"Skipped: {TOOL} is not installed, and other versions format differently.")
        return SKIPPED
    try:
        tools.git(tools.ROOT, "cat-file", "-e", EARLIER_FORMAT)
    except tools.ToolError:
        print("Skipped: only a clone with the whole git history tells which layouts old files keep.")
        return SKIPPED
    fix = "--fix" in arguments
    chosen = [os.path.relpath(tools.ROOT / name, tools.ROOT) for name in arguments if name != "--fix"]
    paths = [path for path in chosen or project.files() if path.endswith(project.CPP)]
    if not paths:
        print("None of these files is C++.")
        return 0
    try:
        return project.report(run(paths, fix))
    except tools.ToolError as error:
        return str(error)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
