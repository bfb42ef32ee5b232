"""Whether a call should leave the endpoint that is first in line for a second one. evidence.hpp of the C++ client has
the reasons for the formulas."""
from __future__ import annotations

import math
from typing import NamedTuple

from .load import Load, Mean, left_after, log_length

MEMORY_MS = 60_000    # of a failure
HARM_MAX = 8          # of failures, and of slowness
NOTHING_MS = 5        # differences of this size do no harm
FIRST_CALL_MS = 200   # stands for the usual length of an endpoint with few calls
MANY_CALLS = 5
MUCH_SLOWER = math.log(2)
CANARY_RATIO = 4      # of weights


class Weighted(NamedTuple):
    load: Load
    weight: float  # less than that of the endpoint while it warms up


def may_move(first: Weighted, second: Weighted) -> bool:
    """An endpoint that refuses calls at once only seems idle."""
    return first.load.has_refused or not second.load.has_refused


def is_busier(first: Weighted, own: int, second: Weighted, other: int, cost: float) -> bool:
    """Compares two counts of calls. With a cost of 0.5, the first endpoint must be more than twice as busy."""
    greater = max(first.weight, second.weight)
    return cost * (own * second.weight + greater) > other * first.weight + greater + abs(first.weight - second.weight)


class Evidence(NamedTuple):
    usual: Mean  # the `log_length` of the calls to all endpoints
    now: float

    def is_suspect(self, first: Load) -> bool:
        """False if `harm` is not above 0, whatever the second endpoint is."""
        return self.now - first.failed_at < MEMORY_MS or self._is_silent(first) or self._slowness(first) > 0

    def harm(self, first: Weighted, second: Weighted) -> float:
        """For `automatic`: the first endpoint keeps exp(-harm) of its turns."""
        ratio = first.weight / second.weight
        has_room = (self.now - second.load.full_at >= MEMORY_MS and ratio <= CANARY_RATIO
                    and second.load.unanswered * ratio <= first.load.unanswered + 1)
        slower = self._slowness(first.load) - self._slowness(second.load)
        return self._trouble(first, second) + (slower if has_room else min(slower, 0))

    def difference(self, first: Weighted, second: Weighted) -> float:
        """For those who want the quickest: the logarithm of how many times worse the first endpoint is."""
        slower = self._excess_length(first.load) - self._excess_length(second.load)
        tolerated = abs(math.log(first.weight / second.weight))
        return self._trouble(first, second) + math.copysign(max(abs(slower) - tolerated, 0), slower)

    def _trouble(self, first: Weighted, second: Weighted) -> float:
        own = self._failing(first.load, second.load.failures) + self._pile(first, second)
        return own - self._failing(second.load, first.load.failures) - self._pile(second, first)

    def _failing(self, load: Load, other: Mean) -> float:
        calls, failures = load.failures.count, load.failures.total - 1
        if failures <= other.value * calls or not other.count:
            return 0
        rate = (failures + other.total) / (calls + other.count)
        deviations = (failures / calls - other.value) / math.sqrt(rate * (1 - rate) * (1 / calls + 1 / other.count))
        return min(max(2 * (deviations - 2), 0), HARM_MAX) * left_after(load.failed_at, self.now)

    def _pile(self, first: Weighted, second: Weighted) -> float:
        if not self._is_silent(first.load):
            return 0
        part = min((self.now - second.load.silent_since) / (self.now - first.load.silent_since), 1)
        tolerated = (1 + second.load.unanswered * part) * first.weight / second.weight
        return 2 * max(first.load.unanswered - tolerated, 0)

    def _is_silent(self, load: Load) -> bool:
        if load.unanswered < 2:
            return False
        usual_ms = FIRST_CALL_MS if load.length.count < MANY_CALLS else math.exp(load.length.value)
        return self.now - load.silent_since > usual_ms + NOTHING_MS

    def _slowness(self, load: Load) -> float:
        if load.length.count < MANY_CALLS or load.length.value < self.usual.value + MUCH_SLOWER:
            return 0
        waited = log_length(self.now - load.silent_since if load.unanswered else 0)
        length = min(load.length.value, max(load.last_length, waited))
        excess = math.log((math.exp(length) + NOTHING_MS) / (math.exp(self.usual.value) + NOTHING_MS)) - MUCH_SLOWER
        return min(max(4 * excess, 0), HARM_MAX) * left_after(load.measured_at, self.now)

    def _excess_length(self, load: Load) -> float:
        certainty = load.length.count / (load.length.count + 1)
        return (load.length.value - self.usual.value) * certainty * left_after(load.measured_at, self.now)
