"""Calls and looks up the service `orders` all the time, in several ways. For each line of its input, it prints what
each way has returned since the line before: {WAY: {RESULT: {"count": N, "last": SECONDS}}}.
The argument is the jar of tests/interop/spring/caller, if a Spring program is to call too."""
import contextlib
import json
import os
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request
from http.client import HTTPException

import muster

SERVICE, TOKEN, CERTIFICATE = (os.environ[f"MUSTER_{name}"] for name in ("NODES", "TOKEN", "CA_FILE"))
TRUST = ssl.create_default_context(cafile=CERTIFICATE)
TRUST.check_hostname = False  # the pods are asked by address
PAUSE_S = 0.2


def up_at(url, service, timeout_s=10):
    request = urllib.request.Request(f"{url}/v1/services/{service}?status=UP",
                                     headers={"Authorization": f"Bearer {TOKEN}"})
    with urllib.request.urlopen(request, timeout=timeout_s, context=TRUST) as response:
        return " ".join(sorted(one["id"] for one in json.load(response)["instances"]))


def up_at_pods(service):
    """A pod may be gone or not ready, but a list that it does return must be right."""
    addresses = []
    with contextlib.suppress(OSError):
        addresses = socket.gethostbyname_ex(os.environ["PODS_NAME"])[2]
    for address in addresses:
        with contextlib.suppress(OSError, HTTPException):
            yield up_at(f"https://{address}:8761", service, timeout_s=1)


class Spring:
    """Registers as `caller` with Spring's Eureka client. Calls with a load-balanced RestTemplate, without retries."""

    def __init__(self, jar):
        folder = os.path.dirname(jar)
        store = f"{folder}/trust.p12"
        subprocess.run(["keytool", "-importcert", "-noprompt", "-file", CERTIFICATE, "-keystore", store,
                        "-storepass", "changeit"], check=True, capture_output=True)
        address = socket.gethostbyname(socket.gethostname())
        self.process = subprocess.Popen(
            ["java", "-Xmx192m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
             f"-Djavax.net.ssl.trustStore={store}", "-Djavax.net.ssl.trustStorePassword=changeit", "-jar", jar,
             f"--logging.file.name={folder}/spring.log", "--server.address=0.0.0.0", "--server.port=8080",
             "--eureka.instance.instance-id=spring", f"--eureka.instance.hostname={address}",
             f"--eureka.instance.ip-address={address}", "--muster.balancer.retries=false",
             f"--eureka.client.service-url.defaultZone={SERVICE.replace('://', f'://caller:{TOKEN}@')}/eureka/"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self):
        print("template orders", file=self.process.stdin, flush=True)
        reply = json.loads(self.process.stdout.readline())
        if "error" in reply:
            raise OSError(reply["error"])
        return reply["value"]


class Way(threading.Thread):
    """Repeats an attempt, and counts its results."""

    def __init__(self, attempt):
        super().__init__(daemon=True)
        self.attempt, self.under_way, self.seen = attempt, threading.Lock(), {}
        self.start()

    def take(self):
        """Waits for the attempt under way, so that its timeout does not count against the next step of the test."""
        if not self.under_way.acquire(timeout=60):
            return {"it hangs": {"count": 1, "last": time.monotonic()}}
        seen, self.seen = self.seen, {}
        self.under_way.release()
        return seen

    def run(self):
        while True:
            with self.under_way:
                try:
                    for result in self.attempt():
                        self._add(result)
                except (OSError, ValueError, HTTPException, muster.MusterError) as error:
                    self._add(f"error: {error!r}")
            time.sleep(PAUSE_S)

    def _add(self, result):
        count = self.seen.get(result, {"count": 0})["count"]
        self.seen[result] = {"count": count + 1, "last": time.monotonic()}


def main():
    client = muster.Client()
    web = urllib.request.build_opener(muster.ServiceHandler(client))
    ways = {"Python's calls": lambda: [web.open("http://orders/", timeout=10).read().decode()],
            "Python's list": lambda: [" ".join(sorted(one.id for one in client.find("orders").up))],
            "the Service's list": lambda: [up_at(SERVICE, "orders")],  # without a retry
            "the pods' lists": lambda: up_at_pods("orders")}
    if len(sys.argv) > 1:
        spring = Spring(sys.argv[1])
        ways |= {"Spring's calls": lambda: [spring.call()], "Spring's registration": lambda: up_at_pods("caller")}
    running = {name: Way(attempt) for name, attempt in ways.items()}
    for _ in sys.stdin:
        print(json.dumps({name: way.take() for name, way in running.items()}), flush=True)


main()
