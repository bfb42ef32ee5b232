"""Goal: when a node is cut off from its peers only, clients go to the others, and subscribers follow a change there.
No live instance is missing there, and a client that knows only that node keeps working.
Method: each client runs twice: with all nodes, and with the first. Each node is cut off in turn, since clients begin
at any. All clients share one address. The test prints how long each needs to follow."""
import time
import unittest

from agents import GROUP, NAMES, AgentTest, Host, addresses, next_port, settles, statuses
from cut_cluster import CutCluster, metric, wait_isolated

CUT_S = 30  # twice the lease of a client over HTTP


class CutOff(AgentTest):
    def setUp(self):
        ports = [next_port() for _ in range(3)]
        self.nodes = CutCluster(options=[("--nacos-listen", f"127.0.0.1:{port}") for port in ports])
        for node, port in zip(self.nodes, ports, strict=True):
            node.nacos_port = port
        self.enterContext(self.nodes)
        self.movers = [self.launch(name, addresses(*self.nodes)) for name in NAMES]
        self.stayers = [self.launch(name, addresses(self.nodes[0])) for name in NAMES]
        self.services = {"orders": self.movers, "local": self.stayers}
        self.started(self.movers + self.stayers)

    def all_follow(self, node, service, note):
        """Changes the service at `node`. Returns how long each of its subscribers needs to learn that."""
        began, agents, seconds = time.monotonic(), self.services[service], {}
        body = {"address": "127.0.0.1", "port": 1, "metadata": {"note": note}, "lease": {"duration_s": 3600}}
        self.assertIn(node.put(f"/v1/services/{service}/instances/marker", body).status, (200, 201))

        def follows(agent):
            agent.is_told([Host(1, note=note), *(Host(one.port) for one in agents)], GROUP, service)
            seconds[agent.name] = round(time.monotonic() - began, 1)
        self.each(agents, follows)
        return seconds

    def assert_listed(self, node, service):
        found = statuses(node, service)
        self.assertEqual({agent.name: found.get(agent.port) for agent in self.services[service]},
                         dict.fromkeys(NAMES, "UP"))

    def test_clients_move_if_they_can(self):
        for service, agents in self.services.items():
            self.each(agents, lambda agent, name=service: agent.ask("register", GROUP, name, Host(agent.port)))
            self.each(agents, lambda agent, name=service: agent.ask("subscribe", GROUP, name))
            self.all_follow(self.nodes[0], service, "first")
        self.nodes.wait_equal()
        for number, node in enumerate(self.nodes):
            with self.nodes.cut_off(node) as others:
                self.while_cut_off(node, others, f"change-{number}")
            for service in self.services:
                settles(lambda name=service: len(statuses(self.nodes[1], name)), len(NAMES) + 1, "the return of all")
                self.assert_listed(self.nodes[1], service)

    def while_cut_off(self, node, others, note):
        end = time.monotonic() + CUT_S
        moved = self.all_follow(others[0], "orders", note)
        wait_isolated(node)
        stayed = self.all_follow(self.nodes[0], "local", note)
        print(f"\n  {note}: seconds with all nodes {moved}, with one {stayed}", end=" ", flush=True)
        while time.monotonic() < end:
            self.assert_listed(others[1], "orders")
            self.assert_listed(self.nodes[0], "local")
            time.sleep(0.2)
        connected = sum(agent.has_grpc for agent in self.movers) * (1 if node is self.nodes[0] else 2)
        settles(lambda: sum(metric(other, "muster_nacos_instances") for other in others), connected,
                "the registrations at the other nodes")


if __name__ == "__main__":
    unittest.main(verbosity=2)
