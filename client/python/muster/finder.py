"""Finds services. Up to eight threads poll the services that the program uses, and discover nodes. One more thread
writes the cache files."""
import concurrent.futures
import logging
import random
import threading
from typing import Callable, Dict, Optional

from . import uwsgi_fork
from .balance import Balancer
from .cache import NODES_FILE, Cache, WriteSchedule, file_name
from .caller import Caller
from .clock import NEVER, Clock, doubled
from .errors import LimitReached, MusterError
from .listing import Listing
from .poller import poll
from .reports import Reporter
from .settings import SERVICES_MAX, Settings, service_key
from .threads import start_thread
from .view import View
from .watcher import Watcher

POLLS_MAX = 8           # the maximum number of polls at the same time
UNUSED_MS = 600_000     # a service that was not used for this time may be dropped for another one
SLEEP_MAX_MS = 60_000
DISCOVERY = ""          # stands for node discovery in `_due`, since no service has this name
WATCH = "\n"            # stands for opening a stream of changes
COLLECT_MS = 100        # the services that a program begins to use within this time are added to the stream together
LOG = logging.getLogger("muster")


class Finder:
    """`find` and `step` are safe to call from any thread. Only one thread at a time polls a service."""

    def __init__(self, settings: Settings, caller: Caller, cache: Cache, clock: Clock, rng: random.Random):
        self._settings, self._caller, self._cache = settings, caller, cache
        self._clock, self._rng = clock, rng
        self._changed = threading.Condition()  # guards the fields below
        self._views: Dict[str, View] = {}
        self.watcher = Watcher(settings, caller, clock, rng, self._views, self._changed, self._discover_now)
        self._reporter = Reporter(caller.post_hint, clock)
        # When each service is polled next, or NEVER while a poll runs.
        self._due: Dict[str, float] = {}
        self._started, self._stopped = False, False
        self._threads, self._idle = 0, 0
        self._lookups: Dict[str, concurrent.futures.Future] = {}  # the first lists for which event loops wait
        self._writer: Optional[threading.Thread] = None
        self._nodes_writes = WriteSchedule()
        stored = cache.read(NODES_FILE, "nodes")
        cache.sweep()
        if stored is not None:
            caller.nodes.discover(stored["nodes"])
        caller.on_response = self._on_response
        caller.list_ages = self._list_ages

    def _list_ages(self) -> list[Optional[float]]:
        with self._changed:
            return [view.listing(self._clock.now()).age_ms for view in self._views.values()]

    # ------------------------------------------------------------------------------------- any thread

    def find(self, service: str) -> Listing:
        """Returns the current list. The first call for a service waits for the first poll: at most `ready_timeout_ms`, or
        `connect_timeout_ms` if there is a list on disk, or a stale one of the parent process."""
        view = self.view(service)
        if not self._started and uwsgi_fork.is_pending():
            self._poll_on_this_thread(view)
        with self._changed:
            self._changed.wait_for(lambda: not self._patience(view), self._patience(view) / 1000)
            return view.listing(self._clock.now())

    def _poll_on_this_thread(self, view: View) -> None:
        """Polls if that is due, and again for as long as `find` may wait."""
        while True:
            self.step(only=view.service)
            with self._changed:
                patience = self._patience(view)
                if not patience:
                    return
                self._changed.wait(min(patience, self._due.get(view.service, NEVER) - self._clock.now()) / 1000)

    def _patience(self, view: View) -> float:
        """How many milliseconds `find` may still wait for the first poll."""
        if view.source != "none" and view.polled or self._stopped:
            return 0
        patience = self._settings.ready_timeout_ms
        if view.source != "none":
            patience = min(patience, self._settings.connect_timeout_ms)
        return max(view.began + patience - self._clock.now(), 0)

    def lookup(self, service: str) -> Optional[concurrent.futures.Future]:
        """Returns None if `find` would return at once. Otherwise one thread waits for it, for all callers."""
        key = service_key(service)

        def wait() -> None:
            try:
                lookup.set_result(self.find(key))
            except Exception as error:  # pylint: disable=broad-except
                lookup.set_exception(error)
            with self._changed:
                del self._lookups[key]
        with self._changed:
            if key in self._views and not self._patience(self._views[key]) or uwsgi_fork.is_pending():
                return None
            if key not in self._lookups:
                if len(self._lookups) >= SERVICES_MAX:
                    raise LimitReached(f"a client finds at most {SERVICES_MAX} services; use a second client")
                lookup: concurrent.futures.Future = concurrent.futures.Future()
                lookup.set_running_or_notify_cancel()  # a caller that gives up must not cancel it for the others
                start_thread("muster-first-list", wait)
                self._lookups[key] = lookup
            return self._lookups[key]

    def subscribe(self, service: str) -> View:
        """Keeps the service until `next_listing` returns None."""
        view = self.view(service)
        with self._changed:
            view.subscribers += 1
        return view

    def next_listing(self, view: View, last: Optional[Listing], has_ended: Callable[[], bool]) -> Optional[Listing]:
        """Waits for a list that may differ from the last one. Returns None once `has_ended`, or the client stops. Call
        `wake` when `has_ended` changes."""
        with self._changed:
            while not self._stopped and not has_ended():
                listing = view.listing(self._clock.now())
                if listing.source != "none" and (last is None or listing.endpoints is not last.endpoints):
                    return listing
                self._changed.wait()
            view.subscribers -= 1
            return None

    def wake(self) -> None:
        with self._changed:
            self._changed.notify_all()

    def inherit(self, parent: "Finder") -> None:
        """Takes the lists of the process that has forked this one. Takes no lock of `parent`, whose threads are gone."""
        with self._changed:
            self._stopped = parent._stopped
            if self._stopped:
                self._reporter.stop()
            for key, view in parent._views.items():
                view.polled &= view.listing(self._clock.now()).state != "stale"
                view.watched, view.tag, view.subscribers, view.began = False, "", 0, self._clock.now()
                self._add(key, view)

    def view(self, service: str) -> View:
        key = service if isinstance(service, str) and service in self._views else service_key(service)
        view = self._views.get(key) or self._begin(key)
        view.last_used = self._clock.now()
        return view

    def _begin(self, key: str) -> View:
        made = View(key, self._settings.poll_ms, self._settings.preserve_ms)
        # The lock is not held here, because the disk may be slow.
        made.read(self._cache, self._clock.now(), self._clock.wall())
        with self._changed:
            if self._stopped:
                raise LimitReached("this client is closed; create a new one to find services")
            if key not in self._views:
                self._make_room()
                made.began = made.last_used = self._clock.now()
                self._add(key, made)
            return self._views[key]

    def _add(self, key: str, view: View) -> None:
        view.balancer = Balancer(self._settings, self._clock, self._rng, self._reporter)
        self._views[key] = view
        self._plan(key, view.began)
        if self._settings.watch and self._caller.can_open:
            self._due.setdefault(WATCH, view.began + COLLECT_MS)

    def watch_again(self) -> None:
        """Replaces the stream soon, so that the node learns a new name of the program."""
        with self._changed:
            if self._views and self._settings.watch and self._caller.can_open and WATCH not in self._due:
                self._plan(WATCH, self._clock.now() + COLLECT_MS)

    def _make_room(self) -> None:
        """If the limit is reached, drops services that were not used for 10 minutes, and those that never had an
        instance."""
        if len(self._views) >= SERVICES_MAX:
            before = self._clock.now() - UNUSED_MS
            for name in [name for name, view in self._views.items() if view.last_used < before or view.polled and not view.seen]:
                if not self._views[name].subscribers:
                    del self._views[name], self._due[name]
        if len(self._views) >= SERVICES_MAX:
            raise LimitReached(f"a client finds at most {SERVICES_MAX} services; use a second client")

    def _plan(self, key: str, due: float) -> None:
        self._due[key] = due
        self._add_thread()
        self._changed.notify_all()

    def start(self) -> None:
        with self._changed:
            if not self._started and not self._stopped:
                self._started = True
                self._add_thread()
                if self._cache.folder:
                    self._writer = start_thread("muster-cache", self._write)

    def stop(self) -> None:
        """Waits for the last writes, at most `stop_timeout_ms`. Does not wait for polls."""
        with self._changed:
            self._stopped = True
            self._changed.notify_all()
        self.watcher.stop()
        self._reporter.stop()
        if self._writer is not None:
            self._writer.join(self._settings.stop_timeout_ms / 1000)

    def _on_response(self) -> None:
        """The first response of any node starts node discovery."""
        if DISCOVERY not in self._due:
            self._discover_now()

    def _discover_now(self) -> None:
        with self._changed:
            if self._due.get(DISCOVERY) != NEVER:
                self._plan(DISCOVERY, self._clock.now())

    # --------------------------------------------------------------------------------- threads that poll

    def _add_thread(self) -> None:
        """Starts another thread if all threads are polling, so that the next poll need not wait for them."""
        if self._started and not self._stopped and not self._idle and self._threads < POLLS_MAX:
            start_thread("muster-finder", self._run)
            self._threads += 1

    def _run(self) -> None:
        while True:
            try:
                self.step()
            except Exception:  # pylint: disable=broad-except
                LOG.exception("muster: a poll failed; the next one runs as planned")
            with self._changed:
                rest = min([*self._due.values(), self._clock.now() + SLEEP_MAX_MS]) - self._clock.now()
                if self._stopped or rest > 0 and self._idle > 1:
                    self._threads -= 1
                    return
                if rest > 0:
                    self._idle += 1
                    self._changed.wait(rest / 1000)
                    self._idle -= 1

    def step(self, only: Optional[str] = None) -> None:
        """Runs the poll that is due first, if any. Services without a list come before all others. Services whose changes a
        stream sends are not polled."""
        with self._changed:
            now = self._clock.now()
            due = [(key not in self._views or self._views[key].source != "none", at, key) for key, at in self._due.items()
                   if at <= now and only in (None, key)]
            if not due or self._stopped:
                return
            key = min(due)[2]
            if key == WATCH:
                del self._due[WATCH]
                self.watcher.open()
                return
            wait = self._settings.poll_ms * self._rng.uniform(0.8, 1.2)
            view = self._views.get(key)
            if view is not None and view.watched:
                self._due[key] = now + wait
                return
            self._due[key] = NEVER
            self._add_thread()
        try:
            if view is None:
                wait = self._discover_nodes()
            elif not self.poll(view) and view.source == "none" and self._clock.now() < view.began + self._settings.ready_timeout_ms:
                now = self._clock.now()  # the program waits for this list, so the next poll comes soon
                wait = doubled(self._settings.retry_ms, view.failures - 1, self._settings.poll_ms) * self._rng.uniform(0.5, 1)
        finally:
            with self._changed:
                if self._views.get(key) is view:  # if not, the service was dropped during the poll
                    self._plan(key, now + wait)

    def poll(self, view: View) -> bool:
        return poll(view, self._caller, self._clock, self._changed, lambda: self._stopped)

    def _discover_nodes(self) -> float:
        """Asks a node for the nodes of the cluster. Returns the number of milliseconds until the next time."""
        period = self._settings.peers_ms
        try:
            # A token without the role `read` discovers no nodes.
            response = self._caller.ask("GET", "/v1/peers", kinds=("forbidden",))
            found = response.document.get("nodes") if isinstance(response.document, dict) else None
            if not response.isolated:
                self.watcher.responded(response.node)
            if isinstance(found, list):
                self._nodes_writes.is_dirty |= self._caller.nodes.discover(found, response.node)
        except MusterError:
            period = min(self._settings.poll_ms, period)
        return period * self._rng.uniform(0.8, 1.2)

    # ----------------------------------------------------------------------------- the thread that writes

    def _write(self) -> None:
        stopped = False
        while not stopped:
            with self._changed:
                due = min([view.write_due for view in self._views.values()] + [self._nodes_writes.due])
                if not self._stopped:
                    self._changed.wait(min(max(due - self._clock.now(), 0), SLEEP_MAX_MS) / 1000)
                stopped = self._stopped
            self.flush(stopped)

    def flush(self, final: bool = False) -> None:
        """Writes the files that are due. With `final`, also writes changed files that are not due yet."""
        now = self._clock.now()
        for view in list(self._views.values()):
            with self._changed:
                if view.write_due == NEVER or view.write_due > now and not final:
                    continue
                document = view.document(self._caller.nodes.order, now, self._clock.wall())
            success = self._cache.write(file_name(view.service), "service", document)
            with self._changed:
                view.writes.ended(self._clock.now(), success)
        if self._nodes_writes.is_dirty and (self._nodes_writes.due <= now or final):
            self._nodes_writes.is_dirty = False
            success = self._cache.write(NODES_FILE, "nodes", {"nodes": self._caller.nodes.order})
            self._nodes_writes.ended(self._clock.now(), success)
