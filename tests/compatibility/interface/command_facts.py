"""Finds the words, options, exit codes and JSON fields of the command `muster` that lies beside the daemon."""
import contextlib
import itertools
import json
import os
import re
import signal
import socket
import subprocess

import guarded
import musterd
import nacos_port
from event_stream import Watcher
from guarded import ELSEWHERE
from json_facts import json_facts
from muster_command import SECONDS, Running, binary, closed_url, register, url

# The fields whose values the command chooses. openapi.txt has the values that it passes on from the API.
FIXED = ("dry_run", "event", "reached", "result")
# In this order, each with --json.
COMMANDS = """
status
nodes
diff
whoami
services
instances orders
why orders a
events orders --limit 1
wait orders --up 2
wait orders --up 9 --timeout 0s
drain orders a --reason disk --for 1h --by me --dry-run
drain orders a --reason disk --for 1h --by me
drain orders --reason all --dry-run
drain orders --reason all --force
undrain orders b
weight orders b 50
weight orders b --reset
cancel orders a
why orders a --nodes NODE
instances --drained
preservation list
preservation release service silent --dry-run
preservation release service silent
register shop --port 80 --id a --address 192.0.2.1 --zone a --meta k=v --lease 30s --dry-run -- true
register shop --port 80 --id a --secure --dry-run
"""
FAILURES = """
why orders unknown
drain unknown --reason none
cancel orders b
preservation release service unknown
unknown
why orders
status --nodes CLOSED
register shop --port PORT --id a -- false
register shop --port PORT --id a -- /no/such/program
register shop --port PORT --id a -- /dev/null
"""


def section(text, title):
    """The terms of a section of a help text, with their meanings."""
    lines = re.sub(r"\n {3,}", " ", text.partition(f"\n{title}:\n")[2].partition("\n\n")[0])
    return re.findall(r"^  (\S.*?)  +(.*)$", lines, re.MULTILINE)


class Command:
    def __init__(self, daemon):
        self.daemon, self.facts = daemon, set()
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
        self.environment = {**inherited, "MUSTER_NODES": url(daemon), "MUSTER_TOKEN": daemon.admin}
        self.placeholders = {"NODE": url(daemon), "CLOSED": closed_url(), "PORT": closed_url().rpartition(":")[2]}

    def words(self, line):
        return [self.placeholders.get(word, word) for word in line.split()]

    def run(self, line, **variables):
        return subprocess.run([binary(), *self.words(line)], env={**self.environment, **variables}, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=SECONDS, check=False)

    def add_objects(self, line, objects):
        for one in objects:
            self.facts.update(json_facts(f"muster {line}", one, FIXED.__contains__))

    def add_result(self, line):
        words, dashes, program = line.partition(" -- ")
        done = self.run(f"{words} --json{dashes}{program}")
        self.facts.add((f"muster {line}", f"exit={done.returncode}"))
        self.add_objects(line, map(json.loads, done.stdout.splitlines()))

    @contextlib.contextmanager
    def running(self, line):
        running = Running(self.words(line), self.environment)
        try:
            yield running
        finally:
            running.end()

    def add_help(self):
        text = self.run("--help").stdout
        self.facts.update(("muster", term.split()[0]) for title in ("Options", "Environment")
                          for term, _ in section(text, title))
        self.facts.add(("muster --version", f"exit={self.run('--version').returncode}"))
        for name, _ in section(text, "Commands"):
            facts = argument_facts(name, self.run(f"help {name}").stdout)
            self.facts.update((f"muster {name}", fact) for fact in facts)


def argument_facts(command, text):
    """Arguments without a name have their position. All that are required are one fact."""
    usage = re.search(rf"^Usage: muster {command}(.*)$", text, re.MULTILINE)[1]
    required = re.sub(r"\[.*?\]", "", usage)
    arguments = section(text, "Arguments")
    positions = itertools.count(1)
    names = {term: term.split()[0] if term[0] == "-" else f"#{next(positions)}" for term, _ in arguments}
    yield "needs=" + ",".join(sorted(name for term, name in names.items() if re.search(rf" {term}\b", required)))
    if "[-- COMMAND" in usage:
        yield "--"
    for term, meaning in arguments:
        yield names[term] + ("=VALUE" if " " in term else "")
        if meaning.endswith("; repeatable"):
            yield f"{names[term]}..."
        for choices in re.findall(r"\((\w+(?:, \w+)+)\)", meaning):
            yield from (f"{names[term]}={choice}" for choice in choices.split(", "))


def wait_for(running, is_wanted):
    def printed():
        assert any(map(is_wanted, running.objects())), running.text() + running.text("err")
    musterd.eventually(SECONDS, printed, "the output")


def add_watches(command):
    register(command.daemon, "watched", "a", address=ELSEWHERE, port=80)
    with command.running("watch watched --json") as watch, command.running("watch watched -- cat") as lists:
        for running in (watch, lists):
            wait_for(running, bool)
        command.add_result("watchers watched")
        command.daemon.delete("/v1/services/watched/instances/a")
        wait_for(watch, lambda change: not change.get("instance"))
        command.add_objects("watch watched", watch.objects())
        command.add_objects("watch watched -- cat", lists.objects()[:1])


def add_registration(command):
    port = int(command.placeholders["PORT"])
    line = "register shop --port PORT --id b --drain 1s"
    with command.running(f"{line} --json") as running:
        def reaches(event):
            wait_for(running, lambda one: one.get("event") == event)
        reaches("starting")
        with socket.create_server(("127.0.0.1", port)):
            reaches("up")
        reaches("down")
        with socket.create_server(("127.0.0.1", port)):
            wait_for(running, lambda _: running.objects()[-1]["event"] == "up")
            running.process.send_signal(signal.SIGTERM)
            command.facts.add((f"muster {line}", f"exit={running.process.wait(SECONDS)}"))
        # Warnings come only on a busy machine.
        command.add_objects(line, [one for one in running.objects() if one["event"] != "warning"])


def add_commands_since_0_3(command):
    host = {"serviceName": "Door", "ip": ELSEWHERE, "port": 1, "enabled": "false", "accessToken": command.daemon.admin,
            "metadata": "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000"}
    nacos_port.request(command.daemon, "POST", nacos_port.INSTANCE, host)
    for line in ("enable door --dry-run", "enable door", "why door", "retire door", "retire watched",
                 f"retire --node {ELSEWHERE}:8761"):
        command.add_result(line)


def add_commands_since_0_4(command):
    command.placeholders["BACKUP"] = os.path.join(command.daemon.folder, "backup")
    for name in "ab":
        register(command.daemon, "owned", name, address=ELSEWHERE, port=80)
    for line in ("drain owned a --owner hosts --reason disk --for 1h", "drain owned a --owner deploy --reason new",
                 "why owned a", "instances owned --drained", "undrain owned a --owner hosts --dry-run",
                 "undrain owned a --owner hosts", "undrain owned a", "snapshot save BACKUP"):
        command.add_result(line)


def add_commands_since_0_5(command):
    register(command.daemon, "told", "a", address=ELSEWHERE, port=80)
    for line in ("drain told a --reason disk --force", "undrain told a", "history told --since 1h",
                 "events told --cause drained"):
        command.add_result(line)


def add_commands_since_0_6(command):
    """An instance flaps and has a caller, another is DOWN, a host is drained, and a service needs its reserve."""
    daemon = command.daemon
    for version in "1222":
        register(daemon, "flaps", "a", address=ELSEWHERE, port=80, metadata={"version": version})
        daemon.delete("/v1/services/flaps/instances/a?reason=its%20program%20exited%20with%203")
    register(daemon, "flaps", "a", address=ELSEWHERE, port=80, metadata={"version": "2"})
    register(daemon, "flaps", "b", address=ELSEWHERE, port=82, status="DOWN")  # so that the service is troubled
    for name, status in (("a", "UP"), ("b", "DOWN")):
        register(daemon, "degraded", name, address=ELSEWHERE, port=81, status=status)
    register(daemon, "spare", "a", address="192.0.2.98", port=80)
    register(daemon, "spare", "b", address="192.0.2.99", port=80, metadata={"muster-reserve": "true"})
    headers = {"Authorization": f"Bearer {daemon.admin}", "Muster-Caller": "told"}
    with Watcher(daemon.port, "flaps", headers=headers) as watcher:
        watcher.synced()
        for line in ("why flaps a", "watchers flaps", "why spare b", "drain --host 192.0.2.98 --reason disk --force",
                     "instances spare", "status --nodes NODE", "history flaps --problems", "history flaps --all",
                     "history flaps --since 2h --until 1h", "events flaps --since 1h", "events flaps --until 1h"):
            command.add_result(line)


def fill(daemon):
    """Registers `orders`, and a service whose instances all stop renewing."""
    for name in "ab":
        register(daemon, "orders", name, address=ELSEWHERE, port=80, zone="a", metadata={"version": "1"})
    for number in range(1, 13):
        register(daemon, "silent", f"i{number}", address=f"192.0.2.{number}", lease={"interval_s": 1, "duration_s": 4})

    def preserved():
        scopes = daemon.get("/v1/self-preservation").json()["scopes"]
        assert any(one["kind"] == "service" and one["preserved"] for one in scopes), scopes
    musterd.eventually(SECONDS, preserved, "a preservation")


def command_facts():
    with guarded.daemon(nacos_port.CONFIG) as daemon:
        command = Command(daemon)
        command.add_help()
        fill(daemon)
        for line in COMMANDS.strip().splitlines():
            command.add_result(line)
        for line in FAILURES.strip().splitlines():
            command.facts.add((f"muster {line}", f"exit={command.run(line).returncode}"))
        command.facts.add(("muster status (no token)", f"exit={command.run('status', MUSTER_TOKEN='').returncode}"))
        add_watches(command)
        add_registration(command)
        add_commands_since_0_3(command)
        add_commands_since_0_4(command)
        add_commands_since_0_5(command)
    with guarded.daemon(nacos_port.CONFIG) as daemon:  # what `status` shows of the first one changes with time
        later = Command(daemon)
        add_commands_since_0_6(later)
    return command.facts | later.facts
