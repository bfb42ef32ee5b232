"""A small client for the gRPC API of Nacos, on Debian's python3-h2. It uses none of muster's own code."""
import collections
import json
import socket
import struct
import sys
import time
import urllib.parse

try:
    import h2.connection
except ImportError:  # this Python is not Debian's, but h2 is pure Python
    sys.path.append("/usr/lib/python3/dist-packages")
    import h2.connection
import h2.events
import h2.exceptions

PATIENCE = 20.0
UNARY = "/Request/request"
STREAM = "/BiRequestStream/requestBiStream"


class Closed(Exception):
    """The server has closed the connection."""


class CallFailed(Exception):
    """A call or stream has ended without the expected message. `status` is None if it was reset."""

    def __init__(self, headers):
        self.status = int(headers["grpc-status"]) if "grpc-status" in headers else None
        self.detail = urllib.parse.unquote(headers.get("grpc-message", ""))
        super().__init__(f"status {self.status}: {self.detail}")


def field(number, content):
    size, length = len(content), b""
    while size > 0x7f:
        size, length = size >> 7, length + bytes([size & 0x7f | 0x80])
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


def fields(message):
    """The length-delimited fields of a protobuf message, by their numbers."""
    found, place = {}, 0
    while place < len(message):
        number, size, shift = message[place] >> 3, 0, 0
        while True:
            place += 1
            size, shift = size | (message[place] & 0x7f) << shift, shift + 7
            if message[place] < 0x80:
                break
        found[number], place = message[place + 1:place + 1 + size], place + 1 + size
    return found


def write_payload(kind, body, headers=None):
    """`body` is written as JSON, unless it is bytes."""
    entries = b"".join(field(7, field(1, name.encode()) + field(2, value.encode()))
                       for name, value in (headers or {}).items())
    text = body if isinstance(body, bytes) else json.dumps(body).encode()
    return field(2, field(3, kind.encode()) + entries) + field(3, field(2, text))


def read_payload(message):
    parts = fields(message)
    return fields(parts[2])[3].decode(), json.loads(fields(parts[3])[2])


class Call:
    def __init__(self):
        self.headers = {}
        self.data = b""
        self.messages = collections.deque()
        self.ended = False

    def add(self, data):
        self.data += data
        while len(self.data) >= (end := 5 + int.from_bytes(self.data[1:5], "big")):
            self.messages.append(self.data[5:end])
            self.data = self.data[end:]


class GrpcConnection:
    """One connection. `tls` is an ssl.SSLContext. A wait ends with TimeoutError or Closed."""

    def __init__(self, port, tls=None, host="127.0.0.1", patience=PATIENCE):
        self.patience = patience
        self.socket = socket.create_connection((host, port), timeout=patience)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.scheme = "https" if tls else "http"
        if tls:
            tls.set_alpn_protocols(["h2"])
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
        self.calls = {}
        self.goodbye = None  # the text of the server's GOAWAY
        self.http2 = h2.connection.H2Connection()
        self.http2.initiate_connection()
        self.flush()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def begin(self, path):
        """Returns the id of a new call. Its headers leave with its first message."""
        if self.goodbye is not None:
            raise Closed(self.goodbye)
        call = self.http2.get_next_available_stream_id()
        self.calls[call] = Call()
        self.http2.send_headers(call, [(":method", "POST"), (":scheme", self.scheme), (":authority", "localhost"),
                                       (":path", path), ("content-type", "application/grpc"), ("te", "trailers")])
        return call

    def write(self, call, message, last=False):
        """Sends a message, or as much of it as the server takes before it ends the call."""
        rest = struct.pack(">BI", 0, len(message)) + message
        while rest and not self.calls[call].ended:
            if self.goodbye is not None:
                raise Closed(self.goodbye)
            room = min(self.http2.local_flow_control_window(call), self.http2.max_outbound_frame_size)
            if room == 0:
                self.pump(time.monotonic() + self.patience)
                continue
            self.http2.send_data(call, rest[:room], end_stream=last and len(rest) <= room)
            rest = rest[room:]
            self.flush()

    def read(self, call, timeout=PATIENCE):
        deadline, state = time.monotonic() + timeout, self.calls[call]
        while not state.messages:
            if state.ended:
                raise CallFailed(state.headers)
            self.pump(deadline)
        return state.messages.popleft()

    def unary(self, path, message):
        call = self.begin(path)
        self.write(call, message, last=True)
        response = self.read(call, self.patience)
        del self.calls[call]
        return response

    def wait_closed(self, timeout=PATIENCE):
        """Returns when the server has closed the connection."""
        deadline = time.monotonic() + timeout
        try:
            while True:
                self.pump(deadline)
        except Closed:
            self.close()

    def close(self):
        self.socket.close()

    def reset(self):
        """Resets the connection, like a process that is killed with unread input."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.close()

    def flush(self):
        try:
            self.socket.settimeout(self.patience)
            if output := self.http2.data_to_send():
                self.socket.sendall(output)
        except ConnectionError as error:
            raise Closed(self.goodbye) from error

    def pump(self, deadline):
        """Reads once."""
        self.socket.settimeout(max(deadline - time.monotonic(), 0.001))
        try:
            data = self.socket.recv(65536)
        except ConnectionError:
            data = b""
        if not data:
            raise Closed(self.goodbye)
        if self.goodbye is not None:  # h2 refuses all frames after a GOAWAY
            return
        try:
            events = self.http2.receive_data(data)
        except h2.exceptions.ProtocolError as error:
            if "ConnectionState.CLOSED" in str(error):  # such a frame has arrived together with the GOAWAY
                raise Closed(None) from error
            raise
        for event in events:
            self.note(event)
        self.flush()

    def note(self, event):
        call = self.calls.get(getattr(event, "stream_id", None), Call())
        if isinstance(event, (h2.events.ResponseReceived, h2.events.TrailersReceived)):
            call.headers.update((name.decode(), value.decode()) for name, value in event.headers)
        elif isinstance(event, h2.events.DataReceived):
            call.add(event.data)
            self.http2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, (h2.events.StreamEnded, h2.events.StreamReset)):
            call.ended = True
        elif isinstance(event, h2.events.ConnectionTerminated):
            self.goodbye = (event.additional_data or b"").decode()


class NacosConnection(GrpcConnection):
    """`port` is the one for gRPC. Messages are pairs of a type, such as "InstanceRequest", and a body."""

    stream = None

    def call(self, kind, body, headers=None):
        return read_payload(self.unary(UNARY, write_payload(kind, body, headers)))

    def open_stream(self):
        self.stream = self.begin(STREAM)
        self.flush()

    def send(self, kind, body, headers=None):
        self.write(self.stream, write_payload(kind, body, headers))

    def receive(self, timeout=PATIENCE):
        """The next message of the stream."""
        return read_payload(self.read(self.stream, timeout))

    def set_up(self):
        """Connects as Java's client does, and returns this object."""
        assert self.call("ServerCheckRequest", {})[0] == "ServerCheckResponse"
        self.open_stream()
        self.send("ConnectionSetupRequest",
                  {"clientVersion": "tests", "labels": {"module": "naming"}, "abilityTable": {}})
        assert self.receive(self.patience)[0] == "SetupAckRequest"
        return self
