"""Decides which files are new, which language they have, and which of them are tests."""
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lint"))
import project

BASE_COMMIT = "a966ca71abfd55e323d422e80722c639323f45fa"
OLD_FILES = "tests/linters/old_files.txt"  # all paths of BASE_COMMIT, which a shallow clone or an archive lacks
MOVED_FILES = "tests/linters/moved_files.txt"
SUFFIXES = {
    "C++": (".cpp", ".hpp", ".cc", ".c", ".h"),
    "Python": (".py", ".pyi"),
    "JavaScript": (".js", ".mjs", ".cjs"),
    "TypeScript": (".ts", ".mts", ".cts"),
}
INTERPRETERS = {"Python": r"\bpython[\d.]*\b", "JavaScript": r"\bnode(js)?\b"}
TEST_PATH = re.compile(r"(^|/)(tests?|testdata)/|^client/[^/]+/test[^/]*/|(^|/)test_[^/]*$|[._]test\.[^/]+$")


def old_paths(root):
    return set((root / OLD_FILES).read_text(encoding="utf-8").splitlines())


def moves(root):
    """Yields (line number, path, origin) for each entry of MOVED_FILES."""
    for number, line in enumerate((root / MOVED_FILES).read_text(encoding="utf-8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            path, _, origin = line.partition("<-")
            yield number, path.strip(), origin.strip()


def find(root, build):
    """Returns the new files, relative to `root`. Files that CMake wrote into `build` are left out."""
    old = old_paths(root) | {path for _, path, _ in moves(root)}
    return [path for path in project.files(root) if path not in old and not (root / path).is_relative_to(build)]


def language(root, path):
    for name, suffixes in SUFFIXES.items():
        if path.endswith(suffixes):
            return name
    shebang = project.shebang(root / path)
    return next((name for name, interpreter in INTERPRETERS.items() if re.search(interpreter, shebang)), None)


def is_test(path):
    return bool(TEST_PATH.search(path))


def paths_of_commit(root, commit):
    """Returns None if git or the commit is absent."""
    if not (root / ".git").exists() or not shutil.which("git"):
        return None
    git = ["git", "-c", "safe.directory=*", "-C", root]
    if subprocess.run([*git, "cat-file", "-e", commit], capture_output=True, check=False).returncode:
        return None
    listing = subprocess.check_output([*git, "ls-tree", "-rz", "--name-only", commit], text=True)
    return set(listing.split("\0")) - {""}


def record_findings(root, committed):
    """Checks both lists. `committed` has the paths of the base commit, or is None if they are unknown."""
    old = old_paths(root)
    if committed is not None:
        for path in sorted(old - committed):
            yield f"{OLD_FILES}:1: {path} is not in the base commit; moved files belong in {MOVED_FILES}"
        for path in sorted(committed - old):
            yield f"{OLD_FILES}:1: {path} is missing; keep the line, even if the file is gone"
    for number, path, origin in moves(root):
        if origin not in old:
            yield f"{MOVED_FILES}:{number}: expected PATH <- ORIGIN, with an origin from {OLD_FILES}"
        elif not (root / path).is_file():
            yield f"{MOVED_FILES}:{number}: {path} does not exist"
