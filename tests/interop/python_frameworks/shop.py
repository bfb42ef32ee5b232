"""The program that test_servers.py runs: `wsgi` for gunicorn, and `asgi` for uvicorn. It responds with its process id
and the first instance of `orders`."""
import os

import muster
import uvicorn
from starlette.applications import Starlette
from starlette.responses import PlainTextResponse
from starlette.routing import Route

# The drain lasts until the test sends a second signal, or as long as it says.
client = muster.Client(drain_ms=int(os.environ["DRAIN_MS"]))
client.register("shop", "s1", port=int(os.environ["PORT"]), address="127.0.0.1", interval_s=1, duration_s=90).up()
client.close_on_sigterm()


def wsgi(_environment, respond):
    respond("200 OK", [])
    return [f"{os.getpid()} {client.pick('orders').id}".encode()]


async def home(_request):
    return PlainTextResponse(f"{os.getpid()} {(await client.async_find('orders')).endpoints[0].id}")


asgi = Starlette(routes=[Route("/", home)])

if __name__ == "__main__":
    uvicorn.run(asgi, fd=int(os.environ["LISTENER"]), log_level="info")
