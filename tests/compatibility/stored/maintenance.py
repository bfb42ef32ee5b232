"""Lets a daemon store what 0.6.0 has added to Consul's maintenance: the absent instance `maintenance@HOST`, which holds
that of a host, and the escape U+2060 before a caller's words that look like a node's."""
import subprocess
import time
from pathlib import Path
from typing import Any

import musterd
import recordings
from consul_calls import Consul, consul_port
from edge_names import native_instances, native_path
from since_0_2 import done

CONFIG = '[consul]\nlisten = "127.0.0.1:0"\n'
ROLES = {"admin": "read,operate,register:*", "shop": "read,register:shop-*", "pay": "read,register:pay-*"}
MAINTAINED_HOST, DRAINED_HOST = "127.0.0.2", "127.0.0.3"
# The reason of each service's drain.
LOOK_ALIKES = {"like-host": "Consul node maintenance: disk", "like-service": "Consul maintenance: disk",
               "like-escape": "\u2060disk"}


class Node(musterd.Daemon):
    """Its native requests have the token `admin`."""

    def __init__(self, folder: Path, tokens: dict[str, str], **options: Any) -> None:
        super().__init__("--tokens-file", str(folder / "tokens"), config=CONFIG, data_dir=str(folder / "data"),
                         **options)
        self.tokens = tokens

    def connect(self, **options: Any) -> Any:
        return super().connect(token=self.tokens["admin"], **options)

    def consul(self, team: str, host: str) -> Consul:
        return Consul(consul_port(self), host, headers={"X-Consul-Token": self.tokens[team]})


def write_holder(node: Node) -> None:
    """An administrator begins the maintenance of a host, and the only team there ends its share."""
    shop = node.consul("shop", MAINTAINED_HOST)
    shop.register("shop-cart")
    node.consul("admin", MAINTAINED_HOST).put("agent/maintenance?enable=true&reason=kernel")
    shop.put("agent/maintenance?enable=false")


def write_look_alikes(node: Node) -> None:
    for service, reason in LOOK_ALIKES.items():
        node.consul("admin", DRAINED_HOST).register(service)
        done(node.put(native_path(service, f"{service}@{DRAINED_HOST}") + "/drain", {"reason": reason}))


def shown(node: Node) -> dict[str, list[Any]]:
    instances = [{name: one[name] for name in ("service", "id", "status", "override")}
                 for _, one in sorted(native_instances(node).items())]
    return {"instances": instances, "overrides": node.get("/v1/overrides").json()["overrides"]}


def record(folder: Path) -> None:
    folder.mkdir()
    tokens = {name: subprocess.check_output([musterd.binary(), "token", "new", name, "--role", roles, "--file",
                                             folder / "tokens"], text=True).strip() for name, roles in ROLES.items()}
    with Node(folder, tokens) as node:
        write_holder(node)
        write_look_alikes(node)
        found = shown(node)
    (folder / "data" / "lock").unlink()
    snapshot = max(folder.glob("data/snapshot-*")).read_bytes()
    for text in (f"maintenance@{MAINTAINED_HOST}", *(f"\u2060{reason}" for reason in LOOK_ALIKES.values())):
        assert text.encode() in snapshot, f"the snapshot lacks {text!r}"
    recordings.write_shown(folder, found, tokens=tokens, ended_at_s=int(time.time()))
