"""Goal: the pods of labelled Services are instances, and no fault of the API server or of the link removes one.
Method: a real API server behind a cable. The link has the token of a service account with the least rights."""
import contextlib
import http.client
import http.server
import re
import secrets
import shutil
import tempfile
import threading
import unittest

import harness
from credentials import replace
from imports import LEASE_S, OUT, UP, WRITES, ImportTest
from kubernetes_api import PORT, RULES, Namespace, pod, start_api

A, B, C, MACHINE = (f"198.51.100.{number}" for number in range(1, 5))


def setUpModule():
    KubernetesTest.api = start_api(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    unittest.addModuleCleanup(KubernetesTest.api.stop)


class SyncInPod(harness.Sync):
    """Has mounts of its own, in which the test's folder is that of the service account."""

    def command(self):
        script = ('mount -t tmpfs pod /var/run; mkdir -p /var/run/secrets/kubernetes.io; '
                  'ln -s "$0" /var/run/secrets/kubernetes.io/serviceaccount; exec "$@"')
        return ["unshare", "--mount", "--propagation=private", "sh", "-ec", script, str(self.directory.parent),
                *super().command()]


class OldVersions(http.server.BaseHTTPRequestHandler):
    """Forwards requests to the API server. While `server.rewinds`, each watch asks for a version that has expired."""

    def do_GET(self):
        path = re.sub(r"resourceVersion=\d+", "resourceVersion=1", self.path) if self.server.rewinds else self.path
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=KubernetesTest.api.context)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", path, headers={"Authorization": self.headers["Authorization"]})
            response = connection.getresponse()
            self.send_response_only(response.status)
            self.end_headers()
            for line in response:
                self.server.expiries += b'"code":410' in line
                self.wfile.write(line)


class ShortWatches(http.server.BaseHTTPRequestHandler):
    """Forwards requests to the API server, and ends each watch after 2 s: without the last chunk if `server.cuts`."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        is_watch = "watch=true" in self.path
        self.server.requests.append("watch" if is_watch else "list")
        path = re.sub(r"timeoutSeconds=\d+", "timeoutSeconds=2", self.path)
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=KubernetesTest.api.context)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", path, headers={"Authorization": self.headers["Authorization"]})
            response = connection.getresponse()
            self.send_response_only(response.status)
            self.send_header("Transfer-Encoding", "chunked")
            self.send_header("Connection", "close")
            self.end_headers()
            for line in response:
                self.wfile.write(b"%x\r\n%b\r\n" % (len(line), line))
            if not (is_watch and self.server.cuts):
                self.wfile.write(b"0\r\n\r\n")


class KubernetesTest(ImportTest):
    def setUp(self):
        super().setUp()
        self.muster = self.enterContext(harness.Muster(config=self.muster_config))
        self.space = Namespace(self.api, f"shop-{secrets.token_hex(4)}")
        self.wire, self.token = self.cable(PORT), self.folder / "token"
        replace(self.token, self.space.new_token("first"))
        self.space.put("web", pod(A), pod(B))

    def link(self, *options, ports=None, namespace=None):
        servers = ",".join(f"127.0.0.1:{port}" for port in ports or [self.wire.port])
        url = f"kubernetes://{servers}/{self.space.name if namespace is None else namespace}"
        return self.new_import(self.muster, url, "--ca-file", self.api.ca_file, "--password-file", self.token, *options)

    def web_is(self, statuses):
        self.lists(self.muster, "web", statuses)


class Pods(KubernetesTest):
    def test_instances_follow_the_slices(self):
        self.space.put("private", pod(A), labels={"muster/import": "false"})
        self.assertIn("2 to create", self.link("--dry-run").run().stdout)
        self.link().start()
        first = self.muster.instances("web")[0]
        self.assertEqual((first["port"], first["zone"], first["metadata"]["kubernetes-pod"]),
                         (8080, "zone-a", f"pod-{A}"))
        self.assertEqual(self.muster.instances("private"), [])
        self.space.put("web", pod(A), pod(C, ready=False), number=1)
        self.web_is({A: UP, B: UP, C: OUT})
        self.space.put("web", pod(B, terminating=True))
        self.web_is({A: UP, B: OUT, C: OUT})
        self.was_always_up(self.muster, "web", A)
        self.space.put("web", pod(A), number=1, labels={"muster/import": "false"})
        self.space.put("web")
        self.web_is({})

    def test_labels_choose_name_and_port_and_a_wrong_one_takes_no_ready_pod_away(self):
        sync = self.link().start()
        self.space.put("web", pod(A), pod(B, ready=False), labels={"muster/port": "typo"})
        self.expect_output(sync, "it has no port typo")
        self.web_is({A: UP})
        self.space.put("web", pod(A), labels={"muster/name": "Orders", "muster/port": "metrics"})
        self.expect(self.muster, "orders", f"{A}:9090")
        self.web_is({})

    def test_a_restart_with_a_wrong_label_removes_only_the_pods_that_are_gone(self):
        for labels in ({"muster/port": "typo"}, {"muster/address": "typo"}):
            self.space.put("web", pod(A), pod(B), pod(C))
            self.link().start().stop(at_once=True)
            self.space.put("web", pod(A), pod(B), pod(MACHINE), labels=labels)
            sync = self.link().start()
            self.expect_output(sync, "typo")
            self.web_is({A: UP, B: UP})
            self.space.put("web", pod(A), labels=labels)
            self.expect(self.muster, "web", f"{A}:8080")
            self.was_always_up(self.muster, "web", A)
            sync.stop(at_once=True)

    def test_equal_names_in_two_namespaces_stay_apart(self):
        Namespace(self.api, "pay").put("web", pod(C))
        replace(self.token, self.api.token)
        self.link(namespace="").start()
        self.lists(self.muster, f"web.{self.space.name}", {A: UP, B: UP})
        self.lists(self.muster, "web.pay", {C: UP})

    def test_a_list_of_several_pages_is_complete_and_a_restart_writes_nothing(self):
        for number in range(210):
            self.space.put("many", pod(f"203.0.113.{number + 1}"), number=number)
        self.link().start().stop(at_once=True)
        self.assertEqual(self.link().start().metrics()[WRITES], 0)
        self.assertEqual(len(self.muster.instances("many")), 210)

    def test_a_pod_that_registers_itself_is_listed_once(self):
        self.link().start()
        self.muster.register("web", f"{A}:8080")
        self.muster.register("web", f"{B}:8080", status="DOWN")
        self.web_is({A: UP, B: "DOWN"})

    def test_a_load_balancer_stands_for_its_pods(self):
        labels = {"muster/import": "true", "muster/address": "load-balancer"}
        sync = self.link().start()
        self.api.request("POST", f"{self.space.core}/services", {
            "metadata": {"name": "web", "labels": labels},
            "spec": {"type": "LoadBalancer", "ports": [{"port": 80, "targetPort": 8080}]}})
        self.expect_output(sync, "no load balancer with an address")
        for ingress, address in (({"hostname": "localhost"}, "127.0.0.1"), ({"ip": C}, C)):
            self.api.request("PATCH", f"{self.space.core}/services/web/status",
                             {"status": {"loadBalancer": {"ingress": [ingress]}}})
            self.expect(self.muster, "web", f"{address}:80")
        self.space.put("web", pod(A, ready=False), labels=labels)
        self.web_is({C: OUT})
        self.space.put("web", pod(A), labels=labels)
        self.web_is({C: UP})
        service = f"{self.space.core}/services/web"
        self.api.request("PATCH", service, {"metadata": {"labels": {"muster/address": "typo"}}})
        self.expect_output(sync, "not typo")
        sync.stop(at_once=True)
        self.assertEqual(self.link().start().metrics()[WRITES], 0)
        self.web_is({C: UP})
        self.api.request("PATCH", service, {"metadata": {"labels": {"muster/address": "pod"}}})
        self.web_is({A: UP})

    def test_wrong_arguments_are_explained(self):
        url = f"kubernetes://127.0.0.1:{PORT}"
        for words, text in ((f"import {url}", "--link"), (f"both {url} --link a", "must be import"),
                            (f"import {url}/a/b --link a", "one namespace"),
                            ("import kubernetes:///shop --link a", "outside a pod")):
            done = harness.Sync(self.folder, self.muster.port, words.split()).run()
            self.assertEqual(done.returncode, 2)
            self.assertIn(text, done.stderr)


class Faults(KubernetesTest):
    def heals(self):
        self.space.put("web", pod(A), pod(C))
        self.web_is({A: UP, C: UP})
        self.was_always_up(self.muster, "web", A)

    def reconnect(self):
        self.wire.cut()
        self.wire.heal()

    def test_the_api_server_is_down_while_the_link_restarts(self):
        first = self.link().start()
        with self.api.without_api_server():
            first.stop(at_once=True)
            second = self.link()
            second.launch()
            self.lacks_source_for(second, LEASE_S + 2)
        self.heals()

    def test_a_refusal(self):
        sync = self.link().start()
        self.space.allow([])
        self.reconnect()
        self.lacks_source_for(sync, LEASE_S + 2)
        self.assertIn("needs list and watch", self.link("--dry-run").run().stderr)
        self.space.allow(RULES)
        self.heals()

    def test_a_silent_watch_is_left_for_the_next_server(self):
        sync = self.link(ports=[self.wire.port, PORT]).start()
        self.space.put("web", pod(A))
        self.web_is({A: UP})
        self.wire.silence_connections_with(b"\x16")  # as every handshake of TLS begins
        self.heals()
        self.assertIn("cannot read kubernetes", sync.output())

    def test_a_process_with_a_silent_watch_does_not_undo_the_work_of_the_other(self):
        self.link(ports=[PORT]).start()
        silent = self.link().start()
        self.wire.silence_connections_with(b"\x16")
        self.space.put("web", pod(A, terminating=True), pod(C))
        self.lacks_source_for(silent, 0)
        self.web_is({A: OUT, C: UP})
        self.assertEqual(silent.metrics()[WRITES], 0)

    def test_a_copy_that_somebody_removes_returns(self):
        self.link().start()
        for address in (A, B):
            self.muster.cancel("web", f"muster-sync.test.{address}:8080")
            self.web_is({A: UP, B: UP})

    def test_an_expired_version(self):
        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), OldVersions))
        proxy.rewinds, proxy.expiries = True, 0
        with self.api.without_api_server():  # it forgets the earlier versions
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.new_import(self.muster, f"kubernetes://127.0.0.1:{proxy.server_port}/{self.space.name}",
                        "--password-file", self.token).start()
        self.wait(lambda: self.assertGreater(proxy.expiries, 3))
        proxy.rewinds = False
        self.heals()

    def test_a_watch_that_a_proxy_ends_early_continues_without_a_list(self):
        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ShortWatches))
        proxy.cuts, proxy.requests = False, []
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.new_import(self.muster, f"kubernetes://127.0.0.1:{proxy.server_port}/{self.space.name}",
                        "--password-file", self.token).start()
        for cuts in (False, True):
            proxy.cuts, proxy.requests = cuts, []
            self.wait(lambda: self.assertEqual(proxy.requests[-6:], ["watch"] * 6))
        self.heals()

    def test_the_token_of_a_pod_rotates(self):
        shutil.copy(self.api.ca_file, self.folder / "ca.crt")
        variables = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.wire.port)}
        sync = self.new_import(self.muster, f"kubernetes:///{self.space.name}", variables=variables, kind=SyncInPod)
        sync.start()
        self.api.request("DELETE", f"{self.space.core}/serviceaccounts/first")
        self.lacks_source_for(sync, 0)
        self.expect_output(sync, "status 401")
        replace(self.token, self.space.new_token("second"))
        self.heals()

    def test_stale_copies_are_the_last_resort_and_return_with_their_source(self):
        self.space.put("web", pod(A), pod(B, ready=False))
        self.muster.register("web", f"{MACHINE}:80")
        links = [self.link("--unreachable-limit", "1").start() for _ in range(2)]
        self.wire.cut()
        self.web_is({A: OUT, B: OUT, MACHINE: UP})
        for link in links:
            link.stop()
        self.link().launch()
        self.muster.cancel("web", f"{MACHINE}:80")
        self.web_is({A: UP, B: OUT})
        self.muster.register("web", f"{MACHINE}:80")
        self.web_is({A: OUT, B: OUT, MACHINE: UP})
        self.wire.heal()
        self.web_is({A: UP, B: OUT, MACHINE: UP})

    def test_copies_stay_fresh_while_one_process_has_the_source(self):
        self.muster.register("web", f"{MACHINE}:80")
        cut_off = self.link("--unreachable-limit", "1").start()
        self.link(ports=[PORT]).start()
        self.wire.cut()
        self.lacks_source_for(cut_off, LEASE_S)
        self.was_always_up(self.muster, "web", A)
