"""Tells the nodes which endpoints this process avoids, and how its calls to each version of a split end.

A report is a hint, so it is never repeated, and its failure changes nothing else. client/CONTRACT.md has the rules."""
import logging
import os
import secrets
import threading
from collections.abc import Callable
from typing import Protocol

from . import uwsgi_fork
from .clock import NEVER, Clock
from .threads import start_thread

PERIOD_MS, APART_MS, SILENCE_MS = 5000, 1000, 60_000
UNWANTED = (401, 403, 404, 405)  # the node is too old for reports, or the token may not send them
SERVICES_MAX, EJECTED_MAX, VERSIONS_MAX = 100, 100, 17  # in one request, and for one service
LOG = logging.getLogger("muster")

type Document = dict[str, object]


class Tally:
    """What the nodes have yet to learn about one service. Not thread-safe."""

    def __init__(self) -> None:
        self._counts: dict[str | None, list[int]] = {}  # calls and failures, by version
        self._has_told_of_ejection = False

    def count(self, version: str | None, *, has_failed: bool) -> None:
        counts = self._counts.setdefault(version, [0, 0])
        counts[0] += 1
        counts[1] += has_failed

    def take(self, service: str, ejected: list[str], *, has_split: bool) -> Document | None:
        """Returns the service's entry for a report, or None if there is nothing to tell. Forgets the counts."""
        counts = list(self._counts.items())[:VERSIONS_MAX] if has_split else []
        is_needed = counts or ejected or self._has_told_of_ejection
        self._counts, self._has_told_of_ejection = {}, bool(ejected)
        if not is_needed:
            return None
        entry: Document = {"service": service, "ejected": sorted(ejected)[:EJECTED_MAX]}
        if counts:
            entry["calls"] = [{"version": version, "calls": calls, "failures": failures}
                              for version, (calls, failures) in counts]
        return entry


class Source(Protocol):
    """The balancer of a service."""

    def take_report(self) -> Document | None: ...


class Reporter:
    """Safe to use from any thread. Has a thread of its own only while there is something to tell."""

    def __init__(self, post: Callable[[str, Document], int | None], clock: Clock) -> None:
        """`post` sends a document to a path, and returns the status of the response, if there is one."""
        self._post, self._clock = post, clock
        self._pid = os.getpid()
        self._caller_id = secrets.token_hex(16)  # not `client_id`, which several processes may have in common
        self._changed = threading.Condition()  # guards what follows; never held while a source is asked
        self._due: dict[Source, float] = {}
        self._not_before = -NEVER
        self._has_thread, self._is_stopped = False, False

    def notify(self, source: Source, *, is_urgent: bool) -> None:
        """Notes that the source has something to tell. Does not wait."""
        if not is_urgent and self._has_thread and source in self._due:
            return
        if self._pid != os.getpid():  # a call that began before a fork; the lock may be held for ever
            return
        with self._changed:
            self._plan(source, self._clock.now() + (0 if is_urgent else PERIOD_MS))
            self._changed.notify()
            if not self._has_thread and not self._is_stopped and not uwsgi_fork.is_pending():
                self._start()

    def stop(self) -> None:
        """Does not wait for a report that is on its way."""
        with self._changed:
            self._is_stopped = True
            self._changed.notify()

    def _plan(self, source: Source, at: float) -> None:
        self._due[source] = min(self._due.get(source, NEVER), at)

    def _start(self) -> None:
        self._has_thread = True
        try:
            start_thread("muster-reports", self._run)
        except RuntimeError:  # the program ends, or may have no more threads; its call must not fail for that
            self._has_thread = False

    def _run(self) -> None:
        while self._wait():
            try:
                self.step()
            except Exception:
                LOG.exception("muster: a report failed; the next one is sent as planned")

    def _wait(self) -> bool:
        """Waits until a report is due. Returns False if the thread is no longer needed."""
        with self._changed:
            while self._due and not self._is_stopped:
                rest_ms = self._rest_ms()
                if rest_ms <= 0:
                    return True
                self._changed.wait(rest_ms / 1000)
            self._has_thread = False
            return False

    def _rest_ms(self) -> float:
        return max(min(self._due.values(), default=NEVER), self._not_before) - self._clock.now()

    def step(self) -> None:
        """Sends a report if one is due. It also has the services whose time has not come yet, to save requests."""
        with self._changed:
            if self._rest_ms() > 0:
                return
            sources = sorted(self._due, key=self._due.__getitem__)[:SERVICES_MAX]
            for source in sources:
                del self._due[source]
        entries = {source: entry for source in sources if (entry := source.take_report())}
        if not entries:
            return
        with self._changed:
            now = self._clock.now()
            self._not_before = now + APART_MS
            for source in entries:
                self._plan(source, now + PERIOD_MS)
        if self._post("/v1/reports", {"caller": self._caller_id, "services": list(entries.values())}) in UNWANTED:
            with self._changed:
                self._not_before = self._clock.now() + SILENCE_MS
