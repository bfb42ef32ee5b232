"""Starts musterd and muster-sync for a test. MUSTERD and SYNC_PROGRAM have their paths."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/support"), str(ROOT / "tests/functional")]

import http_exchange
from cable import Cable
from musterd import Daemon, eventually
from servers import FAULT, Process, free_port

WAIT_S = 30
LEASE_S = 4  # of copies; the shortest session of a ZooKeeper with the usual tick


def sync_program():
    return os.environ.get("SYNC_PROGRAM", str(ROOT / "build/release/bin/muster-sync"))


class Muster(Daemon):
    """A musterd. An endpoint is `HOST:PORT`."""

    def register(self, service, endpoint, **fields):
        address, _, port = endpoint.rpartition(":")
        body = {"address": address.strip("[]"), "port": int(port), "lease": {"duration_s": 600}, **fields}
        self.change("PUT", service, endpoint, body=body)

    def cancel(self, service, endpoint):
        self.change("DELETE", service, endpoint)

    def change(self, method, service, instance_id, more="", body=None):
        service, instance_id = (urllib.parse.quote(name, safe="") for name in (service, instance_id))
        reply = self.request(method, f"/v1/services/{service}/instances/{instance_id}{more}", body=json_of(body))
        assert reply.status < 300, reply.text

    def instances(self, service):
        reply = self.get(f"/v1/services/{urllib.parse.quote(service, safe='')}")
        return [] if reply.status == 404 else reply.json()["instances"]

    def endpoints(self, service):
        return sorted(f"{each['address']}:{each['port']}" for each in self.instances(service))

    def restart_without_data(self):
        self.listen = f"127.0.0.1:{self.port}"
        self.stop()
        shutil.rmtree(self.data_dir)
        self.start()

    def events(self, service):
        return self.get(f"/v1/events?limit=1000&service={service}").json()["events"]


def json_of(body):
    return None if body is None else json.dumps(body).encode()


class Sync(Process):
    """One muster-sync with these arguments. `start` waits for /readyz, `launch` does not."""

    name = "muster-sync"
    ready_within = WAIT_S

    def __init__(self, directory, muster_port, arguments, variables=None):
        super().__init__(directory, port=free_port())
        self.arguments = list(arguments)
        self.environment = {"MUSTER_NODES": f"http://127.0.0.1:{muster_port}", **(variables or {})}

    def command(self):
        return [sync_program(), *self.arguments, "--listen", f"127.0.0.1:{self.port}"]

    def ready(self):
        return self.answers("/readyz")

    def run(self):
        """For a command that ends by itself. Returns the subprocess.CompletedProcess."""
        return subprocess.run([sync_program(), *self.arguments], env=self.whole_environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=2 * WAIT_S, check=False)

    def output(self):
        return self.log.read_text(errors="replace")

    def metrics(self):
        """The value of each series, by its name with the labels."""
        with http_exchange.Connection(self.port) as connection:
            lines = connection.exchange("GET", "/metrics", {"Connection": "close"}).text.splitlines()
        return {name: float(value) for name, _, value in (line.rpartition(" ") for line in lines if line[:1] != "#")}


class SyncTest(unittest.TestCase):
    """Each test has a new `self.muster` and a new `self.other`, which a subclass makes in `make_other`."""

    maxDiff = 4000
    muster_config = "[crash_detection]\nenabled = false\n"  # nothing listens at the invented endpoints

    def make_other(self):
        raise NotImplementedError

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.muster = self.enterContext(Muster(config=self.muster_config))
        self.other = self.enterContext(self.make_other())
        self.syncs = []

    def new_sync(self, direction, *options, ports=None, muster_port=None, variables=None, lease_s=LEASE_S):
        """Returns a muster-sync that has not started. `ports` and `muster_port` can be those of cables. With
        `lease_s=None`, it has its default leases."""
        arguments = [direction, self.other.url(ports or self.other.ports), "--layout", self.other.layout,
                     *(["--lease", str(lease_s)] if lease_s else []), *options]
        if "--link" not in options:
            arguments += ["--link", "test"]
        if self.other.needs_a_pattern and "--service" not in options:
            arguments += ["--service", "*"]
        sync = Sync(self.folder / f"sync-{len(self.syncs)}", muster_port or self.muster.port, arguments, variables)
        self.syncs.append(sync)
        self.addCleanup(self.end, sync)
        return sync

    def start_sync(self, *arguments, **named):
        return self.new_sync(*arguments, **named).start()

    def launch_sync(self, *arguments, **named):
        """For one that does not get ready."""
        sync = self.new_sync(*arguments, **named)
        sync.launch()
        return sync

    def end(self, sync):
        if sync.started:
            self.assertEqual(sync.stop(), 0, sync.output())
            self.assertIsNone(FAULT.search(sync.output()), sync.output())

    def cable(self, port):
        return self.enterContext(Cable(port))

    def register(self, service, endpoint, **fields):
        """Registers an original in muster that the layout can export."""
        self.muster.register(service, endpoint, **{**self.other.fields, **fields})

    def wait(self, attempt, seconds=WAIT_S):
        """Waits until `attempt` raises no AssertionError. A failure shows the output of each muster-sync."""
        try:
            return eventually(seconds, attempt)
        except AssertionError as error:
            logs = "".join(f"\n--- {sync.log}\n{sync.output()[-3000:]}" for sync in self.syncs if sync.log.exists())
            raise AssertionError(f"{error}{logs}") from None

    def expect(self, side, service, *endpoints):
        """Waits until `side`, which is self.muster or self.other, lists exactly these."""
        self.wait(lambda: self.assertEqual(side.endpoints(service), sorted(endpoints)))

    def expect_output(self, sync, text):
        self.wait(lambda: self.assertIn(text, sync.output()))
