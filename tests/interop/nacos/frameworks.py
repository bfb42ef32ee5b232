"""Goal: programs with Spring Cloud Alibaba or Dubbo call each other when only the registry's address is changed.
Method: one node, and a provider and a caller of each kind. A provider responds with its port."""
import unittest

from agents import AgentTest, addresses, nacos_node, next_port, settles, statuses

SPRING_ADDRESS = "spring.cloud.nacos.discovery.server-addr"


class FrameworkTest(AgentTest):
    def spring(self, name, settings, **options):
        port = next_port()
        agent = self.launch("spring", properties={"spring.application.name": name, "server.port": port, **settings},
                            **options)
        agent.port = port
        return agent

    def dubbo(self, name, settings, **options):
        """The program `provider` has the service. Dubbo's port for operators is fixed, so it is switched off."""
        port = next_port()
        own = {"dubbo.protocol.name": "dubbo", "dubbo.protocol.port": port} if name == "provider" else {}
        # Otherwise Dubbo 3.3.6 looks for JSON libraries that are missing, which is an error with Java 25.
        own["dubbo.json-framework.prefer"] = "fastjson2"
        agent = self.launch("dubbo", properties={"dubbo.application.name": name, **own, **settings,
                                                 "dubbo.application.qos-enable": "false"}, **options)
        agent.port = port
        return agent

    @staticmethod
    def reaches(caller, *providers):
        """Waits until calls go to all of these providers, and to no other."""
        settles(lambda: {int(caller.ask("call", "provider")[0]) for _ in range(20)}, {one.port for one in providers},
                f"a call of {caller.name}")


class Frameworks(FrameworkTest):
    def setUp(self):
        self.node = self.enterContext(nacos_node())

    def test_spring_calls_a_provider_that_deregisters_at_its_end(self):
        settings = {SPRING_ADDRESS: addresses(self.node)}
        provider, caller = self.started([self.spring(name, settings) for name in ("provider", "caller")])
        self.reaches(caller, provider)
        provider.quit()
        self.assertEqual(statuses(self.node, "provider"), {})
        caller.kill()

    def test_dubbo_calls_a_provider_that_deregisters_at_its_end(self):
        settings = {"dubbo.registry.address": f"nacos://{addresses(self.node)}"}
        [provider] = self.started([self.dubbo("provider", settings)])
        [caller] = self.started([self.dubbo("caller", settings)])  # it does not start without a provider
        self.reaches(caller, provider)
        services = "provider", "providers:muster.interop.Greeter::"
        self.assertEqual([statuses(self.node, name) for name in services], [{provider.port: "UP"}] * 2)
        provider.quit()
        self.assertEqual([statuses(self.node, name) for name in services], [{}, {}])
        caller.kill()


if __name__ == "__main__":
    unittest.main(verbosity=2)
