#!/usr/bin/env python3
"""Goal: the chart installs as the manual says, and no call fails while its pods are replaced, lost, added and removed.
Method: real Helm, in one of the clusters of clusters.py. Start it with `tests/run helm`; README.md has the options."""
import argparse
import contextlib
import json
import os
import re
import signal
import sys
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / name) for name in ("tests/functional", "tests/support", "tests/compatibility",
                                           "deploy/compose/walk")]

import musterd
import release_table
import workloads
from clusters import GivenCluster, SimulatedCluster, run

CHART = str(ROOT / "deploy/helm")
PREVIOUS_RELEASE, PREVIOUS_VERSION = list(release_table.VERSIONS.items())[-1]
MUSTERD = str(Path(musterd.binary()).resolve())
SECRETS = "credentialsSecret=muster-credentials,tls.secret=muster-tls"
SOON_S = 180  # a kubelet may take 90 s to update a Secret
BEGAN = time.monotonic()


def say(text):
    print(f"{time.monotonic() - BEGAN:5.0f} s  {text}", flush=True)


def soon(check, what):
    """Pauses between attempts, since each starts several programs."""
    return musterd.eventually(SOON_S, check, what, pause=1)


class InNamespace(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.namespace = CLUSTER.enter_new_namespace()
        cls.addClassCleanup(CLUSTER.remove_namespaces, wait=False)
        Path(cls.namespace).mkdir()
        cls.enterClassContext(contextlib.chdir(cls.namespace))

    def tearDown(self):
        self.assertEqual(CLUSTER.faults(), [])


class Values(InNamespace):
    def test_wrong_values_are_named(self):
        for values, text in (("replicas=3", f"make-secrets muster {self.namespace}"),
                             ("credentialsSecret=a", "tls.secret is not"),
                             (f"{SECRETS},replica=5", "replica"), (f"{SECRETS},replicas=many", "replicas"),
                             (f"{SECRETS},persistence.size=1GB", "size"),
                             (f"{SECRETS},settings.listen=x", "sets MUSTER_LISTEN itself"),
                             (f"{SECRETS},settings.cluster.secret=x", "Put it into credentialsSecret")):
            with self.subTest(values):
                self.assertIn(text, run("helm", "template", "muster", CHART, "--set", values, code=1))

    def test_the_api_server_accepts_all_options_and_the_longest_name(self):
        Path("all.json").write_text(json.dumps({
            "image": {"repository": "registry.example/muster", "tag": "1.10"}, "imagePullSecrets": [{"name": "pull"}],
            "persistence": {"storageClass": "fast"}, "ipv6": True, "podLabels": {"team": "a"},
            "podAnnotations": {"a": "true"}, "priorityClassName": "high", "nodeSelector": {"disk": "ssd"},
            "tolerations": [{"operator": "Exists"}], "affinity": {"nodeAffinity": {}},
            "podSecurityContext": {"runAsUser": None}, "settings": {"limits.instances": 2_000_000}}), encoding="utf-8")
        rendered = run("helm", "template", "a" * 53, CHART, "--values", "all.json", "--set", SECRETS)
        Path("all.yaml").write_text(rendered, encoding="utf-8")
        run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--filename", "all.yaml")
        self.assertIn('"MUSTER_LIMITS_INSTANCES", value: "2000000"', rendered)
        self.assertNotIn("runAsUser", rendered)

    def test_settings_get_their_ports_volumes_and_time(self):
        settings = {"nacos": {"listen": "0.0.0.0:8848"}, "dns.listen": "[::]:53", "audit": {"file": "/var/log/m/audit"},
                    "shutdown": {"drain_deadline_ms": 60_500}, "consul": {"listen": "0.0.0.0:8500"}}
        Path("settings.json").write_text(json.dumps({"settings": settings, "settingsSecret": "more"}), encoding="utf-8")
        Path("settings.yaml").write_text(run("helm", "template", "other", CHART, "--values", "settings.json", "--set",
                                             SECRETS), encoding="utf-8")
        made = json.loads(run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--output", "json",
                              "--filename", "settings.yaml"))["items"]
        pod, = (one["spec"]["template"]["spec"] for one in made if one["kind"] == "StatefulSet")
        ports = {service["metadata"]["name"]: [f"{one['port']}/{one['protocol']}" for one in service["spec"]["ports"]]
                 for service in made if service["kind"] == "Service"}
        every = ["8761/TCP", "8848/TCP", "9848/TCP", "8500/TCP", "53/UDP", "53/TCP"]
        self.assertEqual(ports, {"other-muster": every, "other-muster-nodes": every, "other-muster-dns": every[-2:]})
        self.assertRegex(json.dumps(pod), 'MUSTER_DNS_ALLOW", "value": "[^"]*10.0.0.0/8')
        self.assertEqual(pod["terminationGracePeriodSeconds"], 89)
        self.assertEqual(pod["securityContext"]["sysctls"][0]["name"], "net.ipv4.ip_unprivileged_port_start")
        self.assertIn("/var/log/m", [one["mountPath"] for one in pod["containers"][0]["volumeMounts"]])

    def test_a_mesh_is_told_whether_the_grpc_port_has_tls(self):
        for has_tls in True, False:
            values = f"{SECRETS},settings.nacos.listen=0.0.0.0:8848,tls.enabled={has_tls}"
            ports = re.findall(r"name: grpc-nacos, port.*", run("helm", "template", "muster", CHART, "--set", values))
            self.assertEqual(["appProtocol: tls" in port for port in ports], [has_tls] * 2)

    def test_a_client_side_upgrade_gets_both_ports_of_dns(self):
        release = ["client", CHART, "--server-side=false", "--set", f"{SECRETS},replicas=0"]
        run("helm", "install", *release)
        self.addCleanup(run, "helm", "uninstall", "client")
        self.assertIn("client-muster-dns.", run("helm", "upgrade", *release, "--set", "settings.dns.listen=[::]:8600"))
        service = json.loads(run("kubectl", "get", "service", "client-muster-dns", "--output", "json"))
        self.assertEqual([one["protocol"] for one in service["spec"]["ports"]], ["UDP", "TCP"])

    def test_a_time_with_a_unit_gets_its_time(self):
        for deadline, seconds in (("2m", 148), ("90 s", 118), ("1MIN", 88), ("20_000ms", 48), ("0", 35)):
            values = f"{SECRETS},settings.shutdown.drain_deadline_ms={deadline}"
            self.assertIn(f"terminationGracePeriodSeconds: {seconds}\n",
                          run("helm", "template", "muster", CHART, "--set", values))

    def test_checked_instances_without_a_volume_get_a_warning(self):
        values = f"{SECRETS},settings.checks.allow={{10.0.0.0/8}},settings.consul.listen=0.0.0.0:8500"
        install = ["helm", "install", "checked", CHART, "--dry-run=server", "--set", values]
        notes = run(*install)
        self.assertRegex(notes, rf"\nConsul clients: +checked-muster.{self.namespace}.svc.cluster.local:8500\n")
        self.assertNotIn("set persistence.enabled", notes)
        self.assertRegex(run(*install, "--set", "persistence.enabled=false"),
                         "(?s)CHECKS_ALLOW, set persistence.enabled.*CONSUL_LISTEN, set persistence.enabled")

    def test_settings_that_cannot_work_install_with_a_warning(self):
        notes = run("helm", "install", "odd", CHART, "--dry-run=server", "--set",
                    f"{SECRETS},settings.nacos.listen=127.0.0.1:8848,settings.eureka.peer_ca_file=/ca.pem",
                    "--set", "settings.audit.file=/etc/audit.log")
        self.assertRegex(notes, "(?s)no volume has /etc/audit.log.*no volume has /ca.pem"
                                ".*no Service leads to MUSTER_NACOS_LISTEN")

    def test_one_value_runs_two_importers_with_the_least_rights(self):
        for values, kind in (("", "ClusterRole"), (f",sync.namespace={self.namespace},ipv6=true", "Role")):
            release = ["a" * 53, CHART, "--set", f"{SECRETS},sync.enabled=true{values}"]
            made = json.loads(run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--output=json",
                                  "--filename=-", text=run("helm", "template", *release)))["items"]
            made = {one["kind"]: one for one in made}
            self.assertCountEqual([name for name in made if "Role" in name], [kind, f"{kind}Binding"])
            self.assertEqual([rule["resources"] + rule["verbs"] for rule in made[kind]["rules"]],
                             [["endpointslices", "list", "watch"], ["services", "list", "watch"]])
            importers = made["Deployment"]["spec"]
            self.assertEqual(importers["replicas"], 2)
            self.assertEqual(importers["template"]["metadata"]["labels"]["app.kubernetes.io/name"], "muster-sync")
            volumes = importers["template"]["spec"]["volumes"]
            self.assertEqual([key["key"] for one in volumes for key in one["secret"]["items"]],
                             ["sync.token", "ca.crt"])
            self.assertIn("has the key sync.token", run("helm", "install", *release, "--dry-run=server"))
            self.assertEqual(made["PodDisruptionBudget"]["spec"]["unhealthyPodEvictionPolicy"], "AlwaysAllow")

    def made_with(self, values):
        rendered = run("helm", "template", "a" * 53, CHART, "--set", values)
        return json.loads(run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--output=json",
                              "--filename=-", text=rendered))["items"]

    def test_importers_for_a_registry_outside_get_no_credentials_of_the_release(self):
        outside = "sync.enabled=true,sync.nodes={https://a:8761,https://b:8761}"
        for values in ("nodes.enabled=false", SECRETS):
            made = self.made_with(f"{outside},sync.link=east,{values}")
            self.assertEqual(any(one["kind"] in ("StatefulSet", "Service") for one in made), values == SECRETS)
            pod, = (one["spec"]["template"]["spec"] for one in made if one["kind"] == "Deployment")
            self.assertEqual(pod["containers"][0]["env"],
                             [{"name": "MUSTER_NODES", "value": "https://a:8761,https://b:8761"}])
            self.assertNotIn("volumes", pod)
        for values, text in (("nodes.enabled=false", "sync.nodes"), (f"{outside},nodes.enabled=false", "sync.link")):
            self.assertIn(text, run("helm", "template", "muster", CHART, "--set", values, code=1))

    def test_the_login_of_a_proxy_comes_from_a_secret(self):
        made = self.made_with(f"{SECRETS},sync.enabled=true,sync.proxySecret=proxy")
        pod, = (one["spec"]["template"]["spec"] for one in made if one["kind"] == "Deployment")
        self.assertIn({"name": "SYNC_PROXY_LOGIN",
                       "valueFrom": {"secretKeyRef": {"name": "proxy", "key": "proxy.login"}}},
                      pod["containers"][0]["env"])

    def test_machines_get_the_ports_of_all_apis(self):
        values = (f"{SECRETS},external.enabled=true,external.type=NodePort,external.nodePorts.dns=30600,"
                  "settings.nacos.listen=0.0.0.0:8848,settings.dns.listen=0.0.0.0:8600")
        self.assertIn("Set external.nodePorts.nacos", run("helm", "template", "muster", CHART, "--set", values, code=1))
        values += ",external.nodePorts.nacos=30848"
        self.assertIn("must be 31848", run("helm", "template", "muster", CHART, "--set",
                                           f"{values},external.nodePorts.grpc-nacos=30849", code=1))
        made = self.made_with(values)
        apis, dns = (one["spec"] for one in made if one["kind"] == "Service" and one["spec"]["type"] == "NodePort")
        self.assertEqual([one["port"] for one in apis["ports"]], [8761, 8848, 9848])
        self.assertEqual([one["nodePort"] for one in apis["ports"][1:]], [30848, 31848])
        self.assertEqual([(one["nodePort"], one["protocol"]) for one in dns["ports"]], [(30600, "UDP"), (30600, "TCP")])
        self.assertEqual({apis["externalTrafficPolicy"], dns["externalTrafficPolicy"]}, {"Local"})

    def test_a_load_balancer_needs_the_networks_that_may_connect(self):
        template = ["helm", "template", "muster", CHART, "--set",
                    f"{SECRETS},external.enabled=true,settings.dns.listen=0.0.0.0:8600"]
        # Neither an annotation nor a class shows that a load balancer is internal.
        for values in ("external.type=LoadBalancer", "external.annotations.team=a", "external.loadBalancerClass=a"):
            self.assertIn("Set external.sourceRanges", run(*template, "--set", values, code=1))
        for network in ("10.0.0.0/8", "0.0.0.0/0"):
            rendered = run(*template, "--set", f"external.sourceRanges={{{network}}}")
            self.assertEqual(rendered.count(f'loadBalancerSourceRanges: ["{network}"]'), 2)

    def test_a_missing_secret_gets_a_warning(self):
        notes = run("helm", "install", "muster", CHART, "--set", f"{SECRETS},replicas=0")
        self.assertIn("no pod can start until these keys of Secrets exist: secret in muster-credentials", notes)

    def test_the_chart_has_the_version_of_the_daemon(self):
        run("helm", "lint", "--strict", CHART, "--set", SECRETS)
        version = run(MUSTERD, "--version").split()[1]
        self.assertIn(f"\nappVersion: {version}\n", Path(CHART, "Chart.yaml").read_text(encoding="utf-8"))


class Release(InNamespace):
    """Makes the Secrets. The test asks the nodes from inside their pods."""

    scheme = "https"

    def setUp(self):
        self.assertIn("tls.secret=muster-tls", run(f"{CHART}/make-secrets", "muster", self.namespace))
        self.token = Path("muster-secrets/admin.token").read_text(encoding="ascii").strip()
        self.url = f"{self.scheme}://muster.{self.namespace}.svc.cluster.local:8761"
        self.pods_name = f"muster-nodes.{self.namespace}.svc.cluster.local"

    def helm(self, values, chart=CHART, image=None):
        """Keeps the values that were set before."""
        say(f"helm upgrade --install --set {values}")
        repository, _, tag = (image or OPTIONS.image).rpartition(":")
        self.notes = run("helm", "upgrade", "--install", "muster", chart, "--wait", "--timeout", "5m",
                         "--reset-then-reuse-values", "--set", values,
                         "--set-string", f"image.repository={repository},image.tag={tag}")
        run("kubectl", "rollout", "status", "statefulset/muster", "--timeout", "5m")

    def pods(self):
        found = json.loads(run("kubectl", "get", "pods", "--selector=app.kubernetes.io/name=muster", "--output=json"))
        return {pod["metadata"]["name"]: pod for pod in found["items"]}

    def uids(self):
        return [pod["metadata"]["uid"] for pod in self.pods().values()]

    def ask(self, pod, path, *options, token=None, url=None):
        """`options` are curl's."""
        trust = ["--cacert", "/etc/muster/tls/ca.crt"] if self.scheme == "https" else []
        curl = CLUSTER.inside(pod, "curl", "--silent", "--show-error", "--fail-with-body", "--max-time", "10", *trust,
                              "--header", "@-", *options, (url or f"{self.scheme}://localhost:8761") + path)
        return json.loads(run(*curl, text=f"Authorization: Bearer {token or self.token}"))

    def muster(self, pod, words):
        """Runs the command as the chart's notes say."""
        script = re.search(r"sh -c '(.*)status' <", self.notes)[1] + words
        return run(*CLUSTER.inside(pod, "sh", "-c", script), text=self.token, code=None)


class Smallest(Release):
    scheme = "http"

    def test_one_pod_without_tls_and_volume(self):
        java = "http://eureka:pa$$w0rd$(POD_NAME)@127.0.0.1:1/eureka/"
        self.helm("credentialsSecret=muster-credentials,tls.enabled=false,persistence.enabled=false,replicas=1,"
                  f"settings.eureka.peers={java}")
        self.assertNotIn("w0rd", json.dumps(self.pods()))
        self.assertEqual(run(*CLUSTER.inside("muster-0", "printenv", "MUSTER_EUREKA_PEERS")), f"{java}\n")
        put = ["/v1/services/a/instances/a", "--request", "PUT", "--json", '{"port": 1}']
        self.assertEqual(soon(lambda: self.ask("muster-0", *put, url=self.url), "a write")["status"], "UP")
        self.assertIn("already has", run(f"{CHART}/make-secrets", "muster", self.namespace, code=1))


class UnderCalls(Release):
    """The service `orders` has the instances o1, o2 and o3, of which o3 is drained."""

    def start_calls(self, instances_token):
        say("starting the instances and their callers")
        workloads.share_programs("muster-secrets/tls.crt")
        for name in ("o1", "o2", "o3"):
            workloads.start_instance(name, OPTIONS.workload_image,
                                     {"MUSTER_NODES": self.url, "MUSTER_TOKEN": instances_token})
        variables = {"MUSTER_NODES": self.url, "MUSTER_TOKEN": self.token, "PODS_NAME": self.pods_name}
        self.caller = self.enterContext(
            workloads.Caller(CLUSTER, OPTIONS.workload_image, variables, OPTIONS.spring_jar))
        drain = ["/v1/services/orders/instances/o3/drain?w=2", "--request", "PUT", "--json", '{"reason": "stays"}']
        soon(lambda: self.ask("muster-0", *drain), "the drain")
        soon(lambda: self.check_results(self.caller.take_results(), ["o1", "o2"]), "the first calls")

    def check_results(self, results, up, may_fail=()):
        for way, seen in results.items():
            right = up if way.endswith("calls") else ["spring"] if way.endswith("registration") else [" ".join(up)]
            self.assertCountEqual([one for one in seen if not (way in may_fail and one.startswith("error"))], right,
                                  f"{way}: {seen}")

    def all_link(self, count):
        def look():
            pods = self.pods()
            self.assertEqual(len(pods), count)
            views = {name: self.ask(name, "/v1/peers") for name in pods}
            for name, peers in views.items():
                self.assertEqual(sum(peer["linked"] for peer in peers["peers"]), count - 1, peers)
                self.assertCountEqual(peers["nodes"], [f"https://{one}.{self.pods_name}:8761" for one in pods
                                                       if one != name])
        soon(look, "links between all pods")
        say(f"  {count} pods are linked")

    def becomes_calm(self, count, note=""):
        """`note` is a pattern for what must stand below the totals. Says what else the pods report until then."""
        drain_note = r"(note +orders o3 [^\n]+ drained by admin[^\n]+\n[^\n]+\n\n)?"  # of the test's own drain
        calm = rf"Nodes +{count} of {count} ready([^\n]+\n)+\n"
        calm += (note or drain_note + "Nothing (needs attention|is registered)")
        said = set()

        def look():
            for name in self.pods():
                status = self.muster(name, "status")
                if not re.match(calm, status, re.DOTALL):
                    line = status.partition("\n\n")[2].partition("\n")[0]
                    if (kind := re.sub(r"\d+", "", line)) not in said:
                        said.add(kind)
                        say(f"  {name}: {line}")
                    self.fail(status)
        soon(look, "a calm status")

    def settles(self, count, may_fail=()):
        """Ends a step. All pods are linked, ready and calm, none has crashed, and the callers have noticed nothing."""
        self.all_link(count)
        run("kubectl", "wait", "pods", "--selector=app.kubernetes.io/name=muster", "--for=condition=Ready",
            "--timeout=5m")
        self.becomes_calm(count)
        for pod in self.pods().values():
            self.assertEqual([one for one in pod["status"].get("containerStatuses", []) if one["restartCount"]], [])
        results = self.caller.take_results()
        say(f"  calm; {summary_of(results)}")
        self.check_results(results, ["o1", "o2"], may_fail)

    def node_ids(self):
        return [self.ask(name, "/v1/node")["id"] for name in self.pods()]


def summary_of(results):
    def count(seen, prefix):
        return sum(one["count"] for result, one in seen.items() if result.startswith(prefix))
    return ", ".join(f"{way}: {count(seen, 'error')} of {count(seen, '')} failed" for way, seen in results.items())


class Upgrade(UnderCalls):
    def test_callers_notice_no_upgrade_from_the_previous_release(self):
        run("git", "-C", ROOT, "archive", "--output", Path("previous.tar").resolve(), PREVIOUS_RELEASE, "deploy/helm")
        run("tar", "--extract", "--file", "previous.tar")
        self.helm(SECRETS, chart="deploy/helm", image=OPTIONS.previous_image)
        self.all_link(3)
        self.assertEqual(self.ask("muster-0", "/v1/node")["version"], PREVIOUS_VERSION)
        self.start_calls(self.token)
        nodes = self.node_ids()
        self.helm(SECRETS)
        self.settles(3)
        self.assertEqual(self.node_ids(), nodes)
        for name in self.pods():
            self.assertEqual(self.ask(name, "/v1/node")["version"], run(MUSTERD, "--version").split()[1])


class Usual(UnderCalls):
    def test_callers_notice_nothing_while_pods_come_and_go(self):
        self.install()
        self.start_calls(self.add_token())
        nodes = self.node_ids()
        self.change_a_setting()
        self.evict_a_pod()
        self.lose("muster-1")
        self.lose("muster-0", "muster-1", "muster-2")
        self.scale_up_and_down()
        self.assertEqual(self.node_ids(), nodes)  # the volumes have kept them
        self.kill_an_instance()

    def install(self):
        self.helm(SECRETS)
        self.assertIn(f"MUSTER_NODES={self.url}\n", self.notes)
        self.assertNotIn("WARNING", self.notes)
        self.all_link(3)
        with self.assertRaisesRegex(AssertionError, "error: 401"):
            self.ask("muster-0", "/v1/services", token="muster_wrong")
        self.assertEqual(run("kubectl", "get", "services", "--output", "name", "--selector",
                             "app.kubernetes.io/component=nodes"), "service/muster-nodes\n")
        self.becomes_calm(3)

    def add_token(self):
        """Runs the commands of the manual."""
        say("adding a token")
        page = (ROOT / "docs/guides/kubernetes.md").read_text(encoding="utf-8")
        commands = re.search(r"^ {4,}musterd token new .*?\n\n", page, re.MULTILINE | re.DOTALL)[0]
        run("env", f"PATH={Path(MUSTERD).parent}:{os.environ['PATH']}", "bash", "-ec",
            commands.replace("-n registry", f"-n {self.namespace}"))
        token = Path("orders.token").read_text(encoding="ascii").strip()
        soon(lambda: [self.ask(name, "/v1/services", token=token) for name in self.pods()], "the new token")
        return token

    def change_a_setting(self):
        before = self.uids()
        self.helm("settings.lease.duration_s=120")
        self.settles(3)
        self.assertFalse(set(before) & set(self.uids()))
        for name in self.pods():
            self.assertEqual(self.ask(name, "/v1/node")["config"]["lease.duration_s"]["value"], 120)

    def evict_a_pod(self):
        def evict(name, code=0):
            return run("kubectl", "create", "--raw", f"/api/v1/namespaces/{self.namespace}/pods/{name}/eviction",
                       "--filename", "-", code=code,
                       text=json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}))
        say("evicting a pod, and trying to evict another")
        evicted = self.uids()[0]
        soon(lambda: evict("muster-0"), "the eviction")
        self.assertIn("disruption budget", evict("muster-1", code=1))
        soon(lambda: self.assertNotIn(evicted, self.uids()), "the end of the pod")
        self.settles(3)

    def lose(self, *names):
        say(f"deleting {', '.join(names)} by force")
        before = self.uids()
        run("kubectl", "delete", "pod", *names, "--force", "--grace-period=0")
        self.settles(3, may_fail=["the Service's list"])
        self.assertEqual(len(set(before) - set(self.uids())), len(names))

    def scale_up_and_down(self):
        before = self.uids()
        self.helm("replicas=5")
        self.settles(5)
        removed = [pod["status"]["podIP"] for name, pod in self.pods().items() if name in ("muster-3", "muster-4")]
        self.helm("replicas=3")
        soon(lambda: self.assertIn("has 3 of the 5 nodes", self.muster("muster-0", "status")), "the alert")
        for address in removed:
            soon(lambda address=address: self.assertRegex(self.muster("muster-0", f"retire --node {address}:8761"),
                                                          "^Retired"), "the retirement")
        self.settles(3)
        self.assertEqual(self.uids(), before)

    def kill_an_instance(self):
        """Until the registry has noticed, a call that is not retried may fail."""
        say("killing the instance o2")
        run("kubectl", "delete", "pod", "o2")
        soon(lambda: self.assertEqual(
            [one["id"] for one in self.ask("muster-0", "/v1/services/orders?status=UP")["instances"]], ["o1"]),
            "its detection")
        results = self.caller.take_results()
        answered = max(seen.get("o2", {"last": 0})["last"] for way, seen in results.items() if way.endswith("calls"))
        listed = results["Python's list"]["o1 o2"]["last"]
        say(f"  it was listed for {listed - answered:.1f} s after its last response; {summary_of(results)}")
        self.assertCountEqual(results["Python's calls"], ["o1", "o2"])
        soon(lambda: self.check_results(self.caller.take_results(), ["o1"]), "calls to the other instance alone")
        self.becomes_calm(3, note=r"note +(Host \S+ has lost 1 instance|1 instance of orders failed)"
                                  r" [^\n]* o2\b[^\n]*\n  [^\n]*\n"
                                  r"(note +orders o3 [^\n]+ drained by admin[^\n]+\n[^\n]+\n)?(?!note)")
        self.check_results(self.caller.take_results(), ["o1"])


def parse_options():
    parser = argparse.ArgumentParser(prog="tests/run helm", allow_abbrev=False,
                                     epilog="Other arguments go to unittest. See tests/helm/README.md.")
    parser.add_argument("--kubeconfig", metavar="FILE", help="test in this cluster, and not in a simulated one")
    parser.add_argument("--context", help="needed if the file has several")
    parser.add_argument("--image", metavar="NAME:TAG", help="made by deploy/image/Dockerfile")
    parser.add_argument("--workload-image", metavar="NAME:TAG", help="made by tests/helm/workload/Dockerfile")
    parser.add_argument("--previous-image", metavar="NAME:TAG", help=f"of {PREVIOUS_VERSION}, to test the upgrade")
    parser.add_argument("--spring-jar", type=os.path.abspath, help=argparse.SUPPRESS)  # tests/run builds it
    options, others = parser.parse_known_args()
    if options.kubeconfig is None:
        if any(vars(options).values()):
            parser.error("these options need --kubeconfig")
        options.image = options.workload_image = "simulated:1"
    elif not os.path.isfile(options.kubeconfig):
        parser.error(f"there is no file '{options.kubeconfig}'")
    elif not (options.image and options.workload_image):
        parser.error("--kubeconfig needs --image and --workload-image")
    for image in filter(None, (options.image, options.previous_image)):
        if not re.fullmatch(r"[^@]+:[\w.-]+", image):
            parser.error(f"write the image '{image}' as NAME:TAG")
    return options, others


if __name__ == "__main__":
    OPTIONS, sys.argv[1:] = parse_options()
    if not OPTIONS.previous_image:
        del Upgrade  # a skip would be a failure in CI
    os.umask(0o022)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the namespaces are removed
    with contextlib.ExitStack() as cleanups:
        CLUSTER = (GivenCluster(cleanups, OPTIONS.kubeconfig, OPTIONS.context) if OPTIONS.kubeconfig
                   else SimulatedCluster(cleanups))
        musterd.main()
