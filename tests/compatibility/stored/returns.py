"""Lets two nodes store what 0.6.0 has added to tell the processes of one id apart: the notes `left` and `restart`.
It leaves a data directory for each node, with writes that the other has not seen."""
import time
from pathlib import Path
from typing import Any

import cluster
import failures
import musterd
import recordings
from edge_names import native_path
from since_0_2 import ELSEWHERE, done

NODES = ("near", "far")
FIRST, SECOND, THIRD = 1000, 2000, 3000  # the incarnations of three starts with one id
RETURNED = FIRST + 1


def register(node: musterd.Daemon, service: str, incarnation: int | None = None, **headers: str) -> Any:
    body = {"address": ELSEWHERE, "port": 1, "lease": failures.LONG_LEASE}
    return node.put(native_path(service, "a"), body | ({"incarnation": incarnation} if incarnation else {}), **headers)


def come_back(node: musterd.Daemon, service: str, incarnation: int) -> Any:
    return register(node, service, incarnation, if_none_match="*")


def replacement(node: musterd.Daemon, service: str, incarnation: int) -> str:
    """What a replaced process learns from a heartbeat."""
    return node.put(f"{native_path(service, 'a')}/renew?incarnation={incarnation}").json()["replacement"]


def write_stand_ins(node: musterd.Daemon) -> None:
    """The last of three starts leaves, and the first returns. In `ended`, that one then deregisters too."""
    for service in ("standing", "ended"):
        for incarnation in (FIRST, SECOND, THIRD):
            done(register(node, service, incarnation))
        done(node.delete(f"{native_path(service, 'a')}?incarnation={THIRD}"))
        done(come_back(node, service, RETURNED))
    done(node.delete(f"{native_path('ended', 'a')}?incarnation={RETURNED}"))


def write_restart(nodes: cluster.Cluster) -> None:
    """Two processes deregister at one node. One starts again, and registers at the other, which has heard nothing.
    The nodes never run together after that."""
    near, far = nodes
    for service in ("restarted", "stopped"):
        done(register(near, service))
    musterd.eventually(failures.PATIENCE_S, lambda: done(far.get(native_path("stopped", "a"))), "the replication")
    nodes.wait_equal()
    near.stop()
    for service in ("restarted", "stopped"):
        done(far.delete(native_path(service, "a")))
    far.stop()
    near.restart(wait_ready=False)
    musterd.eventually(failures.PATIENCE_S, lambda: done(register(near, "restarted")), "the registration")
    near.stop()


def record(folder: Path) -> None:
    with cluster.Cluster(len(NODES)) as nodes:
        write_stand_ins(nodes[0])
        write_restart(nodes)
        for name, node in zip(NODES, nodes, strict=True):
            recordings.copy_data(node, folder / name, "checked", "events.db*")
    recordings.write_shown(folder, {}, ended_at_s=int(time.time()))
