"""Updates the list of a service with a poll. client/CONTRACT.md has the rules."""
import logging
import threading
from typing import Any, Callable, Dict
from urllib.parse import quote

from .caller import Caller
from .clock import Clock
from .errors import MusterError
from .listing import endpoints_of
from .view import View

EVENTS_LIMIT = 1000
LOG = logging.getLogger("muster")


def poll(view: View, caller: Caller, clock: Clock, changed: threading.Condition, stopped: Callable[[], bool]) -> bool:
    """Returns whether a node responded. Holds the lock of `changed` while it uses the view. If a stream has begun to send
    the list meanwhile, the response is ignored."""
    with changed:
        confirmed, tag = view.last_response, view.tag
    try:
        response = caller.ask("GET", "/v1/services/" + quote(view.service, safe=""), tag=tag,
                              kinds=("unknown-service",), read=endpoints_of)
    except MusterError as error:
        LOG.debug("muster: the list of %s stays as it is: %s", view.service, error)
        with changed:
            view.polled, view.failures = True, view.failures + 1
        return False
    caller.count("polls")
    caller.count("not_modified", response.status == 304)
    endpoints = confirmed if response.status == 304 else response.document if response.status < 400 else {}
    with changed:
        suspicious = not view.watched and view.is_suspicious(endpoints)
    causes = _causes(view.service, response.node, caller, stopped) if suspicious else {}
    with changed:
        if view.watched:
            return True
        view.accept(endpoints, causes, clock.now())
        view.balancer.follow(view.listing(clock.now()))
        view.tag = response.headers.get("etag", "") if response.status != 404 else ""
        count = 0 if view.warned else len(view.preserved)
        view.warned = bool(view.preserved)
        changed.notify_all()
    if count:
        LOG.warning("muster: preserving %d instances of %s: %s no longer lists them, and may have lost its data",
                    count, view.service, response.node)
    return True


def _causes(service: str, node: str, caller: Caller, stopped: Callable[[], bool]) -> Dict[str, Any]:
    """Maps the instances in the node's newest events to the cause of their latest one."""
    path = f"/v1/events?service={quote(service, safe='')}&limit={EVENTS_LIMIT}"
    try:
        events = caller.ask("GET", path, only=node, give_up=stopped).document["events"]
        return {event.get("id"): event.get("cause") for event in events if isinstance(event, dict)}
    except (MusterError, KeyError, TypeError) as error:
        LOG.debug("muster: the events of %s were not read: %r", service, error)
        return {}
