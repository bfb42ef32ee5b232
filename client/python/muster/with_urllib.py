"""Requests to `http://orders/path` with urllib."""
from __future__ import annotations

import functools
import http.client
import re
import socket
import ssl
import urllib.request
from typing import TYPE_CHECKING, Any, Callable, Optional, Tuple
from urllib.error import URLError

from .attempts import Attempts, Router
from .by_name import ORIGIN, WHOLE_BODIES, KeyOf, service_in
from .call import Call
from .choice import Metadata
from .connection import Limited, seconds_of, send
from .errors import MusterError
from .outcomes import NETWORK_ERROR, SUCCESS, outcome_of
from .response_head import FinalResponse

if TYPE_CHECKING:
    from .client import Client

IPV4 = re.compile(r"[0-9.]+")


class ServiceHandler(urllib.request.AbstractHTTPHandler):
    """For `urllib`: `urllib.request.build_opener(muster.ServiceHandler(client)).open("http://orders/path", timeout=2)`. `key`
    returns the key of a URL, for consistent_hash. `tls` replaces the context of the opener. `metadata` is that of `Client.call`."""

    handler_order = 50  # before the handler for proxies: instances are called directly

    def __init__(self, client: Client, policy: Optional[str] = None, key: KeyOf = None, tls: Optional[ssl.SSLContext] = None,
                 metadata: Metadata = None):
        super().__init__()
        self._router, self._tls = Router(client, policy, key, metadata), tls
        self._default_tls = functools.lru_cache(1)(lambda create: create())  # creating a context reads files

    def http_open(self, request: urllib.request.Request) -> Any:
        """Returns None if the request does not go to a service; then the next handler sends it."""
        url = request.full_url
        if service_in(url) is None:
            return None
        limit = seconds_of(request.timeout)
        try:
            attempts = Attempts(self._router, url, request.get_method(), not isinstance(request.data, WHOLE_BODIES), limit, limit)
        except MusterError as error:
            raise URLError(error) from error
        response = send(attempts, lambda: self._attempt(request, attempts), Response.close)
        location = attempts.location_by_name(response.status, response.headers["Location"])
        if location is not None:
            response.headers.replace_header("Location", location)
        response.url = url  # so that a relative redirect goes to the service, not to this instance
        response.ends(attempts.call)
        return response

    https_open = http_open

    def _attempt(self, request: urllib.request.Request, attempts: Attempts) -> Any:
        sent = object.__new__(type(request))  # copy.copy and a new full_url would parse the URL again
        vars(sent).update(vars(request), host=ORIGIN.split(attempts.url, 1)[1])
        sent.headers, sent.unredirected_hdrs = ({name: value for name, value in headers.items() if name.lower() != "proxy-authorization"}
                                                for headers in (request.headers, request.unredirected_hdrs))
        if sent.unredirected_hdrs.get("Host") == request.host:  # else the program has set this header
            sent.unredirected_hdrs["Host"] = sent.host
        if sent.type == "https":
            response = self.do_open(SecureConnection, sent, context=self._context(), name=attempts.tls_name)
        else:
            response = self.do_open(Connection, sent)
        return response.status, response

    def _context(self) -> ssl.SSLContext:
        if self._tls is None:
            handlers = getattr(getattr(self, "parent", None), "handlers", ())
            contexts = [getattr(one, "_context", None) for one in handlers if isinstance(one, urllib.request.HTTPSHandler)]
            self._tls = next(filter(None, contexts), None)
        return self._tls or self._default_tls(ssl._create_default_https_context)


class Response(FinalResponse):
    """Ends a call with its last byte, when it breaks, or when it is closed."""

    _call: Optional[Call] = None

    def ends(self, call: Call) -> None:
        self._call = call
        if self.length == 0:
            self._end(SUCCESS)

    def _end(self, outcome: str) -> None:
        if self._call is not None:
            self._call.end(outcome)

    def _read(self, read: Callable[..., Any], *arguments: Any) -> Any:
        try:
            found = read(*arguments)
        except BaseException as error:
            self._end(outcome_of(error))
            raise
        if self.isclosed() or self.length == 0:
            self._end(NETWORK_ERROR if self.length else SUCCESS)  # http.client raises no error if bytes are missing
        return found

    def read(self, amt: Optional[int] = None) -> bytes:
        return self._read(super().read, amt)

    def read1(self, n: int = -1) -> bytes:
        return self._read(super().read1, n)

    def readinto(self, b: Any) -> int:
        return self._read(super().readinto, b)

    def readline(self, limit: int = -1) -> bytes:  # type: ignore[override]
        return self._read(super().readline, limit)

    def close(self) -> None:
        super().close()
        self._end(SUCCESS)


class Connection(Limited):
    response_class = Response

    def __init__(self, host: str, timeout: Any):
        super().__init__(host, timeout=timeout)
        self._create_connection = connect


def connect(address: Tuple[str, int], timeout: Any, source: Any) -> socket.socket:
    """Like socket.create_connection, without its costly lookup of an IPv4 address."""
    if not IPV4.fullmatch(address[0]):
        return socket.create_connection(address, timeout, source)
    made = socket.socket()
    try:
        made.settimeout(timeout)
        made.connect(address)
    except BaseException:
        made.close()
        raise
    return made


class SecureConnection(Connection):
    """Checks the certificate for `name`, instead of the host that it connects to."""

    default_port = http.client.HTTPS_PORT

    def __init__(self, host: str, timeout: Any, context: ssl.SSLContext, name: Optional[str]):
        super().__init__(host, timeout=timeout)
        self._tls, self._name = context, name

    def connect(self) -> None:
        super().connect()
        self.sock = self._tls.wrap_socket(self.sock, server_hostname=self._name or self.host)
