"""The address that an instance registers with."""
import contextlib
import os
import socket
from typing import Optional, Sequence, Tuple
from urllib.parse import urlsplit

from .lookup import addresses_of


def choose(given: Optional[str], node: str, lookup_ms: float) -> Tuple[Optional[str], str]:
    """Returns the address to register, and its source: `given`, `MUSTER_ADDRESS`, `POD_IP` or `route`. If none is
    found, returns None and `caller`: the node then records the address from which the request comes. Resolving the name
    of the node takes at most `lookup_ms`."""
    if given:
        return given, "given"
    for name in ("MUSTER_ADDRESS", "POD_IP"):
        if os.environ.get(name):
            return os.environ[name], name
    address = route(node, lookup_ms)
    return (address, "route") if address else (None, "caller")


def route(node: str, lookup_ms: float) -> Optional[str]:
    """Returns the local address from which this host sends to the node. Connects a UDP socket, which sends no
    packet."""
    parts = urlsplit(node)
    with contextlib.suppress(OSError):
        for family, address in addresses_of(parts.hostname or "", parts.port or 80, lookup_ms / 1000):
            with contextlib.suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
                probe.connect(address)
                return str(probe.getsockname()[0]).partition("%")[0]
    return None


def open_port(address: Optional[str], ports: Sequence[int], limit_ms: float) -> Optional[Tuple[str, int]]:
    """Returns where one of the instance's ports accepts a connection. An address of another host may forward to this
    one, as that of a container's host does, so loopback counts then."""
    hosts = [address] if address and _is_local(address) else ["127.0.0.1", "::1", address]
    places = ((host, port) for host in hosts if host for port in ports)
    return next((place for place in places if connect_error(place, limit_ms) is None), None)


def connect_error(place: Tuple[str, int], limit_ms: float) -> Optional[OSError]:
    """Connects and closes again. Returns why that failed."""
    try:
        socket.create_connection(place, limit_ms / 1000).close()
    except OSError as error:
        return error
    return None


def _is_local(address: str) -> bool:
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
        probe.bind((address, 0))
        return True
    return False
