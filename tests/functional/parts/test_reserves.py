#!/usr/bin/env python3
"""Goal: the callers of every API get a reserve only while its service, or their tag, has no other instance.
Method: registers instances with the metadata `muster-reserve`, and reads them through each API, DNS and the CLI."""
import os
import random
import sys
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import musterd
from dig import dig
from every_api import CONFIG, OPTIONS, EveryApi, Instance
from muster_command import CommandTest, url

OWN, ABROAD, OTHER = "127.1.0.1", "127.1.0.2", "127.1.0.3"
RESERVE = {"muster-reserve": "true"}


class Reserves(CommandTest):
    def setUp(self):
        self.node = self.enterContext(musterd.Daemon(*OPTIONS, config=CONFIG))
        self.apis, self.nodes = EveryApi(self.node), url(self.node)

    def register(self, service, host, metadata, instance_id=None, **fields):
        path = f"/v1/services/{service}/instances/{instance_id or host}"
        reply = self.node.put(path, {"address": host, "port": 80, "metadata": metadata, **fields})
        self.assertLess(reply.status, 300, reply.text)
        return path

    def all_call(self, service, *hosts):
        def check():
            for name, read in self.apis.readers.items():
                self.assertCountEqual([one.host for one in read(service) if one.up], hosts, name)
        musterd.eventually(10, check)

    def test_every_reader_follows(self):
        for api, register in self.apis.writers.items():
            register(api, Instance(OWN))
            self.register(api, ABROAD, RESERVE)
            self.all_call(api, OWN)
            self.node.put(self.apis.path(api, OWN) + "/drain", {})
            self.all_call(api, ABROAD)
            self.node.delete(self.apis.path(api, OWN) + "/drain")
            self.all_call(api, OWN)

    def test_a_bad_threshold_is_refused(self):
        path = self.register("db", ABROAD, {**RESERVE, "muster-reserve-below": "999999"})
        for value in ("0", "-1", "1.5", "two", " 2", "50%", "1000000"):
            metadata = {"muster-reserve-below": value}
            for reply in (self.node.put(path, {"metadata": metadata}), self.node.patch(path + "/metadata", metadata),
                          self.node.put(f"/eureka/apps/DB/{ABROAD}/metadata?muster-reserve-below={quote(value)}")):
                self.assertEqual(reply.status, 400, value)
                self.assertRegex(reply.text, "muster-reserve-below.*must be a whole number from 1 to 999999")
        self.assertLess(self.node.patch(path + "/metadata", {"muster-reserve-below": None}).status, 300)

    def test_each_reserve_follows_its_own_threshold_through_random_changes(self):
        chance = random.Random(int(os.environ.get("SEED", "1")))
        works, thresholds = {}, {}
        for _ in range(400):
            name = f"127.1.1.{chance.randrange(1, 13)}"
            is_reserve = chance.random() < 0.3
            works.pop(name, None)
            thresholds.pop(name, None)
            if chance.random() < 0.1:
                self.node.delete(f"/v1/services/db/instances/{name}")
            elif is_reserve:
                thresholds[name] = chance.randrange(1, 9)
                self.register("db", name, {**RESERVE, "muster-reserve-below": str(thresholds[name])})
            else:
                works[name] = chance.random() < 0.7
                self.register("db", name, {}, status="UP" if works[name] else "DOWN")
            listed = self.node.get("/v1/instances?service=db&reserve=true&status=UP").json()["instances"]
            self.assertCountEqual([one["id"] for one in listed],
                                  [name for name, below in thresholds.items() if sum(works.values()) < below])

    def test_a_tag_is_compared_with_the_instances_that_have_it(self):
        def tagged(tag, *hosts):
            def check():
                self.assertCountEqual(dig(self.apis.dns, f"{tag}.db.service.consul").answers, hosts)
                for query in (f"tag={tag}", "filter=" + quote(f'"{tag}" in Service.Tags')):
                    self.assertCountEqual(self.apis.consul.addresses("db", f"passing&{query}"), hosts)
            musterd.eventually(10, check)
        primary = self.register("db", OWN, {"consul-tags": "primary"})
        self.register("db", OTHER, {"consul-tags": "replica"})
        self.register("db", ABROAD, {"consul-tags": "primary,replica", **RESERVE})
        tagged("primary", OWN)
        self.node.delete(primary)
        tagged("primary", ABROAD)
        tagged("replica", OTHER)
        self.all_call("db", OTHER)
        self.register("db", OWN, {"consul-tags": "primary"})
        tagged("primary", OWN)

    def test_consul_callers_get_a_reserve_only_if_they_need_it(self):
        consul = self.apis.consul
        consul.register("db", Address=OWN, Port=80, Check={"TTL": "1h", "Status": "passing"})
        self.register("db", ABROAD, RESERVE)
        self.assertEqual(consul.addresses("db", ""), [OWN])
        self.assertEqual([one["ServiceAddress"] for one in consul.get("catalog/service/db").json()], [OWN])
        consul.put("agent/check/warn/service:db")
        musterd.eventually(10, lambda: self.assertEqual(consul.addresses("db"), [ABROAD]))

    def test_nacos_callers_do_not_get_a_copy_that_is_down(self):
        self.register("shop", OWN, {})
        self.register("shop", ABROAD, {}, f"muster-sync.west.{ABROAD}:80", status="DOWN")
        self.assertEqual([one.host for one in self.apis.read_nacos("shop")], [OWN])

    def test_enable_says_that_it_changes_neither_an_idle_reserve_nor_a_copy_that_is_down(self):
        self.register("db", OWN, {})
        reserve = self.register("db", ABROAD, RESERVE)
        self.register("db", OTHER, {}, "muster-sync.east.d1", status="DOWN")
        done = self.muster("enable", "db", ABROAD)
        self.assertRegex(done.stdout + done.stderr, r"(?s)0 instances enabled; 1 kept.*is an idle reserve")
        done = self.muster("enable", "db", "muster-sync.east.d1")
        self.assertRegex(done.stdout + done.stderr, r"(?s)0 instances enabled.*stays DOWN until its original is UP")
        self.node.put(reserve + "/drain", {})
        self.assertIn("1 instance enabled", self.muster("enable", "db", ABROAD).stdout)
        self.assertIsNone(self.node.get(reserve).json()["override"])

    def test_a_deployment_waits_for_its_own_instances(self):
        self.register("shop", ABROAD, RESERVE)
        self.muster("wait", "shop", "--timeout", "0s")
        self.muster("wait", "shop", "--up", "0", "--timeout", "0s")
        self.register("shop", OWN, {}, status="STARTING")
        self.muster("wait", "shop", "--timeout", "0s", code=1)

    def test_a_drain_of_the_service_sends_its_calls_to_the_reserve(self):
        self.register("shop", OWN, {})
        self.register("shop", ABROAD, RESERVE)
        self.assertIn("all 2 instances are up or idle reserves", self.muster("why", "shop").stderr)
        self.muster("drain", "shop", "--reason", "evacuation", "--force")
        self.all_call("shop", ABROAD)

    def test_a_link_that_has_stopped_casts_no_suspicion_on_a_host(self):
        self.register("shop", ABROAD, {"muster-origin": "west"}, f"muster-sync.west.{ABROAD}:80",
                      lease={"interval_s": 1, "duration_s": 600})
        self.soon(lambda: self.assertIn("whether the link west runs", self.muster("status").stdout))
        self.assertEqual(self.node.get("/v1/summary").json()["overdue_hosts"], [])

    def test_a_restart_keeps_it_idle_and_tells_of_no_change(self):
        self.register("shop", OWN, {}, "z")
        self.register("shop", ABROAD, RESERVE, "a")
        self.node.stop()
        self.node.start()
        self.apis = EveryApi(self.node)
        self.all_call("shop", OWN)
        self.assertEqual(self.node.get("/v1/events?service=shop&cause=changed").json()["events"], [])

    def test_operators_are_told(self):
        own = self.register("shop", OWN, {})
        self.register("shop", ABROAD, RESERVE)
        self.assertIn("Nothing needs attention", self.muster("status").stdout)
        self.assertEqual(self.node.get("/v1/summary").json()["health"]["ok"], 1)
        self.assertIn("idle reserve", self.muster("why", "shop", ABROAD).stdout)
        self.node.delete(own)
        self.assertRegex(self.muster("status").stdout,
                         r"(?s)MusterServiceOnReserve.*shop +on reserve +0/0 +on reserve since")
        [event] = self.node.get("/v1/events?service=shop&cause=changed").json()["events"]
        self.assertEqual((event["new_status"], event.get("finding")), ("UP", None))

    def test_the_copy_of_an_instance_that_is_not_up_cannot_be_enabled(self):
        copy_id = f"muster-sync.west.{ABROAD}:80"
        metadata = {"muster-origin": "west", "nacos-name": "shop"}
        path = self.register("shop", ABROAD, metadata, copy_id, status="OUT_OF_SERVICE")
        self.assertNotIn("muster enable", self.muster("why", "shop").stdout)
        self.assertIn("original-not-up", self.node.put(path + "/enable", {}).text)
        self.node.put(f"/eureka/apps/SHOP/{copy_id}/status?value=UP", {})
        self.apis.nacos("PUT", "instance", serviceName="shop", ip=ABROAD, port=80, enabled="true")
        self.assertEqual(self.node.get(path).json()["status"], "OUT_OF_SERVICE")


if __name__ == "__main__":
    musterd.main()
