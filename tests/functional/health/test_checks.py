#!/usr/bin/env python3
"""Goal: an instance with a check shows what its check finds, a check goes nowhere else, and no acknowledged
registration is lost.
Method: real nodes check servers of this process every second. The simulator tests faults of the network."""
import os
import signal
import ssl
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
import namespaces
from check_targets import GrpcTarget, HttpTarget, Target
from credentials import Authority
from eureka import read
from musterd import eventually

CONFIG = '[checks]\nallow = ["127.0.0.0/24"]\n'
NO_CHECK = {"address": "192.0.2.5", "port": 5432, "check": {"kind": "none"}}


def path(name):
    return f"/v1/services/db/instances/{name}"


def body(target, kind, **check):
    return {"address": target.address, "port": target.port, "check": {"kind": kind, "interval_s": 1, **check}}


class CheckTest(unittest.TestCase):
    def put(self, node, name, document, status=201):
        reply = node.put(path(name), document)
        self.assertEqual(reply.status, status, reply.text)
        return reply.json()

    def shows(self, node, name, status, result):
        def attempt():
            found = node.get(path(name)).json()
            last = found.get("check", {}).get("last", {})
            self.assertEqual((found.get("status"), last.get("result")), (status, result))
            return found
        return eventually(30, attempt)


class KindsTest(CheckTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(musterd.Daemon(config=CONFIG))

    def server_tls(self, names):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*Authority(self.enterContext(tempfile.TemporaryDirectory())).issue("db"))
        context.set_alpn_protocols(["h2"])
        context.sni_callback = lambda _socket, name, _context: names.append(name)
        return context

    def test_tcp_follows_the_port_for_callers_of_all_apis(self):
        target = Target()
        self.assertEqual(self.put(self.node, "tcp", body(target, "tcp"))["status"], "STARTING")
        self.assertIn("connection refused", self.shows(self.node, "tcp", "DOWN", "refused")["unreachable"]["reason"])
        with target:
            self.assertEqual(self.shows(self.node, "tcp", "UP", "passed")["lease"]["evidence"], "check_passed")
            listed = read(self.node, "DB", "tcp")
            self.assertEqual((listed["status"], listed["leaseInfo"]["durationInSecs"]), ("UP", 90))
            self.assertNotIn("muster-check", listed["metadata"])
        self.shows(self.node, "tcp", "DOWN", "refused")
        self.assertEqual(read(self.node, "DB", "tcp")["status"], "DOWN")

    def test_http_sends_get_follows_no_redirect_and_shows_no_body(self):
        with HttpTarget() as target, HttpTarget() as elsewhere:
            self.put(self.node, "http", {**body(target, "http", path="/health?deep=1"), "host_name": "db.example"})
            self.shows(self.node, "http", "UP", "passed")
            self.assertTrue(target.requests[0].startswith(
                b"GET /health?deep=1 HTTP/1.1\r\nHost: db.example:%d\r\n" % target.port), target.requests[0])
            target.response = b"HTTP/1.1 302 secret\r\nLocation: http://127.0.0.1:%d/\r\n\r\nsecret" % elsewhere.port
            found = self.shows(self.node, "http", "DOWN", "http_status")
            self.assertEqual(found["check"]["last"]["detail"], "HTTP status 302")
            self.assertEqual(elsewhere.requests, [])
            self.assertNotIn("secret", str(found) + self.node.get("/v1/events").text + "".join(self.node.lines))

    def test_http_reads_all_forms_of_a_response(self):
        responses = {b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n": ("UP", "passed"),
                     b"HTTP/1.0 200 OK\r\n\r\n" + b"x" * 500_000: ("UP", "passed"),
                     b"HTTP/1.1 200\r\nContent-Length: 99999999999\r\n\r\n": ("UP", "passed"),
                     b"HTTP/1.1 200 OK\nContent-Type: text/plain\n\nok": ("UP", "passed"),
                     b"HTTP/1.1 100 Continue\r\n\r\n" * 10_000: ("DOWN", "bad_response"),
                     b"-ERR unknown command\r\n": ("DOWN", "bad_response"),
                     b"": ("DOWN", "bad_response"),
                     None: ("DOWN", "timed_out")}
        for number, response in enumerate(responses):
            target = self.enterContext(HttpTarget())
            target.response = response
            self.put(self.node, f"form{number}", body(target, "http"))
        for number, expected in enumerate(responses.values()):
            with self.subTest(number=number):
                self.shows(self.node, f"form{number}", *expected)

    def test_https_uses_the_secure_port_and_names_the_host(self):
        names = []
        with HttpTarget(self.server_tls(names)) as target, HttpTarget() as plain:
            document = {**body(plain, "https"), "secure_port": target.port, "host_name": "db.example."}
            self.put(self.node, "https", document)
            self.shows(self.node, "https", "UP", "passed")
            self.assertEqual((names[0], plain.requests), ("db.example", []))
            self.put(self.node, "not-tls", body(plain, "https"))
            self.shows(self.node, "not-tls", "DOWN", "bad_response")

    def test_grpc_asks_the_health_service(self):
        with GrpcTarget({"": 1, "ill": 2}) as target, GrpcTarget({"": 1}, self.server_tls([])) as secure:
            self.put(self.node, "grpc", body(target, "grpc"))
            self.put(self.node, "ill", body(target, "grpc", service="ill"))
            self.put(self.node, "unknown", body(target, "grpc", service="other"))
            self.put(self.node, "secure", {**body(secure, "grpc"), "port": None, "secure_port": secure.port})
            self.shows(self.node, "grpc", "UP", "passed")
            self.shows(self.node, "ill", "DOWN", "not_serving")
            self.shows(self.node, "unknown", "DOWN", "grpc_status")
            self.shows(self.node, "secure", "UP", "passed")
            self.assertEqual(target.requests[0][b":path"], b"/grpc.health.v1.Health/Check")

    def test_a_name_is_resolved_and_a_document_can_be_sent_back(self):
        with Target() as target:
            named = {**body(target, "tcp"), "address": None, "host_name": "localhost"}
            self.assertEqual(self.put(self.node, "named", named)["address"], "127.0.0.1")
            found = self.shows(self.node, "named", "UP", "passed")
            again = self.put(self.node, "named", found, 200)
            self.assertEqual((again["status"], again["version"]), ("UP", found["version"]))

    def test_of_concurrent_creations_only_one_succeeds(self):
        named = {"host_name": "localhost", "port": 1, "check": {"kind": "none"}}
        for name, document in ("once", NO_CHECK), ("named-once", named):
            connections = [self.enterContext(self.node.connect()) for _ in range(16)]
            with self.subTest(name=name), ThreadPoolExecutor(len(connections)) as pool:
                replies = [pool.submit(one.exchange, "PUT", path(name), {"If-None-Match": "*"}, document)
                           for one in connections]
                self.assertEqual(sorted(reply.result().status for reply in replies), [201] + [412] * 15)

    def test_a_wrong_check_is_refused_with_its_field(self):
        good = {"address": "127.0.0.1", "port": 1}
        for field, document in [("check.kind", {**good, "check": {}}),
                                ("check.kind", {**good, "check": {"kind": "script"}}),
                                ("check.interval_s", {**good, "check": {"kind": "tcp", "interval_s": 0}}),
                                ("check.timeout_s", {**good, "check": {"kind": "tcp", "timeout_s": 31}}),
                                ("check.url", {**good, "check": {"kind": "http", "url": "http://127.0.0.2/"}}),
                                ("check.path", {**good, "check": {"kind": "http", "path": "http://127.0.0.2/"}}),
                                ("check.path", {**good, "check": {"kind": "http", "path": "/ HTTP/1.1\r\nX: y"}}),
                                ("check.path", {**good, "check": {"kind": "http", "path": "/" + "x" * 512}}),
                                ("check.path", {**good, "check": {"kind": "tcp", "path": "/"}}),
                                ("port", {"check": {"kind": "tcp"}}),
                                ("lease", {**good, "check": {"kind": "tcp"}, "lease": {"duration_s": 9}}),
                                ("check", {**good, "address": "127.0.1.1", "check": {"kind": "tcp"}})]:
            with self.subTest(document=document):
                self.assertEqual(self.put(self.node, "wrong", document, 400)["field"], field)
        self.assertEqual(self.node.get(path("wrong")).status, 404)


class NamesTest(CheckTest):
    """The node has an /etc/hosts of its own, and asks no name server."""

    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hosts = folder / "hosts"
        self.point_to("127.0.0.2")
        (folder / "nsswitch.conf").write_text("hosts: files\n")
        (folder / "host.conf").write_text("multi on\n")
        script = 'mount --bind "$0" /etc && exec "$@"'
        wrapper = [*namespaces.unshare("--mount"), "sh", "-c", script, str(folder)]
        self.node = self.enterContext(cluster.Node(cluster.free_port(), config=CONFIG, wrapper=wrapper))

    def point_to(self, *addresses):
        self.hosts.with_suffix(".new").write_text("".join(f"{address} db.test\n" for address in addresses))
        self.hosts.with_suffix(".new").replace(self.hosts)

    def register(self, name, port, kind, status=201):
        document = {"host_name": "db.test", "port": port, "check": {"kind": kind, "interval_s": 1}}
        return self.put(self.node, name, document, status)

    def test_an_instance_gets_the_address_of_its_name_at_which_it_listens(self):
        self.point_to("127.0.0.2", "127.0.0.3")
        for address in "127.0.0.2", "127.0.0.3":
            with Target(address=address) as target:
                self.register(address, target.port, "tcp")
                self.assertEqual(self.shows(self.node, address, "UP", "passed")["address"], address)

    def test_a_name_is_never_followed_out_of_the_allowed_networks(self):
        with Target(address="127.0.1.2") as outside:
            self.register("d", outside.port, "tcp")
            self.point_to("127.0.0.2", outside.address)
            self.shows(self.node, "d", "DOWN", "refused")
            self.point_to(outside.address)
            self.assertEqual(self.shows(self.node, "d", "DOWN", "name_not_allowed")["address"], "127.0.0.2")
            for kind in "tcp", "none":
                self.assertIn("checks.allow", self.register("new", outside.port, kind, 400)["detail"])
            self.assertEqual(outside.requests, [])

    def test_the_kind_none_follows_its_name_and_connects_to_nothing(self):
        with Target(address="127.0.0.3") as target:
            self.assertEqual(self.register("d", target.port, "none")["status"], "UP")
            self.point_to(target.address)
            eventually(30, lambda: self.assertEqual(self.node.get(path("d")).json()["address"], target.address))
            self.assertEqual(target.requests, [])


class SettingsTest(CheckTest):
    def test_nothing_is_checked_by_default_and_loopback_only_if_it_is_named(self):
        for config in "", '[checks]\nallow = ["0.0.0.0/0", "::/0"]\n':
            with self.subTest(config=config), musterd.Daemon(config=config) as node, Target() as target:
                for document in body(target, "tcp"), {**body(target, "tcp"), "address": None, "host_name": "localhost"}:
                    self.assertIn("checks.allow", self.put(node, "d", document, 400)["detail"])
                self.assertEqual(self.put(node, "d", NO_CHECK)["status"], "UP")
                self.assertEqual(target.requests, [])

    def test_the_number_has_a_limit(self):
        with musterd.Daemon(config="[limits]\nchecked_instances = 1\n") as node:
            self.put(node, "a", NO_CHECK)
            self.assertEqual(self.put(node, "b", NO_CHECK, 507)["limit"], "limits.checked_instances")
            self.put(node, "a", {**NO_CHECK, "port": 1}, 200)
            self.assertIn(b"\nmuster_checked_instances 1\n", node.get("/metrics").raw)


class ClusterTest(CheckTest):
    def test_every_node_shows_who_saw_a_failure_and_a_takeover_keeps_it(self):
        target = Target()
        with cluster.Cluster(config=CONFIG) as nodes:
            self.put(nodes[0], "d", body(target, "tcp"))

            def confirmed_at(node):
                found = self.shows(node, "d", "DOWN", "refused")["check"]["last"]
                self.assertLess({found["node"], found["confirmed_by"]}, {each.address for each in nodes})
                return found
            for node in nodes:
                last = eventually(30, lambda node=node: confirmed_at(node))
            next(node for node in nodes if node.address == last["node"]).crash()
            survivor = next(node for node in nodes if not node.down())
            events = survivor.get("/v1/events?service=db").json()["events"]
            eventually(30, lambda: self.assertNotEqual(survivor.get(path("d")).json()["check"]["last"]["node"],
                                                       last["node"]))
            self.assertEqual(survivor.get("/v1/events?service=db").json()["events"], events)
            self.put(survivor, "while-a-node-is-dead", NO_CHECK)
            with target:
                self.shows(survivor, "d", "UP", "passed")

    def test_acknowledged_writes_survive_a_crash_of_all_nodes(self):
        for count in 1, 3:
            with self.subTest(nodes=count), cluster.Cluster(count) as nodes:
                for life in range(3):
                    self.put(nodes[life % count], f"gone{life}", NO_CHECK)
                    self.assertEqual(nodes[life % count].delete(path(f"gone{life}")).status, 204)
                    self.put(nodes[0], f"kept{life}", NO_CHECK)
                    self.assertEqual(nodes[0].put(path(f"kept{life}") + "/drain", {}).status, 200)
                    for node in nodes:
                        node.signal(signal.SIGKILL)
                    nodes.together(cluster.Node.kill)
                    nodes.together(cluster.Node.restart)
                    expected = [[f"kept{number}" for number in range(life + 1)]] * count
                    eventually(30, lambda ids=expected: self.assertEqual([node.ids("db") for node in nodes], ids))
                    self.assertEqual(nodes[0].get(path(f"kept{life}")).json()["status"], "OUT_OF_SERVICE")


class FullDiskTest(CheckTest):
    def setUp(self):
        self.node = self.enterContext(cluster.small_disk(cluster.free_port(), 1, ""))
        self.put(self.node, "before", NO_CHECK)
        self.put(self.node, "cancelled", NO_CHECK)
        with open(self.node.inside("data/ballast"), "wb", buffering=0) as file, self.assertRaises(OSError):
            while file.write(b"x" * 4096):
                pass

    def test_it_refuses_only_registrations_with_a_check(self):
        node = self.node
        for name in "first", "second":
            self.assertIn("full disk", self.put(node, name, {**NO_CHECK, "incarnation": 7}, 507)["detail"])
        self.assertNotIn("first", node.get("/v1/events").text)
        self.put(node, "leased", {"port": 1})
        self.assertEqual(node.delete(path("cancelled")).status, 507)
        self.assertEqual(node.ids("db"), ["before", "leased"])
        self.assertIn("No space left", str(node.get("/v1/node").json()["warnings"]))
        self.assertIn("cannot use its checked file", node.get("/v1/alerts").text)
        self.assertIn('muster_file_error{file="checked"} 1', node.get("/metrics").text)
        os.unlink(node.inside("data/ballast"))
        eventually(30, lambda: self.put(node, "first", {**NO_CHECK, "incarnation": 7}))

    def test_a_refused_change_has_no_effect(self):
        self.put(self.node, "before", {**NO_CHECK, "port": 1}, 507)
        self.assertEqual(self.node.get(path("before")).json()["port"], NO_CHECK["port"])
        os.unlink(self.node.inside("data/ballast"))
        eventually(30, lambda: self.assertNotIn("No space left", str(self.node.get("/v1/node").json()["warnings"])))


if __name__ == "__main__":
    musterd.main()
