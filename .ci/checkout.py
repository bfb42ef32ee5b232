"""Tells which files of the checkout a part depends on, and whether they have changed."""
import hashlib
import os
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

from part import Part, with_needs

# Runs write these files, so they are the input of no part.
RESULTS = ("tests/linters/last_full_check.txt", ".ci/costs.txt", ".ci/passed.txt")
NO_MARKDOWN = r"(?!.*\.md$)"


def covered(paths: Iterable[str], files: Iterable[str]) -> list[str]:
    """Returns the files that these paths of a part cover."""
    patterns = [re.escape(path).replace(r"\*", "[^/]*") + (NO_MARKDOWN if path and not path.endswith(".md") else "")
                for path in paths]
    if not patterns:
        return []
    pattern = re.compile("|".join(patterns))
    return sorted(file for file in files if pattern.match(file) and file not in RESULTS)


def git(*words: str) -> str:
    return subprocess.run(["git", *words], check=True, stdout=subprocess.PIPE, text=True,
                          errors="surrogateescape").stdout


def git_lines(command: str, *words: str) -> list[str]:
    return git(command, "-z", *words).split("\0")[:-1]


def files() -> list[str]:
    """All files that git does not ignore, whether they are committed or not."""
    return git_lines("ls-files", "--cached", "--others", "--exclude-standard")


def has_commit(name: str) -> bool:
    return subprocess.run(["git", "rev-parse", "--quiet", "--verify", "--end-of-options", f"{name}^{{commit}}"],
                          check=False, stdout=subprocess.DEVNULL).returncode == 0


def changed_since(commit: str) -> list[str]:
    return (git_lines("diff", "--name-only", "--no-renames", commit, "--")
            + git_lines("ls-files", "--others", "--exclude-standard"))


def fetch_history() -> None:
    """The linters and the tests of earlier releases read old commits."""
    if git("rev-parse", "--is-shallow-repository").strip() == "true":
        git("fetch", "--quiet", "--unshallow")


class Contents:
    """The files of the checkout. Each is read once, when it is first needed."""

    def __init__(self) -> None:
        self._files = files()
        self._hashes: dict[str, str] = {}

    def fingerprint(self, part: Part, seed: str) -> str:
        """Returns a hash of all that decides the part's result, apart from the machine and its packages."""
        facts = [seed, *(f"{one.stage.name} {one.command}" for one in with_needs([part]))]
        facts += [self._hash(name) for name in covered(part.inputs(), self._files)]
        if part.clones:
            entries = {line.partition("\t")[2]: line for line in git_lines("ls-tree", "-r", "HEAD")}
            facts += [entries[name] for name in covered(part.inputs(), entries)]
        return hashlib.sha256(ascii(facts).encode()).hexdigest()[:32]

    def _hash(self, name: str) -> str:
        if name not in self._hashes:
            content = hashlib.sha256(Path(name).read_bytes()).hexdigest() if os.path.isfile(name) else "missing"
            self._hashes[name] = f"{name} {os.access(name, os.X_OK)} {content}"
        return self._hashes[name]
