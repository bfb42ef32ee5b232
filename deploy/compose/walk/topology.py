"""Reads compose.yaml, and translates its commands, settings and health checks for processes."""
import dataclasses
import os
import re
import sys
from pathlib import Path

sys.path.append("/usr/lib/python3/dist-packages")  # Debian's PyYAML works with any Python

import yaml

ROOT = Path(__file__).resolve().parents[3]
FILE = ROOT / "deploy/compose/compose.yaml"
IMAGE_ROOT = "/opt/muster"  # the folder in which the images have the files of the checkout


@dataclasses.dataclass(frozen=True)
class Service:
    """One service of the file."""

    name: str
    command: list
    environment: dict
    replicas: int
    volumes: dict  # maps the path in the container to the name of the volume
    depends_on: dict
    health: list   # the command of the health check; empty if it has none
    port: int      # the port on which it listens; 0 if it has none
    scheme: str    # of the URL of this port


def read(path=FILE):
    """The services of the file by name. Each comes after those that it depends on."""
    with open(path, encoding="utf-8") as file:
        document = yaml.safe_load(file)
    services = {name: _service(name, one) for name, one in document["services"].items()}
    ordered = {}

    def add(name):
        for before in services[name].depends_on:
            add(before)
        ordered.setdefault(name, services[name])
    for name in services:
        add(name)
    return ordered


def _service(name, one):
    health = one.get("healthcheck", {}).get("test", [])
    url = re.search(r"(\w+)://127\.0\.0\.1:(\d+)/", " ".join(health))
    return Service(
        name=name, command=list(one["command"]), environment=dict(one.get("environment", {})),
        replicas=one.get("deploy", {}).get("replicas", 1),
        volumes={target: source for source, target, *_ in (volume.split(":") for volume in one.get("volumes", []))},
        depends_on={before: how["condition"] for before, how in one.get("depends_on", {}).items()},
        health=health[1:] if health[:1] == ["CMD"] else [], port=int(url[2]) if url else 0, scheme=url[1] if url else "")


class Place:
    """Gives services their addresses and folders. This class and networks.py have all differences between a container and a process:
    * files under /opt/muster come from the checkout; those that name services are copied, with addresses and folders filled in;
    * the daemon is the program in the environment variable MUSTERD;
    * a volume is a folder in one temporary directory;
    * INSTANCE is set here; in a container `name-instance` sets it."""

    def __init__(self, services, folder, network):
        self.services, self.folder, self.network = services, Path(folder), network
        self._addresses = {}  # (service, number): the last part
        network.name({name: self.address(name, 1) for name in services})

    def address(self, name, number):
        return self.network.prefix + str(self._addresses.setdefault((name, number), len(self._addresses) + 1))

    def url(self, name, number=1):
        service = self.services[name]
        if service.scheme == "https":  # the certificate has the name of the service
            return self.network.named(f"https://{name}:{service.port}")
        return f"{service.scheme}://{self.address(name, number)}:{service.port}"

    def translated(self, text, service, number):
        text = self._with_volumes(self.network.translated(text, self.address(service.name, number)), service)
        return re.sub(rf"(^|=){IMAGE_ROOT}/(\S+)", lambda found: found.group(1) + str(self._of_an_image(found.group(2), service)), text)

    def _with_volumes(self, text, service):
        for target, name in service.volumes.items():
            text = re.sub(rf"(^|[= ]){re.escape(target)}\b", lambda found, name=name: found.group(1) + str(self.volume(name)), text)
        return text

    def volume(self, name):
        path = self.folder / "volumes" / name
        path.mkdir(parents=True, exist_ok=True, mode=0o700)
        return path

    def _of_an_image(self, name, service):
        path = ROOT / name
        if path.suffix != ".yml":
            return path
        filled_in = self.folder / path.name
        filled_in.write_text(self._with_volumes(self.network.named(path.read_text(encoding="utf-8")), service), encoding="utf-8")
        return filled_in

    def command(self, service, number):
        program, *rest = [self.translated(word, service, number) for word in service.command]
        return [os.environ["MUSTERD"] if program == "musterd" else program, *rest]

    def health(self, service, number):
        return [self.translated(word, service, number) for word in service.health]

    def environment(self, service, number):
        given = {name: self.translated(str(value), service, number) for name, value in service.environment.items()}
        kept = {name: os.environ[name] for name in ("PATH", "HOME", "TMPDIR", "MUSTERD", "ASAN_OPTIONS", "UBSAN_OPTIONS") if name in os.environ}
        if "MUSTER_CLUSTER_PEERS" in given:
            given |= self.network.node_environment
        elif "MUSTER_NODES" in given:
            given |= {"INSTANCE": f"{service.name}-{number}", **self.network.environment(self.address(service.name, number))}
        return kept | given
