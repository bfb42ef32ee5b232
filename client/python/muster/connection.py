"""Applies the time limits of an attempt to a connection of http.client, on which urllib and requests are built."""
import contextlib
import contextvars
import http.client
import socket
import time
from collections.abc import Callable
from typing import Any, TypeVar

from .attempts import Attempts, Seconds
from .response_head import FinalResponse

Response = TypeVar("Response")
# The request by name that this thread sends now. Pools reuse a connection for many requests, also for those by address.
current: contextvars.ContextVar[Attempts | None] = contextvars.ContextVar("muster_attempts", default=None)


def send(attempts: Attempts, attempt: Callable[[], tuple[int, Response]],
         close: Callable[[Response], None]) -> Response:
    """Calls `attempt`, which returns a status and a response, until an instance can serve the request. Returns the last
    response, or raises the last error."""
    while True:
        before = current.set(attempts)
        try:
            status, response = attempt()
        except BaseException as error:
            if not attempts.retries_after_error(error):
                raise
            continue
        finally:
            current.reset(before)
        if not attempts.retries_after_status(status):
            return response
        close(response)


def seconds_of(timeout: object) -> Seconds:
    """The limit that an argument `timeout` stands for. Its default is some object that is not a number."""
    return timeout if timeout is None or isinstance(timeout, (int, float)) else socket.getdefaulttimeout()


class Limited(http.client.HTTPConnection):
    """Put it before the class of a connection. Also tells the attempt whose fault an error is."""

    response_class: type[http.client.HTTPResponse] = FinalResponse
    _attempts: Attempts | None = None
    _socket_error: BaseException | None = None
    _sent_at: float | None = None  # between two pieces of a request, http.client reads the program's body

    def connect(self) -> None:
        attempts = current.get()
        if attempts is not None:
            self.timeout = attempts.connect_limit()
        super().connect()

    def request(self, *arguments: Any, **named: Any) -> None:
        attempts = current.get()
        if attempts is not None and self.sock is None:
            self.connect()
        # The program's body may make requests of its own while it is read.
        self._attempts, before = attempts, current.set(None)
        try:
            if attempts is not None:
                attempts.has_left = True
            super().request(*arguments, **named)
        except Exception as error:
            if attempts is not None and error is not self._socket_error:
                attempts.body_failed = True
            raise
        finally:
            self._attempts = self._socket_error = self._sent_at = None
            current.reset(before)

    def send(self, data: Any) -> None:
        attempts = self._attempts or current.get()  # old versions of requests send chunks without `request`
        try:
            if attempts is not None:
                if self.sock is None:
                    self.connect()
                attempts.has_left = True
                if self._sent_at is not None:
                    attempts.body_s += time.monotonic() - self._sent_at
                attempts.check_time(TimeoutError)
                self.sock.settimeout(attempts.limit(attempts.read_s))
            super().send(data)
            self._sent_at = time.monotonic() if self._attempts else None
        except OSError as error:
            self._socket_error = error
            raise

    def getresponse(self, *arguments: Any, **named: Any) -> Any:
        attempts, connected = current.get(), self.sock
        if attempts is None or connected is None:
            return super().getresponse(*arguments, **named)
        self.timeout = attempts.limit(attempts.read_s)
        connected.settimeout(self.timeout)
        response = super().getresponse(*arguments, **named)
        with contextlib.suppress(OSError):  # a response without a body may have closed the socket
            connected.settimeout(attempts.read_s)
        return response
