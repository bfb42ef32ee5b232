#!/usr/bin/env python3
"""Goal: pages of other web sites get nothing, and the daemon records the address of a client behind a proxy.
Method: one daemon listens on loopback for IPv4 and IPv6, and trusts 127.0.0.1 as a proxy. The tests send the headers of
browsers and proxies."""
import signal
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

# isort: split
from credentials import Credentials
from http_exchange import Connection

EUREKA = {"instance": {"instanceId": "e", "app": "PAGES", "hostName": "h", "ipAddr": "10.0.0.1",
                       "dataCenterInfo": {"name": "MyOwn"}}}


class Callers(musterd.DaemonTest):
    options = ("--insecure",)
    config = '[http]\ntrusted_proxies = ["127.0.0.1"]\npublic_urls = ["https://registry.example.com/"]\n'

    @classmethod
    def setUpClass(cls):
        cls.daemon = musterd.Daemon(*cls.options, config=cls.config, listen="[::]:0")
        cls.daemon.__enter__()

    def test_a_page_of_another_site_cannot_write_on_any_api(self):
        writes = (("POST", "/eureka/apps/PAGES", EUREKA), ("PUT", "/v1/services/pages/instances/a", {}), ("POST", "/metrics", None))
        foreign = ({"Origin": "http://evil.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"},
                   {"Sec-Fetch-Site": "same-site"}, {"Host": "evil.example", "Origin": "http://evil.example"})
        for method, target, body in writes:
            for headers in foreign:
                with self.subTest(target=target, headers=headers):
                    reply = self.expect(self.daemon.request(method, target, headers, body), 403)
                    self.assertEqual(reply.json()["type"], "urn:muster:problem:foreign-origin")
        self.expect(self.daemon.get("/v1/services/pages"), 404)

    def test_a_page_of_this_node_can_write(self):
        target = "/v1/services/own/instances/a"
        own = f"http://localhost:{self.daemon.port}"
        self.expect(self.daemon.request("PUT", target, {"Host": own[7:], "Origin": own}, {}), 201)
        self.expect(self.daemon.request("PUT", target, {"Origin": "https://registry.example.com"}, {}), 200)
        self.expect(self.daemon.request("PUT", target, {"Host": "muster-1"}, {}), 200)

    def test_the_client_behind_a_trusted_proxy_is_recorded(self):
        target = "/v1/services/proxied/instances/a"
        reply = self.daemon.request("PUT", target, {"X-Forwarded-For": "198.51.100.1, 192.0.2.7"}, {})
        self.assertEqual(self.expect(reply, 201).json()["address"], "192.0.2.7")
        events = self.daemon.get("/v1/events?service=proxied").json()["events"]
        self.assertEqual(events[0]["by"], "192.0.2.7")
        self.assertEqual(self.expect(self.daemon.put(target, {}), 200).json()["address"], "127.0.0.1")

    def test_a_registration_that_gets_the_address_of_a_trusted_proxy_is_warned(self):
        def warnings(headers, body):
            return self.daemon.request("PUT", "/v1/services/silent/instances/a", headers, body).json().get("warnings", [])
        self.assertIn("http.trusted_proxies", warnings({}, {})[0])
        for headers, body in (({}, {"address": "127.0.0.1"}), ({"X-Forwarded-For": "127.0.0.1"}, {})):
            self.assertEqual(warnings(headers, body), [])

    def test_if_a_proxy_does_not_name_the_client_an_address_must_be_given(self):
        target = "/v1/services/hidden/instances/a"
        reply = self.expect(self.daemon.request("PUT", target, {"Forwarded": "for=unknown"}, {}), 400)
        self.assertEqual(reply.json()["field"], "address")
        self.assertIn("http.trusted_proxies", reply.json()["detail"])

    def test_a_reload_changes_the_trusted_proxies(self):
        with musterd.Daemon(config="") as daemon:
            def register():
                return daemon.request("PUT", "/v1/services/a/instances/a", {"X-Forwarded-For": "192.0.2.7"}, {}).status
            self.assertEqual(register(), 400)
            daemon.write_config('[http]\ntrusted_proxies = ["127.0.0.0/8"]\n')
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("reloaded changed=1")
            self.assertEqual(register(), 201)


class Rebinding(unittest.TestCase):
    PAGE = {"Host": "evil.example", "User-Agent": "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"}

    def test_a_page_under_another_name_gets_nothing_at_any_port(self):
        with musterd.Daemon("--consul-listen", "127.0.0.1:0", "--nacos-listen", "127.0.0.1:0",
                            config='cluster.advertise_url = "http://Own.example:8761"') as node:
            consul, nacos = (int(node.wait_for_log(rf"{name}_port=(\d+)")[1]) for name in ("consul", "http"))
            targets = [(node.port, path) for path in ("/v1/instances", "/v1/snapshot", "/eureka/apps", "/metrics")]
            targets += [(consul, "/v1/catalog/services"), (nacos, "/nacos/v1/ns/service/list?pageNo=1&pageSize=1")]
            for port, path in targets:
                with self.subTest(path), Connection(port) as connection:
                    self.assertEqual([connection.exchange("GET", path, {**self.PAGE, **other}).status
                                      for other in ({}, {"Host": "own.example"}, {"User-Agent": "Java/21"})],
                                     [403, 200, 200])

    def test_with_tokens_it_only_lacks_the_anonymous_roles(self):
        credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        config = 'access.anonymous_roles = ["read"]\ntls.allow_plain = true\n'
        with musterd.Daemon(config=config, credentials=credentials) as node:
            def status(path, **options):
                with node.connect(**options) as connection:
                    return connection.exchange("GET", path, self.PAGE).status
            self.assertEqual(status("/v1/services", tls=None, token=None), 401)
            self.assertEqual(status("/v1/services", tls=None, token="guessed"), 401)
            for path in ("/", "/ui/"):
                self.assertEqual(status(path, tls=None, token=None), 200)
            self.assertEqual(status("/v1/services", tls=None), 200)
            self.assertEqual(status("/v1/services", token=None), 200)


if __name__ == "__main__":
    musterd.main()
