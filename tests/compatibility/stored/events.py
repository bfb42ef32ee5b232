"""Lets a daemon store events, as releases do since 0.5.0. It leaves four data directories: `killed` after SIGKILL,
`stopped` after a later run with a clean stop, `restored` after the restore of a backup, and `set_back` after two steps
of the clock."""
import tempfile
import time
from datetime import datetime
from pathlib import Path
from typing import Any

import cluster
import failures
import musterd
import recordings
import wrong_clock
from check_targets import HttpTarget
from edge_names import native_path
from event_reads import page
from since_0_2 import ELSEWHERE, done

PAUSE_S = 17  # a node records a pause of more than 15 s
CAUSES = {"registered", "cancelled", "changed", "drained", "undrained", "unreachable", "reachable_again",
          "check_failing", "check_passing", "expired", "preservation_began", "preservation_ended",
          "preservation_released", "node_left", "node_unreachable", "node_back", "node_started"}
# Each reads other fields of the stored events.
QUERIES = ("absent=true", "service=orders", "id=%E7%94%A8%E6%88%B7", "cause=cancelled,expired", "host=orders.example",
           f"address={ELSEWHERE}")


def wait_for_event(node: musterd.Daemon, cause: str, query: str = "", count: int = 1) -> None:
    def recorded() -> None:
        assert len(page(node, f"cause={cause}&{query}")["events"]) >= count
    musterd.eventually(failures.PATIENCE_S, recorded, f"the event {cause}")


def register(node: musterd.Daemon, service: str, name: str, **fields: Any) -> None:
    body = {"address": ELSEWHERE, "port": 1, "lease": failures.LONG_LEASE, **fields}
    done(node.put(native_path(service, name), body))


def write_requests(node: musterd.Daemon) -> None:
    path = native_path("orders", "用户")
    register(node, "orders", "用户", address="198.51.100.1", host_name="orders.example", zone="a", status="STARTING",
             metadata={"version": "1"})
    done(node.put(path + "/status", {"status": "UP"}))
    done(node.patch(path + "/metadata", {"version": "größe 2"}))
    done(node.put(path + "/drain", {"reason": "new disk \uffff", "by": "ops", "owner": "hosts"}))
    done(node.delete(path))
    done(node.delete(path + "/drain?owner=hosts"))  # the instance is absent
    register(node, "orders", "moved")
    register(node, "orders", "moved", address="2001:db8::1", port=2)
    done(node.put(native_path("orders", "moved") + "/drain", {}))
    done(node.delete(native_path("orders", "moved") + "/drain"))


def write_checks(node: musterd.Daemon) -> None:
    with HttpTarget() as target:
        failures.register_checked(node, "db", target)
        target.response = None
        wait_for_event(node, "check_failing")
        target.response = HttpTarget.response
        wait_for_event(node, "check_passing")
    wait_for_event(node, "unreachable")
    with target:
        wait_for_event(node, "reachable_again")
        done(node.delete(native_path("db", "a")))


def write_silent_leases(node: musterd.Daemon) -> None:
    lease = {"interval_s": 1, "duration_s": 4}
    register(node, "orders", "silent", lease=lease)
    wait_for_event(node, "expired")
    for number, name in enumerate(failures.FLEET, 1):
        register(node, "fleet", name, address=f"192.0.2.{number}", lease=lease)
    wait_for_event(node, "preservation_began", "service=fleet")
    recordings.run_command(node, "preservation", "release", "service", "fleet")
    wait_for_event(node, "preservation_ended", "service=fleet")


def write_peer(node: musterd.Daemon, peer: cluster.Node) -> None:
    register(peer, "billing", "at-the-peer")
    wait_for_event(node, "registered", "service=billing")
    peer.crash()
    wait_for_event(node, "node_unreachable")
    peer.restart()
    wait_for_event(node, "node_back")
    peer.stop()
    wait_for_event(node, "node_left")


def write_pause(node: cluster.Node) -> None:
    with node.frozen():
        time.sleep(PAUSE_S)

    def recorded() -> None:
        assert "paused" in [gap["reason"] for gap in page(node)["gaps"]]
    musterd.eventually(failures.PATIENCE_S, recorded, "the gap")


def wait_until_stored(node: musterd.Daemon) -> None:
    """Makes two more events. The write of the second begins only when that of all earlier ones is complete."""
    for mark in ("first-mark", "second-mark"):
        def stored(mark: str = mark) -> None:
            assert any(mark.encode() in file.read_bytes() for file in Path(node.data_dir).glob("events.db*"))
        register(node, "marks", mark)
        musterd.eventually(failures.PATIENCE_S, stored, "the write of the events")


def shown(node: musterd.Daemon) -> dict[str, Any]:
    whole = page(node, "after=0&absent=true")
    found = {query: [one["number"] for one in page(node, f"after=0&{query}")["events"]] for query in QUERIES}
    return {"events": whole["events"], "gaps": whole["gaps"], "kept_since": whole["kept_since"], "found": found}


def keep(node: musterd.Daemon, folder: Path, found: dict[str, Any]) -> None:
    """Copies the data directory of a node that has ended. Other recordings cover its database and older snapshots."""
    recordings.copy_data(node, folder / "data", "checked", "replaced-*")
    lists = {name: found.pop(name) for name in ("events", "gaps")}
    recordings.write_shown(folder, lists, **found, ended_at_s=int(time.time()))


def record_history(folder: Path) -> None:
    with cluster.Cluster(2, failures.CONFIG) as (node, peer):
        write_requests(node)
        write_checks(node)
        write_silent_leases(node)
        write_peer(node, peer)
        write_pause(node)
        node.stop()
        node.restart(wait_ready=False)
        wait_for_event(node, "node_started")
        found = shown(node)
        missing = CAUSES - {one["cause"] for one in found["events"]}
        assert not missing, f"no event has the causes {missing}"
        wait_until_stored(node)
        node.crash()
        keep(node, folder / "killed", found)
        node.restart(wait_ready=False)
        wait_for_event(node, "node_started", count=2)
        found = shown(node)
        node.stop()
        keep(node, folder / "stopped", found)


def record_restore(folder: Path) -> None:
    with musterd.Daemon() as node:
        backup = Path(node.folder, "backup")
        register(node, "orders", "saved")
        recordings.save_backup(node, backup)
        register(node, "orders", "undone")
        found = shown(node)
        node.stop()
        recordings.snapshot_command("restore", backup, "--data-dir", node.data_dir)
        keep(node, folder, found)


def in_gaps(node: musterd.Daemon) -> list[str]:
    """The instances with an event at a time of which the node claims to have no record."""
    found = page(node, "after=0&service=orders")
    return [one["id"] for one in found["events"]
            if any(gap["from"] < one["at"] < gap["until"] for gap in found["gaps"])]


def record_clock_steps(folder: Path) -> None:
    """The clock is eight hours ahead for a moment in which nothing happens, so the events do not show the steps."""
    with tempfile.TemporaryDirectory() as scratch:
        clock = Path(scratch, "clock")
        wrong_clock.set_offset(clock, 0)
        with musterd.Daemon(environment=wrong_clock.following(clock)) as node:
            def gap_is_open(wanted: bool) -> None:
                ends = [datetime.fromisoformat(gap["until"]).timestamp() for gap in page(node)["gaps"]]
                assert (max(ends, default=0) > time.time() - 1) == wanted, ends
            register(node, "orders", "before")
            wait_until_stored(node)
            wrong_clock.set_offset(clock, 8 * 3600)
            musterd.eventually(failures.PATIENCE_S, lambda: gap_is_open(True), "the step forward")
            wrong_clock.set_offset(clock, 0)
            musterd.eventually(failures.PATIENCE_S, lambda: gap_is_open(False), "the step back")
            register(node, "orders", "after")
            assert not in_gaps(node)
            found = shown(node)
            node.stop()
            keep(node, folder, found)


def record(folder: Path) -> None:
    record_history(folder)
    record_restore(folder / "restored")
    record_clock_steps(folder / "set_back")
