#!/usr/bin/env python3
"""Goal: what Consul's API means in muster: other APIs, several hosts and nodes, checks, DNS, tokens and restarts.
Method: real nodes; the addresses of loopback stand for hosts. test_consul_replay.py compares with a real Consul."""
import re
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
import secured  # also adds tests/support to the path
from check_targets import GrpcTarget, HttpTarget, Target
from consul_calls import Consul, consul_port
from dig import dig, dns_port
from musterd import eventually

CONFIG = '[consul]\nlisten = "127.0.0.1:0"\n[checks]\nallow = ["127.0.0.0/24"]\n'
PASSING = {"TTL": "1h", "Status": "passing"}


def soon(read, wanted):
    eventually(30, lambda: unittest.TestCase().assertEqual(read(), wanted))


def waiting_at(node):
    return int(re.search(r'^muster_watchers\{form="poll"\} (\d+)', node.get("/metrics").text, re.MULTILINE)[1])


class OneNode(musterd.DaemonTest):
    config = CONFIG + '[dns]\nlisten = "127.0.0.1:0"\n'

    def setUp(self):
        self.consul = Consul(consul_port(self.daemon))

    def status(self, service):
        return [one["status"] for one in self.daemon.get(f"/v1/services/{service}").json()["instances"]]

    def test_readers_see_the_instances_of_other_apis_with_their_overrides(self):
        path = "/v1/services/native/instances/a"
        self.expect(self.daemon.put(path, {"address": "192.0.2.1", "secure_port": 443, "zone": "z",
                                           "metadata": {"consul-tags": "x, y", "weight": "300"}}), 201)
        service = self.consul.get("health/service/native?tag=Y&passing").json()[0]["Service"]
        self.assertEqual([service[key] for key in ("ID", "Port", "Tags", "Weights", "Meta")],
                         ["a", 443, ["x", "y"], {"Passing": 3, "Warning": 1},
                          {"secure": "true", "zone": "z", "weight": "300"}])
        self.expect(self.daemon.patch(path + "/metadata", {"consul-tags": '["a,b"]'}), 200)
        self.assertEqual(self.consul.get("catalog/services").json()["native"], ["a,b"])
        self.assertEqual(self.consul.get("catalog/node/192.0.2.1").json()["Services"]["a"]["Service"], "native")
        self.assertIn("192.0.2.1", [one["Node"] for one in self.consul.get("catalog/nodes").json()])
        self.expect(self.daemon.put(path + "/drain"), 200)
        self.assertEqual(self.consul.states("native"), {"service:a": "critical", "_service_maintenance:a": "critical"})
        self.consul.put("agent/service/deregister/a")
        self.assertEqual(self.status("native"), ["OUT_OF_SERVICE"])

    def test_checks_that_are_changed_at_once_are_all_kept(self):
        self.consul.register("busy", Check={**PASSING, "CheckID": "old"})
        again = {"Name": "busy", "Check": {**PASSING, "CheckID": "again"}}
        writes = [("check/register", {**PASSING, "Name": name, "ServiceID": "busy"}) for name in "abcd"]
        writes += [("check/deregister/old", None), ("service/register", again)]
        self.daemon.signal(signal.SIGSTOP)  # so that it reads all requests before the disk has answered one
        try:
            replies = [self.consul.send("PUT", "agent/" + path, body) for path, body in writes]
        finally:
            self.daemon.signal(signal.SIGCONT)
        self.assertEqual([reply().status for reply in replies], [200] * len(writes))
        self.assertCountEqual(self.consul.states("busy"), [*"abcd", "again"])

    def test_tagged_addresses_come_back(self):
        addresses = {"grpc": {"Address": "grpc://192.0.2.5:9", "Port": 9}, "a_B": {"Address": "", "Port": 0}}
        self.consul.register("tagged", TaggedAddresses=addresses)
        self.assertEqual(self.consul.get("health/service/tagged").json()[0]["Service"]["TaggedAddresses"], addresses)
        self.assertEqual(self.consul.get("catalog/service/tagged").json()[0]["ServiceTaggedAddresses"], addresses)

    def test_only_a_change_of_its_list_ends_a_blocking_query(self):
        self.consul.register("calm", Tags=["a"], Check=PASSING)
        for path in "health/service/calm?tag=a", "catalog/services?stale":
            before = self.consul.get(path)
            self.consul.put("agent/check/pass/service:calm?note=other")
            self.consul.register("calm", ID="untagged", Port=1)  # it is new only for the first path
            self.assertEqual(self.consul.get(path), before)
            self.assertEqual(self.consul.get(f"{path}&index={before.index}&wait=50ms"), before)
        replies = [(index, self.consul.send("GET", f"{path}?index={index}"))
                   for path in ("health/service/calm", "health/state/any", "catalog/services")
                   for index in [self.consul.get(path).index]]
        soon(lambda: waiting_at(self.daemon), 3)
        self.consul.put("agent/service/deregister/calm")
        for index, reply in replies:
            self.assertTrue(index < reply().index < 2 ** 53)
        for foreign in 7, 2 ** 53 - 1, 2 ** 64 - 1:
            self.assertEqual(self.consul.addresses("calm", f"index={foreign}"), ["127.0.0.1"])

    def test_an_expired_ttl_is_down_until_the_next_pass(self):
        self.consul.register("beats", Address="no-such-name.invalid", Port=1, Check={"TTL": "1s", "Status": "passing"})
        soon(lambda: self.status("beats"), ["DOWN"])
        self.assertEqual(self.consul.get("health/checks/beats").json()[0]["Output"], "TTL expired")
        self.consul.register("beats", Address="no-such-name.invalid", Port=1, Check={"TTL": "1h"})
        self.assertEqual(self.status("beats"), ["DOWN"])
        self.consul.put("agent/check/warn/service:beats")
        self.assertEqual((self.status("beats"), self.consul.addresses("beats")), (["UP"], []))
        self.consul.put("agent/check/pass/service:nobody", status=404)

    def test_each_of_several_checks_has_its_state(self):
        closed = Target(address="127.0.0.3")
        with HttpTarget(address="127.0.0.2") as web, GrpcTarget({"api": 1}) as grpc:
            headers = {"X-Key": ["a b"], "Host": ["web.example"]}
            self.consul.register("many", Address="127.0.0.2", Port=web.port, Checks=[
                {"CheckID": "web", "HTTP": f"http://localhost:{web.port}/up?x", "Interval": "1s", "Header": headers},
                {"CheckID": "tcp", "TCP": f"127.0.0.3:{closed.port}", "Interval": "5s"},
                {"CheckID": "ttl", **PASSING}])
            states = {"web": "passing", "tcp": "critical", "ttl": "passing"}
            soon(lambda: self.consul.states("many"), states)
            self.assertRegex(web.requests[0], rb"^GET /up\?x HTTP/1.1\r\n(.+\r\n)*Host: web.example\r\nX-Key: a b\r\n")
            self.assertEqual(web.requests[0].count(b"Host:"), 1)
            web.response = b"HTTP/1.1 503 No\r\n\r\n"
            with closed:
                soon(lambda: self.consul.states("many"), {**states, "web": "critical", "tcp": "passing"})
                web.response = HttpTarget.response
                soon(lambda: self.status("many"), ["UP"])
                self.consul.put("agent/check/pass/web", status=400)
                self.consul.put("agent/check/fail/ttl")
                self.assertEqual(self.status("many"), ["DOWN"])
            self.consul.register("grpc", Address="localhost", Check={"GRPC": f":{grpc.port}/api", "Interval": "1s"})
            soon(lambda: self.consul.addresses("grpc"), ["localhost"])

    def test_what_would_be_ignored_to_the_harm_of_the_client_is_refused(self):
        http = {"HTTP": "http://localhost:1/", "Interval": "1s"}
        for word, fields in [("checks.allow", {"Address": "127.0.1.1", "Check": http}),
                             ("checks.allow", {"Check": {**http, "HTTP": "http://127.0.1.1/"}}),
                             ("Header", {"Check": {**http, "Header": {"A": ["b\r\nC: d"]}}}),
                             ("ASCII", {"Check": {**http, "HTTP": "http://localhost/a\r\nb"}}),
                             ("Method", {"Check": {**http, "Method": "DELETE"}}),
                             ("Args", {"Check": {"Args": ["true"], "Interval": "1s"}}),
                             ("Args", {"Check": {"Name": "as the command `consul` sends it", "Interval": "1s"}}),
                             ("instance.metadata_bytes", {"Tags": ["a" * 100] * 330}),
                             ("Chek", {"Chek": {"TTL": "5s"}}), ("TLL", {"Check": {"TLL": "5s"}}),
                             ("at most 8", {"Checks": [PASSING] * 9}),
                             ("mesh", {"Connect": {"SidecarService": {}}})]:
            self.assertIn(word, self.consul.register("refused", 400, **fields).text)
        self.assertEqual(self.consul.addresses("refused", ""), [])
        for query in "dc=dc2", "filter=x", "node-meta=a:b", "ns=a", "peer=a":
            self.assertEqual(self.consul.get(f"health/service/a?{query}").status, 400)
        for path in "kv/config/app", "session/list", "acl/tokens", "query":
            self.assertEqual(self.consul.get(path).status, 501)
        self.assertIn("muster_consul_unsupported_total 9", self.daemon.get("/metrics").text)

    def test_maintenance_does_not_end_the_drain_of_an_operator(self):
        self.consul.register("kept", Port=1)
        self.expect(self.daemon.put("/v1/services/kept/instances/kept@127.0.0.1/drain"), 200)
        for path in "maintenance/kept?enable=true", "maintenance/kept?enable=false", "deregister/kept":
            self.consul.put("agent/service/" + path)
        self.consul.register("kept", Port=1)
        self.assertEqual(self.status("kept"), ["OUT_OF_SERVICE"])
        self.consul.register("marked", Port=1)
        self.expect(self.daemon.put("/eureka/apps/marked/marked@127.0.0.1/status?value=DOWN"), 200)
        for enable in "true", "false":
            self.consul.put(f"agent/service/maintenance/marked?enable={enable}")
        self.assertEqual(self.status("marked"), ["DOWN"])

    def test_a_default_id_does_not_reach_the_instance_of_another_host(self):
        other = Consul(self.consul.port, "127.0.0.2")
        other.register("twin", Port=80, Check={"TTL": "1h"})
        other.register("twin", ID="unique", Port=81)
        for path in "service/deregister/twin", "check/pass/service:twin", "service/maintenance/twin?enable=true":
            self.assertIn("twin@127.0.0.2", self.consul.put("agent/" + path, status=404).text)
        self.consul.put("agent/service/deregister/unique@127.0.0.2")
        self.assertEqual(self.consul.states("twin"), {"service:twin": "critical"})

    def test_a_check_id_means_the_last_registration_which_is_a_new_incarnation(self):
        for name in "p", "q", "p", "q":
            def register_and_pass(name=name):  # it takes a second try within one millisecond
                self.consul.register(name, Check={"CheckID": "shared", "TTL": "1h"})
                self.consul.put("agent/check/pass/shared")
                return self.status(name)
            soon(register_and_pass, ["UP"])
            self.consul.put("agent/check/fail/shared")

    def test_dns_selects_by_tag(self):
        self.consul.register("db", ID="1", Address="192.0.2.11", Port=1, Tags=["Main", "v1.2"])
        self.consul.register("db", ID="2", Address="192.0.2.12", Port=2)
        self.consul.register("old.db", Address="192.0.2.13", Port=3)
        port = dns_port(self.daemon)
        for name, last in [("db.service", [11, 12]), ("db.service.dc1", [11, 12]), ("main.db.service", [11]),
                           ("v1.2.db.service.dc1", [11]), ("old.db.service", [13]), ("none.db.service", []),
                           ("db.service.dc2", []), ("c000020b.addr.dc1", [11])]:
            self.assertEqual(dig(port, name + ".consul").answers, [f"192.0.2.{one}" for one in last], name)
        for name, ports in ("_db._main", ["1"]), ("_db._tcp", ["1", "2"]):
            self.assertEqual([one.split()[2] for one in dig(port, name + ".service.consul", "SRV").answers], ports)
        self.assertEqual(dig(port, "main.db.service.muster").answers, [])


class WithoutData(musterd.DaemonTest):
    config = CONFIG

    def test_a_client_of_an_earlier_life_keeps_its_lists(self):
        consul, earlier = Consul(consul_port(self.daemon)), 2_000_000 << 16
        consul.register("first", Check={"TTL": "1h"})
        self.assertEqual(consul.addresses("other", "index=99999999&wait=10ms"), [])  # an index of a real Consul
        for path in "catalog/services?", "health/service/first?passing&", "health/service/other?":
            self.assertEqual(consul.get(f"{path}index={earlier}&wait=10ms").status, 503, path)
        self.assertEqual(consul.addresses("first", f"index={earlier}&wait=10ms"), ["127.0.0.1"])
        self.assertEqual(consul.get("health/service/other").status, 503)  # now the node knows that it has lost data
        self.assertEqual(consul.get("catalog/services").status, 503)


class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(cluster.Cluster(config=CONFIG))

    def at(self, number, host=1):
        return Consul(consul_port(self.nodes[number]), f"127.0.0.{host}")

    def test_hosts_with_one_id_use_any_node_and_outlive_a_crash_of_all(self):
        for host in 2, 3:
            self.at(host - 2, host).register("web", Port=80, Check={"TTL": "1h"})
        self.at(2, 3).put("agent/check/pass/service:web")
        soon(lambda: self.at(0).addresses("web"), ["127.0.0.3"])
        soon(lambda: len({one["Node"]["ID"] for one in self.at(0).get("health/service/web").json()}), 2)
        self.assertEqual(self.at(0, 2).get("agent/services").json()["web"]["Address"], "127.0.0.2")
        self.assertEqual(self.at(0, 4).get("agent/checks").json(), {})
        self.assertIn("http.trusted_proxies", self.at(0, 4).put("agent/service/deregister/web", status=409).text)
        for node in 2, 1:
            self.at(node, 2).put("agent/service/deregister/web")
        soon(lambda: self.at(0).addresses("web", ""), ["127.0.0.3"])

        self.nodes.together(cluster.Node.crash)
        self.nodes.together(cluster.Node.restart)
        self.at(0, 3).put("agent/check/pass/service:web")
        soon(lambda: self.at(1).addresses("web"), ["127.0.0.3"])
        self.at(1, 4).put("agent/service/deregister/web@127.0.0.3")
        soon(lambda: self.at(2).addresses("web", ""), [])

    def test_nodes_agree_again_after_each_has_restored_another_state(self):
        self.at(1).register("web", Port=80)
        self.nodes[1].crash()
        self.at(0).put("agent/service/maintenance/web?enable=true")
        self.nodes.together(cluster.Node.crash, [self.nodes[0], self.nodes[2]])
        self.nodes.together(cluster.Node.restart)
        soon(lambda: self.at(1).states("web"), {"_service_maintenance:web": "critical"})

    def test_a_node_that_is_cut_off_ends_its_queries_and_calls_nothing_unknown(self):
        consul = self.at(0)
        consul.register("web", Port=80)
        before = consul.get("health/service/web")
        reply = consul.send("GET", f"health/service/web?index={before.index}")
        with self.nodes[1].frozen(), self.nodes[2].frozen():
            self.assertEqual(reply(), before)
            consul.put("agent/service/deregister/other", status=503)
            self.assertEqual([consul.get("health/service/" + rest).status
                              for rest in ("web", "web?consistent", "other")],
                             [200, 503, 503])

    def test_an_index_of_one_node_waits_at_another_and_misses_no_change(self):
        index = self.at(0).get("health/service/web").index
        for number in range(1, 7):
            self.nodes.wait_equal()
            waits = number % 2 == 0
            if not waits:
                self.at(number % 3).register("web", Port=number)
            reply = self.at((number + 1) % 3).send("GET", f"health/service/web?index={index}")
            if waits:
                soon(lambda number=number: waiting_at(self.nodes[(number + 1) % 3]), 1)
                self.at(number % 3).register("web", Port=number)
            got = reply()
            self.assertEqual([one["Service"]["Port"] for one in got.json()], [number])
            self.assertGreater(got.index, index)
            index = got.index


class Tokens(secured.SecuredTest):
    def test_tokens_come_in_three_ways_and_spring_is_healthy_without_one(self):
        web, other = (self.credentials.token(name, "read", f"register:{name}") for name in ("web", "other"))
        port = consul_port(self.start(CONFIG))

        def client(**headers):
            return Consul(port, tls=self.credentials.context, headers=headers)
        own, stranger = client(**{"X-Consul-Token": web}), client(Authorization=f"Bearer {other}")
        own.register("web", Check=PASSING)
        stranger.register("web", 403)
        for path in "service/deregister/web", "check/fail/service:web", "service/maintenance/web?enable=true":
            stranger.put("agent/" + path, status=403)
        stranger.register("other", ID="web", Address="192.0.2.1")
        own.put("agent/service/maintenance/web?enable=false")
        self.assertEqual(client().addresses("web", f"passing&token={web}"), ["127.0.0.1"])
        self.assertEqual((client().get("catalog/services").json(), client().get("status/leader").status), ({}, 200))
        for path in "health/service/web", "catalog/services?index=1", "catalog/services?token=wrong-secret":
            self.assertEqual(client().get(path).status, 403)
        self.audited(path="/v1/catalog/services")
        self.assertNotIn("wrong-secret", str(self.audit()) + self.node.log_tail(1000))


if __name__ == "__main__":
    musterd.main()
