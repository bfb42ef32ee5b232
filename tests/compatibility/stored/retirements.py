"""Lets a daemon store retirements whose exact time decides an alert. Since 0.7.0, snapshots and backups have a chunk
with that time."""
import time
from pathlib import Path

import musterd
import recordings
from edge_names import native_path
from since_0_2 import done

MISSED = ["missed", "returned"]


def come_and_go(node: musterd.Daemon, service: str, name: str) -> None:
    done(node.put(native_path(service, name), {}))
    done(node.delete(native_path(service, name)))


def missed(node: musterd.Daemon) -> list[str]:
    """The services for which the node raises an alert."""
    return sorted(service for alert in node.get("/v1/alerts").json()["alerts"] for service in alert.get("services", ()))


def record(folder: Path) -> None:
    """`retired` was retired just after its last instance. `returned` had another one just after its retirement."""
    folder.mkdir()
    with musterd.Daemon() as node:
        for service in ("retired", *MISSED):
            come_and_go(node, service, "first")
        for service in ("retired", "returned"):
            done(node.put(f"/v1/retired/services/{service}"))
        recordings.run_command(node, "services")  # so that the next instance comes in a later millisecond
        come_and_go(node, "returned", "second")
        assert missed(node) == MISSED, missed(node)
        recordings.save_backup(node, folder / "backup")
        node.stop()
        recordings.copy_data(node, folder / "data", "checked")  # the database has the time of each retirement too
    recordings.write_shown(folder, {}, ended_at_s=int(time.time()))
