"""Lists and reads the files of the project, for all lints."""
import os
import shutil
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CPP = (".hpp", ".cpp")
SKIPPED_FOLDERS = {".git", "build", "node_modules", "__pycache__", ".cache"}
# Recorded or generated data. The lint for text skips it.
DATA = ("tests/interop/transcripts/", "tests/unit/proto/golden/", "tests/compatibility/stored/releases/")
WRITTEN = (*CPP, ".py", ".md", ".txt")


def files(root=ROOT):
    """Paths of all project files, relative to root, sorted. Untracked files count, ignored ones do not."""
    if not os.path.exists(os.path.join(root, ".git")) or not shutil.which("git"):
        return sorted(_walk(root))
    listing = subprocess.run(
        ["git", "-c", "safe.directory=*", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True, check=False)
    if listing.returncode == 0:
        names = listing.stdout.decode().split("\0")
        return sorted({name for name in names if name and os.path.isfile(os.path.join(root, name))})
    return sorted(_walk(root))


def _walk(root):
    """Lists the files without git, for a release archive."""
    for folder, folders, names in os.walk(root):
        folders[:] = [name for name in folders if name not in SKIPPED_FOLDERS]
        for name in names:
            yield os.path.relpath(os.path.join(folder, name), root)


def is_data(path):
    corpus = path.startswith("tests/fuzz/") and not path.endswith(WRITTEN)
    return corpus or path.startswith(DATA)


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8", errors="replace") as file:
        return file.read()


def shebang(path):
    with open(os.path.join(ROOT, path), "rb") as file:
        first = file.readline(200)
    return first.decode("latin-1") if first.startswith(b"#!") else ""


def report(findings):
    """Prints each finding as `path:line: what is wrong`. Returns the exit code."""
    count = 0
    for finding in findings:
        print(finding)
        count += 1
    if count:
        print(f"{count} findings", file=sys.stderr)
    return 1 if count else 0
