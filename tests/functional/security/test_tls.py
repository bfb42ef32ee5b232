#!/usr/bin/env python3
"""Goal: TLS protects clients and links against somebody on the network, and certificates change without an outage.
Method: real daemons, and attackers who downgrade, record, replay and relay."""
import contextlib
import os
import re
import select
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from cable import Cable
from musterd import eventually
from secured import INSTANCE, SOON_S, SecuredTest
from credentials import FAKETIME, Authority, replace  # secured has set the path

DAY_S = 86_400
SECRET = '[cluster]\nsecret = "the secret of this cluster"\n'
UPGRADE = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
WELCOME_FRAME = b"\x82\x91\0\0\0\0" b"\x0d\0\0\0" b"\xa1\x63say\x67welcome"  # skips the hello and the proof


class TlsProxy(Cable):
    """Ends TLS on both sides. It serves a connection in one thread, since two must not share a TLS socket."""

    def __init__(self, port, as_server, as_client):
        self.as_server, self.as_client = as_server, as_client
        super().__init__(port)

    def forward(self, client, server):
        with (self.as_server.wrap_socket(client.dup(), server_side=True) as near,
              self.as_client.wrap_socket(server.dup(), server_hostname="127.0.0.1") as far):
            near.setblocking(False)
            far.setblocking(False)
            while True:
                source = select.select([near, far], [], [])[0][0]
                with contextlib.suppress(ssl.SSLWantReadError):
                    if not (piece := source.recv(1 << 16)):
                        return
                    (far if source is near else near).sendall(piece)


def recorded_by(cable):
    return b"".join(piece for _, piece in cable.sent)


class Clients(SecuredTest):
    def test_no_downgrade(self):
        node = self.start()
        self.assertIn("https://", self.expect(403, "PUT", INSTANCE, tls=None).text)
        self.expect(404, "GET", INSTANCE)
        for options, accepted in (("-tls1_3", True), ("-tls1_2", True), ("-tls1_1 -cipher ALL:@SECLEVEL=0", False),
                                  ("-tls1_2 -cipher ALL:eNULL:!AESGCM:!CHACHA20:@SECLEVEL=0", False), ("-tls1_3 -groups ffdhe8192", False),
                                  ("-tls1_3 -groups P-384", True)):
            result = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{node.port}", *options.split()],
                                    input=b"", capture_output=True, check=False)
            self.assertEqual(result.returncode == 0, accepted, options)
        self.assertEqual(self.metric("muster_tls_failures_total"), 3)

    def test_the_node_chooses_a_cheap_group_if_the_client_offers_one(self):
        authority = self.credentials.authority
        node = self.start(f'[tls]\nclient_ca_file = "{authority.file}"\n')
        certificate, key = authority.issue("shop", new_key="ec -pkeyopt ec_paramgen_curve:P-384")
        for version in ("-tls1_3", "-tls1_2"):
            for offered, chosen in (("P-384:P-256:X25519", "X25519"), ("P-521:P-384:P-256", "prime256v1")):
                result = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{node.port}", version, "-groups", offered,
                                         "-cert", certificate, "-key", key, "-ign_eof"], input="GET /healthz HTTP/1.0\r\n\r\n",
                                        capture_output=True, text=True, check=False)
                self.assertIn(" 200 OK", result.stdout)
                self.assertRegex(result.stdout, f"Temp Key: .*{chosen if version == '-tls1_2' else '(X25519|prime256v1)'}")

    def test_a_cheap_group_costs_a_client_of_tls_1_2_no_cheap_cipher(self):
        node = self.start()
        for groups in ("P-384:X25519:P-256", "X25519:P-256"):
            for ciphers, chosen in (("AES128:AES256:CHACHA20", "AES128"), ("CHACHA20:AES256:AES128", "CHACHA20")):
                result = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{node.port}", "-tls1_2", "-groups", groups,
                                         "-cipher", ciphers], input="", capture_output=True, text=True, check=False)
                self.assertRegex(result.stdout, f"Cipher is .*{chosen}")
                self.assertIn("Temp Key: X25519", result.stdout)

    def test_a_recorded_connection_reveals_nothing_and_cannot_be_replayed(self):
        node = self.start()
        with Cable(node.port, records=True) as cable:
            with musterd.http_exchange.Connection(cable.port, tls=self.credentials.context, token=self.credentials.admin) as client:
                self.assertEqual(client.exchange("PUT", INSTANCE).status, 201)
        self.assertNotIn(self.credentials.admin.encode(), recorded_by(cable))
        self.expect(204, "DELETE", INSTANCE)
        with node.connect(tls=None) as attacker:
            attacker.send_bytes(recorded_by(cable))
            node.wait_for_log("TLS handshake with 127.0.0.1 failed")
        self.assertEqual(self.metric("muster_registrations_total"), 1)

    def test_an_unfinished_handshake_is_closed(self):
        node = self.start("[http]\nheader_timeout_ms = 2000\n")
        with node.connect(tls=None) as silent, node.connect(tls=None) as slow:
            slow.send_bytes(b"\x16\x03\x01")
            self.assertTrue(silent.at_end() and slow.at_end())

    def test_a_watcher_that_ends_tls_frees_its_place(self):
        with self.start().connect() as watcher:
            watcher.send("GET", "/v1/watch?alive_ms=60000")
            self.read_until(watcher, b"synced")
            watcher.socket.unwrap()
            self.assertEqual(self.metric('muster_watchers{form="stream"}'), 0)

    def test_a_watcher_that_ends_tls_in_the_packet_of_its_request_is_closed(self):
        with self.start().connect() as watcher:
            watcher.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
            watcher.send("GET", "/v1/services/orders?wait_ms=60000")
            watcher.socket.unwrap()
            self.assertEqual(self.metric('muster_watchers{form="poll"}'), 0)

    def test_a_watcher_that_reads_nothing_is_closed(self):
        node = self.start("[http]\nstream_timeout_ms = 1000\n")
        with node.connect(receive_buffer=4096) as stalled, node.connect() as idle, node.connect() as writer:
            for watcher, service in ((stalled, "orders"), (idle, "quiet")):
                watcher.send("GET", f"/v1/watch?service={service}")
                self.assertTrue(self.read_until(watcher, b"synced"))
            for number in range(100):
                writer.exchange("PUT", f"{INSTANCE}{number}", body={"metadata": {"text": "x" * 4000}})
            eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_watchers{form="stream"}'), 1))
            node.put("/v1/services/quiet/instances/newcomer")
            self.assertTrue(self.read_until(idle, b"newcomer"))

    def test_a_request_that_arrives_behind_a_buffered_one_is_answered(self):
        """Two records arrive in one packet, so OpenSSL buffers the second. A third arrives while the first request waits."""
        with self.start().connect() as client:
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
            client.send("GET", "/v1/services/orders?wait_ms=60000")
            client.send("GET", "/healthz")
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
            eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_watchers{form="poll"}'), 1))
            client.send("GET", "/healthz")
            self.node.put(INSTANCE)
            self.assertEqual([client.read().status for _ in range(3)], [200] * 3)

    def test_long_pipelined_responses_reach_a_slow_reader(self):
        metadata = {str(key): str(key) * 3000 for key in range(4)}
        with self.start().connect(receive_buffer=16384) as client:
            for number in range(100):
                self.assertEqual(client.exchange("PUT", f"{INSTANCE}{number}", body={"metadata": metadata}).status, 201)
            for _ in range(6):
                client.send("GET", "/v1/services/orders")
            eventually(SOON_S, lambda: self.assertGreater(self.metric("muster_http_unsent_bytes"), 0))
            for _ in range(6):
                self.assertEqual([one["metadata"] for one in client.read().json()["instances"]], [metadata] * 100)

    def test_a_crowd_gets_its_handshakes_and_large_lists_while_half_of_it_leaves(self):
        metadata = {str(key): str(key) * 3000 for key in range(4)}
        self.start("[rate_limits]\nreads_per_second = 0\n")
        for number in range(20):
            self.assertEqual(self.node.put(f"{INSTANCE}{number}", {"metadata": metadata}).status, 201)

        def visit(number):
            with self.node.connect() as client:
                client.send("GET", "/v1/services/orders")
                return number % 2 == 0 or [one["metadata"] for one in client.read().json()["instances"]] == [metadata] * 20

        with ThreadPoolExecutor(50) as crowd:
            self.assertTrue(all(crowd.map(visit, range(200))))
        eventually(SOON_S, lambda: self.assertEqual(self.metric("muster_http_unsent_bytes"), 0))

    def test_a_node_on_one_core_has_no_workers(self):
        cores = os.sched_getaffinity(0)
        os.sched_setaffinity(0, {min(cores)})
        self.addCleanup(os.sched_setaffinity, 0, cores)
        self.start().wait_for_log("listening .* workers=0")
        self.expect(200, "GET", "/v1/services")

    def test_only_its_own_identity_ends_a_stream_which_leaves_the_connection_usable(self):
        own, other = ({"Authorization": f"Bearer {self.credentials.token(name, 'read')}"} for name in ("own", "other"))
        with self.start().connect() as client:
            for _ in range(2):
                client.send("GET", "/v1/watch?service=orders", own)
                path = "/v1/watch/" + re.search(r"Muster-Stream: (\d+)", client.socket.recv(1 << 16).decode())[1]
                self.expect(404, "DELETE", path, headers=other)
                self.expect(204, "DELETE", path, headers=own)
                self.assertTrue(self.read_until(client, b"0\r\n\r\n"))

    def test_a_crash_is_detected_over_tls(self):
        with self.start().connect() as client, socket.create_server(("127.0.0.1", 0)) as port:
            client.exchange("PUT", INSTANCE, body={"port": port.getsockname()[1]})
            port.settimeout(SOON_S)
            with port.accept()[0] as probe, contextlib.suppress(ConnectionResetError):
                probe.recv(1)
            client.exchange("PUT", INSTANCE + "/renew")
        self.audited(event="automatic", rule="unreachable", id="a")

    def test_a_new_certificate_drops_no_connection(self):
        node = self.start()
        expiry = self.metric("muster_tls_certificate_expiry_seconds")
        certificate, key = self.credentials.authority.issue("renewed", days=200)
        with node.connect() as stream:
            stream.send("GET", "/v1/watch")
            shutil.copy(certificate, self.credentials.certificate)
            node.wait_for_log("error tls.key_file must have the key")
            self.assertEqual(self.metric('muster_file_error{file="tls"}'), 1)
            shutil.copy(key, self.credentials.key)
            node.wait_for_log("read tls.certificate_file")
            with node.connect() as later:
                self.assertIn("renewed", str(later.socket.getpeercert()["subject"]))
                later.exchange("PUT", INSTANCE)
            self.assertTrue(self.read_until(stream, b"orders"))
        self.assertGreater(self.metric("muster_tls_certificate_expiry_seconds"), expiry)

    def test_an_expired_certificate_does_not_replace_a_valid_one(self):
        self.start()
        expired = subprocess.check_output(["openssl", "x509", "-in", self.credentials.certificate, "-key", self.credentials.key,
                                           "-days", "1"], text=True, env={**os.environ, "LD_PRELOAD": FAKETIME, "FAKETIME": "-2d"})
        replace(self.credentials.certificate, expired)
        self.node.wait_for_log("error tls.certificate_file has a certificate that expired")
        self.expect(200, "GET", "/readyz")
        restarted = musterd.Daemon(credentials=self.credentials)
        self.addCleanup(restarted.__exit__, None)
        restarted.start(wait_ready=False).wait_for_log("error the certificate expired at")

    def test_a_new_certificate_is_used_only_once_it_is_valid(self):
        self.start()
        self.credentials.authority.issue("node", begins_in_s=10)
        self.node.wait_for_log("error tls.certificate_file has a certificate that is not valid before")
        self.expect(200, "GET", "/readyz")
        self.node.wait_for_log("info read tls.certificate_file")
        eventually(SOON_S, lambda: self.assertEqual(self.node.get("/v1/node").json()["warnings"], []))

    def test_connections_and_sessions_end_when_their_client_certificate_expires(self):
        authority = self.credentials.authority
        self.start(f'[tls]\nclient_ca_file = "{authority.file}"\n')
        context = authority.context(authority.issue("shop", days=1, begins_in_s=10 - DAY_S))
        with self.node.connect(tls=context) as first:
            first.exchange("GET", "/healthz")
            session = first.socket.session

        def resumes():
            with context.wrap_socket(socket.create_connection(("127.0.0.1", self.node.port)), server_hostname="localhost",
                                     session=session) as connection:
                return connection.session_reused
        with self.node.connect(tls=context) as stream, self.node.connect() as other, self.node.connect(tls=None) as resumed:
            resumed.socket = context.wrap_socket(resumed.socket, server_hostname="localhost", session=session)
            self.assertTrue(resumed.socket.session_reused)
            self.assertEqual(resumed.exchange("GET", "/healthz").status, 200)
            stream.send("GET", "/v1/watch?alive_ms=60000")
            self.assertTrue(self.read_until(stream, b"synced"))
            self.assertFalse(self.read_until(stream, b"the end"))
            self.assertTrue(resumed.at_end())
            self.assertFalse(resumes())
            self.assertEqual(other.exchange("GET", "/healthz").status, 200)

    def test_client_certificates(self):
        authority = self.credentials.authority
        self.credentials.lines["shop"] = "shop cert:spiffe://example.org/shop register:orders"
        self.credentials.write()
        self.start(f'[tls]\nclient_ca_file = "{authority.file}"\nrequire_client_certificate = true\n')
        shop, forged = (authority.context(each.issue("shop", "URI:spiffe://example.org/shop"))
                        for each in (authority, Authority(self.folder / "other")))
        unlisted = authority.context(authority.issue("unlisted"))
        self.assertIn("client certificate", self.expect(403, "GET", "/v1/services").text)
        self.expect(201, "PUT", INSTANCE, tls=shop, token=None)
        self.expect(403, "GET", INSTANCE, tls=shop, token=None)
        self.expect(401, "GET", INSTANCE, tls=unlisted, token=None)
        self.expect(200, "GET", INSTANCE, tls=unlisted)
        with self.assertRaises((OSError, musterd.http_exchange.Closed)):
            self.expect(200, "GET", "/healthz", tls=forged)


class Peers(SecuredTest):
    def caller(self, port, config, credentials):
        node = cluster.Node(cluster.free_port(), peers=[f"127.0.0.1:{port}"], config=config, credentials=credentials)
        self.addCleanup(node.__exit__, None)
        return node.start(wait_ready=False)

    def expect_refusal(self, node, reason):
        eventually(SOON_S, lambda: self.assertIn(reason, str(node.peers()["addresses"])))
        self.assertEqual(self.node.get("/v1/peers").json()["peers"], [])

    def test_nodes_replicate_without_showing_anything(self):
        with self.start(SECRET).connect() as client:
            for number in range(300):
                client.exchange("PUT", f"{INSTANCE}{number}", body={"metadata": {"text": "x" * 4000}})
        cable = self.enterContext(Cable(self.node.port, records=True))
        other = self.caller(cable.port, SECRET, self.credentials)
        eventually(SOON_S, lambda: self.assertEqual(len(other.ids("orders")), 300))
        other.put("/v1/services/confidential/instances/a")
        eventually(SOON_S, lambda: self.expect(200, "GET", "/v1/services/confidential"))
        self.assertNotRegex(recorded_by(cable), b"confidential|/v1/peer")
        self.assertEqual(other.peers()["nodes"], [f"https://127.0.0.1:{self.node.port}"])

    def test_a_certificate_does_not_replace_the_secret(self):
        port = self.start(SECRET).port
        self.expect_refusal(self.caller(port, SECRET.replace("this", "another"), self.credentials), "cluster.secret differs")
        with self.node.connect() as stranger:  # musterd itself does not dial without a secret
            self.assertEqual(stranger.exchange("GET", "/v1/peer", UPGRADE).status, 101)
            stranger.send_bytes(WELCOME_FRAME)
            self.assertTrue(self.read_until(stranger, b"out of order"))

    def test_a_stranger_cannot_write_into_the_log(self):
        reason = b"\x03\xf0bye\nforged\x1b[2K"
        with self.start(SECRET + '[log]\nlevel = "debug"\n').connect() as stranger:
            stranger.exchange("GET", "/v1/peer", UPGRADE)
            stranger.send_bytes(bytes([0x88, 0x80 | len(reason), 0, 0, 0, 0]) + reason)
            self.read_until(stranger, b"the end")
        self.node.wait_for_log("bye.+forged")
        self.expect(403, "PUT", "/v1/services/a%C2%9B2K/instances/a", headers={"Origin": "http://me:hunter2@a\x85"})
        self.audited(event="refused")
        self.assertNotRegex("".join(self.node.lines) + self.audit_file.read_text(), "[\x1b\x85\x9b]|hunter2")

    def test_a_reload_reports_a_changed_secret_file(self):
        file = self.folder / "secret"
        file.write_text("the first secret of this cluster\n")
        node = self.start(f'[cluster]\nsecret_file = "{file}"\n')
        node.signal(signal.SIGHUP)
        node.wait_for_log("reloaded changed=0 needs_restart=0")
        file.write_text("the second secret of this cluster\n")
        node.signal(signal.SIGHUP)
        node.wait_for_log("cluster.secret_file .* has a new secret")
        node.wait_for_log("reloaded changed=0 needs_restart=1")
        file.unlink()
        node.signal(signal.SIGHUP)
        node.wait_for_log("the next start will fail: cluster.secret_file .* cannot be read")
        self.assertNotIn("secret of this cluster", str(node.lines))

    def test_a_reload_does_not_wait_for_a_secret_in_a_named_pipe(self):
        file = self.folder / "secret"
        os.mkfifo(file)
        threading.Thread(target=file.write_text, args=("the secret of this cluster\n",), daemon=True).start()
        self.start(f'[cluster]\nsecret_file = "{file}"\n').signal(signal.SIGHUP)
        self.node.wait_for_log("reloaded changed=0 needs_restart=0")

    def test_somebody_who_ends_tls_between_two_nodes_gets_no_link(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.credentials.certificate, self.credentials.key)
        port = self.enterContext(TlsProxy(self.start(SECRET).port, context, self.credentials.context)).port
        self.expect_refusal(self.caller(port, SECRET, self.credentials), "a proxy between the nodes ends TLS")

    def test_links_do_not_fall_back_to_plain_http(self):
        plain = self.caller(self.start(SECRET).port, SECRET, None)
        self.expect_refusal(plain, "this node needs a certificate too")
        self.expect_refusal(self.caller(plain.port, SECRET, self.credentials), "the other one needs a certificate too")

    def test_a_running_cluster_moves_to_tls(self):
        with cluster.Cluster(config=SECRET) as nodes:
            nodes[0].put(INSTANCE, {"lease": {"duration_s": 600}})
            for node in nodes:
                node.stop()
                node.options += self.credentials.options()
                node.credentials, node.config = self.credentials, SECRET + "[tls]\nallow_plain = true\n"
                node.restart(wipe=True)
                nodes.wait_linked()
                with node.connect(tls=None) as client:
                    self.assertEqual(client.exchange("GET", INSTANCE).status, 200)
            for node in nodes:
                self.assertEqual([one for one in node.get("/v1/peers").json()["refused"] if one["dialed"]], [])
            for self.node in nodes:
                with self.node.connect(tls=None) as plain:
                    plain.exchange("GET", INSTANCE)
                    before = self.metric("muster_tls_plain_requests_total")
                    plain.send("GET", "/v1/watch?alive_ms=60000")
                    self.assertTrue(self.read_until(plain, b"synced"))
                    self.assertEqual(self.metric("muster_tls_plain_requests_total"), before + 1)
                    self.node.write_config(SECRET)
                    self.node.signal(signal.SIGHUP)
                    self.assertTrue(plain.at_end())
                self.expect(403, "GET", INSTANCE, tls=None)
            nodes[0].delete(INSTANCE)
            eventually(SOON_S, lambda: self.assertEqual([node.ids("orders") for node in nodes], [[]] * 3))


if __name__ == "__main__":
    musterd.main()
