#!/usr/bin/env python3
"""Goal: the examples of the README and of the manual's first pages work when they are copied.
Method: the test changes only addresses, ports and the heartbeat interval. It runs the curl lines in order, and each
program until it has registered and renewed. The Java example needs a JDK, so it runs only when it is named:
test_readme.py JavaExample."""
import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import muster_command
import musterd
from thin_clients import languages

PLAIN_HTTP = "docs/guides/plain-http.md"
CALM = r"\ANodes +(\d) of \1 ready.*\n(.+\n)*\nNothing (needs attention|is registered)"  # alerts come between
RUN_SECONDS = 300  # go compiles the example first, and its standard library on a fresh machine


def read(page):
    return Path(languages.ROOT, page).read_text(encoding="utf-8")


def blocks(page):
    """The fenced blocks as (language, text)."""
    return re.findall(r"^```(\w+)\n(.*?)^```$", read(page), re.MULTILINE | re.DOTALL)


def programs():
    """The examples as {language: text}. The one that uses muster's own client has the key `client`."""
    found = blocks("client/PLAIN-HTTP.md")
    return {"client" if text.startswith("import muster\n") else language: text for language, text in found}


def curl_lines(page):
    """The indented lines that call curl. A line that ends with a backslash is joined with the next one."""
    return re.findall(r"^ {4,}(curl .*)", read(page).replace("\\\n", " "), re.MULTILINE)


class ExampleTest(musterd.DaemonTest):
    def here(self, text):
        self.assertRegex(text, r"(localhost|127\.0\.0\.1):8761")
        return re.sub(r"(localhost|127\.0\.0\.1):8761", rf"\1:{self.daemon.port}", text)

    def replace_node_by_one_that_knows_only_an_earlier_cancel(self, example, target):
        example.send_signal(signal.SIGSTOP)
        self.daemon.stop()
        self.daemon.listen, self.daemon.data_dir = f"127.0.0.1:{self.daemon.port}", None
        self.daemon.start()
        self.expect(self.daemon.put(target, {"port": 9000, "incarnation": 1}), 201)
        self.expect(self.daemon.delete(target), 204)
        example.send_signal(signal.SIGCONT)

    def keeps_alive(self, instance_id, text, short, name, *command):
        """Runs an example until it has renewed its lease, also at a node that has missed its start, and after an
        earlier process whose clock was ahead. `short`: the interval in the example, and a shorter one for the test."""
        self.assertIn(short[0], text)
        path = os.path.join(self.daemon.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.here(text).replace(*short))
        target = f"/v1/services/orders/instances/{instance_id}"
        environment = {**os.environ, "GO111MODULE": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
        environment.setdefault("GOCACHE", os.path.join(languages.ROOT, "build", "go-cache"))
        if name.endswith(".go"):
            subprocess.run([*command, path], env=environment, check=True, timeout=RUN_SECONDS)
            command, path = (), path.removesuffix(".go")

        def renews(process, what, above=0):
            def renewed():
                self.assertIsNone(process.poll(), "it has ended")
                now = self.expect(self.daemon.get(target), 200).json()
                self.assertEqual(now["port"], 9000)
                self.assertGreater(now["incarnation"], above)
                self.assertGreater(now["lease"]["renewed_at"], now["updated_at"])
            musterd.eventually(RUN_SECONDS, renewed, what)

        with self.running([*command, path], environment) as process:
            renews(process, "its renewal")
            self.replace_node_by_one_that_knows_only_an_earlier_cancel(process, target)
            renews(process, "its return")
        for hours, end in enumerate((None, target, target + "?incarnation={}"), 1):
            ahead = time.time_ns() // 1_000_000 + hours * 3_600_000
            self.expect(self.daemon.put(target, {"port": 1, "incarnation": ahead}), 200)
            if end:
                self.expect(self.daemon.delete(end.format(ahead)), 204)
            with self.running([*command, path], environment) as process:
                renews(process, f"its renewal after the clock was set back, and the request DELETE {end}", above=ahead)

    @contextlib.contextmanager
    def running(self, command, environment):
        with open(os.path.join(self.daemon.folder, "example.log"), "w+", encoding="utf-8") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, env=environment)
            try:
                yield process
            except AssertionError as error:
                log.seek(0)
                raise AssertionError(f"{error}\nOutput:\n{log.read(1000)}") from error
            finally:
                process.kill()
                process.wait()


class CurlLines(ExampleTest):
    def setUp(self):
        self.restart()

    def run_lines(self, page, count):
        """Runs the `count` curl lines of a page, and returns what each printed."""
        lines = curl_lines(page)
        self.assertEqual(len(lines), count)
        printed = []
        for line in lines:
            arguments = shlex.split(self.here(line), comments=True)[1:]
            if "-N" in arguments:
                self.streams(arguments)
                continue
            done = subprocess.run(["curl", "--silent", "--show-error", "--fail-with-body", *arguments],
                                  capture_output=True, text=True, timeout=musterd.ANSWER_SECONDS, check=False)
            self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}")
            printed.append(done.stdout)
        return printed

    def streams(self, arguments):
        """A stream does not end, so curl is stopped once it has shown the first events."""
        with subprocess.Popen(["curl", "--silent", *arguments], stdout=subprocess.PIPE, text=True) as curl:
            self.assertIn("event: synced\n", iter(curl.stdout.readline, ""))
            curl.kill()

    def muster(self, line):
        done = subprocess.run([muster_command.binary(), *shlex.split(line), "--nodes", muster_command.url(self.daemon)],
                              capture_output=True, text=True, timeout=muster_command.SECONDS, check=False)
        self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def follow_guide(self, page):
        """Runs its lines that call the CLI, on two instances. The status must be calm afterwards.
        Splits need versions and callers, so test_release_guides.py runs those."""
        muster_command.register(self.daemon, "orders", "o1", address="127.0.0.7")
        muster_command.register(self.daemon, "orders", "o2")
        lines = re.findall(r"^ *\$ muster (?!split )(.*)", read(page).replace("10.0.0.", "127.0.0."), re.MULTILINE)
        printed = [self.muster(line) for line in (*lines, "status")]
        self.assertRegex(printed[-1], CALM)
        self.assertIn("Instances  2: 2 up\n", printed[-1])

    def test_the_readme_finds_what_it_registered(self):
        muster_command.register(self.daemon, "demo", "demo-1", port=9001)
        _, found, _ = self.run_lines("README.md", 3)
        self.assertEqual([(one["id"], one["port"]) for one in json.loads(found)["instances"]],
                         [("demo-1", 9001), ("mine", 8080)])
        self.assertRegex(self.muster("status"), CALM)

    def test_the_guide_to_plain_http_deregisters_and_leaves_no_alert(self):
        muster_command.register(self.daemon, "demo", "demo-1")
        events = json.loads(self.run_lines(PLAIN_HTTP, 11)[-2])["events"]
        self.assertEqual(events[-1]["cause"], "cancelled")
        self.assertRegex(self.muster("status"), CALM)

    def test_the_maintenance_of_a_host_drains_only_its_instances(self):
        self.follow_guide("docs/guides/host-maintenance.md")
        self.assertEqual([one["id"] for one in self.daemon.get("/v1/events?cause=drained").json()["events"]], ["o1"])

    def test_the_events_show_the_drain_of_a_deployment(self):
        self.follow_guide("docs/guides/deploying-services.md")
        instance, events = map(json.loads, self.run_lines("tests/functional/repository/recipes.md", 2))
        self.assertEqual(instance["status"], "UP")
        self.assertEqual([event["cause"] for event in events["events"][-2:]], ["drained", "undrained"])


class Programs(ExampleTest):
    def test_python(self):
        self.keeps_alive("py1", programs()["python"], ("sleep(10)", "sleep(.1)"), "orders.py", sys.executable)

    def test_node(self):
        self.keeps_alive("js1", programs()["js"], ("10_000", "100"), "orders.mjs", "node")

    def test_go(self):
        out = os.path.join(self.daemon.folder, "orders")
        self.keeps_alive("go1", programs()["go"], ("10 * time.Second", "time.Second / 10"), "orders.go", "go", "build", "-o", out)

    def test_client(self):
        """The example finds the service that deploy/quickstart runs."""
        self.expect(self.daemon.put("/v1/services/demo/instances/demo-1", {"port": 9001}), 201)
        environment = {**os.environ, "PYTHONPATH": os.path.join(languages.ROOT, "client", "python")}
        done = subprocess.run([sys.executable, "-c", self.here(programs()["client"])], capture_output=True, text=True,
                              env=environment, cwd=self.daemon.folder, timeout=RUN_SECONDS, check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "127.0.0.1 9001\n", ""))
        events = self.daemon.get("/v1/events?service=shop&id=shop-1").json()["events"]
        self.assertEqual((events[0]["cause"], events[-1]["cause"]), ("registered", "cancelled"))


class JavaExample(ExampleTest):
    def test_java(self):
        """`java` compiles a source file before it runs it."""
        self.keeps_alive("java1", programs()["java"], ("10_000", "100"), "Orders.java", "java")


if __name__ == "__main__":
    musterd.main(defaultTest=["CurlLines", "Programs"])
