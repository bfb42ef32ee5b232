"""Runs the Spring program in caller/, which tests/support/needs.sh builds, and instances for it to call."""
import http.server
import json
import os
import subprocess
import threading
from pathlib import Path

from servers import CACHE

# The program then has no web server, and its balancer uses the blocking discovery client, as in a servlet program.
BLOCKING = ("spring.main.web-application-type=none", "spring.cloud.discovery.reactive.enabled=false",
            "spring.cloud.gateway.server.webflux.enabled=false")
GATEWAY = ("spring.cloud.gateway.server.webflux.discovery.locator.enabled=true",)
SMALL_JVM = ("-Xmx192m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


def trust_settings(certificate, folder):
    """The settings with which the Eureka client trusts this PEM file."""
    store = f"{folder}/trusted.p12"
    subprocess.run(["keytool", "-importcert", "-noprompt", "-file", certificate, "-keystore", store,
                    "-storepass", "changeit"], check=True, capture_output=True)
    return ("eureka.client.tls.enabled=true", "eureka.client.tls.trust-store-password=changeit",
            f"eureka.client.tls.trust-store=file:{store}")


class Caller:
    """Use it in a `with` block. The first question waits until the program has started."""

    def __init__(self, folder, boot, urls, *settings, jvm=(), environment=None):
        self.environment = os.environ | (environment or {})
        self.log = Path(folder) / "caller.log"
        self.command = ["setpriv", "--pdeathsig", "KILL", "java", *SMALL_JVM, *jvm, "-jar",
                        str(CACHE / f"spring-caller-{boot}" / "caller.jar"), f"--logging.file.name={self.log}",
                        "--eureka.client.service-url.defaultZone=" + ",".join(urls), *(f"--{one}" for one in settings)]

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8",
                                        env=self.environment)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def ask(self, command, name="-"):
        """Returns the value, or raises AssertionError with the program's exception."""
        print(command, name, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError(f"the caller has ended; its log ends:\n{self.log.read_text()[-4000:]}")
        reply = json.loads(line)
        if "error" in reply:
            raise AssertionError(f"{command} {name}: {reply['error']}")
        return reply["value"]

    def instances(self, name, command="instances"):
        """The instances by id, in Eureka's JSON. The command `fetched` reads the copy of Eureka's client."""
        found = [json.loads(text)["instance"] for text in self.ask(command, name)]
        return {one["instanceId"]: one for one in found}


class Instance(http.server.ThreadingHTTPServer):
    """Responds to each GET with its name."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", str(len(self.server.name)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(self.server.name.encode())

        def log_message(self, *_):
            pass

    def __init__(self, name):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.name, self.port = name, self.server_address[1]
        threading.Thread(target=self.serve_forever, daemon=True).start()
