"""A node with all APIs and many instances, and one connection to each of its ports."""
import json
import re
import select
import socket
import time
import urllib.parse
from pathlib import Path

import dig
from nacos_grpc import UNARY, NacosConnection, write_payload
from servers import Musterd, find_musterd

SMALL_SERVICE = 8
SHAPES = {
    "large": "one service",
    "small": "services of eight",
    "names": "nearly each instance is a service, and the client's roles have patterns",
    "troubled": "one service, in which a quarter each is late, drained and critical; more drains have no instance"}
NACOS_TIMES = urllib.parse.quote(json.dumps({
    "preserved.heart.beat.interval": "1200000", "preserved.heart.beat.timeout": "3600000",
    "preserved.ip.delete.timeout": "3600000"}))


class ForbiddenError(Exception):
    """The route needs a role without a pattern."""


class Socket:
    """Calls `meanwhile`, if that is set, at least once before each read and until there is input."""

    def __init__(self, plain):
        self.plain, self.meanwhile = plain, None

    def __getattr__(self, name):
        return getattr(self.plain, name)

    def recv(self, size):
        while self.meanwhile:
            self.meanwhile()
            if select.select([self.plain], [], [], 0.001)[0]:
                break
        if data := self.plain.recv(size):
            return data
        raise ConnectionError("the node has closed the connection")


class Http:
    def __init__(self, port):
        self.socket = Socket(socket.create_connection(("127.0.0.1", port), 60))

    def send(self, method, target, body="", sender=None, encoding="gzip"):
        forwarded = f"X-Forwarded-For: {sender}\r\n" if sender else ""
        accept = "*/*" if target.startswith("/v1/") else "application/json"
        self.socket.sendall(f"{method} {target} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n{forwarded}"
                            f"Accept-Encoding: {encoding}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def read(self):
        """Returns the status, and the size of the body without compression. A stream is read until it is synced."""
        head, _, last = self.socket.recv(65536).partition(b"\r\n\r\n")
        length, size = re.search(rb"Content-Length: (\d+)", head), len(last)
        while size < int(length[1]) if length else b"chunked" in head and b"event: synced" not in last:
            more = self.socket.recv(1 << 18)
            last, size = last[-20:] + more, size + len(more)
        return int(head.split()[1]), int.from_bytes(last[-4:], "little") if b"Encoding: gzip" in head else size


def address(number):
    return f"127.1.{number // 250}.{number % 250 + 1}"


def eureka_body(service, name, host, interval_s=1200):
    return json.dumps({"instance": {
        "instanceId": name, "app": service, "hostName": host, "ipAddr": host, "status": "UP", "vipAddress": service,
        "secureVipAddress": name, "port": {"$": 8080, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"},
        "homePageUrl": f"http://{host}:8080/", "healthCheckUrl": f"http://{host}:8080/actuator/health",
        "leaseInfo": {"renewalIntervalInSecs": interval_s, "durationInSecs": 3600}, "metadata": {"team": "shop"}}})


class FilledNode(Musterd):
    """Each group of four instances has one of each API. It has no data directory, so no disk falls into a count."""

    def __init__(self, directory, size, shape):
        super().__init__(directory)
        self.size, self.shape, self.is_one_service, self.changes = size, shape, shape in ("large", "troubled"), 0
        self.http, self.dns, self.grpc, self.meanwhile = {}, None, None, None

    def command(self):
        ports = [word for api in ("consul", "nacos", "dns") for word in (f"--{api}-listen", "127.0.0.1:0")]
        return [str(find_musterd()), "--listen", f"127.0.0.1:{self.port}", "--in-memory", *ports]

    def whole_environment(self):
        settings = {"http_trusted_proxies": "127.0.0.1", "crash_detection_enabled": "false", "lease_interval_s": "1200",
                    "lease_duration_s": "3600", "checks_allow": "127.0.0.0/8", "prometheus_http_sd": "true",
                    "rate_limits_full_reads_per_second": "1000000"}
        if self.shape == "names":
            settings |= {"access_anonymous_roles": "read:s*,read:beats,operate:s*,register:*", "dns_services": "*",
                         "access_tokens_file": str(self.directory / "tokens.toml")}
            (self.directory / "tokens.toml").touch()
        return super().whole_environment() | {"MUSTER_" + name.upper(): value for name, value in settings.items()}

    def connect(self):
        """Call it before each route, since the node closes idle connections."""
        with self.log.open(errors="replace") as log:
            ports = {name: int(port) for name, port in re.findall(r"(\w+)_port=(\d+)", log.read(20_000))}
        for old in [each.socket for each in self.http.values()] + [self.dns, self.grpc]:
            if old:
                old.close()
        self.http = {"main": Http(self.port), "beside": Http(self.port), "consul": Http(ports["consul"]),
                     "nacos": Http(ports["http"])}
        self.dns = Socket(socket.socket(type=socket.SOCK_DGRAM))
        self.dns.settimeout(60)
        self.dns.connect(("127.0.0.1", ports["dns"]))
        self.grpc = NacosConnection(ports["grpc"]).set_up()
        self.grpc.socket = Socket(self.grpc.socket)

    def names(self, group, service=None):
        """The values for the templates of routes.py."""
        service = service or ("web" if self.is_one_service else f"s{group * 4 // SMALL_SERVICE}.shop")
        interval_s = 1 if self.shape == "troubled" else 1200
        return {"service": service, "n": group, "ip": address(4 * group), "consul_ip": address(4 * group + 1),
                "nacos": f"serviceName={service}&ip={address(4 * group + 2)}&port=8080", "times": NACOS_TIMES,
                "eureka": eureka_body(service, f"e{group}", address(4 * group + 3), interval_s)}

    def call(self, line, sender=None):
        """Executes a line of routes.py, and returns the size of the response."""
        port, status, method, target, *body = line.split(" ", 4)
        if port == "dns":
            self.dns.meanwhile = self.meanwhile
            self.dns.send(dig.query(target, kind={"A": 1, "SRV": 33}[method]))
            response = self.dns.recv(4096)
            seen, size = response[3] & 15, len(response)
        elif port == "grpc":
            self.grpc.socket.meanwhile = self.meanwhile
            response = self.grpc.unary(UNARY, write_payload(method, target.encode()))
            seen, size = int(re.search(rb'"resultCode":(\d+)', response)[1]), len(response)
        else:
            connection = Http(self.port) if port == "stream" else self.http["main" if port == "plain" else port]
            connection.socket.meanwhile = self.meanwhile
            connection.send(method, target, "".join(body), sender, "identity" if port == "plain" else "gzip")
            seen, size = connection.read()
            if port == "stream":
                connection.socket.close()
        if seen in (401, 403) and self.shape == "names":
            raise ForbiddenError(line)
        if not str(seen).startswith(status):
            raise ValueError(f"{line[:200]}: the status is {seen}")
        return size

    def change(self, group):
        """Changes an instance of this group. Where there are many services, also replaces one of them."""
        self.changes += 1
        path = f"/v1/services/{self.names(group)['service']}/instances/n{group}"
        self.call(f'main 2 PATCH {path}/metadata {{"version":"{self.changes}"}}')
        if not self.is_one_service:
            self.call(f'main 2 PUT /v1/services/job.{self.changes}/instances/a {{"address":"127.2.0.1","port":80}}')
            if self.changes > 1:
                self.call(f"main 2 DELETE /v1/services/job.{self.changes - 1}/instances/a")

    def heartbeat(self):
        self.http["beside"].send("PUT", "/eureka/apps/beats/a")
        if self.http["beside"].read()[0] != 200:
            raise ValueError("a heartbeat has failed")

    def cpu_seconds(self):
        return time.clock_gettime((~self.pid() << 3) | 2)  # as clock_getcpuclockid(3)

    def loop_seconds(self):
        """The event loop is the first thread. The kernel brings this up to date when the thread leaves its core."""
        return int(Path(f"/proc/{self.pid()}/schedstat").read_text().split()[0]) / 1e9
