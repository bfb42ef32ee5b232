"""Reads and writes cache files, which survive a restart of the program: one for each service, and one for the nodes.
Clients of all languages use the same files."""
import contextlib
import hashlib
import json
import logging
import os
import re
import secrets
import stat
import time
from typing import Any, Iterable, Optional

from .cache_place import credential_of, default_folder
from .clock import NEVER, doubled
from .settings import Settings

FORMAT = 1
FILE_BYTES_MAX = 64 << 20
SLUG_LENGTH = 60
NODES_FILE = "nodes.jsonl"
# The files that a client removes when it starts, each with the age in seconds from which it is removed. The first
# pattern matches unfinished files of killed processes, and the second one lists of services.
REMOVED = ((re.compile(r"\.(service-[a-z0-9._-]*-[0-9a-f]{16}|nodes)\.jsonl\.[0-9]+\.[0-9a-f]{8}"), 3600),
           (re.compile(r"service-[a-z0-9._-]*-[0-9a-f]{16}\.jsonl"), 30 * 86400))
WRITES_APART_MS = 1000
RETRY_MAX_MS = 60_000
DEFAULT_LIST_AGE_MAX_MS = 86_400_000
LOG = logging.getLogger("muster")


def file_name(service: str) -> str:
    """Returns the name of the cache file of a service. The name of the service must be in lower case."""
    slug = re.sub(rb"[^a-z0-9.-]", b"_", service.encode())[:SLUG_LENGTH].decode()
    return f"service-{slug}-{hashlib.sha256(service.encode()).hexdigest()[:16]}.jsonl"


class WriteSchedule:
    """Decides when a file may be written next. The wait doubles with each failure in a row."""

    def __init__(self) -> None:
        self.last, self._failures = -NEVER, 0
        self.is_dirty = False  # whether the content has changed. Reset it before the write

    def ended(self, now: float, success: bool) -> None:
        self.last, self._failures = now, 0 if success else self._failures + 1
        self.is_dirty |= not success

    @property
    def due(self) -> float:
        return self.last + doubled(WRITES_APART_MS, self._failures - 1, RETRY_MAX_MS) if self.is_dirty else NEVER


class Cache:
    """A folder of cache files. Does nothing if `folder` is None. `nodes` are the configured nodes. Only one thread may
    write. Methods do not raise: they count failures and log them. `credential` is for the default folder alone, whose
    failures are not reported."""

    def __init__(self, folder: Optional[str], nodes: Iterable[str], credential: Optional[str] = None):
        self.folder, self._nodes = folder, frozenset(nodes)
        self._is_default = credential is not None
        self.list_age_max_ms = DEFAULT_LIST_AGE_MAX_MS if self._is_default else NEVER
        cluster = " ".join(sorted(self._nodes)) + (f"\n{credential}" if self._is_default else "")
        self._cluster = hashlib.sha256(os.fsencode(cluster)).hexdigest()[:16]
        self.writes, self.errors, self.ignored = 0, 0, 0
        self.last_error: Optional[str] = None
        self._failing = False

    @classmethod
    def of(cls, settings: Settings) -> "Cache":
        if settings.cache_dir is None:
            return cls(default_folder(settings), settings.nodes, credential_of(settings))
        return cls(None if settings.cache_dir == "none" else settings.cache_dir, settings.nodes)

    def _keeps(self, name: str) -> bool:
        return bool(self.folder) and not (self._is_default and name == NODES_FILE)

    def _own_name(self, name: str) -> str:
        return re.sub(r"\.jsonl$", f"-{self._cluster}.jsonl", name)

    def _may_read(self, found: str, name: str) -> bool:
        if not self._is_default:
            return True
        user = os.geteuid() if hasattr(os, "geteuid") else 0  # on Windows, all files have the owner 0
        return found == self._own_name(name) and os.lstat(os.path.join(self.folder or "", found)).st_uid == user

    def read(self, name: str, kind: str) -> Any:
        """The newest valid document of this cluster, or None. Here and in `write`, `name` is without the cluster."""
        pattern, found = re.compile(re.escape(name).replace(r"\.jsonl", r"(-[0-9a-f]{16})?\.jsonl")), []
        with contextlib.suppress(OSError):
            for one in filter(pattern.fullmatch, os.listdir(self.folder) if self._keeps(name) else ()):
                with contextlib.suppress(OSError):
                    if self._may_read(one, name):
                        found.append((os.path.getmtime(os.path.join(self.folder or "", one)), one))
        return next(filter(None, (self._read_file(one, kind) for _, one in sorted(found, reverse=True))), None)

    def _read_file(self, name: str, kind: str) -> Any:
        path = os.path.join(self.folder or "", name)
        try:
            if os.path.exists(path) and not os.path.isfile(path):
                raise ValueError("it is not a file")  # reading a pipe could take for ever
            with open(path, "rb") as file:
                text = file.read(FILE_BYTES_MAX + 1)
            document = unpack(text, kind)
            known = document.get("nodes")
            return document if isinstance(known, list) and any(one in self._nodes for one in known if isinstance(one, str)) else None
        except (OSError, ValueError, RecursionError) as error:
            if not isinstance(error, FileNotFoundError):
                self.ignore(name, error)
            return None

    def ignore(self, name: str, error: Exception) -> None:
        """Counts and logs a file that cannot be used."""
        if self._is_default:
            return
        self.ignored += 1
        self.last_error = f"ignoring the cache file {os.path.join(self.folder or '', name)}: {error}; the next response replaces it"
        LOG.warning("muster: %s", self.last_error)

    def write(self, name: str, kind: str, document: Any) -> bool:
        """Writes a file. Returns False if that fails. Logs a failure only if the write before succeeded."""
        if not self.folder or not self._keeps(name):
            return True
        unfinished = os.path.join(self.folder, f".{name}.{os.getpid()}.{secrets.token_hex(4)}")
        try:
            os.makedirs(self.folder, mode=0o700, exist_ok=True)
            with os.fdopen(os.open(unfinished, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
                file.write(pack(kind, document))
                file.flush()
                os.fsync(file.fileno())
            os.replace(unfinished, os.path.join(self.folder, self._own_name(name)))
            self._sync_folder()
        except (OSError, ValueError) as error:
            with contextlib.suppress(OSError):
                os.unlink(unfinished)
            if self._is_default:
                return False
            self.errors += 1
            self.last_error = (f"cannot write {name} in the cache folder {self.folder}: {error}; lists are kept in memory only. "
                               "Make the folder writable, free some space, or set cache_dir to another folder")
            if not self._failing:
                LOG.warning("muster: %s", self.last_error)
            self._failing = True
            return False
        self.writes, self._failing = self.writes + 1, False
        return True

    def sweep(self) -> None:
        """Removes old files that no client needs."""
        with contextlib.suppress(OSError):
            for entry in list(os.scandir(self.folder)) if self.folder else ():
                for pattern, age_s in REMOVED:
                    if pattern.fullmatch(entry.name):
                        with contextlib.suppress(OSError):
                            found = entry.stat(follow_symlinks=False)
                            if stat.S_ISREG(found.st_mode) and found.st_mtime < time.time() - age_s:
                                os.unlink(entry.path)

    def _sync_folder(self) -> None:
        descriptor = os.open(self.folder or ".", os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


def pack(kind: str, document: Any) -> bytes:
    """The content of a file. Raises ValueError if it is too large."""
    body = json.dumps(document, separators=(",", ":"), ensure_ascii=False).encode(errors="replace")
    head = {"format": FORMAT, "kind": kind, "bytes": len(body), "sha256": hashlib.sha256(body).hexdigest()}
    whole = json.dumps(head).encode() + b"\n" + body + b"\n"
    if len(whole) > FILE_BYTES_MAX:
        raise ValueError(f"the file would have {len(whole)} bytes; at most {FILE_BYTES_MAX} are allowed")
    return whole


def unpack(text: bytes, kind: str) -> Any:
    """The document of a file. Raises ValueError unless the file is complete and of this kind."""
    if len(text) > FILE_BYTES_MAX:
        raise ValueError(f"it is larger than {FILE_BYTES_MAX} bytes")
    first, _, rest = text.partition(b"\n")
    head = json.loads(first)
    if not isinstance(head, dict) or head.get("format") != FORMAT or head.get("kind") != kind:
        raise ValueError(f"it is not a file of kind {kind} and format {FORMAT}")
    body = rest[:-1]
    if rest[-1:] != b"\n" or head.get("bytes") != len(body) or head.get("sha256") != hashlib.sha256(body).hexdigest():
        raise ValueError("it is incomplete or damaged")
    document = json.loads(body)
    if not isinstance(document, dict):
        raise ValueError("its second line is not a JSON object")
    return document
