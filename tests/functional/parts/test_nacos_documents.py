#!/usr/bin/env python3
"""Goal: each document of the Nacos API has all fields that Nacos sends, with their types.
Method: they are compared with Nacos's classes, which tests/interop/nacos/source_fields.py has read from its source."""
import json
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import http_exchange
import musterd
from test_nacos import NACOS, NacosConnection, ports

CLASSES = json.loads((Path(__file__).resolve().parents[2] / "interop/nacos/source_fields.json").read_bytes())
SCALARS = {"string": str, "boolean": bool, "int": int, "integer": int, "long": int, "double": float, "float": float}
SELECTOR = {"type": "String", "contextType": "String"}
MAP = "Map<String, String>"
# Nacos's controllers build these documents without a class.
SETTINGS = {"name": "String", "groupName": "String", "protectThreshold": "float", "selector": SELECTOR, "metadata": MAP}
BEAT = {"code": "int", "clientBeatInterval": "long", "lightBeatEnabled": "boolean"}
LOGIN = {"accessToken": "String", "tokenTtl": "long", "globalAdmin": "boolean", "username": "String"}
DOCUMENTS = {
    "GET v1/ns/instance/list": "ServiceInfo",
    "GET v1/ns/instance": {"service": "String", "ip": "String", "port": "int", "clusterName": "String",
                           "weight": "double", "healthy": "boolean", "instanceId": "String", "metadata": MAP},
    "GET v1/ns/instance/statuses": {"ips": "List<String>"},
    "GET v1/ns/service": {**SETTINGS, "namespaceId": "String",
                          "clusters": [{"name": "String", "healthChecker": "AbstractHealthChecker", "metadata": MAP}]},
    "GET v1/ns/service/list": {"count": "int", "doms": "List<String>"},
    "GET v1/ns/service/names": {"count": "int", "META-INF/services": "Map<String, List<String>>"},
    "GET v1/ns/catalog/instances": {"count": "int", "list": "List<Instance>"},
    "GET v1/ns/catalog/service": {"service": SETTINGS, "clusters": "List<Cluster>"},
    "GET v1/ns/catalog/services": {"count": "int", "serviceList": "List<ServiceView>"},
    "GET v1/ns/catalog/services?withInstances=true": "List<ServiceDetailInfo>",
    "GET v1/ns/operator/metrics": {"status": "String"},
    "GET v2/ns/instance/list": "Result<ServiceInfo>",
    "GET v2/ns/instance": "Result<InstanceDetailInfoVo>",
    "GET v2/ns/service": "Result<ServiceDetailInfo>",
    "GET v2/ns/service/list": "Result<ServiceNameView>",
    "GET v2/ns/catalog/instances": {"data": {"count": "int", "instances": "List<Instance>"}},
    "GET v3/client/ns/instance/list": "Result<List<Instance>>",
    "GET v3/admin/ns/instance": "Result<Instance>",
    "GET v3/admin/ns/instance/list": "Result<List<Instance>>",
    "GET v3/admin/ns/service": "Result<ServiceDetailInfo>",
    "GET v3/admin/ns/service/list": "Result<Page<ServiceView>>",
    "GET v3/admin/ns/service/list?withInstances=true": "Result<Page<ServiceDetailInfo>>",
    "POST v1/auth/login": LOGIN,
    "POST v3/auth/user/login": LOGIN,
    "POST v2/ns/service": "Result<String>",
    "DELETE v2/ns/service": "Result<String>",
    "PUT v1/ns/instance/beat": BEAT,
    "PUT v2/ns/instance/beat": BEAT,
    "DELETE v1/ns/instance/metadata/batch": {"updated": "List<String>"},
    "DELETE v2/ns/instance/metadata/batch": "Result<InstanceMetadataBatchOperationVo>",
}


def differences(value: object, kind: object, tag: str, path: str = "") -> list[str]:
    """`kind` is a type in Java, a dictionary of fields with their kinds, or a list with the kind of its items."""
    if isinstance(kind, dict) and isinstance(value, dict):
        return [found for key in kind for found in differences(value.get(key, ...), kind[key], tag, f"{path}.{key}")]
    if isinstance(kind, list) and isinstance(value, list):
        return [found for item in value for found in differences(item, kind[0], tag, f"{path}[]")]
    if not isinstance(kind, str) or kind.lower() in SCALARS:
        return [] if type(value) is SCALARS.get(str(kind).lower()) else [f"{path} is {value}, and not {kind}"]
    if value is None and ".clusterMap." in path and path.endswith(".hosts"):  # as in Nacos, unless they are asked for
        return []
    return differences(value, parts_of(kind, value, tag), tag, path)


def parts_of(kind: str, value: object, tag: str) -> object:
    name, _, argument = kind.removesuffix(">").partition("<")
    if name in ("List", "Collection"):
        return [argument]
    if name == "Map":
        return dict.fromkeys(value if isinstance(value, dict) else (), argument.removeprefix("String, "))
    fields = SELECTOR if name == "Selector" else CLASSES[f"{tag} {name}"]
    return {key: {"T": argument, "List<E>": f"List<{argument}>"}.get(each, each) for key, each in fields.items()}


class Documents(musterd.DaemonTest):
    config = NACOS

    def ask(self, method: str, target: str) -> bytes:
        query = ("serviceName=web&key=web&ip=127.0.0.1&port=80&metadata=preserved.instance.id.generator=simple,"
                 "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000")
        with http_exchange.Connection(ports(self.daemon)[0]) as connection:
            return bytes(connection.exchange(method, f"/nacos/{target}{'&' if '?' in target else '?'}{query}").body)

    def test_over_http(self) -> None:
        self.assertEqual(self.ask("POST", "v1/ns/instance"), b"ok")
        for request, kind in DOCUMENTS.items():
            document = json.loads(self.ask(*request.split()))
            self.assertEqual(differences(document, kind, "3.0.3" if " v3/" in request else "2.5.1"), [], request)
        host, = json.loads(self.ask("GET", "v1/ns/instance/list"))["hosts"]
        self.assertEqual((host["instanceHeartBeatInterval"], host["instanceHeartBeatTimeOut"]), (5000, 600000))

    def test_over_grpc(self) -> None:
        client = self.enterContext(NacosConnection(ports(self.daemon)[1]))
        client.open_stream()
        client.send("ConnectionSetupRequest", {"abilityTable": {}})
        messages = [client.receive()]
        host = {"ip": "127.0.0.1", "port": 81}
        body: dict[str, Any] = {"serviceName": "rpc", "subscribe": True, "instance": host, "instances": [host]}
        for name in ("ServerCheck", "HealthCheck", "SubscribeService", "Instance", "BatchInstance", "ServiceQuery",
                     "ServiceList", "ConfigBatchListen", "Unknown"):
            body["type"] = "batchRegisterInstance" if name == "BatchInstance" else "registerInstance"
            messages.append(client.call(f"{name}Request", body))
        messages.append(client.receive())
        self.assertEqual(len(dict(messages)), len(messages))
        for kind, document in messages:
            self.assertEqual(differences(document, kind, "2.5.1"), [], kind)


if __name__ == "__main__":
    musterd.main()
