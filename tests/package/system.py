"""Starts a temporary copy of the operating system. Tests install packages in the copy, so the machine itself does not
change."""
import atexit
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "functional"))

from musterd import eventually  # noqa: E402  the path is set above
from packages import ADMIN_TOKEN, CERTIFICATE  # noqa: E402

BOOT_SECONDS = 30
COMMAND_SECONDS = 120
NAMESPACES = ["--mount", "--pid", "--net", "--cgroup", "--uts", "--ipc"]


class Ended(AssertionError):
    """The copy ended before its first process was ready."""


class System:
    """Runs from `start` to `stop`. Its first process is systemd, or a process that does nothing, as in a container."""

    def __init__(self, systemd):
        self.kind = "with-systemd" if systemd else "without-systemd"
        self.folder = tempfile.mkdtemp(prefix="muster-package-")  # a mount point; only the copy sees its content
        self.cgroup, self.process, self.first = None, None, None
        atexit.register(self.stop)

    def start(self):
        self.cgroup = _new_cgroup(os.path.basename(self.folder))
        with open(self.folder + ".log", "wb") as log:
            self.process = subprocess.Popen([HERE / "boot", self.cgroup, self.folder, self.kind],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            eventually(BOOT_SECONDS, self._made, "the copy of the system", passing=Ended)
        except AssertionError as reason:
            self.stop(keep_log=True)
            output = Path(self.folder + ".log").read_text(encoding="utf-8", errors="replace")
            os.unlink(self.folder + ".log")
            raise AssertionError(f"{reason}; it output: {output}") from reason
        if self.kind == "with-systemd":
            # Services need journald, but `boot` has removed the units that would start it.
            self.run("systemctl", "start", "systemd-journald.service")
        return self

    def _made(self):
        # `boot` has replaced itself with `unshare`. Its child is the first process of the copy.
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        if self.process.poll() is not None:
            raise Ended(f"it ended with {self.process.returncode}")
        self.first = next(iter(children.read_text(encoding="ascii").split()), None)
        assert self.first, "no first process"
        done = self.run("test", "-e", "/run/throwaway/made", check=False)
        assert done.returncode == 0, done.stderr
        if self.kind == "with-systemd":
            state = self.run("systemctl", "is-system-running", check=False).stdout.strip()
            assert state in ("running", "degraded"), f"systemd reports {state!r}"

    def stop(self, keep_log=False):
        """Kills the first process. The kernel then kills all others, and removes the mounts and the network."""
        atexit.unregister(self.stop)
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        if self.cgroup is not None:
            eventually(BOOT_SECONDS, lambda: _remove_cgroup(self.cgroup), "the end of its processes")
        if os.path.isdir(self.folder):
            os.rmdir(self.folder)
        if not keep_log and os.path.exists(self.folder + ".log"):
            os.unlink(self.folder + ".log")
        self.process = self.cgroup = None

    # ---------------------------------------------------------------------------------------------- commands

    def command(self, *words):
        return ["nsenter", "--target", self.first, *NAMESPACES, "--root", "--wd", "env", "-i",
                "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", *words]

    def run(self, *words, check=True, input=None):  # pylint: disable=redefined-builtin
        done = subprocess.run(self.command(*words), input=input, stdin=None if input else subprocess.DEVNULL, text=True,
                              capture_output=True, check=False, timeout=COMMAND_SECONDS)
        if check and done.returncode != 0:
            raise AssertionError(f"{' '.join(words)} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
        return done

    def spawn(self, *words):
        return subprocess.Popen(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                stderr=subprocess.PIPE, text=True)

    def read(self, path):
        return self.run("cat", path).stdout

    def write(self, path, text):
        self.run("tee", path, input=text)

    def copy_in(self, path):
        """Copies a file of this machine to /tmp of the copy. Returns the new path."""
        inside = f"/tmp/{os.path.basename(path)}"
        with open(path, "rb") as source:
            subprocess.run(self.command("tee", inside), stdin=source, stdout=subprocess.DEVNULL, check=True)
        return inside

    def exists(self, path):
        return self.run("test", "-e", path, check=False).returncode == 0

    def install(self, path, *options):
        """Runs `dpkg --install`, and returns the output."""
        done = self.run("dpkg", *options, "--install", self.copy_in(path))
        return done.stdout + done.stderr

    def request(self, method, target, body=None, port=8761, plain=False, token=None):
        """Sends a request, and returns (status, text). Raises AssertionError if there is no response. Unless it is
        `plain`, it uses TLS, and `token` or else the one that the package has made."""
        words = ["curl", "-sS", "-m", "10", "-X", method, "-w", "\n%{http_code}",
                 f"{'http' if plain else 'https'}://127.0.0.1:{port}{target}"]
        if not plain:
            words += ["--cacert", CERTIFICATE, "--oauth2-bearer", token or self.read(ADMIN_TOKEN).strip()]
        if body is not None:
            words += ["-d", json.dumps(body)]
        text, _, status = self.run(*words).stdout.rpartition("\n")
        return int(status), text

    def await_ready(self, port=8761, plain=False):
        def ready():
            status, text = self.request("GET", "/readyz", port=port, plain=plain)
            assert status == 200, text
        eventually(BOOT_SECONDS, ready, "/readyz")

    def changes(self):
        """Returns the paths that exist only in the copy, and `-PATH` for each path that was deleted there."""
        out = set()
        for line in self.run("find", "/run/throwaway", "-path", "*/upper-*", "-printf", "%y %P\n").stdout.splitlines():
            kind, _, found = line.partition(" ")
            part, _, rest = found.removeprefix("upper").partition("/")
            path = os.path.join(part.replace("-", "/"), rest)
            if kind == "c":  # overlayfs marks a deleted file like this
                out.add("-" + path)
            elif not os.path.lexists(path):
                out.add(path)
        return out


def why_impossible():
    """Returns the reason why this machine cannot run the tests, or an empty string if it can."""
    if os.geteuid() != 0:
        return "it needs root."
    try:
        System(systemd=True).start().stop()
    except (AssertionError, OSError) as reason:
        return f"a copy of this system could not be started: {reason}"
    return ""


def _cgroup_mount():
    with open("/proc/self/mounts", encoding="utf-8") as mounts:
        for line in mounts:
            _, where, kind, *_ = line.split(" ")
            if kind == "cgroup2":
                return where
    raise OSError("no control groups of version 2 are mounted")


def _new_cgroup(name):
    with open("/proc/self/cgroup", encoding="utf-8") as groups:
        own = next(line.rstrip("\n")[len("0::"):] for line in groups if line.startswith("0::"))
    path = os.path.join(_cgroup_mount() + own, name)
    os.mkdir(path)
    return path


def _remove_cgroup(path):
    """Removes the control group and those below it. Raises OSError while a process is in one of them."""
    for folder, _, _ in os.walk(path, topdown=False):
        os.rmdir(folder)
