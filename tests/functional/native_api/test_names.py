#!/usr/bin/env python3
"""Goal: names and ids may have characters of any script, and work in both APIs.
Method: register unusual names through one API, then use them in every request of both APIs. If the daemon refuses a
name, the response must name the field."""
import sys
import urllib.parse
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from eureka import an_instance

SERVICES = ("用户中心", "größe", "ΟΔΟΣ", "İstanbul", "a b+c%d", "DELTA", "apps", "..a")
IDS = ("http://10.0.0.7:8080/app", "C:\\svc\\n1", "a%2Fb", "50%", "n1:用户:80", "a?b#c;d=e&f", " a+b ", "status", '"<&>\'')
BAD_SERVICES = ("a/b", "a\\b", "..", ".")
BAD_IDS = ("a/../b", ".", "a/status", "//", "a\x01")


def quoted(text):
    return urllib.parse.quote(text, safe="")


class Names(musterd.DaemonTest):
    def check(self, service, instance_id):
        native = f"/v1/services/{quoted(service)}/instances/{quoted(instance_id)}"
        eureka = f"/eureka/apps/{quoted(service.upper())}/{quoted(instance_id)}"
        shown = self.expect(self.daemon.get(native), 200).json()
        self.assertEqual(shown["id"], instance_id)
        listed = self.expect(self.daemon.get(f"/eureka/apps/{quoted(service.upper())}", accept="application/json"), 200).json()
        self.assertEqual(listed["application"]["name"], service.upper())
        self.assertEqual([one["id"] for one in self.expect(self.daemon.get(f"/v1/services/{quoted(service)}"), 200).json()["instances"]],
                         [instance_id])
        self.expect(self.daemon.put(eureka + "?status=UP"), 200)
        self.expect(self.daemon.put(native + "/renew"), 204)
        renewals = {"instances": [{"service": service, "id": instance_id}]}
        self.assertEqual(self.daemon.post("/v1/renew", renewals).json()["results"][0]["result"], "renewed")
        self.expect(self.daemon.put(native + "/status", {"status": "UP"}), 200)
        self.expect(self.daemon.patch(native + "/metadata", {"k": "v"}), 200)
        self.expect(self.daemon.put(eureka + "/metadata?l=w"), 200)
        self.expect(self.daemon.put(native + "/drain", {"reason": "test"}), 200)
        self.assertEqual(self.daemon.get(eureka, accept="application/json").json()["instance"]["status"], "OUT_OF_SERVICE")
        self.expect(self.daemon.delete(eureka + "/status"), 200)
        by_vip = self.daemon.get(f"/eureka/vips/{quoted(shown['vip_address'])}", accept="application/json").json()
        self.assertIn(instance_id, [one["instanceId"] for app in by_vip["applications"]["application"] for one in app["instance"]])
        self.expect(self.daemon.delete(eureka), 200)
        events = self.daemon.get(f"/v1/events?after=0&service={quoted(service.upper())}&id={quoted(instance_id)}").json()["events"]
        self.assertEqual({one["service"] for one in events}, {shown["service"]})
        self.assertEqual(events[-1]["cause"], "cancelled")

    def test_registered_on_the_eureka_api(self):
        for service, instance_id in [(one, "i") for one in SERVICES] + [("odd", one) for one in IDS]:
            with self.subTest(service=service, id=instance_id):
                reply = self.daemon.post(f"/eureka/apps/{quoted(service)}", an_instance(service, instance_id))
                self.expect(reply, 204)
                self.check(service, instance_id)

    def test_registered_on_the_native_api(self):
        for service, instance_id in [(one + "2", "i") for one in SERVICES] + [("odd2", one) for one in IDS]:
            with self.subTest(service=service, id=instance_id):
                reply = self.daemon.put(f"/v1/services/{quoted(service)}/instances/{quoted(instance_id)}", {})
                self.expect(reply, 201)
                self.check(service, instance_id)

    def test_blanks_around_a_eureka_name_are_dropped(self):
        body = {"instance": {"app": "PADDED  ", "instanceId": "p1", "hostName": "h", "ipAddr": "10.0.0.7",
                             "vipAddress": "padded  ", "dataCenterInfo": {"name": "MyOwn"}}}
        for name in ("PADDED%20%20", "PADDED"):
            self.expect(self.daemon.post(f"/eureka/apps/{name}", body, content_type="application/json"), 204)
            self.expect(self.daemon.put(f"/eureka/apps/{name}/p1"), 200)
            self.assertEqual(self.daemon.get("/v1/services/padded/instances/p1").json()["vip_address"], "padded")
            self.expect(self.daemon.delete(f"/eureka/apps/{name}/p1"), 200)
        # As an earlier release has stored it.
        self.expect(self.daemon.put("/v1/services/stored%20/instances/s1", {}), 201)
        self.expect(self.daemon.get("/eureka/apps/STORED%20"), 200)
        self.expect(self.daemon.delete("/eureka/apps/STORED%20/s1"), 200)

    def test_names_that_no_path_can_contain_are_refused(self):
        for service, instance_id, field, native_field in (
                [(one, "i", "instance.app", "service") for one in BAD_SERVICES] +
                [("odd", one, "instance.instanceId", "id") for one in BAD_IDS]):
            with self.subTest(service=service, id=instance_id):
                reply = self.daemon.post(f"/eureka/apps/{quoted(service)}", an_instance(service, instance_id))
                self.assertIn(field, self.expect(reply, 400).json()["error"])
                # URL libraries remove "." and ".." from paths, so ".." is encoded.
                path = f"/v1/services/{quoted(service)}/instances/{quoted(instance_id)}".replace("/..", "/%2E%2E")
                self.assertEqual(self.expect(self.daemon.put(path, {}), 400).json()["field"], native_field)


if __name__ == "__main__":
    musterd.main()
