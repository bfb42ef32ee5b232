"""Helpers for several tests: a clock that the tests move, and a transport whose responses they determine."""
import json
import logging
import os
import random
import sys
from typing import Any, Callable, List, Optional, Tuple

HERE = os.path.dirname(os.path.abspath(__file__))
DATA = os.path.join(HERE, "..", "..", "testdata")
sys.path.insert(0, os.path.join(HERE, ".."))

# pylint: disable=wrong-import-position
from muster.caller import Caller  # noqa: E402
from muster.clock import Clock  # noqa: E402
from muster.errors import TransportError  # noqa: E402
from muster.nodes import Nodes  # noqa: E402
from muster.settings import Settings  # noqa: E402
from muster.transport import Response  # noqa: E402

os.environ["MUSTER_CACHE_DIR"] = "none"  # the nodes of these tests are not on loopback
logging.getLogger("muster").setLevel(logging.CRITICAL)
A, B, C = (f"http://192.0.2.{number}:1" for number in (1, 2, 3))  # addresses, so that no name is resolved


class ManualClock(Clock):
    def __init__(self) -> None:
        self.time, self.date = 1000.0, 1_700_000_000_000

    def now(self) -> float:
        return self.time

    def wall(self) -> int:
        return int(self.date + self.shift_ms)


class Script:
    """A transport. `respond(method, url, document)` returns (status, document) or (status, document, headers), or None:
    no response."""

    def __init__(self, respond: Callable[[str, str, Any], Optional[Tuple]]):
        self.respond = respond
        self.asked: List[Tuple[str, str, Any]] = []

    def request(self, method, url, headers, body, connect_ms, total_ms, kept=None):
        document = json.loads(body) if body else None
        self.total_ms = total_ms
        self.asked.append((method, url, document))
        found = self.respond(method, url, document)
        if found is None:
            raise TransportError(f"{url}: no response")
        status, document, *more = found
        text = document if isinstance(document, bytes) else b"" if document is None else json.dumps(document).encode()
        return Response(status, more[0] if more else {}, text)


def problem(status: int, kind: str, **more):
    return status, {"type": "urn:muster:problem:" + kind, "status": status, "detail": "as the test wants it", **more}


def instance(name, weight=None, **fields):
    """An instance as the API shows it."""
    metadata = {} if weight is None else {"weight": str(weight)}
    return {"id": name, "status": "UP", "address": "10.0.0.1", "port": 80, "metadata": metadata, "lease": {"duration_s": 90}, **fields}


def parts(script: Script, **options):
    """Returns settings, a clock, and a caller that gets its responses from the script."""
    settings = Settings(**{"nodes": [A], "client_id": "test", **options})
    clock = ManualClock()
    nodes = Nodes(settings, clock, random.Random(1))
    return settings, clock, Caller(settings, nodes, script, clock)
