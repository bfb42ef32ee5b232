#!/usr/bin/env python3
"""Goal: a team neither follows nor captures the services of another. Method: two teams use one daemon, while services
and roles change. test_roles.py tries each route once."""
import json
import tempfile
from pathlib import Path
from urllib.parse import quote

from teams import TeamsTest

# isort: split
import eureka
import musterd
from alert_scenes import health_pages
from cluster import Cluster
from event_stream import Watcher
from http_exchange import Connection
from muster_command import url
from nacos_grpc import NacosConnection

SHOP = {"shop": "read:shop-* operate:shop-* register:shop-*"}
ODD, ALIAS = "prod@@default_group@@orders", "prod-default-group-orders-9c2bc4bcb6"


class Readers(TeamsTest):
    def setUp(self) -> None:
        self.serve({**SHOP, "prod": "read:prod@@*", "lookalike": "read:prod-*", "pipeline": "read operate:shop-*"})
        for service in ("shop-cart", "payroll"):
            self.add(service, vip_address="shared")

    def watch(self, token: str, query: str = "") -> Watcher:
        watcher = self.enterContext(Watcher(self.node.port, headers={"Authorization": f"Bearer {token}"}))
        watcher.query = query
        watcher.open(self.node.port)
        watcher.synced()
        return watcher

    def test_streams_get_only_readable_changes(self) -> None:
        queries = ("", "vip=shared", "service=shop-cart&service=shop-new&service=payroll")
        pairs = [(self.watch("admin", query), self.watch("shop", query)) for query in queries]
        for service in ("payroll", "shop-new"):
            self.add(service, "b", vip_address="shared")
        for whole, limited in pairs:
            whole.until(lambda one: len(one.instances) == 4)
            self.assertEqual(limited.next().data["service"], "shop-new")
            self.assertEqual(set(limited.instances), {("shop-cart", "a"), ("shop-new", "b")})
        self.assertNotIn("shop", self.ask("admin", "GET", "/v1/watchers?service=payroll").text)

    def test_a_stream_follows_a_change_of_its_roles(self) -> None:
        watcher = self.watch("shop")
        for roles, services in (("read", {"shop-cart", "payroll"}), ("read:pay*", {"payroll"})):
            self.write_tokens({"shop": roles})
            self.assertEqual(watcher.response.fp.read().strip(), b"")
            watcher.instances = {}
            watcher.open(self.node.port)
            watcher.synced()
            self.assertEqual({service for service, _ in watcher.instances}, services)

    def test_a_subscription_ends_with_its_pattern(self) -> None:
        with NacosConnection(self.ports["grpc"]) as connection:
            connection.set_up().call("SubscribeServiceRequest", {"serviceName": "shop-cart", "subscribe": True},
                                     {"accessToken": "shop"})
            self.write_tokens({"shop": "read:other"})
            connection.wait_closed()

    def test_a_long_poll_ends_only_for_a_readable_service(self) -> None:
        tag = self.ask("shop", "GET", "/v1/services?wait_ms=0").headers["etag"]
        with Connection(self.node.port, token="shop") as poll:
            poll.send("GET", "/v1/services?wait_ms=30000", {"If-None-Match": tag})
            self.add("payroll-new")
            self.add("shop-new")
            listed = poll.read().json()
        self.assertEqual([one["name"] for one in listed["services"]], ["shop-cart", "shop-new"])
        self.assertEqual(listed["instances"], 2)

    def test_an_alias_counts_as_its_service(self) -> None:
        self.add(ODD)
        for token, count in (("prod", 1), ("lookalike", 0)):
            self.assertEqual(len(self.ask(token, "GET", f"/v1/health/service/{ALIAS}", port="consul").json()), count)

    def test_a_write_shows_what_its_client_may_read(self) -> None:
        reply = self.ask("shop", "PUT", "/v1/services/shop-cart/instances/a/drain", {"reason": "deploy"})
        self.assertEqual(reply.json()["vip_address"], "shared")

    def test_failures_do_not_name_other_teams(self) -> None:
        def wait_for(target: str, text: str) -> None:
            self.soon(lambda: self.assertIn(text, self.ask("admin", "GET", target).text))

        for number in range(12):
            self.add("payroll", f"p{number}", address=f"127.{number}.0.9", lease={"interval_s": 1, "duration_s": 2})
        hanging, failed = set(), "/v1/services/shop-web/instances/a"
        with health_pages(hanging) as port:
            check = {"kind": "http", "interval_s": 1, "timeout_s": 1}
            self.add("shop-web", address="127.0.0.1", port=port, check={**check, "path": "/old"})
            wait_for(failed, "check_passed")
            hanging.add("/old")
            wait_for("/v1/alerts", "MusterChecksTimeOut")
            hanging.clear()
            self.add("payroll", "new", address="127.0.0.1", port=port, check={**check, "path": "/old"})
            for target, text in ((failed, "payroll"), ("/v1/alerts", "payroll new"),
                                 ("/v1/self-preservation", "payroll"),
                                 ("/v1/events?cause=preservation_began", "payroll"),
                                 ("/v1/alerts", "MusterInstancesPreserved")):
                wait_for(target, text)
                self.assertNotIn(text, self.ask("shop", "GET", target).text)

    def test_a_limited_reader_that_drains_a_host_is_warned(self) -> None:
        for token, is_warned in (("shop", True), ("admin", False)):
            done = self.muster("drain", "--address", "127.0.0.1", "--reason", "r", "--force", MUSTER_TOKEN=token)
            self.assertEqual("other teams" in done.stderr, is_warned, done.stderr)

    def test_the_cli_shows_one_team(self) -> None:
        self.add("payroll", status="DOWN")
        self.assertIn("Nothing needs attention", self.muster("status", MUSTER_TOKEN="shop").stdout)
        for words in ("services", "instances", "events", "why shop-cart", "nodes", "diff", "preservation list"):
            self.assertNotIn("payroll", self.muster(*words.split(), MUSTER_TOKEN="shop").stdout)

    def test_a_drain_of_a_shared_host_covers_all_own_instances(self) -> None:
        done = self.muster("drain", "--address", "127.0.0.1", "--reason", "r", "--force", code=4,
                           MUSTER_TOKEN="pipeline")
        self.assertIn("operate:payroll", done.stdout + done.stderr)
        drained = self.ask("admin", "GET", "/v1/instances?drained=true").json()["instances"]
        self.assertEqual([one["service"] for one in drained], ["shop-cart"])

    def test_apply_does_not_overwrite_what_it_cannot_read(self) -> None:
        self.write_tokens({"blind": "read:shop-* register:db"})
        self.soon(lambda: self.assertEqual(self.ask("blind", "GET", "/v1/services").status, 200))
        self.add("db", check={"kind": "none"}, metadata={"muster-owner": "payments"})
        file = self.tokens_file.with_name("entries.json")
        file.write_text(json.dumps([{"service": "db", "id": "a", "address": "127.0.0.2", "check": {"kind": "none"}}]))
        refused = self.muster("apply", str(file), "--owner", "shop", code=4, MUSTER_TOKEN="blind")
        self.assertIn("read:db", refused.stderr)
        self.assertEqual(self.ask("admin", "GET", "/v1/services/db/instances/a").json()["metadata"],
                         {"muster-owner": "payments"})


class AbsentNode(TeamsTest):
    def test_an_undrain_of_a_shared_host_passes_over_other_teams(self) -> None:
        self.tokens_file = Path(self.enterContext(tempfile.TemporaryDirectory()), "tokens")
        self.write_tokens({"pipeline": "read operate:shop-*"})
        config = f'access.anonymous_roles = ["read"]\ncluster.secret = "{"s3cret" * 8}"\n'
        first, second = self.enterContext(Cluster(2, config, ("--tokens-file", str(self.tokens_file))))
        self.nodes, self.ports = url(first), {"main": first.port}
        for service in ("payroll", "shop-cart"):
            self.add(service, check={"kind": "none"})
        second.stop()
        self.soon(lambda: first.linked_to(0))
        done = self.muster("undrain", "--address", "127.0.0.1", "--owner", "deploy", MUSTER_TOKEN="pipeline")
        self.assertIn("a node is absent", done.stderr)


class Names(TeamsTest):
    def statuses(self, token: str, name: str) -> set[int]:
        """Registers through each API."""
        in_eureka = eureka.an_instance(name.upper(), "e", vipAddress="shop-own", secureVipAddress="shop-own")
        in_catalog = {"Node": "n", "Address": "127.0.0.2", "Service": {"Service": name, "ID": "k"}}
        return {reply.status for reply in (
            self.put(token, name, vip_address="shop-own", secure_vip_address="shop-own"),
            self.ask(token, "POST", f"/eureka/apps/{quote(name)}", in_eureka),
            self.ask(token, "POST", f"/nacos/v1/ns/instance?serviceName={quote(name)}&ip=127.0.0.1&port=1",
                     port="nacos"),
            self.ask(token, "PUT", "/v1/agent/service/register", {"Name": name, "ID": name}, "consul"),
            self.ask(token, "PUT", "/v1/catalog/register", in_catalog, "consul"))}

    def test_no_api_takes_a_name_that_leads_to_another_team(self) -> None:
        self.serve({"shop": "register:shop-* register:prod-* register:*shop", "db": "register:db-*"})
        self.add(ODD)
        self.add("payroll", vip_address="shop-wages")
        for name in (ALIAS, "shop-v2.payroll", "shop-a.b.PAYROLL", f"shop-v2.{ALIAS}", "shop-v2.db-planned",
                     "_payroll._shop", "shop-x,payroll", "payroll;shop", "shop-wages"):
            with self.subTest(name):
                self.assertEqual(self.statuses("shop", name), {403})
        self.assertNotIn("payroll", self.put("shop", "shop-wages").text)
        for name in ("shop-cart", "shop-v2.shop-cart", "shop-api.example.org", "shop-0123456789"):
            self.assertLess(max(self.statuses("shop", name)), 300, name)

    def test_a_stored_or_granted_name_may_register(self) -> None:
        self.serve({**SHOP, "exact": "register:shop-b.payroll"})
        self.assertEqual(self.put("shop", "shop-a.payroll").status, 201)
        self.add("payroll")
        self.assertEqual(self.ask("shop", "DELETE", "/v1/services/shop-a.payroll/instances/a").status, 204)
        self.assertLess(max(self.statuses("shop", "shop-a.payroll")), 300)
        self.assertEqual(self.put("exact", "shop-b.payroll").status, 201)

    def test_without_the_zone_only_a_tag_in_use_counts(self) -> None:
        self.serve(SHOP, options=())
        self.add("api", metadata={"consul-tags": json.dumps(["shop-v2"])})
        self.assertEqual([self.put("shop", name).status for name in ("shop-v1.api", "shop-v2.api")], [201, 403])

    def test_a_vip_address_belongs_to_those_who_have_it(self) -> None:
        self.serve({**SHOP, "watcher": "read:free* operate:free*"})
        self.assertEqual(self.put("shop", "shop-a", vip_address="free,old").status, 201)
        self.add("payroll", vip_address="wages,old,unknown")
        self.ask("shop", "DELETE", "/v1/services/shop-a/instances/a")
        for vip, status in (("WAGES", 403), ("old", 201), ("unknown", 201)):
            self.assertEqual(self.put("shop", "shop-a", vip, vip_address=vip).status, status, vip)


if __name__ == "__main__":
    musterd.main()
