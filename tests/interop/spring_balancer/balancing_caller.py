"""Runs the application in caller/. The variable CALLERS names the folder with its builds."""
import os
import re
import subprocess
import tempfile
import urllib.request
from pathlib import Path

from waiting import until

START_S = 180
JAVA = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dhttp.maxConnections=50")
# Each client waits a second for a response. The MVC gateway's settings have one name in Spring Boot 3.5, and one in 4.
# Apache's client, which Eureka's brings, would retry by itself, and the JDK's takes much more CPU time.
TIME_LIMITS = ("caller.limit-ms=1000", "spring.cloud.openfeign.client.config.default.read-timeout=1000",
               "spring.http.client.read-timeout=1s", "spring.http.clients.read-timeout=1s",
               "spring.http.client.factory=simple", "spring.http.clients.imperative.factory=simple")


class Caller:
    """Use it in a `with` block."""

    def __init__(self, kind, *settings):
        self.build, self.settings = Path(os.environ["CALLERS"]) / kind, settings

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        home = self.folder.name  # Nacos's client writes there, and would read cloud credentials from the real one
        command = ["setpriv", "--pdeathsig", "KILL", *JAVA, f"-Duser.home={home}", "-cp",
                   f"{self.build}/classes:{self.build}/lib/*", "muster.interop.Caller",
                   *(f"--{one}" for one in self.settings)]
        with open(Path(home) / "log", "wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd=home,
                                            env={"PATH": os.environ["PATH"], "HOME": home})
        try:
            until(START_S, lambda: self.process.poll() is not None or "Taking orders" in self.log(), "the caller")
            listening = re.search(r"Taking orders at port (\d+)", self.log())
            assert listening, f"the caller has ended; its log ends:\n{self.log()[-6000:]}"
        except BaseException:
            self.__exit__()
            raise
        self.port = int(listening[1])
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()

    def log(self):
        return (Path(self.folder.name) / "log").read_text(encoding="utf-8", errors="replace")

    def errors(self):
        """The last errors in the log, which tell why a lookup or a gateway has failed."""
        return re.findall(r" ERROR .*", self.log())[-3:]

    def call(self, client, service, count, *header):
        """For each call, the name of the instance that has responded, or a text that begins with "failed"."""
        url = f"http://127.0.0.1:{self.port}/" + "/".join((client, service, str(count), *header))
        with urllib.request.urlopen(url, timeout=300) as response:
            return response.read().decode().split("\n")
