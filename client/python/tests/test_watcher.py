"""Goal: the client follows one stream after another, and loses no change between them. Method: the test is the node, and
writes each stream by hand. The shared cases test what events do to lists."""
import http.server
import json
import queue
import random
import threading
import unittest
from urllib.parse import parse_qs, urlsplit

from .support import instance

from muster.client import Client

WAIT_SECONDS = 20


def event(name, document, cursor=None):
    return f"event: {name}\ndata: {json.dumps(document)}\n" + (f"id: {cursor}\n\n" if cursor else "\n")


def full(service, *names):
    return event("service", {"service": service, "instances": [instance(name) for name in names]})


class Stream:
    """A stream that a client has opened."""

    def __init__(self, node, target, headers, file):
        self.node, self.query, self.cursor, self.file = node, parse_qs(urlsplit(target).query), headers.get("Last-Event-ID"), file
        self.ended = threading.Event()

    def send(self, *texts):
        self.file.write("".join(texts).encode())
        self.file.flush()

    def end(self):
        self.ended.set()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):  # noqa: N802
        if "/v1/watch" in self.path and self.server.refusal is None:
            stream = Stream(self.server.url, self.path, self.headers, self.wfile)
            self.send_response(200)
            self.end_headers()
            self.server.streams.put(stream)
            stream.ended.wait(WAIT_SECONDS)
            return
        status, headers = self.server.refusal if "/v1/watch" in self.path else (200, {})
        body = json.dumps({"instances": [instance("polled")]}).encode()
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):  # pylint: disable=arguments-differ
        """Quiet."""


class WatcherTest(unittest.TestCase):
    def setUp(self):
        self.streams = queue.Queue()

    def node(self, refusal=None):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads, server.block_on_close = True, False
        server.streams, server.refusal, server.url = self.streams, refusal, f"http://127.0.0.1:{server.server_address[1]}"
        self.addCleanup(server.server_close)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.url

    def client(self, *nodes, **options):
        made = Client(nodes=nodes, rng=random.Random(1), **{"poll_ms": 600_000, "request_timeout_ms": 60_000, "client_id": "test", **options})
        self.addCleanup(made.close)
        return made

    def opened(self):
        stream = self.streams.get(timeout=WAIT_SECONDS)
        self.addCleanup(stream.end)
        return stream

    def soon(self, client, service, *names):
        finder = client._finder
        with finder._changed:
            finder._changed.wait_for(lambda: finder._views[service].known.keys() == set(names), WAIT_SECONDS)
        self.assertEqual([one.id for one in client.find(service).endpoints], list(names))

    def test_the_next_stream_continues_where_the_last_one_ended(self):
        client = self.client(self.node(), self.node())
        client.find("s")
        first = self.opened()
        self.assertEqual((first.query, first.cursor), ({"alive_ms": ["2000"], "service": ["s"]}, None))
        first.send(full("s", "a", "b"), event("synced", {}, "c1"))
        self.soon(client, "s", "a", "b")
        first.send(event("change", {"service": "s", "id": "lost", "cause": "registered", "instance": instance("lost")}))
        first.end()
        second = self.opened()
        self.assertEqual((second.query, second.cursor), (first.query, "c1"))
        self.assertNotEqual(second.node, first.node)
        second.send(event("change", {"service": "s", "id": "c", "cause": "registered", "instance": instance("c")}), event("synced", {}, "c2"))
        self.soon(client, "s", "a", "b", "c")

    def test_a_new_service_is_added(self):
        client = self.client(self.node())
        client.find("s")
        self.opened().send(full("s", "a"), event("synced", {}, "c1"))
        self.soon(client, "s", "a")
        client.find("t")
        second = self.opened()
        self.assertEqual((second.query["service"], second.query["full"], second.cursor), (["s", "t"], ["t"], "c1"))
        second.send(full("t", "b"), event("synced", {}, "c2"))
        self.soon(client, "t", "b")
        self.soon(client, "s", "a")

    def test_an_event_that_is_not_as_expected_ends_the_stream(self):
        client = self.client(self.node(), self.node())
        client.find("s")
        first = self.opened()
        first.send(full("s", "a"), event("synced", {}, "c1"))
        self.soon(client, "s", "a")
        for wrong in ("event: service\ndata: {\n\n", event("service", []), event("service", {"service": "s"}), event("synced", [])):
            first.send(event("change", {"service": "s", "id": "x", "instance": instance("x")}), wrong, "id: c9\n\n")
            first = self.opened()
            self.assertEqual(first.cursor, "c1")
            first.send(event("synced", {}, "c1"), "id: c1\n\n")
        self.soon(client, "s", "a")

    def test_a_node_that_accepts_no_more_streams_still_gets_other_requests(self):
        client = self.client(self.node((503, {"Retry-After": "60"})), poll_ms=100)
        client.find("s")
        while client.stats()["requests"] - client.stats()["polls"] < 4:  # node discovery, and three streams
            client._finder.watcher._stopped.wait(0.01)
        self.assertEqual((client.stats()["failures"], client.nodes.quarantined), (0, {}))

    def test_closing_the_client_ends_the_stream(self):
        client = self.client(self.node())
        client.find("s")
        self.opened().send(event("synced", {}, "c1"))
        client.close()
        client._finder.watcher._thread.join(WAIT_SECONDS)
        self.assertFalse(client._finder.watcher._thread.is_alive())


if __name__ == "__main__":
    unittest.main()
