"""A base for tests of `muster register`: runs it around wrapped_program.py, with a real node."""
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import musterd
from servers import FAULT

MUSTER = str(Path(musterd.binary()).with_name("muster"))
PROGRAM = [sys.executable, "-S", str(Path(__file__).with_name("wrapped_program.py"))]
SOON_S = 30
AS_PID_1 = ["--pid", "--kill-child", "--mount-proc"]  # options of unshare
SCRIPT = ["sh", "-c", '"$@"; exit', "sh"]
NO_PROBES = "[crash_detection]\nenabled = false\n"


def children_of(pid):
    stats = (read_stat(path.name) for path in Path("/proc").glob("[0-9]*"))
    return [stat["pid"] for stat in stats if stat and stat["parent"] == pid]


def read_stat(pid):
    try:
        state, parent = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[:2]
    except OSError:
        return None
    return {"pid": int(pid), "state": state.decode(), "parent": int(parent)}


def has_ended(pid):
    return (read_stat(pid) or {"state": "Z"})["state"] == "Z"


class Wrapper:
    """One `muster register`, in a session of its own."""

    def __init__(self, command, environment, stdin):
        self.folder = tempfile.TemporaryDirectory(prefix="muster-test-")
        self.out, self.err = Path(self.folder.name, "out"), Path(self.folder.name, "err")
        with self.out.open("wb") as out, self.err.open("wb") as err:
            self.process = subprocess.Popen(command, env=environment, stdin=stdin, stdout=out, stderr=err, bufsize=0,
                                            start_new_session=True)
        self.pid = self.process.pid

    def tell(self, line):
        self.process.stdin.write(f"{line}\n".encode())

    def printed(self):
        return self.out.read_text(encoding="utf-8").splitlines()

    def log(self):
        return self.err.read_text(encoding="utf-8")

    def signal(self, number):
        os.kill(self.pid, number)

    def wait(self):
        return self.process.wait(SOON_S)

    def end(self):
        with self.process:
            self.process.kill()
        log = self.log()
        self.folder.cleanup()
        assert not FAULT.search(log), log


class RegisterTest(musterd.DaemonTest):
    config = NO_PROBES

    def setUp(self):
        self.service = self.id().rpartition(".")[2].replace("_", "-")
        self.port = self.reserve_port()

    def reserve_port(self):
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    def variables(self):
        return {"MUSTER_NODES": f"http://127.0.0.1:{self.daemon.port}"}

    def wrap(self, *options, program=None, before=(), variables=None, stdin=subprocess.PIPE):
        """`program`: by default wrapped_program.py, and the call returns when that runs."""
        words = [*PROGRAM, str(self.port)] if program is None else program
        command = [*before, MUSTER, "register", self.service, "--port", str(self.port), *options]
        kept = {name: value for name, value in os.environ.items() if not name.startswith(("MUSTER_", "POD_IP"))}
        wrapper = Wrapper(command + (["--", *words] if words else []), kept | self.variables() | (variables or {}),
                          stdin)
        self.addCleanup(wrapper.end)
        if program is None:
            self.prints(wrapper, "started")
        return wrapper

    def wrap_up(self, *options, **more):
        wrapper = self.wrap(*options, **more)
        wrapper.tell("listen 127.0.0.1")
        self.logs(wrapper, " is UP at ")
        return wrapper

    def instances(self):
        reply = self.daemon.get(f"/v1/services/{self.service}")
        return json.loads(reply.text)["instances"] if reply.status == 200 else []

    def becomes(self, *statuses):
        """Waits until the service has instances with just these statuses, and returns the first."""
        def look():
            found = self.instances()
            self.assertEqual(tuple(one["status"] for one in found), statuses)
            return found[0] if found else None
        return musterd.eventually(SOON_S, look)

    def prints(self, wrapper, line):
        musterd.eventually(SOON_S, lambda: self.assertIn(line, wrapper.printed(), wrapper.log()))

    def logs(self, wrapper, text):
        musterd.eventually(SOON_S, lambda: self.assertIn(text, wrapper.log()))

    def signals_of(self, wrapper):
        """The signals that the program has got. SIGRTMIN is delivered after all that were sent before it."""
        wrapper.signal(signal.SIGRTMIN)
        self.prints(wrapper, "SIGRTMIN")
        return [line for line in wrapper.printed() if line.startswith("SIG") and line != "SIGRTMIN"]
