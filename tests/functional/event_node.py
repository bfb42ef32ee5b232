"""A stand-in for a node that serves given events at /v1/events, with the paging of a real one. Its history is empty."""
import http.server
import itertools
import json
import threading
from urllib.parse import parse_qsl, urlsplit

from histories import at


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        target = urlsplit(self.path)
        if target.path == "/v1/events":
            document = self.server.page(dict(parse_qsl(target.query)))
        elif target.path == "/v1/history":
            document = self.server.history(dict(parse_qsl(target.query)))
        else:
            document = {"address": self.server.name, "nodes": self.server.peers, "expected": self.server.expected}
        body = json.dumps(document).encode()
        self.send_response_only(200)
        for name, value in (("Content-Type", "application/json"), ("Content-Length", len(body)),
                            ("Date", self.date_time_string())):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


class EventNode(http.server.ThreadingHTTPServer):
    """The first `in_file` events are only in its file, of which the next `failures` searches fail. If `searched_max` is
    set, a search of the file stops after so many events."""

    def __init__(self, events=(), gaps=(), name="n1", peers=(), kept_since=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.events, self.gaps, self.name, self.peers = events, gaps, name, list(peers)
        self.kept_since = kept_since or at(0)
        self.in_file = self.failures = self.searched_max = 0
        self.expected = 2  # other nodes
        self.url = f"http://127.0.0.1:{self.server_port}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def history(self, query):
        gaps = [gap for gap in self.gaps if gap["from"] not in query.get("complete", "")]
        return {"totals": {}, "summary": [], "episodes": [], "since": self.kept_since, "gaps": gaps,
                "shortfall": "unreadable" if self.failures else "not_kept", "partial": self.failures > 0}

    def matches(self, numbers, query):
        for number in numbers:
            one = self.events[number - 1]
            keys = {"service": one.get("service", one.get("name")), "id": one.get("id")}
            is_sent = (one["cause"] in query["cause"].split(",") if "cause" in query
                       else "outages" in query or not one["cause"].startswith("outage_"))
            if (query.get("since", "") <= one["at"] < query.get("until", "9") and is_sent
                    and all(value == query.get(name, value) for name, value in keys.items())):
                yield {**one, "number": number}

    def page(self, query):
        forwards, limit = "after" in query, min(int(query.get("limit", 100)), 1000)
        first = int(query.get("after", 0)) + 1
        last = min(int(query.get("before", 2**53)) - 1, len(self.events))
        page = {"next": last, "previous": None, "dropped": False, "partial": False, "kept_since": self.kept_since,
                "node": self.name, "boot": 1, "gaps": self.gaps}
        in_memory = len(list(itertools.islice(self.matches(range(last, self.in_file, -1), query), limit + 1)))
        if first <= self.in_file and (forwards or in_memory <= limit):
            if self.failures > 0:
                self.failures -= 1
                if forwards:
                    last = first - 1
                    page |= {"partial": True, "next": last}
                else:
                    first = self.in_file + 1
                    page |= {"partial": True, "previous": first if last >= first else None}
            elif self.searched_max and forwards and first + self.searched_max <= last:
                last = first + self.searched_max - 1
                page |= {"partial": True, "next": last}
            elif self.searched_max and not forwards and min(last, self.in_file) > self.searched_max:
                first = min(last, self.in_file) - self.searched_max + 1
                page |= {"partial": True, "previous": first}
        numbers = range(first, last + 1)
        found = list(itertools.islice(self.matches(numbers if forwards else reversed(numbers), query), limit + 1))
        if len(found) > limit:
            found.pop()
            page["next" if forwards else "previous"] = found[-1]["number"]
        return {**page, "events": found if forwards != (query.get("order") == "newest") else found[::-1]}
