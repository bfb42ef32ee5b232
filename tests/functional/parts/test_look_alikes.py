#!/usr/bin/env python3
"""Goal: a caller's words stay words, even if the nodes store a fact with the same ones. Method: one node."""
import sys
import unittest
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from consul_calls import Consul, consul_port
from test_consul import CONFIG

HOST = "127.0.0.2"
WEB = f"/v1/services/web/instances/web@{HOST}"


class LookAlikes(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(musterd.Daemon(config=CONFIG))
        self.host = Consul(consul_port(self.node), HOST)
        self.host.register("web")

    def override(self):
        return self.node.get(WEB).json()["override"]

    def last_drain(self, query=""):
        return self.node.get("/v1/events?cause=drained" + query).json()["events"][-1]

    def test_a_drain_is_no_maintenance_whatever_its_reason(self):
        for reason in ("Consul node maintenance: disk", "Consul maintenance: disk", "disabled through Nacos's API",
                       "\u2060Consul maintenance: disk", "\u2060"):
            with self.subTest(reason=reason):
                self.assertEqual(self.node.put(WEB + "/drain", {"reason": reason}).status, 200)
                self.host.register("other")
                self.assertEqual(self.host.addresses("other"), [HOST])
                for path in ("maintenance?enable=false", "service/maintenance/web?enable=false",
                             "service/deregister/web"):
                    self.host.put("agent/" + path)
                self.host.register("web")
                self.assertEqual((self.override()["reason"], self.last_drain()["reason"]), (reason, reason))
                self.assertEqual([one["Notes"] for one in self.host.get("health/checks/web").json()], [reason])
                self.node.delete(f"{WEB}/drain?reason={quote(reason)}")
                self.assertIsNone(self.override())

    def test_an_author_keeps_any_name(self):
        for author in ("owners: db team", "via ticket 7"):
            with self.subTest(author=author):
                self.node.put(WEB + "/drain", {"by": author})
                event = self.last_drain(f"&by={quote(author)}")
                self.node.put(WEB + "/drain", {"owner": "deploy"})
                self.node.delete(WEB + "/drain?owner=deploy")
                for shown in (event, self.override()):
                    self.assertEqual((shown["by"], shown.get("forwarded")), (author, None))

    def test_the_reason_of_a_host_begins_no_maintenance_of_its_services(self):
        reason = "disk; Consul maintenance: web"
        self.host.put(f"agent/maintenance?enable=true&reason={quote(reason)}")
        checks = self.host.get("health/service/web").json()[0]["Checks"]
        self.assertEqual([one["Notes"] for one in checks if one["Status"] == "critical"], [reason])
        self.host.put("agent/maintenance?enable=false")
        self.assertIsNone(self.override())


if __name__ == "__main__":
    musterd.main()
