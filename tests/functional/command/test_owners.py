#!/usr/bin/env python3
"""Goal: a procedure that names itself with `--owner` undoes only its own drains.
Method: the CLI and the other APIs write to real nodes. In Overlap, a caller without retries calls real processes."""
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FUNCTIONAL = Path(__file__).resolve().parents[1]
PYTHON_CLIENT = FUNCTIONAL.parents[1] / "client" / "python"
sys.path[:0] = [str(FUNCTIONAL), str(FUNCTIONAL / "durability"), str(PYTHON_CLIENT)]

import cluster
import durable_writes as writes
import muster
import musterd
from consul_calls import Consul, consul_port
from durable_writes import done
from muster_command import SECONDS, CommandTest, path, register, url

# It answers each connection with its release, until its input ends. It has no graceful shutdown.
APPLICATION = """
import socket, sys, threading, muster
nodes, name, address, release = sys.argv[1:]
server = socket.create_server((address, 0))
def serve():
    while True:
        with server.accept()[0] as connection:
            connection.sendall(release.encode())
threading.Thread(target=serve, daemon=True).start()
with muster.Client(nodes=[nodes], drain_ms=0) as client:
    client.register("orders", name, address=address, port=server.getsockname()[1], status="UP")
    sys.stdin.read()
"""


class OneNode(CommandTest):
    def setUp(self) -> None:
        self.node = self.enterContext(cluster.Cluster(1, config=writes.CONFIG))[0]
        self.nodes = url(self.node)

    def drain(self, service: str, owner: str, *options: str) -> None:
        self.muster("drain", service, "--force", "--reason", f"{owner} work", *options,
                    *(["--owner", owner] if owner else []))

    def owners(self, service: str) -> list[str | None]:
        instance, = writes.instances(self.node, service)
        override = instance["override"]
        self.assertEqual(instance["status"], override["value"] if override else "UP")
        return [one.get("owner") for one in override.get("drains", [override])] if override else []

    def test_each_way_to_undrain_ends_what_it_names(self) -> None:
        register(self.node, "orders", "i")
        for owner in ("a", "", "b", "c", "d"):
            self.drain("orders", owner, "--for", "10m")
        self.node.crash()
        self.node.restart()
        done(self.node.put(path("orders", "i"), self.node.get(path("orders", "i")).json()))
        self.assertIn("drained by 127.0.0.1 (owner: b): b work", self.muster("why", "orders", "i").stdout)
        for _ in range(2):
            self.assertIn("orders i (127.0.0.1, b, c, d)", self.muster("undrain", "orders", "--owner", "a").stderr)
        event = self.node.get("/v1/events").json()["events"][-1]
        self.assertEqual((event["cause"], event["by"]), ("undrained", "127.0.0.1 (owner a)"))
        self.muster("undrain", "orders", "--owner", "b", "--reason", "c work", code=1)
        self.assertIn("owners: b\n", self.muster("undrain", "orders", "--reason", "b work").stderr)
        self.assertEqual(self.owners("orders"), ["127.0.0.1", "c", "d"])
        self.assertIn("until its owners", self.muster("enable", "orders", "i").stderr)
        self.assertEqual(self.owners("orders"), ["c", "d"])
        done(writes.SET_STATUS(self.node, "orders"))
        self.assertIn("owners: c, d\n", self.muster("undrain", "orders", "i", "--all").stderr)
        self.assertEqual(self.owners("orders"), [])

    def test_other_apis_and_an_owner_do_not_end_each_others_work(self) -> None:
        apis = {
            "eureka": (writes.eureka_lease, writes.SET_STATUS, writes.eureka_call("DELETE", "/status?value=UP")),
            "micronaut": (writes.eureka_lease, writes.eureka_call("PUT", "/status?value=DOWN"),
                          writes.eureka_call("PUT", "/status?value=UP")),
            "nacos": (writes.EPHEMERAL, writes.nacos("PUT", enabled="false"), writes.nacos("PUT", enabled="true")),
            "consul": (writes.SERVICE, writes.MAINTENANCE, writes.consul("service/maintenance/{0}?enable=false")),
            "host": (writes.SERVICE, writes.consul("maintenance?enable=true"),
                     writes.consul("maintenance?enable=false"))}
        for name, (start, take_out, put_in) in apis.items():
            with self.subTest(name):
                done(start(self.node, name))
                self.drain(name, "deploy")
                done(put_in(self.node, name))
                self.assertEqual(self.owners(name), ["deploy"])
                done(take_out(self.node, name))
                self.muster("undrain", name, "--owner", "deploy")
                self.assertNotEqual(writes.statuses(self.node, name), ["UP"])
                self.drain(name, "deploy")
                done(put_in(self.node, name))
                self.assertEqual(writes.statuses(self.node, name), ["OUT_OF_SERVICE"])
                self.muster("undrain", name, "--owner", "deploy")
                self.assertEqual(writes.statuses(self.node, name), ["UP"])
                self.drain(name, "deploy")
                self.muster("cancel", name, writes.instances(self.node, name)[0]["id"], "--force")
                done(start(self.node, name))
                self.assertEqual(self.owners(name), ["deploy"])

    def test_a_disabled_nacos_instance_stays_so_if_a_drain_ends_while_it_restarts(self) -> None:
        kinds = {"ephemeral": (writes.EPHEMERAL, {}), "persistent": (writes.PERSISTENT, {"ephemeral": "false"})}
        for name, (start, fields) in kinds.items():
            with self.subTest(name):
                done(start(self.node, name))
                done(writes.nacos("PUT", enabled="false", **fields)(self.node, name))
                self.drain(name, "deploy")
                done(writes.nacos("DELETE", **fields)(self.node, name))
                self.muster("undrain", name, "--owner", "deploy")
                done(start(self.node, name))
                self.assertEqual(writes.statuses(self.node, name), ["OUT_OF_SERVICE"])
                done(writes.nacos("PUT", enabled="true", **fields)(self.node, name))
                self.assertEqual(writes.statuses(self.node, name), ["UP"])

    def test_a_consul_service_takes_its_drains_to_its_new_address(self) -> None:
        agent = Consul(consul_port(self.node))
        agent.register("moves", ID="m", Address="127.0.0.1", Port=writes.PORT)
        self.drain("moves", "deploy")
        agent.register("moves", ID="m", Address="127.0.0.51", Port=writes.PORT)
        self.assertEqual(self.owners("moves"), ["deploy"])

    def test_bad_owners_and_too_many_are_refused(self) -> None:
        register(self.node, "orders", "i")
        target = path("orders", "i") + "/drain"
        for number in range(16):
            done(self.node.put(target, {"owner": f"o{number}"}))
        self.assertIn("too-many-owners", self.node.put(target, {"owner": "more"}).text)
        for owner in ("", "a,b", "x" * 65):
            self.assertEqual(self.node.put(target, {"owner": owner}).status, 400)
            self.assertEqual(self.node.delete(f"{target}?owner={owner}").status, 400)
            self.muster("undrain", "orders", "--owner", owner, code=2)
        self.assertEqual(len(self.owners("orders")), 16)


class Overlap(CommandTest):
    """The pipeline, the operator and the caller each use another node."""

    HOST = ("--address", "127.0.0.7", "--owner", "hosts")
    DEPLOYMENT = ("orders", "o1", "--owner", "deploy")

    def setUp(self) -> None:
        self.cluster = self.enterContext(cluster.Cluster())
        self.nodes = url(self.cluster[0])
        self.launch("o2", "127.0.0.8", "other")
        self.process = self.launch("o1", "127.0.0.7", "first")
        self.client = self.enterContext(muster.Client(nodes=[url(self.cluster[2])]))
        self.answers: list[str] = []
        self.ended = threading.Event()
        self.calls = self.enterContext(ThreadPoolExecutor(1)).submit(self.call_until_the_end)
        self.addCleanup(self.ended.set)

    def launch(self, name: str, address: str, release: str) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", APPLICATION, self.nodes, name, address, release], stdin=subprocess.PIPE,
            env=self.environment(PYTHONPATH=str(PYTHON_CLIENT))))
        self.soon(lambda: self.assertTrue(all(name in node.ids("orders") for node in self.cluster)))
        return process

    def call_until_the_end(self) -> None:
        while not self.ended.wait(0.001):
            endpoint = self.client.pick("orders")
            try:
                with socket.create_connection((endpoint.address, endpoint.port), SECONDS) as connection:
                    self.answers.append(connection.recv(100).decode() or "failed")
            except OSError:
                self.answers.append("failed")

    def next_answers(self) -> set[str]:
        begin = len(self.answers)
        self.soon(lambda: self.assertTrue(self.calls.done() or len(self.answers) >= begin + 40))
        if self.calls.done():
            self.calls.result()
        return set(self.answers[begin:])

    def run_order(self, order: str) -> None:
        operator = {"MUSTER_NODES": url(self.cluster[1])}
        actions = {
            "host": lambda: self.muster("drain", *self.HOST, "--reason", "kernel", "--for", "30m", **operator),
            "deploy": lambda: self.muster("drain", *self.DEPLOYMENT, "--reason", "deploy 42", "--for", "10m"),
            "stop": lambda: self.process.communicate(timeout=SECONDS),
            "start": lambda: setattr(self, "process", self.launch("o1", "127.0.0.7", order)),
            "deployed": lambda: self.muster("undrain", *self.DEPLOYMENT),
            "repaired": lambda: self.muster("undrain", *self.HOST, **operator)}
        first, *between, last = order.split()
        actions[first]()
        self.soon(lambda: self.assertEqual(self.next_answers(), {"other"}))
        drained_at = len(self.answers)
        for step in between:
            actions[step]()
            self.next_answers()
        self.assertEqual(set(self.answers[drained_at:]), {"other"}, order)
        actions[last]()
        self.soon(lambda: self.assertEqual(self.next_answers(), {"other", order}))

    def test_the_host_gets_no_call_until_both_are_done_and_no_call_fails(self) -> None:
        for order in ("host deploy stop start deployed repaired", "deploy host stop start deployed repaired",
                      "host deploy stop repaired start deployed", "deploy stop host start deployed repaired"):
            self.run_order(order)
        self.assertNotIn("failed", self.answers)
        self.soon(lambda: self.assertIn("Nothing needs attention.", self.muster("status").stdout))


if __name__ == "__main__":
    musterd.main()
