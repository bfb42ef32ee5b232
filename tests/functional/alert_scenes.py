"""Real faults, one after the other, for the tests of what `muster status` and the console say about them."""
import contextlib
import http.server
import re
import signal
import tempfile
import threading
from datetime import date, timedelta
from pathlib import Path
from typing import NamedTuple

import cluster
import musterd
import releases
import wrong_clock
from consul_calls import Consul, consul_port
from muster_command import SECONDS, closed_url, path, register
from secured import Credentials

RULES = Path(__file__).resolve().parents[2] / "deploy/monitoring/alerts.yml"
# It takes a minute, and nodes repair it by themselves. tests/unit/app/status/alerts_test.cpp has it.
SHOWN = set(re.findall(r"alert: (\w+)", RULES.read_text(encoding="utf-8"))) - {"MusterRegistriesDiffer"}
# These are about another program.
SHOWN -= {"MusterSyncCopiesStale", "MusterSyncSkipsInstances", "MusterSyncPortNotNamed"}


class Scene(NamedTuple):
    node: musterd.Daemon  # the one to ask
    texts: list


def names_in(texts):
    return set(re.findall(r"Muster\w+", " ".join(texts)))


def break_snapshots(node):
    Path(node.data_dir).rename(f"{node.data_dir}.away")  # in one step, since the node writes meanwhile
    register(node, "more", "m1")


def accepts(node, token):
    assert node.get("/v1/whoami", Authorization=f"Bearer {token}").status == 200


def of_one_node():
    with tempfile.TemporaryDirectory() as folder:
        credentials = Credentials(Path(folder))
        credentials.certificate, credentials.key = credentials.authority.issue("node", days=13)
        config = (f'[rate_limits]\nwrites_per_second = 20\n[eureka]\npeers = ["{closed_url()}/eureka/"]\n'
                  '[access]\nanonymous_roles = ["read"]\n')
        node = cluster.Node(cluster.free_port(), config=config, credentials=credentials)
        try:
            node.start(wait_ready=False)
            yield Scene(node, ["MusterCertificateExpires", "has a certificate that expires soon",
                               "MusterJavaPeerBehind", "cannot send changes to a Eureka server"])
            token = credentials.token("shop", "read", f"expires:{date.today() + timedelta(days=9)}")
            musterd.eventually(SECONDS, lambda: accepts(node, token))
            yield Scene(node, ["MusterTokenExpires", "the token of shop expires at"])
            with node.connect(token=None) as connection:
                for _ in range(70):
                    connection.exchange("DELETE", path("a", "a"), {}, None)
            with node.connect() as connection:
                while connection.exchange("DELETE", path("a", "a"), {}, None).status != 429:
                    pass
            Path(credentials.tokens_file).write_text("not a token\n", encoding="ascii")
            node.write_config(config + "failures_per_minute = 61\n")
            yield Scene(node, ["MusterRequestsRefused", "MusterClientsThrottled", "MusterFileUnusable",
                               "cannot use its tokens file", "MusterConfigurationNotApplied", "needs a reload"])
        finally:
            node.clean()


def of_services():
    with musterd.Daemon() as node:
        fail_to_run(node, "payments", "p1")
        yield Scene(node, ["MusterServiceDown", "No instance is UP in payments"])
        for number in range(12):
            register(node, "orders", f"o{number}", address=f"10.{number}.0.1", lease={"interval_s": 1, "duration_s": 2})
        yield Scene(node, ["MusterInstancesPreserved", "No instance is UP and renews in orders, payments"])
    with musterd.Daemon() as node:
        for service in ("mail", "search"):
            register(node, service, "standby", metadata={"muster-reserve": "true"})
        fail_to_run(node, "mail", "m1")
        yield Scene(node, ["MusterServiceFailedOver", "Only the reserve is left in mail",
                           "MusterServiceOnReserve", "The reserve gets calls for search"])
        register(node, "job", "j1")
        node.delete(path("job", "j1"))
        yield Scene(node, ["MusterServiceStopped", "All instances have deregistered in job"])


@contextlib.contextmanager
def health_pages(hanging):
    """Yields the port of a server that does not respond to the paths in this set."""
    class Page(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path in hanging:
                with contextlib.suppress(OSError):
                    self.rfile.read()
                return
            self.send_response_only(204)
            self.end_headers()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def has_evidence(node, service, name, evidence):
    assert node.get(path(service, name)).json()["lease"]["evidence"] == evidence


def of_failing_checks():
    hanging = set()
    with (musterd.Daemon(config='[checks]\nallow = ["127.0.0.0/8"]\n') as node,
          health_pages(hanging) as shared_port, health_pages(hanging) as own_port):
        def add(service, name, port, page=None):
            register(node, service, name, address="127.0.0.1", port=port, lease=None,
                     check={"kind": "http", "path": f"/{page or name}", "interval_s": 1, "timeout_s": 1})
            musterd.eventually(SECONDS, lambda: has_evidence(node, service, name, "check_passed"))

        for name in ("w1", "w2", "w3"):
            add("web", name, shared_port)
        add("orders", "o1", own_port)
        hanging.update(("/w1", "/w2", "/o1"))
        yield Scene(node, ["MusterChecksTimeOut", "Checks time out in orders",
                           "MusterServiceMostlySilent", "Timeouts hide most instances of web"])
        hanging.clear()
        add("billing", "b1", own_port, page="o1")
        add("orders", "healthy", shared_port)
        musterd.eventually(SECONDS, lambda: has_evidence(node, "orders", "o1", "succeeded"))
        yield Scene(node, ["MusterAddressTaken", "may have taken the address of orders",
                           "orders o1 (by billing b1)"])


def fail_to_run(node, service, name, **fields):
    """As `muster register` does when its program fails."""
    register(node, service, name, **fields)
    assert node.delete(path(service, name) + "?reason=its%20program%20exited%20with%203").status < 300


def restart_later(node, seconds):
    """Restarts the node with a wall clock that is so far ahead of the true time."""
    node.stop()
    node.environment = wrong_clock.shifted(seconds)
    node.restart()


def of_lasting_problems():
    with cluster.Cluster(1) as (node,):
        restart_later(node, -4000)
        for service in ("mail", "orders"):
            for host in (4, 5):
                register(node, service, f"i{host}", address=f"10.0.1.{host}",
                         lease={"interval_s": 600, "duration_s": 9000})
            node.put(path(service, "i4") + "/drain", {"reason": "kernel update"})
        restart_later(node, 0)
        yield Scene(node, ["MusterDrainForgotten", "Host 10.0.1.4", "2 instances, drained by 127.0.0.1", "no end"])
        for _ in range(3):
            fail_to_run(node, "orders", "o6", metadata={"version": "3.2.0"})
        yield Scene(node, ["MusterInstanceFlapping", "o6 is flapping", "3.2.0; crashing since"])


def of_a_bad_release():
    with musterd.Daemon() as node:
        releases.start(node, "o1", "1.0")
        releases.start(node, "o2", "2.0")
        node.put(releases.SPLIT, {"shares": {"2.0": 5}})
        releases.fail_until([node], "failing")
        releases.report(node, "shop", ejected=["o2"])
        yield Scene(node, ["MusterVersionFails", "2.0 has failed", "MusterInstanceAvoided", "its caller avoids it"])


def of_a_full_node():
    with musterd.Daemon(config="[http]\nconnections = 32\n[v1]\nwatchers = 0\n") as node:
        with contextlib.ExitStack() as stack:
            for _ in range(40):
                stack.enter_context(node.connect()).exchange("GET", "/healthz", {}, None)
        yield Scene(node, ["MusterNodeFull", "reached http.connections"])
        node.get("/v1/watch")
        yield Scene(node, ["has refused watchers", "reached v1.watchers"])
        node.wait_for_log("warning .* it reached v1.watchers$")
    with musterd.Daemon(open_files=200) as node:
        with contextlib.ExitStack() as stack:
            for _ in range(150):
                stack.enter_context(node.connect()).exchange("GET", "/healthz", {}, None)
        yield Scene(node, ["MusterNodeFull", "reached its limit of open files"])
        node.wait_for_log("closed to admit new ones. Raise the limit of open files")


def of_near_limits():
    config = "[limits]\ninstances = 4\n[http]\nconnections = 32\n"
    with musterd.Daemon(config=config) as node, contextlib.ExitStack() as stack:
        for number in range(3):
            register(node, "orders", f"o{number}")
        for _ in range(24):
            stack.enter_context(node.connect()).exchange("GET", "/healthz", {}, None)
        yield Scene(node, ["MusterNodeNearLimit", "limits.instances, which is 4", "http.connections, which is 32"])
    with musterd.Daemon(open_files=200) as node, contextlib.ExitStack() as stack:
        for _ in range(100):
            stack.enter_context(node.connect()).exchange("GET", "/healthz", {}, None)
        yield Scene(node, ["is near a limit", "its limit of open files"])
    with musterd.Daemon(config='[memory]\nlimit_bytes = "1MiB"\n') as node:
        yield Scene(node, ["MusterMemoryFull", "nearly all of its memory limit of 1 MiB"])


def of_a_refused_registration():
    with musterd.Daemon(config='[consul]\nlisten = "127.0.0.1:0"\n') as node:
        Consul(consul_port(node), "127.0.0.2").register("<b>shop", 400, Check={"TCP": "127.0.0.2:1", "Interval": "9s"})
        yield Scene(node, ["MusterRegistrationRefused", '"<b>shop"', "from 127.0.0.2", "to checks.allow on all nodes"])


def of_a_request_for_keys():
    with musterd.Daemon(config='[consul]\nlisten = "127.0.0.1:0"\n') as node:
        Consul(consul_port(node)).get("kv/config/<b>shop")
        yield Scene(node, ["MusterConfigurationRequested", '127.0.0.1 asks for "config/<b>shop"', "Keep Consul"])


def of_a_cluster():
    nodes = cluster.Cluster(config="[snapshot]\nperiod_ms = 200\n")
    own, second, third = nodes
    third.config += "[lease]\nduration_s = 200\n"
    try:
        nodes.together(cluster.Node.start)
        nodes.wait_linked()
        break_snapshots(second)
        yield Scene(own, ["MusterSnapshotsFail", f"Node {second.address} cannot write its snapshots",
                          "MusterSettingsDiffer", f"Node {third.address} has a different configuration"])
        with third.frozen():
            yield Scene(own, ["MusterNodeDown", f"Node {third.address} is unreachable"])
        yield Scene(own, ["MusterNodeOverloaded", f"Node {third.address} is slow"])
        for node in (second, third):
            node.kill()
        yield Scene(own, ["MusterLinkMissing", "MusterNodeIsolated"])
        own.kill()
        own.restart(wipe=True, wait_ready=False)
        yield Scene(own, ["MusterUnavailable", f"Node {own.address} is not ready"])
    finally:
        nodes.clean()


class ShrinkingCluster(cluster.Cluster):
    """Its list of peers is in the configuration file."""

    def __init__(self, count):
        super().__init__(count)
        for node in self:
            node.options, node.config = [], self.list_of(self)

    @staticmethod
    def list_of(nodes):
        return f"[cluster]\npeers = {[node.address for node in nodes]}\n"

    def unlist_the_dead(self):
        for node in self.up:
            node.config = self.list_of(self.up)
            node.write_config(node.config)
            node.signal(signal.SIGHUP)


def of_a_removed_node():
    with ShrinkingCluster(2) as nodes:
        nodes[0].get("/v1/alerts")
        nodes[1].stop()
        nodes.unlist_the_dead()
        yield Scene(nodes[0], ["MusterNodesMissing", "The cluster has 1 of the 2 nodes"])


def of_damaged_data():
    with cluster.Cluster(1) as (node,):
        register(node, "orders", "o1")
        node.stop()
        newest = max(Path(node.data_dir).glob("snapshot-*[0-9]"))
        newest.write_bytes(b"damaged")
        node.restart(wait_ready=False)
        yield Scene(node, ["MusterDataDamaged", f"{newest.name}.damaged"])


ALL = (of_one_node, of_services, of_failing_checks, of_lasting_problems, of_a_full_node, of_near_limits, of_a_cluster,
       of_a_removed_node, of_damaged_data, of_a_request_for_keys, of_a_refused_registration, of_a_bad_release)
