#!/usr/bin/env python3
"""Unmodified Eureka clients use the running daemon, from registration to cancel.

    scenario.py [--clients js,python,...] [--server musterd|spring]

Method: each client runs in its own process, behind a relay that records requests and responses. The clients register,
renew, find each other, and follow changes. An operator drains them and ends the drain. The daemon restarts. Then the
clients leave. Each step has a time limit.
"""
import argparse
import collections
import itertools
import json
import shutil
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))

from drivers import DriverFailed, all_drivers
from servers import CACHE, Musterd, Spring
from waiting import until

WITHIN_S = 30
READY_S = 90  # enough for two Java clients that start on a busy machine
GUEST = "GUESTS"


class Failed(AssertionError):
    """A client or the daemon did not do what the scenario expects."""


class Scenario:
    def __init__(self, server, drivers, directory):
        self.server = server
        self.drivers = drivers
        self.directory = directory
        self.checks = 0

    # Requests of the test itself, directly to the daemon.

    def call(self, method, path, body=None):
        request = urllib.request.Request(self.server.base + path, method=method, data=body and body.encode(), headers={
            "Accept": "application/json", "Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=10) as answer:
                return answer.status, answer.read()
        except urllib.error.HTTPError as error:
            return error.code, b""
        except OSError as error:
            return 0, str(error).encode()

    def stored(self, driver):
        status, body = self.call("GET", f"/apps/{driver.app}/{driver.id}")
        return json.loads(body)["instance"] if status == 200 else None

    def expect(self, what, check, within=WITHIN_S):
        """Waits until `check` returns None. Any other result of `check` describes what is missing."""
        until(within, check, what, accept=lambda missing: missing is None, pause=0.05)
        self.checks += 1

    def print_step(self, text):
        print(f"  {text}", flush=True)

    # The steps.

    def run(self):
        for act in (self.register, self.renew, self.find_each_other, self.operator, self.own_status, self.cancelled,
                    self.follow_changes, self.restart, self.leave):
            act()
        self.check_answers()

    def check_answers(self):
        for driver in self.drivers:
            # After an empty restart, deltas get 503 until the instances are back.
            odd = collections.Counter(line for line in driver.tap.since() if (line[2] >= 500 or 300 <= line[2] < 400)
                                      and not (line[2] == 503 and "/delta" in line[1]))
            if odd:
                raise Failed(f"{driver.name} was answered {odd}")

    def register(self):
        self.print_step("register: " + ", ".join(driver.name for driver in self.drivers))
        for driver in self.drivers:
            driver.launch(self.server.port, self.directory)
        for driver in self.drivers:
            driver.wait_ready(READY_S)
            self.expect(f"{driver.name} is registered", lambda driver=driver: self.is_stored(driver, "UP"))

    def is_stored(self, driver, status):
        instance = self.stored(driver)
        if instance is None:
            return "not registered"
        return None if instance["status"] == status and instance["port"]["$"] == driver.port else instance

    def renew(self):
        self.print_step("renew: every client beyond its first lease")
        for driver in self.drivers:
            mark = driver.tap.mark()

            def renewed(driver=driver, mark=mark):
                beats = [line for line in driver.tap.since(mark) if line[0] == "PUT" and line[2] == 200]
                return None if len(beats) >= 4 else f"{len(beats)} renewals"

            self.expect(f"{driver.name} renews", renewed)
            self.expect(f"{driver.name} is still there", lambda driver=driver: self.is_stored(driver, "UP"))

    def find_each_other(self, status="UP", whom=None):
        self.print_step(f"find each other, {status}")
        for finder in self.drivers:
            for other in whom or self.drivers:
                if whom and finder.misses_registrations and other.registers_status:
                    continue
                self.expect(f"{finder.name} finds {other.name}", lambda: self.seen(finder, other, status))

    @staticmethod
    def seen(finder, other, status):
        found = finder.find(other.app)
        one = found.get(other.id)
        if one is None:
            return f"{found}"
        language = (one.get("metadata") or {}).get("language")
        return None if one["status"] == status and one["port"] == other.port and language else f"{one}"

    def operator(self):
        self.print_step("an operator sets each to OUT_OF_SERVICE and back")
        for driver in self.drivers:
            self.demand(self.call("PUT", f"/apps/{driver.app}/{driver.id}/status?value=OUT_OF_SERVICE"), 200)
        self.find_each_other("OUT_OF_SERVICE")
        for driver in self.drivers:
            self.demand(self.call("DELETE", f"/apps/{driver.app}/{driver.id}/status?value=UP"), 200)
        self.find_each_other("UP")

    def own_status(self):
        able = [driver for driver in self.drivers if "status" in driver.can]
        if not able:
            return
        self.print_step("clients that can report a status report DOWN, then UP")
        for status in ("DOWN", "UP"):
            for driver in able:
                driver.ask(f"status {status}")
            self.find_each_other(status, whom=able)

    def cancelled(self):
        self.print_step("each is cancelled from outside: its heartbeat gets a 404, it registers again, and is listed")
        for driver in self.drivers:
            mark = driver.tap.mark()
            self.demand(self.call("DELETE", f"/apps/{driver.app}/{driver.id}"), 200)
            self.expect(f"{driver.name} is listed again", lambda driver=driver: self.is_stored(driver, "UP"))
            self.registered_after_a_404(driver, mark)
        self.find_each_other("UP")

    def finish_fetches(self):
        """A client shows a delta's changes at once, and may then still fetch the whole registry because of them."""
        marks = {driver: driver.tap.mark() for driver in self.drivers if driver.deltas}
        for driver, mark in marks.items():
            def check(driver=driver, mark=mark):
                return None if any("/delta" in line[1] for line in driver.tap.since(mark)) else "no further delta"
            self.expect(f"{driver.name} fetches another delta", check)

    def follow_changes(self):
        self.print_step("a guest comes and goes: clients that fetch deltas follow, and never need the whole registry")
        self.finish_fetches()
        marks = {driver: driver.tap.mark() for driver in self.drivers}
        # Two guests leave one after the other: some clients handle the last instance of a service differently.
        for name in ("one", "two"):
            self.demand(self.call("POST", f"/apps/{GUEST}", json.dumps({"instance": {
                "instanceId": name, "hostName": name, "app": GUEST, "ipAddr": "10.0.0.9", "vipAddress": "guests", "status": "UP",
                "port": {"$": 1234, "@enabled": "true"}, "securePort": {"$": 443, "@enabled": "false"},
                "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"}}})), 204)
        self.all_see_guests({"one": "UP", "two": "UP"})
        self.agree_on_hash()
        self.demand(self.call("PUT", f"/apps/{GUEST}/two/status?value=DOWN"), 200)
        self.all_see_guests({"one": "UP", "two": "DOWN"})
        self.demand(self.call("DELETE", f"/apps/{GUEST}/one"), 200)
        self.all_see_guests({"two": "DOWN"})
        self.agree_on_hash()
        self.demand(self.call("DELETE", f"/apps/{GUEST}/two"), 200)
        self.all_see_guests({})
        for driver in self.drivers:
            reads = [line[1].partition("?")[0].rstrip("/") for line in driver.tap.since(marks[driver]) if line[0] == "GET"]
            whole = sum(path.endswith("/apps") for path in reads)
            deltas = sum(path.endswith("/delta") for path in reads)
            if driver.deltas and (whole > driver.whole or not deltas):
                raise Failed(f"{driver.name} fetched the whole registry {whole} times beside {deltas} deltas: its hash differs")
            self.checks += 1

    def all_see_guests(self, wanted):
        for driver in self.drivers:
            def check(driver=driver):
                found = {key: one["status"] for key, one in driver.find(GUEST).items()}
                return None if found == wanted else f"{found}, wanted {wanted}"
            self.expect(f"{driver.name} sees the guests", check)

    def agree_on_hash(self):
        """Checks the hashes of the delta and of the full registry against the instances that the full registry has."""
        whole = json.loads(self.call("GET", "/apps")[1])["applications"]
        delta = json.loads(self.call("GET", "/apps/delta")[1])["applications"]
        counts = collections.Counter(one["status"] for app in whole["application"] for one in app["instance"])
        counted = "".join(f"{status}_{count}_" for status, count in sorted(counts.items()))
        if not counted == whole["apps__hashcode"] == delta["apps__hashcode"]:
            raise Failed(f"hashes differ: counted {counted}, apps {whole['apps__hashcode']}, delta {delta['apps__hashcode']}")
        self.checks += 1

    def restart(self):
        self.print_step("the daemon restarts without its data: all clients register again")
        self.server.stop()
        shutil.rmtree(self.server.directory / "data", ignore_errors=True)
        marks = {driver: driver.tap.mark() for driver in self.drivers}
        self.server.start()
        for driver in self.drivers:
            self.expect(f"{driver.name} is registered again", lambda driver=driver: self.is_stored(driver, "UP"))
            self.registered_after_a_404(driver, marks[driver])
        self.find_each_other("UP")

    def registered_after_a_404(self, driver, mark):
        """Checks that since `mark` the client got a 404 for a heartbeat, and only then registered."""
        def registrations(lines):
            return [number for number, (method, _, status) in enumerate(lines) if method == "POST" and status == 204]

        # The log has a request only after its response, so the instance can be listed before that.
        self.expect(f"the log has the registration of {driver.name}",
                    lambda: None if registrations(driver.tap.since(mark)) else driver.tap.since(mark)[-10:])
        lines = driver.tap.since(mark)
        registered = registrations(lines)
        beats = [status for method, path, status in lines[:registered[0]]
                 if method == "PUT" and f"/apps/{driver.app}/" in path and "/status" not in path]
        beats = list(itertools.dropwhile(lambda status: status == 200, beats))  # between the mark and the removal
        if set(beats) - {404} or not (beats or driver.registers_unasked):
            raise Failed(f"{driver.name}, unknown after the restart, had its heartbeats answered with {beats}: {lines[:10]}")
        self.checks += 1

    def leave(self):
        self.print_step("leave, one after the other")
        for number, driver in enumerate(self.drivers):
            code = driver.quit()
            if code != 0:
                raise Failed(f"{driver.name} ended with {code}; its log: {driver.log}")
            self.expect(f"{driver.name} is deregistered", lambda driver=driver: self.stored(driver))
            for finder in self.drivers[number + 1:]:
                self.expect(f"{finder.name} no longer finds {driver.name}", lambda: finder.find(driver.app) or None)
            driver.tap.close()

    def demand(self, answer, status):
        if answer[0] != status:
            raise Failed(f"answered {answer[0]}, expected {status}: {answer[1][:200]!r}")
        self.checks += 1


def arguments(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    known = all_drivers()
    parser.add_argument("--clients", default=",".join(name for name in known if name != "netflix-1"),
                        help="the clients to run, separated by commas: " + ", ".join(known))
    return parser


class QuickMusterd(Musterd):
    """After an empty restart, a node refuses deltas for at least its default interval. The clients renew each second."""

    environment = {"MUSTER_LEASE_INTERVAL_S": "3"}


def play(clients, directory, make_server, kind):
    """Runs a scenario with these clients. `kind`: the class of the scenario. Returns the exit code."""
    known = all_drivers()
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    server = make_server(directory / "server")
    drivers = [known[name]() for name in clients.split(",")]
    everyone = list(drivers)
    started = time.monotonic()
    try:
        with server:
            scenario = kind(server, drivers, directory)
            scenario.run()
        print(f"  {scenario.checks} checks in {time.monotonic() - started:.0f} s")
        return 0
    except (AssertionError, DriverFailed) as failure:
        print(f"FAILED: {failure}\n  logs: {directory}", flush=True)
        return 1
    finally:
        for driver in everyone:
            driver.kill()


def main():
    parser = arguments(__doc__)
    parser.add_argument("--server", choices=("musterd", "spring"), default="musterd")
    options = parser.parse_args()
    return play(options.clients, CACHE / "scenario", QuickMusterd if options.server == "musterd" else Spring, Scenario)


if __name__ == "__main__":
    sys.exit(main())
