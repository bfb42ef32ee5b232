"""The one TCP relay: a connection to a server that a test can watch, slow down and break."""
import contextlib
import socket
import threading

PIECE_BYTES = 256 * 1024


class Cable:
    """Forwards connections from `port` to a port on loopback, until `close` or the end of its `with` block. Of several
    `targets`, it uses the first that accepts; with `in_turn`, only the next one, as a balancer does. If none accepts,
    it closes the connection of the client.

    `connections` counts the clients, and `bytes` what it has forwarded in both directions. With `records`, `sent` has
    (connection, bytes) for all that clients sent."""

    def __init__(self, *targets, in_turn=False, records=False):
        self.targets, self.in_turn = targets, in_turn
        self.connections, self.bytes, self.sent = 0, 0, [] if records else None
        self.is_cut, self.bytes_each, self.silenced = False, None, None
        self.breaks_at = ()  # a connection closes in place of a message that begins with one of these
        self.sockets, self.lock, self.flowing = set(), threading.Lock(), threading.Event()
        self.flowing.set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.cut()
        _hang_up(self.listener)
        self.listener.close()

    # ---------------------------------------------------------------------------------------------- faults

    def cut(self):
        """Closes all connections, and each new one at once."""
        with self.lock:
            self.is_cut = True
            self._drop_all()

    def stall(self):
        """Accepts connections and bytes, but forwards nothing. They are lost when the cable is healed."""
        self.flowing.clear()

    def heal(self, bytes_each=None):
        """With `bytes_each`, a new connection breaks when the server has sent that much over it."""
        with self.lock:
            self.bytes_each, self.is_cut = bytes_each, False
            if not self.flowing.is_set():
                self._drop_all()

    def silence_connections_with(self, text):
        """From now on, drops what the server sends to a client whose first bytes had this text."""
        self.silenced = text

    # ---------------------------------------------------------------------------------------------- for subclasses

    def shape(self, from_client, from_server):
        """Gets the pieces that each side of one connection sends, as iterators. Returns those to forward."""
        return from_client, from_server

    def forward(self, client, server):
        """Serves one connection until it ends."""
        beginning = bytearray()

        def from_client():
            for piece in self._pieces(client):
                if not beginning:
                    beginning.extend(piece[:100])
                if self.sent is not None:
                    self.sent.append((client, piece))
                yield piece

        from_server = (piece for piece in self._pieces(server, self.bytes_each)
                       if not (self.silenced and self.silenced in beginning))
        to_server, to_client = self.shape(from_client(), from_server)
        back = threading.Thread(target=self._send, args=(to_client, server, client), daemon=True)
        back.start()
        self._send(to_server, client, server)
        back.join()

    # ---------------------------------------------------------------------------------------------- connections

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                targets = [self.targets[self.connections % len(self.targets)]] if self.in_turn else self.targets
                with self.lock:
                    self.connections += 1
                    if not self.is_cut:
                        self.sockets.add(client)
                threading.Thread(target=self._serve, args=(client, targets), daemon=True).start()

    def _serve(self, client, targets):
        self.flowing.wait()
        server = _connect(targets) if client in self.sockets else None
        with contextlib.suppress(OSError):
            if server and self._joins(server, client):
                for one in (client, server):
                    one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.forward(client, server)
        with self.lock:
            for one in filter(None, (client, server)):
                self.sockets.discard(one)
                one.close()

    def _joins(self, server, client):
        """Returns False if the client was dropped while the cable connected to the server."""
        with self.lock:
            self.sockets.add(server)
            return client in self.sockets

    def _pieces(self, source, bytes_left=None):
        with contextlib.suppress(OSError):
            while bytes_left != 0 and (piece := source.recv(min(PIECE_BYTES, bytes_left or PIECE_BYTES))):
                if piece.startswith(self.breaks_at):
                    return
                yield piece
                if bytes_left:
                    bytes_left -= len(piece)

    def _send(self, pieces, source, target):
        with contextlib.suppress(OSError):
            for piece in pieces:
                self.flowing.wait()
                target.sendall(piece)
                with self.lock:
                    self.bytes += len(piece)
        _hang_up(source)
        _hang_up(target)

    def _drop_all(self):
        for one in self.sockets:
            _hang_up(one)
        self.sockets.clear()
        self.flowing.set()


def _connect(targets):
    for target in targets:
        with contextlib.suppress(OSError):
            server = socket.create_connection(("127.0.0.1", target), timeout=10)
            server.settimeout(None)
            return server
    return None


def _hang_up(one):
    with contextlib.suppress(OSError):
        one.shutdown(socket.SHUT_RDWR)
