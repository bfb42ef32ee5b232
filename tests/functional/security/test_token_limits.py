#!/usr/bin/env python3
"""Goal: a token works only until it expires, and only from its networks, in every API. Method: a node with all APIs
gets requests from several loopback addresses, and a token expires while it has streams."""
import http.client
import json
import subprocess
import tempfile
import time
from datetime import UTC, datetime
from pathlib import Path

from teams import PARTS, TeamsTest

# isort: split
import musterd
from credentials import Credentials
from event_stream import Watcher
from http_exchange import Closed, Connection
from nacos_grpc import NacosConnection

ALL = "read register:*"
DAY_S = 86_400
READS = [("main", "GET", "/v1/services"), ("main", "GET", "/v1/whoami"), ("main", "GET", "/eureka/apps"),
         ("main", "GET", "/metrics"), ("main", "GET", "/prometheus/targets?service=a"),
         ("consul", "GET", "/v1/health/service/a"), ("consul", "GET", "/v1/catalog/services"),
         ("nacos", "GET", "/nacos/v1/ns/instance/list?serviceName=a&accessToken={token}"),
         ("nacos", "POST", "/nacos/v1/auth/login?username=any&password={token}")]


def expires(in_s: float) -> str:
    return "expires:" + datetime.fromtimestamp(time.time() + in_s, UTC).isoformat(timespec="milliseconds")


class LimitsTest(TeamsTest):
    def call(self, token: str, request: tuple[str, str, str] = READS[0], source: str = "127.0.0.1",
             headers: dict[str, str] | None = None) -> tuple[int, str]:
        port, method, target = request
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[port], timeout=30, source_address=(source, 0))
        self.addCleanup(connection.close)
        connection.request(method, target.format(token=token), None,
                           {"Authorization": f"Bearer {token}", **(headers or {})})
        response = connection.getresponse()
        return response.status, response.read().decode(errors="replace")

    def subscribe(self, connection: NacosConnection, token: str) -> str:
        body = {"serviceName": "a", "subscribe": True}
        return json.dumps(connection.set_up().call("SubscribeServiceRequest", body, {"accessToken": token})[1])

    def alerts(self) -> str:
        return self.ask("admin", "GET", "/v1/alerts").text


class Requests(LimitsTest):
    def test_each_api_refuses_and_says_why(self) -> None:
        self.serve({"good": f"{ALL} {expires(DAY_S)} from:127.0.0.0/24", "old": f"{ALL} {expires(-1)}",
                    "far": f"{ALL} from:127.0.9.0/24,::/0"})
        self.add("a")
        for token, why in (("good", ""), ("old", "old expired at"), ("far", "not valid from the address 127.0.0.1")):
            for request in READS:
                status, text = self.call(token, request)
                self.assertIn(status, (401, 403) if why else (200,), (token, request, text))
                self.assertIn(why, text)
            with NacosConnection(self.ports["grpc"]) as connection:
                self.assertIn(why or '"resultCode": 200', self.subscribe(connection, token))
        for request in READS:
            self.assertEqual(self.call("far", request, source="127.0.9.1")[0], 200, request)
        metrics = self.ask("admin", "GET", "/metrics").text
        for reason in ("expired_token", "wrong_network"):
            self.assertIn(f'muster_access_refused_total{{reason="{reason}"}} {len(READS) + 1}\n', metrics)

    def test_a_refused_token_has_only_the_anonymous_roles(self) -> None:
        self.serve({"old": f"{ALL} {expires(-1)}"}, 'access.anonymous_roles = ["read:open-*"]\n')
        self.assertEqual(self.ask("old", "GET", "/v1/services/secret").status, 401)
        self.assertIn("expired", self.put("old", "open-a").text)
        self.add("open-a")
        self.assertEqual(self.ask("old", "GET", "/v1/services/open-a").status, 200)

    def test_behind_a_proxy_the_client_counts(self) -> None:
        self.serve({"shop": "read from:127.0.0.0/24,192.0.2.0/24"},
                   'http.trusted_proxies = ["127.0.0.5", "127.0.9.5"]\n')
        for source, headers, status in [
                ("127.0.9.5", {"X-Forwarded-For": "192.0.2.7"}, 200),
                ("127.0.9.5", {"Forwarded": 'for="[::ffff:192.0.2.7]:99"'}, 200),
                ("127.0.0.5", {"X-Forwarded-For": "192.0.2.7, 198.51.100.1"}, 401),
                ("127.0.0.5", {"X-Forwarded-For": "unknown"}, 401),
                ("127.0.0.5", {}, 200),
                ("127.0.9.6", {"X-Forwarded-For": "192.0.2.7"}, 401),
                ("127.0.0.6", {"X-Forwarded-For": "198.51.100.1"}, 401)]:
            self.assertEqual(self.call("shop", source=source, headers=headers)[0], status, (source, headers))

    def test_each_client_on_a_connection_of_a_proxy_is_judged(self) -> None:
        self.serve({"shop": "read from:192.0.2.0/24"}, 'http.trusted_proxies = ["127.0.0.1"]\n')
        with Connection(self.node.port, token="shop") as proxy:
            for client, status in (("192.0.2.1", 200), ("198.51.100.1", 401), ("192.0.2.2", 200)):
                self.assertEqual(proxy.exchange("GET", "/v1/services", {"X-Forwarded-For": client}).status, status)

    def test_a_line_for_a_certificate_has_limits_too(self) -> None:
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        credentials.lines |= {"a": f"a cert:old read {expires(-1)}", "b": "b cert:new read from:127.0.0.1"}
        credentials.write()
        config = f'tls.client_ca_file = "{credentials.authority.file}"\n'
        node = self.enterContext(musterd.Daemon(config=config, credentials=credentials))
        for name, status in (("old", 401), ("new", 200)):
            context = credentials.authority.context(credentials.authority.issue(name))
            with node.connect(tls=context, token=None) as connection:
                for target in ("/v1/services", "/v1/whoami"):
                    self.assertEqual(connection.exchange("GET", target).status, status, name)


class OpenConnections(LimitsTest):
    def check_that_all_end(self, limit: str) -> None:
        self.serve({"shop": ALL, "other": ALL})
        self.add("a")
        streams = [self.enterContext(Watcher(self.node.port, "a", headers={"Authorization": f"Bearer {token}"}))
                   for token in ("shop", "other")]
        for stream in streams:
            stream.synced()
        subscriber, holder = (self.enterContext(NacosConnection(self.ports["grpc"])) for _ in range(2))
        self.subscribe(subscriber, "shop")
        body = {"serviceName": "held", "type": "registerInstance", "instance": {"ip": "127.0.0.9", "port": 80}}
        self.assertEqual(holder.set_up().call("InstanceRequest", body, {"accessToken": "shop"})[1]["resultCode"], 200)
        query, kept = (self.enterContext(Connection(self.ports[port], token="shop")) for port in ("consul", "main"))
        index = query.exchange("GET", "/v1/health/service/a").headers["x-consul-index"]
        query.send("GET", f"/v1/health/service/a?wait=5m&index={index}")
        self.assertEqual(kept.exchange("GET", "/v1/services").status, 200)

        self.write_tokens({"shop": f"{ALL} {limit or expires(3)}", "other": ALL})
        subscriber.wait_closed()
        holder.wait_closed()
        self.assertRaises((Closed, ConnectionError), query.read)
        self.assertRaises((http.client.HTTPException, ConnectionError), streams[0].response.read)
        self.assertEqual(kept.exchange("GET", "/v1/services").status, 401)
        self.add("a", "b")
        while ("a", "b") not in streams[1].instances:
            self.assertIsNotNone(streams[1].next())

    def test_they_end_when_the_token_expires(self) -> None:
        self.check_that_all_end("")

    def test_they_end_when_the_file_names_other_networks(self) -> None:
        self.check_that_all_end("from:192.0.2.0/24")


class Operators(LimitsTest):
    def new(self, *words: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([musterd.binary(), "token", *words, "--file", self.tokens_file], capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def test_the_commands_set_and_show_the_limits(self) -> None:
        self.serve({}, options=())
        token = self.new("new", "shop", "--role", "read", "--expires", "2999-06-30T12:00:00+02:00", "--from",
                         "127.9.9.9/8, ::1", "--from", "192.0.2.1").stdout.strip()
        self.assertIn("read,expires:2999-06-30T10:00:00.000Z,from:127.0.0.0/8,from:192.0.2.1,from:::1",
                      self.new("list").stdout)
        self.soon(lambda: self.assertEqual(self.call(token)[0], 200))
        self.assertRegex(self.muster("whoami", MUSTER_TOKEN=token).stdout,
                         r"Expires +2999-06-30T10:00:00.000Z\nNetworks +127.0.0.0/8, 192.0.2.1, ::1\n")
        self.assertEqual({"expires_at", "networks"} & set(self.json("whoami", MUSTER_TOKEN="admin")), set())
        made = self.new("new", "job", "--role", "read", "--expires", "2w")
        short = made.stdout.strip()
        self.soon(lambda: self.assertEqual(self.call(short)[0], 200))
        end = self.json("whoami", MUSTER_TOKEN=short)["expires_at"]
        self.assertIn(f"It expires at {end}", made.stderr)
        self.assertAlmostEqual(datetime.fromisoformat(end).timestamp(), time.time() + 14 * DAY_S, delta=300)
        self.assertIn("units w, d, h",
                      self.new("new", "a", "--role", "read", "--expires", "4000000000w", code=2).stderr)
        for flag, value in (("--expires", "2020-01-01"), ("--expires", "90"), ("--expires", ""), ("--from", ""),
                            ("--expires", "2999-06-30T12:00:00"), ("--from", "10.0.0.0/33"), ("--from", "office")):
            self.assertIn(flag, self.new("new", "a", "--role", "read", flag, value, code=2).stderr)

    def test_the_list_marks_an_expired_token(self) -> None:
        self.serve({"old": f"read {expires(-1)}", "new": f"read {expires(DAY_S)}"}, options=())
        lines = self.new("list").stdout.splitlines()
        self.assertEqual([line.split()[0] for line in lines if "(expired)" in line], ["old"])

    def test_a_limit_in_a_comment_gets_a_warning(self) -> None:
        self.serve({"note": "read  # copied from: the wiki", "shop": "read  # made today from:192.0.2.1"}, options=())
        warning = "line 3: a limit of shop is in the comment"
        self.node.wait_for_log(warning)
        self.assertIn(warning, self.ask("admin", "GET", "/v1/node").text)
        checked = subprocess.run([musterd.binary(), "--check-config", "--tokens-file", self.tokens_file, "--listen",
                                  "127.0.0.1:0"], capture_output=True, text=True, check=True)
        self.assertIn(warning, checked.stderr)
        self.assertEqual(self.call("shop")[0], 200)

    def test_the_maintenance_of_a_host_outlasts_its_token(self) -> None:
        self.serve({"job": ALL})
        self.ask("admin", "PUT", "/v1/agent/service/register", {"Name": "a"}, "consul")
        self.assertEqual(self.ask("job", "PUT", "/v1/agent/maintenance?enable=true", port="consul").status, 200)
        self.write_tokens({"job": f"{ALL} {expires(-1)}"})
        self.soon(lambda: self.assertEqual(self.call("job")[0], 401))
        self.ask("admin", "PUT", "/v1/agent/service/register", {"Name": "b"}, "consul")
        self.assertEqual([len(self.ask("admin", "GET", f"/v1/health/service/b{query}", port="consul").json())
                          for query in ("", "?passing")], [1, 0])

    def test_a_wrong_limit_leaves_the_earlier_tokens(self) -> None:
        self.serve({"shop": "read from:127.0.9.1"}, options=())
        for limit, problem in (("expires:30.06.2999", "expires: must be"), ("from:", "from: must be"),
                               ("expires:2999-01-01 expires:2999-01-02", "it has expires: twice"),
                               ("from:127.0.0.1,10.0.0.300", "word 5 is no role"),
                               ("register:a\u00a0expires:soon", "expires: must be")):
            self.write_tokens({"shop": f"read {limit}"})
            self.soon(lambda problem=problem: self.assertIn(f"line 2: {problem}", self.alerts()))
            self.assertEqual(self.call("shop")[0], 401)

    def test_the_alert_is_for_tokens_in_use_and_ends_with_the_rotation(self) -> None:
        later = {"late": f"read {expires(15 * DAY_S)}", "idle": f"read {expires(DAY_S)}",
                 "far": f"read {expires(DAY_S)} from:192.0.2.1"}
        self.serve({**later, "shop": f"read {expires(13 * DAY_S)}"}, options=PARTS)
        for token in ("late", "far", "shop"):
            self.call(token)
        self.soon(lambda: self.assertRegex(self.alerts(), "MusterTokenExpires.*the token of shop expires at"))
        self.assertNotRegex(self.alerts(), "token of (late|idle|far)")
        self.assertIn('muster_token_expiry_seconds{identity="shop"}', self.ask("admin", "GET", "/metrics").text)
        old_id = next(line for line in self.new("list").stdout.splitlines() if line.startswith("shop")).split()[1]
        new = self.new("new", "shop", "--role", "read", "--expires", "90d").stdout.strip()
        self.soon(lambda: self.assertEqual([self.call(token)[0] for token in ("shop", new)], [200, 200]))
        self.new("revoke", "shop", "--id", old_id)
        self.soon(lambda: self.assertNotIn("MusterTokenExpires", self.alerts()))

    def test_the_audit_log_names_the_identity_and_the_limit(self) -> None:
        audit = Path(self.enterContext(tempfile.TemporaryDirectory()), "audit")
        self.serve({"old": f"read {expires(-1)}"}, f'audit.file = "{audit}"\n', options=())
        self.call("old")
        self.soon(lambda: self.assertRegex(audit.read_text(encoding="utf-8") if audit.exists() else "",
                                           '"refused","identity":"old".*"expired_token"'))


if __name__ == "__main__":
    musterd.main()
