"""Goal: callbacks get each new list, and an event loop waits for the first one without blocking. Method: a client polls
a transport whose list the test changes."""
import asyncio
import os
import queue
import select
import threading
import unittest
import warnings
from unittest import mock

import muster

from .support import A, Script, instance

PATIENCE_S = 30


class ChangingList(unittest.TestCase):
    def setUp(self):
        self.instances, self.responds, self.seen = [instance("a")], threading.Event(), queue.Queue()
        self.responds.set()
        self.polls = threading.Semaphore(0)
        self.client = muster.Client(nodes=[A], transport=Script(self.respond), poll_ms=5, ready_timeout_ms=60_000)
        self.addCleanup(self.client.close)
        self.addCleanup(self.responds.set)

    def respond(self, _method, url, _document):
        self.responds.wait()
        if "/orders" in url:
            self.polls.release()
        return 200, {"instances": self.instances}

    def change(self, *instances):
        """Returns when the client has this list, and has polled it again."""
        self.instances = list(instances)
        while self.polls.acquire(blocking=False):
            pass
        for _ in range(3):
            self.assertTrue(self.polls.acquire(timeout=PATIENCE_S))

    def next_ids(self):
        return [one.id for one in self.seen.get(timeout=PATIENCE_S).endpoints]


class SubscriptionTest(ChangingList):
    def test_the_first_list_and_each_change_until_the_end(self):
        self.responds.clear()
        end = self.client.on_change("Orders", self.seen.put)
        self.responds.set()
        self.assertEqual(self.next_ids(), ["a"])
        self.change(instance("a"))
        self.change(instance("a", host_name="other"))
        self.assertEqual(self.seen.get(timeout=PATIENCE_S).endpoints[0].document["host_name"], "other")
        end()
        self.change(instance("a"), instance("b"))
        self.assertTrue(self.seen.empty())

    def test_a_slow_callback_skips_to_the_newest_list_and_delays_no_other(self):
        goes_on = threading.Event()
        self.client.on_change("orders", lambda listing: (self.seen.put(listing), goes_on.wait()))
        self.assertEqual(self.next_ids(), ["a"])
        self.change(*map(instance, "ab"))
        self.change(*map(instance, "abc"))
        self.client.on_change("orders", self.seen.put)
        self.assertEqual(self.next_ids(), list("abc"))
        goes_on.set()
        self.assertEqual(self.next_ids(), list("abc"))

    def test_an_exception_is_logged_and_ends_nothing(self):
        with self.assertLogs("muster", "ERROR") as log:
            self.client.on_change("orders", lambda listing: (self.seen.put(listing), 1 / 0))
            self.assertEqual(self.next_ids(), ["a"])
            self.change(instance("b"))
            self.assertEqual(self.next_ids(), ["b"])
        self.assertIn("ZeroDivisionError", log.output[0])

    def test_a_followed_service_makes_no_room_for_another(self):
        self.client.on_change("orders", self.seen.put)
        with mock.patch.multiple("muster.finder", SERVICES_MAX=1, UNUSED_MS=-1), self.assertRaises(muster.LimitReached):
            self.client.find("prices")

    def test_wrong_arguments_and_limits(self):
        for service, callback in (("", print), ("orders", None), ("orders", asyncio.sleep)):
            self.assertRaises(muster.SettingError, self.client.on_change, service, callback)
        with mock.patch("muster.client.SUBSCRIPTIONS_MAX", 1):
            self.client.on_change("orders", id)()
            self.client.on_change("orders", id)
            self.assertRaisesRegex(muster.LimitReached, "at most 1 ", self.client.on_change, "orders", id)
        self.client.close()
        self.assertRaisesRegex(muster.LimitReached, "closed", self.client.on_change, "orders", id)


class EventLoopTest(ChangingList):
    def test_the_loop_runs_while_tasks_wait_for_the_first_list(self):
        async def main():
            tasks = [asyncio.ensure_future(self.client.async_find("orders")) for _ in range(100)]
            await asyncio.sleep(0)  # lets each task begin
            self.assertEqual([one.name for one in threading.enumerate()].count("muster-first-list"), 1)
            tasks.pop().cancel()
            await asyncio.sleep(0)
            self.responds.set()
            return await asyncio.gather(*tasks)
        self.responds.clear()
        self.assertEqual({len(one.endpoints) for one in asyncio.run(main())}, {1})


class ForkTest(unittest.TestCase):
    def test_a_child_has_the_lists_and_gets_changes_without_calling_the_client(self):
        parent, (reading, writing) = os.getpid(), os.pipe()
        self.addCleanup(os.close, reading)
        self.addCleanup(os.close, writing)
        has_list, responds_to_child = threading.Event(), []

        def respond(*_):
            if os.getpid() == parent:
                return 200, {"instances": [instance("a")]}
            return (200, {"instances": [instance("b")]}) if responds_to_child else None

        def changed(listing):
            has_list.set()
            if listing.endpoints[0].id == "b":
                os.write(writing, b"b")

        with muster.Client(nodes=[A], transport=Script(respond), poll_ms=5) as client, warnings.catch_warnings():
            warnings.simplefilter("ignore")  # Python warns about forks
            client.on_change("orders", changed)
            self.assertTrue(has_list.wait(PATIENCE_S))
            for uses_client in (True, False):
                child = os.fork()
                if not child:
                    try:
                        if uses_client:
                            os.write(writing, client.pick("orders").id.encode())
                        else:
                            responds_to_child.append(True)
                            select.select([reading], [], [], PATIENCE_S)
                    finally:
                        os._exit(0)
                os.waitpid(child, 0)
                os.write(writing, b".")
                self.assertEqual(os.read(reading, 9), b"a." if uses_client else b"b.")
