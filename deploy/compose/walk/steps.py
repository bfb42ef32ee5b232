"""The steps of README.md. Each step does what README.md says, and checks that the promised result occurs. Meanwhile,
users continue to call the shop."""
import json
import ssl
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from processes import eventually
from topology import FILE

RESPONSE_SECONDS = 10
LEASE_SECONDS = 6        # the lease duration of prices, orders and shop
SOON_SECONDS = 15        # the time limit for a poll, a quarantine or the end of a lease, enough for a busy machine
ZONE_SECONDS = 15        # README.md promises that the instances of a lost zone are not UP after this time
DOWN_SECONDS = 2         # for a killed container, on a busy machine; its lease would last at least 4 s more
GUARD_SECONDS = 60       # README.md promises that the guard takes a bad version back within this time
NODES = ("node1", "node2", "node3")


def request(method, url, document=None, token=None, tls=None):
    body = None if document is None else json.dumps(document).encode()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    with urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method), timeout=RESPONSE_SECONDS, context=tls) as response:
        text = response.read()
    return json.loads(text) if text[:1] in (b"{", b"[") else text.decode()


class Steps:
    """`say` prints what a step does. A broken promise is an AssertionError."""

    def __init__(self, processes, load, say):
        self.processes, self.place, self.load, self.say = processes, processes.place, load, say
        self.killed = set()  # instances that may be evicted
        self.cut_off = set()  # addresses of the nodes that were cut off
        self.tls = ssl.create_default_context(cafile=self.place.volume("secret") / "authority.pem")
        files = {name: self.place.volume(f"{name}-access") / "token" for name in ("prices", "orders", "shop", "prometheus")}
        files["operator"] = self.place.volume("secret") / "operator.token"
        self.tokens = {name: path.read_text(encoding="ascii").strip() for name, path in files.items()}

    def ask(self, node, method, path, document=None, caller="operator"):
        """Sends a request to a node, with the token of the caller if it has one."""
        return request(method, self.place.url(node) + path, document, self.tokens.get(caller), self.tls)

    # ------------------------------------------------------------------------------------------- observations

    def shop(self):
        return request("GET", self.place.url("shop") + "/stats")

    def listed(self, service):
        """The status of each instance by id, as the shop knows it."""
        return {one["id"]: one["status"] for one in self.shop()["services"][service]["instances"]}

    def answered(self, service, instance):
        return self.shop()["services"][service]["answered"].get(instance, 0)

    def source(self):
        """The node that last sent the shop its list of prices."""
        return self.shop()["services"]["prices"]["node"]

    def urls(self, node):
        """The URL of a node in the configuration, and the one that its peers see."""
        return self.place.url(node), f"https://{self.place.address(node, 1)}:8761"

    def home_node(self, service, instance):
        """The node at which the instance renews, if that node says so itself."""
        for node in NODES:
            own = self.ask(node, "GET", "/v1/peers")
            rows = self.ask(node, "GET", f"/v1/instances?service={service}&id={instance}")["instances"]
            if any(row["home_node"] in (own["address"], own["node"]) for row in rows):
                return node
        return None

    def after_calls(self, count):
        """Waits until users have made this many further calls."""
        until = self.load.counted() + count
        eventually(60, lambda: self.load.counted() >= until, f"{count} user calls")

    def wait_for_list(self, service, numbers, seconds=SOON_SECONDS):
        wanted = {f"{service}-{number}": "UP" for number in numbers}
        eventually(seconds, lambda: self.listed(service) == wanted, f"the shop's list of {service} being {sorted(wanted)}")

    def all_is_well(self):
        """Checks that the nodes have the same registry, and the shop a fresh list of all that runs."""
        eventually(SOON_SECONDS, self.nodes_agree, "the nodes being equal")
        for service in ("prices", "orders"):
            self.wait_for_list(service, self.processes.numbers(service))
            eventually(SOON_SECONDS, lambda service=service: self.shop()["services"][service]["state"] == "fresh", "a fresh list")
            evicted = self.evicted(service) - self.killed
            if evicted:
                raise AssertionError(f"{sorted(evicted)} were evicted while they were running")

    def nodes_agree(self):
        diffs = [self.ask(node, "GET", "/v1/diff") for node in NODES]
        found = [peer["registry"] for diff in diffs for peer in diff["peers"]]
        return len({diff["content"] for diff in diffs}) == 1 and found == ["equal"] * len(NODES) * (len(NODES) - 1)

    def check_where_nodes_are(self):
        """Checks the addresses that each node gives for the others, since clients use them."""
        for node in NODES:
            urls = self.ask(node, "GET", "/v1/peers")["nodes"]
            others = [other for other in NODES if other != node]
            if len(urls) != len(others) or not all(set(urls) & set(self.urls(other)) for other in others):
                raise AssertionError(f"{node} gives wrong addresses for the others: {urls}")

    def evictions(self, service):
        """The events of all nodes about instances that a node has evicted."""
        path = f"/v1/events?service={service}&limit=1000"
        events = [event for node in NODES for event in self.ask(node, "GET", path)["events"]]
        return [event for event in events if event.get("cause") == "expired"]

    def evicted(self, service):
        """Returns the ids of the instances that were evicted. Evictions by a node that was cut off do not count: it does
        not know which instances renew at the other nodes, and lists them again once it is back."""
        return {event["id"] for event in self.evictions(service) if event["node_address"] not in self.cut_off}

    # -------------------------------------------------------------------------------------------------- steps

    def nothing_happens(self):
        for service in ("prices", "orders"):
            for number in self.processes.numbers(service):
                eventually(SOON_SECONDS, lambda one=(service, f"{service}-{number}"): self.answered(*one), "each instance answering")
        self.after_calls(250)
        self.check_where_nodes_are()
        self.say("all instances of prices and orders answer, and each node knows the addresses of the others")

    def ask_without_permission(self):
        instance = "/v1/services/orders/instances/orders-1"
        for caller, method, path, wanted in (("stranger", "GET", instance, 401), ("prices", "GET", instance, 403),
                                             ("prices", "DELETE", instance, 403), ("orders", "DELETE", instance + "/drain", 403),
                                             ("shop", "DELETE", instance, 403), ("prometheus", "DELETE", instance, 403)):
            try:
                found = self.ask("node1", method, path, caller=caller)
            except urllib.error.HTTPError as error:
                found = error.code
            if found != wanted:
                raise AssertionError(f"{method} {path} of {caller} got {found!r}, not {wanted}")
        curl = ["curl", "-fsSK", self.place.volume("secret") / "operator.curl", self.place.url("node1") + instance]
        if subprocess.run(curl, stdout=subprocess.DEVNULL, timeout=RESPONSE_SECONDS, check=False).returncode:
            raise AssertionError("curl fails with the operator's settings")
        self.after_calls(25)
        self.say("a stranger cannot read, and no service can remove an instance of another one")

    def kill_a_container(self) -> None:
        """It kills a further instance, so that the later steps still notice an eviction of the usual ones."""
        self.processes.start("prices", 6)
        eventually(SOON_SECONDS, lambda: self.answered("prices", "prices-6"), "calls of prices-6")
        self.after_calls(50)
        self.killed.add("prices-6")
        self.processes.kill_as_container("prices", 6)
        eventually(DOWN_SECONDS, lambda: self.listed("prices").get("prices-6") == "DOWN", "prices-6 being down")
        self.say("prices-6 is killed, and the shop has it as DOWN long before its lease ends")
        self.all_is_well()

    def kill_a_node(self):
        node = eventually(SOON_SECONDS, self.source, "a node sending the shop its list")
        self.say(f"{node} sent the shop its list; killing it")
        self.processes.kill(node)
        other = eventually(SOON_SECONDS, lambda: self.source() not in (None, node) and self.source(), "another node sending the list")
        self.say(f"now {other} sends the list")
        self.after_calls(50 * (LEASE_SECONDS + 2))
        self.processes.start(node)
        self.processes.wait_until_healthy(node)
        self.all_is_well()
        self.say(f"{node} is back and has the same registry as the others; no instance was evicted")

    def kill_all_and_restart_the_shop(self):
        for node in NODES:
            self.processes.kill(node)
        self.say("all nodes are killed; restarting the shop")
        self.processes.stop(("shop", 1))
        self.processes.start("shop")
        known = eventually(SOON_SECONDS, self.shop, "the shop answering")["services"]
        for service in ("prices", "orders"):
            if known[service]["state"] != "cached_only":
                raise AssertionError(f"the shop's list of {service} is {known[service]['state']}, not cached_only")
        self.after_calls(200)
        if self.shop()["pages"] < 200:
            raise AssertionError(f"the shop made only {self.shop()['pages']} pages from its cache files")
        self.say(f"the shop works with the lists in its cache files, {self.shop()['services']['prices']['age_ms'] / 1000:.0f} s old")
        for node in NODES:
            self.processes.start(node)
        for node in NODES:
            self.processes.wait_until_healthy(node)
        self.processes.wait_until_healthy("shop")
        self.all_is_well()
        self.say("the nodes are back; the lists are fresh and complete")

    def cut_one_off(self):
        node = eventually(SOON_SECONDS, self.source, "a node sending the shop its list")
        other = next(one for one in NODES if one != node)
        self.cut_off |= {urllib.parse.urlsplit(url).netloc for url in self.urls(node)}
        self.processes.cut(node)
        self.say(f"{node}, which sent the shop its list, is cut off; its connections stay open")
        self.ask(other, "PUT", "/v1/services/notes/instances/written-meanwhile", {})
        eventually(SOON_SECONDS, lambda: self.source() not in (None, node), "another node sending the list")
        self.after_calls(50 * (LEASE_SECONDS + 2))
        self.processes.join(node)
        eventually(SOON_SECONDS, lambda: self.ask(node, "GET", "/v1/services/notes/instances/written-meanwhile"),
                   "the write reaching the node that was cut off")
        self.ask(node, "DELETE", "/v1/services/notes/instances/written-meanwhile")
        self.all_is_well()
        self.say(f"{node} has caught up and lists every instance; the others evicted none")

    def drain_one(self):
        path = "/v1/services/orders/instances/orders-1/drain"
        self.ask("node1", "PUT", path, {"reason": "the walk"})
        eventually(SOON_SECONDS, lambda: self.listed("orders")["orders-1"] == "OUT_OF_SERVICE", "orders-1 out of service")
        self.after_calls(50)  # some of them chose it before the drain
        before = self.answered("orders", "orders-1")
        self.after_calls(100)
        if self.answered("orders", "orders-1") != before:
            raise AssertionError("orders-1 was called while it was drained")
        self.say("orders-1, drained through node1, gets no calls")
        self.ask("node3", "DELETE", path)
        eventually(SOON_SECONDS, lambda: self.answered("orders", "orders-1") > before, "calls of orders-1")
        self.say("the drain is ended through node3; orders-1 is called again")
        self.all_is_well()

    def release_a_bad_version(self) -> None:
        path = "/v1/services/orders/split"
        self.ask("node1", "PUT", path, {"shares": {"2.0": 10}, "guard": True})
        self.processes.start("orders", 9, ORDERS_VERSION="2.0")
        self.processes.wait_until_healthy("orders", 9)
        self.say("orders-9 runs the version 2.0, which has a share of 10 % and fails every call")
        eventually(GUARD_SECONDS, lambda: self.ask("node2", "GET", path)["versions"][0]["verdict"] == "taken_back",
                   "the guard taking 2.0 back")
        self.say(" ".join(self.ask("node2", "GET", path)["notes"]))
        eventually(SOON_SECONDS, lambda: self.listed("orders")["orders-9"] == "OUT_OF_SERVICE",
                   "orders-9 out of service")
        self.processes.stop(("orders", 9))
        self.ask("node3", "DELETE", path)
        self.all_is_well()

    def lose_a_zone(self):
        """The lost node is the home node of prices-3, so that no other node sees its heartbeats stop."""
        node = eventually(SOON_SECONDS, lambda: self.home_node("prices", "prices-3"), "prices-3 having a home node")
        lost = {"prices": 3, "orders": 2}
        self.killed |= {f"{service}-{number}" for service, number in lost.items()}
        self.processes.vanish((node, 1), *lost.items())
        self.say(f"{node}, prices-3 and orders-2 have vanished; their connections stay open")

        def only_the_living_are_up():
            return all({name for name, status in self.listed(service).items() if status == "UP"}
                       == {f"{service}-{number}" for number in self.processes.numbers(service)} for service in lost)
        eventually(ZONE_SECONDS, only_the_living_are_up, "the shop having only the living instances as UP")
        self.say("the shop no longer has the two as UP")
        self.after_calls(50)  # some of them chose an instance before
        repeated = self.shop()["retried"]
        self.after_calls(150)
        if self.shop()["retried"] != repeated or not only_the_living_are_up():
            raise AssertionError("the shop has gone back to the lost instances")
        for one in ((node, 1), *lost.items()):
            self.processes.start(*one)
            self.processes.wait_until_healthy(*one)
        self.all_is_well()
        self.say("the zone is back")

    def scale(self):
        for number in (4, 5):
            self.processes.start("prices", number)
        for number in (4, 5):
            self.processes.wait_until_healthy("prices", number)
            eventually(SOON_SECONDS, lambda number=number: self.answered("prices", f"prices-{number}"), f"calls of prices-{number}")
        self.say("five instances of prices answer; stopping three of them")
        self.processes.stop(*(("prices", number) for number in (3, 4, 5)))
        self.wait_for_list("prices", (1, 2))
        self.processes.start("prices", 3)
        self.processes.wait_until_healthy("prices", 3)
        self.all_is_well()
        self.say("they left, and no call had to be repeated; now there are three again")

    def crash_an_instance(self):
        self.killed.add("orders-2")
        self.processes.crash("orders", 2)
        # Usually this takes a second. It takes as long as the lease if the heartbeats still go through another node than the first one.
        eventually(SOON_SECONDS, lambda: self.listed("orders").get("orders-2") in (None, "DOWN"), "orders-2 being down or gone")
        self.processes.start("orders", 2)
        self.processes.wait_until_healthy("orders", 2)
        self.all_is_well()

    def kill_an_instance(self):
        self.killed.add("prices-2")
        self.processes.kill("prices", 2)
        self.say("prices-2 is killed; until it is down or gone, calls of it are repeated at another instance")
        self.wait_for_list("prices", (1, 3), LEASE_SECONDS + SOON_SECONDS)
        if "prices-2" not in {event["id"] for event in self.evictions("prices")}:
            raise AssertionError("the events do not show that prices-2 was evicted")
        self.processes.start("prices", 2)
        self.processes.wait_until_healthy("prices", 2)
        self.all_is_well()

    def check_redis(self):
        (entry,) = json.loads(FILE.with_name("cache.json").read_text(encoding="utf-8"))
        host = self.place.network.named("cache:6379").split(":")[0]
        path = "/v1/services/cache/instances/redis"

        def all_show(status):
            eventually(SOON_SECONDS, lambda: all(self.ask(node, "GET", path)["status"] == status for node in NODES), f"Redis being {status}")
        self.ask("node1", "PUT", path, {**entry, "host_name": host})
        all_show("UP")
        subprocess.run(["redis-cli", "-u", self.place.url("cache"), "config", "set", "port", "6380"], check=True, capture_output=True)
        all_show("DOWN")
        self.processes.stop(("cache", 1))
        self.processes.start("cache")
        all_show("UP")

    def kill_all_of_a_service(self):
        for number in (1, 2):
            self.killed.add(f"orders-{number}")
            self.processes.kill("orders", number)
        failed = eventually(SOON_SECONDS, lambda: self.shop()["failed"], "a failed page")
        for number in (1, 2):
            self.processes.start("orders", number)
        for number in (1, 2):
            self.processes.wait_until_healthy("orders", number)

        def none_fails():
            before = self.shop()["failed"]
            self.after_calls(25)
            return self.shop()["failed"] == before
        eventually(SOON_SECONDS, none_fails, "pages working again")
        self.all_is_well()
        self.say(f"without orders every page failed, as it must; the shop counted {max(failed, self.shop()['failed'])}")

    def roll(self):
        for node in NODES:
            self.processes.stop((node, 1))
            self.processes.start(node)
            self.processes.wait_until_healthy(node)
            self.all_is_well()
            self.after_calls(100)
        self.say("each node was stopped and started again")
