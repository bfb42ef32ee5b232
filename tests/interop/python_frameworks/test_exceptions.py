"""Goal: `with client.call()` knows what the exceptions of the usual HTTP clients say about an instance.
Method: each client meets each fault, without an adapter."""
import asyncio
import json
import urllib.request

import aiohttp
import httpx
import httpx2
import requests

from .instances import PATIENCE_S, InstancesTest


def with_urllib(url, timeout):
    with urllib.request.urlopen(url, timeout=timeout) as response:
        json.loads(response.read())


def with_requests(url, timeout):
    response = requests.get(url, timeout=(PATIENCE_S, timeout))
    response.raise_for_status()
    response.json()


def with_httpx(url, timeout):
    httpx.get(url, timeout=httpx.Timeout(PATIENCE_S, read=timeout), verify=False).raise_for_status().json()


def with_httpx2(url, timeout):
    httpx2.get(url, timeout=httpx2.Timeout(PATIENCE_S, read=timeout), verify=False).raise_for_status().json()


def with_aiohttp(url, timeout):
    async def get():
        limits = aiohttp.ClientTimeout(total=timeout)
        async with aiohttp.ClientSession(timeout=limits, raise_for_status=True) as web, web.get(url) as response:
            await response.json()
    asyncio.run(get())


class ExceptionsTest(InstancesTest):
    def test_a_missing_file_in_an_error_of_requests_is_the_fault_of_the_caller(self):
        server = self.instance()
        with self.assertRaises(requests.ConnectionError), self.client_of(server).call("orders") as call:
            requests.post(f"http://127.0.0.1:{server.port}/", data=map(open, ["no-such-file"]), timeout=PATIENCE_S)
        self.assertEqual(call.outcome, "caller_error")

    def test_each_fault_has_one_outcome_in_all_clients(self):
        server = self.instance()
        client, base = self.client_of(server), f"http://127.0.0.1:{server.port}"
        paths = {"/": "success", "/garbage": "success", "/404": "success", "/500": "server_error", "/503": "timeout",
                 "/hangs": "timeout", "/closes": "network_error", "/breaks": "network_error",
                 "/no-http": "network_error"}
        urls = {base + path: outcome for path, outcome in paths.items()}
        urls |= {f"http://127.0.0.1:{self.port()}/": "not_sent", "http://127.0.0.1:port/": "caller_error",
                 "unknown://127.0.0.1/": "caller_error"}
        for get in (with_urllib, with_requests, with_httpx, with_httpx2, with_aiohttp):
            for url, outcome in urls.items():
                with self.subTest(client=get.__name__, url=url):
                    with self.assertRaises(Exception) as raised, client.call("orders") as call:
                        get(url, 0.05 if "hangs" in url else PATIENCE_S)
                    self.assertEqual(call.outcome, outcome, repr(raised.exception))
