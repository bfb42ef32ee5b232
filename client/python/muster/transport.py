"""Sends an HTTP request to a node, and fails if the response is not complete in time. Opens a new connection for each
request, unless the caller keeps one. Does not follow redirects, and does not use proxies."""
import contextlib
import http.client
import io
import socket
import ssl
import time
from typing import Dict, Iterator, Mapping, Optional, Tuple
from urllib.parse import SplitResult, urlsplit

from .errors import HandshakeError, TransportError
from .lookup import addresses_of
from .response_head import FinalResponse
from .settings import RESPONSE_BYTES_MAX
from .version import VERSION

ADDRESSES_MAX = 4  # the client tries at most this many addresses of a host name
PIECE_BYTES = 65536
# The connection of the last request, by scheme and host, for the next one to that node. Only one thread may use it.
Kept = Dict[Tuple[str, str], socket.socket]


class Response:
    """Header names are in lower case."""

    def __init__(self, status: int, headers: Mapping[str, str], body: bytes):
        self.status, self.body = status, body
        self.headers: Dict[str, str] = {name.lower(): value for name, value in headers.items()}


def close_kept(kept: Kept) -> None:
    while kept:
        kept.popitem()[1].close()


class HttpTransport:
    """Safe to use from any thread. `tls` replaces the default context, which trusts the system's certificate
    authorities."""

    def __init__(self, tls: Optional[ssl.SSLContext] = None):
        self._tls = tls

    def request(self, method: str, url: str, headers: Mapping[str, str], body: Optional[bytes],
                connect_ms: float, total_ms: float, kept: Optional[Kept] = None) -> Response:
        """Raises TransportError if the response is not complete within `total_ms`. Uses the connection in `kept`, and
        leaves it there for the next request."""
        with self.open(method, url, headers, body, connect_ms, total_ms, kept) as opened:
            response = opened.complete()
            if kept is not None and response.status not in (401, 403):  # the lease is not renewed at this node
                opened.leave_to(kept)
            return response

    def open(self, method: str, url: str, headers: Mapping[str, str], body: Optional[bytes], connect_ms: float,
             total_ms: float, kept: Optional[Kept] = None) -> Opened:
        """Returns the response as soon as its headers have arrived. Use it in a `with` block. Raises TransportError if they
        do not arrive within `total_ms`."""
        deadline = time.monotonic() + total_ms / 1000
        parts = urlsplit(url)
        if kept is None:
            headers = {"Connection": "close", **headers}
        idle = kept.pop((parts.scheme, parts.netloc), None) if kept is not None else None
        if idle is not None:
            try:
                opened = Opened(parts, idle, deadline, method, headers, body)
                if opened.status != 408:  # some servers send it when they close an idle connection
                    return opened
                idle.close()
            except TransportError:
                if time.monotonic() >= deadline:
                    raise
                # The node has probably closed the idle connection, so the request is sent again on a new one.
        try:
            connected = self._connect(parts.scheme, parts.hostname or "", parts.port, connect_ms / 1000, deadline)
        except (OSError, UnicodeError) as error:
            kind = HandshakeError if isinstance(error, ssl.SSLError) else TransportError
            raise kind(f"{parts.netloc}: cannot connect: {error}") from error
        return Opened(parts, connected, deadline, method, headers, body)

    def _connect(self, scheme: str, host: str, port: Optional[int], connect_s: float, deadline: float) -> socket.socket:
        connect_by = min(deadline, time.monotonic() + connect_s)
        found = addresses_of(host, port or (443 if scheme == "https" else 80), _left(connect_by))[:ADDRESSES_MAX]
        last: OSError = OSError("the host name has no address")
        for number, (family, address) in enumerate(found):
            try:
                with socket.socket(family) as plain:  # this fails if the system lacks IPv6
                    plain.settimeout(_left(connect_by) / (len(found) - number))
                    plain.connect(address)
                    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    if scheme != "https":
                        return socket.socket(fileno=plain.detach())
                    plain.settimeout(_left(deadline))
                    return self._context().wrap_socket(plain, server_hostname=host.removesuffix("."))
            except OSError as error:
                last = error
        raise last

    def _context(self) -> ssl.SSLContext:
        """Created once, since it loads all certificate authorities of the system."""
        self._tls = self._tls or ssl.create_default_context()  # without a lock, which a fork could leave locked
        return self._tls


class Opened:
    """A response whose body has not arrived yet. Its methods raise TransportError if the time is over, or if the
    connection breaks."""

    def __init__(self, url: SplitResult, connected: socket.socket, deadline: float, method: str,
                 headers: Mapping[str, str], body: Optional[bytes]):
        """Sends the request. Closes the connection if no response begins."""
        self._url, self._connected, self._bounded = url, connected, _Bounded(connected, deadline)
        self._left = False  # whether the connection stays open for another request
        connection = http.client.HTTPConnection(url.hostname or "", url.port or (443 if url.scheme == "https" else 80))
        connection.sock = self._bounded  # type: ignore[assignment]
        connection.response_class = FinalResponse
        target = url.path + ("?" + url.query if url.query else "")
        try:
            with self._errors():
                connection.request(method, target, body=body, headers={"User-Agent": "muster-python/" + VERSION, **headers})
                self._response = connection.getresponse()
        except BaseException:
            self._connected.close()
            raise
        self.status = self._response.status

    def complete(self) -> Response:
        """Waits for the whole body."""
        with self._errors():
            content = self._response.read(RESPONSE_BYTES_MAX + 1)
            if len(content) > RESPONSE_BYTES_MAX:
                raise ValueError(f"the response is larger than {RESPONSE_BYTES_MAX} bytes")
            if self._response.length:
                raise ValueError("the response is incomplete")
        return Response(self.status, dict(self._response.getheaders()), content)

    def leave_to(self, kept: Kept) -> None:
        """Keeps the connection open after a complete response, if the node does so too."""
        if not self._response.will_close:
            close_kept(kept)
            kept[self._url.scheme, self._url.netloc] = self._connected
            self._left = True

    def wait_at_most(self, total_ms: float) -> None:
        """Replaces the time limit for everything that has not arrived yet."""
        self._bounded.deadline = time.monotonic() + total_ms / 1000

    def piece(self) -> bytes:
        """Waits for the next part of the body. Returns nothing at its end."""
        with self._errors():
            return self._response.read1(PIECE_BYTES)

    def interrupt(self) -> None:
        """Ends the response. Another thread may call this while `piece` waits."""
        with contextlib.suppress(OSError):
            socket.socket.shutdown(self._connected, socket.SHUT_RDWR)

    def __enter__(self) -> Opened:
        return self

    def __exit__(self, *_: object) -> None:
        if not self._left:
            self._connected.close()

    @contextlib.contextmanager
    def _errors(self) -> Iterator[None]:
        try:
            yield
        except (OSError, http.client.HTTPException, ValueError) as error:
            # With TLS 1.3, a node refuses the client's certificate only after the client has ended the handshake.
            kind = HandshakeError if isinstance(error, ssl.SSLError) and "ALERT" in str(error) else TransportError
            raise kind(f"{self._url.netloc}: no response: {error or type(error).__name__}") from error


def _left(deadline: float) -> float:
    left = deadline - time.monotonic()
    if left <= 0:
        raise TimeoutError("timed out")
    return left


class _Bounded(io.RawIOBase):
    """A socket with one deadline for all its reads and writes, so that a node that sends slowly cannot extend the
    request."""

    def __init__(self, connected: socket.socket, deadline: float):
        self.connected, self.deadline = connected, deadline

    def sendall(self, data) -> None:
        self.connected.settimeout(_left(self.deadline))
        self.connected.sendall(data)

    def makefile(self, *_args, **_keywords):
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer) -> int:
        self.connected.settimeout(_left(self.deadline))
        return self.connected.recv_into(buffer)

    def close(self) -> None:
        """Does nothing: `Opened` closes the socket."""
