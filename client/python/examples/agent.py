#!/usr/bin/env python3
"""Lets the tests in tests/functional/thin_clients control the client. Each line of standard input is a command in JSON;
the README of the tests explains the commands."""
import dataclasses
import json
import os
import sys
import threading
from typing import Any, Dict, List

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import muster  # noqa: E402  pylint: disable=wrong-import-position

LINE_BYTES_MAX = 1 << 20
COUNT_MAX = 10_000


class Agent:
    def __init__(self, client: muster.Client):
        self.client = client
        self.done = False

    def respond(self, request: Dict[str, Any]) -> Dict[str, Any]:
        verb = getattr(self, "do_" + str(request.get("do")), None)
        if verb is None:
            raise muster.MusterError(f"there is no verb {request.get('do')!r}; see tests/functional/thin_clients/README.md")
        arguments = {name: value for name, value in request.items() if name not in ("id", "do")}
        return verb(**arguments) or {}

    def do_hello(self):
        return {"language": "python", "version": muster.__version__}

    def do_register(self, service: str, instance: str, **fields: Any):
        try:
            return shown(self.client.register(service, instance, **fields))
        except muster.Refused:
            return shown(self.client.registration(service, instance))

    def do_registration(self, service: str, instance: str):
        return shown(self.client.registration(service, instance))

    def do_status(self, service: str, instance: str, status: str):
        one = self.client.registration(service, instance)
        one.set_status(status)
        return shown(one)

    def do_cancel(self, service: str, instance: str, drain_ms: float = 0):
        one = self.client.registration(service, instance)
        one.cancel(drain_ms)
        return shown(one)

    def do_find(self, service: str):
        listing = self.client.find(service)
        fields = ("id", "status", "address", "port", "secure_port", "weight", "metadata")
        return {"service": listing.service, "source": listing.source, "state": listing.state, "age_ms": listing.age_ms,
                "preserved": list(listing.preserved),
                "instances": [{name: getattr(one, name) for name in fields} for one in listing.endpoints]}

    def do_pick(self, service: str, policy: str = "round_robin", count: int = 1, secure: bool = False, key: Any = None):
        return {"picks": [self.client.pick(service, policy, secure, key).id for _ in range(checked(count))]}

    def do_report(self, service: str, instance: str, success: bool, count: int = 1):
        for _ in range(checked(count)):
            self.client.report(service, instance, success)
        return {"ejected": self.client.ejected(service)}

    def do_nodes(self):
        nodes = self.client.nodes
        return {"nodes": nodes.order, "configured": list(self.client.settings.nodes), "discovered": nodes.discovered,
                "quarantined": nodes.quarantined, "current": nodes.peek()}

    def do_stats(self):
        return self.client.stats()

    def do_clock(self, shift_ms: float):
        self.client.clock.shift_ms = shift_ms
        return {"now_ms": self.client.clock.wall()}

    def do_whoami(self):
        address, why = self.client.whoami()
        return {"address": address, "why": why}

    def do_exit(self, drain_ms: Any = None):
        self.client.close(drain_ms)
        self.done = True


def shown(one: muster.Registration) -> Dict[str, Any]:
    return {name: getattr(one, name) for name in ("service", "instance", "state", "status", "acknowledged", "incarnation",
                                                  "address", "renewals", "error")}


def checked(count: int) -> int:
    if not 1 <= count <= COUNT_MAX:
        raise muster.SettingError(f"count is {count}; give 1 to {COUNT_MAX}")
    return count


def send(document: Dict[str, Any]) -> None:
    sys.stdout.write(json.dumps(document) + "\n")
    sys.stdout.flush()


def parsed(line: bytes) -> Dict[str, Any]:
    try:
        request = json.loads(line)
    except (ValueError, RecursionError):
        request = None
    if not isinstance(request, dict):
        raise muster.MusterError('each line must be a JSON object: {"id": 1, "do": "hello"}')
    return request


def handle(agent: Agent, line: bytes) -> Dict[str, Any]:
    number = None
    try:
        if len(line) > LINE_BYTES_MAX + 1:
            raise muster.MusterError(f"a line has more than {LINE_BYTES_MAX} bytes; split the request")
        request = parsed(line)
        number = request.get("id")
        return {"id": number, "ok": True, **agent.respond(request)}
    except (muster.MusterError, TypeError, ValueError) as error:
        return {"id": number, "ok": False, "error": str(error)}


def options(arguments: List[str]) -> Dict[str, Any]:
    """Converts `--poll-ms 100` to the setting poll_ms. `--node` may be given several times."""
    texts = {"--cache": "cache_dir", "--client-id": "client_id", "--token": "token", "--token-file": "token_file",
             "--ca-file": "ca_file", "--certificate-file": "certificate_file", "--key-file": "key_file", "--zone": "zone",
             "--caller-name": "caller_name"}
    numbers = {field.name for field in dataclasses.fields(muster.Settings)} - {"nodes", "watch", *texts.values()}
    found: Dict[str, Any] = {}
    for name, value in zip(arguments[::2], [*arguments[1::2], None]):
        setting = name[2:].replace("-", "_")
        if value is None:
            raise muster.SettingError(f"{name} needs a value")
        if name == "--node":
            found.setdefault("nodes", []).append(value)
        elif name in texts:
            found[texts[name]] = value
        elif name == "--watch" and value in ("true", "false"):
            found["watch"] = value == "true"
        elif name.startswith("--") and setting in numbers:
            found[setting] = float(value)
        else:
            raise muster.SettingError(f"unknown option {name}; see docs/clients/overview.md for the settings")
    return found


def main() -> int:
    try:
        client = muster.Client(**options(sys.argv[1:]))
    except (muster.MusterError, ValueError) as error:
        print(error, file=sys.stderr)
        return 2
    client.close_on_sigterm(then=lambda: os._exit(0))
    agent = Agent(client)
    lines = threading.Thread(target=serve, args=(agent,), daemon=True)
    lines.start()
    while lines.is_alive():
        lines.join(0.2)  # Python runs signal handlers on the main thread, and only while it is not blocked
    return 0


def next_line() -> bytes:
    """Yields each line with its line break. If a line is too long, skips its end."""
    line = piece = sys.stdin.buffer.readline(LINE_BYTES_MAX + 2)
    while len(piece) == LINE_BYTES_MAX + 2 and not piece.endswith(b"\n"):
        piece = sys.stdin.buffer.readline(LINE_BYTES_MAX + 2)
    return line


def serve(agent: Agent) -> None:
    while not agent.done:
        line = next_line()
        if not line:
            agent.client.close()
            break
        send(handle(agent, line))


if __name__ == "__main__":
    sys.exit(main())
