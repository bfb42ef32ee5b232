"""Causes faults of networks, processes, clocks and disks. A seed determines them. At most one network fault and one
machine fault happen at a time."""
import random
import signal
import time

import world

SETTLE_S = (0.5, 3.0)


class Nemesis:
    def __init__(self, nodes, switch, history, seed):
        self.nodes, self.switch, self.history = nodes, switch, history
        self.random = random.Random(f"{seed}/nemesis")
        self.under_way = {}  # kind: (ends at, number in the history, undo)
        self.next = {"network": 0.0, "machine": 0.0}
        self.network = [self.delay, self.loss, self.one_way, self.alone, self.halves, self.bridge, self.no_clients]
        self.machine = [self.frozen, self.frozen_long, self.crashed, self.crashed, self.restarted, self.clock, self.full_disk]
        self.bag = {"network": [], "machine": []}
        self.without_clients = None  # the address of the node that is cut off from the clients

    def run(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            now = time.monotonic()
            for kind in ("network", "machine"):
                if kind in self.under_way and now >= self.under_way[kind][0]:
                    self.undo(kind)
                    self.next[kind] = now + self.random.uniform(*SETTLE_S)
                elif kind not in self.under_way and now >= self.next[kind]:
                    self.begin(kind)
            time.sleep(0.1)
        self.heal()

    def heal(self):
        while self.under_way:
            self.undo(next(iter(self.under_way)))

    def begin(self, kind):
        if not self.bag[kind]:  # each kind is used once before any is repeated
            self.bag[kind] = list(getattr(self, kind))
            self.random.shuffle(self.bag[kind])
        text, seconds, undo = self.bag[kind].pop()()
        print(f"  {time.monotonic() - self.history.began:6.1f} s  {text}, {seconds:.1f} s", flush=True)
        self.under_way[kind] = (time.monotonic() + seconds, self.history.fault_begins(text), undo)

    def undo(self, kind):
        _, number, undo = self.under_way.pop(kind)
        undo()
        self.history.fault_ends(number)

    # ---------------------------------------------------------------------------------------------- the network

    @property
    def everybody(self):
        return [node.address for node in self.nodes]

    def change(self, weathers, **values):
        before = [(weather, {name: getattr(weather, name) for name in values}) for weather in weathers]
        for weather in weathers:
            for name, value in values.items():
                setattr(weather, name, value)

        def undo():
            for weather, old in before:
                for name, value in old.items():
                    setattr(weather, name, value)
        return undo

    def cut(self, *pairs):
        """Cuts every direction given as (sources, targets)."""
        return self.change([w for sources, targets in pairs for w in self.switch.between(sources, targets)], cut=1)

    def delay(self):
        ms = self.random.choice((1, 50, 200))
        undo = self.change(self.switch.between(self.everybody, self.everybody), delay=ms / 1000, jitter=ms / 2000)
        return f"packets between nodes are delayed by {ms} to {ms * 3 // 2} ms and overtake", self.random.uniform(4, 10), undo

    def loss(self):
        percent = self.random.choice((1, 10, 30))
        undo = self.change(self.switch.between(self.everybody, self.everybody), loss=percent / 100)
        return f"{percent} % of the packets between nodes are lost", self.random.uniform(4, 10), undo

    def one_way(self):
        a, b = self.random.sample(self.everybody, 2)
        return f"nothing goes from {a} to {b}, the other way works", self.random.uniform(4, 12), self.cut(([a], [b]))

    def alone(self):
        one = self.random.choice(self.everybody)
        others = [each for each in self.everybody if each != one]
        return f"{one} is cut off from the other nodes", self.random.uniform(5, 15), self.cut(([one], others), (others, [one]))

    def halves(self):
        mixed = self.random.sample(self.everybody, len(self.nodes))
        size = len(mixed) // 2
        few, many = mixed[:size], mixed[size:]
        return f"{few} and the others are parted", self.random.uniform(5, 15), self.cut((few, many), (many, few))

    def bridge(self):
        mixed = self.random.sample(self.everybody, len(self.nodes))
        size = len(mixed) // 2
        left, right = mixed[:size], mixed[size + 1:]
        return (f"only {mixed[size]} sees both {left} and {right}", self.random.uniform(5, 15),
                self.cut((left, right), (right, left)))

    def no_clients(self):
        one = self.without_clients = self.random.choice(self.everybody)
        connect = self.cut(([one], [world.CLIENTS]), ([world.CLIENTS], [one]))

        def undo():
            connect()
            self.without_clients = None
        return f"{one} is cut off from the clients", self.random.uniform(4, 10), undo

    # ---------------------------------------------------------------------------------------------- machines

    def frozen(self):
        return self.stand_still(self.random.uniform(1, 5))

    def frozen_long(self):
        return self.stand_still(self.random.uniform(8, 20))

    def stand_still(self, seconds):
        node = self.random.choice(self.nodes)
        node.pause()
        return f"{node.address} stands still", seconds, node.resume

    def start(self, node):
        """Starts a node, and waits until it responds. So the clients must be able to reach it."""
        if self.without_clients == node.address:
            self.undo("network")
        node.launch()
        node.wait_listening(20)

    def crashed(self):
        node = self.random.choice(self.nodes)
        node.kill()
        return f"{node.address} is killed", self.random.uniform(0.1, 8), lambda: self.start(node)

    def restarted(self):
        node = self.random.choice(self.nodes)
        code = node.stop()
        if code != 0:
            self.history.find("bad_exit", node.address, f"SIGTERM ended it with {code}")
        return f"{node.address} is restarted", 0.1, lambda: self.start(node)

    def clock(self):
        node = self.random.choice(self.nodes)
        step = self.random.choice((-3600, -5, 5, 3600))
        node.set_clock(step)
        return f"the clock of {node.address} is set by {step} s", self.random.uniform(4, 10), lambda: node.set_clock(0)

    def full_disk(self):
        node = self.random.choice(self.nodes)
        node.fill_disk()
        return f"the disk of {node.address} is full", self.random.uniform(3, 8), node.free_disk


class FleetNemesis(Nemesis):
    """For clients that have their own addresses. It also kills all nodes at once. It sets no clock, since writes at
    different nodes would then have no order."""

    def __init__(self, clients, *arguments):
        super().__init__(*arguments)
        self.clients = clients
        self.network.append(self.site)
        self.machine.remove(self.clock)
        self.machine += [self.all_crashed, self.all_crashed]

    def part(self, some, others):
        return self.cut((some, others), (others, some))

    def no_clients(self):
        one = self.random.choice(self.everybody)
        return f"{one} is cut off from the clients", self.random.uniform(4, 10), self.part([one], self.clients)

    def site(self):
        site = [self.random.choice(self.everybody), *sorted(self.random.sample(self.clients, len(self.clients) // 3))]
        others = [one for one in self.everybody + self.clients if one not in site]
        return f"a site is cut off: {' '.join(site)}", self.random.uniform(5, 20), self.part(site, others)

    def all_crashed(self):
        for node in self.nodes:
            node.signal(signal.SIGKILL)
        self.history.count("events: all nodes killed")

        def undo():
            for node in self.random.sample(self.nodes, len(self.nodes)):
                node.kill()
                self.start(node)
        return "all nodes are killed", self.random.uniform(0.1, 15), undo
