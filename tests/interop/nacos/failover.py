"""Goal: no live instance disappears and no subscriber keeps an old list, while nodes or a TCP balancer restart.
Method: three nodes. Each client runs twice: with the addresses of all nodes, and behind HAProxy. After each fault the
service changes, and every listener must learn that. Nodes are read throughout, and listeners keep all their lists."""
import itertools
import threading
import time
import unittest

from agents import GROUP, NAMES, AgentTest, Host, addresses, nacos_node, next_port, statuses
from cluster import Cluster
from http_exchange import Closed
from nacos_servers import GRPC_OFFSET
from servers import Process

LONGEST_LEASE_S = 60


class Balancer(Process):
    name = "haproxy"

    def __init__(self, directory, nodes):
        super().__init__(directory, port=next_port())
        self.nacos_port, self.nodes = self.port, nodes

    def command(self):
        lines = ["global", "maxconn 500", "defaults", "mode tcp", "option redispatch 1", "timeout connect 5s",
                 "timeout client 1h", "timeout server 1h"]
        for offset in 0, GRPC_OFFSET:
            lines += [f"listen port{offset}", f"bind 127.0.0.1:{self.port + offset}"]
            lines += [f"server node{node.port} 127.0.0.1:{node.nacos_port + offset}" for node in self.nodes]
        file = self.directory / "haproxy.conf"
        file.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return ["haproxy", "-db", "-f", str(file)]

    def ready(self):
        return self.answers("/nacos/v1/ns/operator/metrics")


class Failover(AgentTest):
    def setUp(self):
        ports = [next_port() for _ in range(3)]
        self.nodes = Cluster(0)
        self.nodes.nodes = [nacos_node(port, peers=[f"127.0.0.1:{one}" for one in ports]) for port in ports]
        self.enterContext(self.nodes)
        self.balancer = self.enterContext(Balancer(self.folder, self.nodes))
        self.agents = self.started([self.launch(name, servers) for name in NAMES
                                    for servers in (addresses(*self.nodes), addresses(self.balancer))])
        self.hosts = [Host(agent.port) for agent in self.agents]
        self.changes = itertools.count()
        self.seen = set()

    def all_learn_of_a_change(self, fault):
        print(f"\n  {fault}", end=" ", flush=True)
        marker = Host(1, note=f"change-{next(self.changes)}")
        body = {"address": marker.ip, "port": 1, "metadata": {"note": marker.note}, "lease": {"duration_s": 3600}}
        self.assertIn(self.nodes.up[0].put("/v1/services/orders/instances/marker", body).status, (200, 201))
        self.each(self.agents, lambda agent: agent.is_told([marker, *self.hosts], GROUP, "orders"))

    def note_statuses(self, done):
        while not done.wait(0.2):
            for node in self.nodes:
                try:
                    found = statuses(node, "orders")
                except (AssertionError, OSError, Closed):
                    continue  # it is down, or not ready
                self.seen |= {(agent.name, found.get(agent.port)) for agent in self.agents}

    def test_nothing_is_lost(self):
        self.each(self.agents, lambda agent: agent.ask("register", GROUP, "orders", Host(agent.port)))
        self.each(self.agents, lambda agent: agent.ask("subscribe", GROUP, "orders"))
        self.all_learn_of_a_change("all are registered")
        self.nodes.wait_equal()
        lists_before = {agent: len(agent.told[GROUP, "orders"]) for agent in self.agents}
        done = threading.Event()
        reader = threading.Thread(target=self.note_statuses, args=[done])
        reader.start()
        try:
            self.cause_faults()
        finally:
            done.set()
            reader.join()
        self.assertEqual(self.seen, {(name, "UP") for name in NAMES})
        for agent, first in lists_before.items():
            missed = {host for hosts in agent.told[GROUP, "orders"][first:] for host in set(self.hosts) - set(hosts)}
            self.assertEqual(missed, set(), agent.name)

    def cause_faults(self):
        self.nodes[0].crash()
        self.all_learn_of_a_change("a node is killed")
        self.nodes[0].restart()
        for number, node in enumerate(self.nodes):
            self.nodes.wait_linked()
            node.stop()
            node.restart()
            self.all_learn_of_a_change(f"node {number} has restarted")
        self.balancer.stop(at_once=True)
        self.balancer.start()
        leases_end = time.monotonic() + LONGEST_LEASE_S + 10
        self.all_learn_of_a_change("the balancer has restarted")
        # An instance that nobody renews since the fault would leave only now.
        time.sleep(max(0, leases_end - time.monotonic()))
        self.all_learn_of_a_change("a whole lease has passed")


if __name__ == "__main__":
    unittest.main(verbosity=2)
