#!/usr/bin/env python3
"""Goal: the daemon offers every flag, setting, route, field and metric of the latest release, and the command, the
chart and the Spring starter all their names.
Method: compares them with what record.py has recorded. ../breaks.toml lists what is gone on purpose."""
import copy
import json
import re
import tempfile
import unittest
from pathlib import Path

import interface  # extends the path

# isort: split
import breaks
import musterd

BREAKS = interface.facts_in(breaks.listed("interface"))


def lost_facts(offered):
    return set().union(*(interface.read_facts(interface.RECORDED / name) - facts for name, facts in offered.items()))


class Facts(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.openapi, cls.metrics = interface.served_documents()
        cls.offered = interface.offered_facts(cls.openapi, cls.metrics)

    def test_nothing_is_lost_except_by_a_break(self):
        self.assertEqual(list(interface.RELEASES.iterdir()), [interface.RECORDED])
        self.assertEqual({path.name for path in interface.RECORDED.glob("*.txt")}, set(self.offered))
        self.assertEqual(sorted(lost_facts(self.offered) - BREAKS), [])

    def test_all_that_a_break_lists_is_lost(self):
        self.assertEqual(sorted(BREAKS - lost_facts(self.offered)), [])

    def lost_with(self, name, facts):
        return lost_facts({name: facts}) - lost_facts({name: self.offered[name]})

    def test_a_break_of_the_api_is_noticed(self):
        def schema(document, name):
            return document["components"]["schemas"][name]

        def retype_port(document, kind):
            schema(document, "Node")["properties"]["port"]["type"] = kind

        def listing(document):
            return document["paths"]["/v1/services/{service}"]["get"]
        get = "GET /v1/services/{service}"
        changes = {
            ("GET /v1/diff", "200"): lambda d: d["paths"].pop("/v1/diff"),
            (f"{get} query status", "array"): lambda d: listing(d)["parameters"].pop(1),
            (get, "404=Problem404"): lambda d: listing(d)["responses"].pop("404"),
            (f"{get} 200 header ETag", "string"): lambda d: listing(d)["responses"]["200"].pop("headers"),
            ("response Peers.peers", "array"): lambda d: schema(d, "Peers")["properties"].pop("peers"),
            ("response Node.id", "always"): lambda d: schema(d, "Node")["required"].remove("id"),
            ("response Node.port", "integer"): lambda d: retype_port(d, "string"),
            ("response Node.port", "not-null"): lambda d: retype_port(d, ["integer", "null"]),
            ("request Status", "=UP"): lambda d: schema(d, "Status")["enum"].remove("UP"),
            ("request Registration", "needs="): lambda d: schema(d, "Registration").update(required=["zone"]),
        }
        for fact, change in changes.items():
            with self.subTest(fact=fact):
                document = copy.deepcopy(self.openapi)
                change(document)
                self.assertIn(fact, self.lost_with("openapi.txt", interface.openapi_facts(document)))

    def test_a_break_of_the_metrics_is_noticed(self):
        for old, new, fact in (("muster_tombstones", "muster_gravestones", ("muster_tombstones", "gauge")),
                               ("muster_ready gauge", "muster_ready counter", ("muster_ready", "gauge")),
                               ('api="v1"', 'api="native"', ("muster_http_requests_total", "api=v1"))):
            changed = interface.metric_facts(self.metrics.replace(old, new))
            self.assertEqual(self.lost_with("metrics.txt", changed), {fact})

    def test_a_lost_flag_is_noticed(self):
        for flag in (("musterd", "--peer=VALUE"), ("musterd token new", "--file=VALUE")):
            self.assertEqual(self.lost_with("flags.txt", self.offered["flags.txt"] - {flag}), {flag})


class Settings(unittest.TestCase):
    maxDiff = None

    def check(self, values_by_source, *arguments, variables=None):
        """Fails unless the daemon takes exactly these values from these sources, under whatever names."""
        checked = interface.run("--check-config", *arguments, variables=variables)
        self.assertEqual(checked.returncode, 0, checked.stderr)
        taken = re.findall(r"^[\w.]+ = (.*?)  # ((?:file|environment) .*)$", checked.stdout, re.MULTILINE)
        self.assertEqual({source: value for value, source in taken}, values_by_source)

    def test_every_setting_works_in_the_file_and_as_a_variable(self):
        recorded = (interface.RECORDED / "settings.toml").read_text(encoding="utf-8").splitlines(keepends=True)
        kept = "".join(line for line in recorded if line.partition(" = ")[0] not in breaks.listed("settings"))
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "settings.toml")
        kept = kept.replace('data_dir = ""', f'data_dir = "{path.parent}"')  # an empty one is shown as its default
        path.write_text(kept, encoding="utf-8")
        settings = re.findall(r" = (.*?)  # environment (\w+)\n", kept)
        self.assertGreater(len(settings), 50)
        self.check({f"file {path}:{line}": value for line, (value, _) in enumerate(settings, 1)}, "--config", path)
        self.check({f"environment {name}": value for value, name in settings},
                   variables={name: interface.variable_text(json.loads(value)) for value, name in settings})

    def test_a_setting_that_a_break_lists_is_refused(self):
        for key in breaks.listed("settings"):
            name = interface.variable_of(key)
            self.assertIn(name, (interface.RECORDED / "settings.toml").read_text(encoding="utf-8"))
            checked = interface.run("--check-config", variables={name: "1"})
            self.assertEqual(checked.returncode, 1)
            self.assertRegex(checked.stderr, f"(?i)unknown.*{name}|{name}.*unknown")

    def test_a_setting_that_is_refused_or_ignored_is_noticed(self):
        for name in ("MUSTER_LIMITS_LOST", "MUSTER_NODES"):
            with self.assertRaisesRegex(AssertionError, name):
                self.check({f"environment {name}": "1"}, variables={name: "1"})


if __name__ == "__main__":
    musterd.main()
