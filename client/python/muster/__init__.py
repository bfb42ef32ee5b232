"""A thin client for the service registry muster. It uses the standard library only; Python 3.15 or later.

    import muster
    client = muster.Client(nodes=["http://127.0.0.1:8761"])
    endpoint = client.pick("demo")
    print(endpoint.address, endpoint.port)
    client.close()

docs/clients/overview.md explains the settings.
"""
from .call import Call
from .client import Client
from .errors import LimitReached, MusterError, NoEndpoint, Refused, SettingError, Unavailable
from .listing import Endpoint, Listing
from .outcomes import outcome_of_status
from .registration import Registration
from .settings import Settings
from .transport import HttpTransport
from .version import VERSION
from .with_httpx import httpx_async_transport, httpx_transport
from .with_requests import requests_adapter
from .with_urllib import ServiceHandler

__version__ = VERSION
__all__ = ["Call", "Client", "Endpoint", "HttpTransport", "LimitReached", "Listing", "MusterError", "NoEndpoint", "Refused",
           "Registration", "ServiceHandler", "SettingError", "Settings", "Unavailable", "__version__", "httpx_async_transport",
           "httpx_transport", "outcome_of_status", "requests_adapter"]
