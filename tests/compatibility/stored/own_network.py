"""A network in which a test can listen on the ports that a recording names, whatever else runs on the machine."""
import fcntl
import os
import socket
import struct
import sys

import namespaces

SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def enter() -> None:
    """Starts this program again in a network namespace that has only the loopback interface."""
    if not os.environ.pop("HAS_OWN_NETWORK", ""):
        os.execvpe("unshare", [*namespaces.unshare_or_exit("--net"), sys.executable, *sys.orig_argv[1:]],
                   {**os.environ, "HAS_OWN_NETWORK": "1"})
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
