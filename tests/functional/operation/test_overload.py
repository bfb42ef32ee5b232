#!/usr/bin/env python3
"""Goal: a node that gets far more requests than it can serve goes on serving, passes its health checks, keeps its
peers, and ends no lease. When the flood is over, it evicts again.
Method: one node of three gets a small share of a core. Clients from many addresses register there over new
connections, and give up after 2 s. An instance with a short lease sends no heartbeat meanwhile, as if all of them were
dropped. Waits count responses, and no test measures a rate."""
import contextlib
import socket
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import musterd
from cluster import Cluster
from cpu_limit import CpuLimit, cpu_clock
from credentials import Credentials
from http_exchange import request_bytes
from musterd import eventually

CAPACITY = 20  # registrations per second
CLIENTS = 400  # so they offer ten times as many
PATIENCE_S = 2
LEASE_S = 5
LIVENESS_TIMEOUT_S = 5  # as in the chart
WAIT_S = 120
SECRET = '[cluster]\nsecret = "the-secret-of-this-test"\n'
QUIET = "/v1/services/quiet/instances/a"


class Crowd:
    """Registers again and again during the `with` block. `served` and `failed` get an item for each attempt."""

    def __init__(self, node, addresses=CLIENTS):
        self.node, self.addresses, self.served, self.failed = node, addresses, [], []
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self._client, args=(number,)) for number in range(CLIENTS)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def _client(self, number):
        self.ended.wait(PATIENCE_S * number / CLIENTS)
        while not self.ended.is_set():
            try:
                self.served.append(self.register(number, number % self.addresses))
            except OSError as error:
                self.failed.append(type(error))

    def register(self, number, host):
        """Each step has the time that is left."""
        deadline, credentials = time.monotonic() + PATIENCE_S, self.node.credentials
        headers = {"Authorization": f"Bearer {credentials.admin}"} if credentials else {}
        source = (f"127.1.{host // 250}.{host % 250 + 1}", 0)
        with contextlib.ExitStack() as stack:
            link = stack.enter_context(socket.create_connection(("127.0.0.1", self.node.port), PATIENCE_S, source))
            if credentials:
                link.settimeout(max(deadline - time.monotonic(), 0.001))
                link = stack.enter_context(credentials.context.wrap_socket(link, server_hostname="127.0.0.1"))
            link.settimeout(max(deadline - time.monotonic(), 0.001))
            link.sendall(request_bytes("PUT", f"/v1/services/crowd/instances/{number}", headers, {"port": 8080}))
            if not link.recv(100).startswith(b"HTTP/1.1 20"):
                raise ConnectionError
        return number


def share_for_capacity(node):
    """Builds and machines differ much in speed."""
    clock, count = cpu_clock(node.process.pid), 50
    before = time.clock_gettime(clock)
    for number in range(count):
        node.put(f"/v1/services/trial/instances/{number}", {"port": 8080})
    return max(CAPACITY * (time.clock_gettime(clock) - before) / count, 0.02)


class Overload(unittest.TestCase):
    def check(self, credentials=None):
        with Cluster(config=SECRET, credentials=credentials) as cluster:
            node = cluster[0]
            with CpuLimit(node.process.pid, share_for_capacity(node)), Crowd(node) as crowd:
                node.wait_for_log("warning behind", WAIT_S)
                quiet = {"port": 8080, "lease": {"interval_s": 1, "duration_s": LEASE_S}}
                eventually(WAIT_S, lambda: self.assertLess(node.put(QUIET, quiet).status, 300))
                served, timeouts = len(crowd.served), crowd.failed.count(TimeoutError)
                # Each client has at most one time-out in 2 s, so these take longer than two leases.
                enough = CLIENTS * (2 * LEASE_S // PATIENCE_S + 1)
                eventually(WAIT_S, lambda: self.assertGreater(crowd.failed.count(TimeoutError), timeouts + enough))
                eventually(WAIT_S, lambda: self.assertGreater(len(crowd.served), served + 10 * CAPACITY))
                for _ in range(5):
                    with node.connect(timeout=LIVENESS_TIMEOUT_S) as connection:
                        self.assertEqual(connection.exchange("GET", "/healthz").status, 200)
                self.assertIn("\nmuster_behind 1\n", node.get("/metrics").text)
                for peer in cluster[1:]:
                    peer.linked_to(2)
                    self.assertEqual(peer.ids("quiet"), ["a"])
            node.wait_for_log("info caught up", WAIT_S)
            self.assertIn("\nmuster_behind 0\n", node.get("/metrics").text)
            eventually(WAIT_S, lambda: self.assertEqual(node.ids("quiet"), []), "the eviction")
            for one in cluster:
                self.assertEqual([line for line in one.lines if "warning node " in line], [])

    def test_plain_http(self):
        self.check()

    def test_tls(self):
        with tempfile.TemporaryDirectory() as folder:
            self.check(Credentials(folder))

    def test_a_flood_from_one_address_keeps_no_other_out(self):
        with Cluster(config=SECRET) as cluster:
            node = cluster[0]
            with CpuLimit(node.process.pid, share_for_capacity(node)), Crowd(node, addresses=1) as crowd:
                node.wait_for_log("warning behind", WAIT_S)

                def twenty_in_a_row():
                    """If they shared the queue of the flood, most would be dropped."""
                    try:
                        for host in range(1, 21):
                            crowd.register(host, host)
                    except OSError as error:
                        self.fail(repr(error))
                eventually(WAIT_S, twenty_in_a_row)
                self.assertIn("\nmuster_behind 1\n", node.get("/metrics").text)


if __name__ == "__main__":
    musterd.main()
