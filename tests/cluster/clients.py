"""Correct clients: they renew, use another node when theirs does not answer, register again after a 404, and cancel
when they stop. They check each response at once. history.py checks the rest at the end."""
import random
import threading
import time

from history import MARGIN, Key

SHORT = (9, 2)     # lease and interval of instances that renew
LONG = (3600, 60)  # lease and interval of instances that do not renew: only an error of a node can remove them
SETTLED_S = 15     # after the last fault, wrong responses are allowed for this long


class Client(threading.Thread):
    def __init__(self, number, nodes, history, seed, instances):
        super().__init__(daemon=True)
        self.nodes, self.history, self.random = nodes, history, random.Random(f"{seed}/client{number}")
        short = [Key(f"short{number}", f"s{number}-{n}", *SHORT) for n in range(instances)]
        # Registered before the faults, and never cancelled.
        self.lasting = [Key(f"lasting{number}", f"lasting{number}-{n}", *LONG) for n in range(instances)]
        self.keys = short + self.lasting
        self.number, self.made = number, 0
        self.due = {key: self.random.random() * SHORT[1] for key in short}
        self.home = {key: self.random.choice(nodes) for key in self.keys}
        self.settle, self.stopped = threading.Event(), threading.Event()

    def run(self):
        began = time.monotonic()
        next_long = 0.0
        while not self.stopped.is_set():
            now = time.monotonic() - began
            due = [key for key, at in self.due.items() if at <= now]
            for key in due:
                self.turn(key)
                self.due[key] = max(self.due[key] + key.interval, time.monotonic() - began + key.interval / 2)
            if now >= next_long and not self.settle.is_set():
                self.long_turn()
                next_long = now + 0.3 + self.random.random() * 0.4
            self.stopped.wait(0.02)

    # ---------------------------------------------------------------------------------------------- operations

    def ask(self, key, what, method, target, body=None):
        """Sends the request to the node that the key uses, and then to two others, until one responds with a status
        other than 503. Returns (status, headers, (node, boot), time of sending, whether any node did not respond). The
        status is None if all nodes failed."""
        nodes = [self.home[key], *self.random.sample([n for n in self.nodes if n is not self.home[key]], 2)]
        silent = False
        for node in nodes:
            sent, boot = time.monotonic(), node.boots
            status, headers, _ = node.ask(method, target, body, timeout=1.0)
            self.history.count("ops", f"{what}_{status}")
            key.note(self.history, f"{what}@{node.number}={status}")
            silent = silent or status is None
            if status is not None and status != 503:
                self.home[key] = node
                return status, headers, (node.number, boot), sent, silent
        self.home[key] = self.random.choice(self.nodes)
        return None, {}, None, 0.0, silent

    def register(self, key, w=1, again=False):
        if not again:
            key.incarnation += 1
        key.state = "absent"  # the instance counts as absent until a node confirms it
        duration, interval = key.duration, key.interval
        body = {"incarnation": key.incarnation, "lease": {"interval_s": interval, "duration_s": duration}, "port": 80}
        status, headers, node, sent, _ = self.ask(key, "register", "PUT", f"{key.path}?w={w}", body)
        if status in (200, 201):
            key.state, key.acknowledged = "live", 2 if headers["Muster-Acknowledged"].startswith("w=2") else 1
            key.grant(sent, *node, renewal=False)
            self.history.count(f"registered_w{key.acknowledged}")
        elif status is not None and again and status == 410:
            self.history.find("fenced", key.name, "a registration of an instance that was not cancelled was refused: " +
                              " | ".join(key.trail))
            key.state = "absent"

    def turn(self, key):
        dice = self.random.random()
        if key.state != "live":
            if key.state == "absent" or (key.state == "cancelled" and dice < 0.2) or (key.state == "silent" and dice < 0.1):
                self.register(key, w=self.random.choice((1, 2)))
        elif self.settle.is_set():
            self.renew(key)
        elif dice < 0.02:
            self.cancel(key)
        elif dice < 0.03:
            key.state = "silent"  # the instance dies without a cancel
        elif dice < 0.06:
            self.drain(key)
            self.renew(key)
        elif dice < 0.12:
            self.home[key] = self.random.choice(self.nodes)  # the client changes to another node
            self.renew(key)
        else:
            self.renew(key)

    def renew(self, key):
        before, before_at, in_time = key.granted, key.granted_at, key.in_time(time.monotonic())
        status, _, node, sent, _ = self.ask(key, "renew", "PUT", key.path + "/renew")
        if status == 204:
            key.grant(sent, *node, renewal=True)
        elif status in (404, 410):
            in_time = in_time and time.monotonic() - before < key.duration - MARGIN
            self.check_unknown(key, status, node, before, before_at, in_time)
            key.doubtful = key.doubtful or key.drained  # the node may have removed the drain with the instance
            self.register(key, w=self.random.choice((1, 2)), again=status == 404)

    def check_unknown(self, key, status, node, before, before_at, in_time):
        text = f"renewal {status} at {node}, last granted at {before_at}: " + " | ".join(key.trail)
        near_a_fault = before_at != node and not self.history.quiet_since(before, SETTLED_S)
        if status == 410 and near_a_fault and key.incarnation > 1:
            self.history.count("stale_410_across_a_fault")  # the node knows only the cancel of the previous one
        elif status == 410:
            self.history.find("fenced", key.name, "it was not cancelled: " + text)
        elif not in_time:
            self.history.count("expired_rightly")
        elif before_at == node:
            self.history.find("falsely_evicted", key.name, text)
        elif not near_a_fault:
            self.history.find("falsely_evicted", key.name, "without a fault: " + text)
        else:
            self.history.count("unknown_across_a_fault")

    def cancel(self, key):
        status, _, _, _, silent = self.ask(key, "cancel", "DELETE", key.path)
        if status is not None and status < 300:
            key.state = "cancelled"
            key.doubtful = key.doubtful or silent
        else:
            key.doubtful, key.state = True, "silent"

    def drain(self, key):
        wanted = not key.drained
        method, body = ("PUT", {"reason": "test"}) if wanted else ("DELETE", None)
        status, headers, _, _, silent = self.ask(key, "drain", method, key.path + "/drain?w=2", body)
        key.doubtful = key.doubtful or silent or status is None or status >= 300
        # A drain that only one node has is lost if that node is killed while it is cut off.
        key.doubtful = key.doubtful or not headers["Muster-Acknowledged"].startswith("w=2")
        key.drained = wanted

    def register_lasting(self):
        for key in self.lasting:
            self.register(key, w=2)
            if key.state != "live":
                raise RuntimeError(f"no node registers {key.name}: " + " | ".join(key.trail))

    def read_lasting(self):
        """Reads the lasting instances from one node. Each node had them before the faults, so it must list all of them
        whenever it is ready, even if it is cut off from the others."""
        node = self.random.choice(self.nodes)
        status, _, found = node.ask("GET", f"/v1/services/{self.lasting[0].service}", timeout=1.0)
        self.history.count("ops", f"read_{status}")
        if status in (200, 404):
            listed = {one["id"] for one in found["instances"]} if status == 200 else set()
            missing = [key.name for key in self.lasting if key.name not in listed]
            if missing:
                self.history.find("shrunk", f"node {node.number}", f"it does not list {missing}")

    def long_turn(self):
        """Registers an instance with w=2 that no client ever renews, so only the nodes can remember it. Or cancels such
        an instance."""
        self.read_lasting()
        longs = [key for key in self.keys if key.service == f"long{self.number}" and key.state == "live"]
        if len(longs) > 5 and self.random.random() < 0.4:
            key = self.random.choice(longs)
            if self.random.random() < 0.5:
                self.home[key] = self.random.choice(self.nodes)
            self.cancel(key)
            if key.state == "silent":
                key.state = "doubtful"
            return
        self.made += 1
        key = Key(f"long{self.number}", f"l{self.number}-{self.made}", *LONG)
        self.keys.append(key)
        self.home[key] = self.random.choice(self.nodes)
        self.register(key, w=2)
