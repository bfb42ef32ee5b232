"""What the client knows about one service, and how each response changes it. The caller passes the time."""
from __future__ import annotations

from typing import Any, Dict, List, Mapping, Optional, Tuple

from .cache import Cache, WriteSchedule, file_name
from .listing import Endpoint, Listing, endpoints_of
from .preservation import explains, is_suspicious

PRESERVE_MAX_MS = 600_000
OLD_MS = 3_600_000  # a list from disk that is older is replaced by any response that is not empty
REWRITE_MS = 300_000  # the file is written again after this time, to update its date
FRESH_POLLS = 3


def _documents(endpoints: Dict[str, Endpoint]) -> Dict[str, Mapping[str, Any]]:
    return {name: one.document for name, one in endpoints.items()}


class View:
    """Not thread-safe: its owner makes one call after another."""

    def __init__(self, service: str, poll_ms: float, preserve_ms: float):
        self.service = service
        self.began, self.last_used = 0.0, 0.0    # when the program first and last used this service
        self.polled, self.failures = False, 0    # whether the first poll has ended; failed polls in a row
        self.watched = False                     # whether a stream sends all changes, so that no polls are needed
        self.subscribers = 0                     # callbacks that get its changes
        self._poll_ms, self._preserve_ms = poll_ms, preserve_ms
        self.known: Dict[str, Endpoint] = {}          # the list that the program gets
        self.last_response: Dict[str, Endpoint] = {}  # the list that a 304 confirms
        self.preserved: Dict[str, float] = {}         # the instances of `known` that responses lack, and for how long
        self.warned = False                           # whether the log has a line about them
        self.tag = ""
        self.source = "none"
        self._confirmed: Optional[float] = None  # when a node last responded
        self._disk_age: Optional[float] = None   # the age of the list when it was read from disk
        self._read_at = 0.0
        self._old = False
        self.seen = False                        # whether the service ever had an instance
        self._dirty, self._writes = False, WriteSchedule()
        self._sorted: Optional[Tuple[Endpoint, ...]] = None  # the endpoints of `known`, sorted

    # -------------------------------------------------------------------------------------- responses

    def is_suspicious(self, response: Dict[str, Endpoint]) -> bool:
        return is_suspicious(self.known, self.preserved.keys(), response, self._old)

    def forget(self, causes: Mapping[str, Any], response: Dict[str, Endpoint]) -> None:
        """Drops the instances that the response lacks, if the causes of their latest events explain that."""
        for name, cause in causes.items():
            if name in self.known and name not in response and explains(cause, response):
                del self.known[name]
                self.preserved.pop(name, None)
                self._sorted, self._dirty = None, True

    def accept(self, response: Dict[str, Endpoint], now: float) -> None:
        """Replaces the list with the response. If that is suspicious, the instances that it lacks stay until their time
        is over."""
        step = 0.0 if self._confirmed is None else min(now - self._confirmed, 2 * self._poll_ms)
        lost = self.known.keys() - response.keys() if self.is_suspicious(response) else ()
        times = {name: self.preserved.get(name, -step) + step for name in lost}
        self.preserved = {name: time for name, time in times.items() if time < self._time_of(self.known[name])}
        self.warned &= bool(self.preserved)
        self._set({**response, **{name: self.known[name] for name in self.preserved}})
        self.last_response, self._confirmed, self.source, self._old = dict(response), now, "registry", False

    def follow(self, streamed: Dict[str, Endpoint], now: float) -> None:
        """Accepts the list of a stream. The tag stays if it is that of the same list, which spares the node a whole one."""
        if _documents(streamed) != _documents(self.last_response):
            self.tag = ""
        self.accept(streamed, now)

    def confirm(self, now: float) -> None:
        """The last response is still complete."""
        self._confirmed = now

    def _time_of(self, endpoint: Endpoint) -> float:
        return min(self._preserve_ms or endpoint.lease_ms, PRESERVE_MAX_MS)

    def _set(self, known: Dict[str, Endpoint]) -> None:
        if _documents(known) != _documents(self.known) or self.source == "none":
            self._dirty = True
        self.known, self._sorted, self.seen = known, None, self.seen or bool(known)

    # ---------------------------------------------------------------------------------------- disk

    def read(self, cache: Cache, now: float, wall: float) -> None:
        name = file_name(self.service)
        document = cache.read(name, "service")
        if document is None:
            return
        try:
            if document.get("service") != self.service:
                raise ValueError("it belongs to another service")
            endpoints = endpoints_of(document)
        except ValueError as error:
            cache.ignore(name, error)
            return
        date = document.get("confirmed_at_ms")
        age = wall - date if isinstance(date, (int, float)) else None
        self._disk_age = age if age is not None and age >= 0 else None
        self._old = self._disk_age is not None and self._disk_age > OLD_MS
        self._read_at, self.source = now, "disk"
        self.known, self.last_response, self._sorted, self.seen = endpoints, dict(endpoints), None, True
        tag = document.get("etag")
        self.tag = tag if isinstance(tag, str) else ""

    @property
    def write_due(self) -> float:
        """When to write the file. Services that never had an instance get no file."""
        if self.seen and self._dirty:
            return self._writes.next
        if self.seen and self._confirmed is not None and self._confirmed > self._writes.last:
            return self._writes.last + REWRITE_MS
        return float("inf")

    def document(self, nodes: List[str], now: float, wall: float) -> Dict[str, Any]:
        """The content of the file. Call `written` after the attempt to write it."""
        self._dirty = False
        age = now - self._confirmed if self._confirmed is not None else 0
        return {"nodes": nodes, "service": self.service, "confirmed_at_ms": int(wall - age), "etag": "" if self.preserved else self.tag,
                "instances": [one.document for _, one in sorted(self.known.items())]}

    def written(self, now: float, success: bool) -> None:
        self._writes.ended(now, success)
        self._dirty |= not success

    # ------------------------------------------------------------------------------------- readers

    @property
    def has_list(self) -> bool:
        return self.source != "none"

    def listing(self, now: float) -> Listing:
        age: Optional[float] = None
        if self._confirmed is not None:
            age = now - self._confirmed
            state = "fresh" if self.watched or age <= FRESH_POLLS * self._poll_ms else "stale"
        elif self.source == "disk":
            age = None if self._disk_age is None else self._disk_age + now - self._read_at
            state = "cached_only"
        else:
            state = "never"
        if self._sorted is None:
            self._sorted = tuple(one for _, one in sorted(self.known.items()))
        return Listing(self.service, self._sorted, self.source, state, age, tuple(sorted(self.preserved)))
