"""The three systems: their nodes, each in a network namespace, and the program of their services and callers."""
import json
import os
import re
import subprocess
import urllib.request

import etcd_servers
import zookeeper_servers
from servers import CACHE, Process, find_musterd

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def inside(place):
    """The prefix of a command that runs there, and ends with this program. A cut-off etcd may outlast a SIGTERM."""
    return ["setpriv", "--pdeathsig", "KILL", "nsenter", f"--net=/proc/{os.getpid()}/fd/{place.namespace}"]


def version(*command):
    text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return re.search(r"\d+\.\d+(\.\d+)?", text).group()


def ask(node, path, body=None):
    """The node's document, or None."""
    try:
        with DIRECT.open(f"http://{node.host}:{node.port}{path}", body, timeout=1) as response:
            return json.load(response)
    except OSError:
        return None


class MusterNode(Process):
    name = "musterd"

    def __init__(self, directory, place, places):
        super().__init__(directory, port=8761)
        self.place, self.host, self.places = place, place.address, places

    def command(self):
        peers = [word for place in self.places for word in ("--peer", f"{place.address}:{self.port}")]
        return [*inside(self.place), str(find_musterd()), "--listen", f"{self.host}:{self.port}", "--insecure",
                "--data-dir", str(self.directory / "data"), *peers]

    def ready(self):
        return (ask(self, "/v1/diff") or {}).get("state") == "READY"


class EtcdNode(etcd_servers.Member):
    def __init__(self, directory, place, places):
        super().__init__(directory, None, places.index(place), [f"http://{one.address}:2380" for one in places])
        self.place, self.host, self.port = place, place.address, 2379

    def command(self):
        words = [word.replace("127.0.0.1", self.host) for word in super().command()]
        return [*inside(self.place), *words, "--pre-vote"]  # the default from 3.5 on

    def ready(self):
        return (ask(self, "/health") or {}).get("health") == "true"

    def is_leader(self):
        status = ask(self, "/v3/maintenance/status", b"{}")
        return bool(status) and status.get("leader") == status["header"]["member_id"]


class Muster:
    title = "muster"
    questions = ("register", "read", "cache")

    def __init__(self, folder, places, program):
        self.nodes = [MusterNode(folder / place.address, place, places) for place in places]
        self.agent = [str(program), "muster"]
        self.version = version(find_musterd(), "--version")

    def leader(self):
        """muster has none. The first node is the home node of the minority's clients."""
        return self.nodes[0]


class Etcd:
    title = "etcd"
    questions = ("register", "read", "local", "cache")

    def __init__(self, folder, places, program):
        self.nodes = [EtcdNode(folder / place.address, place, places) for place in places]
        self.agent = [str(program), "etcd"]
        self.version = version("etcd", "--version")

    def leader(self):
        return next((node for node in self.nodes if node.is_leader()), None)


class ZooKeeper:
    title = "ZooKeeper"
    questions = ("register", "read", "local", "cache")

    def __init__(self, folder, places, _program):
        # A node notices a cut after 3 s, as one of muster does. A read-only server grants only local sessions.
        ensemble = zookeeper_servers.Ensemble(
            folder, [place.address for place in places], [inside(place) for place in places], tick_ms=1000,
            settings={"syncLimit": 3, "initLimit": 5, "localSessionsEnabled": "true",
                      "localSessionsUpgradingEnabled": "true"},
            properties={"readonlymode.enabled": "true"})
        self.nodes, self.leader = ensemble.servers, ensemble.leader
        built = CACHE / "ap-or-cp"
        self.agent = [*zookeeper_servers.JAVA, "-cp", f"{built}/classes:{built}/dependency/*", "Agent"]
        self.version = version("dpkg-query", "-W", "-f=${Version}", "zookeeper")


SYSTEMS = {"muster": Muster, "etcd": Etcd, "zookeeper": ZooKeeper}
