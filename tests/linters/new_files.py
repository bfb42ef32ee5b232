"""Decides which files are new, which language they have, and which of them are tests."""
import re
import sys
from pathlib import Path

import tools

sys.path.append(str(Path(__file__).resolve().parents[1] / "lint"))
import project

BASE_COMMIT = "a966ca71abfd55e323d422e80722c639323f45fa"
MOVED_FILES = "tests/linters/moved_files.txt"
RECORDED = re.compile(r"tests/compatibility/clients/[0-9a-f]{7,}/")  # copies of a release's files, which never change
SUFFIXES = {
    "C++": (".cpp", ".hpp", ".cc", ".c", ".h"),
    "Python": (".py", ".pyi"),
    "JavaScript": (".js", ".mjs", ".cjs"),
    "TypeScript": (".ts", ".mts", ".cts"),
    "Go": (".go",),
    "Java": (".java",),
    "Rust": (".rs",),
}
INTERPRETERS = {"Python": r"\bpython[\d.]*\b", "JavaScript": r"\bnode(js)?\b"}
WORKFLOW_PATH = re.compile(r"\.github/workflows/[^/]+\.ya?ml")
TEST_PATH = re.compile(r"(^|/)(tests?|testdata)/|^client/[^/]+/test[^/]*/|(^|/)test_[^/]*$|[._]test\.[^/]+$")


def old_paths(root):
    try:
        return tools.git_paths(root, "ls-tree", "-rz", "--name-only", BASE_COMMIT)
    except tools.ToolError as error:
        raise tools.ToolError(f"Only a clone with commit {BASE_COMMIT[:7]} tells which files are new. "
                              f"If this one is shallow, run: git fetch --unshallow\n{error}") from error


def moves(root):
    """Yields (line number, path, origin) for each entry of MOVED_FILES."""
    for number, line in enumerate((root / MOVED_FILES).read_text(encoding="utf-8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            path, _, origin = line.partition("<-")
            yield number, path.strip(), origin.strip()


def old_and_moved(root):
    return old_paths(root) | {path for _, path, _ in moves(root)}


def find(root, build):
    """Returns the new files, relative to `root`. Files that CMake wrote into `build` are left out."""
    old = old_and_moved(root)
    return [path for path in project.files(root)
            if path not in old and not RECORDED.match(path) and not (root / path).is_relative_to(build)]


def language(root, path):
    if WORKFLOW_PATH.fullmatch(path):
        return "workflow"
    for name, suffixes in SUFFIXES.items():
        if path.endswith(suffixes):
            return name
    shebang = project.shebang(root / path)
    return next((name for name, interpreter in INTERPRETERS.items() if re.search(interpreter, shebang)), None)


def is_test(path):
    return bool(TEST_PATH.search(path))


def findings_in_moves(root):
    old = old_paths(root)
    for number, path, origin in moves(root):
        if origin not in old:
            yield f"{MOVED_FILES}:{number}: expected PATH <- ORIGIN, with an origin that {BASE_COMMIT[:7]} has"
        elif not (root / path).is_file():
            yield f"{MOVED_FILES}:{number}: {path} does not exist"
