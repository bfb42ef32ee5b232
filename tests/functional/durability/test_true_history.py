#!/usr/bin/env python3
"""Goal: the history agrees with the registry after any restart and at any size, and raises no false alarm.
Method: random changes between shutdowns and kills of one node and of three, old snapshots, and many services."""
import os
import random
import shutil
import sys
from collections import Counter
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import Any

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / name) for name in ("functional", "support")]

import cluster
import musterd
from alert_scenes import fail_to_run, restart_later
from event_stream import Watcher
from health.test_crash import LEARNED, Program
from muster_command import CommandTest, path, register, url

RESERVE = {"muster-reserve": "true"}
LONG = {"interval_s": 600, "duration_s": 3000}
NO_SNAPSHOTS = "[snapshot]\nperiod_ms = 3600000\n"
SERVICES = [f"s{number}" for number in range(12)]
FAILED_EXIT = "?reason=exit%203"
Request = tuple[str, str, object]


def episodes(node: cluster.Node, *kinds: str) -> list[dict[str, Any]]:
    found = node.get("/v1/history?summary_limit=0&episode_limit=50000").json()["episodes"]
    return [one for one in found if one["kind"] in kinds]


def rows(node: cluster.Node) -> list[dict[str, Any]]:
    page = node.get("/v1/services?limit=1000").json()
    found = list(page["services"])
    while page["next"]:
        page = node.get(f"/v1/services?limit=1000&after={page['next']}").json()
        found += page["services"]
    return found


def alerts(node: cluster.Node) -> dict[str, list[str]]:
    return {one["names"][0]: one["services"] for one in node.get("/v1/alerts").json()["alerts"] if "services" in one}


def send(node: cluster.Node, requests: Iterable[Request]) -> None:
    with node.connect() as connection:
        for method, target, body in requests:
            assert connection.exchange(method, target, {}, body).status < 300


def report(service: str, name: str, status: str) -> Request:
    return "PUT", path(service, name), {"lease": LONG, "status": status}


def change(node: cluster.Node, chance: random.Random) -> None:
    service, name = chance.choice(SERVICES), chance.choice("ab")
    match chance.choice(["UP", "UP", "UP", "DOWN", "DOWN", "leave", "fail", "drain", "undrain"]):
        case "leave":
            node.delete(path(service, name))
        case "fail":
            node.delete(path(service, name) + FAILED_EXIT)
        case "drain":
            node.put(path(service, name) + "/drain", {})
        case "undrain":
            node.delete(path(service, name) + "/drain")
        case status:
            register(node, service, name, status=status)


class HistoryTest(CommandTest):
    def start_node(self, config: str = "") -> cluster.Node:
        node = self.enterContext(cluster.Node(cluster.free_port(), config=config))
        self.nodes = url(node)
        return node

    def agrees(self, node: cluster.Node, told: list[dict[str, Any]] | None = None) -> int:
        """Returns the number of services that are out. One that is stopped is out only if it needs its reserve."""
        out = [row["name"] for row in rows(node) if "outage" in row
               and (row["outage"]["cause"] != "deregistered" or "failover" in row)]
        lines = episodes(node, "outage", "failover") if told is None else told
        self.assertCountEqual([one["service"] for one in lines if one.get("open")], out)
        return len(out)

    def wait_until_stored(self, node: cluster.Node) -> None:
        """Waits until the file has an event that follows all present ones."""
        marker = f"marker-{node.get('/v1/events?limit=1').json()['next']}"
        register(node, "other", marker)
        file = Path(node.data_dir, "events.db-wal")
        self.soon(lambda: self.assertTrue(marker.encode() in file.read_bytes()))


class RandomChanges(HistoryTest):
    def setUp(self) -> None:
        seed = int(os.environ.get("SEED", "1"))
        print(f"seed {seed}")
        self.chance = random.Random(seed)

    def start_services(self, node: cluster.Node) -> None:
        for number, service in enumerate(SERVICES):
            register(node, service, "a")
            if number % 3 == 0:
                register(node, service, "spare", metadata=RESERVE)

    def end(self, node: cluster.Node) -> None:
        self.chance.choice([node.stop, node.crash])()

    def test_one_node(self) -> None:
        node = self.start_node(cluster.SNAPSHOTS)
        self.start_services(node)
        node.stop()
        node.restart()
        outages = 0
        for _ in range(30):
            for _ in range(self.chance.randrange(30)):
                change(node, self.chance)
            if self.chance.random() < 0.4:
                self.wait_until_stored(node)
            self.end(node)
            node.restart()
            outages += self.soon(lambda: self.agrees(node))
        self.assertGreater(outages, 0)

    def test_shutdowns_neither_add_nor_lose_an_outage(self) -> None:
        node = self.start_node()
        works = dict.fromkeys(SERVICES, True)
        failures: Counter[str] = Counter()
        send(node, (report(service, "a", "UP") for service in SERVICES))
        for _ in range(8):
            for service in self.chance.choices(SERVICES, k=20):
                failures[service] += works[service]
                works[service] = not works[service]
                register(node, service, "a", status="UP" if works[service] else "DOWN")
            node.stop()
            node.restart()
        self.assertEqual({one["service"]: (one["times"], not one["open"]) for one in episodes(node, "outage")},
                         {service: (times, works[service]) for service, times in failures.items()})

    def test_three_nodes(self) -> None:
        nodes = self.enterContext(cluster.Cluster(3, cluster.SNAPSHOTS))
        self.start_services(nodes[0])
        nodes.wait_equal()
        outages = 0
        for _ in range(5):
            away, *others = self.chance.sample(list(nodes), 3)
            for step in partial(self.end, away), partial(away.restart, wait_ready=False), nodes.wait_linked:
                for _ in range(15):
                    change(self.chance.choice(others), self.chance)
                step()
            nodes.wait_equal()
            for node in nodes:
                outages += self.soon(lambda node=node: self.agrees(node))
        self.assertGreater(outages, 0)
        for node in nodes:
            self.nodes = url(node)
            self.soon(lambda node=node: self.agrees(node, self.json("history")["episodes"]))


class OldSnapshot(HistoryTest):
    def setUp(self) -> None:
        self.node = self.start_node(NO_SNAPSHOTS)
        send(self.node, (report("shop", name, "UP") for name in "ab"))
        register(self.node, "shop", "spare", metadata=RESERVE)
        register(self.node, "other", "a")  # so that the loss of a marker is no outage

    def kill_after(self, before: str, after: str) -> None:
        """The snapshot has the first status, and only the events have the second, as if the database had lagged."""
        send(self.node, (report("shop", name, before) for name in "ab"))
        self.node.stop()
        self.node.restart()
        send(self.node, (report("shop", name, after) for name in "ab"))
        self.wait_until_stored(self.node)
        self.node.crash()
        shutil.rmtree(Path(self.node.data_dir, "checked"), ignore_errors=True)
        self.node.restart()

    def story(self) -> list[str]:
        causes = "outage_began,outage_ended,failover_began,failover_ended"
        return [one["cause"] for one in self.node.get(f"/v1/events?cause={causes}").json()["events"]]

    def test_an_outage_that_is_over_is_not_told_again(self) -> None:
        self.kill_after("DOWN", "UP")
        self.soon(lambda: self.assertEqual(self.agrees(self.node), 1))
        self.assertIn("only this node's stored data shows that", episodes(self.node, "failover")[-1]["text"])
        send(self.node, (report("shop", name, "UP") for name in "ab"))
        self.assertEqual([(one["times"], one["open"]) for one in episodes(self.node, "failover")], [(1, False)])
        self.assertEqual(self.story(), ["outage_began", "failover_began", "outage_ended", "failover_ended"])

    def test_an_outage_that_lasts_is_one_outage_and_its_failures_count_once(self) -> None:
        self.kill_after("UP", "DOWN")
        self.assertEqual(self.agrees(self.node), 0)
        self.assertIn("are listed as UP since this node's start", episodes(self.node, "failover")[0]["text"])
        send(self.node, (report("shop", name, "DOWN") for name in "ab"))
        self.assertEqual([(one["times"], one["open"]) for one in episodes(self.node, "failover")], [(1, True)])
        self.assertEqual(self.story(), ["outage_began", "failover_began"])
        self.assertEqual([one["text"] for one in episodes(self.node, "down")],
                         ["a, b failed. Last cause: it reported DOWN; no recovery is recorded"])

    def test_an_outage_lasts_if_its_instances_leave_before_their_failure_is_found_again(self) -> None:
        self.kill_after("UP", "DOWN")
        send(self.node, (("DELETE", path("shop", name) + FAILED_EXIT, None) for name in "ab"))
        self.assertEqual(self.story(), ["outage_began", "failover_began"])

    def test_a_node_does_not_know_when_it_was_killed(self) -> None:
        self.kill_after("UP", "UP")
        (lost,) = episodes(self.node, "node lost")
        self.assertEqual(lost["from"], lost["until"])
        self.assertIn("at an unknown time; back after at most", lost["text"])


class LostRegistrations(HistoryTest):
    def test_a_service_whose_instances_a_kill_has_lost_is_out_until_they_return(self) -> None:
        node = self.start_node(NO_SNAPSHOTS)
        send(node, (report(service, "old", "UP") for service in ("deployed", "job", "grown")))
        node.stop()
        node.restart()
        lost = {"deployed": "new", "first": "new"}
        for service, name in (lost | {"grown": "new", "job": "new"}).items():
            register(node, service, name)
        left = ("deployed", "old"), ("job", "old"), ("job", "new")
        send(node, (("DELETE", path(service, name), None) for service, name in left))
        self.wait_until_stored(node)
        node.crash()
        node.restart()
        lost["other"] = "marker"
        self.soon(lambda: self.assertEqual({name: sorted(services) for name, services in alerts(node).items()},
                                           {"MusterServiceDown": list(lost), "MusterServiceStopped": ["job"]}))
        self.assertEqual(self.agrees(node), len(lost))
        self.assertIn("have been missing since this node was killed", episodes(node, "outage")[-1]["text"])
        for service, name in lost.items():
            register(node, service, name)
        self.assertEqual((episodes(node, "outage"), alerts(node)), ([], {"MusterServiceStopped": ["job"]}))


class Restarts(HistoryTest):
    def restart(self, node: cluster.Node, nodes: cluster.Cluster) -> None:
        def has_seen(other: cluster.Node, cause: str) -> None:
            events = other.get(f"/v1/events?cause={cause}").json()["events"]
            self.assertIn(node.address, [one["name"] for one in events])
        for step, cause in (node.stop, "node_left"), (node.restart, "node_back"):
            step()
            for other in nodes:
                if other is not node:
                    self.soon(partial(has_seen, other, cause))
        nodes.wait_linked()

    def test_a_stop_of_all_nodes_names_them_and_is_no_rolling_restart(self) -> None:
        first, *others = nodes = self.enterContext(cluster.Cluster(3))
        self.restart(others[0], nodes)
        for node in nodes:
            node.stop()
        for node in nodes:
            node.restart(wait_ready=False)
        nodes.wait_linked()

        def companions() -> list[str]:
            text = "".join(one["text"] for one in episodes(first, "node shut down"))
            return text.partition("down at the same time: ")[2].split(", ")
        self.soon(lambda: self.assertCountEqual(companions(), [node.address for node in others]))
        self.assertEqual(episodes(first, "rolling restart"), [])

    def test_nodes_that_restart_in_turn_were_not_down_together(self) -> None:
        nodes = self.enterContext(cluster.Cluster(3))
        for node in nodes:
            self.restart(node, nodes)
        for node in nodes:
            node.get("/v1/alerts")
            self.assertEqual([one["subject"] for one in episodes(node, "rolling restart")], ["3 nodes"])


class Sizes(HistoryTest):
    def test_thousands_of_services_without_instances_stay_out_at_every_node(self) -> None:
        nodes = self.enterContext(cluster.Cluster(2, "[limits]\nevents = 100\ntombstones = 10\n"))
        names = [f"s{number}" for number in range(2500)]
        send(nodes[0], (report(name, "a", "UP") for name in names))
        nodes.wait_equal()
        for node in nodes:
            node.get("/v1/alerts")
        send(nodes[0], (("DELETE", path(name, "a") + FAILED_EXIT, None) for name in names))
        nodes[0].stop()
        nodes[0].restart()
        for node in nodes:
            node.get("/v1/alerts")
            self.soon(lambda node=node: self.assertEqual(self.agrees(node), len(names)))
        nodes[1].config = "[limits]\ntombstones = 10\n"
        nodes[1].stop()
        nodes[1].restart(wipe=True)
        self.soon(lambda: self.assertEqual(self.agrees(nodes[1]), len(names)))

    def test_an_outage_is_told_after_its_events_are_gone(self) -> None:
        node = self.start_node("[limits]\nevents = 5\nevent_file_bytes = 0\n")
        fail_to_run(node, "shop", "a")
        send(node, (report("other", str(number), "UP") for number in range(10)))
        self.assertEqual(self.agrees(node), 1)

    def test_a_mass_failure_hides_no_crash_loop(self) -> None:
        node = self.start_node()
        many = [(f"s{number % 200}" if number < 5500 else "pay", str(number)) for number in range(5700)]
        send(node, (report(service, name, status) for status in ("UP", "DOWN", "UP") for service, name in many))
        send(node, (report("pay", "new", status) for status in ("UP", "DOWN") * 3))
        self.assertEqual(alerts(node), {"MusterInstanceFlapping": ["pay"]})
        send(node, (report(service, name, status) for status in ("DOWN", "UP") * 2 for service, name in many))
        self.assertEqual(len(alerts(node)["MusterInstanceFlapping"]), 201, "each instance has kept its count")

    def test_every_page_of_services_is_in_order_and_the_command_needs_no_other_request(self) -> None:
        node = self.start_node()
        names = [f"s{number:04}" for number in range(700)]
        send(node, (("PUT", path(name, "spare"), {"lease": LONG, "metadata": RESERVE}) for name in names))
        send(node, (report(name, "a", "UP") for name in names))
        send(node, (report(name, "a", "DOWN") for name in names[1::2]))
        self.assertEqual([row["name"] for row in rows(node)], names[1::2] + names[::2])

        def requests() -> float:
            lines = node.get("/metrics").text.splitlines()
            return sum(float(line.split()[-1]) for line in lines if line.startswith("muster_http_requests_total"))
        before = requests()
        self.assertEqual(self.muster("services").stdout.count("failed over  2          1 down, 1 reserve"), 350)
        self.assertLess(requests() - before, 12)


class FalseAlarms(HistoryTest):
    def test_a_stopped_service_pages_only_while_some_node_sees_a_caller(self) -> None:
        first, second = nodes = self.enterContext(cluster.Cluster(2))
        for service in "job", "pay", "spring", "drained":
            register(first, service, "a")
        self.enterContext(Watcher(second.port, "pay"))
        register(first, "spring", "a", status="DOWN")
        first.put(path("drained", "a") + "/drain", {})
        send(first, (("DELETE", path(service, "a"), None) for service in ("job", "pay", "spring", "drained")))
        fail_to_run(first, "broken", "a")
        for node in nodes:
            self.soon(lambda node=node: self.assertEqual(
                {name: sorted(services) for name, services in alerts(node).items()},
                {"MusterServiceDown": ["broken", "pay"], "MusterServiceStopped": ["drained", "job", "spring"]}))
            self.assertEqual(node.get("/metrics").text.count("\nmuster_service_stopped{"), 3)
        self.assertCountEqual(
            [(one["kind"], one["service"], one["problem"]) for one in episodes(first, "outage", "stopped")],
            [("outage", "broken", True), ("stopped", "pay", True),
             *(("stopped", name, False) for name in ("job", "spring", "drained"))])
        self.nodes = url(first)
        self.assertRegex(self.muster("history", "--problems").stdout, "stopped +pay .*; callers remain")
        register(first, "job", "a", status="STARTING")
        self.assertEqual(self.agrees(first), 2)
        register(first, "job", "a")
        self.assertEqual([one["service"] for one in episodes(first, "outage")], ["broken"])

    def test_a_deregistration_does_not_end_the_page_of_a_service_that_may_have_failed(self) -> None:
        node = self.start_node()
        register(node, "reserve", "a")
        register(node, "reserve", "spare", metadata=RESERVE)
        node.delete(path("reserve", "a"))
        node.delete(path("reserve", "spare") + FAILED_EXIT)
        fail_to_run(node, "rollout", "a")
        register(node, "rollout", "b", status="DOWN")
        register(node, "survivor", "b")
        fail_to_run(node, "survivor", "a")
        register(node, "checked", "b")
        node.put(path("checked", "b"), {"check": {"kind": "none"}, "status": "DOWN"})
        last = {"rollout": "b", "survivor": "b", "checked": "b", "copy": "muster-sync.far.b", "providers:pay::": "b"}
        for service in "copy", "providers:pay::":
            register(node, service, last[service])
        register(node, "job", "b")
        send(node, (("DELETE", path(service, name), None) for service, name in (last | {"job": "b"}).items()))
        self.soon(lambda: self.assertEqual(
            {name: sorted(alerts(node).get(name, [])) for name in ("MusterServiceDown", "MusterServiceStopped")},
            {"MusterServiceDown": sorted([*last, "reserve"]), "MusterServiceStopped": ["job"]}))

    def test_a_node_does_not_claim_to_know_the_time_in_which_it_did_not_run(self) -> None:
        node = self.start_node()
        self.assertIn("has no record of the time until", self.muster("history", "--until", "3d").stdout)
        register(node, "db", "a")
        restart_later(node, 600)
        fail_to_run(node, "db", "a")
        self.soon(lambda: self.assertRegex("".join(one["text"] for one in episodes(node, "outage")), "for at least"))

    def test_a_crash_keeps_its_time_after_the_eviction_and_a_recovery_is_one_event(self) -> None:
        node = self.start_node("[lease]\ninterval_s = 4\nduration_s = 12\n")
        register(node, "crash", "spare", metadata=RESERVE)
        programs = [Program(node, name) for name in ("returns", "stays")]
        for program in programs:
            self.addCleanup(program.kill)
            program.renew(LEARNED)
        for program in programs:
            program.kill()

        def events(name: str) -> list[dict[str, Any]]:
            return list(node.get(f"/v1/events?id={name}").json()["events"])
        self.soon(lambda: self.assertEqual(events("returns")[-1]["new_status"], "DOWN"))
        programs[0].start()
        self.soon(lambda: self.assertEqual(events("stays")[-1]["cause"], "expired"))
        self.assertEqual([one["new_status"] for one in events("returns")], ["UP", "DOWN", "UP"])
        (crash,) = (one["at"] for one in events("stays") if one["cause"] == "unreachable")
        self.assertEqual([one["at"] for one in node.get("/v1/alerts").json()["notes"]], [crash])


if __name__ == "__main__":
    musterd.main()
