#!/usr/bin/env python3
"""Goal: each field of a service and of a check means what it means in Consul, or gets a warning.
Method: a real node checks small servers. tests/sim/cluster/named_checks_test.cpp has the timing and the thresholds."""
import base64
import socket
import ssl
import sys
import tempfile
import warnings
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import http_exchange
import musterd
from check_targets import GrpcTarget, Target
from consul_calls import Consul, consul_port
from credentials import Authority
from test_consul import CONFIG, PASSING, soon

BASIC = base64.b64encode(b"probe:open@sesame").decode()


class Site(Target):
    """Redirects each path of `moved`. Others get 200, or the status that they name."""

    def __init__(self, tls: ssl.SSLContext | None = None, address: str = "127.0.0.1") -> None:
        super().__init__(tls, address)
        self.url = f"{'https' if tls else 'http'}://{address}:{self.port}"
        self.moved: dict[str, str] = {}
        self.seen: dict[str, str] = {}

    def answer(self, connection: socket.socket) -> None:
        if request := connection.recv(65536).decode():
            path = request.split()[1]
            self.seen[path] = request
            status = path[1:] if path[1:].isdigit() else "200"
            head = f"307 X\r\nA: b\r\nlocation: {self.moved[path]}" if path in self.moved else status
            connection.sendall(f"HTTP/1.1 {head}\r\n\r\n".encode())


class OldBalancer(Target):
    """Sends a ServerHello of TLS 1.2 without the extension of RFC 5746, which OpenSSL cannot do, and then nothing more.
    `requests` has the client's alert, or no bytes if the client has waited for the certificate."""

    def answer(self, connection: socket.socket) -> None:
        connection.recv(65536)
        connection.sendall(bytes.fromhex("160303002a 02000026 0303") + bytes(32) + bytes.fromhex("00 c02f 00"))
        self.requests.append(connection.recv(65536))


class Definitions(musterd.DaemonTest):
    config = CONFIG

    def setUp(self) -> None:
        self.consul = Consul(consul_port(self.daemon))
        self.site = self.enterContext(Site())
        self.count = 0

    def result(self, **check: Any) -> str:
        """Registers a service with this check, and returns the first result in words. The targets have certificates
        that no node trusts; test_check_certificates.py has the verification."""
        self.count += 1
        self.name = f"s{self.site.port}-{self.count}"
        self.consul.register(self.name, Check={"Interval": "1h", "TLSSkipVerify": True, **check})
        return self.last_result(f"/v1/services/{self.name}/instances/{self.name}@127.0.0.1")

    def last_result(self, path: str) -> str:
        soon(lambda: "last" in self.daemon.get(path).json()["check"], True)
        return str(self.daemon.get(path).json()["check"]["last"]["detail"])

    def secure_site(self) -> Site:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*Authority(self.enterContext(tempfile.TemporaryDirectory())).issue("db"))
        return self.enterContext(Site(context))

    def test_a_redirect_is_followed_five_times_on_the_same_host(self) -> None:
        site, other = self.site, self.enterContext(Site(address="127.0.0.2"))
        site.moved = {"/six": "/a/b/c", "/a/b/c": "../d#x", "/a/d": "?e f", "/a/d?e%20f": site.url + "/g",
                      "/g": site.url.removeprefix("http:"), "/": "end", "/away": other.url, "/ftp": "ftp://127.0.0.1:1",
                      "/broken": "/503", "/virtual": "http://web.invalid/there", "/nowhere": ""}
        self.assertEqual(self.result(HTTP=site.url + "/a/b/c"), "passed")
        self.assertIn("/end", site.seen)
        for path in "/six", "/away", "/ftp", "/virtual", "/nowhere":
            self.assertEqual(self.result(HTTP=site.url + path), "HTTP status 307", path)
        self.assertEqual(other.seen, {})
        self.assertEqual(self.result(HTTP=site.url + "/broken"), "HTTP status 503")
        self.assertEqual(self.result(HTTP=site.url + "/virtual", Header={"Host": ["web.invalid"]}), "passed")
        self.assertEqual(self.result(HTTP=site.url, DisableRedirects=True), "HTTP status 307")

    def test_a_check_of_localhost_keeps_that_name(self) -> None:
        url = f"http://localhost:{self.site.port}"
        self.site.moved = {"/": url + "/login"}
        self.assertEqual(self.result(HTTP=url), "passed")
        self.assertIn(f"Host: localhost:{self.site.port}\r\n", self.site.seen["/login"])

    def test_a_path_is_escaped_and_a_timeout_in_the_wrong_unit_is_a_second(self) -> None:
        self.assertEqual(self.result(HTTP=self.site.url + "/a b/ü%21", Timeout=5000, Interval=5000), "passed")
        self.assertIn("/a%20b/%c3%bc%21", self.site.seen)
        self.daemon.wait_for_log("Timeout is below a millisecond")

    def test_no_reader_sees_the_query(self) -> None:
        self.result(HTTP=self.site.url + "/?password=hidden-word")
        for path in f"/v1/services/{self.name}", "/v1/instances", "/v1/events":
            self.assertNotIn("hidden-word", self.daemon.get(path).text)

    def test_429_is_a_warning(self) -> None:
        self.assertIn("warning", self.result(HTTP=self.site.url + "/429"))
        self.assertEqual(self.consul.states(self.name), {f"service:{self.name}": "warning"})
        self.assertEqual(self.daemon.get(f"/v1/services/{self.name}").json()["instances"][0]["status"], "UP")

    def test_only_the_target_of_a_check_must_be_allowed(self) -> None:
        site = self.enterContext(Site(address="127.0.0.2"))
        self.consul.register("outside", Address="127.0.1.1", Check={"HTTP": site.url, "Interval": "1h"})
        soon(lambda: self.consul.addresses("outside"), ["127.0.1.1"])

    def test_a_native_check_follows_no_redirect_and_fails_with_429(self) -> None:
        self.site.moved = {"/307": "/"}
        for status in 307, 429:
            path = f"/v1/services/native/instances/{status}"
            self.daemon.put(path, {"address": "127.0.0.1", "port": self.site.port,
                                   "check": {"kind": "http", "path": f"/{status}"}})
            self.assertEqual(self.last_result(path), f"HTTP status {status}")

    def test_credentials_stay_at_their_port_and_nobody_is_shown_them(self) -> None:
        secure = self.secure_site()
        secure.moved = {"/": "/same", "/same": self.site.url + "/plain"}
        url = secure.url.replace("//", "//probe:open%40sesame@")
        self.assertEqual(self.result(HTTP=url, Header={"X-Key": ["sesame"]}, Body="sesame"), "passed")
        self.assertRegex(secure.seen["/same"], rf"(?s)Authorization: Basic {BASIC}\r\nX-Key: sesame.*\r\n\r\nsesame$")
        shown = [self.site.seen["/plain"]]
        shown += [self.consul.get(path).text for path in ("agent/checks", "agent/services", "health/state/any")]
        shown += [self.daemon.get(path).text for path in (f"/v1/services/{self.name}", "/eureka/apps", "/v1/events")]
        for check in {"HTTP": url + "x"}, {"HTTP": "x" + url}, {"TCP": url}, {"Header": {"X-Key": "sesame"}}:
            shown.append(self.consul.register("refused", 400, Check={"Interval": "1s", **check}).text)
        self.assertNotRegex("".join(shown) + self.daemon.log_tail(1000), f"sesame|{BASIC}")

    def test_tls_is_used_as_the_check_says(self) -> None:
        secure, plain = self.secure_site(), self.enterContext(Target())
        names: list[str] = []
        secure.tls.sni_callback = lambda _socket, name, _context: names.append(name)
        self.assertEqual(self.result(TCP=f":{secure.port}", TCPUseTLS=True, TLSServerName="db.invalid"), "passed")
        self.assertEqual(names[0], "db.invalid")
        self.assertIn("TLS handshake failed", self.result(TCP=f":{plain.port}", TCPUseTLS=True))
        grpc = self.enterContext(GrpcTarget({"": 1}))
        self.consul.register("rpc", Port=grpc.port, Tags=["secure=true"],
                             Check={"GRPC": f":{grpc.port}", "Interval": "1h"})
        soon(lambda: self.consul.addresses("rpc"), ["127.0.0.1"])

    def test_the_server_name_is_the_authority_of_a_grpc_check(self) -> None:
        grpc = self.enterContext(GrpcTarget({"": 1}, self.secure_site().tls))
        self.assertEqual(self.result(GRPC=f":{grpc.port}", GRPCUseTLS=True, TLSServerName="db.invalid"), "passed")
        self.assertEqual(grpc.requests[0][b":authority"], b"db.invalid")

    def test_a_server_with_old_tls_passes(self) -> None:
        warnings.filterwarnings("ignore", "ssl.TLSVersion", DeprecationWarning)
        for version in ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1:
            old = self.secure_site()
            old.tls.set_ciphers("SHA1:!aNULL:@SECLEVEL=0")
            old.tls.minimum_version = old.tls.maximum_version = version
            self.assertEqual(self.result(HTTP=old.url), "passed")

    def test_a_server_without_secure_renegotiation_is_not_turned_down(self) -> None:
        server = self.enterContext(OldBalancer())
        self.result(TCP=f":{server.port}", TCPUseTLS=True, Timeout="1s")
        soon(lambda: server.requests[:1], [b""])

    def test_readers_get_back_what_was_given(self) -> None:
        fields = {"Address": "https://192.0.2.1", "Port": 443, "Tags": ["t" * 400] * 50, "EnableTagOverride": True,
                  "Locality": {"Region": "eu", "Zone": "eu-1"}}
        self.consul.register("shop/Cart", Kind="typical", **fields)
        service = self.consul.get("health/service/shop/Cart").json()[0]["Service"]
        self.assertEqual(service, {**service, **fields, "Service": "shop/Cart"})
        self.assertIn("shop/Cart", self.consul.get("catalog/services").json())
        instance, = self.daemon.get("/v1/services/shop@@cart").json()["instances"]
        self.assertEqual([instance[key] for key in ("address", "secure_port", "zone")], ["192.0.2.1", 443, "eu-1"])

    def test_what_cannot_be_honoured_gets_a_warning(self) -> None:
        for field, value in {"OutputMaxSize": 9, "Timeout": "1h", "SuccessBeforePassing": "x", "Later": 1}.items():
            with http_exchange.Connection(self.consul.port) as connection:
                reply = connection.exchange("PUT", "/v1/agent/service/register", {},
                                            {"Name": "warned", "Check": {**PASSING, field: value}})
            self.assertEqual(reply.status, 200)
            self.assertIn(field, reply.headers["muster-warning"])
        self.daemon.wait_for_log("not fully honoured.*Later")

    def test_checks_that_may_delay_each_other_get_a_warning(self) -> None:
        checks = [{"TCP": f"127.0.0.1:{self.site.port}", "Interval": "9s"}] * 2
        with http_exchange.Connection(self.consul.port) as connection:
            reply = connection.exchange("PUT", "/v1/agent/service/register", {}, {"Name": "delayed", "Checks": checks})
        self.assertIn("may be exceeded", reply.headers["muster-warning"])


if __name__ == "__main__":
    musterd.main()
