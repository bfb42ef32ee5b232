"""Measures what a Spring caller feels: the time from `kill -9` of an instance to its last failed call, and from UP to
its first call. Called by `tests/bench/run spring`. The set-ups mostly wait, so they run at the same time."""
import argparse
import contextlib
import http.client
import json
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

TESTS = Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / name) for name in ("support", "functional", "interop/spring")]

import eureka
import servers
import surroundings
from spring_caller import BLOCKING, Caller, Instance

CALL_PERIOD_S = 0.05
GOOD_CALLS = 40  # with round robin over two instances, so many good calls in a row show that the dead one is gone
ROUND_MAX_S = 600
NO_STARTER = tuple(f"muster.{feature}.enabled=false" for feature in ("watch", "balancer", "readiness", "shutdown"))
# The read cache is Eureka's default. Self-preservation would never evict one of three instances.
JAVA_OPTIONS = ("--eureka.server.use-read-only-response-cache=true", "--eureka.server.enable-self-preservation=false")


class Setup(NamedTuple):
    java_server: bool
    settings: tuple
    rounds: int
    cycle_s: float  # a random part of this time precedes each event, so that it is not in step with a cache


SETUPS = {
    "starter": Setup(False, ("muster.balancer.enabled=false",), 10, 2),  # it would hide how old the list is
    "two-settings": Setup(False, (*NO_STARTER, "eureka.client.registry-fetch-interval-seconds=1",
                                  "spring.cloud.loadbalancer.cache.enabled=false"), 10, 2),
    "musterd": Setup(False, NO_STARTER, 5, 35),
    "eureka": Setup(True, NO_STARTER, 3, 35),
}


def run_instance(registry_port, name):
    """Registers and renews like Spring's client, but with an early first heartbeat. Prints the time before it
    registers, and a line after each heartbeat."""
    body = eureka.an_instance("ORDERS", name, hostName="127.0.0.1", ipAddr="127.0.0.1", leaseInfo=eureka.lease(30, 90),
                              port={"$": Instance(name).port, "@enabled": "true"},
                              lastDirtyTimestamp=str(int(time.time() * 1000)))
    connection = http.client.HTTPConnection("127.0.0.1", registry_port)
    print(time.monotonic(), flush=True)
    connection.request("POST", "/eureka/apps/ORDERS", json.dumps(body), {"Content-Type": "application/json"})
    connection.getresponse().read()
    time.sleep(1)
    while True:
        connection.request("PUT", f"/eureka/apps/ORDERS/{name}")
        response = connection.getresponse()
        response.read()
        if response.status != 200:
            sys.exit(f"a heartbeat of {name} got {response.status}")
        print("renewed", flush=True)
        time.sleep(30)


@contextlib.contextmanager
def instance(server, name):
    command = ["setpriv", "--pdeathsig", "KILL", sys.executable, "-B", __file__, "--instance", str(server.port), name]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def calls(caller):
    """Calls 20 times a second. Yields when each call ended, and the name of the instance, or None if it failed."""
    deadline = time.monotonic() + ROUND_MAX_S
    while (began := time.monotonic()) < deadline:
        try:
            name = caller.ask("rest", "orders")
        except AssertionError:
            name = None
        yield time.monotonic(), name
        time.sleep(max(0, began + CALL_PERIOD_S - time.monotonic()))
    raise SystemExit(f"the caller has not noticed a change within {ROUND_MAX_S} s")


def keep_calling(caller, seconds):
    until = time.monotonic() + seconds
    for ended, name in calls(caller):
        if name is None:
            raise SystemExit("a call failed while all instances ran")
        if ended > until:
            return


def one_round(server, caller, name, cycle_s):
    """Returns the seconds from the kill to the last failed call, and from UP to the first call."""
    keep_calling(caller, random.uniform(0, cycle_s))
    with instance(server, name) as process:
        up = float(process.stdout.readline())
        first_call = next(ended for ended, reached in calls(caller) if reached == name)
        process.stdout.readline()  # crash detection needs a heartbeat
        keep_calling(caller, 1 + random.uniform(0, cycle_s))
        last_failure = killed = time.monotonic()
        process.kill()
    good = 0
    for ended, reached in calls(caller):
        good, last_failure = (good + 1, last_failure) if reached else (0, ended)
        if good == GOOD_CALLS:
            return last_failure - killed, first_call - up


def measure(name, server, caller, rounds, progress):
    with instance(server, "steady"):
        next(ended for ended, reached in calls(caller) if reached)
        results = []
        for number in range(1, rounds + 1):
            results.append(one_round(server, caller, f"round-{number}", SETUPS[name].cycle_s))
            progress(f"{name}, round {number} of {rounds}: last failed call after {results[-1][0]:.2f} s, first call "
                     f"after {results[-1][1]:.2f} s; load {os.getloadavg()[0]:.1f}")
        return results


def start(stack, name, setup):
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix=name))
    server = stack.enter_context(servers.Spring(folder, options=JAVA_OPTIONS) if setup.java_server
                                 else servers.Musterd(folder))
    caller = stack.enter_context(Caller(folder, "4", [server.base], *BLOCKING, *setup.settings))
    caller.ask("fetched")
    return server, caller


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", default=",".join(SETUPS), help="the set-ups, separated by commas: %(default)s")
    parser.add_argument("--rounds", type=int, help="the rounds of each set-up; otherwise 10, 10, 5 and 3")
    parser.add_argument("--out", type=Path, default=TESTS.parent / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    names = options.rows.split(",")
    if not set(names) <= set(SETUPS) or (options.rounds is not None and options.rounds < 1):
        parser.error("no such row, or fewer rounds than one")
    progress = surroundings.Progress()
    progress("starting the servers and callers. The set-up eureka takes about 5 minutes a round, musterd 2")
    with ThreadPoolExecutor(len(names)) as pool, contextlib.ExitStack() as stack:
        started = {name: start(stack, name, SETUPS[name]) for name in names}
        running = {name: pool.submit(measure, name, *started[name], options.rounds or SETUPS[name].rounds, progress)
                   for name in names}
        results = {name: future.result() for name, future in running.items()}
    print("\n| set-up | rounds | kill -9 to the last failed call, s | UP to the first call, s |\n|---|---|---|---|")
    for name, rounds in results.items():
        cells = [f"{statistics.median(times):.2f} ({min(times):.2f}-{max(times):.2f})" for times in zip(*rounds)]
        print(f"| {name} | {len(rounds)} | {' | '.join(cells)} |")
    options.out.mkdir(parents=True, exist_ok=True)
    (options.out / "spring.json").write_text(json.dumps({**surroundings.of_this_run(), "seconds": results}, indent=1))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--instance"]:
        run_instance(int(sys.argv[2]), sys.argv[3])
    else:
        main()
