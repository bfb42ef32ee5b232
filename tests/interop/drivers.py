"""Starts the real clients, and sends them commands. clients/README.md describes the protocol."""
import json
import os
import queue
import subprocess
import threading
from pathlib import Path

from servers import CACHE, free_port
from tap import Tap

HERE = Path(__file__).resolve().parent


class DriverFailed(Exception):
    """A client ended, or did not respond in time."""


class Driver:
    """One client in its own process. With `launch`, it reaches musterd through a Tap."""

    def __init__(self, name, command, *, deltas, whole=0, misses_registrations=False, registers_status=False,
                 registers_unasked=False):
        self.name = name
        self.command = command
        self.deltas = deltas  # whether it reads deltas
        self.whole = whole  # how many full reads it may need for a new service, even if the server works correctly
        self.misses_registrations = misses_registrations  # whether it ignores those of known instances
        self.registers_status = registers_status  # whether it registers again to report its status
        self.registers_unasked = registers_unasked  # whether it also registers again when no server answers a heartbeat
        self.app = name.upper().replace("-", "") + "CLIENT"
        self.port = free_port()
        self.replies = queue.Queue()
        self.process = self.tap = self.id = self.log = None
        self.can = []

    def launch(self, server_port, directory):
        self.tap = Tap(server_port)
        self.start(self.tap.base, directory, {})

    def start(self, base, directory, environment):
        self.log = directory / f"{self.name}.log"
        own_log = directory / f"{self.name}-own.log"
        arguments = [part.format(base=base, app=self.app, vip=self.app.lower(), port=self.port, log=own_log)
                     for part in self.command]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *arguments], stdin=subprocess.PIPE, text=True,
                                            stdout=subprocess.PIPE, stderr=log,
                                            env=dict(os.environ, LC_ALL="C.UTF-8", **environment))
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self):
        for line in self.process.stdout:
            if line.startswith("{"):
                self.replies.put(json.loads(line))
            else:  # py-eureka-client logs here
                with open(self.log, "a", encoding="utf-8") as log:
                    log.write(line)
        self.replies.put(None)

    def wait_ready(self, seconds):
        answer = self._answer(seconds)
        self.id, self.can = answer["id"], answer["can"]

    def _answer(self, seconds=20):
        try:
            answer = self.replies.get(timeout=seconds)
        except queue.Empty:
            raise DriverFailed(f"{self.name} wrote nothing for {seconds} s; its log: {self.log}") from None
        if answer is None:
            raise DriverFailed(f"{self.name} ended; its log: {self.log}")
        return answer

    def ask(self, command):
        try:
            self.process.stdin.write(command + "\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            raise DriverFailed(f"{self.name} ended; its log: {self.log}") from None
        return self._answer()

    def find(self, app):
        return {one["id"]: one for one in self.ask(f"find {app}")["found"]}

    def quit(self):
        """Tells the client to deregister and end. Returns its exit code."""
        self.process.stdin.write("quit\n")
        self.process.stdin.close()
        try:
            return self.process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            raise DriverFailed(f"{self.name} did not end within 30 s; its log: {self.log}") from None

    def kill(self):
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        if self.tap is not None:
            self.tap.close()


JAVA = ["java", "-XX:TieredStopAtLevel=1", "-Xmx256m"]  # options for a quick start


def all_drivers():
    """Functions that create the drivers, by name. The folders under clients/ have the names and versions of the
    libraries."""
    node = ["node", str(CACHE / "js" / "driver.js"), "{base}", "{app}", "{port}"]
    python = [str(CACHE / "python" / "bin" / "python"), str(HERE / "clients" / "python" / "driver.py"), "{base}", "{app}", "{port}"]
    spring = [*JAVA, "-jar", str(CACHE / "spring-client" / "spring-client.jar"), "--driver.base={base}",
              "--spring.application.name={app}", "--driver.port={port}", "--driver.log={log}",
              "--eureka.instance.virtual-host-name={vip}"]
    netflix = [*JAVA, "-cp", f"{CACHE}/netflix-client/netflix-client.jar:{CACHE}/netflix-client/lib/*", "muster.interop.Driver",
               "{base}", "{app}", "{port}"]
    netflix_1 = [part.replace(f"{CACHE}/netflix-client/", f"{CACHE}/netflix-1-client/") for part in netflix]
    fargo = [str(CACHE / "go" / "driver"), "{base}", "{app}", "{port}"]
    return {
        "js": lambda: Driver("js", node, deltas=False),
        "js-delta": lambda: Driver("js-delta", [*node, "delta"], deltas=True, misses_registrations=True),
        "python": lambda: Driver("python", python, deltas=True, whole=1, registers_unasked=True),
        "go": lambda: Driver("go", [*fargo, "xml"], deltas=False),
        "go-json": lambda: Driver("go-json", [*fargo, "json"], deltas=False),
        "spring": lambda: Driver("spring", spring, deltas=True, registers_status=True),
        "netflix": lambda: Driver("netflix", netflix, deltas=True, registers_status=True),
        "netflix-1": lambda: Driver("netflix-1", netflix_1, deltas=True, registers_status=True),
    }
