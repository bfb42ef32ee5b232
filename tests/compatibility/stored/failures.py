"""Lets a daemon store what it remembers of failures and of replaced processes: `known-ports`, and the NOTES in its
records. A backup has the known ports too. Each scene has ports of its own, and instances are found by their service."""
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
NOTES = (b"address", b"appeared", b"barred", b"failure", b"heard", b"silent")
REPLACED, REPLACING = 1000, 2000  # the incarnations of two processes with one id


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


def register_checked(daemon: musterd.Daemon, service: str, target: HttpTarget, name: str = "a",
                     path: str | None = None) -> None:
    register(daemon, service, target, name, metadata={"version": "1"},
             check={"kind": "http", "path": path or f"/{service}/health", "interval_s": 1, "timeout_s": 1})
    wait_for(daemon, ("UP", "check_passed"), service, name)


def suspected(daemon: musterd.Daemon) -> list[list[str]]:
    """The service of each checked instance whose address seems taken, and since when."""
    return sorted([row["service"], why["since"]] for row in daemon.get("/v1/instances").json()["instances"]
                  for why in row.get("why", ()) if why["cause"] == "suspected")


def replacement(daemon: musterd.Daemon, service: str) -> str:
    """What the replaced process learns from a heartbeat."""
    return daemon.put(f"{native_path(service, 'a')}/renew?incarnation={REPLACED}").json()["replacement"]


def write_restarted_process(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """The process of `orders` restarts, and then also serves `invoices`. 0.4.0 hid `orders`, although it works."""
    with HttpTarget() as process:
        register_checked(daemon, "orders", process)
    wait_for(daemon, ("DOWN", "check_failed"), "orders")
    stack.enter_context(process)
    done(daemon.post("/eureka/apps/INVOICES", eureka.an_instance(
        "invoices", "a", ipAddr=process.address, port={"$": process.port, "@enabled": "true"},
        leaseInfo=eureka.lease(*LONG_LEASE.values()))))
    wait_for(daemon, ("UP", "check_passed"), "orders")


def write_new_route(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """An ingress restarts to add the route of `wiki`. 0.4.0 hid `shop` and `blog`, although they work."""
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
    wait_for_both("UP", "check_passed")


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


def write_taken_address(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """A checked pod of `cart` dies. One of `stock` gets its address, and passes the same check."""
    with HttpTarget() as pod:
        register_checked(daemon, "cart", pod, path="/health")
    wait_for(daemon, ("DOWN", "check_failed"), "cart")
    register_checked(daemon, "stock", stack.enter_context(pod), path="/health")

    def suspects() -> None:
        assert "cart" in dict(suspected(daemon))
    musterd.eventually(PATIENCE_S, suspects, "the suspicion")
    wait_for(daemon, ("UP", "check_passed"), "cart")


def write_two_names(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """One process serves `mail` and `news`. It restarts, and registers only `news` again, which is no successor."""
    with HttpTarget() as process:
        for service in ("mail", "news"):
            register_checked(daemon, service, process, path="/health")
    for service in ("mail", "news"):
        wait_for(daemon, ("DOWN", "check_failed"), service)
    register(daemon, "news", stack.enter_context(process), metadata={"version": "2"},
             check={"kind": "http", "path": "/health", "interval_s": 1, "timeout_s": 1})
    for service in ("mail", "news"):
        wait_for(daemon, ("UP", "check_passed"), service)


def write_replacements(daemon: musterd.Daemon, stack: contextlib.ExitStack) -> None:
    """A second process takes an id. In `left` it deregisters itself, and in `cancelled` an operator removes it."""
    process = stack.enter_context(HttpTarget())
    for service, query in (("left", f"?incarnation={REPLACING}"), ("cancelled", "")):
        for incarnation in (REPLACED, REPLACING):
            register(daemon, service, process, incarnation=incarnation, lease=LONG_LEASE)
        done(daemon.delete(native_path(service, "a") + query))
        assert replacement(daemon, service) == service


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
    """The node connects to each instance of `fleet`. Their leases are short, so call this last. The first one shares
    its port with a newer instance, and has renewed since that appeared. So the open port still counts for it."""
    targets = {name: stack.enter_context(HttpTarget()) for name in FLEET}
    for name, target in targets.items():
        register(daemon, "fleet", target, name, lease={"interval_s": 1, "duration_s": 4})
    register(daemon, "sidecar", targets[FLEET[0]], lease=LONG_LEASE)
    done(daemon.put(native_path("fleet", FLEET[0]) + "/renew"))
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
        for write in (write_restarted_process, write_new_route, write_reused_address, write_taken_address,
                      write_two_names, write_replacements, write_companion, write_silence, write_known_ports):
            write(daemon, stack)
        found = registrations(daemon)
        verdicts = [[one["service"], one["id"], *verdict(daemon, one["service"], one["id"])] for one in found]
        suspicions = suspected(daemon)
        recordings.save_backup(daemon, folder / "backup")
    for path in [folder / "data" / "lock", *sorted(folder.glob("data/snapshot-*"))[:-1]]:
        path.unlink()
    snapshot = max(folder.glob("data/snapshot-*")).read_bytes()
    missing = [note for note in NOTES if note not in snapshot]
    assert not missing, f"the snapshot lacks the notes {missing}"
    recordings.write_shown(folder, {"instances": found, "verdicts": verdicts, "suspected": suspicions})
