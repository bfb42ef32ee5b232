"""Lets a daemon store what only 0.2.0 and later releases can: instances of the Nacos API, and record extensions."""
import json
import socket

import eureka
import musterd
import nacos_port
from edge_names import eureka_path, native_path
from java_server import JavaServer, entry, send_batch
from nacos_port import INSTANCE

# The daemon probes only the address that a request came from, so it never connects to this one.
ELSEWHERE = "192.0.2.1"
DAY_MS = "86400000"
LONG_LEASE = {"preserved.heart.beat.timeout": DAY_MS, "preserved.ip.delete.timeout": DAY_MS}
NACOS_SERVICES = [{"serviceName": "Shop"}, {"serviceName": "Connected"},
                  {"serviceName": "Shop/Cart", "groupName": "Web", "namespaceId": "dev"}]
# The beginnings of the names of all extensions.
EXTENSIONS = ("at.", "gateway", "gateway_cancel", "gateway_override", "not_probed", "since.override", "since.reported",
              "times", "undone.")


def start_neighbours(stack, config):
    """Some extensions need a peer, and others a Java server. Returns the options and the settings of the daemon."""
    config += '[cluster]\nsecret = "the secret of this recording"\n'
    peer, java = stack.enter_context(musterd.Daemon(config=config)), stack.enter_context(JavaServer())
    return ["--peer", f"127.0.0.1:{peer.port}", "--eureka-peer", java.url()], config + nacos_port.CONFIG


def check_extensions(snapshot):
    missing = [name for name in EXTENSIONS if name.encode() not in snapshot.read_bytes()]
    assert not missing, f"the snapshot lacks the extensions {missing}"


def done(reply):
    assert reply.status < 300, f"{reply.status} {reply.raw[:300]!r}"


def nacos_write(daemon, method, port, names=NACOS_SERVICES[0], **fields):
    done(nacos_port.request(daemon, method, INSTANCE,
                            {**names, "ip": ELSEWHERE, "port": port, "accessToken": daemon.token, **fields}))


def write_nacos_http(daemon):
    def register(port, names=NACOS_SERVICES[0], metadata=(), **fields):
        nacos_write(daemon, "POST", port, names, metadata=json.dumps(LONG_LEASE | dict(metadata)), **fields)
    for port in (1, 4, 5, 7):
        register(port)
    register(2, healthy="false")
    for port in (3, 6):
        register(port, enabled="false")
    register(1, NACOS_SERVICES[2], {"secure": "true", "version": "1"}, clusterName="East", weight="2.5")
    nacos_write(daemon, "PUT", 4, enabled="false")
    nacos_write(daemon, "PUT", 5, weight="0.5", metadata=json.dumps(LONG_LEASE | {"version": "2"}))
    nacos_write(daemon, "PUT", 6, enabled="true")
    return {("shop", f"{ELSEWHERE}:7"): lambda: nacos_write(daemon, "DELETE", 7)}


def write_nacos_grpc(daemon, client):
    """The instances have the short lease of a connection, so call this last."""
    hosts = [{"ip": ELSEWHERE, "port": 1, "metadata": {"protocol": name}} for name in ("dubbo", "tri")]
    body = {"serviceName": "Connected", "type": "batchRegisterInstance", "instances": hosts}
    assert client.set_up().call("BatchInstanceRequest", body, {"accessToken": daemon.token})[1]["success"]


def write_through_a_gateway(daemon, lease):
    def send(*entries):
        assert set(send_batch(daemon, *entries)) == {200}
    send(*(entry("Register", "JAVA", name, ipAddr=ELSEWHERE, leaseInfo=eureka.lease(*lease.values()))
           for name in ("plain", "overridden", "cancelled")))
    send(entry("StatusUpdate", "JAVA", "overridden", status="OUT_OF_SERVICE"))
    return {("java", "cancelled"): lambda: send(entry("Cancel", "JAVA", "cancelled"))}


def write_marks(daemon, lease):
    def register(name, **fields):
        done(daemon.put(native_path("marks", name), {"address": ELSEWHERE, "port": 1, "lease": lease, **fields}))
    register("undone", metadata={"weight": "100"})
    done(daemon.patch(native_path("marks", "undone") + "/metadata", {"weight": "5", "note": "hot"}))
    done(daemon.delete(native_path("marks", "undone") + "/metadata"))
    register("came-up", status="STARTING")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        register("not-probed", address="127.0.0.1", port=closed.getsockname()[1])

        def noted():
            done(daemon.put(native_path("marks", "not-probed") + "/renew"))
            assert daemon.get(native_path("marks", "not-probed")).json().get("not_probed", {}).get("since")
        musterd.eventually(30, noted, "a failed probe")
    register("still-down", status="DOWN")
    register("overridden-twice")
    done(daemon.put(eureka_path("marks", "overridden-twice") + "/status?value=DOWN"))
    done(daemon.put(native_path("marks", "came-up") + "/status", {"status": "UP"}))
    register("still-down", status="DOWN", metadata={"version": "2"})
    done(daemon.put(eureka_path("marks", "overridden-twice") + "/status?value=DOWN"))


def write(daemon, lease):
    """Returns a function that cancels it, for each instance that is to leave a tombstone."""
    write_marks(daemon, lease)
    return write_nacos_http(daemon) | write_through_a_gateway(daemon, lease)


def shown(daemon):
    """What only these releases show: the lists of Nacos's clients, and the rows that explain each status."""
    lists = [nacos_port.request(daemon, "GET", f"{INSTANCE}/list", names).json() for names in NACOS_SERVICES]
    rows = [row for service in ("connected", "java", "marks", "shop")
            for row in daemon.get(f"/v1/instances?service={service}").json()["instances"]]
    # The other fields of a row are those of its instance.
    fields = ("service", "id", "health", "api", "renews_at", "why")
    return {"nacos": [host for one in lists for host in one["hosts"]],
            "rows": [{name: row[name] for name in fields if name in row} for row in rows]}
