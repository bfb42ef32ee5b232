"""Takes one system through the faults, and records what its services and callers see in each second."""
import contextlib
import time

from agent import START_S, Agent, Failed
from overload import Overload
from score import FAULTS, SIDES

STEADY = 3  # instances of each side that run all the time
IN_ZONE = 9  # a third of all
# Each fault is (method of Story, its seconds, the method that ends it, the seconds after that). A fault leaves room for
# a lease to end, and a recovery for the clients to return.
PLOT = (("overload", 24, "relieve", 24), ("kill_service", 16, None, 0), ("kill_leader", 16, "restart", 16),
        ("cut", 28, "heal", 24), ("kill_two", 24, "restart", 28), ("lose_zone", 28, None, 0))
FIRST_FAULT = 4
SETTLE_S = 7  # so that each instance has renewed twice before the first fault
LAST_ANSWER_S = 3
# muster's clients keep these orders. Its last node gets cut off, so each side loses its home node.
ORDERS = {"majority": (2, 0, 1), "minority": (0, 1, 2)}


def schedule(faults):
    """The events of these faults by their second, and the length of the story."""
    events, second = {}, FIRST_FAULT
    for fault, seconds, end, recovery in PLOT:
        if fault in faults:
            events[second] = fault
            if end:
                events[second + seconds] = end
            second += seconds + recovery
    return events, second


class Story:
    def __init__(self, system, network, folder, faults):
        self.system, self.network, self.folder = system, network, folder
        self.events, self.seconds = schedule(faults)
        self.cleanup = contextlib.ExitStack()
        self.agents = {}  # by name
        self.sides = {side: [] for side in SIDES}  # the agents of each
        self.callers = {side: [] for side in SIDES}
        self.agent_of, self.instances = {}, {}  # by the name of the instance, which has its agent before it starts
        self.zero, self.ranked, self.load = None, [], None

    def now(self):
        return round(time.monotonic() - self.zero, 3) if self.zero else -1

    def launch(self, program, side, name, order=None):
        host = self.network.add_host()
        nodes = [self.system.nodes[index] for index in order or ORDERS[side]]
        agent = Agent([*program, host.address, ",".join(f"{node.host}:{node.port}" for node in nodes)], host,
                      self.folder / f"{name}.log")
        self.cleanup.callback(agent.kill)
        self.agents[name] = agent
        self.sides[side].append(agent)
        return agent

    def place(self, name, side, fate, order=None):
        """Gives an instance its process and host. Those of the same `fate` die together, and so could share them."""
        key = fate if self.system.shares_processes else name
        self.agent_of[name] = self.agents.get(key) or self.launch(self.system.agent, side, key, order)

    def serve(self, name, side):
        self.agent_of[name].tell(f"serve {name}")
        self.instances[name] = {"side": side, "started": self.now(), "registered": None, "killed": None}

    def settle_in(self, name, side, fate, order=None):
        """Starts an instance and waits for it, so that many starts do not disturb another run."""
        self.place(name, side, fate, order)
        agent = self.agent_of[name]
        before = len(agent.having("registered"))
        self.serve(name, side)
        agent.wait_for("registered", before + 1)

    def kill(self, name):
        self.agent_of[name].kill()
        self.instances[name]["killed"] = self.now()

    def sample(self, second):
        for side in SIDES:
            for agent in self.callers[side]:
                agent.tell(f"sample {second}")

    def samples(self):
        return [{"side": side, **line} for side in SIDES for agent in self.callers[side]
                for line in agent.having("question")]

    def populate(self):
        for side in SIDES:
            for number in range(STEADY):
                self.settle_in(f"{side}-steady-{number}", side, f"{side}-steady")
            for second in (second + 1 for second, event in self.events.items() if event in FAULTS):
                self.settle_in(f"{side}-dies-{second}", side, f"{side}-dies-{second}")
                self.place(f"{side}-starts-{second}", side, f"{side}-steady")
        for number in range(IN_ZONE):
            self.settle_in(f"zone-{number}", "majority", "zone", [(number + step) % 3 for step in range(3)])
        for side in SIDES:
            self.callers[side] = [self.launch(program, side, f"{side}-caller-{number}")
                                  for number, program in enumerate(self.system.callers)]

    def settle(self, seconds):
        """Waits until each way of looking up has had all instances for so long."""
        good = 0
        for _ in range(START_S):
            for agent in (agent for side in SIDES for agent in self.callers[side]):
                agent.lines.clear()
            self.sample(-1)
            time.sleep(1)
            complete = {(one["side"], one["question"]) for one in self.samples() if one["ids"] is not None
                        and (one["question"] == "register" or set(one["ids"]) == set(self.instances))}
            good = good + 1 if len(complete) == len(SIDES) * len(self.system.questions) else 0
            if good == seconds:
                return
        raise Failed(f"the callers did not see all instances within {START_S} s")

    def prepare(self):
        for node in self.system.nodes:
            self.cleanup.callback(node.clean)
            node.launch()
        for node in self.system.nodes:
            node.wait_ready()
        self.populate()
        if "overload" in self.events.values():
            self.settle(1)
            self.load = Overload(self.system.nodes, self.launch(self.system.agent, "majority", "crowd"))
            self.cleanup.push(self.load.limits)
            self.load.calibrate()
        self.settle(SETTLE_S)

    def replace_services(self, second):
        for side in SIDES:
            self.kill(f"{side}-dies-{second}")
            self.serve(f"{side}-starts-{second}", side)

    def leader_first(self):
        leader = self.system.leader()
        if leader is None:
            raise Failed(f"there is no leader at second {self.now():.0f}")
        return sorted(self.system.nodes, key=lambda node: node is not leader)

    def overload(self):
        self.load.begin(next(seconds for fault, seconds, *_ in PLOT if fault == "overload"))

    def relieve(self):
        self.load.end()

    def kill_service(self):
        """Only the services change, as they do after each fault."""

    def kill_leader(self):
        self.ranked[0].stop(at_once=True)

    def kill_two(self):
        for node in self.ranked[:2]:
            node.stop(at_once=True)

    def restart(self):
        for node in self.system.nodes:
            if not node.started:
                node.launch()

    def cut(self):
        """Cuts off a follower, so that the majority needs no election."""
        *others, alone = (node.place for node in self.ranked)
        many, few = ([agent.host for agent in self.sides[side]] for side in SIDES)
        self.network.cut([alone, *few], [*others, *many])

    def heal(self):
        self.network.heal()

    def lose_zone(self):
        """A follower and the zone's instances are unplugged before they die, so that no connection is closed."""
        names = [f"zone-{number}" for number in range(IN_ZONE)]
        self.network.unplug({self.ranked[-1].place, *(self.agent_of[name].host for name in names)})
        self.ranked[-1].stop(at_once=True)
        for name in names:
            self.kill(name)

    def wait_until(self, second):
        time.sleep(max(0, self.zero + second - time.monotonic()))

    def play(self, progress, calm):
        """Events happen at whole seconds, and samples in the middle of each second. Calls `calm` once the rest of the
        run needs little CPU time. Returns the raw results."""
        with self.cleanup:
            self.prepare()
            self.zero, zero_ms, happened = time.monotonic(), time.time() * 1000, []
            for second in range(self.seconds):
                self.wait_until(second)
                if event := self.events.get(second):
                    getattr(self, event)()
                    happened.append({"second": second, "event": event, "done": self.now()})
                    progress(f"second {second} of {self.seconds}: {event.replace('_', ' ')}")
                if event == "relieve" or not self.load:
                    calm()
                if self.events.get(second - 1) in FAULTS:
                    self.replace_services(second)
                self.wait_until(second + 0.5)
                self.sample(second)
                if self.events.get(second + 1) in FAULTS:  # asked ahead, so that the fault is on time
                    self.ranked = self.leader_first()
            self.wait_until(self.seconds + LAST_ANSWER_S)
            for node in self.system.nodes:
                if node.started and not node.up():
                    raise Failed(f"a node has ended by itself; its log ends:\n{node.log.read_text()[-1500:]}")
        samples = [one for one in self.samples() if one["second"] >= 0]
        for one in samples:
            one["began"] = round((one.pop("began_ms") - zero_ms) / 1000, 3)
        for line in (line for agent in self.agents.values() for line in agent.having("registered")):
            self.instances[line["registered"]]["registered"] = round((line["at_ms"] - zero_ms) / 1000, 3)
        return {"title": self.system.title, "version": self.system.version, "questions": self.system.questions,
                "seconds": self.seconds, "events": happened, "instances": self.instances, "samples": samples,
                "overload": self.load.figures if self.load else None}
