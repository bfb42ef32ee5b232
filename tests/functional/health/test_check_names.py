#!/usr/bin/env python3
"""Goal: no registration depends on DNS, and a check tries all allowed addresses of a name, but no others.
Method: in a network of its own, a real node asks a name server of this process, which can hold its answers back."""
import contextlib
import json
import os
import socket
import socketserver
import struct
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
import namespaces
from check_targets import HttpTarget, Target
from consul_calls import Consul, consul_port
from muster_command import CommandTest, url
from musterd import eventually
from test_checks import CONFIG, CheckTest


class NameServer(socketserver.ThreadingUDPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 53), socketserver.BaseRequestHandler)
        self.addresses: list[str] = []  # of every name
        self.responds = threading.Event()
        self.responds.set()

    def finish_request(self, request: Any, client_address: Any) -> None:
        self.responds.wait()
        query, found = request[0], self.addresses
        question = query[12:query.index(0, 12) + 5]
        records = [struct.pack("!3HIH", 0xc00c, 1, 1, 0, 4) + socket.inet_aton(address)
                   for address in found if question.endswith(b"\0\1\0\1")]
        head = query[:2] + struct.pack("!5H", 0x8180 if found else 0x8183, 1, len(records), 0, 0)
        with contextlib.suppress(OSError):
            self.socket.sendto(head + question + b"".join(records), client_address)


class Names(CheckTest, CommandTest):
    def setUp(self) -> None:
        self.dns = self.enterContext(NameServer())
        threading.Thread(target=self.dns.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.dns.shutdown)
        etc = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (etc / "nsswitch.conf").write_text("hosts: dns\n")
        (etc / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        wrapper = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', str(etc)]
        self.node = self.enterContext(
            cluster.Node(cluster.free_port(), config=CONFIG + '[consul]\nlisten = "127.0.0.1:0"\n', wrapper=wrapper))
        self.consul = Consul(consul_port(self.node))
        self.target = self.enterContext(HttpTarget(address="127.0.0.200"))

    def register(self, status: int = 201, kind: str = "http", **fields: Any) -> Any:
        check = {"kind": kind, "interval_s": 1}
        return self.put(self.node, "d", {"host_name": "db.test", "port": self.target.port, "check": check, **fields},
                        status)

    def register_at_consul(self, address: str, checked: str, **check: str) -> None:
        self.consul.register("web", Address=address, Port=self.target.port,
                             Check={"HTTP": f"http://{checked}:{self.target.port}/", "Interval": "1s", **check})

    def await_passing(self, count: int) -> None:
        eventually(60, lambda: self.assertEqual(len(self.consul.addresses("web")), count))

    def test_apply_warns_once_of_a_name_without_an_address(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "db.json")
        entry = {"service": "db", "host_name": "db.test", "port": 1, "check": {"kind": "tcp"}}
        file.write_text(json.dumps([entry | {"id": name} for name in "ab"]), encoding="utf-8")
        done = self.muster("apply", str(file), MUSTER_NODES=url(self.node))
        self.assertEqual(done.stderr.count("cannot resolve db.test"), 1)

    def test_a_new_instance_fails_until_its_name_has_an_allowed_address(self) -> None:
        self.assertIn("cannot resolve db.test", self.register()["warnings"][0])
        failed = self.shows(self.node, "d", "DOWN", "name_not_allowed")
        self.assertEqual(failed["address"], "db.test")
        self.assertIn("cannot be resolved", failed["unreachable"]["reason"])
        self.assertEqual(self.put(self.node, "d", failed, 200)["status"], "DOWN")
        self.node.crash()
        outside = Target(address="127.0.1.2")
        outside.port = self.target.port
        self.dns.addresses = [self.enterContext(outside).address]
        self.node.restart()
        eventually(30, lambda: self.assertIn(
            "checks.allow", self.shows(self.node, "d", "DOWN", "name_not_allowed")["check"]["last"]["detail"]))
        self.dns.addresses = [outside.address, self.target.address]
        self.assertEqual(self.shows(self.node, "d", "UP", "passed")["address"], self.target.address)
        self.assertEqual(outside.requests, [])

    def test_a_check_that_cannot_connect_does_not_start_as_passing(self) -> None:
        for address in "web.test", "127.0.0.7":
            self.register_at_consul(address, "web.test", Status="passing")
            self.assertEqual(self.consul.addresses("web"), [])
        self.node.wait_for_log("cannot resolve web.test")
        self.dns.addresses = [self.target.address]
        self.await_passing(2)

    def test_the_kind_none_is_listed_under_its_name_until_that_resolves(self) -> None:
        self.register(kind="none")
        self.assertEqual(self.shows(self.node, "d", "UP", "passed")["address"], "db.test")
        self.dns.addresses = [self.target.address]
        eventually(30, lambda: self.assertEqual(self.shows(self.node, "d", "UP", "passed")["address"], "127.0.0.200"))

    def test_a_text_that_cannot_be_a_name_is_refused(self) -> None:
        for name in "db.test:5432", "${HOST}":
            self.assertEqual(self.register(400, host_name=name)["field"], "host_name")

    def test_a_known_instance_keeps_its_address_and_status_while_dns_fails(self) -> None:
        self.dns.addresses = [self.target.address]
        self.register()
        self.shows(self.node, "d", "UP", "passed")
        for number, fail in enumerate((self.dns.addresses.clear, self.dns.responds.clear)):
            fail()
            again = self.register(200, metadata={"round": str(number)})
            self.assertEqual((again["status"], again["address"]), ("UP", self.target.address))
            self.target.requests.clear()
            eventually(30, lambda: self.assertTrue(self.target.requests))

    def test_more_names_than_threads_register_while_dns_hangs(self) -> None:
        names = [f"web{number}.test" for number in range(120)]
        self.dns.addresses = [self.target.address]
        self.dns.responds.clear()
        with ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(self.register_at_consul, names, names))
        self.assertEqual(self.consul.addresses("web"), [])
        self.dns.responds.set()
        self.await_passing(len(names))

    def test_a_check_goes_on_after_addresses_that_are_silent_or_refuse(self) -> None:
        silent = ("127.0.0.2", self.target.port)
        self.enterContext(socket.create_server(silent, backlog=0))
        self.enterContext(socket.create_connection(silent))  # the kernel ignores further ones, since the queue is full
        self.dns.addresses = [*(f"127.0.0.{number}" for number in range(2, 10)), self.target.address]
        self.register()
        self.register_at_consul("127.0.0.7", "other.test")
        self.assertEqual(self.shows(self.node, "d", "UP", "passed")["address"], self.target.address)
        self.await_passing(1)


if __name__ == "__main__":
    if "isolated" not in dict(socket.if_nameindex()).values():
        namespaces.unshare_or_exit("--net")
        isolated = Path(__file__).resolve().parents[2] / "support" / "isolated"
        os.execv(isolated, [isolated, sys.executable, *sys.argv])
    musterd.main()
