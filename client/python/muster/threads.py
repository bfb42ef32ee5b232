"""Starts the client's threads, so that under uWSGI they take no signal that is meant for the server.

The kernel gives a signal to any thread that does not block it. On one of ours, uWSGI's handler would end Python, and
wait for ever for the main thread. Outside uWSGI, nothing here changes a signal mask."""
import _thread
import contextlib
import inspect
import signal
import sys
import threading
from collections.abc import Callable, Iterator

SIGNAL_NAMES = ("SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGCHLD", "SIGTSTP",
                "SIGWINCH")


def start_thread(name: str, run: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=run, args=arguments, name=name, daemon=True)
    with signals_blocked():
        thread.start()
    return thread


def signals_blocked() -> contextlib.AbstractContextManager[None]:
    """Delays the server's signals on this thread. A thread that starts meanwhile keeps them blocked."""
    return _signal_mask(blocked=True)


def signals_unblocked() -> contextlib.AbstractContextManager[None]:
    """For the application's code on one of our threads, since a program that it starts inherits the mask."""
    return _signal_mask(blocked=False)


@contextlib.contextmanager
def _signal_mask(*, blocked: bool) -> Iterator[None]:
    # gevent and eventlet replace this function. Their threads all run on one real thread, and share its mask.
    if "uwsgi" not in sys.modules or not inspect.isbuiltin(_thread.start_new_thread):
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, [])
    try:  # the next call also runs Python's handlers, which may raise
        signal.pthread_sigmask(signal.SIG_BLOCK if blocked else signal.SIG_UNBLOCK,
                               [getattr(signal, name) for name in SIGNAL_NAMES])
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
