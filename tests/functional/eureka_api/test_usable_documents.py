#!/usr/bin/env python3
"""Goal: Eureka's readers can use every document. Empty texts stay, and native instances get what they lack.
Method: register through each API, and read the instance in every kind of document, in JSON and in XML."""
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import readers
import strict
from eureka import an_xml_instance, register

OPTIONAL = (*readers.URLS, "secureHealthCheckUrl", "vipAddress", "secureVipAddress", "appGroupName", "asgName", "sid")
MEDIA = ("application/json", "application/xml")


class Documents(musterd.DaemonTest):
    config = "[crash_detection]\nenabled = false\n"  # the registered ports do not belong to the test

    def views(self, app, instance_id, vip=None, shape="full"):
        """The only instance of `app`, from every document that has it."""
        lists = ["apps", "apps/delta", *([f"vips/{vip}", f"svips/{vip}"] if vip else [])]
        singles = [f"apps/{app}/{instance_id}", f"instances/{instance_id}"] if shape == "full" else []

        def read(path, media):
            reply = self.daemon.get(f"/eureka/{path}", accept=media, x_eureka_accept=shape)
            return strict.decode(self.expect(reply, 200))

        def listed(path, media):
            apps = read(path, media)["apps"]
            self.assertIn(app, apps)
            return apps[app][0]

        found = []
        for media in MEDIA:
            found += [musterd.eventually(strict.SETTLED_S, partial(listed, path, media), passing=strict.Bad)
                      for path in lists]
            found += [read(f"apps/{app}", media)[app][0], *(read(path, media) for path in singles)]
        return found

    def native(self, name, fields):
        """Registers a native instance. Returns it as the Eureka API shows it, after checking that all documents agree
        and suit all readers."""
        self.expect(self.daemon.put(f"/v1/services/{name}/instances/{name}", fields), 201)
        first, *others = self.views(name.upper(), name, vip=name)
        for one in others:
            self.assertEqual(one, first)
        for rule in readers.RULES.values():
            rule(first)
        return first


class EmptyTexts(Documents):
    def test_each_text_is_listed_empty_only_if_it_was_registered_so(self):
        for number, key in enumerate(OPTIONAL):
            with self.subTest(key):
                as_json, as_xml = f"JSON{number}", f"XML{number}"
                self.expect(register(self.daemon, as_json, as_json, **{"vipAddress": None, key: ""}), 204)
                body = an_xml_instance(as_xml, as_xml, f"<{key}/>").replace(f"<vipAddress>xml{number}</vipAddress>", "")
                self.expect(self.daemon.post(f"/eureka/apps/{as_xml}", body), 204)
                for one in self.views(as_json, as_json) + self.views(as_xml, as_xml):
                    self.assertEqual({name: one[name] for name in OPTIONAL if name in one}, {key: ""})
                for one in self.views(as_json, as_json, shape="compact"):
                    self.assertEqual(one.get(key), "" if key in strict.COMPACT else None)

    def test_an_empty_id_is_listed_and_the_host_name_takes_its_place(self):
        self.expect(register(self.daemon, "NOID", "", hostName="noid.example"), 204)
        for one in self.views("NOID", "noid.example"):
            self.assertEqual(one["instanceId"], "")

    def test_the_last_value_counts_in_a_body_and_among_registrations(self):
        for extra, shown in (("<sid/><sid>na</sid>", None), ("<sid>a</sid><sid/>", ""), ("", None)):
            self.expect(self.daemon.post("/eureka/apps/LAST", an_xml_instance("LAST", "last", extra)), 204)
            self.assertEqual(strict.decode(self.daemon.get("/eureka/apps/LAST/last")).get("sid"), shown)

    def test_the_native_api_shows_an_empty_text_as_absent(self):
        register(self.daemon, "BOTH", "empty", **dict.fromkeys(OPTIONAL, ""))
        register(self.daemon, "BOTH", "absent", vipAddress=None)
        absent, empty = self.daemon.get("/v1/services/both").json()["instances"]
        self.assertEqual(set(empty), set(absent))

    def test_nothing_is_added_to_a_eureka_registration_that_resembles_a_native_one(self):
        register(self.daemon, "ALIKE", "alike", secureVipAddress="alike", hostName="web_1", lastDirtyTimestamp="5",
                 securePort={"$": 0, "@enabled": "false"})
        for one in self.views("ALIKE", "alike", vip="alike"):
            self.assertEqual((one["hostName"], one["securePort"], one["lastDirtyTimestamp"]), ("web_1", (0, False), 5))
            self.assertFalse(set(readers.URLS) & set(one))


class NativeInstances(Documents):
    def test_every_odd_registration_suits_every_reader(self):
        for number, fields in enumerate(readers.ODD):
            with self.subTest(fields):
                self.native(f"odd{number}", fields)

    def test_urls_and_ports(self):
        off, secure_off = (80, False), (443, False)
        cases = [
            ({"port": 8080}, "http://127.0.0.1:8080", None, (8080, True), secure_off),
            ({}, "http://127.0.0.1:80", None, off, secure_off),
            ({"disabled_port": 81}, "http://127.0.0.1:81", None, (81, False), secure_off),
            ({"secure_port": 8443}, "https://127.0.0.1:8443", "https://127.0.0.1:8443", off, (8443, True)),
            ({"port": 81, "secure_port": 82}, "http://127.0.0.1:81", "https://127.0.0.1:82", (81, True), (82, True)),
            ({"port": 81, "address": "2001:db8::7"}, "http://[2001:db8::7]:81", None, (81, True), secure_off),
            ({"port": 81, "host_name": "[2001:db8::7]"}, "http://[2001:db8::7]:81", None, (81, True), secure_off),
            ({"port": 81, "host_name": "1-A.example."}, "http://1-A.example.:81", None, (81, True), secure_off),
            ({"port": 81, "host_name": "my host"}, "http://127.0.0.1:81", None, (81, True), secure_off),
        ]
        for number, (fields, origin, secure_origin, port, secure_port) in enumerate(cases):
            with self.subTest(fields):
                one = self.native(f"urls{number}", fields)
                self.assertEqual([one[key] for key in readers.URLS],
                                 [f"{origin}/", f"{origin}/actuator/info", f"{origin}/actuator/health"])
                self.assertEqual(one.get("secureHealthCheckUrl"), secure_origin and f"{secure_origin}/actuator/health")
                self.assertEqual((one["port"], one["securePort"]), (port, secure_port))

    def test_a_registered_health_check_is_the_only_one(self):
        one = self.native("checked", {"port": 81, "secure_port": 82, "health_check_url": "http://a:83/ok"})
        self.assertEqual((one["healthCheckUrl"], one.get("secureHealthCheckUrl")), ("http://a:83/ok", None))

    def test_urls_that_java_refuses_are_completed_or_replaced(self):
        one = self.native("odd-urls", {"port": 81, "health_check_url": "/health", "home_page_url": "not a url",
                                       "status_page_url": "a:83/info", "secure_health_check_url": "https://a/{id}"})
        keys = ("healthCheckUrl", "homePageUrl", "statusPageUrl", "secureHealthCheckUrl")
        self.assertEqual([one[key] for key in keys],
                         ["http://127.0.0.1:81/health", "http://127.0.0.1:81/", "http://127.0.0.1:81/actuator/info",
                          "https://127.0.0.1:443/actuator/health"])

    def test_an_incarnation_is_the_dirty_timestamp_only_if_it_is_a_time(self):
        self.assertEqual(self.native("time", {"incarnation": 1760000000000})["lastDirtyTimestamp"], 1760000000000)
        for incarnation in (1, 1760000000, 1760000000000000):
            one = self.native(f"time{incarnation}", {"incarnation": incarnation})
            self.assertEqual(one["lastDirtyTimestamp"], one["leaseInfo"]["registrationTimestamp"])

    def test_amazons_metadata_keeps_what_was_registered(self):
        one = self.native("cloud", {"zone": "z", "data_center": {"name": "Amazon", "metadata": {"ami-id": "a"}}})
        metadata = one["dataCenterInfo"]["metadata"]
        self.assertEqual([metadata[key] for key in ("ami-id", "instance-id", "availability-zone")], ["a", "cloud", "z"])

    def test_the_native_api_shows_what_was_registered(self):
        self.native("kept", {"host_name": "my host", "incarnation": 7, "data_center": {"name": "Netflix"}})
        shown = self.daemon.get("/v1/services/kept/instances/kept").json()
        self.assertEqual((shown["host_name"], shown["incarnation"], shown["data_center"]["name"]),
                         ("my host", 7, "Netflix"))
        self.assertEqual([key for key in shown if key.endswith(("_url", "port")) and shown[key] is not None], [])

    def test_a_cancelled_instance_is_complete_in_the_delta(self):
        self.native("gone", {})
        self.daemon.delete("/v1/services/gone/instances/gone")

        def deleted():
            one = strict.decode(self.daemon.get("/eureka/apps/delta"))["apps"]["GONE"][0]
            self.assertEqual(one["actionType"], "DELETED")
            return one

        for rule in readers.RULES.values():
            rule(musterd.eventually(strict.SETTLED_S, deleted))


if __name__ == "__main__":
    musterd.main()
