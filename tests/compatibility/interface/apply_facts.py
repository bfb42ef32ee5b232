"""Gives `muster apply` files with each kind of entry, and finds what it prints and registers."""
import json
from pathlib import Path

import guarded
from command_facts import FIXED, Command
from guarded import ELSEWHERE
from json_facts import json_facts, registration_facts, word

FULL = {"service": "DB", "id": "full", "address": ELSEWHERE, "host_name": "db.example", "port": 1, "secure_port": 2,
        "zone": "a", "metadata": {"role": "main", "size": 3, "tls": True}, "check": {"kind": "none"}}


def entries(port):
    """The checks go to `port`, on which nothing listens."""
    local = {"service": "db", "address": "127.0.0.1"}
    return [FULL,
            {"service": "db", "id": "named", "host_name": "localhost", "port": port, "check": {"kind": "tcp"}},
            {**local, "id": "http", "port": 1,
             "check": {"kind": "http", "path": "/health?full", "port": port, "interval_s": 60, "timeout_s": 3}},
            {**local, "id": "https", "secure_port": port, "check": {"kind": "https"}},
            {**local, "id": "grpc", "port": port, "check": {"kind": "grpc", "service": "shop"}}]


def applied(command, case, content, options=""):
    Path(command.placeholders["FILE"]).write_text(json.dumps(content), encoding="utf-8")
    done = command.run(f"apply FILE {options} --json")
    place = f"muster apply {options}".strip() + f" ({case})"
    yield place, f"exit={done.returncode}"
    yield place, "leaves=" + word(sorted(one["id"] for one in command.daemon.get("/v1/instances").json()["instances"]))
    for one in map(json.loads, done.stdout.splitlines()):
        yield from json_facts(place, one, (*FIXED, "action").__contains__)


def apply_facts():
    with guarded.daemon(guarded.CHECKS) as daemon:
        command = Command(daemon)
        command.placeholders["FILE"] = str(Path(daemon.folder, "instances.json"))
        port = int(command.placeholders["PORT"])
        return {*applied(command, "new", [FULL], "--dry-run"),
                *applied(command, "new", [FULL]),
                *applied(command, "the same", [FULL]),
                *applied(command, "changed", [{**FULL, "zone": "b"}]),
                *applied(command, "no check", [{"service": "db", "id": "a", "address": ELSEWHERE}]),
                *applied(command, "empty", [], "--prune"),
                *applied(command, "another", [{**FULL, "id": "other"}], "--prune"),
                *applied(command, "empty", [], "--prune --force"),
                *applied(command, "each kind", entries(port)),
                *registration_facts(daemon, "db", port),
                *applied(command, "new", [{**FULL, "id": "owned"}], "--owner pay"),
                *applied(command, "of another owner", [{**FULL, "id": "owned"}], "--owner shop"),
                *applied(command, "of another owner", [{**FULL, "id": "owned"}], "--owner shop --take-over"),
                *applied(command, "another", [{**FULL, "id": "other"}], "--owner shop --prune")}
