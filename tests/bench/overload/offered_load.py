"""Offers a server from half of its capacity to ten times, and counts the requests that succeed within 2 s. Called by
`tests/bench/run overload`. Takes four minutes."""
import argparse
import base64
import contextlib
import http.client
import json
import resource
import shutil
import subprocess
import sys
import threading
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / "bench"), str(ROOT / "tests" / "support")]

import floods
import nodes
import population as people
import served_chart
import surroundings
from contest import NGINX_LOCATIONS
from cpu_limit import CpuLimit
from credentials import Credentials
from load import LOAD_CORE, LoadFailed
from servers import Nginx, free_port

SERVER_CORE = 0
LOADS = (0.5, 1, 2, 5, 10)
CAPACITY = {"Clients": 16, "Settle": 1, "Measure": 4}
STEP = {"Settle": 2.5, "Measure": 4}
PROBE_TIMEOUT_S, PROBE_PAUSE_S = 5, 2  # the time limit is that of the chart's liveness probe
NO_LIMITS = "[rate_limits]\nwrites_per_second = 0\nreads_per_second = 0\nfull_reads_per_second = 0\n"


@contextlib.contextmanager
def musterd(flood, work, credentials):
    """Yields the server and the port for the flood."""
    node = nodes.Node(work, SERVER_CORE, NO_LIMITS + "[tls]\nallow_plain = true\n" * flood.tls)
    node.set_peers([])
    ports = {"main": node.port}
    if flood.tls:
        node.options += ["--tls-cert", credentials.certificate, "--tls-key", credentials.key]
    if flood.port != "main":
        ports["nacos"] = free_port()
        ports["grpc"] = ports["nacos"] + 1000
        node.options += ["--nacos-listen", f"127.0.0.1:{ports['nacos']}"]
    with node:
        people.register_all(node.port, 0, floods.INSTANCES)
        yield node, ports[flood.port]


@contextlib.contextmanager
def nginx(flood, work, credentials):
    port = free_port()
    secure = (f"listen 127.0.0.1:{port} ssl; ssl_protocols TLSv1.3; ssl_certificate {credentials.certificate}; "
              f"ssl_certificate_key {credentials.key};")
    locations = NGINX_LOCATIONS + "location = /healthz { return 200; }" + secure
    with Nginx(work, SERVER_CORE, locations=locations, connections=floods.CONNECTIONS) as server:
        yield server, port if flood.tls else server.port


class Probes:
    """Asks for /healthz during the `with` block, each time over a new connection. `passed` has the results."""

    def __init__(self, port, tls):
        self.port, self.tls, self.passed = port, tls, []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()

    def _run(self):
        kind = http.client.HTTPSConnection if self.tls else http.client.HTTPConnection
        more = {"context": self.tls} if self.tls else {}
        while not self.ended.wait(PROBE_PAUSE_S):
            with contextlib.closing(kind("127.0.0.1", self.port, timeout=PROBE_TIMEOUT_S, **more)) as connection:
                try:
                    connection.request("GET", "/healthz")
                    self.passed.append(connection.getresponse().status == 200)
                except (OSError, http.client.HTTPException):
                    self.passed.append(False)


def offer(program, flood, port, steps):
    """Returns the rates of each step."""
    plan = {"Port": port, "TLS": flood.tls, "Keep": flood.keep, "Steps": steps, "Requests": flood.requests(),
            "Greeting": floods.grpc_greeting() if flood.port == "grpc" else None}
    done = subprocess.run(["taskset", "-c", str(LOAD_CORE), program], stdout=subprocess.PIPE, text=True, check=True,
                          input=json.dumps(plan, default=lambda data: base64.b64encode(data).decode()))
    return [json.loads(line) for line in done.stdout.splitlines()]


def measure(start, flood, work, options):
    shutil.rmtree(work, ignore_errors=True)
    credentials = Credentials(work)
    with start(flood, work, credentials) as (server, port), CpuLimit(server.pid(), flood.share):
        capacity = offer(options.program, flood, port, [CAPACITY])[0]["served"]
        if not capacity:
            raise LoadFailed("no request succeeded")
        with Probes(*((port, credentials.context) if flood.tls else (server.port, None))) as probes:
            steps = offer(options.program, flood, port, [{"Rate": load * capacity, **STEP} for load in options.loads])
    return {"capacity": capacity, "probes": len(probes.passed), "probes_passed": sum(probes.passed),
            "steps": [{"load": load, **step} for load, step in zip(options.loads, steps, strict=True)]}


def table(results, loads):
    columns = " | ".join(f"{load:g}x" for load in loads)
    lines = [f"{served_chart.HEAD} server | capacity, 1/s | {columns} | probes passed |",
             "|---" * (4 + len(loads)) + "|"]
    for (name, server), one in results.items():
        cells = " | ".join(f"{100 * step['served'] / one['capacity']:.0f}" for step in one["steps"])
        lines.append(f"| {floods.FLOODS[name].title} | {server} | {one['capacity']:,.0f} | {cells} | "
                     f"{one['probes_passed']} of {one['probes']} |")
    return "\n".join(lines) + "\n"


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run overload", description=__doc__)
    parser.add_argument("--loads", type=lambda text: [float(load) for load in text.split(",")], default=LOADS,
                        help="multiples of the capacity, separated by commas (0.5,1,2,5,10)")
    parser.add_argument("--program", help=argparse.SUPPRESS)
    starts = {"musterd": musterd, "nginx": nginx}
    options = surroundings.choose(parser, floods.FLOODS, starts, rows=",".join(floods.DRAWN))
    options.out = options.out.resolve()  # nginx needs absolute paths
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    say, results, faults = surroundings.Progress(), {}, []
    for name in options.names:
        for server in options.servers:
            if server == "nginx" and floods.FLOODS[name].requests not in (floods.heartbeats, floods.registrations):
                continue
            say(f"{name}: {server}")
            with surroundings.noting_failure(f"{name} at {server}", faults):
                one = measure(starts[server], floods.FLOODS[name], options.out / f"work-overload-{server}", options)
                results[name, server] = one
                faults += [f"{name} at {server}: the load could not offer {step['load']:g} times the capacity"
                           for step in one["steps"] if step["offered"] < 0.9 * step["load"] * one["capacity"]]
    run, text = surroundings.of_this_run(), table(results, options.loads)
    rows = [{"row": name, "server": server, **one} for (name, server), one in results.items()]
    (options.out / "overload.json").write_text(json.dumps({**run, "rows": rows}, indent=1), encoding="utf-8")
    (options.out / "overload.md").write_text(text, encoding="utf-8")
    (options.out / "overload.svg").write_text(served_chart.draw(text), encoding="utf-8")
    print(f"\n{run['date']}, {run['machine']}, commit {run['commit']}\n\n{text}\n"
          f"written: {options.out}/overload.json, overload.md, overload.svg")
    if faults:
        sys.exit("; ".join(faults))


if __name__ == "__main__":
    main()
