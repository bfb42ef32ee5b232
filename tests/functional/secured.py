"""A base for tests of nodes with TLS, tokens and an audit log."""
import base64
import json
import re
import tempfile
import unittest
from pathlib import Path

import musterd
from credentials import Credentials

INSTANCE = "/v1/services/orders/instances/a"
SOON_S = 30


def basic(token):
    return "Basic " + base64.b64encode(f"somebody:{token}".encode()).decode()


class SecuredTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.credentials = Credentials(self.folder)
        self.audit_file = self.folder / "audit.jsonl"

    def start(self, config=""):
        self.node = self.enterContext(musterd.Daemon(config=f'[audit]\nfile = "{self.audit_file}"\n{config}',
                                                     credentials=self.credentials))
        return self.node

    def expect(self, status, method, target, body=None, headers=None, **connection):
        with self.node.connect(**connection) as one:
            reply = one.exchange(method, target, headers, body)
        self.assertEqual(reply.status, status, f"{method} {target}: {reply.raw[:300]!r}")
        return reply

    def metric(self, name):
        return float(re.search(rf"^{re.escape(name)} (\S+)$", self.node.get("/metrics").text, re.MULTILINE).group(1))

    def audit(self):
        return [json.loads(line) for line in self.audit_file.read_text(encoding="utf-8").split("\n")[:-1]]

    def audited(self, **fields):
        """Waits for a line with these fields."""
        musterd.eventually(SOON_S, lambda: self.assertIn(fields, [{name: line.get(name) for name in fields}
                                                                  for line in self.audit()]))

    @staticmethod
    def read_until(connection, wanted):
        """Reads a stream until it has had these bytes, or has ended. Returns whether it had them."""
        received = b""
        while wanted not in received and (more := connection.socket.recv(1 << 16)):
            received = received[-len(wanted):] + more
        return wanted in received
