"""The base class of all scenarios. It starts agents and nodes, and waits for results."""
import hashlib
import json
import os
import shutil
import tempfile
import unittest

import cluster
import languages
from agent import Agent
from musterd import Daemon, eventually
from stand_in import StandIn, instance

WAIT_SECONDS = 30
NO_PRESERVATION = "[self_preservation]\nenabled = false\n"


class Scenario(unittest.TestCase):
    language, command = None, None  # the language of the agent, and the command that starts it; run.py sets both
    watches = False  # whether the agents follow streams of changes. Most scenarios are about polls
    maxDiff = 4000

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="muster-thin-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.cache = os.path.join(self.folder, "cache")

    # ------------------------------------------------------------------------------------------ actors

    def agent(self, *nodes, **options):
        """Starts an agent with these nodes: stand-ins, daemons or URLs."""
        if self.language in languages.WATCHING:
            options = {"watch": str(self.watches).lower(), **options}
        return self.enterContext(Agent(self.command, [url_of(node) for node in nodes], **options))

    def stand_in(self, **services):
        made = self.enterContext(StandIn())
        for service, instances in services.items():
            made.has(service, *instances)
        return made

    def two_stand_ins(self, **services):
        """The home node of the agents, and the other one."""
        both = [self.stand_in(**services), self.stand_in(**services)]
        first = ordered("kit", [one.url for one in both])[0]
        return both if both[0].url == first else both[::-1]

    def daemon(self, *options, **more):
        return self.enterContext(Daemon(*options, config=NO_PRESERVATION, **more))

    def node(self):
        """A daemon that keeps its port when it is restarted."""
        made = cluster.Node(cluster.free_port(), config=NO_PRESERVATION)
        return self.enterContext(made)

    def cluster(self, count=3):
        return self.enterContext(cluster.Cluster(count, config=NO_PRESERVATION))

    # ----------------------------------------------------------------------------------------- waiting

    def soon(self, attempt, what="it"):
        return eventually(WAIT_SECONDS, attempt, what)

    def soon_equal(self, read, wanted, what="it"):
        self.soon(lambda: self.assertEqual(read(), wanted), what)

    def soon_state(self, agent, service, name, **wanted):
        def attempt():
            found = agent.state(service, name)
            self.assertEqual({key: found[key] for key in wanted}, wanted, found)
            return found
        return self.soon(attempt, f"{name} {wanted}")

    def some_polls(self, agent, more=4):
        """Waits for some polls. After that, a wrong change would be visible."""
        before = agent.polls()
        self.soon(lambda: self.assertGreaterEqual(agent.polls(), before + more), "polls")

    def all_goes_home(self, agent, other):
        """Waits until several polls in a row go to the home node."""
        def attempt():
            asked = len(other.log)
            self.some_polls(agent)
            self.assertEqual(len(other.log), asked)
        self.soon(attempt, "all polls go to the home node")


def url_of(node):
    if isinstance(node, str):
        return node
    return node.url if isinstance(node, StandIn) else f"http://127.0.0.1:{node.port}"


def ordered(client_id, urls):
    """The order of nodes for a client, as client/CONTRACT.md describes it."""
    return sorted(urls, key=lambda url: hashlib.sha256(f"{client_id} {url}".encode()).hexdigest(), reverse=True)


def some(count, **more):
    return [instance(f"i{number}", port=8000 + number, **more) for number in range(count)]


def names(instances):
    return [one["id"] for one in instances]


# ------------------------------------------------------------------------------------------------ cache files

def file_name(service):
    slug = "".join(one if one in "abcdefghijklmnopqrstuvwxyz0123456789.-" else "_" for one in service)[:60]
    return f"service-{slug}-{hashlib.sha256(service.encode()).hexdigest()[:16]}.jsonl"


def of_cluster(name, node):
    """The name under which a client writes a file if this is its only configured node."""
    return name.replace(".jsonl", f"-{hashlib.sha256(url_of(node).encode()).hexdigest()[:16]}.jsonl")


def packed(kind, document):
    """The content of a cache file, as client/CONTRACT.md describes it."""
    body = json.dumps(document).encode()
    head = {"format": 1, "kind": kind, "bytes": len(body), "sha256": hashlib.sha256(body).hexdigest()}
    return json.dumps(head).encode() + b"\n" + body + b"\n"


def unpacked(path, kind):
    """The document of a cache file. Raises AssertionError if the file is not as client/CONTRACT.md describes it."""
    with open(path, "rb") as file:
        first, second, rest = file.read().split(b"\n")
    head = json.loads(first)
    wanted = {"format": 1, "kind": kind, "bytes": len(second), "sha256": hashlib.sha256(second).hexdigest()}
    if head != wanted or rest != b"":
        raise AssertionError(f"{path} begins with {head}, not with {wanted}")
    return json.loads(second)
