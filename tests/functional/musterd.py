"""Runs the daemon under test on a free port. The environment variable MUSTERD has the path of the program."""
import contextlib
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))

import http_exchange
from servers import Musterd, find_musterd
from waiting import TimedOut, eventually, until  # noqa: F401  the suites import `eventually` from here

LISTENING = re.compile(r"\blistening\b.*\baddress=(\S+) port=(\d+)")
ANSWER_SECONDS = 10
START_SECONDS = 60  # enough for a daemon with sanitizers on a busy machine
STOP_SECONDS = 60
SKIPPED = 77  # SKIP_RETURN_CODE in CMakeLists.txt


def binary():
    return str(find_musterd())


class Daemon(Musterd):
    """A node in a temporary folder, with methods for requests. Use it in a `with` block, or call `clean` at the end.
    With `credentials` (tests/support/credentials.py), it uses TLS and tokens, and requests have the token `admin`."""

    ready_within, stop_within, look_s = 2 * START_SECONDS, STOP_SECONDS, 0.01
    tied = None  # tests start nodes in short-lived threads

    def __init__(self, *options, config=None, environment=None, listen="127.0.0.1:0", open_files=None, data_dir=None,
                 credentials=None):
        self.folder = tempfile.mkdtemp(prefix="muster-test-")
        super().__init__(self.folder, port=0, options=[*options, *(credentials.options() if credentials else [])])
        self.credentials = credentials
        self.config = config
        self.environment = environment or {}
        self.listen = listen
        self.data_dir = data_dir or self.data_dir
        if open_files:
            self.wrapper = ["prlimit", f"--nofile={open_files}:{open_files}"]

    # ---------------------------------------------------------------------------------------------- process

    def own_options(self):
        listen = ["--listen", self.listen] if self.listen else []
        return listen + ([] if self.config is None else ["--config", self.write_config(self.config)])

    def write_config(self, text):
        path = os.path.join(self.folder, "musterd.toml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def start(self, wait_ready=True):
        self.launch()
        return self.wait_ready() if wait_ready else self.wait_listening()

    def wait_listening(self):
        self.wait_for_start(lambda: self.logged(LISTENING))
        self.port = int(self.logged(LISTENING).group(2))
        return self

    def wait_ready(self):
        self.wait_listening()
        return super().wait_ready()

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.clean()
            raise

    def __exit__(self, *_):
        try:
            self.stop()
        finally:
            self.clean()

    def clean(self):
        try:
            super().clean()
        finally:
            shutil.rmtree(self.folder, ignore_errors=True)

    # ---------------------------------------------------------------------------------------------- log

    def logged(self, pattern):
        """The first match in the log, or None."""
        return next(filter(None, map(re.compile(pattern).search, self.lines)), None)

    def wait_for_log(self, pattern, seconds=30):
        """Waits for a log line that matches `pattern`, and returns the match."""
        with contextlib.suppress(TimedOut):
            until(seconds, lambda: not self.up() or self.logged(pattern), "the line")
        if match := self.logged(pattern):
            return match
        raise AssertionError(f"no log line matches {pattern!r}; the log ends:\n{self.log_tail()}")

    # ---------------------------------------------------------------------------------------------- requests

    def connect(self, **options):
        if self.credentials:
            options = {"tls": self.credentials.context, "token": self.credentials.admin, **options}
        return http_exchange.Connection(self.port, **{"host": self.host, **options})

    def page(self, path):
        with contextlib.suppress(OSError, http_exchange.Closed), self.connect(timeout=ANSWER_SECONDS) as connection:
            reply = connection.exchange("GET", path, {"Connection": "close"})
            return reply.text if reply.status == 200 else None
        return None

    def request(self, method, target, headers=None, body=None):
        with self.connect() as connection:
            return connection.exchange(method, target, {"Connection": "close", **(headers or {})}, body)

    def get(self, target, **headers):
        return self.request("GET", target, _headers(headers))

    def put(self, target, body=None, **headers):
        return self.request("PUT", target, _headers(headers), body)

    def post(self, target, body=None, **headers):
        return self.request("POST", target, _headers(headers), body)

    def delete(self, target, **headers):
        return self.request("DELETE", target, _headers(headers))

    def patch(self, target, body=None, **headers):
        return self.request("PATCH", target, _headers(headers), body)

    # ---------------------------------------------------------------------------------------------- resources

    def open_file_count(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))


class Diskless(Daemon):
    """A node without a data directory."""

    def __init__(self):
        super().__init__()
        self.data_dir = None


def _headers(given):
    """Converts keyword arguments to headers: `content_type` becomes Content-Type."""
    return {"-".join(word.capitalize() for word in name.split("_")): value for name, value in given.items()}


class DaemonTest(unittest.TestCase):
    """A test case that starts one daemon for all its tests, as `self.daemon`. `options` and `config` are its
    settings."""

    options, config, environment = (), None, None
    maxDiff = 4000

    @classmethod
    def setUpClass(cls):
        cls.daemon = Daemon(*cls.options, config=cls.config, environment=cls.environment)
        cls.daemon.__enter__()

    @classmethod
    def tearDownClass(cls):
        cls.daemon.__exit__(None, None, None)

    def restart(self):
        """Starts a new daemon. Use it if the instances of an earlier test would disturb the next one."""
        self.tearDownClass()
        self.setUpClass()

    def expect(self, reply, status):
        self.assertEqual(reply.status, status, f"{reply.headers} {reply.raw[:500]!r}")
        return reply


def exit_code(*results):
    """A skipped test is a failure in CI. Elsewhere, CTest reports its suite as skipped."""
    if not all(result.wasSuccessful() for result in results):
        return 1
    if not any(result.skipped for result in results):
        return 0
    if os.environ.get("CI") != "true":
        return SKIPPED
    print("With CI=true, a skipped test is a failure.", file=sys.stderr)
    return 1


def main(**options):
    sys.exit(exit_code(unittest.main(verbosity=2, exit=False, **options).result))
