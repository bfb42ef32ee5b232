"""Goal: the log tells when the registry is lost and when it is back, and each cluster's lists outlast the loss.
Method: nodes fail while agents use them."""
import re

from .base import Scenario, some

BEGIN, END = "no node responded", "responds, after"


def logged(agent):
    return re.findall(rf"({BEGIN}|{END}).*oldest list is \d+ s old", "\n".join(agent.log))


class Outages(Scenario):
    def test_each_outage_is_logged_at_its_begin_and_end(self):
        """In the second outage only the lists fail, as at a node that starts."""
        node = self.stand_in(orders=some(1))
        agent = self.agent(node, connect_timeout_ms=20_000, request_timeout_ms=20_000)
        self.soon_equal(lambda: agent.ids("orders"), ["i0"])
        node.rules = [lambda _: (503, {}, {})]
        self.soon(lambda: self.assertGreater(agent.ask("stats")["failures"], 3))
        self.soon_equal(lambda: logged(agent), [BEGIN])
        node.heal()
        self.soon_equal(lambda: logged(agent), [BEGIN, END])
        node.rules = [lambda one: (503, {}, {}) if one.path.endswith("/orders") else None]
        self.soon_equal(lambda: logged(agent), [BEGIN, END, BEGIN])
        agent.ask("register", service="shop", instance="s", interval_s=1, duration_s=600)
        self.soon(lambda: self.assertGreater(agent.state("shop", "s")["renewals"], 0))
        self.assertEqual(logged(agent), [BEGIN, END, BEGIN])
        node.heal()
        self.soon_equal(lambda: logged(agent), [BEGIN, END] * 2)

    def test_a_stream_ends_an_outage(self):
        node = self.stand_in(orders=some(1))
        node.stream, node.rules = "lists", [lambda _: (503, {}, {})]
        agent = self.agent(node, watch="true", ready_timeout_ms=100)
        agent.ask("find", service="orders")
        self.soon(lambda: self.assertIn(BEGIN, " ".join(agent.log)))
        node.rules = [lambda one: (503, {}, {}) if one.path.endswith("/orders") else None]
        self.soon(lambda: self.assertIn(END, " ".join(agent.log)))

    def test_two_clusters_share_a_cache_folder(self):
        nodes = [self.stand_in(orders=[one]) for one in some(2)]
        for number, node in enumerate(nodes):
            agent = self.agent(node, cache=self.cache)
            self.soon_equal(lambda agent=agent: agent.ids("orders"), [f"i{number}"])
            agent.ask("exit")
            agent.end()
            node.rules = [lambda _: (500, {}, {})]
        added = self.stand_in()  # the configured nodes may change
        added.rules = nodes[0].rules
        for configured, wanted in (([nodes[0]], ["i0"]), ([nodes[1], added], ["i1"])):
            agent = self.agent(*configured, cache=self.cache)
            self.soon_equal(lambda agent=agent: agent.ids("orders"), wanted)
