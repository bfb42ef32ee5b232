"""Talks to a process with clients, from go/, curator/ or eureka/. README.md has its commands."""
import json
import subprocess
import threading
import time

START_S = 60


class Failed(Exception):
    """The run says nothing about the system."""


class Agent:
    """`lines` has what it has printed."""

    def __init__(self, command, host, log):
        self.host, self.log, self.lines = host, log, []
        self.printed = threading.Condition()
        with open(log, "wb") as errors:
            self.process = subprocess.Popen([*host.inside, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            stderr=errors, bufsize=0, start_new_session=True)
        threading.Thread(target=self.collect, daemon=True).start()

    def collect(self):
        with open(self.process.stdout.fileno(), "rb", closefd=False) as lines:
            for line in lines:
                with self.printed:
                    self.lines.append(json.loads(line))
                    self.printed.notify()

    def having(self, key):
        return [line for line in self.lines if key in line]

    def failure(self, what):
        return Failed(f"a client {what}; its log ends:\n{self.log.read_text()[-1500:]}")

    def tell(self, line):
        try:
            self.process.stdin.write(f"{line}\n".encode())
        except BrokenPipeError:
            raise self.failure("has ended") from None

    def wait_for(self, key, count):
        """Waits until so many lines have this key, and returns the last."""
        deadline = time.monotonic() + START_S
        with self.printed:
            while len(self.having(key)) < count:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    raise self.failure(f"has not printed '{key}'")
                self.printed.wait(1)
        return self.having(key)[-1]

    def kill(self):
        self.process.kill()
        self.process.wait()
