"""Ways to choose one of the usable endpoints. They come sorted by id. Nothing here is thread-safe."""
import functools
import itertools
import math
import random
from typing import Container, Dict, Optional, Sequence, Set

from .evidence import Evidence, Weighted, is_busier, may_move
from .load import Load

SECOND_DRAWS_MAX = 8  # after so many draws of the first endpoint, the second one is drawn without weights
COMPARISONS = 8       # of a suspect with other endpoints
TWICE_AS_BUSY = 2
DIFFERENCE_MAX = 100  # so that exp does not overflow


class Pool:
    """The usable endpoints for one kind of call."""

    def __init__(self, usable: Sequence[Weighted], rng: random.Random):
        self.usable, self._rng = usable, rng
        self.by_id = {one.load.endpoint.id: one for one in usable}
        self.has_equal_weights = len({one.weight for one in usable}) == 1
        self._sums = list(itertools.accumulate(one.weight for one in usable))

    @property
    def mean_weight(self) -> float:
        return self._sums[-1] / len(self.usable)

    @functools.cached_property
    def parts(self) -> Set[str]:
        """Those parts of a split that have an endpoint here."""
        return {one.load.share.part for one in self.usable if one.load.share}

    def without(self, tried: Container[str]) -> "Pool":
        return Pool([one for name, one in self.by_id.items() if name not in tried], self._rng)

    def by_weight(self) -> Weighted:
        """Chooses at random. An endpoint with twice the weight is twice as likely."""
        return self._rng.choices(self.usable, cum_weights=self._sums)[0]

    def least_active(self) -> Weighted:
        first = self.by_weight()
        second = self._second_to(first)
        moves = may_move(first, second) and is_busier(first, first.load.in_flight, second, second.load.in_flight, 1)
        return second if moves else first

    def adaptive(self, evidence: Evidence) -> Weighted:
        first = self._rng.choices(self.usable, [one.weight * one.load.points for one in self.usable])[0]
        return self.first_or_better(first, evidence)

    def unless_harmful(self, first: Weighted, evidence: Evidence) -> Weighted:
        first.load.crowd.add(first.load.waiting)
        if evidence.is_suspect(first.load):
            tolerated = -math.log1p(-self._rng.random())
            for _ in range(COMPARISONS):
                second = self._second_to(first)
                if may_move(first, second) and evidence.harm(first, second) > tolerated:
                    return second
        return first

    def first_or_better(self, first: Weighted, evidence: Evidence) -> Weighted:
        second = self._second_to(first)
        cost = math.exp(min(evidence.difference(first, second), DIFFERENCE_MAX)) / TWICE_AS_BUSY
        moves = may_move(first, second) and is_busier(first, first.load.waiting, second, second.load.waiting, cost)
        return second if moves else first

    def _second_to(self, first: Weighted) -> Weighted:
        """Returns another endpoint, or the only one. To compare two is enough to avoid busy endpoints (Mitzenmacher, The power
        of two choices in randomized load balancing, 2001)."""
        if len(self.usable) == 1:
            return first
        for _ in range(SECOND_DRAWS_MAX):
            second = self.by_weight()
            if second.load is not first.load:
                return second
        others = [one for one in self.usable if one.load is not first.load]
        return others[int(self._rng.random() * len(others))]


class RoundRobin:
    """Smooth weighted round robin, as in nginx: with weights 5, 1 and 1 the picks are a a b a c a a."""

    def __init__(self, rng: random.Random):
        self._rng = rng
        self._credit: Dict[Load, float] = {}

    def pick(self, usable: Sequence[Weighted]) -> Weighted:
        total = 0.0
        best = usable[0]
        for one in usable:
            total += one.weight
            if one.load not in self._credit:
                self._credit[one.load] = self._rng.uniform(0, one.weight)  # programs that start together begin with different endpoints
            self._credit[one.load] += one.weight
            if self._credit[one.load] > self._credit[best.load]:
                best = one
        self._credit[best.load] -= total
        return best

    def keep(self, listed: Container[Load]) -> None:
        """Forgets all other endpoints."""
        self._credit = {load: credit for load, credit in self._credit.items() if load in listed}


class Turns(RoundRobin):
    """Says which endpoint is first in line for `automatic`. With equal weights, that takes no longer in a long list."""

    _position: Optional[int] = None

    def next(self, pool: Pool) -> Weighted:
        if not pool.has_equal_weights:
            return self.pick(pool.usable)
        count = len(pool.usable)
        self._position = int(self._rng.random() * count) if self._position is None else (self._position + 1) % count
        return pool.usable[self._position]
