"""The client: a program creates one, and uses it for all services."""
import atexit
import json
import logging
import os
import random
import threading
import weakref
from typing import Any, Callable, Dict, List, Mapping, Optional, Tuple, Union, Unpack, cast

from . import keeper, signals, uwsgi_fork
from .address import choose
from .cache import Cache
from .call import Call
from .caller import Caller
from .choice import Metadata
from .clock import Clock
from .credentials import RenewingTransport, Token
from .errors import LimitReached, SettingError
from .finder import Finder
from .listing import Endpoint, Listing
from .nodes import Nodes
from .own_names import OwnNames
from .registration import FINAL, Registration
from .settings import REGISTRATIONS_MAX, Options, Settings, instance_key, service_key
from .subscription import SUBSCRIPTIONS_MAX, Subscription
from .workers import Workers, is_worker


class Client:
    """A client of one cluster. Safe to use from any thread. Call `close` at the end, or use the client in a `with`
    block. If the program ends without this, the client still cancels its registrations, but does not drain them."""

    def __init__(self, settings: Optional[Settings] = None, *, transport: Any = None, clock: Optional[Clock] = None,
                 rng: Optional[random.Random] = None, **options: Unpack[Options]):
        """Give the settings as keywords, `Client(nodes=["http://10.0.0.1:8761"], poll_ms=1000)`, or as a `Settings`
        object. Tests use the other parameters to replace parts of the client."""
        if settings is not None and options:
            raise SettingError(f"give a Settings object or keywords ({', '.join(options)}), not both")
        try:
            self.settings = settings or Settings(**cast(Any, options))
        except TypeError as error:
            raise SettingError(f"{error}; see docs/clients/overview.md for the settings") from error
        self.clock = clock or Clock()
        self._rng = rng or random.Random()
        self.cache = Cache.of(self.settings)
        self._transport = transport or RenewingTransport(self.settings)
        self._has_given_transport = bool(transport)
        self._token = Token(self.settings)
        self._own_names = OwnNames(self.settings.caller_name)
        self._subscriptions: Dict[Subscription, None] = {}
        self._kept_by_workers: List[Registration] = []  # those that were made before uWSGI forks
        self._last_incarnation = 0
        self._closed = False   # for registrations
        self._stopped = False  # for everything
        self._has_warned_of_key = False
        self._fork_locks: Dict[int, threading.Lock] = {}  # by process: one that is inherited may be locked for ever
        self._create_parts()
        self._pid = os.getpid()
        atexit.register(self.close, drain_ms=0)

    def _create_parts(self) -> None:
        """Creates the parts with threads and locks, which do not survive a fork."""
        self.nodes = Nodes(self.settings, self.clock, self._rng)
        self._caller = Caller(self.settings, self.nodes, self._transport, self.clock, self._token)
        self._caller.own_names = self._own_names
        self._finder = Finder(self.settings, self._caller, self.cache, self.clock, self._rng)
        self._lock = threading.RLock()  # guards the fields below, `_subscriptions`, `_last_incarnation`, `_closed` and `_stopped`
        self._registrations: Dict[Tuple[str, str], Registration] = {}

    def _adopt(self) -> None:
        """In a forked process, continues with the lists and subscriptions of the parent, which keeps its registrations."""
        pid = os.getpid()
        if self._pid == pid:
            return
        with self._fork_locks.setdefault(pid, threading.Lock()):
            if self._pid == pid:
                return
            nodes, finder = self.nodes, self._finder
            self._rng.seed()  # else all workers would pick the same endpoints
            self._create_parts()
            self.nodes.discover(nodes._discovered)
            self._finder.inherit(finder)
            for subscription in self._subscriptions:
                subscription.start(self._finder)
            self._pid = pid

    # ------------------------------------------------------------------------------------ registering

    def register(self, service: str, instance: str, port: Optional[int] = None, *, address: Optional[str] = None,
                 zone: Optional[str] = None, metadata: Optional[Mapping[str, str]] = None, status: str = "STARTING",
                 interval_s: Optional[int] = None, duration_s: Optional[int] = None, wait: bool = True,
                 **fields: Any) -> Registration:
        """Registers an instance and renews its lease until it is cancelled. Call `up()` on the result when the instance
        is ready for calls. `fields` are further fields of the API. Waits for a response, at most `ready_timeout_ms`;
        after that the client continues to try. Raises Refused if a node refuses the request because it is invalid."""
        lease = {name: value for name, value in (("interval_s", interval_s), ("duration_s", duration_s)) if value is not None}
        try:
            given = {"port": port, "address": address, "zone": zone, "metadata": dict(metadata or {}), "lease": lease, **fields}
            given = json.loads(json.dumps(given, allow_nan=False))  # a copy, since the program may change its objects later
        except (TypeError, ValueError) as error:
            raise SettingError(f"this registration cannot be written as JSON: {error}; use text, numbers, lists and dictionaries") from error
        key = service_key(service), instance_key(instance)
        self._start()
        with self._lock:
            if self._closed:
                raise LimitReached("this client is closed; create a new one to register")
            before = self._registrations.get(key)
            if before is not None and before.state not in FINAL:
                raise SettingError(f"{instance} of {service} is already registered by this client; cancel it first, or "
                                   "set its status")
            if before is None and len(self._registrations) >= REGISTRATIONS_MAX:
                self._forget_ended()
                if len(self._registrations) >= REGISTRATIONS_MAX:
                    raise LimitReached(f"a client keeps at most {REGISTRATIONS_MAX} registrations; use a second client")
            if before is not None and before._waits:
                before.leave(0)
            self._last_incarnation = max(self.clock.wall(), self._last_incarnation + 1, 1)
            made = Registration(self.settings, self._caller, self.clock, self._rng, *key, given, status, self._last_incarnation)
            if uwsgi_fork.is_pending():
                made.share_with_forks()
                self._kept_by_workers.append(made)
            elif is_worker():
                uwsgi_fork.warn_if_worker_may_idle()
                ports = port, fields.get("secure_port")
                made.share(Workers(sorted(self.settings.nodes), key, address, *ports, ports=ports))
            self._registrations[key] = made
            has_new_name = self._own_names.add(key[0])
        if has_new_name:
            self._finder.watch_again()
        signals.resume(self)
        made.start()
        if wait:
            made.wait()
            if made.refusal is not None:
                raise made.refusal
        if uwsgi_fork.needs_keeper():
            if self._has_given_transport:
                keeper.warn_of_absence("that process would lack the application's transport")
            else:
                made.share_with_keeper()
        return made

    def _forget_ended(self) -> None:
        """Makes room. A replaced registration goes on waiting, but a cancelled one can then no longer be restored."""
        for key, one in list(self._registrations.items()):
            if one.state in FINAL and not (one._waits and one.state == "replaced"):
                del self._registrations[key]
                if one._waits:
                    one.leave(0)

    def registration(self, service: str, instance: str) -> Registration:
        self._adopt()
        with self._lock:
            found = self._registrations.get((service_key(service), instance_key(instance)))
        if found is None:
            raise SettingError(f"{instance} of {service} is not registered by this client; register it first")
        return found

    def whoami(self, address: Optional[str] = None) -> Tuple[Optional[str], str]:
        """The address that would be registered, and its source."""
        self._adopt()
        return choose(address, self.nodes.home, self.settings.connect_timeout_ms)

    # ---------------------------------------------------------------------------------------- finding

    def find(self, service: str) -> Listing:
        """The instances of a service, from memory, else from the registry, else from disk. Does not raise if no node
        responds."""
        self._start()
        return self._finder.find(service)

    async def async_find(self, service: str) -> Listing:
        """Like `find`, without blocking the event loop of asyncio. After it, `pick` and `call` do not wait."""
        import asyncio  # pylint: disable=import-outside-toplevel
        self._start()
        lookup = self._finder.lookup(service)
        if lookup is not None:
            await asyncio.wrap_future(lookup)
        return self.find(service)

    def on_change(self, service: str, callback: Callable[[Listing], object]) -> Callable[[], None]:
        """Calls `callback` with what `find` returns: as soon as there is a list, and whenever its endpoints differ. It runs on
        a thread of its own; if it is slow, it skips to the newest list. Returns a function that ends the subscription."""
        subscription = Subscription(service, callback)
        self._start()
        with self._lock:
            if self._stopped:
                raise LimitReached("this client is closed; create a new one to follow services")
            if len(self._subscriptions) >= SUBSCRIPTIONS_MAX:
                raise LimitReached(f"a client has at most {SUBSCRIPTIONS_MAX} subscriptions; end some")
            subscription.start(self._finder)
            self._subscriptions[subscription] = None
        _subscribed.add(self)
        if uwsgi_fork.is_pending():
            uwsgi_fork.warn_if_without_hook()
            subscription.deliver(self._finder.find(service))

        def end() -> None:
            subscription.has_ended = True
            self._adopt()
            with self._lock:
                self._subscriptions.pop(subscription, None)
            self._finder.wake()
        return end

    def _start(self) -> None:
        """Starts the threads of the finder at the first use in this process."""
        self._adopt()
        if uwsgi_fork.is_pending():
            uwsgi_fork.run_in_workers(self._start_in_worker)
        else:
            uwsgi_fork.start_threads_if_forked()
            self._finder.start()

    def _start_in_worker(self) -> None:
        """Starts the threads that the client could not have before uWSGI forked."""
        self._adopt()
        self._finder.start()
        with self._lock:
            for subscription in self._subscriptions:
                subscription.start(self._finder)
        for one in self._kept_by_workers:
            one.start_in_worker(self._caller)

    def pick(self, service: str, policy: Optional[str] = None, secure: bool = False, key: Optional[str] = None,
             metadata: Metadata = None) -> Endpoint:
        """The endpoint for the next call. Raises NoEndpoint if the service has none that can be called. The arguments are
        those of `call`, but without a policy or a key it is round_robin."""
        self._check_key(policy, key)
        listing = self.find(service)
        return self._finder.view(listing.service).balancer.pick(listing, policy, secure, key, metadata)

    def call(self, service: str, policy: Optional[str] = None, key: Optional[str] = None, secure: bool = False,
             metadata: Metadata = None) -> Call:
        """Begins a call to an endpoint. Policies are automatic, least_active, adaptive, round_robin, random, and
        consistent_hash, which needs a `key`. The default is consistent_hash with a key, else automatic.
        With `secure`, the endpoint has a `secure_port`. With `metadata`, such as
        `{"group": "bulk"}`, it has these values; an empty one means: without this metadata. Raises NoEndpoint like `pick`.

            with client.call("orders") as call:
                send_request(call.endpoint.address, call.endpoint.port)
        """
        self._check_key(policy, key)
        listing = self.find(service)
        return self._finder.view(listing.service).balancer.call(listing, policy, secure, key, metadata)

    def _check_key(self, policy: Optional[str], key: object) -> None:
        if key is not None and policy not in (None, "consistent_hash") and not self._has_warned_of_key:
            self._has_warned_of_key = True
            logging.getLogger("muster").warning('muster: the policy %s ignores the key; use policy="consistent_hash"', policy)

    def report(self, service: str, endpoint_id: str, success: Union[bool, str]) -> None:
        """Reports how a call ended whose endpoint is from `pick`. `success` is an outcome, as for `Call.end`. True stands
        for success, and False for network_error."""
        listing = self.find(service)
        self._finder.view(listing.service).balancer.report(listing, endpoint_id, success)

    def ejected(self, service: str) -> List[str]:
        """The ids of the ejected endpoints, which `pick` does not return."""
        listing = self.find(service)
        return self._finder.view(listing.service).balancer.ejected(listing)

    def stats(self) -> Dict[str, Any]:
        """Counters since the start, and the last errors."""
        self._adopt()
        names = ("requests", "failures", "not_modified", "polls", "streams", "changes", "renewals", "registrations")
        return {**{name: self._caller.counts[name] for name in names}, "watching": self._finder.watcher.node is not None,
                "cache_writes": self.cache.writes,
                "cache_errors": self.cache.errors, "cache_ignored": self.cache.ignored,
                "last_error": self._caller.last_error, "last_cache_error": self.cache.last_error}

    # -------------------------------------------------------------------------------------------- end

    def leave(self, drain_ms: Optional[float] = None) -> None:
        """Starts to drain and cancel all registrations. Returns at once; `close` waits until they have ended."""
        if self._pid != os.getpid():
            return
        with self._lock:
            self._closed = True
            registrations = list(self._registrations.values())
        for one in registrations:
            one._leave(drain_ms, hands_over=True)

    def close(self, drain_ms: Optional[float] = None) -> None:
        """Drains and cancels all registrations at the same time, then stops. A second call is allowed. A forked process
        cancels only what it has registered itself."""
        if self._pid != os.getpid():
            return
        self._cancel_all(drain_ms)
        self._finder.stop()
        with self._lock:
            self._stopped = True
            self._subscriptions.clear()
        signals.forget(self)
        atexit.unregister(self.close)

    def _cancel_all(self, drain_ms: Optional[float]) -> None:
        self.leave(drain_ms)
        for one in list(self._registrations.values()):
            one.cancel(drain_ms)

    def close_on_sigterm(self, then: Optional[Callable[[], None]] = None) -> None:
        """Drains and cancels when SIGTERM arrives, and then calls `then` on another thread; it may call `sys.exit`. The
        program can serve requests meanwhile, and find services until it ends. Without `then`, the previous handler gets
        the signal as soon as all clients with this option have cancelled. A handler that the program sets later gets it
        then, too. A second SIGTERM goes to the handler at once. Call this method on the main thread. Where it
        cannot work, as under uWSGI, it logs a warning. `close` undoes it."""
        signals.close_on_sigterm(self, then)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()


_subscribed: "weakref.WeakSet[Client]" = weakref.WeakSet()


def _continue_subscriptions() -> None:
    """A forked process may wait for its callbacks without ever calling the client."""
    for client in list(_subscribed):
        if client._subscriptions:
            client._start()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_continue_subscriptions)
