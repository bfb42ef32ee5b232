"""Makes the requests of compare.py's plan with one adapter of the Python client, and prints their CPU seconds."""
import asyncio
import contextlib
import functools
import json
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import httpx
import muster
import requests

ROW, PLAN = sys.argv[1], json.loads(sys.argv[2])
TIMEOUT_S = 60


def get_despite_errors(web, url):
    with contextlib.suppress(httpx.TransportError):
        web.get(url)


def sender(client):
    """Returns a function that gets a URL: with the adapter, or without it if there is no client."""
    if ROW == "urllib":
        opener = urllib.request.build_opener(*([muster.ServiceHandler(client)] if client else []))
        return lambda url: opener.open(url, timeout=TIMEOUT_S).read()
    if ROW == "requests":
        session = requests.Session()
        if client:
            session.mount("http://", muster.requests_adapter(client))
        return lambda url: session.get(url, timeout=TIMEOUT_S)
    if ROW == "httpx":
        web = httpx.Client(transport=client and muster.httpx_transport(client), timeout=TIMEOUT_S)
        # With many threads, the default pool of httpx sometimes closes a connection that is in use.
        return web.get if client else functools.partial(get_despite_errors, web)
    return httpx.AsyncClient(transport=client and muster.httpx_async_transport(client), timeout=TIMEOUT_S).get


async def seconds_of(get, hosts, threads):
    urls = iter([f"{hosts[number % len(hosts)]}/items/{number}" for number in range(PLAN["requests"])])

    async def work():
        for url in urls:
            await get(url)
    began = time.process_time()
    if ROW == "httpx-async":
        await asyncio.gather(*(work() for _ in range(PLAN["inFlight"])))
    else:
        list(threads.map(lambda _: [get(url) for url in urls], range(PLAN["inFlight"])))
    return time.process_time() - began


async def main():
    client = muster.Client(call_connect_timeout_ms=1000 * TIMEOUT_S)
    with client, ThreadPoolExecutor(PLAN["inFlight"]) as threads:
        ways = [(sender(None), PLAN["urls"]), (sender(client), ["http://orders"]), (sender(client), PLAN["urls"])]
        print(json.dumps([[await seconds_of(*way, threads) for way in ways] for _ in range(PLAN["rounds"])]))


asyncio.run(main())
