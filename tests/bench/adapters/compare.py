"""Measures the CPU time of requests with each HTTP adapter, and of the same requests without it. Called by
`tests/bench/run adapters`."""
import argparse
import asyncio
import json
import os
import subprocess
import sys
import threading
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.insert(0, str(ROOT / "tests" / "functional"))

from musterd import Daemon

REQUESTS = {"urllib": 200, "requests": 200, "httpx": 200, "httpx-async": 200, "node": 200, "go": 500}  # of a round
WARM_UP_ROUNDS = {"node": 40}  # 1 for the others, which compile nothing while they run
IN_FLIGHT = (1, 100)
BODY = json.dumps({"id": 7, "text": "x" * 200}).encode()


class Instance(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport, self.received = transport, b""

    def data_received(self, data):
        *requests, self.received = (self.received + data).split(b"\r\n\r\n")
        for request in requests:
            self.transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(BODY), BODY))
            if b"Connection: close" in request:
                self.transport.close()


def start_instances(daemon, count):
    """Returns their URLs."""
    loop, urls = asyncio.new_event_loop(), []
    for number in range(count):
        server = loop.run_until_complete(loop.create_server(Instance, "127.0.0.1", 0, backlog=512))
        port = server.sockets[0].getsockname()[1]
        fields = {"address": "127.0.0.1", "port": port, "status": "UP", "lease": {"duration_s": 3600}}
        daemon.put(f"/v1/services/orders/instances/i{number}", fields)
        urls.append(f"http://127.0.0.1:{port}")
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return urls


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run adapters", description=__doc__)
    parser.add_argument("--rows", default=",".join(REQUESTS), help="default: %(default)s")
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("--instances", type=int, default=4)
    parser.add_argument("--python", default=sys.executable, help="one that has httpx and requests")
    parser.add_argument("--program", help="the caller in Go")
    options = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)
    commands = {"node": ["node", HERE / "caller.mjs"], "go": [options.program]}
    print("| adapter | in flight | µs without it | by name | by address |\n|---|---|---|---|---|")
    with Daemon() as daemon:
        urls = start_instances(daemon, options.instances)
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment.update(MUSTER_NODES=f"http://127.0.0.1:{daemon.port}", PYTHONPATH=str(ROOT / "client" / "python"))
        for row in options.rows.split(","):
            for in_flight in IN_FLIGHT:
                # Each round has three times: without the adapter, by name, and by address.
                count = WARM_UP_ROUNDS.get(row, 1) + options.rounds
                plan = {"urls": urls, "inFlight": in_flight, "requests": REQUESTS[row], "rounds": count}
                command = commands.get(row, [options.python, "-B", HERE / "caller.py", row])
                output = subprocess.check_output([*command, json.dumps(plan)], env=environment)
                rounds = json.loads(output)[-options.rounds:]
                alone, by_name, by_address = map(sum, zip(*rounds, strict=True))
                each = alone / options.rounds / REQUESTS[row] * 1e6
                print(f"| {row} | {in_flight} | {each:.0f} | {by_name / alone:.2f} | {by_address / alone:.2f} |")


if __name__ == "__main__":
    main()
