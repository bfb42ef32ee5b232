"""The four registries, and how a caller looks a service up in each protocol."""
import json
import os
import re
import subprocess
import zipfile
from xml.etree import ElementTree

import nacos_servers
import servers
from consul_servers import ConsulServer
from nacos_servers import NacosNode, next_port

# Each look at a server that is starting costs it CPU time, which is measured.
LOOK_S = 0.25


def eureka_addresses(text):
    instances = ElementTree.fromstring(text).iter("instance")
    return {one.findtext("ipAddr") for one in instances if one.findtext("status") == "UP"}


def nacos_addresses(text):
    return {one["ip"] for one in json.loads(text)["hosts"] if one["healthy"]}


def consul_addresses(text):
    return {one["Service"]["Address"] for one in json.loads(text)}


# The path of a service's list, and a function that finds the addresses that a caller would use.
LOOKUPS = {"Eureka": ("/eureka/apps/SERVICE-{}", eureka_addresses),
           "Nacos": ("/nacos/v1/ns/instance/list?serviceName=service-{}", nacos_addresses),
           "Consul": ("/v1/health/service/service-{}?passing", consul_addresses)}


def version_in(text):
    return re.search(r"\d+\.\d+\.\d+", text)[0]


class Placed:
    """A server runs on loopback, or on `place`, which is a host of tests/support/routed_hosts.py."""

    def move_to(self, place):
        if place:
            self.host, self.wrapper = place.address, place.inside


class Muster(Placed, NacosNode):
    """A node with a data directory that serves all three protocols."""

    look_s = 0.01

    def __init__(self, directory, place=None):
        self.move_to(place)
        super().__init__(directory, options=["--insecure"] if place else [])
        self.protocol_ports = {"Eureka": self.port, "Nacos": self.nacos_port, "Consul": next_port()}
        config = self.directory / "musterd.toml"
        config.write_text('checks.allow = ["127.0.0.0/8", "10.0.0.0/8"]\n', encoding="ascii")
        self.options += ["--consul-listen", f"{self.host}:{self.protocol_ports['Consul']}", "--config", str(config)]

    def version(self):
        return version_in(subprocess.check_output([servers.find_musterd(), "--version"], text=True))


class Eureka(Placed, servers.Spring):
    """The server of the interop tests, with its read cache on again."""

    look_s, ready_within = LOOK_S, 600.0

    def __init__(self, directory, place=None):
        self.move_to(place)
        options = ["--eureka.server.use-read-only-response-cache=true", f"--server.address={self.host}"]
        super().__init__(directory, port=next_port(), options=options)
        self.protocol_ports = {"Eureka": self.port}

    def version(self):
        with zipfile.ZipFile(servers.CACHE / "eureka-server" / "eureka-server.jar") as jar:
            return version_in(next(path for path in jar.namelist() if "/eureka-core-" in path).rpartition("-")[2])


class Nacos(Placed, nacos_servers.Nacos):
    """It has the heap that Nacos's `startup.sh -m standalone` sets."""

    look_s = LOOK_S

    def __init__(self, directory, core=None, place=None):
        self.move_to(place)
        super().__init__(directory, core, jvm=("-Xms512m", "-Xmx512m", "-Xmn256m"))
        self.protocol_ports = {"Nacos": self.port}

    def version(self):
        return version_in(next((servers.CACHE / "nacos-server" / "lib").glob("nacos-naming-*.jar")).name)


class Consul(Placed, ConsulServer):
    """One server, which is also the agent that runs the checks. $CONSUL may name another program than conda-forge's."""

    look_s, ready_within = LOOK_S, 600.0

    def __init__(self, directory, place=None):
        self.move_to(place)
        super().__init__(directory, settings=dict.fromkeys(("bind_addr", "advertise_addr", "client_addr"), self.host))
        self.protocol_ports = {"Consul": self.port}

    def ready(self):
        return bool(json.loads(self.page("/v1/health/service/consul?passing") or "[]"))

    def version(self):
        return json.loads(self.page("/v1/agent/self"))["Config"]["Version"]

    def command(self):
        program, *arguments = super().command()
        return [os.environ.get("CONSUL") or program, *arguments]


class ConsulAgent(Consul):
    """A client agent. It runs the checks of its host's instances, and gossips with the server and the other agents."""

    def __init__(self, directory, place, server):
        super().__init__(directory, place)
        self.settings |= {"server": False, "bootstrap": False, "node_name": directory.name,
                          "retry_join": [f"{server.host}:{server.ports['serf_lan']}"]}


OTHERS = {"Eureka": Eureka, "Nacos": Nacos, "Consul": Consul}
