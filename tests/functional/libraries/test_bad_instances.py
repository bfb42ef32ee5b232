#!/usr/bin/env python3
"""Goal: the HTTP adapters of Python, Go and Node get past an instance that cannot be reached or speaks no HTTP, and
eject it. Method: in a network of its own, each service has one such instance and a good one. A program sends requests
by name, and prints how many succeeded and who is ejected."""
import http.server
import os
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

FUNCTIONAL = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(FUNCTIONAL), str(FUNCTIONAL / "thin_clients")]

import languages
import musterd
import namespaces
from stand_in import StandIn, instance

# Each program gets pairs of a method and a service.
PYTHON = """
import contextlib, http.client, sys, urllib.request
import muster
with muster.Client() as client:
    opener = urllib.request.build_opener(muster.ServiceHandler(client))
    for method, service in zip(sys.argv[1::2], sys.argv[2::2]):
        served = 0
        for _ in range(40):
            with contextlib.suppress(OSError, http.client.HTTPException):
                served += opener.open(urllib.request.Request(f"http://{service}/", method=method)).status == 204
        print(service, served, *client.ejected(service))
"""
GO = """package main

import (
    "context"
    "fmt"
    "log"
    "net/http"
    "os"
    "strings"

    "muster.internal/muster"
)

func main() {
    client, err := muster.New(muster.Config{})
    if err != nil {
        log.Fatal(err)
    }
    defer client.Close(context.Background())
    web := http.Client{Transport: client.RoundTripper(nil)}
    for at := 1; at < len(os.Args); at += 2 {
        method, service, served := os.Args[at], os.Args[at+1], 0
        for range 40 {
            request, _ := http.NewRequest(method, "http://"+service+"/", nil)
            if response, err := web.Do(request); err == nil && response.StatusCode == 204 {
                served++
            }
        }
        fmt.Println(service, served, strings.Join(client.Service(service).Ejected(), " "))
    }
}
"""
NODE = """
import { Client } from 'muster';
const client = new Client();
for (let at = 2; at < process.argv.length; at += 2) {
  const [method, service] = process.argv.slice(at);
  let served = 0;
  for (let time = 0; time < 40; time += 1) {
    served += await client.fetch(`http://${service}/`, { method }).then(({ status }) => status === 204, () => false);
  }
  console.log(service, served, ...(await client.service(service).ejected()));
}
await client.close();
"""
OWN_NETWORK = "BAD_INSTANCES_HAS_OWN_NETWORK"
# Connecting fails with EINVAL, EACCES, EHOSTUNREACH, ENETUNREACH and EADDRNOTAVAIL.
UNREACHABLE = {"blackhole": "10.78.0.1", "prohibit": "10.78.0.2", "unreachable": "10.78.0.3", "no-route": "10.78.0.4",
               "no-ipv6": "::1"}
BANNERS = {"ssh": b"SSH-2.0-OpenSSH_9.2\r\n", "binary": bytes(range(128, 256)) + b"\r\n\r\n"}


class Good(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(204)
        self.end_headers()

    do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


class BadInstances(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        for kind in ("blackhole", "prohibit", "unreachable"):
            subprocess.run(["ip", "route", "add", kind, UNREACHABLE[kind]], check=True)
        Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write_text("1")

    def serve(self, handler: type[socketserver.BaseRequestHandler]) -> int:
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def greeting_with(self, banner: bytes) -> int:
        class Greeter(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                self.request.sendall(banner)
                self.request.recv(4096)
        return self.serve(Greeter)

    def check(self, language: str, source: str) -> None:
        """A request that was not sent is always repeated. After a response that is no HTTP, a GET is."""
        bad = {name: ("POST", address, 80) for name, address in UNREACHABLE.items()}
        bad |= {name: ("GET", "127.0.0.1", self.greeting_with(banner)) for name, banner in BANNERS.items()}
        node, good = self.enterContext(StandIn()), instance("good", address="127.0.0.1", port=self.serve(Good))
        for service, (_, address, port) in bad.items():
            node.has(service, instance("bad", address=address, port=port), good)
        name, prepare = languages.EXAMPLES[language]
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / name
        file.write_text(source)
        command, environment = prepare(str(file))
        arguments = [word for service, (method, *_) in bad.items() for word in (method, service)]
        printed = subprocess.check_output([*command, *arguments], text=True, timeout=120,
                                          env={**os.environ, **environment, "MUSTER_NODES": node.url})
        self.assertEqual(printed.splitlines(), [f"{service} 40 bad" for service in bad])

    def test_python(self) -> None:
        self.check("python", PYTHON)

    def test_go(self) -> None:
        self.check("go", GO)

    def test_node(self) -> None:
        self.check("node", NODE)


if __name__ == "__main__":
    # It turns IPv6 off, so it cannot share the namespace in which CI runs all suites.
    if OWN_NETWORK not in os.environ:
        namespaces.unshare_or_exit("--net")
        os.environ[OWN_NETWORK] = "1"
        isolated = FUNCTIONAL.parent / "support" / "isolated"
        os.execv(isolated, [isolated, sys.executable, *sys.argv])
    musterd.main()
