"""Starts the keeper, a process that renews leases where uWSGI's workers cannot, and hands registrations to it.

The master must have no thread (see uwsgi_fork.py), and has no hook in its loop. A fork would not do: `os.fork` fails in
a sub-interpreter, and the copy would hold the application's files and locks. So the keeper is a new program,
keeper_main.py. Its standard input is a socket, whose other side only the processes of the server have."""
import json
import logging
import os
import shutil
import socket
import subprocess
import sys

LENGTH_BYTES = 4  # a message begins with the length of its JSON
TAKEN, DECLINED = b"+", b"-"  # the replies of the keeper
TIMEOUT_S = 10  # a keeper that hangs must not stop the import
# The folder comes last, so that nothing in it hides the standard library.
PROGRAM = "import runpy, sys; sys.path.append(sys.argv[1]); runpy.run_module(sys.argv[2], run_name='__main__')"
LOG = logging.getLogger("muster")

_running: list[tuple[subprocess.Popen[bytes], socket.socket]] = []  # at most one


def hand_over(description: dict[str, object], shared_file: int) -> bool:
    """Returns whether the keeper has taken the registration. The description has the token, and the file only what
    `Workers` shares: the incarnation and the status."""
    message = json.dumps(description, default=os.fspath).encode()
    try:
        if not _running:
            _running.append(_start())
        _, connection = _running[0]
        socket.send_fds(connection, [len(message).to_bytes(LENGTH_BYTES, "big")], [shared_file])
        connection.sendall(message)
        if reply := connection.recv(1):
            return reply == TAKEN
        warn_of_absence("the process has ended")
    except OSError as error:
        warn_of_absence(str(error))
    return False


def warn_of_absence(why: str) -> None:
    LOG.warning("muster: the lease may end while uWSGI runs, since the client cannot renew it in a process of its own "
                "(%s); let `muster register` run the server", why)


def _start() -> tuple[subprocess.Popen[bytes], socket.socket]:
    folder, package = os.path.split(os.path.dirname(os.path.abspath(__file__)))
    command = [_interpreter(), "-I", "-S", "-B", "-c", PROGRAM, folder, f"{package}.keeper_main"]
    # With this option, uWSGI closes its output only after the import, and whoever has started it may wait for that.
    log = subprocess.DEVNULL if "daemonize2" in sys.modules["uwsgi"].opt else None
    ours, theirs = socket.socketpair()
    with theirs:
        ours.settimeout(TIMEOUT_S)
        theirs.setblocking(True)
        # In a session of its own, it misses signals for the server's group, which the server may survive.
        process = subprocess.Popen(command, stdin=theirs.fileno(), stdout=subprocess.DEVNULL, stderr=log,
                                   start_new_session=True)
    return process, ours


def _interpreter() -> str:
    """Under uWSGI, `sys.executable` is usually uWSGI itself."""
    name = f"python{sys.version_info.major}.{sys.version_info.minor}"
    found = shutil.which(name, path=os.path.join(sys.base_exec_prefix, "bin")) or shutil.which(name)
    if found is None:
        raise FileNotFoundError(f"{name} is not in PATH")
    return found


def _close_in_child() -> None:
    """A process that the application forks may outlive the server, and must not keep it registered."""
    for _, connection in _running:
        connection.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_in_child)
