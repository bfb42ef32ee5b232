"""Runs the services of compose.yaml as processes, goes through the steps of README.md, and prints the results."""
import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time

import endings
import networks
import prometheus
import terminal
import topology
from load import Load
from processes import Processes, eventually
from steps import Steps

CALLS_PER_SECOND = 50
AWAY_CALLS_MAX = 3 * CALLS_PER_SECOND  # a restart of the shop takes less than three seconds, also on a busy machine
HEAD = f"{'step':34} {'calls':>6} {'failed':>7} {'refused':>8} {'repeated':>9} {'p99':>8} {'slowest':>9}"


def say(text):
    print(f"{time.monotonic() - BEGAN:6.1f} s  {text}", flush=True)


BEGAN = time.monotonic()


class Walk:
    """One run: its steps, their counts, and the promises that were broken."""

    def __init__(self, processes, load):
        self.processes, self.load = processes, load
        self.steps = Steps(processes, load, say)
        self.rows, self.broken = [], []
        self.broken_off = False  # a step failed before its end, so the results of later steps would be meaningless

    def step(self, name, what, away=False, repeated=False, fails=False):
        """`away`: the shop itself restarts, so connections may be refused for a moment. `repeated`: calls may be repeated. `fails`:
        pages must fail, which shows that failures are counted."""
        if self.broken_off:
            say(f"---- {name}: skipped")
            return
        say(f"---- {name}")
        self.load.next_step()
        try:
            what()
        except (AssertionError, OSError, KeyError, subprocess.TimeoutExpired) as error:
            self.broken_off = True
            self.breaks(name, str(error) if isinstance(error, AssertionError) else f"{type(error).__name__}: {error}")
        counts = self.load.next_step()
        self.rows.append((name, counts))
        reasons = ", ".join(f"{reason} ({count})" for reason, count in counts.reasons.items())
        if bool(counts.failed) != fails or counts.away > (AWAY_CALLS_MAX if away else 0):
            self.breaks(name, f"user calls failed: {reasons}" if reasons else "no user call failed, but some had to")
        if counts.repeated and not repeated:
            self.breaks(name, f"{counts.repeated} calls were repeated")
        if not counts.calls:
            self.breaks(name, "there were no user calls")

    def breaks(self, name, why):
        say(f"BROKEN PROMISE: {why}")
        self.broken.append(f"{name}: {why}")

    def all(self, screenshot, left_out):
        steps = self.steps
        self.step("nothing happens", steps.nothing_happens)
        if screenshot:
            import browser  # pylint: disable=import-outside-toplevel  # only this step needs it
            self.step("open the page in a browser", lambda: browser.look(self.processes.place.url("shop"), screenshot, say))
        self.step("ask without permission", steps.ask_without_permission)
        self.step("kill a container", steps.kill_a_container, repeated=True)
        self.step("kill a node", steps.kill_a_node)
        self.step("kill all nodes, restart shop", steps.kill_all_and_restart_the_shop, away=True)
        self.step("cut one off", steps.cut_one_off)
        self.step("drain one, end the drain", steps.drain_one)
        self.step("release a bad version", steps.release_a_bad_version, repeated=True)
        self.step("lose a zone", steps.lose_a_zone, repeated=True)
        self.step("scale prices: 3, 5, 2, 3", steps.scale)
        self.step("crash one of orders", steps.crash_an_instance, repeated=True)
        self.step("kill one of prices", steps.kill_an_instance, repeated=True)
        if "cache" not in left_out:
            self.step("register Redis, close its port", steps.check_redis)
        self.step("roll all three nodes", steps.roll)
        if not self.broken_off and steps.shop()["failed"]:
            self.breaks("all steps", f"the shop counts {steps.shop()['failed']} failed pages")
        if "prometheus" not in left_out:
            self.step("Prometheus finds all", lambda: (prometheus.check(self.processes, say), steps.after_calls(CALLS_PER_SECOND)))
        self.step("kill all of orders: must fail", steps.kill_all_of_a_service, repeated=True, fails=True)

    def table(self):
        print(f"\n{HEAD}")
        for name, counts in self.rows:
            print(f"{name:34} {counts.calls:6} {counts.failed:7} {counts.away:8} {counts.repeated:9} {counts.p99_ms():5.0f} ms "
                  f"{counts.slowest_ms():6.0f} ms")


def options():
    parser = argparse.ArgumentParser(prog="deploy/compose/demo", description=__doc__)
    parser.add_argument("--processes", action="store_true", required=True, help="run the services as processes of this machine")
    parser.add_argument("--stay", action="store_true", help="only run the services, until Ctrl-C")
    parser.add_argument("--networks", action="store_true", help="give each process its own network; needs root")
    parser.add_argument("--screenshot", metavar="FILE", help="also open the page in chromium, and save a picture of it")
    parser.add_argument("--logs", metavar="FOLDER", help="keep the logs of all processes in this folder")
    return parser.parse_args()


def run(asked, folder):
    services = topology.read()
    if asked.stay:
        services["shop"].environment["RUNS_AS"] = "processes"  # the page then shows the commands of terminal.py
    place = topology.Place(services, folder, networks.Namespaces() if asked.networks else networks.Loopback())
    processes = Processes(place)
    left_out = [name for name in ("cache", "prometheus") if shutil.which(services[name].command[0]) is None]
    for name in left_out:
        say(f"The package {services[name].command[0]} is not installed, so {name} does not run.")
    broken = []
    try:
        processes.up(say, left_out)
        say(f"everything runs; the page is {place.url('shop')}")
        say(f"the console is {place.url('node1')}/ui/; its token is in {place.volume('secret')}/operator.token")
        if asked.stay:
            for (name, number), process in processes.running.items():
                print(f"{name}-{number:<3} {place.url(name, number):28} process {process.pid}")
            print(f"For requests to the nodes: api() {{ curl -sSK '{place.volume('secret')}/operator.curl' \"$@\"; }}")
            print(f"{terminal.HELP}\nCtrl-C stops everything and removes its files.", flush=True)
            terminal.obey(processes)
        with Load(place.address("shop", 1), services["shop"].port, CALLS_PER_SECOND) as load:
            walk = Walk(processes, load)
            eventually(30, lambda: load.counted() > CALLS_PER_SECOND, "user calls")
            walk.all(asked.screenshot, left_out)
        walk.table()
        broken = walk.broken
    finally:
        processes.stop_all()
    broken += [f"{name}-{number} ended with {code} after SIGTERM" for (name, number), code in processes.exits if code]
    return broken


def keep_logs(logs, target):
    """Copies the logs. Only prints an error, because the demo must still remove its folder and show the result."""
    try:
        shutil.copytree(logs, target, dirs_exist_ok=True)
    except OSError as error:
        say(f"The logs are not kept: {error}")


def main():
    asked = options()
    endings.install()
    folder = None
    try:
        with endings.held():
            folder = tempfile.mkdtemp(prefix="muster-demo-")
        broken = run(asked, folder)
    finally:
        if folder:
            if asked.logs:
                keep_logs(os.path.join(folder, "logs"), asked.logs)
            shutil.rmtree(folder)
    print()
    for one in broken:
        print(f"BROKEN PROMISE  {one}")
    print(f"{len(broken)} promises were broken." if broken else "All promises were kept: user calls failed only where they had to.")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
