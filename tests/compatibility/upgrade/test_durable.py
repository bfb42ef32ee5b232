"""Goal: durable data survives an upgrade, a rollback and a second upgrade, and mixed clusters agree on it.
Method: send the writes of tests/functional/durability to both daemons. EARLIER_MUSTERD has the path of the earlier
one."""
import itertools
import os
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[1] / folder)
             for folder in ("compatibility", "functional", "functional/durability", "support")]

import durable_writes as writes
import faulty_disk
import musterd
from consul_calls import Consul, consul_port
from disk_nodes import crash_and_restart, on_own_disks
from durable_writes import done
from musterd import eventually
from nodes import Cluster, Program

PATIENCE_S = 15


def renamed(suffix):
    return [write._replace(name=f"{write.name}-{suffix}") for write in writes.OF_INSTANCES]


class Durable(unittest.TestCase):
    today = earlier = None

    def start(self, *programs, config=writes.CONFIG):
        self.nodes = self.enterContext(on_own_disks(Cluster(*programs, config=config)))
        return self.nodes

    def check(self, chosen, when):
        for write, node in itertools.product(chosen, self.nodes):
            with self.subTest(write.name, when=when, at=node.program.path):
                write.check(node)

    def wait_equal(self):
        """The nodes' own verdict. Their `content` may differ between releases."""
        eventually(PATIENCE_S, lambda: self.assertEqual(
            {peer["registry"] for node in self.nodes for peer in node.get("/v1/diff").json()["peers"]}, {"equal"}))

    def test_the_database_does_not_undo_what_was_written_during_a_rollback(self):
        node, = self.start(self.earlier, config="")
        names = ("kept", "ended", "later")

        def drained():
            self.assertEqual([writes.count(node, name) for name in names], [1] * len(names))
            return [name for name in names if writes.overridden(node, name) == [True]]

        for name in names:
            done(writes.LEASED(node, name))
        node.change_to(self.today)
        for name in ("kept", "ended"):
            done(writes.DRAIN(node, name))
        node.change_to(self.earlier)
        self.assertEqual(drained(), ["kept", "ended"])
        done(writes.native("DELETE", "/drain")(node, "ended"))
        done(writes.DRAIN(node, "later"))
        node.change_to(self.today)
        self.assertEqual(drained(), ["kept", "later"])
        done(writes.native("DELETE", "/drain")(node, "kept"))
        crash_and_restart(self.nodes)
        self.assertEqual(drained(), ["later"])

    def test_upgrade_rollback_and_second_upgrade_keep_every_write(self):
        node, = self.start(self.earlier)
        sent = []
        for step, program in enumerate((self.today, self.earlier, self.today)):
            # Each write changes what the other release has stored.
            for write in renamed(step):
                write.prepare(node)
            node.change_to(program)
            self.check(sent, f"after change {step}")
            for write in renamed(step):
                done(write.send(node))
                sent.append(write)
        crash_and_restart(self.nodes)
        self.check(sent, "after the kill")
        self.assertEqual(list(Path(node.data_dir).rglob("*.damaged*")), [])

    def write_and_kill(self, node):
        """Returns the writes, which are in no snapshot. The node's next start is an upgrade."""
        chosen = (*writes.REGISTRATIONS, *writes.DEREGISTRATIONS, writes.REMOVE_CHECK)
        for write in chosen:
            write.prepare(node)
        node.change_to(self.earlier)
        for write in chosen:
            done(write.send(node))
        node.crash()
        node.program = self.today
        return chosen

    def test_a_second_upgrade_after_a_kill_keeps_the_last_writes(self):
        node, = self.start(self.today)
        chosen = self.write_and_kill(node)
        node.restart()
        self.check(chosen, "after the upgrade")
        crash_and_restart(self.nodes)
        self.check(chosen, "after the kill")

    def test_the_first_upgrade_works_on_a_full_disk(self):
        node, = self.start(self.earlier)
        chosen = self.write_and_kill(node)
        for start in range(2):
            if start:
                node.crash()
            node.disk.cause(faulty_disk.FULL)
            node.restart()
            self.check(chosen, f"after start {start} on the full disk")
        node.disk.repair()
        eventually(PATIENCE_S, lambda: done(writes.CHECKED(node, "later")))
        crash_and_restart(self.nodes)
        self.check(chosen, "after the repair")
        self.assertEqual(node.ids("later"), ["i"])

    def test_a_mixed_cluster_shows_the_writes_of_both_releases(self):
        nodes = self.start(self.today, self.earlier)
        for number, (first, second) in enumerate(itertools.product(nodes, repeat=2)):
            for write in renamed(number):
                write.prepare(first)
            self.wait_equal()
            for write in renamed(number):
                done(write.send(second))
            self.wait_equal()
            self.check(renamed(number), f"prepared by {first.program.path}, written by {second.program.path}")

    def test_both_releases_show_the_status_of_each_check(self):
        agents = [Consul(consul_port(node)) for node in self.start(self.today, self.earlier)]
        service = {"Name": "cart", "Check": {"CheckID": "a", "TTL": "1h"}}
        added = {"Name": "b", "ServiceID": "cart", "TTL": "1h"}
        steps = (("service/register", service, {"a": "critical"}),
                 ("check/pass/a", None, {"a": "passing"}),
                 ("check/register", added, {"a": "passing", "b": "critical"}),
                 ("check/warn/b", None, {"a": "passing", "b": "warning"}),
                 ("check/fail/a", None, {"a": "critical", "b": "warning"}),
                 ("check/pass/b", None, {"a": "critical", "b": "passing"}),
                 ("check/deregister/a", None, {"b": "passing"}),
                 ("service/register", service, {"a": "critical", "b": "passing"}),
                 ("check/deregister/b", None, {"a": "critical"}),
                 ("check/pass/a", None, {"a": "passing"}),
                 ("service/deregister/cart", None, {}))

        def both_show(states):
            status = ["DOWN" if "critical" in states.values() else "UP"] if states else []
            self.assertEqual([agent.states("cart") for agent in agents], [states] * 2)
            self.assertEqual([writes.statuses(node, "cart") for node in self.nodes], [status] * 2)

        for turns in itertools.product(range(2), repeat=4):  # which node takes which step
            for (number, (path, body, states)), at in zip(enumerate(steps), itertools.cycle(turns)):
                agents[at].put(f"agent/{path}", body)
                eventually(PATIENCE_S, lambda states=states: both_show(states), f"step {number} with the turns {turns}")
        self.wait_equal()

    def test_a_peer_that_has_not_synced_does_not_count_as_a_disk(self):
        node, peer = self.start(self.today, self.earlier)
        for name in ("drained", "removed"):
            done(writes.CHECKED(node, name))
        node.disk.cause(faulty_disk.FAILING)
        peer.disk.cause(faulty_disk.HANGING)
        self.assertEqual(writes.CHECKED(node, "new").status // 100, 5)
        self.assertEqual(writes.CANCEL(node, "removed").status // 100, 5)
        self.assertIn(writes.WARNING, writes.DRAIN(node, "drained").headers.get("muster-warning", ""))
        self.wait_equal()
        self.assertEqual((writes.overridden(peer, "drained"), peer.ids("removed")), ([True], []))


if __name__ == "__main__":
    faulty_disk.use_own_mounts()
    Durable.today, Durable.earlier = Program(musterd.binary()), Program(os.environ["EARLIER_MUSTERD"])
    unittest.main(verbosity=2)
