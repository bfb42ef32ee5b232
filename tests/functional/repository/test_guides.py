#!/usr/bin/env python3
"""Goal: the guides work one after the other on one cluster, and their commands print what they show.
Method: takes the files and commands from the pages, and does by itself only what their prose asks for, such as copying
a file or restarting a node. The hosts 10.0.0.N become 127.10.0.N, each with its own folder. Requests come from
127.0.0.1, which is outside that network, as on a node's own host. Output is compared as for the tutorial."""
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from repository.test_readme import CALM
from repository.test_tutorial import ROOT, matches

HOSTS = ("127.10.0.1", "127.10.0.2", "127.10.0.3")
PORTS = {port: str(cluster.free_port()) for port in ("8761", "8771", "8500", "8600", "5432", "8080")}
LOOKS = re.compile(r"muster (nodes|instances|why|whoami)\b|^dig ")
TOKEN_ID = r"\b[0-9a-f]{12}\b"
INDENTED = r"(?:^ {4}.*\n)+"
SECONDS = 90
RECIPES = Path(__file__).resolve().with_name("recipes.md")
DNS, TAGS = "finding-by-dns#Turn it on", "finding-by-dns#Reach one instance by a tag"


def page(name: str) -> str:
    """The text of a guide. With a name such as `backups#Restore`, it is only that section. The name `recipes` stands
    for the tests' own commands."""
    name, _, heading = name.partition("#")
    text = (RECIPES if name == "recipes" else ROOT / "docs" / "guides" / f"{name}.md").read_text(encoding="utf-8")
    if heading:
        text = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    text = text.replace("10.0.0.", "127.10.0.").replace("0a000005.addr", "7f0a0005.addr")
    return re.sub("|".join(PORTS), lambda port: PORTS[port[0]], text)


def blocks(name: str, language: str) -> list[str]:
    found = re.findall(rf"^ *```{language}\n(.*?)^ *```$", page(name), re.MULTILINE | re.DOTALL)
    assert found, f"{name}.md has no block of {language}"
    return [textwrap.dedent(block) for block in found]


def steps(name: str) -> list[tuple[str, str]]:
    """Each command, with the output below it."""
    lines = "".join(blocks(name, "console")).replace("\\\n", "")
    return re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", lines, re.MULTILINE)


def anonymous(output: str) -> str:
    return re.sub(TOKEN_ID, "ID", re.sub(rf"[\d.]+:{PORTS['8761']}", "NODE", output))


class GuideNode(musterd.Daemon):
    """Runs the guide's own command."""

    def __init__(self, guides: "Guides", host: str) -> None:
        super().__init__()
        self.guides, self.host = guides, host

    def command(self) -> list[str]:
        return shlex.split(self.guides.at(self.host, blocks("cluster", "sh")[1].replace(HOSTS[0], self.host)))

    def whole_environment(self) -> dict[str, str]:
        return self.guides.environment

    def page(self, path: str) -> str | None:
        with contextlib.suppress(AssertionError):
            return self.guides.shell(self.guides.curl(self.host, path))
        return None


class Guides(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {"PATH": f"{Path(musterd.binary()).resolve().parent}:{os.environ['PATH']}",
                            "HOME": str(self.folder)}
        self.nodes: dict[str, GuideNode] = {}

    def at(self, host: str, text: str) -> str:
        return re.sub(r"/etc/muster|/var/lib/muster", rf"{self.folder / host}\g<0>", text).replace("0.0.0.0", host)

    def shell(self, lines: str, code: int = 0, host: str = HOSTS[0]) -> str:
        done = subprocess.run(["bash", "-ec", self.at(host, lines)], cwd=self.folder, env=self.environment,
                              capture_output=True, text=True, timeout=SECONDS, check=False)
        self.assertEqual(done.returncode, code, f"{lines}\n{done.stdout}{done.stderr}")
        return done.stdout

    def soon(self, command: str, pattern: str = ".*", code: int = 0) -> None:
        musterd.eventually(cluster.LINKED_SECONDS, lambda: self.assertRegex(self.shell(command, code), pattern),
                           command)

    def spawn(self, command: str) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen(shlex.split(command), cwd=self.folder, env=self.environment))
        self.addCleanup(process.kill)
        return process

    def check(self, command: str, shown: str) -> None:
        def compare() -> None:
            printed = self.shell(command)
            self.assertTrue(matches(anonymous(shown), anonymous(printed)),
                            f"$ {command}\n{printed}\nThe guide shows:\n{shown}")
        musterd.eventually(cluster.LINKED_SECONDS if LOOKS.search(command) else 0, compare, "the output")

    def follow(self, name: str, token: str = "") -> None:
        for command, shown in steps(name):
            if command.startswith("export "):
                self.environment.update(re.findall(r"(\w+)=(\S+)", self.at(HOSTS[0], command)))
            else:
                self.check(f"MUSTER_TOKEN_FILE=~/{token}.token {command}" if token else command, shown)

    def curl(self, host: str, path: str, token: str = "$MUSTER_TOKEN_FILE") -> str:
        return f'curl -fsS --cacert $MUSTER_CA_FILE -u ":$(cat {token})" https://{host}:{PORTS["8761"]}{path}'

    def copy(self, *names: str) -> None:
        for host in HOSTS[1:]:
            self.shell("mkdir -p /etc/muster", host=host)
            for name in names:
                shutil.copy(self.at(HOSTS[0], f"/etc/muster/{name}"), self.at(host, "/etc/muster"))

    def configure(self, name: str) -> None:
        settings, = blocks(name, "toml")
        for host in HOSTS:
            with open(self.at(host, "/etc/muster/musterd.toml"), "a", encoding="utf-8") as file:
                file.write(self.at(host, settings).replace('"127.0.0.1:', f'"{host}:'))

    def reload(self, new_value: str) -> None:
        for host, node in self.nodes.items():
            node.signal(signal.SIGHUP)
            self.soon(self.curl(host, "/v1/node"), new_value)

    def start(self, host: str) -> None:
        self.nodes[host] = GuideNode(self, host)
        self.addCleanup(self.nodes[host].clean)
        self.nodes[host].launch()

    def stop(self, host: str) -> None:
        self.nodes[host].stop()

    def wait_for_links(self) -> None:
        def linked() -> None:
            for host in HOSTS:
                peers = json.loads(self.shell(self.curl(host, "/v1/peers")))["peers"]
                self.assertEqual([peer["linked"] and peer["ready"] for peer in peers], [True, True])
        musterd.eventually(cluster.LINKED_SECONDS, linked, "the links")

    def run_a_cluster(self) -> None:
        self.shell(blocks("cluster", "sh")[0])
        self.copy("node.pem", "node.key", "secret", "tokens")
        self.configure("cluster")
        for host in HOSTS:
            self.start(host)
        self.follow("cluster")
        self.wait_for_links()

    def give_access(self) -> None:
        self.shell("".join(blocks("access", "sh") + blocks("monitoring", "sh")))
        self.copy("tokens")
        for host in HOSTS:
            self.soon(self.curl(host, "/metrics", "~/prometheus.token"), "muster_ready 1")
        self.follow("access")
        names = re.findall(r"^[\w-]+", self.shell("cat /etc/muster/tokens"), re.MULTILINE)
        self.assertCountEqual(names, set(names), "two guides make a token of the same name")

    def register_a_database(self) -> None:
        self.enterContext(socket.create_server(("127.10.0.5", int(PORTS["5432"]))))
        self.configure("checks")
        self.reload("127.10.0.0/16")
        (self.folder / "databases.json").write_text(blocks("checks", "json")[0], encoding="utf-8")
        self.follow("checks")
        for host in HOSTS:
            self.soon(self.curl(host, "/v1/services/db"), '"id":"d1"')
        self.soon("MUSTER_TOKEN_FILE=~/pay.token muster status", "Nothing is registered that your token may read")

    def restart_one_by_one(self) -> None:
        for host in HOSTS:
            self.stop(host)
            self.start(host)
            self.wait_for_links()

    def turn_dns_on(self) -> None:
        self.configure(DNS)
        self.restart_one_by_one()
        self.follow(DNS)

    def tag_the_databases(self) -> None:
        self.enterContext(socket.create_server(("127.10.0.6", int(PORTS["5432"]))))
        self.configure(TAGS)
        self.restart_one_by_one()
        (self.folder / "databases.json").write_text(blocks(TAGS, "json")[0], encoding="utf-8")
        self.follow(TAGS)

    def register_applications(self) -> None:
        for line in blocks("registering-any-application", "sh")[0].splitlines():
            address, = re.findall(r"--address (\S+)", line)
            server = f"{sys.executable} -m http.server -b {address} {PORTS['8080']}"
            self.spawn("env MUSTER_TOKEN_FILE=shop.token " + line.replace("./server", server))
        self.follow("registering-any-application")
        self.shell("MUSTER_TOKEN_FILE=~/pay.token muster instances orders", code=4)

    def deploy_and_maintain(self) -> None:
        self.shell("cp /etc/muster/node.pem .")
        self.environment["TOKEN"] = self.shell("cat ~/shop-ci.token").strip()
        for name in ("deploying-services#Replace one instance after the other", "recipes#Drain with curl",
                     "recipes#Lower a weight"):
            self.follow(name, token="shop-ci")
        self.follow("host-maintenance", token="alice")

    def change_a_setting(self) -> None:
        self.configure("reloading")
        self.follow("reloading")
        self.reload("debug")

    def rotate_a_token(self) -> None:
        old, = re.findall(TOKEN_ID, self.shell("musterd token list --file /etc/muster/tokens | grep -w pay"))
        for command, shown in steps("rotating-credentials"):
            self.check(re.sub(TOKEN_ID, old, command), shown)
        self.copy("tokens")
        for host in HOSTS:
            self.soon(self.curl(host, "/v1/services", "~/pay-new.token"))
            self.soon(self.curl(host, "/v1/services", "~/pay.token") + " 2>&1", "401", code=22)

    def save_and_try_a_backup(self) -> None:
        save, = re.findall(INDENTED, page("backups#Save"), re.MULTILINE)
        counts = "".join(blocks("backups#Save", "text")[0].splitlines(keepends=True)[1:])
        printed = self.shell(save)
        self.assertTrue(matches(f"…\n… is a valid snapshot.\n{counts}", printed), printed)
        commands, shown = zip(*steps("recipes#Try a backup"), strict=True)
        self.check("\n".join(("trap 'kill $(jobs -p) 2>&- || true' EXIT", "BACKUP=$(ls backup/*)", *commands)),
                   "".join(shown))

    def lose_all_disks(self) -> None:
        restore, = re.findall(INDENTED, page("backups#Restore"), re.MULTILINE)
        for host in HOSTS:
            self.stop(host)
        for host in HOSTS:
            shutil.rmtree(self.at(host, "/var/lib/muster"))
            self.shell(f"DATA=/var/lib/muster BACKUP=$(ls backup/*); mkdir $DATA\n{restore}", host=host)
            self.start(host)
        self.wait_for_links()
        _apply, *lookups = steps(TAGS)
        for command, shown in lookups:
            self.check(command, shown)

    def test_each_guide_works_after_those_before_it_and_leaves_no_alert(self) -> None:
        for guide in (self.run_a_cluster, self.give_access, self.register_a_database, self.turn_dns_on,
                      self.tag_the_databases, self.register_applications, self.deploy_and_maintain,
                      self.change_a_setting, self.rotate_a_token, self.save_and_try_a_backup, self.lose_all_disks):
            guide()
            self.soon("muster status", CALM)


if __name__ == "__main__":
    musterd.main()
