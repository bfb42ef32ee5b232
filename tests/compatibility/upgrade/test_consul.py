"""Goal: Consul's clients keep their indexes and their instances through an upgrade and a rollback.
Method: real nodes of both programs. EARLIER_MUSTERD has the path of the earlier one."""
import os
import ssl
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[1] / folder) for folder in ("compatibility", "functional", "support")]

from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from credentials import Authority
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

    def test_no_instance_with_an_https_check_goes_down_in_an_upgrade_or_a_rollback(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        system, unknown = (Authority(folder / name, name) for name in ("system", "unknown"))
        nodes = self.enterContext(Cluster(self.earlier, self.earlier, config=CONFIG))
        names: list[str] = []

        def register(prefix: str, signer: Authority) -> None:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*signer.issue("target"))
            target = self.enterContext(HttpTarget(context))
            for number in range(4):  # so that each node runs some of the checks
                names.append(f"{prefix}{number}")
                Consul(consul_port(nodes[0])).register(
                    names[-1], Check={"HTTP": f"https://127.0.0.1:{target.port}/", "Interval": "1s"})

        def all_are_checked_and_up() -> None:
            def shown(name: str) -> tuple[str, str]:
                instance = nodes[0].get(f"/v1/services/{name}/instances/{name}@127.0.0.1").json()
                return instance["status"], instance["check"].get("last", {}).get("at", "")
            for name in names:
                eventually(30, lambda name=name: self.assertTrue(shown(name)[0] == "UP" and shown(name)[1], name))

        register("stored", unknown)
        all_are_checked_and_up()
        for node in nodes:
            node.environment = {"SSL_CERT_FILE": system.file}
        nodes[0].change_to(self.today)
        register("new", system)
        for node, program in ((nodes[1], self.today), (nodes[0], self.earlier), (nodes[1], self.earlier)):
            all_are_checked_and_up()
            node.change_to(program)
        all_are_checked_and_up()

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
