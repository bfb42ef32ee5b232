"""Sends a request to the cluster: to one node after another, until one responds."""
from __future__ import annotations

import json
import logging
import threading
from typing import Any, Callable, Collection, Dict, Mapping, Optional, Set, Tuple

from .clock import Clock
from .credentials import Token
from .errors import HandshakeError, Refused, TransportError, Unavailable
from .nodes import ATTEMPTS_MAX, Nodes
from .settings import Settings
from .transport import Kept, Opened

PROBLEM = "urn:muster:problem:"
WARNINGS_APART_MS = 60_000  # the log gets one denied request and one failed handshake in this time
LOG = logging.getLogger("muster")


class ApiResponse:
    """A response of a muster node. `kind` is the type of the problem document without its prefix. It is empty if the
    body is not such a document."""

    def __init__(self, node: str, status: int, headers: Mapping[str, str], document: Any, kind: str):
        self.node, self.status, self.headers, self.document, self.kind = node, status, headers, document, kind
        self.isolated = headers.get("muster-isolated") == "true"  # the node reaches less than half of its peers


class _Denied(Exception):
    """One node responded with 401 or 403."""


def is_false() -> bool:
    return False


class Caller:
    """Safe to use from any thread. Calls `on_response` after each response of a node."""

    def __init__(self, settings: Settings, nodes: Nodes, transport, clock: Clock, token: Optional[Token] = None):
        self.nodes = nodes
        self._settings, self._transport, self._clock = settings, transport, clock
        self._token = token or Token(settings)
        self._lock = threading.Lock()
        self._counts: Dict[str, int] = {}
        self._warns = True  # until a node responds, or a warning says that none does
        self._warns_at: Dict[type, float] = {}  # when the next error of each kind is logged
        self.last_error: Optional[str] = None
        self.on_response: Callable[[], None] = lambda: None
        self.can_open = hasattr(transport, "open")  # transports of tests may lack it

    def count(self, name: str, more: int = 1) -> None:
        with self._lock:
            self._counts[name] = self._counts.get(name, 0) + more

    def counted(self, name: str) -> int:
        with self._lock:
            return self._counts.get(name, 0)

    def ask(self, method: str, path: str, document: Any = None, tag: str = "", kinds: Collection[str] = (),
            check: Callable[[ApiResponse], Optional[str]] = lambda _: None, only: Optional[str] = None,
            deadline: float = float("inf"),
            give_up: Callable[[], bool] = is_false, kept: Optional[Kept] = None) -> ApiResponse:
        """Sends the request to up to three nodes. Returns the first success, or a problem whose kind is in `kinds`.
        `check` examines each response. If it returns an error text, the client asks the next node. `kept` has the
        connection to reuse. Raises Refused for a problem of another kind, and Unavailable if no node responded or
        allowed the request."""
        tried: Set[str] = set()
        isolated: Optional[ApiResponse] = None  # the first response of an isolated node; used only if no other node responds
        reason = "every node sent Retry-After, so the client must wait"
        last_denial = ""
        for others in range(0 if only else ATTEMPTS_MAX - 1, -1, -1):
            left = deadline - self._clock.now()
            if left <= 0 or give_up():
                break
            node = only or self.nodes.next(tried, healthy_only=isolated is not None)
            if node is None or only and self.nodes.must_wait(node):
                break
            tried.add(node)
            share = left / (1 + min(others, self.nodes.count_without(tried)))
            try:
                response, reason = self._ask_one(node, method, path, document, tag, kinds, check, share, kept)
            except _Denied as denied:
                response, last_denial = None, str(denied)
            if response is not None and not response.isolated:
                return accepted(response, kinds)
            isolated = isolated or response
        if isolated is not None:
            return accepted(isolated, kinds)
        if last_denial:
            raise Unavailable(last_denial)
        error = Unavailable(f"no node responded to {method} {path} ({reason}); check that one of "
                            f"{', '.join(self.nodes.order[:3])} runs and can be reached")
        with self._lock:
            warns, self._warns = self._warns, False
        if warns:
            LOG.warning("muster: %s. The client continues to try", error)
        raise error

    def _ask_one(self, node: str, method: str, path: str, document: Any, tag: str, kinds: Collection[str],
                 check: Callable[[ApiResponse], Optional[str]], left: float, kept: Optional[Kept]) -> Tuple[Optional[ApiResponse], str]:
        """Sends the request to this node. Returns its response, or None and why the node failed. Raises _Denied."""
        headers = {"Accept": "application/json", **self._token.headers()}
        body = None
        if document is not None:
            headers["Content-Type"] = "application/json"
            body = json.dumps(document).encode()
        if tag:
            headers["If-None-Match"] = tag
        self.count("requests")
        sent, retry_after, raw = self._clock.now(), None, None
        try:
            raw = self._transport.request(method, node + path, headers, body, self._settings.connect_timeout_ms,
                                          min(self._settings.request_timeout_ms, left), kept)
            if raw.status in (429, 503):
                retry_after = raw.headers.get("retry-after")
            response, fault = classify(node, raw, bool(tag))
            if response is not None:
                fault = check(response) or ""
        except TransportError as error:
            response, fault = None, str(error)
            self._warn_of_handshake(error)
        except Exception:
            # This ends a test of the node; without it, all other requests would avoid the node for ever.
            self.nodes.failed(node, sent)
            raise
        if response is None or fault:
            self.failed(node, sent, fault, retry_after)
            if raw is not None and raw.status in (401, 403):
                raise self._denied(fault)
            return None, fault
        if response.isolated:
            self.nodes.isolated(node, sent)
        else:
            self.nodes.succeeded(node)
        if response.status == 403 and response.kind not in kinds:  # no quarantine: the token may allow other requests
            raise self._denied(denial(node, response.status, response.document))
        self._warns = False
        self.on_response()
        return response, ""

    def _denied(self, fault: str) -> _Denied:
        self.last_error = fault
        self._warn(_Denied, fault)
        return _Denied(fault)

    def _warn_of_handshake(self, error: TransportError) -> None:
        if isinstance(error, HandshakeError):
            self._warn(HandshakeError, f"a TLS handshake failed ({error}); check ca_file, certificate_file and the node's certificate")

    def _warn(self, kind: type, fault: str) -> None:
        with self._lock:
            logs = self._clock.now() >= self._warns_at.get(kind, float("-inf"))
            if logs:
                self._warns_at[kind] = self._clock.now() + WARNINGS_APART_MS
        if logs:
            LOG.warning("muster: %s. The client continues to try", fault)

    def open(self, node: str, path: str, headers: Mapping[str, str]) -> Opened:
        """Returns a response that arrives piece by piece. Raises TransportError if there is none. A node that refuses the
        request may still serve others, so this does not count as a failure."""
        self.count("requests")
        headers = {**headers, **self._token.headers()}
        sent = self._clock.now()
        try:
            opened = self._transport.open("GET", node + path, headers, None, self._settings.connect_timeout_ms,
                                          self._settings.request_timeout_ms)
        except TransportError as error:
            self.failed(node, sent, str(error))
            self._warn_of_handshake(error)
            raise
        if opened.status == 200:
            self.nodes.succeeded(node)
            return opened
        with opened:
            raise TransportError(f"{node}: responded with {opened.status} to a request for a stream")

    def failed(self, node: str, sent: float, fault: str, retry_after: Optional[str] = None) -> None:
        """Records that a request to this node, which was sent at this time, has failed."""
        self.count("failures")
        self.last_error = fault
        self.nodes.failed(node, sent, retry_after)


def accepted(response: ApiResponse, kinds: Collection[str]) -> ApiResponse:
    """Returns the response. Raises Refused for a problem whose kind is not in `kinds`."""
    if response.status >= 400 and response.kind not in kinds:
        problem = response.document if isinstance(response.document, dict) else {}
        raise Refused(response.status, response.kind, str(problem.get("detail", "the node gave no reason")), problem.get("field"))
    return response


def denial(node: str, status: int, document: Any) -> str:
    """The error text for a 401 or 403."""
    detail = f" {document['detail']}" if isinstance(document, dict) and "detail" in document else ""
    return f"{node}: denied access ({status}{detail}); check the client's token and its roles"


def classify(node: str, raw, tagged: bool) -> Tuple[Optional[ApiResponse], str]:
    """Returns the response. If the response counts as a failure of the node, returns None and the reason."""
    status = raw.status
    document = None
    if raw.body:
        try:
            document = json.loads(raw.body)
        except (ValueError, RecursionError):
            if status < 400:
                return None, f"{node}: the response is not JSON; check that this is a muster node"
    kind = str(document.get("type", "")) if isinstance(document, dict) and status >= 400 else ""
    known = kind.startswith(PROBLEM)
    kind = kind[len(PROBLEM):] if known else ""
    if status == 304 and not tagged or 300 <= status < 304 or 304 < status < 400:
        return None, f"{node}: responded with {status}; check that this is the URL of a muster node"
    if status == 401 or status == 403 and kind != "forbidden":
        return None, denial(node, status, document)
    # The parameters come from the client, not from the program. A node that does not know one of them is older than the
    # client, so the client asks another node.
    older = status == 400 and kind == "invalid-parameter"
    if status in (408, 429) or status >= 500 or status in (404, 409, 410) and not known or status < 200 or older:
        detail = document.get("detail", "") if isinstance(document, dict) else ""
        return None, f"{node}: responded with {status} {detail}".rstrip()
    return ApiResponse(node, status, raw.headers, document, kind), ""
