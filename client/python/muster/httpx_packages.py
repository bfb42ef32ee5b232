"""httpx and its fork httpx2 have the same interface, but neither accepts the classes of the other. A program may have
one or both, so a transport serves each request with the package that made it."""
import importlib
from typing import Any

try:
    import httpx
except ModuleNotFoundError as error:
    try:
        httpx = importlib.import_module("httpx2")
    except ModuleNotFoundError:
        raise error from None

__all__ = ["Package", "httpx", "package_of"]

Package = Any  # the module httpx or httpx2


def package_of(request: httpx.Request) -> Package:
    return httpx if isinstance(request, httpx.Request) else importlib.import_module("httpx2")
