"""Takes one system through the faults, and records what its services and callers see in each second."""
import contextlib
import json
import subprocess
import threading
import time

from score import SIDES
from systems import inside

STEADY = 3  # instances of each side that run all the time
# (second, method of Story). A phase leaves room for a lease to end, and a recovery for the clients to return.
EVENTS = ((4, "kill_service"), (20, "kill_leader"), (36, "restart"), (52, "cut"), (80, "heal"), (104, "kill_two"),
          (128, "restart"))
SECONDS = 156
QUICK_EVENTS, QUICK_SECONDS = ((2, "cut"), (20, "heal")), 36
FAULTS = ("kill_service", "kill_leader", "cut", "kill_two")
START_S = 60
SETTLE_S = 7  # so that each instance has renewed twice before the first fault
LAST_ANSWER_S = 3


class Failed(Exception):
    """The run says nothing about the system."""


class Agent:
    """A process with clients."""

    def __init__(self, command, log, side, samples, successes):
        self.log = log
        with open(log, "wb") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                            bufsize=0, start_new_session=True)
        self.reader = threading.Thread(target=self.collect, args=(side, samples, successes), daemon=True)
        self.reader.start()

    def collect(self, side, samples, successes):
        with open(self.process.stdout.fileno(), "rb", closefd=False) as lines:
            for line in lines:
                answer = json.loads(line)
                if "registered" in answer:
                    successes.setdefault(answer["registered"], answer["at_ms"])
                else:
                    samples.append({"side": side, **answer})

    def tell(self, line):
        try:
            self.process.stdin.write(f"{line}\n".encode())
        except BrokenPipeError:
            raise Failed(f"a client has ended; its log ends:\n{self.log.read_text()[-1500:]}") from None

    def kill(self):
        self.process.kill()
        self.process.wait()


class Story:
    def __init__(self, system, sides, switch, folder, quick):
        self.system, self.sides, self.switch, self.folder = system, dict(zip(SIDES, sides)), switch, folder
        self.events, self.seconds = (QUICK_EVENTS, QUICK_SECONDS) if quick else (EVENTS, SECONDS)
        self.cleanup = contextlib.ExitStack()
        self.samples, self.instances, self.residents = [], {}, {}
        self.registered_ms = {}  # of each instance, the first success
        self.victims = {side: [] for side in SIDES}
        self.zero, self.ranked = None, []

    def now(self):
        return round(time.monotonic() - self.zero, 3) if self.zero else -1

    def launch(self, side, name):
        place = self.sides[side]
        # muster's clients keep this order. Its last node gets cut off, so each side loses its home node.
        order = (2, 0, 1) if side == "majority" else (0, 1, 2)
        nodes = ",".join(f"{node.host}:{node.port}" for node in (self.system.nodes[index] for index in order))
        agent = Agent([*inside(place), *self.system.agent, place.address, nodes], self.folder / f"{name}.log", side,
                      self.samples, self.registered_ms)
        self.cleanup.callback(agent.kill)
        return agent

    def serve(self, agent, side, name):
        agent.tell(f"serve {name}")
        self.instances[name] = {"side": side, "started": self.now(), "registered": None, "killed": None}

    def sample(self, second):
        for agent in self.residents.values():
            agent.tell(f"sample {second}")

    def prepare(self):
        """Starts everything, and waits until each way of looking up has all instances."""
        for node in self.system.nodes:
            self.cleanup.callback(node.stop, at_once=True)
            node.launch()
        for node in self.system.nodes:
            node.wait_ready()
        for side in SIDES:
            self.residents[side] = self.launch(side, side)
            for number in range(STEADY):
                self.serve(self.residents[side], side, f"{side}-steady-{number}")
            for name in (f"{side}-dies-{second}" for second, event in self.events if event in FAULTS):
                self.victims[side].append((name, self.launch(side, name)))
                self.serve(self.victims[side][-1][1], side, name)
        good = 0
        for second in range(-START_S, 0):
            self.sample(second)
            time.sleep(1)
            complete = [one for one in self.samples if one["second"] == second and one["ids"] is not None
                        and (one["question"] == "register" or set(one["ids"]) == set(self.instances))]
            good = good + 1 if len(complete) == len(SIDES) * len(self.system.questions) else 0
            if good == SETTLE_S:
                return
        raise Failed(f"the callers did not see all instances within {START_S} s")

    def replace_services(self, second):
        for side in SIDES:
            name, agent = self.victims[side].pop(0)
            agent.kill()
            self.instances[name]["killed"] = self.now()
            self.serve(self.residents[side], side, f"{side}-starts-{second}")

    def leader_first(self):
        leader = self.system.leader()
        if leader is None:
            raise Failed(f"there is no leader at second {self.now():.0f}")
        return sorted(self.system.nodes, key=lambda node: node is not leader)

    def kill_service(self):
        """Only the services change, as they do after each fault."""

    def kill_leader(self):
        self.ranked[0].stop(at_once=True)

    def kill_two(self):
        for node in self.ranked[:2]:
            node.stop(at_once=True)

    def restart(self):
        for node in self.system.nodes:
            if node.process is None:
                node.launch()

    def cut(self):
        """Cuts off a follower, so that the majority needs no election."""
        *others, alone = (node.host for node in self.ranked)
        many, few = [*others, self.sides["majority"].address], [alone, self.sides["minority"].address]
        for weather in self.switch.between(many, few) + self.switch.between(few, many):
            weather.cut = 1

    def heal(self):
        for weather in self.switch.weather.values():
            weather.cut = 0

    def wait_until(self, second):
        time.sleep(max(0, self.zero + second - time.monotonic()))

    def play(self, progress):
        """Events happen at whole seconds, and samples in the middle of each second. Returns the raw results."""
        with self.cleanup:
            self.cleanup.callback(self.heal)
            self.prepare()
            self.zero, zero_ms = time.monotonic(), time.time() * 1000
            planned, happened = dict(self.events), []
            for second in range(self.seconds):
                self.wait_until(second)
                if second in planned:
                    getattr(self, planned[second])()
                    happened.append({"second": second, "event": planned[second], "done": self.now()})
                    progress(f"{self.system.title}, second {second} of {self.seconds}: "
                             + planned[second].replace("_", " "))
                if planned.get(second - 1) in FAULTS:
                    self.replace_services(second)
                self.wait_until(second + 0.5)
                self.sample(second)
                if planned.get(second + 1) in FAULTS:  # asked ahead, so that the fault is on time
                    self.ranked = self.leader_first()
            self.wait_until(self.seconds + LAST_ANSWER_S)
            for node in self.system.nodes:
                if node.process.poll() is not None:
                    raise Failed(f"a node has ended by itself; its log ends:\n{node.log.read_text()[-1500:]}")
        samples = [one for one in self.samples if one["second"] >= 0]
        for one in samples:
            one["began"] = round((one.pop("began_ms") - zero_ms) / 1000, 3)
        for name, at_ms in self.registered_ms.items():
            self.instances[name]["registered"] = round((at_ms - zero_ms) / 1000, 3)
        return {"title": self.system.title, "version": self.system.version, "questions": self.system.questions,
                "seconds": self.seconds, "events": happened, "instances": self.instances, "samples": samples}
