#!/usr/bin/env python3
"""Goal: the deprecated names of settings, fields and metrics mean what they meant in c67efda.
Method: real nodes, with values that differ from the defaults, with peers, and while they preserve instances."""
import re
import signal
import tempfile
import unittest

import interface  # extends the path

# isort: split
import cluster
import musterd
from musterd import eventually

KEYS = {
    "self_preservation.hold_max_service_s": "self_preservation.preserve_max_service_s",
    "self_preservation.hold_max_infrastructure_s": "self_preservation.preserve_max_infrastructure_s",
    "limits.dormant_overrides": "limits.orphaned_overrides",
    "limits.overlay_entries": "limits.metadata_override_entries",
    "limits.overlay_bytes": "limits.metadata_override_bytes",
    "http.long_answers": "http.long_responses",
}
PRESERVING = """
self_preservation = {instances_min = 2, failing_min = 1, failing_percent = 1}
crash_detection.enabled = false
"""
TYPES = {dict: "object", list: "array", str: "string", int: "integer", bool: "boolean"}
WAIT_SECONDS = 60


def variable(key):
    return "MUSTER_" + key.replace(".", "_").upper()


def check_config(text="", **variables):
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        return interface.run("--config", file.name, "--check-config", variables=variables)


class Settings(unittest.TestCase):
    def test_an_old_name_sets_the_new_key_with_one_warning(self):
        values = {old: str(700 + number) for number, old in enumerate(KEYS)}
        for checked in (check_config("".join(f"{old} = {value}\n" for old, value in values.items())),
                        check_config(**{variable(old): value for old, value in values.items()})):
            self.assertEqual(checked.returncode, 0, checked.stderr)
            warnings = re.findall(r"warning: (\S+) = .* is deprecated; rename it to (\S+)", checked.stderr)
            self.assertEqual(warnings, list(KEYS.items()))
            for old, new in KEYS.items():
                self.assertIn(f"\n{new} = {values[old]}  # ", checked.stdout)

    def test_two_names_with_different_values_are_refused(self):
        old, new = "http.long_answers", "http.long_responses"
        for checked in (check_config(f"{old} = 7\n{new} = 8\n"),
                        check_config(f"{old} = 7\n", **{variable(new): "8"}),
                        check_config(f"{new} = 8\n", **{variable(old): "7"}),
                        check_config(**{variable(old): "7", variable(new): "8"})):
            self.assertEqual(checked.returncode, 1)
            self.assertRegex(checked.stderr, rf"{old} = 7 \(.+\) and {new} = 8 \(.+\): these are two names")

    def test_two_names_may_agree_and_a_variable_replaces_the_same_key_in_the_file(self):
        for checked in (check_config("[http]\nlong_answers = 7\nlong_responses = 7\n"),
                        check_config("[http]\nlong_answers = 9\n", MUSTER_HTTP_LONG_ANSWERS="7")):
            self.assertIn("\nhttp.long_responses = 7  # ", checked.stdout)
            self.assertEqual(checked.stderr.count("is deprecated"), 1)

    def test_an_invalid_value_is_reported_under_the_name_that_was_used(self):
        self.assertIn("http.long_answers = 0 must be", check_config("[http]\nlong_answers = 0\n").stderr)

    def test_a_reload_reads_old_names_and_logs_only_new_warnings(self):
        first = "[http]\nlong_answers = 7\n"
        with musterd.Daemon(config=first) as daemon:
            daemon.write_config(first + "[limits]\noverlay_entries = 3\n")
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("reloaded changed=1 ")
            config = daemon.get("/v1/node").json()["config"]
            self.assertEqual(config["limits.metadata_override_entries"]["value"], 3)
            self.assertEqual(re.findall(r"is deprecated; rename it to (\S+)", "\n".join(daemon.lines)),
                             ["http.long_responses", "limits.metadata_override_entries"])


def value_facts(place, value):
    """The types in a response, with places as openapi_facts.py writes them."""
    yield place, TYPES.get(type(value))
    if isinstance(value, dict):
        for name, field in value.items():
            yield from value_facts(f"{place}.{name}", field)
    elif isinstance(value, list):
        for item in value:
            yield from value_facts(place + "[]", item)


class Responses(unittest.TestCase):
    def register(self, node, service):
        """Registers two instances that stay, and then four that expire. The first of those is already preserved."""
        for number, seconds in enumerate((600, 600, 2, 2, 2, 2), 1):
            body = {"address": f"127.0.0.{number}", "lease": {"duration_s": seconds}}
            self.assertEqual(node.put(f"/v1/services/{service}/instances/i{number}?w=2", body).status, 201)

    def preserving(self, node, kind):
        """Waits until the node preserves instances in a scope of this kind. Returns the response and that scope."""
        def attempt():
            document = node.get("/v1/self-preservation").json()
            found = [one for one in document["holds"] if one["kind"] == kind and one["held"]]
            self.assertTrue(found, document)
            return document, found[0]
        return eventually(WAIT_SECONDS, attempt, "a preservation")

    def assert_has_fields_of_c67efda(self, prefix, schema, document):
        recorded = interface.read_facts(interface.RELEASES / "c67efda" / "openapi.txt")
        wanted = {(place, kind) for place, kind in recorded if place.startswith(f"response {schema}.{prefix}")
                  and kind in TYPES.values()}
        self.assertGreater(len(wanted), 10)
        self.assertEqual(wanted - set(value_facts(f"response {schema}", document)), set())

    def test_old_fields_and_metrics_during_a_preservation(self):
        with cluster.Cluster(2, config=PRESERVING) as (home, other):
            self.register(home, "orders")
            document, hold = self.preserving(home, "service")
            self.assert_has_fields_of_c67efda("holds", "SelfPreservation", document)
            scope = next(one for one in document["scopes"] if one["kind"] == "service")
            self.assertEqual([hold[name] for name in ("held", "held_count", "ending", "since", "until")],
                             [scope[name] for name in ("preserved", "preserved_count", "evicting", "since", "until")])

            def only_reported():
                seen = other.get("/v1/self-preservation").json()
                self.assertIn(home.address, [one["node_address"] for one in seen["scopes"]])
                self.assertEqual(seen["holds"], [])
                self.assertEqual(other.peers()["peers"][0]["leases_held"], 6)
            eventually(WAIT_SECONDS, only_reported, "the report to the peer")
            self.assert_has_fields_of_c67efda("peers", "Peers", other.peers())
            peer = other.peers()["peers"][0]
            self.assertEqual((peer["heard"], peer["heard_ms_ago"], peer["link"]["heard_ms_ago"]),
                             (peer["reachable"], peer["last_message_ms_ago"], peer["link"]["last_message_ms_ago"]))
            self.check_metrics(home.get("/metrics").text, other)

    def check_metrics(self, text, peer):
        renamed = re.findall(r"^# HELP (\w+) This name is deprecated; use (\w+)\.$", text, re.MULTILINE)
        self.assertEqual(len(renamed), 6)
        old_labels = text.replace('kind="node"', 'kind="holder"').replace(peer.address, peer.peers()["node"])
        for old, new in renamed:
            self.assertEqual(re.findall(rf"^{old}\b(.*)", text, re.MULTILINE),
                             re.findall(rf"^{new}\b(.*)", old_labels, re.MULTILINE))
        self.assertRegex(text, r"\nmuster_held_instances [1-4]\n")
        requests = re.findall(r"^muster_http_requests_total(.*)", text, re.MULTILINE)
        self.assertEqual(len(requests), 12)
        for series in requests:
            self.assertRegex(series, r'^\{api=("\w+"),code="\dxx",face=\1\}')

    def test_the_scope_of_a_lost_node_has_its_old_kind_and_name(self):
        with cluster.Cluster(3, config=PRESERVING) as nodes:
            lost, node = nodes[0], nodes[1]
            lost_id = lost.peers()["node"]
            self.register(lost, "orders")
            eventually(WAIT_SECONDS, lambda: self.assertEqual(len(node.ids("orders")), 6), "replication")
            lost.crash()
            self.assertEqual(self.preserving(node, "holder")[1]["name"], lost_id)
            self.assertEqual(node.delete(f"/v1/self-preservation/holder/{lost_id}").status, 204)


if __name__ == "__main__":
    musterd.main()
