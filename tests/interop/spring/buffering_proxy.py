"""An HTTP proxy that passes on a response only when it has all of it, so that no stream gets through."""
import contextlib
import http.client
import http.server
import threading

PASSED_ON = ("Accept", "Accept-Encoding", "Authorization", "Content-Encoding", "Content-Type", "ETag", "If-None-Match",
             "Muster-Isolated", "Muster-Refilling")


def passed_on(headers):
    return {name: headers[name] for name in PASSED_ON if name in headers}


class BufferingProxy(http.server.ThreadingHTTPServer):
    """Forwards to a port on loopback, and responds with 502 if that fails. `reads` has the target of each GET that got
    a response. Use it in a `with` block."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def forward(self):
            upstream = http.client.HTTPConnection("127.0.0.1", self.server.target)
            try:
                upstream.request(self.command, self.path, self.body(), passed_on(self.headers))
                response = upstream.getresponse()
                status, headers, body = response.status, passed_on(response.headers), response.read()
            except (OSError, http.client.HTTPException):
                status, headers, body = 502, {}, b""
            finally:
                upstream.close()
            with contextlib.suppress(OSError):  # the client has given up
                self.send_response(status)
                for name, value in (headers | {"Content-Length": len(body)}).items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(body)
            if self.command == "GET" and status != 502:
                self.server.reads.append(self.path)

        do_GET = do_PUT = do_POST = do_DELETE = forward

        def body(self):
            if "Transfer-Encoding" not in self.headers:
                return self.rfile.read(int(self.headers.get("Content-Length", 0)))
            chunks = []
            while not chunks or chunks[-1]:
                chunks.append(self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2])
            return b"".join(chunks)

        def log_message(self, *_):
            pass

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.target, self.reads, self.base = target, [], f"http://127.0.0.1:{self.server_address[1]}/eureka"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A caller that is killed resets its connections."""

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
