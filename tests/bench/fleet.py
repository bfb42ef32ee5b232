"""Fills a node with many services, through the native API.

    fleet.py PORT SERVICES INSTANCES

Instance N belongs to the service N % SERVICES. A host has 28 instances. Leases last a day, and need no renewal."""
import contextlib
import json
import sys

from population import Connection

INSTANCES_PER_HOST = 28
BATCH = 100


def service_of(number, services):
    return f"service-{number % services:04d}"


def address_of(number):
    host = number // INSTANCES_PER_HOST
    return f"10.{host // 65536}.{host // 256 % 256}.{host % 256}"


def path_of(number, services):
    port = 8000 + number % INSTANCES_PER_HOST
    return f"/v1/services/{service_of(number, services)}/instances/{address_of(number)}:{port}"


def request(method, path, body):
    return f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


def registration(number, services):
    host = number // INSTANCES_PER_HOST
    body = {"address": address_of(number), "host_name": f"host-{host:05d}.example.net",
            "zone": "zone-" + "abc"[host % 3],
            "metadata": {"team": f"team-{number % services % 40:02d}", "version": "1.0.0", "weight": "100"},
            "lease": {"interval_s": 3600, "duration_s": 86400}}
    return request("PUT", path_of(number, services), json.dumps(body))


def fill(port, services, instances):
    """Registers the instances at the node on this port of 127.0.0.1, over plain HTTP."""
    with contextlib.closing(Connection(port)) as connection:
        for first in range(0, instances, BATCH):
            numbers = range(first, min(first + BATCH, instances))
            statuses = set(connection.exchange_all([registration(number, services) for number in numbers]))
            if not statuses <= {200, 201}:
                raise RuntimeError(f"registrations from number {first} on got the statuses {sorted(statuses)}")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    fill(*map(int, sys.argv[1:]))
