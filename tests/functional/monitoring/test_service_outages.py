#!/usr/bin/env python3
"""Goal: the nodes tell each time in which no own instance of a service works, and who takes its calls meanwhile.
Method: lets own instances fail, leave and return, with and without reserves, and reads rows, alerts and events."""
import sys
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / name) for name in ("functional", "support")]

import cluster
import musterd
from alert_scenes import fail_to_run, has_evidence, health_pages
from consul_calls import Consul, consul_port
from muster_command import SECONDS, path, register

RESERVE = {"muster-reserve": "true"}


def soon(check):
    musterd.eventually(SECONDS, check)


def add_copies(node, count=2):
    for number in range(count):
        register(node, "shop", f"muster-sync.west.10.9.0.{number}:80", metadata=RESERVE)


def row(node):
    return node.get("/v1/instances?service=shop&limit=0").json()["services"]["shop"]


def cause(node):
    return row(node).get("outage", {}).get("cause")


def alerts(node):
    return {alert["names"][0]: alert["severity"] for alert in node.get("/v1/alerts").json()["alerts"]
            if "shop" in alert.get("services", [])}


def events(node, query="outages=true"):
    return node.get(f"/v1/events?service=shop&limit=1000&{query}").json()["events"]


def story(node):
    return [" ".join(filter(None, (event["cause"], event.get("finding")))) for event in events(node) if "kind" in event
            and not event["cause"].startswith("preservation")]


class OneNode(unittest.TestCase):
    def setUp(self):
        config = '[checks]\nallow = ["127.0.0.0/8"]\n[consul]\nlisten = "127.0.0.1:0"\n'
        self.node = self.enterContext(cluster.Node(cluster.free_port(), config=config))

    def test_an_outage_has_two_events_that_only_those_get_who_ask(self):
        register(self.node, "shop", "a", status="STARTING")
        register(self.node, "shop", "a")
        register(self.node, "shop", "b")
        self.node.delete(path("shop", "b"))
        self.assertEqual(story(self.node), [])
        register(self.node, "shop", "a", status="DOWN")
        self.assertEqual(row(self.node)["outage"]["failure"], True)
        register(self.node, "shop", "c")
        self.assertEqual(story(self.node), ["outage_began reported_down", "outage_ended"])
        began, ended = events(self.node, "cause=outage_began,outage_ended")
        self.assertEqual(ended["began_at"], began["at"])
        self.assertNotIn("outage", row(self.node))
        self.assertEqual([(event["number"], "id" in event) for event in events(self.node, "")],
                         [(number, True) for number in range(1, 7)])
        self.assertEqual([event["cause"] for event in events(self.node, "outages=true&after=5&order=newest")],
                         ["outage_ended", "registered"])

    def test_an_instance_that_is_listed_only_because_its_service_fails_open_does_not_work(self):
        hanging = set()
        with health_pages(hanging) as port:
            register(self.node, "shop", "a", address="127.0.0.1", port=port, lease=None,
                     check={"kind": "http", "path": "/a", "interval_s": 1, "timeout_s": 1})
            soon(lambda: has_evidence(self.node, "shop", "a", "check_passed"))
            hanging.add("/a")
            soon(lambda: self.assertEqual(cause(self.node), "no_response"))
            self.assertEqual(row(self.node)["statuses"], {"UP": 1})
            since = row(self.node)["outage"]["since"]
            self.node.stop()
            self.node.restart()
            soon(lambda: self.assertIn('"evidence":"service_short"', self.node.get(path("shop", "a")).text))
            soon(lambda: self.assertEqual(row(self.node).get("outage", {}).get("since"), since))
            hanging.clear()
            soon(lambda: self.assertEqual(story(self.node), ["outage_began no_response", "outage_ended"]))

    def test_a_failover_is_one_event_however_many_copies_there_are(self):
        register(self.node, "shop", "a")
        add_copies(self.node, 50)
        register(self.node, "shop", "standby", metadata=RESERVE)
        self.assertEqual(alerts(self.node), {})
        start = f"after={self.node.get('/v1/events').json()['next']}"
        self.node.put(path("shop", "a") + "/drain", {})
        self.assertEqual(alerts(self.node), {"MusterServiceOnReserve": "warning"})
        self.assertEqual(row(self.node)["failover"]["served_by"], "standby, west")
        self.node.delete(path("shop", "a") + "/drain")
        self.assertEqual([(event["cause"], event.get("reserve", False)) for event in events(self.node, start)],
                         [("drained", False), ("changed", True), ("failover_began", False),
                          ("undrained", False), ("changed", True), ("failover_ended", False)])
        self.assertEqual(alerts(self.node), {})

    def test_a_failure_is_critical_until_an_operator_has_decided(self):
        register(self.node, "shop", "a")
        add_copies(self.node)
        fail_to_run(self.node, "shop", "a")
        self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})
        self.assertIn('muster_service_failed_over{service="shop"} 1', self.node.get("/metrics").text)
        self.assertEqual([one["name"] for one in self.node.get("/v1/summary").json()["troubled"]], ["shop"])
        register(self.node, "shop", "a", status="STARTING")
        self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})
        self.assertEqual(self.node.put("/v1/retired/services/shop", {}).status, 409)
        fail_to_run(self.node, "shop", "a", status="STARTING")
        self.assertEqual(self.node.put("/v1/retired/services/shop", {}).status, 200)
        self.assertEqual(alerts(self.node), {"MusterServiceOnReserve": "warning"})
        self.assertEqual(story(self.node), ["outage_began failed", "failover_began failed", "outage_ended retired"])

    def test_a_failure_ends_with_a_decision_about_the_failed_instance_and_not_about_its_neighbours(self):
        for name in "ab":
            register(self.node, "shop", name)
        add_copies(self.node)
        self.node.put(path("shop", "b") + "/drain", {})
        fail_to_run(self.node, "shop", "a")
        register(self.node, "shop", "c", status="STARTING")
        for name in "bc":
            self.node.delete(path("shop", name))
            self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})
        register(self.node, "shop", "d", status="DOWN")
        self.node.put(path("shop", "d") + "/drain", {})
        for _ in range(2):
            self.assertEqual((cause(self.node), alerts(self.node)), ("drained", {"MusterServiceOnReserve": "warning"}))
            self.node.stop()
            self.node.restart()
        self.assertEqual(story(self.node), ["outage_began failed", "failover_began failed", "outage_began drained"])

    def test_the_reserve_that_serves_now_is_named(self):
        register(self.node, "shop", "a")
        register(self.node, "shop", "first", metadata=RESERVE)
        register(self.node, "shop", "second", metadata={"muster-reserve": "last"})
        for name in ("a", "first"):
            self.node.delete(path("shop", name))
        soon(lambda: self.assertEqual([one["served_by"] for one in events(self.node, "cause=failover_began")],
                                      ["first", "second"]))
        self.assertEqual(row(self.node)["failover"]["served_by"], "second")

    def test_an_outage_outlasts_a_restart_after_many_other_events(self):
        register(self.node, "shop", "a")
        add_copies(self.node)
        fail_to_run(self.node, "shop", "a")
        with self.node.connect() as connection:
            for number in range(3_000):
                connection.exchange("PUT", path("other" * 40, "x" * 200), {}, {"metadata": {"n": str(number)}})
        self.node.stop()
        self.node.write_config("[limits]\nevents = 10\n")
        self.node.restart()
        self.assertEqual(story(self.node), ["outage_began failed", "failover_began failed"])
        self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})

    def test_the_alert_goes_on_when_the_reserve_is_lost_or_comes_later(self):
        fail_to_run(self.node, "shop", "a")
        self.assertEqual(alerts(self.node), {"MusterServiceDown": "critical"})
        register(self.node, "shop", "standby", metadata=RESERVE)
        self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})
        self.node.delete(path("shop", "standby"))
        self.assertEqual(alerts(self.node), {"MusterServiceDown": "critical"})
        self.assertEqual(story(self.node)[1:], ["failover_began failed", "failover_ended reserve_lost"])

    def test_a_service_that_has_only_reserves_has_no_outage(self):
        add_copies(self.node)
        self.assertEqual(alerts(self.node), {"MusterServiceOnReserve": "warning"})
        self.assertEqual((row(self.node)["own"], cause(self.node)), ({"instances": 0, "up": 0}, None))
        register(self.node, "shop", "a")
        self.assertEqual(story(self.node), ["failover_ended no_own"])

    def test_too_few_own_instances_are_a_failover_without_an_outage(self):
        for name in "ab":
            register(self.node, "shop", name)
        register(self.node, "shop", "standby", metadata=RESERVE | {"muster-reserve-below": "2"})
        self.node.delete(path("shop", "b"))
        self.assertEqual(alerts(self.node), {"MusterServiceOnReserve": "warning"})
        register(self.node, "shop", "b")
        self.assertEqual(story(self.node), ["failover_began too_few", "failover_ended"])

    def test_a_reserve_adds_no_trouble_to_its_service(self):
        register(self.node, "shop", "a")
        register(self.node, "shop", "idle", metadata=RESERVE)
        consul = Consul(consul_port(self.node))
        self.assertEqual(consul.get("health/state/critical").json(), [])
        self.assertEqual({one["Status"] for one in consul.get("health/checks/shop").json()}, {"passing"})
        for status in ("UP", "DOWN") * 4:
            register(self.node, "shop", "muster-sync.west.10.9.0.1:80", metadata=RESERVE, status=status)
        self.assertEqual((row(self.node)["health"], alerts(self.node)), ("ok", {}))

    def test_a_restart_neither_forgets_an_outage_nor_tells_it_twice(self):
        register(self.node, "shop", "a")
        add_copies(self.node)
        fail_to_run(self.node, "shop", "a")
        before = row(self.node)
        self.node.stop()
        self.node.restart()
        self.assertEqual(alerts(self.node), {"MusterServiceFailedOver": "critical"})
        self.assertEqual(row(self.node), before)
        register(self.node, "shop", "a")
        self.assertEqual(story(self.node),
                         ["outage_began failed", "failover_began failed", "outage_ended", "failover_ended"])

    def test_the_advice_to_roll_back_ends_with_the_rollback(self):
        for _ in range(3):
            fail_to_run(self.node, "shop", "a", metadata={"version": "2"})
        register(self.node, "shop", "a", metadata={"version": "2"})
        self.assertIn("roll it back", self.node.get("/v1/alerts").text)
        fail_to_run(self.node, "shop", "a", metadata={"version": "2"})
        register(self.node, "shop", "b", address="10.0.0.9", metadata={"version": "1"})
        soon(lambda: self.assertNotIn("roll it back", self.node.get("/v1/alerts").text))
        self.assertEqual(alerts(self.node), {"MusterInstanceFlapping": "warning"})


class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(cluster.Cluster())

    def test_a_node_that_restarts_empty_learns_how_the_last_own_instance_has_left(self):
        first, second, _ = self.nodes
        add_copies(first)
        register(first, "shop", "a", lease={"interval_s": 1, "duration_s": 2})
        register(first, "other", "a")

        def evicted():
            first.delete("/v1/self-preservation/service/shop")
            self.assertEqual(cause(first), "evicted")
        soon(evicted)
        second.crash()
        second.restart(wipe=True)
        for node in self.nodes:
            soon(lambda node=node: self.assertEqual(alerts(node), {"MusterServiceFailedOver": "critical"}))
        # The restarted node records these events only after a peer has told it that the service once worked.
        # That can be a second after the node has raised the alert.
        soon(lambda: self.assertEqual(story(second), ["outage_began evicted", "failover_began evicted"]))
        register(first, "shop", "b")
        for node in self.nodes:
            soon(lambda node=node: self.assertEqual((cause(node), alerts(node)), (None, {})))

    def test_a_node_that_is_cut_off_has_a_gap_but_not_one_whose_peers_have_shut_down(self):
        first, second, third = self.nodes

        def gaps():
            return [gap for gap in first.get("/v1/events").json()["gaps"] if gap["reason"] == "isolated"]
        with second.frozen(), third.frozen():
            soon(lambda: self.assertEqual(len(gaps()), 1))
        first.wait_for_log("no longer isolated")
        self.nodes.wait_linked()
        ended = gaps()
        second.stop()
        third.stop()
        soon(lambda: self.assertEqual(first.get("/v1/summary").headers.get("muster-isolated"), "true"))
        self.assertEqual(gaps(), ended)
        first.stop()
        second.restart(wait_ready=False)
        first.restart()
        self.assertEqual(gaps()[:1], ended)


if __name__ == "__main__":
    musterd.main()
