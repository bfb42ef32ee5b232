#!/usr/bin/env python3
"""Goal: each alert in deploy/monitoring fires for its fault and never in normal operation, and each query of the
dashboard has data.
Method: three nodes with TLS and a Java peer run. promtool evaluates the rules over 20 minutes of their series,
which each case alters. A real Prometheus scrapes them, and gets the queries."""
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from java_server import JavaServer
from muster_command import register
from repository.test_manual import ROOT, anchors
from secured import Credentials
from test_prometheus import Prometheus

ALERTS = ROOT / "deploy/monitoring/alerts.yml"
RULES = ALERTS.read_text(encoding="utf-8")
WORDS_OF_RULES = set(re.findall(r"\w+", RULES))
DASHBOARD = json.loads((ROOT / "deploy/monitoring/dashboard.json").read_text(encoding="utf-8"))
SAMPLE = re.compile(r"^(\w+)(?:\{(.*)\})? (\S+)$", re.MULTILINE)
STEP_S, STEPS = 15, 80
ALWAYS = range(8, STEPS + 1)
# Grafana gives a variable the empty text if no series has its label.
VARIABLES = {"$job": "registry", "$namespace": "", "$node": ".*", "$__rate_interval": "1m"}
SCRAPE = """
global: {{scrape_interval: 250ms, evaluation_interval: 250ms}}
rule_files: [{rules}]
scrape_configs:
  - job_name: registry
    scheme: https
    authorization: {{credentials: {token}}}
    tls_config: {{ca_file: {authority}}}
    static_configs: [{{targets: {targets}}}]
"""


class Series:
    """The samples of healthy nodes n0, n1 and so on, which a case then alters."""

    def __init__(self, nodes, job="muster"):
        self.values = {}
        for number, node in enumerate(nodes):
            for name, labels, value in SAMPLE.findall(node.get("/metrics").text + "up 1"):
                if name in WORDS_OF_RULES:
                    # The nodes of the test may be slow on a busy machine.
                    sample = "0" if name in ("muster_loop_lag_seconds", "muster_behind") else value
                    self.values[f'{name}{{instance="n{number}",job="{job}",{labels}}}'] = [sample] * (STEPS + 1)

    def set(self, pattern, value, steps=ALWAYS):
        """`value` may be a function of the step."""
        matching = [samples for series, samples in self.values.items() if re.match(pattern, series)]
        assert matching, pattern
        for samples in matching:
            for step in steps:
                samples[step] = str(value(step) if callable(value) else value)
        return self

    def add(self, name, labels, value, steps=ALWAYS):
        samples = [str(value) if step in steps else "stale" for step in range(STEPS + 1)]
        self.values[f'{name}{{job="muster",{labels}}}'] = samples
        return self

    def mark_service(self, trouble):
        self.add(f"muster_service_{trouble}", 'instance="n0",service="orders"', 1)
        return self

    def preserve_all(self, *nodes):
        for node in nodes:
            self.add("muster_service_only_preserved", f'instance="n{node}",service="orders"', 1)
        return self

    def retire_n2(self):
        self.stop(2).set('muster_peers_expected.*"n[01]"', 1).add("muster_peer_retired", 'instance="n0",peer="n2"', 1)
        return self.add("muster_nodes_wanted", 'instance="n0"', 2)

    def stop(self, node, steps=ALWAYS):
        self.set(f'muster_.*"n{node}"', "stale", steps).set(f'up.*"n{node}"', 0, steps)
        return self.set(f'muster_peers_linked{{instance="n[^{node}]', 1, steps) if self.has_peers() else self

    def has_peers(self):
        return any('"n1"' in series for series in self.values)

    def restart(self, node, begin):
        """The node is away for a minute, and then needs half a minute to get the registry."""
        syncing = range(begin + 4, begin + 6)
        self.stop(node, range(begin, begin + 4)).set(f'muster_(ready|instances).*"n{node}"', 0, syncing)
        self.set(f'muster_loop_lag_seconds.*"n{node}"', 2, range(begin + 4, begin + 9))
        return self.set(f'muster_isolated.*"n{node}"', 1, syncing) if self.has_peers() else self

    def case(self, name, *alerts):
        """Expects that exactly these alerts have fired at any time."""
        fired = 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        inputs = [{"series": series, "values": " ".join(samples)} for series, samples in self.values.items()]
        expected = [{"labels": f'{{alertname="Muster{alert}"}}', "value": 1} for alert in alerts]
        return {"name": name, "interval": f"{STEP_S}s", "input_series": inputs,
                "promql_expr_test": [{"expr": fired, "eval_time": f"{STEP_S * STEPS}s", "exp_samples": expected}]}


class WithNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.credentials = Credentials(cls.folder)
        java = cls.enterClassContext(JavaServer())
        config = f'[cluster]\nsecret = "the secret of this test"\n[eureka]\npeers = ["{java.url()}"]\n'
        cls.nodes = cls.enterClassContext(cluster.Cluster(3, config=config, credentials=cls.credentials))
        register(cls.nodes[0], "orders", "o1")  # with a lease that outlasts the tests
        cls.nodes.wait_equal()

    def promtool(self, cases):
        path = self.folder / "cases.yml"
        document = {"rule_files": [str(ALERTS)], "evaluation_interval": f"{STEP_S}s", "tests": cases}
        path.write_text(json.dumps(document), encoding="utf-8")
        run = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True, timeout=120,
                             check=False)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)

    def test_a_link_leads_to_the_cluster_of_its_alert(self):
        ready = {'job="dev",instance="d1"': "1x8", 'job="prod",instance="p1"': "1 stale",
                 'job="prod",instance="p2"': "1x8", 'job="dead",instance="x1"': "1 stale"}
        inputs = [{"series": f"muster_ready{{{labels}}}", "values": values} for labels, values in ready.items()]
        links = [{"labels": f'{{job="{job}",url="http://{node}/ui/troubleshooting.html"}}', "value": 1}
                 for job, node in (("dev", "d1"), ("prod", "p2"), ("dead", "x1"))]
        self.promtool([{"interval": f"{STEP_S}s", "input_series": inputs, "promql_expr_test": [
            {"expr": "count by (job, url) (muster:runbook:info)", "eval_time": "2m", "exp_samples": links}]}])

    def test_alerts_fire_for_their_faults(self):
        def healthy(job="muster"):
            return Series(self.nodes, job)
        faults = [
            (healthy().stop(0), "NodeDown", "LinkMissing"),
            (healthy("registry").stop(0, range(8, 24)), "NodeDown"),
            (healthy().stop(0, range(24)), "NodeDown"),
            (healthy().set('muster_ready.*"n0"', 0), "NodeDown"),
            (healthy().set('.*instance="n[12]"', "stale").set('muster_peers_.*"n0"', 0), "NodesMissing"),
            (healthy().set("(muster_|up)", "stale"), "Unavailable"),
            (healthy().set("muster_(ready|instances)", 0), "Unavailable", "NodeDown"),
            (healthy().set('muster_isolated.*"n0"', 1), "NodeIsolated"),
            (healthy().set("muster_peer_differing_records", 3).set("muster_peer_equal", 0), "RegistriesDiffer"),
            (healthy().set("muster_peer_differing_settings", 1), "SettingsDiffer"),
            (healthy().set("muster_instances", 0), "ServiceDown"),
            (healthy().set('muster_instances.*"n0".*"orders"', 0).set('muster_instances.*"n[12]".*"orders"', "stale")
             .mark_service("stopped"), "ServiceStopped"),
            (healthy().mark_service("checks_time_out"), "ChecksTimeOut"),
            (healthy().mark_service("failed_over"), "ServiceFailedOver"),
            (healthy().mark_service("on_reserve"), "ServiceOnReserve"),
            (healthy().mark_service("mostly_silent"), "ServiceMostlySilent"),
            (healthy().mark_service("address_taken"), "AddressTaken"),
            (healthy().add("muster_flapping_instances", 'instance="n0",service="orders"', 1), "InstanceFlapping"),
            (healthy().add("muster_instances_avoided", 'instance="n0",service="orders"', 1), "InstanceAvoided"),
            (healthy().add("muster_versions_failing", 'instance="n0",service="orders"', 1), "VersionFails"),
            (healthy().add("muster_endless_drain_age_seconds", 'instance="n0",host="h"', 3601), "DrainForgotten"),
            (healthy().preserve_all(0, 1, 2), "ServiceDown"),
            (healthy().retire_n2().set('.*instance="n[12]"', "stale", range(20, STEPS + 1)), "NodesMissing"),
            (healthy().set("muster_preserved_instances", 5), "InstancesPreserved"),
            (healthy().set("muster_loop_lag_seconds", 1.5), "NodeOverloaded"),
            (healthy().set("muster_behind", lambda step: int(step % 5 > 0)), "NodeOverloaded"),
            (healthy().set("muster_http_connections_replaced_total", lambda step: step), "NodeFull"),
            (healthy().set("muster_http_connections_refused_total", lambda step: step), "NodeFull"),
            (healthy().set("muster_watchers_refused_total", lambda step: step), "NodeFull"),
            (healthy().set("muster_limit_used_ratio", 0.75), "NodeNearLimit"),
            (healthy().set("muster_memory_full", 1), "MemoryFull"),
            (healthy().set("muster_snapshot_failures_total", 1), "SnapshotsFail"),
            (healthy().set("muster_damaged_files", 1), "DataDamaged"),
            (healthy().set("muster_file_error.*tokens", 1), "FileUnusable"),
            (healthy().set("muster_configuration_not_applied", 1), "ConfigurationNotApplied"),
            (healthy().set("muster_tls_certificate_expiry_seconds", 13 * 86400), "CertificateExpires"),
            (healthy().add("muster_check_certificate_expiry_seconds", 'instance="n0",setting="a"', 13 * 86400),
             "CertificateExpires"),
            (healthy().add("muster_token_expiry_seconds", 'instance="n0",identity="a"', 13 * 86400), "TokenExpires"),
            (healthy().set("muster_access_refused_total", lambda step: step * STEP_S * 2), "RequestsRefused"),
            (healthy().set("muster_access_throttled_total", lambda step: step), "ClientsThrottled"),
            (healthy().set("muster_refused_registrations", 1), "RegistrationRefused"),
            (healthy().set("muster_configuration_callers.*nacos", 1), "ConfigurationRequested"),
            (healthy().set("muster_configuration_callers.*dubbo", 1),),
            (healthy().set("muster_eureka_peer_up", 0), "JavaPeerBehind"),
            (healthy().set("muster_eureka_peer_backlog_seconds", 20), "JavaPeerBehind"),
            (healthy().add("muster_sync_unreachable_seconds", 'instance="s",side="other"', 301), "SyncCopiesStale"),
            (healthy().add("muster_sync_skipped", 'instance="s",side="other"', 1), "SyncSkipsInstances"),
            (healthy().add("muster_sync_unnamed_ports", 'instance="s"', 1), "SyncPortNotNamed"),
        ]
        self.assertEqual({alert for _, *alerts in faults for alert in alerts},
                         set(re.findall(r"alert: Muster(\w+)", RULES)))
        self.promtool([series.case(f"fault {number}", *alerts) for number, (series, *alerts) in enumerate(faults)])

    def test_the_alert_about_a_certificate_outlasts_the_scrapes_that_it_breaks(self):
        series = Series(self.nodes).set('muster_tls_certificate_expiry_seconds.*"n0"', 8 * STEP_S, range(8))
        case = series.stop(0).stop(1).case("expired")
        case["promql_expr_test"][0].update(expr='count by (instance) (ALERTS{alertname="MusterCertificateExpires"})',
                                           exp_samples=[{"labels": '{instance="n0"}', "value": 1}])
        self.promtool([case])

    def test_no_alert_fires_in_normal_operation(self):
        with musterd.Daemon() as single:
            empty = Series([single])
            single.put("/v1/services/orders/instances/o1", {})
            alone = Series([single])
        other_program = Series(self.nodes, "pods")
        other_program.values['up{instance="other",job="pods"}'] = ["0"] * (STEPS + 1)
        self.promtool([
            empty.case("an empty node"),
            alone.restart(0, 8).case("the restart of a single node"),
            Series(self.nodes).restart(0, 8).restart(1, 14).restart(2, 20).case("a rolling restart"),
            Series(self.nodes).retire_n2().case("a retired node is still a target"),
            Series(self.nodes).retire_n2().set('up.*"n2"', "stale").case("a retired node"),
            Series(self.nodes).preserve_all(0).case("a service renews only at other nodes"),
            Series(self.nodes).add("muster_sync_unreachable_seconds", 'instance="s"', 120).case("a source restarts"),
            Series(self.nodes).add("muster_endless_drain_age_seconds", 'instance="n0",host="h"', 3500).case("a drain"),
            other_program.case("another program of the same job is down"),
            Series(self.nodes).set("muster_peer_equal", 0).case("steady writes"),
            Series(self.nodes).set("muster_peer_differing_records", 3).case("repaired differences"),
            Series(self.nodes).set('muster_instances.*"n0"', 0).case("one node lacks an instance"),
            Series(self.nodes).set("muster_access_(throttled|refused)_total", 100).case("one burst of requests"),
            Series(self.nodes).set("muster_behind", 1, range(8, 12)).case("clients move"),
            Series(self.nodes).set("muster_http_connections_replaced_total", 100).case("one burst of connections"),
            Series(self.nodes).set("muster_file_error", 1, range(8, 10)).case("a file is being replaced"),
            Series(self.nodes).set("muster_eureka_peer_up", 0, range(8, 20)).case("a Java server restarts"),
            Series(self.nodes).set("muster_tls_certificate_expiry_seconds", 15 * 86400).case("15 days are left"),
            Series(self.nodes).add("muster_token_expiry_seconds", 'instance="n0"', 15 * 86400).case("a token"),
        ])

    def test_prometheus_loads_the_rules_and_has_data_for_the_dashboard(self):
        register(self.nodes[0], "bills", "b1", status="DOWN")
        self.addCleanup(self.nodes.wait_equal)
        self.addCleanup(register, self.nodes[0], "bills", "b1")
        prometheus = Prometheus(SCRAPE.format(rules=ALERTS, token=self.credentials.admin,
                                              authority=self.credentials.authority.file,
                                              targets=json.dumps([node.address for node in self.nodes])))
        self.addCleanup(prometheus.close)

        def values(query, label=None):
            for name, value in VARIABLES.items():
                query = query.replace(name, value)
            result = prometheus.api("query?" + urlencode({"query": query}))["result"]
            self.assertTrue(result, query)
            return [one["metric"][label] if label else one["value"][1] for one in result]

        def shown():
            stats = {}
            for panel in DASHBOARD["panels"]:
                for target in panel.get("targets", []):
                    stats[panel["title"]] = values(target["expr"])
                    self.assertNotIn("NaN", stats[panel["title"]], target["expr"])
                    for label in re.findall(r"\{\{(\w+)\}\}", target["legendFormat"]):
                        values(target["expr"], label)
            expected = {"Services down": 1, "Nodes down": 0, "Nodes ready": 3, "Services": 2, "Instances UP": 1}
            for title, value in expected.items():
                self.assertEqual(stats[title], [str(value)], title)
            summaries = [alert["annotations"]["summary"] for alert in prometheus.api("alerts")["alerts"]]
            self.assertIn("No instance of bills is UP.", summaries)
            links = {one["annotations"]["runbook_url"].partition("#")[0] for one in prometheus.api("alerts")["alerts"]}
            self.assertLess(links, {f"https://{one.address}/ui/troubleshooting.html" for one in self.nodes})
        musterd.eventually(60, lambda: values("count(rate(muster_ready[1m])) == 3"), "two scrapes of each node")
        musterd.eventually(60, shown, "data in every panel")
        job, namespace, node = (re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
                                for variable in DASHBOARD["templating"]["list"][1:])
        self.assertEqual(len(values(namespace[0])), 3)
        self.assertEqual(set(values(*job)), {"registry"})
        self.assertCountEqual(values(*node), [one.address for one in self.nodes])
        self.assertEqual({rule["health"] for rule in prometheus.api("rules")["groups"][0]["rules"]}, {"ok"})


class Files(unittest.TestCase):
    def test_each_alert_leads_to_a_section_that_names_it(self):
        page = ROOT / "docs/troubleshooting.md"
        sections = {re.sub(r"[^\w\- ]", "", text.partition("\n")[0].lower()).replace(" ", "-"): text
                    for text in page.read_text(encoding="utf-8").split("\n## ")[1:]}
        for rule in RULES.split("- alert: ")[1:]:
            anchor = re.search(r"runbook_url: .*muster:runbook:info.*#([\w-]+)", rule)[1]
            self.assertIn("description: ", rule)  # the link is of no use while no node runs
            self.assertIn(anchor, anchors(page))
            self.assertIn(f"`{rule.split()[0]}`", sections[anchor])

    def test_each_alert_has_one_of_the_two_severities_that_users_route_by(self):
        for rule in RULES.split("- alert: ")[1:]:
            self.assertRegex(rule, r"labels: \{severity: (critical|warning)\}")

    def test_the_panels_use_the_chosen_data_source_and_do_not_overlap(self):
        panels = DASHBOARD["panels"]
        self.assertEqual(len({panel["id"] for panel in panels}), len(panels))
        self.assertEqual({panel["datasource"]["uid"] for panel in panels if panel["type"] != "row"}, {"${datasource}"})
        cells = [(place["x"] + x, place["y"] + y) for place in (panel["gridPos"] for panel in panels)
                 for x in range(place["w"]) for y in range(place["h"])]
        self.assertEqual(len(set(cells)), len(cells))
        self.assertLess(max(cells)[0], 24)


if __name__ == "__main__":
    musterd.main()
