"""Servers for Nacos's clients. They, and the clients, run only under tests/support/isolated."""
import itertools
import json
import socket
import urllib.request

from servers import ROOT, Musterd, Process, StartFailed

GRPC_OFFSET = 1000
RNACOS = ROOT / "build" / "bench" / "rnacos-0.8.8" / "bin" / "rnacos"

# Nothing else runs in the namespace, and the kernel uses higher ports for outgoing connections.
_ports = itertools.count(10_000)


def next_port():
    """An unused port. So are the ports that Nacos derives from it."""
    if "isolated" not in dict(socket.if_nameindex()).values():
        raise StartFailed("this program must run under tests/support/isolated")
    return next(_ports)


class NacosNode(Musterd):
    """A musterd that also serves Nacos's clients."""

    def __init__(self, directory, core=None, options=()):
        self.nacos_port = next_port()
        super().__init__(directory, core, next_port(), ["--nacos-listen", f"127.0.0.1:{self.nacos_port}", *options])


class RNacos(Process):
    """r-nacos. It logs only warnings, and does not write metadata to disk. With `first`, it joins that server."""

    name = "r-nacos"

    def __init__(self, directory, core=None, first=None):
        super().__init__(directory, core, next_port())
        self.nacos_port = self.port
        self.first = first

    def command(self):
        return [str(RNACOS)]

    def whole_environment(self):
        cluster = {}
        if self.first:
            cluster = {"RNACOS_RAFT_NODE_ID": str(self.port),
                       "RNACOS_RAFT_JOIN_ADDR": f"127.0.0.1:{self.first.port + GRPC_OFFSET}"}
        return {"PATH": super().whole_environment()["PATH"], "RUST_LOG": "warn", "RNACOS_HTTP_PORT": str(self.port),
                "RNACOS_HTTP_CONSOLE_PORT": "0", "RNACOS_DATA_DIR": str(self.directory / "data"),
                "RNACOS_NAMING_INSTANCE_METADATA_PERSISTENCE_ENABLE": "false",
                "RNACOS_RAFT_NODE_ADDR": f"127.0.0.1:{self.port + GRPC_OFFSET}", **cluster}

    def ready(self):
        """A node is ready once it is a member. Of two nodes that join at the same time, one would stay outside."""
        if not self.answers("/health"):
            return False
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/nacos/v1/raft/metrics", timeout=5) as response:
            raft = json.load(response)
        membership = raft["membership_config"]
        settled = raft["current_leader"] and not membership["members_after_consensus"]
        return bool(settled) and raft["id"] in membership["members"] and raft["last_applied"] == raft["last_log_index"]
