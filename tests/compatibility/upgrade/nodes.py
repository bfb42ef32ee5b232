"""Nodes that change their program, and what each program accepts and reads."""
import re
import subprocess

import cluster
import edge_names
import musterd
from edge_names import native_path


class Program:
    """One build of musterd. It is asked which names it accepts, so that any commit can be tested."""

    def __init__(self, path):
        self.path = path
        version = subprocess.check_output([path, "--version"], text=True).split()[1]
        # From 0.2 on, a node reads every name that any version accepted, and withholds what a peer cannot read.
        self.tolerant = version != "0.1.0"
        release = tuple(map(int, version.split(".")[:2]))
        self.has_checks, self.has_owners = release >= (0, 3), release >= (0, 4)
        with Node(self, cluster.free_port()) as node:
            self.accepted = {key for key in edge_names.ALL if node.put(native_path(*key), {}).status == 201}
        assert self.accepted >= set(edge_names.ACCEPTED_BY_ALL), f"{path} refuses names that every release accepted"

    def reads(self, edge):
        """`edge` is one of edge_names.ALL, or None for an ordinary name."""
        return self.tolerant or edge is None or edge in self.accepted or edge in edge_names.NOT_FOR_PATHS

    def reads_names(self, service, instance_id):
        """For names that edge_names.ALL lacks: they count as the edge with the same kind of characters."""
        if not service.isascii():
            return self.reads(edge_names.WIDER_SERVICES[0])
        return self.reads(edge_names.NOT_FOR_XML[0] if "\uffff" in instance_id else None)


class Node(cluster.Node):
    def __init__(self, program, port, **options):
        super().__init__(port, **options)
        self.program = program

    def command(self):
        return [self.program.path, *super().command()[1:]]

    def change_to(self, program):
        self.stop()
        self.program = program
        self.restart()

    def metric(self, name):
        """The sum of all series whose name matches, or 0."""
        return sum(map(float, re.findall(rf"^(?:{name})(?:{{.*}})? (\S+)$", self.get("/metrics").text, re.MULTILINE)))


class Cluster(cluster.Cluster):
    """One node for each of the programs."""

    def __init__(self, *programs, config=None):
        ports = [cluster.free_port() for _ in programs]
        peers = [f"127.0.0.1:{port}" for port in ports]
        self.nodes = [Node(program, port, peers=peers, config=config) for program, port in zip(programs, ports)]

    def report(self):
        return "".join(f"\n--- {node.address}, {node.program.path}\n{node.log_tail(15)}" for node in self)


def attempt(node, request):
    """Returns the result of `request(node)` and the program that gave it, or None twice if the node restarts."""
    program = node.program
    try:
        result = request(node)
    except (OSError, musterd.http_exchange.Closed):
        return None, None
    return (result, program) if node.program is program else (None, None)
