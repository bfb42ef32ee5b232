"""Calls a function of the program when the list of a service changes."""
import inspect
import logging
from collections.abc import Callable

from . import uwsgi_fork
from .errors import SettingError
from .finder import Finder
from .listing import Listing
from .threads import signals_unblocked, start_thread
from .view import View

SUBSCRIPTIONS_MAX = 1024  # each has a thread
LOG = logging.getLogger("muster")


class Subscription:
    """Has a thread of its own, so that a slow callback delays nothing else."""

    def __init__(self, service: str, callback: Callable[[Listing], object]):
        if not callable(callback) or inspect.iscoroutinefunction(callback):
            raise SettingError(f"the callback is {callback!r}; give an ordinary function. It runs on a thread of the "
                               "client, and can use asyncio.run_coroutine_threadsafe")
        self._service, self._callback = service, callback
        self._delivered: list[object] | None = None  # the instances that the callback got last
        self._finder: Finder | None = None  # that its thread follows
        self.has_ended = False

    def start(self, finder: Finder) -> None:
        """After a fork, call it again with the finder of the new process."""
        if finder is self._finder or uwsgi_fork.is_pending():
            return
        view, name = finder.subscribe(self._service), f"muster-on-change-{self._service}"
        self._finder = finder
        start_thread(name, self._run, finder, view)

    def _run(self, finder: Finder, view: View) -> None:
        listing = None
        while listing := finder.next_listing(view, listing, lambda: self.has_ended):
            self.deliver(listing)

    def deliver(self, listing: Listing) -> None:
        """Calls the callback if the list is news to it."""
        instances: list[object] = [one.document for one in listing.endpoints]
        if listing.source != "none" and instances != self._delivered and not self.has_ended:
            self._delivered = instances
            try:
                with signals_unblocked():
                    self._callback(listing)
            except Exception:
                LOG.exception("muster: the callback for changes of %s failed; it gets the next change", self._service)
