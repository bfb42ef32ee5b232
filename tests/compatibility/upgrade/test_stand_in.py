"""Goal: both daemons agree on who has an id after an old process has returned in place of a later one.
Method: the starts of stored/returns.py, each at the other node. EARLIER_MUSTERD has the path of the earlier daemon."""
import os
import sys
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder)
             for folder in ("compatibility", "compatibility/stored", "functional", "support")]

import musterd
import returns
from edge_names import native_path
from nodes import Cluster, Program
from returns import FIRST, RETURNED, SECOND, THIRD
from since_0_2 import done

PATIENCE_S = 30


class StandIn(unittest.TestCase):
    def test_it_gives_way_to_a_later_start_at_the_other_release(self):
        nodes = self.enterContext(Cluster(Program(musterd.binary()), Program(os.environ["EARLIER_MUSTERD"])))
        for service, (one, other) in (("forward", nodes.nodes), ("back", nodes.nodes[::-1])):
            path = native_path(service, "a")

            def expect(reply, incarnation, path=path):
                done(reply)
                musterd.eventually(PATIENCE_S, lambda: self.assertEqual(
                    [node.get(path).json().get("incarnation") for node in nodes], [incarnation] * 2))
            for node, incarnation in ((one, FIRST), (other, SECOND), (one, THIRD)):
                expect(returns.register(node, service, incarnation), incarnation)
            expect(other.delete(f"{path}?incarnation={THIRD}"), None)
            expect(returns.come_back(one, service, RETURNED), RETURNED)
            self.assertEqual(returns.replacement(other, service, SECOND), "left")
            expect(returns.come_back(other, service, SECOND + 1), SECOND + 1)
            nodes.wait_equal(PATIENCE_S)


if __name__ == "__main__":
    unittest.main(verbosity=2)
