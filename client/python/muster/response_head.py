"""Reads the head of a node's response. http.client takes 103 for the final response, waits for the chunks of a 304, keeps
white space and line breaks in values, and allows only 100 fields."""
from __future__ import annotations

import http.client
import io
import re

HEAD_BYTES_MAX = 65536
INTERIM = re.compile(rb"\S+ 1\d\d\b")
WITHOUT_BODY = re.compile(rb"\S+ [23]04\b")


class FinalResponse(http.client.HTTPResponse):
    """http.client reads the body, and gets only the fields that it needs for that."""

    fields: dict[str, str]  # with names in lower case

    def begin(self) -> None:
        stream = self.fp
        status_line, *lines = _lines_of_head(stream)
        while INTERIM.match(status_line):
            status_line, *lines = _lines_of_head(stream)
        self.fields = {}
        for line in lines:
            name, _, value = line.decode("latin-1").partition(":")
            name, value = name.lower(), value.strip(" \t")
            self.fields[name] = value if self.fields.get(name, value) == value else f"{self.fields[name]}, {value}"
        names = ["connection"] if WITHOUT_BODY.match(status_line) else ["connection", "content-length", "transfer-encoding"]
        framing = [f"{name}: {self.fields[name]}".encode("latin-1") for name in names if name in self.fields]
        self.fp = io.BytesIO(b"\r\n".join([status_line, *framing]))  # type: ignore[assignment]
        super().begin()
        self.fp = stream


def _lines_of_head(stream: io.BufferedReader) -> list[bytes]:
    """Joins folded lines."""
    lines: list[bytes] = []
    room = HEAD_BYTES_MAX
    while (line := stream.readline(room)).endswith(b"\n"):
        room -= len(line)
        if lines and line.startswith((b" ", b"\t")):
            lines[-1] += b" " + line.strip()
        elif line.strip():
            lines.append(line.strip())
        elif lines:
            return lines
    raise http.client.HTTPException("the connection was closed" if len(line) < room else "the head is too large")
