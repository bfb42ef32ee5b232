"""How an application talks to the nodes: it keeps one connection, and takes the next node after a failure."""
import contextlib
import fcntl
import gzip
import http.client
import json
import select
import socket
import struct
import termios
import time

from nacos_grpc import CallFailed, Closed, NacosConnection
from nodes import NACOS_PORT

PATIENCE_S = 1.5
HEALTH_CHECK_S = 5  # as in Nacos's clients


class Refused(Exception):
    """The node has responded with an error."""


FAILURES = (OSError, http.client.HTTPException, CallFailed, Closed, Refused)


def readable(connection, seconds=0):
    return bool(select.select([connection], [], [], seconds)[0])


class Link:
    """`note` takes a line for the trail that is printed with a finding."""

    def __init__(self, nodes, chance, note):
        self.addresses = [node.address for node in chance.sample(nodes, len(nodes))]
        self.note, self.connection = note, None

    @property
    def node(self):
        return self.addresses[0]

    @property
    def socket(self):
        return self.connection

    def close(self, reset=False):
        """Also resets the connection if a request has not arrived yet. Otherwise the kernel would deliver it after a
        partition, and no node could tell it from a new one."""
        if self.socket and (reset or any(fcntl.ioctl(self.socket, termios.TIOCOUTQ, bytes(4)))):
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if self.connection:
            self.connection.close()
        self.connection = None

    def move(self, reason):
        self.note(f"leaves {self.node}: {reason}")
        self.close()
        self.addresses.append(self.addresses.pop(0))

    def attempt(self, action):
        """Runs the action at one node after the other. Returns whether it has succeeded."""
        for _ in self.addresses:
            try:
                action()
                return True
            except FAILURES as failure:
                self.move(f"{action.__name__}: {failure!r}")
        return False


class HttpLink(Link):
    def __init__(self, port, *arguments):
        super().__init__(*arguments)
        self.port, self.cookie = port, None

    @property
    def socket(self):
        return self.connection and self.connection.sock

    def move(self, reason):
        super().move(reason)
        self.cookie = None  # Spring makes a new HTTP client for the next node

    def send(self, method, target, body=None, headers=None):
        if not self.socket or readable(self.socket):  # a pool notices that the node has closed an idle connection
            self.close()
            self.connection = http.client.HTTPConnection(self.node, self.port, timeout=PATIENCE_S)
        headers = {"Content-Type": "application/json", **(headers or {})} if body else headers or {}
        self.connection.request(method, target, body and json.dumps(body), headers)

    def receive(self, tolerated=()):
        """Returns the response, and its document if that is JSON."""
        response = self.connection.getresponse()
        text = response.read()
        self.cookie = response.getheader("Set-Cookie", "").partition(";")[0] or self.cookie
        if response.status >= 300 and response.status not in tolerated:
            raise Refused(response.status, text[:100])
        if response.getheader("Content-Encoding") == "gzip":
            text = gzip.decompress(text)
        return response, json.loads(text) if text and "json" in response.getheader("Content-Type", "") else None

    def ask(self, method, target, body=None, headers=None, tolerated=()):
        self.send(method, target, body, headers)
        return self.receive(tolerated)


class GrpcLink(Link):
    called_at = 0

    @property
    def socket(self):
        return self.connection and self.connection.socket

    def call(self, kind, **body):
        if not self.connection:
            self.connection = NacosConnection(NACOS_PORT + 1000, host=self.node, patience=PATIENCE_S)
            try:
                self.connection.set_up()
            except AssertionError as error:
                raise Refused("the set-up") from error
        _, response = self.connection.call(kind, body)
        if not response["success"]:
            raise Refused(response["errorCode"], response["message"])
        self.called_at = time.monotonic()
        return response

    def listen(self, seconds, on_push=None):
        """Keeps the connection alive, and responds to the node's requests until none has come for that long."""
        if time.monotonic() - self.called_at > HEALTH_CHECK_S:
            self.call("HealthCheckRequest")
        with contextlib.suppress(TimeoutError):
            while True:
                kind, body = self.connection.receive(seconds)
                if kind == "ConnectResetRequest":
                    raise Refused(kind)
                if kind == "NotifySubscriberRequest":
                    on_push(body["serviceInfo"])
                self.connection.send(kind.replace("Request", "Response"),
                                     {"requestId": body["requestId"], "resultCode": 200})
