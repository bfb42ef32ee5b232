"""Goal: the workers of one server share a registration, and only the last one cancels it. Method: forked processes
register the same instance, and report their requests instead of sending them."""
import multiprocessing
import os
import tempfile
import unittest
import warnings

import muster

from .support import A, Script

PATIENCE_S = 30
FORKS = multiprocessing.get_context("fork")


def work(pipe, folder, port, status):
    def respond(method, url, document):
        if method != "GET":
            path, _, incarnation = url.partition("/instances/")[2].partition("?incarnation=")
            document = document or {}
            pipe.send((f"{method} {path} {document.get('status')}", int(incarnation or document["incarnation"])))
        return 200, {"lease": {"interval_s": 600}}

    tempfile.tempdir = folder
    client = muster.Client(nodes=[A], transport=Script(respond), drain_ms=1, stop_timeout_ms=60_000)
    client.clock.shift_ms = os.getpid() * 1000  # so that each process would have its own incarnation
    registration = client.register("s", "a", port, address="127.0.0.1", status=status)
    while pipe.recv() == "up":
        registration.up()
    client.close()
    pipe.send(("closed", 0))


class WorkersTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.processes = folder.name, []

    def start(self, port=80, status="UP"):
        pipe, other_end = FORKS.Pipe()
        self.addCleanup(pipe.close)
        process = FORKS.Process(target=work, args=(other_end, self.folder, port, status))
        with warnings.catch_warnings(), other_end:
            warnings.simplefilter("ignore")  # Python warns about forks
            process.start()
        self.addCleanup(process.join)
        self.addCleanup(process.kill)
        self.processes.append(process)
        return pipe

    def expect(self, worker, wanted):
        """Returns the incarnation of the request. Skips heartbeats that are not wanted."""
        while True:
            self.assertTrue(worker.poll(PATIENCE_S), wanted)
            request, incarnation = worker.recv()
            if request == wanted or "renew" not in request:
                self.assertEqual(request, wanted)
                return incarnation

    def test_only_the_last_worker_drains_and_cancels(self):
        for leaves_first in (0, 1):
            workers = [self.start(), self.start()]
            self.assertEqual(len({self.expect(one, "PUT a UP") for one in workers}), 1, "one incarnation")
            first, last = workers.pop(leaves_first), workers.pop()
            first.send("close")
            self.expect(first, "closed")
            last.send("close")
            for request in ("PUT a/status OUT_OF_SERVICE", "DELETE a None", "closed"):
                self.expect(last, request)
            self.assertEqual(os.listdir(self.folder), [])

    def test_a_worker_that_starts_does_not_stop_the_calls_to_the_others(self):
        incarnation = self.expect(self.start(), "PUT a UP")
        new = self.start(status="STARTING")
        self.assertEqual(self.expect(new, "PUT a/renew None"), incarnation)
        new.send("up")
        self.assertEqual(self.expect(new, "PUT a UP"), incarnation)

    def test_killed_workers_and_other_ports_share_nothing(self):
        incarnations = [self.expect(self.start(), "PUT a UP"), self.expect(self.start(port=81), "PUT a UP")]
        self.processes[0].kill()
        self.processes[0].join()
        incarnations.append(self.expect(self.start(), "PUT a UP"))
        self.assertEqual(len(set(incarnations)), 3)

    def test_a_worker_without_a_temporary_folder_registers_alone(self):
        self.folder = os.path.join(self.folder, "missing")
        worker = self.start()
        self.expect(worker, "PUT a UP")
        worker.send("close")
        self.expect(worker, "PUT a/status OUT_OF_SERVICE")
