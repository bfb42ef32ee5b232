"""Nodes that change their program, and the names that each program accepts."""
import re

import cluster
import edge_names
import musterd
from edge_names import native_path


class Program:
    """One build of musterd. It is asked which names it accepts, so that any commit can be tested."""

    def __init__(self, path):
        self.path = path
        with Node(self, cluster.free_port()) as node:
            self.accepted = {key for key in edge_names.ALL if node.put(native_path(*key), {}).status == 201}
        assert self.accepted >= set(edge_names.ACCEPTED_BY_ALL), f"{path} refuses names that every release accepted"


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
    """Returns the result of `request(node)`, or None if the node restarts."""
    program = node.program
    try:
        result = request(node)
    except (OSError, musterd.http_exchange.Closed):
        return None
    return result if node.program is program else None
