"""Sends the requests of APISIX, registrator, kratos and grpc-consul-resolver, which these tests do not install.
The requests, their defaults and the handling of indexes follow the source of each program."""
import contextlib
import http.client
import threading
import uuid
from collections.abc import Callable

from consul_calls import Consul, Reply

PORT = 8500
NO_RESPONSE = (OSError, http.client.HTTPException)


class StandIn:
    """`lists` has each list of `orders` that the program has given to its balancer, as sets of HOST:PORT."""

    def __init__(self) -> None:
        self.lists: list[set[str]] = []
        self.refusals: list[Reply] = []
        self.over = threading.Event()

    def repeat(self, step: Callable[[], None], pause_s: float = 0) -> None:
        def run() -> None:
            while not self.over.wait(pause_s):
                try:
                    step()
                except NO_RESPONSE:
                    self.over.wait(1)
        threading.Thread(target=run, daemon=True).start()

    def get(self, path: str) -> Reply:
        reply = Consul(PORT).get(path)
        if reply.status not in (200, 503):
            self.refusals.append(reply)
        if reply.status != 200:
            raise ConnectionError(reply)
        return reply


def endpoint_of(entry: dict) -> str:
    return f"{entry['Service']['Address']}:{entry['Service']['Port']}"


class Apisix(StandIn):
    """It reads all services again when one of two indexes changes. Lua writes an index with 14 significant digits."""

    def __init__(self) -> None:
        super().__init__()
        self.indexes, self.lock = {"catalog/services": 0, "health/state/any": 0}, threading.Lock()
        self.repeat(lambda: self.watch("catalog/services"))
        self.repeat(lambda: self.watch("health/state/any"))

    def watch(self, path: str) -> None:
        index = self.get(f"{path}?token=&wait=60s&index={self.indexes[path]:.14g}").index
        with self.lock:
            if index == self.indexes[path]:
                return
            replies = {each: self.get(f"{each}?token=") for each in self.indexes}
            upstreams = {name: self.get(f"health/service/{name}?token=&passing").json()
                         for name in replies["catalog/services"].json()}
            self.lists.append(set(map(endpoint_of, upstreams.get("orders", []))))
            self.indexes = {each: reply.index for each, reply in replies.items()}


class GrpcResolver(StandIn):
    """For the target consul://127.0.0.1:8500/orders?healthy=true. Without that option, it also calls what fails."""

    def __init__(self) -> None:
        super().__init__()
        self.index = 0
        self.repeat(self.watch)

    def watch(self) -> None:
        reply = self.get("health/service/orders?near=_agent&passing=1" + (f"&index={self.index}" if self.index else ""))
        self.index = reply.index
        self.lists.append(set(map(endpoint_of, reply.json())))


class Kratos(StandIn):
    """Each instance has a TCP check and a TTL, and keeps its URL in a tagged address."""

    def __init__(self) -> None:
        super().__init__()
        self.index = 0
        self.ids: dict[str, str] = {}
        self.repeat(self.watch, 1)
        self.repeat(self.renew_all, 10)

    def watch(self) -> None:
        index = f"&index={self.index}" if self.index else ""
        reply = self.get(f"health/service/orders?passing=1&wait=55000ms{index}")
        if reply.json() and reply.index != self.index:
            self.lists.append({self.url_of(entry).partition("://")[2] for entry in reply.json()})
        self.index = reply.index

    @staticmethod
    def url_of(entry: dict) -> str:
        tagged = entry["Service"].get("TaggedAddresses", {})
        urls = [one["Address"] for tag, one in tagged.items() if "_ipv" not in tag]
        return urls[0] if urls else f"http://{endpoint_of(entry)}"

    def register(self, host: str, port: int) -> None:
        name, removal = str(uuid.uuid4()), {"DeregisterCriticalServiceAfter": "600s"}
        Consul(PORT, host).register(
            "orders", ID=name, Address=host, Port=port, Tags=["version="], Check=None,
            TaggedAddresses={"grpc": {"Address": f"grpc://{host}:{port}", "Port": port}},
            Checks=[{"TCP": f"{host}:{port}", "Interval": "10s", "Timeout": "5s", **removal},
                    {"CheckID": f"service:{name}", "TTL": "20s", **removal}])
        self.ids[host] = name
        self.renew(host, name)

    def renew(self, host: str, name: str) -> None:
        report = {"Status": "passing", "Output": "pass"}
        with contextlib.suppress(*NO_RESPONSE):
            Consul(PORT, host).send("PUT", f"agent/check/update/service:{name}", report)()

    def renew_all(self) -> None:
        for host, name in self.ids.copy().items():
            self.renew(host, name)

    def deregister(self, host: str, _port: int) -> None:
        Consul(PORT, host).put(f"agent/service/deregister/{self.ids.pop(host)}")


class Registrator:
    """One runs on each host, and the hosts have the same name. A container has no check by default."""

    def register(self, host: str, port: int) -> None:
        agent = Consul(PORT, host)
        assert agent.get("status/leader").json()
        agent.register("orders", ID=f"docker:shop_orders_1:{port}", Address=host, Port=port, Check=None, Checks=None)

    def deregister(self, host: str, _port: int) -> None:
        """As with `-cleanup`, when the container has gone: it removes what the agent lists."""
        agent = Consul(PORT, host)
        (one,) = agent.get("agent/services").json().values()
        agent.put(f"agent/service/deregister/{one['ID']}")
