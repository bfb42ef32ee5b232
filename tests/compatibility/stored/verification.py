"""Lets a daemon store checks that verify their target, as releases do since 0.7.0. The snapshot, the database and a
backup each have all of them. No certificate is stored, so a test makes its own."""
import ssl
import tempfile
from pathlib import Path
from typing import Any

import cluster
import musterd
import recordings
from consul_calls import Consul, consul_port
from credentials import Authority
from edge_names import native_instances, native_path
from since_0_2 import done

# The client of Consul calls from here, so its `localhost` means this address. It stays the name to verify.
CALLER = "127.0.0.2"


def config(authority: Authority) -> str:
    return f'consul.listen = "127.0.0.1:0"\nchecks.allow = ["127.0.0.0/8"]\nchecks.ca_file = "{authority.file}"\n'


def server_context(authority: Authority, names: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue("target", names))
    return context


def shown(node: musterd.Daemon) -> list[dict[str, Any]]:
    return [{"service": one["service"], "id": one["id"], "address": one["address"], "port": one["port"],
             "check": {name: value for name, value in one["check"].items() if name != "last"}}
            for _, one in sorted(native_instances(node).items())]


def write_checks(node: musterd.Daemon) -> None:
    for service, verifies in (("native-verifies", True), ("native-skips", False)):
        done(node.put(native_path(service, "a"), {"address": "127.0.0.1", "port": cluster.free_port(),
                                                  "check": {"kind": "https", "interval_s": 1, "verify": verifies}}))
    for service, skips in (("consul-verifies", False), ("consul-skips", True)):
        port = cluster.free_port()
        check = {"HTTP": f"https://localhost:{port}/", "Interval": "1s", "TLSSkipVerify": skips}
        Consul(consul_port(node), CALLER).register(service, Address=CALLER, Port=port, Check=check)


def record(folder: Path) -> None:
    folder.mkdir()
    with tempfile.TemporaryDirectory() as scratch, musterd.Daemon(config=config(Authority(scratch))) as node:
        write_checks(node)
        found = shown(node)
        recordings.save_backup(node, folder / "backup")
        node.stop()
        recordings.copy_data(node, folder / "data")
    assert all(word in (folder / "backup").read_bytes() for word in (b"verification=1", b"verified_name=localhost"))
    recordings.write_shown(folder, {"instances": found})
