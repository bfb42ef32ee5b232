"""A network in which a test can listen on the ports that a recording names, whatever else runs on the machine."""
import fcntl
import os
import socket
import struct
import sys

SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def enter() -> None:
    """Starts this program again in a network namespace that has only the loopback interface."""
    if not os.environ.pop("HAS_OWN_NETWORK", ""):
        as_root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        os.execvpe("unshare", ["unshare", *as_root, "--net", sys.executable, *sys.orig_argv[1:]],
                   {**os.environ, "HAS_OWN_NETWORK": "1"})
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
