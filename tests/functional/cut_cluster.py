"""Three nodes whose links pass through cables, so that a test can cut one off from its peers but not from clients."""
import contextlib
import itertools
import re

import cluster
from cable import Cable
from musterd import eventually


def metric(node, name):
    return float(re.search(rf"^{name} (\S+)$", node.get("/metrics").text, re.MULTILINE).group(1))


class CutCluster(cluster.Cluster):
    """`options` has the further options of each node."""

    def __init__(self, config=None, options=((), (), ())):
        super().__init__(0)
        ports = [cluster.free_port() for _ in options]
        self.cables = {(source, target): Cable(target) for source, target in itertools.permutations(ports, 2)}
        for port, own in zip(ports, options, strict=True):
            peers = [cable.address for (source, _), cable in self.cables.items() if source == port]
            self.nodes.append(cluster.Node(port, *own, peers=peers, config=config))

    def clean(self):
        try:
            super().clean()
        finally:
            for cable in self.cables.values():
                cable.close()

    @contextlib.contextmanager
    def cut_off(self, node):
        """Gives the other nodes. At the end, waits until all have the same registry again."""
        cables = [cable for ends, cable in self.cables.items() if node.port in ends]
        for cable in cables:
            cable.cut()
        yield [other for other in self.nodes if other is not node]
        for cable in cables:
            cable.heal()
        self.wait_linked()
        self.wait_equal()


def wait_isolated(node):
    def announces():
        assert node.get("/v1/services").headers.get("muster-isolated") == "true"
    eventually(30, announces, "the isolation")
