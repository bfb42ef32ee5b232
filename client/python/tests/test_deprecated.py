"""Goal: the names of earlier releases work as they did, and programs that use the new names do not notice them.
Method: uses each name in the ways that Python offers, with warnings turned into errors."""
import dataclasses
import pickle
import random
import unittest
import warnings

from muster import Client, HttpTransport, Listing, SettingError, Settings

from .support import A, B, Script, instance


class DeprecatedTest(unittest.TestCase):
    def setUp(self):
        caught = warnings.catch_warnings()
        caught.__enter__()
        self.addCleanup(caught.__exit__, None, None, None)
        warnings.simplefilter("error")

    def client(self, **options):
        client = Client(**{"nodes": [A], "transport": Script(lambda *_: None), **options})
        self.addCleanup(client.close, 0)
        return client

    def test_hold_ms_is_preserve_ms(self):
        old, new = Settings(client_id="c", hold_ms=5), Settings(client_id="c", preserve_ms=5)
        self.assertEqual((old, hash(old), repr(old)), (new, hash(new), repr(new)))
        self.assertEqual((new.hold_ms, Settings().hold_ms, pickle.loads(pickle.dumps(old)).hold_ms), (5, 0, 5))
        self.assertEqual(Settings(hold_ms=5, preserve_ms=5).preserve_ms, 5)
        self.assertEqual(self.client(hold_ms=7).settings.preserve_ms, 7)
        with self.assertRaises(dataclasses.FrozenInstanceError):
            old.hold_ms = 6

    def test_a_copy_takes_a_change_under_either_name(self):
        for before in (Settings(), Settings(hold_ms=5)):
            for name in ("hold_ms", "preserve_ms"):
                for value in (0, 7):
                    replaced = dataclasses.replace(before, **{name: value})
                    self.assertEqual((replaced.hold_ms, replaced.preserve_ms), (value, value))
                    self.assertEqual(Settings(**{**dataclasses.asdict(before), name: value}), replaced)
            self.assertEqual(dataclasses.replace(before, poll_ms=1).hold_ms, before.hold_ms)

    def test_only_the_class_lists_hold_ms(self):
        self.assertIn("hold_ms", [field.name for field in dataclasses.fields(Settings)])
        self.assertEqual(dataclasses.asdict(Settings(hold_ms=5)).keys(), vars(Settings()).keys())
        self.assertNotIn("hold_ms", vars(Settings(hold_ms=5)))

    def test_a_dataclass_can_extend_the_settings(self):
        extended = dataclasses.make_dataclass("Extended", [("shop", str, "")], bases=(Settings,), frozen=True)
        self.assertEqual(dataclasses.replace(extended(shop="s"), preserve_ms=7).hold_ms, 7)

    def test_different_values_are_an_error_that_names_both(self):
        for old, new in ((5, 6), (0, 6), (5, 0)):
            with self.assertRaisesRegex(SettingError, f"hold_ms is {old}.*preserve_ms is {new}"):
                self.client(hold_ms=old, preserve_ms=new)
        with self.assertRaisesRegex(SettingError, "chance is .* rng is"):
            self.client(chance=random.Random(1), rng=random.Random(1))

    def test_a_wrong_value_is_reported_under_the_given_name(self):
        for wrong in (-1, "5", None, True):
            with self.assertRaisesRegex(SettingError, "^hold_ms is"):
                Settings(hold_ms=wrong)

    def test_missing_is_preserved(self):
        start = ("orders", (), "registry", "fresh", 0)
        listing = Listing(*start, missing=("a",))
        self.assertEqual((listing, listing.missing), (Listing(*start, ("a",)), ("a",)))
        self.assertEqual(dataclasses.astuple(listing), (*start, ("a",)))
        for name in ("missing", "preserved"):
            self.assertEqual(dataclasses.replace(listing, **{name: ()}), Listing(*start, preserved=()))

    def test_chance_is_rng(self):
        def picks(**options):
            script = Script(lambda *_: (200, {"instances": [instance(name) for name in "abcdef"]}))
            client = self.client(transport=script, **options)
            return {client.pick("orders", "random").id for _ in range(50)}

        constant = random.Random()
        constant.random = lambda: 0.0
        self.assertEqual(picks(chance=constant), {"a"})
        self.assertEqual(picks(chance=None, rng=constant), {"a"})

    def test_the_nodes_have_their_old_names(self):
        client = self.client()
        nodes = client.nodes
        self.assertTrue(nodes.learn([B], teller=A))
        self.assertEqual((nodes.learnt, nodes.current), ([A, B], nodes.home))
        nodes.failed(A, client.clock.now(), "300")
        self.assertEqual((nodes.asks_for_delay(A), nodes.asks_for_delay(B), nodes.current), (True, False, B))
        self.assertIsNone(nodes.next([B], rested=True))

    def test_a_transport_without_the_argument_kept_gets_all_requests(self):
        one = instance("a", incarnation=1, lease={"interval_s": 30, "duration_s": 90})
        script = Script(lambda method, *_: (200, {"instances": [one]} if method == "GET" else one))

        class Old(HttpTransport):
            def request(self, method, url, headers, body, connect_ms, total_ms):
                return script.request(method, url, headers, body, connect_ms, total_ms)

        client = self.client(transport=Old(), ready_timeout_ms=30_000)
        self.assertFalse(client._caller.can_open)
        self.assertEqual(client.register("orders", "a", address="127.0.0.1").state, "registered")
        self.assertEqual(client.pick("orders").id, "a")
