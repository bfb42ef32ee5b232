#!/usr/bin/env python3
"""Stands in for musterd, and fails on demand. It serves /readyz and /metrics, and these:

    /abort, /exit?CODE    ends at once
    /log?TEXT             logs a line
    /count                counts an internal error, and logs nothing
    /at-stop?CODE         sets its exit code after SIGTERM; with `hang`, it ignores the signal

With the variable AT_START, it does one of these before it listens."""
import os
import resource
import signal
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import unquote

errors = []


def obey(target):
    order, _, value = target.partition("?")
    if order == "/abort":
        os.abort()
    elif order == "/exit":
        os._exit(int(value))
    elif order == "/log":
        print(unquote(value), file=sys.stderr, flush=True)
    elif order == "/count":
        errors.append(target)
    elif order == "/at-stop":
        signal.signal(signal.SIGTERM, signal.SIG_IGN if value == "hang" else lambda *_: os._exit(int(value)))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        obey(self.path)
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(f"muster_http_handler_exceptions_total {len(errors)}\n".encode())


resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
obey("/at-stop?0")
obey(os.environ.get("AT_START", ""))
host, port = sys.argv[sys.argv.index("--listen") + 1].split(":")
server = HTTPServer((host, int(port)), Handler)
print(f"listening address={host} port={server.server_port}", file=sys.stderr, flush=True)
server.serve_forever()
