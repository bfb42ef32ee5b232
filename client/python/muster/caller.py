"""Sends a request to the cluster: to one node after another, until one responds."""
import collections
import json
import logging
import threading
from typing import Any, Callable, Collection, Dict, Mapping, NamedTuple, Optional, Set

from .clock import NEVER, Clock
from .credentials import Token
from .errors import HandshakeError, Refused, TransportError, Unavailable
from .nodes import ATTEMPTS_MAX, Nodes
from .own_names import OwnNames
from .settings import Settings
from .transport import Kept, Opened

PROBLEM = "urn:muster:problem:"
WARNINGS_APART_MS = 60_000  # the log gets one denied request and one failed handshake in this time
OUTAGES_MAX = 3             # and so many outages
DISCOVERY_PATH = "/v1/peers"  # it tells nothing of an outage: a proxy may block it, and a starting node serves it
LOG = logging.getLogger("muster")


class ApiResponse(NamedTuple):
    """A response of a muster node."""

    node: str
    status: int
    headers: Mapping[str, str]
    document: Any
    kind: str       # the type of the problem document without its prefix; empty if the body is not such a document
    isolated: bool  # the node reaches less than half of its peers


class _Denied(TransportError):
    """One node responded with 401 or 403."""

    def __init__(self, node: str, status: int, document: Any):
        detail = f" {document['detail']}" if isinstance(document, dict) and "detail" in document else ""
        super().__init__(f"{node}: denied access ({status}{detail}); check the client's token and its roles")


class Caller:
    """Safe to use from any thread. Calls `on_response` after each response of a node."""

    def __init__(self, settings: Settings, nodes: Nodes, transport, clock: Clock, token: Optional[Token] = None):
        self.nodes = nodes
        self._settings, self._transport, self._clock = settings, transport, clock
        self._token = token or Token(settings)
        self.own_names = OwnNames()
        self._lock = threading.Lock()
        self.counts: collections.Counter[str] = collections.Counter()
        self._responses = 0
        self._failing: Set[str] = set()             # the methods that have failed in this outage
        self._outage_since: Optional[float] = None  # set while the log says that no node responds
        self._outages = [-NEVER] * OUTAGES_MAX      # when the last ones were logged
        self.list_ages: Callable[[], Collection[Optional[float]]] = tuple
        self._warns_at: Dict[type, float] = {}  # when the next error of each kind is logged
        self.last_error: Optional[str] = None
        self.on_response: Callable[[], None] = lambda: None
        self.can_open = hasattr(transport, "open")  # transports of tests may lack it

    def count(self, name: str, more: int = 1) -> None:
        with self._lock:
            self.counts[name] += more

    def ask(self, method: str, path: str, document: Any = None, tag: str = "", kinds: Collection[str] = (),
            read: Callable[[Any], Any] = lambda document: document, only: Optional[str] = None, deadline: float = NEVER,
            give_up: Callable[[], bool] = lambda: False, kept: Optional[Kept] = None) -> ApiResponse:
        """Sends the request to up to three nodes. Returns the first success, or a problem whose kind is in `kinds`.
        `read` converts the document of each 2xx. If it raises ValueError, the client asks the next node. `kept` has the
        connection to reuse. Raises Refused for a problem of another kind, and Unavailable if no node responded or
        allowed the request."""
        tried: Set[str] = set()
        isolated: Optional[ApiResponse] = None  # the first response of an isolated node; used only if no other node responds
        reason = "every node sent Retry-After, so the client must wait"
        last_denial, responses = "", self._responses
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
                response = self._ask_one(node, method, path, document, tag, kinds, read, share, kept)
            except TransportError as fault:
                reason = str(fault)
                last_denial = reason if isinstance(fault, _Denied) else last_denial
                continue
            if not response.isolated:
                return accepted(response, kinds)
            isolated = isolated or response
        if isolated is not None:
            return accepted(isolated, kinds)
        if last_denial:
            raise Unavailable(last_denial)
        error = Unavailable(f"no node responded to {method} {path} ({reason}); check that one of "
                            f"{', '.join(self.nodes.order[:3])} runs and can be reached")
        if tried and not only and path != DISCOVERY_PATH and not give_up() and responses == self._responses:
            self._begin_outage(method, error)
        raise error

    def _begin_outage(self, method: str, error: Unavailable) -> None:
        with self._lock:
            self._failing.add(method)
            now = self._clock.now()
            if self._outage_since is not None or now < self._outages[0] + WARNINGS_APART_MS:
                return
            self._outage_since, self._outages = now, [*self._outages[1:], now]
        LOG.warning("muster: %s. The client continues to try%s", error, self._age_of_lists())

    def _end_outage(self, method: str, node: str) -> None:
        with self._lock:
            self._responses += 1
            if method not in self._failing:
                return
            since, self._outage_since, self._failing = self._outage_since, None, set()
        if since is not None:
            LOG.warning("muster: %s responds, after %d s without a response of any node%s", node,
                        (self._clock.now() - since) // 1000, self._age_of_lists())

    def _age_of_lists(self) -> str:
        ages = [age for age in self.list_ages() if age is not None]
        return f"; the oldest list is {max(ages) // 1000:.0f} s old" if ages else ""

    def _ask_one(self, node: str, method: str, path: str, document: Any, tag: str, kinds: Collection[str],
                 read: Callable[[Any], Any], left: float, kept: Optional[Kept]) -> ApiResponse:
        """Sends the request to this node. Raises TransportError if the node fails, or denies access."""
        headers = {"Accept": "application/json", **self._token.headers()}
        if method == "GET":
            headers.update(self.own_names.headers())
        body = None
        if document is not None:
            headers["Content-Type"] = "application/json"
            body = json.dumps(document).encode()
        if tag:
            headers["If-None-Match"] = tag
        self.count("requests")
        sent, retry_after = self._clock.now(), None
        try:
            raw = self._transport.request(method, node + path, headers, body, self._settings.connect_timeout_ms,
                                          min(self._settings.request_timeout_ms, left), kept)
            if raw.status in (429, 503):
                retry_after = raw.headers.get("retry-after")
            response = classify(node, raw, bool(tag), read)
        except Exception as error:  # any error must end a test of the node, or all other requests would avoid it for ever
            self.failed(node, sent, error, retry_after)
            raise
        if response.isolated:
            self.nodes.isolated(node, sent)
        else:
            self.nodes.succeeded(node)
        if response.status == 403 and response.kind not in kinds:  # no quarantine: the token may allow other requests
            denied = _Denied(node, response.status, response.document)
            self._record(denied)
            raise denied
        if path != DISCOVERY_PATH:
            self._end_outage(method, node)
        self.on_response()
        return response

    def post_hint(self, path: str, document: Any) -> Optional[int]:
        """Makes one attempt, whose result says nothing about the node. Returns the status, or None without a response."""
        node = self.nodes.peek()
        if node is None:
            return None
        headers = {"Accept": "application/json", "Content-Type": "application/json", **self._token.headers()}
        self.count("requests")
        try:
            return self._transport.request("POST", node + path, headers, json.dumps(document).encode(),
                                           self._settings.connect_timeout_ms, self._settings.request_timeout_ms, None).status
        except TransportError:
            return None

    def open(self, node: str, path: str, headers: Mapping[str, str]) -> Opened:
        """Returns a response that arrives piece by piece. Raises TransportError if there is none. A node that refuses the
        request may still serve others, so this does not count as a failure."""
        self.count("requests")
        headers = {**headers, **self._token.headers(), **self.own_names.headers()}
        sent = self._clock.now()
        try:
            opened = self._transport.open("GET", node + path, headers, None, self._settings.connect_timeout_ms,
                                          self._settings.request_timeout_ms)
        except TransportError as error:
            self.failed(node, sent, error)
            raise
        if opened.status == 200:
            self.nodes.succeeded(node)
            self._end_outage("GET", node)
            return opened
        with opened:
            raise TransportError(f"{node}: responded with {opened.status} to a request for a stream")

    def failed(self, node: str, sent: float, error: Exception, retry_after: Optional[str] = None) -> None:
        """Records that a request to this node, which was sent at this time, has failed."""
        self.count("failures")
        self.nodes.failed(node, sent, retry_after)
        self._record(error)

    def _record(self, error: Exception) -> None:
        self.last_error = text = str(error)
        with self._lock:
            if not isinstance(error, (_Denied, HandshakeError)) or self._clock.now() < self._warns_at.get(type(error), -NEVER):
                return
            self._warns_at[type(error)] = self._clock.now() + WARNINGS_APART_MS
        if isinstance(error, HandshakeError):
            text = f"a TLS handshake failed ({error}); check ca_file, certificate_file and the node's certificate"
        LOG.warning("muster: %s. The client continues to try", text)


def accepted(response: ApiResponse, kinds: Collection[str]) -> ApiResponse:
    """Returns the response. Raises Refused for a problem whose kind is not in `kinds`."""
    if response.status >= 400 and response.kind not in kinds:
        problem = response.document if isinstance(response.document, dict) else {}
        error = Refused(response.status, response.kind, str(problem.get("detail", "the node gave no reason")), problem.get("field"))
        error.replacement = problem.get("replacement")
        raise error
    return response


def classify(node: str, raw, tagged: bool, read: Callable[[Any], Any] = lambda document: document) -> ApiResponse:
    """Raises TransportError if the response counts as a failure of the node."""
    status, document = raw.status, None
    try:
        document = json.loads(raw.body) if raw.body else None
    except (ValueError, RecursionError):
        if status < 400:
            raise TransportError(f"{node}: the response is not JSON; check that this is a muster node") from None
    kind = str(document.get("type", "")) if isinstance(document, dict) and status >= 400 else ""
    known = kind.startswith(PROBLEM)
    kind = kind[len(PROBLEM):] if known else ""
    if 300 <= status < 400 and not (status == 304 and tagged):
        raise TransportError(f"{node}: responded with {status}; check that this is the URL of a muster node")
    if status == 401 or status == 403 and kind != "forbidden":
        raise _Denied(node, status, document)
    # The parameters come from the client, not from the program. A node that does not know one of them is older than the
    # client, so the client asks another node.
    older = status == 400 and kind == "invalid-parameter"
    if status in (408, 429) or status >= 500 or status in (404, 409, 410) and not known or status < 200 or older:
        detail = document.get("detail", "") if isinstance(document, dict) else ""
        raise TransportError(f"{node}: responded with {status} {detail}".rstrip())
    try:
        document = read(document) if status < 300 else document
    except ValueError as error:
        raise TransportError(f"{node}: {error}") from None
    return ApiResponse(node, status, raw.headers, document, kind, raw.headers.get("muster-isolated") == "true")
