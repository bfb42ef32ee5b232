"""Instances with versions, their split, and callers that report."""
import musterd
from muster_command import register

SPLIT = "/v1/services/orders/split"
LEASE = {"interval_s": 600, "duration_s": 9000}


def start(node: musterd.Daemon, name: str, version: str) -> None:
    register(node, "orders", name, metadata={"version": version}, lease=LEASE)


def report(node: musterd.Daemon, caller: str, **fields: object) -> None:
    reply = node.post("/v1/reports", {"caller": caller, "services": [{"service": "orders", **fields}]})
    assert reply.status == 204, reply.text


def fail_until(nodes: list[musterd.Daemon], verdict: str) -> None:
    """One caller at each node reports that all calls to 2.0 fail. That takes half a minute to count."""
    def check() -> None:
        for number, node in enumerate(nodes):
            report(node, f"caller{number}", calls=[{"version": "2.0", "calls": 3, "failures": 3},
                                                   {"version": None, "calls": 100, "failures": 1}])
        assert nodes[0].get(SPLIT).json()["versions"][0]["verdict"] == verdict
    musterd.eventually(60, check)
