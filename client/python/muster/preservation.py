"""Decides which responses are suspicious, and which events explain a loss. docs/client-contract.md has the rules."""
from __future__ import annotations

from typing import AbstractSet, Any, Dict, Mapping

from .listing import Endpoint

LOSS_MIN = 2  # it is normal that a single instance disappears
# Events with these causes mean that the instance was removed on purpose.
REMOVALS = ("cancelled", "preservation_expired", "preservation_released")


def is_suspicious(listed: Mapping[str, Endpoint], preserved: AbstractSet[str], received: Mapping[str, Endpoint],
                  outdated: bool = False) -> bool:
    """Whether the response looks like that of a node that has lost its data. `outdated`: the list is an old one from disk."""
    lost = listed.keys() - received.keys()
    if not lost or not received:
        return bool(lost)
    if outdated:
        return False
    anew = sum(one.document.get("registered_at") != received[name].document.get("registered_at")
               for name, one in listed.items() if name in received)
    changed = len(lost) + anew
    return bool(lost & preserved) or (changed >= LOSS_MIN and 2 * changed > len(listed))


def explains(cause: Any, received: Mapping[str, Endpoint]) -> bool:
    """Whether an instance that the response lacks leaves the list after an event with this cause."""
    return cause in REMOVALS or (cause == "expired" and bool(received))


def latest_causes(document: Any) -> Dict[str, Any]:
    """Maps each instance in a response of /v1/events to the cause of its latest event."""
    events = document.get("events") if isinstance(document, dict) else None
    return {event["id"]: event.get("cause") for event in (events if isinstance(events, list) else ())
            if isinstance(event, dict) and isinstance(event.get("id"), str)}
