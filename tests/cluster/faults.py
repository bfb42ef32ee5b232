#!/usr/bin/env python3
"""Goal: networks, machines, clocks and disks fail, but no acknowledged write is lost, no cancelled instance comes back,
and no instance that renews is evicted. After the faults, all nodes have the same registry.
Method: five real daemons run in network namespaces, which a switch in this program connects. Clients record what they
do. A seed determines the faults. Then all faults end, and the test checks the records. The exit code is 0 if there were
no errors, 1 if there were some, and 3 if this machine cannot run the test."""
import argparse
import contextlib
import os
import sys
import tempfile
import time

from clients import Client
from history import History, check_end
from nemesis import Nemesis
from nodes import CONFIG, Node
from waiting import TimedOut, until
import world

CONVERGE_S = 60
QUIET_S = 20  # clients continue to renew for this long after the faults, so that lasting errors show


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=120, help="how long to cause faults; the checks come after it")
    parser.add_argument("--seed", type=int, default=os.environ.get("SEED", "1"))
    parser.add_argument("--nodes", type=int, default=5)
    parser.add_argument("--clients", type=int, default=6)
    parser.add_argument("--instances", type=int, default=8, help="how many instances each client renews")
    parser.add_argument("--keep-logs", metavar="FOLDER", help="copies the logs of the nodes to this folder")
    parser.add_argument("--possible", action="store_true", help="only checks whether this machine can run the test")
    return parser.parse_args()


def wait_until(seconds, condition):
    """Waits until the condition is true. Returns the seconds that this took, or None after the time limit."""
    with contextlib.suppress(TimedOut):
        return until(seconds, condition, "it", pause=0.2)
    return None


def equal(nodes):
    contents, here = set(), set()
    reports = []
    for node in nodes:
        status, _, found = node.ask("GET", "/v1/diff", timeout=5)
        if status != 200 or found["state"] != "READY":
            return False
        reports.append(found)
        contents.add(found["content"])
        here.add(found["node"])
    return len(contents) == 1 and all(
        {peer["node"] for peer in found["peers"] if peer["registry"] == "equal"} | {found["node"]} >= here for found in reports)


def listing(node):
    """All instances that a node lists: {(service, id): status}."""
    _, _, services = node.ask("GET", "/v1/services", timeout=10)
    out = {}
    for service in services["services"]:
        _, _, found = node.ask("GET", f"/v1/services/{service['name']}", timeout=10)
        out.update({(one["service"], one["id"]): one["status"] for one in found["instances"]} if found else {})
    return out


def same_lists(nodes, history):
    """Compares the hashes of both APIs between the nodes. It does not compare ETags: they also depend on lease states
    such as "late". If a lease has lost its home node, each node decides its state by itself."""
    registries = {node.ask("GET", "/v1/services", timeout=10)[2]["hash"] for node in nodes}
    hashes = set()
    for node in nodes:
        applications = node.ask("GET", "/eureka/apps", timeout=10)[2]
        hashes.add(applications["applications"]["apps__hashcode"] if applications else None)
    for name, found in (("registries", registries), ("hashes", hashes)):
        if len(found) != 1:
            history.find("unequal", name, str(found))


def settle(nodes, clients, history):
    """After the faults: waits until all nodes are equal, lets the clients renew for a while, and checks again."""
    for client in clients:
        client.settle.set()
    healed_after = wait_until(CONVERGE_S, lambda: equal(nodes))
    if healed_after is None:
        documents = [node.ask("GET", "/v1/diff", timeout=5)[2] for node in nodes]
        history.find("unequal", "all", f"after {CONVERGE_S} s: {documents}")
    time.sleep(QUIET_S)
    for client in clients:
        client.stopped.set()
    for client in clients:
        client.join()
    if wait_until(CONVERGE_S, lambda: equal(nodes)) is None:
        history.find("unequal", "all", "not for long")
    return healed_after


def check(nodes, clients, history):
    keys = [key for client in clients for key in client.keys]
    check_end(history, nodes, keys, {node.number: listing(node) for node in nodes})
    same_lists(nodes, history)
    return keys


def report(history, healed_after, keys, nodes, switch):
    counts = history.counts
    verdicts = ("lost", "resurrected", "falsely_evicted", "fenced", "shrunk", "wrong_status", "unequal", "bad_exit",
                "fault_of_the_program")
    for kind, key, text in history.findings[:20]:
        print(f"FOUND {kind}: {key}: {text}")
        for node in nodes:
            for line in node.log_of(f"id={key} ", 12) or node.log_of(f'"{key}"', 12):
                print(f"    node {node.number}: {line}")
    print("responses: " + ", ".join(f"{name} {n}" for name, n in sorted(counts.items())
                                  if name.rpartition("_")[0] in ("register", "renew", "cancel", "drain", "read")))
    print(f"keys {len(keys)}, checked live {counts['live_checked']}, packets {switch.carried} carried and {switch.dropped} "
          f"dropped, expired rightly {counts['expired_rightly']}, unknown across a fault {counts['unknown_across_a_fault']}, "
          f"stale 410 across a fault {counts['stale_410_across_a_fault']}, w=1 gone {counts['w1_gone']}")
    print(f"operations {counts['ops']}, faults {counts['faults']}, " + ", ".join(f"{k} {counts[k]}" for k in verdicts) +
          f", equal after {'never' if healed_after is None else f'{healed_after:.1f} s'}")
    return 1 if history.findings else 0


def keep_logs(nodes, folder):
    os.makedirs(folder, exist_ok=True)
    for node in nodes:
        with open(node.log, "rb") as log, open(os.path.join(folder, f"node{node.number}.log"), "wb") as out:
            out.write(log.read())


def connect(options, folder, config=CONFIG, places=()):
    """Returns the nodes, and a switch between them, this program and `places`."""
    addresses = [f"{world.NETWORK}{number + 1}" for number in range(options.nodes)]
    nodes = [Node(number, folder, addresses, config) for number in range(options.nodes)]
    everywhere = [world.Place(world.CLIENTS, own=True), *(node.place for node in nodes), *places]
    return nodes, world.Switch(everywhere, options.seed)


@contextlib.contextmanager
def running(nodes, history, log_folder):
    """Runs the nodes as one cluster. At the end, each must still run, stop cleanly, and have logged no internal error."""
    try:
        for node in nodes:
            node.launch()
        for node in nodes:
            node.wait_listening(60)
        if wait_until(60, lambda: equal(nodes)) is None:
            raise RuntimeError("the nodes do not become one cluster")
        yield
        for node in nodes:
            if not node.up():
                history.find("fault_of_the_program", node.address, "it is gone")
            if (code := node.stop()) != 0:
                history.find("bad_exit", node.address, f"at the end: {code}")
    finally:
        for node in nodes:
            node.kill()
            for line in node.faults:
                history.find("fault_of_the_program", node.address, line)
        if log_folder:
            keep_logs(nodes, log_folder)


def trial(options, folder):
    nodes, switch = connect(options, folder)
    if options.possible:
        return 0
    history = History()
    with running(nodes, history, options.keep_logs):
        clients = [Client(number, nodes, history, options.seed, options.instances) for number in range(options.clients)]
        for client in clients:
            client.register_lasting()
        if wait_until(60, lambda: equal(nodes)) is None:
            raise RuntimeError("the nodes do not replicate the first instances")
        for client in clients:
            client.start()
        nemesis = Nemesis(nodes, switch, history, options.seed)
        nemesis.run(options.seconds)
        healed_after = settle(nodes, clients, history)
        keys = check(nodes, clients, history)
    return report(history, healed_after, keys, nodes, switch)


def in_namespaces(run_trial, options):
    """Returns the exit code of `run_trial(options, folder)`."""
    sys.setswitchinterval(0.001)  # so that the thread that carries the packets runs often enough
    if not os.environ.get("MUSTERD"):
        raise SystemExit("Set MUSTERD to the musterd program to test, for example build/release/bin/musterd.")
    folder = tempfile.mkdtemp(prefix="muster-cluster-")
    try:
        world.enter(folder, 256)
        print(f"seed {options.seed}, {options.seconds:.0f} s of faults", flush=True)
        return run_trial(options, folder)
    except world.Impossible as problem:
        print(f"This machine cannot run it: {problem}", file=sys.stderr)
        return 3
    finally:
        world.leave(folder)


if __name__ == "__main__":
    sys.exit(in_namespaces(trial, arguments()))
