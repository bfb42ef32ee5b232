"""A pod's client for each way to register. Like the real ones, those of checked instances never register again."""
import json
import time
from urllib.parse import urlencode

from nodes import CONSUL_PORT, NACOS_PORT, PORT

from apps.actor import INTERVAL_S, LEASE_S, POD_PORT
from apps.link import GrpcLink, HttpLink, Refused

SPRING = {"Accept": "application/json", "Accept-Encoding": "gzip, x-gzip, deflate",
          "User-Agent": "Apache-HttpClient/5.5 (Java/17)"}


class Writer:
    """Registers `entry`. `name` becomes the id where the API lets the client choose. A method that fails raises one of
    link.FAILURES."""

    port = PORT
    checked = False   # it stays registered after its death
    by_port = False   # its check passes at any program that has its port
    term_s = LEASE_S  # how long a node may take it for alive without a sign of life

    def __init__(self, entry, name, *link):
        self.entry, self.name, self.link = entry, name, self.connect(*link)
        self.started_ms, self.registered = int(time.time() * 1000), False
        self.metadata = {"pod": entry.pod, "weight": str(entry.weight * 100)}

    def connect(self, *link):
        return HttpLink(self.port, *link)

    @property
    def id(self):
        return self.name

    @property
    def path(self):
        return f"/v1/services/{self.entry.service}/instances/{self.id}"

    def keep_alive(self):
        self.registered = self.registered and self.renew()
        if not self.registered:
            self.register()
            self.registered = True
            self.link.note(f"registered at {self.link.node}")

    def renew(self):
        """Returns False if the client must register again."""
        return True


class Native(Writer):
    def register(self):
        self.link.ask("PUT", self.path, {"port": POD_PORT, "metadata": self.metadata, "incarnation": self.started_ms,
                                         "lease": {"interval_s": INTERVAL_S, "duration_s": LEASE_S}})

    def renew(self):
        response, _ = self.link.ask("PUT", f"{self.path}/renew?incarnation={self.started_ms}", tolerated=[404])
        return response.status != 404

    def deregister(self):
        self.link.ask("DELETE", f"{self.path}?incarnation={self.started_ms}", tolerated=[404])


class Eureka(Writer):
    term_s = LEASE_S + 2 * INTERVAL_S  # with an open port

    def ask(self, method, suffix, body=None, tolerated=()):
        return self.link.ask(method, f"/eureka/apps/{self.entry.service.upper()}{suffix}", body, SPRING, tolerated)[0]

    def register(self):
        self.dirty_ms = int(time.time() * 1000)
        self.ask("POST", "", {"instance": {
            "instanceId": self.id, "app": self.entry.service.upper(), "vipAddress": self.entry.service, "status": "UP",
            "hostName": self.entry.address, "ipAddr": self.entry.address, "port": {"$": POD_PORT, "@enabled": "true"},
            "lastDirtyTimestamp": str(self.dirty_ms), "metadata": self.metadata, "dataCenterInfo": {"name": "MyOwn"},
            "leaseInfo": {"renewalIntervalInSecs": INTERVAL_S, "durationInSecs": LEASE_S}}})

    def renew(self):
        return self.ask("PUT", f"/{self.id}?status=UP&lastDirtyTimestamp={self.dirty_ms}", None, [404]).status != 404

    def deregister(self):
        self.ask("DELETE", f"/{self.id}", None, [404])


class NacosHttp(Writer):
    port, light = NACOS_PORT, False

    @property
    def id(self):
        return f"{self.entry.address}:{POD_PORT}"

    def ask(self, method, suffix="", **fields):
        names = {"serviceName": self.entry.service, "ip": self.entry.address, "port": POD_PORT,
                 "ephemeral": json.dumps(not self.checked)}
        return self.link.ask(method, f"/nacos/v1/ns/instance{suffix}?{urlencode(names | fields)}")[1]

    def description(self):
        return {"pod": self.entry.pod, "preserved.heart.beat.interval": str(INTERVAL_S * 1000),
                "preserved.heart.beat.timeout": str(LEASE_S * 1000), "preserved.ip.delete.timeout": str(LEASE_S * 2000)}

    def register(self):
        self.ask("POST", weight=self.entry.weight, metadata=json.dumps(self.description()))

    def renew(self):
        """As in Java's client, a heartbeat describes the instance, unless the last response has allowed a light one."""
        beat = {"ip": self.entry.address, "port": POD_PORT, "weight": self.entry.weight, "metadata": self.description()}
        response = self.ask("PUT", "/beat", **({} if self.light else {"beat": json.dumps(beat)}))
        self.light = response.get("lightBeatEnabled")
        return response["code"] != 20404

    def deregister(self):
        self.ask("DELETE")


class NacosPersistent(NacosHttp):
    checked = by_port = True
    term_s = 15  # three of its checks
    renew = Writer.renew


class NacosGrpc(Writer):
    id = NacosHttp.id
    # A node closes a silent connection after 25 s, and then waits for a lease. One that was isolated waits for two.
    term_s = 25 + 2 * 60

    def connect(self, *link):
        return GrpcLink(*link)

    def ask(self, kind):
        self.link.call("InstanceRequest", type=kind, serviceName=self.entry.service, instance={
            "ip": self.entry.address, "port": POD_PORT, "weight": self.entry.weight, "healthy": True, "enabled": True,
            "ephemeral": True, "metadata": {"pod": self.entry.pod}})

    def register(self):
        self.ask("registerInstance")

    def renew(self):
        if self.link.connection:
            self.link.listen(0)
        return bool(self.link.connection)

    def deregister(self):
        self.ask("deregisterInstance")


class ConsulHttp(Writer):
    port, checked = CONSUL_PORT, True

    @property
    def id(self):
        return f"{self.name}@{self.entry.address}"

    def check(self):
        return {"HTTP": f"http://{self.entry.address}:{POD_PORT}/{self.entry.service}", "Interval": f"{INTERVAL_S}s",
                "Timeout": f"{INTERVAL_S}s"}

    def register(self):
        self.link.ask("PUT", "/v1/agent/service/register", {
            "ID": self.name, "Name": self.entry.service, "Address": self.entry.address, "Port": POD_PORT,
            "Meta": {"pod": self.entry.pod}, "Weights": {"Passing": self.entry.weight, "Warning": 1},
            "Check": self.check()})

    def deregister(self):
        self.link.ask("PUT", f"/v1/agent/service/deregister/{self.name}")


class ConsulTtl(ConsulHttp):
    def check(self):
        return {"TTL": f"{LEASE_S}s"}

    def renew(self):
        self.link.ask("PUT", f"/v1/agent/check/pass/service:{self.name}")
        return True


WRITERS = (Native, Eureka, NacosHttp, NacosGrpc, NacosPersistent, ConsulHttp, ConsulTtl)


def set_drain(link, path, drained):
    """As an operator who repeats a command that has ended with a warning."""
    method, body = ("PUT", {"reason": "test"}) if drained else ("DELETE", None)
    response, _ = link.ask(method, f"{path}/drain", body)
    if "not on any disk" in response.getheader("Muster-Warning", ""):
        raise Refused("not on any disk")
