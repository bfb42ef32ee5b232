"""Goal: renewed files for TLS are used without a restart, and failed handshakes are logged. Method: a stand-in for a
node requires a client certificate, and responds with its name."""
import contextlib
import http.server
import json
import os
import random
import shutil
import ssl
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import muster
from muster.caller import Caller
from muster.credentials import RenewingTransport
from muster.errors import Unavailable
from muster.nodes import Nodes

from .support import HERE, ManualClock

sys.path.append(os.path.join(HERE, "..", "..", "..", "tests", "support"))
from credentials import Authority


class Node(http.server.HTTPServer):
    def finish_request(self, request, client_address):
        with self.tls.wrap_socket(request, server_side=True, do_handshake_on_connect=False) as connection:
            try:
                connection.do_handshake()
            except ssl.SSLError:
                with contextlib.suppress(OSError):  # closing it with unread bytes would discard the alert
                    while super(ssl.SSLSocket, connection).recv(4096):
                        pass
                return
            super().finish_request(connection, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.connection.getpeercert()["subject"][0][0][1]
        body = json.dumps(name).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class TlsFilesTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.authority, self.other = Authority(folder.name), Authority(folder.name, "other")
        node = Node(("127.0.0.1", 0), Handler)
        node.tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.authority.file)
        node.tls.verify_mode = ssl.CERT_REQUIRED
        node.tls.load_cert_chain(*self.authority.issue("node"))
        threading.Thread(target=node.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(node.server_close)
        self.addCleanup(node.shutdown)
        self.certificate, self.key = self.authority.issue("old")
        self.ca_file = shutil.copy(self.authority.file, Path(folder.name, "trusted"))
        settings = muster.Settings(nodes=[f"https://127.0.0.1:{node.server_port}"], ca_file=self.ca_file,
                                   certificate_file=self.certificate, key_file=self.key,
                                   connect_timeout_ms=30_000, request_timeout_ms=30_000)
        self.clock = ManualClock()
        nodes = Nodes(settings, self.clock, random.Random(1))
        self.caller = Caller(settings, nodes, RenewingTransport(settings), self.clock)
        self.assertEqual(self.name(), "old")

    def name(self):
        return self.caller.ask("GET", "/").document

    def test_a_half_renewed_pair_keeps_the_last_one_with_one_warning(self):
        certificate, key = self.authority.issue("new")
        os.replace(certificate, self.certificate)
        with self.assertLogs("muster", "WARNING") as log:
            self.assertEqual([self.name(), self.name()], ["old", "old"])
        self.assertEqual(len(log.output), 1)
        os.replace(key, self.key)
        self.assertEqual(self.name(), "new")

    def test_a_failed_handshake_is_logged_with_its_cause_once_a_minute(self):
        certificate, key = self.other.issue("untrusted")
        steps = [({certificate: self.certificate, key: self.key}, "unknown ca"),
                 ({self.other.file: self.ca_file}, "certificate verify failed")]
        for files, cause in steps:
            for new, path in files.items():
                os.replace(new, path)
            with self.assertLogs("muster", "WARNING") as log:
                for _ in range(3):
                    self.assertRaises(Unavailable, self.name)
            self.assertEqual([cause in line for line in log.output if "handshake failed" in line], [True], log.output)
            self.clock.time += 60_000
