"""Goal: the token goes to nodes only. Method: prints the settings, and calls an instance. The scenarios in
tests/functional/thin_clients test the other rules."""
import http.server
import threading
import unittest
import urllib.request

from .support import A, Script, instance

import muster

TOKEN = "muster_hidden"


class Echo(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + bytes(self.headers))


class CredentialsTest(unittest.TestCase):
    def test_printed_settings_lack_the_token(self):
        self.assertNotIn(TOKEN, repr(muster.Settings(token=TOKEN)))

    def test_instances_get_no_token(self):
        with http.server.HTTPServer(("127.0.0.1", 0), Echo) as server:
            threading.Thread(target=server.handle_request, daemon=True).start()
            script = Script(lambda *_: (200, {"instances": [instance("a", address="127.0.0.1", port=server.server_port)]}))
            with muster.Client(nodes=[A], token=TOKEN, transport=script) as client:
                with urllib.request.build_opener(muster.ServiceHandler(client)).open("http://orders/", timeout=30) as response:
                    headers = response.read().decode()
        self.assertIn("Host", headers)
        self.assertNotIn(TOKEN, headers)


if __name__ == "__main__":
    unittest.main()
