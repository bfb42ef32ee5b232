"""Writes durable data through each API, and records the responses. There are few ids and few values, so ids are used
again and equal writes are repeated."""
import contextlib
import json
import math
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

from last_write import REGISTRATION, UNACKNOWLEDGED, WARNED, Write
from nodes import CONSUL_PORT, NACOS_PORT, PORT
from world import CLIENTS

CHECKED_PORT = 9000
PATIENCE_S = 10
WRITERS = 12
PAUSE_MAX_S = 0.1
VERSIONS = ("1", "2", "3")


class Instance:
    """`choices` has the values to write for each part. The parts in `lasting` do not end with the instance."""

    service, port = None, PORT
    lasting = (REGISTRATION, "drain")

    def __init__(self, instance_id, **choices):
        self.id, self.path = instance_id, f"/v1/services/{self.service}/instances/{instance_id}"
        self.choices = {REGISTRATION: (*VERSIONS, None), **choices}
        self.writes = []

    def request(self, part, value):
        """The method, target and body of a write."""
        raise NotImplementedError

    def parts(self, node, document):
        """The values of the parts other than the registration."""
        raise NotImplementedError

    def shown(self, node):
        """The value of each part that the node shows, or None if it does not respond."""
        status, _, document = node.ask("GET", self.path, timeout=PATIENCE_S)
        if status != 200:
            return {REGISTRATION: None} if status == 404 else None
        return {REGISTRATION: document["metadata"].get("v", "without its version"), **self.parts(node, document)}

    def write(self, node, part, value):
        before = self.shown(node) or {}
        write = Write(part, value, node.number, time.monotonic(), math.inf)
        self.writes.append(write)
        status, headers, _ = node.ask(*self.request(part, value), timeout=PATIENCE_S, port=self.port)
        if status or time.monotonic() - write.sent < PATIENCE_S:
            write.ended = time.monotonic()
        if not status or status >= 300:
            write.excuse = UNACKNOWLEDGED
        elif part != REGISTRATION and "not on any disk" in headers.get("Muster-Warning", ""):
            write.excuse = WARNED
        write.note = f"{status}, showed {before.get(part, 'no instance')}"

    def act(self, nodes, chance):
        part = chance.choice(list(self.choices))
        self.write(chance.choice(nodes), part, chance.choice(self.choices[part]))

    def prepare(self, node):
        """Called before the first write, and before each verdict."""
        if not self.writes:
            self.write(node, REGISTRATION, VERSIONS[0])


class Native(Instance):
    service = "native"

    def __init__(self, number):
        super().__init__(f"i{number}", drain=("a", "b", None), weight=("5", "7", None))
        self.check = {"kind": "tcp", "interval_s": 1} if number % 2 else {"kind": "none"}

    def request(self, part, value):
        if part == "weight" and value is None:
            return "DELETE", f"{self.path}/metadata?key=weight", None
        method, suffix, body = {
            REGISTRATION: ("PUT", "", {"port": CHECKED_PORT, "check": self.check, "metadata": {"v": value}}),
            "drain": ("PUT", "/drain", {"reason": value}),
            "weight": ("PATCH", "/metadata", {"weight": value}),
        }[part]
        return (method, self.path + suffix, body) if value else ("DELETE", self.path + suffix, None)

    def parts(self, node, document):
        return {"drain": (document["override"] or {}).get("reason"), "weight": document["metadata"].get("weight")}


class Leased(Native):
    """Its lease may be lost, so it registers again as a client would. What operators set must be kept."""

    service = "leased"
    lasting = ("drain", "weight")  # it is never deregistered

    def __init__(self, number):
        super().__init__(number)
        del self.choices[REGISTRATION]

    def prepare(self, node):
        if node.ask("GET", self.path, timeout=PATIENCE_S)[0] == 404:
            node.ask("PUT", self.path, {"lease": {"duration_s": 86_400}}, timeout=PATIENCE_S)


class Consul(Instance):
    port = CONSUL_PORT
    checks = ("check_a", "check_b")

    def __init__(self, number):
        self.name = f"c{number}"
        self.service = f"shop{number}"  # so that its checks can be read alone
        super().__init__(f"{self.name}@{CLIENTS}", maintenance=(True, None),
                         **dict.fromkeys(self.checks, ("x", "y", None)))

    def request(self, part, value):
        if part == "maintenance":
            return "PUT", f"/v1/agent/service/maintenance/{self.name}?enable={json.dumps(bool(value))}", None
        if part == REGISTRATION:
            kind, name, body = "service", self.name, {"Name": self.service, "Meta": {"v": value}}
        else:
            kind, name = "check", f"{self.name}-{part}"
            body = {"Name": value, "ServiceID": self.name, "TTL": "24h", "Status": "passing"}
        if value is None:
            return "PUT", f"/v1/agent/{kind}/deregister/{name}", None
        return "PUT", f"/v1/agent/{kind}/register", {"ID": name, **body}

    def parts(self, node, document):
        checks = node.ask("GET", f"/v1/health/checks/{self.service}", timeout=PATIENCE_S, port=self.port)[2]
        names = {one["CheckID"]: one["Name"] for one in checks or ()}
        return {"maintenance": bool(document["override"]) or None,
                **{part: names.get(f"{self.name}-{part}") for part in self.checks}}

    def act(self, nodes, chance):
        draw = chance.random()
        if draw < 0.1:  # both checks at the same moment
            with ThreadPoolExecutor() as pool:
                list(pool.map(self.write, chance.choices(nodes, k=2), self.checks, chance.choices("xy", k=2)))
        elif draw < 0.3:  # a report must change no part
            target = f"/v1/agent/check/{chance.choice(('pass', 'fail'))}/{self.name}-{chance.choice(self.checks)}"
            chance.choice(nodes).ask("PUT", target, timeout=PATIENCE_S, port=self.port)
        else:
            super().act(nodes, chance)


class Nacos(Instance):
    service, port = "persistent", NACOS_PORT

    def __init__(self, number):
        self.names = {"serviceName": self.service, "ip": CLIENTS, "port": CHECKED_PORT + 1 + number}
        super().__init__(f"{CLIENTS}:{self.names['port']}", weight=("2.0", "3.0"), disabled=(True, None))

    def request(self, part, value):
        method, fields = {
            REGISTRATION: ("POST", {"metadata": json.dumps({"v": value})}) if value else ("DELETE", {}),
            "weight": ("PATCH", {"weight": value}),
            "disabled": ("PATCH", {"enabled": json.dumps(not value)}),
        }[part]
        return method, "/nacos/v1/ns/instance?" + urlencode({**self.names, "ephemeral": "false", **fields}), None

    def parts(self, node, document):
        return {"weight": document["metadata"].get("nacos-weight"), "disabled": bool(document["override"]) or None}


KINDS = {kind.__name__.lower(): kind for kind in (Native, Leased, Consul, Nacos)}


@contextlib.contextmanager
def writing(instances, nodes, seed):
    """Writes at random nodes until the block ends. Each instance has one writer."""
    ended = threading.Event()

    def work(number):
        chance, own = random.Random(f"{seed}/{number}"), instances[number::WRITERS]
        while own and not ended.wait(chance.uniform(0, PAUSE_MAX_S)):
            if running := [node for node in nodes if node.up()]:
                chance.choice(own).act(running, chance)

    with ThreadPoolExecutor(WRITERS) as pool:
        results = pool.map(work, range(WRITERS))
        try:
            yield
        finally:
            ended.set()
        list(results)  # raises the exception of a writer
