"""The pools and the responses of urllib3, as the adapter for requests needs them. Only `with_requests` imports this
file, since it needs that package."""
import contextlib
import time
from collections.abc import Iterator
from typing import Any

import urllib3

from .call import Call
from .connection import Limited, current
from .outcomes import SUCCESS, outcome_of

UNUSED_S = 60  # the connections to an instance are closed after this time without a request: it may be gone


def _limited(pool: Any) -> type:
    """Errors show the name of the class, so it stays the same."""
    connection = type(pool.ConnectionCls.__name__, (Limited, pool.ConnectionCls), {})
    return type(pool.__name__, (pool,), {"ConnectionCls": connection})


class Pools(urllib3.PoolManager):
    """Has a pool for each instance, and for each name that its certificate was checked for."""

    def __init__(self, num_pools: int, **options: Any):
        super().__init__(num_pools, **options)
        self.pool_classes_by_scheme = {scheme: _limited(pool) for scheme, pool in self.pool_classes_by_scheme.items()}
        self._used: dict[Any, float] = {}  # when each pool was used last, the oldest first

    def connection_from_context(self, request_context: dict[str, Any]) -> Any:
        attempts = current.get()
        if attempts is not None and attempts.tls_name is not None:
            request_context = {"server_hostname": attempts.tls_name, **request_context}
        return super().connection_from_context(request_context)

    def connection_from_pool_key(self, pool_key: Any, request_context: Any = None) -> Any:
        with self.pools.lock:
            now = time.monotonic()
            self._used.pop(pool_key, None)
            self._used[pool_key] = now
            while self._used[oldest := next(iter(self._used))] < now - UNUSED_S:
                del self._used[oldest]
                self.pools.pop(oldest, None)
        return super().connection_from_pool_key(pool_key, request_context)


class Body(urllib3.HTTPResponse):
    """Ends a call with its last byte, when it breaks, or when the program closes it."""

    call: Call
    is_reading = False

    def ends(self, call: Call) -> None:
        self.call = call
        if self.length_remaining == 0:
            call.end(SUCCESS)

    @contextlib.contextmanager
    def reading(self) -> Iterator[None]:
        self.is_reading = True
        try:
            yield
        except BaseException as error:
            self.call.end(outcome_of(error))
            raise
        finally:
            self.is_reading = False
            if self.closed:
                self.call.end(SUCCESS)

    def read(self, *arguments: Any, **named: Any) -> Any:
        with self.reading():
            return super().read(*arguments, **named)

    def read1(self, *arguments: Any, **named: Any) -> Any:
        with self.reading():
            return super().read1(*arguments, **named)

    def read_chunked(self, *arguments: Any, **named: Any) -> Any:
        chunks = super().read_chunked(*arguments, **named)
        while True:
            with self.reading():
                chunk = next(chunks, None)
            if chunk is None:
                return
            yield chunk

    def shutdown(self) -> None:
        self.call.end(SUCCESS)  # first, since it makes the reading of another thread fail
        super().shutdown()

    def close(self) -> None:
        super().close()
        if not self.is_reading:  # else urllib3 closes it after an error
            self.call.end(SUCCESS)
