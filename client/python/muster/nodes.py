"""Chooses the node for each request. Keeps the client's order of nodes, their quarantines, and the discovered nodes."""
import contextlib
import hashlib
import random
import threading
from typing import Collection, Dict, Iterable, List, Optional

from .clock import Clock, doubled
from .errors import SettingError
from .settings import NODES_MAX, Settings, node_url

ATTEMPTS_MAX = 3  # a request is sent to at most this many nodes
RETRY_AFTER_MAX_S = 300


class _Quarantine:
    def __init__(self) -> None:
        self.failures, self.since, self.until = 0, float("-inf"), 0.0
        self.retry_at = 0.0    # the node sent Retry-After and gets no request before this time
        # One request tests the node after its quarantine. Until it ends, other requests avoid the node.
        self.probing = False


class Nodes:
    """Safe to use from any thread."""

    def __init__(self, settings: Settings, clock: Clock, rng: random.Random):
        self._settings, self._clock, self._rng = settings, clock, rng
        self._lock = threading.RLock()
        self._quarantine: Dict[str, _Quarantine] = {}
        self._discovered: List[str] = []
        self._order: List[str] = []  # both lists are replaced and never changed, so readers need no lock
        self._arrange()

    def _arrange(self) -> None:
        def rank(url: str) -> str:
            return hashlib.sha256(f"{self._settings.client_id} {url}".encode()).hexdigest()
        self._order = sorted({*self._settings.nodes, *self._discovered}, key=rank, reverse=True)
        self._quarantine = {url: kept for url, kept in self._quarantine.items() if url in self._order}

    def discover(self, urls: Iterable[object], sender: Optional[str] = None) -> bool:
        """Replaces the discovered nodes with `urls` and `sender`, the node that sent them. Does nothing if `urls` has
        no valid URL of a node. Returns whether the discovered nodes changed."""
        found: List[str] = []
        for url in urls:
            with contextlib.suppress(SettingError):
                found.append(node_url(str(url)))
        if any(map(_is_https, self._settings.nodes)):
            found = list(filter(_is_https, found))
        if not found:
            return False
        found = list(dict.fromkeys([sender, *found] if sender else found))[:NODES_MAX]
        with self._lock:
            if set(found) == set(self._discovered):
                return False
            self._discovered = found
            self._arrange()
            return True

    def next(self, tried: Collection[str] = (), healthy_only: bool = False) -> Optional[str]:
        """Returns the node for the next attempt of a request that was already sent to the nodes in `tried`. Returns
        None if all other nodes sent Retry-After. With `healthy_only`, also returns None if all other nodes are in
        quarantine. The caller sends the request, and then calls `failed`, `isolated` or `succeeded`."""
        with self._lock:
            url = None
            if len(tried) == ATTEMPTS_MAX - 1 and not any(one in self._settings.nodes for one in tried):
                url = self.peek([one for one in self._order if one in tried or one not in self._settings.nodes], healthy_only=True)
            url = url or self.peek(tried, healthy_only)
            kept = self._quarantine.get(url) if url is not None else None
            if kept is not None and kept.until <= self._clock.now():
                kept.probing = True
            return url

    def peek(self, tried: Collection[str] = (), healthy_only: bool = False) -> Optional[str]:
        """The first healthy node that is not in `tried`, else the one whose quarantine ends first. Changes nothing."""
        with self._lock:
            now, waiting = self._clock.now(), []
            for place, url in enumerate(self._order):
                if url in tried:
                    continue
                kept = self._quarantine.get(url)
                if kept is None or (kept.until <= now and not kept.probing):
                    return url
                if kept.retry_at <= now and not healthy_only:
                    waiting.append((kept.until, place))
            return self._order[min(waiting)[1]] if waiting else None

    def must_wait(self, url: str) -> bool:
        """Whether the client must still wait, because the node sent Retry-After."""
        with self._lock:
            kept = self._quarantine.get(url)
            return kept is not None and kept.retry_at > self._clock.now()

    def failed(self, url: str, sent: float, retry_after: Optional[str] = None) -> None:
        """Records that a request to this node failed. `sent` is the time when it was sent, `retry_after` the header of
        a 429 or 503. Requests that were in flight together when a node began to fail count as one failure."""
        with self._lock:
            if url not in self._order:
                return  # the client has dropped this node meanwhile
            now = self._clock.now()
            kept = self._quarantine.setdefault(url, _Quarantine())
            if sent >= kept.since:
                kept.failures += 1
                length = doubled(self._settings.quarantine_ms, kept.failures - 1, self._settings.quarantine_max_ms)
                kept.since, kept.probing = now, False
                kept.until = max(now + length * self._rng.uniform(0.5, 1), kept.retry_at)
            delay = retry_after_ms(retry_after)
            if delay:
                kept.retry_at = max(now + delay * self._rng.uniform(1, 1.2), kept.retry_at)
                kept.until = max(kept.until, kept.retry_at)

    def isolated(self, url: str, sent: float) -> None:
        """Records that the node responded, but is isolated. The node gets the quarantine of a first failure each
        time."""
        self.succeeded(url)
        self.failed(url, sent)

    def succeeded(self, url: str) -> None:
        """Ends the quarantine. Does not shorten the delay of a Retry-After: if a request succeeds during this delay, it
        was sent before."""
        with self._lock:
            kept = self._quarantine.get(url)
            if kept is None:
                return
            kept.probing = False
            if kept.retry_at <= self._clock.now():
                del self._quarantine[url]

    def count_without(self, tried: Collection[str]) -> int:
        return sum(url not in tried for url in self._order)

    @property
    def home(self) -> str:
        return self._order[0]

    @property
    def order(self) -> List[str]:
        return list(self._order)

    @property
    def discovered(self) -> List[str]:
        return sorted(self._discovered)

    @property
    def quarantined(self) -> Dict[str, float]:
        """The nodes in quarantine, and how many milliseconds of it are left."""
        with self._lock:
            now = self._clock.now()
            return {url: kept.until - now for url, kept in self._quarantine.items() if kept.until > now}


def _is_https(url: str) -> bool:
    return url.lower().startswith("https:")


def retry_after_ms(text: Optional[str]) -> float:
    """Returns the delay of a Retry-After header in milliseconds. Returns 0 for a date and for other texts."""
    seconds = (text or "").strip()
    return 1000 * min(float(seconds), RETRY_AFTER_MAX_S) if seconds.isascii() and seconds.isdigit() else 0
