"""Goal: the Java clients that refuse an incomplete document work with their default settings.
Method: Orbitz's, kiwiproject's and Micronaut's clients run with two instances, and with twenty, in one JVM."""
import subprocess
import tempfile
import unittest
from pathlib import Path

from programs import Program, fetch, servers

# isort: split
import musterd
from consul_calls import Consul
from musterd import eventually

COUNTS = (2, 20)


def java(build: str, *arguments: int) -> list[str]:
    place = servers.CACHE / "consul-java" / build
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{place}/classes:{place}/lib/*",
            "muster.interop.Program", *map(str, arguments)]


class Java(unittest.TestCase):
    def setUp(self) -> None:
        self.node = self.enterContext(musterd.Daemon("--consul-listen", "127.0.0.1:8500"))

    def tearDown(self) -> None:
        self.assertIn("muster_consul_unsupported_total 0", self.node.get("/metrics").text)

    def test_orbitz_and_kiwiproject(self) -> None:
        for build in "orbitz", "kiwiproject":
            for count in COUNTS:
                done = subprocess.run(java(build, count), capture_output=True, text=True, timeout=300, check=False)
                self.assertEqual(done.returncode, 0, f"{build} with {count}: {done.stdout}{done.stderr}")

    def run_micronaut(self, ports: range) -> None:
        folder, consul = Path(self.enterContext(tempfile.TemporaryDirectory())), Consul(8500)

        def expect_calls(wanted: range) -> None:
            eventually(150, lambda: self.assertEqual({int(fetch(ports[-1], "/call")) for _ in ports}, set(wanted)))

        with Program(folder, "micronaut", java("micronaut", *ports), "/port", ports[-1]):
            expect_calls(ports)
            self.assertEqual(fetch(ports[-1], "/documents"), "7")
            first, = (name for name, one in consul.get("agent/services").json().items() if one["Port"] == ports[0])
            consul.put(f"agent/service/maintenance/{first}?enable=true")
            expect_calls(ports[1:])
        self.assertEqual(consul.get("agent/services").json(), {})

    def test_micronaut_beside_a_failed_instance_whose_name_does_not_resolve(self) -> None:
        Consul(8500, "127.0.0.2").register("books", Address="pod.invalid", Port=1, Check={"TTL": "1h"})
        for count in COUNTS:
            self.run_micronaut(range(9000, 9000 + count))


if __name__ == "__main__":
    unittest.main(verbosity=2)
