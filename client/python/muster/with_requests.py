"""Requests to `http://orders/path` with the package requests, which only programs that use this adapter need."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any, Optional

from .attempts import Attempts, Router
from .by_name import WHOLE_BODIES, KeyOf, service_in
from .choice import Metadata
from .connection import seconds_of, send
from .errors import MusterError
from .outcomes import SUCCESS

if TYPE_CHECKING:
    from requests.adapters import HTTPAdapter

    from .client import Client

POOLS = 1000  # one for each instance; the default of requests, 10, would end the reuse of connections for a larger service


def requests_adapter(client: Client, policy: Optional[str] = None, key: KeyOf = None, metadata: Metadata = None,
                     **options: Any) -> HTTPAdapter:
    """For the package `requests`: `session.mount("http://", muster.requests_adapter(client))`. `key` returns the key of a
    URL, for consistent_hash. `metadata` is that of `Client.call`. `options` are those of `requests.adapters.HTTPAdapter`."""
    # pylint: disable=import-outside-toplevel,import-error
    import requests
    from urllib3 import Timeout

    from .requests_pools import Body, Pools
    router = Router(client, policy, key, metadata)

    class Adapter(requests.adapters.HTTPAdapter):
        def init_poolmanager(self, connections: int, *arguments: Any, **named: Any) -> None:
            super().init_poolmanager(connections, *arguments, **named)
            self.poolmanager = Pools(connections, **self.poolmanager.connection_pool_kw)

        def send(self, request: Any, stream: bool = False, timeout: Any = None, verify: Any = True, cert: Any = None,
                 proxies: Any = None) -> Any:
            url = request.url
            if service_in(url) is None:
                return super().send(request, stream, timeout, verify, cert, proxies)

            def attempt() -> Any:
                sent = request.copy()
                sent.url = attempts.url
                sent.headers.pop("Proxy-Authorization", None)  # the session adds it after a redirect
                response = super(Adapter, self).send(sent, stream, timeout, verify, cert)  # without proxies: instances are called directly
                attempts.call.responded(response.status_code)
                if not stream:
                    response.content  # reads the body, as the session would do later  # pylint: disable=pointless-statement
                return response.status_code, response

            try:
                attempts = Attempts(router, url, request.method, not isinstance(request.body, WHOLE_BODIES), *limits_in(timeout))
            except MusterError as error:
                raise requests.ConnectionError(error, request=request) from error
            response = send(attempts, attempt, requests.Response.close)
            location = attempts.location_by_name(response.status_code, response.headers.get("Location"))
            if location is not None:
                response.headers["Location"] = location
            if stream:
                response.raw.__class__ = Body
                response.raw.ends(attempts.call)
            else:
                attempts.call.end(SUCCESS)
            response.url, response.request = url, request  # so that a relative redirect goes to the service, not to this instance
            return response

    def limits_in(timeout: Any) -> Any:
        """The limits to connect and to read. Raises ValueError for wrong ones, as requests does."""
        if not isinstance(timeout, Timeout):
            connect, read = timeout if isinstance(timeout, tuple) else (timeout, timeout)
            timeout = Timeout(connect=connect, read=read)
        timeout = timeout.clone()
        timeout.start_connect()
        return seconds_of(timeout.connect_timeout), seconds_of(timeout.read_timeout)

    return Adapter(**{"pool_connections": POOLS, **options})
