"""The clients of a cluster: instances that renew, a writer, and readers. It knows what the registry must contain."""
import dataclasses
import itertools
import random
import threading
from unittest import mock

import edge_names
import eureka
from edge_names import eureka_path, native_path, quoted
from musterd import eventually
from nodes import attempt

LEASE = {"interval_s": 5, "duration_s": 15}
SERVICES = 10
PATIENCE_S = 60


@dataclasses.dataclass
class Instance:
    service: str
    id: str
    home: int            # the node that it prefers
    edge: tuple = None   # the entry of edge_names.ALL from which its name is made
    status: str = "UP"
    color: str = "red"   # a value in its metadata
    settled: bool = False  # every node has listed it

    @property
    def key(self):
        """Both APIs agree on the upper case of a service."""
        return self.service.upper(), self.id


def native_list(node):
    return {(service.upper(), name): one for (service, name), one in edge_names.native_instances(node).items()}


def eureka_list(node):
    reply = node.get("/eureka/apps", accept="application/json", x_eureka_accept="compact")
    assert reply.status == 200, f"/eureka/apps: {reply.status} {reply.raw[:300]!r}"
    return {(app["name"], one["instanceId"]): one
            for app in reply.json()["applications"]["application"] for one in app["instance"]}


class Fleet:
    """Use it in a `with` block. `faults` has what its threads have seen go wrong."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.live = {}  # an instance is added after its registration, and removed before its cancel
        self.faults = []
        self.writing = threading.Lock()  # hold it to pause the writer
        self.writes = self.reads = 0
        self.seen = {}  # for each node and API, the instances that it has listed
        self.random = random.Random(1)
        self.numbers = itertools.count()
        self.ended = threading.Event()
        self.pauses_s = {self.renew_all: 1, self.write: 0.01, self.read_all: 0.1}
        self.threads = [threading.Thread(target=self.repeat, args=(job,)) for job in self.pauses_s]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def reading_seldom(self):
        """For a `with` block in which nothing changes. Otherwise the reader keeps a core busy."""
        return mock.patch.dict(self.pauses_s, {self.read_all: 2})

    def repeat(self, job):
        try:
            while not self.ended.wait(self.pauses_s[job]):
                job()
        except Exception as error:
            self.faults.append(f"{job.__name__}: {error!r}")
            raise

    def from_home(self, home):
        return self.nodes[home:] + self.nodes[:home]

    # ---------------------------------------------------------------------------------------------- writes

    def send(self, home, method, path, body=None, statuses=(200, 201, 204)):
        """Sends a write to the first node that serves it, as a client does."""
        for node in self.from_home(home):
            reply = attempt(node, lambda node: node.request(method, path, body=body))
            if reply and reply.status != 503:
                assert reply.status in statuses, f"{method} {path} at {node.address}: {reply}"
                return
        raise AssertionError(f"no node serves {method} {path}")

    def register(self, one):
        """No instance has an enabled port, so the nodes probe nothing. Self-preservation counts addresses."""
        number = next(self.numbers)
        address, metadata = f"127.1.{number // 250 % 250}.{number % 250 + 1}", {"color": one.color}
        if number % 2 and one.service == one.service.strip():  # Eureka's API removes such blanks
            body = eureka.an_instance(one.service, one.id, ipAddr=address, port={"$": 9000, "@enabled": "false"},
                                      metadata=metadata, leaseInfo=eureka.lease(*LEASE.values()))
            self.send(one.home, "POST", f"/eureka/apps/{quoted(one.service.upper())}", body)
        else:
            self.send(one.home, "PUT", native_path(one.service, one.id),
                      {"address": address, "metadata": metadata, "lease": LEASE})
        self.live[one.key] = one

    def register_ordinary(self, home):
        number = self.random.getrandbits(64)
        self.register(Instance(f"service{number % SERVICES}", f"i{number:x}", home))

    def register_edges(self, home, suffix):
        """Registers every edge name that the node accepts. The part that is not at the edge gets the suffix."""
        for edge in sorted(self.nodes[home].program.accepted):
            service, name = edge
            plain_service = service.isascii() and service.isalpha() and name != "i"
            self.register(Instance(service + suffix * plain_service, name + suffix * (not plain_service), home, edge))

    def write(self):
        with self.writing:
            home, kind = self.writes % len(self.nodes), self.random.choice(("register", "cancel", "drain", "patch"))
            # Each instance changes once until the nodes agree again, so that the order of arrival does not matter.
            one = self.random.choice(list(self.live.values()) or [None])
            self.writes += 1
            if kind == "register" or one is None:
                return self.register_ordinary(home)
            if not one.settled or one.edge:
                return
            one.settled, path = False, native_path(one.service, one.id)
            if kind == "cancel":
                del self.live[one.key]
                self.send(home, "DELETE", eureka_path(one.service, one.id), statuses=(200, 404))  # 404: repeated
            elif kind == "drain":
                one.status = "OUT_OF_SERVICE"
                self.send(home, "PUT", path + "/drain", {"reason": "test"})
            else:
                one.color = f"color{self.writes}"
                self.send(home, "PATCH", path + "/metadata", {"color": one.color})

    # ---------------------------------------------------------------------------------------------- renewals

    def renew_all(self):
        for home in range(len(self.nodes)):
            waiting = [one for one in list(self.live.values()) if one.home == home]
            for node in self.from_home(home):
                renewed = self.renew_at(node, waiting)
                waiting = [one for one in waiting if one.key not in renewed]

    def renew_at(self, node, instances):
        """Returns the keys of those that the node has renewed."""
        if not instances:
            return set()
        body = {"instances": [{"service": one.service, "id": one.id} for one in instances]}
        settled = {one.key for one in instances if one.settled}
        reply = attempt(node, lambda node: node.post("/v1/renew", body))
        if not reply or reply.status == 503:
            return set()
        assert reply.status == 200, f"renewals at {node.address}: {reply.status} {reply.raw[:300]!r}"
        results = [result["result"] for result in reply.json()["results"]]
        for one, result in zip(instances, results, strict=True):
            known = one.key in settled and one.key in self.live
            if known and result not in ("renewed", "not_ready"):
                self.faults.append(f"{node.address} responds to the renewal of {one.key} with {result}")
        return {one.key for one, result in zip(instances, results) if result == "renewed"}

    # ---------------------------------------------------------------------------------------------- reads

    def read_all(self):
        for node, read in itertools.product(self.nodes, (native_list, eureka_list)):
            try:
                listed = attempt(node, read)
            except AssertionError as error:
                if ": 503 " in str(error):  # it starts or stops
                    continue
                raise
            if listed is not None:
                self.reads += 1
                self.check_list(f"{read.__name__} of {node.address}", listed)

    def check_list(self, reader, listed):
        """A node that has listed a live instance must go on listing it, also after its restart."""
        live = dict(self.live)
        before = {key for key in self.seen.get(reader, ()) if key in live}
        if missing := before - listed.keys():
            self.faults.append(f"{reader} lacks {len(missing)} live instances, such as {min(missing)}")
        self.seen[reader] = set(listed)
        if preserved := [key for key, one in listed.items()
                         if key in live and one.get("lease", {}).get("state") == "preserved"]:
            self.faults.append(f"{reader} preserves {len(preserved)} instances that renew, such as {min(preserved)}")

    def check_nodes(self):
        """Fails unless each node lists exactly the live instances, each with its last write."""
        for node in self.nodes:
            wanted = {(*key, one.status, one.color) for key, one in self.live.items()}
            found = {(*key, one["status"], one["metadata"].get("color")) for key, one in native_list(node).items()}
            assert found == wanted, (f"{node.address} lacks {len(wanted - found)}: {sorted(wanted - found)[:5]}; "
                                     f"it should not have {len(found - wanted)}: {sorted(found - wanted)[:5]}")

    def settle(self):
        """Waits until all writes have arrived. The writer must be paused."""
        eventually(PATIENCE_S, self.check_nodes, "the arrival of all writes")
        for one in self.live.values():
            one.settled = True
