"""Follows the stream of changes of all services, and opens another one when it ends. client/CONTRACT.md has the rules."""
import json
import logging
import random
import threading
from typing import Any, Callable, Dict, Optional, Set

from .caller import Caller
from .clock import Clock
from .errors import TransportError
from .event_stream import Event, EventParser
from .settings import Settings
from .threads import signals_blocked
from .transport import Opened
from .view import View
from .watched import Pause, WatchedLists, alive_ms, silence_ms

LOG = logging.getLogger("muster")


class Watcher:
    """Has one thread, which starts with the first call of `open`. `views` are the services to watch, and `changed`
    guards them. `discover` makes node discovery ask now."""

    def __init__(self, settings: Settings, caller: Caller, clock: Clock, rng: random.Random, views: Dict[str, View],
                 changed: threading.Condition, discover: Callable[[], None]):
        self._settings, self._caller, self._clock, self._views, self._changed = settings, caller, clock, views, changed
        self._lists, self._pause, self._alive_ms = WatchedLists(), Pause(settings, rng), alive_ms(settings)
        self._discover = discover
        self._failed: Set[str] = set()  # the nodes whose streams have failed since one worked
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, name="muster-watcher", daemon=True)
        self._lock = threading.Lock()  # guards the next three fields
        self._leave = False            # whether to open another stream instead of this one
        self._target: Optional[str] = None  # the node for it
        self._opened: Optional[Opened] = None
        self.node: Optional[str] = None  # the node whose stream works
        # About the current stream: when something arrived last, whether its node is isolated, and how long to wait if it ends now.
        self._heard, self._isolated = 0.0, False
        self._retry_ms: Optional[int] = None

    # ------------------------------------------------------------------------------------- any thread

    def open(self, node: Optional[str] = None) -> None:
        """Opens a stream for the services that the program uses now. It replaces the one before, by default at its node."""
        if self._thread.ident is None:
            with signals_blocked():
                self._thread.start()
            return
        with self._lock:
            self._leave, self._target = True, node or self.node
            if self._opened is not None:
                self._opened.interrupt()

    def responded(self, node: str) -> None:
        """Moves to this node, which is not isolated, if that of the stream is isolated or comes later."""
        order, current = self._caller.nodes.order, self.node
        if current in (None, node) or node in self._failed:
            return
        if self._isolated or current in order and node in order[:order.index(current)]:
            self.open(node)

    def stop(self) -> None:
        self._stopped.set()
        if self._thread.ident is not None:
            self.open()

    # ------------------------------------------------------------------------------ the watcher's thread

    def _run(self) -> None:
        while True:
            with self._lock:
                node, self._leave, self._target, self._opened = self._target, False, None, None
            if self._stopped.is_set():  # checked after `_leave` is reset, which `stop` has set
                return
            self._stopped.wait(self._follow(node) / 1000)

    def _follow(self, node: Optional[str]) -> float:
        """Follows one stream until it ends. Returns how many milliseconds to wait before the next one."""
        nodes = self._caller.nodes
        node = node or nodes.peek(self._failed)
        if node is None:
            self._failed.clear()
            node = nodes.peek()
        if node is None:  # all nodes sent Retry-After
            return self._pause.after(False)
        path = self._lists.path(list(self._views), self._alive_ms)
        headers = {"Accept": "text/event-stream", **({"Last-Event-ID": self._lists.cursor} if self._lists.cursor else {})}
        try:
            opened = self._caller.open(node, path, headers)
        except TransportError as error:
            LOG.debug("muster: the client polls: %s", error)
            self._failed.add(node)
            return self._pause.after(False, untried=nodes.peek(self._failed) is not None)
        with opened:
            fault = self._read(node, opened)
        self.node = None
        self.unwatch()
        if self._leave:
            return 0
        if self._retry_ms is None:
            self._failed.add(node)
            self._caller.failed(node, self._heard, TransportError(fault))
        return self._pause.after(self._lists.proven, self._retry_ms, nodes.peek(self._failed) is not None)

    def _read(self, node: str, opened: Opened) -> str:
        """Returns why the stream has ended."""
        self._heard, self._isolated, self._retry_ms = self._clock.now(), False, None
        with self._lock:
            self._opened = opened
        parser = EventParser()
        try:
            while not self._leave and (piece := opened.piece()):
                self._heard = self._clock.now()
                for event in parser.feed(piece):
                    self._add(node, event)
                if self.node is not None:
                    opened.wait_at_most(silence_ms(self._settings))
        except Exception as error:  # pylint: disable=broad-except
            return f"{node}: cannot follow the stream of changes: {error!r}"  # perhaps an event is not as expected
        return f"{node}: the stream of changes has ended"

    def _add(self, node: str, event: Event) -> None:
        self._caller.count("changes", event.name in ("service", "change"))
        if event.name == "synced":
            self._isolated = json.loads(event.data).get("isolated") is True
            self._caller.count("streams", self.node is None)
            self.node = node
        self._retry_ms, causes = event.retry_ms, self._lists.add(event)
        if self.node is None or causes is None:
            return
        self.update(self._lists, causes)
        if self._lists.proven:
            self._failed.clear()
        if self._isolated:
            self._caller.nodes.isolated(node, self._heard)
            if self._caller.nodes.peek((node,), healthy_only=True):
                self._discover()  # the stream stays until another node has responded, since all others may hang

    def update(self, watched: WatchedLists, causes: Dict[str, Dict[str, Any]]) -> None:
        """`causes` has the lists that have changed. A service with preserved instances is still polled."""
        with self._changed:
            for service in watched.lists.keys() & self._views.keys():
                view = self._views[service]
                if view.watched and service not in causes:
                    view.confirmed = self._clock.now()
                    continue
                view.follow(watched.lists[service], causes.get(service, {}), self._clock.now())
                view.balancer.follow(view.listing(self._clock.now()))
                view.watched = watched.replaces_polls and not view.preserved
                self._changed.notify_all()

    def unwatch(self) -> None:
        """The stream has ended, so all services are polled."""
        with self._changed:
            for view in self._views.values():
                view.watched = False
