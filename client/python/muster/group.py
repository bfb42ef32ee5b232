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
from .split import Split, split_of

WARM_UP_STEPS = 10
Part = Optional[str]  # of a split; None stands for all endpoints
Kind = Tuple[bool, Part, Optional[str]]  # of a call: whether it is secure, and the part and the zone that it is limited to


class Group:
    """Not thread-safe."""

    def __init__(self, metadata: Wanted, settings: Settings, rng: random.Random):
        self._metadata, self._settings, self._rng = metadata, settings, rng
        self._members: List[Load] = []
        self.candidates: Dict[bool, List[Load]] = {False: [], True: []}  # by `secure`
        self.splits: Dict[bool, Optional[Split]] = {False: None, True: None}
        self._owners: Dict[Tuple[bool, Part], Owners] = {}  # only if consistent_hash is used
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
            self.splits[secure] = split_of((one.share for one in self.candidates[secure]), self.splits[secure])
        self._owners = {kind: one for kind, one in self._owners.items() if one.instances == self._weights(*kind)}
        self.ejections.update(self._members, list(self.candidates.values()), now)
        self._pools.clear()
        parts = {None, *(one.share.part for one in self._members if one.share)}
        self._turns = {kind: turns for kind, turns in self._turns.items() if kind[1] in parts}
        for turns in self._turns.values():
            turns.keep(set(self._members))

    def record(self, load: Load, success: bool, now: float) -> bool:
        """Returns whether this call has ejected its endpoint."""
        if not self.ejections.record(load, success, now):
            return False
        self._pools.clear()
        return load in self.ejections.ejected(now)

    def pool(self, secure: bool, now: float, part: Part = None, zone: Optional[str] = None) -> Pool:
        """The candidates without the ejected ones. If all are ejected, all are used."""
        if now >= self._pools_until:
            self._pools, self._pools_until = {}, float("inf")
        kind = secure, part, zone
        if kind not in self._pools:
            candidates, ejected = self.candidates[secure], self.ejections.ejected(now)
            self._pools_until = min([self._pools_until, *ejected.values()])
            usable = _in_part([one for one in candidates if one not in ejected] or candidates, part)
            self._pools[kind] = Pool([self._weighted(one, now) for one in usable if zone in (None, one.endpoint.zone)], self._rng)
        return self._pools[kind]

    def _weighted(self, load: Load, now: float) -> Weighted:
        weight, step_ms = max(load.endpoint.weight, 1), self._settings.warm_up_ms / WARM_UP_STEPS
        if now - load.joined >= step_ms * (WARM_UP_STEPS - 1):
            return Weighted(load, weight)
        steps = (now - load.joined) // step_ms + 1
        self._pools_until = min(self._pools_until, load.joined + steps * step_ms)
        return Weighted(load, weight * steps / WARM_UP_STEPS)

    def automatic(self, secure: bool, evidence: Evidence, part: Part, zone: Optional[str] = None) -> Weighted:
        """Chooses from a pool that is not empty."""
        kind = secure, part, zone
        if kind not in self._turns:
            self._turns[kind] = Turns(self._rng)
        pool = self.pool(secure, evidence.now, part, zone)
        return pool.unless_harmful(self._turns[kind].next(pool), evidence)

    def owner(self, key: str, secure: bool, part: Part, usable: Container[str]) -> str:
        """The id of the usable endpoint that gets this key."""
        kind = secure, part
        if kind not in self._owners:
            self._owners[kind] = Owners(self._weights(secure, part))
        return self._owners[kind].of(key, usable)

    def _weights(self, secure: bool, part: Part) -> List[Tuple[str, int]]:
        return [(one.endpoint.id, max(one.endpoint.weight, 1)) for one in _in_part(self.candidates[secure], part)]

    def why_none(self, listing: Listing, secure: bool) -> str:
        members = [one.endpoint for one in self._members]
        if not listing.endpoints:
            return "no node has responded yet; check that one runs" if listing.state == "never" else "it has no instances; start one"
        if not members:
            return f"it has no instances with this metadata; see GET /v1/services/{listing.service}"
        if not any(one.status == "UP" for one in members):
            return f"none of its {len(members)} instances is UP; see GET /v1/services/{listing.service}"
        return f"none of its UP instances has an address and a {'secure_port' if secure else 'port'}; register them with both"


def _in_part(loads: List[Load], part: Part) -> List[Load]:
    return loads if part is None else [one for one in loads if one.share and one.share.part == part]
