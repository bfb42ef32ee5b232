"""What the client knows about the calls to one endpoint: how many are in flight, how long they take, and how they end."""
import math
from typing import Optional

from .listing import Endpoint
from .outcomes import FAILURES, NETWORK_ERROR, NOT_SENT, REJECTED, SERVER_ERROR, SUCCESS, TIMEOUT
from .split import Share

POINTS_OF = {SUCCESS: 1, REJECTED: 1, TIMEOUT: -5, SERVER_ERROR: -5, NETWORK_ERROR: -10, NOT_SENT: -10}  # what each outcome adds
POINTS, POINTS_MAX = 100, 200
LENGTHS_MAX, TURNS_MAX, CALLS_MAX, BASE_MAX = 20, 20, 200, 2000  # that the means remember
MUCH_SLOWER = math.log(2)
# A call to an endpoint that has slowed counts as this much above the base, so an overload stays unusual.
BASE_RISE = 0.1
FADE_MS = 4000
LONG_AGO = float("-inf")


def log_length(milliseconds: float) -> float:
    """With logarithms, a rare long call hardly moves a mean."""
    return math.log(max(milliseconds, 0) + 0.1)


def left_after(since: float, now: float) -> float:
    """What is left of evidence that no call has renewed."""
    return math.exp((since - now) / FADE_MS)


class Mean:
    """The mean of some values, and how many there were. Beyond `count_max`, a new one displaces a part of the others."""

    def __init__(self, count_max: int):
        self.value, self.count, self._count_max = 0.0, 0.0, count_max

    @property
    def total(self) -> float:
        return self.value * self.count

    def add(self, value: float) -> None:
        self.count = min(self.count + 1, self._count_max)
        self.value += (value - self.value) / self.count


class ServiceLoad:
    """Describes the calls to all endpoints."""

    def __init__(self) -> None:
        self.length, self.longest = Mean(CALLS_MAX), 0.0  # `log_length`s
        self.refused_at = LONG_AGO  # the last 429 or 503

    def add_length(self, length: float) -> None:
        self.length.add(length)
        self.longest = max(length, self.longest - 1 / CALLS_MAX)


class Load:
    """Describes one process. Not thread-safe. Times are milliseconds."""

    def __init__(self, endpoint: Endpoint, joined: float):
        self.endpoint = endpoint
        self.share: Optional[Share] = None  # while the service has a split
        self.joined = joined  # when its warm-up began
        self.in_flight, self.points = 0, POINTS
        self.waiting = 0      # for a response; the other calls in flight are streams
        self.unanswered = 0   # those of them that began since the last response
        self.length, self.last_length = Mean(LENGTHS_MAX), 0.0  # the `log_length` until the head of the response
        self.base = Mean(BASE_MAX)       # the same over many more calls
        self.crowd = Mean(TURNS_MAX)     # of `waiting`, at its turns of `automatic`
        self.failures = Mean(CALLS_MAX)  # 1 for a failure, a 429 or a late cancellation, and 0 for each other call
        self.silent_since = self.measured_at = self.failed_at = self.ended_at = LONG_AGO
        self.has_refused = False  # whether the last call that counts has failed, or was rejected
        self.bad_slot: Optional[int] = None  # of the key, if the last call was a server_error of consistent_hash

    def describes(self, endpoint: Endpoint) -> bool:
        """Whether this entry of a new list is still the same process."""
        before, after = ((one.document.get("incarnation"), one.address, one.port, one.secure_port) for one in (self.endpoint, endpoint))
        return before == after and (self.endpoint.status == "UP" or endpoint.status != "UP")

    def begin(self, now: float) -> None:
        if not self.unanswered:
            self.silent_since = now
        self.in_flight += 1
        self.waiting += 1
        self.unanswered += 1

    def stop_waiting(self) -> None:
        self.waiting -= 1
        self.unanswered = min(self.unanswered, self.waiting)

    def add_length(self, length: float, now: float) -> None:
        has_slowed = self.length.value > self.base.value + MUCH_SLOWER
        self.base.add(self.base.value + BASE_RISE if has_slowed else length)
        self.length.add(length)
        self.last_length, self.measured_at = length, now

    def add_result(self, is_bad: bool, now: float) -> None:
        self.failures.add(is_bad)
        if is_bad:
            self.failed_at = now

    def learn(self, outcome: str, status: int, now: float) -> None:
        """Records a success or a failure. `status` is that of the response, or 0."""
        self.points = min(max(self.points + POINTS_OF[outcome], 1), POINTS_MAX)
        self.ended_at, self.has_refused = now, outcome != SUCCESS or status >= 400
        self.add_result(outcome in FAILURES or status == 429, now)
