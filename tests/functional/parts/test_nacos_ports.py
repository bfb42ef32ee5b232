#!/usr/bin/env python3
"""Goal: the ports for Nacos's clients are opened, secured and closed together with the main port.
Method: real daemons, and a client on python3-h2. tests/net has the limits of gRPC."""
import signal
import socket
import ssl
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import secured  # sets the path for the next imports
from credentials import replace
from nacos_grpc import Closed, NacosConnection

NACOS = '[nacos]\nlisten = "127.0.0.1:0"\n'
QUERY = ("ServiceQueryRequest", {"serviceName": "orders"})


class Ports(secured.SecuredTest):
    def start(self, config=""):
        node = super().start(NACOS + config)
        self.http_port, self.grpc_port = map(int, node.wait_for_log(r"http_port=(\d+) grpc_port=(\d+)").groups())
        return node

    def connect(self, tls):
        return self.enterContext(NacosConnection(self.grpc_port, tls)).set_up()

    def test_only_the_grpc_port_agrees_to_http_2(self):
        node, context = self.start(), self.credentials.authority.context()
        self.assertEqual(self.grpc_port, self.http_port + 1000)
        context.set_alpn_protocols(["grpc-exp", "h2", "http/1.1"])
        for context.maximum_version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            for port, expected in ((node.port, None), (self.http_port, None), (self.grpc_port, "h2")):
                plain = socket.create_connection(("127.0.0.1", port))
                with context.wrap_socket(plain, server_hostname="localhost") as one:
                    self.assertEqual(one.selected_alpn_protocol(), expected)

    def test_a_client_without_tls_is_told_so(self):
        node = self.start()
        with musterd.http_exchange.Connection(self.http_port) as connection:
            connection.exchange("GET", "/nacos/v1/ns/operator/metrics")
        node.wait_for_log("refused plain HTTP")  # this line must not suppress the next one
        with self.assertRaisesRegex(Closed, "this port uses TLS"):
            self.connect(None)
        node.wait_for_log("closed the gRPC connection of 127.0.0.1: this port uses TLS")

    def test_plain_connections_end_when_they_are_no_longer_allowed(self):
        node = self.start("[tls]\nallow_plain = true\n")
        plain, secure = self.connect(None), self.connect(self.credentials.authority.context())
        self.assertEqual(self.metric("muster_tls_plain_requests_total"), 2)
        node.write_config(node.config.replace("allow_plain = true", "allow_plain = false"))
        node.signal(signal.SIGHUP)
        plain.wait_closed()
        self.assertIn("this port uses TLS", plain.goodbye)
        self.assertTrue(secure.call("HealthCheckRequest", {})[1]["success"])

    def test_a_client_certificate_gives_its_roles(self):
        authority = self.credentials.authority
        self.credentials.lines["shop"] = "shop cert:shop read"
        self.credentials.write()
        self.start(f'[tls]\nclient_ca_file = "{authority.file}"\n')
        self.assertEqual(self.connect(authority.context(authority.issue("shop"))).call(*QUERY)[1]["errorCode"], 0)
        self.assertEqual(self.connect(authority.context()).call(*QUERY)[1]["errorCode"], 403)

    def test_a_new_certificate_is_used_for_new_connections(self):
        node = self.start()
        earlier = self.connect(self.credentials.authority.context())
        certificate, key = self.credentials.authority.issue("renewed")
        replace(self.credentials.key, Path(key).read_text())
        replace(self.credentials.certificate, Path(certificate).read_text())
        node.signal(signal.SIGHUP)
        musterd.eventually(secured.SOON_S, lambda: self.assertIn(
            "renewed", str(self.connect(self.credentials.authority.context()).socket.getpeercert()["subject"])))
        self.assertTrue(earlier.call("HealthCheckRequest", {})[1]["success"])

    def test_a_node_that_stops_closes_its_grpc_connections(self):
        node = self.start()
        client = self.connect(self.credentials.authority.context())
        node.signal(signal.SIGTERM)
        client.wait_closed()
        self.assertEqual(client.goodbye, "")
        self.assertEqual(node.wait(), 0)

    def refusal(self, listen, nacos_listen, *flags):
        result = subprocess.run([musterd.binary(), "--listen", listen, "--nacos-listen", nacos_listen,
                                 "--data-dir", self.folder / "other", *flags],
                                capture_output=True, text=True, timeout=musterd.START_SECONDS, check=False)
        self.assertNotEqual(result.returncode, 0)
        return result.stderr

    def test_a_port_that_cannot_be_opened_is_named(self):
        self.start()
        self.assertRegex(self.refusal("127.0.0.1:0", f"127.0.0.1:{self.http_port}"),
                         f"nacos.listen: cannot listen on port {self.http_port} .*: Address already in use")

    def test_a_port_that_two_settings_need_is_found_before_the_start(self):
        for host, port in ("127.0.0.1", 8848), ("127.0.0.1", 9848), ("0.0.0.0", 9848):
            self.assertIn(f"listen: {host}:{port} and nacos.listen: 127.0.0.1:8848 both need port {port}",
                          self.refusal(f"{host}:{port}", "127.0.0.1:8848", "--check-config"))

    def test_patterns_match_by_parts_with_and_without_these_ports(self):
        token = {"Authorization": "Bearer " + self.credentials.token("shop", "register:shop-*")}
        for config in "", NACOS:
            super().start(config)
            self.expect(403, "PUT", "/v1/services/shop-dev@@g@@pay/instances/a", {"port": 9}, token)
            self.expect(201, "PUT", "/v1/services/shop-dev@@pay/instances/a", {"port": 9}, token)
            who = self.expect(200, "GET", "/v1/whoami", None, token).json()
            self.assertIs(who["patterns_by_parts"], True)


if __name__ == "__main__":
    musterd.main()
