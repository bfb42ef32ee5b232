"""Measures how long callers list a container after `docker kill`. Called by `tests/bench/run containers`."""
import argparse
import contextlib
import math
import secrets
import signal
import statistics
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

from docker_engine import ROOT, build_image, build_node_image, docker
from waiting import TimedOut, until

NODES = [f"http://node{number}:8761" for number in range(3)]
VICTIMS = [f"victim{number}" for number in range(10)]
# Each victim shares a service with one survivor. With one more, less than half of the registry dies.
SURVIVORS = [f"survivor{number}" for number in range(len(VICTIMS) + 1)]
SERVICES = [f"orders{number}" for number in range(len(SURVIVORS))]
CALLERS = [f"caller{number}" for number in range(len(NODES))]
TWO_HEARTBEATS_SECONDS, APART_SECONDS, PATIENCE_SECONDS = 62, 2, 120

DOCKERFILE = """FROM python:3.15-slim
RUN mkfifo /begin
WORKDIR /opt
COPY . .
ENV PYTHONPATH=/opt/packages
RUN python3 -m compileall -q .
"""


class Row(NamedTuple):
    command: str
    young: bool = False  # it is killed before its first heartbeat


ROWS = {
    "muster": Row("python3 instance.py muster"),
    "muster-young": Row("python3 instance.py muster", young=True),
    "fargo": Row("./fargo"),
    "fargo-young": Row("./fargo", young=True),
    "py-eureka-client": Row("python3 instance.py py-eureka-client"),
}


class Site:
    """The containers of one network. Their names and those of their images begin with its name."""

    def __init__(self, network: str) -> None:
        self.network = network

    def container(self, name: str) -> str:
        return f"{self.network}-{name}"

    def run(self, name: str, image: str, script: str) -> None:
        docker("run", "--detach", "--name", self.container(name), "--label", self.network, "--network", self.network,
               "--network-alias", name, "--env", "no_proxy=*", f"{self.network}/{image}", "sh", "-c", script)

    def times(self, change: str, names: list[str]) -> dict[str, float]:
        """When the last caller saw this change of each. Infinite unless it is the last change at all callers."""
        seen = [{name: float(at) if what == change else math.inf for at, name, what in log} for log in self.logs()]
        return {name: max(one.get(name, math.inf) for one in seen) for name in names}

    def logs(self) -> list[list[list[str]]]:
        return [[line.split() for line in docker("logs", self.container(name)).splitlines()] for name in CALLERS]

    def wait_for(self, change: str, names: list[str]) -> dict[str, float]:
        with contextlib.suppress(TimedOut):
            until(PATIENCE_SECONDS, lambda: math.inf not in self.times(change, names).values(), change, pause=1)
        return self.times(change, names)

    def require_up(self, names: list[str]) -> None:
        if absent := [name for name, at in self.wait_for("up", names).items() if at == math.inf]:
            raise SystemExit(f"The callers do not list {', '.join(absent)}.")

    def register(self, victims: list[str]) -> None:
        for name in victims:
            docker("exec", self.container(name), "sh", "-c", "echo >/begin")
        self.require_up(victims)

    def populate(self, row: Row) -> None:
        settings = f"MUSTER_CLUSTER_PEERS={','.join(NODES)} MUSTER_CLUSTER_SECRET_FILE=/var/lib/muster/secret"
        secret = secrets.token_hex(32)
        for number in range(len(NODES)):
            self.run(f"node{number}", "node", f"umask 077; echo {secret} >/var/lib/muster/secret; "
                     f"{settings} exec musterd --insecure --listen 0.0.0.0:8761 --data-dir /var/lib/muster")
        for node in NODES:
            docker("exec", self.container("node0"), "curl", "-fsS", "--retry", "60", "--retry-delay", "1",
                   "--retry-all-errors", f"{node}/readyz")
        # All victims get their addresses now, since the engine would give a new container that of the last victim.
        for names, start in ((SURVIVORS, "exec"), (VICTIMS, "read line </begin; exec")):
            for number, name in enumerate(names):
                node = NODES[number % len(NODES)]
                self.run(name, "clients", f"{start} {row.command} {node} {SERVICES[number]} {name}")
        for name, node in zip(CALLERS, NODES, strict=True):
            self.run(name, "clients", f"exec python3 caller.py {node} {' '.join(SERVICES)}")
        self.require_up(SURVIVORS)


@contextlib.contextmanager
def new_site(network: str) -> Iterator[Site]:
    docker("network", "create", "--internal", network)
    try:
        yield Site(network)
    finally:
        if containers := docker("ps", "--all", "--quiet", "--filter", f"label={network}").split():
            docker("rm", "--force", *containers)
        docker("network", "rm", network)


def measure(site: Site, row: Row) -> str:
    site.populate(row)
    if not row.young:
        site.register(VICTIMS)
        time.sleep(TWO_HEARTBEATS_SECONDS)
    killed = {}
    for name in VICTIMS:
        if row.young:
            site.register([name])
        time.sleep(APART_SECONDS)
        killed[name] = time.time()
        docker("kill", site.container(name))
    time.sleep(APART_SECONDS)
    listed = [at - killed[name] for name, at in site.wait_for("gone", VICTIMS).items()]
    hidden = {name for log in site.logs() for at, name, what in log
              if what == "gone" and float(at) < killed.get(name, math.inf)}
    return (f"{sum(0 <= one <= 1 for one in listed)} of {len(listed)} gone within 1 s; "
            f"median {statistics.median(listed):.2f} s; "
            f"{len(hidden)} hidden while alive; each: {' '.join(f'{one:.2f}' for one in listed)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", default=",".join(ROWS), help="default: %(default)s")
    rows = parser.parse_args().rows.split(",")
    if unknown := set(rows) - set(ROWS):
        parser.error(f"there is no row {min(unknown)!r}; choose from {', '.join(ROWS)}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    network = f"muster-bench-{secrets.token_hex(4)}"
    here, built = Path(__file__).parent, ROOT / "build/bench/containers"
    with contextlib.ExitStack() as images:
        build_node_image(f"{network}/node")
        images.callback(docker, "rmi", f"{network}/node")
        files = [here / "instance.py", here / "caller.py", built / "fargo", built / "packages",
                 ROOT / "client/python/muster"]
        build_image(f"{network}/clients", DOCKERFILE, {path.name: path for path in files})
        images.callback(docker, "rmi", f"{network}/clients")
        print("Docker", docker("version", "--format", "{{.Server.Version}}"), flush=True)
        for name in rows:
            with new_site(network) as site:
                print(f"{name}: {measure(site, ROWS[name])}", flush=True)


if __name__ == "__main__":
    main()
