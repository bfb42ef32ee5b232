#!/usr/bin/env python3
"""Goal: filters and indexes of Consul's API mean what they mean in Consul.
Method: one real node. Consul 1.7.3 selects the same instances for each row of SELECTED."""
import sys
import urllib.parse
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import wrong_clock
from consul_calls import Consul, Reply, consul_port
from test_consul import CONFIG, PASSING

INSTANCES: dict[str, dict[str, Any]] = {
    "a": {"Tags": ["blue", "v1"], "Meta": {"env": "prod", "a-b": "x y"}, "Port": 1, "Check": PASSING},
    "b": {"Tags": ["Blue"], "Meta": {"env": "production"}, "Port": 2, "Checks": [PASSING, {"TTL": "1h"}]},
    "c": {"Port": 3}}
SELECTED = {
    "agent/services": [
        ('Service == "web"', "abc"), ("Service==Web", ""), ("blue in Tags", "a"), ('"blu" in Tags', ""),
        ("Tags not contains `v1`", "bc"), ("Tags is empty", "c"), ("Meta.env == prod", "a"), ("Meta.env != prod", "bc"),
        ("prod in Meta.env", "ab"), ("duct not in Meta.env", "ac"), ("env in Meta", "ab"), ("Meta is not empty", "ab"),
        ('Meta["a-b"] == "x y"', "a"), ('Meta.env == ""', ""), ("Port != 2", "ac"), ('Kind == ""', "abc"),
        ("ID == a or ID == b and Port == 3", "a"), ("(ID == a or ID == b) and Port == 2", "b"),
        ("not ID == a and Port != 2", "c"), ("not (ID == a and Port != 2)", "bc"), ("ID == notable", "")],
    "health/service/web": [
        ("Checks.Status == critical", "b"), ("Checks.Status != passing", "b"), ("Checks.Status == passing", "abc"),
        ("not Checks.Status == critical", "ac"), ("Checks.Status != critical", "abc"),
        ('Service.Tags contains "v1" or Service.Meta.env == production', "ab"), ("Node.Datacenter == dc1", "abc")],
    "catalog/service/web": [("v1 in ServiceTags", "a"), ("ServiceMeta.env != prod and ServiceName == web", "bc")],
    "health/state/any": [("Status == critical", "b"), ("ServiceName == web and Status == passing", "ab")],
    "health/checks/web": [("blue in ServiceTags", "a")],
    "agent/checks": [("Status != passing", "b")]}


def filtered(consul: Consul, path: str, text: str) -> Reply:
    reply: Reply = consul.get(f"{path}?{urllib.parse.urlencode({'filter': text})}")
    return reply


def ids_in(reply: Reply) -> str:
    body = reply.json()
    items = body.values() if isinstance(body, dict) else body
    return "".join(sorted(one.get("ServiceID") or one.get("ID") or one["Service"]["ID"] for one in items))


class Filters(musterd.DaemonTest):
    config = CONFIG

    def setUp(self) -> None:
        self.consul = Consul(consul_port(self.daemon))
        for name, fields in INSTANCES.items():
            self.consul.register("web", ID=name, **fields)

    def test_the_common_forms_select_what_consul_selects(self) -> None:
        for path, rows in SELECTED.items():
            for text, ids in rows:
                self.assertEqual(ids_in(filtered(self.consul, path, text)), ids, text)

    def test_a_filter_of_the_catalog_is_not_kept_for_others(self) -> None:
        for text, body in [("ServiceID == b", {"web": ["Blue"]}), ("", {"web": ["Blue", "blue", "v1"]}),
                           ("red in ServiceTags", {})]:
            self.assertEqual(filtered(self.consul, "catalog/services", text).json(), body)
        services = filtered(self.consul, "catalog/node-services/127.0.0.1", "Port == 2").json()["Services"]
        self.assertEqual([one["ID"] for one in services], ["b"])

    def test_the_rest_is_refused_by_name(self) -> None:
        for text, word in [("ID matches a", "`matches`"), ("Proxy.Mode == a", "`Proxy.Mode`"), ("Tags == a", "`in`"),
                           ("any Tags as t { t == a }", "`any`"), ("Port > 1", "`> 1`"), ("Port == a", "number"),
                           ('ID == "a', "quote"), ("(ID == a", "`)`"), ("ID == a AND ID == b", "AND"),
                           ("(" * 17 + "ID == a" + ")" * 17, "16 deep"), (" or ".join(["ID == a"] * 65), "64"),
                           ("ID == " + "a" * 2048, "2048")]:
            reply = filtered(self.consul, "agent/services", text)
            self.assertEqual(reply.status, 400, text)
            self.assertIn(word, reply.text)


class Indexes(musterd.DaemonTest):
    config = CONFIG

    def test_lua_can_print_it_in_20_years(self) -> None:
        clock = wrong_clock.shifted(20 * 365 * 86400)
        later = self.enterContext(musterd.Daemon(config=CONFIG, environment=clock))
        today, then = (Consul(consul_port(node)).get("catalog/services").index for node in (self.daemon, later))
        self.assertTrue(2 * today < then < 10 ** 14)

    def test_that_of_the_services_follows_definitions_and_not_results(self) -> None:
        consul = Consul(consul_port(self.daemon))
        consul.register("web", ID="stays")
        web = {"Name": "web", "Port": 1, "Check": PASSING}
        steps = [("service/register", web, True), ("service/register", web, False),
                 ("check/pass/service:web?note=x", None, False), ("check/fail/service:web", None, False),
                 ("service/register", {**web, "Port": 2}, True),
                 ("service/register", {**web, "Meta": {"a": "b"}}, True), ("service/deregister/web", None, True)]
        index = consul.get("catalog/services").index
        for path, body, changes in steps:
            consul.put("agent/" + path, body)
            before, index = index, consul.get(f"catalog/services?index={index:.14g}&wait=1ms").index  # as Lua prints it
            self.assertTrue(index > before if changes else index == before, path)
        self.assertEqual(consul.get("catalog/services?index=1.3152576396811e+14"), consul.get("catalog/services"))


class LargeLists(musterd.DaemonTest):
    config = CONFIG

    def test_each_query_gets_a_change_though_the_cache_has_no_room_for_all_their_lists(self) -> None:
        consul = Consul(consul_port(self.daemon))
        for number in range(250):
            consul.register("web", ID=str(number), Port=1, Meta={key: "x" * 500 for key in "abcdefg"})
        # Each list has a megabyte. Only the first five will get port 2, so the other queries go on waiting.
        paths = [f"health/service/web?filter=Service.ID!=a{number}+and+Service.Port!={3 if number < 5 else 2}"
                 for number in range(35)]
        indexes = [consul.get(path).index for path in paths]
        replies = [consul.send("GET", f"{path}&index={index}") for path, index in zip(paths, indexes, strict=True)]
        for path in paths:  # these return when all lists have been encoded, so the queries wait by then
            consul.get(path)
        consul.register("web", ID="second", Port=2)
        self.assertEqual([len(reply().json()) for reply in replies[:5]], [251] * 5)
        consul.register("web", ID="third", Port=3)
        self.assertEqual([len(reply().json()) for reply in replies[5:]], [251] * 30)


if __name__ == "__main__":
    musterd.main()
