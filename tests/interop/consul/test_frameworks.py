"""Goal: frameworks and gateways follow their instances, and never lose one that works, while their node restarts.
Method: go-kit itself and the stand-ins of stand_ins.py use one of three nodes, which is killed and started again."""
import itertools
import subprocess
import threading
import unittest

from programs import CHECKS, servers

# isort: split
import cluster
from check_targets import HttpTarget
from musterd import eventually
from stand_ins import PORT, Apisix, GrpcResolver, Kratos, Registrator

SOON_S = 45  # less than any program waits, so a blocking query that misses a change fails the test


class GoKit(subprocess.Popen):
    def __init__(self) -> None:
        super().__init__([servers.CACHE / "consul-libraries/gokit"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                         stderr=subprocess.DEVNULL, text=True)
        self.lists: list[set[str]] = []
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self) -> None:
        for line in self.stdout or ():
            self.lists.append(set(line.split()))

    def register(self, host: str, port: int) -> None:
        print("+", host, port, file=self.stdin, flush=True)

    def deregister(self, host: str, port: int) -> None:
        print("-", host, port, file=self.stdin, flush=True)

    def stop(self) -> None:
        self.kill()
        self.reader.join()


class Frameworks(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes = cluster.Cluster(3, CHECKS, ("--consul-listen", "127.0.0.1:0"))
        options = self.nodes[0].options
        options[options.index("127.0.0.1:0")] = f"127.0.0.1:{PORT}"
        self.enterContext(self.nodes)
        self.port = self.enterContext(HttpTarget(address="")).port
        self.gokit, self.kratos = self.enterContext(GoKit()), Kratos()
        self.addCleanup(self.gokit.stop)
        self.stand_ins = [self.kratos, Apisix(), GrpcResolver()]
        for one in self.stand_ins:
            self.addCleanup(one.over.set)
        self.lists = {"GoKit": self.gokit.lists} | {type(one).__name__: one.lists for one in self.stand_ins}

    def endpoints(self, hosts: list[str]) -> set[str]:
        return {f"{host}:{self.port}" for host in hosts}

    def expect(self, hosts: list[str]) -> None:
        def check() -> None:
            for name, lists in self.lists.items():
                self.assertEqual(lists[-1] if lists else set(), self.endpoints(hosts), name)
        eventually(SOON_S, check)

    def path_of(self, host: str) -> str:
        instances = self.nodes[1].get("/v1/services/orders").json()["instances"]
        return "/v1/services/orders/instances/" + next(one["id"] for one in instances if one["address"] == host)

    def follow(self, count: int, *writers: GoKit | Kratos | Registrator) -> None:
        hosts = [f"127.1.0.{number + 1}" for number in range(count + 1)]
        writer_of = dict(zip(hosts, itertools.cycle(writers)))
        leaving, *staying, new = hosts
        for host in leaving, *staying:
            writer_of[host].register(host, self.port)
        self.expect([leaving, *staying])
        self.nodes.wait_equal()
        marks = {name: len(lists) for name, lists in self.lists.items()}

        self.nodes[0].crash()
        self.nodes[1].put(self.path_of(leaving) + "/drain", {})
        self.nodes[0].restart()
        self.expect(staying)
        self.nodes[1].delete(self.path_of(leaving) + "/drain")
        writer_of[new].register(new, self.port)
        self.expect(hosts)
        writer_of[leaving].deregister(leaving, self.port)
        self.expect([*staying, new])
        self.nodes[1].patch(self.path_of(new) + "/metadata", {"weight": "0"})
        self.expect(staying)

        for name, lists in self.lists.items():
            self.assertEqual(self.endpoints(staying) - set.intersection(*lists[marks[name]:]), set(), name)
            self.assertLess(len(lists) - marks[name], 30, f"{name} spins")
        self.assertEqual([reply for one in self.stand_ins for reply in one.refusals], [])

    def test_two_instances_of_go_kit(self) -> None:
        self.follow(2, self.gokit)

    def test_two_instances_of_kratos(self) -> None:
        self.follow(2, self.kratos)

    def test_two_instances_of_registrator(self) -> None:
        self.follow(2, Registrator())

    def test_200_instances_of_all(self) -> None:
        self.follow(200, Registrator(), self.kratos, self.gokit)


if __name__ == "__main__":
    unittest.main(verbosity=2)
