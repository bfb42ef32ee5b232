"""One server, and instances that use one protocol."""
import contextlib
import http.client
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from contestants import LOOKUPS
from load import LoadFailed
from servers import ROOT
from waiting import until

PROGRAM = ROOT / "build" / "bench" / "client_load"
SERVICES = 50  # as in client_load/instances.go
# The number of kills for each protocol. Consul's need more, since each waits for a check that comes at a random time.
KILLS = {"Eureka": 5, "Nacos": 5, "Consul": 40}
KILLS_WITHIN_S = 30  # they are spread evenly over this interval of Eureka's heartbeats
LISTED_WITHIN_S, GONE_WITHIN_S = 180, 420


class Trial(contextlib.ExitStack):
    """`network` has the first two numbers of the instances' addresses. `figures` has the results by their names."""

    def __init__(self, server, protocol, network, size):
        super().__init__()
        self.server, self.protocol, self.network, self.size = server, protocol, network, size
        self.fleet_numbers = range(size)
        self.port = server.protocol_ports[protocol]
        self.version, self.fleet, self.victims, self.figures = None, None, {}, {}

    def __str__(self):
        return f"{self.server.name} with {self.protocol}'s clients"

    def cpu_seconds(self):
        """Finer than that of the server's class."""
        return time.clock_gettime((~self.server.pid() << 3) | 2)  # as clock_getcpuclockid(3)

    def start_server(self):
        self.callback(self.server.clean)
        self.server.start()

    def start(self, idle_s):
        self.start_server()
        self.figures["start"] = self.cpu_seconds()
        time.sleep(idle_s)
        self.figures["idle"] = self.server.resident_bytes()

    def fill(self):
        """Each victim is a process of its own, in addition to the fleet."""
        self.fleet = self.run_instances(self.network, 0, self.size, self.server)
        numbers = range(self.size, self.size + KILLS[self.protocol])
        self.victims = {number: self.run_instances(self.network, number, 1, self.server) for number in numbers}

    def run_instances(self, network, first, count, server, wrapper=()):
        port = server.protocol_ports[self.protocol]
        command = [*wrapper, PROGRAM, "instances", count, port, self.protocol, network, first, server.host]
        process = self.enter_context(subprocess.Popen(map(str, command), stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.callback(process.kill)
        if not process.stdout.readline():
            raise LoadFailed(f"{self}: the instances could not register")
        return process

    def address(self, number):
        return f"{self.network}.{number // 250}.{1 + number % 250}"

    def look_up(self, service):
        path, addresses = LOOKUPS[self.protocol]
        with contextlib.closing(http.client.HTTPConnection(self.server.host, self.port, timeout=60)) as connection:
            connection.request("GET", path.format(service))
            response = connection.getresponse()
            if response.status != 200:
                raise LoadFailed(f"{self}: a lookup got {response.status}")
            return addresses(response.read())

    def lists(self, number):
        return self.address(number) in self.look_up(number % SERVICES)

    def wait_listed(self):
        until(LISTED_WITHIN_S, lambda: all(map(self.lists, self.victims)), f"{self}: the first lists", pause=1)

    def kill(self, number):
        self.victims[number].kill()

    def kill_victims(self):
        self.wait_listed()
        delays = [1 + KILLS_WITHIN_S * place / len(self.victims) for place in range(len(self.victims))]
        with ThreadPoolExecutor(len(delays)) as pool:
            self.figures["killed"] = list(pool.map(self.seconds_listed, self.victims, delays))

    def seconds_listed(self, number, delay):
        """The pause between lookups grows with the time, so that they add little to the server's measured CPU time."""
        time.sleep(delay)
        if not self.lists(number):
            raise LoadFailed(f"{self}: an instance was missing before its kill")
        began = time.monotonic()
        self.kill(number)
        while self.lists(number):
            if (passed := time.monotonic() - began) > GONE_WITHIN_S:
                raise LoadFailed(f"{self}: a killed instance is still listed after {passed:.0f} s")
            time.sleep(max(0.02, passed / 30))
        return time.monotonic() - began

    def check_fleet(self):
        listed = set().union(*map(self.look_up, range(SERVICES)))
        missing = set(map(self.address, self.fleet_numbers)) - listed
        if missing or self.fleet.poll() is not None:
            raise LoadFailed(f"{self}: {len(missing)} instances are missing; their exit code is {self.fleet.poll()}")
