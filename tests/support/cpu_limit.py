"""Limits the CPU time of a process, so that a small load can stand for a large one."""
import ctypes
import math
import os
import signal
import threading
import time

LOOK_S = 0.001
SAVED_S = 0.1  # an idle process saves up its share for this long


def cpu_clock(pid):
    """The id of the clock that counts the CPU time of all its threads."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return clock.value


class CpuLimit:
    """During the `with` block, the process gets `share` of a core. When it has used more, it is stopped until that is
    paid for, as in a container with a CPU limit.

    `longest_stop_s` limits how long the process is stopped at a time. Without it, a stop can last for seconds on a busy
    machine, because the thread that checks the CPU time runs late. With it, the process may get more than `share`."""

    def __init__(self, pid, share, longest_stop_s=math.inf):
        self.pid, self.share, self.longest_stop_s = pid, share, longest_stop_s
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()

    def _run(self):
        clock = cpu_clock(self.pid)
        paid, last = time.clock_gettime(clock), time.monotonic()
        while not self.ended.wait(LOOK_S):
            used, now = time.clock_gettime(clock), time.monotonic()
            paid, last = min(paid + self.share * (now - last), used + self.share * SAVED_S), now
            if used > paid:
                paid = max(paid, used - self.share * self.longest_stop_s)
                os.kill(self.pid, signal.SIGSTOP)
                self.ended.wait((used - paid) / self.share)
                os.kill(self.pid, signal.SIGCONT)
