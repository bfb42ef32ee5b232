"""Goal: requests by service name reach an instance that can serve them, and are repeated only if that is safe.
Method: HTTP servers on loopback that respond, refuse, break off, are busy or do not answer. Each adapter runs the same
tests: `test_by_name.py` that for urllib, and `tests/interop/requests_adapter.py` that for the package requests."""
import contextlib
import http.server
import os
import random
import socket
import threading
from unittest import mock

from .support import A, Script, instance

import muster


class Server(http.server.ThreadingHTTPServer):
    """An instance. `answer` is the status that it sends; with 0 it closes the connection instead. With `breaks`
    its responses are not complete."""

    daemon_threads = True

    def __init__(self, answer, breaks):
        super().__init__(("127.0.0.1", 0), Handler)
        self.answer, self.breaks, self.log, self.cookies = answer, breaks, [], []
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.server.log.append((self.command, self.path, self.headers["Host"], body))
        self.server.cookies.append(self.headers["Cookie"])
        self.close_connection = True
        if self.path == "/hints":
            self.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n")
        if self.path == "/old":
            self.send_response(302)
            self.send_header("Location", "/new")
            self.server.answer = 503
        elif self.server.answer:
            self.send_response(self.server.answer)
        else:
            return
        self.send_header("Set-Cookie", "user=7")
        if self.path == "/chunks":
            self.send_header("Transfer-Encoding", "chunked")
            body = b"2\r\nok\r\n" + (b"" if self.server.breaks else b"0\r\n\r\n")
        else:
            self.send_header("Content-Length", "9" if self.server.breaks else "2")
            body = b"ok"
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_POST = do_PUT = handle_any  # noqa: N815

    def log_message(self, *_):  # pylint: disable=arguments-differ
        """Quiet."""


class FirstById(random.Random):
    """Of equally good endpoints the first one by id gets the call."""

    def random(self):
        return 0.0


class ByName:
    """The tests. A subclass has `fetch(client, url, method, body, timeout)`, which returns a status and a text, and `Error`,
    the base of the errors that it raises. It creates its adapter with the `options`."""

    options = {}

    def server(self, answer=200, breaks=False):
        made = Server(answer, breaks)
        self.addCleanup(made.server_close)
        self.addCleanup(made.shutdown)
        return made

    def refusing(self):
        """A port that nobody else gets, and on which nobody listens."""
        reserved = socket.socket()
        self.addCleanup(reserved.close)
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    def silent(self):
        """A port that accepts connections, and never answers."""
        server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(server.close)
        return server.getsockname()[1]

    def client(self, *servers, **settings):
        """A client that finds these servers, or ports, as the instances a, b, … of the service `orders`."""
        ports = [one if isinstance(one, int) else one.server_address[1] for one in servers]
        found = [instance(name, address="127.0.0.1", port=port, metadata={"name": name}) for name, port in zip("abcdefgh", ports)]
        script = Script(lambda _, url, __: (200, {"instances": found if "/orders" in url else []}))
        made = muster.Client(nodes=[A], transport=script, rng=FirstById(), **settings)
        self.addCleanup(made.close)
        return made

    def get(self, client, url="http://orders/path?a=1", method="GET", body=None, timeout=20):
        return self.fetch(client, url, method, body, timeout)

    # ------------------------------------------------------------------------------------------- tests

    def test_a_service_name_reaches_an_instance(self):
        server = self.server()
        with mock.patch.dict(os.environ, {"http_proxy": f"http://127.0.0.1:{self.refusing()}"}):
            self.assertEqual(self.get(self.client(server)), (200, "ok"), "without the proxy")
        self.assertEqual(server.log, [("GET", "/path?a=1", f"127.0.0.1:{server.server_address[1]}", "")])

    def test_only_instances_with_the_metadata_get_requests(self):
        servers = [self.server(), self.server(), self.server()]
        self.options = {"metadata": {"name": "b"}}
        self.assertEqual(self.get(self.client(*servers)), (200, "ok"))
        self.assertEqual([len(one.log) for one in servers], [0, 1, 0])

    def test_other_host_names_are_not_services(self):
        server = self.server()
        for host in ("127.0.0.1", "localhost"):
            self.assertEqual(self.get(self.client(), f"http://{host}:{server.server_address[1]}/"), (200, "ok"))

    def test_a_name_with_a_namespace_needs_an_alias(self):
        server = self.server()
        client = self.client(server, aliases={"dev": "dev@@shop@@orders"})
        for url in ("http://dev@@shop@@orders/", "http://shop@@orders/", "http://dev%40%40shop%40@orders/"):
            with self.assertRaisesRegex(self.Error, "aliases"):
                self.get(client, url)
        self.assertEqual(server.log, [])
        with mock.patch.object(client, "find", return_value=client.find("orders")) as find:
            self.assertEqual(self.get(client, "http://Dev/"), (200, "ok"))
        find.assert_called_with("dev@@shop@@orders")

    def test_an_interim_response_is_skipped(self):
        self.assertEqual(self.get(self.client(self.server()), "http://orders/hints"), (200, "ok"))

    def test_a_relative_redirect_goes_to_the_service(self):
        first, second = self.server(), self.server()
        self.assertEqual(self.get(self.client(first, second), "http://orders/old"), (200, "ok"))
        self.assertEqual([[path for _, path, *_ in one.log] for one in (first, second)], [["/old"], ["/new"]])

    def test_without_a_connection_every_request_is_repeated(self):
        server = self.server()
        client = self.client(self.refusing(), server)
        self.assertEqual(self.get(client, method="POST", body=b"text"), (200, "ok"))
        self.assertEqual([(method, body) for method, _, _, body in server.log], [("POST", "text")])

    def test_a_body_that_can_be_read_only_once_is_not_repeated(self):
        server = self.server()
        with self.assertRaises(self.Error):
            self.get(self.client(self.server(0), server), method="PUT", body=iter([b"text"]))
        self.assertEqual(server.log, [])

    def test_a_request_that_may_have_arrived_is_repeated_if_that_is_safe(self):
        for name, fault in (("busy", self.server(503)), ("breaks", self.server(0)), ("silent", self.silent())):
            with self.subTest(name):
                server = self.server()
                limit = 500 if name == "silent" else 0
                self.assertEqual(self.get(self.client(fault, server, attempt_timeout_ms=limit), method="PUT", body=b"text"), (200, "ok"))
                client = self.client(fault, server, attempt_timeout_ms=limit)
                if name == "busy":
                    self.assertEqual(self.get(client, method="POST", body=b"text"), (503, "ok"))
                else:
                    with self.assertRaises(self.Error):
                        self.get(client, method="POST", body=b"text")
                self.assertEqual([method for method, *_ in server.log], ["PUT"])

    def test_errors_of_the_application_are_not_repeated(self):
        first, second = self.server(500), self.server()
        self.assertEqual(self.get(self.client(first, second)), (500, "ok"))
        self.assertEqual(second.log, [])

    def test_a_429_is_not_repeated_and_lowers_the_share_without_an_ejection(self):
        client = self.client(self.server(429), self.server())
        statuses = [self.get(client)[0] for _ in range(30)]
        self.assertEqual((statuses[:6], statuses[-10:], client.ejected("orders")), ([429, 200] * 3, [200] * 10, []))

    def test_the_last_response_or_error_is_the_result(self):
        busy = [self.server(503), self.server(502), self.server(504), self.server()]
        self.assertEqual(self.get(self.client(*busy)), (504, "ok"), "three attempts")
        with self.assertRaises(self.Error):
            self.get(self.client(self.server(503), self.refusing()))
        with self.assertRaisesRegex(self.Error, "no instances"):
            self.get(self.client(), "http://unknown/")

    def test_failed_requests_eject_their_instance(self):
        for fault in self.refusing(), self.server(503), self.server(breaks=True):
            client = self.client(fault, self.server(), eject_after=1)
            with contextlib.suppress(self.Error):  # urllib has returned the response before it breaks
                self.get(client)
            self.assertEqual(client.ejected("orders"), ["a"])
