"""Lets a daemon store what 0.4.0 has added for teams, and ends it with SIGKILL: drains with owners, and tokens whose
`read` and `operate` have patterns. The last changes are only in the database and in the backup."""
import subprocess
import time
from pathlib import Path
from typing import Any

import musterd
import recordings
from edge_names import native_instances, native_path
from since_0_2 import ELSEWHERE, done

ROLES = {"admin": "read,operate,register:*", "shop": "read:shop-*,read:pay-api,register:shop-*",
         "shop-ci": "read:shop-*,operate:shop-*"}
SERVICES = ("shop-web", "pay-api", "pay-db")
DEPLOY_S = 3600  # the drains of the owner `deploy` end after this time
KINDS = {"leased": {"lease": {"interval_s": 28800, "duration_s": 86400}}, "checked": {"check": {"kind": "none"}}}
FIELDS = ("service", "id", "incarnation", "status", "override")


class Node(musterd.Daemon):
    """Its requests have the token in `token`."""

    def __init__(self, folder: Path, token: str, **options: Any) -> None:
        super().__init__("--tokens-file", str(folder / "tokens"), config="[snapshot]\nperiod_ms = 3600000\n",
                         data_dir=str(folder / "data"), **options)
        self.token = token

    def connect(self, **options: Any) -> Any:
        return super().connect(token=self.token, **options)


def register(node: Node, service: str, name: str) -> None:
    """The name begins with its kind."""
    done(node.put(native_path(service, name), {"address": ELSEWHERE, "port": 1, **KINDS[name.partition("-")[0]]}))


def drain(node: Node, name: str, owner: str | None) -> None:
    body = {"owner": owner, "reason": f"größe {owner}", "by": "ops", "ttl_s": DEPLOY_S if owner == "deploy" else None}
    done(node.put(native_path("shop-web", name) + "/drain", {key: one for key, one in body.items() if one}))


def write_before_the_snapshot(node: Node) -> None:
    for service in SERVICES:
        register(node, service, "checked-plain")
    for kind in KINDS:
        for name in ("early", "late", "ended", "mixed", "absent"):
            register(node, "shop-web", f"{kind}-{name}")
        for name in ("early", "ended", "absent"):
            for owner in ("hosts", "deploy"):
                drain(node, f"{kind}-{name}", owner)


def write_after_the_snapshot(node: Node) -> None:
    for kind in KINDS:
        done(node.delete(native_path("shop-web", f"{kind}-absent")))
        for name, owner in (("late", "hosts"), ("late", "deploy"), ("mixed", "hosts"), ("mixed", None)):
            drain(node, f"{kind}-{name}", owner)
        done(node.delete(native_path("shop-web", f"{kind}-ended") + "/drain?owner=hosts"))
    # The deregistration of a lease waits for no disk, but this later write does.
    register(node, "pay-db", "checked-last")


def shown(node: Node) -> dict[str, list[Any]]:
    instances = [{name: one[name] for name in FIELDS} for _, one in sorted(native_instances(node).items())]
    overrides = sorted(node.get("/v1/overrides").json()["overrides"], key=lambda one: one["id"])
    return {"instances": instances, "overrides": overrides}


def record(folder: Path) -> None:
    folder.mkdir()
    tokens = {name: subprocess.check_output([musterd.binary(), "token", "new", name, "--role", roles, "--file",
                                             folder / "tokens"], text=True).strip() for name, roles in ROLES.items()}
    with Node(folder, tokens["admin"]) as node:
        write_before_the_snapshot(node)
    with Node(folder, tokens["admin"]) as node:
        write_after_the_snapshot(node)
        found = shown(node)
        recordings.save_backup(node, folder / "backup", tokens["admin"])
        node.kill()
    assert b"checked-last" not in max(folder.glob("data/snapshot-*")).read_bytes(), "the snapshot has the last changes"
    recordings.write_shown(folder, found, tokens=tokens, killed_at_s=int(time.time()))
