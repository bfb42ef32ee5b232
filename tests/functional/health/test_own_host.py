#!/usr/bin/env python3
"""Goal: a node notices the crash of an application that calls localhost and registers an address of the node's host.
Method: run in a network namespace of its own, and add the address before or after the node's start."""
import contextlib
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import namespaces
from musterd import eventually

INSTANCE = "/v1/services/orders/instances/a"
SOON_S = 20  # tolerance for a busy machine; a heartbeat is late only after 45 s


def add_address(address):
    subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)


class OwnHost(unittest.TestCase):
    def crash(self, node, address):
        with socket.create_server((address, 0)) as server, node.connect() as connection:
            server.settimeout(SOON_S)
            body = f'{{"address": "{address}", "port": {server.getsockname()[1]}}}'
            self.assertEqual(connection.exchange("PUT", INSTANCE, body=body.encode()).status, 201)
            with server.accept()[0] as probe, contextlib.suppress(ConnectionResetError):
                probe.recv(1)
            self.assertEqual(connection.exchange("PUT", INSTANCE + "/renew").status, 204)
        eventually(SOON_S, lambda: self.assertEqual(node.get(INSTANCE).json()["status"], "DOWN"))

    def test_an_address_from_before_the_start(self):
        add_address("10.77.0.1")
        with musterd.Daemon() as node:
            self.crash(node, "10.77.0.1")

    def test_an_address_that_comes_later(self):
        with musterd.Daemon() as node:
            add_address("10.77.0.2")
            self.crash(node, "10.77.0.2")

    def test_the_address_of_another_host_is_not_probed(self):
        with musterd.Daemon() as node:
            node.put(INSTANCE, {"address": "10.77.0.3", "port": 80})
            self.assertIn("another address", node.get(INSTANCE).json()["not_probed"]["reason"])


class Namespace(unittest.TestCase):
    def test_in_a_namespace(self):
        namespaces.unshare("--net")  # skips the test where that is not allowed
        isolated = Path(__file__).resolve().parents[2] / "support/isolated"
        self.assertEqual(subprocess.call([isolated, sys.executable, __file__, "OwnHost"]), 0)


def load_tests(loader, _tests, _pattern):
    """OwnHost changes the network, so it runs only when it is named."""
    return loader.loadTestsFromTestCase(Namespace)


if __name__ == "__main__":
    musterd.main()
