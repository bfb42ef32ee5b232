"""Updates the list of a service after a poll, or with what a stream has sent. docs/client-contract.md has the rules."""
from __future__ import annotations

import logging
import threading
from typing import Any, Callable, Dict, Mapping, Optional, Tuple
from urllib.parse import quote

from .caller import ApiResponse, Caller
from .clock import Clock
from .errors import MusterError, Refused, Unavailable
from .listing import Endpoint, endpoints_of
from .preservation import latest_causes
from .view import View
from .watched import WatchedLists

EVENTS_LIMIT = 1000
DOUBLINGS_MAX = 16
LOG = logging.getLogger("muster")


class Poller:
    """Has no state: it changes the view, and holds the lock of `changed` while it does so."""

    def __init__(self, caller: Caller, clock: Clock, changed: threading.Condition, stopped: Callable[[], bool]):
        self._caller, self._clock, self._changed, self._stopped = caller, clock, changed, stopped

    def poll(self, view: View) -> bool:
        """Asks for the list and updates the view. Returns whether a node responded. If a stream has begun to send the
        list meanwhile, the response is ignored."""
        try:
            response, endpoints = self._ask(view)
        except (Unavailable, Refused) as error:
            LOG.debug("muster: the list of %s stays as it is: %s", view.service, error)
            with self._changed:
                view.polled, view.failures = True, min(view.failures + 1, DOUBLINGS_MAX)
            return False
        self._caller.count("polls")
        if response.status == 304:
            self._caller.count("not_modified")
        with self._changed:
            suspicious = not view.watched and view.is_suspicious(endpoints)
        causes = self._causes(view.service, response.node) if suspicious else {}
        with self._changed:
            if view.watched:
                return True
            view.forget(causes, endpoints)
            view.accept(endpoints, self._clock.now())
            view.polled, view.failures, view.tag = True, 0, response.headers.get("etag", "") if response.status != 404 else ""
            count = 0 if view.warned else len(view.preserved)
            view.warned = bool(view.preserved)
            self._changed.notify_all()
        if count:
            LOG.warning("muster: preserving %d instances of %s: %s no longer lists them, and may have lost its data",
                        count, view.service, response.node)
        return True

    def follow(self, views: Mapping[str, View], watched: WatchedLists, causes: Mapping[str, Mapping[str, Any]]) -> None:
        """Updates the views with the lists of a stream. `causes` has the lists that have changed, with the cause of each
        removal. A service with preserved instances is still polled."""
        with self._changed:
            now = self._clock.now()
            for service, endpoints in watched.lists.items():
                view = views.get(service)
                if view is None:
                    continue
                if view.watched and service not in causes:
                    view.confirm(now)
                    continue
                view.forget(causes.get(service, {}), endpoints)
                view.follow(endpoints, now)
                view.polled, view.failures, view.watched = True, 0, watched.replaces_polls and not view.preserved
                self._changed.notify_all()

    def unwatch(self, views: Mapping[str, View]) -> None:
        """The stream has ended, so all services are polled."""
        with self._changed:
            for view in views.values():
                view.watched = False

    def _ask(self, view: View) -> Tuple[ApiResponse, Dict[str, Endpoint]]:
        found: Dict[str, Dict[str, Endpoint]] = {}  # the endpoints that each node lists

        def check(response: ApiResponse) -> Optional[str]:
            try:
                found[response.node] = endpoints_of(response.document) if response.status == 200 else {}
            except ValueError as error:
                return f"{response.node}: {error}"
            return None
        with self._changed:
            confirmed, tag = view.last_response, view.tag
        response = self._caller.ask("GET", "/v1/services/" + quote(view.service, safe=""), tag=tag, kinds=("unknown-service",), check=check)
        return response, dict(confirmed) if response.status == 304 else found[response.node]

    def _causes(self, service: str, node: str) -> Dict[str, Any]:
        """Maps the instances in the node's newest events to the cause of their latest one."""
        path = f"/v1/events?service={quote(service, safe='')}&limit={EVENTS_LIMIT}"
        try:
            return latest_causes(self._caller.ask("GET", path, only=node, give_up=self._stopped).document)
        except MusterError as error:
            LOG.debug("muster: the events of %s were not read: %s", service, error)
            return {}
