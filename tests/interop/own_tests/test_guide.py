"""Goal: the examples of docs/guides/testing-your-application.md work when they are copied.
Method: takes the commands and files from the page, and runs them with bash and JUnit. The environment has a wrong
MUSTER_CONFIG, which must not reach the node of the fixture. The node of the compose file runs as a process, with the
image's scripts. JAVA_LIBRARIES is the folder with the libraries of pom.xml."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "functional"))

import musterd
from repository.test_tutorial import ROOT, matches, steps

PAGE = (ROOT / "docs/guides/testing-your-application.md").read_text(encoding="utf-8")
SECONDS = 300
SMALL_JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m")
APPLICATION = "@org.springframework.boot.autoconfigure.SpringBootApplication public class Shop {}"


def section(heading):
    return PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)


def portless(text):
    return re.sub(r"port=\d+", "port=N", text)


class Guide(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {"PATH": f"{Path(musterd.binary()).resolve().parent}:{os.environ['PATH']}"}

    def run_here(self, *command):
        done = subprocess.run(command, cwd=self.folder, env=self.environment, capture_output=True, text=True,
                              timeout=SECONDS, check=False)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def follow(self, heading):
        commands, shown = zip(*steps(section(heading)), strict=True)
        printed = self.run_here("bash", "-ec", "\n".join(("trap 'kill $(jobs -p) 2>&- || true' EXIT", *commands)))
        self.assertTrue(matches(portless("".join(shown)), portless(printed)), printed)

    def test_the_commands(self):
        self.follow("From any language")

    def test_the_log_has_the_ports_of_the_other_clients(self):
        rows = re.findall(r"^\| \w+ \| `(--.*?)` \| `(.*?)` \|$", PAGE, re.MULTILINE)
        self.assertEqual(len(rows), 3)
        node = self.enterContext(musterd.Daemon(*(word for flag, _ in rows for word in flag.split())))
        for _, logged in rows:
            node.wait_for_log(re.sub(r"\d+", r"[1-9]\\d+", logged))

    def test_junit_and_spring(self):
        sources = dict(zip(("MusterNode.java", "ShopTest.java", "Shop.java"), (*blocks("java"), APPLICATION),
                           strict=True))
        for name, text in sources.items():
            (self.folder / name).write_text(f"package shop;\n{text}", encoding="utf-8")
        self.environment.update(MUSTER_CONFIG="missing.toml", SPRING_APPLICATION_NAME="shop", PATH=os.pathsep.join(
            (self.environment["PATH"], os.environ["PATH"])))
        libraries = f".:{os.environ['JAVA_LIBRARIES']}/*"
        self.run_here("javac", *(f"-J{option}" for option in SMALL_JVM), "-proc:none", "-cp", libraries, "-d", ".",
                      *sources)
        printed = self.run_here("java", *SMALL_JVM, "-cp", libraries, "org.junit.platform.console.ConsoleLauncher",
                                "execute", "--select-class", "shop.ShopTest")
        self.assertRegex(printed, r"\b1 tests successful")
        self.assertRegex(printed, r"deregister +status: 200")

    def test_the_node_of_the_compose_file_becomes_healthy(self):
        service = yaml.safe_load(*blocks("yaml"))["services"]["muster"]
        self.environment.update(service["environment"], MUSTER_LISTEN="0.0.0.0:0", MUSTER_DATA_DIR="data")
        node = self.enterContext(subprocess.Popen(["sh", ROOT / "deploy/image/muster-entrypoint", *service["command"]],
                                                  cwd=self.folder, env=self.environment, stderr=subprocess.DEVNULL))
        self.addCleanup(node.kill)
        _, check = service["healthcheck"]["test"]
        musterd.eventually(musterd.START_SECONDS, lambda: self.assertEqual(
            self.run_here("bash", ROOT / "deploy/image" / check, str(node.pid)), "ready\n"), "its health")


if __name__ == "__main__":
    musterd.main()
