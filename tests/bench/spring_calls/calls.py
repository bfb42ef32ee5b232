"""The load: an open loop that asks the callers for calls, and notes how each ends."""
import asyncio
import contextlib
import itertools
import random
import threading
import time
from dataclasses import dataclass

PATIENCE_S = 30  # a call that takes longer has failed
IDS = itertools.count(1)
LOOP = asyncio.new_event_loop()  # the stand-ins and the slow links use it too
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def in_loop(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result()


@dataclass
class Call:
    id: int
    client: str
    method: str
    began: float  # when it was due
    ended: float | None = None
    error: str | None = None


class Load:
    """Runs during a `with` block, whose end waits for the open calls. `callers` has the caller of each client."""

    def __init__(self, callers, rate: float):
        self.callers, self.rate, self.ending = callers, rate, False
        self.calls: list[Call] = []

    def __enter__(self):
        self.running = asyncio.run_coroutine_threadsafe(self.run(), LOOP)
        return self

    def __exit__(self, *_):
        self.ending = True
        self.running.result()

    def since(self, moment: float) -> list[Call]:
        return list(itertools.takewhile(lambda call: call.began >= moment, reversed(self.calls)))[::-1]

    def turns(self):
        """Equal shares in a random order, so that no client or method is in step with a round robin."""
        shares = list(itertools.product(self.callers, ("GET", "POST")))
        while True:
            yield from random.sample(shares, len(shares))

    async def run(self):
        due, turns = time.monotonic(), self.turns()
        async with asyncio.TaskGroup() as open_calls:
            while not self.ending:
                self.calls.append(call := Call(next(IDS), *next(turns), due))
                open_calls.create_task(self.make(call))
                due += 1 / self.rate
                await asyncio.sleep(due - time.monotonic())

    async def make(self, call: Call):
        try:
            async with asyncio.timeout(PATIENCE_S):
                head, _, body = (await self.exchange(call)).partition("\r\n\r\n")
            status = head.partition(" ")[2][:3]
            if status == "502":  # the caller names its exception
                call.error = " ".join(body.split())[:200] or status
            elif not status.startswith("2"):
                call.error = f"status {status}" if status else "the caller has closed the connection"
        except TimeoutError:
            call.error = f"no response within {PATIENCE_S} s"
        except OSError as error:
            call.error = f"the load has not reached the caller: {error}"
        call.ended = time.monotonic()

    async def exchange(self, call: Call) -> str:
        """A connection for each call, with HTTP/1.0, so that no pool of the load's own can fail."""
        caller = self.callers[call.client]
        path, body = caller.request_for(call)
        fields = f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n" if body else ""
        reader, writer = await asyncio.open_connection(caller.host, caller.port)
        with contextlib.closing(writer):
            writer.write(f"{call.method} {path} HTTP/1.0\r\nHost: {caller.host}\r\n{fields}\r\n{body}".encode())
            return (await reader.read()).decode(errors="replace")
