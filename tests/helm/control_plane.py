"""Runs etcd, kube-apiserver and kube-controller-manager on loopback. The caller has a network and processes of its
own, so the ports are free, and the programs end with it."""
import contextlib
import json
import os
import secrets
import subprocess
import urllib.request
from pathlib import Path

import musterd
from credentials import Authority

SERVER = "https://127.0.0.1:6443"
CONTROLLERS = "statefulset,endpointslice,disruption,serviceaccount,namespace,pvc-protection"
START_S = 180


class ControlPlane:
    def __init__(self, folder):
        self.folder = Path(folder)
        authority = Authority(self.folder)
        self.ca_file = authority.file
        certificate, key = authority.issue("apiserver")
        self.context, self.token, self.processes = authority.context(), secrets.token_hex(16), []
        (self.folder / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n", encoding="ascii")
        config = self._write_config(authority.file)
        # Helm and kubectl must find no other cluster, and no setting of the user.
        os.environ.update(KUBECONFIG=config, HOME=str(self.folder))
        self._start("etcd", f"--data-dir={self.folder}/etcd-data", "--listen-client-urls=http://127.0.0.1:2379",
                    "--advertise-client-urls=http://127.0.0.1:2379", "--listen-peer-urls=http://127.0.0.1:2380")
        self._start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port=6443",
                    f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", "--authorization-mode=RBAC",
                    f"--token-auth-file={self.folder}/tokens.csv", "--service-cluster-ip-range=10.96.0.0/24",
                    f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
                    f"--service-account-issuer={SERVER}")
        musterd.eventually(START_S, self._check_ready, "the start of kube-apiserver")
        self._start("kube-controller-manager", f"--kubeconfig={config}", f"--controllers={CONTROLLERS}",
                    "--leader-elect=false", "--secure-port=0")

    def start_scheduler(self):
        self._start("kube-scheduler", f"--kubeconfig={self.folder}/kubeconfig", "--leader-elect=false",
                    "--secure-port=0")

    def stop(self):
        for process in reversed(self.processes):
            process.kill()
            process.wait()

    @contextlib.contextmanager
    def without_api_server(self):
        """Kills it, and starts it again at the end of the block."""
        [server] = (process for process in self.processes if process.args[0] == "kube-apiserver")
        self.processes.remove(server)
        server.kill()
        server.wait()
        try:
            yield
        finally:
            self._start(*server.args)
            musterd.eventually(START_S, self._check_ready, "the restart of kube-apiserver")

    def request(self, method, path, body=None):
        return json.loads(self._send(method, path, body))

    def items(self, path):
        return self.request("GET", path)["items"]

    def _check_ready(self):
        for process in self.processes:
            if process.poll() is not None:
                raise RuntimeError((self.folder / f"{process.args[0]}.log").read_text(encoding="utf-8")[-3000:])
        self._send("GET", "/readyz")

    def _send(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(SERVER + path, body and json.dumps(body).encode(), method=method,
                                         headers={"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        with urllib.request.urlopen(request, context=self.context, timeout=30) as response:
            return response.read()

    def _write_config(self, authority_file):
        path = self.folder / "kubeconfig"
        path.touch(mode=0o600)
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": authority_file}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}), encoding="utf-8")
        return str(path)

    def _start(self, *command):
        with open(self.folder / f"{command[0]}.log", "wb") as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
