#!/usr/bin/env python3
"""Goal: when the process of an unmodified Eureka client is killed, the other clients soon see its instance as DOWN, long
before its lease ends, and as UP after a restart.
Method: three nodes. Each client has a port, as its service would, and calls the first node directly. It is killed with
SIGKILL. The times until two other nodes, and an unmodified client, show the change are printed.

Use: crash_scenario.py MUSTERD [CLIENT,... [INTERVAL_S]]"""
import os
import socket
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE.parent / "functional")]

from drivers import all_drivers  # noqa: E402
import cluster  # noqa: E402
from musterd import eventually  # noqa: E402

INTERVAL_S = int(sys.argv[3]) if len(sys.argv) > 3 else 5
LEASE_S = 12 * INTERVAL_S
LEASE = {  # as each client reads it
    "MUSTER_INTERVAL_S": str(INTERVAL_S),
    "MUSTER_LEASE_S": str(LEASE_S),
    "EUREKA_INSTANCE_LEASERENEWALINTERVALINSECONDS": str(INTERVAL_S),
    "EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS": str(LEASE_S),
    "JAVA_TOOL_OPTIONS": f"-Deureka.lease.renewalInterval={INTERVAL_S} -Deureka.lease.duration={LEASE_S}",
}
PATIENCE_S = LEASE_S - 10  # an evicted instance would be gone, not DOWN
START_S = 120


class Client:
    """A client whose process also has a listening socket. The kernel closes it when the process is killed."""

    def __init__(self, name, node):
        self.name, self.node = name, node
        self.driver = all_drivers()[name]()
        self.app = self.driver.app

    def start(self):
        driver = self.driver
        log = os.path.join(self.node.folder, f"{self.name}.log")  # not the null device: Spring renames an old log
        arguments = [part.format(base=f"http://127.0.0.1:{self.node.port}/eureka", app=driver.app, vip=driver.app.lower(),
                                 port=driver.port, log=log) for part in driver.command]
        listener = None if self.name == "spring" else socket.create_server(("127.0.0.1", driver.port))
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *arguments], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                                        pass_fds=[listener.fileno()] if listener else [], env=dict(os.environ, **LEASE))
        if listener:
            listener.close()

    def statuses(self, node):
        reply = node.get(f"/v1/services/{self.app.lower()}")
        return [one["status"] for one in reply.json()["instances"]] if reply.status == 200 else []

    def kill(self):
        self.process.kill()
        self.process.wait()


def expect(client, nodes, statuses):
    for node in nodes:
        if client.statuses(node) != statuses:
            raise AssertionError(f"{node.address} shows {client.statuses(node)}, not {statuses}")


def took(seconds, client, nodes, statuses):
    began = time.monotonic()
    eventually(seconds, lambda: expect(client, nodes, statuses), f"{client.name}: {statuses}")
    return time.monotonic() - began


def check(name, nodes):
    client = Client(name, nodes[0])
    client.start()
    try:
        took(START_S, client, nodes, ["UP"])
        time.sleep(3 * INTERVAL_S + 1)  # several heartbeats, of which the last one was not just now
        client.kill()
        down = took(PATIENCE_S, client, nodes[1:], ["DOWN"])
        client.start()
        up = took(START_S, client, nodes[1:], ["UP"])
        time.sleep(2 * INTERVAL_S)
        events = nodes[1].get(f"/v1/events?after=0&service={client.app.lower()}").json()["events"]
        causes = [one["cause"] for one in events]
        print(f"{name:8} DOWN after {down:.2f} s, UP {up:.2f} s after the start of the new process; {causes}", flush=True)
        if causes.count("unreachable") != 1:
            raise AssertionError(f"{name}: {causes}")
    finally:
        client.kill()


def main():
    os.environ["MUSTERD"] = os.path.abspath(sys.argv[1])
    names = sys.argv[2].split(",") if len(sys.argv) > 2 else ["js", "python", "go", "spring", "netflix"]
    with cluster.Cluster() as nodes:
        for name in names:
            check(name, list(nodes))


if __name__ == "__main__":
    main()
