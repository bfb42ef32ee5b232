#!/usr/bin/env python3
"""Goal: no refusal of a node hangs py-eureka-client, costs it its list, or shows it what it may not read.
Method: real clients poll through a relay, so a test can replace their node without a failed connection. After the
refusals they must find a new service, for which they need the full list. Run it with a Python that has the client.
MUSTER_INTERVAL_S sets the clients' interval, and MUSTER_INSTANCES the size of the registry."""
import asyncio
import http.client
import http.server
import itertools
import logging
import multiprocessing
import os
import secrets
import signal
import sys
import tempfile
import threading
import unittest
from contextlib import closing
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import eureka
import httpx
from credentials import Credentials
from musterd import Daemon, eventually
from py_eureka_client import http_client
from py_eureka_client.eureka_client import EurekaClient

INTERVAL_S = int(os.environ.get("MUSTER_INTERVAL_S", "1"))
INSTANCES = int(os.environ.get("MUSTER_INSTANCES", "2"))
PATIENCE_S = 70 + 4 * INTERVAL_S  # a refill takes 40 s
PROXY_HEADERS = {"X-Forwarded-For": "127.0.0.9", "Via": "1.1 gateway", "User-Agent": "ReactorNetty/1.2",
                 "Accept": "*/*"}
COMMON_CONFIG = f'[tls]\nallow_plain = true\n[cluster]\nsecret = "{secrets.token_hex()}"\n'


class Forward(http.server.BaseHTTPRequestHandler):
    def forward(self):
        relay = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        if relay.test.node is None:
            return  # the connection fails
        is_list = self.path.partition("?")[0].endswith("/apps/")
        chosen = relay.next_lists_from.pop() if is_list and relay.next_lists_from else relay.test.node
        if self.command == "POST" and relay.registers_at:
            chosen = relay.registers_at
        node = http.client.HTTPConnection("127.0.0.1", chosen.port, source_address=(relay.source, 0))
        with closing(node):
            node.request(self.command, self.path, body or None, dict(self.headers) | relay.added)
            reply = node.getresponse()
            self.send_response_only(reply.status)
            for name, value in reply.getheaders():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(reply.read())
        relay.reads += self.command == "GET" and reply.status != 307

    do_GET = do_PUT = do_POST = forward


class OwnHttpClient(http_client.HttpClient):
    """As a program writes it to trust its own authority. It sends the default headers of httpx."""

    async def urlopen(self, request=None, data=None, timeout=None):
        async with httpx.AsyncClient(timeout=timeout) as client:
            response = await client.get(request)
        if response.is_error:
            raise http_client.URLError(response.text)
        return http_client.HttpResponse(response)


def run_client(pipe, settings):
    """Runs in a process of its own, and tells how many instances of a service it knows, and how many errors it saw."""
    logging.disable()
    errors = []
    if settings.pop("own_http_client", False):
        http_client.set_http_client(OwnHttpClient())
    interval_s = settings.pop("interval_s", INTERVAL_S)
    client = EurekaClient(app_name="python", instance_ip="127.0.0.1", instance_host="127.0.0.1", duration_in_secs=3000,
                          renewal_interval_in_secs=interval_s, on_error=lambda kind, _: errors.append(kind), **settings)
    asyncio.run(client.start())
    while service := pipe.recv():
        known = client.should_discover and client.applications
        pipe.send((len(known.get_application(service).instances) if known else 0, len(errors)))


class Program(http.server.ThreadingHTTPServer):
    """A client, and its relay to the test's current node."""

    def __init__(self, test, token, registers, proxied, **more):
        super().__init__(("127.0.0.1", 0), Forward)
        self.test, self.registers, self.reads = test, registers, 0
        self.source = f"127.0.1.{len(test.programs) + 1}"
        self.next_lists_from, self.registers_at = [], None
        self.added = PROXY_HEADERS if proxied else {}
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        url = f"http://python:{token}@127.0.0.1:{self.server_port}/eureka"
        settings = {"eureka_server": f"{url},{url}/v2" if registers == proxied else url, "should_register": registers,
                    "instance_port": self.server_port, **more}
        self.pipe, far = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("spawn").Process(target=run_client, args=(far, settings))
        self.process.start()
        for step in (self.server_close, self.shutdown, self.process.join, self.process.kill):
            test.addCleanup(step)

    def ask(self, service):
        self.pipe.send(service)
        self.test.assertTrue(self.pipe.poll(PATIENCE_S), "the client does not respond")
        return self.pipe.recv()


class Refusals(unittest.TestCase):
    def setUp(self):
        self.programs = []
        self.credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        self.token = self.credentials.token("python", "read", "register:python")

    def start_node(self, *options, config="", **more):
        node = Daemon(*options, config=config + COMMON_CONFIG, credentials=self.credentials, **more)
        self.addCleanup(node.clean)
        return node.start(wait_ready=not options)

    def filled_node(self, config=""):
        node = self.start_node(config=config)
        self.register(node, "SHOP", INSTANCES)
        return node

    def register(self, node, service, count):
        with node.connect() as connection:
            for index in range(count):
                body = eureka.an_instance(service, f"i{index}", leaseInfo=eureka.lease(1000, 3000))
                self.assertEqual(connection.exchange("POST", f"/eureka/apps/{service}", {}, body).status, 204)

    def start_programs(self):
        for registers, proxied in itertools.product((True, False), repeat=2):
            self.programs.append(Program(self, self.token, registers, proxied))

    def all_know(self, service, count):
        eventually(PATIENCE_S, lambda: self.assertEqual({one.ask(service)[0] for one in self.programs}, {count}))

    def all_poll(self, times=2):
        before = {one: one.reads for one in self.programs}
        eventually(PATIENCE_S, lambda: self.assertGreaterEqual(min(one.reads - before[one] for one in before), times))

    def all_go_on(self):
        self.register(self.node, "LATE", 1)
        self.all_know("LATE", 1)

    def set_token(self, line):
        self.credentials.lines[self.token] = line
        self.credentials.write()
        self.node.signal(signal.SIGHUP)
        eventually(PATIENCE_S, lambda: self.assertEqual(self.read_as_script().status, 200 if line else 401))

    def read_as_script(self):
        with self.node.connect(token=self.token) as connection:
            headers = {"User-Agent": "python-httpx/0.28.1", "Accept": "*/*", "Accept-Encoding": "gzip, deflate"}
            return connection.exchange("GET", "/eureka/apps/", PROXY_HEADERS | headers)

    def unready_node(self):
        stranger = self.start_node(environment={"MUSTER_CLUSTER_ID": "other"})
        return self.start_node("--peer", f"127.0.0.1:{stranger.port}")

    def test_a_cluster_that_has_lost_its_data(self):
        self.node = self.filled_node()
        # A single node would not protect readers on its own host.
        empty = self.start_node()
        peer = self.start_node("--peer", f"127.0.0.1:{empty.port}")
        eventually(PATIENCE_S, lambda: self.assertEqual(peer.get("/readyz").status, 200))
        self.start_programs()
        self.programs.append(Program(self, self.token, registers=False, proxied=False, own_http_client=True))
        self.all_know("PYTHON", 2)
        self.node = empty
        self.all_poll(1 if INTERVAL_S > 1 else 3)
        self.all_know("SHOP", INSTANCES)
        self.register(empty, "SHOP", INSTANCES - 1)
        self.all_know("SHOP", INSTANCES - 1)
        self.all_go_on()

    def test_a_node_that_is_not_ready(self):
        ready = self.node = self.filled_node()
        self.start_programs()
        self.all_know("PYTHON", 2)
        self.node = self.unready_node()
        self.all_poll()
        self.all_know("SHOP", INSTANCES)
        self.start_programs()
        self.all_poll()
        self.register(ready, "LATE", 1)
        self.node = ready
        self.all_know("LATE", 1)

    def test_a_token_that_is_revoked_for_a_while(self):
        self.node = self.filled_node()
        self.start_programs()
        self.all_know("PYTHON", 2)
        line = self.credentials.lines[self.token]
        self.set_token("")
        self.register(self.node, "SECRET", 1)
        self.all_poll()
        self.all_know("SHOP", INSTANCES)
        self.assertTrue(all(one.ask("SHOP")[1] for one in self.programs), "a client has reported no error")
        self.start_programs()
        self.all_poll()
        self.all_know("SECRET", 0)
        self.assertEqual(len(eureka.ids(self.node, "PYTHON")), 2)
        self.set_token(line)
        self.all_know("SECRET", 1)
        self.all_know("PYTHON", 4)

    def test_a_token_that_may_only_read(self):
        self.token = self.credentials.token("reader", "read")
        self.node = self.filled_node()
        self.start_programs()
        self.all_poll()
        self.all_go_on()
        self.assertEqual(eureka.ids(self.node, "PYTHON"), [])
        self.assertEqual([one.ask("SHOP")[1] > 0 for one in self.programs], [one.registers for one in self.programs])

    def test_a_full_node(self):
        config = f"[limits]\ninstances = {INSTANCES}\n"
        self.node, other = self.filled_node(config), self.start_node(config=config)
        self.register(other, "LATE", INSTANCES)
        self.assertEqual(other.put("/eureka/apps/LATE/i0/status?value=DOWN").status, 200)  # so that the hash differs
        self.start_programs()
        self.all_poll()
        self.node = other
        self.all_know("LATE", INSTANCES)
        self.assertEqual(other.delete("/eureka/apps/LATE/i0").status, 200)
        eventually(PATIENCE_S, lambda: self.assertEqual(len(eureka.ids(other, "PYTHON")), 1))

    def test_a_program_starts_before_its_node(self):
        unready, self.node = self.unready_node(), None
        self.programs.append(Program(self, self.token, registers=True, proxied=False, interval_s=3 * INTERVAL_S))
        self.assertGreater(self.programs[0].ask("SHOP")[1], 0)
        self.node = unready
        self.all_poll()
        self.node = self.filled_node()
        self.all_go_on()

    def test_a_reader_shares_its_address_with_a_program_that_has_just_registered(self):
        self.node = self.unready_node()
        writer = Program(self, self.token, registers=True, proxied=False, should_discover=False)
        writer.ask("SHOP")
        self.programs.append(Program(self, self.token, registers=False, proxied=False))
        self.assertEqual(self.programs[0].source, writer.source)
        self.all_poll()
        self.node = self.filled_node()
        self.all_go_on()

    def test_a_tcp_balancer_gives_only_the_registration_to_a_node_that_refuses_it(self):
        self.node, other = self.filled_node(), self.filled_node()
        full = self.start_node("--peer", f"127.0.0.1:{other.port}", config="[limits]\ninstances = 1\n")
        eventually(PATIENCE_S, lambda: self.assertEqual(full.get("/readyz").status, 200))
        self.programs.append(Program(self, self.token, registers=True, proxied=False))
        self.all_know("PYTHON", 1)
        self.programs[0].registers_at, self.node = full, other
        self.all_poll()
        self.register(other, "LATE", 2)  # with one in place of its own instance, the hash would be the same
        self.all_know("LATE", 2)

    def test_a_registration_that_is_too_large_is_reported(self):
        self.node = self.filled_node("[http]\nbody_bytes = 65536\n")
        self.programs.append(Program(self, self.token, registers=True, proxied=False, metadata={"a": "a" * 70_000}))
        self.all_poll()
        self.assertGreater(self.programs[0].ask("SHOP")[1], 0)
        self.all_go_on()

    def test_a_list_stays_if_a_balancer_gives_its_read_to_a_node_that_is_not_ready(self):
        self.node, unready = self.filled_node(), self.unready_node()
        program = Program(self, self.token, registers=False, proxied=True)
        self.assertEqual(program.ask("SHOP"), (INSTANCES, 0))
        program.next_lists_from += [unready, unready]
        self.register(self.node, "LATE", 1)
        seen = set()

        def finds_the_new_service():
            seen.add(program.ask("SHOP"))
            self.assertEqual(program.ask("LATE")[0], 1)
        eventually(PATIENCE_S, finds_the_new_service)
        self.assertEqual((seen, program.next_lists_from), ({(INSTANCES, 0)}, []))

    def test_rate_limits_and_disabled_deltas(self):
        limits = "[rate_limits]\nreads_per_second = 1\nfull_reads_per_second = 1\n"
        self.node = self.filled_node(limits + "[eureka]\ndelta = false\n")
        self.start_programs()
        self.all_poll(4)
        self.all_go_on()


if __name__ == "__main__":
    unittest.main(warnings="ignore")
