#!/usr/bin/env python3
"""Goal: on a real engine, the shop drops a container right after `docker kill`, and still makes pages. Method: the
services of compose.yaml run as a project of their own, without published ports. The nodes run the daemon of MUSTERD."""
import json
import secrets
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from docker_engine import ROOT, build_node_image, docker
from waiting import until

PROJECT = f"muster-test-{secrets.token_hex(4)}"
NODE_IMAGE = f"{PROJECT}/musterd"
OVERRIDES = "services:\n  shop: {ports: !reset []}\n" + "".join(
    f"  node{number}: {{image: {NODE_IMAGE}, ports: !reset [], build: !reset null}}\n" for number in (1, 2, 3))
DOWN_SECONDS = 2  # this includes the commands that kill and look; a lease would last at least 4 s more after the kill


def compose(*words: str) -> None:
    docker("compose", "-p", PROJECT, "-f", str(ROOT / "deploy/compose/compose.yaml"), "-f", "-", *words,
           stdin=OVERRIDES.encode())


def ask_shop(path: str) -> str:
    return docker("exec", f"{PROJECT}-shop-1", "curl", "--noproxy", "*", "-fsS", "--fail-early", "-m", "10",
                  f"http://127.0.0.1:8080{path}")


def is_up(service: str, name: str) -> bool:
    instances = json.loads(ask_shop("/stats"))["services"][service]["instances"]
    return any((one["id"], one["status"]) == (name, "UP") for one in instances)


class Engine(unittest.TestCase):
    def wait_for(self, service: str, name: str, up: bool) -> None:
        until(30, lambda: is_up(service, name) == up, f"the change of {name}")

    def test_a_killed_container_is_down_at_once_and_returns_when_it_is_started(self) -> None:
        build_node_image(NODE_IMAGE)
        self.addCleanup(docker, "rmi", NODE_IMAGE)
        self.addCleanup(compose, "down", "--volumes", "--timeout", "0")
        compose("up", "--build", "--wait", "shop")
        for service, name in (("prices", "prices-2"), ("orders", "orders-2")):
            with self.subTest(name):
                self.wait_for(service, name, up=True)
                began = time.monotonic()
                docker("kill", f"{PROJECT}-{name}")
                self.wait_for(service, name, up=False)
                listed = time.monotonic() - began
                print(f"The shop listed {name} for at most {listed:.2f} s.")
                ask_shop("/?page=[1-20]")
                docker("start", f"{PROJECT}-{name}")
                self.wait_for(service, name, up=True)
                self.assertLess(listed, DOWN_SECONDS)


if __name__ == "__main__":
    unittest.main()
