"""Runs clusters of musterd and reads their state. Runs pairs of Spring servers that replicate to each other."""
import contextlib
import functools
import http.client
import json
import re
import subprocess
import sys

import load
import population as people
from servers import Group, Musterd, Spring, free_port
import waiting

READY_WITHIN_S = 180
SECRET = "the-secret-of-the-benchmark"  # with it, nodes also accept a node that is not in their list of peers
BATCH = 32  # registrations that `fill_all` pipelines on each connection
until = functools.partial(waiting.until, pause=0.005)  # some waits are measured


def document(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", path)
    answer = connection.getresponse()
    body = answer.read()
    connection.close()
    if answer.status != 200:
        raise load.LoadFailed(f"GET {path} answered {answer.status}")
    return json.loads(body)


def metrics(connection, headers=None):
    """The value of each series, by its name with the labels. Closes the connection."""
    with contextlib.closing(connection):
        connection.request("GET", "/metrics", headers=headers or {})
        answer = connection.getresponse()
        lines = answer.read().decode().splitlines()
    if answer.status != 200:
        raise load.LoadFailed(f"GET /metrics answered {answer.status}")
    series = (line.rsplit(" ", 1) for line in lines if line.startswith("muster_"))
    return {name: float(value) for name, value in series}


class Node(Musterd):
    """A musterd with a list of peers. `more` is added to its configuration."""

    ready_within = READY_WITHIN_S

    def __init__(self, directory, core=None, more=""):
        super().__init__(directory, core, free_port())
        self.more = more
        self.settings = self.directory / "musterd.toml"
        self.options = ["--config", str(self.settings)]

    def set_peers(self, ports):
        urls = ", ".join(f'"http://127.0.0.1:{port}"' for port in ports)
        self.settings.write_text(f'[cluster]\nsecret = "{SECRET}"\npeers = [{urls}]\n{self.more}\n', encoding="utf-8")

    def links(self, to=None):
        """Returns the open links of this node, or only those to the node `to`."""
        wanted = to and document(to.port, "/v1/peers")["node"]
        return [peer["link"] for peer in document(self.port, "/v1/peers")["peers"]
                if peer["link"] and wanted in (None, peer["node"])]

    def bytes_out(self):
        return sum(link["bytes_out"] for link in self.links())

    def bytes_in(self):
        return sum(link["bytes_in"] for link in self.links())

    def content(self):
        """The digest of its registry. Nodes with the same digest have the same registry."""
        return document(self.port, "/v1/diff")["content"]

    def says_equal(self, others):
        """Whether this node knows that `others` other nodes have the same registry. It learns that from their last
        beacons."""
        diff = document(self.port, "/v1/diff")
        return diff["equal"] and sum(peer["registry"] == "equal" for peer in diff["peers"]) >= others


class Cluster(Group):
    """Nodes that all know each other. They run during the `with` block."""

    def __init__(self, directory, count, cores=None):
        super().__init__(Node(directory / f"node-{number}", core=cores[number] if cores else None) for number in range(count))
        self.size = 0

    def __enter__(self):
        for node in self.nodes:
            node.set_peers([each.port for each in self.nodes])
        return self.start()

    def __exit__(self, *_):
        self.clean()  # nobody reads the snapshots that a stop would write

    def add(self, directory, core=None, more=""):
        """Creates a further node that connects to the others. The caller starts it."""
        node = Node(directory, core=core, more=more)
        node.set_peers([each.port for each in self.nodes])
        return node

    def wait_linked(self):
        others = len(self.nodes) - 1
        until(30, lambda: all(len(node.links()) == others for node in self.nodes), "the nodes to be linked")

    def fill(self, size):
        """Registers instances at all nodes until there are `size`, and waits until every node has all of them."""
        first, share = self.size, (size - self.size) // len(self.nodes)
        parts = [(first + index * share, size if index + 1 == len(self.nodes) else first + (index + 1) * share)
                 for index in range(len(self.nodes))]
        fill_all([(node, *part) for node, part in zip(self.nodes, parts)])
        self.size = size
        self.wait_equal()

    def equal(self):
        return len({node.content() for node in self.nodes}) == 1

    def wait_equal(self, seconds=120):
        until(seconds, self.equal, "all nodes to be equal")

    def wait_told(self, seconds=30):
        others = len(self.nodes) - 1
        until(seconds, lambda: all(node.says_equal(others) for node in self.nodes), "all nodes to know that they are equal")

    def bytes_out(self):
        return sum(node.bytes_out() for node in self.nodes)

    def kernel_bytes_out(self):
        """The TCP payload between the nodes, as the kernel counts it."""
        return sum(sent for _, _, sent in peer_sockets([node.pid() for node in self.nodes]))


def peer_sockets(pids):
    """The connections between these processes, as (local port, remote port, bytes sent)."""
    text = subprocess.run(["ss", "-tnpiHO", "state", "established"], stdout=subprocess.PIPE, text=True, check=True).stdout
    found = []
    for line in text.splitlines():
        owner = re.search(r"pid=(\d+)", line)
        ports = re.findall(r"127\.0\.0\.1\]?:(\d+)", line)
        sent = re.search(r"bytes_sent:(\d+)", line)
        if owner and int(owner.group(1)) in pids and len(ports) >= 2:
            found.append((int(ports[0]), int(ports[1]), int(sent.group(1)) if sent else 0))
    ends = {(local, remote) for local, remote, _ in found}
    return [one for one in found if (one[1], one[0]) in ends]


def fill_all(parts):
    """Registers at several servers at the same time, with one process for each. `parts`: (server, first, end)."""
    fillers = [subprocess.Popen([sys.executable, str(load.HERE / "population.py"),
                                 *map(str, (server.port, first, end, people.UNATTENDED_S, BATCH))])
               for server, first, end in parts if end > first]
    if any([filler.wait() for filler in fillers]):
        raise load.LoadFailed("registering failed")


class SpringPair(Group):
    """Two Spring servers that replicate to each other. Each connects to the other at its port in `through`."""

    def __init__(self, directory, ports, through, cores):
        super().__init__(Spring(directory / f"spring-{number}", core=cores[number], port=ports[number], options=[
            f"--eureka.client.service-url.defaultZone=http://127.0.0.1:{through[1 - number]}/eureka/"]) for number in (0, 1))


def warm(server, directory, seconds):
    """Sends requests of several kinds. A Java server is ten times slower until Java has compiled the code that they
    use."""
    requests = directory / "warm-up"
    if not requests.exists():
        numbers = range(1_000)
        people.write_requests(requests, [people.registration(number, version) for version in (1, 2) for number in numbers] +
                              [people.heartbeat(number) for number in numbers] +
                              [people.read(f"/eureka/apps/{people.service_of(number).upper()}") for number in range(50)])
    load.wrk(server.port, requests, seconds)
