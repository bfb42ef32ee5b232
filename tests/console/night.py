#!/usr/bin/env python3
"""Stages a bad night on three nodes with TLS and tokens, with real processes on loopback. That takes about five
minutes. Then it checks that the console alone, and the CLI alone, tell what has happened, at each node.

    MUSTERD=build/release/bin/musterd tests/console/night.py [--services 1000] [--pictures FOLDER] [--keep]

Neither this text nor the output of a successful run tells the story, so you can ask somebody to find it out."""
import argparse
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from scene import done, path_of
from tab import Tab

# isort: split
from browser import Chromium
from cluster import Cluster, Node, free_port
from credentials import Credentials
from muster_command import binary, register, url
from musterd import Daemon, eventually
from pictures import take

CONFIG = """checks.allow = ["127.0.0.0/8"]
crash_detection.allow = ["127.0.0.0/8"]
cluster.secret = "the secret of this night"
access.anonymous_roles = ["read"]
rate_limits.writes_per_second = 0
"""
PATIENCE_S = 90
BEAT_S = 8  # the pauses are part of the story: they give each state its width in the strips
CRASHES = 4
LOST_HOST = 4
GOOD, BROKEN = "3.1.0", "3.2.0"
ACTORS = 8  # the services with real processes; the others only fill the registry
FORGOTTEN_HOST, DRAINED = "10.0.1.4", 17
FAILED_OVER = ("login", "stock")
CALLS = {"orders": ("db", "payments", "stock"), "payments": ("db",), "search": ("db",), "mailer": ("ordres", "login")}
CALLER = """import muster, signal, sys
client = muster.Client(caller_name=sys.argv[1])
for service in sys.argv[2:]:
    client.on_change(service, lambda listing: None)
signal.pause()"""
HISTORY_LINES_MAX = 28
# The text of those of these elements that can be read without scrolling.
FIRST_SCREEN = """[...document.querySelectorAll('%s')]
  .filter((one) => one.getBoundingClientRect().bottom <= innerHeight).map((one) => one.innerText).join('\\n')"""


def address_of(host: int) -> str:
    return f"127.0.1.{host}"


class Night:
    def __init__(self, stack: contextlib.ExitStack, services: int) -> None:
        self.stack, self.services = stack, services
        credentials = Credentials(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        self.alice = credentials.token("alice", "read", "operate")
        self.nodes = stack.enter_context(Cluster(3, config=CONFIG, credentials=credentials))
        self.folder = stack.enter_context(tempfile.TemporaryDirectory())
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
        self.environment["MUSTER_NODES"] = ",".join(map(url, self.nodes))
        self.environment.update(MUSTER_CA_FILE=credentials.authority.file, MUSTER_TOKEN=credentials.admin)
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        self.ports: dict[str, int] = {}

    def muster(self, *words: str) -> str:
        environment = {**self.environment, "MUSTER_TOKEN": self.alice}
        return subprocess.run([binary(), *words], env=environment, encoding="utf-8", check=True, timeout=PATIENCE_S,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def wait_for(self, name: str, state: str) -> None:
        """`state` is a pattern for the status and the lease's state, as in "UP late", or for "absent"."""
        def check() -> None:
            rows = self.nodes[0].get(f"/v1/instances?id={name}").json()["instances"]
            found = f"{rows[0]['status']} {rows[0]['lease']['state']}" if rows else "absent"
            assert re.match(state, found), f"{name} is {found}"
        eventually(PATIENCE_S, check)

    def serve(self, name: str, host: int, *wrapper: str) -> None:
        command = [*wrapper, sys.executable, "-m", "http.server", "-b", address_of(host), str(self.ports[name])]
        program = subprocess.Popen(command, env=self.environment, cwd=self.folder, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.programs[name] = self.stack.enter_context(program)
        self.stack.callback(program.kill)

    def launch(self, name: str, host: int, version: str, *wrapper: str) -> None:
        port = self.ports.setdefault(name, free_port())
        self.serve(name, host, binary(), "register", name.partition("-")[0], f"--id={name}", f"--port={port}",
                   f"--address={address_of(host)}", f"--meta=version={version}", "--lease=15s", "--drain=3s", "--",
                   *wrapper)

    def start(self, name: str, host: int, version: str) -> None:
        self.launch(name, host, version)
        self.wait_for(name, "UP")

    def fill_the_registry(self) -> None:
        """The nodes never probe these addresses, since the requests come from another one."""
        with self.nodes[0].connect() as connection:
            for number in range(self.services - ACTORS):
                service = f"app-{number:03}"
                first = FORGOTTEN_HOST if number < DRAINED else f"10.0.2.{number % 50 + 1}"
                for place, address in enumerate((first, f"10.0.3.{number % 50 + 1}")):
                    body = {"address": address, "port": 8000 + number, "metadata": {"version": f"1.{number % 9}.0"},
                            "lease": {"interval_s": 3600, "duration_s": 10800}}
                    done(connection.exchange("PUT", path_of(service, f"{service}-{place}"), None, json.dumps(body)))

    def start_the_callers(self) -> None:
        library = Path(__file__).resolve().parents[2] / "client/python"
        for caller, services in CALLS.items():
            program = subprocess.Popen([sys.executable, "-B", "-c", CALLER, caller, *services], cwd=self.folder,
                                       env={**self.environment, "PYTHONPATH": str(library)}, stderr=subprocess.DEVNULL)
            self.stack.enter_context(program)
            self.stack.callback(program.kill)

    def import_a_reserve(self) -> None:
        """Another region has two of the services. The nodes never probe its addresses."""
        west = self.stack.enter_context(Daemon())
        for service in FAILED_OVER:
            for number in (1, 2):
                register(west, service, f"{service}-w{number}", address=f"10.9.0.{number}", port=8080)
        command = [str(Path(binary()).with_name("muster-sync")), "import", f"muster://127.0.0.1:{west.port}",
                   "--link=west", "--service=stock", "--service=login", "--reserve"]
        link = self.stack.enter_context(subprocess.Popen(command, env=self.environment, stderr=subprocess.DEVNULL))
        self.stack.callback(link.kill)

        def check() -> None:
            assert self.nodes[0].get("/v1/instances?idle=true").json()["total"] == 4
        eventually(PATIENCE_S, check)

    def open_the_shop(self) -> None:
        self.fill_the_registry()
        self.start_the_callers()
        self.start("mailer-0", 1, "0.9.2")
        for host in (1, 2, 3):
            self.start(f"orders-a{host}", host, "2.4.1")
        for host in (1, 2):
            self.start(f"payments-{host}", host, GOOD)
        for service in ("catalog", "search"):
            for host in (1, 3, LOST_HOST):
                self.start(f"{service}-{host}", host, "1.9.0")
        for name in ("stock-1", "login-1"):
            self.start(name, 2, "4.0.1")
        self.import_a_reserve()
        self.ports["db-1"] = free_port()
        self.serve("db-1", 9)
        eventually(PATIENCE_S, lambda: socket.create_connection((address_of(9), self.ports["db-1"])).close())
        done(self.nodes[0].put(path_of("db", "db-1"), {
            "address": address_of(9), "port": self.ports["db-1"],
            "metadata": {"version": "15.10", "consul-tags": "primary"},
            "check": {"kind": "http", "path": "/", "interval_s": 3, "timeout_s": 2}}))
        self.wait_for("db-1", "UP")

    def deploy(self) -> None:
        for host in (1, 2, 3):
            self.start(f"orders-b{host}", host, "2.5.0")
            self.programs[f"orders-a{host}"].terminate()
            self.wait_for(f"orders-a{host}", "absent")
            time.sleep(BEAT_S / 4)

    def drain_a_host(self) -> None:
        self.muster("drain", "--address", FORGOTTEN_HOST, "--reason", "kernel update")

    def deploy_a_broken_version(self) -> None:
        self.programs["payments-2"].terminate()
        self.programs["payments-2"].wait(PATIENCE_S)
        self.start("payments-2", 2, BROKEN)
        time.sleep(BEAT_S)
        for _ in range(CRASHES):
            self.programs["payments-2"].kill()
            self.wait_for("payments-2", "DOWN|absent")
            time.sleep(BEAT_S / 2)
            self.start("payments-2", 2, BROKEN)
            time.sleep(BEAT_S)

    def fail_at_each_start(self) -> None:
        """`timeout` ends the program with an error, on a slow machine even before it is UP."""
        for _ in range(3):
            self.launch("mailer-1", 3, "0.9.2", "timeout", "5")
            self.programs["mailer-1"].wait(PATIENCE_S)
        self.start("mailer-1", 3, "0.9.2")

    def fail_over_and_back(self) -> None:
        self.programs["login-1"].kill()
        self.wait_for("login-1", "DOWN|absent")
        time.sleep(2 * BEAT_S)
        self.start("login-1", 2, "4.0.1")

    def fail_over_for_good(self) -> None:
        self.programs["stock-1"].kill()
        self.wait_for("stock-1", "DOWN|absent")

    def hang_the_database(self) -> None:
        self.programs["db-1"].send_signal(signal.SIGSTOP)
        self.wait_for("db-1", "UP late")

        def check() -> None:
            for node in self.nodes:
                assert node.get("/v1/services?state=not_responding").json()["total"] == 1
        eventually(PATIENCE_S, check)

    def lose_a_host(self) -> None:
        """Like those of a host without power, stopped processes close no connection."""
        names = [f"catalog-{LOST_HOST}", f"search-{LOST_HOST}"]
        for name in names:
            self.programs[name].send_signal(signal.SIGSTOP)
        for name in names:
            self.wait_for(name, "absent")

    def lose_a_node(self) -> None:
        self.nodes[2].crash()
        time.sleep(2 * BEAT_S)
        self.nodes[2].restart()
        self.nodes.wait_linked()

    def restart_the_nodes(self) -> None:
        for node in self.nodes:
            node.stop()
            node.restart()
            self.nodes.wait_linked()
            time.sleep(BEAT_S / 2)

    def play(self) -> None:
        acts = [self.open_the_shop, self.drain_a_host, self.deploy, self.deploy_a_broken_version,
                self.fail_at_each_start, self.fail_over_and_back, self.lose_a_host, self.lose_a_node,
                self.restart_the_nodes, self.fail_over_for_good, self.hang_the_database]
        for number, act in enumerate(acts, 1):
            print(f"act {number} of {len(acts)}", flush=True)
            act()
            time.sleep(BEAT_S)

    def check_story(self, lines: list[str]) -> None:
        """Each act must have a line, and the problems must come first."""
        crashes = f"payments-2 .*crashed (at least )?{CRASHES} times"
        problems = [f"flapping payments .*{GOOD} → {BROKEN}; crashing since.*{crashes}",
                    "flapping mailer", " db .*db-1", "outage db", *(f"failover {name} .*west" for name in FAILED_OVER),
                    f"host {address_of(LOST_HOST)} .*evicted",
                    f"drained host {FORGOTTEN_HOST} .*{DRAINED} instances",
                    f"node lost {self.nodes[2].address} .*back after"]
        routine = [r"deployment orders .*2\.4\.1 → 2\.5\.0", "rolling restart 3 nodes", r"registered \d+ services"]
        told = [" ".join(line.lower().split()) for line in lines]
        places = {act: [at for at, line in enumerate(told) if re.search(act, line)] for act in problems + routine}
        missing = [act for act, found in places.items() if not found]
        assert not missing and len(told) <= HISTORY_LINES_MAX, "\n".join([f"missing: {missing}", *told[-60:]])
        assert max(places[act][0] for act in problems) < min(places[act][0] for act in routine), "\n".join(told)

    @staticmethod
    def check_problems(shown: str) -> None:
        """What lasts must be named without a look into the history. No advice may take the database away."""
        problems = [f"payments-2 is flapping(?=.{{0,100}}{GOOD} → {BROKEN})(?=.{{0,100}} {CRASHES} times)",
                    r"mailer-\d is flapping", "db .{0,30}not responding",
                    r"stock .{0,30}failed over.{0,80}ts reserve \(west\) serves its callers",
                    rf"Host {FORGOTTEN_HOST}\D+{DRAINED} instances, drained by alice .{{1,20}} ago, no end"]
        text = " ".join(shown.split())
        missing = [problem for problem in problems if not re.search(problem, text)]
        assert not missing and not re.search("may be dead|--force", text), f"missing: {missing}\n{shown}"

    def check_first_look(self, node: Node, tab: Tab) -> None:
        status = self.muster("status", "--nodes", url(node))
        self.check_problems(status)
        assert "The failure of db affects orders, payments, search." in status, status
        why = self.muster("why", "payments", "--nodes", url(node))
        assert re.search(f"Instance +payments payments-2\nFlapping +{GOOD} → {BROKEN}", why), why
        why = self.muster("why", "db", "--nodes", url(node))
        assert re.search("Called by +orders, payments, search\n", why), why
        why = self.muster("why", "orders", "--nodes", url(node))
        assert re.search(r"Calls +db \(not responding\), payments \(flapping\), stock \(failed over\)", why), why
        tab.open(f"{url(node)}/ui/")
        tab.sees("Needs attention", "History", "Likely mistake: no service is called ordres")
        problems = tab.run(FIRST_SCREEN % ".items li")
        self.check_problems(problems)
        outages = [r"db .{0,40}out for \d+", *(rf"{name} .{{0,40}}out for \d+.{{0,80}}west" for name in FAILED_OVER)]
        first_screen = " ".join(tab.run(FIRST_SCREEN % ".story li").split())
        assert all(re.search(outage, first_screen) for outage in outages), first_screen
        assert tab.text("h1") == "db is not responding", tab.text("h1")
        assert "Called by orders, payments" in problems, problems
        assert not tab.errors(), tab.errors()

    def check_history(self, node: Node, tab: Tab) -> None:
        self.check_story(self.muster("history", "--nodes", url(node)).splitlines())
        tab.open(f"{url(node)}/ui/")
        tab.until("document.querySelector('.story li')")
        self.check_story(tab.run("[...document.querySelectorAll('.story li')].map((one) => one.innerText)"))
        assert not tab.errors(), tab.errors()

    def take_pictures(self, tab: Tab, folder: Path) -> None:
        pages = {"overview": "", "services": "services", "hosts": "hosts",
                 "host": f"hosts/{address_of(LOST_HOST)}", "events": "events",
                 **{name: f"services/{name}" for name in ("orders", "payments", "db", "stock", "catalog")}}
        for name, page in pages.items():
            tab.open("about:blank")
            tab.open(f"{url(self.nodes[0])}/ui/#/{page}")
            tab.until("document.querySelector('.card')")
            take(tab, folder, name)
        tab.go("#/", "Needs attention", "Failover")
        tab.picture(folder / "console.png")  # for docs/guides
        tab.go("#/services/payments", "Flapping payments")
        tab.tab_to("History of payments-1")
        for key in ("ArrowDown", *["ArrowLeft"] * 4):
            tab.press(key)
        tab.look((1280, 1000))
        tab.picture(folder / "history.png")  # for docs/guides
        tab.look()
        commands = ["status", "history", "services", "why payments", "why db", "why stock", "why orders"]
        text = "".join(f"$ muster {command}\n{self.muster(*command.split())}\n" for command in commands)
        (folder / "cli.txt").write_text(text, encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--services", type=int, choices=(40, 1000), default=40, help="the size of the registry")
    parser.add_argument("--pictures", type=Path, metavar="FOLDER", help="save the pages, and the output of the CLI")
    parser.add_argument("--keep", action="store_true", help="print the URLs, and run on until Ctrl-C or SIGTERM")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        night = Night(stack, options.services)
        night.play()
        with Chromium() as chromium:
            chromium.ask("Security.setIgnoreCertificateErrors", ignore=True)  # it does not know the authority
            tab = Tab(chromium, "about:blank")
            if options.pictures:
                night.take_pictures(tab, options.pictures)
            for node in night.nodes:
                night.check_first_look(node, tab)
            print("The first screen and `muster status` name what is wrong at each node.", flush=True)
            for node in night.nodes:
                night.check_history(node, tab)
        print("The console and the CLI tell the story at each node.")
        if options.keep:
            print("What has happened? The console:", *(f"{url(node)}/ui/" for node in night.nodes))
            print("The CLI:", *(f"{name}={night.environment[name]}" for name in ("MUSTER_NODES", "MUSTER_CA_FILE")),
                  binary())
            print(f"You can read without a token. This one may drain: {night.alice}")
            print(f"Ctrl-C or `kill {os.getpid()}` stops everything.", flush=True)
            with contextlib.suppress(KeyboardInterrupt):
                signal.pause()


if __name__ == "__main__":
    main()
