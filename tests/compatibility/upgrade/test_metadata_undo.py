"""Goal: an earlier daemon shows an undone metadata override as undone, also after it has accepted another value.
Method: one node of each kind. EARLIER_MUSTERD has the path of the earlier daemon."""
import os
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional")]

import musterd
from fleet import PATIENCE_S
from nodes import Cluster, Program

INSTANCE = "/v1/services/orders/instances/a"


class Undo(unittest.TestCase):
    def test_both_nodes_show_the_registered_values(self):
        nodes = self.enterContext(Cluster(Program(musterd.binary()), Program(os.environ["EARLIER_MUSTERD"])))
        today, earlier = nodes

        def expect(reply, **metadata):
            self.assertLess(reply.status, 300, reply.raw)
            musterd.eventually(PATIENCE_S, lambda: self.assertEqual(
                [node.get(INSTANCE).json().get("metadata") for node in nodes], [metadata, metadata]))

        expect(earlier.put(INSTANCE, {"metadata": {"weight": "100"}}), weight="100")
        expect(earlier.patch(INSTANCE + "/metadata", {"weight": "5", "note": "hot"}), weight="5", note="hot")
        expect(today.delete(INSTANCE + "/metadata"), weight="100")
        expect(earlier.put(INSTANCE, {"metadata": {"weight": "70", "note": "cold"}}), weight="70", note="cold")
        expect(earlier.patch(INSTANCE + "/metadata", {"weight": "5"}), weight="5", note="cold")
        expect(today.put(INSTANCE, {"metadata": {"weight": "80"}}), weight="5")
        nodes.wait_equal(PATIENCE_S)


if __name__ == "__main__":
    musterd.main()
