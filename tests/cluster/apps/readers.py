"""A caller for each way to read. Each keeps its own list as the real clients do, and the test never corrects it."""
import json
import socket
import struct
import time
from collections import Counter

import dig
from nodes import CONSUL_PORT, DNS_PORT, NACOS_PORT, PORT

from apps.actor import INTERVAL_S, POD_PORT, RETENTION_S, SERVICES, Actor
from apps.judge import Entry
from apps.link import HEALTH_CHECK_S, PATIENCE_S, GrpcLink, HttpLink, Link, Refused, readable
from apps.writers import SPRING

PAUSES, MOVES = 0.02, 0.04  # the chances at each step


def entry(service, address, port, weight, metadata):
    return Entry(service, address if port == POD_PORT else f"{address}:{port}", weight, metadata.get("pod", ""))


def native_entries(instances):
    return [entry(one["service"], one["address"], one["port"], int(one["metadata"].get("weight", 100)) / 100,
                  one["metadata"]) for one in instances if one["status"] == "UP"]


class Reader(Actor):
    """Its `step` reads once, or waits a little for news."""

    port, rest_s = PORT, 0
    services, sees_pods = SERVICES, True
    within_s = 5  # how long after the nodes it must be right

    def __init__(self, number, *arguments):
        super().__init__(number, *arguments)
        self.number, self.kind, self.lists, self.link = number, type(self).__name__, {}, None

    def entries(self):
        """What it would call now."""
        return [one for service in self.services for one in self.lists.get(service, ())]

    def connect(self, *link):
        return HttpLink(self.port, *link)

    def work(self):
        self.link = self.connect(self.nodes, self.random, self.note)
        while True:
            time.sleep(self.rest_s if self.link.attempt(self.step) else self.rest_s or 1)
            if self.happens(self.number % 2 if self.phase.rollout else PAUSES):
                self.note("pauses")
                self.phase.calm.wait(None if self.phase.rollout else self.random.uniform(0, 2 * RETENTION_S))
                self.note("goes on")
                if self.random.random() < 0.5:
                    self.link.move("after the pause")
            elif self.happens(MOVES):
                self.link.move("by chance")


class NativeWatch(Reader):
    """Resumes its stream at any node. Events count as soon as an id follows them."""

    stream = cursor = None

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.instances = {service: {} for service in SERVICES}

    def step(self):
        if not self.link.connection:
            if self.stream:
                self.stream.close()
            self.link.send("GET", "/v1/watch?alive_ms=1000" + "".join(f"&service={name}" for name in SERVICES),
                           headers=self.cursor and {"Last-Event-ID": self.cursor})
            self.stream, self.events = self.link.connection.getresponse(), []
            if self.stream.status != 200:
                raise Refused(self.stream.status)
        fields = {}
        while (line := self.stream.readline().decode()) != "\n":
            if not line:
                raise ConnectionError("the stream has ended")
            name, _, fields[name] = line.rstrip().partition(": ")
        if fields.get("event") in ("service", "change"):
            self.events.append(json.loads(fields["data"]))
        if "id" in fields:
            for event in self.events:
                self.apply(event)
            self.cursor, self.events = fields["id"], []

    def apply(self, event):
        service = event["service"]
        if "instances" in event:
            self.instances[service] = {one["id"]: one for one in event["instances"]}
        else:
            self.instances[service][event["id"]] = event["instance"]
        self.lists[service] = native_entries(filter(None, self.instances[service].values()))


class LongPoll(Reader):
    """Follows one service. It waits for longer than the judge does, so that a missed change shows. Like Go's clients,
    it notices a dead connection by TCP's keepalive."""

    within_s = 10  # the keepalive takes 5 s
    waiting, version = False, ""

    @property
    def services(self):
        return [SERVICES[self.number % len(SERVICES)]]

    def step(self):
        service, = self.services
        if not (self.waiting and self.link.connection):
            self.request(service)
            self.link.socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in ((socket.TCP_KEEPIDLE, 2), (socket.TCP_KEEPINTVL, 1), (socket.TCP_USER_TIMEOUT, 5000)):
                self.link.socket.setsockopt(socket.IPPROTO_TCP, option, value)
        self.waiting = not readable(self.link.socket, 1)
        if not self.waiting:
            self.take(service)


class NativePoll(LongPoll):
    def request(self, service):
        self.link.send("GET", f"/v1/services/{service}?wait_ms=60000",
                       headers=self.version and {"If-None-Match": self.version})

    def take(self, service):
        response, document = self.link.receive(tolerated=[304])
        if document:
            self.version, self.lists[service] = response.getheader("ETag"), native_entries(document["instances"])


class ConsulQuery(LongPoll):
    port, version = CONSUL_PORT, 0

    def request(self, service):
        self.link.send("GET", f"/v1/health/service/{service}?passing&index={self.version}")

    def take(self, service):
        """Like Consul's watches, it ignores a response with the same index. Unlike them, it keeps its index
        after a failure, so the next node must understand it."""
        response, document = self.link.receive()
        index = int(response.getheader("X-Consul-Index"))
        if index != self.version:
            self.lists[service] = [entry(service, one["Address"], one["Port"], one["Weights"]["Passing"], one["Meta"])
                                   for one in (each["Service"] for each in document)]
        self.version = index


class EurekaSpring(Reader):
    """Applies deltas in Netflix's way, and fetches the full list only if the hash is wrong."""

    rest_s = INTERVAL_S
    within_s = 5 * INTERVAL_S + PATIENCE_S  # five fetches, after one that was under way
    known = None

    def headers(self):
        return SPRING | ({"Cookie": self.link.cookie} if self.link.cookie else {})

    def fetch(self, path):
        document = self.link.ask("GET", f"/eureka/apps/{path}", headers=self.headers())[1]["applications"]
        return document["apps__hashcode"], {app["name"]: app["instance"] for app in document["application"]}

    def step(self):
        if not self.known or not self.apply(*self.fetch("delta")):
            self.known = {app: {one["instanceId"]: one for one in all_} for app, all_ in self.fetch("")[1].items()}
            self.note(f"has the full list of {self.link.node}")
        self.lists = {app.lower(): [
            entry(app.lower(), one["ipAddr"], one["port"]["$"], int(one["metadata"].get("weight", 100)) / 100,
                  one["metadata"]) for one in by_id.values() if one["status"] == "UP"
        ] for app, by_id in self.known.items()}

    def apply(self, code, delta):
        """Returns whether the hash is right."""
        for app, changes in delta.items():
            for one in changes:
                if one["actionType"] == "DELETED":
                    self.known.get(app, {}).pop(one["instanceId"], None)
                    continue
                if not self.known.get(app):  # it takes an application that it lacks from the delta as a whole
                    self.known[app] = {each["instanceId"]: each for each in changes}
                self.known[app][one["instanceId"]] = one
        statuses = Counter(one["status"] for by_id in self.known.values() for one in by_id.values())
        return code == "".join(f"{status}_{count}_" for status, count in sorted(statuses.items()))


class NacosPoll(Reader):
    port, rest_s = NACOS_PORT, 1
    services = LongPoll.services

    def step(self):
        service, = self.services
        self.take(self.link.ask("GET", f"/nacos/v1/ns/instance/list?serviceName={service}")[1])

    def take(self, info):
        service = info["name"].rpartition("@@")[2]
        self.lists[service] = [entry(service, one["ip"], one["port"], one["weight"], one["metadata"])
                               for one in info["hosts"] if one["healthy"] and one["enabled"]]


class NacosPush(NacosPoll):
    """Has the strictest habit of each client. Like Java's, it ignores the response to a repeated subscription. Like
    Go's, it drops a list whose time is not above that of the last."""

    rest_s, services = 0, SERVICES
    within_s = HEALTH_CHECK_S + 5

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.times = Counter()

    def connect(self, *link):
        return GrpcLink(*link)

    def step(self):
        if not self.link.connection:
            for service in SERVICES:
                response = self.link.call("SubscribeServiceRequest", serviceName=service, subscribe=True)
                if service not in self.lists:
                    self.take(response["serviceInfo"])
        self.link.listen(1, self.take)

    def take(self, info):
        if info["lastRefTime"] > self.times[info["name"]]:
            self.times[info["name"]] = info["lastRefTime"]
            super().take(info)


class Dns(Reader):
    """Asks for SRV records, over TCP if its number is odd or the response is truncated."""

    rest_s, sees_pods = INTERVAL_S, False
    SRV, TRUNCATED, NXDOMAIN, WEIGHT_UNIT = 33, 0x200, 3, 25600

    def connect(self, *link):
        return Link(*link)

    def exchange(self, query, over_tcp):
        with socket.socket(type=socket.SOCK_STREAM if over_tcp else socket.SOCK_DGRAM) as connection:
            connection.settimeout(PATIENCE_S)
            connection.connect((self.link.node, DNS_PORT))
            connection.sendall(dig.framed(query) if over_tcp else query)
            with connection.makefile("rb") as file:
                response = file.read(int.from_bytes(file.read(2))) if over_tcp else connection.recv(512)
        flags = int.from_bytes(response[2:4])
        if not response or flags & 0xf not in (0, self.NXDOMAIN):
            raise Refused(flags & 0xf)
        return self.exchange(query, True) if flags & self.TRUNCATED else response

    def step(self):
        for service in SERVICES:
            query = dig.query(f"{service}.service.muster", kind=self.SRV)
            response, place, found = self.exchange(query, self.number % 2), len(query), []
            for _ in range(int.from_bytes(response[6:8])):
                # The name is a pointer to the question, and the first label of the target is the address in hex.
                size, weight, port, label = struct.unpack_from("!10xH2xHHx8s", response, place)
                address = socket.inet_ntoa(bytes.fromhex(label.decode()))
                found.append(entry(service, address, port, weight / self.WEIGHT_UNIT, {}))
                place += 12 + size
            self.lists[service] = found


# Eureka's readers depend most on their past, so there are more of them.
READERS = 6 * [EurekaSpring] + 3 * [ConsulQuery] + 2 * [NativeWatch, NativePoll, NacosPoll, NacosPush, Dns]
