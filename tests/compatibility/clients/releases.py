"""What the test and record.py share: the nodes of the cache files, and how to run example programs."""
import os
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
CLIENT = ROOT / "client"
sys.path += [str(HERE.parent), str(ROOT / "tests" / "functional"), str(ROOT / "tests" / "functional" / "thin_clients")]

import languages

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


def unreachable_node(port):
    """A socket that holds the address of a cached node and does not listen, so that all connections are refused."""
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # several builds may run this test at once
    held.bind((CACHED_HOST, port))
    return held
