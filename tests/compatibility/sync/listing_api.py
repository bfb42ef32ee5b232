"""A stand-in for Kubernetes' API server. It lists fixed objects, and its watches report only their deletion."""
import contextlib
import http.server
import json
import threading
from typing import Any, Self
from urllib.parse import parse_qs, urlsplit


class ListingApi(http.server.ThreadingHTTPServer):
    """`objects` has the lists `endpointslices` and `services`."""

    def __init__(self, objects: dict[str, list[Any]]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects = objects
        self.has_failed = self.has_deleted = False
        self.watches_end = threading.Event()

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.fail()
        self.shutdown()
        self.server_close()

    def delete_all(self) -> None:
        self.has_deleted = True
        self.watches_end.set()

    def fail(self) -> None:
        """From now on, each request gets 503."""
        self.has_failed = True
        self.watches_end.set()


class Handler(http.server.BaseHTTPRequestHandler):
    server: ListingApi

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        query, (*scope, kind) = parse_qs(url.query), url.path.split("/")
        objects = [one for one in self.server.objects[kind]
                   if "namespaces" not in scope or one["metadata"]["namespace"] == scope[-1]]
        with contextlib.suppress(OSError):
            self.send_response_only(503 if self.server.has_failed else 200)
            self.end_headers()
            if "watch" in query:
                self.server.watches_end.wait(int(query["timeoutSeconds"][0]))
                for one in objects if self.server.has_deleted else []:
                    self.send_line({"type": "DELETED",
                                    "object": {**one, "metadata": {**one["metadata"], "resourceVersion": "2"}}})
            else:
                self.send_line({"metadata": {"resourceVersion": "1"},
                                "items": [] if self.server.has_deleted else objects})

    def send_line(self, document: Any) -> None:
        self.wfile.write(json.dumps(document).encode() + b"\n")
