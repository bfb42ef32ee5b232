#!/usr/bin/env python3
"""Goal: a check verifies its target exactly if that was decided at its registration, and presents the node's client
certificate. Method: nodes check TLS servers on loopback, which record the requests that reach them."""
import json
import ssl
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import muster_command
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

    def start(self, config: str, system: Authority | None = None) -> None:
        """`system` takes the place of the system's CAs."""
        node = cluster.Node(cluster.free_port(), config=BASE + config)
        node.environment = {"SSL_CERT_FILE": system.file} if system else {}
        self.node = self.enterContext(node)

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

    def muster(self, *words: str) -> str:
        return subprocess.run([muster_command.binary(), *words], text=True, check=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env={"MUSTER_NODES": muster_command.url(self.node)}).stdout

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

    def test_without_a_setting_the_cas_of_the_system_count(self) -> None:
        self.start("", system=self.ours)
        good, bad = self.target(self.ours), self.target(self.theirs)
        for name, target in (("good", good), ("bad", bad)):
            self.register(f"{name}-unsaid", target, Status="passing")
            self.register(f"{name}-asks", target, TLSSkipVerify=False)
            self.assertNotIn("warnings", self.put(f"{name}-native", target, verify=True))
        for kind in ("unsaid", "asks", "native"):
            self.expect(f"good-{kind}", "UP")
            self.expect(f"bad-{kind}", "DOWN", UNTRUSTED)
        self.assertEqual(bad.requests, [])

    def test_the_file_adds_to_the_cas_of_the_system(self) -> None:
        self.start(self.with_ca, system=self.theirs)
        for name, authority in (("of-the-file", self.ours), ("of-the-system", self.theirs)):
            self.register(name, self.target(authority))
            self.expect(name, "UP")

    def test_only_a_registration_of_a_check_changes_it(self) -> None:
        self.start("")
        target = self.target(self.theirs)
        for name in ("early", "asks"):
            self.register(name, target, TLSSkipVerify=True)
        self.put("native", target)
        self.restart(self.with_ca)
        consul = Consul(consul_port(self.node))
        consul.put("agent/check/register", {"Name": "ttl", "ServiceID": "early", "TTL": "10m"})
        consul.put("agent/check/pass/ttl")
        for enable in ("true", "false"):
            consul.put(f"agent/service/maintenance/early?enable={enable}")
        self.register("early", target, CheckID="other", TCP=f"127.0.0.1:{target.port}")
        for name in ("early", "asks", "native"):
            self.expect(name, "UP")
            self.assertNotIn("verify", self.instance(name)["check"])
        self.assertRegex(self.muster("why", "native", "a"), "Certificate +is not verified")
        self.register("asks", target, TLSSkipVerify=False)
        self.register("early", target)
        for name in ("early", "asks"):
            self.expect(name, "DOWN", UNTRUSTED)
        self.assertRegex(self.muster("why", "asks"), "Certificate +is verified")
        self.register("early", target, TLSSkipVerify=True)
        self.expect("early", "UP")

    def test_the_request_names_the_host_of_the_handshake(self) -> None:
        self.start(self.with_ca)
        context, names = self.context(self.ours, names="DNS:localhost"), set()
        context.sni_callback = lambda _socket, name, _context: names.add(name)
        target = self.enterContext(HttpTarget(context, "127.0.0.2"))
        Consul(consul_port(self.node), "127.0.0.2").register(
            "a", Address="127.0.0.2", Port=target.port,
            Check={"Interval": "1s", "HTTP": f"https://localhost:{target.port}/"})
        self.expect("a", "UP")
        self.assertEqual(names, {"localhost"})
        self.assertIn(f"Host: localhost:{target.port}\r\n".encode(), target.requests[0])

    def test_with_an_expired_ca_only_a_closed_port_fails(self) -> None:
        old = Authority(self.folder / "old", "old", days=1, begins_in_s=-200_000)
        self.start(self.with_ca)
        with HttpTarget(self.context(self.ours)) as target:
            self.register("a", target)
            self.expect("a", "UP")
            self.assertNotIn("MusterCertificateExpires", self.node.get("/v1/alerts").text)
            self.trust(old)
            self.expect("a", "UP", NO_CA)
        self.expect("a", "DOWN", "refused")
        self.assertRegex(self.node.get("/v1/alerts").text, "MusterCertificateExpires.*checks.ca_file expired at")
        replace(self.ca_file, "".join(Path(one.file).read_text(encoding="ascii") for one in (old, self.ours)))
        self.put("valid", self.target(self.ours), verify=True)
        self.expect("valid", "UP")
        self.register("of-the-old", self.target(old), Status="passing")
        self.expect("of-the-old", "UP", NO_CA)

    def test_a_node_with_an_expired_ca_changes_no_status_and_sends_nothing(self) -> None:
        self.start(self.with_ca)
        target = self.target(self.ours)
        self.register("consul", target)
        self.put("native", target, verify=True)
        for name in ("consul", "native"):
            self.expect(name, "UP")
        self.trust(Authority(self.folder / "old", "old", days=1, begins_in_s=-200_000))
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

    def install(self, authority: Authority, **options: Any) -> str:
        """Returns the settings for this client certificate."""
        file = self.folder / "client.pem"
        replace(file, "".join(Path(part).read_text(encoding="ascii") for part in authority.issue("checker", **options)))
        return f'checks.certificate_file = "{file}"\nchecks.key_file = "{file}"\n'

    def asking(self, mode: ssl.VerifyMode, status: int = 200) -> HttpTarget:
        target = self.target(self.ours)
        target.response = f"HTTP/1.1 {status} X\r\nContent-Length: 0\r\n\r\n".encode()
        target.tls.verify_mode = mode
        target.tls.load_verify_locations(self.ours.file)
        return target

    def test_a_target_that_needs_no_certificate_passes_with_that_of_another_ca(self) -> None:
        self.start(self.install(self.theirs))
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            target = self.asking(ssl.CERT_OPTIONAL)
            target.tls.maximum_version = version
            self.put(version.name.lower(), target)
            self.expect(version.name.lower(), "UP")

    def test_a_target_that_names_cas_gets_only_a_certificate_of_these(self) -> None:
        self.start(self.install(self.theirs))
        certificate, key = self.ours.issue("server")
        for name, authority, status, detail in (("same", self.theirs, "UP", "passed"),
                                                ("other", self.ours, "DOWN", "wants a client certificate")):
            target = Target()
            # Without -verify_return_error, it accepts any certificate, but not the lack of one.
            server = self.enterContext(subprocess.Popen(
                ["openssl", "s_server", "-accept", f"127.0.0.1:{target.port}", "-www", "-quiet", "-cert", certificate,
                 "-key", key, "-Verify", "2", "-CAfile", authority.file], stderr=subprocess.DEVNULL))
            self.addCleanup(server.kill)
            self.put(name, target)
            self.expect(name, status, detail)

    def test_a_node_with_an_unusable_certificate_starts_and_blames_no_target(self) -> None:
        self.start(self.install(self.ours, days=1, begins_in_s=-200_000) + self.with_ca)
        self.node.wait_for_log("checks.certificate_file has a certificate that expired")
        unusable = "checks.certificate_file of the node has expired"
        for name, target, status, detail in (("required", self.asking(ssl.CERT_REQUIRED), "UP", unusable),
                                             ("as-nginx", self.asking(ssl.CERT_OPTIONAL, 400), "UP", unusable),
                                             ("optional", self.asking(ssl.CERT_OPTIONAL), "UP", "passed"),
                                             ("sick", self.asking(ssl.CERT_OPTIONAL, 503), "DOWN", "503"),
                                             ("closed", Target(), "DOWN", "refused")):
            self.register(name, target, Status="passing")
            self.expect(name, status, detail)

    def test_an_unusable_certificate_replaces_none_and_an_alert_comes_before_the_expiry(self) -> None:
        self.start(self.install(self.ours, days=13) + self.with_ca)
        self.assertRegex(self.node.get("/v1/alerts").text,
                         "MusterCertificateExpires.*checks.certificate_file expires at")
        self.assertIn('muster_check_certificate_expiry_seconds{setting="checks.ca_file"}',
                      self.node.get("/metrics").text)
        flaws: dict[str, dict[str, Any]] = {"expired": {"days": 1, "begins_in_s": -200_000},
                                            "is not for client": {"usage": "serverAuth"}}
        for number, (flaw, options) in enumerate(flaws.items()):
            self.install(self.ours, **options)
            self.node.wait_for_log(f"a certificate that {flaw}.*earlier files stay")
            self.put(f"s{number}", self.asking(ssl.CERT_REQUIRED))
            self.expect(f"s{number}", "UP")
        self.trust(self.theirs)
        self.register("new-ca", self.target(self.theirs))
        self.expect("new-ca", "UP")

    def test_the_client_certificate_is_presented_and_can_be_replaced(self) -> None:
        self.start(self.install(self.theirs) + self.with_ca)
        names = []
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            target = self.asking(ssl.CERT_REQUIRED)
            target.tls.maximum_version = version
            for verify in (False, True):
                names.append(f"{version.name}-{verify}".lower())
                self.put(names[-1], target, verify=verify)
        for name in names:
            self.expect(name, "DOWN", "wants a client certificate")
        self.install(self.ours)
        for name in names:
            self.expect(name, "UP")


if __name__ == "__main__":
    musterd.main()
