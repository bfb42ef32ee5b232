"""Goal: callers lose no live instance when a balancer restarts, or when the cluster restarts without its data.
Method: Python's client, which needs up to 30 s to return, registers an address that no node may probe. Listeners keep
all their lists. Without data, Java's clients are protected at once only if they call from another host, so they use the
namespace's second address."""
import time
import unittest

from agents import GROUP, NAMES, AgentTest, Host, addresses, nacos_node, next_port, settles, statuses
from cluster import Cluster
from failover import Balancer

REFILL_S = 45
CATCH_UP_S = 150  # a refill, and the longest pause of Java's first client after errors
OTHER_HOST = "198.18.0.1"  # see tests/support/isolated


class Restarts(AgentTest):
    def start_nodes(self, host="127.0.0.1"):
        ports = [next_port() for _ in range(3)]
        self.nodes = Cluster(0)
        self.nodes.nodes = [nacos_node(port, host, peers=[f"127.0.0.1:{one}" for one in ports]) for port in ports]
        self.enterContext(self.nodes)

    def start(self, names, servers):
        """Each client registers and subscribes."""
        agents = self.started([self.launch(name, servers) for name in names])
        for agent in agents:
            self.addCleanup(agent.kill)
        hosts = [Host(agent.port, ip="192.0.2.77") for agent in agents]
        for agent, host in zip(agents, hosts):
            agent.ask("register", GROUP, "orders", host)
            agent.ask("subscribe", GROUP, "orders")
        self.each(agents, lambda agent: agent.is_told(hosts, GROUP, "orders", CATCH_UP_S))
        return agents, hosts

    def assert_nobody_misses(self, agents, hosts, fault, note="after"):
        """After the fault, a new instance appears. Until all know it, each list must have all the others."""
        lists_before = {agent: len(agent.told[GROUP, "orders"]) for agent in agents}
        fault()
        marker = Host(1, note=note)
        body = {"address": marker.ip, "port": 1, "metadata": {"note": marker.note}, "lease": {"duration_s": 3600}}
        self.assertEqual(self.nodes[0].put("/v1/services/orders/instances/marker", body).status, 201)
        self.each(agents, lambda agent: agent.is_told([marker, *hosts], GROUP, "orders", CATCH_UP_S))
        for agent, first in lists_before.items():
            lists = agent.told[GROUP, "orders"][first:]
            self.assertEqual({host for told in lists for host in set(hosts) - set(told)}, set(), agent.name)

    def test_the_restart_of_a_balancer_removes_nothing_but_a_kill_does(self):
        self.start_nodes()
        balancer = self.enterContext(Balancer(self.folder, self.nodes))
        agents, hosts = self.start(["python", "python"], addresses(balancer))

        def restart():
            balancer.stop(at_once=True)
            balancer.start()
            end = time.monotonic() + 35  # by then a node has judged, and the clients have returned
            while time.monotonic() < end:
                self.assertEqual(statuses(self.nodes[0], "orders"), {host.port: "UP" for host in hosts})
                time.sleep(0.5)
        self.assert_nobody_misses(agents, hosts, restart)
        time.sleep(3)  # an end just after the return of others could be one more restart
        agents[0].kill()
        agents[1].is_told([Host(1, note="after"), hosts[1]], GROUP, "orders")

    def test_callers_keep_their_lists_while_a_cluster_without_data_refills(self):
        self.start_nodes(OTHER_HOST)
        agents, hosts = self.start(NAMES, addresses(*self.nodes, host=OTHER_HOST))
        settles(lambda: any("muster-refilling" in node.get("/v1/services").headers for node in self.nodes), False,
                "the new cluster is complete", 2 * REFILL_S)
        # A push after the refill gives each client a list with the real time.
        self.assert_nobody_misses(agents, hosts, lambda: None, "before")

        def restart():
            for node in self.nodes:
                node.crash()
            self.nodes.together(lambda node: node.restart(wipe=True))
            settles(lambda: len(statuses(self.nodes[0], "orders")), len(hosts), "all have registered again")
        self.assert_nobody_misses(agents, hosts, restart)


if __name__ == "__main__":
    unittest.main(verbosity=2)
