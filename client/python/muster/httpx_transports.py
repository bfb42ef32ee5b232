"""The transports for httpx and httpx2. Only `with_httpx` imports this file, since it needs one of these packages."""
import asyncio
import contextlib
import ssl
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any, Generic, TypeVar

import anyio.to_thread

from .attempts import Attempts, Router
from .by_name import service_in
from .errors import MusterError
from .httpx_packages import Package, httpx, package_of
from .httpx_streams import Download, Upload, stream_class

Inner = TypeVar("Inner")
# By default a pool of httpx keeps 20 connections, which is too few for a request to each instance in turn. But its
# work for each request grows with the square of that number. So there are several small pools.
POOLS = 16
LIMITS = {"max_connections": 16, "max_keepalive_connections": 16}
BUSY = 6  # a pool with so many requests leaves further ones to the next


class _Pools(Generic[Inner]):
    """The transports of httpx that send the requests. Such a transport reuses a connection for any request to the same
    address, so each service has its own for HTTPS."""

    def __init__(self, kind: Callable[[Package], Callable[..., Inner]], options: dict[str, Any]):
        self._kind, self._options = kind, dict(options)
        self._tls = {name: self._options.pop(name) for name in ("verify", "cert", "trust_env") if name in options}
        # A client with a transport ignores the proxies of the environment, which other requests still need.
        self._proxy = self._options.pop("proxy", None)
        self._proxies = urllib.request.getproxies() if self._tls.get("trust_env", True) else {}
        self._count = 1 if "limits" in options else POOLS  # the program's limits are for all requests together
        self._contexts: dict[Package, ssl.SSLContext] = {}
        self._made: dict[tuple[Package, str, Any, int], Inner] = {}
        self._get(httpx, "", None, 0)  # raises an error for wrong options

    def by_name(self, package: Package, attempts: Attempts) -> Inner:
        return self._choose(package, attempts.service if attempts.tls_name else "", None, attempts.call.endpoint.id)

    def by_address(self, package: Package, url: httpx.URL) -> Inner:
        proxy = self._proxies.get(url.scheme) or self._proxies.get("all")
        bypasses: Callable[..., bool] = vars(urllib.request)["proxy_bypass_environment"]
        if not proxy or any(bypasses(host, self._proxies) for host in (url.netloc.decode(), url.host)):
            return self._choose(package, "", self._proxy, url.netloc)
        return self._choose(package, "", self._proxy or (proxy if "://" in proxy else f"http://{proxy}"), url.netloc)

    def all(self) -> list[Inner]:
        return list(self._made.values())

    def _choose(self, package: Package, service: str, proxy: Any, server: object) -> Inner:
        """The first pool of this server that is not busy, else the least busy one."""
        busy = []
        for step in range(self._count):
            pool = self._get(package, service, proxy, (hash(server) + step) % self._count)
            if _requests_in(pool) < BUSY:
                return pool
            busy.append(pool)
        return min(busy, key=_requests_in)

    def _get(self, package: Package, service: str, proxy: Any, number: int) -> Inner:
        key = package, service, proxy, number
        if key not in self._made:
            if package not in self._contexts:  # only once, since it reads files
                self._contexts[package] = package.create_ssl_context(**self._tls)
            options = {"limits": package.Limits(**LIMITS), **self._options, "verify": self._contexts[package]}
            self._made.setdefault(key, self._kind(package)(proxy=proxy, **options))  # another thread may be quicker
        return self._made[key]


def _requests_in(transport: Any) -> int:
    """httpx has no public way to tell."""
    return len(getattr(getattr(transport, "_pool", None), "_requests", ()))


class _Limits(dict[str, Any]):
    """httpx asks for each time limit when its step begins."""

    def __init__(self, own: dict[str, Any], attempts: Attempts):
        super().__init__(own)
        self._attempts = attempts

    def get(self, step: str, default: Any = None) -> Any:
        if step == "connect":
            return self._attempts.connect_limit()
        own = super().get(step, default)
        return own if step == "pool" else self._attempts.limit(own)


@contextlib.contextmanager
def _errors_of_httpx(request: httpx.Request) -> Iterator[None]:
    try:
        yield
    except MusterError as error:
        raise package_of(request).ConnectError(str(error), request=request) from error


def _attempts_of(router: Router, request: httpx.Request) -> Attempts:
    limits = request.extensions.get("timeout", {})
    is_streamed = not isinstance(request.stream, package_of(request).ByteStream)
    with _errors_of_httpx(request):
        return Attempts(router, str(request.url), request.method, is_streamed, limits.get("connect"),
                        limits.get("read"))


def _to_instance(request: httpx.Request, attempts: Attempts) -> httpx.Request:
    package = package_of(request)
    url, headers = package.URL(attempts.url), request.headers.copy()
    if headers.raw[:1] == [(b"Host", request.url.netloc)]:  # else the program has set this header
        headers["Host"] = url.netloc.decode()
    headers.pop("Proxy-Authorization", None)
    extensions = {"sni_hostname": attempts.tls_name, **request.extensions,
                  "timeout": _Limits(request.extensions.get("timeout", {}), attempts)}
    stream = request.stream
    if not isinstance(stream, package.ByteStream):
        stream = stream_class(Upload, package)(stream, attempts, package)
    sent: httpx.Request = package.Request(request.method, url, headers=headers, stream=stream, extensions=extensions)
    return sent


def _retries_after(error: BaseException, attempts: Attempts, package: Package) -> bool:
    attempts.has_left |= not isinstance(error, (package.ConnectError, package.ConnectTimeout))
    return attempts.retries_after_error(error)


async def _is_due_to_lookup(attempts: Attempts) -> bool:
    """Only in the asynchronous transport does the limit to connect include the name service. If that is slow, the
    instance gets its time back."""
    if attempts.lookup_s:
        return False
    began = time.monotonic()
    with contextlib.suppress(OSError), anyio.fail_after(attempts.limit(attempts.read_s)):
        await anyio.getaddrinfo(attempts.call.endpoint.address, None)
        attempts.lookup_s = time.monotonic() - began
    return attempts.lookup_s > attempts.settings.call_connect_timeout_ms / 1000 / 2


def _to_program(response: httpx.Response, attempts: Attempts, package: Package) -> httpx.Response:
    location = attempts.location_by_name(response.status_code, response.headers.get("Location"))
    if location is not None:
        response.headers["Location"] = location
    response.stream = stream_class(Download, package)(response.stream, attempts.call)
    return response


class Transport(httpx.BaseTransport):
    def __init__(self, router: Router, options: dict[str, Any]):
        self._router = router
        self._pools = _Pools[httpx.HTTPTransport](lambda package: package.HTTPTransport, options)

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        package = package_of(request)
        if service_in(str(request.url)) is None:
            return self._pools.by_address(package, request.url).handle_request(request)
        attempts = _attempts_of(self._router, request)
        while True:
            try:
                response = self._pools.by_name(package, attempts).handle_request(_to_instance(request, attempts))
            except BaseException as error:
                if not _retries_after(error, attempts, package):
                    raise
                continue
            if not attempts.retries_after_status(response.status_code):
                return _to_program(response, attempts, package)
            response.close()

    def close(self) -> None:
        for pool in self._pools.all():
            pool.close()


class AsyncTransport(httpx.AsyncBaseTransport):
    def __init__(self, router: Router, options: dict[str, Any]):
        self._router = router
        self._pools = _Pools[httpx.AsyncHTTPTransport](lambda package: package.AsyncHTTPTransport, options)

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        package, service = package_of(request), service_in(str(request.url))
        if service is None:
            return await self._pools.by_address(package, request.url).handle_async_request(request)
        with _errors_of_httpx(request):
            await self._wait_for_list(self._router.service_of(service))
        attempts = _attempts_of(self._router, request)
        while True:
            try:
                pool = self._pools.by_name(package, attempts)
                response = await pool.handle_async_request(_to_instance(request, attempts))
            except BaseException as error:
                if isinstance(error, package.ConnectTimeout) and await _is_due_to_lookup(attempts):
                    continue
                if not _retries_after(error, attempts, package):
                    raise
                continue
            if not attempts.retries_after_status(response.status_code):
                return _to_program(response, attempts, package)
            await response.aclose()

    async def _wait_for_list(self, service: str) -> None:
        try:
            asyncio.get_running_loop()
        except RuntimeError:  # httpx also runs on trio
            await anyio.to_thread.run_sync(self._router.client.find, service)
        else:
            await self._router.client.async_find(service)

    async def aclose(self) -> None:
        for pool in self._pools.all():
            await pool.aclose()
