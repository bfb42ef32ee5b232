"""Goal: Consul's clients keep their indexes and their instances through an upgrade and a rollback.
Method: real nodes of both programs. EARLIER_MUSTERD has the path of the earlier one."""
import os
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[1] / folder) for folder in ("compatibility", "functional", "support")]

from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from musterd import eventually
from nodes import Cluster, Program

CONFIG = '[checks]\nallow = ["127.0.0.0/24"]\n[consul]\nlisten = "127.0.0.1:0"\n'


class Upgrade(unittest.TestCase):
    def setUp(self) -> None:
        self.today, self.earlier = Program(os.environ["MUSTERD"]), Program(os.environ["EARLIER_MUSTERD"])

    def test_an_index_grows_with_each_change_at_old_and_new_nodes_in_turn(self) -> None:
        nodes = self.enterContext(Cluster(self.today, self.earlier, config=CONFIG))
        both = [Consul(consul_port(node)) for node in nodes]
        for path in "health/service/web", "catalog/services":
            index = 0
            for number, consul in enumerate(both * 3):
                consul.register("web", Tags=[f"tag{number}"])
                reply = consul.get(f"{path}?index={index}")
                self.assertIn(f"tag{number}", reply.text)
                self.assertGreater(reply.index, index)
                index = reply.index
            indexes = [index]
            for consul in both * 4:
                indexes.append(consul.get(f"{path}?index={indexes[-1]}&wait=10ms").index)
            self.assertEqual(indexes, sorted(indexes))
            self.assertEqual(indexes[-1], indexes[-3], "without a change, the client must come to wait at both")

    def test_an_index_and_a_definition_survive_a_rollback(self) -> None:
        node, = self.enterContext(Cluster(self.today, config=CONFIG))
        target, index = self.enterContext(HttpTarget()), 0
        check = {"HTTP": f"http://a:b@localhost:{target.port}", "Interval": "1.5s", "FailuresBeforeCritical": 3}
        Consul(consul_port(node)).register("web", Address="http://127.0.0.1", Tags=["t" * 5000], Check=check)
        for number, program in enumerate((self.today, self.earlier, self.today)):
            node.change_to(program)
            consul = Consul(consul_port(node))
            consul.register(f"new{number}")
            before, index = index, consul.get(f"catalog/services?index={index}").index
            self.assertGreater(index, before)
            eventually(15, lambda at=consul: self.assertEqual(at.states("web"), {"service:web": "passing"}))

    def test_a_service_that_was_published_as_loopback_stays_its_owners_until_that_registers_again(self) -> None:
        node, = self.enterContext(Cluster(self.earlier, config=CONFIG))
        Consul(consul_port(node)).register("web", Check={"TTL": "1h"})
        node.config += 'advertise_address = "127.0.0.9"\n'
        node.change_to(self.today)
        consul = Consul(consul_port(node))
        consul.put("agent/check/pass/service:web")
        self.assertEqual(list(consul.get("agent/services").json()), ["web"])
        consul.register("web", Check={"TTL": "1h"})
        self.assertEqual(consul.addresses("web"), ["127.0.0.9"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
