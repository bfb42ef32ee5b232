"""Requests to the catalog that name only a part of a node. dialogues.py records what a real Consul makes of them."""
from typing import Any

from consul_calls import Consul

Body = dict[str, Any]


def service(name: str, **fields: object) -> Body:
    return {"Service": {"Service": "db", "ID": name, "Port": 1, **fields}}


def check(name: str, service_id: str, status: str, **fields: object) -> Body:
    return {"Check": {"Name": name, "ServiceID": service_id, "Status": status, **fields}}


AT_1, AT_2, AT_3 = ({"Address": f"192.0.2.{number}"} for number in (1, 2, 3))
SKIP = {"SkipNodeUpdate": True}
STEPS: list[tuple[str, Body]] = [
    ("register", service("a")),
    ("register", AT_1),
    ("register", AT_1 | service("a") | check("port", "a", "critical", Output="refused")),
    ("register", AT_1 | service("a", Tags=["standby"])),
    ("register", AT_1 | service("a") | check("disk", "a", "passing")),
    ("register", SKIP | check("port", "a", "warning", Output="slow")),
    ("register", AT_1 | check("port", "a", "passing")),
    ("register", SKIP | service("b") | check("port", "a", "")),
    ("register", AT_2 | SKIP | service("b", Tags=["x"]) | {"Checks": []}),
    ("register", AT_1 | service("c", Address="192.0.2.9")),
    ("register", AT_1 | service("never") | check("lost", "unknown", "passing")),
    ("register", AT_1 | check("ping", "", "critical")),
    ("register", AT_1 | service("d")),
    ("register", AT_2),
    ("register", AT_3),  # unlike in Consul, the next request would move only its own service
    ("register", AT_3 | service("a") | check("ping", "", "passing")),
    ("register", AT_3 | service("a", Service="cache")),
    ("register", AT_3 | service("a")),
    ("deregister", {"CheckID": "port"}),
    ("deregister", {"CheckID": "unknown"}),
    ("deregister", {"ServiceID": "b", "CheckID": "disk"}),
    ("deregister", {"CheckID": "ping"}),
    ("deregister", {"ServiceID": "a"}),
    ("register", AT_3 | service("a")),
    ("deregister", {}),
]


def as_callers_see(entry: Body) -> list[object]:
    node, own = entry["Node"], entry["Service"]
    checks = sorted([one[key] for key in ("CheckID", "Status", "Output", "Type")] for one in entry["Checks"])
    return [node["Address"], own["Address"] or node["Address"], own["Tags"], checks]


def play(consul: Consul) -> list[Body]:
    out = []
    for action, body in STEPS:
        reply = consul.send("PUT", f"catalog/{action}", {"Node": "outside", **body})()
        entries = consul.get("health/service/db").json()
        out.append({"accepted": reply.status == 200, "passing": len(consul.addresses("db")),
                    "listed": {one["Service"]["ID"]: as_callers_see(one) for one in entries}})
    return out
