#!/usr/bin/env python3
"""Goal: the steps of migrating-from-eureka.md replace two Spring Eureka servers by musterd, and back, unnoticed.

    replacement.py [same-addresses | new-addresses]      without a name, both at the same time

Method: servers and instances keep their default times, so each way takes about ten minutes. Real clients and the
test's own instances renew all the time. A reader at each ready server fails if it misses a live instance that it has
listed before. Each real client looks up a service twice a second, and the test calls the instance that it found."""
import contextlib
import shutil
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parents[1] / "support"), str(HERE.parents[1] / "functional")]

import crossing
from cluster import free_port
from drivers import DriverFailed
from instances import EurekaInstance, NativeInstance
from registries import Java, Node, differs, equal, url_of, wait_for
from servers import CACHE
from traffic import CALLED, Traffic, service_port

CLIENTS = ("spring", "netflix", "python")
WHOLE_MINUTE_S = 125  # Java shows the renewals of its last complete minute, which can have begun two minutes ago


class Replacement:
    def __init__(self, directory, cleanup):
        self.directory, self.cleanup = directory, cleanup
        self.began = time.monotonic()
        self.port = cleanup.enter_context(service_port())
        self.traffic = Traffic(directory)
        self.java_ports = [free_port(), free_port()]
        self.java = [Java(directory / f"java-{number}", port, [url_of(each) for each in self.java_ports])
                     for number, port in enumerate(self.java_ports, 1)]
        self.nodes = []
        self.orders = [EurekaInstance(CALLED, f"orders-{number}", self.port) for number in range(30)]
        self.natives = [NativeInstance("stock", f"stock-{number}", self.port) for number in range(15)]
        self.drained = self.orders[0]

    def step(self, text):
        equal("faults", self.traffic.faults[:5], [])
        print(f"  {self.directory.name} {time.monotonic() - self.began:4.0f} s  {text}", flush=True)

    def make_nodes(self, ports):
        self.nodes = [Node(self.directory / f"node-{number}", port) for number, port in enumerate(ports, 1)]

    def tell_nodes(self, members, java_ports):
        urls = [url_of(port) for port in java_ports]
        for node in members:
            node.configure({"cluster.peers": [f"127.0.0.1:{one.port}" for one in members], "eureka.peers": urls})
            if node.started:
                wait_for(f"the Java peers of {node}",
                         lambda at=node: differs(sorted(peer["url"] for peer in at.java_peers()), sorted(urls)))
                wait_for(f"the peers of {node}",
                         lambda at=node: differs(len(at.document("/v1/peers")["addresses"]), len(members)))

    def start(self, *servers):
        for server in servers:
            self.cleanup.callback(server.clean)
            server.launch()
        for server in servers:
            server.wait_ready()
            self.traffic.watch(server)

    def stop(self, server):
        self.traffic.unwatch(server)
        server.stop()

    def start_and_copy(self, *servers):
        """Each has all instances as soon as it is ready, without waiting for their heartbeats."""
        self.start(*servers)
        for server in servers:
            listed = server.listed()
            equal(f"what {server} has not copied", [one.id for one in self.traffic.live() if one.id not in listed], [])
            equal(f"the drained instance at {server}", listed[self.drained.id], "OUT_OF_SERVICE")

    def all_renew(self):
        """Java's leases last three minutes, so its readers alone would notice lost heartbeats too late. Nodes do not
        tell each other of single heartbeats, so they count as one."""
        def latest(servers, instance):
            return max(crossing.renewed_at(server, instance) for server in servers)

        wait_for("all servers list all instances", self.traffic.unlisted)
        nodes = [node for node in self.nodes if node.started]
        groups = [[java] for java in self.java if java.started] + ([nodes] if nodes else [])
        for group, instance, then in [(at, one, latest(at, one)) for at in groups for one in self.traffic.live()]:
            wait_for(f"a heartbeat of {instance.id} at {group[0]}",
                     lambda at=group, one=instance, then=then: None if latest(at, one) > then else "none")

    def work_together(self, java, node):
        self.step(f"all changes cross between {java} and {node}, and none echoes")
        since = time.monotonic()
        crossing.all_changes_cross(java, node, self.port)
        crossing.nothing_echoes(java, node, self.port)
        equal(f"whether {node} is isolated", node.document("/v1/peers")["isolated"], False)
        self.step("all heartbeats reach all servers")
        self.all_renew()
        for client in self.traffic.clients:
            with self.traffic.locks[self.traffic.call]:
                wait_for(f"{client.name} finds the native instances",
                         lambda one=client: self.traffic.unknown_to(one, "STOCK"))
        time.sleep(max(0, since + WHOLE_MINUTE_S - time.monotonic()))
        for server in [one for one in self.java if one.started]:
            wait_for(f"{server} evicts, and counts no heartbeat twice", lambda at=server: self.miscounts(at), 65)

    def miscounts(self, java):
        expires, threshold, renewals = java.preservation()
        instances = len(java.listed())
        figures = f"{renewals} renewals a minute of {instances} instances, threshold {threshold}"
        if not expires:
            raise AssertionError(f"{java} is in self-preservation: {figures}")
        if renewals > 2.4 * instances:  # the minute can still have those of the guests
            return figures
        self.step(f"{java} is not in self-preservation: {figures}")
        return None

    def begin(self):
        self.step("two Java servers get their clients, and one instance is drained")
        self.start(*self.java)
        self.cleanup.enter_context(self.traffic)
        self.traffic.drained.add(self.drained)
        self.traffic.add(self.orders, self.java_ports)
        self.java[0].demand(*self.drained.drain())
        # A cold Java server can lose a batch of its peer. The repair needs a heartbeat and a new cache: 30 s each.
        wait_for("all servers list all instances", self.traffic.unlisted, 90)
        self.traffic.deploy_clients(CLIENTS, self.java_ports)
        wait_for("all servers list the real clients", self.traffic.unlisted, 90)

    def end(self):
        self.step("the Java servers are alone again, and the first drain ends")
        self.all_renew()
        with self.traffic.paused():
            self.traffic.renewing.pop(self.drained)
            self.traffic.drained.clear()
        self.java[1].demand(*self.drained.undrain())
        crossing.await_state("the end of the drain", self.java, self.drained, "UP")
        traffic = self.traffic
        self.step(f"ok: {traffic.reads} lists, {traffic.calls} calls and {traffic.heartbeats} heartbeats, no fault")

    def same_addresses(self):
        self.make_nodes(self.java_ports)
        self.begin()
        for number, (java, node) in enumerate(zip(self.java, self.nodes), 1):
            self.step(f"{node} takes the address of {java}")
            self.stop(java)
            self.tell_nodes(self.nodes[:number], self.java_ports)
            self.start_and_copy(node)
            if node is self.nodes[0]:
                self.traffic.add(self.natives, [node.port])
                self.work_together(self.java[1], node)
        self.step("the nodes are alone")
        self.all_renew()
        for node in self.nodes:
            equal(f"the peers of {node}", [peer["state"] for peer in node.java_peers()], ["musterd", "musterd"])
        for number, (java, node) in reversed(list(enumerate(zip(self.java, self.nodes)))):
            self.step(f"{java} takes its address back")
            if node is self.nodes[0]:
                self.traffic.remove(self.natives)
            self.stop(node)
            self.tell_nodes(self.nodes[:number], self.java_ports)
            self.start_and_copy(java)
            if node is self.nodes[1]:
                self.work_together(java, self.nodes[0])
        self.end()

    def tell_java(self, zones):
        for java in self.java:
            java.settings = {"eureka.client.availability-zones.us-east-1": zones,
                             "eureka.client.service-url.muster": ",".join(url_of(one.port) for one in self.nodes)}

    def in_use(self):
        return [peer for node in self.nodes for peer in node.java_peers() if peer["in_use"]] or None

    @staticmethod
    def renewing_at_java(node):
        return {one["id"] for one in node.document("/v1/instances?renews_at=*")["instances"]}

    def new_addresses(self):
        ports = [free_port(), free_port()]
        self.make_nodes(ports)
        self.begin()
        self.tell_java("defaultZone,muster")
        for java in self.java:
            self.step(f"{java} restarts with the addresses of the nodes")
            self.stop(java)
            self.start_and_copy(java)
        self.step("the nodes start, and half of the instances move to them")
        self.tell_nodes(self.nodes, self.java_ports)
        self.start_and_copy(*self.nodes)
        self.traffic.add(self.natives, ports)
        self.traffic.move(self.orders[::2], ports)
        self.work_together(self.java[0], self.nodes[1])
        self.step("the other clients move, until none renews at a Java server")
        for node in self.nodes:
            equal(f"what {node} shows as renewing at Java", self.renewing_at_java(node),
                  {one.id for one in self.orders[1::2] + self.traffic.clients})
            equal(f"in use, for {node}", [peer["in_use"] for peer in node.java_peers()], [True, True])
        self.traffic.move(self.orders[1::2], ports)
        self.traffic.deploy_clients(CLIENTS, ports)
        wait_for("the Java servers can be switched off", self.in_use, 150)
        for java in self.java:
            self.stop(java)
        self.tell_nodes(self.nodes, [])
        self.step("the nodes are alone")
        self.all_renew()
        self.tell_nodes(self.nodes, self.java_ports)
        self.tell_java("muster,defaultZone")
        for java in self.java:
            self.step(f"{java} starts again")
            self.start_and_copy(java)
        self.work_together(self.java[1], self.nodes[0])
        self.step("all clients move back, and the nodes stop")
        self.traffic.remove(self.natives)
        self.traffic.move(self.orders, self.java_ports)
        self.traffic.deploy_clients(CLIENTS, self.java_ports)
        for node in self.nodes:
            self.stop(node)
        self.end()


WAYS = {"same-addresses": Replacement.same_addresses, "new-addresses": Replacement.new_addresses}


def main(names):
    if not names:
        running = [subprocess.Popen([sys.executable, "-B", __file__, name]) for name in WAYS]
        return max(abs(one.wait()) for one in running)
    if len(names) > 1 or names[0] not in WAYS:
        return __doc__
    directory = CACHE / "replacement" / names[0]
    shutil.rmtree(directory, ignore_errors=True)
    try:
        with contextlib.ExitStack() as cleanup:
            WAYS[names[0]](Replacement(directory, cleanup))
    except (AssertionError, DriverFailed) as failure:
        return f"FAILED {names[0]}: {failure}\n  logs: {directory}"
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
