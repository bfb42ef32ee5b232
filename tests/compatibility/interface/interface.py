"""Finds out what the program in MUSTERD offers, and reads what the latest release offered.

A fact is a pair of a place and a property, such as ("muster_ready", "gauge")."""
import collections
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path += [str(HERE.parent), str(ROOT / "tests" / "functional"), str(ROOT / "tests" / "support")]

import cluster
import discovery_facts
import musterd
import nacos_port
import release_table
from apply_facts import apply_facts
from command_facts import command_facts
from consul_facts import consul_facts
from credentials import Credentials
from java_server import JavaServer
from later_nacos_facts import later_nacos_facts
from nacos_facts import nacos_facts
from native_facts import native_facts
from openapi_facts import openapi_facts
from source_facts import chart_facts, starter_facts

RELEASES = HERE / "releases"
RECORDED = RELEASES / release_table.LATEST
FREE_LABELS = ("service", "version", "build")  # their values are no part of the interface


def run(*arguments, variables=None):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
    return subprocess.run([musterd.binary(), *arguments], env={**environment, **(variables or {})}, capture_output=True,
                          text=True, timeout=musterd.START_SECONDS, check=False)


def variable_of(key):
    return "MUSTER_" + key.replace(".", "_").upper()


def variable_text(value):
    if isinstance(value, bool):
        return str(value).lower()
    return ",".join(value) if isinstance(value, list) else str(value)


def flag_facts(*command):
    """The flags and subcommands that --help lists, and whether each flag takes a value."""
    text = run(*command, "--help").stdout
    place = " ".join(["musterd", *command])
    facts = {(place, "needs=" + ",".join(re.findall(r"^  (\S+) .*\bREQUIRED\b", text, re.MULTILINE)))}
    for names, value in re.findall(r"^  (-\S+)( \S)?", text, re.MULTILINE):
        facts.update((place, name + ("=VALUE" if value else "")) for name in names.split(","))
    for subcommand in re.findall(r"^  (\w+)  ", text.partition("Subcommands:\n")[2].partition("\n\n")[0], re.MULTILINE):
        facts |= flag_facts(*command, subcommand)
    return facts


def metric_facts(text):
    facts = set(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.MULTILINE))
    for name, pairs in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE):
        for label, value in re.findall(r'(\w+)="([^"]*)"', pairs):
            shape = re.sub(r"^127\.0\.0\.1:\d+$", "ADDRESS", re.sub(r"^[0-9a-f]{16}$", "ID", value))
            shape = re.sub(r"^http://127\.0\.0\.1:\d+.*", "URL", shape)
            facts.add((name, f"{label}={'ANY' if label in FREE_LABELS else shape}"))
    return facts


def served_documents():
    """Returns the OpenAPI document and the metrics of a node that has an instance, peers, TLS and all APIs."""
    with tempfile.TemporaryDirectory() as folder, JavaServer() as java:
        config = '[cluster]\nsecret = "the secret of this test"\n' + nacos_port.CONFIG + discovery_facts.CONFIG
        with cluster.Cluster(2, config, ("--eureka-peer", java.url()), credentials=Credentials(Path(folder))) as nodes:
            if nodes[0].put("/v1/services/orders/instances/a", {}).status != 201:
                raise AssertionError("the node refuses an instance")
            # Some metrics appear only with a retirement.
            nodes[0].put("/v1/retired/nodes/retired.example:8761")
            return nodes[0].get("/openapi.json").json(), nodes[0].get("/metrics").text


def offered_facts(openapi, metrics, checkout=ROOT):
    """The facts by the name of their fixture. `checkout` has the sources of the program."""
    with ThreadPoolExecutor() as pool:  # both mostly wait
        nacos, command = pool.submit(nacos_facts), pool.submit(command_facts)
        since_0_3 = {"consul.txt": consul_facts(), "apply.txt": apply_facts(), "later_nacos.txt": later_nacos_facts(),
                     **discovery_facts.discovery_facts()}
    return {"flags.txt": flag_facts(), "openapi.txt": openapi_facts(openapi), "metrics.txt": metric_facts(metrics),
            "nacos.txt": nacos.result(), "command.txt": command.result(), "chart.txt": chart_facts(checkout),
            "starter.txt": starter_facts(checkout), "native.txt": native_facts(), **since_0_3}


def write_facts(path, facts):
    places = collections.defaultdict(list)
    for place, value in sorted(facts):
        places[place].append(value)
    path.write_text("".join(f"{place}: {' '.join(values)}\n" for place, values in places.items()), encoding="utf-8")


def facts_in(lines):
    return {(place, value) for place, _, values in (line.partition(": ") for line in lines) for value in values.split()}


def read_facts(path):
    return facts_in(path.read_text(encoding="utf-8").splitlines())
