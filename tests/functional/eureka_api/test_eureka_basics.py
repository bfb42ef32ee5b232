#!/usr/bin/env python3
"""Goal: an instance registers, renews, changes and leaves through the Eureka API as its clients expect.
Method: plain requests to one daemon. The tests check the status and body of each response, and what a later read
returns."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import strict
from eureka import DIRTY_MS, a_spring_instance, an_instance, an_xml_instance, ids, lease, read, register


class Basics(musterd.DaemonTest):
    def test_register_is_answered_204_without_a_body(self):
        reply = self.expect(register(self.daemon, "BASICS", "a"), 204)
        self.assertEqual(reply.raw, b"")
        self.assertNotIn("content-type", reply.headers)
        self.assertEqual(read(self.daemon, "BASICS", "a")["status"], "UP")

    def test_a_client_gets_its_cookie_also_through_a_proxy_but_a_script_gets_none(self):
        spring = {"User-Agent": "Apache-HttpClient/5.5.1"}
        self.assertIn("muster-delta=", self.daemon.request("GET", "/eureka/apps", spring).headers["set-cookie"])
        for header in ("X-Real-IP", "X-Envoy-Internal", "X-Forwarded-Proto"):
            self.assertIn("set-cookie", self.daemon.request("GET", "/eureka/apps", {**spring, header: "x"}).headers)
        self.assertNotIn("set-cookie", self.daemon.request("GET", "/eureka/apps", {"User-Agent": "curl/8.5.0"}).headers)

    def test_register_in_xml_and_compressed(self):
        import gzip
        self.expect(self.daemon.post("/eureka/apps/BASICS", an_xml_instance("BASICS", "x"), content_type="application/xml"), 204)
        body = gzip.compress(an_xml_instance("BASICS", "z").encode())
        self.expect(self.daemon.post("/eureka/apps/BASICS", body, content_type="application/xml", content_encoding="gzip"), 204)
        self.assertLessEqual({"x", "z"}, set(ids(self.daemon, "BASICS")))

    def test_a_heartbeat_of_an_unknown_instance_is_404_and_empty(self):
        reply = self.expect(self.daemon.put("/eureka/apps/UNKNOWN/none", body="{}"), 404)
        self.assertEqual((reply.raw, reply.headers.get("content-length")), (b"", "0"))

    def test_heartbeats_compare_the_dirty_timestamp(self):
        register(self.daemon, "BEAT", "a")
        path = "/eureka/apps/BEAT/a?status=UP&lastDirtyTimestamp="
        for stamp, status in ((DIRTY_MS, 200), (DIRTY_MS - 1, 200), (DIRTY_MS + 1, 404)):
            with self.subTest(stamp=stamp):
                self.assertEqual(self.expect(self.daemon.put(f"{path}{stamp}"), status).raw, b"")
        self.expect(self.daemon.put(f"{path}soon"), 400)

    def test_cancel_and_register_again(self):
        register(self.daemon, "GONE", "a")
        self.expect(self.daemon.delete("/eureka/apps/GONE/a"), 200)
        self.expect(self.daemon.delete("/eureka/apps/GONE/a"), 404)
        self.expect(self.daemon.put("/eureka/apps/GONE/a"), 404)
        self.expect(self.daemon.get("/eureka/apps/GONE"), 404)
        self.expect(register(self.daemon, "GONE", "a", lastDirtyTimestamp=str(DIRTY_MS + 1)), 204)
        self.assertEqual(ids(self.daemon, "GONE"), ["a"])

    def test_an_override_can_be_set_and_removed(self):
        register(self.daemon, "OVER", "a")
        self.expect(self.daemon.put("/eureka/apps/OVER/a/status?value=OUT_OF_SERVICE"), 200)
        shown = read(self.daemon, "OVER", "a")
        self.assertEqual((shown["status"], shown["overriddenStatus"]), ("OUT_OF_SERVICE", "OUT_OF_SERVICE"))
        self.expect(self.daemon.put("/eureka/apps/OVER/a"), 200)
        self.expect(self.daemon.delete("/eureka/apps/OVER/a/status"), 200)
        shown = read(self.daemon, "OVER", "a")
        self.assertEqual((shown["status"], shown["overriddenStatus"]), ("UP", "UNKNOWN"))
        self.expect(self.daemon.put("/eureka/apps/OVER/a/status?value=Up"), 400)
        self.expect(self.daemon.put("/eureka/apps/OVER/none/status?value=UP"), 404)

    def test_an_override_does_not_hide_a_status_that_the_instance_reports(self):
        for status in ("DOWN", "STARTING"):
            register(self.daemon, "REPORTS", status, status=status)
            self.expect(self.daemon.put(f"/eureka/apps/REPORTS/{status}/status?value=UP"), 200)
            register(self.daemon, "REPORTS", status, status=status)
            self.assertEqual(read(self.daemon, "REPORTS", status)["status"], status)

    def test_metadata(self):
        register(self.daemon, "META", "a", metadata={"kept": "1", "changed": "1"})
        self.expect(self.daemon.put("/eureka/apps/META/a/metadata?changed=2&new=a+b"), 200)
        self.assertEqual(read(self.daemon, "META", "a")["metadata"], {"kept": "1", "changed": "2", "new": "a b"})
        register(self.daemon, "META", "a", metadata={"kept": "3"}, lastDirtyTimestamp=str(DIRTY_MS + 5))
        self.assertEqual(read(self.daemon, "META", "a")["metadata"], {"kept": "3", "changed": "2", "new": "a b"},
                         "what was patched from outside survives a registration")

    def test_names_ignore_case_and_paths_may_have_additional_slashes(self):
        register(self.daemon, "PATHS", "host:paths:1")
        for path in ("/eureka/apps/paths/host:paths:1", "/eureka/v2/apps/PATHS/host%3Apaths%3A1", "/eureka//apps/Paths/host:paths:1/",
                     "//eureka/apps/PATHS/host:paths:1"):
            with self.subTest(path=path):
                self.expect(self.daemon.get(path, accept="application/json"), 200)
        self.expect(self.daemon.get("/eureka/apps/PATHS/HOST:paths:1"), 404)

    def test_a_delta_has_the_cancel_and_agrees_with_the_hash(self):
        register(self.daemon, "DELTA1", "a")
        register(self.daemon, "DELTA1", "b")
        self.daemon.delete("/eureka/apps/DELTA1/a")
        delta = strict.decode(self.daemon.get("/eureka/apps/delta", accept="application/json"))
        actions = {one["instanceId"]: one["actionType"] for one in delta["apps"]["DELTA1"]}
        self.assertEqual(actions, {"a": "DELETED", "b": "ADDED"})
        full = strict.decode(self.daemon.get("/eureka/apps", accept="application/json"))
        self.assertEqual(delta["hash"], full["hash"])
        register(self.daemon, "DELTA1", "c")
        later = strict.decode(self.daemon.get("/eureka/apps/delta", accept="application/json"))
        self.assertNotEqual(later["version"], delta["version"], "each change increases the version")

    def test_lookups_by_vip_and_id(self):
        register(self.daemon, "VIPS", "v1", vipAddress="one,two", secureVipAddress="safe")
        for path in ("/eureka/vips/one", "/eureka/vips/two", "/eureka/svips/safe"):
            listed = strict.decode(self.daemon.get(path, accept="application/json"))
            self.assertEqual([strict.id_of(one) for one in listed["apps"]["VIPS"]], ["v1"], path)
        self.assertEqual(strict.decode(self.daemon.get("/eureka/vips/none", accept="application/json"))["apps"], {})
        self.assertEqual(strict.decode(self.daemon.get("/eureka/instances/v1"))["app"], "VIPS")

    def test_the_renewal_time_is_correct(self):
        register(self.daemon, "TRUE", "a", leaseInfo=lease(10, 30))
        self.daemon.put("/eureka/apps/TRUE/a")
        info = read(self.daemon, "TRUE", "a")["leaseInfo"]
        self.assertEqual((info["renewalIntervalInSecs"], info["durationInSecs"]), (10, 30))
        self.assertLess(info["lastRenewalTimestamp"], info["registrationTimestamp"] + 30_000, "not in the future")

    def test_a_read_shows_every_write(self):
        with self.daemon.connect() as connection:
            for number in range(100):
                instance = an_instance("FRESH", f"i{number}")
                self.assertEqual(connection.exchange("POST", "/eureka/apps/FRESH", {}, instance).status, 204)
                reply = connection.exchange("GET", "/eureka/apps/FRESH", {"Accept": "application/json"})
                self.assertEqual(len(strict.decode(reply)["FRESH"]), number + 1)
                delta = strict.decode(connection.exchange("GET", "/eureka/apps/delta", {"Accept": "application/json"}))
                self.assertIn(f"i{number}", [one["instanceId"] for one in delta["apps"]["FRESH"]])

    def test_a_spring_instance_is_returned_unchanged(self):
        sent = a_spring_instance(7, "ROUND")
        self.expect(self.daemon.post("/eureka/apps/ROUND", sent), 204)
        shown = read(self.daemon, "ROUND", sent["instance"]["instanceId"])
        for key, value in sent["instance"].items():
            if key not in ("leaseInfo", "lastUpdatedTimestamp"):
                self.assertEqual(shown[key], value, key)

    def test_zz_everything_is_strictly_readable(self):
        self.assertIn("BASICS", strict.whole_registry(self.daemon))


if __name__ == "__main__":
    musterd.main()
