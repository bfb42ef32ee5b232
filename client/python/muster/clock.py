"""Clocks. Durations use monotonic time. Incarnations and the dates of files use wall time."""
import time

NEVER = float("inf")
DOUBLINGS_MAX = 30  # the exponent stops here; every duration has reached its maximum long before


class Clock:
    """Times in milliseconds. Tests replace it, and shift the wall clock by `shift_ms`."""

    shift_ms: float = 0

    def now(self) -> float:
        return time.monotonic() * 1000

    def wall(self) -> int:
        return int(time.time() * 1000 + self.shift_ms)


def doubled(ms: float, times: int, most: float) -> float:
    return min(ms * 2 ** min(max(times, 0), DOUBLINGS_MAX), most)
