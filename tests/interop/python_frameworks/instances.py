"""Instances that record what they get, and clients that know them."""
import contextlib
import http.server
import socket
import ssl
import threading
import unittest
from unittest import mock

import muster
from muster.balance import Balancer
from tests.by_name import FirstById

from tests.support import A, Script, instance

PATIENCE_S = 30
GARBAGE = b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 2\r\n\r\nok"
RAW_RESPONSES = {"/closes": b"", "/breaks": b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok", "/garbage": GARBAGE,
                 "/no-http": b"SSH-2.0\r\n\r\n"}


class Instance(http.server.ThreadingHTTPServer):
    """The path says how it responds. `certificate` is a result of Authority.issue."""

    request_queue_size = 128

    def __init__(self, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.port, self.requests, self.peers, self.server_names = self.server_address[1], [], set(), []
        self.tls, self.arrived, self.released = None, threading.Event(), threading.Event()
        if certificate:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(*certificate)
            self.tls.sni_callback = lambda _socket, name, _context: self.server_names.append(name)
        threading.Thread(target=self.serve_forever, args=(0.005,), daemon=True).start()

    def finish_request(self, request, client_address):
        # Clients break off handshakes and uploads.
        with contextlib.suppress(OSError, ValueError), (
                self.tls.wrap_socket(request, server_side=True) if self.tls else request) as connection:
            super().finish_request(connection, client_address)

    def stop(self):
        self.released.set()
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        while self.headers["Transfer-Encoding"] and (chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]):
            body += chunk
        self.server.requests.append((self.command, self.path, dict(self.headers), body))
        self.server.peers.add(self.client_address)
        self.server.arrived.set()
        if self.path == "/streams":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        if self.path in ("/hangs", "/streams"):
            self.server.released.wait()
        if self.path in RAW_RESPONSES:
            self.close_connection = True
            self.wfile.write(RAW_RESPONSES[self.path])
            return
        own = f"{'https' if self.server.tls else 'http'}://{self.headers['Host']}"
        location = {"/to-address": own + "/new?a=%20", "/to-busy": own + "/503", "/to-path": "/new",
                    "/to-other": self.headers["Other"]}.get(self.path)
        self.send_response(307 if location else int(self.path[1:]) if self.path[1:].isdigit() else 200)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass


class InstancesTest(unittest.TestCase):
    """`outcomes` has those of all calls that have ended."""

    def setUp(self):
        self.outcomes, end = [], Balancer.end
        record = lambda balancer, call: (self.outcomes.append(call.outcome), end(balancer, call))
        self.enterContext(mock.patch.object(Balancer, "end", record))

    def instance(self, certificate=None):
        made = Instance(certificate)
        self.addCleanup(made.stop)
        return made

    def port(self, listens=False):
        """A port that refuses connections, or accepts them and never responds."""
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        if listens:
            reserved.listen()
        return reserved.getsockname()[1]

    def client_of(self, *instances, host_name="127.0.0.1", **settings):
        """A client for which every service has these instances, or ports."""
        ports = [getattr(one, "port", one) for one in instances]
        found = [instance(f"{number:02}", address="127.0.0.1", port=port, secure_port=port, host_name=host_name)
                 for number, port in enumerate(ports)]
        settings = {"transport": Script(lambda *_: (200, {"instances": found})), "rng": FirstById(),
                    "call_connect_timeout_ms": 1000 * PATIENCE_S, "cache_dir": "none", **settings}
        return self.enterContext(muster.Client(nodes=[A], **settings))
