"""Goal: a registration sends the right requests at the right time. Method: the test runs the steps of a registration,
and determines the responses of the node."""
import random
import unittest

from .support import A, B, C, Script, parts, problem

from muster.client import Client
from muster.errors import LimitReached, Refused, SettingError
from muster.registration import Registration

ACCEPTED = 200, {"incarnation": 5, "address": "10.0.0.1", "lease": {"interval_s": 10, "duration_s": 30}}


class RegistrationTest(unittest.TestCase):
    def make(self, respond=lambda *_: ACCEPTED, **options):
        self.script = Script(respond)
        settings, self.clock, caller = parts(self.script, **options)
        return Registration(settings, caller, self.clock, random.Random(1), "s", "i/1", {"port": 80, "address": "10.0.0.1"}, "STARTING", 7)

    def sent(self):
        return [(method, url.split("/instances/", 1)[1]) for method, url, _ in self.script.asked]

    def test_register_renew_and_cancel(self):
        one = self.make()
        delay = one.step()
        self.assertEqual(self.script.asked[0][2], {"port": 80, "address": "10.0.0.1", "status": "STARTING", "incarnation": 7})
        self.assertTrue(7000 <= delay <= 10_000, delay)
        self.clock.time += delay
        one.step()
        one.up()
        one.step()
        self.assertEqual(one.acknowledged, "UP")
        one.leave(0)
        self.assertIsNone(one.step())
        self.assertEqual(self.sent(), [("PUT", "i%2F1"), ("PUT", "i%2F1/renew?incarnation=7"), ("PUT", "i%2F1/status"),
                                       ("DELETE", "i%2F1?incarnation=7")])
        self.assertEqual(one.state, "cancelled")
        self.assertIsNone(one.step())

    def test_heartbeats_continue_during_a_drain(self):
        one = self.make()
        one.step()
        one.leave(25_000)
        self.assertEqual(one.state, "cancelled")
        for _ in range(10):
            delay = one.step()
            if delay is None:
                break
            self.clock.time += delay
        kinds = [path.rsplit("/", 1)[-1].partition("?")[0] if "/" in path else method for method, path in self.sent()]
        self.assertEqual((kinds[:2], kinds[-1]), (["PUT", "status"], "DELETE"))
        self.assertGreaterEqual(kinds.count("renew"), 2)

    def test_up_is_ignored_while_the_instance_leaves(self):
        one = self.make()
        one.step()
        one.leave(25_000)
        one.up()
        self.assertEqual(one.status, "OUT_OF_SERVICE")
        one.step()
        self.assertEqual(self.script.asked[-1][2]["status"], "OUT_OF_SERVICE")

    def test_a_node_that_does_not_know_the_parameter_is_only_a_failed_request(self):
        one = self.make(lambda _m, url, _d: problem(400, "invalid-parameter") if "/renew?" in url else ACCEPTED)
        self.clock.time += one.step()
        self.assertGreater(one.step(), 0)
        self.assertEqual((one.state, one.renewals), ("registered", 0))
        self.assertIn("400", one.error)

    def test_a_forgotten_instance_registers_again_with_the_same_incarnation(self):
        for kind in ("unknown-instance", "cancelled"):
            responses = {"renew": problem(404 if kind == "unknown-instance" else 410, kind)}
            one = self.make(lambda _m, url, _d, responses=responses: responses.get(url.rsplit("/", 1)[1].partition("?")[0], ACCEPTED))
            self.clock.time += one.step()
            self.assertEqual(one.step(), 0)
            one.step()
            self.assertEqual([document["incarnation"] for _, _, document in self.script.asked if document], [7, 7])
            self.assertEqual(one.state, "registered")

    def test_a_cancel_by_someone_else_is_final_after_an_hour(self):
        one = self.make(lambda _m, _u, document: problem(410, "cancelled") if self.gone else ACCEPTED)
        self.gone = False
        self.clock.time += one.step()
        self.gone = True
        one.step()
        one.step()
        self.assertEqual(one.state, "cancelled")
        self.clock.time += 3_600_000
        self.assertIsNone(one.step())
        self.assertEqual((one.state, len(self.script.asked)), ("cancelled", 3))

    def test_the_node_chooses_the_incarnation_if_the_clock_was_set_back(self):
        one = self.make(lambda _m, _u, document: problem(409, "stale-incarnation") if document and "incarnation" in document else ACCEPTED)
        self.assertEqual(one.step(), 0)
        one.step()
        self.assertEqual((one.state, one.incarnation), ("registered", 5))

    def test_the_pause_grows_while_no_node_responds(self):
        one = self.make(lambda *_: None, retry_ms=100)
        pauses = [one.step() for _ in range(20)]
        for number, pause in enumerate(pauses):
            most = min(100 * 2 ** number, 10_000)
            self.assertTrue(most / 2 <= pause <= most, pauses)

    def leave(self, one, drain_ms):
        """Leaves. Returns how long that took."""
        one.leave(drain_ms)
        began = self.clock.time
        for _ in range(1000):
            delay = one.step()
            if delay is None:
                return self.clock.time - began
            self.clock.time += delay
        self.fail("it does not end")

    def hang(self, *_):
        if self.hangs:
            self.clock.time += self.script.total_ms
            return None
        return ACCEPTED

    def test_leaving_ends_in_time_without_a_node(self):
        for drain_ms, longest in ((0, 2000), (6000, 8000)):
            self.hangs = False
            one = self.make(self.hang, nodes=[A, B, C], stop_timeout_ms=2000)
            one.step()
            self.hangs = True
            self.assertLessEqual(self.leave(one, drain_ms), longest)
            self.assertEqual((one.state, self.script.asked[-1][0]), ("cancelled", "DELETE"))
            self.assertIn("no node responded", one.error)

    def test_a_drain_starts_when_a_node_accepts_the_status(self):
        late = []

        def respond(_method, url, _document):
            if "/status" in url and len(late) < 2:
                late.append(url)
                self.clock.time += 300
                return None
            return ACCEPTED
        one = self.make(respond)
        one.step()
        self.assertGreaterEqual(self.leave(one, 6000), 6600)

    def test_a_forgotten_instance_registers_again_to_drain(self):
        one = self.make(lambda _m, url, _d: problem(404, "unknown-instance") if "/status" in url else ACCEPTED)
        one.step()
        self.assertGreaterEqual(self.leave(one, 6000), 6000)
        self.assertEqual([self.script.asked[2][2][name] for name in ("status", "incarnation")], ["OUT_OF_SERVICE", 7])
        self.assertEqual(self.sent()[-1][0], "DELETE")

    def test_an_instance_that_no_node_accepted_leaves_at_once(self):
        one = self.make(lambda method, *_: None if method == "PUT" else (204, None))
        one.step()
        self.assertEqual(self.leave(one, 6000), 0)

    def test_two_warnings_if_no_node_ever_responds(self):
        one = self.make(lambda *_: None, stop_timeout_ms=2000)
        with self.assertLogs("muster", "WARNING") as logs:
            one.step()
            one.step()
            self.leave(one, 0)
        first, last = logs.output
        self.assertIn("no node responded to PUT /v1/services/s/instances/i%2F1", first)
        self.assertIn("i/1 of s is cancelled: no node had accepted its registration", last)

    def test_the_back_off_starts_anew_with_the_cancel(self):
        self.hangs = False
        one = self.make(self.hang, stop_timeout_ms=2000)
        one.step()
        self.hangs = True
        one.set_status("DOWN")
        for _ in range(12):
            self.clock.time += one.step()
        one.leave(0)
        self.script.respond = lambda *_: None
        self.assertLessEqual(one.step(), 250)


class ClientTest(unittest.TestCase):
    def client(self):
        made = Client(nodes=["http://192.0.2.1:1"], transport=Script(lambda *_: ACCEPTED), drain_ms=0)
        self.addCleanup(made.close)
        return made

    def test_a_refused_registration_raises(self):
        client = Client(nodes=["http://192.0.2.1:1"], transport=Script(lambda *_: problem(400, "invalid-field", field="port")))
        self.addCleanup(client.close)
        with self.assertRaises(Refused) as raised:
            client.register("s", "i", port=80800, address="10.0.0.1")
        self.assertEqual((raised.exception.field, client.registration("s", "i").state), ("port", "refused"))

    def test_what_json_does_not_have_is_a_wrong_argument(self):
        with Client(nodes=[A], transport=Script(lambda *_: ACCEPTED)) as client:
            for wrong in ({"metadata": {"x": {1}}}, {"metadata": 5}, {"address": b"x"}, {"weight": float("nan")}, {"status": b"UP"}):
                with self.subTest(wrong), self.assertRaises(SettingError):
                    client.register("orders", "1", **wrong)

    def test_limits(self):
        client = self.client()
        first = client.register("s", "i")
        with self.assertRaises(SettingError):
            client.register("S", "i")
        first.cancel(0)
        self.assertGreater(client.register("s", "i").incarnation, first.incarnation)
        for number in range(63):
            client.register("s", f"n{number}", wait=False)
        with self.assertRaises(LimitReached):
            client.register("s", "one-more")
        client.close()
        with self.assertRaises(LimitReached):
            client.register("s", "late")
        with self.assertRaises(LimitReached):
            client.find("late")
        with self.assertRaises(SettingError):
            Client(nonsense=5)


if __name__ == "__main__":
    unittest.main()
