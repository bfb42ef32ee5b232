"""Tokens and TLS."""
import json
import os
import signal
import time
from pathlib import Path

import cluster
from credentials import Authority, Credentials, replace
from stand_in import problem

from .base import Scenario, ordered, packed, some

TOKEN = "muster_first"
SECRET = '[cluster]\nsecret = "a secret that only this test has to know"\n'
ROLES = ("read", "register:orders")


class AccessScenario(Scenario):
    def file(self, name, text):
        path = os.path.join(self.folder, name)
        replace(path, text)
        return path

    def register(self, agent, service="orders"):
        return agent.ask("register", service=service, instance="a", port=80, status="UP", interval_s=1, duration_s=60)

    def some_renewals(self, agent, more=2):
        before = agent.state("orders", "a")["renewals"]
        self.soon(lambda: self.assertGreaterEqual(agent.state("orders", "a")["renewals"], before + more), "renewals")

    def soon_error(self, agent, pattern, service="orders"):
        self.soon(lambda: self.assertRegex(agent.state(service, "a")["error"] or "", pattern), "the error")

    def denials(self, agent):
        return [line for line in agent.log if "denied access" in line]


class Tokens(AccessScenario):
    def last_token(self, agent, node):
        self.some_polls(agent)
        return node.asked("GET", "/orders")[-1].headers["Authorization"]

    def test_settings_come_before_the_environment(self):
        """A token of the program replaces both variables."""
        variable = {"MUSTER_TOKEN_FILE": self.file("token", "muster_file\n")}
        for options, wanted in (({}, None), ({"environment": {"MUSTER_TOKEN": TOKEN}}, f"Bearer {TOKEN}"),
                                ({"environment": variable}, "Bearer muster_file"),
                                ({"environment": variable, "token": TOKEN}, f"Bearer {TOKEN}")):
            node = self.stand_in(orders=some(1))
            agent = self.agent(node, **options)
            agent.ids("orders")
            self.assertEqual(self.last_token(agent, node), wanted)

    def test_wrong_settings(self):
        """Creating the client fails. The error names the setting, and does not show the token."""
        text, authority = self.file("text", TOKEN), Authority(self.folder)
        for node, options, word in (
                (f"https://shop:{TOKEN}@a", {}, "token"),
                ("https://a", {"token": f"{TOKEN}\r\nOther: header"}, "token"),
                ("https://a", {"token": TOKEN, "token_file": text}, "both"),
                ("https://a", {"token_file": TOKEN}, "token_?file"),
                ("https://a", {"token_file": self.file("empty", "\n")}, "token_?file"),
                ("https://a", {"ca_file": text}, "ca_?file"),
                ("https://a", {"certificate_file": authority.file}, "key_?file"),
                ("https://a", {"certificate_file": authority.file, "key_file": authority.issue("other")[1]}, "key_?file")):
            agent = self.agent(node, **options)
            self.assertEqual(agent.end(), 2, options)
            self.soon(lambda agent=agent, word=word: self.assertRegex(str(agent.log), f"(?i){word}"))
            self.assertNotIn(TOKEN, str(agent.log))

    def test_the_last_token_stays_while_the_file_is_replaced(self):
        """The file is empty, then missing, and then has a new token."""
        node, path = self.stand_in(orders=some(1)), self.file("token", TOKEN)
        agent = self.agent(node, token_file=path)
        agent.ids("orders")
        replace(path, "")
        self.assertEqual(self.last_token(agent, node), f"Bearer {TOKEN}")
        os.remove(path)
        self.assertEqual(self.last_token(agent, node), f"Bearer {TOKEN}")
        replace(path, "muster_second\n")
        self.assertEqual(self.last_token(agent, node), "Bearer muster_second")

    def test_a_redirect_gets_no_token(self):
        """Neither requests nor streams follow it."""
        node, stranger = self.stand_in(), self.stand_in()
        node.always(307, Location=stranger.url + "/v1/services/orders")
        self.agent(node, token=TOKEN, watch="true", ready_timeout_ms=100).ids("orders")
        self.soon(lambda: self.assertGreater(len(node.asked("GET", "/watch")), 1))
        self.assertEqual(stranger.asked(), [])

    def test_a_node_with_an_old_tokens_file_costs_no_lease(self):
        """The home node lacks the token, or a role. The other node gets the heartbeats, and none of them fails."""
        for refusal in (problem(401, "unauthorized"), problem(403, "forbidden")):
            home, other = self.two_stand_ins()
            agent = self.agent(home, other, token=TOKEN)
            self.register(agent)
            home.always(*refusal[:2])
            self.soon(lambda other=other: self.assertGreater(len(other.asked("PUT", "/renew")), 1))
            self.soon_state(agent, "orders", "a", state="registered", error=None)

    def test_all_nodes_deny_access(self):
        """The client keeps its list, backs off, warns once, and renews again as soon as it may."""
        for status, kind in ((401, "unauthorized"), (403, "forbidden")):
            node = self.stand_in(prices=some(1))
            agent = self.agent(node, token=TOKEN)
            self.register(agent)
            agent.ids("prices")
            node.always(*problem(status, kind, "the reason")[:2])
            self.soon_error(agent, rf"denied access \({status} the reason\)")
            began, wanted = time.monotonic(), len(node.asked("PUT")) + 5
            self.soon(lambda node=node, wanted=wanted: self.assertGreaterEqual(len(node.asked("PUT")), wanted))
            self.assertGreater(time.monotonic() - began, 0.3)
            self.assertEqual(agent.ids("prices"), ["i0"])
            self.assertIn(len(self.denials(agent)), (1, 2), agent.log)  # in Node, a warning is an event as well
            node.heal()
            self.some_renewals(agent, 1)

    def test_a_missing_role_causes_no_quarantine(self):
        """Polls are denied, but heartbeats stay at the home node."""
        home, other = self.two_stand_ins()
        home.rules = other.rules = [lambda request: problem(403, "forbidden") if request.method == "GET" else None]
        agent = self.agent(home, other, token=TOKEN, ready_timeout_ms=100)
        agent.ids("prices")
        self.register(agent)
        self.some_renewals(agent)
        self.assertEqual((agent.ask("stats")["failures"], other.asked("PUT")), (0, []))


class SecureNodes(AccessScenario):
    watches = True

    def setUp(self):
        super().setUp()
        self.credentials = Credentials(os.path.join(self.folder, "credentials"))
        self.token = self.credentials.token("orders", *ROLES)

    def secure_daemon(self, **more):
        return self.daemon(credentials=self.credentials, **more)

    def trusting(self, node, **options):
        """Starts an agent that trusts the authority of the node."""
        return self.agent(f"https://127.0.0.1:{node.port}", **{"ca_file": self.credentials.authority.file, **options})

    def soon_watching(self, agent, streams=1):
        def attempt():
            stats = agent.ask("stats")
            self.assertTrue(stats["watching"] and stats["streams"] >= streams, stats)
        self.soon(attempt, "a stream")

    def test_register_watch_and_cancel(self):
        """All settings come from the environment. No file and no log has the token afterwards."""
        node = self.secure_daemon()
        agent = self.agent(cache=self.cache, environment={
            "MUSTER_NODES": f"https://localhost:{node.port}", "MUSTER_TOKEN": self.token,
            "MUSTER_CA_FILE": self.credentials.authority.file})
        self.assertEqual(agent.ids("orders"), [])
        self.soon_watching(agent)
        self.register(agent)
        self.soon_equal(lambda: agent.ids("orders"), ["a"])
        self.soon(lambda: self.assertGreater(agent.ask("stats")["changes"], 1), "a change in the stream")
        self.some_renewals(agent)
        self.soon(lambda: self.assertTrue(list(Path(self.cache).glob("service-*"))))
        files = [path.read_text(encoding="utf-8") for path in Path(self.cache).glob("*.jsonl")]
        agent.ask("cancel", service="orders", instance="a")
        self.soon_equal(lambda: agent.ids("orders"), [])
        self.assertNotIn(self.token, json.dumps([files, agent.log, agent.ask("stats")]))

    def test_a_node_that_requires_tls_ends_no_registration(self):
        """The client has a URL with http. It logs the reason, and registers once the operator allows plain HTTP."""
        node = self.secure_daemon()
        agent = self.agent(node, token=self.token, ready_timeout_ms=100)
        self.register(agent)
        self.soon(lambda: self.assertIn("https://", str(self.denials(agent))))
        node.write_config("[tls]\nallow_plain = true\n")
        node.signal(signal.SIGHUP)
        self.some_renewals(agent)

    def test_a_wrong_authority(self):
        """Neither another authority nor those of the system make the client trust the node."""
        node = self.secure_daemon()
        for options in ({"ca_file": Authority(self.folder, "other").file}, {}):
            agent = self.agent(f"https://127.0.0.1:{node.port}", token=self.token, ready_timeout_ms=100, **options)
            self.register(agent)
            self.soon_error(agent, "certificate")
        self.assertEqual(node.get("/v1/services/orders").status, 404)

    def test_a_wrong_token(self):
        """The log says what is wrong. The registration succeeds when the file has the right token."""
        path = self.file("token", TOKEN)
        agent = self.trusting(self.secure_daemon(), token_file=path, ready_timeout_ms=100, retry_ms=500)
        self.assertEqual(self.register(agent)["state"], "registering")
        self.soon_error(agent, r"denied access \(401")
        self.soon(lambda: self.assertTrue(self.denials(agent)))
        self.assertNotIn(TOKEN, json.dumps([agent.log, agent.state("orders", "a"), agent.ask("stats")]))
        replace(path, self.token)
        self.soon_state(agent, "orders", "a", state="registered")

    def test_a_token_that_only_registers(self):
        """It causes no warning, although it cannot discover nodes. For another service, the error names the role."""
        token = self.credentials.token("writer", "register:orders")
        agent = self.trusting(self.secure_daemon(), token=token, ready_timeout_ms=100)
        self.register(agent)
        self.some_renewals(agent)
        self.assertEqual(self.denials(agent), [])
        self.register(agent, "prices")
        self.soon_error(agent, r"denied access \(403 .*register", "prices")

    def test_rotation(self):
        """The node closes the stream of the old token. The client opens another one, and no request is denied."""
        second = self.credentials.token("orders", *ROLES)
        path = self.file("token", self.token)
        agent = self.trusting(self.secure_daemon(), token_file=path)
        self.register(agent)
        agent.ids("orders")
        self.soon_watching(agent)
        streams = agent.ask("stats")["streams"]
        replace(path, second)
        self.some_renewals(agent)
        self.credentials.revoke(self.token)
        self.soon_watching(agent, streams + 1)
        self.some_renewals(agent)
        self.assertEqual((agent.ids("orders"), self.denials(agent)), (["a"], []))

    def test_a_client_certificate(self):
        """A node that requires one serves only the client that has one."""
        authority = self.credentials.authority
        certificate, key = authority.issue("orders")
        self.credentials.context = authority.context((certificate, key))
        node = self.secure_daemon(environment={"MUSTER_TLS_CLIENT_CA_FILE": authority.file,
                                               "MUSTER_TLS_REQUIRE_CLIENT_CERTIFICATE": "true"})
        without = self.trusting(node, token=self.token, ready_timeout_ms=100, retry_ms=5000)
        self.register(without)
        self.soon_error(without, ".")
        agent = self.trusting(node, token=self.token, certificate_file=certificate, key_file=key)
        self.register(agent)
        self.soon_equal(lambda: agent.ids("orders"), ["a"])
        self.soon_watching(agent)
        self.assertEqual(without.state("orders", "a")["state"], "registering")

    def test_a_cache_file_causes_no_downgrade(self):
        """The client uses only the nodes with https."""
        nodes = ["https://127.0.0.1:1", "https://127.0.0.1:2"]
        os.mkdir(self.cache)
        Path(self.cache, "nodes.jsonl").write_bytes(packed("nodes", {"nodes": [*nodes, "http://127.0.0.1:3"]}))
        agent = self.agent(nodes[0], token=self.token, cache=self.cache, ready_timeout_ms=100)
        agent.ids("orders")
        self.soon_equal(lambda: sorted(agent.ask("nodes")["nodes"]), nodes)

    def test_discovered_addresses_that_the_certificate_does_not_cover(self):
        """They come first in the client's order, and fail. Heartbeats and the stream use the configured name."""
        credentials = self.credentials
        credentials.certificate, credentials.key = credentials.authority.issue("node", "DNS:localhost")
        credentials.context.check_hostname = False
        first, *others = self.enterContext(cluster.Cluster(4, SECRET, credentials=credentials))
        name, addresses = f"https://localhost:{first.port}", [f"https://{node.address}" for node in others]
        client_id = next(one for one in map(str, range(1000)) if ordered(one, [name, *addresses])[-1] == name)
        agent = self.agent(name, client_id=client_id, token=self.token, ca_file=credentials.authority.file)
        self.register(agent)
        self.soon_equal(lambda: set(agent.ask("nodes")["nodes"]), {name, *addresses})
        self.soon(lambda: self.assertRegex(agent.ask("stats")["last_error"] or "", "certificate"))
        self.soon_equal(lambda: agent.ids("orders"), ["a"])
        self.soon_watching(agent)
        self.some_renewals(agent)
