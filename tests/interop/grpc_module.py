#!/usr/bin/env python3
"""Goal: `muster:///orders` works in grpc-go. Method: the tests of client/go/mustergrpc, with a real node. The other
tests download nothing, so the linters of that module run here, too."""
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/functional"))

from musterd import Daemon

CLIENT = ROOT / "client/go"


def main():
    unformatted = subprocess.run(["gofmt", "-l", CLIENT], check=True, capture_output=True, text=True).stdout
    if unformatted:
        sys.exit(f"Run gofmt -w on these files:\n{unformatted}")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
    environment.update(GOFLAGS="-mod=readonly", GOWORK="off", GOTOOLCHAIN="local")
    subprocess.run(["go", "vet", "."], cwd=CLIENT / "mustergrpc", env=environment, check=True)
    with Daemon() as daemon:
        environment["MUSTER_NODES"] = f"http://127.0.0.1:{daemon.port}"
        subprocess.run(["go", "test", "-count=1", "-vet=off"], cwd=CLIENT / "mustergrpc", env=environment, check=True)


if __name__ == "__main__":
    main()
