"""Picks the endpoints for the calls to one service, and learns from how these calls end."""
import logging
import math
import queue
import random
import threading
from typing import Dict, List, Optional, Sequence, Tuple, Union

from .call import Call
from .choice import Choice, Metadata, Wanted, choice_of
from .clock import Clock
from .errors import NoEndpoint
from .evidence import Evidence, Weighted, would_overload
from .group import Group
from .hashing import slot_of
from .listing import Endpoint, Listing, read_weight
from .load import LONG_AGO, Load, log_length
from .outcomes import CALLER_ERROR, CANCELLED, FAILURES, NETWORK_ERROR, NOT_SENT, REJECTED, SERVER_ERROR, SUCCESS, TIMEOUT, check_outcome
from .policies import Pool, RoundRobin
from .reports import Document, Reporter, Tally
from .settings import Settings
from .split import STEP, Split, share_of

ATTEMPTS_MAX = 3  # for one request, without those that were not sent
ALL_ATTEMPTS_MAX = 10
RETRY_COST = 5    # a call adds 1 to the budget for retries, so at most a fifth more calls are retries
BUDGET, BUDGET_MAX = 10 * RETRY_COST, 100 * RETRY_COST
GROUPS_MAX = 32  # that are remembered; consistent_hash needs 4 MiB for each
NO_LIST = Listing("", (), "none", "never", None, ())
LATE, OVERDUE = math.log(1.5), math.log(5)  # for a cancelled call: so many times the usual length
LOG = logging.getLogger("muster")


class Balancer:
    """Safe to use from any thread. Keeps nothing about endpoints that are no longer listed."""

    def __init__(self, settings: Settings, clock: Clock, rng: random.Random, reporter: Optional[Reporter] = None):
        self._settings, self._clock, self._rng, self._reporter = settings, clock, rng, reporter
        self._ended: queue.SimpleQueue = queue.SimpleQueue()  # of calls, and when they ended; counted before the next pick
        self._lock = threading.Lock()  # guards what follows
        self._listing = NO_LIST
        self._groups: Dict[Wanted, Group] = {(): Group((), settings, rng)}  # by the metadata that the program wants
        self._loads: Dict[str, Load] = {}
        self._round_robin = RoundRobin(rng)
        self._position: Optional[float] = None  # from 0 to 1; selects the part for a split call
        self._tally = Tally()
        self._budget = BUDGET
        self._has_warned = False  # about a weight
        self._has_failed = False  # whether a call has failed since the last first attempt of `automatic`

    def pick(self, listing: Listing, policy: Optional[str] = None, secure: bool = False, key: Optional[str] = None,
             metadata: Metadata = None) -> Endpoint:
        choice = choice_of(policy, secure, key, metadata, "round_robin")
        with self._lock:
            self._see(listing)
            return self._pick(choice, ()).load.endpoint

    def call(self, listing: Listing, policy: Optional[str] = None, secure: bool = False, key: Optional[str] = None,
             metadata: Metadata = None, preferred: Optional[str] = None) -> Call:
        """`preferred` is the id of the endpoint that gets the call if it is still listed, whatever its status."""
        choice = choice_of(policy, secure, key, metadata)
        with self._lock:
            self._see(listing)
            self._budget = min(self._budget + 1, BUDGET_MAX)
            wanted = self._loads.get(preferred or "")
            if wanted is None or not (wanted.endpoint.secure_port if secure else wanted.endpoint.port):
                wanted = self._pick(choice, ()).load
            return self._begin(wanted.endpoint, choice, ())

    def retry(self, call: Call) -> Optional[Call]:
        with self._lock:
            self._count_ended()
            cost, sent = (0, call.sent_before) if call.outcome == NOT_SENT else (RETRY_COST, call.sent_before + 1)
            if self._budget < cost or sent >= ATTEMPTS_MAX or len(call.tried) >= ALL_ATTEMPTS_MAX:
                return None
            try:
                endpoint = self._pick(call.choice, call.tried).load.endpoint
            except NoEndpoint:
                return None
            self._budget -= cost
            return self._begin(endpoint, call.choice, call.tried, sent)

    def responded(self, call: Call) -> None:
        with self._lock:
            self._count_ended()
            call.load.stop_waiting()
            if call.status >= 200:
                self._measure(call, self._clock.now())

    def end(self, call: Call) -> None:
        """Does not wait for the lock, since Python may drop a call while this thread has the lock."""
        self._ended.put((call, self._clock.now()))
        may_be_news = call.outcome in FAILURES or (call.load.share and call.outcome == SUCCESS)  # for the nodes
        if may_be_news and self._lock.acquire(blocking=False):
            try:
                self._count_ended()
            finally:
                self._lock.release()

    def report(self, listing: Listing, endpoint_id: str, success: Union[bool, str]) -> None:
        """Records how a call ended that `call` did not begin."""
        outcome = success if isinstance(success, str) else SUCCESS if success else NETWORK_ERROR
        check_outcome(outcome)
        with self._lock:
            self._see(listing)
            if endpoint_id in self._loads:
                self._count_for_split(self._loads[endpoint_id], outcome)
                self._learn(self._loads[endpoint_id], outcome, 0, self._clock.now())

    def ejected(self, listing: Listing) -> List[str]:
        """The ids of the ejected endpoints, sorted."""
        with self._lock:
            self._see(listing)
            return sorted(one.endpoint.id for one in self._groups[()].ejections.ejected(self._clock.now()))

    def take_report(self) -> Optional[Document]:
        """What the nodes should learn about this service now, if anything."""
        with self._lock:
            self._count_ended()
            avoided = [one.endpoint.id for one in self._groups[()].ejections.avoided(self._clock.now())]
            return self._tally.take(self._listing.service, avoided, has_split=any(one.share for one in self._loads.values()))

    def follow(self, listing: Listing) -> None:
        """Takes each new list, since an endpoint can leave and come back between two calls."""
        with self._lock:
            if self._loads:  # else there is nothing to forget
                self._see(listing)

    def load(self, endpoint_id: str) -> Load:
        """What is known about the calls to an endpoint of the last list."""
        with self._lock:
            self._count_ended()
            return self._loads[endpoint_id]

    # ----------------------------------------------------------------------------------- with the lock

    def _see(self, listing: Listing) -> None:
        """Keeps what is known about the processes that are still listed, and forgets the others."""
        self._count_ended()
        if listing.endpoints is not self._listing.endpoints:
            now = self._clock.now()
            joined = now if any(self._groups[()].candidates.values()) else LONG_AGO  # the first endpoints need no warm-up
            before, self._loads = self._loads, {}
            rescaled = set()  # a split has changed their weights, so their credits of round robin are out of proportion
            for one in listing.endpoints:
                load = before.get(one.id)
                load = self._loads[one.id] = load if load is not None and load.describes(one) else Load(one, joined)
                share = share_of(one.metadata)
                if (share or load.share) and one.weight != load.endpoint.weight:
                    rescaled.add(load)
                load.endpoint, load.share = one, share
                self._check_weight(listing.service, one)
            for group in self._groups.values():
                group.update(list(self._loads.values()), now)
            self._round_robin.keep(set(self._loads.values()) - rescaled)
        self._listing = listing

    def _check_weight(self, service: str, endpoint: Endpoint) -> None:
        text = endpoint.metadata.get("weight")
        if text and not self._has_warned and read_weight(text) is None:
            self._has_warned = True
            LOG.warning("muster: the weight %r of %s in %s is not a whole number, so it counts as %d", text[:40], endpoint.id, service,
                        endpoint.weight)

    def _group(self, metadata: Wanted) -> Group:
        if metadata not in self._groups:
            if len(self._groups) >= GROUPS_MAX:
                self._groups = {(): self._groups[()]}
            self._groups[metadata] = Group(metadata, self._settings, self._rng)
            self._groups[metadata].update(list(self._loads.values()), self._clock.now())
        return self._groups[metadata]

    def _pick(self, choice: Choice, tried: Sequence[str]) -> Weighted:
        policy, secure, key, metadata = choice
        group, now = self._group(metadata), self._clock.now()
        pool = group.pool(secure, now)
        if not pool.usable:
            raise NoEndpoint(f"cannot pick an endpoint of {self._listing.service}: {group.why_none(self._listing, secure)}")
        if tried:
            pool = pool.without(tried)
            if not pool.usable:
                raise NoEndpoint(f"all endpoints of {self._listing.service} have been tried")
        part = None
        if split := group.splits[secure]:
            part = self._pick_part(split, pool, choice, bool(tried))
            pool = group.pool(secure, now, part).without(tried) if tried else group.pool(secure, now, part)
        if policy == "consistent_hash":
            return pool.by_id[group.owner(str(key), secure, part, pool.by_id)]
        if policy == "round_robin":
            return self._round_robin.pick(pool.usable)
        if policy == "random":
            return pool.by_weight()
        if policy == "least_active":
            return pool.least_active()
        evidence = Evidence(group.service, now)
        if policy == "adaptive":
            return pool.adaptive(evidence)
        if tried or self._skips_turn(evidence):  # a retry takes no turn: else all first attempts could go to one endpoint
            return pool.unless_harmful(pool.by_weight(), evidence)
        zone = self._settings.zone
        if zone and self._uses_zone(group.pool(secure, now, part, zone), pool):
            own = group.automatic(secure, evidence, part, zone)
            better = pool.first_or_better(own, evidence)
            if better.load is own.load or would_overload(own, better):
                return own
            return better if self._rng.random() < evidence.leaving_share(own, better) else own
        return group.automatic(secure, evidence, part)

    def _pick_part(self, split: Split, pool: Pool, choice: Choice, is_retry: bool) -> str:
        if choice.policy == "consistent_hash":
            return split.owner(str(choice.key), pool.parts)
        if is_retry:
            return split.part_at(self._rng.random(), pool.parts)
        self._position = ((self._rng.random() if self._position is None else self._position) + STEP) % 1
        return split.part_at(self._position, pool.parts)

    def _skips_turn(self, evidence: Evidence) -> bool:
        """A program that repeats failed calls itself could otherwise stay in step with the turns."""
        has_failed, self._has_failed = self._has_failed, False
        return has_failed and not evidence.is_at_limit and self._rng.random() >= 1 / 3

    def _uses_zone(self, own: Pool, everywhere: Pool) -> bool:
        """A zone whose endpoints have little weight, such as a canary, keeps only a part of its calls."""
        part = 2 * own.mean_weight / everywhere.mean_weight if own.usable else 0
        return part >= 1 or (part > 0 and self._rng.random() < part)

    def _begin(self, endpoint: Endpoint, choice: Choice, tried: Tuple[str, ...], sent_before: int = 0) -> Call:
        load, now = self._loads[endpoint.id], self._clock.now()
        load.begin(now)
        return Call(self, endpoint, load, now, choice, (*tried, endpoint.id), sent_before)

    def _count_ended(self) -> None:
        while not self._ended.empty():
            call, now = self._ended.get()
            call.load.in_flight -= 1
            outcome = REJECTED if call.outcome == SUCCESS and call.is_rejected else call.outcome
            if not call.status:
                call.load.stop_waiting()
                if outcome == SUCCESS:
                    self._measure(call, now)
                elif outcome == CANCELLED and self._is_overdue(call, now):
                    outcome = TIMEOUT
            if call.load.share:
                self._count_for_split(call.load, outcome)
            if self._loads.get(call.endpoint.id) is call.load:  # else the endpoint has left the list, or is another process
                key = call.choice.key if call.choice.policy == "consistent_hash" else None
                self._learn(call.load, outcome, call.status, now, key)

    def _count_for_split(self, load: Load, outcome: str) -> None:
        if load.share and self._reporter and outcome not in (CANCELLED, CALLER_ERROR):
            self._tally.count(load.share.version, has_failed=outcome in FAILURES)
            self._reporter.notify(self, is_urgent=False)

    def _measure(self, call: Call, now: float) -> None:
        call.load.unanswered, service = 0, self._group(call.choice.metadata).service
        if call.status in (429, 503):
            service.refused_at = now
        elif call.status < 400:  # a quick refusal says nothing about speed
            length = log_length(now - call.began)
            call.load.add_length(length, now)
            service.add_length(length)

    def _is_overdue(self, call: Call, now: float) -> bool:
        """Records a cancellation that is only late."""
        usual = self._group(call.choice.metadata).service.length
        excess = log_length(now - call.began) - usual.value if usual.count else 0
        if LATE < excess <= OVERDUE:
            call.load.add_result(True, now)
        return excess > OVERDUE

    def _learn(self, load: Load, outcome: str, status: int, now: float, key: Optional[str] = None) -> None:
        if outcome in (CANCELLED, CALLER_ERROR):
            return
        load.learn(outcome, status, now)
        self._has_failed |= outcome in FAILURES
        before, load.bad_slot = load.bad_slot, slot_of(key) if key is not None and outcome == SERVER_ERROR else None
        if before is None or before != load.bad_slot:  # one key that keeps failing says nothing about the endpoint
            for metadata, group in self._groups.items():
                if group.record(load, outcome not in FAILURES, now) and not metadata and self._reporter:
                    self._reporter.notify(self, is_urgent=True)
