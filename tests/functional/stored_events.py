"""Writes events.db, so that a real node has a past that would take hours to cause. Events are given as /v1/events
shows them. The node derives the findings of instances and nodes from `reason`, and remarks from `by`."""
import contextlib
import ctypes
import ipaddress
import sqlite3
import struct
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

Event = Mapping[str, Any]

CAUSES = ["registered", "changed", "drained", "undrained", "cancelled", "expired", "preservation_expired",
          "preservation_released", "conflict", "unreachable", "reachable_again", "preservation_began",
          "preservation_ended", "check_failing", "check_passing", "node_joined", "node_left", "node_unreachable",
          "node_relayed", "node_back", "node_started", "outage_began", "outage_ended", "failover_began",
          "failover_ended", "split_set", "split_ended", "version_taken_back", "unknown"]
FINDINGS = ["none", "crashed", "check_refused", "no_response", "cause_unknown", "restarted", "restored", "starting",
            "deregistered", "drained", "reported_down", "preserved", "evicted", "failed", "too_few", "no_own",
            "reserve_lost", "retired", "forgotten"]
ASPECTS = ["status", "weight", "metadata", "endpoint", "incarnation", "drain", "check", "other"]
SCOPES = ["service", "subnet", "zone", "all", "node"]
STATUSES = [None, "UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN"]
GAP_REASONS = ["stopped", "ended", "not_stored", "paused", "set_back", "isolated"]
OWN_NODE, OWN_ADDRESS = 1, "n1"  # of the earlier runs
BLOCK_BYTES = 4020
SCHEMA = """
    PRAGMA page_size = 4096; PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;
    PRAGMA user_version = 1;
    CREATE TABLE blocks (first INTEGER, last INTEGER PRIMARY KEY, from_ms INTEGER, until_ms INTEGER, checksum INTEGER,
                         events BLOB);
    CREATE TABLE mark (id INTEGER PRIMARY KEY, last INTEGER, at_ms INTEGER, stopped INTEGER, first INTEGER,
                       since_ms INTEGER);
    CREATE TABLE gaps (from_ms INTEGER, until_ms INTEGER, reason INTEGER, last_lost INTEGER);
    CREATE TABLE nodes (id INTEGER, address TEXT);"""

checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
checksum.argtypes, checksum.restype = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64], ctypes.c_int64


def ms_of(time: str | None) -> int:
    return round(datetime.fromisoformat(time).timestamp() * 1000) if time else 0


def encoded(number: int, event: Event) -> bytes:
    """The layout is that of server/app/events/event.cpp."""
    texts = [str(text or "").encode() for text in (
        event.get("service") or event.get("name"), event.get("id") or event.get("absent_id"), event.get("by"),
        event.get("reason"), event.get("served_by"), event.get("previous_version"), event.get("version"))]
    flags = sum(1 << ASPECTS.index(name) for name in event.get("changed", ())) | bool(event.get("reserve")) << 31
    if event.get("kind") == "service":
        flags |= FINDINGS.index(event.get("finding", "none")) << 24
        texts[3] = texts[3] or b"a reason"
    other_ms = ms_of(event.get("until") or event.get("began_at") or event.get("away_since"))
    address = ipaddress.IPv6Address("::ffff:" + event.get("address", "0.0.0.0")).packed
    return struct.pack(
        "<QqQQq16sI6B7H", number, ms_of(event["at"]), OWN_NODE, 0, other_ms, address, flags,
        CAUSES.index(event["cause"]), SCOPES.index(event.get("kind", "all")), STATUSES.index(event.get("old_status")),
        STATUSES.index(event.get("new_status")), other_ms != 0, "address" in event, *map(len, texts)) + b"".join(texts)


def store(data_dir: str, events: Iterable[Event], gaps: Sequence[Event], since: str, stopped_at: str) -> None:
    """The node has recorded from `since` until its shutdown."""
    blocks: list[tuple[int, int, bytes]] = []
    for number, event in enumerate(events, 1):
        one = encoded(number, event)
        has_room = blocks and len(blocks[-1][2]) + len(one) <= BLOCK_BYTES
        first, _, before = blocks.pop() if has_room else (number, number, b"")
        blocks.append((first, number, before + one))
    Path(data_dir).mkdir(parents=True, exist_ok=True)
    end_ms = ms_of(stopped_at)
    with contextlib.closing(sqlite3.connect(Path(data_dir, "events.db"))) as file, file:
        file.executescript(SCHEMA)
        file.executemany("INSERT INTO blocks VALUES (?, ?, ?, ?, ?, ?)", (
            (first, last, end_ms, end_ms, checksum(block, len(block), last), block) for first, last, block in blocks))
        file.execute("INSERT INTO mark VALUES (1, ?, ?, 1, 1, ?)",
                     (blocks[-1][1] if blocks else 0, end_ms, ms_of(since)))
        file.executemany("INSERT INTO gaps VALUES (?, ?, ?, 0)", (
            (ms_of(gap["from"]), ms_of(gap["until"]), GAP_REASONS.index(gap["reason"])) for gap in gaps))
        file.execute("INSERT INTO nodes VALUES (?, ?)", (OWN_NODE, OWN_ADDRESS))
