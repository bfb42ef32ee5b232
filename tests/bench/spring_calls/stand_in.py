"""A healthy instance that costs no JVM."""
import asyncio
import contextlib
import re

import eureka
import servers
from calls import LOOP, in_loop
from registries import send

WORK_S = 0.01  # as in the real instance
LEASE_S = 3600  # it sends no heartbeat


class StandIn:
    def __init__(self, place, node):
        self.host, self.port, self.arrived = place.address, servers.free_port(), []
        self.server = in_loop(asyncio.start_server(self.serve, sock=place.listen(self.port)))
        send(node, "POST", "/eureka/apps/ORDERS", eureka.an_instance(
            "ORDERS", f"stand-in-{self.port}", hostName=self.host, ipAddr=self.host,
            port={"$": self.port, "@enabled": "true"}, leaseInfo=eureka.lease(LEASE_S // 3, LEASE_S)))

    async def serve(self, reader, writer):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                if post := re.match(rb"POST /orders/(\d+)", head):
                    self.arrived.append(int(post[1]))
                    if length := re.search(rb"(?i)content-length: *(\d+)", head):
                        await reader.readexactly(int(length[1]))
                    else:
                        await reader.readuntil(b"\r\n0\r\n\r\n")
                await asyncio.sleep(WORK_S)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nOK")

    def posts(self) -> list[int]:
        return list(self.arrived)

    def kill(self):
        LOOP.call_soon_threadsafe(self.server.close)
