"""Unpacks the archives of build/package, and runs nodes from them."""
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / name) for name in ("functional", "support", "compatibility", "compatibility/stored")]

import cluster
import musterd

PROGRAMS = ("musterd", "muster", "muster-sync")
NATIVE = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
CONFIG = '[cluster]\nsecret = "the secret of this test"\n[checks]\nallow = ["127.0.0.0/8"]\n'
SECONDS = 120  # enough for a busy machine


def find(architecture):
    archive, = (ROOT / "build/package").glob(f"muster-*-linux-{architecture}.tar.gz")
    return archive


def unpack(architecture, folder):
    """Returns the archive's only folder."""
    archive = find(architecture)
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "--extract", "--file", archive, "--directory", folder], check=True)
    return folder / archive.name.removesuffix(".tar.gz")


def run(*command, **variables):
    """Runs it with these variables and no others but PATH."""
    return subprocess.run(command, env={"PATH": os.environ["PATH"], **variables}, capture_output=True, text=True,
                          timeout=SECONDS, check=False)


def output_of(*command, **variables):
    done = run(*command, **variables)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout


class Node(cluster.Node):
    """`program` is the command that starts musterd."""

    def __init__(self, program, port, **options):
        super().__init__(port, **options)
        self.executable = program

    def wait_for(self, service, ids):
        def listed():
            assert self.ids(service) == sorted(ids), self.ids(service)
        musterd.eventually(SECONDS, listed, f"the list of {service} at {self.address}")


class Cluster(cluster.Cluster):
    """A node with TLS and tokens for each of the programs. The nodes know each other by the name `host`."""

    def __init__(self, programs, host, credentials):
        super().__init__(count=0)
        ports = [cluster.free_port() for _ in programs]
        self.urls = [f"https://{host}:{port}" for port in ports]
        self.nodes = [Node(program, port, peers=self.urls, config=CONFIG, credentials=credentials)
                      for program, port in zip(programs, ports, strict=True)]
