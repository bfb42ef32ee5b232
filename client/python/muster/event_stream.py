"""Parses a stream of events: the format text/event-stream, which browsers read with EventSource."""
from typing import Dict, Iterator, NamedTuple, Optional

from .settings import RESPONSE_BYTES_MAX


class Event(NamedTuple):
    """`id` and `retry_ms` are None if the event does not have them."""

    name: str = ""
    data: str = ""
    id: Optional[str] = None
    retry_ms: Optional[int] = None


class EventParser:
    """Gets the bytes of one stream, in pieces of any size."""

    def __init__(self) -> None:
        self._line = bytearray()           # the last line, as far as it has arrived
        self._fields: Dict[str, str] = {}  # the event, as far as it has arrived
        self._bytes = 0                    # the size of both

    def feed(self, data: bytes) -> Iterator[Event]:
        """Yields the events that are now complete. Raises ValueError if an event is too large or not UTF-8."""
        first, *more = data.split(b"\n")
        self._line += first
        self._bytes += len(data)
        for part in more:
            line, self._line = self._line.decode().removesuffix("\r"), bytearray(part)
            if line:
                name, _, value = line.partition(":")
                earlier = self._fields["data"] + "\n" if name == "data" and "data" in self._fields else ""
                self._fields[name] = earlier + value.removeprefix(" ")
                continue
            fields, self._fields, self._bytes = self._fields, {}, 0
            retry = fields.get("retry", "")
            event = Event(fields.get("event", ""), fields.get("data", ""), fields.get("id"),
                          int(retry) if retry.isascii() and retry.isdigit() else None)
            if event != Event():
                yield event
        if self._bytes > RESPONSE_BYTES_MAX:
            raise ValueError(f"an event is larger than {RESPONSE_BYTES_MAX} bytes")
