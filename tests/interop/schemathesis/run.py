"""Goal: the daemon accepts what its own /openapi.json allows, refuses what that forbids, sends only responses that it
describes, and never responds with 5xx.
Method: schemathesis sends random requests from the seed $SEED, or else 1. After a failure, it prints the request as a
curl command. Arguments go to schemathesis, which must be installed beside this Python."""
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "functional"))

from musterd import Daemon

SECONDS = 120


def main():
    with Daemon() as daemon:
        return subprocess.run(
            [Path(sys.executable).with_name("schemathesis"), "--config-file", HERE / "schemathesis.toml", "run",
             f"http://127.0.0.1:{daemon.port}/openapi.json", "--seed", os.environ.get("SEED", "1"),
             "--max-time", str(SECONDS), "--request-timeout", "10", "--continue-on-failure", "--no-color",
             "--exclude-operation-id", "watch",  # it would wait for the end of the stream
             *sys.argv[1:]],
            cwd=daemon.folder, env={**os.environ, "SCHEMATHESIS_HOOKS": str(HERE / "hooks.py")}, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
