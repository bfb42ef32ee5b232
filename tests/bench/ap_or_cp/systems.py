"""The three systems: their nodes, each in a network namespace, and the program of their services and callers."""
import json
import re
import subprocess
import urllib.request

import etcd_servers
import zookeeper_servers
from servers import CACHE, Musterd, find_musterd

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def java(project, main):
    built = CACHE / project
    return [*zookeeper_servers.JAVA, "-cp", f"{built}/classes:{built}/dependency/*", main]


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


class MusterNode(Musterd):
    ready_within = 60.0

    def __init__(self, directory, place, places):
        super().__init__(directory, port=8761)
        self.place, self.host, self.wrapper = place, place.address, place.inside
        self.options = ["--insecure", *(f"--peer={one.address}:{self.port}" for one in places)]

    def ready(self):
        return (ask(self, "/v1/diff") or {}).get("state") == "READY"


class EtcdNode(etcd_servers.Member):
    def __init__(self, directory, place, places):
        super().__init__(directory, None, places.index(place), [f"http://{one.address}:2380" for one in places])
        self.place, self.host, self.port = place, place.address, 2379

    def command(self):
        words = [word.replace("127.0.0.1", self.host) for word in super().command()]
        return [*self.place.inside, *words, "--pre-vote"]  # the default from 3.5 on

    def ready(self):
        return (ask(self, "/health") or {}).get("health") == "true"

    def is_leader(self):
        status = ask(self, "/v3/maintenance/status", b"{}")
        return bool(status) and status.get("leader") == status["header"]["member_id"]


class Muster:
    title = "muster"
    questions = ("register", "read", "cache", "eureka")
    shares_processes = False

    def __init__(self, folder, places, program):
        self.nodes = [MusterNode(folder / place.address, place, places) for place in places]
        self.agent = [str(program), "muster"]
        self.callers = [self.agent, java("ap-or-cp-eureka", "Caller")]
        self.version = version(find_musterd(), "--version")

    def leader(self):
        """muster has none. The first node is the home node of the minority's clients."""
        return self.nodes[0]


class Etcd:
    title = "etcd"
    questions = ("register", "read", "local", "cache")
    shares_processes = False

    def __init__(self, folder, places, program):
        self.nodes = [EtcdNode(folder / place.address, place, places) for place in places]
        self.agent = [str(program), "etcd"]
        self.callers = [self.agent]
        self.version = version("etcd", "--version")

    def leader(self):
        return next((node for node in self.nodes if node.is_leader()), None)


class ZooKeeper:
    title = "ZooKeeper"
    questions = ("register", "read", "local", "cache")
    shares_processes = True  # a JVM for each instance would be slow to start, and ZooKeeper ignores addresses

    def __init__(self, folder, places, _program):
        # A node notices a cut after 3 s, as one of muster does. A read-only server grants only local sessions.
        ensemble = zookeeper_servers.Ensemble(
            folder, [place.address for place in places], [place.inside for place in places], tick_ms=1000,
            settings={"syncLimit": 3, "initLimit": 5, "localSessionsEnabled": "true",
                      "localSessionsUpgradingEnabled": "true"},
            properties={"readonlymode.enabled": "true"})
        self.nodes, self.leader = ensemble.nodes, ensemble.leader
        for node, place in zip(self.nodes, places):
            node.place = place
        self.agent = java("ap-or-cp", "Agent")
        self.callers = [self.agent]
        self.version = version("dpkg-query", "-W", "-f=${Version}", "zookeeper")


SYSTEMS = {"muster": Muster, "etcd": Etcd, "zookeeper": ZooKeeper}
