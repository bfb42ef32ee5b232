"""The fields of every document, with their types. dialogues.py records those of a real Consul."""
import json
from typing import Any

from consul_calls import Consul

PATHS = [
    "health/service/web", "health/checks/web", "health/state/any", "health/node/{node}", "catalog/services",
    "catalog/service/web", "catalog/nodes", "catalog/node/{node}", "catalog/node-services/{node}",
    "catalog/node-services/none", "catalog/datacenters", "status/leader", "status/peers", "agent/service/web",
    "agent/services", "agent/checks", "agent/health/service/name/web", "agent/health/service/id/web",
    "agent/health/service/id/none", "agent/members", "agent/self"]
# These maps describe the inside of an agent, and their keys differ between Consul's versions and between agents.
OPAQUE = {"DebugConfig", "Stats"}
# What only a server has: its own service, and its tags in the gossip. And a key for Consul Enterprise.
LEFT_OUT = {"consul", "bootstrap", "port", "raft_vsn", "consul-network-segment"}


def fields_of(value: object, path: str = "") -> set[str]:
    """Each is a path and a type, such as "[].Service.Port int"."""
    out = {f"{path} {type(value).__name__}"}
    if isinstance(value, list):
        out = out.union(*(fields_of(item, f"{path}[]") for item in value
                          if not (isinstance(item, dict) and item.get("Service") == "consul")))
    elif isinstance(value, dict) and path[1:] not in OPAQUE:
        out = out.union(*(fields_of(item, f"{path}.{key}") for key, item in value.items() if key not in LEFT_OUT))
    return out


def play(consul: Consul) -> list[dict[str, Any]]:
    consul.register("web", Address="192.0.2.1", Port=80, Tags=["a"], Meta={"k": "v"}, Check={"TTL": "1h"})
    node = consul.get("catalog/service/web").json()[0]["Node"]
    replies = {path: consul.get(path.format(node=node)) for path in PATHS}
    consul.put("agent/service/deregister/web")
    return [{"document": path, "status": reply.status, "fields": sorted(fields_of(json.loads(reply.text)))}
            for path, reply in replies.items()]
