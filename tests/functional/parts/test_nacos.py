#!/usr/bin/env python3
"""Goal: Nacos's clients share a cluster with those of the other APIs, and survive the loss of a node.
Method: real daemons, and a small gRPC client. tests/unit/api/nacos has the single rules."""
import contextlib
import json
import socket
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import http_exchange
import musterd
import secured  # also adds tests/support to the path
from check_targets import HttpTarget, Target
from musterd import eventually
from nacos_grpc import NacosConnection

NACOS = '[nacos]\nlisten = "127.0.0.1:0"\n'
SOON_S = 20  # far less than the lease


def ports(node):
    return [int(port) for port in node.wait_for_log(r"nacos address=\S+ http_port=(\d+) grpc_port=(\d+)").groups()]


def register(client, service, port, headers=None, **names):
    body = {"serviceName": service, "type": "registerInstance", "instance": {"ip": "127.0.0.1", "port": port}, **names}
    return client.call("InstanceRequest", body, headers)[1]


def wait_for_hosts(client, wanted):
    """Confirms pushes until one has these pairs of port and health. Returns the pushes before it."""
    earlier = []
    while True:
        kind, body = client.receive()
        client.send(kind.replace("Request", "Response"), {"requestId": body["requestId"]})
        if kind == "NotifySubscriberRequest":
            hosts = sorted((host["port"], host["healthy"]) for host in body["serviceInfo"]["hosts"])
            if hosts == sorted(wanted):
                return earlier
            earlier.append(hosts)
            assert len(earlier) < 10, earlier


class Clustered(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(cluster.Cluster(3, config=NACOS))

    def connect(self, number):
        return self.enterContext(NacosConnection(ports(self.nodes[number])[1])).set_up()

    def subscriber(self, number, service):
        client = self.connect(number)
        _, response = client.call("SubscribeServiceRequest", {"serviceName": service, "subscribe": True})
        self.assertTrue(response["success"])
        return client

    def service_port(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        return listener, listener.getsockname()[1]

    def test_all_apis_and_nodes_share_a_service_and_its_instance_outlives_nodes(self):
        first, second, third = self.nodes
        (_, port), (_, eureka_port), (_, http_port) = (self.service_port() for _ in range(3))
        subscriber = self.subscriber(2, "Orders")
        self.assertTrue(register(self.connect(0), "Orders", port)["success"])
        wait_for_hosts(subscriber, [(port, True)])
        listed = third.get("/eureka/vips/Orders", accept="application/json").json()["applications"]["application"]
        self.assertEqual([(one["ipAddr"], one["port"]["$"]) for one in listed[0]["instance"]], [("127.0.0.1", port)])
        self.assertEqual(third.ids("orders"), [f"127.0.0.1:{port}"])

        instance = {"instanceId": "e", "app": "ORDERS", "hostName": "localhost", "ipAddr": "127.0.0.1", "status": "UP",
                    "port": {"$": eureka_port, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"}}
        reply = second.post("/eureka/apps/ORDERS", {"instance": instance}, content_type="application/json")
        self.assertEqual(reply.status, 204)
        both = [(port, True), (eureka_port, True)]
        wait_for_hosts(subscriber, both)

        first.crash()
        register(self.connect(1), "Orders", port)
        second.stop()
        moved = self.connect(2)
        register(moved, "Orders", port)
        with http_exchange.Connection(ports(third)[0]) as connection:
            target = f"/nacos/v1/ns/instance?serviceName=Orders&ip=127.0.0.1&port={http_port}"
            self.assertEqual(connection.exchange("POST", target, {}).text, "ok")
        for hosts in wait_for_hosts(subscriber, [*both, (http_port, True)]):
            self.assertEqual(hosts, sorted(both))

    def test_subscribers_and_pollers_are_listed_as_watchers(self):
        for _ in range(2):
            self.subscriber(0, "Orders")
        self.subscriber(0, "carts")
        register(self.connect(0), "Orders", 0)
        self.assertEqual(self.nodes[0].get("/v1/services/orders").status, 200)
        with http_exchange.Connection(ports(self.nodes[1])[0]) as connection:
            reply = connection.exchange("GET", "/nacos/v1/ns/instance/list?serviceName=Orders", {"User-Agent": "old"})
            self.assertEqual(reply.status, 200)
        listed = self.nodes[2].get("/v1/watchers?service=orders").json()
        rows = [(row["client"], row["kind"], row["count"]) for row in listed["watchers"]]
        self.assertIn(("tests", "stream", 2), rows)
        self.assertIn(("old", "poll", 1), rows)
        self.assertEqual((len(rows), listed["total"], listed["identities"]), (3, 4, [{"identity": None, "count": 4}]))
        first = self.nodes[0].get("/v1/watchers?service=orders&limit=1").json()
        self.assertEqual((len(first["watchers"]), first["total"], first["truncated"]), (1, 4, True))

    def test_a_crash_is_pushed_but_a_lost_connection_alone_changes_nothing(self):
        (listener, crashing), (_, running) = self.service_port(), self.service_port()
        subscriber, clients = self.subscriber(1, "orders"), [self.connect(0), self.connect(0)]
        register(clients[0], "orders", running)
        register(clients[1], "orders", crashing)
        wait_for_hosts(subscriber, [(crashing, True), (running, True)])
        listener.settimeout(SOON_S)
        for _ in ("the home node", "its witness"):
            with listener.accept()[0] as probe, contextlib.suppress(ConnectionResetError):
                probe.recv(1)  # a port that closes connections at once counts as closed
        self.nodes.wait_equal()
        listener.close()
        for client in clients:
            client.close()
        wait_for_hosts(subscriber, [(running, True)])

    def test_an_address_stays_while_a_worker_at_another_node_holds_it(self):
        _, port = self.service_port()
        staying, leaving = self.connect(0), self.connect(1)
        for worker in staying, leaving:
            register(worker, "orders", port)
            self.nodes.wait_equal()
        with ThreadPoolExecutor() as pool:
            left = pool.submit(register, leaving, "orders", port, type="deregisterInstance")
            kind, body = staying.receive()
            self.assertEqual(kind, "ClientDetectionRequest")
            staying.send("ClientDetectionResponse", {"requestId": body["requestId"]})
            self.assertTrue(left.result()["success"])
        self.nodes.wait_equal()
        for node in self.nodes:
            self.assertEqual((node.ids("orders"), node.causes("orders", "cancelled")), ([f"127.0.0.1:{port}"], []))
        register(staying, "orders", port, type="deregisterInstance")
        self.assertEqual(self.nodes[0].ids("orders"), [])

    def test_a_mark_outlasts_a_restart_of_its_instance_at_another_node(self):
        _, port = self.service_port()
        target = f"/nacos/v2/ns/instance?serviceName=orders&ip=127.0.0.1&port={port}"
        for number, method, more in (0, "POST", ""), (1, "PUT", "&enabled=false"), (0, "DELETE", ""), (2, "POST", ""):
            with http_exchange.Connection(ports(self.nodes[number])[0]) as connection:
                self.assertEqual(connection.exchange(method, target + more, {}).json()["code"], 0)
            self.nodes.wait_equal()
        listed = self.nodes[1].get("/v1/services/orders").json()["instances"]
        self.assertEqual([one["status"] for one in listed], ["OUT_OF_SERVICE"])

    def test_an_isolated_node_evicts_dead_instances_unless_their_clients_may_have_left_it(self):
        node = self.nodes[0]
        for other in self.nodes[1:]:
            other.crash()
        eventually(SOON_S, lambda: self.assertIn("muster-isolated", node.get("/v1/services").headers), "the isolation")
        # The native client has the metadata of a Nacos instance, as if it had copied one.
        native = {"lease": {"interval_s": 1, "duration_s": 2}, "metadata": {"nacos-name": "orders"}}
        self.assertEqual(node.put("/v1/services/orders/instances/native", native).status, 201)
        lease = json.dumps({"preserved.heart.beat.interval": "1000", "preserved.heart.beat.timeout": "4000"})
        with http_exchange.Connection(ports(node)[0]) as connection:
            target = f"/nacos/v1/ns/instance?serviceName=orders&ip=127.0.0.1&port=0&metadata={quote(lease)}"
            self.assertEqual(connection.exchange("POST", target, {}).text, "ok")
        eventually(SOON_S, lambda: self.assertEqual(node.ids("orders"), ["native"]), "the eviction")


class Persistent(unittest.TestCase):
    CONFIG = NACOS + '[checks]\nallow = ["127.0.0.0/24"]\n'

    def ask(self, node, method, path, query=""):
        with http_exchange.Connection(ports(node)[0]) as connection:
            reply = connection.exchange(method, f"/nacos/v2/ns/{path}?serviceName=db&{query}", {})
        self.assertEqual(reply.status, 200, reply.text)
        return reply.json()["data"]

    def lists(self, node, wanted):
        def attempt():
            hosts = self.ask(node, "GET", "instance/list")["hosts"]
            self.assertCountEqual([(host["ip"], host["port"], host["healthy"]) for host in hosts], wanted)
        eventually(30, attempt)

    def test_it_survives_a_crash_of_all_nodes_and_follows_its_port(self):
        nodes = self.enterContext(cluster.Cluster(2, config=self.CONFIG))
        named, plain = self.enterContext(Target()), Target()
        with plain:
            self.ask(nodes[0], "POST", "instance", f"ip=localhost&port={named.port}&ephemeral=false&healthy=false")
            with NacosConnection(ports(nodes[1])[1]) as client:
                body = {"serviceName": "db", "type": "registerInstance",
                        "instance": {"ip": plain.address, "port": plain.port, "ephemeral": False}}
                self.assertTrue(client.set_up().call("PersistentInstanceRequest", body)[1]["success"])
            for node in nodes:
                node.crash()
            nodes.together(cluster.Node.restart)
            self.lists(nodes[0], [("localhost", named.port, True), (plain.address, plain.port, True)])
        self.lists(nodes[0], [("localhost", named.port, True)])
        self.assertEqual(self.ask(nodes[0], "GET", "catalog/instances", "healthyOnly=false")["count"], 1)
        self.ask(nodes[0], "DELETE", "instance", f"ip=localhost&port={named.port}&ephemeral=false")
        self.lists(nodes[1], [(plain.address, plain.port, False)])

    def test_the_checker_of_its_cluster_sends_requests(self):
        node, target = self.enterContext(musterd.Daemon(config=self.CONFIG)), self.enterContext(HttpTarget())
        target.response = b"HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"
        self.ask(node, "POST", "instance", f"ip={target.address}&port={target.port}&ephemeral=false")
        checker = quote(json.dumps({"type": "HTTP", "path": "/up", "headers": "Probe:nacos"}))
        with http_exchange.Connection(ports(node)[0]) as connection:
            path = "/nacos/v1/ns/cluster?serviceName=db&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true"
            self.assertEqual(connection.exchange("PUT", f"{path}&healthChecker={checker}", {}).text, "ok")
        self.lists(node, [(target.address, target.port, False)])
        self.assertRegex(target.requests[-1], rb"(?s)^GET /up HTTP.*\r\nProbe:nacos\r\n")


class Secured(secured.SecuredTest):
    def test_tls_roles_audit_and_metrics_apply(self):
        node, tls = self.start(NACOS), self.credentials.authority.context
        http_port, grpc_port = ports(node)
        token = self.credentials.token("shop", "register:dev@@*")
        with http_exchange.Connection(http_port, tls=tls()) as connection:
            def log_in():
                reply = connection.exchange("POST", f"/nacos/v1/auth/users/login?username=a&password={token}", {})
                self.assertEqual(reply.status, 200)
                return {"accessToken": reply.json()["accessToken"]}
            headers = eventually(SOON_S, log_in)
            services = connection.exchange("GET", f"/nacos/v1/ns/service/list?accessToken={token}", {})
            self.assertEqual(services.status, 403)
        client = self.enterContext(NacosConnection(grpc_port, tls())).set_up()
        self.assertEqual(register(client, "orders", 0, headers)["errorCode"], 403)
        self.assertTrue(register(client, "orders", 0, headers, namespace="dev")["success"])
        self.audited(event="refused", identity="shop", path="/InstanceRequest")
        self.audited(event="allowed", identity="shop", action="register", service="dev@@default_group@@orders")
        self.assertNotIn(token, json.dumps([self.audit(), node.lines]))
        self.assertEqual(self.metric('muster_nacos_requests_total{type="InstanceRequest"}'), 2)
        self.assertEqual(self.metric("muster_nacos_instances"), 1)
        self.credentials.revoke(token)
        client.wait_closed()


class Settings(unittest.TestCase):
    def test_a_wrong_or_unprotected_address_is_refused(self):
        for address, cause in [("0.0.0.0:0", "nacos.listen: 0.0.0.0:0 can be reached from other machines"),
                               ("127.0.0.1:65000", "at most 64535"), ("8848", "must be HOST:PORT")]:
            result = subprocess.run([musterd.binary(), "--check-config", "--nacos-listen", address], env={}, text=True,
                                    capture_output=True, timeout=musterd.START_SECONDS, check=False)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(cause, result.stderr)


if __name__ == "__main__":
    musterd.main()
