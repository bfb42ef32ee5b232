"""A node of the fleet, and what can be measured of it from outside."""
import contextlib
import http.client
import json
import shutil
import ssl
import time
from pathlib import Path

import nodes
from load import LoadFailed

METRICS_ATTEMPTS = 10


class FleetNode(nodes.Node):
    """It has TLS and tokens, unless `credentials` is None."""

    def __init__(self, directory, credentials, program=None):
        super().__init__(directory)
        self.credentials, self.executable = credentials, program and [program]
        self.options += credentials.options() if credentials else []

    def set_peers(self, ports):
        peers = json.dumps([f"127.0.0.1:{port}" for port in ports])
        self.settings.write_text(f'[cluster]\nsecret = "{nodes.SECRET}"\npeers = {peers}\n', encoding="utf-8")

    def start_empty(self):
        shutil.rmtree(self.directory / "data")
        self.start()

    def metrics(self):
        """An overloaded node closes some new connections, so this asks again."""
        for _ in range(METRICS_ATTEMPTS - 1):
            with contextlib.suppress(ConnectionResetError, ssl.SSLEOFError):
                return nodes.metrics(*self.connection(timeout=30))
        return nodes.metrics(*self.connection(timeout=30))

    def connection(self, timeout):
        if not self.credentials:
            return super().connection(timeout)
        return (http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout, context=self.credentials.context),
                {"Authorization": f"Bearer {self.credentials.admin}"})

    def ready(self):
        time.sleep(0.1)  # a node that copies the registry has better things to do
        try:
            metrics = self.metrics()
        except (OSError, LoadFailed):
            return False
        return metrics.get("muster_ready") == 1 and metrics["muster_peers_linked"] == metrics["muster_peers_expected"]

    def refills(self):
        """Whether it tells clients that it may lack instances, as a new cluster does at first."""
        connection, headers = self.connection(timeout=30)
        with contextlib.closing(connection):
            connection.request("GET", "/v1/whoami", headers=headers)
            return "Muster-Refilling" in connection.getresponse().headers

    def loop_seconds(self):
        """How long the event loop has run, and has waited for a core. It is the first thread of the process."""
        running_ns, waiting_ns, _ = Path(f"/proc/{self.pid()}/schedstat").read_text().split()
        return int(running_ns) / 1e9, int(waiting_ns) / 1e9

    def sample(self):
        """Its metrics, and what the kernel knows."""
        running, waiting = self.loop_seconds()
        return {"cpu_s": self.cpu_seconds(), "loop_s": running, "loop_waiting_s": waiting, **self.metrics()}
