"""Reads the events of a node."""
from typing import Any

import musterd


def page(node: musterd.Daemon, query: str = "", **headers: str) -> Any:
    """Asks again if the node could not search its file in time."""
    def attempt() -> Any:
        found = node.get(f"/v1/events?limit=1000&{query}".rstrip("&"), **headers).json()
        assert found.get("partial") is False, found
        return found
    return musterd.eventually(30, attempt)


def expect_causes(node: musterd.Daemon, query: str, wanted: str) -> Any:
    """Waits until the matching events have exactly these causes, and returns the events."""
    def attempt() -> Any:
        events = page(node, query)["events"]
        assert [one["cause"] for one in events] == wanted.split(), events
        return events
    return musterd.eventually(60, attempt)
