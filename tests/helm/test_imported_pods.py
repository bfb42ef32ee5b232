#!/usr/bin/env python3
"""Goal: a Spring caller outside Kubernetes calls pods that have no client, and loses no call in their rollout.
Method: the chart with sync.enabled, in a given cluster. The caller runs on your machine, which must reach the pods."""
import argparse
import collections
import contextlib
import json
import re
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / name) for name in ("tests/functional", "tests/support", "tests/interop/spring",
                                           "deploy/compose/walk")]

from clusters import GivenCluster, run
from musterd import eventually
from spring_caller import BLOCKING, Caller, trust_settings

CHART = ROOT / "deploy/helm"
PODS = 3


def start_web_servers(image):
    """Each responds with the name of its pod."""
    container = {
        "name": "web", "image": image, "imagePullPolicy": "IfNotPresent", "workingDir": "/www",
        "command": ["sh", "-c", 'trap exit TERM; echo "$HOSTNAME" > index.html; python3 -m http.server 8080 & wait'],
        "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 2, "timeoutSeconds": 5},
        "lifecycle": {"preStop": {"exec": {"command": ["sleep", "5"]}}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "runAsNonRoot": True,
                            "runAsUser": 10002, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumeMounts": [{"name": "www", "mountPath": "/www"}]}
    run("kubectl", "create", "--filename", "-", text=json.dumps({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
        "spec": {"replicas": PODS, "selector": {"matchLabels": {"app": "web"}}, "template": {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [container], "volumes": [{"name": "www", "emptyDir": {}}]}}}}))
    run("kubectl", "expose", "deployment", "web", "--port=80", "--target-port=8080")
    run("kubectl", "label", "service", "web", "muster/import=true")


def start_caller(cleanups):
    forward = cleanups.enter_context(subprocess.Popen(["kubectl", "port-forward", "service/muster", ":8761"],
                                                      stdout=subprocess.PIPE, text=True))
    cleanups.callback(forward.kill)
    address = re.search(r"127\.0\.0\.1:\d+", forward.stdout.readline())[0]
    token = Path("muster-secrets/admin.token").read_text(encoding="ascii").strip()
    return cleanups.enter_context(Caller(
        Path.cwd(), "4", [f"https://admin:{token}@{address}/eureka/"], *BLOCKING,
        *trust_settings("muster-secrets/tls.crt", Path.cwd()), "eureka.client.register-with-eureka=false",
        "spring.cloud.loadbalancer.retry.enabled=false", "muster.balancer.retries=false"))


def roll_out(deployments):
    old = run("kubectl", "get", "pods", "--selector=app=web", "--output=name").split()
    run("kubectl", "rollout", "restart", "deployment", *deployments)
    for name in deployments:
        run("kubectl", "rollout", "status", "deployment", name, "--timeout=5m")
    run("kubectl", "wait", "--for=delete", "--timeout=5m", *old)


def loses_no_call(caller, *deployments):
    """A call that fails raises an AssertionError."""
    def reaches_all():
        assert len({caller.ask("rest", "web") for _ in range(2 * PODS)}) == PODS
    eventually(180, reaches_all, "calls to all pods")
    answers = collections.Counter()
    with ThreadPoolExecutor() as pool:
        rollout = pool.submit(roll_out, deployments)
        while not wait([rollout], timeout=0.02).done:
            answers[caller.ask("rest", "web")] += 1
        rollout.result()
    assert len(answers) == 2 * PODS, answers
    print(f"rollout of {' and '.join(deployments)}: none of {answers.total()} calls failed", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for option in ("--kubeconfig", "--image", "--workload-image", "--context"):
        parser.add_argument(option, required=option != "--context", help="as for tests/run helm")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the namespace is removed
    with contextlib.ExitStack() as cleanups:
        namespace = GivenCluster(cleanups, options.kubeconfig, options.context).enter_new_namespace()
        run(CHART / "make-secrets", "muster", namespace)
        start_web_servers(options.workload_image)
        repository, _, tag = options.image.rpartition(":")
        run("helm", "install", "muster", CHART, "--wait", "--timeout=5m", "--set", "sync.enabled=true", "--set-string",
            f"credentialsSecret=muster-credentials,tls.secret=muster-tls,sync.namespace={namespace},"
            f"image.repository={repository},image.tag={tag}")
        caller = start_caller(cleanups)
        loses_no_call(caller, "web")
        loses_no_call(caller, "web", "muster-sync")


if __name__ == "__main__":
    main()
