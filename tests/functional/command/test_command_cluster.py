#!/usr/bin/env python3
"""Goal: the command `muster` goes on when nodes fail, and no isolated, starting or older node misleads it.
Method: three real nodes, of which some are killed. A small server stands in for a node of an earlier release."""
import http.server
import json
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from muster_command import SECONDS, CommandTest, closed_url, path, register, url


class EarlierRelease(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps({"type": "urn:muster:problem:no-such-path", "status": 404, "detail": self.path}).encode()
        self.send_response(404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Failover(CommandTest):
    def test_commands_go_on_when_nodes_die(self):
        nodes = self.enterContext(cluster.Cluster())
        self.nodes = ",".join(url(node) for node in nodes)
        for name in ("o1", "o2"):
            register(nodes[0], "orders", name)
        self.muster("diff")
        self.soon(lambda: self.assertIn("3 of 3 ready", self.muster("status").stdout))
        # These two know only the node that will die.
        events = self.start("events", "--follow", "--json", MUSTER_NODES=url(nodes[0]))
        watch = self.start("watch", "orders", "--json", MUSTER_NODES=url(nodes[0]))

        def saw(running, *wanted):
            self.assertEqual([f"{one['id']} {one['cause']}" for one in running.objects()], list(wanted))
        self.soon(lambda: saw(watch, "o1 listed", "o2 listed"))
        self.soon(lambda: saw(events, "o1 registered", "o2 registered"))
        nodes[0].crash()
        (result,) = self.json("drain", "orders", "o1", "--reason", "x")["results"]
        self.assertEqual(result["acknowledged"], "w=2")
        self.soon(lambda: saw(events, "o1 registered", "o2 registered", "o1 drained"))
        self.soon(lambda: self.assertEqual([one["instance"]["status"] for one in watch.objects()],
                                           ["UP", "UP", "OUT_OF_SERVICE"]))
        self.soon(lambda: self.assertRegex(self.muster("status").stdout,
                                           f"warning +Node {nodes[0].address} is unreachable"))
        self.assertRegex(self.muster("nodes").stdout, rf"{nodes[0].address} +unreachable")
        self.assertIn("cannot be compared", self.muster("diff", code=1).stdout)
        self.assertIn(nodes[0].address, self.muster("watchers", "orders").stderr)

        nodes[1].crash()
        self.soon(lambda: self.assertIn("is isolated from the other nodes", self.muster("instances").stderr))
        self.assertEqual(self.json("services")["source"], {"url": url(nodes[2]), "isolated": True})
        self.assertIn("is isolated", self.muster("status").stdout)
        self.assertIn("only an isolated node", self.muster("wait", "orders", "--timeout", "0", code=1).stderr)
        self.assertIn("only an isolated node", self.muster("undrain", "orders", code=1).stderr)
        with musterd.Daemon() as healthy:
            self.assertEqual(self.json("services", "--nodes", f"{self.nodes},{url(healthy)}")["source"]["url"],
                             url(healthy))
            waiting = self.start("wait", "new", "--nodes", f"{self.nodes},{url(healthy)}")
            register(healthy, "new", "a")
            self.assertEqual(waiting.process.wait(SECONDS), 0)

        nodes[2].crash()
        for words in ("status", "events", "nodes", "watch orders", "wait orders --timeout 0", "cancel orders o1"):
            done = self.muster(*words.split(), code=3)
            self.assertEqual(done.stdout, "")
            for node in nodes:
                self.assertIn(url(node), done.stderr)
        self.soon(lambda: self.assertIn("trying again", events.text("err")))
        self.soon(lambda: self.assertIn("trying again", watch.text("err")))

    def test_watch_passes_a_node_that_hangs_and_outlasts_a_loss_of_data(self):
        nodes = self.enterContext(cluster.Cluster(2))
        register(nodes[0], "orders", "o1")
        nodes.wait_equal()
        watch = self.start("watch", "orders", "--json", MUSTER_NODES=",".join(url(node) for node in nodes))

        def saw(*wanted):
            self.soon(lambda: self.assertEqual([one["id"] for one in watch.objects()], list(wanted)))
        saw("o1")
        for hung, other, name in ((nodes[0], nodes[1], "o2"), (nodes[1], nodes[0], "o3")):
            with hung.frozen():
                register(other, "orders", name)
                self.soon(lambda name=name: self.assertEqual(watch.objects()[-1]["id"], name))
            nodes.wait_equal()
        nodes.together(cluster.Node.crash)
        nodes.together(lambda node: node.restart(wipe=True))
        register(nodes[0], "orders", "o4")
        saw("o1", "o2", "o3", "o4")

    def test_a_starting_node_does_not_pass_for_an_empty_registry(self):
        starting = cluster.Node(cluster.free_port(), peers=[closed_url(), closed_url()])
        self.addCleanup(starting.clean)
        ready = self.enterContext(musterd.Daemon())
        register(ready, "orders", "o1")
        starting.start(wait_ready=False)
        self.nodes = url(starting)
        status, events = self.muster("status", code=3), self.muster("events")
        self.assertIn("503", status.stderr)
        self.assertIn("no node is ready", events.stderr)
        self.assertIn("o1", self.muster("events", "--nodes", f"{url(starting)},{url(ready)}").stdout)

    def test_all_nodes_are_tried_and_an_earlier_release_is_named(self):
        earlier = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), EarlierRelease))
        threading.Thread(target=earlier.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(earlier.shutdown)
        self.nodes = ",".join([f"http://127.0.0.1:{earlier.server_port}", *(closed_url() for _ in range(20))])
        self.assertIn("the nodes run an earlier release", self.muster("status", code=1).stderr)
        node = self.enterContext(musterd.Daemon())
        self.assertIn("Nothing is registered", self.muster("--nodes", f"{self.nodes},{url(node)}", "status").stdout)


class Preservation(CommandTest):
    def test_it_is_listed_and_released(self):
        node = self.enterContext(musterd.Daemon())
        self.nodes = url(node)
        self.assertIn("nothing is preserved", self.muster("preservation", "list").stderr)
        for number in range(12):
            register(node, "orders", f"o{number}", address=f"10.{number}.0.1", lease={"interval_s": 1, "duration_s": 2})

        def preserved():
            scopes = self.json("preservation", "list")["scopes"]
            self.assertEqual([scope["preserved_count"] for scope in scopes], [12])
            return scopes[0]
        scope = self.soon(preserved)
        self.assertIn("Preserved: 12 instances", self.muster("status").stdout)
        self.assertIn("it is preserved", self.muster("why", "orders", "o1").stdout)
        self.muster("preservation", "release", "zone", "none", code=1)
        release = ["preservation", "release", *filter(None, [scope["kind"], scope["name"]])]
        self.muster(*release, "--dry-run")
        self.assertFalse(preserved()["evicting"])
        self.muster(*release)
        self.soon(lambda: self.assertEqual(node.get(path("orders", "o1")).status, 404))


if __name__ == "__main__":
    musterd.main()
