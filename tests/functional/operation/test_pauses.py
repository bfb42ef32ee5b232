#!/usr/bin/env python3
"""Goal: a node that wakes from a pause executes the writes whose senders still wait, and no others.
Method: requests arrive while a real node is stopped. Each has a service of its own."""
import contextlib
import re
import socket
import struct
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("functional", "compatibility", "support")]

import cluster
import eureka
import musterd
import nacos_grpc
import nacos_port
from consul_calls import Consul, consul_port
from credentials import Credentials
from http_exchange import Connection
from servers import Nginx

CONFIG = nacos_port.CONFIG + '[consul]\nlisten = "127.0.0.1:0"\n[checks]\nallow = ["127.0.0.1/32"]\n'
PAUSE_SECONDS = 1.2
ABANDONED = "muster_http_connections_abandoned_total"


def register(connection: Connection, service: str, body: object = None) -> None:
    connection.send("PUT", f"/v1/services/{service}/instances/i", {"Content-Type": "application/json"}, body or "{}")


def stop_sending(connection: Connection) -> None:
    socket.socket.shutdown(connection.socket, socket.SHUT_WR)  # the method of an SSLSocket would end TLS


class PausedNode(unittest.TestCase):
    def start(self, **options: object) -> cluster.Node:
        self.node = self.enterContext(cluster.Node(cluster.free_port(), config=CONFIG, **options))
        return self.node

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        with self.node.frozen():
            state = Path(f"/proc/{self.node.process.pid}/status")
            musterd.eventually(10, lambda: self.assertIn("(stopped)", state.read_text(encoding="utf-8")))
            yield
            time.sleep(PAUSE_SECONDS)

    def await_metric(self, name: str, value: int) -> None:
        musterd.eventually(10, lambda: self.assertEqual(
            re.findall(rf"\n{name} (\d+)", self.node.get("/metrics").text), [str(value)]))

    def services(self) -> set[str]:
        return {one["service"] for one in self.node.get("/v1/instances").json()["instances"]}


class Direct(PausedNode):
    def check_kept_connections(self) -> None:
        names = "closes", "resets", "pipelines", "large", "waits", "stops-sending", "later"
        clients = {name: self.enterContext(self.node.connect()) for name in names}
        for client in clients.values():
            client.exchange("GET", "/healthz")
        later = clients.pop("later")
        clients["resets"].socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        with self.paused():
            clients["pipelines"].send("GET", "/healthz")
            register(clients["large"], "padded", "{}" + " " * 300_000)
            for name, client in clients.items():
                register(client, name)
                register(client, name + "-2")
            stop_sending(clients["stops-sending"])
            for name in names[:4]:
                clients[name].close()
        for name in ("waits", "stops-sending") * 2:
            self.assertEqual(clients[name].read().status, 201)
        register(later, "later")
        later.close()
        served = {"waits", "waits-2", "stops-sending", "stops-sending-2", "later"}
        musterd.eventually(10, lambda: self.assertEqual(self.services(), served))

    def test_kept_connections(self) -> None:
        self.start()
        self.check_kept_connections()

    def test_kept_connections_with_tls(self) -> None:
        self.start(credentials=Credentials(self.enterContext(tempfile.TemporaryDirectory())))
        self.check_kept_connections()

    def test_new_connections_at_each_port(self) -> None:
        node = self.start()
        eureka.register(node, "stays", "i")
        consul = Consul(consul_port(node))
        consul.register("fails", Check={"TTL": "1h"})
        nacos = nacos_port.ports(node)[0]
        writes = [(node.port, "DELETE", "/eureka/apps/stays/i"),
                  (node.port, "PUT", "/eureka/apps/stays/i/status?value=DOWN"),
                  (node.port, "PUT", "/v1/services/stays/instances/i/drain"),
                  (consul.port, "PUT", "/v1/agent/check/pass/service:fails"),
                  (consul.port, "PUT", "/v1/agent/service/deregister/fails"),
                  (nacos, "POST", nacos_port.INSTANCE + "?serviceName=new&ip=127.0.0.1&port=1")]
        heartbeats = [(node.port, "PUT", "/eureka/apps/stays/i"),
                      (node.port, "PUT", "/v1/services/stays/instances/i/renew")]
        with self.paused():
            for port, method, target in writes + heartbeats:
                with Connection(port) as client:
                    client.send(method, target)
            old = self.enterContext(node.connect())
            old.send_bytes(b"DELETE /eureka/apps/unknown/i HTTP/1.0\r\n\r\n")
            stop_sending(old)
        with old.socket.makefile("rb") as response:
            self.assertEqual(response.readline(), b"HTTP/1.1 404 Not Found\r\n")
        self.await_metric(ABANDONED, len(writes + heartbeats))
        self.await_metric("muster_renewals_total", 0)
        self.assertEqual({one["service"]: one["status"] for one in node.get("/v1/instances").json()["instances"]},
                         {"stays": "UP", "fails": "DOWN"})

    def test_a_node_that_has_had_no_connection(self) -> None:
        self.start().crash()
        self.node.restart(wait_ready=False)
        with self.paused(), self.node.connect() as client:
            register(client, "new")
        self.await_metric(ABANDONED, 1)

    def test_grpc(self) -> None:
        def begin(client: nacos_grpc.NacosConnection, service: str, padding: str = "") -> int:
            body = {"serviceName": service, "type": "registerInstance", "padding": padding,
                    "instance": {"ip": "127.0.0.1", "port": 1, "ephemeral": False}}
            call = client.begin(nacos_grpc.UNARY)
            client.write(call, nacos_grpc.write_payload("PersistentInstanceRequest", body), last=True)
            return call

        node = self.start()
        closes, resets, stays = (self.enterContext(nacos_port.connect(node)).set_up() for _ in range(3))
        with self.paused():
            begin(closes, "closes")
            closes.close()
            begin(resets, "resets")
            resets.reset()
            cancelled, awaited = begin(stays, "cancels"), begin(stays, "waits", "x" * 40_000)
            stays.http2.reset_stream(cancelled)
            stays.flush()
        stays.read(awaited)
        self.await_metric(ABANDONED, 2)
        self.assertEqual(self.services(), {"waits"})


class BehindNginx(PausedNode):
    def test_the_client_or_the_proxy_gives_up(self) -> None:
        upstream = f"proxy_pass http://127.0.0.1:{self.start().port};"
        proxy = self.enterContext(Nginx(self.enterContext(tempfile.TemporaryDirectory()), locations=f"""
            location / {{ {upstream} }}
            location /v1/services/times-out {{ {upstream} proxy_read_timeout 200ms; }}"""))
        clients = {name: self.enterContext(Connection(proxy.port)) for name in ("closes", "waits", "times-out")}
        with self.paused():
            for name, client in clients.items():
                register(client, name)
            self.assertEqual(clients["times-out"].read().status, 504)
            clients["closes"].close()
        self.assertEqual(clients["waits"].read().status, 201)
        self.await_metric(ABANDONED, 2)
        self.assertEqual(self.services(), {"waits"})


if __name__ == "__main__":
    musterd.main()
