"""The bodies of requests and responses of httpx. Each class wraps a blocking or an asynchronous stream."""
import contextlib
import functools
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any

from .attempts import Attempts
from .call import Call
from .httpx_packages import Package
from .outcomes import SUCCESS


@functools.cache
def stream_class(kind: type, package: Package) -> type:
    """`Upload` or `Download` with the base classes that the package demands of a stream."""
    return type(kind.__name__, (kind, package.SyncByteStream, package.AsyncByteStream), {})


class Upload:
    """Tells the attempt if the program's body fails, and ends it when its time is over."""

    def __init__(self, stream: Any, attempts: Attempts, package: Package):
        self._stream, self._attempts, self._package = stream, attempts, package

    @contextlib.contextmanager
    def _reading(self) -> Iterator[None]:
        self._attempts.has_left = True
        self._attempts.check_time(self._package.WriteTimeout)
        began = time.monotonic()
        try:
            yield
        except Exception:
            self._attempts.body_failed = True
            raise
        finally:
            self._attempts.body_s += time.monotonic() - began

    def __iter__(self) -> Iterator[bytes]:
        chunks = iter(self._stream)
        while True:
            with self._reading():
                chunk = next(chunks, None)
            if chunk is None:
                return
            yield chunk

    async def __aiter__(self) -> AsyncIterator[bytes]:
        chunks = self._stream.__aiter__()
        while True:
            with self._reading():
                try:
                    chunk = await chunks.__anext__()
                except StopAsyncIteration:
                    return
            yield chunk


class Download:
    """Ends a call with its last byte, when it breaks, or when the program closes it."""

    def __init__(self, stream: Any, call: Call):
        self._stream, self._call = stream, call

    def __iter__(self) -> Iterator[bytes]:
        with self._call, contextlib.suppress(GeneratorExit):  # which means that the program reads no further
            yield from self._stream

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with self._call, contextlib.suppress(GeneratorExit):
            async for chunk in self._stream:
                yield chunk

    def close(self) -> None:
        self._call.end(SUCCESS)
        self._stream.close()

    async def aclose(self) -> None:
        self._call.end(SUCCESS)
        await self._stream.aclose()
