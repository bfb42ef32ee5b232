"""Runs several musterd as one cluster on loopback. Tests can crash, freeze and restart them, or delete their data."""
import contextlib
import os
import shutil

import musterd
import namespaces
from musterd import eventually
from servers import Group, free_port

LINKED_SECONDS = 60  # enough for a daemon with sanitizers on a busy machine
SNAPSHOTS = "[snapshot]\nperiod_ms = 200\n"


class Node(musterd.Daemon):
    """One node. Its port and its data directory stay the same when it starts again."""

    def __init__(self, port, *options, peers=(), config=None, environment=None, wrapper=(), credentials=None):
        for peer in peers:
            options += ("--peer", peer)
        super().__init__(*options, config=config, environment=environment, listen=f"127.0.0.1:{port}", credentials=credentials)
        self.port, self.wrapper = port, list(wrapper)

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def crash(self):
        """kill -9."""
        self.kill()

    def restart(self, wipe=False, wait_ready=True):
        """Starts the node again. `wipe` deletes its data directory first."""
        if wipe:
            shutil.rmtree(self.data_dir)
        return self.start(wait_ready)

    @contextlib.contextmanager
    def frozen(self):
        self.pause()
        try:
            yield
        finally:
            self.resume()

    def down(self):
        return not self.up()

    # ------------------------------------------------------------------------------------------ what it shows

    def peers(self):
        return self.get("/v1/peers").json()

    def linked_to(self, count):
        """Fails unless the node is ready, and has links to exactly `count` other nodes."""
        found = self.peers()
        linked = sum(1 for peer in found["peers"] if peer["linked"])
        if (found["state"], linked) != ("READY", count):
            raise AssertionError(f"{self.address}: {found['state']} with {linked} links, not READY with {count}")

    def entry(self, address):
        """The entry that /v1/peers has for this address."""
        return next(one for one in self.peers()["addresses"] if one["address"] == address)

    def ids(self, service):
        """The ids of the instances that the node lists, sorted."""
        reply = self.get(f"/v1/services/{service}")
        if reply.status not in (200, 404):
            raise AssertionError(f"{self.address}: {reply.status} {reply.raw[:300]!r}")
        return sorted(one["id"] for one in reply.json()["instances"]) if reply.status == 200 else []

    def causes(self, service, event="evicted"):
        """The node's events of this kind, as text."""
        return [str(one) for one in self.get(f"/v1/events?service={service}").json()["events"] if event in str(one)]


class Cluster(Group):
    """Nodes with the same list of peers. The end of the `with` block stops all of them."""

    def __init__(self, count=3, config=None, options=(), peers=None, credentials=None):
        ports = [free_port() for _ in range(count)]
        addresses = [f"127.0.0.1:{port}" for port in ports]
        super().__init__(Node(port, *options, peers=peers or addresses, config=config, credentials=credentials)
                         for port in ports)

    @property
    def up(self):
        return [node for node in self.nodes if not node.down()]

    def wait_linked(self, seconds=LINKED_SECONDS):
        nodes = self.up
        for node in nodes:
            eventually(seconds, lambda node=node: node.linked_to(len(nodes) - 1), "the cluster")

    def equal(self):
        """Fails unless all running nodes have the same registry, and report each other as equal. Nodes that never come
        back are reported as unreachable, and not compared."""
        diffs = [node.get("/v1/diff").json() for node in self.up]
        here = {diff["node"] for diff in diffs}
        found = {peer["registry"] for diff in diffs for peer in diff["peers"] if peer["node"] in here}
        if len({diff["content"] for diff in diffs}) != 1 or found - {"equal"}:
            raise AssertionError(f"not equal: {diffs}")

    def wait_equal(self, seconds=30):
        eventually(seconds, self.equal, "all nodes equal")


class SmallDisk(Node):
    """A node with a small disk of its own. The disk is in a mount namespace, and disappears with the process."""

    def inside(self, name):
        """The path by which this process can open a file on the node's disk."""
        return f"/proc/{self.process.pid}/root{self.folder}/disk/{name}"


@contextlib.contextmanager
def small_disk(port, megabytes, config):
    """Creates a node with a disk of this size."""
    node = SmallDisk(port, config=config)
    disk = os.path.join(node.folder, "disk")
    os.mkdir(disk)
    node.data_dir = os.path.join(disk, "data")
    script = f'mount -t tmpfs -o size={megabytes}m tmpfs "$0" && exec "$@"'
    node.wrapper = [*namespaces.unshare("--mount"), "sh", "-c", script, disk]
    with node:
        yield node
