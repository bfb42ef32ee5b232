"""Instances that respond with their name after 10 ms, or have a fault. One thread serves them all."""
import asyncio
import base64
import ctypes
import hashlib
import re
import socket
import struct
import threading

# The seconds until the response, and its status.
RESPONSES = {"none": (0.01, 200), "500": (0.01, 500), "503": (0.01, 503), "slow": (0.1, 200),
             "404": (0.01, 404), "redirect": (0.01, 303), "long": (11, 200)}
SO_ATTACH_FILTER = 26
DROP_ALL = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))  # the BPF program "return 0"
WEB_SOCKET_GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def in_loop(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result()


class Connection(asyncio.Protocol):
    def __init__(self, instance):
        self.instance = instance

    def connection_made(self, transport):
        self.transport = transport
        self.instance.connections.add(transport)

    def connection_lost(self, _):
        self.instance.connections.remove(self.transport)

    def data_received(self, data):
        if b" HTTP/1.1\r\n" not in data:
            return  # the rest of a request
        self.instance.calls += 1
        self.instance.posts += re.findall(rb"(?i)X-(?:Empty-)?Post: (\S+)", data)
        if self.instance.fault == "drop":
            self.transport.close()
        elif self.instance.fault == "die":
            self.instance.stop_listening()
        elif self.instance.fault == "503, then die":
            self.respond(503)
            LOOP.call_later(0.2, self.instance.stop_listening)
        elif self.instance.fault == "fall silent":
            self.instance.drop_packets()
        elif self.instance.fault == "no HTTP":
            self.transport.write(b"SSH-2.0-OpenSSH_9.2 Debian\r\n\r\n")
            self.transport.close()
        elif key := re.search(rb"(?i)Sec-WebSocket-Key: (\S+)", data):
            self.greet(key[1])
        elif self.instance.fault not in ("hang", "silent"):
            seconds, status = RESPONSES[self.instance.fault]
            LOOP.call_later(seconds, self.respond, status)

    def respond(self, status):
        name = self.instance.name
        closed_port = "Location: http://127.0.0.1:1/\r\n" * (status == 303)
        if not self.transport.is_closing():
            self.transport.write(
                f"HTTP/1.1 {status} -\r\n{closed_port}Content-Length: {len(name)}\r\n\r\n{name}".encode())

    def greet(self, key):
        accept = base64.b64encode(hashlib.sha1(key + WEB_SOCKET_GUID, usedforsecurity=False).digest())
        name = self.instance.name.encode()
        self.transport.write(b"HTTP/1.1 101 -\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                             b"Sec-WebSocket-Accept: %s\r\n\r\n\x81%c%s" % (accept, len(name), name))


class Instance:
    """`calls` counts the requests that have reached it since its fault was last set. `posts` has the ids of all."""

    def __init__(self, name):
        self.name, self.fault, self.calls, self.connections = name, "none", 0, set()
        self.posts = []
        # This socket keeps the port while the instance refuses connections.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.port = self.reservation.getsockname()[1]
        self.server = in_loop(LOOP.create_server(lambda: Connection(self), "127.0.0.1", self.port, reuse_port=True))

    def set_fault(self, fault):
        """A key of RESPONSES, "hang", "no HTTP", or "drop" for each connection that has a request. The others last:
        "refuse"; "silent", with which all packets to it vanish; "accept none", which first ends its connections.
        "die", "503, then die" and "fall silent" begin once it has a request."""
        in_loop(self._set_fault(fault))

    async def _set_fault(self, fault):
        self.fault, self.calls = fault, 0
        if fault == "refuse":
            self.stop_listening()
        elif fault in ("silent", "accept none"):
            self.drop_packets()
            for transport in list(self.connections) if fault == "accept none" else ():
                transport.abort()

    def drop_packets(self):
        for one in (*self.server.sockets, *(each.get_extra_info("socket") for each in self.connections)):
            one.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(DROP_ALL)))

    def stop_listening(self):
        self.server.close()
        for transport in list(self.connections):
            transport.abort()

    def close(self):
        self.set_fault("refuse")
        self.reservation.close()
