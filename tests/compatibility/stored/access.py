"""Lets two nodes store what 0.7.0 has added for access: tokens that expire or are limited to networks, the lines of the
audit log about tokens and nodes, and `audited-access`, which keeps the log from repeating them."""
import json
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

import cluster
import failures
import musterd
import recordings

DAY_S = 86_400
OFFICE = "127.0.9.0/24"
TOKENS = {"admin": ("--role", "read,operate,register:*"), "laptop": ("--role", "read", "--expires", "1d"),
          "office": ("--role", "read", "--from", OFFICE, "--from", "2001:db8::/32"), "changed": ("--role", "read"),
          "removed": ("--role", "read")}
SECRET = 'cluster.secret = "the secret of this recording"\n'


def audited_node(folder: Path, port: int, tokens_file: str = "tokens", **options: Any) -> cluster.Node:
    config = f'{SECRET}access.tokens_file = "{folder / tokens_file}"\naudit.file = "{folder}/audit.log"\n'
    node = cluster.Node(port, config=config, **options)
    node.data_dir = str(folder / "data")
    return node


def link(folder: Path, node: cluster.Node, peer_port: int, **options: Any) -> None:
    """Lets the peer call the node, and stops both."""
    peer = cluster.Node(peer_port, peers=[node.address], config=SECRET, **options)
    peer.data_dir = str(folder / "peer")
    with node, peer:
        musterd.eventually(failures.PATIENCE_S, lambda: peer.linked_to(1), "the link")


def change_tokens_while_stopped(folder: Path, port: int, peer_port: int, **options: Any) -> None:
    with audited_node(folder, port, "tokens-before", **options):
        pass
    link(folder, audited_node(folder, port, **options), peer_port, **options)


def audit_lines(folder: Path) -> list[dict[str, Any]]:
    """Those about tokens and nodes, without the time and the peer's version."""
    lines = map(json.loads, (folder / "audit.log").read_text(encoding="utf-8").splitlines())
    return [{name: value for name, value in line.items() if name not in ("at", "version")}
            for line in lines if line["event"] in ("token", "peer")]


def new_token(file: Path, name: str, *options: str) -> str:
    command = [musterd.binary(), "token", "new", name, *options, "--file", file]
    return subprocess.check_output(command, text=True).strip()


def record(folder: Path) -> None:
    folder.mkdir()
    before, after = folder / "tokens-before", folder / "tokens"
    tokens = {name: new_token(before, name, *options) for name, options in TOKENS.items()}
    lines = [line for line in before.read_text(encoding="utf-8").splitlines() if not line.startswith("removed ")]
    after.write_text("".join(line.replace(" read", " read operate" if line.startswith("changed ") else " read") + "\n"
                             for line in lines), encoding="utf-8")
    new_token(after, "added", "--role", "read", "--expires", "2w", "--from", OFFICE)
    ports = cluster.free_port(), cluster.free_port()
    change_tokens_while_stopped(folder, *ports)
    actions = {line["action"] for line in audit_lines(folder)}
    assert actions == {"found", "added", "changed", "removed", "linked"}, actions
    for name in ("data", "peer"):  # other recordings have a database
        shutil.rmtree(folder / name / "checked", ignore_errors=True)
    recordings.write_shown(folder, {}, tokens=tokens, ports=ports, ended_at_s=int(time.time()))
