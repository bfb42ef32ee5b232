#!/usr/bin/env python3
"""Goal: `cluster.allow` keeps out nodes that know the secret, and the audit log has each new node and each change of a
token. Method: nodes listen on several loopback addresses. All of their calls come from 127.0.0.1."""
import contextlib
import hashlib
import json
import select
import signal
import socket
import socketserver
import sys
import tempfile
import threading
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd

# isort: split
from credentials import Credentials

SECRET = 'cluster.secret = "the secret of this test"\n'


def soon(check: Callable[[], object]) -> None:
    musterd.eventually(60, check)


@contextlib.contextmanager
def forwarding_proxy(port: int, client: str) -> Iterator[str]:
    """Yields the address of a proxy that says that its requests come from `client`."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
                head = self.request.recv(65536)
                node.sendall(head.replace(b"\r\n", f"\r\nX-Forwarded-For: {client}\r\n".encode(), 1))
                while data := (source := select.select([node, self.request], [], [])[0][0]).recv(65536):
                    (self.request if source is node else node).sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


class NodesTest(unittest.TestCase):
    def node(self, config: str = "", peers: tuple[str, ...] = (), host: str = "127.0.0.1",
             port: int = 0) -> cluster.Node:
        node = cluster.Node(port or cluster.free_port(), peers=peers, config=SECRET + config)
        node.host, node.listen = host, f"{host}:{node.port}"
        self.addCleanup(node.clean)
        self.addCleanup(node.kill)
        node.start(wait_ready=False)
        return node

    def reload(self, node: cluster.Node, config: str) -> None:
        node.write_config(SECRET + config)
        node.signal(signal.SIGHUP)

    def links(self, node: cluster.Node) -> int:
        return sum(peer["linked"] for peer in node.peers()["peers"])

    def refuses(self, node: cluster.Node, reason: str) -> None:
        soon(lambda: self.assertIn(reason, json.dumps(node.peers())))
        self.assertEqual(self.links(node), 0)


class Networks(NodesTest):
    def test_a_caller_from_elsewhere_learns_why_and_joins_after_a_reload(self) -> None:
        called = self.node('cluster.allow = ["192.0.2.0/24", "::/0"]\n')
        caller = self.node(peers=(called.address,))
        for node in (called, caller):
            self.refuses(node, "127.0.0.1 is not in cluster.allow of the refusing node")
        self.assertRegex(called.get("/metrics").text, r'muster_peer_refusals_total\{cause="network"\} [1-9]')
        self.reload(called, 'cluster.allow = ["127.0.0.0/24"]\n')
        soon(lambda: called.linked_to(1))

    def test_a_node_links_to_no_listed_peer_elsewhere(self) -> None:
        far = self.node(host="127.0.9.1")
        caller = self.node('cluster.allow = ["127.0.0.0/24"]\n', peers=(far.listen,))
        self.refuses(caller, "127.0.9.1 is not in cluster.allow")
        self.assertEqual(far.peers()["peers"], [])

    def test_a_reload_ends_the_links_of_both_directions(self) -> None:
        for side in (0, 1):
            called = self.node()
            pair = called, self.node(peers=(called.address,))
            soon(lambda called=called: self.assertEqual(self.links(called), 1))
            self.reload(pair[side], 'cluster.allow = ["192.0.2.1"]\n')
            for node in pair:
                soon(lambda node=node: self.assertEqual(self.links(node), 0))
                self.refuses(node, "is not in cluster.allow")

    def test_a_node_recognises_itself_outside_the_networks(self) -> None:
        port = cluster.free_port()
        node = self.node('cluster.allow = ["192.0.2.1"]\n', peers=(f"127.0.0.1:{port}",), port=port)
        soon(lambda: self.assertEqual(node.entry(node.address)["state"], "ourselves"))
        soon(lambda: node.linked_to(0))

    def test_behind_a_proxy_the_client_counts(self) -> None:
        trusted = 'http.trusted_proxies = ["127.0.0.1"]\n'
        for config, client, refusal in ((trusted, "192.0.2.7", ""), (trusted, "198.51.100.1", "198.51.100.1 is not in"),
                                        ("", "192.0.2.7", "needs the address behind the proxy")):
            called = self.node('cluster.allow = ["192.0.2.0/24", "127.0.0.1"]\n' + config)
            self.node(peers=(self.enterContext(forwarding_proxy(called.port, client)),))
            if refusal:
                self.refuses(called, refusal)
            else:
                soon(lambda called=called: called.linked_to(1))


class AuditLog(NodesTest):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "audit"
        self.config = f'audit.file = "{self.file}"\n'

    def lines(self, event: str) -> list[dict[str, Any]]:
        text = self.file.read_text(encoding="utf-8") if self.file.exists() else ""
        return [line for line in map(json.loads, text.split("\n")[:-1]) if line["event"] == event]

    def test_each_change_of_a_token_has_one_line(self) -> None:
        expected = [("found", "admin", True)]

        def expect(*more: tuple[str, str, bool]) -> None:
            expected.extend(more)
            soon(lambda: self.assertCountEqual(
                [(line["action"], line["identity"], line["at_start"]) for line in self.lines("token")], expected))

        credentials = Credentials(self.folder)
        node = self.enterContext(cluster.Node(cluster.free_port(), config=self.config, credentials=credentials))
        first, second = credentials.token("shop", "read"), credentials.token("shop", "read")
        expect(("added", "shop", False), ("added", "shop", False))
        credentials.lines[first] += " operate from:10.0.0.0/8 expires:2999-01-01"
        credentials.lines[second] += "  # only a comment"
        credentials.write()
        expect(("changed", "shop", False))
        line = self.lines("token")[-1]
        self.assertEqual((line["roles"], line["networks"], line["expires_at"], line["before"]["roles"]),
                         (["operate", "read"], ["10.0.0.0/8"], "2999-01-01T00:00:00.000Z", ["read"]))
        credentials.revoke(second)
        expect(("removed", "shop", False))
        node.stop()
        credentials.revoke(first)
        credentials.token("late", "operate")
        for _ in range(2):
            node.restart()
            node.stop()
        expect(("removed", "shop", True), ("added", "late", True))
        record = Path(node.data_dir, "audited-access")
        stored = self.file.read_text(encoding="utf-8") + record.read_text(encoding="utf-8")
        for token in (first, second):
            self.assertNotIn(token, stored)
            self.assertNotIn(hashlib.sha256(token.encode()).hexdigest()[:10], stored)
        record.write_text('{"nodes": 1', encoding="utf-8")
        node.restart()
        expect(("found", "admin", True), ("found", "late", True))

    def test_the_line_of_a_token_survives_a_full_queue(self) -> None:
        credentials = Credentials(self.folder)
        config = self.config + "memory.limit_bytes = 134217728\nrate_limits.writes_per_second = 0\n"
        node = self.enterContext(cluster.Node(cluster.free_port(), config=config, credentials=credentials))
        soon(lambda: self.assertTrue(self.lines("token")))
        self.file.unlink()
        self.file.mkdir()
        with node.connect() as connection:
            while "muster_audit_dropped_total 0\n" in node.get("/metrics").text:
                for port in range(1, 500):
                    connection.exchange("PUT", f"/v1/services/{'s' * 200}/instances/{'i' * 200}", {}, {"port": port})
        credentials.token("late", "read")
        node.wait_for_log("read the tokens file.* tokens=2")
        self.file.rmdir()
        soon(lambda: self.assertEqual([line["identity"] for line in self.lines("token")], ["late"]))
        self.assertTrue(self.lines("gap"))

    def test_a_node_has_a_line_only_for_its_first_link(self) -> None:
        own = self.node(self.config)
        other = self.node(peers=(own.address,))
        for restarting in (other, own):
            soon(lambda: own.linked_to(1))
            restarting.stop()
            restarting.restart()
        soon(lambda: own.linked_to(1))
        own.stop()
        line, = self.lines("peer")
        self.assertEqual((line["action"], line["peer"], line["address"], line["serves_at"], line["dialed"]),
                         ("linked", other.wait_for_log(r"starting .* node=(\w+)")[1], "127.0.0.1",
                          other.address, False))

    def test_a_known_node_at_another_address_has_a_line(self) -> None:
        own = self.node(self.config)
        other = self.node(peers=(own.address,))
        soon(lambda: own.linked_to(1))
        other.stop()
        moved = cluster.Node(cluster.free_port(), peers=(own.address,), config=SECRET)
        moved.data_dir = other.data_dir
        self.enterContext(moved)
        soon(lambda: self.assertEqual([line["serves_at"] for line in self.lines("peer")],
                                      [other.address, moved.address]))
        self.assertEqual(len({line["peer"] for line in self.lines("peer")}), 1)

    def test_a_node_that_is_refused_for_its_network_has_a_line(self) -> None:
        own = self.node(self.config + 'cluster.allow = ["192.0.2.1"]\n')
        self.node(peers=(own.address,))
        soon(lambda: self.assertEqual({(line["action"], line["address"]) for line in self.lines("peer")},
                                      {("refused", "127.0.0.1")}))


if __name__ == "__main__":
    musterd.main()
