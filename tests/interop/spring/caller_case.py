"""What the tests of the starter share. SPRING_BOOT names the version of the caller: 3.5, 4 or newest."""
import os
import tempfile
import unittest

import musterd
from spring_caller import Instance

BOOT = os.environ.get("SPRING_BOOT", "4")
NO_FETCHES = "eureka.client.registry-fetch-interval-seconds=3600"
SOON_S = 30  # less than the 35 s of the balancer's cache
A, B = Instance("a"), Instance("b")


def path(service, name):
    return f"/v1/services/{service}/instances/{name}"


def register(node, service, instance, **fields):
    body = {"address": "127.0.0.1", "port": instance.port, "lease": {"duration_s": 600}, **fields}
    reply = node.put(path(service, instance.name), body)
    assert reply.status in (200, 201), reply.raw


class CallerTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())

    def soon(self, check):
        musterd.eventually(SOON_S, check, "the change")

    def reaches(self, kind, service, names):
        """Waits until four calls in a row reach exactly these instances."""
        self.soon(lambda: self.assertEqual({self.caller.ask(kind, service) for _ in range(4)}, set(names), kind))

    def lists(self, service, names):
        self.soon(lambda: self.assertEqual(sorted(self.caller.instances(service)), sorted(names)))

    def follows_changes(self, node, kinds):
        register(node, "orders", A)
        register(node, "orders", B)
        for kind in kinds:
            self.reaches(kind, "orders", "ab")
        node.put(path("orders", "a") + "/drain", {})
        for kind in kinds:
            self.reaches(kind, "orders", "b")
