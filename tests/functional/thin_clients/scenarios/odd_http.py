"""Goal: a client understands each form of HTTP that a proxy may use. Method: a stand-in behind `OddServer`."""
import functools
import ssl

from credentials import Authority
from odd_server import FORMS, OddServer
from stand_in import instance

from .base import Scenario

PATIENT = {"connect_timeout_ms": 20000, "request_timeout_ms": 20000, "ready_timeout_ms": 20000}  # no failure is allowed


class Polls(Scenario):
    def setUp(self):
        super().setUp()
        self.node = self.stand_in()
        self.server = self.enterContext(OddServer(self.node))

    def assert_no_failure(self, agent):
        stats = agent.ask("stats")
        self.assertEqual(stats["failures"], 0, f"{self.server.form}: {stats}")

    def test_each_form_of_response(self):
        """Goal: no response is a failure, or is taken for another one. Method: in each form, the agent registers, sets
        a status, and polls two services, with and without a change."""
        agent = self.agent(f"http://127.0.0.1:{self.server.port}", poll_ms=50, **PATIENT)
        for number, form in enumerate(FORMS):
            self.server.form = form
            agent.ask("register", service="own", instance=f"i{number}")
            agent.ask("status", service="own", instance=f"i{number}", status="UP")
            for service in ("a", "b"):
                self.node.has(service, *(instance(f"{service}{one:02}") for one in range(number + 1)))
                self.soon_equal(functools.partial(agent.ids, service), sorted(self.node.services[service]), form)
            self.some_polls(agent)
            self.soon_state(agent, "own", f"i{number}", acknowledged="UP")
            self.assert_no_failure(agent)
            self.assertFalse(agent.ask("nodes")["quarantined"], self.server.form)

    def test_the_server_name_of_tls(self):
        """Goal: the server name is a host name, and never an address (RFC 6066, 3). Method: the server records it."""
        authority, names = Authority(self.folder), set()
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.issue("node"))
        tls.sni_callback = lambda _, name, __: names.add(name)
        server = self.enterContext(OddServer(self.node, tls))
        self.node.has("orders", instance("a"))
        for host, name in (("127.0.0.1", None), ("localhost", "localhost")):
            agent = self.agent(f"https://{host}:{server.port}", ca_file=authority.file, **PATIENT)
            self.assertEqual(agent.ids("orders"), ["a"])
            self.assertEqual(names, {None, name})


class Streams(Scenario):
    watches = True

    def test_each_form_of_stream(self):
        """Goal: a stream works in each form. Method: the first use of a service makes the agent open a new stream."""
        node = self.stand_in()
        node.stream = "lists"
        server = self.enterContext(OddServer(node))
        agent = self.agent(f"http://127.0.0.1:{server.port}", poll_ms=600_000, **PATIENT)

        def after_a_change(service):
            node.has(service, instance("new"))
            return agent.ids(service)
        for number, form in enumerate(FORMS):
            server.form = form
            self.assertEqual(agent.ids(f"s{number}"), [])
            self.soon_equal(functools.partial(after_a_change, f"s{number}"), ["new"], form)
        self.assertEqual(agent.ask("stats")["failures"], 0)
