"""Lets the worker processes of one server, such as gunicorn, share the registration of their port.

Otherwise the worker that started last would replace the others, and cancel for all of them when it is recycled. They
share a temporary file with their incarnation, and each holds a lock on it, which the kernel releases after a crash."""
import contextlib
import hashlib
import logging
import os
import sys
import tempfile
from collections.abc import Container

if sys.platform != "win32":
    import fcntl

TURN, MEMBERS = 0, 1  # the bytes to lock: one worker at a time joins or leaves, and all members share the second lock
FORKED_WITHOUT_EXEC = 0x40  # PF_FORKNOEXEC of Linux
LISTENING = "0A"  # the state of a socket in /proc/net/tcp
STATUS_AT, STATUS_BYTES = 40, 16  # where the file has the status, if one process sets it for all
HANDED_OVER = b"+"  # follows the incarnation in the file while the registration waits for the next worker
LOG = logging.getLogger("muster")


def is_worker() -> bool:
    """Whether this process may be one of several copies that its parent has made."""
    multiprocessing = sys.modules.get("multiprocessing")
    is_under_gunicorn = os.environ.get("SERVER_SOFTWARE", "").startswith("gunicorn")  # also where there is no /proc
    if is_under_gunicorn or (multiprocessing and multiprocessing.parent_process()):
        return sys.platform != "win32"
    return _is_forked()


def _is_forked() -> bool:
    try:
        with open("/proc/self/stat", "rb") as file:
            return bool(int(file.read().rpartition(b")")[2].split()[6]) & FORKED_WITHOUT_EXEC)
    except (OSError, ValueError, IndexError):
        return False


def gunicorn_listeners(ports: Container[object]) -> set[str]:
    """In a worker of gunicorn, the sockets that listen on these ports, as /proc names them. The master closes them
    before it stops the workers. Other servers may do so later, so their sockets do not tell whether they end."""
    found = set()
    is_gunicorn_worker = "gunicorn.arbiter" in sys.modules and _is_forked()  # with --preload, the master registers
    for table in ("tcp", "tcp6") if is_gunicorn_worker else ():
        with contextlib.suppress(OSError), open(f"/proc/net/{table}", encoding="ascii") as file:
            for _, address, _, state, *rest in map(str.split, file):
                if state == LISTENING and int(address.rpartition(":")[2], 16) in ports:
                    found.add(f"socket:[{rest[5]}]")
    return found


def has_open(pid: int, sockets: set[str]) -> bool:
    """Whether the process has one of these sockets. False if /proc does not show it."""
    with contextlib.suppress(OSError):
        for name in os.listdir(f"/proc/{pid}/fd") if sockets else ():
            with contextlib.suppress(FileNotFoundError):
                if os.readlink(f"/proc/{pid}/fd/{name}") in sockets:
                    return True
    return False


class Workers:
    """The children of one parent that register the same instance. Not thread-safe. If the file cannot be used, the
    process acts as if it were the only one."""

    def __init__(self, *instance: object, ports: Container[object] = (), file: int | None = None):
        """The keeper gives the `file` that uWSGI's master has made with `share_with_forks`."""
        self._name = hashlib.sha256(repr((os.getppid(), os.geteuid(), instance)).encode()).hexdigest()[:32]
        self._path = ""
        self._file = file
        self._master, self._listeners = os.getppid(), gunicorn_listeners(ports)
        self._has_handed_over = False

    def join(self, incarnation: int) -> int | None:
        """Returns the incarnation of the other workers. If there are none, later ones get this incarnation."""
        try:
            file = self._open()
            is_first = _is_alone(file) and os.pread(file, 1, 32) != HANDED_OVER
            shared = None if is_first else int(os.pread(file, 32, 0))
            self.share(shared or incarnation)
            fcntl.lockf(file, fcntl.LOCK_SH, 1, MEMBERS)
            fcntl.lockf(file, fcntl.LOCK_UN, 1, TURN)
        except (OSError, ValueError) as error:
            LOG.warning("muster: this worker cannot share its registration (%s), so it cancels for all workers when it "
                        "ends; set TMPDIR to a folder that it can write", error)
            self._close()
            return None
        return shared

    def share_with_forks(self, incarnation: int) -> None:
        """In place of `join`, for a process whose children will inherit this object. They never count as members."""
        try:
            if hasattr(os, "memfd_create"):
                self._file = os.memfd_create("muster-workers")
            else:
                with tempfile.TemporaryFile() as file:
                    self._file = os.dup(file.fileno())
        except OSError as error:
            LOG.warning("muster: the workers cannot learn of later changes to this registration: %s", error)
        self.share(incarnation)

    @property
    def file(self) -> int | None:
        return self._file

    def share_status(self, status: str) -> None:
        """Has an effect only after `share_with_forks`. Workers that have joined each set their own status."""
        if self._file is not None and not self._path:
            with contextlib.suppress(OSError):
                os.pwrite(self._file, status.encode().ljust(STATUS_BYTES), STATUS_AT)

    def status(self) -> str:
        """The one that was shared last, or an empty text."""
        if self._file is not None:
            with contextlib.suppress(OSError):
                return os.pread(self._file, STATUS_BYTES, STATUS_AT).decode().strip()
        return ""

    def share(self, incarnation: int) -> None:
        if self._file is not None:
            with contextlib.suppress(OSError):
                os.pwrite(self._file, b"%32d " % incarnation, 0)

    def incarnation(self) -> int | None:
        """The one that a worker has shared last."""
        if self._file is not None:
            with contextlib.suppress(OSError, ValueError):
                return int(os.pread(self._file, 32, 0))
        return None

    def leave(self, hands_over: bool = False) -> bool:
        """Returns whether other workers remain. With `hands_over`, those count too that the master will start, as long
        as it keeps the port."""
        if self._file is None:
            return False
        try:
            fcntl.lockf(self._file, fcntl.LOCK_EX, 1, TURN)
            if not _is_alone(self._file):
                return True
            if hands_over and has_open(self._master, self._listeners):
                os.pwrite(self._file, HANDED_OVER, 32)
                self._has_handed_over = True
                return True
            if self._path:
                os.unlink(self._path)
        except OSError as error:
            LOG.debug("muster: %s", error)
        finally:
            self._close()
        return False

    def takes_back(self) -> bool:
        """Whether the server has begun to end since this worker handed over, and no other worker is there to cancel.
        A signal to all processes can reach a worker before the master."""
        if not self._has_handed_over or has_open(self._master, self._listeners):
            return False
        self._has_handed_over = False
        with contextlib.suppress(OSError, ValueError):
            self._open()
            return not self.leave()
        self._close()
        return True

    def _open(self) -> int:
        """Opens the file, and waits for the turn."""
        self._path = os.path.join(tempfile.gettempdir(), f"muster-workers-{self._name}")
        while True:
            self._file = os.open(self._path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
            found = os.fstat(self._file)
            if found.st_uid != os.geteuid() or found.st_nlink > 1:
                raise ValueError(f"{self._path} is someone else's file")
            fcntl.lockf(self._file, fcntl.LOCK_EX, 1, TURN)
            if os.fstat(self._file).st_nlink:  # else the last worker has removed it meanwhile
                return self._file
            self._close()

    def _close(self) -> None:
        if self._file is not None:
            os.close(self._file)
        self._file = None


def _is_alone(file: int) -> bool:
    try:
        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, MEMBERS)
    except (BlockingIOError, PermissionError):
        return False
    return True
