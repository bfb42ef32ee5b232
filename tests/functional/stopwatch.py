"""Measures time for tests with a tight upper limit, which must also hold on a busy machine."""
import contextlib
import time
from pathlib import Path


def waits_for_a_core(pattern):
    """Returns the seconds that each of these threads has spent in the kernel's run queue."""
    waits = {}
    for thread in Path("/proc").glob(pattern):
        with contextlib.suppress(OSError):  # the thread has ended, or the kernel does not count
            waits[thread] = int((thread / "schedstat").read_text().split()[1]) / 1e9
    return waits


class Stopwatch:
    """Leaves out the time in which the calling thread or one of the daemons waited for a core. Time that they spend
    computing, or waiting for a timer, a lock or a disk, counts."""

    def __init__(self, *daemons):
        patterns = ["thread-self", *(f"{daemon.process.pid}/task/*" for daemon in daemons)]
        self.before = {pattern: waits_for_a_core(pattern) for pattern in patterns}
        self.began = time.monotonic()

    def seconds(self):
        seconds = time.monotonic() - self.began
        for pattern, before in self.before.items():
            # The threads of a daemon wait at the same time, so only the longest wait counts.
            waits = waits_for_a_core(pattern).items()
            seconds -= max((wait - before.get(thread, 0) for thread, wait in waits), default=0)
        return seconds
