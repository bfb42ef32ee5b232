#!/usr/bin/env python3
"""Goal: Micronaut, Armeria, Stork, Spring Boot Admin and the crate eureka-client work, also with native instances.
Method: send the requests that were recorded from them, byte for byte, and check each document by the rules of its
reader. tests/interop/programs/README.md says how to record them again."""
import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import readers
import strict

RECORDINGS = Path(__file__).resolve().parents[2] / "interop" / "programs" / "requests"
SERVICES = ("GUESTS", "ODD", "CROWD")  # the native services that callers ask for
REGISTER, RENEW, CANCEL = "POST ", r"PUT (?!\S*/status)", "DELETE "
REPORT_UP, REPORT_DOWN = r"PUT \S*/status\?value=UP", r"PUT \S*/status\?value=DOWN"


class Recorded(musterd.DaemonTest):
    config = "[crash_detection]\nenabled = false\n"  # the recorded ports do not belong to the test

    def begin(self, program):
        self.restart()
        self.recording = json.loads((RECORDINGS / f"{program}.json").read_text(encoding="ascii"))

    def request(self, pattern):
        (found,) = [request for request in self.recording["instance"] if re.match(pattern, request)]
        return found

    def send(self, request, status):
        with self.daemon.connect() as connection:
            connection.send_bytes(request.encode("latin-1"))
            return self.expect(connection.read(), status)

    def statuses(self):
        reply = self.daemon.get("/eureka/apps/BOOKS")
        return [] if reply.status == 404 else [one["status"] for one in strict.decode(reply)["BOOKS"]]


class Programs(Recorded):
    def play(self, program, *steps):
        self.begin(program)
        for service in SERVICES:
            for number, fields in enumerate(readers.ODD):
                self.expect(self.daemon.put(f"/v1/services/{service}/instances/n{number}", fields), 201)
        self.expect(self.daemon.put("/v1/services/caller/instances/c", {}), 201)
        self.send(self.request(REGISTER), 204)
        for step in steps:
            self.send(self.request(step), 200)
        musterd.eventually(strict.SETTLED_S, lambda: self.read_as(program), passing=strict.Bad)

    def read_as(self, program):
        counts = {}
        for request in self.recording["caller"]:
            document = strict.decode(self.send(request, 200))
            for app, instances in document.get("apps", document).items():
                counts[app] = len(instances)
                for one in instances:
                    readers.RULES[program](one)
        counts.pop("CALLER", None)  # only some programs read their own service
        self.assertEqual(counts, {"BOOKS": 1, **dict.fromkeys(SERVICES, len(readers.ODD))})

    def cancel(self):
        self.send(self.request(CANCEL), 200)
        self.assertEqual(self.statuses(), [])

    def test_micronaut(self):
        self.play("micronaut", RENEW, REPORT_UP)
        self.cancel()

    def test_armeria(self):
        self.play("armeria", RENEW)
        self.cancel()

    def test_armeria_learns_at_once_that_there_is_no_http2(self):
        self.begin("armeria")
        with self.daemon.connect() as connection:
            connection.send_bytes(self.request("PRI ").encode("latin-1"))
            self.expect(connection.read(), 400)
            connection.at_end()

    def test_stork(self):
        self.play("stork")

    def test_spring_boot_admin(self):
        self.play("admin", RENEW)
        self.cancel()

    def test_the_crate(self):
        self.play("crate", REPORT_UP, RENEW)
        self.cancel()


class OwnStatus(Recorded):
    def test_the_crate_starts_and_then_reports_up(self):
        self.begin("crate")
        self.send(self.request(REGISTER), 204)
        self.assertEqual(self.statuses(), ["STARTING"])
        for step in (REPORT_UP, RENEW):
            self.send(self.request(step), 200)
            self.assertEqual(self.statuses(), ["UP"])

    def test_micronaut_is_up_after_an_outage_that_was_longer_than_its_lease(self):
        self.begin("micronaut")
        self.send(self.request(REGISTER), 204)
        for step in (RENEW, REPORT_UP, REPORT_DOWN):
            self.send(self.request(step), 200)
        self.assertEqual(self.statuses(), ["DOWN"])
        # A shorter lease saves the wait. The body keeps its length.
        self.send(re.sub(r'InSecs":\d\d', 'InSecs": 1', self.request(REGISTER)), 204)
        musterd.eventually(60, lambda: self.assertEqual(self.statuses(), []), "the eviction")
        self.send(self.request(RENEW), 404)
        self.send(self.request(REPORT_UP), 404)
        self.send(self.request(REGISTER), 204)
        self.send(self.request(RENEW), 200)
        self.assertEqual(self.statuses(), ["UP"])


if __name__ == "__main__":
    musterd.main()
