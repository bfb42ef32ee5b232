"""Saves the requests that went through a Tap, byte for byte.
tests/functional/eureka_api/test_programs.py sends them again."""
import collections
import json
import re
from pathlib import Path

FOLDER = Path(__file__).resolve().parent / "programs" / "requests"


def length_of_first(text):
    """The length of the first request in `text`, or None if it is not complete."""
    head, end, rest = text.partition("\r\n\r\n")
    if not end:
        return None
    if head.startswith("PRI * HTTP/2"):
        return len(text)  # the client tries HTTP/2, and frames follow
    if re.search(r"(?im)^transfer-encoding: *chunked", head):
        body, last, _ = rest.partition("\r\n0\r\n\r\n")
        return len(head + end + body + last) if last else None
    stated = re.search(r"(?im)^content-length: *(\d+)", head)
    size = int(stated.group(1)) if stated else 0
    return len(head + end) + size if len(rest) >= size else None


def requests_of(tap):
    """The first request of each method and target, in the order in which they were sent."""
    pending, requests = collections.defaultdict(str), {}
    for connection, data in tap.sent:
        pending[connection] += data.decode("latin-1")
        while size := length_of_first(pending[connection]):
            request, pending[connection] = pending[connection][:size], pending[connection][size:]
            requests.setdefault(request.partition("\r\n")[0], request)
    return list(requests.values())


def save(program, instance, caller):
    reads = [request for request in requests_of(caller) if request.startswith("GET ")]
    FOLDER.mkdir(exist_ok=True)
    text = json.dumps({"instance": requests_of(instance), "caller": reads}, indent=1)
    (FOLDER / f"{program}.json").write_text(text + "\n", encoding="ascii")
