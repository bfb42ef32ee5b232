"""What the client knows about one service, and how each response changes it. The caller passes the time."""
from typing import Any, Dict, List, Mapping, Optional, Tuple

from .balance import Balancer
from .cache import Cache, WriteSchedule, file_name
from .clock import NEVER
from .listing import Endpoint, Listing, endpoints_of

PRESERVE_MAX_MS = 600_000
OLD_MS = 3_600_000  # a list from disk that is older is replaced by any response that is not empty
REWRITE_MS = 300_000  # the file is written again after this time, to update its date
FRESH_POLLS = 3
LOSS_MIN = 2  # it is normal that a single instance disappears
# Events with these causes mean that the instance was removed on purpose.
REMOVALS = ("cancelled", "preservation_expired", "preservation_released")


def _documents(endpoints: Dict[str, Endpoint]) -> Dict[str, Mapping[str, Any]]:
    return {name: one.document for name, one in endpoints.items()}


class View:
    """Not thread-safe: its owner makes one call after another."""

    def __init__(self, service: str, poll_ms: float, preserve_ms: float):
        self.service = service
        self.balancer: Balancer                  # the finder makes one for each process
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
        self.confirmed: Optional[float] = None   # when a node last responded
        self._stored: Optional[float] = None     # when a node had confirmed the list from disk, if that is known
        self._old = False
        self.seen = False                        # whether the service ever had an instance
        self.writes = WriteSchedule()
        self._sorted: Optional[Tuple[Endpoint, ...]] = None  # the endpoints of `known`, sorted

    # -------------------------------------------------------------------------------------- responses

    def is_suspicious(self, response: Dict[str, Endpoint]) -> bool:
        """Whether the response looks like that of a node that has lost its data."""
        lost = self.known.keys() - response.keys()
        if not lost or not response:
            return bool(lost)
        changed = len(lost) + sum(one.document.get("registered_at") != response[name].document.get("registered_at")
                                  for name, one in self.known.items() if name in response)
        return not self._old and (bool(lost & self.preserved.keys()) or changed >= LOSS_MIN and 2 * changed > len(self.known))

    def accept(self, response: Dict[str, Endpoint], causes: Mapping[str, Any], now: float) -> None:
        """Replaces the list with the response. The instances that it lacks leave if the causes of their latest events
        explain that. If it is still suspicious, the others stay until their time is over."""
        before, explained = self.known, (*REMOVALS, "expired") if response else REMOVALS
        self.known = {name: one for name, one in before.items() if name in response or causes.get(name) not in explained}
        step = 0.0 if self.confirmed is None else min(now - self.confirmed, 2 * self._poll_ms)
        lost = self.known.keys() - response.keys() if self.is_suspicious(response) else ()
        times = {name: self.preserved.get(name, -step) + step for name in lost}
        self.preserved = {name: time for name, time in times.items()
                          if time < min(self._preserve_ms or before[name].lease_ms, PRESERVE_MAX_MS)}
        self.warned &= bool(self.preserved)
        self.known = {**response, **{name: before[name] for name in self.preserved}}
        self.writes.is_dirty |= _documents(self.known) != _documents(before) or self.source == "none"
        self._sorted, self.seen = None, self.seen or bool(self.known)
        self.last_response, self.confirmed, self.source, self._old = dict(response), now, "registry", False
        self.polled, self.failures = True, 0

    def follow(self, streamed: Dict[str, Endpoint], causes: Mapping[str, Any], now: float) -> None:
        """Accepts the list of a stream. The tag stays if it is that of the same list, which spares the node a whole one."""
        if _documents(streamed) != _documents(self.last_response):
            self.tag = ""
        self.accept(streamed, causes, now)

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
        age = wall - date if isinstance(date, (int, float)) else -1
        if age > cache.list_age_max_ms:
            return
        self._stored, self._old, self.source = now - age if age >= 0 else None, age > OLD_MS, "disk"
        self.known, self.last_response, self._sorted, self.seen = endpoints, dict(endpoints), None, True
        tag = document.get("etag")
        self.tag = tag if isinstance(tag, str) else ""

    @property
    def write_due(self) -> float:
        """When to write the file. Services that never had an instance get no file."""
        if not self.seen or self.confirmed is None:
            return NEVER
        is_outdated = not self.writes.is_dirty and self.confirmed > self.writes.last
        return self.writes.last + REWRITE_MS if is_outdated else self.writes.due

    def document(self, nodes: List[str], now: float, wall: float) -> Dict[str, Any]:
        """The content of the file. Call `writes.ended` after the attempt to write it."""
        self.writes.is_dirty = False
        age = now - self.confirmed if self.confirmed is not None else 0
        return {"nodes": nodes, "service": self.service, "confirmed_at_ms": int(wall - age), "etag": "" if self.preserved else self.tag,
                "instances": [one.document for _, one in sorted(self.known.items())]}

    # ------------------------------------------------------------------------------------- readers

    def listing(self, now: float) -> Listing:
        age, state = None if self._stored is None else now - self._stored, "cached_only" if self.source == "disk" else "never"
        if self.confirmed is not None:
            age = now - self.confirmed
            state = "fresh" if self.watched or age <= FRESH_POLLS * self._poll_ms else "stale"
        if self._sorted is None:
            self._sorted = tuple(one for _, one in sorted(self.known.items()))
        return Listing(self.service, self._sorted, self.source, state, age, tuple(sorted(self.preserved)))
