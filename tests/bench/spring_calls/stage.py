"""The registry, the instances and the callers of one set-up. The registry and the instances outlive a scene. The
callers do not, since their balancers remember faults, and their pools keep calls that hang."""
import collections
import contextlib
import time
from typing import NamedTuple

import programs
import registries
from calls import Load
from routed_hosts import ip
from stand_in import StandIn
from waiting import TimedOut, eventually

CALM_S = 5  # for which all calls must succeed before a scene begins or ends
PROGRESS_S = 30
OPEN_S = 1  # the age at which an open call counts as hanging


class Setup(NamedTuple):
    registry: object
    with_starter: bool
    notices_within_s: int  # a scene ends after this time even if calls still fail


SETUPS = {
    "starter": Setup(registries.muster, True, 60),
    "no-starter": Setup(registries.muster, False, 120),  # the callers' caches take 65 s
    "eureka": Setup(registries.eureka, False, 360),  # the eviction takes up to 240 s, and the caches 95 s
}


class Stage(contextlib.ExitStack):
    """`kinds` has the clients for each kind of caller."""

    instance_type, caller_type = programs.Instance, programs.Caller

    def __init__(self, setup: Setup, network, folder, kinds: dict[str, list[str]], rate: float, say):
        super().__init__()
        self.network, self.folder, self.kinds, self.rate, self.say = network, folder, kinds, rate, say
        self.with_starter, self.notices_within_s = setup.with_starter, setup.notices_within_s
        self.registry = setup.registry(folder, network)
        self.callback(self.registry.clean)
        self.instances, self.stand_ins, self.callers = [], [], []  # those that are meant to run
        self.witnesses = []  # every instance and stand-in that there has been

    @property
    def urls(self) -> list[str]:
        return [f"{node.base}/" for node in self.registry]

    # ------------------------------------------------------------------------------------------ before a scene

    def prepare(self, instances: int, stand_ins: int = 0):
        """Ends the callers, and brings the service to this size. Nothing else is registered afterwards."""
        for program in (*self.callers, *self.stand_ins, *self.instances[instances:]):
            program.kill()
        self.callers, self.instances = [], self.instances[:instances]
        if not self.registry[0].up():
            self.registry.start()
        while len(self.instances) < instances:
            self.launch_instance()
        for instance in self.instances:
            instance.wait_ready()
        place = self.network.add_host() if stand_ins else None
        self.stand_ins = [StandIn(place, self.registry[0]) for _ in range(stand_ins)]
        self.witnesses += self.stand_ins
        self.wait_for("a registry with just these instances", self.tidy_registry)

    def launch_instance(self):
        instance = self.instance_type(self)
        instance.launch()
        self.callback(instance.kill)
        self.instances.append(instance)
        self.witnesses.append(instance)
        return instance

    def tidy_registry(self):
        wanted = {one.port: "UP" for one in (*self.instances, *self.stand_ins)}
        for node in self.registry:
            found = registries.listed(node)
            for one in found:
                if one["port"]["$"] not in wanted:
                    registries.send(node, "DELETE", f"/eureka/apps/{one['app']}/{one['instanceId']}")
            statuses = {one["port"]["$"]: one["status"] for one in found}
            assert statuses == wanted, f"{node.host} lists {statuses}, not {wanted}"

    @contextlib.contextmanager
    def steady_load(self, urls=None, time_limit=False, hidden_nodes=()):
        """Starts the callers, warms them up, and yields the load. Until then they cannot reach `hidden_nodes`."""
        self.callers = [self.caller_type(self, kind, urls or self.urls, time_limit) for kind in self.kinds]
        for caller in self.callers:
            ip([f"route add unreachable {node.host}" for node in hidden_nodes], caller.place)
            self.callback(caller.kill)
        self.start_callers()
        with self.load(min(self.rate, 20)) as load:
            self.wait_calm(load)
            load.rate = self.rate
            self.wait_calm(load)
            for caller in self.callers:
                ip([f"route delete unreachable {node.host}" for node in hidden_nodes], caller.place)
            self.say("the load is steady")
            yield load

    def start_callers(self):
        for caller in self.callers:
            caller.launch()
        for caller in self.callers:
            caller.wait_ready()

    def load(self, rate: float) -> Load:
        pairs = zip(self.callers, self.kinds.values())
        return Load({client: caller for caller, clients in pairs for client in clients}, rate)

    # ------------------------------------------------------------------------------------------ what has happened

    def wait_calm(self, load: Load):
        """Waits until no call has failed or hung for CALM_S, and each instance has had one since the wait began."""
        began = time.monotonic()

        def calm():
            now = time.monotonic()
            assert now > began + CALM_S + OPEN_S, "too early to tell"
            for call in load.since(now - CALM_S - OPEN_S):
                assert not call.error, f"{call.client}: {call.error}"
                assert call.ended or call.began > now - OPEN_S, f"{call.client}: a call hangs"
            ids = {call.id for call in load.since(began)}
            for one in (*self.instances, *self.stand_ins):
                assert not ids.isdisjoint(one.posts()), f"{one.host}:{one.port} gets no calls"

        self.wait_for("calls that all succeed", calm)

    def wait_for(self, what: str, attempt):
        for waited_s in range(PROGRESS_S, self.notices_within_s + 1, PROGRESS_S):
            try:
                return eventually(PROGRESS_S, attempt, what, pause=0.5)
            except TimedOut as timeout:
                self.say(text := f"waited {waited_s} s for {what}: {timeout.__cause__}")
        raise TimedOut(text)

    def recovers(self, load: Load) -> bool:
        with contextlib.suppress(TimedOut):
            self.wait_calm(load)
            return True
        return False

    def arrivals(self) -> collections.Counter[int]:
        """How often each POST has arrived."""
        return collections.Counter(post for one in self.witnesses for post in one.posts())
