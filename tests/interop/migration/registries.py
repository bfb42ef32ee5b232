"""A Spring Eureka server and a musterd node, with the same requests for both. All addresses are on loopback."""
import base64
import http.client
import json
import re
import signal

from credentials import replace
from servers import CACHE, Musterd, Spring
from waiting import until

PATIENCE_S = 60
JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx512m",
       "-Djdk.net.hosts.file=/etc/hosts")  # no DNS


def wait_for(what, check, within=PATIENCE_S):
    """Waits until `check` returns None. Any other result describes what is missing."""
    until(within, check, what, accept=lambda missing: missing is None, pause=0.2)


def differs(got, wanted):
    return None if got == wanted else f"{got!r}, not {wanted!r}"


def equal(what, got, wanted):
    if got != wanted:
        raise AssertionError(f"{what}: {differs(got, wanted)}")


def exchange(port, method, path, body=None, tls=None, password=None):
    """Returns the status and the text of the response. The status is 0 if there is no response."""
    headers = {"Accept": "application/json, text/html", "Content-Type": "application/json"}
    if password:
        headers["Authorization"] = "Basic " + base64.b64encode(f"eureka:{password}".encode()).decode()
    if tls:
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=20, context=tls)
    else:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


def url_of(port):
    return f"http://127.0.0.1:{port}/eureka/"


class Requests:
    tls = password = None

    def __str__(self):
        return self.directory.name

    def call(self, method, path, body=None):
        return exchange(self.port, method, path, body, self.tls, self.password)

    def demand(self, method, path, body=None):
        status, text = self.call(method, path, body)
        if not 200 <= status < 300:
            raise AssertionError(f"{self}: {method} {path} got {status}: {text[:300]}")
        return text

    def document(self, path):
        return json.loads(self.demand("GET", path))

    def page(self, path):
        status, text = self.call("GET", path)
        return text if status == 200 else None

    def instance(self, app, name):
        """Reads one instance, which Java does not cache. Returns None if it is not registered."""
        status, text = self.call("GET", f"/eureka/apps/{app}/{name}")
        if status not in (200, 404):
            raise AssertionError(f"{self}: reading {name} got {status}: {text[:300]}")
        return json.loads(text)["instance"] if status == 200 else None

    def listed(self):
        """The status of each instance, by id, as callers get it."""
        apps = self.document("/eureka/apps")["applications"]["application"]
        return {one["instanceId"]: one["status"] for app in apps for one in app["instance"]}


class Java(Requests, Spring):
    """A member of a Java cluster. `urls` is its defaultZone."""

    def __init__(self, directory, port, urls, program="eureka-server"):
        super().__init__(directory, port=port)
        self.urls, self.settings = urls, {}
        self.program = CACHE / program / f"{program}.jar"
        self.jvm = list(JVM)

    def command(self):
        settings = {
            # Spring's defaults, which the project eureka-server changes for a single server.
            "eureka.client.register-with-eureka": "true", "eureka.client.fetch-registry": "true",
            "eureka.server.use-read-only-response-cache": "true",
            # All servers are on one host, and call no other.
            "server.address": "127.0.0.1", "server.port": self.port, "eureka.server.my-url": url_of(self.port),
            "eureka.instance.hostname": "localhost", "eureka.instance.ip-address": "127.0.0.1",
            "spring.cloud.inetutils.ignored-interfaces": ".*", "spring.application.name": "eureka",
            # What the manual asks for.
            "eureka.client.service-url.defaultZone": ",".join(self.urls),
            "eureka.client.filter-only-up-instances": "false", **self.settings}
        return ["java", *self.jvm, "-jar", str(self.program), *(f"--{key}={value}" for key, value in settings.items())]

    def launch(self):
        self.logged_before = self.log.stat().st_size if self.log.exists() else 0
        super().launch()

    def ready(self):
        """Spring responds before it has copied the registry. Its log says when it has."""
        return super().ready() and b"Started Eureka Server" in self.log.read_bytes()[self.logged_before:]

    def preservation(self):
        """The figures of the dashboard: whether leases expire, the threshold, and the renewals of the last minute."""
        page = self.demand("GET", "/")
        expire, threshold, renewals = (
            re.search(rf"<td>{re.escape(name)}</td>\s*<td>(.*?)</td>", page)[1].replace(",", "")
            for name in ("Lease expiration enabled", "Renews threshold", "Renews (last min)"))
        return expire == "true", int(threshold), int(renewals)

    def history_of(self, name):
        """How many registrations and cancels of this id the server has carried out."""
        return self.demand("GET", "/lastn").count(f"({name})")


class Node(Requests, Musterd):
    ready_within = 60.0

    def __init__(self, directory, port):
        super().__init__(directory, port=port, options=["--config", str(directory / "musterd.toml")])

    def configure(self, settings):
        """A node that runs reads the settings again."""
        replace(self.directory / "musterd.toml",
                "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
        if self.started:
            self.signal(signal.SIGHUP)

    def java_peers(self):
        return self.document("/v1/peers").get("eureka_peers", [])
