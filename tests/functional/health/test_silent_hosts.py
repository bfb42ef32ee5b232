#!/usr/bin/env python3
"""Goal: the instances of a host that stops responding are DOWN at every node long before their leases or checks say so,
and UP again when it responds.
Method: three nodes in a network namespace. Each host is a loopback address, and a routing rule drops what it sends."""
import contextlib
import http.client
import json
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import muster_command
import musterd
import namespaces
from musterd import eventually

SOON_S = 30  # tolerance for a busy machine; a heartbeat is late only after 45 s
LEASE = {"lease": {"interval_s": 30, "duration_s": 90}}
CHECK = {"check": {"kind": "tcp", "interval_s": 4, "timeout_s": 4}}
NO_CHECK = {"check": {"kind": "none"}}


def change_rules(*words):
    subprocess.run(["ip", "rule", *words], check=True)


def icmp_errors_received():
    lines = Path("/proc/net/snmp").read_text().splitlines()
    names, values = (line.split() for line in lines if line.startswith("Icmp:"))
    return int(values[names.index("InDestUnreachs")])


@contextlib.contextmanager
def unplugged(address, *only):
    change_rules("add", "priority", "0" if only else "1", "from", address, *only, "blackhole")
    try:
        yield
    finally:
        change_rules("delete", "priority", "0" if only else "1", "from", address, *only)


class SilentHosts(muster_command.CommandTest):
    @classmethod
    def setUpClass(cls):
        # The rule for local addresses comes first otherwise.
        change_rules("add", "priority", "2", "lookup", "local")
        change_rules("delete", "priority", "0")

    def setUp(self):
        self.cluster = self.enterContext(cluster.Cluster(config='[checks]\nallow = ["127.0.0.0/8"]\n'))
        self.nodes = muster_command.url(self.cluster[1])

    def register(self, address, proof, service="orders"):
        """Returns the connection of the registration, once the nodes have connected to the port."""
        server = self.enterContext(socket.create_server((address, 0), backlog=1000))
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster[0].port, source_address=(address, 0))
        self.addCleanup(connection.close)
        body = json.dumps({"address": address, "port": server.getsockname()[1], **proof})
        connection.request("PUT", f"/v1/services/{service}/instances/{address}", body)
        response = connection.getresponse()
        self.assertEqual(response.status, 201, response.read())
        server.settimeout(SOON_S)
        for _ in self.cluster if proof is not NO_CHECK else ():
            self.enterContext(server.accept()[0])
        return connection

    def expect(self, address, status, evidence, service="orders"):
        def check():
            for node in self.cluster:
                shown = node.get(f"/v1/services/{service}/instances/{address}").json()
                self.assertEqual((shown["status"], shown["lease"]["evidence"]), (status, evidence))
        eventually(SOON_S, check)

    def test_a_host_that_keeps_a_connection_loses_all_its_instances_and_keeps_the_connection(self):
        connection = self.register("127.0.0.2", LEASE)
        self.register("127.0.0.3", LEASE)
        for address in ("127.0.0.2", "127.0.0.3"):
            self.register(address, LEASE, service="billing").close()
        with unplugged("127.0.0.2"):
            for service in ("orders", "billing"):
                self.expect("127.0.0.2", "DOWN", "host_silent", service)
                self.expect("127.0.0.3", "UP", "renewed", service)
            self.assertIn("its host does not respond", self.muster("why", "orders", "127.0.0.2").stdout)
            self.assertIn("its host does not respond", self.cluster[2].get("/v1/events?after=0&service=orders").text)
        self.expect("127.0.0.2", "UP", "renewed")
        connection.request("PUT", "/v1/services/orders/instances/127.0.0.2/renew")
        self.assertEqual(connection.getresponse().status, 204)

    def test_a_host_is_still_watched_after_a_firewall_has_forgotten_one_of_its_connections(self):
        for service in ("orders", "billing"):
            self.register("127.0.0.7", LEASE, service)
        other = self.register("127.0.0.6", LEASE, service="billing").sock
        watched = self.register("127.0.0.6", LEASE).sock

        def is_kept_alive(connection):
            ends = ["sport", "=", f":{self.cluster[0].port}", "dport", "=", f":{connection.getsockname()[1]}"]
            return "keepalive" in subprocess.check_output(["ss", "-Htno", *ends], text=True)

        eventually(SOON_S, lambda: self.assertTrue(is_kept_alive(other) or is_kept_alive(watched)))
        if is_kept_alive(other):
            other, watched = watched, other
        with unplugged("127.0.0.6", "sport", str(watched.getsockname()[1])):
            eventually(SOON_S, lambda: self.assertTrue(is_kept_alive(other) and not is_kept_alive(watched)))
            self.expect("127.0.0.6", "UP", "renewed")
            with unplugged("127.0.0.6"):
                self.expect("127.0.0.6", "DOWN", "host_silent")

    def test_a_host_with_only_a_check_is_down_because_it_is_silent(self):
        for address in ("127.0.0.4", "127.0.0.5"):
            self.register(address, CHECK).close()
        with unplugged("127.0.0.4"):
            eventually(SOON_S, lambda: self.assertIn(
                "its host does not respond", self.cluster[2].get("/v1/events?after=0&service=orders").text))
            self.expect("127.0.0.5", "UP", "check_passed")
        self.expect("127.0.0.4", "UP", "check_passed")

    def test_an_instance_without_a_check_is_down_while_its_host_answers_no_pings(self):
        with socket.socket(type=socket.SOCK_DGRAM) as pinged:
            pinged.bind(("127.0.0.8", 8301))
            pinged.settimeout(SOON_S)
            for address in ("127.0.0.8", "127.0.0.9", "127.0.0.10"):
                self.register(address, NO_CHECK).close()
            self.assertEqual(pinged.recv(1), b"")
        errors = icmp_errors_received()
        eventually(SOON_S, lambda: self.assertGreaterEqual(icmp_errors_received(), errors + 6))  # two for each host
        with unplugged("127.0.0.8"):
            self.expect("127.0.0.8", "DOWN", "host_silent")
            self.expect("127.0.0.9", "UP", "not_checked")
        self.expect("127.0.0.8", "UP", "not_checked")


class Namespace(unittest.TestCase):
    def test_in_a_namespace(self):
        namespaces.unshare("--net")  # skips the test where that is not allowed
        isolated = Path(__file__).resolve().parents[2] / "support/isolated"
        self.assertEqual(subprocess.call([isolated, sys.executable, __file__, "SilentHosts"]), 0)


def load_tests(loader, _tests, _pattern):
    """SilentHosts changes the network, so it runs only when it is named."""
    return loader.loadTestsFromTestCase(Namespace)


if __name__ == "__main__":
    musterd.main()
