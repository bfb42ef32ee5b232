#!/usr/bin/env python3
"""Goal: the page of the shop shows correctly what fails, whatever the instances respond, and the shop ends cleanly.
Method: the shop runs beside one musterd. Each test chooses the responses of the instances of `prices` and `orders`."""
import http.client
import http.server
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/functional"))

from musterd import DaemonTest, eventually, main  # noqa: E402  the path is set above

START_SECONDS = 30
END_SECONDS = 12  # less than the stop_grace_period of compose.yaml
GOOD = json.dumps({"by": "somebody", "cents": 150, "count": 7})
TAG = "<meta http-equiv=refresh>"


class Instance(http.server.ThreadingHTTPServer):
    """Responds to every call with `status` and `text`."""

    def __init__(self, text=GOOD, status=200):
        super().__init__(("127.0.0.1", 0), Answering)
        self.text, self.status = text, status
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()


class Answering(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(self.server.status)
        self.end_headers()
        self.wfile.write(self.server.text.encode())

    def log_request(self, *_):
        """Logs nothing."""


class Shop(DaemonTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="muster-shop-")  # pylint: disable=consider-using-with
        self.addCleanup(folder.cleanup)
        self.folder, self.process, self.port = folder.name, None, None

    def instance(self, service, *answer):
        """Adds an instance until the end of the test."""
        made = Instance(*answer)
        path = f"/v1/services/{service}/instances/{service}-{made.server_port}"
        self.expect(self.daemon.put(path, json.dumps({"address": "127.0.0.1", "port": made.server_port, "status": "UP"})), 201)

        def end():
            if self.daemon.process.poll() is None:
                self.daemon.delete(path)
            made.shutdown()
            made.server_close()
        self.addCleanup(end)
        return made

    def start(self, **more):
        environment = {**more, "PATH": os.environ["PATH"], "LISTEN": "127.0.0.1:0", "INSTANCE": "shop-1", "MUSTER_ADDRESS": "127.0.0.1",
                       "MUSTER_NODES": f"http://127.0.0.1:{self.daemon.port}", "NODE_NAMES": "node1",
                       "MUSTER_CACHE_DIR": self.folder}
        self.process = subprocess.Popen([ROOT / "deploy/compose/shop/shop.mjs"], env=environment, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.port = int(self.process.stdout.readline().rpartition(":")[2])
        self.addCleanup(self.end)

    def end(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def get(self, path="/"):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=START_SECONDS)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        finally:
            connection.close()

    def stats(self):
        return json.loads(self.get("/stats")[1])

    def test_a_page_that_lacks_the_price_or_the_order_count_has_failed(self):
        self.instance("orders")
        prices = self.instance("prices")
        self.start()
        self.assertEqual(self.get()[0], 200)
        wrong = [(500, GOOD), (200, "null"), (200, "<html>"), (200, '{"by": "x"}'), (200, '{"cents": 1}'),
                 (200, json.dumps({"by": "x", "cents": TAG}))]
        for count, (prices.status, prices.text) in enumerate(wrong, 1):
            with self.subTest(prices.text, status=prices.status):
                status, text = self.get()
                self.assertEqual((status, self.stats()["failed"]), (502, count))
                self.assertNotRegex(text, rf"NaN|undefined|{TAG}")

    def test_if_an_instance_responds_with_an_error_another_one_is_called(self):
        for _ in range(2):
            self.instance("prices")
            self.instance("orders")
        wrong = self.instance("prices", GOOD, 500)
        self.start()
        for _ in range(6):
            status, text = self.get()
            self.assertEqual(status, 200)
            self.assertIn("€ 1.50", text)
        stats = self.stats()
        self.assertEqual(stats["failed"], 0)
        self.assertGreater(stats["retried"], 0)
        self.assertNotIn(f"prices-{wrong.server_port}", stats["services"]["prices"]["answered"])

    def test_the_page_says_what_is_wrong(self):
        prices = self.instance("prices")
        orders = [self.instance("orders"), self.instance("orders")]
        self.start()

        def shows(status, *texts):
            found, page = self.get()
            self.assertEqual(found, status)
            for text in texts:
                self.assertIn(text, page)
        eventually(START_SECONDS, lambda: shows(200, "Everything works.", "List from node1"))
        orders[0].status = 500
        eventually(START_SECONDS, lambda: shows(200, f"orders-{orders[0].server_port} does not answer.", "no answer"))
        self.daemon.put(f"/v1/services/prices/instances/prices-{prices.server_port}/drain", "{}")
        eventually(START_SECONDS, lambda: shows(502, "No instance of prices can be called."))
        self.daemon.delete(f"/v1/services/prices/instances/prices-{prices.server_port}/drain")
        orders[1].status = 500
        eventually(START_SECONDS, lambda: shows(502, "No instance of orders can be called."))
        for one in orders:
            one.status = 200
        eventually(START_SECONDS, lambda: shows(200))
        self.daemon.kill()
        self.addCleanup(self.restart)
        eventually(START_SECONDS, lambda: shows(200, "No node of the registry answers."))

    def test_the_page_shows_commands_that_work(self):
        for environment, command in (({}, "docker compose kill node2"), ({"RUNS_AS": "processes"}, "kill node2")):
            self.start(**environment)
            self.assertIn(f"<code>{command}</code>", self.get()[1])
            self.end()

    def test_text_from_instances_is_escaped(self):
        self.instance("prices", json.dumps({"by": TAG, "cents": 1}))
        self.instance("orders")
        self.start()
        status, text = self.get()
        self.assertEqual(status, 200)
        self.assertNotIn(TAG, text)

    def test_the_shop_ends_on_sigterm_although_users_keep_their_connections_open(self):
        self.instance("prices")
        self.instance("orders")
        self.start()
        answers, broken = [], []

        def use():
            """Requests one page after another until connections are refused. Uses each connection until the shop closes
            it."""
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=START_SECONDS)
            try:
                while True:
                    connection.request("GET", "/")
                    answer = connection.getresponse()
                    answer.read()
                    answers.append(answer.status)
            except http.client.IncompleteRead as error:
                broken.append(error)
            except OSError:
                pass
            finally:
                connection.close()
        users = [threading.Thread(target=use) for _ in range(4)]
        for user in users:
            user.start()
        eventually(START_SECONDS, lambda: self.assertGreater(len(answers), 20))
        self.process.send_signal(signal.SIGTERM)
        self.assertEqual(self.process.wait(END_SECONDS), 0)
        for user in users:
            user.join()
        self.assertEqual((set(answers), broken), ({200}, []))

    def test_the_cache_files_are_written_before_the_first_page(self):
        self.instance("prices")
        self.instance("orders")
        self.start()
        eventually(START_SECONDS, lambda: self.assertEqual(len(list(Path(self.folder).glob("service-*"))), 2))
        self.end()
        self.daemon.kill()
        self.addCleanup(self.restart)
        self.start()
        self.assertEqual(self.get()[0], 200)


if __name__ == "__main__":
    main()
