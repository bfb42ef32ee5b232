"""What the streams have sent: the list of each service, and the cursor from which the next stream continues. Also decides
when to open the next one. client/CONTRACT.md has the rules."""
import json
import random
from typing import Any, Dict, Iterable, Optional
from urllib.parse import quote

from .clock import doubled
from .event_stream import Event
from .listing import Endpoint, endpoint_of, endpoints_of
from .settings import Settings

ALIVE_MIN_MS, ALIVE_MAX_MS = 1000, 2000
LATENESS = 0.75         # a sign of life may be late by this part of `request_timeout_ms`
PATH_BYTES_MAX = 8000   # many proxies refuse longer ones
SPREAD_MS = 100         # the clients of a node that failed open their next streams within this time


def alive_ms(settings: Settings) -> int:
    """The longest time between two signs of life of a stream."""
    return int(min(max(settings.poll_ms, ALIVE_MIN_MS), ALIVE_MAX_MS))


def silence_ms(settings: Settings) -> float:
    """A stream has failed after this time without a sign of life."""
    return alive_ms(settings) + LATENESS * settings.request_timeout_ms


class WatchedLists:
    """Not thread-safe. Events change the lists as soon as an `id` follows them."""

    def __init__(self) -> None:
        self.cursor, self.ids = "", 0  # `ids` counts those of the current stream
        self.lists: Dict[str, Dict[str, Endpoint]] = {}
        # The lists that have changed since the last `id`, and the cause of each change.
        self._begun: Dict[str, Dict[str, Endpoint]] = {}
        self._causes: Dict[str, Dict[str, Any]] = {}
        self._trusted = False  # whether the last stream that sent an `id` was proven

    def path(self, services: Iterable[str], alive: int) -> str:
        """The path for the next stream. Forgets what the last one sent without an `id`, and the lists of services that the
        next one lacks."""
        path, watched = f"/v1/watch?alive_ms={alive}", {}
        for service in sorted(services):
            name, known = quote(service, safe=""), self.lists.get(service)
            more = f"&service={name}" + (f"&full={name}" if self.cursor and known is None else "")
            if len(path) + len(more) <= PATH_BYTES_MAX:
                path += more
                if known is not None:
                    watched[service] = known
        self._trusted = self.proven if self.ids else self._trusted
        self.lists, self._begun, self._causes, self.ids = watched, {}, {}, 0
        return path

    def add(self, event: Event) -> Optional[Dict[str, Dict[str, Any]]]:
        """If the event has an `id`, so that the lists are complete, returns the services whose lists have changed, with
        the cause of each change. Raises an exception for an event that is not as the API describes it."""
        if event.name in ("service", "change"):
            self._apply(event.name, json.loads(event.data))
        if event.id is None:
            return None
        changed = {service: self._causes.get(service, {}) for service in self._begun}
        self.lists.update(self._begun)
        self.cursor, self._begun, self._causes, self.ids = event.id, {}, {}, self.ids + 1
        return changed

    @property
    def proven(self) -> bool:
        """Whether the stream has sent more than its beginning. Some proxies let only that pass."""
        return self.ids > 1

    @property
    def replaces_polls(self) -> bool:
        return self.proven or self._trusted

    def _apply(self, name: str, document: Any) -> None:
        service = document["service"]
        if name == "service":
            self._begun[service] = endpoints_of(document)
            return
        if service not in self._begun:
            if service not in self.lists:
                return
            self._begun[service] = dict(self.lists[service])
        self._causes.setdefault(service, {})[document["id"]] = document.get("cause")
        if document["instance"] is None:
            self._begun[service].pop(document["id"], None)
        else:
            self._begun[service][document["id"]] = endpoint_of(document["instance"])


class Pause:
    """The time between two streams."""

    def __init__(self, settings: Settings, rng: random.Random):
        self._settings, self._rng, self._failures = settings, rng, 0

    def after(self, proven: bool, retry_ms: Optional[int] = None, untried: bool = False) -> float:
        """How many milliseconds to wait after a stream. `retry_ms`: the node announced the end. `untried`: there is
        a node whose stream has not failed."""
        if proven:
            self._failures = 0
        if retry_ms is not None:
            return min(retry_ms, self._settings.quarantine_max_ms)
        self._failures += 1
        if self._failures <= (2 if untried else 1):
            return SPREAD_MS * self._rng.uniform(0, 1)
        longest = doubled(self._settings.poll_ms, self._failures - 2, self._settings.quarantine_max_ms)
        return longest * self._rng.uniform(0.5, 1)
