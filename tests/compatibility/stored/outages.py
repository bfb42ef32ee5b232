"""Lets a daemon store what 0.7.0 has added to the history. It leaves two data directories: `services` with outages and
failovers, of which some still last, and `isolated` with the gaps of a node that was cut off."""
import time
from pathlib import Path
from typing import Any

import cluster
import events
import failures
import musterd
import recordings
import wrong_clock
from check_targets import HttpTarget
from edge_names import native_path
from event_reads import page
from events import register
from since_0_2 import done

RESERVE = {"muster-reserve": "true"}
SHORT_LEASE = {"interval_s": 1, "duration_s": 4}
LASTING = ("failed", "too_few")  # the services whose failover has not ended


def remove(node: musterd.Daemon, service: str, name: str = "own", query: str = "") -> None:
    done(node.delete(native_path(service, name) + query))


def wait_for_finding(node: musterd.Daemon, finding: str) -> None:
    """Each finding has a service of its name."""
    def recorded() -> None:
        found = page(node, f"service={finding}&outages=true")["events"]
        assert finding in [one.get("finding") for one in found], found
    musterd.eventually(failures.PATIENCE_S, recorded, f"the finding {finding}")


def write_requests(node: musterd.Daemon) -> None:
    def begin(service: str, **reserve: str) -> None:
        register(node, service, "own", metadata={"version": "1"})
        register(node, service, "standby", metadata=RESERVE | reserve)
    for service in ("failed", "deregistered", "drained", "reported_down", "starting", "retired", "reserve_lost"):
        begin(service)
    remove(node, "failed", query="?reason=its%20program%20exited%20with%203")
    done(node.put(native_path("drained", "own") + "/drain", {}))
    register(node, "reported_down", "own", status="DOWN")
    register(node, "starting", "own", status="STARTING")
    for service in ("deregistered", "retired", "reserve_lost"):
        remove(node, service)
    wait_for_finding(node, "deregistered")
    register(node, "deregistered", "next")
    done(node.put("/v1/retired/services/retired", {}))
    remove(node, "reserve_lost", "standby")
    register(node, "no_own", "standby", metadata=RESERVE)
    register(node, "no_own", "own")
    register(node, "too_few", "second")
    begin("too_few", **{"muster-reserve-below": "2"})
    remove(node, "too_few", "second")
    for finding in ("failed", "drained", "reported_down", "starting", "retired", "reserve_lost", "no_own", "too_few"):
        wait_for_finding(node, finding)


def write_silent_instances(node: musterd.Daemon) -> None:
    with HttpTarget() as target:
        failures.register_checked(node, "no_response", target)
        target.response = None
        wait_for_finding(node, "no_response")
        remove(node, "no_response", "a")
    register(node, "evicted", "own", lease=SHORT_LEASE)
    wait_for_finding(node, "evicted")
    for number, name in enumerate(failures.FLEET, 1):
        register(node, "preserved", name, address=f"192.0.2.{number}", lease=SHORT_LEASE)
    wait_for_finding(node, "preserved")
    for name in failures.FLEET:
        remove(node, "preserved", name)


def shown(node: musterd.Daemon) -> dict[str, list[Any]]:
    whole = page(node, "after=0&outages=true")
    rows = [node.get(f"/v1/instances?service={service}&limit=0").json()["services"][service] for service in LASTING]
    return {"events": whole["events"], "gaps": whole["gaps"],
            "lasting": [{name: row.get(name) for name in ("outage", "failover")} for row in rows]}


def record_services(folder: Path) -> None:
    # An outage is forgotten when its service has had no instance for a day.
    yesterday = wrong_clock.shifted(-25 * 3600)
    with cluster.Node(cluster.free_port(), config=failures.CONFIG, environment=yesterday) as node:
        register(node, "forgotten", "own")
        remove(node, "forgotten")
        node.stop()
        node.environment = {}
        node.restart()
        wait_for_finding(node, "forgotten")
        write_silent_instances(node)
        write_requests(node)
        found = shown(node)
        node.stop()
        events.keep(node, folder, found)


def isolations(node: musterd.Daemon) -> list[dict[str, str]]:
    return [gap for gap in page(node)["gaps"] if gap["reason"] == "isolated"]


def record_isolation(folder: Path) -> None:
    """The first isolation ends, and the node is killed during the second."""
    with cluster.Cluster(2) as nodes:
        node, peer = nodes

        def isolated(times: int) -> None:
            assert len(isolations(node)) == times
        register(node, "orders", "a")
        with peer.frozen():
            musterd.eventually(failures.PATIENCE_S, lambda: isolated(1), "the isolation")
        node.wait_for_log("no longer isolated", failures.PATIENCE_S)
        nodes.wait_linked()
        peer.crash()
        musterd.eventually(failures.PATIENCE_S, lambda: isolated(2), "the second isolation")
        found = {"events": page(node, "after=0")["events"], "gaps": isolations(node)}
        events.wait_until_stored(node)
        node.crash()
        recordings.copy_data(node, folder / "data", "checked")
        recordings.write_shown(folder, found, ended_at_s=int(time.time()))


def record(folder: Path) -> None:
    record_services(folder / "services")
    record_isolation(folder / "isolated")
