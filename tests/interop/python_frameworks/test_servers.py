"""Goal: a program under gunicorn or uvicorn stays registered while it serves, and drains before it stops.
Method: runs shop.py in the real servers, with a real node, and reads the node's events."""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import httpx
from musterd import Daemon, eventually

from . import ROOT
from .instances import PATIENCE_S

FOR_EVER_MS = 600_000


class ServersTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Daemon())
        self.node.put("/v1/services/orders/instances/a", {"port": 1})
        self.listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.port = self.listener.getsockname()[1]
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.log = Path(self.folder, "log")

    def start(self, *arguments, drain_ms):
        environment = {"MUSTER_NODES": f"http://127.0.0.1:{self.node.port}", "DRAIN_MS": str(drain_ms),
                       "PORT": str(self.port), "LISTENER": str(self.listener.fileno()), "HOME": self.folder,
                       "TMPDIR": self.folder, "PYTHONPATH": f"{ROOT / 'client/python'}:{Path(__file__).parent}"}
        with self.log.open("w") as log:
            server = subprocess.Popen([sys.executable, "-B", "-m", *arguments], env=environment, cwd=self.folder,
                                      stderr=log, stdout=log, pass_fds=[self.listener.fileno()], start_new_session=True)

        def kill():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)
            server.wait()
        self.addCleanup(kill)
        self.soon_status("UP")
        return server

    def gunicorn(self, *options, drain_ms=0):
        return self.start("gunicorn", "-b", f"fd://{self.listener.fileno()}", *options, "shop:wsgi", drain_ms=drain_ms)

    def soon_status(self, wanted):
        status = lambda: self.node.get("/v1/services/shop/instances/s1").json()["status"]
        eventually(PATIENCE_S, lambda: self.assertEqual(status(), wanted, self.log.read_text()))

    def worker(self):
        """Sends a request, and returns the process that has served it."""
        worker, found = httpx.get(f"http://127.0.0.1:{self.port}/", timeout=PATIENCE_S, verify=False).text.split()
        self.assertEqual(found, "a")
        return worker

    def causes(self):
        return [one["cause"] for one in self.node.get("/v1/events?service=shop").json()["events"]]

    def check_drain(self, server):
        self.worker()
        server.terminate()
        self.soon_status("OUT_OF_SERVICE")
        for _ in range(3):
            self.worker()
        self.assertNotIn("cancelled", self.causes())
        self.assertNotRegex(self.log.read_text(), "Shutting down|Handling signal: term")
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertRegex(self.log.read_text(), "Shutting down")

    def test_preloaded_workers_find_services_and_serve_during_the_drain(self):
        self.check_drain(self.gunicorn("--preload", "-w", "2", "--max-requests", "1", drain_ms=FOR_EVER_MS))

    def test_recycled_workers_keep_the_registration_and_the_last_one_cancels(self):
        server = self.gunicorn("-w", "2")
        serving = []

        def wait_for_both():
            def attempt():
                serving.extend({self.worker()} - set(serving))
                self.assertEqual(len(serving), 2)
            eventually(PATIENCE_S, attempt)
        wait_for_both()
        before = self.causes()
        for _ in range(2):  # the second time, it is certainly the worker that has registered last
            recycled = serving.pop()
            os.kill(int(recycled), signal.SIGTERM)
            eventually(PATIENCE_S, lambda pid=recycled: self.assertFalse(Path("/proc", pid).exists()))
            wait_for_both()
        self.assertEqual(self.causes(), before)
        server.terminate()
        self.assertEqual(server.wait(PATIENCE_S), 0)
        self.assertEqual(self.causes()[-1], "cancelled")

    def test_workers_return_after_a_second_start_and_the_last_one_cancels(self):
        server, path, seen = self.gunicorn("-w", "2"), "/v1/services/shop/instances/s1", set()
        eventually(PATIENCE_S, lambda: (seen.add(self.worker()), self.assertEqual(len(seen), 2)))
        incarnation = self.node.get(path).json()["incarnation"] + 1
        self.node.put(path, {"incarnation": incarnation})
        self.node.delete(f"{path}?incarnation={incarnation}")
        self.soon_status("UP")
        server.terminate()
        self.assertEqual(server.wait(PATIENCE_S), 0)
        self.assertEqual(self.causes()[-2:], ["registered", "cancelled"])

    def test_a_worker_that_starts_while_the_server_is_replaced_serves_and_returns(self):
        self.gunicorn("--max-requests", "1")
        path = "/v1/services/shop/instances/s1"
        incarnation = self.node.get(path).json()["incarnation"] + 1
        self.node.put(path, {"incarnation": incarnation, "status": "STARTING"})
        self.assertEqual(len({self.worker() for _ in range(2)}), 2)
        self.soon_status("STARTING")
        self.node.delete(f"{path}?incarnation={incarnation}")
        self.soon_status("UP")

    def test_the_only_worker_hands_over_when_it_is_recycled(self):
        self.gunicorn("--max-requests", "1", drain_ms=10)
        before = self.causes()
        self.assertEqual(len({self.worker() for _ in range(2)}), 2)
        self.assertEqual(self.causes(), before)

    def test_a_reload_changes_nothing_and_the_end_cancels(self):
        server = self.gunicorn(drain_ms=10)
        before, old = self.causes(), self.worker()
        server.send_signal(signal.SIGHUP)
        eventually(PATIENCE_S, lambda: self.assertFalse(Path("/proc", old).exists()))
        self.worker()
        self.assertEqual(self.causes(), before)
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertEqual(self.causes()[-1], "cancelled")

    def test_a_worker_cancels_if_it_gets_the_signal_before_its_master(self):
        server = self.gunicorn(drain_ms=FOR_EVER_MS)
        os.kill(int(self.worker()), signal.SIGTERM)
        [shared] = Path(self.folder).glob("muster-workers-*")
        eventually(PATIENCE_S, lambda: self.assertTrue(shared.read_text().endswith("+")))
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertEqual((self.causes()[-1], shared.exists()), ("cancelled", False))

    def test_a_gevent_worker_drains_and_cancels(self):
        server = self.gunicorn("-k", "gevent", drain_ms=10)
        self.worker()
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertEqual(self.causes()[-1], "cancelled")
        self.assertNotIn("BlockingSwitchOutError", self.log.read_text())

    def test_uvicorn_serves_during_the_drain(self):
        self.check_drain(self.start("shop", drain_ms=FOR_EVER_MS))

    def test_uvicorn_shuts_down_after_the_cancel(self):
        server = self.start("uvicorn", "--fd", str(self.listener.fileno()), "shop:asgi", drain_ms=10)
        self.worker()
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertEqual(self.causes()[-1], "cancelled")
        self.assertIn("Finished server process", self.log.read_text())
