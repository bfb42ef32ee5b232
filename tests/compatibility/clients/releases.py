"""What the test and record.py share: the recorded releases, and how to run example programs."""
import hashlib
import os
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
CLIENT = ROOT / "client"
sys.path += [str(HERE.parent), str(ROOT / "tests" / "functional"), str(ROOT / "tests" / "functional" / "thin_clients")]

import agent
import languages

RELEASES = sorted(path.parent.name for path in HERE.glob("*/examples.sha256"))
GO_ENVIRONMENT = {"GOFLAGS": "-mod=mod", "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", "CGO_ENABLED": "0",
                  "GOCACHE": os.environ.get("GOCACHE", ROOT / "build" / "go-cache")}
# A cache file is valid only for the nodes that it names, so these addresses are fixed. No other test uses them.
CACHED_HOST, CACHED_PORTS = "127.77.0.1", (11761, 11762)
CACHED_NODES = [f"http://{CACHED_HOST}:{port}" for port in CACHED_PORTS]


def run(command, folder=None, **variables):
    """Returns the output of a command that must succeed."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER")}
    done = subprocess.run(command, cwd=folder, env={**environment, **variables}, capture_output=True, text=True,
                          timeout=languages.BUILD_SECONDS, check=False)
    if done.returncode:
        raise AssertionError(f"{' '.join(map(str, command))} fails:\n{done.stdout}{done.stderr}")
    return done.stdout


def digest(content):
    return hashlib.sha256(content).hexdigest()


def stored(path, checksum):
    """The content of an example with this checksum, from any release or from today's clients. None if there is none."""
    files = [folder / path for folder in [*(HERE / release for release in RELEASES), CLIENT]]
    return next((file.read_bytes() for file in files if file.is_file() and digest(file.read_bytes()) == checksum), None)


def examples(release):
    """The example programs of a release, as {path below client/: content}."""
    found = {}
    for line in (HERE / release / "examples.sha256").read_text(encoding="utf-8").splitlines():
        checksum, path = line.split()
        found[path] = stored(path, checksum)
        if found[path] is None:
            copy = (HERE / release / path).relative_to(ROOT)
            raise AssertionError(f"no file has {path} as release {release} had it; restore it with "
                                 f"mkdir -p {copy.parent} && git show {release}:client/{path} > {copy}")
    return found


def unreachable_node(port):
    """A socket that holds the address of a cached node and does not listen, so that all connections are refused."""
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # several builds may run this test at once
    held.bind((CACHED_HOST, port))
    return held


class ReleaseAgent(agent.Agent):
    """The agent of a release, with the names that this release has."""

    def __init__(self, release, *arguments, **options):
        super().__init__(*arguments, **options)
        self.preserved, self.discovered = "preserved", "discovered"
        if release == "c67efda":
            self.preserved, self.discovered = "missing", "learnt"
            self.command[self.command.index("--preserve-ms")] = "--hold-ms"
