"""Gives each host a network namespace with one address. The namespace of this program routes between them, in the
kernel, and can drop their packets without an answer. Call `world.enter` first, or run under tests/support/isolated."""
import itertools
import os
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))

import world


def ip(lines, host=None):
    prefix = host.inside if host else []
    done = subprocess.run([*prefix, "ip", "-batch", "-"], input="".join(f"{line}\n" for line in lines),
                          capture_output=True, text=True, check=False)
    if done.returncode:
        raise world.Impossible(f"ip: {done.stderr.strip()}")


class Host:
    """`inside` is the prefix of a command that runs there, and ends with this program."""

    def __init__(self, number):
        self.address, self.namespace = f"{world.NETWORK}{number}", None
        maker = threading.Thread(target=self.make_namespace)  # only that thread enters it
        maker.start()
        maker.join()
        if self.namespace is None:
            raise world.Impossible("no further network namespace")
        path, port = f"/proc/{os.getpid()}/fd/{self.namespace}", f"port{number}"
        self.inside = ["setpriv", "--pdeathsig", "KILL", "nsenter", f"--net={path}"]
        ip([f"link add name {port} type veth peer name eth0 netns {path}", f"link set {port} up",
            f"route add {self.address} dev {port}"])
        # Without a default route, a look-up in the DNS fails at once. ZooKeeper's client would wait 5 s for each.
        ip(["link set lo up", "link set eth0 up", f"address add {self.address} dev eth0",
            f"route add {world.NETWORK}0/24 via {world.CLIENTS} dev eth0 onlink"], self)

    def make_namespace(self):
        world.unshare(world.CLONE_NEWNET)
        self.namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        # So that the crowd, whose one address stands for many, does not run out of ports.
        Path("/proc/sys/net/ipv4/tcp_max_tw_buckets").write_text("0")

    def listen(self, port):
        """Returns a listening socket on this host. Its queue is long, so that nobody needs to accept connections."""
        def create():
            if world.libc.setns(self.namespace, world.CLONE_NEWNET) != 0:
                raise world.Impossible(f"cannot enter the namespace of {self.address}")
            return socket.create_server((self.address, port), backlog=1000)
        with ThreadPoolExecutor(1) as thread:  # only that thread enters the namespace
            return thread.submit(create).result()


class Network:
    def __init__(self):
        self.numbers, self.rules = itertools.count(101), []
        ip([f"address add {world.CLIENTS} dev lo"])
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")

    def add_host(self):
        return Host(next(self.numbers))

    def drop(self, rules):
        self.rules += rules
        ip(f"rule add {rule} blackhole" for rule in rules)

    def cut(self, some, others):
        self.drop([f"from {source.address} to {target.address}"
                   for pair in itertools.product(some, others) for source, target in (pair, pair[::-1])])

    def unplug(self, hosts):
        self.drop([f"{direction} {host.address}" for host in hosts for direction in ("from", "to")])

    def heal(self):
        ip(f"rule delete {rule} blackhole" for rule in self.rules)
        self.rules = []
