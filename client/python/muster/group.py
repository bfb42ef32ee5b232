"""The endpoints of a service with some metadata: which of them can serve a call, which are ejected, whose turn it is, and
who owns a key."""
import random
from typing import Container, Dict, List, Optional, Sequence, Tuple

from .choice import Wanted
from .ejection import Ejections
from .evidence import Evidence, Weighted
from .hashing import Owners
from .listing import Listing
from .load import Load, ServiceLoad
from .policies import Pool, Turns
from .settings import Settings

WARM_UP_STEPS = 10
Kind = Tuple[bool, Optional[str]]  # of a call: whether it is secure, and the zone that it is limited to


class Group:
    """Not thread-safe."""

    def __init__(self, metadata: Wanted, settings: Settings, rng: random.Random):
        self._metadata, self._settings, self._rng = metadata, settings, rng
        self._members: List[Load] = []
        self.candidates: Dict[bool, List[Load]] = {False: [], True: []}  # by `secure`
        self._owners: Dict[bool, Owners] = {}  # only if consistent_hash is used
        self._pools: Dict[Kind, Pool] = {}
        self._pools_until = float("inf")       # when an ejection ends, or a weight grows
        self._turns: Dict[Kind, Turns] = {}
        self.ejections = Ejections(settings, rng)
        self.service = ServiceLoad()  # of the calls that have asked for this group

    def update(self, listed: Sequence[Load], now: float) -> None:
        self._members = [one for one in listed if all(one.endpoint.metadata.get(name, "") == value for name, value in self._metadata)]
        for secure in (False, True):
            serving = [one for one in self._members if one.endpoint.callable(secure)]
            self.candidates[secure] = [one for one in serving if one.endpoint.weight] or serving
        self._owners = {secure: one for secure, one in self._owners.items() if one.instances == _weights(self.candidates[secure])}
        self.ejections.update(self._members, list(self.candidates.values()), now)
        self._pools.clear()
        for turns in self._turns.values():
            turns.keep(set(self._members))

    def record(self, load: Load, success: bool, now: float) -> None:
        if self.ejections.record(load, success, now):
            self._pools.clear()

    def pool(self, secure: bool, now: float, zone: Optional[str] = None) -> Pool:
        """The candidates without the ejected ones. If all are ejected, all are used."""
        if now >= self._pools_until:
            self._pools, self._pools_until = {}, float("inf")
        if (secure, zone) not in self._pools:
            candidates, ejected = self.candidates[secure], self.ejections.ejected(now)
            self._pools_until = min([self._pools_until, *ejected.values()])
            usable = [one for one in candidates if one not in ejected] or candidates
            self._pools[secure, zone] = Pool([self._weighted(one, now) for one in usable if zone in (None, one.endpoint.zone)], self._rng)
        return self._pools[secure, zone]

    def _weighted(self, load: Load, now: float) -> Weighted:
        weight, step_ms = max(load.endpoint.weight, 1), self._settings.warm_up_ms / WARM_UP_STEPS
        if now - load.joined >= step_ms * (WARM_UP_STEPS - 1):
            return Weighted(load, weight)
        steps = (now - load.joined) // step_ms + 1
        self._pools_until = min(self._pools_until, load.joined + steps * step_ms)
        return Weighted(load, weight * steps / WARM_UP_STEPS)

    def automatic(self, secure: bool, evidence: Evidence, zone: Optional[str] = None) -> Weighted:
        """Chooses from a pool that is not empty."""
        if (secure, zone) not in self._turns:
            self._turns[secure, zone] = Turns(self._rng)
        pool = self.pool(secure, evidence.now, zone)
        return pool.unless_harmful(self._turns[secure, zone].next(pool), evidence)

    def owner(self, key: str, secure: bool, usable: Container[str]) -> str:
        """The id of the usable endpoint that gets this key."""
        if secure not in self._owners:
            self._owners[secure] = Owners(_weights(self.candidates[secure]))
        return self._owners[secure].of(key, usable)

    def why_none(self, listing: Listing, secure: bool) -> str:
        members = [one.endpoint for one in self._members]
        if not listing.endpoints:
            return "no node has responded yet; check that one runs" if listing.state == "never" else "it has no instances; start one"
        if not members:
            return f"it has no instances with this metadata; see GET /v1/services/{listing.service}"
        if not any(one.status == "UP" for one in members):
            return f"none of its {len(members)} instances is UP; see GET /v1/services/{listing.service}"
        return f"none of its UP instances has an address and a {'secure_port' if secure else 'port'}; register them with both"


def _weights(loads: Sequence[Load]) -> List[Tuple[str, int]]:
    return [(one.endpoint.id, max(one.endpoint.weight, 1)) for one in loads]
