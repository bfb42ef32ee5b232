"""Stands in for the scheduler, the kubelet and the cluster's DNS: runs each pod of the API server as a process."""
import base64
import contextlib
import itertools
import os
import re
import shutil
import ssl
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

import musterd

NODE = "machine"
PERIOD_S = 0.3
HOSTS_BYTES = 8192
PYTHON = Path(sys.base_prefix).resolve()  # the one in /usr may be too old for the client
# Mounts each OPTION SOURCE TARGET below the folder $0, and runs what follows `--`. The mounts end with the pod.
ENTER = '''while [ "$1" != -- ]; do mount --bind -o "$1" "$2" "$0$3"; shift 3; done; shift; exec "$@"'''


class Pod(threading.Thread):
    """One pod, from its binding to its deletion. `faults` has what a kubelet would report as a warning."""

    def __init__(self, kubelet, document, address):
        super().__init__(daemon=True)
        self.kubelet, self.api, self.address = kubelet, kubelet.api, address
        self.metadata, self.spec = document["metadata"], document["spec"]
        self.container, = self.spec["containers"]
        self.name, self.namespace = self.metadata["name"], self.metadata["namespace"]
        self.path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        self.root = kubelet.folder / self.metadata["uid"]
        self.log = self.root.with_suffix(".log")
        self.deleted, self.ready, self.process, self.faults = threading.Event(), False, None, []
        self.killed = False
        self.secrets = {}  # the folder of each volume with a Secret

    def run(self):
        try:
            self.api.request("POST", f"{self.path}/binding",
                             {"metadata": {"name": self.name}, "target": {"kind": "Node", "name": NODE}})
            self.kubelet.network.plug(self.address)
            self.mounts, self.variables = self._make_root(), self._variables()
            self._report(False)
            with self.log.open("wb") as log:
                self.process = subprocess.Popen(self.inside(self.container["command"] + self.container.get("args", [])),
                                                stdout=log, stderr=log)
            self._probe_until_deleted()
            self._terminate()
            self.api.request("DELETE", self.path, {"gracePeriodSeconds": 0})
        except (OSError, AssertionError, subprocess.SubprocessError) as error:
            if not self.killed:
                self.faults.append(f"{self.name}: {error!r}")

    def kill(self):
        """For a pod that was deleted by force. Its address vanishes with it."""
        self.killed = True
        self.process.kill()
        self.process.wait()
        self.join()
        self.kubelet.network.unplug(self.address)

    def _variables(self):
        variables = {"PATH": f"/image/bin:{PYTHON}/bin:/usr/bin"}
        for one in self.container["env"]:
            if source := one.get("valueFrom", {}).get("secretKeyRef"):
                secret = self.api.request("GET", f"/api/v1/namespaces/{self.namespace}/secrets/{source['name']}")
                value = base64.b64decode(secret["data"][source["key"]]).decode()
            elif "valueFrom" in one:
                value = self.metadata[one["valueFrom"]["fieldRef"]["fieldPath"].removeprefix("metadata.")]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), one.get("value", ""))
            variables[one["name"]] = value
        return variables

    def inside(self, command):
        user = self.spec["securityContext"]
        return self.kubelet.network.inside(self.address, [
            "unshare", "--mount", "sh", "-ec", ENTER, self.root, *self.mounts, "--",
            "chroot", f"--userspec={user['runAsUser']}:{user['runAsGroup']}", f"--groups={user['fsGroup']}", self.root,
            "env", "-i", *(f"{name}={value}" for name, value in self.variables.items()), *command])

    def _make_root(self):
        """Returns the mounts, as words for ENTER. The machine's /usr and the two programs stand for the image."""
        mounts = [("ro", "/usr", "/usr"), ("ro", self.kubelet.image, "/image"), ("ro", "/etc/hosts", "/etc/hosts"),
                  ("rw", "/proc", "/proc"), ("rw", "/dev/null", "/dev/null")]
        if not PYTHON.is_relative_to("/usr"):
            mounts.append(("ro", PYTHON, str(PYTHON)))
        volumes = {one["name"]: one for one in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            mounts.append(("ro" if mount.get("readOnly") else "rw", self._volume(volumes[mount["name"]]),
                           mount["mountPath"]))
        for name in ("etc", "dev"):
            (self.root / name).mkdir(parents=True)
        for _, source, target in mounts:
            place = Path(f"{self.root}{target}")
            place.mkdir(parents=True) if Path(source).is_dir() else place.touch()
        for name in ("bin", "lib", "lib64"):
            (self.root / name).symlink_to(f"usr/{name}")
        (self.root / "etc/nsswitch.conf").write_text("hosts: files\n", encoding="ascii")
        (self.root / "etc/host.conf").write_text("multi on\n", encoding="ascii")
        self._refresh_secrets()
        return list(itertools.chain(*mounts))

    def _volume(self, volume):
        claim = volume.get("persistentVolumeClaim", {}).get("claimName")
        folder = self.kubelet.folder / (f"{self.namespace}-{claim}" if claim else f"{self.root.name}-{volume['name']}")
        folder.mkdir(exist_ok=True)
        os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        if "secret" in volume:
            self.secrets[folder] = volume["secret"]
        return folder

    def _refresh_secrets(self):
        """Writes each Secret into a new folder, and swaps one link, as the kubelet does."""
        for folder, source in self.secrets.items():
            secret = self.api.request("GET", f"/api/v1/namespaces/{self.namespace}/secrets/{source['secretName']}")
            version = folder / f"..{secret['metadata']['resourceVersion']}"
            if version.exists():
                continue
            version.mkdir()
            for key, value in secret["data"].items():
                (version / key).write_bytes(base64.b64decode(value))
                (version / key).chmod(source["defaultMode"])
                with contextlib.suppress(FileExistsError):
                    (folder / key).symlink_to(f"..data/{key}")
            (folder / "..new").symlink_to(version.name)
            (folder / "..new").rename(folder / "..data")

    def _passes(self, probe):
        if not probe:
            return True
        wanted = probe["httpGet"]
        port, = (one["containerPort"] for one in self.container["ports"] if wanted["port"] in one.values())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # as the kubelet
        try:
            urllib.request.urlopen(f"{wanted['scheme'].lower()}://{self.address}:{port}{wanted['path']}",
                                   timeout=probe["timeoutSeconds"], context=context).close()
        except OSError:
            return False
        return True

    def _probe_until_deleted(self):
        readiness = self.container.get("readinessProbe", {})
        self.deleted.wait(readiness.get("initialDelaySeconds", 0))
        while not self.deleted.wait(readiness.get("periodSeconds", PERIOD_S)):
            assert self.process.poll() is None, f"it ended by itself: {self.log.read_text(encoding='utf-8')[-2000:]}"
            with contextlib.suppress(urllib.error.HTTPError):  # the Secrets go first when a namespace is removed
                self._refresh_secrets()
            ready = self._passes(readiness)
            assert ready or not self.ready, "the readiness probe fails"
            assert not ready or self._passes(self.container.get("livenessProbe")), "the liveness probe fails"
            if ready != self.ready:
                self._report(ready)

    def _report(self, ready):
        self.ready = ready
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.api.request("PATCH", f"{self.path}/status", {"status": {
            "phase": "Running", "podIP": self.address, "podIPs": [{"ip": self.address}],
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]}})

    def _terminate(self):
        end = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
        subprocess.run(self.inside(self.container["lifecycle"]["preStop"]["exec"]["command"]), check=True,
                       timeout=end - time.monotonic())
        self.ready = False
        self.process.terminate()
        code = self.process.wait(end - time.monotonic())
        assert code == 0, f"it ended with {code} after SIGTERM"
        self.kubelet.network.unplug(self.address)


class Kubelet(threading.Thread):
    def __init__(self, api, network, folder):
        super().__init__(daemon=True)
        self.api, self.network, self.folder = api, network, Path(folder)
        self.image = self.folder / "image"
        for name in ("bin/musterd", "bin/muster", "lib/musterd/libstdc++.so.6"):
            (self.image / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(Path(musterd.binary()).parents[1] / name, self.image / name)
            (self.image / name).chmod(0o755)
        self.pods, self.stopping = {}, threading.Event()  # by uid, including those that have ended
        network.name({})
        api.request("POST", "/api/v1/nodes", {"metadata": {"name": NODE}})

    def run(self):
        while not self.stopping.wait(PERIOD_S):
            documents = {one["metadata"]["uid"]: one for one in self.api.items("/api/v1/pods")}
            for uid, pod in self.pods.items():
                if uid not in documents and pod.is_alive() and pod.process and pod.process.poll() is None:
                    pod.kill()
            for uid, document in documents.items():
                if uid not in self.pods:
                    pod = Pod(self, document, f"{self.network.prefix}{len(self.pods) + 1}")
                    self.pods = {**self.pods, uid: pod}
                    pod.start()
                if document["metadata"].get("deletionGracePeriodSeconds"):
                    self.pods[uid].deleted.set()
            self._write_names()

    def running(self, namespace, name):
        found = [pod for pod in self.pods.values() if (pod.namespace, pod.name) == (namespace, name) and pod.process]
        assert found, f"{name} does not run: {self.faults()}"
        return found[-1]

    def faults(self):
        return [fault for pod in self.pods.values() for fault in pod.faults]

    def _write_names(self):
        lines = ["127.0.0.1 localhost"]
        for part in self.api.items("/apis/discovery.k8s.io/v1/endpointslices"):
            metadata = part["metadata"]
            name = f"{metadata['labels']['kubernetes.io/service-name']}.{metadata['namespace']}.svc.cluster.local"
            for endpoint in part["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    names = [name, *([f"{endpoint['hostname']}.{name}"] if "hostname" in endpoint else [])]
                    lines += [f"{endpoint['addresses'][0]} {one}" for one in names]
        # One write of a fixed size, since the file is mounted, and so cannot be replaced.
        with open("/etc/hosts", "r+b", buffering=0) as hosts:
            hosts.write("\n".join(lines).encode().ljust(HOSTS_BYTES, b"\n"))

    def stop(self):
        self.stopping.set()
        self.join()
        for pod in self.pods.values():
            if pod.process:
                pod.process.kill()
                pod.process.wait()
