"""Runs the application in caller/."""
import re
import urllib.request

from spring_program import Program

# Each client waits a second for a response. The MVC gateway's settings have one name in Spring Boot 3.5, and one in 4.
# Apache's client, which Eureka's brings, would retry by itself, and the JDK's takes much more CPU time.
TIME_LIMITS = ("caller.limit-ms=1000", "spring.cloud.openfeign.client.config.default.read-timeout=1000",
               "spring.http.client.read-timeout=1s", "spring.http.clients.read-timeout=1s",
               "spring.http.client.factory=simple", "spring.http.clients.imperative.factory=simple")


class Caller(Program):
    main_class, greeting = "muster.interop.Caller", "Taking orders at port"

    def errors(self):
        """The last errors in the log, which tell why a lookup or a gateway has failed."""
        return re.findall(r" ERROR .*", self.log())[-3:]

    def call(self, client, service, count, *header):
        """For each call, the name of the instance that has responded, or a text that begins with "failed"."""
        url = f"http://127.0.0.1:{self.port}/" + "/".join((client, service, str(count), *header))
        with urllib.request.urlopen(url, timeout=300) as response:
            return response.read().decode().split("\n")
