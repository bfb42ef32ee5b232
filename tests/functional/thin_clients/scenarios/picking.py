"""Goal: calls are spread by weight over the instances that are ready for calls. Method: agents pick endpoints of a
stand-in, and report the results of calls. One test drains an instance at a real daemon. The shared cases of the clients
test the details."""
from collections import Counter

from agent import AgentError
from muster.hashing import Owners
from stand_in import instance

from .base import Scenario, names, some


class Weights(Scenario):
    def test_round_robin_is_smooth(self):
        """Goal: with weights 5, 1 and 1, any seven picks in a row contain the instances 5, 1 and 1 times, in mixed
        order. Method: picks 70 times."""
        node = self.stand_in(smooth=[instance("a", weight=5), instance("b", weight=1), instance("c", weight=1)])
        picks = "".join(self.agent(node).ask("pick", service="smooth", count=70)["picks"])
        for at in range(0, 70, 7):
            self.assertEqual(Counter(picks[at:at + 7]), {"a": 5, "b": 1, "c": 1}, picks)
        self.assertNotIn("aaaaaa", picks)

    def test_programs_that_start_together_call_different_instances(self):
        """Goal: programs with few calls do not all call the same instance. Method: compares the first picks of ten
        agents."""
        node = self.stand_in(first=some(5))
        agents = [self.agent(node, client_id=f"c{number}") for number in range(10)]
        picks = [agent.ask("pick", service="first")["picks"][0] for agent in agents]
        self.assertGreater(len(set(picks)), 1, picks)

    def test_round_robin_continues_when_the_list_changes(self):
        """Goal: calls are spread over all instances even if the list changes all the time. Method: the list changes
        after each pick."""
        node = self.stand_in(turns=some(4))
        agent = self.agent(node)
        picks = []
        for number in range(8):
            picks += agent.ask("pick", service="turns")["picks"]
            node.has("turns", *some(4, metadata={"n": str(number)}))
            self.soon_equal(lambda number=number: agent.ask("find", service="turns")["instances"][0]["metadata"], {"n": str(number)})
        self.assertEqual(Counter(picks), {f"i{number}": 2 for number in range(4)})


class ConsistentHash(Scenario):
    def test_callers_in_all_languages_agree_on_the_owner_of_a_key(self):
        """Goal: instances can cache data by key, whatever the language of their callers. Method: an agent picks for 50 keys; the hashing of
        the Python client computes the expected instances. Then one instance leaves, and only its keys move."""
        found = [instance(name, weight=weight) for name, weight in (("10.0.0.1:80", 100), ("10.0.0.2:80", 300), ("用户中心", 100), ("😀", 200), ("～", 100))]
        node = self.stand_in(cached=found)
        agent = self.agent(node)
        keys = [f"用户 {number}" for number in range(50)]
        picked = lambda: {key: agent.ask("pick", service="cached", policy="consistent_hash", key=key)["picks"][0] for key in keys}  # noqa: E731
        before = picked()
        self.assertEqual(before, owners(found, keys))
        node.has("cached", *found[1:])
        self.soon(lambda: self.assertEqual(len(agent.ids("cached")), 4), "the new list")
        after = picked()
        self.assertEqual(after, owners(found[1:], keys))
        self.assertEqual({key for key in keys if before[key] != after[key]}, {key for key in keys if before[key] == "10.0.0.1:80"})


def owners(instances, keys):
    weights = {one["id"]: int(one["metadata"]["weight"]) for one in instances}
    table = Owners(sorted(weights.items()))
    return {key: table.of(key, weights) for key in keys}


class Callable(Scenario):
    def test_only_instances_that_can_be_called(self):
        """Goal: only instances that are UP and have a port are picked. Method: the list has an instance with each
        status, one without a port, and one with only a secure port."""
        node = self.stand_in(mixed=[*(instance(status, status=status) for status in ("UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN")),
                                    instance("portless", port=None), instance("secure", port=None, secure_port=443)])
        agent = self.agent(node)
        self.assertEqual(set(agent.ask("pick", service="mixed", count=20)["picks"]), {"UP"})
        self.assertEqual(set(agent.ask("pick", service="mixed", count=20, secure=True)["picks"]), {"secure"})
        self.assertEqual(len(agent.ids("mixed")), 7, "the list shows all")

    def test_the_error_says_why_there_is_no_endpoint(self):
        """Goal: the error says why nothing can be picked. Method: one service has no instances, and another one has no
        instance that is UP."""
        node = self.stand_in(starting=[instance("s", status="STARTING")], empty=[])
        agent = self.agent(node)
        for service in ("empty", "starting"):
            with self.assertRaises(AgentError) as raised:
                agent.ask("pick", service=service)
            self.assertIn(service, str(raised.exception))
            self.assertGreater(len(str(raised.exception)), 30)

    def test_a_drained_instance_gets_no_calls(self):
        """Goal: a drained instance gets no calls until the drain ends. Method: a real daemon drains an instance, and
        ends the drain."""
        daemon = self.daemon()
        agent = self.agent(daemon)
        for name in ("a", "b"):
            agent.ask("register", service="drained", instance=name, port=80, status="UP", interval_s=1, duration_s=3)
        picked = lambda: set(agent.ask("pick", service="drained", count=10)["picks"])  # noqa: E731
        self.soon_equal(picked, {"a", "b"})
        daemon.put("/v1/services/drained/instances/a/drain", {"reason": "test"})
        self.soon_equal(picked, {"b"})
        found = {one["id"]: one["status"] for one in agent.ask("find", service="drained")["instances"]}
        self.assertEqual(found, {"a": "OUT_OF_SERVICE", "b": "UP"})
        beats = agent.state("drained", "a")["renewals"]
        self.soon(lambda: self.assertGreater(agent.state("drained", "a")["renewals"], beats + 1), "heartbeats go on")
        self.assertEqual(picked(), {"b"}, "heartbeats do not end a drain")
        daemon.delete("/v1/services/drained/instances/a/drain")
        self.soon_equal(picked, {"a", "b"})


class Ejection(Scenario):
    def test_a_failing_endpoint_is_ejected_for_a_while(self):
        """Goal: three failures in a row eject an endpoint, and later it is picked again. Method: the agent reports
        failures, and then picks until the endpoint is back."""
        agent = self.agent(self.stand_in(fails=some(4)), eject_ms=1500, eject_max_ms=3000)
        report = lambda success, count=1: agent.ask("report", service="fails", instance="i1", success=success, count=count)["ejected"]  # noqa: E731
        picked = lambda: set(agent.ask("pick", service="fails", count=8)["picks"])  # noqa: E731
        self.assertEqual(report(False, 2), [])
        self.assertEqual(report(True), [])
        self.assertEqual(report(False, 2), [], "a success between the failures")
        self.assertEqual(report(False), ["i1"])
        self.assertEqual(picked(), {"i0", "i2", "i3"})
        self.soon(lambda: self.assertIn("i1", picked()), "back")
        self.assertEqual(report(False), ["i1"], "after an ejection, one failure is enough for the next one")
        self.soon(lambda: self.assertIn("i1", picked()), "back again")
        self.assertEqual(report(True), [])
        self.assertEqual(report(False, 2), [], "a success resets the count")

    def test_a_repair_ends_an_ejection_although_the_program_makes_no_call(self):
        """Goal: the client forgets an endpoint's failures when it is UP again or has left the list, also between two
        calls. Method: two endpoints are ejected. One is drained and the other leaves, and both come back, while the
        agent is asked only for its statistics."""
        node = self.stand_in(repaired=some(5))
        agent = self.agent(node, eject_ms=600_000, eject_max_ms=600_000)
        agent.ask("report", service="repaired", instance="i0", success=False, count=3)
        ejected = agent.ask("report", service="repaired", instance="i1", success=False, count=3)["ejected"]
        self.assertEqual(ejected, ["i0", "i1"])
        for listed in ([instance("i0", port=8000, status="OUT_OF_SERVICE"), *some(5)[2:]], some(5)):
            node.has("repaired", *listed)
            self.some_polls(agent)
        self.assertEqual(set(agent.ask("pick", service="repaired", count=200)["picks"]), set(names(some(5))))

    def test_if_all_fail_all_are_used(self):
        """Goal: endpoints that fail are ejected only while others work, because the reason may be elsewhere.
        Method: all five instances of a service fail, and then the only instance of another service."""
        agent = self.agent(self.stand_in(all=some(5), one=some(1)), eject_ms=60_000, eject_max_ms=60_000)
        ejected = [agent.ask("report", service="all", instance=f"i{number}", success=False, count=3)["ejected"] for number in range(5)]
        self.assertEqual(ejected[3:], [["i0", "i1"], []])
        self.assertEqual(set(agent.ask("pick", service="all", count=15)["picks"]), {f"i{number}" for number in range(5)})
        self.assertEqual(agent.ask("report", service="one", instance="i0", success=False, count=9)["ejected"], [])
        self.assertEqual(agent.ask("pick", service="one")["picks"], ["i0"])
