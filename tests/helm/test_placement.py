#!/usr/bin/env python3
"""Goal: the chart's pods get different machines and zones, whichever labels the machines have.
Method: Kubernetes' scheduler places them, and nothing runs them. Start it with `tests/run helm`."""
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / name) for name in ("tests/functional", "tests/support", "deploy/compose/walk")]

import musterd
from clusters import forget_variables, run
from control_plane import START_S, ControlPlane


class Placement(unittest.TestCase):
    api: ControlPlane
    pools = 0

    @classmethod
    def setUpClass(cls) -> None:
        cls.api = ControlPlane(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.api.stop)
        cls.api.start_scheduler()

    def machines_of_pods(self, zones: str, **values: Any) -> list[int]:
        """Makes a machine for each letter, which is its zone unless it is `-`. The scheduler likes the first ones
        best, since they are larger."""
        Placement.pools += 1
        pool = f"pool{self.pools}"
        for number, zone in enumerate(zones):
            name, size = f"{pool}-{number}", 64 if number < len(zones) / 2 else 4
            labels = {"pool": pool, "kubernetes.io/hostname": name}
            labels |= {} if zone == "-" else {"topology.kubernetes.io/zone": zone}
            room = {"cpu": str(size), "memory": f"{size}Gi", "pods": "110"}
            self.api.request("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels},
                                                       "status": {"capacity": room, "allocatable": room}})
        values |= {"credentialsSecret": "a", "tls": {"secret": "b"}, "persistence": {"enabled": False},
                   "nodeSelector": {"pool": pool}, "tolerations": [{"operator": "Exists"}],
                   "resources": {"requests": {"cpu": "1", "memory": "1Gi"}}}
        run("helm", "install", "muster", str(ROOT / "deploy/helm"), "--namespace", pool, "--create-namespace",
            "--values", "-", text=json.dumps(values))

        def placed() -> list[int]:
            pods = self.api.items(f"/api/v1/namespaces/{pool}/pods?fieldSelector=spec.nodeName!=")
            self.assertEqual(len(pods), 3)
            return sorted(int(pod["spec"]["nodeName"].split("-")[1]) for pod in pods)
        return list(musterd.eventually(START_S, placed))

    def test_each_pod_gets_its_own_machine(self) -> None:
        for zones in "---", "aaa", "-aa", "a--":
            with self.subTest(zones):
                self.assertEqual(self.machines_of_pods(zones), [0, 1, 2])

    def test_each_pod_gets_its_own_zone(self) -> None:
        self.assertEqual(self.machines_of_pods("aaabc")[1:], [3, 4])

    def test_one_machine_is_enough(self) -> None:
        self.assertEqual(self.machines_of_pods("-"), [0, 0, 0])

    def test_the_affinity_of_the_user_applies_too(self) -> None:
        term = {"matchExpressions": [{"key": "topology.kubernetes.io/zone", "operator": "DoesNotExist"}]}
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
        self.assertEqual(self.machines_of_pods("a---", affinity=affinity), [1, 2, 3])


if __name__ == "__main__":
    if os.getpid() != 1:
        raise SystemExit("Start this test with `tests/run helm`.")
    forget_variables(r"(HELM|KUBE|XDG)_.*|\w+_proxy")
    run("ip", "link", "set", "lo", "up")
    musterd.main()
