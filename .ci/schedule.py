"""Decides which parts run side by side. It starts no process, and reads no clock."""
from collections.abc import Mapping

from costs import Cost
from part import Pace, Part

# Parts with deadlines may keep this share of the cores busy on average. The rest is for their peaks.
SHARE_FOR_DEADLINES = 0.9


class Schedule:
    def __init__(self, costs: Mapping[Part, Cost], cores: int, memory_mib: int) -> None:
        """`costs` has each part that is to run, after those that it needs."""
        self._costs, self._cores, self._memory_mib = costs, cores, memory_mib
        self._running: list[Part] = []
        self._passed: set[Part] = set()
        # The part with the longest chain of work behind it comes first, so that the run does not end with a long wait.
        chain_s: dict[Part, float] = {}
        for part in reversed(list(costs)):
            own_s = costs[part].cpu_s / cores if part.pace is Pace.COMPUTES else costs[part].wall_s
            chain_s[part] = own_s + max((chain_s[later] for later in chain_s if part in later.needs), default=0)
        self.waiting = sorted(costs, key=lambda part: -chain_s[part])

    def start(self) -> list[Part]:
        """Returns the parts to start now."""
        started = []
        for part in list(self.waiting):
            if self._passed.issuperset(part.needs) and self._has_room_for(part):
                self.waiting.remove(part)
                self._running.append(part)
                started.append(part)
        return started

    def end(self, part: Part, passed: bool) -> list[Part]:
        """Returns the parts that can no longer run, because they need one that has failed."""
        self._running.remove(part)
        if passed:
            self._passed.add(part)
            return []
        lost = [part]
        for later in self._costs:
            if later in self.waiting and any(need in lost for need in later.needs):
                self.waiting.remove(later)
                lost.append(later)
        return lost[1:]

    def _has_room_for(self, part: Part) -> bool:
        if not self._running:
            return True  # even if the machine seems too small for it
        if part.lock and any(other.lock == part.lock for other in self._running):
            return False
        if sum(self._costs[one].memory_mib for one in (part, *self._running)) > self._memory_mib:
            return False
        if part.pace is Pace.INSTALLS:
            return True
        if part.pace is Pace.COMPUTES:
            return sum(other.pace is Pace.COMPUTES for other in self._running) < self._cores
        with_deadlines = [part, *(other for other in self._running if other.pace.has_deadlines)]
        if len(with_deadlines) == 1:
            return True
        if any(one.pace is Pace.ALONE for one in with_deadlines):
            return False
        return sum(self._costs[one].cores for one in with_deadlines) <= SHARE_FOR_DEADLINES * self._cores
