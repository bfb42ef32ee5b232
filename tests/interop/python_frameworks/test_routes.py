"""Goal: with each HTTP client, an instance to which no route leads ends a call as `not_sent`.
Method: routes of each kind in a network of its own, with the adapters and with `client.call`."""
import asyncio
import socket
import subprocess
import sys
import unittest
from pathlib import Path

import httpx
import muster
import namespaces
import requests

from tests.support import A, Script, instance

from . import ROOT
from .instances import PATIENCE_S, InstancesTest
from .test_exceptions import with_aiohttp, with_httpx, with_httpx2, with_requests, with_urllib

ROUTES = {"blackhole": "10.78.0.1", "prohibit": "10.78.0.2", "unreachable": "10.78.0.3"}
ADDRESSES = (*ROUTES.values(), "10.78.0.4")  # the last one has no route at all


def by_requests(client: muster.Client) -> None:
    with requests.Session() as session:
        session.mount("http://", muster.requests_adapter(client))
        session.post("http://orders/", timeout=PATIENCE_S)


def by_httpx(client: muster.Client) -> None:
    with httpx.Client(transport=muster.httpx_transport(client, verify=False)) as web:
        web.post("http://orders/")


def by_async_httpx(client: muster.Client) -> None:
    async def post() -> None:
        async with httpx.AsyncClient(transport=muster.httpx_async_transport(client, verify=False)) as web:
            await web.post("http://orders/")
    asyncio.run(post())


def with_socket(url: str, timeout: float) -> None:
    socket.create_connection((httpx.URL(url).host, 80), timeout)


def with_asyncio(url: str, timeout: float) -> None:
    asyncio.run(asyncio.wait_for(asyncio.open_connection(httpx.URL(url).host, 80), timeout))


class Routes(InstancesTest):
    @classmethod
    def setUpClass(cls) -> None:
        for kind, address in ROUTES.items():
            subprocess.run(["ip", "route", "add", kind, address], check=True)
        Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write_text("1")

    def client_at(self, address: str) -> muster.Client:
        script = Script(lambda *_: (200, {"instances": [instance("a", address=address, port=80)]}))
        return self.enterContext(muster.Client(nodes=[A], transport=script, cache_dir="none"))

    def test_adapters(self) -> None:
        for send in (by_requests, by_httpx, by_async_httpx):
            for address in (*ADDRESSES, "::1"):
                with self.subTest(client=send.__name__, address=address):
                    self.outcomes.clear()
                    with self.assertRaises((requests.ConnectionError, httpx.ConnectError)):
                        send(self.client_at(address))
                    self.assertEqual(self.outcomes, ["not_sent"])

    def test_calls(self) -> None:
        for get in (with_urllib, with_requests, with_httpx, with_httpx2, with_aiohttp, with_socket, with_asyncio):
            for address in ADDRESSES:
                with self.subTest(client=get.__name__, address=address):
                    with self.assertRaises(Exception) as raised, self.client_at(address).call("orders") as call:
                        get(f"http://{address}/", PATIENCE_S)
                    self.assertEqual(call.outcome, "not_sent", repr(raised.exception))


class Namespace(unittest.TestCase):
    def test_in_a_namespace(self) -> None:
        namespaces.unshare("--net")  # skips the test where that is not allowed
        command = [ROOT / "tests/support/isolated", sys.executable, "-B", "-m", "unittest", f"{__name__}.Routes"]
        self.assertEqual(subprocess.call(command, cwd=Path(__file__).parents[1]), 0)


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """Routes changes the network, so it runs only when it is named."""
    return loader.loadTestsFromTestCase(Namespace)
