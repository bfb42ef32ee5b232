"""Reads the head of a response. http.client takes 103 for the final response, waits for the chunks of a 304, keeps
white space and line breaks in values, allows only 100 fields, and spends a sixth of a request's time on them."""
import http.client

HEAD_BYTES_MAX = 1 << 20


class FinalResponse(http.client.HTTPResponse):
    """http.client still reads the status line and the body."""

    def begin(self) -> None:
        status = 100
        while status < 200 and status != http.client.SWITCHING_PROTOCOLS:
            version, status, reason = self._read_status()  # type: ignore[attr-defined]
            fields = self._read_fields()
        self.code = self.status = status
        self.reason, self.version = reason.strip(), 10 if version == "HTTP/1.0" else 11
        self.headers = self.msg = http.client.HTTPMessage()
        lists: dict[str, list[str]] = {"connection": [], "content-length": [], "transfer-encoding": []}
        for name, value in fields:
            self.headers.set_raw(name, value)
            if name.lower() in lists:
                lists[name.lower()] += [one.strip() for one in value.lower().split(",")]
        options, lengths, codings = lists.values()
        self.chunked, self.chunk_left = False, None
        if status in (101, 204, 304) or self._method == "HEAD":  # type: ignore[attr-defined]
            self.length = 0
        elif codings:
            self.chunked, self.length = codings[-1] == "chunked", None
        elif lengths and (len(set(lengths)) > 1 or not lengths[0].isdecimal()):
            raise http.client.HTTPException("the Content-Length is not valid")
        else:
            self.length = int(lengths[0]) if lengths else None
        self.will_close = "close" in options or self.version == 10 or (self.length is None and not self.chunked)

    def _read_fields(self) -> list[list[str]]:
        fields: list[list[str]] = []
        room = HEAD_BYTES_MAX
        while (line := self.fp.readline(room).decode("latin-1")) not in ("\r\n", "\n"):
            if not line.endswith("\n"):
                raise http.client.HTTPException("the head of the response is incomplete or too large")
            room -= len(line)
            name, _, value = line.partition(":")
            if fields and line[0] in " \t":  # a folded line
                fields[-1][1] += " " + line.strip(" \t\r\n")
            else:
                fields.append([name, value.strip(" \t\r\n")])
        return fields
