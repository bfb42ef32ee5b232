"""The attempts of one request by name: where each goes, how long it may take, how it has ended, and whether another one
follows. Sends nothing, so that blocking and asynchronous adapters share it."""
from __future__ import annotations

import contextvars
import functools
import ipaddress
import re
import time
from collections.abc import Callable
from typing import TYPE_CHECKING
from urllib.parse import unquote, urlsplit

from .by_name import IDEMPOTENT, NAMESPACE_MARK, KeyOf, is_secure, service_in, url_at
from .choice import Metadata
from .errors import SettingError
from .outcomes import (
    CALLER_ERROR,
    CANCELLED,
    NETWORK_ERROR,
    NOT_SENT,
    SUCCESS,
    TIMEOUT,
    is_of_tls,
    lacks_own_address,
    outcome_of,
    outcome_of_status,
)

if TYPE_CHECKING:
    from .call import Call
    from .client import Client

Seconds = float | None  # None means no limit
REDIRECT_STATUSES = (301, 302, 303, 307, 308)
DNS_NAME = re.compile(r"[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})*")
TLS_NAMES_MAX = 4096  # that are remembered
SHORTEST_S = 0.001    # a limit of 0 would make a socket non-blocking
# The URL and the id of the instance, if the last response of this thread or task has redirected to its own address.
_redirect: contextvars.ContextVar[tuple[str, str] | None] = contextvars.ContextVar("muster_redirect", default=None)


class Router:
    """What the requests of one adapter share. Safe to use from any thread."""

    def __init__(self, client: Client, policy: str | None, key: KeyOf, metadata: Metadata):
        self.client, self._policy, self._key, self._metadata = client, policy, key, metadata
        client._check_key(policy, key)
        self.tls_names: dict[tuple[str, ...], str] = {}  # of the possible names of a certificate, the one to try first

    def service_of(self, host: str) -> str:
        """`host` is a result of `service_in`."""
        if NAMESPACE_MARK in host:
            raise SettingError(f"a URL cannot have {NAMESPACE_MARK}; name the service in the setting aliases")
        return self.client.settings.aliases.get(host, host)

    def first_call(self, url: str, host: str) -> tuple[Call, bool]:
        """Also returns whether a redirect has pinned the request to the instance of the call."""
        redirect = _redirect.get()
        if redirect:
            _redirect.set(None)
        preferred = redirect[1] if redirect and redirect[0] == _comparable(url) else None
        listing = self.client.find(self.service_of(host))
        call = self.client._finder.view(listing.service).balancer.call(
            listing, self._policy, is_secure(url), self._key(url) if self._key else None,
            self._metadata, preferred)
        return call, call.endpoint.id == preferred


class Attempts:
    """The adapter sends the request to `url`, and calls `retries_after_error` or `retries_after_status`. If that
    returns True, it sends the request again. It ends `call` with the last byte of the response."""

    def __init__(self, router: Router, url: str, method: str, is_streamed: bool, connect_s: Seconds, read_s: Seconds):
        """`connect_s` and `read_s` are the program's time limits. Raises MusterError if there is no endpoint."""
        self._router, self.settings, self._url = router, router.client.settings, url
        self.service = service_in(url) or ""
        self._is_repeatable = method in IDEMPOTENT and not is_streamed
        self._connect_s, self.read_s = connect_s, read_s
        self._total_s = None if read_s is None else max(read_s, connect_s or 0)
        self.call, self._is_pinned = router.first_call(url, self.service)
        self._first_began = time.monotonic()
        self._begin()

    def _begin(self) -> None:
        self.url = url_at(self.call.endpoint, self._url)
        self.has_left = False     # the adapter sets it before it sends anything, or reads the body
        self.body_failed = False  # the adapter sets it if the program's body raises an exception
        self.body_s = 0.0         # the adapter adds the time for which it waits for the program's body
        self.lookup_s = 0.0       # the adapter sets it if its limit to connect includes a slow name service
        self._has_head = False
        self._began = time.monotonic()
        host_name, address = str(self.call.endpoint.document.get("host_name") or ""), self.call.endpoint.address or ""
        self._names = tls_names(self.service, host_name, address) if is_secure(self.url) else ()
        known = self._router.tls_names.get(self._names)
        self._untried_names = sorted(self._names, key=lambda name: name != known) if known else list(self._names)

    @property
    def tls_name(self) -> str | None:
        """The name to send in the handshake, and to check the certificate for."""
        return self._untried_names[0] if self._untried_names else None

    # ------------------------------------------------------------------------------------- time limits

    def connect_limit(self) -> Seconds:
        return self.limit(_least(self._connect_s, self.settings.call_connect_timeout_ms / 1000 + self.lookup_s))

    def limit(self, own: Seconds) -> Seconds:
        """The limit of the next wait, for which the program has set `own`. As by address, the program's limits apply to
        each wait, so that a long upload can go on. But the time of earlier attempts is used up."""
        if self._has_head:
            return own
        rest = None if self._total_s is None else self._total_s - (self._began - self._first_began)
        least = _least(own, rest, self._rest_of_attempt())
        return None if least is None else max(least, SHORTEST_S)

    def check_time(self, error: Callable[[str], Exception]) -> None:
        """Raises the error if the attempt has taken too long."""
        rest = self._rest_of_attempt()
        if rest is not None and rest <= 0:
            raise error("attempt_timeout_ms is over")

    def _rest_of_attempt(self) -> Seconds:
        limit_ms = self.settings.attempt_timeout_ms
        return self._began + limit_ms / 1000 - time.monotonic() if limit_ms else None

    # ----------------------------------------------------------------------------------------- results

    def retries_after_error(self, error: BaseException) -> bool:
        outcome = CALLER_ERROR if self.body_failed else outcome_of(error)
        if self._is_fault_of_slow_body(outcome):
            outcome = CALLER_ERROR
        if not self.has_left and ":" in (self.call.endpoint.address or "") and lacks_own_address(error):
            outcome = NOT_SENT  # this host has no IPv6, but other instances may have IPv4
        if outcome in (TIMEOUT, NETWORK_ERROR, NOT_SENT):
            outcome = NOT_SENT if not self.has_left else NETWORK_ERROR if outcome == NOT_SENT else outcome
        # Python checks a certificate for one name in each handshake. Only a change of the program's context, which
        # other connections share, would turn that off.
        if outcome == NOT_SENT and is_of_tls(error) and self._untried_names[1:]:
            del self._untried_names[0]
            return True
        return self._retries_after(outcome)

    def _is_fault_of_slow_body(self, outcome: str) -> bool:
        """Whether the attempt was given up, and has spent most of its time waiting for the program's body."""
        rest = self._rest_of_attempt()
        is_given_up = outcome == CANCELLED or (outcome == TIMEOUT and rest is not None and rest <= SHORTEST_S)
        return is_given_up and self.body_s > (time.monotonic() - self._began) / 2

    def retries_after_status(self, status: int) -> bool:
        self._has_head = True
        self.call.responded(status)
        remembered = self._router.tls_names
        if self.tls_name is not None and remembered.get(self._names, self._names[0]) != self.tls_name:
            if len(remembered) >= TLS_NAMES_MAX:
                remembered.clear()
            remembered[self._names] = self.tls_name
        outcome = outcome_of_status(status)
        return outcome != SUCCESS and self._retries_after(outcome)

    def _retries_after(self, outcome: str) -> bool:
        self.call.end(outcome)
        is_safe = outcome == NOT_SENT or (self._is_repeatable and outcome in (TIMEOUT, NETWORK_ERROR))
        is_late = self._total_s is not None and time.monotonic() - self._first_began >= self._total_s
        following = self.call.retry() if is_safe and not is_late and not self._is_pinned else None
        if following is not None:
            self.call = following
            self._begin()
        return following is not None

    def location_by_name(self, status: int, location: str | None) -> str | None:
        """If the response redirects to the address of its instance, returns that URL with the name of the service, for
        which HTTP clients keep credentials and cookies. The request that follows it still goes to this instance."""
        if status not in REDIRECT_STATUSES or not location:
            return None
        instance = urlsplit(self.url)
        try:
            target = urlsplit(location, instance.scheme)
            port = target.port or (443 if target.scheme == "https" else 80)
        except ValueError:
            return None
        if (target.scheme, target.hostname, port) != (instance.scheme, instance.hostname, instance.port):
            return None
        url = target._replace(netloc=urlsplit(self._url).netloc.rpartition("@")[2]).geturl()
        _redirect.set((_comparable(url), self.call.endpoint.id))
        return url


@functools.lru_cache(TLS_NAMES_MAX)
def tls_names(service: str, host_name: str, address: str) -> tuple[str, ...]:
    """The names for which the certificate of an instance may be valid."""
    names = [*map(_dns_name, (host_name, service, address)), *filter(_is_ip, (address, host_name))]
    return tuple(dict.fromkeys(filter(None, names)))


def _dns_name(text: str) -> str:
    """Returns the text as a certificate would have it, or nothing if it is not a DNS name."""
    try:
        name = text.removesuffix(".").encode("idna").decode().lower()
    except UnicodeError:
        return ""
    return name if DNS_NAME.fullmatch(name) and len(name) <= 253 and not _is_ip(name) else ""


def _is_ip(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def _comparable(url: str) -> str:
    """HTTP clients change escapes and fragments when they follow a redirect."""
    parts = urlsplit(url)
    return unquote(f"{parts.scheme}://{service_in(url)}{parts.path or '/'}?{parts.query}")


def _least(*limits: Seconds) -> Seconds:
    return min([one for one in limits if one is not None], default=None)
