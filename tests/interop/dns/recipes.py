#!/usr/bin/env python3
"""Goal: with the manual's DNS recipes, a new instance gets calls and a drained one gets none, while a node is killed,
and no call fails. Method: glibc, Go, nginx, HAProxy and Caddy call all the time. They run in the namespaces of
tests/support/isolated, so the recipes keep their addresses. The argument is the program that is built from caller/."""
import contextlib
import functools
import http.client
import os
import re
import shutil
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "functional"), str(ROOT / "tests" / "support")]

import servers
from musterd import eventually

NODES = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
INSTANCE = re.compile(r"10\.0\.1\.\d+")
SOON_S = 90


def recipe(language):
    pages = "".join((ROOT / "docs" / name).read_text(encoding="utf-8")
                    for name in ("guides/finding-by-dns.md", "reference/dns.md"))
    return re.search(rf"```{language}\n(.*?)```", pages, re.DOTALL)[1]


class Node(servers.Musterd):
    def __init__(self, directory, address):
        super().__init__(Path(directory, address), port=8761)
        self.host, self.data_dir = address, None
        self.options = ["--insecure", *(f"--peer={node}:8761" for node in NODES),
                        "--dns-listen", f"{address}:8600", "--dns-allow", "10.0.0.0/8"]


class Program(servers.Process):
    """Runs the recipe of the manual, with `port` in place of 8000. `frame` is the rest of its file."""

    def __init__(self, directory, name, port, flags, frame="%s"):
        super().__init__(Path(directory, name), port=port)
        self.name, self.flags = name, flags
        self.text = frame % recipe(name).replace("8000", str(port))

    def command(self):
        file = self.directory / "recipe"
        file.write_text(self.text, encoding="utf-8")
        return [shutil.which(self.name), *(flag.format(file=file, folder=self.directory) for flag in self.flags)]

    def whole_environment(self):
        return {"PATH": os.environ["PATH"], "HOME": str(self.directory)}

    def ready(self):
        if self.name == "dnsmasq":
            return "using nameserver" in self.log.read_text(encoding="utf-8")
        return self.answers("/")


def programs(folder):
    temporary = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    return [Program(folder, "dnsmasq", 53, ["--no-daemon", "--no-resolv", "--conf-file={file}"]),
            Program(folder, "nginx", 8001, ["-p", "{folder}", "-e", "stderr", "-c", "{file}"],
                    f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {temporary} %s }}"),
            Program(folder, "haproxy", 8002, ["-db", "-f", "{file}"],
                    "global\nmaxconn 100\ndefaults\ntimeout connect 5s\ntimeout client 50s\ntimeout server 50s\n%s"),
            Program(folder, "caddy", 8003, ["run", "--adapter", "caddyfile", "--config", "{file}"])]


class Instances(socketserver.ThreadingTCPServer):
    """Port 8080 of all addresses. It responds with the address that was called, unless that is in `stopped`."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            while self.rfile.readline().strip():
                pass
            address = self.connection.getsockname()[0]
            body = "stopped" if address in self.server.stopped else address
            self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def __init__(self):
        super().__init__(("", 8080), self.Handler)
        self.stopped = set()


def get(host, port):
    connection = http.client.HTTPConnection(host, port, timeout=SOON_S)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode() or "no body"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


class Recipes(unittest.TestCase):
    def go_caller(self, *arguments):
        process = self.enterContext(subprocess.Popen([sys.argv[1], *arguments], stdin=subprocess.PIPE,
                                                     stdout=subprocess.PIPE, text=True, bufsize=1))

        def call():
            process.stdin.write("\n")
            return process.stdout.readline().strip()
        return call

    def keep_calling(self, call):
        """Returns the growing list of results."""
        results, over = [], threading.Event()

        def run():
            while not over.wait(0.03):
                results.append(call())
        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(over.set)
        return results

    def until_all(self, what, holds):
        """Waits until `holds` is true for the results that each caller gets from now on."""
        marks, began = {name: len(results) for name, results in self.results.items()}, time.monotonic()

        def check():
            self.assertEqual([name for name, mark in marks.items() if not holds(self.results[name][mark:])], [])
        eventually(SOON_S, check, what)
        print(f"\n  {what} after {time.monotonic() - began:.0f} s", end="", flush=True)

    def follow(self, count):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(folder, address) for address in NODES]
        for node in nodes:
            node.launch()
            self.addCleanup(node.stop)
        instances = self.enterContext(Instances())
        threading.Thread(target=instances.serve_forever).start()
        self.addCleanup(instances.shutdown)

        def write(path, body):
            connection = http.client.HTTPConnection(NODES[-1], 8761, timeout=SOON_S)
            self.addCleanup(connection.close)
            connection.request("PUT", f"/v1/services/orders/instances/{path}", body)
            self.assertLess(connection.getresponse().status, 300)

        def register(address):
            write(address, f'{{"address": "{address}", "port": 8080, "lease": {{"duration_s": 3600}}}}')
        *first, new = (f"10.0.1.{number}" for number in range(1, count + 2))
        for address in first:
            eventually(SOON_S, lambda address=address: register(address))
        for program in programs(folder):
            self.enterContext(program)
        callers = {"glibc": lambda: get("orders.service.muster", 8080), "Go": self.go_caller(),
                   "Go with SRV": self.go_caller("srv"), "nginx": lambda: get("127.0.0.1", 8001),
                   "HAProxy": lambda: get("127.0.0.1", 8002), "Caddy": lambda: get("127.0.0.1", 8003)}
        self.results = {name: self.keep_calling(call) for name, call in callers.items()}

        self.until_all("calls to all instances", lambda results: set(results) >= set(first))
        nodes[0].stop(at_once=True)
        register(new)
        write(f"{first[0]}/drain", "{}")
        self.until_all("calls to the new instance", lambda results: new in results)
        enough = max(15 * count, 60)  # so that no caller misses an instance by chance
        self.until_all("no calls to the drained one",
                       lambda results: len(results) >= enough and first[0] not in results[-enough:])
        instances.stopped.add(first[0])
        self.until_all("calls to all others", lambda results: set(results) >= {*first[1:], new})
        for name, results in self.results.items():
            self.assertEqual([one for one in list(results) if not INSTANCE.fullmatch(one)], [], name)

    def test_two_instances(self):
        self.follow(2)

    def test_more_instances_than_udp_has_room_for(self):
        self.follow(32)


class HaproxySizes(unittest.TestCase):
    """HAProxy reports no error if it uses only some instances."""

    def expect_all(self, endpoints: list[tuple[str, int]], *changes: tuple[str, str]) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for address in NODES:
            node = Node(folder, address)
            node.launch()
            self.addCleanup(node.stop)

        def register(address: str, port: int) -> None:
            with contextlib.closing(http.client.HTTPConnection(NODES[0], 8761, timeout=SOON_S)) as connection:
                connection.request("PUT", f"/v1/services/orders/instances/{address}:{port}",
                                   f'{{"address": "{address}"}}')
                self.assertLess(connection.getresponse().status, 300)
        for endpoint in endpoints:
            eventually(SOON_S, functools.partial(register, *endpoint))
        proxy = next(one for one in programs(folder) if one.name == "haproxy")
        for old, new in changes:
            self.assertIn(old, proxy.text)
            proxy.text = proxy.text.replace(old, new)
        proxy.text += '    http-request return status 200 content-type text/plain lf-string "%[nbsrv(orders)]"\n'
        self.enterContext(proxy)

        def uses_all() -> None:
            self.assertEqual(get("127.0.0.1", proxy.port), str(len(endpoints)))
        eventually(SOON_S, uses_all)
        register("10.0.9.9", 8080)  # to see that later answers, in another order, displace none
        endpoints.append(("10.0.9.9", 8080))
        eventually(SOON_S, uses_all)
        self.assertNotIn("going DOWN", proxy.log.read_text(encoding="utf-8"))

    def test_instances_that_share_a_host(self) -> None:
        self.expect_all([("10.0.1.1", port) for port in range(8080, 8140)])

    def test_the_resolver_of_consuls_users(self) -> None:
        self.expect_all([(f"10.0.1.{number}", 8080) for number in range(1, 200)],
                        ("tcp@", ""), ("65535", "8192"), ("orders 100", "orders 250"))

    def test_600_instances(self) -> None:
        self.expect_all([(f"10.0.{1 + number // 200}.{1 + number % 200}", 8080) for number in range(600)],
                        ("orders 100", "orders 700"))


class ConsulNode(Node):
    def command(self) -> list[str]:
        return [*super().command(), "--consul-listen", f"{self.host}:8500"]


class Resolver(Program):
    def ask(self, name: str, kind: str) -> list[str]:
        """Returns the types of the records in the answer."""
        done = subprocess.run(["dig", "@127.0.0.1", "-p", str(self.port), "+noall", "+answer", name, kind],
                              capture_output=True, text=True, check=False)
        return re.findall(r"\sIN\s+(\w+)", done.stdout)

    def ready(self) -> bool:
        return self.ask("muster", "SOA") == ["SOA"]


class Resolvers(unittest.TestCase):
    """BIND and Unbound cache what they forward, and so have rules of their own."""

    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        for address in NODES:
            node = ConsulNode(self.folder, address)
            node.launch()
            self.addCleanup(node.stop)
        eventually(SOON_S, lambda: self.register("db", "0a000101.addr.muster"))  # a name that resolves in this network
        for number in range(300):
            self.register("orders", f"10.0.{1 + number // 200}.{1 + number % 200}")

    def register(self, service: str, address: str) -> None:
        with contextlib.closing(http.client.HTTPConnection(NODES[0], 8500, timeout=SOON_S)) as connection:
            connection.request("PUT", "/v1/agent/service/register",
                               f'{{"Name": "{service}", "Address": "{address}", "Port": 80}}')
            self.assertLess(connection.getresponse().status, 300)

    def expect_all_records(self, resolver: Resolver) -> None:
        self.enterContext(resolver)
        eventually(SOON_S, lambda: self.assertEqual(
            [len(resolver.ask("orders.service.muster", kind)) for kind in ("A", "SRV")], [300, 300]))
        for kind, types in [("A", ["CNAME", "A"]), ("SRV", ["SRV"])] * 3:
            self.assertEqual(resolver.ask("db.service.muster", kind), types)
            self.assertEqual(resolver.ask("_db._tcp.service.muster", "SRV"), ["SRV"])

    def test_bind(self) -> None:
        frame = 'controls { }; zone "." { type forward; forward only; forwarders { 10.0.0.1 port 8600; }; }; %s'
        bind = Resolver(self.folder, "named", 5300, ["-g", "-n", "1", "-p", "5300", "-c", "{file}"], frame)
        bind.text = bind.text.replace(
            "options {", f'options {{ directory "{self.folder}"; pid-file none; session-keyfile none;')
        self.expect_all_records(bind)

    def test_unbound(self) -> None:
        frame = 'server:\nport: 5300\nusername: ""\nchroot: ""\npidfile: ""\nuse-syslog: no\n%s'
        self.expect_all_records(Resolver(self.folder, "unbound", 5300, ["-d", "-c", "{file}"], frame))


def main():
    if "10.0.0.0/16" not in subprocess.run(["ip", "route", "show", "table", "local"], capture_output=True, text=True,
                                           check=True).stdout:
        raise SystemExit("Run it with `tests/run interop dns`.")
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)


if __name__ == "__main__":
    main()
