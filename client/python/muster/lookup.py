"""Resolves host names within a time limit. getaddrinfo has none, so a thread calls it. A result that arrives late serves
the next caller."""
import os
import socket
import threading
import time

from . import uwsgi_fork
from .threads import start_thread

HOSTS_MAX = 256  # that are remembered
Address = tuple[socket.AddressFamily, tuple]  # the second part is for `connect`


class _Lookup:
    def __init__(self, found: list[Address]):
        self.found = found  # at first the result of the lookup before
        self.error = "no result in time"
        self.began, self.pid, self.ended = time.monotonic(), os.getpid(), threading.Event()

    def run(self, host: str) -> None:
        try:
            self.found = _resolve(host, 0)
        except (OSError, UnicodeError) as error:
            self.error = str(error)
            if getattr(error, "errno", None) != socket.EAI_AGAIN:  # else the name service has not responded
                self.found = []
        finally:
            self.ended.set()


_newest: dict[str, _Lookup] = {}


def addresses_of(host: str, port: int, seconds: float) -> list[Address]:
    """Returns the newest result, once the lookup has ended or has run for `seconds`. If there is an earlier result, waits
    only half as long. Raises OSError if there is no address."""
    try:
        found = _resolve(host, socket.AI_NUMERICHOST)
    except (socket.gaierror, UnicodeError):
        lookup = _running(host)
        lookup.ended.wait(lookup.began + seconds / (2 if lookup.found else 1) - time.monotonic())
        found = lookup.found
        if not found:
            raise OSError(f"cannot resolve {host}: {lookup.error}") from None
    return [(family, (address[0], port, *address[2:])) for family, address in found]


def _running(host: str) -> _Lookup:
    lookup = _newest.get(host)
    if lookup is None or lookup.ended.is_set() or lookup.pid != os.getpid():
        if len(_newest) >= HOSTS_MAX:
            _newest.clear()
        lookup = _newest[host] = _Lookup(lookup.found if lookup else [])
        if uwsgi_fork.is_pending():
            lookup.run(host)
            return lookup
        try:
            start_thread("muster-lookup", lookup.run, host)
        except RuntimeError:  # at the end of the program, Python starts no more threads
            lookup.run(host)
    return lookup


def _resolve(host: str, flags: int) -> list[Address]:
    return [(one[0], one[4]) for one in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=flags)]
