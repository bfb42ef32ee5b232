#!/usr/bin/env python3
"""Goal: one client cannot break the readers of all others.
Method: register bodies that make other servers fail or hang. After each, read the whole registry strictly in all
formats. The daemon may refuse only the bodies that a test names. Odd texts that it accepts must be read back."""
import gzip
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import strict
from eureka import XML_CLASS, an_instance, an_xml_instance

ODD_TEXTS = {
    "quotes": 'a"b\'c\\d', "markup": "<b>&amp;]]></b>", "line ends": "a\r\nb\tc", "control": "a\x00b\x01c\x1fd\x7fe",
    "separators": "a\u2028b\u2029c", "surrogate pair": "a\U0001F600b", "noncharacter": "a\ufffeb\uffffc",
    "right to left": "\u202eabc", "combining": "e\u0301\u0301\u0301", "byte order mark": "\ufeffa", "long": "x" * 2000,
    "entity bomb": "&lol;&lol;&lol;", "comment": "<!-- --> -->", "cdata": "<![CDATA[x]]>", "percent": "%00%2e%s%n",
    "blank": " ", "spaces": "  a  "}
NOT_FOR_FIELDS = ("line ends", "control", "noncharacter")  # only metadata may have these texts
TEXT_FIELDS = ("hostName", "ipAddr", "vipAddress", "secureVipAddress", "homePageUrl", "statusPageUrl", "healthCheckUrl",
               "secureHealthCheckUrl", "appGroupName", "asgName", "sid")
ODD_KEYS = ("", " ", "a:b", "a b", "1a", "-a", ".a", "$a", "a_b", "xml", "xmlns", "xmlns:a", "@class", "a/b", "<a>", "a&b",
            "\u00e9", "\U0001F600", "a\x00b", "a\x1fb", "\ufffe", "class", "a" * 200, "_", "__", "_-", "_.002f")
EXTRAS = (1, True, "text", {}, [], {"a": {"b": [1, {"c": None}]}}, [1, [2, [3]]], 1.5e300, -1)


class Poison(musterd.DaemonTest):
    def setUp(self):
        self.restart()
        self.expect(self.daemon.post("/eureka/apps/HEALTHY", an_instance("HEALTHY", "good")), 204)

    def feed(self, bodies, content_type="application/json", may_refuse=(), read_back=()):
        """Registers each body, and reads the whole registry after each. `may_refuse` has the names of the bodies that
        need not be accepted, and `read_back` the fields that readers must get as they were sent."""
        for name, body in bodies:
            with self.subTest(body=name):
                data = json.dumps(body, ensure_ascii=True) if isinstance(body, dict) else body
                reply = self.daemon.post("/eureka/apps/POISON", data, content_type=content_type)
                self.assertIn(reply.status, (204, 400, 413) if name in may_refuse else (204,), f"{reply.raw[:300]!r}")
                sent = body["instance"] if read_back and reply.status == 204 else None
                self.check(thorough=False, listed=sent and {key: sent[key] for key in ("instanceId", *read_back)})
        self.check(thorough=True)

    def check(self, thorough, listed=None):
        def healthy():
            apps = strict.whole_registry(self.daemon, thorough)
            self.assertEqual([one["instanceId"] for one in apps.get("HEALTHY", [])], ["good"])
            if listed:
                self.assertIn(listed, [{key: one.get(key) for key in listed} for one in apps.get("POISON", [])])
        musterd.eventually(strict.SETTLED_S, healthy, "the expected instances", passing=strict.Bad)

    def test_unknown_keys_at_every_level(self):
        bodies = []
        for number, extra in enumerate(EXTRAS):
            for position in ("first", "last"):
                def put(target, extra=extra, position=position):
                    return {"unknown": extra, **target} if position == "first" else {**target, "unknown": extra}
                base = an_instance("POISON", f"unknown-{number}-{position}", metadata={"k": "v"},
                                   leaseInfo={"durationInSecs": 90})["instance"]
                for key in ("port", "securePort", "leaseInfo", "dataCenterInfo"):
                    base[key] = put(base[key])
                bodies.append((f"{extra!r} {position}", put({"instance": put(base)})))
        self.feed(bodies, read_back=["metadata"])

    def test_odd_characters_in_every_field(self):
        unchanged = set(TEXT_FIELDS) - {"appGroupName", "vipAddress", "secureVipAddress"}  # upper case, or trimmed
        for field in TEXT_FIELDS[::4]:
            self.feed([(name, an_instance("POISON", f"odd-{field}", **{field: odd})) for name, odd in ODD_TEXTS.items()],
                      may_refuse=NOT_FOR_FIELDS, read_back=[field if field in unchanged else "instanceId"])
        self.feed([(name, an_instance("POISON", f"all-{number}", **dict.fromkeys(TEXT_FIELDS, odd)))
                   for number, (name, odd) in enumerate(ODD_TEXTS.items())], may_refuse=NOT_FOR_FIELDS, read_back=unchanged)

    def test_odd_instance_ids(self):
        ids = [*ODD_TEXTS.items(), *((odd, odd) for odd in ("a/b", "a\\b", "..", ".", "a;b=c", "a?b#c", "%2F", "delta"))]
        self.feed([(name, an_instance("POISON", odd)) for name, odd in ids],
                  may_refuse=(*NOT_FOR_FIELDS, "long", "..", "."), read_back=["instanceId"])

    def test_odd_metadata(self):
        self.feed([(f"key {key!r}", an_instance("POISON", f"key-{number}", metadata={key: "value", "other": "1"}))
                   for number, key in enumerate(ODD_KEYS)], read_back=["instanceId"])
        self.feed([(f"value {name}", an_instance("POISON", f"value-{number}", metadata={"key": odd}))
                   for number, (name, odd) in enumerate(ODD_TEXTS.items())], read_back=["metadata"])
        self.feed([(f"kind {value!r}", an_instance("POISON", f"kind-{number}", metadata={"a": value, "b": "2"}))
                   for number, value in enumerate((*EXTRAS, None, False))])
        self.feed([("all keys", an_instance("POISON", "all-keys", metadata=dict.fromkeys(ODD_KEYS, "v")))])
        self.feed([("many", an_instance("POISON", "many", metadata={f"k{n}": "v" for n in range(3000)})),
                   ("huge", an_instance("POISON", "huge", metadata={"k": "v" * 500_000}))], may_refuse=("many", "huge"))

    def test_odd_amazon_metadata(self):
        amazon = {"@class": strict.AMAZON, "name": "Amazon"}
        self.feed([(f"{key!r}", an_instance("POISON", f"amazon-{number}",
                                            dataCenterInfo={**amazon, "metadata": {key: "v", "instance-id": f"i-{number}"}}))
                   for number, key in enumerate(ODD_KEYS)])

    def test_values_of_the_wrong_kind(self):
        wrong = (None, 0, -1, 70000, 1.5, 10**30, True, "", "up", "text", [], {}, [1], {"a": 1})
        for field in ("status", "overriddenStatus", "port", "securePort", "countryId", "leaseInfo", "metadata",
                      "dataCenterInfo", "lastDirtyTimestamp", "lastUpdatedTimestamp", "actionType", "instanceId", "app",
                      "hostName", "isCoordinatingDiscoveryServer"):
            body = an_instance("POISON", "wrong")["instance"]
            bodies = {f"{field}={value!r}": {"instance": {**body, field: value}} for value in wrong}
            needed = field in ("dataCenterInfo", "app", "hostName")  # in the others, null means the default
            self.feed(bodies.items(), may_refuse=[name for name in bodies if needed or name != f"{field}=None"])

    def test_bodies_that_make_other_servers_hang_or_fail(self):
        deep = "[" * 100_000 + "]" * 100_000
        good = an_instance("POISON", "hang")["instance"]
        bodies = [("list", '{"instance":[]}'), ("list metadata", {"instance": {**good, "metadata": []}}), ("null", "null"),
                  ("empty", ""), ("blank", "  "), ("not JSON", "instance"), ("open", '{"instance":{"app":"PO'), ("deep", deep),
                  ("deep member", '{"instance":{"metadata":' + deep + "}}"), ("deep objects", '{"a":' * 50_000),
                  ("not UTF-8", b'{"instance":{"app":"POISON","instanceId":"\xff\xfe","hostName":"h"}}'),
                  ("lone surrogate", json.dumps(an_instance("POISON", "s", metadata={"k": "\ud800"}))),
                  ("zero byte", b'{"instance":\x00}'), ("comment", '/* */ {"instance":{}}'), ("BOM", "\ufeff" + json.dumps({"instance": good})),
                  ("twice", '{"instance":{"app":"POISON","app":"OTHER"}}'), ("number", "1e999999"), ("text after", json.dumps({"instance": good}) + "}}}"),
                  ("two roots", json.dumps({"instance": good, "other": {"instance": good}})), ("bare", good)]
        self.feed(bodies, may_refuse=dict(bodies).keys() - {"list metadata", "BOM", "text after", "two roots", "bare"})

    def test_xml_that_breaks_readers(self):
        good = an_xml_instance("POISON", "xml")
        entities = '<!DOCTYPE a [<!ENTITY a "aaaaaaaaaa"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;&a;&a;">]>' + good.replace("n1.example", "&b;")
        outside = '<!DOCTYPE a [<!ENTITY x SYSTEM "file:///etc/hostname">]>' + good.replace("n1.example", "&x;")
        self.feed([("entities", entities), ("file", outside), ("root", "<applications/>"), ("open", good[:-5]),
                   ("text", "instance"), ("empty", ""), ("deep", "<a>" * 50_000), ("deep closed", "<a>" * 5000 + "</a>" * 5000),
                   ("metadata", an_xml_instance("POISON", "m", "<metadata><a:b>1</a:b><_-k>2</_-k><x><y/></x></metadata>")),
                   ("cdata", an_xml_instance("POISON", "c", "<metadata><a><![CDATA[<&>]]></a></metadata>")),
                   ("unknown", an_xml_instance("POISON", "u", "<unknown a='1'><deep><deeper/></deep></unknown>")),
                   ("control reference", an_xml_instance("POISON", "r", "<metadata><a>&#1;&#x1F;</a></metadata>")),
                   ("encoding", f'<?xml version="1.0" encoding="UTF-16"?>{good}'), ("not UTF-8", good.encode()[:-11] + b"\xff</instance>"),
                   ("no port", good.replace('<port enabled="true">9000</port>', "<port/>")),
                   ("class", good.replace(XML_CLASS, "java.lang.Runtime"))], content_type="application/xml",
                  may_refuse=("entities", "file", "root", "open", "text", "empty", "deep", "deep closed", "not UTF-8"))

    def test_damaged_compressed_bodies(self):
        good = json.dumps(an_instance("POISON", "zip")).encode()
        for name, body in (("plain", good), ("cut", gzip.compress(good)[:-6]), ("flipped", gzip.compress(good)[:20] + b"\xff" * 30),
                           ("empty", b""), ("nested", gzip.compress(gzip.compress(good))), ("bomb", gzip.compress(b" " * 50_000_000))):
            with self.subTest(body=name):
                reply = self.daemon.post("/eureka/apps/POISON", body, content_type="application/json", content_encoding="gzip")
                self.assertIn(reply.status, (204,) if name == "plain" else (400, 413))
        strict.whole_registry(self.daemon)

    def test_registered_through_the_native_api(self):
        for number, (name, odd) in enumerate(ODD_TEXTS.items()):
            with self.subTest(odd=name):
                path = f"/v1/services/poison/instances/native-{number}"
                reply = self.daemon.put(path, json.dumps({"host_name": odd, "zone": odd, "metadata": {"a:b": odd, "": odd}}),
                                        content_type="application/json")
                self.expect(reply, 400 if name in NOT_FOR_FIELDS else 201)
                self.check(thorough=False)
        for number, key in enumerate(ODD_KEYS):
            with self.subTest(key=key):
                reply = self.daemon.patch("/v1/services/healthy/instances/good/metadata", json.dumps({key: "v"}),
                                          content_type="application/merge-patch+json")
                self.expect(reply, 200)
                self.check(thorough=False)
        for key in ODD_KEYS:
            name = strict.quoted(key)
            self.expect(self.daemon.put(f"/eureka/apps/HEALTHY/good/metadata?{name}=%00%01%3C"), 400)
            self.expect(self.daemon.put(f"/eureka/apps/HEALTHY/good/metadata?{name}=%01%3C"), 400 if "\x00" in key else 200)
            self.check(thorough=False)
        self.check(thorough=True)

    def test_invalid_status_values(self):
        for value in ("", "up", "NONSENSE", "UP%00", "%F0%9F%98%80", "UP,DOWN"):
            with self.subTest(value=value):
                self.expect(self.daemon.put(f"/eureka/apps/HEALTHY/good/status?value={value}"), 400)
        self.check(thorough=True)


if __name__ == "__main__":
    musterd.main()
