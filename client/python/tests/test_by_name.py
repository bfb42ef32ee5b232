"""Goal and method are those of `by_name.py`, with urllib."""
import http.client
import unittest
import urllib.error
import urllib.request

from .by_name import ByName

import muster
from muster.by_name import service_in, url_at
from muster.listing import endpoint_of


class UrllibTest(ByName, unittest.TestCase):
    Error = (OSError, http.client.HTTPException)

    def fetch(self, client, url, method, body, timeout):
        opener = urllib.request.build_opener(muster.ServiceHandler(client, **self.options))
        try:
            with opener.open(urllib.request.Request(url, body, method=method), timeout=timeout) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()


    def test_a_call_is_in_flight_until_the_response_is_read_or_closed(self):
        client = self.client(self.server())
        opener = urllib.request.build_opener(muster.ServiceHandler(client, "consistent_hash", key=lambda url: url))
        in_flight = lambda: client._finder.view("orders").balancer.load("a").in_flight  # noqa: E731
        for end in ("read", "readline", "close"):
            response = opener.open("http://orders/", timeout=20)
            self.assertEqual(in_flight(), 1)
            getattr(response, end)()
            self.assertEqual(in_flight(), 0, end)

    def test_a_4xx_that_leaves_a_call_is_a_rejection(self):
        client = self.client(self.refusing())
        with self.assertRaises(urllib.error.HTTPError), client.call("orders") as call:
            raise urllib.error.HTTPError("http://orders/", 404, "Not Found", {}, None)
        self.assertEqual((call.outcome, client._finder.view("orders").balancer.load("a").has_refused), ("success", True))

    def test_an_own_exception_for_a_5xx_counts_against_the_instance(self):
        client = self.client(self.refusing())
        for status, outcome in ((500, "server_error"), (503, "timeout"), (404, "caller_error")):
            with self.assertRaises(LookupError), client.call("orders") as chained:
                with urllib.error.HTTPError("http://orders/", status, "", {}, None) as cause:
                    raise LookupError from cause
            with self.assertRaises(LookupError), client.call("orders") as reported:
                reported.responded(status)
                raise LookupError
            self.assertEqual((chained.outcome, reported.outcome), (outcome, outcome))

    def test_a_key_with_another_policy_is_logged_once(self):
        for use in (lambda client, **how: client.pick("orders", key="k", **how),
                    lambda client, **how: client.call("orders", key="k", **how),
                    lambda client, **how: muster.ServiceHandler(client, key=str, **how)):
            client = self.client(self.refusing())
            with self.assertLogs("muster", "WARNING") as logs:
                use(client, policy="consistent_hash")
                use(client)
                self.assertEqual(logs.output, [])
                use(client, policy="random")
                use(client, policy="random")
            self.assertEqual(["ignores the key" in line for line in logs.output], [True])


class NamesTest(unittest.TestCase):
    def test_urls_that_only_python_has(self):
        for url, service in (("http://xn--zouo53b/", "用户"), ("http://xn--strae-oqa/", "straße"), ("http://", None), ("http://me%40a.b:c%40%40@orders", "orders"),
                             ("http://orders:x/", None)):
            self.assertEqual(service_in(url), service, url)

    def test_the_url_of_an_instance(self):
        for address, url, wanted in (("10.0.0.1", "http://orders/a?b=%20#c", "http://10.0.0.1:80/a?b=%20#c"),
                                     ("::1", "https://orders", "https://[::1]:443")):
            one = endpoint_of({"id": "a", "status": "UP", "address": address, "port": 80, "secure_port": 443})
            self.assertEqual(url_at(one, url), wanted)


if __name__ == "__main__":
    unittest.main()
