"""Lets a daemon store what 0.4.0 remembers of failures: `known-ports`, and the notes `successors`, `companions` and
`silent` in its records. Each scene has ports of its own, and instances are found by their service."""
import contextlib
from pathlib import Path
from typing import Any

import eureka
import musterd
import recordings
from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from edge_names import native_instances, native_path
from since_0_2 import done

CONFIG = '[checks]\nallow = ["127.0.0.0/8"]\n[consul]\nlisten = "127.0.0.1:0"\n'
PATIENCE_S = 60
INGRESS = "127.77.0.3"
LONG_LEASE = {"interval_s": 28800, "duration_s": 86400}
# So many that self-preservation keeps them when their leases end.
FLEET = [f"i{number}" for number in range(12)]
FIELDS = ("service", "id", "incarnation", "address", "host_name", "port", "metadata", "check")
NOTES = (b"successors", b"companions", b"silent")


def verdict(daemon: musterd.Daemon, service: str, name: str = "a") -> tuple[str, str]:
    reply = daemon.get(native_path(service, name))
    done(reply)
    one = reply.json()
    return one["status"], one["lease"]["evidence"]


def wait_for(daemon: musterd.Daemon, wanted: tuple[str, str], service: str, name: str = "a") -> None:
    def reached() -> None:
        found = verdict(daemon, service, name)
        assert found == wanted, found
    musterd.eventually(PATIENCE_S, reached, f"{wanted} of {service}/{name}")


def register(daemon: musterd.Daemon, service: str, target: HttpTarget, name: str = "a", **fields: Any) -> None:
    done(daemon.put(native_path(service, name), {"address": target.address, "port": target.port, **fields}))


def register_checked(daemon: musterd.Daemon, service: str, target: HttpTarget, name: str = "a") -> None:
    register(daemon, service, target, name, metadata={"version": "1"},
             check={"kind": "http", "path": f"/{service}/health", "interval_s": 1, "timeout_s": 1})
    wait_for(daemon, ("UP", "check_passed"), service, name)


def write_restarted_process(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """The process of `orders` restarts, and then also serves `invoices`. 0.4.0 hides `orders`, although it works."""
    with HttpTarget() as process:
        register_checked(daemon, "orders", process)
    wait_for(daemon, ("DOWN", "check_failed"), "orders")
    stack.enter_context(process)
    done(daemon.post("/eureka/apps/INVOICES", eureka.an_instance(
        "invoices", "a", ipAddr=process.address, port={"$": process.port, "@enabled": "true"},
        leaseInfo=eureka.lease(*LONG_LEASE.values()))))
    wait_for(daemon, ("DOWN", "succeeded"), "orders")


def write_new_route(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """An ingress restarts to add the route of `wiki`. 0.4.0 hides `shop` and `blog`, although they work."""
    def publish(service: str) -> None:
        check = {"CheckID": service, "HTTP": f"http://{INGRESS}:{ingress.port}/{service}", "Interval": "5s"}
        Consul(consul_port(daemon)).register(service, Address=INGRESS, Port=ingress.port, Check=check)

    def wait_for_both(*wanted: str) -> None:
        for service, name in native_instances(daemon):
            if service in ("shop", "blog"):
                wait_for(daemon, (wanted[0], wanted[1]), service, name)
    with HttpTarget(address=INGRESS) as ingress:
        publish("shop")
        publish("blog")
        wait_for_both("UP", "check_passed")
    wait_for_both("DOWN", "check_failed")
    stack.enter_context(ingress)
    publish("wiki")
    wait_for_both("DOWN", "succeeded")


def write_reused_address(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """A pod of `crashed` has a lease and crashes, and one of `billing` gets its address. This note is right."""
    path = native_path("crashed", "a")
    with daemon.connect() as connection, HttpTarget() as pod:
        register(daemon, "crashed", pod, lease=LONG_LEASE)

        def probed() -> None:
            done(connection.exchange("PUT", path + "/renew"))
            assert pod.requests
        musterd.eventually(PATIENCE_S, probed, "a probe")
        done(connection.exchange("PUT", path + "/renew"))
    wait_for(daemon, ("DOWN", "crashed"), "crashed")
    register(daemon, "billing", pod, lease=LONG_LEASE)
    stack.enter_context(pod)


def write_companion(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """`search` has shared its port with a service that has left."""
    process = stack.enter_context(HttpTarget())
    register_checked(daemon, "search", process)
    register(daemon, "suggest", process, lease=LONG_LEASE)
    done(daemon.delete(native_path("suggest", "a")))


def write_silence(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """One of the two instances of `db` hangs."""
    targets = {name: stack.enter_context(HttpTarget()) for name in ("works", "hangs")}
    for name, target in targets.items():
        register_checked(daemon, "db", target, name)
    targets["hangs"].response = None
    wait_for(daemon, ("DOWN", "check_silent"), "db", "hangs")


def write_known_ports(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """The node connects to each instance of `fleet`. Their leases are short, so call this last."""
    for name in FLEET:
        register(daemon, "fleet", stack.enter_context(HttpTarget()), name, lease={"interval_s": 1, "duration_s": 4})
    for name in FLEET:
        wait_for(daemon, ("UP", "port_open"), "fleet", name)


def registrations(daemon: musterd.Daemon) -> list[dict[str, Any]]:
    found = [{name: one[name] for name in FIELDS if name in one} for _, one in sorted(native_instances(daemon).items())]
    for one in found:
        (one.get("check") or {}).pop("last", None)
    return found


def record(folder: Path) -> None:
    folder.mkdir()
    with contextlib.ExitStack() as stack, musterd.Daemon(config=CONFIG, data_dir=str(folder / "data")) as daemon:
        for write in (write_restarted_process, write_new_route, write_reused_address, write_companion, write_silence,
                      write_known_ports):
            write(daemon, stack)
        found = registrations(daemon)
        verdicts = [[one["service"], one["id"], *verdict(daemon, one["service"], one["id"])] for one in found]
    for path in [folder / "data" / "lock", *sorted(folder.glob("data/snapshot-*"))[:-1]]:
        path.unlink()
    snapshot = max(folder.glob("data/snapshot-*")).read_bytes()
    counts = [snapshot.count(note) for note in NOTES]
    assert counts == [4, 1, 1], f"the snapshot has {counts} of the notes {NOTES}"
    recordings.write_shown(folder, {"instances": found, "verdicts": verdicts})
