"""Starts, measures and stops the servers that tests and benchmarks talk to. `Musterd` is the one way to run a node.

Each server is a child process that logs to a file. It can be pinned to one core, and is stopped by its process id.
"""
import atexit
import contextlib
import http.client
import os
import random
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from waiting import TimedOut, until

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("MUSTER_CACHE", ROOT / "build" / "interop-cache"))
TICKS = os.sysconf("SC_CLK_TCK")
# The kernel uses higher ports for outgoing connections. So while a node is down, no connection can take its port.
PORTS = range(12000, 32000)
FAULT = re.compile(r"(Address|Thread|Leak|Memory)Sanitizer|runtime error:|terminate called|Assertion .* failed|"
                   r"please report (this|it)|a (request|gRPC) handler failed")
EXCEPTIONS = re.compile(r"^muster_http_handler_exceptions_total (\S+)$", re.MULTILINE)

reservations = []  # kept until this process ends
suspects = set()  # the nodes that run, or have had a fault


class StartFailed(AssertionError):
    """A server did not become ready. The message ends with the last lines of its log."""


class NodeFailed(AssertionError):
    """A node has ended by itself or with an error, or has reported an internal error."""


def free_port():
    """Reserves a port for this process, even while no daemon listens on it. An abstract socket with the number in its
    name tells other tests that the port is taken."""
    while True:
        port = random.choice(PORTS)
        reservation = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError), socket.socket() as probe:
            reservation.bind(f"\0muster-test-port-{port}")
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind(("127.0.0.1", port))
            reservations.append(reservation)
            return port
        reservation.close()


def find_musterd():
    """The daemon to test: $MUSTERD, or the release build."""
    path = Path(os.environ.get("MUSTERD", ROOT / "build" / "release" / "bin" / "musterd"))
    if not path.exists():
        raise StartFailed(f"{path} does not exist: build it with `cmake --build build/release --target musterd`, "
                          "or name another one in MUSTERD")
    return path.absolute()


class Process:
    """One server process. `name` is what reports call it, `base` the Eureka root without a slash at its end."""

    name = "server"
    host = "127.0.0.1"
    ready_within, stop_within = 60.0, 20.0
    look_s = 0.002  # between two calls of `ready`; benchmarks report the time of the start
    environment = {}  # further variables
    wrapper = ()  # the words before its command
    inherited = ()  # file descriptors
    tied = "TERM"  # the signal that it gets when the thread that started it ends, or this program is killed; or None

    def __init__(self, directory, core=None, port=None):
        self.directory = Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.core = core
        self.port = port
        self.process = None
        self.started = None  # the time of the launch, until the process is stopped
        self.start_seconds = None

    def command(self):
        raise NotImplementedError

    def ready(self):
        raise NotImplementedError

    @property
    def base(self):
        return f"http://{self.host}:{self.port}/eureka"

    @property
    def log(self):
        return self.directory / f"{self.name}.log"

    def start(self):
        self.launch()
        return self.wait_ready()

    def launch(self):
        """Starts the process, and does not wait."""
        if self.port is None:
            self.port = free_port()
        pin = ["taskset", "-c", str(self.core)] if self.core is not None else []
        tied = ["setpriv", "--pdeathsig", self.tied] if self.tied else []
        began = time.monotonic()
        with open(self.log, "ab") as output:
            self.process = subprocess.Popen([*tied, *pin, *self.wrapper, *self.command()], stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=output, env=self.whole_environment(),
                                            pass_fds=self.inherited, start_new_session=bool(self.tied))
        self.started = began

    def wait_ready(self):
        self.wait_for_start(self.ready)
        self.start_seconds = time.monotonic() - self.started
        return self

    def wait_for_start(self, condition):
        """Kills the process if the condition does not come true."""
        with contextlib.suppress(TimedOut):
            until(self.started + self.ready_within - time.monotonic(), lambda: not self.up() or condition(), "the start",
                  pause=self.look_s)
            if self.up():
                return
        self.give_up()
        raise StartFailed(f"{self.name} did not become ready; its log {self.log} ends:\n{self.log_tail()}")

    def give_up(self):
        self.kill()

    def whole_environment(self):
        # musterd reads variables named MUSTER_... as settings, so it must not get those of the tests.
        rest = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
        return {**rest, "LC_ALL": "C.UTF-8", **self.environment}

    def log_tail(self, count=25):
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-count:])

    def up(self):
        return self.process is not None and self.process.poll() is None

    def signal(self, number):
        self.process.send_signal(number)

    def stop(self, at_once=False):
        """Ends the process and returns its exit code, or None if it was stopped before."""
        if not self.started:
            return None
        self.signal(signal.SIGKILL if at_once else signal.SIGTERM)
        try:
            self.process.wait(timeout=self.stop_within)
        except subprocess.TimeoutExpired:
            self.process.kill()
        self.started = None
        return self.process.wait()

    def kill(self):
        self.stop(at_once=True)

    def clean(self):
        """Ends the process quickly, when the test no longer needs it."""
        self.kill()

    def pause(self):
        self.signal(signal.SIGSTOP)

    def resume(self):
        self.signal(signal.SIGCONT)

    def pid(self):
        """The process whose CPU time and memory are measured."""
        return self.process.pid

    def cpu_seconds(self):
        """The user and system time that all threads of the process have used so far."""
        fields = Path(f"/proc/{self.pid()}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / TICKS

    def resident_bytes(self):
        match = re.search(r"VmRSS:\s+(\d+) kB", Path(f"/proc/{self.pid()}/status").read_text())
        return int(match.group(1)) * 1024

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    def answers(self, path):
        """Whether a GET of the path returns 200 now."""
        return self.page(path) is not None

    def connection(self, timeout):
        """Returns a connection, and the headers that requests need."""
        return http.client.HTTPConnection(self.host, self.port, timeout=timeout), {}

    def page(self, path):
        """The text that a GET of the path returns with 200 now, or None."""
        connection, headers = self.connection(timeout=5)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connection):
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            if response.status == 200:
                return response.read().decode(errors="replace")
        return None


class Musterd(Process):
    """A node. These are faults: an end that the test did not ask for, an exit code other than 0 that the test did not
    take with `wait`, a line of the log that matches FAULT, and an internal error in the node's metrics.

    Each start and end raises NodeFailed if there has ever been one. Tests may catch that, or never end their node, so
    this program also exits with 1 after a fault. A subclass with TLS or tokens overrides `connection` or `page`."""

    name = "musterd"
    ready_within, stop_within = 20.0, 60.0

    def __init__(self, directory, core=None, port=None, options=()):
        super().__init__(directory, core, port)
        self.options = list(options)
        self.executable = None  # the words that start another program than find_musterd()
        self.data_dir = str(self.directory / "data")  # None makes a node that stores nothing
        self.faults, self.signals = [], set()
        self._lines, self._read_bytes, self._reading = [], 0, threading.Lock()

    def command(self):
        data = ["--data-dir", self.data_dir] if self.data_dir else ["--in-memory"]
        return [*(self.executable or [str(find_musterd())]), *self.own_options(), *data, *self.options]

    def own_options(self):
        return ["--listen", f"{self.host}:{self.port}"]

    def ready(self):
        return self.answers("/readyz")

    def launch(self):
        if self.started:  # nobody has looked at the end of the earlier process
            self.wait(0, takes_errors=False)
        self.check()
        self._lines, self.signals = [], set()
        self._read_bytes = self.log.stat().st_size if self.log.exists() else 0
        super().launch()
        suspects.add(self)

    def signal(self, number):
        if self.up():
            self.signals.add(number)
            super().signal(number)

    def stop(self, at_once=False):
        """A kill must act at once, so it skips the metrics. Internal errors are still found in the log."""
        if not at_once:
            self._read_metrics()
        return self._judge(super().stop(at_once))

    def clean(self):
        self._read_metrics()
        self.kill()

    def wait(self, seconds=None, takes_errors=True):
        """Returns the exit code, which the test must check. An end by a signal that it did not send is still a fault."""
        code = self.process.wait(self.stop_within if seconds is None else seconds)
        self._judge(super().stop(), takes_errors)
        return code

    def give_up(self):
        """A node may refuse to start; the test learns that from StartFailed."""
        self._judge(super().stop(at_once=True), takes_errors=True)

    def check(self):
        if self.faults:
            raise NodeFailed(self.report())

    def report(self):
        return "\n".join(["a node has failed:", *self.faults[:10], f"Its log {self.log} ends:", self.log_tail(80)])

    @property
    def lines(self):
        """The log since the last start."""
        self._read_log()
        return self._lines

    def log_tail(self, count=25):
        return "\n".join(self.lines[-count:])

    def _read_log(self):
        with self._reading, contextlib.suppress(FileNotFoundError), open(self.log, "rb") as log:
            log.seek(self._read_bytes)
            for raw in log:
                if not raw.endswith(b"\n") and self.started:  # the node is still writing this line
                    break
                self._read_bytes += len(raw)
                self._lines.append(line := raw.decode("utf-8", "replace").rstrip("\n"))
                if FAULT.search(line):
                    self.faults.append(line)

    def _read_metrics(self):
        if self.up():
            self.resume()
            page = self.page("/metrics")
            if page is not None and (found := EXCEPTIONS.findall(page)) != ["0"]:
                self.faults.append(f"its count of internal errors is {found}")

    def _judge(self, code, takes_errors=False):
        """Notes the faults of a process that has just ended with this code. None means that none has."""
        if code is not None:
            self._read_log()
            asked = {0: {signal.SIGTERM, signal.SIGINT}, -signal.SIGKILL: {signal.SIGKILL}}.get(code, set())
            if not (asked & self.signals or takes_errors and code >= 0):
                self.faults.append(f"it ended with {code}, after the signals {sorted(map(int, self.signals))}")
            if not self.faults:
                suspects.discard(self)
        self.check()
        return code


@atexit.register
def fail_after_any_fault():
    for node in list(suspects):
        with contextlib.suppress(NodeFailed):
            Musterd.clean(node)
    if suspects:
        sys.stdout.flush()
        print(*(f"FAILED: {node.report()}" for node in suspects), sep="\n", file=sys.stderr, flush=True)
        os._exit(1)  # sys.exit has no effect here


class Group:
    """Servers that run together during a `with` block."""

    def __init__(self, nodes):
        self.nodes = list(nodes)

    def __getitem__(self, number):
        return self.nodes[number]

    def __enter__(self):
        return self.start()

    def start(self):
        try:
            for node in self.nodes:  # all at the same time, because a node that starts alone waits for the others
                node.launch()
            for node in self.nodes:
                node.wait_ready()
            self.wait_linked()
        except BaseException:
            self.clean()
            raise
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.together(lambda node: node.stop())
        finally:
            self.clean()

    def wait_linked(self):
        """A subclass waits here until its servers work together."""

    def clean(self):
        self.together(lambda node: node.clean())

    def together(self, action, nodes=None):
        """Calls `action` for all nodes at the same time, even if it fails for one."""
        nodes = self.nodes if nodes is None else nodes
        with ThreadPoolExecutor(max(len(nodes), 1)) as pool:
            calls = [pool.submit(action, node) for node in nodes]
        return [call.result() for call in calls]


class Spring(Process):
    """The Spring Cloud Netflix Eureka Server built from tests/interop/eureka-server."""

    name = "spring"
    ready_within = 180.0

    def __init__(self, directory, core=None, port=None, options=()):
        super().__init__(directory, core, port)
        self.options = list(options)

    def command(self):
        return ["java", "-jar", str(CACHE / "eureka-server" / "eureka-server.jar"), f"--server.port={self.port}",
                *self.options]

    def ready(self):
        return self.answers("/eureka/apps")


class Nginx(Process):
    """Debian's nginx with one worker: the upper bound for such requests."""

    name = "nginx"
    ready_within = 10.0

    def __init__(self, directory, core=None, port=None, locations="", connections=1024):
        super().__init__(directory, core, port)
        self.locations = locations
        self.connections = connections

    def command(self):
        files = self.directory / "files"
        files.mkdir(exist_ok=True)
        configuration = self.directory / "nginx.conf"
        configuration.write_text(f"""
            daemon off; worker_processes 1; pid {self.directory}/nginx.pid; error_log {self.directory}/error.log warn;
            user root;
            events {{ worker_connections {self.connections}; }}
            http {{
              access_log off; keepalive_requests 1000000000; keepalive_timeout 3600; sendfile on; tcp_nopush on;
              open_file_cache max=100 inactive=3600s; default_type application/json;
              types {{ application/xml xml; application/json json; }}
              client_body_temp_path {self.directory}/body; proxy_temp_path {self.directory}/proxy;
              fastcgi_temp_path {self.directory}/fastcgi; uwsgi_temp_path {self.directory}/uwsgi;
              scgi_temp_path {self.directory}/scgi;
              server {{
                listen 127.0.0.1:{self.port};
                location = /ready {{ return 200; }}
                location /files/ {{ root {self.directory}; gzip_static on; }}
                {self.locations}
              }}
            }}""", encoding="utf-8")
        return ["nginx", "-p", str(self.directory), "-c", str(configuration)]

    def ready(self):
        return self.answers("/ready")

    def pid(self):
        """The worker process. nginx's master process handles no requests."""
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        return int(children[0])
