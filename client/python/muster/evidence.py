"""Whether a call should leave the endpoint that is first in line for a second one. evidence.hpp of the C++ client has
the reasons for the formulas."""
import math
from typing import NamedTuple

from .load import MUCH_SLOWER, Load, Mean, ServiceLoad, left_after, log_length

FAILURE_MEMORY_MS = 60_000
REFUSAL_MEMORY_MS = 600_000  # of a 429 or 503
HARM_MAX = 8          # of failures, and of slowness
CROWD_HARM_MAX = 3
HARMLESS_MS = 5       # as a difference of lengths
FIRST_CALL_MS = 200   # stands for the usual length of an endpoint with few calls
MANY_CALLS = 5
CANARY_RATIO = 4      # of weights
STRAINED_FAILURE_RATE = 0.1001  # A little above a tenth, so that rounding does not decide.
SCOUTING_SHARE = 0.02  # of the calls leave a healthy zone
SCOUTING_MEMORY_MS = 60_000
FRESH_REFUSAL_MS = 2000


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


def would_overload(first: Weighted, second: Weighted) -> bool:
    """A strained endpoint takes another's calls only while, for its weight, at most half as many wait for it."""
    other = second.load
    if 2 * other.waiting * first.weight <= first.load.waiting * second.weight:
        return False
    has_slowed = _slower_by(other.length.value, other.base.value) > MUCH_SLOWER
    return has_slowed or other.failures.value > STRAINED_FAILURE_RATE


def _slower_by(length: float, other: float) -> float:
    return math.log((math.exp(length) + HARMLESS_MS) / (math.exp(other) + HARMLESS_MS))


def _is_crowded(load: Load) -> bool:
    return load.waiting > load.crowd.value + 1 and load.length.count > 0


class Evidence(NamedTuple):
    service: ServiceLoad
    now: float

    @property
    def is_at_limit(self) -> bool:
        return self.now - self.service.refused_at < REFUSAL_MEMORY_MS

    def is_suspect(self, first: Load) -> bool:
        """False if `harm` is not above 0, whatever the second endpoint is."""
        has_failed = self.now - first.failed_at < FAILURE_MEMORY_MS
        return has_failed or self._is_silent(first) or _is_crowded(first) or self._slowness(first) > 0

    def harm(self, first: Weighted, second: Weighted) -> float:
        """For `automatic`: the first endpoint keeps exp(-harm) of its turns."""
        if would_overload(first, second):
            return 0
        own, other, ratio = first.load, second.load, first.weight / second.weight
        rate, slow = own.failures.value, self._slowness(own)
        urgent = self._pile(first, second) - self._trouble(second, first)
        failed = min(self._failing(own, other.failures), HARM_MAX * (rate if self.is_at_limit else 1))
        delay = min(slow - self._slowness(other), HARM_MAX) * left_after(own.measured_at, self.now)
        if _is_crowded(own):
            delay += min(max(2 * (own.waiting - (other.waiting + 1) * ratio), 0), CROWD_HARM_MAX)
        has_room = (not self.is_at_limit and ratio <= CANARY_RATIO and other.length.count >= MANY_CALLS
                    and other.unanswered * ratio <= own.unanswered + 1)
        return urgent + failed + (delay if has_room else min(delay, 0))

    def difference(self, first: Weighted, second: Weighted) -> float:
        """For those who want the quickest: the logarithm of how many times worse the first endpoint is."""
        slower = self._excess_length(first.load) - self._excess_length(second.load)
        counted = max(abs(slower) - abs(math.log(first.weight / second.weight)), 0)
        return self._trouble(first, second) - self._trouble(second, first) + math.copysign(counted, slower)

    def leaving_share(self, first: Weighted, second: Weighted) -> float:
        """How many calls may leave the caller's zone, of those that find its endpoint busier than the second one."""
        own, other = first.load, second.load
        if self._hangs(first, second) or self._fails_more(own, other):
            return 1
        age_ms = self.now - other.measured_at
        trust = other.length.count / (other.length.count + 1) * math.exp(-age_ms / SCOUTING_MEMORY_MS)
        expected = own.base.value + (other.length.value - own.base.value) * trust
        return min(SCOUTING_SHARE * math.exp(4 * max(_slower_by(self._next_length(own), expected), 0)), 1)

    def _hangs(self, first: Weighted, second: Weighted) -> bool:
        silent_ms, longest_ms = self.now - first.load.silent_since, math.exp(self.service.longest)
        return self._pile(first, second) > 0 and silent_ms * first.load.unanswered > 2 * longest_ms

    def _fails_more(self, own: Load, other: Load) -> bool:
        tolerated = 0 if self.now - self.service.refused_at < FRESH_REFUSAL_MS else STRAINED_FAILURE_RATE
        return own.failures.value > other.failures.value + tolerated or self._failing(own, other.failures) > 0

    def _next_length(self, load: Load) -> float:
        if 2 * load.unanswered > load.waiting:  # a burst begins
            return min(load.length.value, self.service.length.value)
        queue_grows = load.waiting > 1.5 * load.crowd.value + 2
        return max(load.length.value, load.last_length) if queue_grows else load.length.value

    def _trouble(self, first: Weighted, second: Weighted) -> float:
        return self._failing(first.load, second.load.failures) + self._pile(first, second)

    def _failing(self, load: Load, other: Mean) -> float:
        calls, failures = load.failures.count, load.failures.total - 1
        if failures <= other.value * calls or not other.count:
            return 0
        rate = (failures + other.total) / (calls + other.count)
        deviations = (failures / calls - other.value) / math.sqrt(rate * (1 - rate) * (1 / calls + 1 / other.count))
        return min(max(4 * (deviations - 3), 0), HARM_MAX) * left_after(load.failed_at, self.now)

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
        longest_ms = math.exp(self.service.longest) if self.is_at_limit else 0
        return self.now - load.silent_since > max(usual_ms + HARMLESS_MS, longest_ms)

    def _slowness(self, load: Load) -> float:
        if load.length.count < MANY_CALLS or load.length.value < self.service.length.value + MUCH_SLOWER:
            return 0
        waited = log_length(self.now - load.silent_since if load.unanswered else 0)
        length = min(load.length.value, max(load.last_length, waited))
        return max(4 * (_slower_by(length, self.service.length.value) - MUCH_SLOWER), 0)

    def _excess_length(self, load: Load) -> float:
        certainty = load.length.count / (load.length.count + 1)
        return (load.length.value - self.service.length.value) * certainty * left_after(load.measured_at, self.now)
