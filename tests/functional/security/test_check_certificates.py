#!/usr/bin/env python3
"""Goal: a check verifies its target exactly if that was decided at its registration, and presents the node's client
certificate. Method: nodes check TLS servers on loopback, which record the requests that reach them."""
import json
import ssl
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from check_targets import GrpcTarget, HttpTarget, Target

# isort: split
from consul_calls import Consul, consul_port
from credentials import Authority, replace

BASE = 'consul.listen = "127.0.0.1:0"\ncrash_detection.enabled = false\nchecks.allow = ["127.0.0.0/8"]\n'
UNTRUSTED, OTHER_NAME, NO_CA = "cannot be verified with checks.ca_file", "for another name", "has no valid CA"


def soon(check: Callable[[], object]) -> None:
    musterd.eventually(60, check)


class ChecksTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ours, self.theirs = Authority(self.folder / "ours", "ours"), Authority(self.folder / "theirs", "theirs")
        self.ca_file = self.folder / "ca.pem"
        self.trust(self.ours)
        self.with_ca = f'checks.ca_file = "{self.ca_file}"\n'

    def trust(self, authority: Authority) -> None:
        replace(self.ca_file, Path(authority.file).read_text(encoding="ascii"))

    def start(self, config: str) -> None:
        self.node = self.enterContext(cluster.Node(cluster.free_port(), config=BASE + config))

    def restart(self, config: str) -> None:
        self.node.stop()
        self.node.config = BASE + config
        self.node.restart()

    def context(self, authority: Authority, **options: Any) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue("target", **options))
        context.set_alpn_protocols(["h2"])
        return context

    def target(self, authority: Authority, **options: Any) -> HttpTarget:
        target: HttpTarget = self.enterContext(HttpTarget(self.context(authority, **options)))
        return target

    def register(self, name: str, target: Target, host: str = "127.0.0.1", **fields: object) -> None:
        check = {"Interval": "1s", **fields}
        if not {"TCP", "GRPC"} & set(fields):
            check["HTTP"] = f"https://user:password@{host}:{target.port}/"
        Consul(consul_port(self.node)).register(name, Address="127.0.0.1", Port=target.port, Check=check)

    def put(self, name: str, target: Target, **check: object) -> Any:
        body = {"address": "127.0.0.1", "port": target.port, "check": {"kind": "https", "interval_s": 1, **check}}
        return self.node.put(f"/v1/services/{name}/instances/a", body).json()

    def instance(self, name: str, node: cluster.Node | None = None) -> Any:
        asked = node or self.node
        found, = asked.get(f"/v1/services/{name}").json()["instances"]
        return asked.get(f"/v1/services/{name}/instances/{found['id']}").json()

    def expect(self, name: str, status: str, detail: str = "passed") -> None:
        def check() -> None:
            instance = self.instance(name)
            self.assertIn(detail, instance["check"].get("last", {}).get("detail", ""), name)
            self.assertEqual(instance["status"], status, name)
        soon(check)


class Verification(ChecksTest):
    def test_a_wrong_certificate_fails_and_gets_no_request(self) -> None:
        self.start(self.with_ca)
        wrong = {UNTRUSTED: self.target(self.theirs), OTHER_NAME: self.target(self.ours, names="DNS:other.example"),
                 "has expired": self.target(self.ours, days=1, begins_in_s=-200_000)}
        for number, target in enumerate(wrong.values()):
            self.register(f"consul{number}", target)
            self.put(f"native{number}", target, verify=True)
        for number, (detail, target) in enumerate(wrong.items()):
            for name in (f"consul{number}", f"native{number}"):
                self.expect(name, "DOWN", detail)
            self.assertEqual(target.requests, [])
        self.register("skips", wrong[UNTRUSTED], TLSSkipVerify=True)
        self.put("does-not-ask", wrong[UNTRUSTED])
        self.expect("skips", "UP")
        self.expect("does-not-ask", "UP")

    def test_the_name_is_that_of_the_definition(self) -> None:
        self.start(self.with_ca)
        by_ip, by_name, local = (self.target(self.ours, names=names)
                                 for names in ("IP:127.0.0.1", "DNS:*.shop.example", "DNS:localhost"))
        cases = [(by_ip, "127.0.0.1", "", True), (local, "localhost", "", True), (local, "127.0.0.1", "", False),
                 (by_name, "127.0.0.1", "api.shop.example.", True), (by_ip, "localhost", "127.0.0.1", True),
                 (by_ip, "127.0.0.1", "api.shop.example", False), (by_name, "127.0.0.1", ".example", False),
                 (by_name, "127.0.0.1", ".", False)]
        for number, (target, host, name, _) in enumerate(cases):
            self.register(f"s{number}", target, host, TLSServerName=name)
        for number, (*_, passes) in enumerate(cases):
            self.expect(f"s{number}", *(("UP", "passed") if passes else ("DOWN", OTHER_NAME)))

    def test_grpc_and_tcp_verify_too(self) -> None:
        self.start(self.with_ca)
        for name, authority in (("good", self.ours), ("bad", self.theirs)):
            target = self.enterContext(GrpcTarget({"": 1}, self.context(authority)))
            self.register(f"{name}-grpc", target, GRPC=f"127.0.0.1:{target.port}", GRPCUseTLS=True)
            self.register(f"{name}-tcp", target, TCP=f"127.0.0.1:{target.port}", TCPUseTLS=True)
            body = {"address": "127.0.0.1", "secure_port": target.port, "check": {"kind": "grpc", "verify": True}}
            self.assertEqual(self.node.put(f"/v1/services/{name}-native/instances/a", body).status, 201)
        for kind in ("grpc", "tcp", "native"):
            self.expect(f"good-{kind}", "UP")
            self.expect(f"bad-{kind}", "DOWN", UNTRUSTED)
        for kind in ("grpc", "http"):
            self.assertIn("check.verify", json.dumps(self.put("plain", target, kind=kind, verify=True)))
            self.assertEqual(self.node.ids("plain"), [])

    def test_a_stored_check_keeps_its_decision(self) -> None:
        self.start("")
        target = self.target(self.theirs)
        self.register("early", target)
        self.register("asks", target, TLSSkipVerify=False)
        self.node.wait_for_log("TLSSkipVerify is ignored")
        self.assertIn("check.verify is ignored", json.dumps(self.put("native", target, verify=True)))
        self.restart(self.with_ca)
        self.register("early", target)
        for name in ("early", "asks", "native"):
            self.expect(name, "UP")
            self.assertNotIn("verify", self.instance(name)["check"])
        self.register("asks", target, TLSSkipVerify=False)
        self.register("early", target, Timeout="3s")
        for name in ("early", "asks"):
            self.expect(name, "DOWN", UNTRUSTED)
        self.register("early", target, TLSSkipVerify=True)
        self.expect("early", "UP")
        self.register("early", target)
        self.expect("early", "DOWN", UNTRUSTED)

    def test_a_node_without_the_ca_changes_no_status_and_sends_nothing(self) -> None:
        self.start(self.with_ca)
        target = self.target(self.ours)
        self.register("consul", target)
        self.put("native", target, verify=True)
        for name in ("consul", "native"):
            self.expect(name, "UP")
        self.restart("")
        self.register("consul", target)
        self.put("native", target, verify=True)
        self.expect("consul", "UP", NO_CA)
        target.requests.clear()
        for name in ("consul", "native"):
            self.expect(name, "UP", NO_CA)
            first = self.instance(name)["check"]["last"]["at"]
            soon(lambda name=name, first=first: self.assertNotEqual(self.instance(name)["check"]["last"]["at"], first))
            self.expect(name, "UP", NO_CA)
        self.assertEqual(target.requests, [])
        self.assertIn("no valid CA", self.node.get("/v1/node").text)

    def test_the_peers_of_a_node_without_the_ca_decide(self) -> None:
        nodes = cluster.Cluster(2, config=BASE)
        self.node = nodes[0]
        self.node.config += self.with_ca
        self.enterContext(nodes)
        good, bad = self.target(self.ours), self.target(self.theirs)
        for number in range(6):
            self.register(f"good{number}", good)
            self.register(f"bad{number}", bad, Status="passing")
        for number in range(6):
            self.expect(f"good{number}", "UP")
            self.expect(f"bad{number}", "DOWN", UNTRUSTED)
        self.assertEqual(bad.requests, [])
        self.assertIn("checks.ca_file", self.node.get("/v1/peers").text)

    def test_a_new_ca_needs_no_restart_and_a_wrong_one_changes_nothing(self) -> None:
        self.start(self.with_ca)
        self.register("a", self.target(self.theirs))
        self.expect("a", "DOWN", UNTRUSTED)
        self.trust(self.theirs)
        self.expect("a", "UP")
        replace(self.ca_file, "no certificate")
        soon(lambda: self.assertIn("checks.ca_file must have", self.node.get("/v1/alerts").text))
        self.register("b", self.target(self.theirs))
        self.expect("b", "UP")


class Handshakes(ChecksTest):
    def test_a_port_without_tls_is_reported_as_such(self) -> None:
        self.start("")
        self.put("plain", self.enterContext(HttpTarget()))
        self.expect("plain", "DOWN", "the TLS handshake failed")

    def test_the_client_certificate_is_presented_and_can_be_replaced(self) -> None:
        def install(authority: Authority, **options: Any) -> None:
            both = "".join(Path(part).read_text(encoding="ascii") for part in authority.issue("checker", **options))
            replace(file, both)

        file = self.folder / "client.pem"
        install(self.theirs)
        self.start(f'checks.certificate_file = "{file}"\nchecks.key_file = "{file}"\n' + self.with_ca)
        names = []
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            target = self.target(self.ours)
            target.tls.maximum_version, target.tls.verify_mode = version, ssl.CERT_REQUIRED
            target.tls.load_verify_locations(self.ours.file)
            for verify in (False, True):
                names.append(f"{version.name}-{verify}".lower())
                self.put(names[-1], target, verify=verify)
        for name in names:
            self.expect(name, "DOWN", "wants a client certificate")
        install(self.ours)
        for name in names:
            self.expect(name, "UP")
        install(self.ours, days=1, begins_in_s=-200_000)
        for name in names:
            self.expect(name, "UP", "checks.certificate_file of the node has expired")


if __name__ == "__main__":
    musterd.main()
