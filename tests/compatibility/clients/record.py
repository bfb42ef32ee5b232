#!/usr/bin/env python3
"""Records the example programs, public names and cache files of a release's clients."""
import argparse
import json
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

import public_names
from releases import CACHED_HOST, CACHED_NODES, CACHED_PORTS, GO_ENVIRONMENT, HERE, run

# isort: split
import cluster
import musterd
from agent import Agent

EXAMPLES = ("python/examples/agent.py", "node/examples/agent.mjs", "go/examples/agent/*.go", "go/example_test.go",
            "cpp/examples/cached_orders.hpp", "cpp/examples/orders.py", "cpp/tests/c/c_test.c")
SERVICE = "orders:v2"  # its cache file has another name than the service
INSTANCES = {"orders-1": {"port": 8080, "status": "UP", "zone": "a",
                          "metadata": {"weight": "7", "größe": "订单 \"1\""}},
             "orders-2": {"port": 8081, "status": "OUT_OF_SERVICE"}}


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def record_examples(client, target):
    found = {str(file.relative_to(client)): file.read_bytes() for one in EXAMPLES for file in sorted(client.glob(one))}
    page = (client.parent / "docs" / "clients" / "cpp.md").read_text(encoding="utf-8")
    found["cpp/shop.cpp"] = re.findall(r"^```cpp\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[0].encode()
    for path, content in found.items():
        write(target / "examples" / path, content)


def record_names(client, target):
    for language, lister in public_names.RECORDED.items():
        write(target / "names" / f"{language}.txt", "\n".join([*sorted(set(lister(client))), ""]).encode())


class Node(cluster.Node):
    host = CACHED_HOST

    def __init__(self, port):
        super().__init__(port, peers=[f"{CACHED_HOST}:{one}" for one in CACHED_PORTS])
        self.listen = f"{CACHED_HOST}:{port}"


def record_cache(command, cache):
    """Lets one client write its files. Returns the instances that it lists."""
    with Agent(command, CACHED_NODES[:1], cache=str(cache)) as agent:
        instances = agent.ask("find", service=SERVICE)["instances"]

        def written():
            assert len(list(cache.glob("*.jsonl"))) == 2, "the files of the service and of the nodes"
        musterd.eventually(30, written)
        agent.ask("exit")
        agent.end()
    return instances


def record_caches(client, build, target):
    os.environ["MUSTERD"] = str(build / "bin" / "musterd")
    nodes = cluster.Cluster(0)
    nodes.nodes = [Node(port) for port in CACHED_PORTS]
    with tempfile.TemporaryDirectory() as folder, nodes:
        run(["go", "build", "-buildvcs=false", "-o", folder, "./examples/agent"], client / "go", **GO_ENVIRONMENT)
        commands = {"python": [sys.executable, "-B", client / "python/examples/agent.py"], "go": [f"{folder}/agent"],
                    "node": ["node", client / "node/examples/agent.mjs"], "cpp": [build / "bin" / "client_agent"]}
        for name, fields in INSTANCES.items():
            nodes[0].put(f"/v1/services/{SERVICE}/instances/{name}", {"address": "127.0.0.1", **fields})

        def replicated():
            assert nodes[1].ids(SERVICE) == list(INSTANCES), "the second node lists all instances"
        musterd.eventually(30, replicated)
        lists = [record_cache(command, target / "cache" / language) for language, command in commands.items()]
    assert len(lists[0]) == len(INSTANCES) and all(one == lists[0] for one in lists), lists
    listed = json.dumps({"service": SERVICE, "instances": lists[0]}, ensure_ascii=False)
    write(target / "cache" / "listed.json", f"{listed}\n".encode())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path, help="a git checkout of the release")
    parser.add_argument("build", type=Path, help="its build folder, with bin/musterd and bin/client_agent")
    given = parser.parse_args()
    client = given.checkout.resolve() / "client"
    release = run(["git", "rev-parse", "HEAD"], client)[:8]
    target = HERE / release
    if target.exists():
        parser.error(f"{target} exists; a release is recorded only once")
    try:
        record_names(client, target)
        record_caches(client, given.build.resolve(), target)
        record_examples(client, target)
    except BaseException:
        shutil.rmtree(target, ignore_errors=True)
        raise


if __name__ == "__main__":
    main()
