#!/usr/bin/env python3
"""Lets the daemon of a release write a data directory, and keeps it in releases/NAME with what the daemon showed.

    MUSTERD=path/to/the/release/musterd tests/compatibility/stored/record.py NAME

Record each release once. The files stand for the data of its users, so they never change afterwards."""
import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional")]

import access
import edge_names
import eureka
import events
import failures
import killed
import maintenance
import musterd
import nacos_port
import outages
import own_network
import retirements
import returns
import since_0_2
import teams
import verification
from edge_names import eureka_path, native_path, quoted
from event_stream import Watcher

# The longest lease by default. A restored instance gets all of it again.
LEASE = {"interval_s": 28800, "duration_s": 86400}
CONFIG = """[instance]
service_name_bytes = 300
instance_id_bytes = 600
field_bytes = 2100
"""
TEXT_FIELDS = ("host_name", "address", "zone", "vip_address", "secure_vip_address", "home_page_url", "status_page_url",
               "health_check_url", "secure_health_check_url", "app_group", "asg_name", "sid")
ODD_METADATA = {"k\uffff": "v\ufffe", "control\x01": "\x00\n", "订单 <&>": "]]>", "": "empty key"}


def expect(reply, *statuses):
    assert reply.status in statuses, f"{reply.status} {reply.raw[:300]!r}"
    return reply


def register(daemon, service, instance_id, **fields):
    return daemon.put(native_path(service, instance_id), {"lease": LEASE, **fields})


def register_eureka(daemon, service, instance_id, **fields):
    fields = {"ipAddr": "127.0.0.1", "hostName": "localhost", "port": {"$": 9000, "@enabled": "false"},
              "leaseInfo": eureka.lease(*LEASE.values()), **fields}
    return daemon.post(f"/eureka/apps/{quoted(service.upper())}", eureka.an_instance(service, instance_id, **fields))


def write_ordinary(daemon):
    for name in ("plain", "drained", "patched", "starting", "cancelled", "orphaned", "spoilt"):
        expect(register(daemon, "orders", name, zone="a", metadata={"version": "1", "old": "x"}), 201)
        expect(register_eureka(daemon, "billing", f"e-{name}", metadata={"version": "1"}), 204)
    for name in ("drained", "orphaned"):
        expect(daemon.put(native_path("orders", name) + "/drain", {"reason": "new disk \uffff", "by": "ops"}), 200)
    expect(daemon.patch(native_path("orders", "patched") + "/metadata", {"version": "2", "old": None}), 200)
    expect(daemon.put(native_path("orders", "starting") + "/status", {"status": "STARTING"}), 200)
    expect(daemon.put(eureka_path("billing", "e-drained") + "/status?value=OUT_OF_SERVICE"), 200)
    expect(daemon.put(eureka_path("billing", "e-patched") + "/metadata?version=2"), 200)
    return [("orders", "cancelled"), ("orders", "orphaned"), ("billing", "e-cancelled")]


def write_edges(daemon):
    """Offers every name and text to the release, which keeps those that its rules allow."""
    for number, key in enumerate([*edge_names.ALL, ("s" * 300, "i" * 600)]):
        through_eureka = number % 2 and key[0] == key[0].strip()  # since 0.3.0, that API removes such blanks
        expect((register_eureka if through_eureka else register)(daemon, *key), 201, 204, 400)
    for field in TEXT_FIELDS:
        expect(register(daemon, "texts", field, **{field: "a\uffffb\ufffe"}), 201, 400)
    expect(register(daemon, "texts", "data-center", data_center={"name": "a\uffff"}), 201, 400)
    amazon = {"name": "Amazon", "metadata": {"instance-id": "i-\uffff", **ODD_METADATA}}
    expect(register(daemon, "texts", "amazon", data_center=amazon), 201)
    expect(register(daemon, "texts", "long", home_page_url="u" * 2100), 201)
    expect(register(daemon, "texts", "metadata", metadata=ODD_METADATA), 201)
    expect(register(daemon, "texts", "override"), 201)
    expect(daemon.patch(native_path("texts", "override") + "/metadata", ODD_METADATA), 200)
    expect(register_eureka(daemon, "texts", "e-zone", metadata={"zone": "a\uffff"}), 204, 400)
    expect(register_eureka(daemon, "texts", "e-country", countryId="many"), 204, 400)
    gone = []
    for service, instance_id in (("gone", "a/status"), ("gone", "a\uffff"), ("gone 订单", "i")):
        if expect(register(daemon, service, instance_id), 201, 400).status == 201:
            expect(daemon.put(native_path(service, instance_id) + "/drain", {"reason": "outlives it"}), 200)
            gone.append((service, instance_id))
    return gone


def write_crashed(daemon):
    """Lets crash detection find an instance whose port closes."""
    path = native_path("orders", "crashed")
    with socket.create_server(("127.0.0.1", 0)) as listener, daemon.connect() as connection:
        expect(register(daemon, "orders", "crashed", port=listener.getsockname()[1]), 201)

        def probed():
            expect(connection.exchange("PUT", path + "/renew"), 204)
            with listener.accept()[0] as probe:
                probe.recv(1)  # until the node closes it
        listener.settimeout(1)
        for _ in range(2):  # a refusal counts only if the port has accepted both nodes
            musterd.eventually(30, probed, "a probe")
        for _ in range(200):
            expect(connection.exchange("PUT", path + "/renew"), 204)
        listener.close()

    def down():
        assert daemon.get(path).json()["status"] == "DOWN"
    musterd.eventually(30, down, "the crash")


def with_access(folder):
    """Makes a tokens file. Returns its token and the settings."""
    roles = [word for role in ("read", "register:*", "operate", "replicate") for word in ("--role", role)]
    token = subprocess.check_output([musterd.binary(), "token", "new", "admin", *roles, "--file", folder / "tokens"],
                                    text=True).strip()
    return token, (f'[access]\ntokens_file = "{folder}/tokens"\nanonymous_roles = ["read"]\n'
                   f'[audit]\nfile = "{folder}/audit.log"\n')


def cursor_of(daemon):
    with Watcher(daemon.port) as watcher:
        watcher.synced()
        return watcher.cursor


class Release(musterd.Daemon):
    token = None

    def connect(self, **options):
        return super().connect(token=self.token, **options)


def record(folder):
    token, with_tokens = with_access(folder)
    with contextlib.ExitStack() as stack:
        options, config = since_0_2.start_neighbours(stack, CONFIG)
        clients = stack.enter_context(contextlib.ExitStack())  # they outlast the daemon
        daemon = Release(*options, config=config + with_tokens, data_dir=str(folder / "data"))
        daemon.token = token
        stack.enter_context(daemon)
        gone = {key: lambda key=key: expect(daemon.delete(native_path(*key)), 204)
                for key in write_ordinary(daemon) + write_edges(daemon)}
        gone |= since_0_2.write(daemon, LEASE)
        # After a restart, versions are ahead of the time, so an extension dates each write.
        daemon.stop()
        daemon.start()
        expect(register(daemon, "marks", "after-a-restart"), 201)
        expect(daemon.put(native_path("marks", "after-a-restart") + "/drain", {"reason": "dated"}), 200)
        shown = {"node": daemon.get("/v1/peers").json()["node"], "boot": daemon.get("/v1/peers").json()["boot"]}
        write_crashed(daemon)
        since_0_2.write_nacos_grpc(daemon, clients.enter_context(nacos_port.connect(daemon)))
        shown.update(token=token, cursor=cursor_of(daemon))
        shown["cancelled"] = [[*key, daemon.get(native_path(*key)).json()["incarnation"]] for key in gone]
        for cancel in gone.values():
            cancel()
        shown["overrides"] = daemon.get("/v1/overrides").json()["overrides"]
        shown["instances"] = list(edge_names.native_instances(daemon).values())
        shown |= since_0_2.shown(daemon)
    for path in [folder / "data" / "lock", *sorted(folder.glob("data/snapshot-*"))[:-1]]:
        path.unlink()
    since_0_2.check_extensions(*folder.glob("data/snapshot-*"))
    lines = [f'"{name}": ' + re.sub(r'\}, (\{"(?:service|instanceId)")', r"},\n\1", json.dumps(value))
             for name, value in shown.items()]
    (folder / "shown.json").write_text("{" + ",\n".join(lines) + "}\n", encoding="ascii")


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    target = HERE / "releases" / sys.argv[1]
    if target.exists():
        sys.exit(f"{os.path.relpath(target)} is recorded already.")
    own_network.enter()
    with tempfile.TemporaryDirectory() as folder:
        record(Path(folder))
        killed.record(Path(folder, "killed"))
        teams.record(Path(folder, "teams"))
        failures.record(Path(folder, "failures"))
        returns.record(Path(folder, "returns"))
        maintenance.record(Path(folder, "maintenance"))
        access.record(Path(folder, "access"))
        verification.record(Path(folder, "verification"))
        retirements.record(Path(folder, "retirements"))
        for file in list(Path(folder).rglob("events.db*")):  # they are large, so only events/ and outages/ keep them
            file.unlink()
        events.record(Path(folder, "events"))
        outages.record(Path(folder, "outages"))
        shutil.copytree(folder, target)


if __name__ == "__main__":
    main()
