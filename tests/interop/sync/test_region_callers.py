"""Goal: callers stay in their zone, and go to other regions while their own has no instance.
Method: each of three regions has one instance. Spring with the starter, and each of our libraries, use the first."""
import functools
import sys

import harness
from regions import RegionsTest

sys.path += [str(harness.ROOT / "tests" / name) for name in ("interop/spring", "functional/thin_clients")]

import languages
from agent import Agent
from spring_caller import BLOCKING, Caller, Instance, trust_settings

SERVICE = "shared-orders"
CALLS = 50


class Zones(RegionsTest):
    def setUp(self):
        super().setUp()
        self.endpoints = {}
        for region in self.regions:
            instance = self.enterContext(Instance(region.name))
            self.addCleanup(instance.shutdown)
            self.endpoints[region.name] = f"127.0.0.1:{instance.port}"
            region.register(SERVICE, self.endpoints[region.name], zone=region.name)
        for source in (self.west, self.north):
            self.join(self.east, source)

    def stays_and_fails_over(self, called_regions):
        self.assertEqual(called_regions(), {"east"})
        self.east.cancel(SERVICE, self.endpoints["east"])
        self.wait(lambda: self.assertEqual(called_regions(), {"west", "north"}))
        self.east.register(SERVICE, self.endpoints["east"], zone="east")
        self.wait(lambda: self.assertEqual(called_regions(), {"east"}))

    def picked_regions(self, agent):
        picks = agent.ask("pick", service=SERVICE, policy="automatic", count=CALLS)["picks"]
        return {name for name, endpoint in self.endpoints.items() for one in picks if one.endswith(endpoint)}

    def test_spring(self):
        with Caller(self.folder, "4", [f"https://link:{self.east.token}@127.0.0.1:{self.east.port}/eureka/"], *BLOCKING,
                    *trust_settings(self.east.credentials.authority.file, self.folder),
                    "eureka.client.register-with-eureka=false", "eureka.instance.metadata-map.zone=east",
                    "spring.cloud.loadbalancer.configurations=zone-preference") as caller:
            self.stays_and_fails_over(lambda: {caller.ask("rest", SERVICE) for _ in range(CALLS)})

    def test_libraries(self):
        for name in languages.present():
            command = languages.command(name, self.folder)
            with self.subTest(name), Agent(command, [], environment=self.east.variables(), zone="east") as agent:
                self.stays_and_fails_over(functools.partial(self.picked_regions, agent))
