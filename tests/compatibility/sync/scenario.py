"""One muster, one etcd and one ZooKeeper, with a link in both directions for each layout.

What a registry holds is a dict of plain values, so that it can be recorded, and written into an empty registry."""
import contextlib
import json
import re
import socket
import sys
import tempfile
from pathlib import Path
from urllib.parse import quote

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "interface"), str(HERE.parents[1] / "interop" / "sync")]

import interface

# isort: split
import http_exchange
from harness import WAIT_S, Sync, SyncTest
from kazoo.exceptions import NoNodeError
from musterd import eventually
from other_etcd import Etcd, decoded, encoded
from other_zookeeper import ZooKeeper

RELEASES = HERE / "releases"
# The options by layout, which is also the name of the link. The id of a lease in etcd depends on them.
LINKS = {"endpoints": ("etcd", "/services", "--service", "orders", "--spell", "Orders", "--lease", "1m"),
         "go-zero": ("etcd", "", "--service", "*.rpc"),
         "curator": ("zookeeper", "", "--service", "orders"),
         "dubbo": ("zookeeper", "", "--service", "shop", "--service", "providers:*")}
REGISTERED = ("address", "host_name", "port", "secure_port", "vip_address", "secure_vip_address", "metadata")
# The default name of a link depends on the addresses of its servers, so this one is fixed. It refuses connections.
FIXED_ADDRESS = ("127.77.0.1", 11763)


def is_copy(text):
    return "muster-sync." in text or "muster-origin" in text


class Registries(SyncTest):
    def make_other(self):
        self.zookeeper = self.enterContext(ZooKeeper())
        return Etcd()

    def start_links(self, links=LINKS):
        """Returns when each has made its first copy."""
        syncs = {}
        for layout, (scheme, path, *options) in links.items():
            url = f"{scheme}://127.0.0.1:{(self.other if scheme == 'etcd' else self.zookeeper).ports[0]}{path}"
            arguments = ["both", url, "--layout", layout, "--link", layout.replace(".", "-"), *options]
            syncs[layout] = sync = Sync(self.folder / layout, self.muster.port, arguments)
            self.syncs.append(sync)
            self.addCleanup(self.end, sync)
            sync.launch()
        for sync in syncs.values():
            sync.wait_ready()
        return syncs

    def in_muster(self):
        """The registration of each instance, by SERVICE/ID."""
        services = [one["name"] for one in self.muster.get("/v1/services").json()["services"]]
        return {f"{service}/{one['id']}": {**{name: one[name] for name in REGISTERED}, "status": one["reported_status"],
                                           "lease": {name: one["lease"][name] for name in ("interval_s", "duration_s")}}
                for service in services for one in self.muster.instances(service)}

    def pairs(self):
        found = self.other.member.call("kv/range", key=encoded("\0"), range_end=encoded("\0")).get("kvs", [])
        return {decoded(pair["key"]): pair for pair in found}

    def in_etcd(self):
        return {key: {"value": decoded(one["value"]), "lease": one.get("lease")} for key, one in self.pairs().items()}

    def nodes(self, path=""):
        """The value and the stat of each node that has a value."""
        found = {}
        for child in (f"{path}/{name}" for name in self.zookeeper.children(path or "/")):
            with contextlib.suppress(NoNodeError):
                if child != "/zookeeper":
                    value, stat = self.zookeeper.client.get(child)
                    found |= {child: (value, stat)} if value else self.nodes(child)
        return found

    def in_zookeeper(self):
        return {path: {"value": value.decode(), "ephemeral": bool(stat.ephemeralOwner)}
                for path, (value, stat) in self.nodes().items()}

    def held(self):
        return {"muster": self.in_muster(), "etcd": self.in_etcd(), "zookeeper": self.in_zookeeper()}

    def fill(self, held, session):
        """Writes a result of `held`. The ephemeral nodes belong to `session`."""
        for key, body in held["muster"].items():
            self.muster.change("PUT", *key.split("/"), body=body)
        for lease in {one.get("lease") for one in held["etcd"].values()} - {None}:
            self.other.member.call("lease/grant", ID=lease, TTL=60)
        for key, one in held["etcd"].items():
            self.other.member.call("kv/put", key=encoded(key), value=encoded(one["value"]), lease=one.get("lease", 0))
        for path, one in held["zookeeper"].items():
            session.create(path, one["value"].encode(), ephemeral=one.get("ephemeral", False), makepath=True)


def originals():
    """Nothing listens at their addresses, and nothing connects to them."""
    def instance(port, **fields):
        return {"address": "192.0.2.1", "port": port, "lease": {"duration_s": 600}, **fields}

    def node(name, port, framework, metadata, **fields):
        payload = {"@class": f"{framework}.ZookeeperInstance", "metadata": metadata}
        return {"value": json.dumps({"name": name, "address": "192.0.2.3", "port": port, "payload": payload, **fields})}
    spring, dubbo = "org.springframework.cloud.zookeeper.discovery", "org.apache.dubbo.registry.zookeeper"
    provider = {"protocol": "tri", "path": "a.Greeter", "version": "1", "application": "shop"}
    url = quote("dubbo://192.0.2.3:4/a.Greeter?application=shop&interface=a.Greeter&version=1", safe="")
    return {"muster": {"orders/a": instance(1, metadata={"version": "größe 1"}),
                       "orders/b": instance(None, secure_port=2, address="2001:db8::1"),
                       "user.rpc/a": instance(3),
                       "shop/a": instance(4, metadata={"dubbo.metadata.revision": "1"}),
                       "providers:a.Greeter:1:/a": instance(5, metadata=provider)},
            "etcd": {"/services/Orders/1": {"value": '{"Op":0,"Addr":"192.0.2.2:1","Metadata":{"zone":"a"}}'},
                     "/services/Orders/2": {"value": '{"Op":0,"Addr":"[2001:db8::2]:2"}'},
                     "user.rpc/1": {"value": "192.0.2.2:3"}},
            "zookeeper": {"/services/orders/1": node("orders", 1, spring, {"zone": "a"}, sslPort=443),
                          "/services/orders/2": node("orders", 2, spring, {}, enabled=False),
                          "/services/shop/192.0.2.3:3": node("shop", 3, dubbo, {"dubbo.metadata.revision": "2"}),
                          f"/dubbo/a.Greeter/providers/{url}": {"value": "192.0.2.3"}}}


def facts(running):
    """The options, exit codes and default names of muster-sync, and the metrics of a running one."""
    with http_exchange.Connection(running.port) as connection:
        found = interface.metric_facts(connection.exchange("GET", "/metrics").text)
    with tempfile.TemporaryDirectory() as folder, socket.socket() as refusing:
        refusing.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # several builds may run this test at once
        refusing.bind(FIXED_ADDRESS)
        address = ":".join(map(str, FIXED_ADDRESS))

        def sync(line):
            return Sync(Path(folder, quote(line, safe="")), 0, line.split(), {"MUSTER_NODES": f"http://{address}"})
        text = sync("--help").run().stdout
        for names, value in re.findall(r"^  (-\S+)( \S)?", text, re.MULTILINE):
            found.update(("muster-sync", name + ("=VALUE" if value else "")) for name in names.split(","))
        found.update(("muster-sync", name) for name in re.findall(r"\b(?:MUSTER|SYNC)_[A-Z_]+", text))
        found.update((f"muster-sync {line}", f"exit={sync(line).run().returncode}") for line in ("--version", "both"))
        for line in (f"import etcd://{address}/services", f"export etcd://{address}/./a --layout go-zero",
                     f"both zookeeper://{address}", f"both zookeeper://{address} --layout dubbo"):
            found.update((f"muster-sync {line}", fact) for fact in default_names(sync(line)))
    return found


def default_names(sync):
    def logged():
        found = re.search(r"link (\S+), layout (\S+)", sync.output())
        assert found, sync.output()
        return f"link={found[1]}", f"layout={found[2]}"
    sync.launch()
    try:
        return eventually(WAIT_S, logged, "the name of the link")
    finally:
        sync.stop(at_once=True)
