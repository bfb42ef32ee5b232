"""Keeps the client's threads out of the process from which uWSGI forks its workers.

uWSGI forks from C, at its start and for each new worker, and by default does not tell Python. If another thread holds
the interpreter's lock at that moment, or waits for it, the worker hangs for ever, before any hook could repair that. So
in that process the client sends its requests on the caller's thread, and its threads start in the workers. Where they
cannot renew a lease, keeper.py does."""
import logging
import os
import signal
import sys
import weakref
from collections.abc import Callable

from .threads import signals_blocked

LOG = logging.getLogger("muster")

# What each worker has yet to run. The value is always True, so that `pop` tells which thread has claimed an entry.
_starts: dict[Callable[[], None], bool] = {}
_is_forked_by_python = False


def is_pending() -> bool:
    """Whether uWSGI may still fork this process, so that it must get no thread."""
    uwsgi = sys.modules.get("uwsgi")
    if uwsgi is None or _is_forked_by_python or not hasattr(uwsgi, "worker_id") or uwsgi.worker_id() != 0:
        return False
    is_spooler = hasattr(uwsgi, "i_am_the_spooler") and uwsgi.i_am_the_spooler()
    return not is_spooler and uwsgi.mule_id() == 0 and "pyrun" not in uwsgi.opt


def needs_keeper() -> bool:
    """Whether the workers alone might let the lease of a registration end: there may be none, or they run no hook."""
    return is_pending() and (_may_have_no_workers() or not _is_main_interpreter())


def run_in_workers(start: Callable[[], None]) -> None:
    """Precondition: is_pending(). Without a master, this process becomes one of the workers."""
    if not _starts:
        _set_hook()
    _starts[start] = True


def start_threads_if_forked() -> None:
    """uWSGI runs no hook for a second mounted application, so there the first use starts the threads."""
    if _starts and sys.modules["uwsgi"].worker_id() != 0:
        _run_starts()


def warn_if_without_hook() -> None:
    if not _is_main_interpreter():
        LOG.warning("muster: uWSGI runs no hook for this mounted application, so in each worker on_change continues "
                    "only after the first use of the client; add --single-interpreter or --lazy-apps")


def warn_if_worker_may_idle() -> None:
    if _may_have_no_workers():
        LOG.warning("muster: a worker has registered, and with --cheap or --idle the instance is missing while uWSGI "
                    "has no workers; register during the import and without --lazy-apps, or let `muster register` run "
                    "the server")


def _may_have_no_workers() -> bool:
    options = getattr(sys.modules.get("uwsgi"), "opt", ())
    return "cheap" in options or "idle" in options


def _run_starts() -> None:
    for start in list(_starts):
        if _starts.pop(start, False):  # else another thread was quicker
            start()


def _is_main_interpreter() -> bool:
    """False if that is unknown, since a needless keeper does less harm than a missing one."""
    try:
        import ctypes
        getter = ctypes.PYFUNCTYPE(ctypes.c_void_p)
        own, main = (getter((f"PyInterpreterState_{name}", ctypes.pythonapi))() for name in ("Get", "Main"))
        return bool(own == main)
    except (ImportError, AttributeError):
        return False


def _set_hook() -> None:
    """uWSGI has one hook, which `uwsgidecorators` or the program may set later. That frees ours, so a finalizer can put
    it back in front of theirs."""
    uwsgi = sys.modules["uwsgi"]
    following = getattr(uwsgi, "post_fork_hook", None)

    def hook() -> None:
        try:
            with signals_blocked():
                _run_starts()
                if signal.sigpending() & {signal.SIGINT, signal.SIGTERM}:
                    raise KeyboardInterrupt
        except KeyboardInterrupt:  # the master ends this worker, which has no handlers yet and would lose the signal
            os._exit(0)
        finally:
            if following is not None:
                following()
    vars(uwsgi)["post_fork_hook"] = hook
    weakref.finalize(hook, _set_hook).atexit = False


def _note_fork_by_python() -> None:
    global _is_forked_by_python
    _is_forked_by_python = True


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_note_fork_by_python)
