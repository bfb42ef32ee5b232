"""Runs real musterd processes. Each has its own network namespace and its own disk."""
import contextlib
import http.client
import json
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))

import faulty_disk
import world
import wrong_clock
from servers import Musterd
from waiting import until

PORT, CONSUL_PORT, NACOS_PORT, DNS_PORT = 8761, 8500, 8848, 8600  # the namespaces belong to the test
CONFIG = """
[snapshot]
period_ms = 500
[self_preservation]
enabled = false
[retention]
tombstone_s = 600
[log]
level = "debug"
"""


class Node(Musterd):
    stop_within, tied = 30, "KILL"

    def __init__(self, number, folder, addresses, config=CONFIG):
        super().__init__(folder, port=PORT)
        self.number, self.name = number, f"node{number}"
        self.host = self.address = addresses[number]
        self.place = world.Place(self.address)
        self.wrapper, self.inherited = ["nsenter", f"--net=/proc/self/fd/{self.place.namespace}"], [self.place.namespace]
        self.folder = os.path.join(folder, f"node{number}")
        self.disk = faulty_disk.Disk(self.folder)
        self.data_dir = os.path.join(self.folder, "data")
        self.clock_path = os.path.join(folder, f"node{number}.clock")
        self.config_path = os.path.join(folder, "musterd.toml")
        self.peers = addresses
        self.boots = 0
        self.set_clock(0)
        with open(self.config_path, "w", encoding="utf-8") as file:
            file.write(config)

    # ---------------------------------------------------------------------------------------------- process

    def own_options(self):
        peers = [f"--peer={peer}:{PORT}" for peer in self.peers]
        return [*super().own_options(), "--insecure", "--config", self.config_path, *peers]

    def launch(self):
        disk, clock = self.disk.environment(), wrong_clock.following(self.clock_path, cache_s=1)
        self.environment = {**disk, **clock, "LD_PRELOAD": f"{disk['LD_PRELOAD']}:{clock['LD_PRELOAD']}"}
        super().launch()
        self.boots += 1

    def check(self):
        """A run goes on after a fault, and reports `faults` with its other findings."""

    @contextlib.contextmanager
    def standing_still(self):
        """Begins when all its threads have stopped."""
        self.pause()
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
        self.resume()

    def set_clock(self, seconds):
        wrong_clock.set_offset(self.clock_path, seconds)

    def fill_disk(self):
        self.disk.cause(faulty_disk.FULL)

    def free_disk(self):
        self.disk.repair()

    def log_of(self, text, count=40):
        with open(self.log, encoding="utf-8", errors="replace") as file:
            return [line.rstrip() for line in file if text in line][-count:]

    # ---------------------------------------------------------------------------------------------- requests

    def ask(self, method, target, body=None, timeout=2.0, port=PORT):
        """Returns (status, headers, document). The status is None if no response came; the node may still have executed
        the request."""
        connection = http.client.HTTPConnection(self.address, port, timeout=timeout)
        try:
            connection.request(method, target, None if body is None else json.dumps(body))
            reply = connection.getresponse()
            text = reply.read()
            found = json.loads(text) if text and "json" in (reply.getheader("Content-Type") or "") else None
            return reply.status, reply.headers, found
        except (OSError, http.client.HTTPException, ValueError):
            return None, {}, None
        finally:
            connection.close()

    def wait_listening(self, seconds):
        until(seconds, lambda: not self.up() or self.ask("GET", "/healthz")[0] == 200, f"the start of {self.name}", pause=0.02)
        if not self.up():
            raise RuntimeError(f"{self.name} does not start; its log ends:\n{self.log_tail()}")
