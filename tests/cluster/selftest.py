#!/usr/bin/env python3
"""Goal: every check of the cluster test can fail. Method: the test invents records of clients, and sets the responses
of nodes."""
import time
import unittest
from types import SimpleNamespace

from apps.judge import Entry, Judge
from clients import Client, LONG, SHORT
from history import History, Key, check_end
from last_write import DESTROYED, EXPIRED, REGISTRATION, TOO_CLOSE, UNACKNOWLEDGED, WARNED, Write, allowed


class FakeNode:
    """A node that responds with the given statuses, one after the other, and lists the given instances."""

    def __init__(self, number, statuses=(), listed=()):
        self.number, self.boots, self.statuses = number, 1, list(statuses)
        self.document = {"instances": [{"id": name} for name in listed]}

    def ask(self, *_, **__):
        status = self.statuses.pop(0)
        return status, {"Muster-Acknowledged": "w=1"}, self.document


def live(terms=SHORT, **fields):
    key = Key("s", "i", *terms)
    key.state, key.acknowledged = "live", 2
    key.grant(time.monotonic(), 0, 1, renewal=False)
    for name, value in fields.items():
        setattr(key, name, value)
    return key


class AtTheEnd(unittest.TestCase):
    def verdict(self, key, *statuses):
        history = History()
        nodes = [FakeNode(number) for number in range(len(statuses))]
        listed = {n.number: {("s", "i"): status} if status else {} for n, status in zip(nodes, statuses)}
        check_end(history, nodes, [key], listed)
        return [kind for kind, _, _ in history.findings]

    def test_a_history_without_faults_has_no_findings(self):
        self.assertEqual(self.verdict(live(), "UP", "UP"), [])
        self.assertEqual(self.verdict(live(drained=True), "OUT_OF_SERVICE"), [])
        self.assertEqual(self.verdict(live(state="cancelled"), None, None), [])
        self.assertEqual(self.verdict(live(state="silent"), "UP", None), [])

    def test_lost(self):
        self.assertEqual(self.verdict(live(LONG), "UP", None), ["lost"])
        self.assertEqual(self.verdict(live(LONG, acknowledged=1), "UP", None), [])

    def test_falsely_evicted(self):
        self.assertEqual(self.verdict(live(renewed=True), None, "UP"), ["falsely_evicted"])
        self.assertEqual(self.verdict(live(renewed=True, gap=True), None, "UP"), [])
        self.assertEqual(self.verdict(live(renewed=True, granted=time.monotonic() - SHORT[0]), None, "UP"), [])

    def test_resurrected(self):
        self.assertEqual(self.verdict(live(state="cancelled"), None, "UP"), ["resurrected"])

    def test_wrong_status(self):
        self.assertEqual(self.verdict(live(drained=True), "OUT_OF_SERVICE", "UP"), ["wrong_status"])
        self.assertEqual(self.verdict(live(), "OUT_OF_SERVICE", "UP"), ["wrong_status"])
        self.assertEqual(self.verdict(live(doubtful=True), "OUT_OF_SERVICE", "UP"), [])


class WhileItHappens(unittest.TestCase):
    def renewal(self, status, granted_ago=0.0, granted_at=(0, 1), fault_ago=None, incarnation=1):
        nodes = [FakeNode(number, [status, 201]) for number in range(3)]
        history = History()
        if fault_ago is not None:
            history.fault_begins("a fault")
            history.faults[0][:2] = [time.monotonic() - fault_ago - 1, time.monotonic() - fault_ago]
        client = Client(0, nodes, history, 0, 1)
        key = client.keys[0]
        key.state, key.incarnation, client.home[key] = "live", incarnation, nodes[0]
        key.grant(time.monotonic() - granted_ago, *granted_at, renewal=False)
        client.renew(key)
        return [kind for kind, _, _ in history.findings]

    def test_the_node_that_accepted_a_renewal_must_know_the_instance(self):
        self.assertEqual(self.renewal(204), [])
        self.assertEqual(self.renewal(404), ["falsely_evicted"])
        self.assertEqual(self.renewal(404, granted_ago=SHORT[0]), [])
        self.assertEqual(self.renewal(404, granted_at=(0, 0), fault_ago=0), [], "granted by an earlier boot")

    def test_without_a_fault_the_other_nodes_must_know_the_instance_too(self):
        self.assertEqual(self.renewal(404, granted_at=(1, 1), fault_ago=2), [])
        self.assertEqual(self.renewal(404, granted_at=(1, 1), fault_ago=30), ["falsely_evicted"])

    def reading(self, status, *listed):
        history = History()
        Client(0, [FakeNode(0, [status], listed)], history, 0, 2).read_lasting()
        return [kind for kind, _, _ in history.findings]

    def test_a_ready_node_must_list_the_instances_from_before_the_faults(self):
        self.assertEqual(self.reading(200, "lasting0-0", "lasting0-1", "later"), [])
        self.assertEqual(self.reading(200, "lasting0-0", "later"), ["shrunk"])
        self.assertEqual(self.reading(404), ["shrunk"])
        self.assertEqual(self.reading(503), [], "it is not ready")

    def test_a_node_must_not_refuse_an_instance_that_was_not_cancelled(self):
        self.assertEqual(self.renewal(410), ["fenced"])
        self.assertEqual(self.renewal(410, incarnation=2), ["fenced"])
        self.assertEqual(self.renewal(410, granted_at=(1, 1), fault_ago=30, incarnation=2), ["fenced"])
        self.assertEqual(self.renewal(410, granted_at=(1, 1), fault_ago=2, incarnation=2), [])


def write(value, at, part="weight", node=0, excuse=None, takes=0.001):
    return Write(part, value, node, at, at + takes, excuse)


class LastWrite(unittest.TestCase):
    def verdict(self, *writes, ends_with_instance=True):
        return allowed([write("1", 0, REGISTRATION), *writes], "weight", ends_with_instance)

    def test_only_the_last_acknowledged_value_is_allowed(self):
        self.assertEqual(self.verdict(), ({None}, None))
        self.assertEqual(self.verdict(write("a", 1), write(None, 2, node=1)), ({None}, None))
        self.assertEqual(self.verdict(write("a", 1), write(None, 2, node=1), write("a", 3)), ({"a"}, None))

    def test_writes_to_other_parts_excuse_nothing(self):
        self.assertEqual(self.verdict(write("a", 1), write("b", 1, "drain"), write("2", 2, REGISTRATION)),
                         ({"a"}, None))

    def test_a_failed_write_may_count_until_the_next_one_and_a_hanging_one_for_ever(self):
        failed = write("b", 2, excuse=UNACKNOWLEDGED)
        self.assertEqual(self.verdict(write("a", 1), failed), ({"a", "b"}, None))
        self.assertEqual(self.verdict(failed, write("c", 3)), ({"c"}, None))
        failed.ended = float("inf")
        self.assertEqual(self.verdict(failed, write("c", 3)), ({"b", "c"}, None))

    def test_an_exempt_write_does_not_excuse_the_one_before(self):
        for excuse in (WARNED, DESTROYED):
            self.assertEqual(self.verdict(write("a", 1), write("b", 2), write("c", 3, excuse=excuse)),
                             ({"b", "c"}, excuse))

    def test_skew_counts_only_between_nodes(self):
        self.assertEqual(self.verdict(write("a", 1), write("b", 1.04, node=1)), ({"a", "b"}, TOO_CLOSE))
        self.assertEqual(self.verdict(write("a", 1), write("b", 1.06, node=1)), ({"b"}, None))
        self.assertEqual(self.verdict(write("a", 1), write("b", 1.01)), ({"b"}, None))

    def test_a_part_ends_only_with_its_own_instance(self):
        removal, again = write(None, 2, REGISTRATION), write("1", 4, REGISTRATION)
        self.assertEqual(self.verdict(write("a", 1), removal, again), ({"a", None}, EXPIRED))
        self.assertEqual(self.verdict(removal, write("a", 3), again), ({"a", None}, EXPIRED))
        self.assertEqual(self.verdict(removal, again, write("a", 5)), ({"a"}, None))
        self.assertEqual(self.verdict(write("a", 1), removal, again, ends_with_instance=False), ({"a"}, None))


class Lists(unittest.TestCase):
    LIVE, DEAD = Entry("orders", "a", 1, "live"), Entry("orders", "b", 1, "dead")

    def verdict(self, reader, node=lambda _: [Lists.LIVE], exempt=()):
        """`reader` and `node` return their lists at each second."""
        self.judge, now = Judge({self.LIVE}, set(exempt), {self.DEAD: 60}), 0
        caller = SimpleNamespace(kind="reader", address="r", services=["orders"], sees_pods=True, within_s=5,
                                 entries=lambda: reader(now))
        while not self.judge.is_done(now):
            self.judge.look_at_node(now, "n", node(now))
            self.judge.look_at_reader(now, caller)
            now += 1
        return [f"{kind} {error} {entry.pod}" for kind, _, error, entry in self.judge.findings]

    def with_dead_until(self, end):
        return lambda now: [self.LIVE, self.DEAD] if now <= end else [self.LIVE]

    def test_a_reader_must_have_each_pod_once_and_with_its_weight(self):
        for entries, findings in (([self.LIVE], []), ([], ["reader lacks live"]), (2 * [self.LIVE], ["reader has live"]),
                                  ([self.LIVE._replace(weight=2)], ["reader lacks live", "reader has live"]),
                                  ([self.LIVE._replace(pod="earlier")], ["reader lacks live", "reader has earlier"])):
            self.assertEqual(self.verdict(lambda _, entries=entries: entries), findings)

    def test_the_time_of_a_reader_begins_when_the_nodes_are_right(self):
        self.assertEqual(self.verdict(self.with_dead_until(45), self.with_dead_until(40)), [])
        self.assertEqual(self.judge.lingered, {self.DEAD})
        self.assertEqual(self.verdict(self.with_dead_until(46), self.with_dead_until(40)), ["reader has dead"])

    def test_a_slow_eviction_excuses_no_other_error(self):
        self.assertEqual(self.verdict(lambda now: [self.LIVE] * (now > 20), self.with_dead_until(40)),
                         ["reader lacks live"])

    def test_a_list_must_stay_right(self):
        self.assertEqual(self.verdict(lambda now: [self.LIVE] * (now != 9)), ["reader lacks live"])

    def test_it_is_not_enough_to_agree_with_the_nodes(self):
        self.assertEqual(self.verdict(lambda _: [], lambda _: []), ["node lacks live"])
        self.assertEqual(self.verdict(self.with_dead_until(999), self.with_dead_until(999)), ["node has dead"])

    def test_an_exemption_is_counted(self):
        self.assertEqual(self.verdict(self.with_dead_until(999), self.with_dead_until(999), [self.DEAD]), [])
        self.assertEqual(self.judge.excused, {self.DEAD})


if __name__ == "__main__":
    unittest.main(verbosity=2)
