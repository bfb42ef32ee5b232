"""A cable between a client and musterd that notes each request and the status of its response."""
import re

from cable import Cable

REQUEST = re.compile(rb"(GET|PUT|POST|DELETE|HEAD|PATCH|OPTIONS) (\S+) HTTP/1\.[01]\r\n")
ANSWER = re.compile(rb"HTTP/1\.[01] (\d{3})[ \r]")
KEPT = 4096  # bytes to keep from one read for the next, which may have the rest of a line


class Tap(Cable):
    """`target` is a port, or several. `seen` has (method, path, status) for each response, in order."""

    def __init__(self, target):
        self.seen = []
        super().__init__(*([target] if isinstance(target, int) else target), records=True)
        self.base = f"http://{self.address}/eureka"

    def mark(self):
        return len(self.seen)

    def since(self, mark=0):
        return self.seen[mark:]

    def shape(self, from_client, from_server):
        asked = []

        def answered(match):
            method, path = map(bytes.decode, asked.pop(0).groups()) if asked else ("?", "?")
            self.seen.append((method, path, int(match.group(1))))

        return noting(from_client, REQUEST, asked.append), noting(from_server, ANSWER, answered)


def noting(pieces, pattern, note):
    tail = b""
    for piece in pieces:
        tail += piece
        end = 0
        for match in pattern.finditer(tail):
            note(match)
            end = match.end()
        tail = tail[max(end, len(tail) - KEPT):]
        yield piece
