#!/usr/bin/env python3
"""Goal: a slow, dead or confused Java server delays nobody and loses nothing, and its password shows nowhere. Method:
the stand-in of java_server.py misbehaves, and then recovers."""

import base64
import json
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import eureka
import musterd
from cluster import free_port
from eureka import an_instance
from java_migration import Migration
from java_server import JavaServer, entry, send_batch
from musterd import Daemon
from test_java_peers import BridgeTest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from credentials import Authority, Credentials

PASSWORD = "s3cr@t/7:x"


class Faults(BridgeTest):
    def warming(self, urls, config=""):
        daemon = Daemon("--eureka-peer", urls, config=config)
        self.addCleanup(daemon.__exit__, None, None, None)
        daemon.start(wait_ready=False)
        self.soon(lambda: "WARMING" in daemon.get("/readyz").text, True)
        return daemon

    def test_a_server_that_was_never_reached_is_in_use_and_an_empty_node_waits_for_it(self):
        port = free_port()
        daemon = self.warming(f"http://127.0.0.1:{port}")
        self.assertEqual(daemon.get("/eureka/apps").status, 503)
        self.assertRegex(daemon.get("/metrics").text, r"muster_eureka_peer_in_use\{.*\} 1\n")
        with JavaServer(an_instance("A", "a"), port=port):
            daemon.wait_for_log("state=READY instances=1")

    def test_a_service_with_the_same_id_is_repaired_when_a_drain_ends_at_java_or_by_a_cancel(self):
        java = JavaServer()
        daemon = self.bridged(java)
        for app in "AB":
            eureka.register(daemon, app, "same")
        self.settle(daemon, java)

        def sent_to_b_after(act):
            before = len(java.received)
            act()
            self.settle(daemon, java)
            return [(one["action"], one["status"]) for one in java.received[before:] if one["appName"] == "B"]

        repair = [("StatusUpdate", "UP"), ("DeleteStatusOverride", "UP")]
        send_batch(daemon, entry("StatusUpdate", "A", "same", status="OUT_OF_SERVICE"))
        # The operator could not end a drain at Java whose override had been taken away.
        self.assertEqual(sent_to_b_after(lambda: daemon.put("/eureka/apps/B/same")), [("Heartbeat", "UP")])
        undrain = entry("DeleteStatusOverride", "A", "same", status="UP")
        self.assertEqual(sent_to_b_after(lambda: send_batch(daemon, undrain)), repair)
        self.assertEqual(sent_to_b_after(lambda: daemon.put("/v1/services/a/instances/same/drain", {})), repair)
        self.assertEqual(sent_to_b_after(lambda: daemon.delete("/eureka/apps/A/same"))[:2], repair)

    def test_an_unreachable_server_is_in_use_while_instances_renew_there(self):
        with JavaServer() as java:
            daemon = self.enterContext(Daemon("--eureka-peer", java.url()))
            send_batch(daemon, entry("Register", "A", "a"))
        eureka.register(daemon, "A", "news")
        self.soon(lambda: "no connection" in self.peer(daemon).get("reason", ""), True)
        self.assertTrue(self.peer(daemon)["in_use"])
        daemon.put("/eureka/apps/A/a")
        self.assertFalse(self.peer(daemon)["in_use"])

    def test_a_wrong_path_or_scheme_is_refused_with_advice(self):
        java, plain = self.enterContext(JavaServer()), self.enterContext(JavaServer())
        java.fault = lambda entries: (405, {})
        daemon = self.warming(java.url() + "," + plain.url().replace("http:", "https:"))
        for number, advice in enumerate(("check the path", "try http://")):
            self.assertEqual(self.peer(daemon, number)["state"], "refused")
            self.assertIn(advice, self.peer(daemon, number)["reason"])

    def test_a_server_that_is_behind_gets_a_warning_until_it_has_caught_up(self):
        migration = self.enterContext(Migration())
        hurry = migration.slow_down()
        self.soon(lambda: f"{migration.java.url()} is behind: changes of" in migration.node.get("/v1/node").text, True)
        self.soon(lambda: self.peer(migration.node)["backlog_ms"] >= 10000, True)  # each sent batch lowers it
        hurry.set()
        self.soon(lambda: "is behind" in migration.node.get("/v1/node").text, False)

    def test_a_dead_server_has_a_bounded_backlog_and_gets_everything_later(self):
        port = free_port()
        daemon = self.warming(f"http://127.0.0.1:{port}", "[eureka]\npeer_backlog = 3\n")
        names = [f"a{number}" for number in range(8)]
        for name in names:
            self.assertEqual(eureka.register(daemon, "A", name).status, 204)
        daemon.put("/v1/services/a/instances/a7/drain", {})
        daemon.delete("/eureka/apps/A/a6")
        shown = self.peer(daemon)
        self.assertEqual((shown["state"], shown["backlog"], shown["dropped"]), ("unavailable", 3, 7))
        self.assertIn("gets no changes", daemon.get("/v1/node").text)
        daemon.wait_for_log("eureka.peer_backlog")
        with JavaServer(an_instance("A", "a6"), port=port) as java:
            self.soon(lambda: [java.status(name) for name in names], ["UP"] * 6 + [None, "OUT_OF_SERVICE"])
            self.soon(lambda: self.peer(daemon)["backlog"], 0)

    def test_a_slow_server_delays_no_other_and_gets_the_last_state(self):
        slow, quick = JavaServer(), self.enterContext(JavaServer())
        daemon = self.bridged(slow, "", "--eureka-peer", quick.url())
        self.settle(daemon, slow)
        slow.awake.clear()
        eureka.register(daemon, "A", "a")
        self.settle(daemon, quick)
        daemon.put("/eureka/apps/A/a/status?value=DOWN")
        daemon.delete("/eureka/apps/A/a")
        eureka.register(daemon, "A", "a")
        self.settle(daemon, quick)
        self.assertGreater(self.peer(daemon)["backlog_ms"], 0)
        slow.awake.set()
        self.settle(daemon, slow)
        self.assertEqual((slow.status("a"), quick.status("a")), ("UP", "UP"))

    def test_a_drain_arrives_after_each_kind_of_bad_response(self):
        faults = [
            (503, {}),
            (500, {}),
            (404, {}),
            (302, {}),
            (200, b"<html>"),
            (200, {"responseList": [{}, {}, {}]}),
            b"\x00garbage\r\n\r\n",
            b"HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{",
            b"HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n{",
            b"HTTP/1.1 200 OK\r\n\r\n" + b" " * (17 << 20),
        ]
        servers = [self.enterContext(JavaServer()) for _ in faults]
        daemon = self.enterContext(Daemon("--eureka-peer", ",".join(java.url() for java in servers)))
        eureka.register(daemon, "A", "a")
        self.soon(lambda: {java.status("a") for java in servers}, {"UP"})
        for java, fault in zip(servers, faults, strict=True):
            java.fault = lambda entries, fault=fault: fault
        daemon.put("/v1/services/a/instances/a/drain", {})
        self.soon(
            lambda: [peer["state"] for peer in daemon.get("/v1/peers").json()["eureka_peers"]],
            ["unavailable"] * 2 + ["refused"] * 2 + ["unavailable"] * 6,
        )
        self.assertIn("too large", self.peer(daemon, 8)["reason"])
        for java in servers:
            java.fault = lambda entries: None
        self.soon(lambda: {java.status("a") for java in servers}, {"OUT_OF_SERVICE"})

    def test_an_instance_that_spoils_its_batches_is_dropped_alone(self):
        java = JavaServer()
        daemon = self.bridged(java)
        java.fault = lambda entries: (400, {}) if any(one["id"] == "c" for one in entries or []) else None
        for name in "abcde":
            eureka.register(daemon, "A", name)
        self.soon(lambda: sorted(java.instances), list("abde"))
        daemon.wait_for_log("refuses the instance a/c")
        self.soon(lambda: [self.peer(daemon)[name] for name in ("state", "backlog", "dropped")], ["connected", 0, 1])

    def test_an_empty_node_waits_for_a_list_that_it_could_not_read(self):
        java = self.enterContext(JavaServer(an_instance("A", "a")))
        java.fault = lambda entries: (403, {}) if entries is None else None
        daemon = Daemon("--eureka-peer", java.url())
        self.addCleanup(daemon.__exit__, None, None, None)
        daemon.start(wait_ready=False).wait_for_log("list not read: it responds 403")
        self.soon(lambda: "WARMING" in daemon.get("/readyz").text, True)
        java.fault = lambda entries: None
        daemon.wait_for_log("state=READY instances=1")


class Secrets(BridgeTest):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def test_tls_verifies_and_the_password_shows_nowhere(self):
        authority = Authority(self.folder)
        good = self.enterContext(JavaServer(an_instance("A", "a"), certificate=authority.issue("good")))
        misnamed = self.enterContext(JavaServer(certificate=authority.issue("misnamed", "DNS:other.example")))
        unsigned = self.enterContext(JavaServer(certificate=Authority(self.folder, "other").issue("unsigned")))
        good.authorization = "Basic " + base64.b64encode(f"me:{PASSWORD}".encode()).decode()
        user = f"me:{PASSWORD}@"
        urls = [
            good.url(user),
            good.url("me:" + PASSWORD.replace("@", "%40") + "@", "localhost"),
            misnamed.url(user),
            misnamed.url(user, "localhost"),
            unsigned.url(user),
        ]
        daemon = self.enterContext(
            Daemon(
                "--log-level",
                "trace",
                *(f"--eureka-peer={url}" for url in urls),
                config=f'[eureka]\npeer_ca_file = "{authority.file}"\n',
            )
        )
        self.settle(daemon, good)
        self.soon(
            lambda: [peer["state"] for peer in daemon.get("/v1/peers").json()["eureka_peers"]],
            ["connected"] * 2 + ["refused"] * 3,
        )
        self.assertEqual((eureka.ids(daemon, "A"), misnamed.requests, unsigned.requests), (["a"], 0, 0))
        shown = [daemon.get(path).text for path in ("/v1/node", "/v1/peers", "/metrics", "/eureka/status", "/")]
        shown += [daemon.log_tail(1000), Path(f"/proc/{daemon.process.pid}/cmdline").read_text()]
        self.assertNotIn("s3cr", "".join(shown))
        self.assertNotIn("t/7:x", "".join(shown))

    def test_a_reload_corrects_the_password_and_keeps_the_backlog(self):
        java = self.enterContext(JavaServer())
        java.authorization = "Basic " + base64.b64encode(b"me:s3cr2").decode()
        daemon = Daemon(config=f'[eureka]\npeers = ["{java.url("me:s3cr1@")}"]\n')
        self.addCleanup(daemon.__exit__, None, None, None)
        daemon.start(wait_ready=False).wait_for_log("state=refused: it responds 401.* password")
        eureka.register(daemon, "A", "a")
        daemon.delete("/eureka/apps/A/a")  # only the backlog remembers a cancel
        daemon.write_config(f'[eureka]\npeers = ["{java.url("me:s3cr2@")}"]\n')
        daemon.signal(signal.SIGHUP)
        self.soon(lambda: java.actions("a"), ["Cancel"])
        self.assertNotIn("s3cr", daemon.log_tail(1000))

    def test_check_config_names_mistakes_without_the_password(self):
        for value, ca_file, code in [
            ("http://me:s3cr@a/eureka", "", 0),
            ("http://me:s3cr,s3cr@a/", "", 0),
            ("me:s3cr@a:8761", "", 1),
            ("htp://me:s3cr@a:8761/eureka/", "", 1),
            ("http://me:s3cr,s3cr@a:x/", "", 1),
            ("http://s3cr@a", "", 1),
            ("https://me:s3cr@a", self.folder + "/missing", 1),
        ]:
            done = subprocess.run(
                [musterd.binary(), "--check-config", "--eureka-peer", value],
                capture_output=True,
                text=True,
                env={"MUSTER_EUREKA_PEER_CA_FILE": ca_file},
                check=False,
            )
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn("eureka.peer", done.stdout + done.stderr)
            self.assertNotIn("s3cr", done.stdout + done.stderr)
            if not value.startswith("http"):
                self.assertIn("begin with http:// or https://", done.stdout + done.stderr)

    def test_only_batches_with_the_role_may_be_large(self):
        credentials = Credentials(self.folder)
        java = "Bearer " + credentials.token("java", "replicate")
        options = ("--eureka-peer", self.enterContext(JavaServer()).url())
        daemon = self.enterContext(Daemon(*options, config="[http]\nbody_bytes = 2048\n", credentials=credentials))
        entries = [entry("Register", "A", f"a{number}") for number in range(20)]
        self.assertEqual(send_batch(daemon, *entries, authorization=java), [200] * 20)
        body = json.dumps({"replicationList": entries})

        def chunked(path, token, size):
            with daemon.connect() as connection:
                head = (
                    f"POST {path} HTTP/1.1\r\nHost: a\r\nAuthorization: {token}\r\nTransfer-Encoding: chunked\r\n\r\n"
                )
                connection.socket.sendall(f"{head}{size:x}\r\n{body}\r\n0\r\n\r\n".encode())
                return int(connection.socket.recv(4096).split()[1])

        batch, admin = "/eureka/peerreplication/batch/", "Bearer " + credentials.admin
        tries = [
            (batch, java, len(body)),
            (batch, admin, len(body)),
            ("/eureka/apps/A", java, len(body)),
            (batch, java, 17 << 20),
        ]
        self.assertEqual([chunked(*one) for one in tries], [200, 413, 413, 413])
        self.assertEqual(daemon.post(batch, {"replicationList": entries}).status, 413)
        daemon.wait_for_log("batch refused .* too large")

    def test_batches_need_their_own_role(self):
        credentials = Credentials(self.folder)
        token = credentials.token("java", "replicate")
        java = self.enterContext(JavaServer())
        daemon = self.enterContext(Daemon("--eureka-peer", java.url(), credentials=credentials))
        for authorization, status in [("Bearer " + credentials.admin, 403), ("Bearer wrong", 401)]:
            reply = daemon.post("/eureka/peerreplication/batch/", {"replicationList": []}, authorization=authorization)
            self.assertEqual(reply.status, status)
        basic = "Basic " + base64.b64encode(f"x:{token}".encode()).decode()
        self.assertEqual(send_batch(daemon, entry("Register", "A", "a"), authorization=basic), [200])
        self.assertIn('"via java"', daemon.get("/v1/events").text)
        older = {"replicationList": [entry("Heartbeat", "A", "a", lastDirtyTimestamp=5)]}
        reply = daemon.post("/eureka/peerreplication/batch/", older, authorization=basic)
        self.assertEqual(reply.json(), {"responseList": [{"statusCode": 409}]})  # without the role read
        self.assertEqual(daemon.delete("/eureka/apps/A/a", authorization=basic).status, 403)
        self.assertEqual(daemon.get("/v1/whoami", authorization=basic).json()["roles"], ["replicate"])


if __name__ == "__main__":
    musterd.main()
