"""What the hosts of pods and the readers have in common."""
import random
import threading
import time
import traceback

import world

SERVICES = ("orders", "billing", "stock")
POD_PORT = 8080
# Eureka's usual times, divided by 15.
INTERVAL_S, LEASE_S, RETENTION_S = 2, 6, 12
ROLLOUT_S = 6  # for how long pods are replaced in a rollout


class Phase:
    """Tells the actors what to do.

    In a rollout, half of the readers sleep, and pods only replace each other, one for one. The numbers of instances
    then end as they began, so Eureka's hash cannot tell a reader what it has missed."""

    def __init__(self):
        self.calm = threading.Event()  # nobody changes anything of its own accord
        self.calm.set()
        self.rollout, self.began = False, 0

    def begin_round(self, rollout):
        self.rollout, self.began = rollout, time.monotonic()
        self.calm.clear()


class Actor(threading.Thread):
    """A thread in a network namespace of its own."""

    def __init__(self, number, history, phase, seed):
        super().__init__(daemon=True)
        self.address = f"{world.NETWORK}{number}"
        self.place, self.random = world.Place(self.address), random.Random(f"{seed}/{number}")
        self.history, self.phase = history, phase
        self.nodes, self.trail = [], []

    def begin(self, nodes):
        self.nodes = nodes
        self.start()

    def note(self, text):
        self.trail.append(f"{time.monotonic() - self.history.began:6.1f} s  {self.address}  {text}")

    def happens(self, probability):
        rolled_out = self.phase.rollout and time.monotonic() - self.phase.began > ROLLOUT_S
        return not self.phase.calm.is_set() and not rolled_out and self.random.random() < probability

    def run(self):
        try:
            self.place.enter()
            time.sleep(self.random.uniform(0, INTERVAL_S))
            self.work()
        except Exception:
            self.history.find("broken client", self.address, traceback.format_exc())
            raise

    def work(self):
        raise NotImplementedError
