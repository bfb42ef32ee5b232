#!/usr/bin/env python3
"""Goal: strangers, thieves and floods cannot harm a node with tokens, and the audit log shows what happened.
Method: attacks on a real daemon. tests/unit/api/access/access_test.cpp tries each route with each role."""
import contextlib
import os
import select
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from musterd import eventually
from secured import INSTANCE, SOON_S, SecuredTest, basic


def run_musterd(*arguments):
    return subprocess.run([musterd.binary(), *arguments], capture_output=True, text=True, env={}, check=False)


class Attacks(SecuredTest):
    def test_a_stranger_gets_only_health_checks(self):
        self.start().put(INSTANCE)
        self.expect(200, "GET", "/readyz", token=None)
        for target in (INSTANCE, "/" + INSTANCE + "/", "/v1/%73ervices/orders/instances/a", "/eureka/healthz/apps;x/ORDERS/a"):
            for method in ("GET", "HEAD", "DELETE"):
                reply = self.expect(401, method, target, headers={"x-netflix-discovery-replication": "true"}, token=None)
                self.assertEqual(reply.headers["www-authenticate"], 'Basic realm="muster"')
        stored_hash = self.credentials.lines[self.credentials.admin].split()[1]
        self.expect(401, "DELETE", INSTANCE, token=stored_hash)
        self.expect(200, "GET", INSTANCE, headers={"Authorization": basic(self.credentials.admin)})
        self.audited(event="refused", reason="no_token", identity=None, address="127.0.0.1", method="DELETE", path=INSTANCE)

    def test_a_stolen_read_token_changes_nothing(self):
        stolen = self.credentials.token("dashboard", "read")
        self.start().put(INSTANCE)
        problem = self.expect(403, "PUT", INSTANCE + "/drain", token=stolen).json()
        self.assertIn("lacks the role operate", problem["detail"])
        self.assertRegex(problem["role"], "^operate")
        self.expect(403, "DELETE", "/eureka/apps/ORDERS/a", token=stolen)
        self.assertEqual(self.expect(200, "GET", INSTANCE, token=stolen).json()["status"], "UP")
        self.audited(event="refused", reason="missing_role", identity="dashboard")

    def test_a_refusal_names_the_role_for_a_service_of_nacos_in_full(self):
        token = self.credentials.token("shop", "register:shop-*")
        self.start()
        problem = self.expect(403, "PUT", "/v1/services/shop-dev@@g@@pay/instances/a", token=token).json()
        self.assertIn("lacks the role register:shop-dev@@g@@pay.", problem["detail"])

    def test_a_stolen_read_token_leaves_places_for_other_watchers(self):
        token, long_poll = self.credentials.token("thief", "read"), "/v1/services/orders?wait_ms=60000"
        node = self.start("[v1]\nwatchers_per_identity = 2\n")

        def wait_for(streams, polls):
            eventually(SOON_S, lambda: self.assertEqual(
                [self.metric(f'muster_watchers{{form="{form}"}}') for form in ("stream", "poll")], [streams, polls]))

        for _ in range(2):  # the second round needs the places of the first
            with node.connect(token=token) as stream, node.connect(token=token) as poll, node.connect() as other:
                stream.send("GET", "/v1/watch")
                poll.send("GET", long_poll)
                wait_for(streams=1, polls=1)
                for target in (long_poll, "/v1/watch"):
                    self.assertEqual(self.expect(503, "GET", target, token=token).json()["limit"], "v1.watchers_per_identity")
                other.send("GET", "/v1/watch")
                wait_for(streams=2, polls=1)
            wait_for(streams=0, polls=0)

    def test_a_service_cannot_take_the_vip_address_of_another(self):
        shop = self.credentials.token("shop", "register:shop")
        self.credentials.token("pay", "register:pay*")
        self.start().put(INSTANCE)
        eureka = {"app": "SHOP", "instanceId": "a", "hostName": "h", "ipAddr": "10.0.0.1", "dataCenterInfo": {"name": "MyOwn"}}
        for vip in ("orders", "shop, ORDERS ", "pay.example.org", ",".join("abcdefghijklmnopq"), "orders\u00a0", "toString", "__proto__"):
            self.expect(403, "PUT", "/v1/services/shop/instances/a", {"secure_vip_address": vip}, token=shop)
            self.expect(403, "POST", "/eureka/apps/SHOP", {"instance": {**eureka, "vipAddress": vip}}, token=shop)
        self.expect(204, "POST", "/eureka/apps/SHOP", {"instance": {**eureka, "vipAddress": "shop.example.org"}}, token=shop)
        self.audited(identity="shop", vip="shop.example.org")

    def test_requests_on_one_connection_do_not_share_their_tokens(self):
        reader = self.credentials.token("dashboard", "read")
        with self.start().connect(token=None) as proxy:
            for token, status in ((self.credentials.admin, 201), (None, 401), (reader, 403), (self.credentials.admin, 200)):
                self.assertEqual(proxy.exchange("PUT", INSTANCE, {"Authorization": basic(token)} if token else {}).status, status)

    def test_a_revoked_token_stops_working_on_open_connections(self):
        old, new = self.credentials.token("shop", "read"), self.credentials.token("shop", "read")
        node = self.start()
        kept, poll, stream, other = (self.enterContext(node.connect(token=token)) for token in (old, old, old, new))
        self.assertEqual(kept.exchange("GET", "/v1/services").status, 200)
        poll.send("GET", "/v1/services/orders?wait_ms=60000")
        eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_watchers{form="poll"}'), 1))
        for watcher in (stream, other):
            watcher.send("GET", "/v1/watch")
            self.assertTrue(self.read_until(watcher, b"synced"))
        self.credentials.revoke(old)
        node.wait_for_log("read the tokens file .* tokens=2")
        node.put(INSTANCE)
        self.assertEqual(kept.exchange("GET", "/v1/services").status, 401)
        self.assertEqual([self.read_until(one, b"orders") for one in (poll, stream, other)], [False, False, True])

    def test_a_page_of_another_site_cannot_use_the_password_in_a_browser(self):
        self.start().put(INSTANCE)
        for headers in ({"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}, {"Origin": "https://evil.example"}):
            for target in (INSTANCE, "/eureka/apps/ORDERS/a"):
                self.expect(403, "DELETE", target, headers=headers)
            self.assertNotIn("access-control-allow-origin", self.expect(200, "GET", INSTANCE, headers=headers).headers)
        self.audited(event="refused", reason="foreign_page")

    def test_guessing_is_slowed_down_and_locks_nobody_out(self):
        node = self.start("[access]\nfailures_per_minute = 2\n")
        for status in (401, 401, 429, 429):
            began = time.monotonic()
            self.expect(status, "GET", "/v1/services?token=guessed", token="guessed")
        self.assertGreaterEqual(time.monotonic() - began, 0.1)
        self.expect(401, "GET", "/eureka/apps", token="guessed")
        self.expect(201, "PUT", INSTANCE)
        node.stop()
        self.assertEqual([line["event"] for line in self.audit() if "lines" not in line],
                         ["token", "refused", "refused", "allowed"])
        self.assertEqual(sum(line.get("lines", 0) for line in self.audit()), 3)
        self.assertEqual(sum("reason=unknown_token address=127.0.0.1" in line for line in node.lines), 1)
        for secret in ("guessed", self.credentials.admin):
            self.assertNotIn(secret, str(node.lines) + str(self.audit()))

    def test_every_heartbeat_is_answered_during_a_flood_with_the_same_token(self):
        token = self.credentials.token("shop", "read", "register:orders")
        node = self.start("[rate_limits]\nreads_per_second = 2\nfull_reads_per_second = 2\nheartbeats_per_second = 2\n")
        node.put(INSTANCE)
        replies, done = {"/v1/services": [], "/eureka/apps": []}, threading.Event()

        def flood(target):
            with node.connect(token=token) as connection:
                while not done.is_set():
                    replies[target].append(connection.exchange("GET", target))

        with contextlib.ExitStack() as threads, node.connect(token=token) as heart:
            for target in list(replies) * 20:
                thread = threading.Thread(target=flood, args=(target,))
                thread.start()
                threads.callback(thread.join)
            threads.callback(done.set)
            self.assertEqual({heart.exchange("PUT", INSTANCE + "/renew").status for _ in range(30)}, {204})
            self.assertGreater(self.metric('muster_access_throttled_total{kind="full_reads"}'), 0)  # with another token
        self.assertEqual({(one.status, "ORDERS" in one.text) for one in replies["/eureka/apps"]}, {(200, True)})
        self.assertEqual({(one.status, one.headers.get("retry-after")) for one in replies["/v1/services"]}, {(200, None), (429, "1")})


class Operation(SecuredTest):
    def test_only_a_stream_gets_200_for_a_rate_limit(self):
        browser = {"Accept": "text/event-stream", "User-Agent": "Mozilla/5.0"}
        with self.start("[rate_limits]\nwrites_per_second = 1\nreads_per_second = 1\n").connect() as client:
            eventually(SOON_S, lambda: self.assertEqual(client.exchange("PUT", INSTANCE, browser).status, 429))
            # alive_ms=0 is invalid, so requests below the rate limit get a 400 and open no stream.
            eventually(SOON_S, lambda: self.assertIn("retry: 1000", client.exchange("GET", "/v1/watch?alive_ms=0", browser).text))

    def test_new_tokens_work_without_a_restart(self):
        self.start()
        first, line = run_musterd("token", "new", "one", "--role", "register:ord*").stdout.splitlines()
        with open(self.credentials.tokens_file, "a", encoding="utf-8") as file:
            file.write(line)  # without the end of the line
        second = run_musterd("token", "new", "two", "--role", "read", "--file", self.credentials.tokens_file).stdout.strip()
        self.assertRegex(second, "^[A-Za-z0-9_-]{40,}$")
        self.node.wait_for_log("tokens=3")
        self.expect(201, "PUT", INSTANCE, token=first)
        self.expect(200, "GET", INSTANCE, token=second)
        refused = run_musterd("token", "new", "three", "--role", "admin")
        self.assertEqual((refused.returncode, refused.stdout), (2, ""))

    def test_a_new_token_never_breaks_the_file(self):
        file = self.folder / "full"
        for text, role in (("#" * ((4 << 20) - 10), "read"), ("", ","), ("", "read\nx"), ("", "register:a#b")):
            file.write_text(text)
            refused = run_musterd("token", "new", "shop", "--role", role, "--file", file)
            self.assertEqual((refused.returncode, refused.stdout, file.stat().st_size), (2, "", len(text)))

    def test_a_wrong_tokens_file_changes_nothing(self):
        node = self.start()
        for line, message in (("shop muster_pasted read", "line 2: the second word"), ("#" * (5 << 20), "longer than 4 MiB")):
            self.credentials.lines["wrong"] = line
            self.credentials.write()
            node.wait_for_log("error .*" + message)
            self.assertIn(message, node.get("/v1/node").json()["warnings"][0])
        self.assertNotIn("muster_pasted", str(node.lines))
        self.assertEqual(self.metric('muster_file_error{file="tokens"}'), 1)
        self.credentials.revoke("wrong")
        eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_file_error{file="tokens"}'), 0))

    def test_an_empty_tokens_file_changes_nothing_and_a_comment_revokes_all(self):
        node = self.start()
        self.credentials.revoke(self.credentials.admin)
        node.wait_for_log("access.tokens_file .* is empty")
        self.assertIn("is empty", self.expect(200, "GET", "/v1/node").json()["warnings"][0])
        self.credentials.lines["comment"] = "# nobody"
        self.credentials.write()
        eventually(SOON_S, lambda: self.expect(401, "GET", "/v1/node"))

    def test_the_audit_log_hides_only_passwords(self):
        self.start()
        instance = "/v1/services/orders/instances/a%3A%2F%2Fh%3Ax%401"
        self.expect(201, "PUT", instance, {})
        self.expect(200, "PUT", instance + "/drain", {"reason": "see https://wiki:8443/@team or https://me:pw@wiki/"})
        self.audited(action="drain", id="a://h:x@1", reason="see https://wiki:8443/@team or https://me:***@wiki/")

    def test_unsafe_or_wrong_settings_are_named(self):
        tokens = ["--tokens-file", self.credentials.tokens_file]
        for arguments, message in ((["--listen", "0.0.0.0:0"], "--tokens-file"), ([*tokens, "--peer", "b"], "cluster.secret"),
                                   (["--tokens-file", "none"], "access.tokens_file none cannot be read"),
                                   (["--peer", "https://b"], "tls.certificate_file"), (["--tls-cert", "a"], "set both"),
                                   (["--tls-cert", self.credentials.certificate, "--tls-key", self.credentials.authority.key],
                                    "tls.key_file must have the key of")):
            result = run_musterd("--check-config", *arguments)
            self.assertEqual(result.returncode, 1)
            self.assertIn(message, result.stderr)

    def test_tokens_without_tls_and_passwords_without_tokens_cause_warnings(self):
        with musterd.Daemon("--tokens-file", self.credentials.tokens_file, listen="0.0.0.0:0") as node:
            node.wait_for_log("warn.* without TLS")
            self.assertIn("without TLS", node.get("/v1/node", authorization=basic(self.credentials.admin)).json()["warnings"][0])
        with musterd.Daemon() as node:
            self.assertEqual([node.get("/eureka/apps", authorization=basic("old")).status for _ in range(2)], [200, 200])
        self.assertEqual(sum("checks none" in line for line in node.lines), 1)

    def test_anonymous_roles_admit_clients_with_old_passwords(self):
        without_read = self.credentials.token("shop", "register:shop")
        self.start('[access]\nanonymous_roles = ["read"]\n')
        for token in (None, "old"):
            self.expect(200, "GET", "/eureka/apps", token=token)
            self.expect(401, "PUT", INSTANCE, token=token)
        self.expect(200, "GET", "/eureka/apps", token=without_read)
        self.assertEqual(self.metric("muster_access_anonymous_total"), 3)


class Audit(SecuredTest):
    def test_it_says_who_or_which_rule_changed_what(self):
        shop = self.credentials.token("shop", "register:orders")
        self.start('[http]\ntrusted_proxies = ["127.0.0.1"]\n')
        self.expect(201, "PUT", INSTANCE, {"port": 80}, {"X-Forwarded-For": "192.0.2.7"}, token=shop)
        self.audited(event="allowed", identity="shop", address="192.0.2.7", action="register", service="orders", id="a",
                     endpoint="192.0.2.7:80", result="created")
        drained = self.expect(200, "PUT", INSTANCE + "/drain", {"reason": 'a "b"', "by": "eve", "ttl_s": 1}).json()
        self.assertEqual(drained["override"]["by"], "admin (eve)")
        self.audited(identity="admin", action="drain", reason='a "b"')
        self.audited(event="automatic", action="undrain", rule="drain_expired")
        self.expect(204, "PUT", INSTANCE + "/renew", token=shop)
        self.expect(200, "PUT", INSTANCE, {"address": "192.0.2.7", "lease": {"duration_s": 2}}, token=shop)
        self.audited(event="automatic", action="evict", rule="expired", id="a", lease_s=2)
        self.assertEqual(len([line for line in self.audit() if line["event"] != "token"]), 5)

    def test_no_line_is_lost_in_a_rotation_or_while_the_disk_is_full(self):
        self.start().put(INSTANCE)
        self.audited(action="register")
        self.audit_file.rename(self.folder / "audit.1")
        self.audit_file.symlink_to("/dev/full")
        self.expect(204, "DELETE", INSTANCE)
        self.node.wait_for_log("error audit.file .* No space left")
        self.assertEqual(self.metric('muster_file_error{file="audit"}'), 1)
        self.audit_file.unlink()
        self.audited(action="cancel")
        self.assertEqual(len(self.audit()), 1)

    def test_a_write_that_hangs_is_reported(self):
        os.mkfifo(self.audit_file)
        self.start()
        eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_file_error{file="audit"}'), 1))
        self.addCleanup(os.close, os.open(self.audit_file, os.O_RDONLY | os.O_NONBLOCK))
        eventually(SOON_S, lambda: self.assertEqual(self.metric('muster_file_error{file="audit"}'), 0))

    def test_a_stop_waits_for_a_slow_file(self):
        os.mkfifo(self.audit_file)
        pipe = os.open(self.audit_file, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        with self.start("").connect() as connection:
            for _ in range(200):  # more than the pipe holds
                connection.exchange("PUT", INSTANCE + "/drain", body={"reason": "x" * 1024})
        self.node.signal(signal.SIGTERM)
        self.assertRaises(subprocess.TimeoutExpired, self.node.wait, 2)  # destructors get only one second
        text = b""
        while text.count(b'"drain"') < 200 and select.select([pipe], [], [], SOON_S)[0]:
            text += os.read(pipe, 1 << 20)
        self.assertEqual((text.count(b'"drain"'), self.node.wait()), (200, 0))

    def test_lines_above_the_limit_are_counted(self):
        self.audit_file.symlink_to("/dev/full")
        with self.start("").connect() as connection:
            for _ in range(30_000):
                connection.exchange("PUT", INSTANCE + "/drain", body={"reason": "x" * 1024})
        dropped = self.metric("muster_audit_dropped_total")
        self.audit_file.unlink()
        self.node.stop()
        lines = self.audit()
        self.assertGreater(dropped, 0)
        self.assertEqual(sum(line["lines"] for line in lines if line["event"] == "gap"), dropped)
        self.assertEqual(sum(line["event"] == "allowed" for line in lines), 30_000 - dropped)

    def test_refusals_above_6000_a_minute_are_only_counted(self):
        node = self.start("[access]\nfailures_per_minute = 1000000\n")
        sent, began = 0, time.monotonic()
        with node.connect(token="guessed") as stranger:
            while sent < 30_000 and self.metric("muster_audit_dropped_total") == 0:
                for _ in range(10):
                    for _ in range(100):
                        stranger.send("GET", "/v1/services")
                    self.assertEqual({stranger.read().status for _ in range(100)}, {401})
                    sent += 100
        minutes = (time.monotonic() - began) / 60
        node.put(INSTANCE)
        node.stop()
        events = [line["event"] for line in self.audit()]
        self.assertGreaterEqual(events.count("refused"), 6000)
        self.assertLessEqual(events.count("refused"), 6000 * (1 + minutes))
        self.assertEqual(sum(line.get("lines", 0) for line in self.audit()), sent - events.count("refused"))
        self.assertIn("allowed", events)


if __name__ == "__main__":
    musterd.main()
