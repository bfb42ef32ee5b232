"""A connection to a server that a test can break."""
import contextlib
import socket
import threading


class Cable:
    """Forwards connections from `port` to a port on loopback. `connections` counts them. Use it in a `with` block."""

    def __init__(self, target):
        self.target, self.connections, self.is_cut = target, 0, False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.sockets, self.lock = [], threading.Lock()
        self.bytes_left, self.silenced = None, None
        self.breaks_at = ()  # a connection closes in place of a message that begins with one of these
        self.beginnings = {}  # the first bytes that each socket has sent

    def __enter__(self):
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.cut()
        _end(self.listener)
        self.listener.close()

    def cut(self):
        """Closes all connections, and each new one at once."""
        with self.lock:
            self.is_cut = True
            for one in self.sockets:
                _end(one)
                one.close()
            self.sockets = []

    def heal(self, bytes_each=None):
        """With `bytes_each`, a new connection breaks when the server has sent that much over it."""
        self.bytes_left, self.is_cut = bytes_each, False

    def silence_connections_with(self, text):
        """From now on, drops what the server sends to a client whose first bytes had this text."""
        self.silenced = text

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                self._connect(self.listener.accept()[0])

    def _connect(self, client):
        with self.lock:
            self.connections += 1
            try:
                if self.is_cut:
                    raise ConnectionRefusedError
                server = socket.create_connection(("127.0.0.1", self.target))
            except OSError:
                client.close()
                return
            self.sockets += [client, server]
            for source, target, limit in ((client, server, None), (server, client, self.bytes_left)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._copy, args=(source, target, limit), daemon=True).start()

    def _copy(self, source, target, bytes_left):
        with contextlib.suppress(OSError):
            while bytes_left != 0 and (piece := source.recv(min(65536, bytes_left or 65536))):
                if piece.startswith(self.breaks_at):
                    break
                self.beginnings.setdefault(source, piece[:100])
                if not self.silenced or self.silenced not in self.beginnings.get(target, b""):
                    target.sendall(piece)
                if bytes_left:
                    bytes_left -= len(piece)
        _end(source)
        _end(target)


def _end(one):
    with contextlib.suppress(OSError):
        one.shutdown(socket.SHUT_RDWR)
