"""Runs one or more of Debian's etcd servers on loopback. Their data is in memory, so that no write waits for a disk."""
import base64
import contextlib
import http.client
import json
import tempfile

from servers import Group, Process, free_port

# With these, a leader is elected within a second, and a lease can be as short as 1 s.
QUICK_ELECTIONS = ("--heartbeat-interval", "50", "--election-timeout", "500")


class EtcdError(OSError):
    """etcd has refused a request."""


def encoded(text):
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


def decoded(text):
    return base64.b64decode(text).decode(errors="replace")


def under(prefix):
    """The fields of a request for all keys with this prefix."""
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


class Member(Process):
    """`peers` has the peer URLs of all members. With `tls`, the ssl.SSLContext of a client, it serves HTTPS; `options`
    must then name its certificate. After `stop`, `start` brings it back with its data and its port."""

    name = "etcd"

    def __init__(self, directory, core, number, peers, options=(), tls=None):
        super().__init__(directory, core, free_port())
        self.number, self.peers, self.options, self.tls = number, peers, list(options), tls
        self.token = None

    def command(self):
        url, peer = f"{'https' if self.tls else 'http'}://127.0.0.1:{self.port}", self.peers[self.number]
        return ["etcd", "--name", str(self.number), "--data-dir", str(self.directory / "data"),
                "--listen-client-urls", url, "--advertise-client-urls", url,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", ",".join(f"{number}={each}" for number, each in enumerate(self.peers)),
                *self.options]

    def ready(self):
        try:
            return self.exchange("GET", "/health")["health"] == "true"
        except (OSError, http.client.HTTPException):
            return False

    def exchange(self, method, path, body=None):
        if self.tls:
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=20, context=self.tls)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
        with contextlib.closing(connection):
            connection.request(method, path, body, {"Authorization": self.token} if self.token else {})
            response = connection.getresponse()
            text = response.read()
        if response.status != 200:
            raise EtcdError(f"{path}: {response.status} {text[:300]!r}")
        return json.loads(text)

    def call(self, path, **fields):
        """Calls the JSON gateway: call("kv/put", key=encoded("a"), value=encoded("b"))."""
        return self.exchange("POST", f"/v3/{path}", json.dumps(fields))

    def is_leader(self):
        status = self.call("maintenance/status")
        return status.get("leader") == status["header"]["member_id"]


@contextlib.contextmanager
def cluster(count, core=None, options=(), tls=None):
    """Yields the members, once all are ready."""
    peers = [f"http://127.0.0.1:{free_port()}" for _ in range(count)]
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        members = [Member(f"{folder}/{number}", core, number, peers, options, tls) for number in range(count)]
        group = Group(members).start()
        try:
            yield members
        finally:
            group.clean()
