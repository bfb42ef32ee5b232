"""Goal: callers follow a split and tell the node what they see, and an operator can undo a cancel. Method: agents use a
real daemon. The shared cases and each library's own tests have the details."""
from stand_in import instance

from .base import Scenario

SPLIT = "/v1/services/orders/split"
PICKS = 2000
LONG_EJECTION = {"eject_ms": 60_000, "eject_max_ms": 60_000}


class WithOrders(Scenario):
    def start_orders(self, node, version, count, zone="here"):
        """Registers instances whose ids begin with their version."""
        for number in range(count):
            document = {"address": "127.0.0.1", "port": 8000 + number, "status": "UP", "zone": zone,
                        "metadata": {"version": version}}
            self.assertLess(node.put(f"/v1/services/orders/instances/{version}-{number}", document).status, 300)

    def split(self, node, agent, percent):
        """Gives version 2 this share, and waits until the agent knows that."""
        self.assertEqual(node.put(SPLIT, {"shares": {"2": percent}}).status, 200)

        def shares():
            return {one["metadata"].get("muster-share") for one in agent.ask("find", service="orders")["instances"]}
        self.soon_equal(shares, {f"{percent} version", f"{100 - percent} others"}, "the split")

    def report(self, agent, name, success, count):
        return agent.ask("report", service="orders", instance=name, success=success, count=count)["ejected"]


class Shares(WithOrders):
    watches = True

    def test_a_version_gets_its_share_from_a_caller_that_prefers_a_zone(self):
        """The caller's zone has only old instances, or only new ones."""
        for new, old, zone in ((1, 9, "old"), (9, 1, "old"), (1, 9, "new"), (9, 1, "new")):
            node = self.daemon()
            self.start_orders(node, "1", old, "old")
            self.start_orders(node, "2", new, "new")
            agent = self.agent(node, zone=zone)
            self.split(node, agent, 5)
            for policy in ("automatic", "round_robin", "adaptive"):
                picks = agent.ask("pick", service="orders", policy=policy, count=PICKS)["picks"]
                percent = 100 * sum(name.startswith("2-") for name in picks) / PICKS
                self.assertAlmostEqual(percent, 5, delta=1, msg=(new, old, zone, policy))

    def test_a_key_stays_with_its_version_while_instances_start(self):
        node = self.daemon()
        self.start_orders(node, "1", 3)
        self.start_orders(node, "2", 1)
        agent = self.agent(node)
        self.split(node, agent, 30)

        def versions():
            return [agent.ask("pick", service="orders", policy="consistent_hash", key=f"user-{number}")["picks"][0][0]
                    for number in range(50)]
        before = versions()
        self.assertEqual(set(before), {"1", "2"})
        self.start_orders(node, "2", 6)
        self.soon_equal(lambda: len(agent.ids("orders")), 9, "the new instances")
        self.assertEqual(versions(), before)


class Reports(WithOrders):
    def test_the_node_shows_an_ejection(self):
        node = self.daemon()
        self.start_orders(node, "1", 3)
        agent = self.agent(node, **LONG_EJECTION)
        self.assertEqual(self.report(agent, "1-2", False, 3), ["1-2"])

        def avoided():
            return [(one["service"], one["id"], one["avoided_by"]) for one in node.get("/v1/alerts").json()["avoided"]]
        self.soon_equal(avoided, [("orders", "1-2", 1)], "the ejection")

    def test_the_node_learns_how_the_calls_to_each_version_end(self):
        node = self.daemon()
        self.start_orders(node, "1", 2)
        self.start_orders(node, "2", 1)
        agent = self.agent(node)
        self.split(node, agent, 5)
        for name, success, count in (("2-0", True, 8), ("2-0", False, 2), ("1-0", True, 30), ("1-1", False, 1)):
            self.report(agent, name, success, count)

        def counts():
            return [(one["version"], one["calls"], one["failures"]) for one in node.get(SPLIT).json()["versions"]]
        self.soon_equal(counts, [("2", 10, 2), (None, 31, 1)], "the counts")

    def test_a_caller_without_trouble_sends_no_report(self):
        """A stand-in logs the requests. A second caller's two reports show that a whole period has passed."""
        instances = [instance(name) for name in "abc"]
        calm_node, other_node = self.stand_in(orders=instances), self.stand_in(orders=instances)
        other_node.rules = [lambda one: (204, b"", {}) if one.path == "/v1/reports" else None]
        calm, other = self.agent(calm_node), self.agent(other_node, **LONG_EJECTION)
        calm.ask("pick", service="orders", count=100)
        for success, count in ((True, 100), (False, 2), (True, 1)):
            self.report(calm, "a", success, count)
        self.report(other, "a", False, 3)
        self.soon(lambda: self.assertGreaterEqual(len(other_node.asked("POST", "^/v1/reports$")), 2), "two reports")
        self.some_polls(calm)
        self.assertEqual(calm_node.asked("POST"), [])

    def test_a_node_that_knows_no_reports_is_not_avoided(self):
        node = self.stand_in(orders=[instance(name) for name in "abc"])
        agent = self.agent(node, **LONG_EJECTION)
        self.report(agent, "a", False, 3)
        self.soon(lambda: self.assertTrue(node.asked("POST", "^/v1/reports$")), "a report")
        self.some_polls(agent)
        warnings = [line for line in agent.log if "ejected from orders" not in line]  # C++ logs the ejection itself
        self.assertEqual((agent.ask("stats")["failures"], warnings), (0, []))


class Restoring(Scenario):
    def test_a_cancelled_instance_returns_only_if_it_is_restored(self):
        node = self.daemon()
        agent = self.agent(node)
        for name in ("back", "out"):
            agent.ask("register", service="shop", instance=name, port=1, status="UP", interval_s=1, duration_s=30)
            self.assertEqual(node.delete(f"/v1/services/shop/instances/{name}").status, 204)
        for name in ("back", "out"):
            self.soon_state(agent, "shop", name, state="cancelled")
        self.assertEqual(node.put("/v1/services/shop/instances/back/restore").status, 204)
        beats = self.soon_state(agent, "shop", "back", state="registered")["renewals"]
        self.soon(lambda: self.assertGreaterEqual(agent.state("shop", "back")["renewals"], beats + 3), "heartbeats")
        listed = node.get("/v1/services/shop").json()["instances"]
        self.assertEqual([(one["id"], one["status"]) for one in listed], [("back", "UP")])
        self.assertEqual(agent.state("shop", "out")["state"], "cancelled")

    def test_a_program_that_waits_for_a_restore_can_end(self):
        node = self.daemon()
        agent = self.agent(node, drain_ms=60_000)
        agent.ask("register", service="shop", instance="s", status="UP", interval_s=1, duration_s=30)
        node.delete("/v1/services/shop/instances/s")
        self.soon_state(agent, "shop", "s", state="cancelled")
        agent.terminate()
        self.assertEqual(agent.end(), 0)
