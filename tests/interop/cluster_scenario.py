#!/usr/bin/env python3
"""Unmodified Eureka clients use three nodes. The test kills each node and starts it again, one after the other.

    cluster_scenario.py [--clients js,python,...]

Method: as in scenario.py, but the relays act as balancers. Each prefers another node, and uses the next one if that
does not answer. After each write, the test checks all nodes. No client may be lost, or get a 404 that makes it register
again.
"""
import collections
import sys
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from scenario import READY_S, Failed, Scenario, arguments, play
from servers import CACHE, Group, Musterd, free_port
from waiting import until


class Nodes(Group):
    """Three daemons with one list of peers."""

    name = "musterd"

    def __init__(self, directory):
        ports = [free_port() for _ in range(3)]
        peers = [option for port in ports for option in ("--peer", f"http://127.0.0.1:{port}")]
        super().__init__(Musterd(directory / str(number), port=port, options=peers) for number, port in enumerate(ports))

    def alive(self):
        return [node for node in self.nodes if node.started]

    @property
    def base(self):
        return self.alive()[0].base


class ClusterScenario(Scenario):
    def register(self):
        self.print_step("register, each at another node: " + ", ".join(driver.name for driver in self.drivers))
        ports = [node.port for node in self.server.nodes]
        for number, driver in enumerate(self.drivers):
            first = number % len(ports)
            driver.launch(ports[first:] + ports[:first], self.directory)
        for driver in self.drivers:
            driver.wait_ready(READY_S)
            self.expect(f"{driver.name} is registered", lambda driver=driver: self.is_stored(driver, "UP"))

    def is_stored(self, driver, status):
        """Checks every node that runs."""
        for node in self.server.alive():
            instance = self.stored_at(node, driver)
            if instance != status:
                return f"node {node.port}: {instance}"
        return None

    @staticmethod
    def stored_at(node, driver):
        try:
            with urllib.request.urlopen(f"{node.base}/apps/{driver.app}/{driver.id}", timeout=10) as answer:
                text = answer.read().decode()
        except urllib.error.HTTPError as error:
            return f"answered {error.code}"
        except OSError as error:
            return str(error)
        return text.partition("<status>")[2].partition("<")[0]

    def restart(self):
        for number, node in enumerate(self.server.nodes):
            marks = {driver: driver.tap.mark() for driver in self.drivers}
            self.print_step(f"node {number} is killed: its clients go on at the others, and none is lost")
            node.stop(at_once=True)
            self.all_renew(marks)
            self.find_each_other("UP")
            self.print_step(f"node {number} starts again and has all instances")
            node.start()
            for driver in self.drivers:
                self.expect(f"node {number} has {driver.name}", lambda driver=driver: self.is_stored(driver, "UP"))
            for driver in self.drivers:
                self.got_no_404(driver, driver.tap.since(marks[driver]))

    def all_renew(self, marks):
        """Waits until every client has renewed for longer than its lease. All nodes must list it all the time."""
        def beats():
            for driver in self.drivers:
                if missing := self.is_stored(driver, "UP"):
                    raise Failed(f"{driver.name} was lost: {missing}")
            return {driver.name: sum(line[0] == "PUT" and line[2] == 200 for line in driver.tap.since(marks[driver]))
                    for driver in self.drivers}

        until(READY_S, beats, "8 heartbeats of each client", accept=lambda counts: min(counts.values()) >= 8, pause=0.1)
        self.checks += len(self.drivers)

    def got_no_404(self, driver, lines):
        refused = [line for line in lines if line[0] == "PUT" and f"/apps/{driver.app}/" in line[1] and line[2] == 404]
        if refused:
            raise Failed(f"{driver.name} got a 404 and had to register again: {refused[:5]}")
        self.checks += 1

    def check_answers(self):
        for driver in self.drivers:
            # A node that starts responds to reads with 503, until it has the registry of the others.
            odd = collections.Counter(line for line in driver.tap.since()
                                      if (line[2] >= 500 and line[2] != 503) or 300 <= line[2] < 400)
            if odd:
                raise Failed(f"{driver.name} was answered {odd}")


def main():
    return play(arguments(__doc__).parse_args().clients, CACHE / "cluster-scenario", Nodes, ClusterScenario)


if __name__ == "__main__":
    sys.exit(main())
