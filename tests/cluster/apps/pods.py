"""Pods that come and go at a fixed set of addresses, so that each gets the address and port of a dead one."""
import contextlib
import itertools
import socket
import threading
import time

from nodes import PORT

from apps.actor import INTERVAL_S, POD_PORT, SERVICES, Actor
from apps.judge import Entry
from apps.link import PATIENCE_S, HttpLink
from apps.writers import WRITERS, set_drain

# The chances at each heartbeat.
ENDS, MOVES, IS_DRAINED, IS_UNDRAINED = 0.15, 0.03, 0.03, 0.15
ENDINGS = ("deregisters", "is killed", "loses its power")
VACANCIES_S = (0, 0, 1, 8)


@contextlib.contextmanager
def serving(service):
    """Opens the pod's port. Only the health page of its own service exists there."""
    def serve():
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as connection, contextlib.suppress(OSError):
                    connection.settimeout(PATIENCE_S / 3)
                    if request := connection.recv(4096):
                        status = b"200 OK" if request.startswith(f"GET /{service} ".encode()) else b"404 Not Found"
                        connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)

    with socket.create_server(("", POD_PORT)) as listener:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()


class Host(Actor):
    """Runs one pod after the other, and also plays their operator. So all writes to an id have an order.

    A `lasting` host keeps its first pod, undrained. Each service has such pods, so that none fails open for good."""

    def __init__(self, number, lasting, *arguments):
        super().__init__(number, *arguments)
        self.number, self.lasting = number, lasting
        self.pod = None       # the writer of the pod that runs
        self.leftover = None  # that of a dead pod whose checked instance is still registered
        self.terms_s = {}     # by the entry of each pod that has run here
        self.drained = set()  # paths, since a drain outlives its instance
        self.settled_at = 0   # when it last had nothing to change, and all its writes were acknowledged

    def wanted(self):
        """The entries at this address that should get calls."""
        return {self.pod.entry} if self.pod and self.pod.path not in self.drained else set()

    def impersonated(self):
        """The entries of dead pods whose checks pass at the present one."""
        passes = self.pod and self.leftover and self.leftover.by_port and self.leftover.path not in self.drained
        return {self.leftover.entry} if passes else set()

    def work(self):
        kind, service = WRITERS[self.number % len(WRITERS)], SERVICES[self.number % len(SERVICES)]
        for generation in itertools.count():
            entry = Entry(service, self.address, self.random.choice((1, 2)), f"pod{self.number}-{generation}")
            name = self.random.choice((entry.pod, f"{service}-{kind.__name__}-{self.number}"))
            self.run_pod(kind(entry, name, self.nodes, self.random, self.note))
            time.sleep(0 if self.phase.rollout else self.random.choice(VACANCIES_S))
            while self.phase.calm.is_set():
                self.settled_at = time.monotonic()
                time.sleep(1)
            if self.random.random() < 0.7:  # otherwise the application only restarts
                kind, service = self.random.choice(WRITERS), self.random.choice(SERVICES)

    def run_pod(self, pod):
        self.place.plugged = True
        if self.leftover and pod.checked and self.leftover.path == pod.path:
            self.leftover = None  # the new registration replaces it
        elif self.leftover and self.leftover.entry.service == pod.entry.service:
            self.remove_leftover()
        self.note(f"{pod.entry.pod} starts: {type(pod).__name__}, {pod.path}")
        self.history.count(f"pods: {type(pod).__name__}", *["events: address reused"] * bool(self.terms_s))
        self.pod, self.terms_s[pod.entry] = pod, pod.term_s
        with serving(pod.entry.service):
            self.live()
            self.remove_leftover()
            ending = "deregisters" if self.phase.rollout else self.random.choice(ENDINGS)
            self.place.plugged = ending != "loses its power"
            if ending == "deregisters":
                self.deregister(pod)
            elif pod.checked:
                self.leftover = pod
        pod.link.close(reset=not self.place.plugged)
        self.pod = None
        self.note(f"{pod.entry.pod} {ending}")
        self.history.count(f"events: pod {ending}")
        time.sleep(0.2)  # the switch drops the last packets of a host without power

    def live(self):
        """Returns when the pod is to end."""
        pod, operator, pending = self.pod, HttpLink(PORT, self.nodes, self.random, self.note), False

        def drain():
            set_drain(operator, pod.path, pod.path in self.drained)
            self.history.count("events: drain or undrain")
            operator.move(f"drained is now {pod.path in self.drained}")

        while True:
            began = time.monotonic()
            alive = pod.link.attempt(pod.keep_alive)
            pending = pending and not operator.attempt(drain)
            if alive and not pending:
                self.settled_at = began
            time.sleep(INTERVAL_S)
            if self.happens(MOVES):
                pod.link.move("by chance")
            if self.lasting or pending or (pod.checked and not pod.registered):
                continue
            if self.happens(ENDS):
                return
            if not self.phase.rollout and self.happens(IS_UNDRAINED if pod.path in self.drained else IS_DRAINED):
                self.drained ^= {pod.path}
                pending = True

    def deregister(self, pod):
        """A pod with a lease gives up after one try at each node."""
        while not (done := pod.link.attempt(pod.deregister)) and pod.checked:
            time.sleep(1)
        if done:
            self.note(f"{pod.entry.pod} was deregistered at {pod.link.node}")

    def remove_leftover(self):
        if self.leftover:
            self.deregister(self.leftover)
            self.leftover.link.close()
        self.leftover = None
