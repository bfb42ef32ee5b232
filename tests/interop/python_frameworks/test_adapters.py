"""Goal: with each adapter, a request by name works like one by address, and the right side gets the blame.
Method: sends the same requests both ways, and compares what the instances got."""
import asyncio
import errno
import http.client
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from unittest import mock

import httpx
import httpx2
import muster
import requests
from credentials import Authority
from tests.by_name import ByName

from tests.support import Script

from . import ROOT
from .instances import PATIENCE_S, InstancesTest

SECRET = {"Authorization": "Bearer made-up"}


def chunks(error=None):
    yield b"one"
    if error:
        raise error
    yield b"two"


class LikeByAddress:
    """A subclass has `web(client, policy)`, which returns a function that sends a request, and returns the status and
    the text. `Error` is the base of its errors."""

    @classmethod
    def setUpClass(cls):
        cls.authority = Authority(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def fetch(self, client, url, method, body, timeout):
        return self.web(client, **self.options)(url, method, body, timeout=timeout)

    def secure_instance(self, names):
        return self.instance(self.authority.issue("instance", names))

    def test_the_instance_gets_the_same_requests(self):
        server = self.instance()
        send = self.web(self.client_of(server))
        cases = [("/a%2Fb?c=%20&d", "GET", lambda: None, {"X-Own": "1"}), ("/", "POST", lambda: b"text", SECRET),
                 ("/", "PUT", chunks, {}), ("/", "GET", lambda: None, {"Host": "orders"}),
                 ("/to-path", "GET", lambda: None, SECRET), ("/to-address", "GET", lambda: None, SECRET)]
        for path, method, body, headers in cases:
            seen = []
            for host in (f"127.0.0.1:{server.port}", "orders"):
                server.requests = []
                seen.append((send(f"http://{host}{path}", method, body(), headers), server.requests))
            self.assertEqual(seen[0], seen[1])
            self.assertEqual(seen[1][1][-1][2].get("Authorization"), headers.get("Authorization"))

    def test_a_redirect_to_the_address_stays_at_the_instance(self):
        servers = [self.instance(), self.instance()]
        send = self.web(self.client_of(*servers), policy="round_robin")
        for _ in servers:
            send("http://orders/to-address")
        for server in servers:
            self.assertEqual([one[1] for one in server.requests], ["/to-address", "/new?a=%20"])

    def test_a_redirect_to_the_address_is_not_retried_elsewhere(self):
        servers = [self.instance(), self.instance()]
        send = self.web(self.client_of(*servers), policy="round_robin")
        self.assertEqual(send("http://orders/to-busy"), (503, "ok"))
        self.assertEqual([len(one.requests) for one in servers], [2, 0])

    def test_a_redirect_to_another_address_gets_what_it_gets_by_address(self):
        server, other = self.instance(), self.instance()
        send = self.web(self.client_of(server))
        for host in (f"127.0.0.1:{server.port}", "orders"):
            send(f"http://{host}/to-other", headers={**SECRET, "Other": f"http://127.0.0.1:{other.port}/"})
        self.assertEqual(*other.requests)

    def test_only_requests_by_address_use_the_proxy_and_its_password(self):
        server, proxy = self.instance(), self.instance()
        url = f"http://someone:made-up@127.0.0.1:{proxy.port}"
        with mock.patch.dict(os.environ, http_proxy=url, no_proxy="localhost"):
            send = self.web(self.client_of(server))
            send("http://orders/to-path", headers={"Proxy-Authorization": "Basic made-up"})
            send(f"http://localhost:{server.port}/")
            send(f"http://127.0.0.1:{server.port}/")
        self.assertEqual(["Proxy-Authorization" in one[2] for one in server.requests], 3 * [False])
        self.assertEqual(["Proxy-Authorization" in one[2] for one in proxy.requests], [True])

    def test_connections_are_reused_as_by_address(self):
        servers = [self.instance() for _ in range(25)]
        send = self.web(self.client_of(*servers), policy="round_robin")
        alone = self.instance()
        for url in 2 * [f"http://127.0.0.1:{alone.port}/"] + 50 * ["http://orders/"]:
            send(url)
        self.assertEqual({len(one.peers) for one in servers}, {len(alone.peers)})

    def test_a_certificate_for_any_of_the_three_names_is_accepted(self):
        cases = ("DNS:*.shop.test", "a.shop.test"), ("DNS:orders", "orders"), ("IP:127.0.0.1", None)
        for names, server_name in cases:
            server = self.secure_instance(names)
            send = self.web(self.client_of(server, host_name="a.shop.test"))
            self.assertEqual(send("https://orders/"), (200, "ok"))
            self.assertEqual((server.server_names[0], server.server_names[-1]), ("a.shop.test", server_name))
            server.server_names.clear()
            self.assertEqual(send("https://orders/to-address"), (200, "ok"))
            self.assertLessEqual(set(server.server_names), {server_name}, "the name is remembered")
        self.assertEqual(set(self.outcomes), {"success"})

    def test_other_certificates_are_refused_and_the_request_goes_on(self):
        untrusted = self.instance(Authority(self.authority.folder, "other").issue("untrusted", "DNS:orders"))
        wrong, right = self.secure_instance("DNS:prices"), self.secure_instance("DNS:orders")
        send = self.web(self.client_of(untrusted, wrong, right, host_name=".orders"), policy="round_robin")
        self.assertEqual(send("https://orders/", "POST", chunks()), (200, "ok"))
        self.assertEqual((self.outcomes, right.requests[0][3]), (["not_sent", "not_sent", "success"], b"onetwo"))

    def test_a_connection_is_not_reused_for_another_name(self):
        server = self.secure_instance("DNS:orders")
        send = self.web(self.client_of(server))
        send("https://orders/")
        for host in ("prices", f"127.0.0.1:{server.port}"):
            self.assertRaises(self.Error, send, f"https://{host}/")
        self.assertEqual(len(server.requests), 1)

    def test_a_stream_that_was_not_read_passes_many_refusing_instances(self):
        server = self.instance()
        send = self.web(self.client_of(*(self.port() for _ in range(5)), server), policy="round_robin")
        self.assertEqual(send("http://orders/", "POST", chunks()), (200, "ok"))
        self.assertEqual((self.outcomes, server.requests[0][3]), (5 * ["not_sent"] + ["success"], b"onetwo"))

    def test_outcomes_of_responses(self):
        server = self.instance()
        for path, outcome in (("/404", "success"), ("/garbage", "success"), ("/500", "server_error"),
                              ("/503", "timeout"), ("/closes", "network_error"), ("/breaks", "network_error"),
                              ("/no-http", "network_error")):
            self.outcomes.clear()
            try:
                self.web(self.client_of(server))("http://orders" + path)
            except self.Error:
                self.assertFalse(path[1:].isdigit())
            self.assertEqual(self.outcomes, [outcome], path)

    def test_a_4xx_is_a_rejection(self):
        client = self.client_of(self.instance())
        self.web(client)("http://orders/404")
        load = client._finder.view("orders").balancer.load("00")
        self.assertEqual((load.has_refused, load.length.count), (True, 0))
        self.assertEqual((load.points, load.failures.total), (101, 0), "it is no failure")

    def test_failures_of_the_caller_do_not_count_and_are_not_retried(self):
        send = self.web(self.client_of(self.instance(), self.instance()))
        with mock.patch.object(socket.socket, "connect", side_effect=OSError(errno.EADDRNOTAVAIL, "no port is left")):
            self.assertRaises(self.Error, send, "http://orders/")
        of_sources = [package.ReadError("of the source") for package in (httpx, httpx2)]
        for error in (FileNotFoundError(errno.ENOENT, "no file"), TimeoutError(), *of_sources):
            self.assertRaises((self.Error, type(error)), send, "http://orders/", "PUT", chunks(error))
        self.assertRaises((self.Error, ValueError), send, "http://orders/", headers={"Bad": "a\nb"})
        self.assertLessEqual(set(self.outcomes), {"caller_error"})
        self.assertGreaterEqual(len(self.outcomes), 5, "requests refuses the header before the adapter")

    def test_connecting_has_its_own_limit(self):
        send = self.web(self.client_of(self.port(listens=True), self.port(listens=True), call_connect_timeout_ms=20))
        self.assertRaises(self.Error, send, "https://orders/", "POST", b"text", timeout=None)
        self.assertEqual(self.outcomes, 2 * ["not_sent"])

    def test_the_limit_of_an_attempt_leaves_time_for_others_and_that_of_the_program_does_not(self):
        for limit_ms, timeout, attempts in ((50, None, 2), (0, 0.05, 1)):
            self.outcomes.clear()
            silent = self.port(listens=True), self.port(listens=True)
            send = self.web(self.client_of(*silent, attempt_timeout_ms=limit_ms))
            self.assertRaises(self.Error, send, "http://orders/", timeout=timeout)
            self.assertEqual(len(self.outcomes), attempts)

    def test_the_limit_of_an_attempt_ends_an_endless_upload(self):
        send = self.web(self.client_of(self.instance(), attempt_timeout_ms=50))
        more = bytes(16_384)
        self.assertRaises(self.Error, send, "http://orders/", "POST", iter(lambda: more, None), timeout=None)
        self.assertIn(self.outcomes, (["timeout"], ["not_sent"]))  # on a busy machine, connecting can take that long

    def test_a_slow_body_is_the_fault_of_the_caller(self):
        clock = self.enterContext(mock.patch.object(time, "monotonic", return_value=time.monotonic()))

        def slow():
            yield b"one"
            clock.return_value += 2 * PATIENCE_S
            yield b"two"
        send = self.web(self.client_of(self.instance(), attempt_timeout_ms=1000 * PATIENCE_S))
        self.assertRaises(self.Error, send, "http://orders/", "PUT", slow(), timeout=None)
        self.assertEqual(self.outcomes, ["caller_error"])


class UrllibTest(LikeByAddress, InstancesTest):
    Error = (OSError, http.client.HTTPException)

    def web(self, client, **options):
        tls = urllib.request.HTTPSHandler(context=self.authority.context())
        opener = urllib.request.build_opener(muster.ServiceHandler(client, **options), tls)

        def send(url, method="GET", body=None, headers=None, timeout=PATIENCE_S):
            try:
                response = opener.open(urllib.request.Request(url, body, headers or {}, method=method), timeout=timeout)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                return response.status, b"".join(iter(lambda: response.read(5), b"")).decode()
        return send

    def test_the_default_context_of_the_program_applies(self):
        client = self.client_of(self.secure_instance("DNS:orders"))
        with mock.patch("ssl._create_default_https_context", self.authority.context):
            opener = urllib.request.build_opener(muster.ServiceHandler(client))
            with opener.open("https://orders/", timeout=PATIENCE_S) as response:
                self.assertEqual(response.read(), b"ok")


class RequestsTest(LikeByAddress, InstancesTest):
    Error = requests.RequestException

    def web(self, client, **options):
        session, adapter = self.enterContext(requests.Session()), muster.requests_adapter(client, **options)
        for scheme in ("http://", "https://"):
            session.mount(scheme, adapter)

        def send(url, method="GET", body=None, headers=None, timeout=PATIENCE_S):
            response = session.request(method, url, data=body, headers=headers, timeout=timeout,
                                       verify=self.authority.file)
            return response.status_code, response.text
        return send

    def test_a_hook_that_raises_does_not_hide_a_500(self):
        session = self.enterContext(requests.Session())
        session.mount("http://", muster.requests_adapter(self.client_of(self.instance())))
        with self.assertRaises(ZeroDivisionError):
            session.get("http://orders/500", hooks={"response": lambda *_, **__: 1 / 0}, timeout=PATIENCE_S)
        self.assertEqual(self.outcomes, ["server_error"])

    def test_connections_that_are_not_used_any_more_are_closed(self):
        servers = [self.instance(), self.instance()]
        send = self.web(self.client_of(*servers), policy="round_robin")
        with mock.patch("muster.requests_pools.UNUSED_S", 0):
            for _ in range(4):
                send("http://orders/")
        self.assertEqual([len(one.peers) for one in servers], [2, 2])

    def test_a_stream_that_the_program_shuts_down_is_no_failure(self):
        """That is how a thread ends the reading of another one."""
        session = self.enterContext(requests.Session())
        session.mount("http://", muster.requests_adapter(self.client_of(self.instance())))
        with session.get("http://orders/streams", stream=True, timeout=PATIENCE_S) as response:
            response.raw.shutdown()
            self.assertRaises(self.Error, lambda: response.content)
        self.assertEqual(self.outcomes, ["success"])


class HttpxTest(LikeByAddress, ByName, InstancesTest):
    package, Error = httpx, httpx.HTTPError

    def web(self, client, **options):
        transport = muster.httpx_transport(client, verify=self.authority.context(), **options)
        web = self.enterContext(self.package.Client(transport=transport, follow_redirects=True))

        def send(url, method="GET", body=None, headers=None, timeout=PATIENCE_S):
            response = web.request(method, url, content=body, headers=headers, timeout=timeout)
            return response.status_code, response.text
        return send

    def test_a_hook_that_raises_does_not_hide_a_500(self):
        transport = muster.httpx_transport(self.client_of(self.instance()), verify=False)
        web = self.enterContext(self.package.Client(transport=transport, event_hooks={"response": [lambda _: 1 / 0]}))
        with self.assertRaises(ZeroDivisionError):
            web.get("http://orders/500", timeout=PATIENCE_S)
        self.assertEqual(self.outcomes, ["server_error"])

    def test_a_streamed_response_is_in_flight_until_it_is_closed(self):
        transport = muster.httpx_transport(self.client_of(self.instance()))
        with self.package.Client(transport=transport) as web, web.stream("GET", "http://orders/") as response:
            self.assertEqual((response.url, self.outcomes), ("http://orders/", []))
        self.assertEqual(self.outcomes, ["success"])


class AsyncHttpxTest(LikeByAddress, ByName, InstancesTest):
    package, Error = httpx, httpx.HTTPError

    def setUp(self):
        super().setUp()
        self.runner = self.enterContext(asyncio.Runner())

    def async_web(self, client, **options):
        transport = muster.httpx_async_transport(client, verify=self.authority.context(), **options)
        web = self.package.AsyncClient(transport=transport, follow_redirects=True, timeout=PATIENCE_S)
        self.addCleanup(lambda: self.runner.run(web.aclose()))
        return web

    def web(self, client, **options):
        web = self.async_web(client, **options)

        async def stream(body):
            for chunk in body:
                yield chunk

        def send(url, method="GET", body=None, headers=None, timeout=PATIENCE_S):
            content = body if body is None or isinstance(body, bytes) else stream(body)
            response = self.runner.run(web.request(method, url, content=content, headers=headers, timeout=timeout))
            return response.status_code, response.text
        return send

    def test_the_loop_runs_during_the_first_lookup(self):
        """The node responds only after another task has run."""
        asked, responds = threading.Event(), threading.Event()
        found = {"instances": [{"id": "a", "status": "UP", "address": "127.0.0.1", "port": self.instance().port}]}
        script = Script(lambda *_: (asked.set(), responds.wait(), (200, found))[-1])
        web = self.async_web(self.client_of(transport=script, ready_timeout_ms=1000 * PATIENCE_S))

        async def main():
            request = asyncio.ensure_future(web.get("http://orders/"))
            await asyncio.to_thread(asked.wait)
            responds.set()
            return await request
        self.assertEqual(self.runner.run(main()).text, "ok")

    def test_a_slow_name_service_does_not_use_up_the_time_to_connect(self):
        found = {"instances": [{"id": "a", "status": "UP", "address": "slow.test", "port": self.instance().port}]}
        client = self.client_of(transport=Script(lambda *_: (200, found)), call_connect_timeout_ms=500)
        real = socket.getaddrinfo

        def slow(_, *arguments, **options):
            time.sleep(0.6)
            return real("127.0.0.1", *arguments, **options)
        with mock.patch("socket.getaddrinfo", slow):
            self.assertEqual(self.web(client)("http://orders/"), (200, "ok"))

    def test_a_cancelled_task_cancels_its_call(self):
        servers = [self.instance(), self.instance()]
        web = self.async_web(self.client_of(*servers), policy="round_robin")

        async def main():
            request = asyncio.ensure_future(web.get("http://orders/hangs"))
            await asyncio.to_thread(servers[0].arrived.wait, PATIENCE_S)
            request.cancel()
            await asyncio.wait([request])
        self.runner.run(main())
        self.assertEqual(self.outcomes, ["cancelled"])

    def test_requests_in_flight_are_spread_over_small_pools(self):
        web = self.async_web(self.client_of(self.instance()))
        request = web.build_request("GET", "http://orders/")
        streams = [self.runner.run(web.send(request, stream=True)) for _ in range(30)]
        sizes = [len(one._pool.connections) for one in web._transport._pools.all()]
        self.assertEqual(list(filter(None, sizes)), [6] * 5)
        for one in streams:
            self.runner.run(one.aclose())

    def test_a_burst_of_refused_requests_needs_no_budget(self):
        web = self.async_web(self.client_of(self.port(), self.instance()), policy="round_robin")

        async def main():
            return await asyncio.gather(*(web.get("http://orders/") for _ in range(60)))
        self.assertEqual({one.status_code for one in self.runner.run(main())}, {200})


class Httpx2Test(HttpxTest):
    package, Error = httpx2, httpx2.HTTPError

    def test_one_transport_serves_both_packages(self):
        transport = muster.httpx_transport(self.client_of(self.instance()))
        self.addCleanup(transport.close)
        for package in (httpx, httpx2):
            response = package.Client(transport=transport).get("http://orders/")
            self.assertEqual((type(response), response.text), (package.Response, "ok"))

    def test_it_needs_no_httpx_and_accepts_the_alias(self):
        url = f"http://127.0.0.1:{self.instance().port}/"
        for set_up in ("sys.modules['httpx'] = None", "httpx2.alias_httpx()"):
            program = (f"import sys, httpx2; {set_up}; import muster\n"
                       "transport = muster.httpx_transport(muster.Client(nodes=['http://127.0.0.1:1']))\n"
                       f"print(httpx2.Client(transport=transport).get({url!r}).text)")
            done = subprocess.run([sys.executable, "-B", "-c", program], cwd=ROOT / "client/python", text=True,
                                  capture_output=True, timeout=PATIENCE_S, check=False)
            self.assertEqual(done.stdout, "ok\n", done.stderr)


class AsyncHttpx2Test(AsyncHttpxTest):
    package, Error = httpx2, httpx2.HTTPError
