"""A caller that keeps ZooKeeper's nodes as Curator's cache does. kazoo has no persistent watches."""
import contextlib
import itertools
import posixpath
import socket
import struct
import threading
from collections import Counter

from harness import WAIT_S

GET_DATA, SYNC, ADD_WATCH = 4, 9, 106
NOTIFICATION, DELETED, RECURSIVE = -1, 2, 1
SESSION_MS = 60_000


class CachingCaller:
    """Follows these existing nodes in a `with` block. It drops a deleted one at once, and has it again after a read.

    `deleted` lists each deletion. `fewest` has, for each parent, the fewest of the nodes that the caller ever had."""

    def __init__(self, port, paths):
        self.paths, self.cached, self.deleted = set(paths), set(paths), []
        self.counts = Counter(map(posixpath.dirname, self.paths))
        self.fewest = dict(self.counts)
        self.numbers, self.open, self.changed = itertools.count(1), {}, threading.Condition()
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile("rb")
        self.thread = threading.Thread(target=self._follow, daemon=True)

    def __enter__(self):
        self._send(struct.pack(">iqiqi", 0, 0, SESSION_MS, 0, 16) + bytes(17))
        self._receive()
        self._request(ADD_WATCH, "/", struct.pack(">i", RECURSIVE))
        self.thread.start()
        return self.catch_up()

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.stream.close()
        self.socket.close()

    def catch_up(self):
        """Returns the caller when it has heard of all writes so far."""
        with self.changed:
            self._request(SYNC, "/")
            assert self.changed.wait_for(lambda: not self.open, WAIT_S), "ZooKeeper does not answer the caller"
        return self

    def _follow(self):
        with contextlib.suppress(OSError, struct.error):
            while True:
                message = self._receive()
                number, _, error = struct.unpack_from(">iqi", message)
                with self.changed:
                    if number == NOTIFICATION:
                        self._hear(struct.unpack_from(">i", message, 16)[0], message[28:].decode())
                    else:
                        path = self.open.pop(number)
                        if not error and path in self.paths:
                            self._note(path, present=True)
                        self.changed.notify_all()

    def _hear(self, event, path):
        if path not in self.paths:
            return
        if event == DELETED:
            self.deleted.append(path)
            self._note(path, present=False)
        else:
            self._request(GET_DATA, path, b"\0")

    def _note(self, path, present):
        parent = posixpath.dirname(path)
        self.counts[parent] += present - (path in self.cached)
        self.fewest[parent] = min(self.fewest[parent], self.counts[parent])
        (self.cached.add if present else self.cached.discard)(path)

    def _request(self, kind, path, more=b""):
        number, name = next(self.numbers), path.encode()
        self.open[number] = path
        self._send(struct.pack(">iii", number, kind, len(name)) + name + more)

    def _send(self, message):
        self.socket.sendall(struct.pack(">i", len(message)) + message)

    def _receive(self):
        return self.stream.read(struct.unpack(">i", self.stream.read(4))[0])
