#!/usr/bin/env python3
"""Sends musterd the requests that were recorded with a real Eureka server, and compares the responses.

    replay.py                              all scenarios, each with a new daemon; CTest runs this
    replay.py --only 23,27                 the scenarios whose names begin with 23 or 27
    replay.py --base http://HOST:PORT/eureka [--flags eviction]   uses a server that runs already
    replay.py --list                       prints the scenario and step of every difference, as JSON
    replay.py --pin                        updates the differences in intended.json; review the diff afterwards

tests/interop/intended.json lists the intended differences with their reasons. The test fails if a step differs that is
not listed, or if a listed step differs in another way. Differences from quirks of the real server are only counted.
tests/interop/transcripts/README.md describes the recordings.
"""
import argparse
import collections
import contextlib
import json
import sys
import time
import urllib.parse
from pathlib import Path

import http_exchange
import musterd
import transcript_text
from transcript_text import differences
from waiting import TimedOut, until

INTEROP = Path(__file__).resolve().parents[1] / "interop"
INTENDED = INTEROP / "intended.json"
# The settings of the daemon, by the flags of the recorded scenario.
CONFIGS = {
    (): "",
    ("eviction",): "[self_preservation]\nenabled = false\n[lease]\ndoubled_leases = true\n",
    ("window",): "[retention]\nchange_s = 3\n",
    ("nodelta",): "[eureka]\ndelta = false\n",
}
# These scenarios have requests of other servers. They need eureka.peers, which names a second daemon.
WITH_JAVA_PEER = ("06-methods", "17-characters", "32-batch", "33-batch-strictness", "35-replication-header")
NOT_COMPARED = {
    "52-read-cache": "shows the 30 s read cache; here every read shows every write",
    "53-warm-up": "refuses reads after an empty start; here a first start serves at once",
    "60-peer-wire": "a capture between two servers, to read and not to replay",
}
Difference = collections.namedtuple("Difference", "scenario step entry faults lines quirk")


class Player:
    """Sends the requests of recorded steps, each over its own connection. `base`: the URL of a running server. If it
    has no port, a daemon with the settings for `flags` is started."""

    def __init__(self, base, flags, options=()):
        self.daemon, self.flags, self.options = None, flags, options
        parts = urllib.parse.urlsplit(base)
        self.host, self.port, self.prefix = parts.hostname or "127.0.0.1", parts.port, parts.path.rstrip("/") or "/eureka"

    def __enter__(self):
        if self.port is None:
            self.daemon = musterd.Daemon(*self.options, config=CONFIGS[self.flags])
            self.port = self.daemon.__enter__().port
        return self

    def __exit__(self, *reason):
        if self.daemon:
            self.daemon.__exit__(*reason)
            self.port = None

    def target(self, path):
        return self.prefix + path[len("/eureka"):] if path.split("?")[0].split("/")[1] == "eureka" else path

    def send(self, request):
        body = request.get("body")
        if body is not None:
            body = body.encode(request.get("bodyCharset", "utf-8"))
            if request.get("bodyGzip"):
                body = transcript_text.compressed(body)
        headers = {"Host": f"{self.host}:{self.port}", "Connection": "close", **request.get("headers", {})}
        with http_exchange.Connection(self.port) as connection:
            return connection.exchange(request["method"], self.target(request["path"]), headers, body)

    def step(self, entry):
        """Sends the request of a step, and returns the response. Repeats a step with `until` until the response has
        that status, or the time is over."""
        replies, wanted = [], entry.get("until")

        def has_the_status():
            replies.append(self.send(entry["request"]))
            return not wanted or replies[-1].status == wanted["status"]

        with contextlib.suppress(TimedOut):
            until(wanted["maxSeconds"] if wanted else 0, has_the_status, "the status", pause=0.1)
        return replies[-1]

    def play(self, document):
        """Replays a scenario. Returns the number of requests and the differences."""
        started_ms, requests, found = time.time() * 1000, 0, []
        for number, entry in enumerate(document["dialogue"]):
            if "wait" in entry:
                time.sleep(entry["wait"])  # the scenario tests what happens with time
            elif "delete" in entry:
                for path in entry["delete"]:  # the next part registers the same instances again
                    self.send({"method": "DELETE", "path": path})
            else:
                requests += 1
                reply = self.step(entry)
                faults = transcript_text.faults(entry, reply, document["apps"], started_ms)
                if faults:
                    lines = transcript_text.lines(entry, reply, document["apps"], started_ms)
                    found.append(Difference(document["name"], number, entry, faults, lines, entry.get("quirk", False)))
        return requests, found


def scenarios(only):
    for path in sorted((INTEROP / "transcripts").glob("*.json")):
        if not only or path.name.startswith(only):
            yield json.loads(path.read_text(encoding="utf-8"))


def play_all(options):
    """Replays each scenario. Returns (number of requests, differences, names of the scenarios)."""
    total, found, played = 0, [], set()
    for document in scenarios(options.only):
        flags = tuple(document["flags"])
        if document["name"] in NOT_COMPARED or (options.base and ",".join(flags) != options.flags):
            continue
        with contextlib.ExitStack() as running:
            peer = ()
            if document["name"] in WITH_JAVA_PEER:  # a peer that is musterd gets nothing, and delays no start
                peer = ("--eureka-peer", f"http://127.0.0.1:{running.enter_context(musterd.Daemon()).port}")
            requests, differ = running.enter_context(Player(options.base, flags, peer)).play(document)
        total, found = total + requests, found + differ
        played.add(document["name"])
    return total, found, played


def intended():
    """{(scenario, step): the lines of the intended difference}"""
    return differences.read(INTENDED, "scenario")


def pin(differ):
    """Writes the current differences of the listed steps to intended.json."""
    pins = intended()
    for one in differ:
        if (one.scenario, one.step) in pins:
            pins[one.scenario, one.step] = differences.bounded(one.lines)
    differences.write(INTENDED, "scenario", pins)


def show(difference):
    request = difference.entry["request"]
    print(f"\n{difference.scenario} #{difference.step}: {request['method']} {request['path']} "
          f"{json.dumps(request['headers'], ensure_ascii=False)} {difference.entry.get('note', '')}")
    if "body" in request:
        print("  sent      " + transcript_text.clipped(request["body"]))
    for what, want, got in difference.faults:
        print(f"  {what}\n    recorded  {transcript_text.clipped(want)}\n    now       {transcript_text.clipped(got)}")


def evaluate(total, differ, played, complete):
    pins = intended()
    quirks = {(one.scenario, one.step) for one in differ if one.quirk}
    found = {(one.scenario, one.step): one for one in differ if not one.quirk}
    defects = sorted(set(found) - set(pins))
    for pair in defects:
        show(found[pair])
    otherwise = sorted(pair for pair in found if pair in pins and differences.news(pins[pair], found[pair].lines))
    reasons = differences.reasons(INTENDED, "scenario")
    for pair in otherwise:
        print(f"\n{pair[0]} #{pair[1]} differs, but not as intended.json says. If the new difference is right, run "
              f"replay.py --pin\n  reason for the intended difference: {reasons[pair]}")
        print("\n".join("  " + line for line in differences.news(pins[pair], found[pair].lines)))
        show(found[pair])
    stale = sorted(pair for pair in set(pins) - set(found) if pair[0] in played)
    unknown = sorted(pair for pair in pins if complete and pair[0] not in played)
    for scenario, step in stale:
        print(f"\n{scenario} #{step} is in intended.json, but does not differ, or only in a quirk of the real server")
    for scenario, step in unknown:
        print(f"\n{scenario} #{step} is in intended.json, but there is no such scenario")
    for name, reason in NOT_COMPARED.items():
        print(f"not compared: {name}: {reason}")
    meant = len(set(found) & set(pins)) - len(otherwise)
    print(f"{total} requests in {len(played)} scenarios: {len(defects)} differ, {meant} differ as intended, "
          f"{len(otherwise)} differ in another way than intended, {len(quirks)} differ in quirks of the real server. "
          f"{len(stale) + len(unknown)} entries of intended.json do not differ")
    return 1 if defects or otherwise or stale or unknown or not total else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="", help="the scenarios to replay: beginnings of names, separated by commas")
    parser.add_argument("--base", default="", help="send the requests to this server instead of a new daemon")
    parser.add_argument("--flags", default="", help="with --base: replay the scenarios with these flags")
    parser.add_argument("--list", action="store_true", help="print all differences as JSON and check nothing")
    parser.add_argument("--pin", action="store_true", help="update the differences in intended.json, then check")
    options = parser.parse_args()
    options.only = tuple(filter(None, options.only.split(",")))
    total, differ, played = play_all(options)
    if options.list:
        print(json.dumps([[one.scenario, one.step, one.quirk, one.lines] for one in differ], ensure_ascii=False))
        return 0
    if options.pin:
        pin(differ)
    return evaluate(total, differ, played, complete=not options.only and not options.base)


if __name__ == "__main__":
    sys.exit(main())
