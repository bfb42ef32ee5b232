"""The rounds of durable.py. Each causes faults while the owners write, and ends them again."""
import contextlib
import random
import shutil
import signal
import socket
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))

import owners
from faults import wait_until
from faulty_disk import FAILING, FULL, HANGING, UNSYNCED
from last_write import DESTROYED
from nemesis import Nemesis
from world import CLIENTS

RETENTION_S = 60  # the least that retention.tombstone_s allows
IN_FLIGHT_S = 0.5  # a write that is older has reached the connected peers
ROUNDS = ("calm", "kill_all", "partition", "restart_and_partition", "full_disk", "failing_disk", "no_disk", "old_image",
          "old_image_in_partition", "long_partition")


class Disasters:
    def __init__(self, nodes, switch, history, instances, seed):
        self.nodes, self.history, self.instances = nodes, history, instances
        self.nemesis = Nemesis(nodes, switch, history, seed)
        self.random = random.Random(seed)
        self.images = {node: [] for node in nodes}
        self.listener = None

    def run(self, name):
        """The checked port opens or closes first, so that the results of checks change during the faults."""
        if self.listener:
            self.listener.close()
        self.listener = None if self.listener else socket.create_server((CLIENTS, owners.CHECKED_PORT), backlog=4096)
        for node in self.nodes:
            if not self.images[node]:
                self.take_image(node)
        getattr(self, name)(self.random.choice(self.nodes))

    # ---------------------------------------------------------------------------------------------- steps

    def write(self, seconds, then_kill=(), instances=None):
        """The kill comes while writes are under way."""
        with owners.writing(instances or self.instances, self.nodes, self.random.random()):
            time.sleep(seconds)
            for node in then_kill:
                node.signal(signal.SIGKILL)
        for node in then_kill:
            node.kill()

    def start(self, *nodes):
        for node in nodes:
            node.launch()
        for node in nodes:
            node.wait_listening(60)
        if wait_until(60, lambda: all(node.ask("GET", "/v1/services")[0] == 200 for node in nodes)) is None:
            raise RuntimeError("a node does not serve after its start")

    def restart(self, node):
        if (code := node.stop()) != 0:
            self.history.find("bad_exit", node.address, f"SIGTERM ended it with {code}")
        self.start(node)

    @contextlib.contextmanager
    def isolated(self, node):
        others = [one.address for one in self.nodes if one is not node]
        heal = self.nemesis.cut(([node.address], others), (others, [node.address]))
        yield
        heal()

    def take_image(self, node):
        path = f"{node.folder}-image{len(self.images[node])}"
        with node.standing_still():
            self.images[node].append(shutil.copytree(node.data_dir, path))

    def start_from_image(self, node, alone_since):
        """What the node has acknowledged since it last reached its peers was only on the disk that this replaces."""
        shutil.rmtree(node.data_dir)
        shutil.copytree(self.random.choice(self.images[node]), node.data_dir)
        for instance in self.instances:
            for write in instance.writes:
                if write.node == node.number and write.ended > alone_since:
                    write.excuse = write.excuse or DESTROYED
        self.start(node)

    # ---------------------------------------------------------------------------------------------- rounds

    def calm(self, _node):
        self.write(2)

    def kill_all(self, node):
        self.write(1, then_kill=[node])
        self.write(1, then_kill=self.nodes)
        self.start(*self.nodes)

    def partition(self, node):
        with self.isolated(node):
            self.write(self.random.uniform(2, 7))

    def restart_and_partition(self, node):
        self.restart(node)
        with self.isolated(node):
            self.write(2, then_kill=[node])
        self.start(node)

    def full_disk(self, node):
        node.disk.cause(FULL)
        self.write(2, then_kill=self.nodes)
        self.start(*self.nodes)
        self.write(0.5)
        node.disk.repair()

    def break_disks(self, nodes, faults):
        for node in nodes:
            node.disk.cause(self.random.choice(faults))
        self.write(2, then_kill=self.nodes)
        for node in nodes:
            node.disk.repair()
        self.start(*self.nodes)

    def failing_disk(self, spared):
        self.break_disks([node for node in self.nodes if node is not spared], (FAILING, UNSYNCED, HANGING))

    def no_disk(self, _node):
        self.break_disks(self.nodes, (FULL, FAILING))

    def old_image(self, node):
        self.take_image(node)
        killed = time.monotonic() + 2
        self.write(2, then_kill=[node])
        self.start_from_image(node, killed - IN_FLIGHT_S)
        self.write(0.5)

    def old_image_in_partition(self, node):
        with self.isolated(node):
            began = time.monotonic()
            self.write(0.5, then_kill=[node])
            self.start_from_image(node, began)
            self.write(1.5)

    def long_partition(self, node):
        """Half of the instances get their last write at the beginning, so that it is older than the retentions."""
        busy = self.random.sample(self.instances, len(self.instances) // 2)
        with self.isolated(node):
            self.write(2)
            end = time.monotonic() + RETENTION_S + 3
            # A start begins the retentions again, so the other nodes keep running.
            self.write(2, then_kill=[node], instances=busy)
            self.start(node)
            self.write(2, instances=busy)
            self.restart(node)
            time.sleep(max(end - time.monotonic() - 2, 0))
            self.write(2, instances=busy)
