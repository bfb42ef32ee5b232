"""Decides which responses are suspicious, and which events explain a loss. docs/client-contract.md has the rules."""
from __future__ import annotations

from typing import AbstractSet, Any, Dict, List

LOSS_MIN = 2  # it is normal that a single instance disappears
# Events with these causes mean that the instance was removed on purpose.
REMOVALS = ("cancelled", "preservation_expired", "preservation_released")


def is_suspicious(listed: AbstractSet[str], unexplained: AbstractSet[str], received: AbstractSet[str], outdated: bool = False) -> bool:
    """Whether the response lacks so many instances that the client must ask for the reason.

    `listed`: the instances in the client's list.
    `unexplained`: the instances that were missing from earlier responses for no known reason. The listed ones are
    preserved. `outdated`: the list was read from disk and is old."""
    if listed and not received:
        return True
    if outdated:
        return False
    known = listed | unexplained
    lost = known - received
    return bool(lost & listed & unexplained) or (len(lost) >= LOSS_MIN and 2 * len(lost) > len(known))


def events_in(document: Any) -> List[Dict[str, Any]]:
    """The events of a response of /v1/events, the oldest first."""
    found = document.get("events") if isinstance(document, dict) else None
    return [event for event in found if isinstance(event, dict)] if isinstance(found, list) else []


def latest_causes(events: List[Dict[str, Any]], lost: AbstractSet[str]) -> Dict[str, Any]:
    """Maps each instance in `lost` to the cause of its latest event. Leaves out instances without events."""
    return {event["id"]: event.get("cause") for event in events if isinstance(event.get("id"), str) and event["id"] in lost}
