#!/usr/bin/env python3
"""Goal: a cluster with a secret does not split during an upgrade, even while the secret is being replaced.
Method: after each step, all nodes must be linked and know each other's addresses. EARLIER_MUSTERD has the path of the
earlier daemon."""
import os
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional")]

import cluster
import musterd
from musterd import eventually
from nodes import Cluster, Node, Program

OLD, NEW = "the old secret of this cluster", "the new secret of this cluster"


class Secrets(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.earlier, cls.today = Program(os.environ["EARLIER_MUSTERD"]), Program(musterd.binary())

    def start(self, text):
        nodes = Cluster(*[self.earlier] * 3)
        for node in nodes:
            Path(node.folder, "secret").write_text(text, encoding="utf-8")
            node.config = f'[cluster]\nsecret_file = "{node.folder}/secret"\n'
        return self.enterContext(nodes)

    def check_together(self, *nodes):
        def check(node):
            node.linked_to(len(nodes) - 1)
            shown = node.peers()
            self.assertCountEqual(shown["nodes"], [f"http://{one.address}" for one in nodes if one is not node])
            self.assertTrue(all(peer["version"] and not peer.get("differing_settings") for peer in shown["peers"]))
            self.assertEqual(node.metric("muster_peer_messages_(?:refused|unknown)_total"), 0)
        for node in nodes:
            eventually(cluster.LINKED_SECONDS, lambda node=node: check(node), "the links")

    def test_comments_and_a_byte_order_mark_in_the_file_need_no_steps(self):
        for start in ("\ufeff", "# Ansible managed\r\n", "\ufeff# Ansible managed\r\n"):
            nodes = self.start(f"{start}{OLD}\r\n")
            for node in nodes:
                node.change_to(self.today)
                self.check_together(*nodes)

    def test_an_earlier_node_links_with_either_secret_whichever_side_dials(self):
        def run(program, config, *peers):
            return Node(program, cluster.free_port(), peers=[peer.address for peer in peers], config=config)
        today = self.today, f'[cluster]\nsecret = "{NEW}"\naccepted_secret = "{OLD}"\n'
        for secret in (OLD, NEW):
            earlier = self.earlier, f'[cluster]\nsecret = "{secret}"\n'
            for first, second in ((today, earlier), (earlier, today)):
                with run(*first) as called, run(*second, called) as caller:
                    self.check_together(called, caller)


if __name__ == "__main__":
    musterd.main()
