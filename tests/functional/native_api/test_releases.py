#!/usr/bin/env python3
"""Goal: a split reaches the callers of every API, reports show and take back a bad version, and a deregistration can be
undone. Method: real nodes get the requests of operators, instances and callers."""
import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "parts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import cluster
import musterd
from event_stream import Watcher
from every_api import CONFIG, OPTIONS, EveryApi, Instance
from muster_command import path, register
from releases import SPLIT, fail_until, report, start


def statuses(node):
    return {one["id"]: one["status"] for one in node.get("/v1/services/orders").json()["instances"]}


def alert_names(node):
    return [name for alert in node.get("/v1/alerts").json()["alerts"] for name in alert["names"]]


class EveryReader(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(musterd.Daemon(*OPTIONS, config=CONFIG))
        self.apis = EveryApi(self.node)

    def start(self, api, service, old, new):
        """Returns the hosts of the new version."""
        hosts = [f"127.1.0.{number + 1}" for number in range(old + new)]
        for number, host in enumerate(hosts):
            self.apis.writers[api](service, Instance(host))
            self.node.patch(self.apis.path(service, host) + "/metadata", {"version": "1.0" if number < old else "2.0"})
        return hosts[old:]

    def weights(self, reader, service):
        if reader != "eureka":
            return {one.host: one.weight for one in self.apis.readers[reader](service) if one.up}
        listed = self.node.get(f"/eureka/apps/{service}", accept="application/json").json()["application"]["instance"]
        return {one["hostName"]: int(one["metadata"].get("weight", 1)) for one in listed if one["status"] == "UP"}

    def all_send(self, service, hosts, percent, readers=("native", "eureka", "nacos", "consul", "dns")):
        def check():
            for reader in readers:
                weights = self.weights(reader, service)
                share = 100 * sum(weights.get(host, 0) for host in hosts) / sum(weights.values())
                self.assertAlmostEqual(share, percent, delta=0.3, msg=f"{service} through {reader}")
                if percent == 0:
                    self.assertFalse(set(hosts) & set(weights), f"{service} through {reader}")
        musterd.eventually(10, check)

    def test_the_shares_hold_whatever_api_has_registered_the_instances(self):
        for api in self.apis.writers:
            for old, new in ((9, 1), (1, 9)):
                service = f"{api}{new}"
                hosts = self.start(api, service, old, new)
                split = f"/v1/services/{service}/split"
                for percent in (5, 0, 100):
                    self.assertEqual(self.node.put(split, {"shares": {"2.0": percent}}).status, 200)
                    self.all_send(service, hosts, percent)
                self.assertEqual(self.node.delete(split).status, 204)
                self.all_send(service, hosts, 10 * new)

    def test_a_watcher_follows_and_the_history_has_one_event_for_each_command(self):
        start(self.node, "o1", "1.0")
        start(self.node, "o2", "2.0")
        with Watcher(self.node.port, "orders") as watcher:
            watcher.synced()
            self.node.put(SPLIT, {"shares": {"2.0": 0.25}, "guard": True})
            watcher.until(lambda _: all(share in str(watcher.instances) for share in ("0.25 guarded", "99.75 others")))
        self.assertEqual(self.node.get(path("orders", "o2")).json()["share"],
                         {"percent": 0.25, "own_weight": 100, "drained": False})
        self.node.delete(SPLIT)
        self.assertEqual(self.node.get(path("orders", "o2")).json()["metadata"], {"version": "2.0"})
        events = self.node.get("/v1/events?service=orders").json()["events"]
        self.assertCountEqual([one["cause"] for one in events], ["registered"] * 2 + ["split_set", "split_ended"])
        self.assertIn("2.0 gets 0.25 %, and all other versions 99.75 %, with a guard, by 127.0.0.1",
                      self.node.get("/v1/history").text)

    def test_bad_input_is_refused_and_changes_nothing(self):
        start(self.node, "o1", "1.0")
        self.node.put(SPLIT, {"shares": {"2.0": 5}})
        before = self.node.get(SPLIT).json()
        self.assertEqual(before["notes"], ["2.0 has no instance UP, so the other versions take its calls."])
        for body, status, text in [
                ({}, 400, "must name a version"), ({"shares": [5]}, 400, "an object of percentages"),
                ({"share": {"2.0": 5}}, 400, "shares"), ({"shares": {"": 5}}, 400, "is empty"),
                ({"shares": {"a\nb": 5}}, 400, "control character"), ({"shares": {"v" * 65: 5}}, 400, "at most 64"),
                *(({"shares": {"2.0": share}}, 400, "from 0 to 100") for share in (-1, 101, 0.001, "5%", None, 1e300)),
                ({"shares": {"1.0": 60, "2.0": 41}}, 400, "more than 100"),
                ({"shares": dict.fromkeys(map(str, range(17)), 1)}, 400, "more than 16"),
                ({"shares": {"1.0": 100}, "guard": True}, 400, "two versions"),
                ({"shares": {"1.0": 0}}, 409, "--force"), ({"shares": {"2.O": 100}}, 409, "--force")]:
            reply = self.node.put(SPLIT, body)
            self.assertEqual(reply.status, status, body)
            self.assertIn(text, reply.json()["detail"])
        self.assertEqual(self.node.get(SPLIT).json(), before)
        self.assertEqual(self.node.put("/v1/services/odrers/split", {"shares": {"2.0": 5}}).status, 409)
        self.assertIn("callers find none", self.node.put(SPLIT, {"shares": {"1.0": 0}, "force": True}).text)
        self.assertEqual(statuses(self.node), {"o1": "OUT_OF_SERVICE"})
        for body in ({}, {"caller": "c", "services": 1}, {"caller": "c", "services": [{"service": "orders"}] * 101},
                     {"caller": "c", "services": [{"service": "orders", "calls": [{"calls": 1, "failures": 2}]}]}):
            self.assertIn(self.node.post("/v1/reports", body).status, (400, 413), body)
        report(self.node, "c", ejected=["unknown"], field_of_a_later_client=1)

    def test_tools_that_send_back_what_they_have_read_keep_the_own_weights(self):
        for api in ("native", "nacos", "consul"):
            self.start(api, api, 2, 1)
            self.node.put(f"/v1/services/{api}/split", {"shares": {"2.0": 50}})
        native = self.apis.path("native", "127.1.0.3")
        self.assertEqual(self.node.put(native, self.node.get(native).json()).status, 200)
        for host in json.loads(self.apis.nacos("GET", "instance/list", serviceName="nacos"))["hosts"]:
            self.apis.nacos("PUT", "instance", serviceName="nacos", ip=host["ip"], port=80, weight=host["weight"],
                            metadata=json.dumps({**host["metadata"], "team": "a"}))
        own = self.apis.consul.get("agent/service/consul-127.1.0.3").json()
        self.assertEqual((own["Meta"], own["Weights"]["Passing"]), ({"version": "2.0"}, 1))
        for api in ("native", "nacos"):
            self.node.delete(f"/v1/services/{api}/split")
            self.assertEqual(set(self.weights(api, api).values()), {1})
            self.assertNotIn("muster-share", self.node.get(f"/v1/services/{api}").text)

    def test_the_shares_hold_while_checks_warn(self):
        for number, version in enumerate(("1.0", "2.0")):
            self.apis.consul.register("web", ID=version, Address=f"127.1.0.{number + 1}", Port=80,
                                      Meta={"version": version}, Weights={"Passing": 10, "Warning": 1},
                                      Check={"TTL": "1h", "Status": "warning" if version == "1.0" else "passing"})
        self.node.put("/v1/services/web/split", {"shares": {"2.0": 5}})
        self.all_send("web", ["127.1.0.2"], 5, readers=("native", "eureka", "nacos", "dns"))
        old, new = [one["Service"]["Weights"] for one in self.apis.consul.get("health/service/web").json()]
        self.assertAlmostEqual(100 * new["Passing"] / (old["Warning"] + new["Passing"]), 5, delta=0.3)

    def test_a_switch_needs_an_instance_that_can_take_the_calls(self):
        start(self.node, "green", "green")
        register(self.node, "orders", "standby", metadata={"version": "old", "muster-reserve": "true"})
        self.assertEqual(self.node.put(SPLIT, {"shares": {"green": 0}}).status, 200)
        self.assertEqual(statuses(self.node), {"green": "OUT_OF_SERVICE", "standby": "UP"})
        self.node.put(SPLIT, {"shares": {"green": 100}})
        register(self.node, "orders", "blue", metadata={"version": "blue"}, lease={"interval_s": 1, "duration_s": 900})
        musterd.eventually(10, lambda: self.assertEqual(self.node.get(path("orders", "blue")).json()["lease"]["state"],
                                                        "late"))
        self.assertEqual(self.node.put(SPLIT, {"shares": {"blue": 100}}).status, 409)

    def test_a_restore_gives_no_calls_to_an_instance_that_was_out_or_is_silent(self):
        consul = self.apis.consul
        consul.register("out", Address="127.1.0.1", Port=80, Check={"TTL": "1h", "Status": "passing"})
        consul.put("agent/service/maintenance/out?enable=true")
        consul.register("silent", Address="127.1.0.1", Port=81, Check={"TTL": "2s", "Status": "passing"})
        instances = [self.apis.path(service, "127.1.0.1") for service in ("out", "silent")]
        consul.put("agent/service/deregister/out")
        self.node.delete(instances[1])
        consul.register("clock", Address="127.1.0.1", Port=82, Check={"TTL": "2s", "Status": "passing"})
        musterd.eventually(10, lambda: self.assertEqual(consul.addresses("clock"), []))
        for instance in instances:
            self.assertEqual(self.node.put(instance + "/restore").status, 204)
        self.assertEqual([self.node.get(one).json()["status"] for one in instances], ["OUT_OF_SERVICE", "DOWN"])
        self.node.delete(instances[0] + "/drain")
        consul.put("agent/check/pass/service:silent")
        self.assertEqual([self.node.get(one).json()["status"] for one in instances], ["UP", "UP"])

    def cancel_and_restore(self, instance, incarnation):
        """Returns the incarnation with which the instance has come back."""
        self.assertEqual(self.node.delete(instance).status, 204)
        self.assertEqual(self.node.put(instance + "/restore").status, 204)
        invited = self.node.put(f"{instance}/renew?incarnation={incarnation}").json()["next_incarnation"]
        self.assertEqual(self.node.put(instance, {"incarnation": invited, "address": "127.1.0.1"}).status, 201)
        return invited

    def test_a_running_instance_is_restored_with_its_weight_and_its_status(self):
        for service, overrides, has_drain in (("out", ["OUT_OF_SERVICE"], False), ("both", ["OUT_OF_SERVICE"], True),
                                              ("back", ["OUT_OF_SERVICE", "UP"], False), ("drained", [], True)):
            with self.subTest(service):
                instance = path(service, "a")
                register(self.node, service, "a", incarnation=1000, address="127.1.0.1")
                self.apis.set_weight(service, "127.1.0.1", 7)
                for value in overrides:
                    self.assertEqual(self.node.put(f"/eureka/apps/{service}/a/status?value={value}").status, 200)
                if has_drain:
                    self.assertEqual(self.node.put(instance + "/drain", {"owner": "deploy"}).status, 200)
                incarnation = self.cancel_and_restore(instance, 1000)
                if has_drain:
                    self.assertEqual(self.node.get(instance).json()["status"], "OUT_OF_SERVICE")
                    self.node.delete(instance + "/drain?owner=deploy")
                after = self.node.get(instance).json()
                self.assertEqual((after["metadata"].get("weight"), after["status"]), ("7", ["UP", *overrides][-1]))
                self.node.delete(instance + "/drain")
                self.cancel_and_restore(instance, incarnation)
                self.assertEqual(self.node.get(instance).json()["status"], "UP")

    def test_a_checked_instance_is_restored_with_its_patches(self):
        self.apis.consul.register("db", Address="127.1.0.1", Port=80, Check={"TTL": "1h", "Status": "passing"})
        self.apis.nacos("POST", "instance", serviceName="queue", ip="127.1.0.2", port=80, ephemeral="false")
        for service, host in (("db", "127.1.0.1"), ("queue", "127.1.0.2")):
            instance = self.apis.path(service, host)
            self.apis.set_weight(service, host, 7)
            before = self.node.get(instance).json()
            self.assertEqual(self.node.delete(instance).status, 204)
            (listed,) = self.node.get("/v1/deregistrations?by=127.0.0.1").json()["instances"]
            self.assertEqual((listed["service"], listed["address"], listed["checked"]), (service, host, True))
            self.assertEqual(self.node.put(instance + "/restore").status, 204)
            after = self.node.get(instance).json()
            self.assertEqual((after["metadata"], after["port"]), (before["metadata"], 80))
        self.assertEqual(self.apis.consul.addresses("db"), ["127.1.0.1"])
        self.apis.consul.put("agent/check/pass/service:db")
        self.assertEqual(self.node.put(path("db", "never") + "/restore").json()["type"],
                         "urn:muster:problem:nothing-to-restore")


class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.audit = Path(self.enterContext(tempfile.TemporaryDirectory())) / "audit.log"
        self.cluster = self.enterContext(cluster.Cluster(config=f'[audit]\nfile = "{self.audit}"\n'))
        self.nodes = self.cluster.nodes
        start(self.nodes[0], "o1", "1.0")
        start(self.nodes[1], "o2", "2.0")
        self.cluster.wait_equal()

    def kill_and_start_all(self):
        for node in self.nodes:
            node.crash()
        for node in self.nodes:
            node.restart(wait_ready=False)
        self.cluster.wait_linked()

    def all_show(self, expected):
        musterd.eventually(10, lambda: self.assertEqual([statuses(node) for node in self.nodes], [expected] * 3))

    def test_all_nodes_count_the_callers_that_avoid_an_instance(self):
        for node in (*self.nodes, *self.nodes[:2]):
            watcher = self.enterContext(Watcher(node.port, "orders"))
            watcher.synced()

        def shows(text):
            for node in self.nodes:
                self.assertEqual([one["text"] for one in node.get("/v1/alerts").json()["avoided"]], text)
        report(self.nodes[0], "c0", ejected=["o2"])
        musterd.eventually(10, lambda: shows(["o2 of orders is UP, but 1 of its 5 callers avoids it."]))
        self.assertEqual(alert_names(self.nodes[2]), [])
        for number in range(4):
            report(self.nodes[number % 3], f"c{number}", ejected=["o2", "o2"])
        musterd.eventually(10, lambda: shows(["o2 of orders is UP, but 4 of its 5 callers avoid it."]))
        self.assertEqual(alert_names(self.nodes[2]), ["MusterInstanceAvoided"])
        self.assertIn('muster_instances_avoided{service="orders"} 1', self.nodes[2].get("/metrics").text)
        self.all_show({"o1": "UP", "o2": "UP"})
        for number in range(4):
            report(self.nodes[2], f"c{number}", ejected=[])
        musterd.eventually(10, lambda: shows([]))

    def test_the_guard_takes_a_version_back_for_good(self):
        self.assertEqual(self.nodes[2].put(SPLIT, {"shares": {"2.0": 5}, "guard": True}).status, 200)
        fail_until(self.nodes[:2], "taken_back")
        self.all_show({"o1": "UP", "o2": "OUT_OF_SERVICE"})
        self.assertEqual(alert_names(self.nodes[2]), ["MusterVersionFails"])
        self.assertRegex(self.nodes[2].get("/v1/history?service=orders").text,
                         r"taken back.*2\.0 has failed (\d+) of \1 calls, and the other versions \d+ of \d+, as 2 call")

        def is_audited():
            lines = [json.loads(line) for line in self.audit.read_text(encoding="utf-8").splitlines()]
            self.assertEqual([one["shares"] for one in lines if one.get("action") == "split"], [{"2.0": 5}])
            self.assertIn("take_back", [one.get("action") for one in lines])
        musterd.eventually(10, is_audited)
        self.kill_and_start_all()
        for name, version in (("o1", "1.0"), ("o2", "2.0"), ("o3", "2.0")):
            start(self.nodes[0], name, version)
        self.all_show({"o1": "UP", "o2": "OUT_OF_SERVICE", "o3": "OUT_OF_SERVICE"})
        self.nodes[1].delete(path("orders", "o1"))
        self.all_show({"o2": "UP", "o3": "UP"})
        self.assertIn("no other version has an instance UP", self.nodes[0].get(SPLIT).text)
        causes = [one["cause"] for one in self.nodes[2].get("/v1/events?service=orders").json()["events"]]
        self.assertEqual(causes.count("split_set"), 1)

    def test_a_running_instance_is_restored_at_another_node_after_a_restart(self):
        register(self.nodes[0], "mail", "m1", incarnation=1000)
        self.cluster.wait_equal()
        self.nodes[1].delete(path("mail", "m1"))
        self.cluster.wait_equal()
        for node in self.nodes:
            node.stop()
            node.restart()
        self.cluster.wait_linked()

        def heartbeat():
            return self.nodes[0].put(path("mail", "m1") + "/renew?incarnation=1000").json()
        self.assertEqual(heartbeat()["replacement"], "cancelled")
        self.assertEqual(self.nodes[2].put(path("mail", "m1") + "/restore").status, 204)
        musterd.eventually(10, lambda: self.assertEqual(heartbeat()["replacement"], "restored"))
        reply = self.nodes[0].put(path("mail", "m1"), {"port": 80, "incarnation": heartbeat()["next_incarnation"]},
                                  If_None_Match="*")
        self.assertEqual(reply.status, 201, reply.text)


if __name__ == "__main__":
    musterd.main()
