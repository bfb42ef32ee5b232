#!/usr/bin/env python3
"""Goal: a client cannot use up the memory or connections of a node, because everything that it can add has a limit.
Method: the daemon has low limits. Each test reaches a limit, then exceeds it, and checks that the node still works."""
import gzip
import json
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from eureka import an_instance, lease, register

CONFIG = """
[limits]
instances = 40
services = 20
orphaned_overrides = 3
metadata_override_entries = 4
metadata_override_bytes = 200
changes = 10
tombstones = 5
[instance]
service_name_bytes = 20
instance_id_bytes = 30
field_bytes = 64
metadata_entries = 5
metadata_key_bytes = 16
metadata_value_bytes = 100
metadata_bytes = 300
[http]
connections = 30
headers = 20
header_bytes = 4096
body_bytes = 8192
inflated_body_bytes = 16384
body_depth = 8
[v1]
renew_batch = 3
reason_bytes = 10
[lease]
duration_max_s = 600
"""


def http_config(**settings):
    return "[http]\n" + "".join(f"{name} = {value}\n" for name, value in settings.items())


def gauges(daemon):
    """Metrics without labels, by name."""
    lines = (line.split(" ") for line in daemon.get("/metrics").text.splitlines() if not line.startswith("#") and "{" not in line)
    return {name: float(value) for name, value, *_ in lines}


class Limits(musterd.DaemonTest):
    config = CONFIG

    def tearDown(self):
        self.expect(self.daemon.get("/healthz"), 200)

    def put(self, body, service="lim", instance_id="a"):
        return self.daemon.put(f"/v1/services/{service}/instances/{instance_id}", body)

    def test_names(self):
        self.assertLess(self.put({}, "s" * 20).status, 300)
        self.assertIn(self.put({}, "s" * 21).status, (400, 413))
        self.assertLess(self.put({}, instance_id="i" * 30).status, 300)
        self.assertIn(self.put({}, instance_id="i" * 31).status, (400, 413))
        self.assertIn(register(self.daemon, "S" * 21, "a").status, (400, 413))
        self.assertIn(register(self.daemon, "LIM", "i" * 31).status, (400, 413))

    def test_fields(self):
        self.assertLess(self.put({"zone": "z" * 64}).status, 300)
        self.assertIn(self.put({"zone": "z" * 65}).status, (400, 413))
        self.assertIn(register(self.daemon, "LIM", "f", homePageUrl="u" * 65).status, (400, 413))

    def test_metadata(self):
        allowed = ({f"k{n}": "v" for n in range(5)}, {"k" * 16: "v"}, {"k": "v" * 100}, {"a": "v" * 100, "b": "v" * 98, "c": "v" * 99})
        over = ({f"k{n}": "v" for n in range(6)}, {"k" * 17: "v"}, {"k": "v" * 101}, {"a": "v" * 100, "b": "v" * 100, "c": "v" * 100})
        for metadata in allowed:
            self.assertLess(self.put({"metadata": metadata}).status, 300)
            self.expect(register(self.daemon, "LIM", "m", metadata=metadata), 204)
        for metadata in over:
            self.assertIn(self.put({"metadata": metadata}).status, (400, 413))
            self.assertIn(register(self.daemon, "LIM", "m", metadata=metadata).status, (400, 413))

    def test_metadata_override(self):
        self.put({}, instance_id="patched")
        path = "/v1/services/lim/instances/patched/metadata"
        self.assertLess(self.daemon.patch(path, {f"k{n}": "v" for n in range(4)}).status, 300)
        for changes, limit in (({"k5": "v"}, "limits.metadata_override_entries"), ({"k0": "v" * 100, "k1": "v" * 100}, "limits.metadata_override_bytes")):
            problem = self.expect(self.daemon.patch(path, changes), 507).json()
            self.assertEqual((problem["type"], problem["limit"]), ("urn:muster:problem:limit-reached", limit))
        full = self.expect(self.daemon.put("/eureka/apps/LIM/patched/metadata?k9=v"), 503)
        self.assertEqual(full.headers["x-muster-limit"], "limits.metadata_override_entries")
        self.assertLess(self.daemon.patch(path, {"k0": "w"}).status, 300)

    def test_bodies(self):
        padding = " " * (8192 - len('{"port":80}'))
        self.assertLess(self.put('{"port":80}' + padding).status, 300)
        self.expect(self.put('{"port":80}' + padding + " "), 413)
        self.expect(self.daemon.post("/eureka/apps/LIM", json.dumps(an_instance("LIM", "b")) + " " * 9000,
                                     content_type="application/json"), 413)

    def test_a_body_whose_announced_length_is_too_large_is_refused_at_once(self):
        with self.daemon.connect() as connection:
            connection.send_bytes(b"PUT /v1/services/a/instances/a HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999\r\n\r\n")
            self.assertEqual(connection.read().status, 413)

    def test_a_chunked_body_is_counted(self):
        with self.daemon.connect() as connection:
            connection.send_bytes(b"PUT /v1/services/a/instances/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n")
            try:
                for _ in range(20):
                    connection.send_bytes(b"400\r\n" + b" " * 1024 + b"\r\n")
            except OSError:
                pass
            self.assertEqual(connection.read().status, 413)

    def test_inflated_bodies(self):
        def packed(size):
            return gzip.compress(json.dumps(an_instance("LIM", "z")).encode().ljust(size))
        headers = {"content_type": "application/json", "content_encoding": "gzip"}
        self.expect(self.daemon.post("/eureka/apps/LIM", packed(16384), **headers), 204)
        self.expect(self.daemon.post("/eureka/apps/LIM", packed(16385), **headers), 413)
        bomb = gzip.compress(b" " * 7_000_000)
        self.assertLess(len(bomb), 8192, "metadata that is too large must not be listed")
        before = self.daemon.resident_bytes()
        for _ in range(20):
            self.expect(self.daemon.post("/eureka/apps/LIM", bomb, **headers), 413)
        self.assertLess(self.daemon.resident_bytes() - before, 30_000_000)

    def test_depth(self):
        body = json.dumps(an_instance("LIM", "d", unknown=1))
        for depth, allowed in ((5, True), (9, False), (800, False)):
            nested = '{"a":' * depth + "1" + "}" * depth
            reply = self.daemon.post("/eureka/apps/LIM", body.replace('"unknown": 1', f'"unknown": {nested}'),
                                     content_type="application/json")
            self.assertEqual(reply.status, 204 if allowed else 400, f"depth {depth}")
        xml = "<instance>" + "<a>" * 9 + "</a>" * 9 + "</instance>"
        self.expect(self.daemon.post("/eureka/apps/LIM", xml, content_type="application/xml"), 400)

    def test_headers(self):
        self.expect(self.daemon.request("GET", "/healthz", {f"X-{n}": "v" for n in range(17)}), 200)
        self.expect(self.daemon.request("GET", "/healthz", {f"X-{n}": "v" for n in range(25)}), 431)
        self.expect(self.daemon.request("GET", "/healthz", {"X-Long": "v" * 3000}), 200)
        self.expect(self.daemon.request("GET", "/healthz", {"X-Long": "v" * 5000}), 431)
        self.assertIn(self.daemon.request("GET", "/healthz?" + "q" * 5000).status, (414, 431))

    def test_batches_and_reasons(self):
        items = [{"service": "lim", "id": f"{n}"} for n in range(4)]
        self.expect(self.daemon.post("/v1/renew", {"instances": items[:3]}), 200)
        self.assertIn(self.daemon.post("/v1/renew", {"instances": items}).status, (400, 413))
        self.put({}, instance_id="why")
        self.assertLess(self.daemon.put("/v1/services/lim/instances/why/drain", {"reason": "r" * 10}).status, 300)
        self.assertIn(self.daemon.put("/v1/services/lim/instances/why/drain", {"reason": "r" * 11}).status, (400, 413))

    def test_leases(self):
        self.assertEqual(self.put({"lease": {"interval_s": 10, "duration_s": 9999}}).json()["lease"]["duration_s"], 600)
        self.expect(register(self.daemon, "LIM", "lease", leaseInfo=lease(30, 2147483647)), 204)
        shown = self.daemon.get("/v1/services/lim/instances/lease").json()
        self.assertEqual(shown["lease"]["duration_s"], 600)


class Registry(musterd.DaemonTest):
    config = CONFIG

    def test_instances(self):
        created = 0
        for number in range(60):
            reply = register(self.daemon, f"APP{number % 10}", f"i{number}")
            created += reply.status == 204
            self.assertIn(reply.status, (204, 503))
        self.assertEqual(created, 40)
        full = self.daemon.put("/v1/services/app0/instances/one-more", {})
        self.expect(full, 507)
        self.assertIn("limits.instances", full.text, "names the limit")
        self.expect(self.daemon.put("/eureka/apps/APP0/i0"), 200)
        self.expect(register(self.daemon, "APP0", "i0", metadata={"a": "b"}), 204)
        self.expect(self.daemon.delete("/eureka/apps/APP0/i0"), 200)
        self.expect(register(self.daemon, "APP0", "another"), 204)

    def test_services(self):
        with musterd.Daemon(config=CONFIG) as daemon:
            statuses = [daemon.put(f"/v1/services/s{number}/instances/a", {}).status for number in range(25)]
            self.assertEqual([status < 300 for status in statuses], [True] * 20 + [False] * 5)

    def test_memory_of_removed_instances(self):
        with musterd.Daemon(config=CONFIG) as daemon:
            for number in range(12):
                path = f"/v1/services/gone/instances/i{number}"
                self.assertEqual(daemon.put(path, {"incarnation": 7}).status, 201)
                self.assertLess(daemon.delete(path).status, 300)

            def bounded():
                kept = gauges(daemon)
                self.assertEqual(kept["muster_tombstones"], 5)
                self.assertLessEqual(kept["muster_delta_changes"], 10)
            musterd.eventually(30, bounded, "limits.tombstones and limits.changes")
            again = [daemon.put(f"/v1/services/gone/instances/i{number}", {"incarnation": 7}).status for number in range(12)]
            self.assertEqual(again, [201] * 7 + [410] * 5, "the node still knows the instances that left last")

    def test_orphaned_overrides(self):
        with musterd.Daemon(config=CONFIG) as daemon:
            for number in range(10):
                path = f"/v1/services/orphaned/instances/i{number}"
                self.assertLess(daemon.put(path, {}).status, 300)
                self.assertEqual(daemon.put(path + "/drain", {"reason": "x"}).status, 200)
                self.assertLess(daemon.delete(path).status, 300)
            self.assertEqual(daemon.get("/healthz").status, 200)
            drained = [number for number in range(10)
                       if daemon.put(f"/v1/services/orphaned/instances/i{number}", {}).json()["status"] == "OUT_OF_SERVICE"]
            self.assertEqual(drained, [0, 1, 2], "the overrides that were orphaned first are kept")


LONG = "/v1/services/long?zone=a&zone=own{}"  # each reader selects other instances, so none can share a response
LONG_COUNT = 2500
READERS = 8


class LongResponses(unittest.TestCase):
    """The daemon encodes long lists in the background. Their number and the memory of unsent responses are limited."""

    def fill(self, daemon, padding):
        body = {"metadata": {f"k{n}": "v" * 4000 for n in range(padding)}, "lease": {"duration_s": 600}}
        with daemon.connect() as connection:
            for number in range(LONG_COUNT - 1 + READERS):
                body["zone"] = f"own{number}" if number < READERS else "a"
                reply = connection.exchange("PUT", f"/v1/services/long/instances/i{number}", {}, body)
                self.assertEqual(reply.status, 201, reply.raw)

    def reload(self, daemon, **settings):
        daemon.write_config(http_config(**settings))
        daemon.signal(signal.SIGHUP)
        musterd.eventually(30, lambda: self.shows(daemon, **settings), "the reload")

    def shows(self, daemon, **settings):
        config = daemon.get("/v1/node").json()["config"]
        self.assertEqual({name: config[f"http.{name}"]["value"] for name in settings}, settings)

    def read_together(self, daemon):
        """Sends a request on each connection, and then a heartbeat. Reads the responses to the requests after that, and
        returns them."""
        connections = [daemon.connect() for _ in range(READERS)]
        try:
            for number, connection in enumerate(connections):
                connection.send("GET", LONG.format(number))
            self.assertEqual(daemon.put("/v1/services/long/instances/i0/renew").status, 204)
            return [connection.read() for connection in connections]
        finally:
            for connection in connections:
                connection.close()

    def test_too_many_readers_of_long_lists_get_a_503(self):
        with musterd.Daemon(config=http_config(long_responses=1)) as daemon:
            self.shows(daemon, long_responses=1)
            self.fill(daemon, padding=0)

            def refused():
                replies = self.read_together(daemon)
                self.assertLessEqual({reply.status for reply in replies}, {200, 503})
                for reply in replies:
                    if reply.status == 200:
                        self.assertEqual(len(reply.json()["instances"]), LONG_COUNT)
                    else:
                        self.assertEqual((reply.headers["retry-after"], reply.json()["type"]), ("1", "urn:muster:problem:busy"))
                self.assertEqual({reply.status for reply in replies}, {200, 503},
                                 "some requests get the list, and others a 503")
            musterd.eventually(30, refused, "http.long_responses at the start")
            self.reload(daemon, long_responses=READERS)
            for _ in range(5):
                self.assertEqual([reply.status for reply in self.read_together(daemon)], [200] * READERS)

    def test_connections_that_do_not_read_their_responses_are_closed(self):
        with musterd.Daemon(config=http_config(unsent_bytes=1 << 20)) as daemon:
            self.shows(daemon, unsent_bytes=1 << 20)
            self.fill(daemon, padding=3)  # 30 MB, more than the sockets buffer

            def asked():
                readers = [daemon.connect(receive_buffer=4096) for _ in range(4)]
                for number, reader in enumerate(readers):
                    reader.send("GET", LONG.format(number))
                return readers
            slow = asked()
            musterd.eventually(30, lambda: self.assertGreater(gauges(daemon)["muster_http_readers_cut_total"], 0), "a cut")
            for reader in slow:
                reader.close()
            musterd.eventually(30, lambda: self.assertEqual(gauges(daemon)["muster_http_unsent_bytes"], 0), "no response waiting")
            self.reload(daemon, unsent_bytes=1 << 30)
            cut = gauges(daemon)["muster_http_readers_cut_total"]
            slow = asked()
            musterd.eventually(30, lambda: self.assertGreater(gauges(daemon)["muster_http_unsent_bytes"], 90_000_000), "all waiting")
            self.assertEqual(gauges(daemon)["muster_http_readers_cut_total"], cut)
            for reader in slow:
                reader.close()


class Connections(musterd.DaemonTest):
    config = CONFIG

    def test_idle_clients_cannot_use_up_all_connections(self):
        for opened in (b"", b"GET /heal", b"PUT /v1/services/a/instances/a HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n{"):
            with self.subTest(opened=opened):
                greedy = [self.daemon.connect() for _ in range(60)]
                for connection in greedy[-30:]:
                    connection.send_bytes(opened)
                for _ in range(10):
                    self.assertEqual(self.daemon.get("/healthz").status, 200)
                for connection in greedy:
                    connection.close()
        self.assertGreater(gauges(self.daemon)["muster_http_connections_replaced_total"], 0)
        self.daemon.wait_for_log(r"all 30 http\.connections are in use, 30 of them by 127\.0\.0\.1")

    def test_the_memory_of_all_unfinished_bodies_is_limited(self):
        settings = http_config(request_bytes=8 << 20)
        with musterd.Daemon(config=settings) as daemon:
            head = b"PUT /v1/services/a/instances/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n"
            opened = []
            for _ in range(60):
                opened.append(daemon.connect())
                opened[-1].send_bytes(head + b" " * 999_999)
            refused = opened[0].read()
            self.assertEqual((refused.status, refused.headers["retry-after"]), (503, "1"))
            self.assertEqual(daemon.put("/v1/services/b/instances/b", {"metadata": {"text": "x" * 4000}}).status, 201)
            self.assertLessEqual(gauges(daemon)["muster_http_request_bytes"], 8 << 20)
            self.assertGreater(gauges(daemon)["muster_http_requests_refused_total"], 40)
            for connection in opened:
                connection.close()


if __name__ == "__main__":
    musterd.main()
