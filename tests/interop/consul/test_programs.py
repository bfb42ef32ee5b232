"""Goal: Consul's libraries, its command, Traefik, Prometheus and consul-template work with musterd.
Method: the real programs with their default settings, beside instances of the native API."""
import json
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from programs import CHECKS, PROGRAMS, Program, fetch, servers, traefik

# isort: split
import musterd
from check_targets import HttpTarget
from consul_calls import Consul
from musterd import eventually

LIBRARIES = servers.CACHE / "consul-libraries"


def run(*words, code=0):
    done = subprocess.run(words, capture_output=True, text=True, timeout=60, check=False,
                          env={**os.environ, "CHECKPOINT_DISABLE": "1"})
    assert done.returncode == code, done
    return done.stdout + done.stderr


class ProgramsTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(musterd.Daemon("--consul-listen", "127.0.0.1:8500", config=CHECKS))

    def register(self, service, name, **fields):
        path = f"/v1/services/{service}/instances/{name}"
        self.assertEqual(self.node.put(path, {"lease": {"duration_s": 600}, **fields}).status, 201)
        return path


class Libraries(ProgramsTest):
    def expect_story(self, *words):
        """The program registers, passes its TTL twice, enters maintenance and deregisters. After each step it prints
        whether a blocking query has got a greater index, and the states. At last it prints an instance of `native`."""
        self.register("native", "a", address="192.0.2.9", port=81)
        self.assertEqual(run(*words).splitlines(), [
            "true critical", "true passing", "false passing", "true passing critical", "true", "192.0.2.9 81"])

    def test_go(self):
        self.expect_story(LIBRARIES / "go-program")

    def test_python(self):
        self.expect_story(LIBRARIES / "python/bin/python", "-B", Path(__file__).parent / "python/program.py")

    def test_node(self):
        self.expect_story("node", LIBRARIES / "program.js")


class Command(ProgramsTest):
    def test_it_registers_lists_and_drains(self):
        def consul(line, **named):
            return run(PROGRAMS / "consul", *line.split(), **named)
        service_file = self.folder / "db.json"
        service_file.write_text(json.dumps({"service": {"name": "db", "port": 5432, "tags": ["main"],
                                                        "check": {"ttl": "1h", "status": "passing"}}}))
        consul(f"services register {service_file}")
        consul("services register -name=web -port=80 -meta=a=b")
        self.assertEqual(consul("catalog services -tags").split(), ["db", "main", "web"])
        self.assertIn("127.0.0.1", consul("catalog nodes"))
        self.assertEqual(consul("catalog datacenters"), "dc1\n")
        consul("maint -enable -service=db -reason=disk")
        self.assertRegex(consul("maint"), r"ID: +db\s+Reason: +disk")
        self.assertEqual(json.loads(consul("watch -type=service -service=db -passingonly=true")), [])
        consul("maint -disable -service=db")
        self.assertEqual(len(json.loads(consul("watch -type=service -service=db -passingonly=true"))), 1)
        consul("services deregister -id=web")
        self.assertEqual(consul("catalog services"), "db\n")
        self.assertIn("response code: 501", consul("kv get a", code=1))


class Readers(ProgramsTest):
    def test_they_follow_a_drain_and_the_maintenance_of_one_of_two_hosts_with_one_id(self):
        targets = {number: self.enterContext(HttpTarget(address=f"127.0.0.{number}")) for number in (2, 3, 4)}
        for number, target in targets.items():
            target.response = b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 1\r\n\r\n%d" % number
            if number < 4:
                Consul(8500, target.address).register("web", Port=target.port)
        native = self.register("web", "n", address="127.0.0.4", port=targets[4].port)
        idle = self.enterContext(HttpTarget(address="127.0.0.5"))  # nobody may list or call it
        self.register("web", "idle", address=idle.address, port=idle.port, metadata={"weight": "0"})
        self.register("prod@@shop@@providers:stock:", "odd", address=idle.address, port=idle.port, status="DOWN")
        proxy = self.enterContext(traefik(self.folder))
        prometheus, rendered = self.start_prometheus(), self.start_template()

        def expect(*numbers):
            scraped = json.loads(fetch(prometheus.port, "/api/v1/targets"))["data"]["activeTargets"]
            passing = [one["discoveredLabels"]["__address__"] for one in scraped
                       if one["discoveredLabels"]["__meta_consul_health"] == "passing"]
            wanted = [f"127.0.0.{number}:{targets[number].port}" for number in numbers]
            self.assertCountEqual(passing, wanted)
            self.assertCountEqual(rendered.read_text().split() if rendered.exists() else [], wanted)
            self.assertEqual({int(fetch(proxy.port, "/", "web")) for _ in range(6)}, set(numbers))
        eventually(90, lambda: expect(2, 3, 4))
        self.node.put(native + "/drain")
        Consul(8500, "127.0.0.3").put("agent/service/maintenance/web?enable=true")
        eventually(90, lambda: expect(2))
        self.assertIn("muster_consul_unsupported_total 0", self.node.get("/metrics").text)

    def start_prometheus(self):
        config = self.folder / "prometheus.yml"
        config.write_text("scrape_configs: [{job_name: all, consul_sd_configs: [{server: 'localhost:8500'}]}]")
        return self.enterContext(Program(self.folder, "prometheus", [
            PROGRAMS / "prometheus", f"--config.file={config}", f"--storage.tsdb.path={self.folder}/data",
            "--web.listen-address=127.0.0.1:{port}"], "/-/ready"))

    def start_template(self):
        template, rendered = self.folder / "template", self.folder / "rendered"
        template.write_text("{{range services}}{{range service .Name}}{{.Address}}:{{.Port}} {{end}}{{end}}")
        program = self.enterContext(Program(self.folder, "consul-template", [
            LIBRARIES / "consul-template", f"-template={template}:{rendered}"]))
        self.addCleanup(program.process.send_signal, signal.SIGINT)  # it does not end with SIGTERM
        return rendered


if __name__ == "__main__":
    unittest.main(verbosity=2)
