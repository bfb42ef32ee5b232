"""Goal: behind the proxy of "Keep Consul for keys", one address and one token serve keys from Consul and discovery from
muster, and nobody gains a right. Method: plain requests, Consul's command, and a Spring application."""
import os
import re
import unittest

from programs import PROGRAMS, Program, fetch, servers
from split import SplitTest, blocks, proxy_recipe, run

# isort: split
from consul_calls import consul_port
from musterd import eventually

KEY = "kv/config/orders/data"
COMMANDS = """\
$ export CONSUL_HTTP_ADDR=https://127.0.0.1:8500 CONSUL_CACERT=proxy-ca.pem CONSUL_HTTP_TOKEN_FILE=orders.token
$ consul kv get config/orders/data
greeting: hello
$ consul catalog services
orders
"""


def warnings_about_keys(node):
    return [one["detail"] for one in node.get("/v1/alerts").json()["alerts"]
            if "MusterConfigurationRequested" in one["names"]]


class Requests(SplitTest):
    def test_the_recipe_has_all_of_the_plain_load_balancer(self):
        lines = proxy_recipe().replace(" ssl crt proxy.pem", "").splitlines()
        self.assertLessEqual(set(blocks("haproxy", "proxy.md")[0].splitlines()), set(lines))

    def test_one_token_serves_both_sides_in_each_form(self):
        forms = [({"X-Consul-Token": self.token}, ""), ({"Authorization": f"Bearer {self.token}"}, ""),
                 ({}, f"token={self.token}")]
        for port, (headers, query) in enumerate(forms, 1):
            with self.subTest(headers=list(headers)):
                client = self.caller(headers)
                self.assertEqual(client.get(f"{KEY}?raw&{query}").text, "greeting: hello")
                client.put(f"agent/service/register?{query}", {"Name": "orders", "Port": port})
                (found,) = client.get(f"health/service/orders?{query}").json()
                self.assertEqual((found["Service"]["Address"], found["Service"]["Port"]), (client.source, port))
                self.assertEqual(self.node.get("/v1/services/orders").json()["instances"][0]["port"], port)
        self.assertEqual(self.consul.api.addresses("orders"), [])
        self.assertEqual(warnings_about_keys(self.node), [])

    def test_nobody_gains_a_right(self):
        for headers in {}, {"X-Consul-Token": "wrong"}:
            with self.subTest(headers=headers):
                stranger = self.caller(headers)
                self.assertEqual(stranger.get(KEY).status, 403)
                self.assertIn(stranger.get("health/service/haproxy").status, (401, 403))
                self.assertIn(stranger.send("PUT", "agent/service/register", {"Name": "orders"})().status, (401, 403))
        self.assertEqual(self.caller({"X-Consul-Token": self.credentials.admin}).get(KEY).status, 403)
        self.client.put(KEY, "greeting: changed", status=403)
        self.client.register("billing", status=403)

    def test_consul_responds_to_each_spelling_of_its_paths(self):
        direct = type(self.client)(self.consul.port, tls=self.consul.api.tls, headers=self.client.headers)
        for path in ("kv/config%2Forders%2Fdata", "kv%2Fconfig/orders/data", "%6Bv/config/orders/data", f"/{KEY}",
                     "kv?keys", "kv/?keys", "kv/config/?recurse", "kv/config/none", "kv/config/a%20b+%25%C3%A9",
                     "session/list", "acl/token/self"):
            with self.subTest(path):
                ours, theirs = self.client.get(path), direct.get(path)
                self.assertEqual((ours.status, ours.text), (theirs.status, theirs.text))

    def test_other_paths_go_to_muster(self):
        self.assertEqual(self.client.get("health/service/kv").json(), [])
        self.assertEqual(self.client.get("health/service/consul?tag=/v1/kv/").json(), [])
        for path in "kvs", "query", "operator/raft/configuration":
            self.assertEqual(self.client.get(path).status, 501)

    def test_transactions_and_events(self):
        self.client.put("txn", [{"KV": {"Verb": "set", "Key": "orders/txn", "Value": "b2s="}}])
        self.assertEqual(self.consul.api.get("kv/orders/txn?raw").text, "ok")
        fired = self.client.put("event/fire/deploy").json()["ID"]
        eventually(30, lambda: self.assertIn(fired, self.client.get("event/list").text))

    def test_a_blocking_query_returns_the_new_value(self):
        self.client.put("kv/orders/watched", "1")
        reply = self.client.send("GET", f"kv/orders/watched?raw&index={self.client.get('kv/orders/watched').index}")
        self.assertEqual(self.client.get("kv/orders/watched?raw").text, "1")
        self.client.put("kv/orders/watched", "2")
        self.assertEqual(reply().text, "2")

    def test_the_timeouts_outlast_the_longest_query(self):
        minutes = re.findall(r"timeout (?:client|server) (\d+)m", proxy_recipe())
        self.assertEqual([int(one) > 10 + 10 / 16 for one in minutes], [True, True])  # Consul adds up to a sixteenth

    def test_a_session_belongs_to_the_server_and_cannot_name_what_has_moved(self):
        session = self.client.put("session/create", {"TTL": "1h"}).json()["ID"]
        self.assertEqual(self.client.get(f"session/info/{session}").json()[0]["Node"], "server")
        self.client.register("orders", Port=1, Check={"CheckID": "moved", "TTL": "1h", "Status": "passing"})
        self.assertIn("moved", self.client.put("session/create", {"Checks": ["moved"]}, status=500).text)
        self.consul.api.put("session/create", {"Node": self.client.source}, status=500)

    def test_the_commands_of_the_guide_and_a_lock(self):
        self.client.register("orders", Port=1)
        lines = COMMANDS.splitlines()
        commands = [line[2:] for line in lines if line.startswith("$ ")] + ["consul lock orders/lock echo locked"]
        output = run(["sh", "-ec", "\n".join(commands)], cwd=self.folder,
                     env={**os.environ, "PATH": f"{PROGRAMS}:{os.environ['PATH']}"})
        self.assertEqual(output.splitlines(), [line for line in lines if not line.startswith("$ ")] + ["locked"])


class Spring(SplitTest):
    """The application reads its keys in the bootstrap phase, as JHipster's do, or with `spring.config.import`."""

    BOOTSTRAP = "--spring.cloud.bootstrap.enabled=true"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in "proxy-ca", "consul-ca", "ca":
            run(["keytool", "-J-XX:TieredStopAtLevel=1", "-importcert", "-noprompt", "-alias", name, "-file",
                 f"{name}.pem", "-keystore", "trust.p12", "-storepass", "changeit"], cwd=cls.folder)

    def start(self, *options, port=8500, fail_fast="true", tokens):
        place = servers.CACHE / "consul-spring" / "keys"
        settings = {"host": "127.0.0.1", "port": port, "scheme": "https", "config.format": "yaml",
                    "config.profile-separator": "-", "config.fail-fast": fail_fast, "discovery.query-passing": "true",
                    "discovery.prefer-ip-address": "true", "discovery.health-check-interval": "1s", **tokens}
        return self.enterContext(Program(self.folder, self.id(), [
            "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx200m",
            f"-Djavax.net.ssl.trustStore={self.folder}/trust.p12", "-Djavax.net.ssl.trustStorePassword=changeit",
            "-cp", f"{place}/classes:{place}/lib/*", "muster.interop.Program", "--spring.application.name=orders",
            "--server.port={port}", *(f"--spring.cloud.consul.{name}={value}" for name, value in settings.items()),
            *options], "/actuator/health"))

    def expect(self, application, greeting, registry):
        def ports(api):
            return [one["Service"]["Port"] for one in api.get("health/service/orders?passing").json()]
        self.assertEqual(fetch(application.port, "/greeting"), greeting)
        eventually(60, lambda: self.assertIn(application.port, ports(registry)))
        self.assertNotIn(application.port, ports(self.client if registry is self.consul.api else self.consul.api))

    def test_with_one_token_it_follows_a_key_and_calls_through_muster(self):
        application = self.start(self.BOOTSTRAP, tokens={"token": self.token})
        self.expect(application, "hello", self.client)
        self.assertEqual(fetch(application.port, "/call/orders"), f"{application.port} {application.port}")
        self.addCleanup(self.consul.api.put, KEY, "greeting: hello")
        self.consul.api.put(KEY, "greeting: changed")
        eventually(60, lambda: self.assertEqual(fetch(application.port, "/greeting"), "changed"))

    def test_with_two_tokens_and_an_import(self):
        tokens = {"config.acl-token": self.token, "discovery.acl-token": self.muster_token}
        self.expect(self.start("--spring.config.import=consul:", tokens=tokens), "hello", self.client)

    def test_the_mistake_of_no_proxy(self):
        no_bus = "--spring.cloud.bus.enabled=false"  # the bus does not start without Consul's events
        application = self.start(self.BOOTSTRAP, no_bus, port=consul_port(self.node), fail_fast="false",
                                 tokens={"token": self.token})
        self.expect(application, "none", self.client)
        eventually(30, lambda: self.assertIn("config/orders/", "".join(warnings_about_keys(self.node))))

    def test_the_mistake_of_an_address_in_the_import(self):
        application = self.start(f"--spring.config.import=consul:127.0.0.1:{self.consul.port}",
                                 tokens={"token": self.token})
        self.expect(application, "hello", self.consul.api)

    def test_the_mistake_of_no_token_for_keys(self):
        self.expect(self.start(self.BOOTSTRAP, tokens={"discovery.acl-token": self.muster_token}), "none", self.client)


if __name__ == "__main__":
    unittest.main(verbosity=2)
