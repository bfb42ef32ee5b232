"""Requests to `http://orders/path`: which URLs name a service, and their URL at an instance."""
import functools
import re
from typing import Callable, Optional
from urllib.parse import unquote

from .listing import Endpoint

IDEMPOTENT = ("GET", "HEAD", "OPTIONS", "PUT", "DELETE")  # the server does the same if it gets such a request twice
WHOLE_BODIES = (bytes, bytearray, str, type(None))  # others, such as files, can be read only once
KeyOf = Optional[Callable[[str], str]]  # returns the key of a URL
NAMESPACE_MARK = "@@"  # in the names of Nacos's services
ORIGIN = re.compile(r"https?://([^/?#]*)", re.IGNORECASE)


def service_in(url: str) -> Optional[str]:
    """Returns the name of the service to which a request goes, or None if the host name is an ordinary one."""
    origin = ORIGIN.match(url)
    return _service_of(origin[1]) if origin else None


@functools.lru_cache(1024)
def _service_of(authority: str) -> Optional[str]:
    whole = unquote(authority.partition(":")[0])
    if NAMESPACE_MARK in whole:  # HTTP clients take all but its last part for a user
        return whole
    host = authority.rpartition("@")[2].lower()
    try:
        if host.startswith("xn--"):
            host = host[4:].encode().decode("punycode")  # requests encodes names that are not ASCII
    except ValueError:
        return None
    return None if not host or "." in host or ":" in host or host == "localhost" else host


def is_secure(url: str) -> bool:
    return url[4] in "sS"


def url_at(endpoint: Endpoint, url: str) -> str:
    host = f"[{endpoint.address}]" if ":" in str(endpoint.address) else endpoint.address
    origin = f"https://{host}:{endpoint.secure_port}" if is_secure(url) else f"http://{host}:{endpoint.port}"
    return origin + ORIGIN.split(url, 1)[2]
