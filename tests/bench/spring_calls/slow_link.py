"""A relay on the router that delays what passes between a caller and a node. A Cable works only on loopback."""
import asyncio
import contextlib

from calls import LOOP, in_loop
from routed_hosts import world


class SlowLink:
    """The delay applies to each direction."""

    def __init__(self, node, delay_s: float):
        self.node, self.delay_s = node, delay_s
        self.server = in_loop(asyncio.start_server(self.serve, world.CLIENTS, 0))
        self.url = f"http://{world.CLIENTS}:{self.server.sockets[0].getsockname()[1]}/eureka/"

    def close(self):
        LOOP.call_soon_threadsafe(self.server.close)

    async def serve(self, from_caller, to_caller):
        with contextlib.suppress(OSError), contextlib.closing(to_caller):
            from_node, to_node = await asyncio.open_connection(self.node.host, self.node.port)
            await asyncio.gather(self.carry(from_caller, to_node), self.carry(from_node, to_caller))

    async def carry(self, reader, writer):
        with contextlib.suppress(OSError):
            while piece := await reader.read(65536):
                LOOP.call_later(self.delay_s, writer.write, piece)
        await asyncio.sleep(self.delay_s)
        writer.close()
