"""Starts Nacos's clients and the nodes that they use, and sends the clients commands. README.md describes these."""
import os
import queue
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "functional"), str(HERE.parents[1] / "support")]

import cluster
from musterd import eventually
from nacos_servers import next_port
from servers import CACHE

NAMES = os.environ["NACOS_AGENTS"].split(",")
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xshare:auto", "-Xmx256m"]
START_S = 240  # enough for several JVMs that start together on a busy machine
PATIENCE_S = 50  # Python's client registers again after 30 s. A lease is longer, so its end cannot pass a test
GROUP = "DEFAULT_GROUP"


class Host(NamedTuple):
    """An instance, as agents read and write it."""

    port: int
    cluster: str = "DEFAULT"
    weight: float = 1.0
    note: str = "订单&a=b+c%20"
    healthy: bool = True
    ip: str = "127.0.0.1"

    def __str__(self):
        return f"{self.ip},{self.port},{self.cluster},{self.weight},{self.note}"

    @staticmethod
    def all_in(words):
        rows = (word.split(",") for word in words)
        return sorted(Host(int(port), zone, float(weight), note, healthy.lower() == "true", ip)
                      for ip, port, zone, weight, note, healthy in rows)


class Refused(AssertionError):
    """The client reported an error."""


class Agent:
    """One client in its own process. It ends with the thread that made it. It runs here, or on `host`, which is one of
    tests/support/routed_hosts.py."""

    def __init__(self, name, folder, servers="", *, properties=None, environment=None, arguments=(), host=None):
        self.name = name
        self.has_grpc = name not in ("node", "go-1") and not name.startswith("java-1")
        self.folder = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=folder))
        self.replies = queue.Queue()
        self.told = {}  # for each group and service, all lists that its listener got
        self.port = next_port()
        # Clients read cloud credentials from the environment and the home folder, so they get neither.
        variables = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LC_ALL": "C.UTF-8",
                     "AGENT_SERVERS": servers, "AGENT_NAMESPACE": "", **(environment or {})}
        # The process holds `port` open, as its service would, until it dies.
        service = host.listen(self.port) if host else socket.create_server(("127.0.0.1", self.port))
        with service, open(self.folder / "log", "wb") as log:
            command = [*(host.inside if host else ()), *self._command(properties or {}), *arguments]
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            encoding="utf-8", errors="replace", cwd=self.folder, env=variables,
                                            pass_fds=[service.fileno()])
        threading.Thread(target=self._listen, daemon=True).start()

    def _command(self, properties):
        built = CACHE / f"nacos-{self.name}"
        others = {"go": [built / "agent"], "go-1": [CACHE / "nacos-go" / "agent", "1"],
                  "node": ["node", built / "agent.js"],
                  "python": [built / "bin" / "python", HERE / "python" / "agent.py"]}
        defines = [f"-D{key}={value}" for key, value in {"user.home": self.folder, **properties}.items()]
        return others.get(self.name) or [*JAVA, *defines, "-cp", f"{built}/classes:{built}/lib/*",
                                         "muster.interop.Agent"]

    def _listen(self):
        with self.process.stdout as lines, open(self.folder / "output", "w", buffering=1, encoding="utf-8") as output:
            for line in lines:
                output.write(line)
                mark, *words = line.split() or [""]
                if mark == "!":
                    self.told.setdefault((words[0], words[1]), []).append(Host.all_in(words[2:]))
                elif mark in ("=", "?"):
                    self.replies.put((mark, words))
        self.replies.put((None, None))

    def reply(self, seconds=START_S):
        try:
            mark, words = self.replies.get(timeout=seconds)
        except queue.Empty:
            raise RuntimeError(f"{self.name} wrote nothing for {seconds} s; see {self.folder}") from None
        if mark is None:
            raise RuntimeError(f"{self.name} ended; see {self.folder}")
        if mark == "?":
            raise Refused(f"{self.name}: {' '.join(words)}")
        return words

    def ask(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return self.reply()

    def query(self, group, service, *clusters):
        return Host.all_in(self.ask("query", group, service, *clusters))

    def finds(self, hosts, group, service, *clusters):
        """Waits until a query returns exactly these."""
        settles(lambda: self.query(group, service, *clusters), sorted(hosts), f"{self.name} finds {group} {service}")

    def is_told(self, hosts, group, service, seconds=PATIENCE_S):
        """Waits until the latest list of its listener has exactly these."""
        settles(lambda: self.told.get((group, service), [None])[-1], sorted(hosts), f"{self.name} is told of {service}",
                seconds)

    def quit(self):
        self.process.stdin.close()
        self.process.wait(timeout=START_S)

    def kill(self):
        self.process.kill()
        self.quit()


def settles(read, wanted, what, seconds=PATIENCE_S):
    """Waits until `read` returns `wanted`."""
    def compare():
        if (found := read()) != wanted:
            raise AssertionError(f"{found}, not {wanted}")
    eventually(seconds, compare, what, pause=0.1)  # the clients need the processor


def nacos_node(port=None, host="127.0.0.1", **options):
    """A node that is not started yet. Its Nacos port is `nacos_port`."""
    nacos_port = next_port()
    exposed = () if host == "127.0.0.1" else ("--insecure",)
    node = cluster.Node(port or next_port(), "--nacos-listen", f"{host}:{nacos_port}", *exposed, **options)
    node.nacos_port = nacos_port
    return node


def addresses(*servers, host="127.0.0.1"):
    return ",".join(f"{host}:{server.nacos_port}" for server in servers)


def statuses(node, service):
    """The status of each instance that the native API lists, by port."""
    reply = node.get(f"/v1/services/{service}")
    assert reply.status in (200, 404), reply.status
    return {one["port"]: one["status"] for one in reply.json().get("instances", [])}


class AgentTest(unittest.TestCase):
    """Keeps the logs of its agents in the cache, in a folder with the names of the class and the agents."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = CACHE / "nacos-logs" / f"{cls.__module__}.{cls.__name__}" / "+".join(NAMES)
        shutil.rmtree(cls.folder, ignore_errors=True)
        cls.folder.mkdir(parents=True)

    @classmethod
    def launch(cls, name, servers="", **options):
        agent = Agent(name, cls.folder, servers, **options)
        cls.addClassCleanup(agent.kill)
        return agent

    @staticmethod
    def started(agents):
        for agent in agents:
            agent.reply()
        return agents

    def each(self, agents, check):
        """Calls `check` for all agents at the same time, and reports each failure."""
        with ThreadPoolExecutor(max(len(agents), 1)) as pool:
            for agent, running in [(agent, pool.submit(check, agent)) for agent in agents]:
                with self.subTest(agent.name):
                    running.result()
