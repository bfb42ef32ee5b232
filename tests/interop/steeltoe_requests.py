#!/usr/bin/env python3
"""Goal: a node with TLS and tokens accepts the requests of Steeltoe, the Eureka client for .NET.
Method: Python sends requests that are written by hand after Steeltoe's source (SteeltoeOSS/Steeltoe at e87fc69, in
src/Discovery/src/Eureka: EurekaClient.cs and Transport/). Steeltoe itself does not run. So this tests neither its
decoder nor the TLS of .NET."""
import base64
import json
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE.parent / "functional")]

from credentials import Credentials  # noqa: E402
from musterd import Daemon, eventually, main  # noqa: E402

ID = "host:billing:8080"
DIRTY = "1708427732823"
# The body of Steeltoe's test RegisterAsync_SendsRequestToServer, with other names, and with VIP address, status and lease.
INSTANCE = {
    "instanceId": ID, "app": "BILLING", "ipAddr": "127.0.0.1",
    "port": {"@enabled": "true", "$": 8080}, "securePort": {"@enabled": "false", "$": 9090}, "vipAddress": "billing",
    "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"},
    "hostName": "localhost", "status": "UP", "overriddenstatus": "UNKNOWN",
    "leaseInfo": {"renewalIntervalInSecs": 30, "durationInSecs": 90},
    "metadata": {"@class": "java.util.Collections$EmptyMap"}, "lastUpdatedTimestamp": DIRTY, "lastDirtyTimestamp": DIRTY}
REGISTER = ("POST", "apps/BILLING", json.dumps({"instance": INSTANCE}, separators=(",", ":")))
RENEW = ("PUT", f"apps/BILLING/host%3Abilling%3A8080?lastDirtyTimestamp={DIRTY}", "")
CANCEL = ("DELETE", "apps/BILLING/host%3Abilling%3A8080", None)
READS = [("GET", path, None) for path in ("apps", "apps/delta", "vips/billing")]


class SteeltoeRequests(unittest.TestCase):
    def setUp(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        self.token = credentials.token("billing", "read", "register:billing")
        self.other_token = credentials.token("shop", "read", "register:shop")
        self.connection = self.enterContext(self.enterContext(Daemon(credentials=credentials)).connect(token=None))

    def send(self, token, request):
        """Steeltoe sends the password of its URL with every request, and does not wait for a 401."""
        method, path, body = request
        headers = {"Authorization": "Basic " + base64.b64encode(f"billing:{token}".encode()).decode(),
                   "Accept": "application/json", "X-Discovery-AllowRedirect": "false", "User-Agent": "Steeltoe/4.0.0",
                   "Accept-Encoding": "gzip, deflate"}
        if body:
            headers["Content-Type"] = "application/json; charset=utf-8"
        return self.connection.exchange(method, "/eureka/" + path, headers, body)

    def assert_found(self, read):
        applications = self.send(self.token, read).json()["applications"]["application"]
        self.assertEqual([(one["instanceId"], one["port"]) for app in applications for one in app["instance"]],
                         [(ID, INSTANCE["port"])])

    def test_they_register_renew_discover_and_cancel(self):
        self.assertEqual(self.send(self.token, REGISTER).status, 204)
        self.assertEqual(self.send(self.token, RENEW).status, 200)
        eventually(10, lambda: [self.assert_found(read) for read in READS])
        self.assertEqual(self.send(self.token, CANCEL).status, 200)
        self.assertEqual(self.send(self.token, RENEW).status, 404)

    def test_a_wrong_token_gets_nowhere(self):
        for request in (REGISTER, RENEW, CANCEL, *READS):
            self.assertEqual(self.send("wrong", request).status, 401, request)

    def test_the_token_of_another_service_cannot_write(self):
        for request in (REGISTER, RENEW, CANCEL):
            self.assertEqual(self.send(self.other_token, request).status, 403, request)


if __name__ == "__main__":
    main()
