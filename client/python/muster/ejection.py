"""Ejection: an endpoint is not used for a while if its calls fail, and those to the others do not."""
import random
from typing import Dict, List, Sequence, Set

from .clock import doubled
from .load import Load, left_after
from .settings import Settings

CHANCE_MAX = 1e-5  # failures in a row eject only if they are less likely than this at an endpoint that works


class _Failures:
    """Of one endpoint."""

    def __init__(self) -> None:
        self.failures, self.ejections, self.until = 0, 0, 0.0  # failures and ejections in a row; end of the ejection
        self.since = 0.0     # the first failure of the row
        self.spared = False  # it is in use until then, since all others failed, too


_NONE = _Failures()


class Ejections:
    """Not thread-safe; the caller passes the time. Keeps nothing about endpoints whose last call was a success."""

    def __init__(self, settings: Settings, rng: random.Random):
        self._settings, self._rng = settings, rng
        self._listed: Set[Load] = set()
        self._kinds: Sequence[Sequence[Load]] = ()
        self._known: Dict[Load, _Failures] = {}

    def update(self, listed: Sequence[Load], kinds: Sequence[Sequence[Load]], now: float) -> None:
        """Forgets all endpoints that are not listed. `kinds` has the candidates for each kind of call: with TLS, and without."""
        self._listed, self._kinds = set(listed), kinds
        self._known = {load: one for load, one in self._known.items() if load in self._listed}
        self._spare(now)

    def ejected(self, now: float) -> Dict[Load, float]:
        """The ejected endpoints, and when they return."""
        return {load: one.until for load, one in self._known.items() if one.until > now and not one.spared}

    def avoided(self, now: float) -> List[Load]:
        """For reports: the ejected endpoints, and those that have returned lately and have had no success since."""
        return [load for load, one in self._known.items() if one.until > now - self._settings.eject_ms and one.until and not one.spared]

    def record(self, load: Load, success: bool, now: float) -> bool:
        """Returns whether the ejected endpoints may have changed."""
        if self._known.get(load, _NONE).until > now or load not in self._listed:
            return False  # a call to an ejected endpoint began before the ejection
        if success:
            self._known.pop(load, None)
            return False
        one = self._known.setdefault(load, _Failures())
        one.since = one.since if one.failures else now
        one.failures += 1
        if one.failures < self._settings.eject_after:
            return False
        if self._fails_alone(one, now):
            self._eject(one, now, bool(load.share and load.share.is_guarded))
        self._spare(now)
        return True

    def _fails_alone(self, suspect: _Failures, now: float) -> bool:
        """Whether other endpoints work, and the failures are no chance."""
        candidates, ejected = {load for kind in self._kinds for load in kind}, self.ejected(now)
        broken = sum(load in ejected or self._is_failing(load, 1, now) for load in candidates)
        witnesses = [load for load in candidates if load not in ejected and not self._known.get(load, _NONE).failures]
        if 2 * broken > len(candidates) and not any(load.ended_at > suspect.since for load in witnesses):
            return False
        failures = sum(load.failures.total * left_after(load.failed_at, now) for load in witnesses)
        rate = failures / (sum(load.failures.count for load in witnesses) + 1)
        return rate ** suspect.failures <= CHANCE_MAX

    def _is_failing(self, load: Load, in_a_row: int, now: float) -> bool:
        return self._known.get(load, _NONE).failures >= in_a_row and load.ended_at > now - self._settings.eject_ms

    def _eject(self, one: _Failures, now: float, is_guarded: bool) -> None:
        if is_guarded:  # the nodes need a steady flow of failures to judge its version
            length, one.failures, one.ejections = self._settings.eject_ms, 0, 0
        else:
            length = doubled(self._settings.eject_ms, one.ejections, self._settings.eject_max_ms)
            one.failures, one.ejections = self._settings.eject_after - 1, one.ejections + 1
        one.until, one.spared = now + length * self._rng.uniform(0.8, 1.2), False

    def _spare(self, now: float) -> None:
        """If all candidates for the same calls fail, probably the whole service is overloaded. Then uses them again, and
        ejects none of them for a while."""
        ejected = self.ejected(now)
        in_use: Set[Load] = set()
        failed: Set[Load] = set()
        for kind in self._kinds:
            all_fail = all(load in ejected or self._is_failing(load, self._settings.eject_after, now) for load in kind)
            (failed if all_fail else in_use).update(kind)
        for load in failed - in_use:
            one = self._known[load]
            one.failures, one.ejections, one.spared, one.until = 0, 0, True, now + 2 * self._settings.eject_ms
