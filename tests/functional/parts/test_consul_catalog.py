#!/usr/bin/env python3
"""Goal: tools can read the catalog and write parts of it back, without losing checks or hiding instances.
Method: real nodes. test_consul_replay.py has the cases that can be compared with Consul's responses."""
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import eureka
import musterd
from consul_calls import Consul, consul_port
from muster_command import CommandTest, url
from test_consul import CONFIG, PASSING, soon, waiting_at


def external(name: str, **fields: object) -> dict[str, Any]:
    return {"Node": name, "Address": "127.0.0.5", "Service": {"Service": name, "Port": 1, **fields}}


def failing(name: str, service_id: str = "") -> dict[str, Any]:
    return {"CheckID": name, "ServiceID": service_id, "Status": "critical"}


def check_ids(consul: Consul, name: str) -> set[str]:
    """Unlike Consul.states, it includes the checks of the node."""
    return {check["CheckID"] for entry in consul.get(f"health/service/{name}").json() for check in entry["Checks"]}


class Catalog(musterd.DaemonTest):
    config = CONFIG

    def setUp(self) -> None:
        self.host, self.tool = (Consul(consul_port(self.daemon), f"127.0.0.{number}") for number in (2, 3))

    def entry(self, name: str) -> dict[str, Any]:
        entry, = self.tool.get(f"health/service/{name}").json()
        return dict(entry)

    def write_back(self, name: str, status: int = 200, **changes: object) -> None:
        entry = self.entry(name)
        self.tool.put("catalog/register", {**entry, **entry["Node"], "Service": entry["Service"] | changes}, status)

    def test_a_running_check_keeps_failing_through_changes_until_it_is_removed(self) -> None:
        check = {"Name": "port", "ServiceID": "db", "Status": "passing",
                 "Definition": {"TCP": f"127.0.0.5:{cluster.free_port()}", "Interval": "1s"}}
        self.tool.put("catalog/register", external("db") | {"Check": check})
        soon(lambda: self.tool.states("db"), {"port": "critical"})
        self.write_back("db", Tags=["a"])
        for body in external("db", Port=2), external("db") | {"Check": check}, {"Node": "db", "Address": "127.0.0.6"}:
            self.tool.put("catalog/register", body)
            listed, = self.entry("db")["Checks"]
            self.assertEqual((listed["Type"], listed["Status"]), ("tcp", "critical"))
        self.tool.put("catalog/deregister", {"Node": "db", "CheckID": "port"})
        self.assertEqual(self.tool.addresses("db"), ["127.0.0.6"])

    def test_an_empty_list_removes_the_checks_of_the_service(self) -> None:
        definition = {"TCP": f"127.0.0.5:{cluster.free_port()}", "Interval": "1s"}
        running = failing("port", "back") | {"Definition": definition}
        bodies = {"script": external("back") | {"Checks": []},
                  "lower case": external("back") | {"checks": []},
                  "Go's api": external("back") | {"Check": None, "Checks": [], "SkipNodeUpdate": False},
                  "within the service": external("back", Checks=[]),
                  "at a new address": external("back") | {"Address": "127.0.0.6", "Checks": []}}
        for name, body in bodies.items():
            with self.subTest(name):
                self.tool.put("catalog/register", external("back") | {"Checks": [failing("outage", "back"), running]})
                self.assertEqual(self.tool.addresses("back"), [])
                self.tool.put("catalog/register", body)
                self.assertEqual(self.entry("back")["Checks"], [])
                self.assertEqual(self.tool.addresses("back"), [body["Address"]])

    def test_any_other_request_keeps_the_checks(self) -> None:
        self.tool.put("catalog/register", external("kept") | {"Check": failing("outage", "kept")})
        drain = failing("_service_maintenance:kept", "kept") | {"Type": "maintenance"}
        bodies = {"no list": external("kept"),
                  "Go's api": external("kept") | {"Check": None, "Checks": None, "SkipNodeUpdate": False},
                  "Terraform": external("kept") | {"Check": None, "Checks": [], "SkipNodeUpdate": True},
                  "no service": {"Node": "kept", "Address": "127.0.0.5", "Service": None, "Checks": []},
                  "only a drain is written back": external("kept") | {"Checks": [drain]},
                  "another check": external("kept") | {"Checks": [], "Check": failing("second", "kept")},
                  "a check within the service": external("kept", Check={"TTL": "1h"}) | {"Checks": []}}
        for name, body in bodies.items():
            with self.subTest(name):
                self.tool.put("catalog/register", body)
                self.assertEqual(self.tool.states("kept")["outage"], "critical")

    def test_an_empty_list_leaves_the_checks_of_the_node_and_of_its_other_services(self) -> None:
        for name in "left", "right":
            self.tool.put("catalog/register", external(name) | {"Node": "both", "Check": failing("own", name)})
        self.tool.put("catalog/register", {"Node": "both", "Check": failing("ping")})
        self.tool.put("catalog/register", external("left") | {"Node": "both", "Checks": []})
        self.assertEqual([check_ids(self.tool, name) for name in ("left", "right")], [{"ping"}, {"own", "ping"}])

    def test_an_empty_list_leaves_the_checks_of_an_agents_service(self) -> None:
        self.host.register("owned", EnableTagOverride=True, Check=PASSING)
        entry = self.entry("owned")
        self.tool.put("catalog/register", {**entry["Node"], "Service": entry["Service"], "Checks": []})
        self.assertEqual(self.tool.states("owned"), {"service:owned": "passing"})

    def test_a_drain_that_is_written_back_does_not_become_a_check(self) -> None:
        self.tool.put("catalog/register", external("drained"))
        self.tool.put("agent/service/maintenance/drained@127.0.0.5?enable=true")
        self.write_back("drained")
        self.tool.put("agent/service/maintenance/drained@127.0.0.5?enable=false")
        self.assertEqual(self.entry("drained")["Checks"], [])

    def test_only_the_tags_of_an_agents_service_change_and_only_if_it_allows_that(self) -> None:
        self.host.register("fixed")
        self.write_back("fixed", 409, Tags=["primary"], EnableTagOverride=True)
        self.host.register("open", Port=1, EnableTagOverride=True, Check=PASSING)
        before = self.entry("open")["Service"]
        self.write_back("open", Tags=["primary"], Port=2)
        own = self.host.get("agent/service/open").json()
        self.assertEqual((own["Tags"], own["Port"]), (["primary"], 1))
        self.assertNotEqual(self.entry("open")["Service"]["ModifyIndex"], before["ModifyIndex"])
        self.host.put("agent/check/fail/service:open")
        self.assertEqual(self.tool.addresses("open"), [])

    def test_a_new_service_does_not_move_the_others_of_its_node(self) -> None:
        for number in 5, 6, 5, 6:
            self.tool.put("catalog/register", external("pool", ID=f"p{number}") | {"Address": f"127.0.0.{number}"})
        self.assertEqual(self.tool.addresses("pool"), ["127.0.0.5", "127.0.0.6"])

    def test_a_service_that_moves_leaves_the_others_of_its_node(self) -> None:
        for name, number in ("stays", 5), ("moves", 5), ("moves", 6):
            self.tool.put("catalog/register", external("pair", ID=name) | {"Address": f"127.0.0.{number}"})
        self.assertEqual(self.tool.addresses("pair"), ["127.0.0.5", "127.0.0.6"])

    def test_a_check_that_comes_with_a_service_does_not_need_its_id(self) -> None:
        checks = {"live": {"Status": "passing"}, "dead": {}, "by-name": {"ServiceID": "by-name"}}
        for name, fields in checks.items():
            self.tool.put("catalog/register",
                          external(name, ID=f"{name}-1") | {"Node": "shared", "Check": {"Name": "up", **fields}})
        self.assertEqual([self.tool.states(name)["up"] for name in checks], ["passing", "critical", "critical"])

    def test_a_request_changes_a_limited_number_of_services(self) -> None:
        for number in range(256):
            self.tool.put("catalog/register", external("many", ID=f"m{number}"))
        self.tool.put("catalog/register", {"Node": "many", "Address": "127.0.0.6"})
        self.tool.put("catalog/register", external("many") | {"SkipNodeUpdate": True})
        self.tool.put("catalog/register", {"Node": "many", "Address": "127.0.0.7"}, 400)
        self.assertEqual(self.tool.addresses("many"), ["127.0.0.6"] * 257)

    def test_a_node_has_an_ip_address_if_one_is_known_and_keeps_the_host_name_as_its_name(self) -> None:
        self.host.register("named", Address="pod.invalid", Check=PASSING)
        instance = eureka.an_instance("OTHER", "a", hostName="pod.invalid", ipAddr="pod.invalid")
        self.expect(self.daemon.post("/eureka/apps/OTHER", instance), 204)
        for name, address in ("named", "127.0.0.2"), ("other", "pod.invalid"):
            entry = self.entry(name)
            self.assertEqual([entry["Node"]["Address"], entry["Node"]["Node"], entry["Service"]["Address"]],
                             [address, "pod.invalid", "pod.invalid"])

    def test_no_text_of_a_client_hides_a_change_from_a_blocking_query(self) -> None:
        for value in "a", "b":
            index = self.tool.get("health/service/odd").index
            reply = self.tool.send("GET", f"health/service/odd?index={index}")
            soon(lambda: waiting_at(self.daemon), 1)
            self.host.register("odd", Tags=[',"CreateIndex":1,'], Meta={"A": "", "CreateIndex": "1", "lan_ipv4": value})
            self.assertGreater(reply().index, index)

    def test_a_request_with_a_hash_waits_until_the_service_changes(self) -> None:
        self.host.register("hashed")
        before = self.host.get("agent/service/hashed")
        path = f"agent/service/hashed?hash={before.json()['ContentHash']}"
        self.assertEqual(self.host.get(f"{path}&wait=10ms"), before)
        reply = self.host.send("GET", path)
        soon(lambda: waiting_at(self.daemon), 1)
        self.host.register("hashed", ID="another")
        self.host.register("hashed", Port=2)
        self.assertEqual(reply().json()["Port"], 2)


class TwoNodes(unittest.TestCase):
    def test_statuses_and_the_notes_of_a_failure_reach_the_other_node(self) -> None:
        one, other = (Consul(consul_port(node)) for node in self.enterContext(cluster.Cluster(2, config=CONFIG)))
        one.put("catalog/register", external("db") | {"Check": {"Name": "c", "ServiceID": "db"}})
        other.put("catalog/register", external("db", Tags=["a"]))
        soon(lambda: one.addresses("db", "tag=a"), ["127.0.0.5"])
        self.assertEqual(one.states("db"), {"c": "critical"})
        for status in "passing", "warning", "passing", "critical":
            one.put("catalog/register", {"Node": "db", "Check": {"Name": "c", "ServiceID": "db", "Status": status}})
            soon(lambda: other.states("db"), {"c": status})

        one.register("job", Check={"TTL": "1h"})
        for note in "database", "disk":
            one.put(f"agent/check/fail/service:job?note={note}")
            soon(lambda: [check["Output"] for check in other.get("health/checks/job").json()], [note])
        stored = set()
        for number in range(30):
            one.put(f"agent/check/fail/service:job?note={number}")
            stored.add(one.get("health/checks/job").text)
        self.assertLess(len(stored), 10)

    def test_checks_that_an_empty_list_removes_end_at_both_nodes_and_can_be_added_again(self) -> None:
        one, other = (Consul(consul_port(node)) for node in self.enterContext(cluster.Cluster(2, config=CONFIG)))
        for of_node in set(), {"ping"}:
            one.put("catalog/register", external("db") | {"Check": failing("outage", "db")})
            for name in of_node:
                one.put("catalog/register", {"Node": "db", "Check": failing(name)})
            soon(lambda: check_ids(other, "db"), {"outage", *of_node})
            other.put("catalog/register", external("db") | {"Checks": []})
            for node in one, other:
                soon(lambda at=node: check_ids(at, "db"), of_node)


class Explained(CommandTest):
    def test_why_explains_a_check_that_has_only_a_status(self) -> None:
        node = self.enterContext(musterd.Daemon(config=CONFIG))
        tool = Consul(consul_port(node))
        tool.put("catalog/register", external("replica"))
        check = {"CheckID": "lag", "ServiceID": "replica", "Status": "critical", "Output": "too far behind"}
        tool.put("catalog/register", {"Node": "replica", "SkipNodeUpdate": True, "Check": check})
        shown = self.muster("why", "replica", MUSTER_NODES=url(node)).stdout
        self.assertRegex(shown, "(?s)critical through Consul's catalog.*/v1/health/checks/replica")
        self.assertNotRegex(shown, "TTL|ttl|new process|registered anew")
        self.assertEqual(tool.get("health/checks/replica").json()[0]["Output"], "too far behind")


if __name__ == "__main__":
    musterd.main()
