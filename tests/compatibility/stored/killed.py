"""Lets a daemon store what only 0.3.0 and later releases can, and ends it with SIGKILL: checked instances of three
APIs, and retirements. The last changes are only in checked/, and in a backup from just before the kill."""
import re
import time

import cluster
import musterd
import nacos_port  # also adds tests/support to the path
import recordings
from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from edge_names import native_instances, native_path
from since_0_2 import ELSEWHERE, done

# Without checks.allow, a daemon runs no check.
CONFIG = nacos_port.CONFIG + '[consul]\nlisten = "127.0.0.1:0"\n[snapshot]\nperiod_ms = 3600000\n'
# Only one instance has this address, so a test can allow its check and no other.
RESUMED_ADDRESS = "127.77.0.2"
FIELDS = ("service", "id", "incarnation", "status", "reported_status", "override", "address", "host_name", "port",
          "secure_port", "zone", "metadata", "metadata_overrides", "check")


def register(daemon, name, **fields):
    done(daemon.put(native_path("db", name), {"address": ELSEWHERE, "port": 1, "check": {"kind": "none"}, **fields}))


def write_checked(daemon, suffix, open_port):
    """Registers each kind of checked instance."""
    closed = {"address": "127.0.0.1", "port": cluster.free_port()}
    register(daemon, f"none-{suffix}", zone="a", metadata={"role": "größe 1"})
    register(daemon, f"tcp-{suffix}", address=None, host_name="localhost", port=open_port, check={"kind": "tcp"})
    register(daemon, f"http-{suffix}", address="127.0.0.1",
             check={"kind": "http", "path": "/health?a=b", "port": open_port, "interval_s": 60, "timeout_s": 3})
    register(daemon, f"https-{suffix}", **closed, secure_port=closed["port"], check={"kind": "https"})
    register(daemon, f"grpc-{suffix}", **closed, check={"kind": "grpc", "service": "shop"})
    done(nacos_port.request(daemon, "POST", nacos_port.INSTANCE, {
        "serviceName": suffix.title(), "ip": "127.0.0.1", "port": open_port, "weight": 2.5, "ephemeral": "false"}))
    consul = Consul(consul_port(daemon))
    alive = {"CheckID": f"alive-{suffix}", "Name": "Alive", "Notes": "a note", "TTL": "24h",
             "DeregisterCriticalServiceAfter": "48h"}
    consul.register("Cart", ID=f"full-{suffix}", Address=ELSEWHERE, Port=1, Tags=["blue", "a,b"],
                    Meta={"version": "1", "secure": "true"}, Weights={"Passing": 3, "Warning": 2},
                    TaggedAddresses={"wan": {"Address": "192.0.2.2", "Port": 2}},
                    Checks=[alive, {"TTL": "12h", "Status": "passing"}])
    consul.put(f"agent/check/warn/alive-{suffix}?note=slow")
    consul.register("Cart", ID=f"critical-{suffix}", Check={"TTL": "24h"})
    consul.register("Cart", ID=f"maintained-{suffix}")
    consul.put(f"agent/service/maintenance/maintained-{suffix}?enable=true&reason=disk")

    def checked():
        assert all(one["status"] != "STARTING" for one in native_instances(daemon).values())
    musterd.eventually(30, checked, "the first results")


def write_before_the_snapshot(daemon, open_port, resumed_port):
    check = {"HTTP": f"http://{RESUMED_ADDRESS}:{resumed_port}/health?a=b", "Method": "HEAD",
             "Header": {"X-Check": ["a b"]}, "Interval": "1s"}
    Consul(consul_port(daemon)).register("resumed", Address=RESUMED_ADDRESS, Port=1, Check=check)
    write_checked(daemon, "early", open_port)
    for name in ("drained", "undrained", "patched", "moved", "cancelled"):
        register(daemon, name)
    done(daemon.put(native_path("db", "undrained") + "/drain", {"reason": "ends"}))
    for service in ("retired", "missed"):
        done(daemon.put(native_path(service, "a"), {}))
        done(daemon.delete(native_path(service, "a")))
    done(daemon.put("/v1/retired/services/retired"))
    done(daemon.put(f"/v1/retired/nodes/{ELSEWHERE}:8761"))


def write_after_the_snapshot(daemon, open_port):
    write_checked(daemon, "late", open_port)
    # These wait for the disk, so the results of the checks are there too.
    done(daemon.put(native_path("db", "drained") + "/drain", {"reason": "backup", "by": "ops"}))
    done(daemon.delete(native_path("db", "undrained") + "/drain"))
    done(daemon.patch(native_path("db", "patched") + "/metadata", {"weight": "7"}))
    done(daemon.delete(native_path("db", "cancelled")))
    register(daemon, "moved", port=2)


def shown(daemon):
    """What each API shows of the stored state. The last run of a check is not stored."""
    instances = [{name: one[name] for name in FIELDS if name in one}
                 for _, one in sorted(native_instances(daemon).items())]
    for one in instances:
        one["check"].pop("last", None)
    consul = Consul(consul_port(daemon))
    nacos = [nacos_port.request(daemon, "GET", f"{nacos_port.INSTANCE}/list", {"serviceName": name}).json()["hosts"]
             for name in ("Early", "Late")]
    return {"instances": instances, "consul": consul.get("health/service/Cart").json(),
            "agent": sorted(consul.get("agent/services").json()), "nacos": nacos}


def retirements(daemon):
    """The series from which the alerts learn what is gone, and what is retired."""
    series = r'^muster_(?:peer_retired|nodes_wanted|instances\{service="(?:retired|missed)").*'
    return sorted(re.findall(series, daemon.get("/metrics").text, re.MULTILINE))


def record(folder):
    folder.mkdir()
    config = CONFIG + '[checks]\nallow = ["127.0.0.0/8"]\n'
    with HttpTarget() as target:
        with musterd.Daemon(config=config, data_dir=str(folder / "data")) as daemon:
            write_before_the_snapshot(daemon, target.port, cluster.free_port())
        with musterd.Daemon(config=config, data_dir=str(folder / "data")) as daemon:
            write_after_the_snapshot(daemon, target.port)
            found = {**shown(daemon), "retirements": retirements(daemon)}
            recordings.save_backup(daemon, folder / "backup")
            daemon.kill()
    assert b"none-late" not in max(folder.glob("data/snapshot-*")).read_bytes(), "the snapshot has the last changes"
    recordings.write_shown(folder, found, killed_at_s=int(time.time()))
