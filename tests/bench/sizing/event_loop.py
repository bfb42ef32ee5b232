"""Measures how the event loop shares its time. Called by `tests/bench/run loop`. Exits with 1 if a ratio is above 2.

holds     the longest piece of work of two nodes, at one size and at ten times that size. It is CPU time between two
          requests, which come every millisecond. Each period of 30 s has a snapshot and six scrapes of /metrics, and
          the quietest period counts, since periodic work is in all of them
overload  wrk floods one node with heartbeats on 600 connections, while its peer gets 2,000 writes a second. Compares
          the delay of a watcher at the flooded node with that of the heartbeats"""
import argparse
import contextlib
import itertools
import json
import re
import resource
import socket
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / "bench"), str(ROOT / "tests" / "support")]

import load
import nodes
import population
import surroundings
from fleet_node import FleetNode

RATIO_MAX = 2
SIZES = (20_000, 200_000)
PERIOD_S, PERIODS, SCRAPE_PERIOD_S = 30, 3, 5
HEARTBEATS_PER_STEP, INSTANCES_PER_WATCHER, ALIVE_S = 8, 25, 15
FLOOD_S, WRITES_PER_SECOND = 15, 2_000
SCATTERING_PRIME = 7_919


def request(method, number, suffix="", body=""):
    return (f"{method} /v1/services/s{number // 10}/instances/i{number}{suffix} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


def registration(number):
    address = f"127.{1 + (number >> 16)}.{number >> 8 & 255}.{number & 255}"
    return request("PUT", number, body=json.dumps({"address": address, "port": 1000,
                                                   "metadata": {"sent": str(time.monotonic())}}))


def send(connection, requests):
    if max(statuses := connection.exchange_all(requests)) >= 300:
        raise load.LoadFailed(f"{requests[0]} and the following requests got {statuses}")


def paced(rate, seconds):
    """Counts until the time is up."""
    began = time.monotonic()
    for step in itertools.count():
        time.sleep(max(0, began + step / rate - time.monotonic()))
        if time.monotonic() > began + seconds:
            return
        yield step


def start_pair(stack, program, size):
    """Returns two nodes, of which the first is the home of all instances."""
    work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    pair = [FleetNode(work / f"node-{index}", None, program) for index in range(2)]
    for node in pair:
        node.set_peers([each.port for each in pair])
        stack.callback(node.stop, at_once=True)
    nodes.start_all(pair)
    connection = population.Connection(pair[0].port)
    for first in range(0, size, 50):
        send(connection, [registration(number) for number in range(first, first + 50)])
    return pair


def watch(stack, node, services):
    stream = stack.enter_context(socket.create_connection(("127.0.0.1", node.port), timeout=60))
    stream.sendall(population.read("/v1/watch?" + "&".join(f"service=s{service}" for service in services)))
    return stream


def longest_hold_ms(program, size):
    with contextlib.ExitStack() as stack:
        home, _ = pair = start_pair(stack, program, size)
        for number in paced(size / INSTANCES_PER_WATCHER / ALIVE_S, ALIVE_S):  # this spreads their signs of life
            watch(stack, pair[number % 2], [number])
        to_home, to_other = (population.Connection(node.port) for node in pair)
        scraper, renewed = stack.enter_context(ThreadPoolExecutor(1)), itertools.cycle(range(size))
        changed = (turn * SCATTERING_PRIME % size for turn in itertools.count())
        longest = [0.0] * PERIODS
        for period in range(PERIODS):
            before = [node.loop_seconds()[0] for node in pair]
            for step in paced(1_000, PERIOD_S):
                send(to_home, [request("PUT", next(renewed), "/renew") for _ in range(HEARTBEATS_PER_STEP)])
                send(to_other, [population.read("/healthz")])
                if step % (1_000_000 // size) == 0:
                    send(to_home, [registration(next(changed))])
                if step % (1_000 * SCRAPE_PERIOD_S) == 0:
                    scraper.submit(home.metrics)
                after = [node.loop_seconds()[0] for node in pair]
                longest[period] = max(longest[period], after[0] - before[0], after[1] - before[1])
                before = after
        return 1_000 * min(longest)


def holds(program):
    small, large = (longest_hold_ms(program, size) for size in SIZES)
    return f"{small:.1f} ms with {SIZES[0]:,} instances, {large:.1f} ms with {SIZES[1]:,}", large / small


def event_delays_ms(stream):
    """Reads until an instance is removed."""
    delays = []
    for line in stream.makefile("rb"):
        if b'"instance":null' in line:
            return delays
        if b'"cause"' in line:
            delays.append(1_000 * (time.monotonic() - float(re.search(rb'"sent":"([^"]+)', line)[1])))
    raise load.LoadFailed("the stream has ended")


def overload(program):
    size = 2_000
    with contextlib.ExitStack() as stack:
        threads = stack.enter_context(ThreadPoolExecutor(2))
        flooded, peer = start_pair(stack, program, size)
        heartbeats = flooded.directory / "heartbeats"
        population.write_requests(heartbeats, [request("PUT", number, "/renew") for number in range(size)])
        writes = range(size, size + FLOOD_S * WRITES_PER_SECOND)
        delays = threads.submit(event_delays_ms, watch(stack, flooded, [number // 10 for number in writes[::150]]))
        flood = threads.submit(load.wrk, flooded.port, heartbeats, FLOOD_S, connections=600)
        writer = population.Connection(peer.port)
        for step in paced(WRITES_PER_SECOND, FLOOD_S):
            send(writer, [registration(size + step)])
        send(writer, [request("DELETE", size)])
        heartbeat, event = flood.result()["p99_us"] / 1_000, statistics.quantiles(delays.result(), n=100)[-1]
        return f"p99 is {heartbeat:.1f} ms for heartbeats, and {event:.1f} ms from write to event", event / heartbeat


def main():
    rows = {"holds": holds, "overload": overload}
    parser = argparse.ArgumentParser(prog="tests/bench/run loop", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", choices=rows, help="measures only this one")
    parser.add_argument("--against", metavar="COMMIT|PROGRAM", help="also measures another musterd")
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    say, missed = surroundings.Progress(), []
    for name in [options.rows] if options.rows else rows:
        for program in [None, options.against] if options.against else [None]:
            say(f"{name}, with {program or 'this musterd'}")
            text, ratio = rows[name](program)
            say(f"    {text}: ratio {ratio:.2f}")
            if ratio > RATIO_MAX and not program:
                missed.append(name)
    if missed:
        sys.exit(f"above {RATIO_MAX}: {', '.join(missed)}")


if __name__ == "__main__":
    main()
