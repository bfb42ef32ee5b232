"""Registers one instance, renews its lease, and cancels it at the end. A thread of its own sends all requests."""
import contextlib
import dataclasses
import logging
import os
import random
import threading
from typing import Any, Callable, Dict, List, Optional, Tuple
from urllib.parse import quote

from . import keeper, uwsgi_fork
from .address import choose, connect_error, open_port
from .caller import ApiResponse, Caller, accepted
from .clock import NEVER, Clock, doubled
from .errors import MusterError, Refused, SettingError, Unavailable
from .settings import STATUSES, Settings
from .threads import start_thread
from .transport import Kept, close_kept
from .workers import Workers

FINAL = ("refused", "replaced", "cancelled")
FORGOTTEN = ("unknown-instance", "cancelled")
GONE = (*FORGOTTEN, "stale-incarnation")
MAY_RETURN = ("registered", "left", "evicted")  # what has become of a replacement
LEASE_MS = 90_000  # the default of the nodes
RESTORE_MS = 3_600_000  # for how long an operator can undo a cancel
SLACK_S = 0.2  # how much longer `cancel` waits, so that the thread can report that it has given up
LEFT = "LEFT"  # shared in place of a status, to tell uWSGI's workers and the keeper that the parent has deregistered
# What the keeper must know to go on with heartbeats, like a worker that has inherited the registration.
PROGRESS = ("acknowledged", "address", "_accepted", "_state", "_waits", "_interval_ms", "_renewal_ms", "_ports", "_pid")
LOG = logging.getLogger("muster")


class Registration:
    """One instance that this program registered. Safe to use from any thread. A single thread sends all requests, one
    after another, so that the cancel is always the last one. Until uWSGI has forked, the program's own thread sends
    them: see uwsgi_fork.py."""

    def __init__(self, settings: Settings, caller: Caller, clock: Clock, rng: random.Random,
                 service: str, instance: str, fields: Dict[str, Any], status: str, incarnation: int):
        self.service, self.instance = service, instance
        self._settings, self._caller, self._clock, self._rng = settings, caller, clock, rng
        self._kept: Kept = {}  # if the process is killed, the node notices that this connection ends
        self._fields = dict(fields)
        self._path = f"/v1/services/{quote(service, safe='')}/instances/{quote(instance, safe='')}"
        self._changed = threading.Condition()  # guards the fields below
        self._state = "registering"
        self._wanted = checked(status)
        self.acknowledged: Optional[str] = None  # the last status that a node accepted
        self.incarnation: Optional[int] = incarnation
        self._accepted = False       # whether a node has accepted the registration
        self._interval_ms = 30_000.0
        self._renewal_ms = NEVER  # how long a request may take at all nodes together, so that the lease holds
        self._next_heartbeat, self._failures = 0.0, 0
        self._cancel_at = NEVER   # the latest time for the first cancel request
        self._give_up_at = NEVER  # when to stop trying to cancel
        self._drain_ms = 0.0
        self._deleting, self._ended, self._woken, self._confirmed = False, False, False, False
        self.renewals, self.error = 0, None  # type: int, Optional[str]
        self.address: Optional[str] = None  # that the node recorded
        self.refusal: Optional[Refused] = None  # why a node ended the registration
        self._pid = os.getpid()
        self._workers: Optional[Workers] = None
        self._has_keeper = False     # whether the keeper renews it
        self._has_joined = False     # whether it began with the incarnation of other workers
        self._yields = False         # whether other workers serve while this one starts, so that it only renews
        self._left_to_others = False  # whether this worker has left, and the others keep the registration
        self._waits = False          # whether it is replaced, or someone else has cancelled it, and it may return
        self._restorable_until = 0.0
        self._free_since = NEVER     # since when the nodes have said that nobody has the id
        self._ports = ports_in(fields)
        self._open_at: Optional[Tuple[str, int]] = None  # the port whose being open let it return

    def share(self, workers: Workers) -> None:
        """Joins the other workers of this server, if there are any. Call it before `start`."""
        self._workers = workers
        shared = workers.join(self.incarnation or 1)
        if shared is not None:
            self._has_joined = True
            self.incarnation, self._yields = shared, self._wanted == "STARTING"
            self._interval_ms = 1000.0  # the shortest; only the response to a registration has the interval

    def share_with_forks(self) -> None:
        """Lets the workers that uWSGI will fork keep the registration for this process. Call it before `start`."""
        self._workers = Workers()
        self._workers.share_with_forks(self.incarnation or 1)

    def share_with_keeper(self) -> None:
        """Lets the keeper renew it in place of the workers: see keeper.py. Call it after `share_with_forks` and `start`."""
        if self._workers is not None and self._workers.file is not None:
            self._has_keeper = keeper.hand_over({
                "settings": dataclasses.asdict(self._settings), "progress": {name: vars(self)[name] for name in PROGRESS},
                "arguments": [self.service, self.instance, self._fields, self._wanted, self.incarnation]}, self._workers.file)

    def _follow_parent(self) -> None:
        """In a worker that uWSGI has forked and in the keeper, takes the status that the parent has set since, and ends
        if the parent has left."""
        status = self._workers.status() if self._workers and self._pid != os.getpid() else ""
        if status in STATUSES:
            self._wanted = status
        elif status == LEFT:
            self._finish("cancelled")

    def _follow_workers(self) -> bool:
        """Takes the incarnation with which another worker has registered since, and returns whether there is one."""
        with self._changed:
            shared = self._workers.incarnation() if self._workers and self._accepted else None
            if shared in (None, self.incarnation):
                return False
            self.incarnation, self._yields = shared, self._wanted == "STARTING"
            self._state, self._waits = "registering", False
            return True

    def _set_incarnation(self, incarnation: Optional[int]) -> None:
        with self._changed:
            self.incarnation = incarnation
            if self._workers is not None and isinstance(incarnation, int):
                self._workers.share(incarnation)

    # ------------------------------------------------------------------------------------- any thread

    @property
    def state(self) -> str:
        return self._state if self._cancel_at == NEVER else "cancelled"

    @property
    def _is_over(self) -> bool:
        return self._state in FINAL and not self._waits

    @property
    def status(self) -> str:
        """The status that was set last."""
        return self._wanted

    def set_status(self, status: str) -> None:
        """Sets the status of the instance. Returns at once; the client sends the status until a node accepts it. While the
        state is `replaced` or `cancelled`, it only keeps the status for a return."""
        wanted = checked(status)
        if self._pid != os.getpid():
            LOG.warning("muster: %s was registered before the fork, so only the parent can set its status", self.instance)
            return
        uwsgi_fork.start_threads_if_forked()
        with self._changed:
            if self._cancel_at == NEVER and not self._is_over:
                self._wanted = wanted
                if self._workers is not None:
                    self._workers.share_status(wanted)
                self._wake()

    def up(self) -> None:
        """Sets the status UP: the instance is ready for calls."""
        self.set_status("UP")

    def wait(self, timeout_ms: Optional[float] = None) -> str:
        """Waits while the state is `registering`, at most `ready_timeout_ms`. Returns the state."""
        wanted = self._settings.ready_timeout_ms if timeout_ms is None else timeout_ms
        if self._pid == os.getpid():  # a forked process may have inherited the lock in any state
            with self._changed:
                self._wait_for(lambda: self._state != "registering", wanted)
        return self.state

    def leave(self, drain_ms: Optional[float] = None) -> None:
        """Starts to leave: the client sets the status OUT_OF_SERVICE, waits for `drain_ms`, and then cancels the
        registration. Returns at once. A second call can only shorten the drain."""
        self._leave(drain_ms, hands_over=False)

    def _leave(self, drain_ms: Optional[float], hands_over: bool) -> None:
        if self._pid != os.getpid():
            return
        uwsgi_fork.start_threads_if_forked()
        drain = max(self._settings.drain_ms if drain_ms is None else drain_ms, 0)
        stop = self._settings.stop_timeout_ms
        with self._changed:
            now = self._clock.now()
            if self._is_over:
                return
            if self._cancel_at == NEVER:
                self._follow_workers()
                self._drain_ms, self._failures = drain, 0
                if self._workers is not None:
                    self._workers.share_status(LEFT)
                self._left_to_others = self._workers is not None and self._workers.leave(hands_over)
                if drain > 0 and not self._left_to_others:
                    self._wanted = "OUT_OF_SERVICE"
            self._cancel_at = min(self._cancel_at, now + (drain + stop / 2 if drain > 0 else 0))
            self._give_up_at = min(self._give_up_at, now + drain + stop)
            self._drain_ms = min(self._drain_ms, drain)
            self._start_drain()
            self._wake()

    def _start_drain(self) -> None:
        """Starts the drain if a node has accepted the status."""
        if self._cancel_at != NEVER and (self.acknowledged == self._wanted or self._left_to_others):
            self._cancel_at = min(self._cancel_at, self._clock.now() + self._drain_ms)

    def cancel(self, drain_ms: Optional[float] = None) -> bool:
        """Drains and cancels the registration, and waits until that is done. Returns whether a node accepted the
        cancel."""
        if self._pid != os.getpid():
            return False
        self.leave(drain_ms)
        with self._changed:
            left = 0 if self._is_over else self._give_up_at - self._clock.now()
            self._wait_for(lambda: self._ended, max(left, 0) + SLACK_S * 1000)
            return self._confirmed

    def _wake(self) -> None:
        self._woken = True
        self._changed.notify_all()
        if uwsgi_fork.is_pending():
            self._send_on_this_thread()

    def _wait_for(self, is_done: Callable[[], bool], timeout_ms: float) -> None:
        """The caller holds the lock."""
        if not uwsgi_fork.is_pending():
            self._changed.wait_for(is_done, timeout_ms / 1000)
            return
        end = self._clock.now() + timeout_ms
        while not is_done() and self._clock.now() < end:
            delay = self._send_on_this_thread()
            if delay is None:
                return
            self._changed.wait_for(is_done, min(delay, end - self._clock.now()) / 1000)

    def _send_on_this_thread(self) -> Optional[float]:
        """Like `step`, for a process without threads."""
        with self._changed:
            delay = self.step()
            close_kept(self._kept)  # the workers would inherit the connection
            self._ended = delay is None
            return delay

    # --------------------------------------------------------------------------------- the thread that sends

    def start(self) -> None:
        if uwsgi_fork.is_pending():
            self._send_on_this_thread()
        else:
            start_thread(f"muster-{self.service}", self._run)

    def start_in_worker(self, caller: Caller) -> None:
        """Renews the lease for the process that has registered before uWSGI forked. Only that one cancels."""
        if self._has_keeper and self._pid != os.getpid() and self._cancel_at == NEVER:
            # The keeper renews it. If a worker did, its exit would close a connection, the node would probe the
            # instance's port, and that would wake an idle uWSGI.
            return
        self._caller, self._changed, self._kept = caller, threading.Condition(), {}
        if not self._is_over:
            start_thread(f"muster-{self.service}", self._run)

    def start_in_keeper(self, progress: Dict[str, Any], workers: Workers) -> None:
        vars(self).update(progress)
        self._workers = workers
        self.start()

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
                self._changed.wait_for(lambda: self._woken, delay / 1000)
                self._woken = False
        close_kept(self._kept)
        with self._changed:
            self._ended = True
            self._changed.notify_all()

    def step(self) -> Optional[float]:
        """Sends the request that is due. Returns in how many milliseconds the next one is due, or None if the
        registration has ended."""
        now = self._clock.now()
        self._follow_parent()
        with self._changed:
            if self._waits and self._cancel_at != NEVER:
                self._finish("cancelled")
            if self._is_over:
                return None
            if self._left_to_others:  # it serves during the drain, in case the others are leaving too
                if now < self._due():
                    return self._due() - now
                if self._workers is None or not self._workers.takes_back():
                    self._finish("cancelled")
                    return None
                self._left_to_others = False
            leaves = self._cancel_at != NEVER and (now >= self._cancel_at or not self._accepted)
        if self._waits and self._state == "cancelled":
            return self._ask_if_restored()
        try:
            if leaves:
                return self._delete()
            if self._waits:
                self._ask_for_id()
            elif self._yields:
                self._yield()
            elif self._state != "registered":
                self._register()
            elif self._wanted != self.acknowledged or now >= self._next_heartbeat:
                self._renew()
            self._failures = 0
        except Unavailable as error:
            return self._back_off(error)
        except Refused as error:
            return self._after_refusal(error)
        if self._waits:
            return self._next_interval()
        self._follow_parent()
        if self._state != "registered" or self._wanted != self.acknowledged:
            return 0
        return max(min(self._next_heartbeat, self._due()) - self._clock.now(), 0)

    def _after_refusal(self, error: Refused) -> Optional[float]:
        if self._follow_workers():
            return 0
        if (self._accepted or self._has_joined) and error.replacement in MAY_RETURN:
            self._begin_to_wait("a later process has registered the same id")
            return 0
        state = "replaced" if self._waits else {409: "replaced", 410: "cancelled"}.get(error.status, "refused")
        if error.replacement in ("cancelled", "restored"):
            state = "cancelled"
        self._restorable_until = self._clock.now() + RESTORE_MS
        self._finish(state, error, waits=state == "cancelled" and self._accepted and self._cancel_at == NEVER)
        if not self._waits:
            return None
        return 0 if error.replacement == "restored" else self._next_interval()

    def _next_interval(self) -> float:
        return self._interval_ms * self._rng.uniform(0.7, 1)

    def _ask_if_restored(self) -> Optional[float]:
        """Returns to the registry if an operator has undone the cancel. Its result is that of `step`."""
        if self._clock.now() >= self._restorable_until:
            self._finish("cancelled")
            return None
        if self._follow_workers():
            return 0
        with contextlib.suppress(Unavailable, Refused):
            response = self._ask("PUT", "/renew" + self._fence(), kinds=GONE)
            is_restored = response.status in (409, 410) and response.document.get("replacement") == "restored"
            if is_restored and self._cancel_at == NEVER:
                self._open_at, self._yields = None, False
                self._register(response.document.get("next_incarnation", self.incarnation))
        return self._next_interval() if self._waits else 0

    def _begin_to_wait(self, why: str) -> None:
        with self._changed:
            self._state, self._waits, self._yields, self._free_since, self.error = "replaced", True, False, NEVER, why
            self._accepted = True  # perhaps from another worker
            self._changed.notify_all()
        LOG.warning("muster: %s of %s is replaced: %s. It may register again once the id is free and its port is open",
                    self.instance, self.service, why)

    def _ask_for_id(self) -> None:
        """Asks what has become of the replacement, and returns to the registry if the contract allows that."""
        if self._follow_workers():
            return
        response = self._ask("PUT", "/renew" + self._fence(), kinds=GONE)
        replacement = response.document.get("replacement") if response.status >= 400 else None
        if replacement not in (*MAY_RETURN, "unknown"):
            accepted(response, ())  # raises, unless the node has this incarnation after all
            with self._changed:
                self._state, self._waits = "registering", False
            return
        now = self._clock.now()
        self._free_since = NEVER if replacement == "registered" else min(self._free_since, now)
        lets_others_first = replacement == "unknown" or self._wanted == "STARTING"
        # A worker that has only renewed was told neither its lease nor its address.
        lease_ms = LEASE_MS if self._renewal_ms == NEVER else self._renewal_ms + self._interval_ms
        if now < self._free_since + (lease_ms if lets_others_first else 0):
            return
        address, _ = choose(self.address or self._fields.get("address"), self._caller.nodes.home,
                            self._settings.connect_timeout_ms)
        self._open_at = open_port(address, self._ports, self._settings.connect_timeout_ms)
        if (self._open_at or not self._ports) and self._cancel_at == NEVER:
            self._register(response.document.get("next_incarnation", self.incarnation))

    def _has_port_closed(self) -> bool:
        """The port that let it return may have been another process's."""
        if self._open_at is None or self._wanted != "UP":
            return False
        return isinstance(connect_error(self._open_at, self._settings.connect_timeout_ms), ConnectionRefusedError)

    def _withdraw(self) -> None:
        self._ask("DELETE", self._fence(), kinds=GONE)
        self._set_incarnation((self.incarnation or 1) - 1)  # the nodes then tell of this one as of a replacement
        self._begin_to_wait("its port has closed")

    def _due(self) -> float:
        """Returns the time at which a back-off must end: when the cancel is due or, after that, when the client gives
        up."""
        return self._give_up_at if self._deleting else self._cancel_at

    def _ask(self, method: str, path: str, document: Any = None, **how: Any) -> ApiResponse:
        """Sends a request. One that was sent before the instance began to leave is not repeated at another node."""
        began = self._cancel_at
        limit = self._renewal_ms if began == NEVER else self._settings.stop_timeout_ms
        return self._caller.ask(method, self._path + path, document, kept=self._kept, give_up=lambda: self._cancel_at != began,
                                deadline=min(self._clock.now() + limit, self._give_up_at), **how)

    def _back_off(self, error: MusterError) -> float:
        with self._changed:
            self.error = str(error)
            wait = doubled(self._settings.retry_ms, self._failures, self._interval_ms / 3)
            self._failures += 1
            return max(min(wait * self._rng.uniform(0.5, 1), self._due() - self._clock.now()), 0)

    def _finish(self, state: str, error: Optional[MusterError] = None, waits: bool = False) -> None:
        with self._changed:
            self._state, self._waits = state, waits
            if self._workers is not None and not waits:
                self._workers.leave()
            if error is not None:
                self.error = str(error)
                self.refusal = error if isinstance(error, Refused) else None
                LOG.warning("muster: %s of %s is %s: %s", self.instance, self.service, state, error)
            self._changed.notify_all()

    def _register(self, returns_as: Optional[int] = None) -> None:
        document = {**self._fields, **self._status_document()}
        is_first = not self._accepted and self.incarnation is not None
        how: Dict[str, Any] = {"kinds": ("stale-incarnation", "cancelled") if is_first else ()}
        if returns_as is not None:
            document["incarnation"], how = returns_as, {"tag": "*", "kinds": (*GONE, "precondition-failed")}
        if document.get("address") is None:
            document["address"], _ = choose(None, self._caller.nodes.home, self._settings.connect_timeout_ms)
        response = self._ask("PUT", "", document, read=with_lease, **how)
        if response.status >= 400 and is_first:
            if self._has_joined and response.document.get("replacement") in MAY_RETURN:
                accepted(response, ())  # raises, so that it waits like the other workers
            # The wall clock was set back, so the node chooses the incarnation.
            self._set_incarnation(response.document.get("next_incarnation"))
            return
        if response.status >= 300:
            return  # another process was quicker
        if returns_as is not None:
            self.refusal = None
            LOG.warning("muster: %s of %s is registered again", self.instance, self.service)
        self._caller.count("registrations")
        with self._changed:
            self.address, self._ports, self._waits = response.document.get("address"), ports_in(response.document), False
            if self.incarnation is None or returns_as is not None:
                self._set_incarnation(response.document.get("incarnation"))
            self._interval_ms = 1000.0 * response.document["lease"]["interval_s"]
            duration = response.document["lease"].get("duration_s")
            if isinstance(duration, int):
                self._renewal_ms = max(1000.0 * duration - self._interval_ms, self._interval_ms)
            self._acknowledge(document["status"])

    def _yield(self) -> None:
        """Only renews, since the status STARTING would stop the calls to all workers. Registers as soon as this worker has
        another status, or the registry does not know the instance."""
        self._yields = self._wanted == "STARTING" and self._ask("PUT", "/renew" + self._fence(), kinds=GONE).status < 400
        if self._yields:
            self._acknowledge("STARTING")
        else:
            self._state = "registering"

    def _renew(self) -> None:
        """Sends the status if no node has accepted it, else a heartbeat."""
        if self._has_port_closed():
            self._withdraw()
            return
        document = self._status_document()
        if document["status"] == self.acknowledged:
            response = self._ask("PUT", "/renew" + self._fence(), kinds=FORGOTTEN)
        else:
            response = self._ask("PUT", "/status", document, kinds=FORGOTTEN)
        if response.status >= 400:
            if response.document.get("replacement") == "evicted":
                accepted(response, ())  # raises, since it must check its port first
            self._state = "registering"  # only the response to a new registration shows whether this one has ended
            return
        self.renewals += 1
        self._caller.count("renewals")
        self._acknowledge(document["status"])

    def _status_document(self) -> Dict[str, Any]:
        return {"status": self._wanted, **({} if self.incarnation is None else {"incarnation": self.incarnation})}

    def _acknowledge(self, status: str) -> None:
        """A node has accepted this status, and renewed the lease."""
        with self._changed:
            self._accepted, self._state, self.acknowledged = True, "registered", status
            self._next_heartbeat = self._clock.now() + self._next_interval()
            self._start_drain()
            self._changed.notify_all()

    def _fence(self) -> str:
        """Limits a request to this incarnation, so that it cannot affect a newer one."""
        return f"?incarnation={self.incarnation}" if self.incarnation is not None else ""

    def _delete(self) -> Optional[float]:
        if not self._deleting:
            self._deleting, self._failures = True, 0
        try:
            self._ask("DELETE", self._fence(), kinds=GONE)
        except Unavailable as error:
            delay = self._back_off(error)
            if self._clock.now() + delay < self._give_up_at:
                return delay
            self._finish("cancelled", error if self._accepted else Unavailable("no node had accepted its registration"))
            return None
        self._confirmed = True
        self._finish("cancelled")
        return None


def ports_in(document: Dict[str, Any]) -> List[int]:
    return [port for port in map(document.get, ("port", "secure_port")) if isinstance(port, int)]


def checked(status: str) -> str:
    if status not in STATUSES:
        raise SettingError(f"{status!r} is not a status; use one of {', '.join(STATUSES)}")
    return status


def with_lease(document: Any) -> Any:
    """Raises ValueError if the response to a registration lacks the interval of heartbeats."""
    lease = document.get("lease") if isinstance(document, dict) else None
    interval = lease.get("interval_s") if isinstance(lease, dict) else None
    if not isinstance(interval, int) or interval < 1:
        raise ValueError("the response to a registration has no lease.interval_s")
    return document
