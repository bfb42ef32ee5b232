"""ZooKeeper as the other registry."""
import contextlib
import json
import logging
import tempfile

import harness  # noqa: F401
import zookeeper_servers
from kazoo.client import KazooClient
from kazoo.exceptions import NoNodeError
from other import Entry, Other

NODES_MAX = 500  # of a transaction
logging.getLogger("kazoo").setLevel(logging.CRITICAL)


class ZooKeeper(Other):
    """`client` is the test's own session. The originals are persistent nodes, so they outlast it."""

    layout = "curator"

    def __init__(self, count=1):
        self.count = count

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            options = {"settings": {"maxSessionTimeout": 60_000},
                       "properties": {"znode.container.checkIntervalMs": 200}}
            if self.count == 1:
                self.servers = [stack.enter_context(zookeeper_servers.ZooKeeper(folder, **options))]
            else:
                self.ensemble = zookeeper_servers.Ensemble(folder, ["127.0.0.1"] * self.count, **options)
                self.servers = stack.enter_context(self.ensemble).nodes
            self.ports = [server.port for server in self.servers]
            self.stack = stack
            self.client = self.connect()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def connect(self, **options):
        # A starting server may accept a connection and never answer. kazoo then waits for `timeout` ÷ addresses.
        client = KazooClient(",".join(6 * [server.address for server in self.servers]), timeout=30,
                             connection_retry={"max_tries": -1, "max_delay": 0.5}, **options)
        self.stack.callback(client.close)
        self.stack.callback(client.stop)
        client.start()
        return client

    def url(self, ports):
        return "zookeeper://" + ",".join(f"127.0.0.1:{port}" for port in ports)

    @staticmethod
    def value(service, endpoint, **metadata):
        address, _, port = endpoint.rpartition(":")
        payload = {"@class": "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance", "metadata": metadata}
        return json.dumps({"name": service, "address": address, "port": int(port), "payload": payload}).encode()

    def put(self, instances):
        instances = list(instances)
        for at in range(0, len(instances), NODES_MAX):
            part = instances[at:at + NODES_MAX]
            # The server deletes an empty parent that muster-sync has made.
            while not self.created(part):
                for service in {service for service, _ in part}:
                    self.client.ensure_path(f"/services/{service}")

    def created(self, instances):
        """False if a parent is missing."""
        transaction = self.client.transaction()
        for service, endpoint in instances:
            transaction.create(f"/services/{service}/{endpoint}", self.value(service, endpoint))
        results = transaction.commit()
        if any(isinstance(result, NoNodeError) for result in results):
            return False
        assert all(isinstance(result, str) for result in results), results
        return True

    def delete(self, service, endpoint):
        self.client.delete(f"/services/{service}/{endpoint}")

    def put_unreadable(self, service):
        return self.client.create(f"/services/{service}/unreadable", b"{no address", makepath=True)

    def children(self, path):
        try:
            return sorted(self.client.retry(self.client.get_children, path))
        except NoNodeError:
            return []

    def births(self, service):
        keys = [f"/services/{service}/{name}" for name in self.children(f"/services/{service}")]
        return {key: stat.czxid for key in keys if (stat := self.client.retry(self.client.exists, key))}

    def entries(self, service):
        keys = [f"/services/{service}/{name}" for name in self.children(f"/services/{service}")]
        found = {}
        for key, request in [(key, self.client.get_async(key)) for key in keys]:
            with contextlib.suppress(NoNodeError):
                value, stat = request.get()
                found[key] = Entry(endpoint_of(value), stat.mzxid)
        return found


def endpoint_of(value):
    try:
        node = json.loads(value)
    except ValueError:
        return None
    return f"{node['address']}:{node['port']}"
