"""Runs Debian's etcd. Its data is in memory, so that no write waits for a disk."""
import contextlib
import tempfile

from nodes import start_all
from servers import Process, free_port


class Member(Process):
    name = "etcd"

    def __init__(self, directory, core, number, peers):
        super().__init__(directory, core)
        self.number, self.peers = number, peers

    def command(self):
        url, peer = f"http://127.0.0.1:{self.port}", self.peers[self.number]
        return ["etcd", "--name", str(self.number), "--data-dir", str(self.directory / "data"),
                "--listen-client-urls", url, "--advertise-client-urls", url,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", ",".join(f"{number}={each}" for number, each in enumerate(self.peers))]

    def ready(self):
        return self.answers("/health")


@contextlib.contextmanager
def cluster(count, core):
    """Yields the members."""
    peers = [f"http://127.0.0.1:{free_port()}" for _ in range(count)]
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        members = [Member(f"{folder}/{number}", core, number, peers) for number in range(count)]
        try:
            start_all(members)
            yield members
        finally:
            for member in members:
                member.stop(at_once=True)
