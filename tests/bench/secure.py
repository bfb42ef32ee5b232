"""Measures TLS beside nginx, the cost of tokens, and heartbeats during floods. Called by `tests/bench/run secure`."""
import argparse
import base64
import contextlib
import http.client
import resource
import ssl
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))

import cluster_report as report
import handshakes
import load
import nodes
import population as people
from background import percentiles
from cluster_report import Figure
from credentials import Credentials
from rows import registrations
from servers import Nginx, free_port

SERVERS_CORE = 0
INSTANCES = 1_000
IDLE_CONNECTIONS = 3_000
NO_LIMITS = "[rate_limits]\nreads_per_second = 0\nfull_reads_per_second = 0\nwrites_per_second = 0\n"
FLOOD_CONNECTIONS = 1_000  # 16 keep a node busy
HEARTBEATS_PER_SECOND = 50
ON_LOAD_CORE = ["taskset", "-c", str(load.LOAD_CORE)]


def authorization(token):
    return "Basic " + base64.b64encode(f"shop:{token}".encode()).decode()


def signed(request, token):
    return request.replace(b"\r\n\r\n", f"\r\nAuthorization: {authorization(token)}\r\n\r\n".encode(), 1)


def requests_file(work, requests, token):
    people.write_requests(work / "requests", [signed(request, token) for request in requests])
    return work / "requests"


@contextlib.contextmanager
def filled_node(folder, flags, token, settings="", size=INSTANCES):
    """A node with instances. It also serves plain HTTP, over which they are registered."""
    node = nodes.Node(folder, core=SERVERS_CORE, more="[tls]\nallow_plain = true\n" + settings)
    node.set_peers([])
    node.options += flags
    with node, contextlib.closing(people.Connection(node.port)) as connection:
        if {connection.exchange(signed(people.registration(number), token)) for number in range(size)} != {204}:
            raise load.LoadFailed("registering failed")
        yield node


def ask(connection, method, path, token):
    connection.request(method, path, headers={"Authorization": authorization(token), "Accept": "application/json",
                                              "Accept-Encoding": "gzip" if path == "/eureka/apps" else "identity"})
    response = connection.getresponse()
    return response.status, response.read()


def connect(node, credentials):
    return contextlib.closing(http.client.HTTPSConnection("127.0.0.1", node.port, timeout=20, context=credentials.context))


@contextlib.contextmanager
def nginx_with_tls(folder, credentials, locations):
    port = free_port()
    settings = f"""listen 127.0.0.1:{port} ssl; ssl_protocols TLSv1.3; location / {{ return 200; }}
        ssl_certificate {credentials.certificate}; ssl_certificate_key {credentials.key}; {locations}"""
    with Nginx(folder, SERVERS_CORE, locations=settings, connections=2 * IDLE_CONNECTIONS) as nginx:
        nginx.port = port
        yield nginx


def beside_nginx(options, work, say):
    """Both servers have the same certificate, get the same requests, and send the same bodies."""
    credentials, figures = Credentials(work), []
    service = "/eureka/apps/" + people.service_of(0).upper()
    locations = f"location = {service} {{ alias {work}/service; }} location = /eureka/apps {{ alias {work}/all; }}"
    full_read = people.read("/eureka/apps", gzip=True)

    def rate_of(*requests):
        return lambda server: load.measure(server, requests_file(work, requests, credentials.admin), options.seconds,
                                           "https")["per_cpu_second"]

    @contextlib.contextmanager
    def both(size):
        with filled_node(work / f"tls-{size}", credentials.options(), credentials.admin, NO_LIMITS, size) as node, \
                connect(node, credentials) as connection:
            for name, path in (("service", service), ("all", "/eureka/apps")):
                (work / name).write_bytes(ask(connection, "GET", path, credentials.admin)[1])
            with nginx_with_tls(work / f"nginx-{size}", credentials, locations) as nginx:
                yield node, nginx

    def handshakes_with(group):
        return lambda server: handshakes.rate(server, group, options.seconds)

    # nginx refuses a POST to a file.
    writes = [each for each in registrations(None, None) if not each.startswith(f"POST {service} ".encode())]
    for size, rows in {INSTANCES: (("heartbeats", 1.0, rate_of(*map(people.heartbeat, range(INSTANCES)))),
                                   ("reads of a service of 20", 0.9, rate_of(people.read(service))),
                                   ("full reads, 1k, gzip", 0.9, rate_of(full_read)),
                                   ("registrations", None, rate_of(*writes)),
                                   ("X25519 handshakes", None, handshakes_with("X25519")),
                                   ("P-384 handshakes", None, handshakes_with("P-384"))),
                       10 * INSTANCES: (("full reads, 10k, gzip", 0.9, rate_of(full_read)),)}.items():
        with both(size) as (node, nginx):
            for what, goal, rate in rows:
                say(f"    {what}")
                pairs = [(rate(node), rate(nginx)) for _ in range(options.rounds)]
                figures += [Figure(f"{what} over TLS", "per CPU second", [ours for ours, _ in pairs]),
                            Figure("the same, relative to nginx", "x", [ours / theirs for ours, theirs in pairs], least=goal)]
    return figures


def hybrid_cost(options, work, say):
    """Full handshakes with and without the post-quantum group. LD_LIBRARY_PATH can name a newer OpenSSL."""
    if ssl.OPENSSL_VERSION_INFO < (3, 5):
        say(f"    left out: {ssl.OPENSSL_VERSION} lacks the group")
        return []
    credentials, groups = Credentials(work), ("X25519", "X25519MLKEM768", "P-384")
    with filled_node(work / "hybrid", credentials.options(), credentials.admin, size=1) as node:
        rounds = [[1e6 / handshakes.rate(node, group, options.seconds) for group in groups]
                  for _ in range(options.rounds)]
    return [*(Figure(f"CPU time of a handshake with {group}", "us", list(times))
              for group, times in zip(groups, zip(*rounds))),
            Figure("what the post-quantum group adds", "us", [hybrid - plain for plain, hybrid, _ in rounds])]


def idle_memory(options, work, say):
    """How much the resident memory grows for each connection that has sent one heartbeat."""
    credentials, pairs = Credentials(work), []
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def kibibytes_each(server):
        with contextlib.ExitStack() as connections:
            before = server.resident_bytes()
            for number in range(IDLE_CONNECTIONS):
                connection = connections.enter_context(connect(server, credentials))
                if ask(connection, "PUT", people.heartbeat(number % INSTANCES).split()[1].decode(), credentials.admin)[0] != 200:
                    raise load.LoadFailed("a heartbeat failed")
            return (server.resident_bytes() - before) / IDLE_CONNECTIONS / 1024

    for turn in range(options.rounds):
        say(f"    round {turn + 1}")
        with filled_node(work / f"idle-{turn}", credentials.options(), credentials.admin) as node, \
                nginx_with_tls(work / f"idle-nginx-{turn}", credentials, "") as nginx:
            pairs.append((kibibytes_each(node), kibibytes_each(nginx)))
    return [Figure("memory of an idle TLS connection", "KiB", [ours for ours, _ in pairs]),
            Figure("the same, relative to nginx", "x", [ours / theirs for ours, theirs in pairs], most=1)]


def token_cost(options, work, say):
    """The same heartbeats at a node with 1,000 tokens and at one without any. TLS would hide the difference."""
    credentials, costs = Credentials(work), []
    for number in range(999):
        token = credentials.token(f"service-{number}", "register:*")
    file = requests_file(work, map(people.heartbeat, range(INSTANCES)), token)
    for turn in range(4 * options.rounds):  # Two processes differ by chance, so each round has new ones.
        with filled_node(work / f"checking-{turn}", ["--tokens-file", credentials.tokens_file], token) as checking, \
                filled_node(work / f"open-{turn}", [], token) as unchecked:
            rates = [load.measure(node, file, 1)["per_cpu_second"] for node in (checking, unchecked, unchecked, checking)]
        costs.append(100 * ((rates[1] + rates[2]) / (rates[0] + rates[3]) - 1))
        say(f"    round {turn + 1}: {costs[-1]:.1f} %")
    return [Figure("CPU time that a token adds to a heartbeat", "%", costs, most=2)]


def heartbeats_during(flood, node, credentials):
    """Returns how many failed, the p99 of the delays over a kept connection, and the longest delay over new ones."""
    path, statuses = people.heartbeat(0).split()[1].decode(), []

    def send(connection, keep):
        delays, due = [], time.monotonic()
        while process.poll() is None:
            time.sleep(max(0, due - time.monotonic()))
            statuses.append(ask(connection, "PUT", path, credentials.admin)[0])
            delays.append(time.monotonic() - due)
            due = (due if keep else time.monotonic()) + 1 / HEARTBEATS_PER_SECOND
            if not keep:
                connection.close()
        return percentiles(delays)

    with connect(node, credentials) as one, connect(node, credentials) as other, ThreadPoolExecutor() as threads:
        ask(one, "PUT", path, credentials.admin)
        with subprocess.Popen(["nice", "-n", "19", *ON_LOAD_CORE, *flood], stdout=subprocess.DEVNULL) as process:
            kept, new = threads.map(send, (one, other), (True, False))
    if process.returncode != 0:
        raise load.LoadFailed("the flood failed")
    return len(statuses) - statuses.count(200), kept["p99_ms"], new["max_ms"]


def floods(options, work, say):
    """Each connection of a flood sends as fast as it can, with the token that the heartbeats use."""
    credentials, figures = Credentials(work), []
    valid = "Authorization: " + authorization(credentials.admin)
    for number, (what, path, header, settings) in enumerate((
            ("full reads", "/eureka/apps", valid, ""), ("full reads, no rate limits", "/eureka/apps", valid, NO_LIMITS),
            ("wrong tokens", "/v1/services", "Authorization: Bearer wrong", ""))):
        say(f"    {what}")
        with filled_node(work / f"flood-{number}", credentials.options(), credentials.admin, settings) as node:
            flood = ["wrk", "-t1", f"-c{FLOOD_CONNECTIONS}", f"-d{2 * options.seconds}s", "-H", header,
                     f"https://127.0.0.1:{node.port}{path}"]
            failed, kept, new = zip(*(heartbeats_during(flood, node, credentials) for _ in range(options.rounds)))
        figures += [Figure(f"flood of {what}: failed heartbeats", "", [sum(failed)], most=0),
                    Figure(f"flood of {what}: heartbeats over a kept connection, p99", "ms", kept),
                    Figure(f"flood of {what}: heartbeats over new connections, the slowest", "ms", new)]
    return figures


ROWS = {"tls": beside_nginx, "hybrid": hybrid_cost, "memory": idle_memory, "token": token_cost, "flood": floods}


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run secure", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one short round, as a trial")
    parser.add_argument("--rounds", type=int, help="the rounds of each row (5; quick: 1)")
    parser.add_argument("--rows", default=",".join(ROWS), help="rows to measure, separated by commas: " + ", ".join(ROWS))
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    options.rounds = options.rounds or (1 if options.quick else 5)
    options.seconds = 2 if options.quick else 3
    report.measure_rows("secure", ROWS, options)


if __name__ == "__main__":
    main()
