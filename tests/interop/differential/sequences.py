"""Sends seeded random sequences of requests to the real server and to musterd, and compares them after each request.

The manual's table "What differs from Eureka" lists where musterd behaves otherwise. In those cases the real server gets
the request that has musterd's result there; each is marked with `Table:`. So both stay in the same state, and any
difference is a fault.
"""
import itertools
import json
import random
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from typing import Any

import differences
from ask import Step, send
from clients import DIRTY, JSON, SEND_JSON, instance, path_of
from waiting import TimedOut, until

STATUSES = ("UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN")
IN_OR_OUT = ("UP", "OUT_OF_SERVICE")  # an override shows only instead of these
KINDS = {"register": 16, "heartbeat": 10, "set status": 16, "remove status": 8, "patch metadata": 5,
         "cancel": 2, "expire": 1}
LENGTH = 40
AT_ONCE = 16  # sequences mostly wait for evictions
EVICTION_MAX_S = 60
# The table lists when these differ. The first two also depend on the clock of the server.
NOT_COMPARED = ("leaseInfo", "lastUpdatedTimestamp", "actionType")
Document = dict[str, Any]

numbers = itertools.count()


@dataclass(frozen=True)
class Action:
    """One request. Each kind uses only some of the members."""

    kind: str
    status: str | None = None
    overridden: str | None = None
    newer_ms: int | None = None  # how much newer its dirty timestamp is than the stored one; None: it has none
    metadata: tuple[tuple[str, str], ...] = ()


def random_action(rng: random.Random, stamped: bool) -> Action:
    kind = rng.choices(list(KINDS), list(KINDS.values()))[0]
    status = rng.choices(STATUSES, (5, 3, 2, 3, 1))[0]
    overridden = rng.choice(STATUSES) if rng.random() < 0.15 else None
    newer_ms = rng.choice((-1, 0, 0, 1, 1)) if stamped and (kind == "register" or rng.random() < 0.6) else None
    metadata = tuple((key, rng.choice("12")) for key in "abc" if rng.random() < 0.3)
    if kind == "register":
        return Action(kind, status, overridden, newer_ms, metadata)
    if kind == "heartbeat":
        return Action(kind, status, overridden, newer_ms)
    if kind == "set status":
        return Action(kind, status, newer_ms=newer_ms)
    if kind == "remove status":
        return Action(kind, rng.choice((status, None)), newer_ms=newer_ms)
    if kind == "patch metadata":
        return Action(kind, metadata=metadata or (("a", "3"),))
    return Action(kind, newer_ms=1 if stamped and kind == "expire" else None)


def sequence_of(seed: int) -> list[Action]:
    """One client in four sends no dirty timestamps."""
    rng = random.Random(seed)
    return [random_action(rng, stamped=seed % 4 != 0) for _ in range(LENGTH)]


def query(**parameters: object) -> str:
    return "?" + "&".join(f"{name}={value}" for name, value in parameters.items() if value is not None)


@dataclass
class Run:
    """One instance at both servers."""

    reference: str
    tested: str
    app: str = field(default_factory=lambda: f"RANDOM{next(numbers)}")
    shown: Document | None = None  # the instance at the real server
    stamped: bool = False
    has_override: bool = False  # an override to UNKNOWN does not show
    registered_status: str | None = None  # None if a later request has replaced it
    registered_metadata: dict[str, str] = field(default_factory=dict)
    patched: dict[str, str] = field(default_factory=dict)
    log: list[str] = field(default_factory=list)

    def play(self, actions: list[Action]) -> list[str]:
        """The first differences, or none. `log` then has the requests that musterd got."""
        try:
            for action in actions:
                if found := self.execute(action) or self.compare():
                    return found
            return []
        finally:
            for base in (self.reference, self.tested):
                send(base, Step("", "DELETE", path_of(self.app)))

    def execute(self, action: Action) -> list[str]:
        path, dirty = path_of(self.app), self.dirty(action)
        if action.kind == "register":
            return self.register(action)
        if action.kind == "expire":
            return self.expire(action)
        if action.kind == "remove status":
            return self.remove_status(action)
        if action.kind == "cancel":
            return self.both(Step("", "DELETE", path))
        if action.kind == "heartbeat":
            parameters = query(status=action.status, overriddenstatus=action.overridden, lastDirtyTimestamp=dirty)
            return self.both(Step("", "PUT", path + parameters))
        if action.kind == "patch metadata":
            self.patched.update(action.metadata)
            return self.both(Step("", "PUT", f"{path}/metadata{query(**dict(action.metadata))}"))
        if self.shown and self.shown["status"] != action.status:
            self.has_override = True
            if self.registered_status not in IN_OR_OUT:
                self.registered_status = None
        return self.both(Step("", "PUT", f"{path}/status{query(value=action.status, lastDirtyTimestamp=dirty)}"))

    def dirty(self, action: Action) -> int | None:
        stored = int(self.shown["lastDirtyTimestamp"]) if self.shown else DIRTY
        return None if action.newer_ms is None else stored + action.newer_ms

    def register(self, action: Action, duration_s: int = 3600) -> list[str]:
        metadata, headers, found = dict(action.metadata), SEND_JSON, []
        if not self.shown:
            self.patched, self.has_override = {}, False
            if action.status == "DOWN":  # Table: right after a cancel, it would count as part of a shutdown.
                found = self.execute(Action("heartbeat"))
        if not self.shown or (action.newer_ms or 0) >= 0:
            # Table: patched metadata stays, unless the registration has a new value for that key, or removes the
            # value that it had itself.
            self.patched = {key: value for key, value in self.patched.items()
                            if key in metadata or value != self.registered_metadata.get(key)}
            self.patched.update({key: value for key, value in metadata.items()
                                 if key in self.patched and value != self.registered_metadata.get(key)})
            self.registered_status, self.registered_metadata = action.status, metadata
            self.stamped = action.newer_ms is not None
            self.has_override |= action.overridden not in (None, "UNKNOWN")
            # Table: a registration moves an instance between UP and OUT_OF_SERVICE. On the real server, only peers can.
            if self.shown and {self.shown["status"], action.status} == set(IN_OR_OUT):
                headers = {**SEND_JSON, "x-netflix-discovery-replication": "true"}

        def request(entries: Document) -> Step:
            body = instance(self.app, status=action.status, overriddenStatus=action.overridden, metadata=entries,
                            lastDirtyTimestamp=self.dirty(action), leaseInfo={"durationInSecs": duration_s})
            return Step("", "POST", f"/apps/{self.app}", body, SEND_JSON)

        return found + self.both(request(metadata), replace(request(metadata | self.patched), headers=headers))

    def remove_status(self, action: Action) -> list[str]:
        def request(value: str | None) -> Step:
            parameters = query(value=value, lastDirtyTimestamp=self.dirty(action))
            return Step("", "DELETE", f"{path_of(self.app)}/status{parameters}")

        # Table: without a value, the registered status shows again if it has not been replaced.
        found = self.both(request(action.status), request(action.status or self.registered_status))
        if self.has_override and action.status not in (None, self.registered_status):
            self.registered_status = None
        self.has_override = False
        return found

    def expire(self, action: Action) -> list[str]:
        """Registers with a lease of one second, and waits until both servers have evicted the instance."""
        found = self.register(replace(action, status="UP"), duration_s=1)
        self.log.append("(the lease ends)")
        try:
            until(EVICTION_MAX_S, lambda: [base for base in (self.reference, self.tested) if self.listed(base)],
                  "the eviction", accept=lambda remaining: not remaining, pause=0.1)
        except TimedOut as late:
            return [str(late)]
        return found

    def both(self, step: Step, for_reference: Step | None = None) -> list[str]:
        self.log.append(f"{step.method} {step.path} {step.body or ''}")
        wanted, got = send(self.reference, for_reference or step)[0], send(self.tested, step)[0]
        return [] if wanted == got else [f"status {wanted} -> {got}"]

    def read(self, base: str) -> Document | None:
        status, _, body = send(base, Step("", "GET", path_of(self.app), headers=JSON))
        return json.loads(body)["instance"] if status == 200 else None

    def listed(self, base: str) -> list[Document]:
        status, _, body = send(base, Step("", "GET", f"/apps/{self.app}", headers=JSON))
        return list(json.loads(body)["application"]["instance"]) if status == 200 else []

    def compare(self) -> list[str]:
        def view(single: Document | None, base: str) -> Document:
            # Table: lists keep the dirty timestamp of the last change.
            return {"instance": essence(single, self.stamped) if single else "absent",
                    "list": [essence(one, stamped=False) for one in self.listed(base)]}

        self.shown = self.read(self.reference)
        return list(differences.lines(view(self.shown, self.reference), view(self.read(self.tested), self.tested)))


def essence(shown: Document, stamped: bool) -> Document:
    left_out = NOT_COMPARED if stamped else (*NOT_COMPARED, "lastDirtyTimestamp")
    return {key: value for key, value in shown.items() if key not in left_out}


def shortest(reference: str, tested: str, actions: list[Action]) -> list[Action]:
    """Leaves out runs of actions, then single ones, for as long as the servers still differ."""
    size = len(actions) // 2
    while size:
        shorter = (actions[:start] + actions[start + size:] for start in reversed(range(0, len(actions), size)))
        failing = next((one for one in shorter if Run(reference, tested).play(one)), None)
        if failing is None:
            size //= 2
        else:
            actions = failing
    return actions


def check(reference: str, tested: str, seeds: range) -> bool:
    """Whether the servers agree in all sequences. Prints the first seed that fails, and its shortest sequence."""
    with ThreadPoolExecutor(AT_ONCE) as pool:
        results = pool.map(lambda seed: Run(reference, tested).play(sequence_of(seed)), seeds)
        for count, (seed, found) in enumerate(zip(seeds, results, strict=True), start=1):
            if found:
                pool.shutdown(cancel_futures=True)
                print(f"seed {seed} differs (real server -> musterd): {'; '.join(found)}", flush=True)
                run = Run(reference, tested)
                left = run.play(shortest(reference, tested, sequence_of(seed)))
                print("\n    ".join(["The shortest sequence that differs:", *run.log, *left]))
                print(f"To repeat it: tests/interop/differential/run.py --first-seed {seed} --seeds 1")
                return False
            if count % 100 == 0:
                print(f"{count} of {len(seeds)} sequences agree", flush=True)
    print(f"{len(seeds)} random sequences of {LENGTH} actions agree, from seed {seeds.start}")
    return True
