#!/usr/bin/env python3
"""Unmodified frameworks register, find and call each other, and use instances that were registered through /v1.

Method: for one program after the other, start a daemon, two instances and a caller. The programs keep their default
intervals and leases, so each takes minutes. programs/README.md describes them.
"""
import argparse
import contextlib
import http.server
import json
import shutil
import sys
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import recording
from drivers import JAVA, Driver, DriverFailed
from scenario import Scenario
from servers import CACHE, Musterd

PROGRAMS = ("micronaut", "armeria", "stork", "admin", "crate")
START_S = 300  # enough for three JVMs on a busy machine
REFRESH_S = 120  # a caller reads every 30 s, and Spring Boot Admin then has to poll the instance
LEASE_S = 90
CRASH_S = 12  # less than any of the programs' intervals between heartbeats
REPORT_UP = ("micronaut", "crate")  # they send PUT status?value=UP


def command_of(program, hosts):
    arguments = ["{base}", "{app}", "{port}", "{log}"]
    if program == "crate":
        return [str(CACHE / "rust" / "debug" / "program"), *arguments]
    folder = CACHE / "programs" / program
    # With its own hosts file, a JVM never asks a name server.
    return [*JAVA, "-XX:+UseSerialGC", f"-Djdk.net.hosts.file={hosts}", "-cp",
            f"{folder}/classes:{folder}/dependency/*", "muster.interop.Program", *arguments]


def renewed(driver):
    answers = driver.tap.since()
    return any((method, status) == ("PUT", 200) and "/status" not in path for method, path, status in answers)


class Guest(http.server.BaseHTTPRequestHandler):
    """The process behind a native instance. Like the programs, it responds with its port."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        healthy = self.path == "/actuator/health"
        body = json.dumps({"status": "UP"} if healthy else self.server.server_port).encode()
        self.send_response(200 if healthy or self.path == "/" else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class ProgramScenario(Scenario):
    def __init__(self, program, directory):
        hosts = directory / "hosts"
        hosts.write_text(f"127.0.0.1 localhost {Path('/proc/sys/kernel/hostname').read_text()}")
        drivers = [Driver(name, command_of(program, hosts), deltas=False) for name in ("first", "second", "caller")]
        super().__init__(Musterd(directory / "server"), drivers, directory)
        self.program = program
        self.first, self.second, self.caller = drivers
        self.first.app, self.second.app, self.caller.app = "books", "books", "caller"
        self.guests = []
        self.natives = 0

    def run(self):
        guests = [self.add_guest("guests"), self.add_guest("guests", host_name="my host", incarnation=2 ** 53)]
        odd = self.add_odd_instances(guests[0])
        self.print_step("two instances and a caller start")
        for driver in self.drivers:
            driver.launch(self.server.port, self.directory)
            driver.wait_ready(START_S)
            self.expect_status(driver, "UP")
        self.expect_use("books", [self.first.port, self.second.port])
        self.print_step("the caller uses instances that were registered through /v1")
        self.expect_use("guests", guests)
        if {"find", "call"} <= set(self.caller.can):  # the others read the whole registry, with these instances
            self.expect("the caller lists every odd instance", lambda: self.differs(len(self.ask("find odd")), odd))
        count = self.natives + len(self.drivers)
        self.print_step(f"the registry grows from {count} to {10 * count} instances")
        self.expect_use("crowd", [self.add_guest("crowd") for _ in range(9 * count)])
        self.expect_use("books", [self.first.port, self.second.port])
        if self.program != "stork":  # it asks for a lease of hours, and never renews
            self.expect("both instances renew",
                        lambda: None if renewed(self.first) and renewed(self.second) else "no heartbeat", REFRESH_S)
        if "status" in self.first.can:
            self.outage()
        if self.program in REPORT_UP:
            self.print_step("an instance that has reported UP crashes")
            self.second.process.kill()
            self.expect_status(self.second, "DOWN", CRASH_S)
        if "cancel" in self.first.can:
            self.print_step("an instance shuts down")
            self.first.process.stdin.close()
            self.expect_status(self.first, None)
        self.check_answers()

    def outage(self):
        self.print_step(f"a health check fails for longer than the lease of {LEASE_S} s")
        self.first.ask("status DOWN")
        self.expect_status(self.first, "DOWN")
        self.expect_use("books", [self.second.port])
        self.expect_status(self.first, None, 3 * LEASE_S)
        self.print_step("the instance was evicted, and is healthy again")
        self.first.ask("status UP")
        self.expect_status(self.first, "UP")
        self.expect_use("books", [self.first.port, self.second.port])

    def add_native(self, service, **fields):
        self.natives += 1
        url = f"http://127.0.0.1:{self.server.port}/v1/services/{service}/instances/n{self.natives}"
        body = json.dumps({"lease": {"duration_s": 3600}, **fields}).encode()
        urllib.request.urlopen(urllib.request.Request(url, body, method="PUT"), timeout=10).close()

    def add_guest(self, service, **fields):
        guest = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Guest)
        threading.Thread(target=guest.serve_forever, daemon=True).start()
        self.guests.append(guest)
        self.add_native(service, port=guest.server_port, **fields)
        return guest.server_port

    def add_odd_instances(self, port):
        """Programs list these, but do not call them. Returns their number."""
        odd = [{}, {"secure_port": port}, {"disabled_port": port}, {"address": "::1", "port": port},
               {"host_name": "3f2a1b9c", "incarnation": 1}, {"host_name": "a_/b?"},
               {"data_center": {"name": "Netflix"}},
               {"country_id": 2 ** 31 - 1, "lease": {"duration_s": 2 ** 31 - 1}}]
        if self.program != "micronaut":  # it cannot read the class by which every Eureka server names Amazon
            odd.append({"data_center": {"name": "Amazon"}})
        for fields in odd:
            self.add_native("odd", **fields)
        return len(odd)

    def ask(self, command):
        time.sleep(0.1)  # each question may start requests, which the programs should not have to repeat at full speed
        return self.caller.ask(command)["result"]

    @staticmethod
    def differs(found, wanted):
        return None if found == wanted else f"{found}, not {wanted}"

    def expect_status(self, driver, status, within=REFRESH_S):
        """`status` is None for an instance that is not listed."""
        def shown():
            code, body = self.call("GET", f"/apps/{driver.app}")
            listed = [] if code == 404 else json.loads(body)["application"]["instance"]
            return next((one["status"] for one in listed if one["port"]["$"] == driver.port), None)

        self.expect(f"the status of {driver.name}", lambda: self.differs(shown(), status), within)

    def expect_use(self, app, ports):
        """The caller finds exactly the instances with these ports, and one of them responds to its call."""
        if "find" in self.caller.can:
            self.expect(f"the caller finds {app}",
                        lambda: self.differs(sorted(self.ask(f"find {app}")), sorted(ports)), REFRESH_S)
        if "call" in self.caller.can:
            self.expect(f"the caller calls {app}",
                        lambda: None if self.ask(f"call {app}") in ports else "no instance responds", REFRESH_S)

    def close(self):
        for driver in self.drivers:
            driver.kill()
        self.server.stop()
        with ThreadPoolExecutor(len(self.guests) + 1) as pool:  # each takes up to half a second
            pool.map(lambda guest: (guest.shutdown(), guest.server_close()), self.guests)


def play(program, record):
    directory = CACHE / "programs-run" / program
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    print(program, flush=True)
    began = time.monotonic()
    with contextlib.closing(ProgramScenario(program, directory)) as scenario:
        try:
            scenario.server.start()
            scenario.run()
        except (AssertionError, DriverFailed) as failure:
            print(f"FAILED: {failure}\nThe logs are in {directory}", flush=True)
            return False
        if record:
            recording.save(program, instance=scenario.first.tap, caller=scenario.caller.tap)
    print(f"  ok: {scenario.checks} checks in {time.monotonic() - began:.0f} s", flush=True)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=PROGRAMS, action="append", help="run this program; can be repeated")
    parser.add_argument("--record", action="store_true", help="save the programs' requests in programs/requests")
    options = parser.parse_args()
    results = [play(program, options.record) for program in options.only or PROGRAMS]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
