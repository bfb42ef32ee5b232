"""Goal: the nodes learn of ejections and of the calls to each version, and a report disturbs nothing else. Method: the
test moves the clock, runs the steps of the reporter, and determines the responses of the node."""
import queue
import random
import threading
import unittest
from unittest import mock

from muster.balance import Balancer
from muster.client import Client
from muster.listing import Listing, endpoint_of
from muster.reports import Reporter

from .support import A, B, Script, instance, parts

PLAIN = {"a": {}, "b": {}, "c": {}}
SPLIT = {"a": {"version": "2.0", "muster-share": "50 guarded"}, "b": {"version": "1.0", "muster-share": "50 others"},
         "c": {"version": "0.9", "muster-share": "50 others"}}


def listing_of(metadata, service="s"):
    endpoints = tuple(endpoint_of(instance(name, metadata=one)) for name, one in metadata.items())
    return Listing(service, endpoints, "registry", "fresh", 0, ())


class MiddleRandom(random.Random):
    def random(self):
        return 0.5


class ReportsTest(unittest.TestCase):
    def setUp(self):
        self.start_thread = self.enterContext(mock.patch("muster.reports.start_thread"))
        self.begin()

    def begin(self):
        self.answer, self.sent = (204, None), []
        self.script = Script(self.respond)
        self.settings, self.clock, self.caller = parts(self.script, nodes=[A, B])
        self.began = self.clock.time
        self.reporter = Reporter(self.caller.post_hint, self.clock)

    def respond(self, _method, _url, document):
        self.sent.append((self.clock.time - self.began, document["services"]))
        return self.answer

    def balancer(self):
        return Balancer(self.settings, self.clock, MiddleRandom(), self.reporter)

    def run_for(self, ms):
        self.reporter.step()
        for _ in range(ms // 100):
            self.clock.time += 100
            self.reporter.step()

    @staticmethod
    def eject(balancer, listing, name):
        for _ in range(3):
            balancer.call(listing, preferred=name).end("server_error")

    def ejections(self):
        return [(at, services[0]["ejected"]) for at, services in self.sent]

    def test_a_caller_without_trouble_sends_nothing_and_has_no_thread(self):
        balancer, listing = self.balancer(), listing_of(PLAIN)
        for outcome in ("success", "timeout", "timeout", "success"):
            balancer.call(listing, preferred="a").end(outcome)
        self.run_for(20_000)
        self.assertEqual(self.sent, [])
        self.start_thread.assert_not_called()

    def test_an_ejection_is_told_at_once_and_until_a_while_after_its_end(self):
        self.eject(self.balancer(), listing_of(PLAIN), "a")
        self.run_for(60_000)
        self.assertEqual(self.ejections(), [(0, ["a"]), (5000, ["a"]), (10_000, ["a"]), (15_000, ["a"]), (20_000, [])])
        self.assertEqual(self.script.asked[0][:2], ("POST", self.caller.nodes.home + "/v1/reports"))
        self.assertFalse(self.reporter._wait(), "the thread ends")

    def test_a_success_takes_an_endpoint_off_the_report(self):
        balancer, listing = self.balancer(), listing_of(PLAIN)
        self.eject(balancer, listing, "a")
        self.run_for(11_000)
        balancer.report(listing, "a", True)
        self.run_for(20_000)
        self.assertEqual(self.ejections()[2:], [(10_000, ["a"]), (15_000, [])])

    def test_reports_are_a_second_apart(self):
        balancer, listing = self.balancer(), listing_of({**PLAIN, "d": {}})
        self.eject(balancer, listing, "b")
        self.run_for(100)
        self.eject(balancer, listing, "a")
        self.run_for(2000)
        self.assertEqual(self.ejections(), [(0, ["b"]), (1000, ["a", "b"])])

    def test_ended_calls_are_counted_by_version_and_sent_once(self):
        balancer, listing = self.balancer(), listing_of(SPLIT)
        self.answer = 503, None
        for outcome in ("success", "timeout", "rejected", "not_sent", "cancelled", "caller_error"):
            balancer.call(listing, preferred="a").end(outcome)
        balancer.report(listing, "b", True)
        balancer.report(listing, "c", False)
        still_open = balancer.call(listing, preferred="b")
        self.run_for(20_000)
        still_open.end("success")
        self.run_for(20_000)
        first = [{"version": "2.0", "calls": 4, "failures": 2}, {"version": None, "calls": 2, "failures": 1}]
        second = [{"version": None, "calls": 1, "failures": 0}]
        self.assertEqual(self.sent, [(5000, [{"service": "s", "ejected": [], "calls": first}]),
                                     (25_000, [{"service": "s", "ejected": [], "calls": second}])])

    def test_the_failed_call_to_an_endpoint_that_has_left_counts(self):
        balancer = self.balancer()
        call = balancer.call(listing_of(SPLIT), preferred="a")
        balancer.follow(listing_of({"b": SPLIT["b"]}))
        call.end("network_error")
        self.run_for(5000)
        self.assertEqual(self.sent[0][1][0]["calls"], [{"version": "2.0", "calls": 1, "failures": 1}])

    def test_counts_end_with_the_split(self):
        balancer = self.balancer()
        balancer.report(listing_of(SPLIT), "a", True)
        balancer.follow(listing_of(PLAIN))
        self.run_for(20_000)
        self.assertEqual(self.sent, [])

    def test_a_failed_report_harms_nothing(self):
        for status, second_at in ((None, 5000), (429, 5000), (500, 5000), (400, 5000),
                                  (401, 60_000), (403, 60_000), (404, 60_000), (405, 60_000)):
            with self.subTest(status), self.assertNoLogs("muster"):
                self.begin()
                self.answer = status and (status, None, {"Retry-After": "30"})
                self.eject(self.balancer(), listing_of(PLAIN), "a")
                self.reporter.step()
                self.assertEqual((self.caller.nodes.quarantined, self.caller.last_error), ({}, None))
                self.run_for(60_000)
                self.assertEqual([at for at, _ in self.sent[:2]], [0, second_at])

    def test_a_request_has_limits(self):
        many = listing_of({f"i{at:03}": {"version": str(at), "muster-share": "1 version"} for at in range(210)})
        balancer = self.balancer()
        for endpoint in reversed(many.endpoints[:101]):
            self.eject(balancer, many, endpoint.id)
        for number in range(149):
            self.eject(self.balancer(), listing_of(PLAIN, f"s{number}"), "a")
        self.run_for(1000)
        (_, first), (_, second) = self.sent
        self.assertEqual((len(first), len({one["service"] for one in first + second})), (100, 150))
        self.assertEqual((first[0]["ejected"], len(first[0]["calls"])), ([one.id for one in many.endpoints[:100]], 17))

    def test_a_call_does_not_fail_if_no_thread_can_start(self):
        self.start_thread.side_effect = [RuntimeError("can't start new thread"), None]
        balancer, listing = self.balancer(), listing_of(SPLIT)
        for _ in range(3):
            balancer.report(listing, "a", True)
        self.assertEqual(self.start_thread.call_count, 2)

    def test_no_thread_starts_before_uwsgi_forks_or_for_the_parent_of_a_fork(self):
        for patch in (mock.patch("muster.uwsgi_fork.is_pending", lambda: True), mock.patch("os.getpid", lambda: -1)):
            with patch:
                self.eject(self.balancer(), listing_of(PLAIN), "a")
        self.start_thread.assert_not_called()

    def test_each_attempt_counts_for_the_version_that_got_it(self):
        """A retry goes only to a version with an untried endpoint."""
        for how in ({}, {"key": "user-1"}):
            self.begin()
            call = self.balancer().call(listing_of(SPLIT), **how)
            while call:
                call.end("not_sent")
                tried, call = call.tried, call.retry()
            self.run_for(5000)
            self.assertCountEqual(tried, "abc")
            self.assertCountEqual(self.sent[0][1][0]["calls"], [{"version": "2.0", "calls": 1, "failures": 1},
                                                                {"version": None, "calls": 2, "failures": 2}])


class ClientTest(unittest.TestCase):
    def test_a_report_that_hangs_delays_neither_calls_nor_close(self):
        """Two clients with the same `client_id` are still two callers."""
        reports, released = queue.Queue(), threading.Event()
        self.addCleanup(released.set)

        def respond(method, _url, document):
            if method == "POST":
                reports.put(document)
                released.wait()
            return 200, {"instances": [instance(name) for name in PLAIN]}
        callers = set()
        for _ in range(2):
            with Client(nodes=[A], client_id="same", transport=Script(respond)) as client:
                for _ in range(3):
                    client.report("s", "a", False)
                report = reports.get(timeout=10)
                self.assertEqual(report["services"], [{"service": "s", "ejected": ["a"]}])
                self.assertIn(client.pick("s").id, "bc")
            callers.add(report["caller"])
        self.assertEqual(len(callers), 2)
