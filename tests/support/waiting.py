"""The one way to wait for something that gives no signal."""
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "functional"))

import http_exchange

RETRIED = (AssertionError, OSError, http_exchange.Closed)


class TimedOut(AssertionError):
    """The time of a wait is over."""


class _NotYet(Exception):
    """The result that `until` has not accepted."""


def eventually(total, attempt, what="it", passing=(), pause=0.01, retried=RETRIED):
    """Calls `attempt` until it succeeds, and returns its result. If it still fails after `total` seconds, raises
    TimedOut with the last reason. Exceptions of the class `passing` end the wait at once."""
    deadline = time.monotonic() + total
    while True:
        try:
            return attempt()
        except passing:
            raise
        except retried as reason:
            if time.monotonic() > deadline:
                raise TimedOut(f"waited {total:g} s for {what}: {reason}") from reason
        time.sleep(pause)


def until(total, look, what, accept=bool, pause=0.01):
    """`eventually` for a function that returns a value instead of asserting: waits until `accept` likes the result of
    `look`. Any exception ends the wait. Returns the seconds that it took."""
    def attempt():
        if not accept(result := look()):
            raise _NotYet(result)

    began = time.monotonic()
    eventually(total, attempt, what, pause=pause, retried=_NotYet)
    return time.monotonic() - began
