#!/usr/bin/env python3
"""Goal: users of the C++ client notice nothing when instances or nodes fail. Method: three nodes, ten callees, and callers
with 200 calls per second. The faults happen one after the other, while calls go on. The names of the tests begin with the
line of the acceptance list that they show."""
import itertools
import os
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from calls import Callee, Caller
from cluster import SNAPSHOTS, Cluster

WAIT_SECONDS = 30
RATE = 200


class Calls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster(3, config=SNAPSHOTS))
        cls.callees = [cls.enterClassContext(Callee(cls.nodes, f"callee-{number}", drain_ms=1500, slow_ms=3000)) for number in range(10)]

    def caller(self, **options):
        """Starts a caller, and waits for its first call."""
        caller = self.enterContext(Caller(self.nodes, rate=RATE, poll_ms=200, **options))
        self.soon(lambda: self.assertTrue(caller.calls()), "a call")
        return caller

    def soon(self, attempt, what):
        return musterd.eventually(WAIT_SECONDS, attempt, what)

    def some_calls(self, caller):
        """Waits for calls that begin from now on."""
        now = time.monotonic()
        self.soon(lambda: self.assertGreaterEqual(len(caller.calls(now)), 200), "calls")

    def strike(self, caller, callee, fault):
        """Begins a fault, and waits until a call to this callee has failed, so that the caller repeated it elsewhere. Ends the wait
        after 500 calls, since the caller may avoid the callee for another reason."""
        repeated = lambda: sum(callee.name in call.tried[:-1] for call in caller.calls())  # noqa: E731
        before, began = repeated(), time.monotonic()
        fault(callee)
        self.soon(lambda: self.assertTrue(repeated() > before or len(caller.calls(began)) >= 500), f"a failed call to {callee.name}")

    def answers(self, callee, caller):
        """Waits until the callee answers a new call."""
        now = time.monotonic()
        self.soon(lambda: self.assertIn(callee.name, {call.tried[0] for call in caller.calls(now) if call.ok}), "an answer")

    def earlier_calls_end(self, caller):
        """Waits until all calls that are due by now have ended. Otherwise one could meet a fault at each of its attempts."""
        now = time.monotonic()

        def none_is_missing():
            due = sorted(call.due for call in caller.calls())
            self.assertGreater(due[-1], now)
            self.assertEqual([one for one, following in itertools.pairwise(due) if one <= now and following - one > 1.5 / RATE], [])
        self.soon(none_is_missing, "the end of earlier calls")

    def none_failed(self, caller):
        self.some_calls(caller)
        self.assertEqual([call for call in caller.calls() if not call.ok], [])

    def test_no_call_fails_while_callees_fail_one_after_the_other(self):
        caller = self.caller()
        faults = [(Callee.kill, Callee.start), *((fault, Callee.recover) for fault in (Callee.freeze, Callee.cut_off, Callee.slow_down))]
        for callee, (begin, end) in zip(self.callees, itertools.cycle(faults)):
            self.strike(caller, callee, begin)
            end(callee)
            self.earlier_calls_end(caller)
        self.none_failed(caller)
        self.assertGreater(sum(len(call.tried) > 1 for call in caller.calls()), 0, "calls were repeated")
        caller = self.caller(policy="round_robin")
        for callee in self.callees:
            self.answers(callee, caller)

    def test_l1_2_restarting_all_callees_loses_no_call(self):
        """No call even has to be repeated, because callees end only after callers have noticed that they will."""
        caller = self.caller(timeout_ms=10_000)
        for callee in self.callees:
            callee.drain()
            callee.start()
        self.none_failed(caller)
        self.assertEqual([call for call in caller.calls() if len(call.tried) > 1], [])

    def test_l1_6_a_callee_that_one_caller_cannot_reach_is_avoided_by_this_caller_only(self):
        callee = self.callees[0]
        caller = self.caller(policy="round_robin", eject_ms=1000, cut_off=callee.name)
        other = self.caller(policy="round_robin")
        self.strike(caller, callee, lambda _: caller.cut_off())
        self.answers(callee, other)
        caller.recover()
        self.answers(callee, caller)
        self.none_failed(caller)
        self.none_failed(other)

    def test_l1_8_l1_9_no_call_fails_without_the_registry_even_if_the_caller_restarts(self):
        cache = tempfile.mkdtemp(prefix="muster-calls-")
        self.addCleanup(shutil.rmtree, cache)
        caller = self.caller(cache=cache)
        self.soon(lambda: self.assertIn("service", "".join(os.listdir(cache))), "a list on disk")
        self.nodes.together(lambda node: node.crash())
        self.some_calls(caller)
        self.strike(caller, self.callees[0], Callee.kill)
        caller.kill()
        caller.start()
        self.none_failed(caller)
        self.nodes.together(lambda node: node.restart())
        self.nodes.wait_linked()
        self.callees[0].start()
        self.none_failed(caller)


if __name__ == "__main__":
    musterd.main()
