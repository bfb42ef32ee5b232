"""Registers one instance, renews its lease, and cancels it at the end. A thread of its own sends all requests."""
from __future__ import annotations

import logging
import os
import random
import threading
from typing import Any, Dict, Optional
from urllib.parse import quote

from .address import choose
from .caller import ApiResponse, Caller
from .clock import Clock
from .errors import MusterError, Refused, SettingError, Unavailable
from .settings import STATUSES, Settings
from .transport import Kept
from .workers import Workers

FINAL = ("refused", "replaced", "cancelled")
FORGOTTEN = ("unknown-instance", "cancelled")
BACKOFF_DOUBLINGS_MAX = 16
SLACK_S = 0.2  # how much longer `cancel` waits, so that the thread can report that it has given up
LOG = logging.getLogger("muster")


class Registration:
    """One instance that this program registered. Safe to use from any thread. A single thread sends all requests, one
    after another, so that the cancel is always the last one."""

    def __init__(self, settings: Settings, caller: Caller, clock: Clock, rng: random.Random,
                 service: str, instance: str, fields: Dict[str, Any], status: str, incarnation: int):
        self.service, self.instance = service, instance
        self._settings, self._caller, self._clock, self._rng = settings, caller, clock, rng
        self._kept = Kept()  # if the process is killed, the node notices that this connection ends
        self._fields = dict(fields)
        self._path = f"/v1/services/{quote(service, safe='')}/instances/{quote(instance, safe='')}"
        self._changed = threading.Condition()  # guards the fields below
        self._state = "registering"
        self._wanted, self._acknowledged = checked(status), None  # type: str, Optional[str]
        self._incarnation: Optional[int] = incarnation
        self._accepted = False       # whether a node has accepted the registration
        self._interval_ms = 30_000.0
        self._renewal_ms = float("inf")  # how long a request may take at all nodes together, so that the lease holds
        self._next_heartbeat, self._failures = 0.0, 0
        self._cancel_at: Optional[float] = None   # the latest time for the first cancel request
        self._give_up_at: Optional[float] = None  # when to stop trying to cancel
        self._drain_ms = 0.0
        self._deleting, self._ended, self._woken, self._confirmed = False, False, False, False
        self._renewals, self._error, self._address = 0, None, None  # type: int, Optional[str], Optional[str]
        self.refusal: Optional[Refused] = None  # why a node ended the registration
        self._pid = os.getpid()
        self._workers: Optional[Workers] = None
        self._yields = False         # whether other workers serve while this one starts, so that it only renews
        self._left_to_others = False  # whether this worker has left, and the others keep the registration

    def share(self, workers: Workers) -> None:
        """Joins the other workers of this server, if there are any. Call it before `start`."""
        self._workers = workers
        shared = workers.join(self._incarnation or 1)
        if shared is not None:
            self._incarnation, self._yields = shared, self._wanted == "STARTING"
            self._interval_ms = 1000.0  # the shortest; only the response to a registration has the interval

    # ------------------------------------------------------------------------------------- any thread

    @property
    def state(self) -> str:
        with self._changed:
            return "cancelled" if self._cancel_at is not None else self._state

    @property
    def status(self) -> str:
        """The status that was set last."""
        return self._wanted

    @property
    def acknowledged(self) -> Optional[str]:
        """The last status that a node accepted."""
        return self._acknowledged

    @property
    def incarnation(self) -> Optional[int]:
        return self._incarnation

    @property
    def address(self) -> Optional[str]:
        """The address that the node recorded."""
        return self._address

    @property
    def renewals(self) -> int:
        return self._renewals

    @property
    def error(self) -> Optional[str]:
        return self._error

    def set_status(self, status: str) -> None:
        """Sets the status of the instance. Returns at once; the client sends the status until a node accepts it. Has no
        effect if `state` is final."""
        wanted = checked(status)
        if self._pid != os.getpid():
            LOG.warning("muster: %s was registered before the fork, so only the parent can set its status", self.instance)
            return
        with self._changed:
            if self._cancel_at is None and self._state not in FINAL:
                self._wanted = wanted
                self._wake()

    def up(self) -> None:
        """Sets the status UP: the instance is ready for calls."""
        self.set_status("UP")

    def wait(self, timeout_ms: Optional[float] = None) -> str:
        """Waits while the state is `registering`, at most `ready_timeout_ms`. Returns the state."""
        wanted = self._settings.ready_timeout_ms if timeout_ms is None else timeout_ms
        with self._changed:
            self._changed.wait_for(lambda: self._state != "registering", wanted / 1000)
        return self.state

    def leave(self, drain_ms: Optional[float] = None) -> None:
        """Starts to leave: the client sets the status OUT_OF_SERVICE, waits for `drain_ms`, and then cancels the
        registration. Returns at once. A second call can only shorten the drain."""
        self._leave(drain_ms, hands_over=False)

    def _leave(self, drain_ms: Optional[float], hands_over: bool) -> None:
        if self._pid != os.getpid():
            return
        drain = max(self._settings.drain_ms if drain_ms is None else drain_ms, 0)
        stop = self._settings.stop_timeout_ms
        with self._changed:
            now = self._clock.now()
            if self._cancel_at is None and self._state not in FINAL:
                self._cancel_at = self._give_up_at = float("inf")
                self._drain_ms, self._failures = drain, 0
                self._left_to_others = self._workers is not None and self._workers.leave(hands_over)
                if drain > 0 and not self._left_to_others:
                    self._wanted = "OUT_OF_SERVICE"
            if self._cancel_at is not None and self._give_up_at is not None:
                self._cancel_at = min(self._cancel_at, now + (drain + stop / 2 if drain > 0 else 0))
                self._give_up_at = min(self._give_up_at, now + drain + stop)
                self._drain_ms = min(self._drain_ms, drain)
                self._start_drain()
            self._wake()

    def _start_drain(self) -> None:
        """Starts the drain if a node has accepted the status."""
        if self._cancel_at is not None and (self._acknowledged == self._wanted or self._left_to_others):
            self._cancel_at = min(self._cancel_at, self._clock.now() + self._drain_ms)

    def cancel(self, drain_ms: Optional[float] = None) -> bool:
        """Drains and cancels the registration, and waits until that is done. Returns whether a node accepted the
        cancel."""
        if self._pid != os.getpid():
            return False
        self.leave(drain_ms)
        with self._changed:
            left = (self._give_up_at or 0) - self._clock.now()
            self._changed.wait_for(lambda: self._ended, max(left, 0) / 1000 + SLACK_S)
            return self._confirmed

    def _wake(self) -> None:
        self._woken = True
        self._changed.notify_all()

    # --------------------------------------------------------------------------------- the thread that sends

    def start(self) -> None:
        threading.Thread(target=self._run, name=f"muster-{self.service}", daemon=True).start()

    def _run(self) -> None:
        while True:
            try:
                delay = self.step()
            except Exception:  # pylint: disable=broad-except
                LOG.exception("muster: an error while keeping %s registered; the client continues", self.instance)
                delay = self._settings.retry_ms
            with self._changed:
                if delay is None:
                    break
                if not self._woken:
                    self._changed.wait(delay / 1000)
                self._woken = False
        self._kept.close()
        with self._changed:
            self._ended = True
            self._changed.notify_all()

    def step(self) -> Optional[float]:
        """Sends the request that is due. Returns in how many milliseconds the next one is due, or None if the
        registration has ended."""
        now = self._clock.now()
        with self._changed:
            if self._state in FINAL:
                return None
            if self._left_to_others:  # it serves during the drain, in case the others are leaving too
                if now < self._due():
                    return self._due() - now
                if self._workers is None or not self._workers.takes_back():
                    self._finish("cancelled")
                    return None
                self._left_to_others = False
            leaves = self._cancel_at is not None and (now >= self._cancel_at or not self._accepted)
        try:
            if leaves:
                return self._delete()
            if self._yields:
                self._yield()
            elif self._state != "registered":
                self._register()
            elif self._wanted != self._acknowledged:
                self._send_status()
            elif now >= self._next_heartbeat:
                self._renew()
            self._failures = 0
        except Unavailable as error:
            return self._back_off(error)
        except Refused as error:
            self._finish({409: "replaced", 410: "cancelled"}.get(error.status, "refused"), error)
            return None
        return self._delay()

    def _delay(self) -> float:
        with self._changed:
            if self._state != "registered" or self._wanted != self._acknowledged:
                return 0
            return max(min(self._next_heartbeat, self._due()) - self._clock.now(), 0)

    def _due(self) -> float:
        """Returns the time at which a back-off must end: when the cancel is due or, after that, when the client gives
        up."""
        due = self._give_up_at if self._deleting else self._cancel_at
        return float("inf") if due is None else due

    def _ask(self, method: str, path: str, document: Any = None, **how: Any) -> ApiResponse:
        """Sends a request. One that was sent before the instance began to leave is not repeated at another node."""
        began = self._cancel_at
        how["give_up"] = lambda: self._cancel_at != began
        how["deadline"] = self._clock.now() + self._renewal_ms
        if self._give_up_at is not None:
            how["deadline"] = min(self._clock.now() + self._settings.stop_timeout_ms, self._give_up_at)
        return self._caller.ask(method, self._path + path, document, kept=self._kept, **how)

    def _back_off(self, error: MusterError) -> float:
        with self._changed:
            self._error = str(error)
            wait = min(self._settings.retry_ms * 2 ** self._failures, self._interval_ms / 3)
            self._failures = min(self._failures + 1, BACKOFF_DOUBLINGS_MAX)
            return max(min(wait * self._rng.uniform(0.5, 1), self._due() - self._clock.now()), 0)

    def _finish(self, state: str, error: Optional[MusterError] = None) -> None:
        with self._changed:
            self._state = state
            if self._workers is not None:
                self._workers.leave()
            if error is not None:
                self._error = str(error)
                self.refusal = error if isinstance(error, Refused) else None
                LOG.warning("muster: %s of %s is %s: %s", self.instance, self.service, state, error)
            self._changed.notify_all()

    def _register(self) -> None:
        status = self._wanted
        document = {**self._fields, "status": status}
        if document.get("address") is None:
            document["address"], _ = choose(None, self._caller.nodes.home, self._settings.connect_timeout_ms)
        if self._incarnation is not None:
            document["incarnation"] = self._incarnation
        try:
            response = self._ask("PUT", "", document, check=lease_fault)
        except Refused as error:
            if error.status not in (409, 410) or self._accepted or self._incarnation is None:
                raise
            self._incarnation = None  # the wall clock was set back, so the node chooses the incarnation
            return
        self._caller.count("registrations")
        with self._changed:
            self._accepted, self._state, self._acknowledged = True, "registered", status
            self._address = response.document.get("address")
            if self._incarnation is None:
                self._incarnation = response.document.get("incarnation")
                if self._workers is not None and isinstance(self._incarnation, int):
                    self._workers.share(self._incarnation)
            self._interval_ms = 1000.0 * response.document["lease"]["interval_s"]
            duration = response.document["lease"].get("duration_s")
            if isinstance(duration, int):
                self._renewal_ms = max(1000.0 * duration - self._interval_ms, self._interval_ms)
            self._plan()
            self._start_drain()
            self._changed.notify_all()

    def _yield(self) -> None:
        """Only renews, since the status STARTING would stop the calls to all workers. Registers as soon as this worker has
        another status, or the registry does not know the instance."""
        self._yields = self._wanted == "STARTING" and self._ask("PUT", "/renew" + self._fence(), kinds=FORGOTTEN).status < 400
        with self._changed:
            if not self._yields:
                self._state = "registering"
                return
            self._accepted, self._state, self._acknowledged = True, "registered", "STARTING"
            self._plan()
            self._changed.notify_all()

    def _send_status(self) -> None:
        status = self._wanted
        document: Dict[str, Any] = {"status": status}
        if self._incarnation is not None:
            document["incarnation"] = self._incarnation
        response = self._ask("PUT", "/status", document, kinds=FORGOTTEN)
        self._renewed(response, status)

    def _renew(self) -> None:
        response = self._ask("PUT", "/renew" + self._fence(), kinds=FORGOTTEN)
        self._renewed(response, self._acknowledged)

    def _renewed(self, response: ApiResponse, status: Optional[str]) -> None:
        with self._changed:
            if response.status >= 400:
                # Register again: only the response to this shows whether the registration has ended.
                self._state = "registering"
                return
            self._acknowledged = status
            self._renewals += 1
            self._plan()
            self._start_drain()
        self._caller.count("renewals")

    def _fence(self) -> str:
        """Limits a request to this incarnation, so that it cannot affect a newer one."""
        return f"?incarnation={self._incarnation}" if self._incarnation is not None else ""

    def _plan(self) -> None:
        self._next_heartbeat = self._clock.now() + self._interval_ms * self._rng.uniform(0.7, 1)

    def _delete(self) -> Optional[float]:
        if not self._deleting:
            self._deleting, self._failures = True, 0
        try:
            self._ask("DELETE", self._fence(), kinds=("unknown-instance", "stale-incarnation", "cancelled"))
        except Unavailable as error:
            delay = self._back_off(error)
            if self._clock.now() + delay < (self._give_up_at or 0):
                return delay
            self._finish("cancelled", error if self._accepted else Unavailable("no node had accepted its registration"))
            return None
        self._confirmed = True
        self._finish("cancelled")
        return None


def checked(status: str) -> str:
    if status not in STATUSES:
        raise SettingError(f"{status!r} is not a status; use one of {', '.join(STATUSES)}")
    return status


def lease_fault(response: ApiResponse) -> Optional[str]:
    """Returns an error text if the response to a registration lacks the interval of heartbeats, else None."""
    if response.status >= 400:
        return None
    document = response.document
    lease = document.get("lease") if isinstance(document, dict) else None
    interval = lease.get("interval_s") if isinstance(lease, dict) else None
    if not isinstance(interval, int) or interval < 1:
        return f"{response.node}: the response to a registration has no lease.interval_s"
    return None
