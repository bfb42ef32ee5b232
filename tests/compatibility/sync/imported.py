"""The imports that came with 0.5.0: pods from Kubernetes, and the services of another cluster.

The recording has the snapshots of both clusters, so the test gets originals and copies just as the release stored
them."""
import gzip
import json
import tempfile
from pathlib import Path
from typing import Any

import scenario
from listing_api import ListingApi

# isort: split
import eureka
import nacos_port
from consul_calls import Consul, consul_port
from edge_names import native_instances, native_path
from harness import Muster, Sync
from imports import ImportTest

LEASE_S = 30  # of the copies
DAY_S = 86400  # the lease of the originals
REUSED_ADDRESS = "198.51.100.1"
FIELDS = (*scenario.REGISTERED, "zone", "status", "app_group", "data_center", "home_page_url", "health_check_url")


def kubernetes_objects() -> dict[str, list[Any]]:
    """Nothing connects to these addresses."""
    def metadata(space: str, name: str, labels: dict[str, str]) -> dict[str, Any]:
        return {"namespace": space, "name": name, "labels": {"muster/import": "true", **labels}}

    def pod(address: str, **conditions: bool) -> dict[str, Any]:
        reference = {"kind": "Pod", "name": f"pod-{address[-1]}", "uid": f"uid-{address[-1]}"}
        return {"addresses": [address], "zone": "zone-a", "targetRef": reference,
                "conditions": {"ready": True, "serving": True, "terminating": False, **conditions}}

    def pods(space: str, service: str, labels: dict[str, str], *endpoints: Any, family: str = "IPv4") -> Any:
        return {"metadata": metadata(space, f"{service}-0", {"kubernetes.io/service-name": service, **labels}),
                "addressType": family, "endpoints": endpoints,
                "ports": [{"name": "http", "port": 8080}, {"name": "https", "port": 8443}]}
    balanced = {"muster/address": "load-balancer"}
    described = {"muster/secure-port": "https", "muster/weight": "10", "muster/zone": "zone-b"}
    annotations = {"muster/tags": "canary,v2", "muster/meta.version": "größe 2"}
    return {"endpointslices": [pods("shop", "web", {}, pod(REUSED_ADDRESS), pod("198.51.100.2", ready=False)),
                               pods("pay", "api", {"muster/name": "Payments", "muster/port": "https"},
                                    pod("2001:db8::3"), family="IPv6"),
                               pods("shop", "gate", balanced, pod("198.51.100.4")),
                               pods("pay", "canary", described, pod("198.51.100.5"),
                                    pod("198.51.100.6", ready=False, terminating=True))],
            "services": [{"metadata": metadata("shop", "gate", balanced), "spec": {"ports": [{"port": 80}]},
                          "status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.1"}]}}},
                         {"metadata": metadata("pay", "named", balanced), "spec": {"ports": [{"port": 80}]},
                          "status": {"loadBalancer": {"ingress": [{"hostname": "localhost"}]}}},
                         {"metadata": {**metadata("pay", "canary", described), "annotations": annotations},
                          "spec": {"selector": {"app": "canary"}}}]}


def fill_region(region: Muster) -> None:
    """Registers through each API."""
    address, lease = "192.0.2.1", {"duration_s": DAY_S}
    region.register("both", f"{address}:80", secure_port=443, zone="z1", host_name="both.example", app_group="g",
                    vip_address="Both,alias", metadata={"weight": "300", "a.b": "größe"}, lease=lease)
    region.change("PATCH", "both", f"{address}:80", "/metadata", {"a.b": "patched"})
    region.register("tls", "[2001:db8::1]:443", port=None, secure_port=443, lease=lease,
                    data_center={"name": "Amazon", "metadata": {"availability-zone": "z2", "instance-id": "i"}})
    region.register("drained", f"{address}:81", lease=lease)
    region.change("PUT", "drained", f"{address}:81", "/drain", {})
    spring = eureka.a_spring_instance(app="SPRING")
    spring["instance"].update(ipAddr=address, leaseInfo=eureka.lease(DAY_S // 3, DAY_S))
    assert region.post("/eureka/apps/SPRING", spring).status == 204
    lasting = {f"preserved.{name}.timeout": str(DAY_S * 1000) for name in ("heart.beat", "ip.delete")}
    assert nacos_port.request(region, "POST", nacos_port.INSTANCE, {
        "serviceName": "Canary", "groupName": "Web", "namespaceId": "dev", "clusterName": "East", "weight": 0.25,
        "ip": address, "port": 82, "metadata": json.dumps(lasting)}).status == 200
    Consul(consul_port(region)).register("Tagged", Address=address, Port=83, Tags=["v1"], Meta={"a": "b"},
                                         Weights={"Passing": 3, "Warning": 1})


class Sources(ImportTest):
    """Both sources, and the links that import from them."""

    muster_config = ImportTest.muster_config + nacos_port.CONFIG + '[consul]\nlisten = "127.0.0.1:0"\n'

    def start(self, objects: dict[str, list[Any]], snapshot: Path | None = None) -> None:
        self.setUp()
        self.kubernetes = self.enterContext(ListingApi(objects))
        self.region = self.start_node(snapshot)

    def start_node(self, snapshot: Path | None = None) -> Muster:
        data = tempfile.mkdtemp(dir=self.folder)
        if snapshot:
            Path(data, "snapshot-000000000001").write_bytes(gzip.decompress(snapshot.read_bytes()))
        return self.enterContext(Muster(config=self.muster_config, data_dir=data))

    def start_links(self, into: Muster, *options: str) -> dict[str, Sync]:
        """Returns them by their names, when each has made its first copy."""
        kubernetes = f"kubernetes://127.0.0.1:{self.kubernetes.server_port}"
        urls = {"pods": kubernetes, "shop-pods": f"{kubernetes}/shop", "east": f"muster://127.0.0.1:{self.region.port}"}
        return {link: self.new_import(into, url, *options, link=link, lease_s=LEASE_S).start()
                for link, url in urls.items()}

    def remove_originals(self) -> None:
        self.kubernetes.delete_all()
        for key in native_instances(self.region):
            self.region.change("DELETE", *key)


def copies(node: Muster) -> dict[str, Any]:
    return {"/".join(key): {name: one[name] for name in FIELDS if name in one}
            for key, one in sorted(native_instances(node).items())}


def identities(node: Muster) -> dict[tuple[str, str], Any]:
    """What a new registration would change, even with the same content."""
    return {key: (one["incarnation"], one["registered_at"]) for key, one in native_instances(node).items()}


def renewals(node: Muster) -> set[Any]:
    return {(key, node.get(native_path(*key)).json()["lease"]["renewed_at"]) for key in native_instances(node)}


def changes(node: Muster) -> list[Any]:
    """The events of instances."""
    return [event for event in node.get("/v1/events?limit=1000").json()["events"] if "id" in event]


def are_stale(node: Muster) -> bool:
    marks = ["muster-stale" in one["metadata"] for one in copies(node).values() if one["status"] == "UP"]
    return bool(marks) and all(marks)


def are_last_reserves(node: Muster) -> bool:
    """Since 0.6.0, stale copies become that after three seconds."""
    return all(one["metadata"].get("muster-reserve") == "last"
               for one in copies(node).values() if one["status"] == "UP")


def save(node: Muster, file: Path) -> None:
    reply = node.get("/v1/snapshot")
    assert reply.status == 200, reply.text
    file.write_bytes(gzip.compress(reply.raw, mtime=0))


def write_lines(file: Path, entries: dict[str, Any]) -> None:
    lines = [f"{json.dumps(key)}: {json.dumps(one)}" for key, one in entries.items()]
    file.write_text("{" + ",\n".join(lines) + "}\n", encoding="ascii")


def replace_drained_pod(sources: Sources, node: Muster) -> None:
    """Another pod gets the address of one whose copy is drained. Since 0.6.0, the id of its copy has a suffix."""
    for sync in sources.start_links(node).values():
        sync.stop(at_once=True)
    node.change("PUT", "web", f"muster-sync.shop-pods.{REUSED_ADDRESS}:8080", "/drain", {})
    sources.kubernetes.objects["endpointslices"][0]["endpoints"][0]["targetRef"]["uid"] = "uid-of-the-next"


def record(folder: Path) -> None:
    folder.mkdir()
    sources = Sources()
    try:
        sources.start(kubernetes_objects())
        fill_region(sources.region)
        node = sources.start_node()
        replace_drained_pod(sources, node)
        sources.start_links(node, "--unreachable-limit", "5s")
        write_lines(folder / "kubernetes.json", sources.kubernetes.objects)
        write_lines(folder / "copies.json", copies(node))
        save(sources.region, folder / "region.snapshot.gz")
        save(node, folder / "copies.snapshot.gz")
        sources.region.stop()
        sources.kubernetes.fail()
        sources.wait(lambda: sources.assertTrue(are_stale(node) and are_last_reserves(node)))
        save(node, folder / "stale.snapshot.gz")
    finally:
        sources.doCleanups()
