#!/usr/bin/env python3
"""Goal: every example of the README works when it is copied.
Method: the test takes the examples from "Five minutes", and changes only the port of the node and the heartbeat
interval. It runs the curl lines in order, and each program until it has registered and renewed."""
import os
import re
import runpy
import shlex
import subprocess
import sys
import tempfile
import unittest

import cluster
import musterd
from thin_clients import languages

README = os.path.join(languages.ROOT, "README.md")
RUN_SECONDS = 300  # go compiles the example first, and its standard library on a fresh machine
BENCH = os.path.join(languages.ROOT, "tests", "bench")


def section():
    with open(README, encoding="utf-8") as file:
        return re.search(r"^## Five minutes\n(.*?)^## ", file.read(), re.MULTILINE | re.DOTALL).group(1)


def programs():
    """The examples as {language: text}. The one that uses muster's own client has the key `client`."""
    found = re.findall(r"^```(\w+)\n(.*?)^```$", section(), re.MULTILINE | re.DOTALL)
    return {"client" if text.startswith("import muster\n") else language: text for language, text in found}


def commands():
    """The indented lines. A line that ends with a backslash is joined with the next one."""
    outside = re.sub(r"^```.*?^```$", "", section(), flags=re.MULTILINE | re.DOTALL)
    lines = "\n".join(line[4:] for line in outside.splitlines() if line.startswith("    "))
    return lines.replace("\\\n", " ").splitlines()


class Picture(unittest.TestCase):
    def test_the_picture_shows_the_measured_figures(self):
        """If this fails, run tests/bench/chart.py."""
        with open(os.path.join(BENCH, "MEASURED.md"), encoding="utf-8") as table:
            drawn = runpy.run_path(os.path.join(BENCH, "chart.py"))["draw"](table.read())
        with open(os.path.join(BENCH, "measured.svg"), encoding="utf-8") as picture:
            self.assertEqual(picture.read(), drawn)


class Network(unittest.TestCase):
    def test_the_lines_put_a_node_on_the_network(self):
        with open(README, encoding="utf-8") as file:
            lines = re.search(r"^## Putting it on a network.*?```sh\n(.*?)```", file.read(), re.MULTILINE | re.DOTALL).group(1)
        lines = lines.replace("8761", str(cluster.free_port())).replace("$(hostname)", "localhost")
        path = os.path.dirname(os.path.abspath(musterd.binary())) + ":" + os.environ["PATH"]
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(["sh", "-ec", "trap 'kill $!' EXIT\n" + lines], cwd=folder, env={"PATH": path},
                                  capture_output=True, text=True, timeout=RUN_SECONDS, check=False)
        self.assertRegex(done.stdout, r'"instances":\[\{.*"id":"s1"', done.stderr)


class Readme(musterd.DaemonTest):
    def here(self, text):
        self.assertRegex(text, r"(localhost|127\.0\.0\.1):8761")
        return re.sub(r"(localhost|127\.0\.0\.1):8761", rf"\1:{self.daemon.port}", text)

    def test_each_curl_line_succeeds(self):
        lines = commands()
        self.assertGreater(len(lines), 7)
        for line in lines:
            arguments = shlex.split(self.here(line), comments=True)
            self.assertEqual(arguments.pop(0), "curl")
            if "-N" in arguments:
                self.streams(arguments)
                continue
            done = subprocess.run(["curl", "--silent", "--show-error", "--fail-with-body", *arguments], capture_output=True,
                                  text=True, timeout=musterd.ANSWER_SECONDS, check=False)
            self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}")

    def streams(self, arguments):
        """A stream does not end, so curl is stopped once it has shown the first events."""
        with subprocess.Popen(["curl", "--silent", *arguments], stdout=subprocess.PIPE, text=True) as curl:
            self.assertIn("event: synced\n", iter(curl.stdout.readline, ""))
            curl.kill()

    def keeps_alive(self, instance_id, text, short, name, *command):
        """Runs an example until it has renewed its lease. `short`: the interval in the example, and a shorter one for
        the test."""
        self.assertIn(short[0], text)
        path = os.path.join(self.daemon.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.here(text).replace(*short))
        target = f"/v1/services/orders/instances/{instance_id}"
        environment = {**os.environ, "GO111MODULE": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
        environment.setdefault("GOCACHE", os.path.join(languages.ROOT, "build", "go-cache"))
        with open(path + ".log", "w+", encoding="utf-8") as log:
            if name.endswith(".go"):
                subprocess.run([*command, path], env=environment, check=True, timeout=RUN_SECONDS, stderr=log)
                command, path = (), path.removesuffix(".go")
            process = subprocess.Popen([*command, path], stdout=log, stderr=log, env=environment)
            try:
                def instance():
                    self.assertIsNone(process.poll(), "it has ended")
                    reply = self.expect(self.daemon.get(target), 200)
                    return reply.json()

                def renewed():
                    now = instance()
                    self.assertGreater(now["lease"]["renewed_at"], now["registered_at"])
                first = musterd.eventually(RUN_SECONDS, instance, "its registration")
                self.assertEqual(first["port"], 9000)
                musterd.eventually(RUN_SECONDS, renewed, "its renewal")
            except AssertionError as error:
                log.seek(0)
                raise AssertionError(f"{error}\nOutput:\n{log.read(1000)}") from error
            finally:
                process.kill()
                process.wait()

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


if __name__ == "__main__":
    musterd.main()
