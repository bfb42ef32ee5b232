#!/usr/bin/env python3
"""Takes pictures of each page of the console: light, dark and on a phone.

    MUSTERD=build/release/bin/musterd tests/console/pictures.py FOLDER [--large]

--large adds 5,000 services with 100,000 instances."""
import argparse
import contextlib
import socket
import sys
from pathlib import Path

from scene import SplittableCluster, done, path_of, register, shop
from tab import DESKTOP, PHONE, ROOT, Tab

sys.path.append(str(ROOT / "tests/bench"))

import fleet
from browser import Chromium

SERVICES, INSTANCES = 5000, 100_000
LOOKS = {"light": (DESKTOP, "light"), "dark": (DESKTOP, "dark"), "phone": (PHONE, "dark")}
PAGES = {
    "services": ("#/services", "Services"), "service": ("#/services/orders", "orders"),
    "instance": ("#/services/orders/orders-2", "orders-2"), "host": ("#/hosts/10.0.1.2", "10.0.1.2"),
    "hosts": ("#/hosts", "Hosts"),
    "search": ("#/instances?q=10.0.1", "Search"), "events": ("#/events", "Events"), "nodes": ("#/nodes", "Nodes"),
}


def crash(node, service, name):
    """An instance that renews, and then closes its port and its connection."""
    path = path_of(service, name)
    with socket.create_server(("127.0.0.1", 0)) as listener, node.connect() as connection:
        register(node, service, name, address="127.0.0.1", port=listener.getsockname()[1])
        listener.settimeout(0.2)
        probes = []
        for _ in range(12):
            done(connection.exchange("PUT", path + "/renew"))
            with contextlib.suppress(TimeoutError):
                probes.append(listener.accept()[0])


def bad_night(node):
    drain = {"reason": "kernel update", "by": "night shift", "ttl_s": 3600}
    done(node.patch(path_of("orders", "orders-2") + "/metadata", {"weight": "25"}))
    done(node.put(path_of("orders", "orders-2") + "/drain", drain))
    register(node, "catalog", "catalog-5", 5, lease={"interval_s": 1, "duration_s": 900})
    done(node.delete(path_of("payments", "payments-2")))
    crash(node, "payments", "payments-1")


def bad_night_of_many(node):
    """A host and a whole service are down."""
    with node.connect() as connection:
        for number in [*range(2800, 2828), *range(77, INSTANCES, SERVICES)]:
            done(connection.exchange("PUT", fleet.path_of(number, SERVICES) + "/status", None, '{"status": "DOWN"}'))


def take(tab, folder, name):
    for look, (size, scheme) in LOOKS.items():
        tab.look(size, scheme)
        if not tab.run("Boolean(document.querySelector('dialog[open]'))"):
            tab.look((size[0], min(max(size[1], tab.run("document.body.scrollHeight")), 1800)), scheme)
        tab.picture(folder / f"{name}-{look}.png")
    tab.look()
    print(name, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--large", action="store_true")
    options = parser.parse_args()
    folder = options.folder
    with SplittableCluster() as nodes, Chromium() as chromium:
        node = min(nodes, key=lambda one: one.port)
        tab = Tab(chromium, f"http://{node.address}/")
        tab.sees("Nothing is registered yet")
        take(tab, folder, "empty")
        if options.large:
            fleet.fill(node.port, SERVICES, INSTANCES)
            nodes.wait_equal(120)
        shop(node)
        tab.sees("Every service is up", "catalog-6")
        take(tab, folder, "calm")
        if options.large:
            bad_night_of_many(node)
        bad_night(node)
        tab.sees("payments-1: It crashed")
        for name, (fragment, title) in PAGES.items():
            tab.go(fragment)
            tab.sees(title, within="h1")
            take(tab, folder, name)
        tab.go("#/hosts/10.0.1.1", "Host 10.0.1.1")
        tab.click("Select all on this page")
        take(tab, folder, "selection")
        tab.go("#/services/catalog", "Callers")
        tab.click("Select all on this page")
        tab.click("Drain…")
        tab.sees("last UP instance")
        take(tab, folder, "drain")
        tab.press("Escape")
        next(one for one in nodes if one is not node).crash()
        tab.go("#/", "Unreachable:")
        take(tab, folder, "overview")
        node.crash()
        tab.sees("What you see is")
        take(tab, folder, "stale")


if __name__ == "__main__":
    main()
