#!/usr/bin/env python3
"""Goal: a cluster goes from an earlier daemon to today's and back, one node at a time, and no client notices.
Method: clients renew, write and read throughout. After each step, every node gets all the edge names that it accepts,
and then an ordinary write. EARLIER_MUSTERD has the path of the earlier daemon."""
import json
import os
import shutil
import sys
import time
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional")]

import edge_names
import musterd
from edge_names import native_path
from fleet import LEASE, PATIENCE_S, Fleet, eureka_list
from musterd import eventually
from nodes import Cluster, Program

INSTANCES = 1000
COMPARISON_PERIOD_S = 10  # a node compares this often without a reason
QUIET_S = LEASE["duration_s"] + LEASE["interval_s"]
FIRST_RELEASE = HERE.parent / "stored" / "releases" / "c67efda"


class Upgrade(unittest.TestCase):
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.earlier, cls.today = Program(os.environ["EARLIER_MUSTERD"]), Program(musterd.binary())

    def check_watchers(self, nodes):
        """Each node responds to the questions of the others."""
        for node in nodes:
            for path in ("/v1/watchers?service=a", "/v1/calls?service=a"):
                self.assertEqual(node.get(path).json()["missing_nodes"], [], f"{path} at {node.address}")

    def check_quiet(self, nodes):
        """Without writes, for longer than a lease: the nodes compare no more than usual, and repair nothing."""
        def counts():
            return [(node.metric("muster_comparisons_total"), node.metric("muster_repaired_records_total"))
                    for node in nodes]
        began, before = time.monotonic(), counts()
        time.sleep(QUIET_S)
        after = counts()
        # One more with each peer may follow from the last writes.
        usual = (time.monotonic() - began) // COMPARISON_PERIOD_S + 1 + len(nodes.nodes) - 1
        for node, (compared, repaired), (compared_after, repaired_after) in zip(nodes, before, after):
            self.assertLessEqual(compared_after - compared, usual, f"comparisons of {node.address}")
            self.assertEqual(repaired_after, repaired, f"repairs at {node.address}")

    def check_step(self, nodes, fleet, step):
        for home, node in enumerate(nodes):
            fleet.register_edges(home, f"{step}n{home}")
            # These become late and expire, which other kinds of messages report.
            service, name = edge_names.WIDER_SERVICES[0]
            fleet.send(home, "PUT", native_path(service, f"{name}-{step}-{home}-expires"),
                       {"lease": {"interval_s": 1, "duration_s": 3}})
            fleet.register_ordinary(home)
        with fleet.writing:
            fleet.settle()
            eventually(PATIENCE_S, lambda: self.check_watchers(nodes), "the list of watchers")
            if len({node.program for node in nodes}) > 1:
                with fleet.reading_seldom():
                    self.check_quiet(nodes)
                fleet.check_nodes()
            nodes.wait_equal(PATIENCE_S)
        for node in nodes:
            self.assertEqual(node.metric("muster_peer_messages_refused_total"), 0, node.address)
            self.assertEqual(node.metric("muster_unusable_records_total"), 0, node.address)
            self.assertEqual(node.metric("muster_defended_leases_total"), 0, f"{node.address}: false evictions")
        self.assertEqual(fleet.faults[:10], [])

    def roll(self, instances):
        nodes = self.enterContext(Cluster(*[self.earlier] * 3))
        try:
            with Fleet(nodes.nodes) as fleet:
                with fleet.writing:
                    for number in range(instances):
                        fleet.register_ordinary(number % 3)
                self.check_step(nodes, fleet, 0)
                steps = [(program, node) for program in (self.today, self.earlier) for node in nodes]
                for step, (program, node) in enumerate(steps, 1):
                    writes, reads = fleet.writes, fleet.reads
                    print(f"\n  step {step} of {len(steps)}: {node.address} goes "
                          f"{'forward' if program is self.today else 'back'}", end=" ", file=sys.stderr, flush=True)
                    node.change_to(program)
                    nodes.wait_linked()
                    eventually(PATIENCE_S, lambda writes=writes, reads=reads: self.assertTrue(
                        fleet.faults or (fleet.writes > writes + 100 and fleet.reads > reads + 12)), "traffic")
                    self.check_step(nodes, fleet, step)
        except AssertionError as error:
            error.add_note(f"The clients saw: {fleet.faults[:10]}{nodes.report()}")
            raise

    def test_forward_and_back(self):
        self.roll(INSTANCES)

    def test_forward_and_back_with_ten_times_the_instances(self):
        self.roll(10 * INSTANCES)

    def with_data_of_the_first_release(self, *programs):
        """Returns a cluster whose first node has this data, with names that no later release accepts, and the keys of
        its instances."""
        nodes = Cluster(*programs)
        shutil.copytree(FIRST_RELEASE / "data", nodes[0].data_dir)
        shown = json.loads((FIRST_RELEASE / "shown.json").read_text(encoding="ascii"))["instances"]
        return self.enterContext(nodes), [(one["service"].upper(), one["id"]) for one in shown]

    def check_lists(self, nodes, keys):
        for node in nodes:
            self.assertCountEqual(eureka_list(node), keys)

    def test_earlier_peers_get_all_old_data_and_keep_it_through_their_upgrade(self):
        nodes, keys = self.with_data_of_the_first_release(self.today, self.earlier, self.earlier)
        for number, node in enumerate(nodes):
            if number:
                node.change_to(self.today)
                nodes.wait_linked()
            self.assertEqual(nodes[0].put(native_path("later", f"i{number}"), {}).status, 201)
            keys.append(("LATER", f"i{number}"))
            eventually(PATIENCE_S, lambda: self.check_lists(nodes, keys), "the arrival of all instances")
            nodes.wait_equal(PATIENCE_S)
            if not number:
                self.check_quiet(nodes)

    def test_a_single_node_goes_back_with_all_old_data(self):
        # It has no peer that could make up for a refused snapshot.
        nodes, keys = self.with_data_of_the_first_release(self.today)
        node = nodes[0]
        self.assertEqual(node.put(native_path("later", "i"), {}).status, 201)
        self.assertEqual(node.put(native_path("later", "i") + "/drain", {"reason": "stays"}).status, 200)
        node.change_to(self.earlier)
        self.check_lists(nodes, [*keys, ("LATER", "i")])
        self.assertEqual(node.get(native_path("later", "i")).json()["override"]["reason"], "stays")
        self.assertEqual(list(Path(node.data_dir).glob("*.damaged")), [])


if __name__ == "__main__":
    musterd.main()
