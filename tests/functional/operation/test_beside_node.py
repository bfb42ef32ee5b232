#!/usr/bin/env python3
"""Goal: an application that registers over loopback is published at the address at which its callers reach it.
Method: run in a network namespace of its own, with nodes and ports on loopback or on all addresses."""
import socket
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import namespaces

# isort: split
import routed_hosts
import world

INSTANCE = "/v1/services/orders/instances/a"
HOST, LOOPBACK, PORT = world.CLIENTS, "127.0.0.1", 8080


def open_node(*options: str, port: int = 0) -> musterd.Daemon:
    return musterd.Daemon("--insecure", *options, listen=f"0.0.0.0:{port}", config='checks.allow = ["127.0.0.1"]')


class BesideNode(unittest.TestCase):
    other_host: routed_hosts.Host

    @classmethod
    def setUpClass(cls) -> None:
        routed_hosts.ip(["link add eth0 type veth peer name eth1", f"address add {HOST} dev eth0", "link set eth0 up",
                         "link set eth1 up", "route add default dev eth0"])
        cls.other_host = routed_hosts.Host(2)

    def register(self, node: musterd.Daemon, **fields: object) -> Any:
        reply = node.put(INSTANCE, {"port": PORT, **fields})
        self.assertIn(reply.status, (200, 201), reply.text)
        self.assertEqual(reply.json()["host_name"], fields.get("host_name", reply.json()["address"]))
        return reply.json()["address"]

    def test_the_socket_of_the_application_decides(self) -> None:
        with open_node() as node:
            for listens, published in (("0.0.0.0", HOST), (HOST, HOST), (LOOPBACK, LOOPBACK)):
                with self.subTest(listens), socket.create_server((listens, PORT)):
                    self.assertEqual(self.register(node), published)
                    self.assertEqual(self.register(node, address=LOOPBACK, host_name="orders.example"), published)
                    self.assertEqual(self.register(node, address="127.0.0.2"), "127.0.0.2")
            with socket.create_server(("::", PORT), family=socket.AF_INET6, dualstack_ipv6=True):
                self.assertEqual(self.register(node), HOST)
            self.assertEqual(self.register(node), LOOPBACK)

    def test_a_node_on_loopback_and_a_check_of_loopback_keep_the_address(self) -> None:
        with socket.create_server(("0.0.0.0", PORT)), musterd.Daemon() as private, open_node() as node:
            self.assertEqual(self.register(private), LOOPBACK)
            self.assertEqual(self.register(node, check={"kind": "tcp"}), LOOPBACK)
            self.assertEqual(self.register(node, address=LOOPBACK, check={"kind": "none"}), LOOPBACK)

    def test_a_port_that_opens_later_counts_when_the_instance_reports_up(self) -> None:
        with open_node() as node:
            for incarnation, (listens, published) in enumerate((("0.0.0.0", HOST), (LOOPBACK, LOOPBACK)), 1):
                self.assertEqual(self.register(node, address=LOOPBACK, status="STARTING", incarnation=incarnation,
                                               lease={"duration_s": 60}), LOOPBACK)
                with socket.create_server((listens, PORT)):
                    shown = node.put(INSTANCE + "/status", {"status": "UP", "incarnation": incarnation}).json()
                self.assertEqual([shown[name] for name in ("address", "host_name", "status", "incarnation")],
                                 [published, published, "UP", incarnation])
                self.assertEqual(shown["lease"]["duration_s"], 60)

    def test_a_replaced_process_does_not_take_the_new_address_for_a_move(self) -> None:
        with open_node() as node, socket.create_server(("0.0.0.0", PORT)):
            for incarnation in (1, 2):
                self.register(node, incarnation=incarnation)
            refusal = node.put(INSTANCE + "/renew?incarnation=1", {"address": LOOPBACK, "port": PORT}).json()
            self.assertEqual(refusal["replacement"], "registered")

    def test_with_a_peer_on_another_host_a_closed_port_gets_the_address_of_the_host(self) -> None:
        peers = ("--peer", f"{HOST}:8761,{self.other_host.address}:8761")
        node, peer = open_node(*peers, port=8761), open_node(*peers, port=8761)
        peer.wrapper = self.other_host.inside
        self.addCleanup(peer.clean)
        peer.launch()
        with node:
            self.assertEqual(self.register(node), HOST)
            self.assertEqual(self.register(node, status="STARTING"), LOOPBACK)
            with socket.create_server((LOOPBACK, PORT)):
                self.assertEqual(self.register(node), LOOPBACK)
        peer.kill()


class Namespace(unittest.TestCase):
    def test_in_a_namespace(self) -> None:
        namespaces.unshare("--net")  # skips the test where that is not allowed
        isolated = Path(__file__).resolve().parents[2] / "support/isolated"
        self.assertEqual(subprocess.call([isolated, sys.executable, __file__, "BesideNode"]), 0)


def load_tests(loader: unittest.TestLoader, _tests: object, _pattern: object) -> unittest.TestSuite:
    """BesideNode changes the network, so it runs only when it is named."""
    return loader.loadTestsFromTestCase(Namespace)


if __name__ == "__main__":
    musterd.main()
