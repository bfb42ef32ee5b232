"""Starts nodes and real applications, each on a host of its own. The applications get the addresses of the nodes, and
keep their default times. All this runs under tests/support/isolated, so no program can call home."""
import contextlib
import http.client
import sys
import threading
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / folder) for folder in ("support", "functional", "interop/nacos")]

import agents
import cluster
import servers
from routed_hosts import world

NETWORK = f"{world.NETWORK}0/24"


class HostNames:
    """Replaces /etc/hosts for this process and its children. Create it before any thread."""

    def __init__(self, folder):
        self.file = folder / "hosts"
        self.file.write_text("127.0.0.1 localhost\n", encoding="ascii")
        world.unshare(world.CLONE_NEWNS)
        world.run("mount", "--make-rprivate", "/")
        world.run("mount", "--bind", str(self.file), "/etc/hosts")

    def add(self, host):
        with open(self.file, "a", encoding="ascii") as file:
            print(host.address, self.of(host), file=file)

    @staticmethod
    def of(host):
        return f"host-{host.address.rpartition('.')[2]}.test"


class Node(cluster.Node):
    """It serves every API. Its other settings are the defaults, except that it may run checks."""

    def __init__(self, host, port, peers):
        self.host = host.address
        self.nacos_port, self.consul_port, self.dns_port = (agents.next_port() for _ in range(3))
        config = f"""insecure = true
            checks.allow = ["{NETWORK}"]
            nacos.listen = "{self.host}:{self.nacos_port}"
            consul.listen = "{self.host}:{self.consul_port}"
            dns.listen = "{self.host}:{self.dns_port}"
            dns.allow = ["{NETWORK}"]
            """
        super().__init__(port, peers=peers, config=config, wrapper=host.inside)
        self.listen = self.address

    @property
    def address(self):
        return f"{self.host}:{self.port}"


class Nodes(cluster.Cluster):
    def __init__(self, hosts):
        port = agents.next_port()
        peers = [f"{host.address}:{port}" for host in hosts]
        self.nodes = [Node(host, port, peers) for host in hosts]


class Spring(servers.Process):
    """The program of ../consul/spring. It registers the name of its host, as Spring does by default."""

    ready_within, look_s = 300.0, 0.5

    def __init__(self, folder, host, service, build, *options):
        super().__init__(folder, port=agents.next_port())
        self.name, self.host, self.wrapper = f"{service}-{host.address}", host.address, host.inside
        self.service, self.build, self.options = service, servers.CACHE / "consul-spring" / build, options

    def command(self):
        return [*agents.JAVA, "-cp", f"{self.build}/classes:{self.build}/lib/*", "muster.interop.Program",
                f"--spring.application.name={self.service}", f"--server.port={self.port}", *self.options]

    def ready(self):
        return self.answers("/port")


def spring_with_eureka(folder, host, service, nodes):
    zone = ",".join(f"http://{node.address}/eureka/" for node in nodes)
    return Spring(folder, host, service, "eureka", f"--eureka.client.service-url.defaultZone={zone}")


def spring_with_consul(folder, host, service, nodes):
    settings = f"host={nodes[0].host}", f"port={nodes[0].consul_port}", "discovery.query-passing=true"
    return Spring(folder, host, service, "consul-5", *(f"--spring.cloud.consul.{one}" for one in settings))


class NacosClient:
    """A Java program of ../nacos that registers its port. It has the methods of a Spring program."""

    def __init__(self, agent_name, folder, host, service, nodes):
        self.host, self.service = host.address, service
        addresses = ",".join(f"{node.host}:{node.nacos_port}" for node in nodes)
        self.agent = agents.Agent(agent_name, folder, addresses, host=host)
        self.port, self.process = self.agent.port, self.agent.process

    def launch(self):
        """The agent runs already."""

    def wait_ready(self):
        self.agent.reply()
        self.agent.ask("register", agents.GROUP, self.service, agents.Host(self.port, ip=self.host))

    def kill(self):
        self.agent.kill()


class Calls(threading.Thread):
    """Makes a Spring program call a service, again and again, during a `with` block. A call to a silent host hangs,
    so it fails after TIMEOUT_S, and the next one begins only then."""

    TIMEOUT_S, PAUSE_S = 2, 0.2
    RECENT = 6  # calls, in which each instance that Spring's round robin knows has its turn

    def __init__(self, caller, service):
        super().__init__()
        self.caller, self.service, self.ending = caller, service, threading.Event()
        self.calls = []  # when each began, and the port that responded, or None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.join()

    def run(self):
        while not self.ending.wait(self.PAUSE_S):
            began = time.monotonic()
            self.calls.append((began, self.call()))

    def call(self):
        connection = http.client.HTTPConnection(self.caller.host, self.caller.port, timeout=self.TIMEOUT_S)
        with contextlib.suppress(OSError), contextlib.closing(connection):
            connection.request("GET", f"/call/{self.service}")
            response = connection.getresponse()
            if response.status == 200:
                return int(response.read().split()[1])
        return None

    def reach_only(self, *programs):
        """Whether the recent calls went to just these programs, and none has failed."""
        return {port for _, port in self.calls[-self.RECENT:]} == {program.port for program in programs}

    def last_failure(self):
        return max(began for began, port in self.calls if port is None)
