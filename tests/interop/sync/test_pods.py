"""Goal: ordinary changes in Kubernetes neither move nor lose pods, and whatever is not imported is reported.
Method: see pods.py."""
import base64
import contextlib
import json
import select
import socket
import socketserver
import threading
import urllib.request

import harness
from credentials import Credentials
from imports import OUT, UP
from kubernetes_api import PORT
from pods import SKIPPED, USUAL_ID, WEB, A, B, PodsTest, start_cluster

setUpModule = start_cluster


class Ports(PodsTest):
    def test_a_further_port_moves_no_pod(self):
        self.add_service("web", [{"port": 8080}])
        self.add_pod("old", A)
        first = self.link().start()
        self.expect(self.muster, "web", f"{A}:8080")
        first.stop(at_once=True)
        self.change_service("web", spec={"ports": [*WEB, {"name": "http", "port": 9102}]})
        self.shows(lambda one: one["port"], 8080)
        second = self.link().start()
        self.expect_output(second, "keeps the port web")
        self.end_pod("old")
        self.expect(self.muster, "web")
        self.add_pod("new", B)
        self.expect(self.muster, "web", f"{B}:8080")
        self.assertEqual(second.metrics()[SKIPPED], 0)
        self.wait(lambda: self.assertEqual(second.metrics()["muster_sync_unnamed_ports"], 1))

    def test_a_copy_of_release_0_5_0_keeps_its_id_its_port_and_its_drain(self):
        self.add_service("web", [*WEB, {"name": "http", "port": 9102}])
        self.add_pod("a", A)
        self.muster.change("PUT", "web", USUAL_ID, body={"address": A, "port": 8080, "metadata": {
            "kubernetes-namespace": self.space, "kubernetes-pod": "a", "muster-origin": "test", "zone": "zone-a"}})
        self.muster.change("PUT", "web", USUAL_ID, "/drain", {})
        sync = self.link().start()
        self.expect_output(sync, "keeps the port web")
        self.expect_output(sync, "in sync after 1 writes to muster")  # which gives it the lease of the link
        self.shows(lambda one: (one["id"], one["status"], one["port"], one["metadata"].get("kubernetes-port")),
                   (USUAL_ID, OUT, 8080, None))

    def test_a_label_adds_the_secure_port_and_a_mistake_takes_nothing_away(self):
        self.add_service("web", [{"name": "http", "port": 8080}, {"name": "https", "port": 8443}])
        self.add_pod("a", A)
        sync = self.link().start()
        self.shows(lambda one: (one["id"], one["secure_port"]), (USUAL_ID, None))
        self.change_service("web", metadata={"labels": {"muster/secure-port": "https", "muster/weight": "7"}})
        expected = (USUAL_ID, 8443, "7")

        def view(one):
            return one["id"], one["secure_port"], one["metadata"].get("weight")
        self.shows(view, expected)
        sync.stop(at_once=True)
        self.change_service("web", metadata={"annotations": {"muster/weight": "low"}})
        self.expect_output(self.link().start(), "muster/weight must be")
        self.shows(view, expected)

    def test_the_name_of_a_load_balancer_reaches_callers_in_a_nacos_namespace(self):
        self.add_service("web", [{"name": "https", "port": 443}],
                         {"muster/import": "true", "muster/address": "load-balancer"}, type="LoadBalancer")
        self.add_pod("a", A)
        self.api.request("PATCH", f"{self.core}/services/web/status",
                         {"status": {"loadBalancer": {"ingress": [{"hostname": "localhost"}]}}})
        self.link("--nacos-namespace", "prod", "--service", "web").start()
        self.shows(lambda one: (one["status"], one["secure_port"]), (UP, 443), service="prod@@default_group@@web")
        url = f"http://127.0.0.1:{self.ports['nacos']}/nacos/v1/ns/instance/list?serviceName=web&namespaceId=prod"
        with urllib.request.urlopen(url, timeout=harness.WAIT_S) as response:
            self.assertEqual([(one["ip"], one["port"]) for one in json.load(response)["hosts"]], [("localhost", 443)])


class Reports(PodsTest):
    def test_each_service_that_is_not_imported_is_named_and_the_link_stays_ready(self):
        self.add_service("alias", [], type="ExternalName", externalName="db.example.test", selector=None)
        self.add_service("manual", WEB, selector=None)
        self.add_service("unsure", WEB, {"muster/import": "yes"})
        self.add_service("private", WEB, {"muster/import": "false"})
        self.add_service("idle", WEB)
        self.add_service("web", [*WEB, {"name": "metrics", "port": 9102}])
        self.add_pod("a", A)
        sync = self.link().start()
        for reason in ("ExternalName", "has no selector", "not 'yes'", "has several ports"):
            self.expect_output(sync, reason)
        self.wait(lambda: self.assertEqual(sync.metrics()[SKIPPED], 4))
        self.assertTrue(sync.ready())

    def test_the_slice_that_a_service_leaves_behind_keeps_no_dead_pod(self):
        self.add_service("web", WEB)
        self.add_pod("a", A)
        sync = self.link().start()
        self.expect(self.muster, "web", f"{A}:8080")
        self.change_service("web", spec={"selector": None}, metadata={"labels": {"muster/import": "false"}})
        self.end_pod("a")
        self.expect(self.muster, "web")
        self.expect_output(sync, "no longer updates")

    def test_a_refused_service_leaves_the_link_ready_but_an_unknown_token_does_not(self):
        credentials = Credentials(self.folder)
        tokens = credentials.token("web", "read", "register:web"), credentials.token("reader", "read"), "x" * 43
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        for name, address in (("blog", B), ("web", A)):
            self.add_service(name, WEB)
            self.add_pod(name, address, app=name)
        partial, powerless, unknown = (self.link(variables={
            "MUSTER_NODES": f"https://127.0.0.1:{self.muster.port}", "MUSTER_TOKEN": token,
            "MUSTER_CA_FILE": credentials.authority.file}) for token in tokens)
        unknown.launch()
        self.expect_output(unknown, "401")
        self.assertFalse(unknown.ready())
        powerless.start()
        self.wait(lambda: self.assertEqual((powerless.metrics()[SKIPPED], powerless.ready()), (2, True)))
        partial.start()
        self.expect_output(partial, "muster says 403")
        self.expect(self.muster, "web", f"{A}:8080")
        self.wait(lambda: self.assertEqual((partial.metrics()[SKIPPED], partial.ready()), (1, True)))
        self.expect_output(powerless, "cannot renew")
        self.assertTrue(powerless.ready())


class Tunnel(socketserver.StreamRequestHandler):
    """A proxy with a login. It leads only to the API server."""

    def handle(self):
        head = b"".join(iter(self.rfile.readline, b"\r\n"))
        self.server.requests.append(head.split(b"\r\n")[0])
        if b"Proxy-Authorization: Basic " + base64.b64encode(b"sync:secret") + b"\r\n" not in head:
            self.wfile.write(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", PORT)) as server, contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            ends = {server: self.connection, self.connection: server}
            while data := (source := select.select(list(ends), [], [])[0][0]).recv(65536):
                ends[source].sendall(data)


class Proxy(PodsTest):
    def test_only_the_option_names_a_proxy(self):
        proxy = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel))
        proxy.daemon_threads, proxy.requests = True, []
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        url = f"http://127.0.0.1:{proxy.server_address[1]}"
        self.add_service("web", WEB)
        self.link(variables={"HTTPS_PROXY": url, "https_proxy": url}).start().stop()
        self.assertEqual(proxy.requests, [])
        refused = self.link("--proxy", url)
        refused.launch()
        self.expect_output(refused, "the proxy responds with status 407")
        # Nothing listens at this port, so only the proxy leads to the server.
        self.link("--proxy", url, server="127.0.0.1:1", variables={"SYNC_PROXY_LOGIN": "sync:secret"}).start()
        self.add_pod("a", A)
        self.expect(self.muster, "web", f"{A}:8080")
        self.assertIn(b"CONNECT 127.0.0.1:1 HTTP/1.1", proxy.requests)

    def test_wrong_options_are_explained(self):
        for option, value, text in (("--proxy", "http://a:secret@127.0.0.1:1", "SYNC_PROXY_LOGIN"),
                                    ("--proxy", "socks5://127.0.0.1:1", "http://HOST:PORT"),
                                    ("--api-path", "https://127.0.0.1/k8s", "only the path"),
                                    ("--nacos-namespace", "a@@b", "without @"),
                                    ("--reserve-below", "3", "needs --reserve")):
            done = self.link(option, value).run()
            self.assertEqual(done.returncode, 2)
            self.assertIn(text, done.stderr)
            self.assertNotIn("secret", done.stderr)
