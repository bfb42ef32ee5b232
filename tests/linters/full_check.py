"""Remembers the last commit in which all new files passed, so that the slow linters need only read what has changed."""
import hashlib
from pathlib import Path

import tidy_units
import tools

RECORD = "tests/linters/last_full_check.txt"
# After a change in one of these, an unchanged file may have findings.
SETTINGS = {".clang-tidy", "tests/linters/checks.py"}


def changed_since(root, commit):
    """Includes what is not committed."""
    return (tools.git_paths(root, "diff", "-z", "--name-only", "--no-renames", commit, "--")
            | tools.git_paths(root, "ls-files", "-z", "--others", "--exclude-standard"))


def line_for(commit):
    """The checksum reveals an id that was replaced by hand. It is no secret, and stops only mistakes."""
    return f"{commit} {hashlib.sha256(f'passed {commit}'.encode()).hexdigest()[:16]}\n"


def recorded_commit(root):
    """Returns None if there is no record. Raises ToolError if record() has not written it."""
    if not (root / RECORD).exists():
        return None
    line = (root / RECORD).read_text(encoding="utf-8")
    commit = line.partition(" ")[0]
    if line != line_for(commit):
        raise tools.ToolError(f"{RECORD} was edited by hand. Restore it with git, or run: tests/run linters --all")
    return commit


def includes_any(root, path, headers):
    names = tidy_units.INCLUDE_LINE.findall((root / path).read_text(encoding="utf-8", errors="replace"))
    return any(f"/{header}".endswith("/" + name.removeprefix("../")) for name in names for header in headers)


def unchecked(root, paths):
    """Returns those of `paths` that have changed since the last full check, or that include a header that has.

    Returns all of them if that commit is unknown, or if the settings of the linters have changed.
    """
    commit = recorded_commit(root)
    if not commit:
        return set(paths)
    try:
        changed = changed_since(root, commit)
    except tools.ToolError:
        return set(paths)
    if changed & SETTINGS:
        return set(paths)
    headers = {path for path in changed if Path(path).suffix in tidy_units.HEADERS}
    return {path for path in paths if path in changed or includes_any(root, path, headers)}


def commit_to_record(root):
    """Returns the commit that is checked out, or None if the files differ from it."""
    return None if changed_since(root, "HEAD") - {RECORD} else tools.git(root, "rev-parse", "HEAD").strip()


def record(root, commit):
    (root / RECORD).write_text(line_for(commit), encoding="utf-8")
