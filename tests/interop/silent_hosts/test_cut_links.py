"""Goal: when the link of a real application's host goes silent, the instance leaves every API at every node in time,
and returns with the link. A short cut and a frozen process hide nothing, and no other instance is ever missing.
Method: three nodes, and a service of two instances for each client. Each has a host of its own, behind a router that
can drop its packets without a reset or ICMP. The test reads all lists several times a second, and prints the times."""
import contextlib
import functools
import itertools
import shutil
import signal
import time
import unittest
from typing import NamedTuple

from applications import Calls, HostNames, NacosClient, Nodes, agents, servers, spring_with_consul, spring_with_eureka

# isort: split
import lists
from routed_hosts import Network
from waiting import eventually, until

# The limits of docs/explanations/failures.md. Spring Cloud Consul's check runs every 10 s.
GONE_WITH_CONNECTION_S, GONE_WITH_CHECK_S, BACK_S = 8, 10 + 7, 3
SHORT_CUT_S = 3
STAYS_S = 2  # for which a change must last; the nodes probe twice a second
# Spring's Eureka client fetches every 30 s, and its load balancer keeps a list for 35 s.
SPRING_CACHES_S = 30 + 35
PATIENCE_S = 120  # for what has no limit, and to tell by how much a limit is missed
PAUSE_S = 0.15

# For each service, what starts an instance, and the time in which a silent one must be gone.
SPRING = {"spring-eureka": (spring_with_eureka, GONE_WITH_CONNECTION_S),
          "spring-consul": (spring_with_consul, GONE_WITH_CHECK_S)}
NACOS = {f"nacos-{name.partition('.')[0]}": (functools.partial(NacosClient, name), GONE_WITH_CONNECTION_S)
         for name in agents.NAMES}


class Instance(NamedTuple):
    service: str
    host: object
    program: object
    gone_within_s: int

    def __str__(self):
        return f"{self.service} at {self.host.address}"


def say(text):
    print(f"\n  {text}", end=" ", flush=True)


class CutLinks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = servers.CACHE / "silent-hosts-logs"
        shutil.rmtree(cls.folder, ignore_errors=True)
        cls.folder.mkdir(parents=True)
        cls.names, cls.network, cls.turns = HostNames(cls.folder), Network(), itertools.count()
        cls.nodes = cls.enterClassContext(Nodes([cls.network.add_host() for _ in range(3)]))
        for node in cls.nodes:
            cls.addClassCleanup(shutil.copy, node.log, cls.folder / f"node-{node.host}.log")
        cls.victims, cls.survivors = (
            {service: cls.launch(service, *client, cls.addClassCleanup) for service, client in (SPRING | NACOS).items()}
            for _ in range(2))
        cls.instances = [*cls.victims.values(), *cls.survivors.values()]
        for instance in cls.instances:
            instance.program.wait_ready()

    @classmethod
    def launch(cls, service, make, gone_within_s, at_the_end):
        """Each program begins with another node."""
        host, first = cls.network.add_host(), next(cls.turns) % len(cls.nodes.nodes)
        cls.names.add(host)
        program = make(cls.folder, host, service, cls.nodes[first:] + cls.nodes[:first])
        program.launch()
        at_the_end(program.kill)
        return Instance(service, host, program, gone_within_s)

    def setUp(self):
        eventually(PATIENCE_S, self.look, "all instances in all lists", pause=PAUSE_S)

    def look(self, silent=()):
        """Fails if an instance that is not silent is missing in a list. Returns whether each list has each of the
        silent ones."""
        found = {service: lists.read_all(self.nodes, service) for service in self.victims}
        for instance in self.instances:
            missing_in = [name for name, ports in found[instance.service].items() if instance.program.port not in ports]
            self.assertTrue(instance in silent or not missing_in, f"{instance} is missing in {missing_in}")
        return {one.program.port in ports for one in silent for ports in found[one.service].values()}

    def watch(self, seconds, hidden=()):
        """For this long, every list must have every instance, and none of the hidden ones."""
        end = time.monotonic() + seconds

        def is_over():
            self.assertNotIn(True, self.look(hidden), "a silent instance is listed again")
            return time.monotonic() >= end
        until(seconds + PATIENCE_S, is_over, "the end of the watch", pause=PAUSE_S)

    def wait_until(self, silent, listed, since):
        """Returns the seconds from `since` until all lists have these instances, or none has one."""
        what = f"{', '.join(map(str, silent))} in {'every' if listed else 'no'} list"
        until(PATIENCE_S, lambda: self.look(silent) == {listed}, what, pause=PAUSE_S)
        return time.monotonic() - since

    @contextlib.contextmanager
    def cut(self, instances):
        """Gives the time at which the cut began."""
        began = time.monotonic()
        self.network.unplug([one.host for one in instances])
        try:
            yield began
        finally:
            self.network.heal()

    def test_a_cut_of_three_seconds_hides_nothing(self):
        with self.cut(self.victims.values()):
            self.watch(SHORT_CUT_S)
        self.watch(GONE_WITH_CONNECTION_S)

    def test_a_frozen_process_is_not_hidden(self):
        """Each is frozen for the time in which a silent host would be gone."""
        with contextlib.ExitStack() as frozen:
            for one in self.victims.values():
                one.program.process.send_signal(signal.SIGSTOP)
                frozen.callback(one.program.process.send_signal, signal.SIGCONT)
            began = time.monotonic()
            for one in sorted(self.victims.values(), key=lambda one: one.gone_within_s):
                self.watch(began + one.gone_within_s - time.monotonic())
                one.program.process.send_signal(signal.SIGCONT)
        self.watch(STAYS_S)

    def test_a_silent_host_is_hidden_in_time_and_returns_with_its_link(self):
        """One host at a time, so that the silence of one client cannot reveal another."""
        for victim in self.victims.values():
            with self.subTest(victim.service):
                self.setUp()
                with self.cut([victim]) as began:
                    gone = self.wait_until([victim], listed=False, since=began)
                    self.watch(STAYS_S, hidden=[victim])
                    mended = time.monotonic()
                back = self.wait_until([victim], listed=True, since=mended)
                say(f"{victim.service}: gone after {gone:.1f} s, and back after {back:.1f} s")
                self.watch(STAYS_S)
                self.assertLessEqual(gone, victim.gone_within_s)
                self.assertLessEqual(back, BACK_S)

    def test_spring_callers_stop_calling_a_silent_host(self):
        """Each caller has the same client as its service, and tries no call again."""
        callers = {service: self.launch(f"{service}-caller", *client, self.addCleanup).program
                   for service, client in SPRING.items()}
        calls = {service: self.enterContext(Calls(caller.wait_ready(), service)) for service, caller in callers.items()}
        victims = [self.victims[service] for service in calls]

        def calls_reach_only(*groups, hidden=()):
            self.watch(0, hidden)
            return all(one.reach_only(*(group[one.service].program for group in groups)) for one in calls.values())
        until(PATIENCE_S, lambda: calls_reach_only(self.victims, self.survivors), "calls to all", pause=0.5)
        with self.cut(victims) as began:
            self.wait_until(victims, listed=False, since=began)
            until(PATIENCE_S, lambda: calls_reach_only(self.survivors, hidden=victims), "calls that succeed", pause=0.5)
        for victim in victims:
            failed = calls[victim.service].last_failure() - began
            say(f"{victim.service}: the last failed call began after {failed:.0f} s")
            with self.subTest(victim.service):
                self.assertLessEqual(failed, victim.gone_within_s + SPRING_CACHES_S)


if __name__ == "__main__":
    unittest.main(verbosity=2)
