"""Requests to `http://orders/path` with the package httpx or httpx2, which only programs with these transports need."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .attempts import Router
from .by_name import KeyOf
from .choice import Metadata

if TYPE_CHECKING:
    import httpx

    from .client import Client


def httpx_transport(client: Client, policy: str | None = None, key: KeyOf = None, metadata: Metadata = None,
                    **options: Any) -> httpx.BaseTransport:
    """For `httpx.Client(transport=muster.httpx_transport(client))`. `key` returns the key of a URL, for
    consistent_hash. `metadata` is that of `Client.call`. `options` are those of `httpx.HTTPTransport`. The same
    transport works in a client of httpx2."""
    from .httpx_transports import Transport
    return Transport(Router(client, policy, key, metadata), options)


def httpx_async_transport(client: Client, policy: str | None = None, key: KeyOf = None, metadata: Metadata = None,
                          **options: Any) -> httpx.AsyncBaseTransport:
    """Like `httpx_transport`, for `httpx.AsyncClient`. No request blocks the event loop."""
    from .httpx_transports import AsyncTransport
    return AsyncTransport(Router(client, policy, key, metadata), options)
