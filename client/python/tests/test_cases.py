"""Runs the cases that all languages share; client/testdata/README.md explains them."""
import collections
import json
import os
import random
import tempfile
import time
import unittest
from unittest import mock

from .support import DATA, ManualClock, Script, instance

from muster.balance import Balancer
from muster.by_name import service_in
from muster.cache import Cache, file_name, unpack
from muster.caller import Caller, classify
from muster.choice import Choice
from muster.errors import NoEndpoint, SettingError, TransportError, Unavailable
from muster.event_stream import Event, EventParser
from muster.evidence import Evidence, Weighted
from muster.finder import Finder
from muster.hashing import Owners, distance, slot_of
from muster.listing import Listing, endpoint_of, endpoints_of
from muster.nodes import Nodes
from muster.settings import Settings, instance_key, node_url, service_key
from muster.split import share_of
from muster.transport import Response
from muster.view import View
from muster.watched import Pause, WatchedLists, alive_ms

NODES = ["http://a:1", "http://b:1", "http://c:1"]


class FixedRandom(random.Random):
    value = 0.0

    def random(self):
        return self.value


def key_or_none(function, text):
    try:
        return function(text)
    except SettingError:
        return None


def listings(case):
    """The steps of a case, each with the current list of instances."""
    for step in [{"instances": case["instances"]}, *case["steps"]]:
        if "instances" in step:
            found = endpoints_of({"instances": [instance(name, **more) for name, more in step["instances"].items()]})
            listing = Listing("s", tuple(found.values()), "registry", "fresh", 0, ())
        yield listing, step


class SharedCases(unittest.TestCase):
    def test_all(self):
        """Runs each case of each file. The method `check_<name of the file>` runs one case."""
        for name in sorted(name.removesuffix(".json") for name in os.listdir(DATA) if name.endswith(".json")):
            with open(os.path.join(DATA, name + ".json"), encoding="utf-8") as file:
                document = json.load(file)
            if "python" not in document.get("languages", ["python"]):
                continue
            for number, case in enumerate(document["cases"]):
                with self.subTest(f"{name} {number}: {case.get('name', '')}"):
                    self.clock, self.rng = ManualClock(), FixedRandom()
                    self.rng.value = case.get("random", document.get("random", 0))
                    getattr(self, "check_" + name)(case)

    def check_node_urls(self, case):
        self.assertEqual(key_or_none(node_url, case["url"]), case["node"])

    def check_names(self, case):
        function, text = (service_key, case["service"]) if "service" in case else (instance_key, case["instance"])
        self.assertEqual(key_or_none(function, text * case.get("times", 1)), case["key"])

    def check_service_urls(self, case):
        self.assertEqual(service_in(case["url"]), case["service"])

    def check_responses(self, case):
        try:
            response = classify("node", Response(case["status"], {}, case["body"].encode()), case.get("if_none_match", False))
            found = "problem" if response.status >= 400 else "success", response.kind
        except TransportError:
            found = "failure", ""
        self.assertEqual(found, (case["result"], case.get("kind", "")))

    def check_retry_after(self, case):
        settings = Settings(nodes=NODES[:1])
        nodes = Nodes(settings, self.clock, self.rng)
        script = Script(lambda *_: (case["status"], None, {"Retry-After": case["retry_after"]}))
        with self.assertRaises(Unavailable):
            Caller(settings, nodes, script, self.clock).ask("GET", "/")
        self.assertEqual(nodes.must_wait(NODES[0]), case["delay_ms"] > 0)
        self.assertEqual(nodes.quarantined[NODES[0]], case["delay_ms"] or settings.quarantine_ms / 2)

    def check_instances(self, case):
        if case["endpoints"] is None:
            with self.assertRaises(ValueError):
                endpoints_of(case["document"])
            return
        found = [one for _, one in sorted(endpoints_of(case["document"]).items())]
        self.assertEqual([{name: getattr(one, name) for name in wanted} for one, wanted in zip(found, case["endpoints"])], case["endpoints"])

    def check_weights(self, case):
        self.assertEqual(endpoint_of(instance("a", metadata=case["metadata"])).weight, case["weight"])

    def check_suspicious_responses(self, case):
        known = endpoints_of({"instances": [instance(name) for name in case["list"]]})
        response = endpoints_of({"instances": [{**instance(name), **({"registered_at": "later"} if name in case.get("anew", ()) else {})}
                                               for name in case["response"]]})
        view = View("s", 1000, 0)
        view.known, view.preserved, view._old = known, dict.fromkeys(case.get("preserved", ()), 0), case.get("outdated", False)
        self.assertEqual(view.is_suspicious(response), case["suspicious"])

    # ---------------------------------------------------------------------------------------- balancer

    def check_balancer(self, case):
        balancer = Balancer(Settings(nodes=NODES, **case.get("settings", {})), self.clock, self.rng)
        for listing, step in listings(case):
            self.balancer_step(balancer, listing, step)

    check_selection = check_balancer

    def balancer_step(self, balancer, listing, step):
        balancer.ejected(listing)  # the balancer sees each list
        self.clock.time += step.get("advance_ms", 0)
        self.rng.value = step.get("random", self.rng.value)
        how = {name: step[name] for name in ("policy", "secure", "key", "metadata") if name in step}
        for _ in range(step.get("times", 1) if "report" in step else 0):
            balancer.report(listing, step["report"], step["success"])
        if "pick" in step:
            self.assertEqual([balancer.pick(listing, **how).id for _ in step["pick"]], step["pick"], step)
        if "pick_error" in step:
            with self.assertRaisesRegex(NoEndpoint, step["pick_error"]):
                balancer.pick(listing, **how)
        if "ejected" in step:
            self.assertEqual(balancer.ejected(listing), step["ejected"], step)

    def check_calls(self, case):
        balancer = Balancer(Settings(nodes=NODES, **case.get("settings", {})), self.clock, self.rng)
        calls = []
        for listing, step in listings(case):
            self.call_step(balancer, listing, calls, step)

    def call_step(self, balancer, listing, calls, step):
        self.clock.time += step.get("advance_ms", 0)
        self.rng.value = step.get("random", self.rng.value)
        ejected = balancer.ejected(listing)
        self.assertEqual(ejected, step.get("ejected", ejected), step)
        if "call" in step:
            calls.append(balancer.call(listing, step.get("policy", "automatic"), key=step.get("key")))
            self.assertEqual(calls[-1].endpoint.id, step["call"], step)
        if "end" in step:
            oldest = next(call for call in calls if call.endpoint.id == step["end"])
            calls.remove(oldest)
            oldest.end(step["outcome"])
            for _ in range(step.get("times", 0)):
                balancer._begin(oldest.endpoint, oldest.choice, ()).end(step["outcome"])
        for field in ("in_flight", "points"):
            wanted = step.get(field, {})
            self.assertEqual({name: getattr(balancer.load(name), field) for name in wanted}, wanted, step)

    def check_shares(self, case):
        balancer = Balancer(Settings(nodes=NODES, **case.get("settings", {})), self.clock, random.Random(3))
        for listing, step in listings(case):
            self.call_step(balancer, listing, [], {name: value for name, value in step.items() if name != "in_flight"})
            got = self.share_calls(balancer, listing, step)
            for name, (least, most) in step.get("shares", {}).items():
                self.assertTrue(least <= round(got[name], 6) <= most, (step, got))

    def share_calls(self, balancer, listing, step):
        """Returns the percentage of the calls that each endpoint got."""
        got, in_flight = collections.Counter(), []

        def end(call, outcome="success", status=None):
            self.clock.time += step.get("ms", {}).get(call.endpoint.id, 10)
            if status:
                call.responded(status)
            call.end(outcome)
        for number in range(step.get("calls", 0)):
            call = balancer.call(listing, step.get("policy", "automatic"), key=step.get("key", f"key-{number}"))
            got[call.endpoint.id] += 100 / step["calls"]
            outcome = step.get("outcomes", {}).get(call.endpoint.id)
            if outcome and (number + 1) % step.get("every", 1) == 0:
                end(call, outcome, step.get("status"))
                continue
            in_flight.append(call)
            if len(in_flight) >= step.get("in_flight", 1):
                end(in_flight.pop(0))
        for call in in_flight:
            end(call)
        return got

    def check_splits(self, case):
        """`like` names the file whose steps a case has. Without it, the case is a value of `muster-share`, and what it means."""
        if "like" in case:
            getattr(self, "check_" + case["like"])(case)
            return
        share = share_of(case["metadata"])
        self.assertEqual(share and {"hundredths": share.hundredths, "group": share.part, "guarded": share.is_guarded}, case["share"])

    def check_automatic(self, case):
        balancer = Balancer(Settings(nodes=NODES, eject_after=1000), self.clock, self.rng)
        found = endpoints_of({"instances": [instance(name, weight) for name, weight in case["instances"].items()]})
        listing = Listing("s", tuple(found.values()), "registry", "fresh", 0, ())
        balancer.pick(listing)
        in_flight = []
        for step in case["steps"]:
            self.clock.time += step.get("advance_ms", 0)
            for _ in range(step.get("times", 1) if "call" in step else 0):
                in_flight.append(balancer._begin(balancer.load(step["call"]).endpoint, Choice("automatic"), ()))
                self.clock.time += step.get("ms", 0)
                if "status" in step:
                    in_flight[-1].responded(step["status"])
                self.clock.time += step.get("stream_ms", 0)
                if "outcome" in step:
                    in_flight.pop().end(step["outcome"])
            for _ in range(step.get("times", 1) if "report" in step else 0):
                balancer.report(listing, step["report"], step["outcome"])
            for _ in range(step.get("turns", 0)):
                balancer.pick(listing, "automatic")
            a, b = (Weighted(balancer.load(name), found[name].weight) for name in "ab")
            evidence = Evidence(balancer._groups[()].service, self.clock.time)
            self.assertTrue(evidence.is_suspect(a.load) or evidence.harm(a, b) <= 0, step)
            seen = {"harm": evidence.harm(a, b), "difference": evidence.difference(a, b), "points": a.load.points,
                    "leaving_share": evidence.leaving_share(a, b)}
            for name, value in seen.items():
                self.assertAlmostEqual(value, step.get(name, value), delta=0.03, msg=step)

    def check_consistent_hash(self, case):
        if "slot" in case:
            self.assertEqual(slot_of(case["key"]), case["slot"])
        elif "distance" in case:
            self.assertEqual(distance(case["value"]), case["distance"])
        else:
            owners = Owners(sorted(case["instances"].items()))
            self.assertEqual({key: owners.of(key, case["instances"]) for key in case["keys"]}, case["keys"])

    # ------------------------------------------------------------------------------------------- nodes

    def check_node_selection(self, case):
        settings = Settings(nodes=case.get("nodes", NODES), client_id=case.get("client_id", "client-12"), **case.get("settings", {}))
        nodes = Nodes(settings, self.clock, self.rng)
        for step in case["steps"]:
            self.node_step(nodes, step)

    def node_step(self, nodes, step):
        self.clock.time += step.get("advance_ms", 0)
        if "failure" in step:
            for _ in range(step.get("times", 1)):
                nodes.failed(step["failure"], self.clock.time - step.get("sent_ms_ago", 0), step.get("retry_after"))
        if "success" in step:
            nodes.succeeded(step["success"])
        if "discover" in step:
            nodes.discover(step["discover"], step.get("sender"))
        if "request" in step:
            self.assertEqual(nodes.next(step.get("tried", ())), step["request"], step)
        for name, found in (("order", nodes.order), ("discovered", nodes.discovered), ("quarantine_ms", nodes.quarantined)):
            if name in step:
                self.assertEqual(found, step[name], step)

    # ------------------------------------------------------------------------------------ preservation

    def check_preservation(self, case):
        settings = Settings(nodes=NODES[:1], **{"poll_ms": 1000, "ready_timeout_ms": 0, **case.get("settings", {})})
        registry = {}  # the instances and the events that the node has
        nodes = Nodes(settings, self.clock, self.rng)
        caller = Caller(settings, nodes, Script(lambda _, url, __: self.respond(registry, url)), self.clock)
        finder = Finder(settings, caller, Cache(None, settings.nodes), self.clock, self.rng)
        finder.find("s")
        for poll in case["polls"]:
            registry.update(poll)
            for _ in range(poll.get("times", 1)):
                self.clock.time += poll.get("after_ms", settings.poll_ms)
                finder.poll(finder._views["s"])
                listing = finder.find("s")
                self.assertEqual(([one.id for one in listing.endpoints], list(listing.preserved)), (poll["list"], poll.get("preserved", [])), poll)

    @staticmethod
    def respond(registry, url):
        if "/v1/events" in url:
            return 200, {"events": [{"id": name, "cause": cause} for name, cause in registry.get("home_events", [])]}, {}
        if registry["home"] is None:
            return 404, {"type": "urn:muster:problem:unknown-service"}, {}
        return 200, {"instances": [instance(name) for name in registry["home"]]}, {}

    # ---------------------------------------------------------------------------------------- watching

    def check_event_stream(self, case):
        whole = [text.encode() for text in case["text"]]
        for pieces in (whole, [bytes([one]) for one in b"".join(whole)]):
            parser = EventParser()
            found = [event for piece in pieces for event in parser.feed(piece)]
            self.assertEqual(found, [Event(**event) for event in case["events"]])

    def check_watch_paths(self, case):
        lists = WatchedLists()
        if "lists" in case:
            for name in case["lists"]:
                lists.add(Event("service", json.dumps({"service": name, "instances": []})))
            lists.add(Event(id="c1"))
        services = case["services"] + (["x" * case["long"]] if "long" in case else [])
        path = lists.path(services, alive_ms(Settings(nodes=NODES, **case.get("settings", {}))))
        self.assertEqual(path, case.get("path", path))
        self.assertEqual(len(path), case.get("path_bytes", len(path)))

    def check_stream_pauses(self, case):
        pause = Pause(Settings(nodes=NODES, **case.get("settings", {})), self.rng)
        for stream in case["streams"]:
            self.assertEqual(pause.after(stream["ids"] > 1, stream.get("retry_ms"), "untried" in stream), stream["wait_ms"], stream)

    def check_watching(self, case):
        settings = Settings(nodes=NODES[:1], watch=False, ready_timeout_ms=0)
        registry = {"home": None}
        caller = Caller(settings, Nodes(settings, self.clock, self.rng), Script(lambda _, url, __: self.respond(registry, url)), self.clock)
        finder, lists = Finder(settings, caller, Cache(None, settings.nodes), self.clock, self.rng), WatchedLists()
        finder.find("s")
        for step in case["steps"]:
            self.clock.time += 100
            self.watch_step(finder, lists, step, registry)
            listing = finder.find("s")
            self.assertEqual(([one.id for one in listing.endpoints], list(listing.preserved)), (step["list"], step.get("preserved", [])), step)
            self.assertEqual([one.id for one in listing.up], step.get("up", step["list"]), step)
            self.assertEqual(lists.cursor, step.get("cursor", lists.cursor), step)
            self.assertEqual(not finder._views["s"].watched, step.get("polled", not finder._views["s"].watched), step)

    @staticmethod
    def watch_step(finder, lists, step, registry):
        name, document = step.get("event", ""), {"service": "s"}
        if "full" in step:
            name, document = "service", {"service": "s", "instances": [instance(one) for one in step["full"]]}
        if "change" in step:
            made = None if step.get("removed") else instance(step["change"], status=step.get("status", "UP"))
            name, document = "change", {"service": "s", "id": step["change"], "cause": step["cause"], "instance": made}
        if "ends" in step:
            finder.watcher.unwatch()
            lists.path(["s"], 1000)
        if "poll" in step:
            registry["home"] = step["poll"]
            finder.poll(finder._views["s"])
        removed = lists.add(Event(name, json.dumps(document), step.get("id")))
        if removed is not None:
            finder.watcher.update(lists, removed)

    # ------------------------------------------------------------------------------------------- cache

    def check_cache_names(self, case):
        self.assertEqual(file_name(case["service"]), case["file"])

    def check_cache_places(self, case):
        """`files` is the folder and the end of the names in it, or null if lists stay in memory."""
        variables = {name: value for name, value in case.items() if name.isupper()}
        given = {name: case[name] for name in ("nodes", "cache_dir", "token", "token_file") if name in case}
        with mock.patch.dict(os.environ, variables, clear=True):
            cache = Cache.of(Settings(**given))
        self.assertEqual(cache.folder and f"{cache.folder}/*-{cache._cluster}", case["files"])

    def check_cache_contents(self, case):
        try:
            found = unpack(case["content"].encode(), case["kind"])
        except ValueError:
            found = None
        self.assertEqual(found, case["document"])

    def check_cache_cleanup(self, case):
        with tempfile.TemporaryDirectory() as folder:
            path, written = os.path.join(folder, case["file"]), time.time() - case["age_s"]
            with open(path, "wb"):
                pass
            os.utime(path, (written, written))
            Cache(folder, NODES).sweep()
            self.assertEqual(not os.path.exists(path), case["removed"])


if __name__ == "__main__":
    unittest.main()
