"""Measures for how long a registry lists the instance of a host that has lost its power. Each server and each victim
has a host of its own. A router drops the victim's packets without an answer, and then its processes are killed."""
import contextlib
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from contestants import OTHERS, Consul, ConsulAgent, Muster
from routed_hosts import Network, ip, world
from trial import KILLS, KILLS_WITHIN_S, Trial

# With so many live instances, the victims are too few for Eureka's self-preservation.
SIZE = 200
# client_load derives an address from a number. The numbers below this one are those of the router's hosts.
FIRST_OF_FLEET = 250
HOSTS_NETWORK = world.NETWORK.removesuffix(".0.")
FLEET_NETWORK = "10.78"  # not loopback, which a musterd that other hosts can reach does not probe
# Consul's gossip finds a dead host soonest with at most ten members, and if others confirm a suspicion. So the server
# has nine agents, of which some stay alive.
DYING_AGENTS, LIVING_AGENTS = 5, 4


class PowerLoss(Trial):
    """The fleet runs on the host of the server."""

    def __init__(self, kind, folder, protocol, router):
        place = router.add_host()
        ip([f"route add local {FLEET_NETWORK}.0.0/16 dev lo"], place)
        super().__init__(kind(folder, place=place), protocol, FLEET_NETWORK, SIZE)
        self.router, self.hosts, self.agents = router, {}, {}
        self.fleet_numbers = range(FIRST_OF_FLEET, FIRST_OF_FLEET + SIZE)

    def __str__(self):
        return f"{super().__str__()}, whose hosts lose their power"

    def fill(self):
        self.fleet = self.run_instances(self.network, FIRST_OF_FLEET, SIZE, self.server, self.server.wrapper)
        has_agents = isinstance(self.server, Consul)
        for _ in range(LIVING_AGENTS if has_agents else 0):
            self.start_agent(self.router.add_host())
        for _ in range(DYING_AGENTS if has_agents else KILLS[self.protocol]):
            host = self.router.add_host()
            number = int(host.address.rpartition(".")[2]) - 1
            self.hosts[number] = host
            if has_agents:
                self.agents[number] = self.start_agent(host)
            registry = self.agents.get(number, self.server)
            self.victims[number] = self.run_instances(HOSTS_NETWORK, number, 1, registry, host.inside)

    def start_agent(self, host):
        agent = ConsulAgent(self.server.directory / f"agent-{host.address.replace('.', '-')}", host, self.server)
        self.callback(agent.clean)
        return agent.start()

    def address(self, number):
        return self.hosts[number].address if number in self.hosts else super().address(number)

    def kill(self, number):
        self.router.unplug([self.hosts[number]])
        super().kill(number)
        if number in self.agents:
            self.agents[number].kill()

    def measure(self):
        """Ends its processes afterwards, so that they use no CPU time while Eureka is still waited for."""
        with self:
            self.wait_listed()
            time.sleep(KILLS_WITHIN_S)  # so that all have sent a heartbeat, after which Eureka waits twice as long
            self.kill_victims()
            self.check_fleet()
            self.version = self.server.version()
        self.figures["power"] = statistics.mean(self.figures["killed"])


def measure(work, names, _quick, say):
    """Returns the trials of musterd, and those of the other registries. No host dies while a server starts."""
    router = Network()
    others = [PowerLoss(kind, work / name, name, router) for name, kind in OTHERS.items() if name in names]
    ours = [PowerLoss(Muster, work / f"musterd-{name}", name, router) for name in OTHERS]
    trials = others + ours
    # After a failure the servers stop first, which ends the threads that wait for their lists.
    with ThreadPoolExecutor(len(trials)) as pool, contextlib.ExitStack() as running:
        for trial in trials:
            say(f"starting {trial}")
            running.enter_context(trial).start_server()
            trial.fill()
        say("cutting the power, and waiting until no dead host is listed")
        list(pool.map(PowerLoss.measure, trials))
    return ours, others
