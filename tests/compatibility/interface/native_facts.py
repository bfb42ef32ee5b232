"""Uses the parts of the native API whose effect its OpenAPI document cannot show. The facts have values."""
from collections.abc import Iterator

import musterd
from edge_names import native_path
from event_stream import Watcher
from guarded import ELSEWHERE
from json_facts import json_facts

Facts = Iterator[tuple[str, str]]
LEASE = {"duration_s": 600}


def callers(daemon: musterd.Daemon) -> Facts:
    """Since 0.6.0, a watcher names its own services in the header Muster-Caller."""
    for service in ("db", "größe", "shop"):
        daemon.put(native_path(service, "a"), {"address": ELSEWHERE, "port": 1, "lease": LEASE})
    with Watcher(daemon.port, "db", headers={"Muster-Caller": "shop, gr%C3%B6%C3%9Fe"}) as watcher:
        watcher.synced()
        for service in ("db", "shop"):
            calls = daemon.get(f"/v1/calls?service={service}").json()
            yield from json_facts(f"GET /v1/calls?service={service}", calls,
                                  ("called_by", "calls", "service", "guess").__contains__)


def heartbeats(daemon: musterd.Daemon) -> Facts:
    """A replaced process learns what has become of its replacement, also if it sends its registration along."""
    path, first = native_path("replaced", "a"), {"address": ELSEWHERE, "port": 1, "status": "UP", "lease": LEASE}
    daemon.put(path, {**first, "incarnation": 1000})
    daemon.put(path, {**first, "incarnation": 2000, "port": 2})
    for case, body in (("no body", None), ("another port", first), ("the same port", {**first, "port": 2})):
        reply = daemon.put(f"{path}/renew?incarnation=1000", body)
        yield f"a replaced heartbeat ({case})", str(reply.status)
        yield from json_facts(f"a replaced heartbeat ({case})", reply.json(), "replacement".__eq__)


def native_facts() -> set[tuple[str, str]]:
    with musterd.Daemon() as daemon:
        return {*callers(daemon), *heartbeats(daemon)}
