"""The two registries. Each server has a host of its own."""
import contextlib
import http.client
import json

import servers

JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m")


def send(server, method: str, path: str, document=None) -> bytes:
    with contextlib.closing(http.client.HTTPConnection(server.host, server.port, timeout=10)) as connection:
        connection.request(method, path, document and json.dumps(document),
                           {"Accept": "application/json", "Content-Type": "application/json"})
        response = connection.getresponse()
        assert response.status < 300 or method == "DELETE", f"{method} {path} got {response.status}"
        return response.read()


def listed(server) -> list[dict]:
    """The instances of all services, as a caller that starts now gets them."""
    services = json.loads(send(server, "GET", "/eureka/apps"))["applications"]["application"]
    return [instance for service in services for instance in service["instance"]]


class Node(servers.Musterd):
    def __init__(self, folder, host, port: int, hosts):
        peers = (f"--peer={one.address}:{port}" for one in hosts)
        super().__init__(folder / f"node-{host.address}", port=port, options=("--insecure", *peers))
        self.host, self.wrapper = host.address, host.inside


class EurekaServer(servers.Spring):
    """It has its default read cache. Its self-preservation is off, since that would never evict one of two."""

    look_s = 0.5

    def __init__(self, folder, host):
        super().__init__(folder, options=(f"--server.address={host.address}",
                                          "--eureka.server.use-read-only-response-cache=true",
                                          "--eureka.server.enable-self-preservation=false"))
        self.host, self.wrapper = host.address, host.inside

    def command(self):
        return [*JAVA, *super().command()[1:]]


def muster(folder, network) -> servers.Group:
    hosts, port = [network.add_host() for _ in range(3)], servers.free_port()
    return servers.Group(Node(folder, host, port, hosts) for host in hosts)


def eureka(folder, network) -> servers.Group:
    return servers.Group([EurekaServer(folder, network.add_host())])
