"""Goal: the commands of docs/guides/importing-pods.md do what it says.
Method: a shell runs them as they are written, with a real API server and Helm. Only addresses are replaced. No pod
runs, so the test starts muster-sync itself, with the arguments and the service account that the chart has given it."""
import json
import os
import re
import shlex
import subprocess
import textwrap
from pathlib import Path

import harness
from credentials import replace
from imports import UP
from kubernetes_api import PORT
from musterd import binary
from pods import A, B, PodsTest, start_cluster

GUIDE = (harness.ROOT / "docs/guides/importing-pods.md").read_text(encoding="utf-8")
REFERENCE = (harness.ROOT / "docs/reference/muster-sync.md").read_text(encoding="utf-8")
# The guide describes these steps without their commands.
ANOTHER_TOKEN = r"""
musterd token new pods --role read --role 'register:*.shop' --file muster-secrets/tokens > sync.token
kubectl -n registry patch secret muster-credentials -p "{\"data\": {
    \"tokens\": \"$(openssl base64 -A < muster-secrets/tokens)\",
    \"sync.token\": \"$(openssl base64 -A < sync.token)\"}}"
"""
CANARY = """
kubectl -n shop annotate service web-canary muster/tags=canary,v2 muster/weight=10 muster/meta.version=2
kubectl -n shop label service web-canary muster/name=web.shop muster/import=true
"""
LOAD_BALANCER = "kubectl -n shop label service web muster/address=load-balancer"
WRONG_PORT = "it has no port htpp, which the label muster/port names; the ports to choose from are 8080 (http)"
ACCOUNT = """
kubectl -n shop create serviceaccount muster-sync
kubectl -n shop create role muster-sync --verb list,watch --resource endpointslices,services
kubectl -n shop create role muster-sync-token --verb create --resource serviceaccounts/token --resource-name muster-sync
kubectl -n shop create rolebinding muster-sync --role muster-sync --serviceaccount shop:muster-sync
kubectl -n shop create rolebinding muster-sync-token --role muster-sync-token --serviceaccount shop:muster-sync
(umask 077; kubectl -n shop create token muster-sync --duration 24h > kubernetes.token)
kubectl config view --minify --flatten -o 'jsonpath={..certificate-authority-data}' | base64 -d > ca.crt
"""
KUBECONFIG = f"""
kubectl --kubeconfig renewal config set-cluster shop --server https://127.0.0.1:{PORT} --certificate-authority ca.crt
kubectl --kubeconfig renewal config set users.shop.tokenFile kubernetes.token
kubectl --kubeconfig renewal config set-context shop --cluster shop --user shop --namespace shop
"""
RENEWAL = """
umask 077
kubectl --kubeconfig renewal --context shop create token muster-sync --duration 24h > new && mv new kubernetes.token
"""
setUpModule = start_cluster


def blocks(heading):
    section = GUIDE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?:^    .*\n)+", section, re.MULTILINE)]


class Guide(PodsTest):
    def shell(self, script):
        path = f"{Path(binary()).resolve().parent}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.folder, capture_output=True,
                              text=True, env={**os.environ, "PATH": path}, check=False)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def get(self, what):
        return json.loads(self.shell(f"kubectl get --output json {what}"))

    def test_the_guide(self):
        (self.folder / "deploy").symlink_to(harness.ROOT / "deploy")
        self.enter("shop")
        self.add_service("web", [{"name": "http", "port": 8080}], {}, type="LoadBalancer")
        self.add_service("web-canary", [{"port": 8080}], {}, selector={"app": "web", "version": "2"})
        self.add_pod("old", A)
        self.add_pod("new", B, version="2")
        self.with_the_chart()
        self.without_the_chart()
        self.with_a_registry_outside()

    def with_the_chart(self):
        self.shell("kubectl create namespace registry\n" + re.search(r"`(deploy/helm/make-secrets .*?)`", GUIDE)[1])
        self.shell("openssl verify -CAfile muster-secrets/tls.crt -verify_hostname muster.example.com "
                   "muster-secrets/tls.crt")
        self.shell("helm install muster deploy/helm -n registry --set credentialsSecret=muster-credentials "
                   "--set tls.secret=muster-tls")
        self.shell(*blocks("Run muster-sync"))
        self.shell(ANOTHER_TOKEN)
        self.shell(*blocks("Let machines reach the nodes"))
        self.assertEqual(self.get("-n registry service muster-external")["spec"]["loadBalancerSourceRanges"],
                         ["10.0.0.0/8"])
        pod = self.get("-n registry deployment muster-sync")["spec"]["template"]["spec"]
        replace(self.token, self.shell(f"kubectl -n registry create token {pod['serviceAccountName']}"))
        _, url, link, _ = pod["containers"][0]["args"]
        sync = self.new_import(self.muster, url.replace("///", f"//127.0.0.1:{PORT}/"), "--ca-file", self.api.ca_file,
                               "--password-file", self.token, link=link.removeprefix("--link=")).start()

        self.shell(*blocks("Choose the Services"))
        self.shows(lambda one: (one["address"], one["port"], one["status"], one["zone"]),
                   (A, 8080, UP, "zone-a"), (B, 8080, UP, "zone-a"), service="web.shop")
        self.shell(CANARY)
        self.shows(lambda one: (one["address"], one["metadata"].get("weight"), one["metadata"].get("version")),
                   (A, None, None), (B, "10", "2"), service="web.shop")
        dig = f"dig +short @127.0.0.1 -p {self.ports['dns']} canary.web.shop.service.consul"
        self.wait(lambda: self.assertEqual(self.shell(dig), f"{B}\n"))
        self.shell("kubectl -n shop annotate service web muster/zone=east")
        self.shows(lambda one: one["zone"], "east", "zone-a", service="web.shop")
        self.shell("kubectl -n shop label service web-canary muster/import-")

        self.api.request("PATCH", f"{self.core}/services/web/status",
                         {"status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.1"}]}}})
        self.shell(LOAD_BALANCER)
        self.expect(self.muster, "web.shop", "203.0.113.1:8080")
        self.shell("kubectl -n shop label service web muster/address- muster/port=htpp")
        self.expect_output(sync, WRONG_PORT + "\n")
        self.shell("kubectl -n shop label service web muster/port-")

    def without_the_chart(self):
        command, = re.findall(r"^    (muster-sync import kubernetes:.*)", REFERENCE, re.MULTILINE)
        command = command.replace("10.0.0.1:6443", f"127.0.0.1:{PORT}")
        self.shell(ACCOUNT + KUBECONFIG)
        first = (self.folder / "kubernetes.token").read_text(encoding="ascii")
        self.shell(RENEWAL)
        self.assertNotEqual((self.folder / "kubernetes.token").read_text(encoding="ascii"), first)
        words = [str(self.folder / word) if word in ("ca.crt", "kubernetes.token") else word
                 for word in shlex.split(command)[1:]]
        sync = harness.Sync(self.folder / "on-a-machine", self.muster.port, words)
        self.addCleanup(self.end, sync)
        sync.start()
        self.expect(self.muster, "web", f"{A}:8080", f"{B}:8080")

    def with_a_registry_outside(self):
        self.shell("cp muster-secrets/tls.crt node.pem\n" + blocks("Use a registry outside Kubernetes")[0])
        made = self.get("-n pod-import deployments,statefulsets,services")["items"]
        self.assertEqual([one["kind"] for one in made], ["Deployment"])
        pod = made[0]["spec"]["template"]["spec"]
        self.assertIn("--link=east-pods", pod["containers"][0]["args"])
        self.assertEqual(pod["containers"][0]["env"][0]["value"], "https://10.0.0.11:8761,https://10.0.0.12:8761")
        self.assertEqual([(one["secret"]["secretName"], one["secret"]["items"][0]["key"]) for one in pod["volumes"]],
                         [("registry", key) for key in ("sync.token", "ca.crt")])
        self.assertCountEqual(self.get("-n pod-import secret registry")["data"], ["sync.token", "ca.crt"])
