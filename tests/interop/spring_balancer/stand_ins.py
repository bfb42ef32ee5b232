"""Instances that respond with their name after 10 ms, or have a fault. One thread serves them all."""
import asyncio
import socket
import threading

# The seconds until the response, and its status.
RESPONSES = {"none": (0.01, 200), "500": (0.01, 500), "503": (0.01, 503), "slow": (0.1, 200)}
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
        if self.instance.fault != "hang":
            seconds, status = RESPONSES[self.instance.fault]
            LOOP.call_later(seconds, self.respond, status)

    def respond(self, status):
        name = self.instance.name
        if not self.transport.is_closing():
            self.transport.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(name)}\r\n\r\n{name}".encode())


class Instance:
    """`calls` counts the requests that have reached it since its fault was last set."""

    def __init__(self, name):
        self.name, self.fault, self.calls, self.connections = name, "none", 0, set()
        # This socket keeps the port while the instance refuses connections.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.port = self.reservation.getsockname()[1]
        self.server = in_loop(LOOP.create_server(lambda: Connection(self), "127.0.0.1", self.port, reuse_port=True))

    def set_fault(self, fault):
        """A key of RESPONSES, "hang", or "refuse", which lasts."""
        in_loop(self._set_fault(fault))

    async def _set_fault(self, fault):
        self.fault, self.calls = fault, 0
        if fault == "refuse":
            self.server.close()
            for transport in list(self.connections):
                transport.abort()

    def close(self):
        self.set_fault("refuse")
        self.reservation.close()
