"""Goal: an instance that someone else has cancelled returns if an operator restores it, and only then. Method: the test
runs the steps of a registration, and determines the responses of the node."""
import random
import threading
import unittest

from muster.client import Client
from muster.registration import Registration
from muster.settings import REGISTRATIONS_MAX

from .support import A, Script, parts, problem

LEASE = {"interval_s": 10, "duration_s": 30}
CANCELLED = problem(410, "cancelled", replacement="cancelled")
RESTORED = problem(410, "cancelled", replacement="restored", next_incarnation=8)


class Node(Script):
    """Gives `answer` to all requests, except that it accepts a registration with an incarnation in `free`."""

    def __init__(self):
        super().__init__(self._respond)
        self.answer, self.free, self.tags = CANCELLED, {7}, []

    def request(self, method, url, headers, *more):
        self.tags.append(headers.get("If-None-Match"))
        return super().request(method, url, headers, *more)

    def _respond(self, _method, url, document):
        if url.endswith("/instances/i") and document["incarnation"] in self.free:
            return 200, {**document, "lease": LEASE}
        return self.answer


class SharedFile:
    """Stands for the other workers of a server."""

    def __init__(self):
        self.shared, self.has_left = 7, False

    def join(self, _incarnation):
        return None

    def status(self):
        return ""

    def incarnation(self):
        return self.shared

    def share(self, incarnation):
        self.shared = incarnation

    def leave(self):
        self.has_left = True


class RestoreTest(unittest.TestCase):
    def registered(self, workers=None):
        self.node = Node()
        settings, self.clock, caller = parts(self.node)
        fields = {"port": 1, "address": "127.0.0.1"}
        one = Registration(settings, caller, self.clock, random.Random(1), "s", "i", fields, "UP", 7)
        if workers:
            one.share(workers)
        self.clock.time += one.step()
        self.node.free = {8}
        return one

    def cancelled(self, workers=None):
        one = self.registered(workers)
        one.step()
        self.clock.time += one.step()
        self.assertEqual(one.state, "cancelled")
        self.node.asked.clear()
        return one

    def test_it_returns_with_its_present_status(self):
        for answer in (RESTORED, problem(409, "stale-incarnation", replacement="restored", next_incarnation=8)):
            one = self.cancelled()
            one.set_status("DOWN")
            self.node.answer = answer
            with self.assertLogs("muster") as logs:
                one.step()
            self.assertEqual(logs.output, ["WARNING:muster:muster: i of s is registered again"])
            self.assertEqual((one.state, one.incarnation, one.acknowledged), ("registered", 8, "DOWN"))
            self.assertIsNone(one.refusal)
            self.assertEqual(self.node.tags[-2:], [None, "*"])

    def test_it_returns_if_the_restore_comes_before_it_has_noticed_the_cancel(self):
        one = self.registered()
        self.node.answer = RESTORED
        self.assertEqual([one.step() for _ in range(3)], [0, 0, 0])
        self.assertEqual((one.state, one.incarnation), ("registered", 8))

    def test_other_answers_keep_it_out_quietly(self):
        one = self.cancelled()
        error = one.error
        answers = [CANCELLED, (204, None), problem(404, "unknown-instance", replacement="restored"),
                   problem(400, "invalid-field"),
                   *(problem(409, "stale-incarnation", replacement=word) for word in ("left", "registered", "evicted"))]
        with self.assertNoLogs("muster"):
            for self.node.answer in answers:
                self.assertTrue(7000 <= one.step() <= 10_000)
        self.node.answer = None
        self.assertTrue(7000 <= one.step() <= 10_000)
        self.assertEqual([url for _, url, _ in self.node.asked],
                         [A + "/v1/services/s/instances/i/renew?incarnation=7"] * (len(answers) + 1))
        self.assertEqual((one.state, one.error), ("cancelled", error))

    def test_it_asks_again_if_another_process_was_quicker(self):
        one = self.cancelled()
        self.node.answer, self.node.free = RESTORED, set()
        self.assertGreaterEqual(one.step(), 7000)
        self.assertEqual((one.state, one.incarnation, len(self.node.asked)), ("cancelled", 7, 2))

    def test_leaving_ends_the_wait_without_a_request(self):
        one = self.cancelled()
        self.node.answer = RESTORED
        one.leave(6000)
        self.assertIsNone(one.step())
        self.assertEqual((one.state, self.node.asked), ("cancelled", []))

    def test_a_worker_follows_the_one_that_has_returned(self):
        workers = SharedFile()
        one = self.cancelled(workers)
        workers.shared = 8
        one.step()
        one.step()
        self.assertEqual((one.state, one.incarnation, workers.has_left), ("registered", 8, False))


class ClientTest(unittest.TestCase):
    def cancelled(self):
        """Returns a client, and its registration that an operator has cancelled."""
        is_cancelled = threading.Event()

        def respond(_method, url, document):
            is_out = is_cancelled.is_set() and "/instances/i" in url and (document or {}).get("status") == "DOWN"
            return CANCELLED if is_out else (200, {"lease": LEASE})
        client = self.enterContext(Client(nodes=[A], transport=Script(respond), drain_ms=0))
        one = client.register("s", "i", address="127.0.0.1")
        is_cancelled.set()
        one.set_status("DOWN")
        self.wait(one, lambda: one.state == "cancelled")
        self.assertFalse(one._ended)
        return client, one

    def wait(self, one, condition):
        with one._changed:
            self.assertTrue(one._changed.wait_for(condition, 10))

    def test_closing_ends_the_wait(self):
        client, one = self.cancelled()
        client.close()
        self.assertTrue(one._ended)

    def test_registering_anew_ends_the_wait(self):
        client, one = self.cancelled()
        self.assertEqual(client.register("s", "i", address="127.0.0.1").state, "registered")
        self.wait(one, lambda: one._ended)

    def test_it_gives_way_at_the_limit_of_registrations(self):
        client, one = self.cancelled()
        for number in range(REGISTRATIONS_MAX):
            client.register("s", f"n{number}", address="127.0.0.1", wait=False)
        self.wait(one, lambda: one._ended)
