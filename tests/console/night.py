#!/usr/bin/env python3
"""Stages a bad night on three nodes, with real processes on loopback. That takes about four minutes. Then it checks
that the console alone, and the CLI alone, tell what has happened, at each node.

    MUSTERD=build/release/bin/musterd tests/console/night.py [--pictures FOLDER] [--keep]

Neither this text nor the output of a successful run tells the story, so you can ask somebody to find it out."""
import argparse
import contextlib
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
from muster_command import binary, url
from musterd import eventually
from pictures import take

CONFIG = '[checks]\nallow = ["127.0.0.0/8"]\n[crash_detection]\nallow = ["127.0.0.0/8"]\n'
PATIENCE_S = 90
BEAT_S = 8  # the pauses are part of the story: they give each state its width in the strips
CRASHES = 4
LOST_HOST = 4


def address_of(host: int) -> str:
    return f"127.0.1.{host}"


class Night:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.nodes = stack.enter_context(Cluster(3, config=CONFIG))
        self.folder = stack.enter_context(tempfile.TemporaryDirectory())
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
        self.environment["MUSTER_NODES"] = ",".join(map(url, self.nodes))
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        self.ports: dict[str, int] = {}

    def muster(self, *words: str) -> str:
        return subprocess.run([binary(), *words], env=self.environment, text=True, check=True, timeout=PATIENCE_S,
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

    def start(self, name: str, host: int, version: str) -> None:
        port = self.ports.setdefault(name, free_port())
        self.serve(name, host, binary(), "register", name.partition("-")[0], f"--id={name}", f"--port={port}",
                   f"--address={address_of(host)}", f"--meta=version={version}", "--lease=15s", "--drain=3s", "--")
        self.wait_for(name, "UP")

    def open_the_shop(self) -> None:
        for host in (1, 2, 3):
            self.start(f"orders-a{host}", host, "2.4.1")
        for host in (1, 2):
            self.start(f"payments-{host}", host, "7.0.3")
        for service in ("catalog", "search"):
            for host in (1, 3, LOST_HOST):
                self.start(f"{service}-{host}", host, "1.9.0")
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

    def flap(self) -> None:
        for _ in range(CRASHES):
            self.programs["payments-2"].kill()
            self.wait_for("payments-2", "DOWN|absent")
            time.sleep(BEAT_S / 2)
            self.start("payments-2", 2, "7.0.3")
            time.sleep(BEAT_S)

    def hang_the_database(self) -> None:
        self.programs["db-1"].send_signal(signal.SIGSTOP)
        self.wait_for("db-1", "UP late")
        time.sleep(2 * BEAT_S)
        self.programs["db-1"].send_signal(signal.SIGCONT)
        self.wait_for("db-1", "UP ok")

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
        acts = [self.open_the_shop, self.deploy, self.flap, self.hang_the_database, self.lose_a_host, self.lose_a_node,
                self.restart_the_nodes]
        for number, act in enumerate(acts, 1):
            print(f"act {number} of {len(acts)}", flush=True)
            act()
            time.sleep(BEAT_S)

    def check_story(self, lines: list[str]) -> None:
        """The lines must tell each act in its order, and nothing else but the first registrations."""
        story = ["deployment orders .*orders-b1, orders-b2, orders-b3 replaced orders-a1, orders-a2, orders-a3",
                 f"flapping payments .*payments-2 crashed {CRASHES} times.*up again",
                 "late db .*db-1: its check timed out, but it stayed in the lists; up again",
                 f"failures on host {address_of(LOST_HOST)} .*evicted, and not up since",
                 f"node lost {self.nodes[2].address} .*back after", "rolling restart 3 nodes"]
        told = [" ".join(line.lower().split()) for line in lines if not re.search(r"(?i)\bregistered", line)]
        assert len(told) == len(story) and all(map(re.search, story, told)), "\n".join(told)

    def check(self, node: Node, tab: Tab) -> None:
        table = self.muster("history", "--nodes", url(node)).partition("This is what")[0]
        self.check_story(table.splitlines()[1:])
        tab.open(f"{url(node)}/ui/")
        tab.sees("This is what has happened")
        self.check_story(tab.run("[...document.querySelectorAll('.story li')].map((one) => one.innerText)"))
        assert not tab.errors(), tab.errors()

    def take_pictures(self, tab: Tab, folder: Path) -> None:
        pages = {"overview": "", "services": "services", "host": f"hosts/{address_of(LOST_HOST)}", "events": "events",
                 **{name: f"services/{name}" for name in ("orders", "payments", "db", "catalog")}}
        for name, page in pages.items():
            tab.open("about:blank")
            tab.open(f"{url(self.nodes[0])}/ui/#/{page}")
            tab.until("document.querySelector('.card')")
            take(tab, folder, name)
        tab.go("#/services/payments", "Flapping payments")
        tab.tab_to("History of payments-1")
        for key in ("ArrowDown", *["ArrowLeft"] * 4):
            tab.press(key)
        tab.look((1280, 640))
        tab.picture(folder / "history.png")  # for docs/guides
        commands = ["status", "history", "services", "why payments payments-2", "why db"]
        text = "".join(f"$ muster {command}\n{self.muster(*command.split())}\n" for command in commands)
        (folder / "cli.txt").write_text(text, encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pictures", type=Path, metavar="FOLDER", help="save the pages, and the output of the CLI")
    parser.add_argument("--keep", action="store_true", help="print the URLs, and run on until Ctrl-C or SIGTERM")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        night = Night(stack)
        night.play()
        with Chromium() as chromium:
            tab = Tab(chromium, "about:blank")
            if options.pictures:
                night.take_pictures(tab, options.pictures)
            for node in night.nodes:
                night.check(node, tab)
        print("The console and the CLI tell the story at each node.")
        if options.keep:
            print("What has happened? The console:", *(f"{url(node)}/ui/" for node in night.nodes))
            print(f"The CLI: MUSTER_NODES={night.environment['MUSTER_NODES']} {binary()}")
            print(f"Ctrl-C or `kill {os.getpid()}` stops everything.", flush=True)
            with contextlib.suppress(KeyboardInterrupt):
                signal.pause()


if __name__ == "__main__":
    main()
