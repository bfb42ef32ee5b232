"""Goal: a balancer does not grow without limit, and each call ends once, also if the program forgets it. Method: lists and
calls without a network. The rules for picking are tested by the shared cases."""
import errno
import gc
import http.client
import json
import random
import unittest
import urllib.error

from .support import ManualClock, instance

from muster.balance import Balancer
from muster.errors import NoEndpoint, SettingError
from muster.hashing import Owners
from muster.listing import Listing, endpoint_of
from muster.settings import Settings


def listing(*names):
    return Listing("s", tuple(endpoint_of(instance(name)) for name in names), "registry", "fresh", 0, ())


def unsent(call):
    """Without reporting it, so that no endpoint is ejected."""
    call.outcome = "not_sent"
    return call


class BalancerTest(unittest.TestCase):
    def setUp(self):
        self.balancer = Balancer(Settings(nodes=["http://a:1"]), ManualClock(), random.Random(1))

    def test_endpoints_that_are_not_listed_are_forgotten(self):
        for number in range(1000):
            self.balancer.report(listing("a"), f"unknown{number}", False)
        for number in range(200):
            one = listing(f"n{number}")
            self.balancer.pick(one)
            self.balancer.report(one, f"n{number}", False)
        kept = self.balancer._loads, self.balancer._groups[()].ejections._known, self.balancer._round_robin._credit
        self.assertEqual([len(one) for one in kept], [1, 1, 1])

    def test_a_weight_that_cannot_be_read_is_logged_once(self):
        with self.assertLogs("muster", "WARNING") as log:
            for weight in ("", "0.0", "heavy\n" * 100, "1.5"):
                self.balancer.pick(Listing("s", (endpoint_of(instance("a", weight)),), "registry", "fresh", 0, ()))
        self.assertEqual(len(log.output), 1)
        self.assertRegex(log.output[0], r"weight 'heavy.{0,50}' of a in s")

    def test_wrong_arguments_are_errors(self):
        with self.assertRaisesRegex(SettingError, "round_robin"):
            self.balancer.pick(listing("a"), "best")
        with self.assertRaisesRegex(SettingError, "needs a text"):
            self.balancer.pick(listing("a"), "consistent_hash")
        with self.assertRaisesRegex(SettingError, "network_error"):
            self.balancer.report(listing("a"), "a", "bad")
        with self.assertRaises(NoEndpoint):
            self.balancer.call(listing())

    # ------------------------------------------------------------------------------------------- calls

    def test_a_call_ends_once(self):
        call = self.balancer.call(listing("a"))
        call.end("timeout")
        call.end("success")
        self.assertEqual((call.outcome, self.balancer.load("a").in_flight, self.balancer.load("a").points), ("timeout", 0, 95))

    def test_a_forgotten_call_is_not_in_flight(self):
        one = listing("a")
        for policy in ("automatic", "round_robin"):
            call = self.balancer.call(one, policy)
            self.assertEqual(self.balancer.load("a").in_flight, 1)
            with self.balancer._lock:  # Python may drop a call at any time
                del call
                gc.collect()
            self.balancer.pick(one, policy)
            self.assertEqual((self.balancer.load("a").in_flight, self.balancer.load("a").points), (0, 100))

    def test_a_block_ends_its_call(self):
        no_headers = http.client.HTTPMessage()
        outcomes = [(None, "success"), (KeyError(), "caller_error"), (TimeoutError(), "timeout"), (ConnectionResetError(), "network_error"),
                    (http.client.IncompleteRead(b""), "network_error"), (KeyboardInterrupt(), "cancelled"),
                    (urllib.error.URLError(TimeoutError()), "timeout"), (urllib.error.URLError(OSError()), "network_error"),
                    (urllib.error.HTTPError("", 404, "", no_headers, None), "success"),
                    (urllib.error.HTTPError("", 503, "", no_headers, None), "timeout"),
                    (urllib.error.HTTPError("", 500, "", no_headers, None), "server_error"), (ConnectionRefusedError(), "not_sent"),
                    (json.JSONDecodeError("", "", 0), "success"), (FileNotFoundError(errno.ENOENT, ""), "caller_error"),
                    (urllib.error.URLError(OSError(errno.EMFILE, "")), "caller_error"), (http.client.InvalidURL(), "caller_error"),
                    (OSError(errno.EHOSTUNREACH, ""), "network_error"), (urllib.error.URLError("no host given"), "caller_error")]
        for error, outcome in outcomes:
            with self.subTest(repr(error)):
                try:
                    with self.balancer.call(listing("a")) as call:
                        if error is not None:
                            raise error
                except type(error or ValueError()):
                    pass
                self.assertEqual(call.outcome, outcome)

    def test_retries_go_to_other_endpoints_and_are_limited(self):
        four, two, tried = listing("a", "b", "c", "d"), listing("a", "b"), set()
        call = self.balancer.call(four)
        while call is not None:
            call.end("cancelled")
            tried.add(call.endpoint.id)
            last, call = call, call.retry()
        self.assertEqual((len(tried), set(last.tried)), (3, tried))
        retries = sum(self.balancer.call(two).retry() is not None for _ in range(1000))
        self.assertEqual(retries, 8 + 200, "what is left of the first ten, and a fifth of all calls")

    def test_calls_that_were_not_sent_need_no_budget_and_are_not_one_of_three(self):
        def attempts(*outcomes):
            call, count = Balancer(Settings(), ManualClock(), random.Random(1)).call(listing(*"abcdefghijkl")), 0
            while call is not None:
                call.end(outcomes[min(count, len(outcomes) - 1)])
                call, count = call.retry(), count + 1
            return count
        self.assertEqual((attempts("not_sent"), attempts("not_sent", "timeout", "not_sent", "timeout")), (10, 5))
        two = listing("a", "b")
        for call in [self.balancer.call(two) for _ in range(100)]:
            self.assertIsNotNone(unsent(call).retry())

    # ------------------------------------------------------------------------------ consistent hashing

    def test_a_key_without_a_policy_has_one_owner(self):
        five = listing(*"abcde")
        owner = self.balancer.pick(five, "consistent_hash", key="user-7").id
        self.assertEqual({self.balancer.pick(five, key="user-7").id for _ in range(10)}, {owner})
        self.assertEqual({self.balancer.call(five, key="user-7").endpoint.id for _ in range(10)}, {owner})

    def test_keys_of_an_ejected_endpoint_spread_and_no_other_key_moves(self):
        owners = Owners([(name, 100) for name in "abcde"])
        keys = [f"user-{number}" for number in range(500)]
        moved = {key: owners.of(key, "abde") for key in keys if owners.of(key, "abcde") == "c"}
        self.assertEqual(set(moved.values()), set("abde"))
        self.assertEqual({key for key in keys if owners.of(key, "abcde") != owners.of(key, "abde")}, set(moved))
        self.assertEqual({owners.of(key, "d") for key in keys[:20]}, {"d"}, "the only one that is left")


if __name__ == "__main__":
    unittest.main()
