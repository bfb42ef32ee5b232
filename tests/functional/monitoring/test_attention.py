#!/usr/bin/env python3
"""Goal: flapping and drained hosts are shown for as long as they last, ordinary work raises no alarm, and no advice
empties a service in silence. Method: real nodes get the requests of such programs. libfaketime lets time pass."""
import contextlib
import json
import re
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("", "security")]

import alert_scenes
import cluster
import musterd
from alert_scenes import fail_to_run, restart_later
from muster_command import CommandTest, path, register, url
from teams import TeamsTest

OLD, NEW = {"metadata": {"version": "3.1.0"}}, {"metadata": {"version": "3.2.0"}}
RESERVE = {"metadata": {"muster-reserve": "true"}}


def flapping(node):
    return {(one["service"], one["id"]): one["failures"] for one in node.get("/v1/alerts").json()["flapping"]}


def crash_loop(node, service, name, times=3, **fields):
    for _ in range(times):
        fail_to_run(node, service, name, **fields)
    register(node, service, name, **fields)


class OneNode(CommandTest):
    def setUp(self):
        self.node = self.enterContext(cluster.Node(cluster.free_port()))
        self.nodes = url(self.node)

    def report(self, service, name, *statuses):
        for status in statuses:
            self.assertLess(self.node.put(path(service, name) + "/status", {"status": status}).status, 300)


class Flapping(OneNode):
    def test_it_is_shown_while_the_instance_is_up_and_changes_no_list(self):
        register(self.node, "payments", "p1", **NEW)
        crash_loop(self.node, "payments", "p2", times=2, **NEW)
        self.assertEqual(flapping(self.node), {})
        crash_loop(self.node, "payments", "p2", times=1, **NEW)
        self.assertRegex(self.muster("status").stdout,
                         r"(?s)1: 1 ok.*payments p2 \(version 3.2.0\) has crashed 3 times.*MusterInstanceFlapping.*"
                         r"payments +ok +2/2 +p2 is flapping: version 3.2.0; crashing since \S+, 3 times")
        self.assertRegex(self.muster("why", "Payments").stdout, r"\AInstance +Payments p2\nFlapping +version 3.2.0; ")
        self.assertNotIn("Flapping", self.muster("why", "payments", "p1").stdout)
        self.assertIn("2 up, 1 flapping", self.muster("services").stdout)
        self.assertIn('muster_flapping_instances{service="payments"} 1', self.node.get("/metrics").text)
        listed = self.node.get("/v1/services/payments").json()["instances"]
        self.assertEqual([one["status"] for one in listed], ["UP", "UP"])

    def test_a_service_whose_instances_work_is_ok(self):
        crash_loop(self.node, "payments", "p1")
        (service,) = self.json("services", "--health", "ok")["services"]
        self.assertEqual((service["health"], service["flapping"]), ("ok", 1))
        self.assertEqual(self.json("services", "--health", "degraded")["services"], [])
        self.assertEqual(self.node.get("/v1/instances").json()["services"]["payments"]["health"], "ok")
        status = self.json("status")
        self.assertEqual((status["summary"]["health"]["ok"], status["troubled"]), (1, []))

    def test_why_prefers_it_only_to_instances_that_are_no_worse_off(self):
        register(self.node, "payments", "p1")
        crash_loop(self.node, "payments", "p2")
        self.assertEqual(self.json("why", "payments")["instance"]["id"], "p2")
        self.report("payments", "p1", "DOWN")
        self.assertEqual(self.json("why", "payments")["instance"]["id"], "p1")
        self.report("payments", "p1", "UP")
        fail_to_run(self.node, "payments", "p2")
        why = self.json("why", "payments")
        self.assertEqual((why["instance"]["id"], [one["id"] for one in why["other_flapping"]]), ("p1", ["p2"]))
        self.assertRegex(self.muster("why", "payments").stdout, "Flapping +another instance, p2: ")

    def test_it_outlasts_a_restart_and_ends_after_a_quiet_time(self):
        crash_loop(self.node, "payments", "p2", **NEW)
        restart_later(self.node, 14 * 60)
        self.assertEqual(flapping(self.node), {("payments", "p2"): 3})
        restart_later(self.node, 15 * 60 + 1)
        self.assertEqual(flapping(self.node), {})
        crash_loop(self.node, "payments", "p2", times=1, **NEW)
        self.assertIn("Nothing needs attention", self.muster("status").stdout)

    def test_an_instance_that_keeps_reporting_down_flaps_until_it_is_taken_away(self):
        register(self.node, "orders", "o1")
        self.report("orders", "o1", *["DOWN", "UP"] * 3)
        self.assertRegex(self.muster("why", "orders").stdout, "Flapping +failing since")
        self.node.delete(path("orders", "o1"))
        self.assertEqual(flapping(self.node), {})

    def test_a_reserve_flaps_by_its_failures_and_not_by_being_needed(self):
        for service in ("sound", "weak"):
            register(self.node, service, "own")
            register(self.node, service, "spare", **RESERVE)
            for _ in range(3):
                self.report(service, "own", "DOWN")
                self.report(service, "spare", "DOWN" if service == "weak" else "UP")
                self.report(service, "own", "UP")
                self.report(service, "spare", "UP")
        self.assertEqual(flapping(self.node), {("sound", "own"): 3, ("weak", "own"): 3, ("weak", "spare"): 3})

    def test_a_crash_loop_with_new_ids_flaps_and_crashes_of_neighbours_do_not(self):
        for number in range(3):
            register(self.node, "mail", f"m{number}", address="10.0.0.7", port=80 + number)
        for number in range(3):
            fail_to_run(self.node, "mail", f"m{number}", address="10.0.0.7", port=80 + number)
            fail_to_run(self.node, "orders", f"o{number}", address="10.0.0.7")
        self.assertEqual(flapping(self.node), {("orders", "o2"): 3})

    def test_restarts_deployments_and_drains_do_not_flap(self):
        for number in range(5):
            register(self.node, "spring", "s1", status="STARTING")
            self.report("spring", "s1", "DOWN", "UP", "DOWN")
            self.node.delete(path("spring", "s1"))
            register(self.node, "in-place", "i1", incarnation=number + 1, metadata={"version": str(number)})
            register(self.node, "rolling", f"r{number + 1}", address="10.0.0.7")
            self.node.delete(path("rolling", f"r{number}"))
            register(self.node, "drained", "d1")
            self.node.put(path("drained", "d1") + "/drain", {"reason": "deploy"})
            self.report("drained", "d1", "DOWN", "UP")
            fail_to_run(self.node, "drained", "d1")
            self.node.delete(path("drained", "d1") + "/drain")
        self.assertEqual(flapping(self.node), {})

    def test_one_service_neither_fills_the_table_nor_pushes_others_out_of_the_list(self):
        for status in ["UP", "DOWN"] * 4:
            with self.node.connect() as connection:
                for number in range(105):
                    connection.exchange("PUT", path("big", f"b{number}"), {}, f'{{"status": "{status}"}}')
        crash_loop(self.node, "small", "s1")
        self.assertEqual([service for service, _ in flapping(self.node)], ["big", "small", *["big"] * 99])


class Versions(OneNode):
    def versions(self):
        """A node looks up only a few at a time."""
        return {one["service"]: (one["previous_version"], one["version"], one["current_version"])
                for one in self.node.get("/v1/alerts").json()["flapping"]}

    def test_the_version_that_fails_is_named_also_after_a_rollback(self):
        crash_loop(self.node, "payments", "p2", **NEW)
        self.assertEqual(self.versions(), {"payments": (None, "3.2.0", None)})
        register(self.node, "payments", "p2", **OLD)
        self.assertEqual(self.versions(), {"payments": (None, "3.2.0", "3.1.0")})
        self.assertIn("it runs 3.1.0 now", self.muster("status").stdout)

    def test_a_version_that_registers_right_after_the_last_failure_is_not_blamed(self):
        services = [f"s{number}" for number in range(5)]
        for service in services:
            crash_loop(self.node, service, "a", times=2, **NEW)
            with self.node.connect() as connection:  # pipelined, so that both are in one millisecond
                connection.send("DELETE", path(service, "a") + "?reason=failed")
                connection.send("PUT", path(service, "a"), {}, json.dumps(OLD))
                self.assertLess(max(connection.read().status for _ in range(2)), 300)
        self.soon(lambda: self.assertEqual(self.versions(), dict.fromkeys(services, (None, "3.2.0", "3.1.0"))))

    def test_the_version_before_it_is_named_if_a_deployment_has_replaced_it(self):
        for service in ("in-place", "new-id", "old-one-fails"):
            register(self.node, service, "a", **OLD)
        crash_loop(self.node, "in-place", "a", **NEW)
        self.node.delete(path("new-id", "a"))
        crash_loop(self.node, "new-id", "b", **NEW)
        register(self.node, "old-one-fails", "b", **NEW)
        crash_loop(self.node, "old-one-fails", "a", **OLD)
        expected = {"in-place": ("3.1.0", "3.2.0", None), "new-id": ("3.1.0", "3.2.0", None),
                    "old-one-fails": (None, "3.1.0", None)}
        for _ in range(2):
            self.soon(lambda: self.assertEqual(self.versions(), expected))
            self.assertIn("a is flapping: 3.1.0 → 3.2.0; crashing since", self.muster("status").stdout)
            restart_later(self.node, 0)


class Peers(CommandTest):
    def test_a_node_that_was_away_or_has_lost_its_disk_counts_as_the_others(self):
        first, second = nodes = self.enterContext(cluster.Cluster(2))
        crash_loop(first, "payments", "p2", times=1)
        nodes.wait_equal()
        second.stop()
        crash_loop(first, "payments", "p2", times=4)
        for wipe in (False, True):
            second.restart(wipe=wipe)
            self.soon(lambda: self.assertEqual(flapping(second), {("payments", "p2"): 5}))
            second.stop()
        self.assertEqual(flapping(first), {("payments", "p2"): 5})


class Drains(OneNode):
    def test_a_host_is_one_line_which_warns_once_a_drain_without_an_end_is_old(self):
        restart_later(self.node, -3700)
        lease = {"interval_s": 600, "duration_s": 9000}
        for number in range(17):
            for host in (3, 4, 5):
                register(self.node, f"s{number}", f"i{host}", address=f"10.0.1.{host}", lease=lease)
        self.muster("drain", "--address", "10.0.1.4", "--reason", "kernel update", "--by", "alice")
        self.muster("drain", "--address", "10.0.1.5", "--reason", "disk", "--for", "5h")
        shown = self.muster("status").stdout
        self.assertRegex(shown, r"note +Host 10.0.1.4, 17 instances, drained by .*alice.* ago, no end: kernel update")
        self.assertRegex(shown, r"note +Host 10.0.1.5, 17 instances, drained .* ago, ends in \w+: disk")
        self.assertIn("Nothing needs attention", shown)

        restart_later(self.node, 0)
        shown = self.muster("status").stdout
        self.assertRegex(shown, r"warning +Host 10.0.1.4, .*\n.*MusterDrainForgotten.*\nnote +Host 10.0.1.5")
        self.assertNotIn("Nothing needs attention", shown)
        ages = dict(re.findall(r'drain_age_seconds\{host="(.*)"\} (.*)', self.node.get("/metrics").text))
        self.assertEqual([(host, float(age) > 3600) for host, age in ages.items()], [("10.0.1.4", True)])
        undrain = re.search("`muster (undrain .*)`", shown)[1]
        self.assertIn("17 instances undrained", self.muster(*undrain.split()).stdout)
        self.assertEqual(self.node.get("/v1/alerts").json()["alerts"], [])


class Teams(TeamsTest):
    def test_a_limited_token_sees_only_its_own_services(self):
        self.serve({"shop": "read:shop-*"}, options=())
        for service in ("shop-cart", "payroll"):
            for status in ["UP", "DOWN"] * 3:
                self.add(service, status=status, metadata={"version": f"{service}-1"})
            self.add(service, "b", address="10.0.1.4")
            self.ask("admin", "PUT", path(service, "b") + "/drain", {"reason": f"work on {service}"})
        for token, count in (("admin", 2), ("shop", 1)):
            found = self.ask(token, "GET", "/v1/alerts").json()
            self.assertEqual((found["flapping_total"], found["drains"][0]["instances"]), (count, count))
        for target in ("/v1/alerts", "/v1/summary", "/v1/services?limit=9"):
            self.assertNotIn("payroll", self.ask("shop", "GET", target).text)


class Advice(OneNode):
    def register_silent_instance(self, address):
        """Eureka's API takes any text as an address."""
        instance = {"instanceId": "o1", "app": "ODD", "hostName": "odd", "ipAddr": address, "status": "UP",
                    "dataCenterInfo": {"name": "MyOwn"},
                    "leaseInfo": {"renewalIntervalInSecs": 1, "durationInSecs": 600}}
        self.assertEqual(self.node.post("/eureka/apps/ODD", {"instance": instance}).status, 204)

    def test_a_drain_of_a_dead_host_says_which_service_it_would_empty(self):
        register(self.node, "orders", "well", address="10.0.0.8")
        for service in ("orders", "db"):
            register(self.node, service, "dead", address="10.0.0.7", lease={"interval_s": 1, "duration_s": 600})
        self.soon(lambda: self.assertRegex(self.muster("status").stdout,
                                           "--force` stops .* takes the last UP instance of db away"))
        register(self.node, "db", "spare", address="10.0.0.9", **RESERVE)
        self.assertIn("callers find none, or only a reserve.", self.muster("status").stdout)
        register(self.node, "db", "well", address="10.0.0.8")
        self.assertIn("--for 15m` stops the calls at once.\n", self.muster("status").stdout)

    def test_the_commands_work_for_a_host_that_has_a_name_as_its_address(self):
        self.register_silent_instance("db.example")
        for verb in ("drain", "undrain"):
            def advised(verb=verb):
                found = re.search(f"`muster ({verb} .*?)`", self.muster("status").stdout)
                self.assertIsNotNone(found)
                return found[1].replace(" --for 15m", "").split()  # only a drain without an end gets advice
            self.assertIn(f" {verb}ed", self.muster(*self.soon(advised)).stdout)

    def test_an_odd_address_is_no_part_of_a_command(self):
        self.register_silent_instance("a;reboot")
        self.soon(lambda: self.assertIn("`muster drain --host NAME --reason", self.muster("status").stdout))

    def test_a_hanging_only_instance_does_not_respond_and_its_host_is_not_suspected(self):
        hanging = set()
        node = self.enterContext(musterd.Daemon(config='[checks]\nallow = ["127.0.0.0/8"]\n'))
        self.nodes = url(node)
        register(node, "db", "d1", address="127.0.0.1", port=self.enterContext(alert_scenes.health_pages(hanging)),
                 lease=None, check={"kind": "http", "path": "/", "interval_s": 1, "timeout_s": 1})
        self.soon(lambda: alert_scenes.has_evidence(node, "db", "d1", "check_passed"))
        hanging.add("/")
        self.soon(lambda: self.assertIn("d1 does not respond", self.muster("status").stdout))
        self.assertNotRegex(self.muster("status").stdout, "may be dead|muster drain")
        self.assertEqual(node.get("/v1/summary").json()["overdue_hosts"], [])
        self.assertRegex(self.muster("why", "db").stdout, "Problem +it does not respond")
        for _ in range(2):
            self.assertEqual(flapping(node), {})
            hanging.clear()
            self.soon(lambda: alert_scenes.has_evidence(node, "db", "d1", "check_passed"))
            hanging.add("/")
            self.soon(lambda: self.assertIn("MusterChecksTimeOut", node.get("/v1/alerts").text))
        self.soon(lambda: self.assertEqual(flapping(node), {("db", "d1"): 3}))

    def test_a_release_says_which_service_it_would_empty(self):
        with contextlib.closing(alert_scenes.of_services()) as scenes:
            next(scenes)
            self.nodes = url(next(scenes).node)
            self.soon(lambda: self.assertIn("release them. Removing them leaves no instance UP in orders",
                                            self.muster("status").stdout))


if __name__ == "__main__":
    musterd.main()
