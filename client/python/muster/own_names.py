"""The services that the program is, for the header Muster-Caller. client/CONTRACT.md has the rules."""
from urllib.parse import quote

NAMES_MAX = 8
HEADER_BYTES_MAX = 1024


class OwnNames:
    """Any thread may call `headers`, and one at a time `add`. It has no lock, so a forked process can keep it."""

    def __init__(self, given: str | None = None):
        """A name that is given replaces those of registrations."""
        self._is_given = bool(given)
        self._names: tuple[str, ...] = (quote(given, safe=""),) if given else ()

    def add(self, registered: str) -> bool:
        """Returns whether the header has changed."""
        names = (*self._names, quote(registered, safe=""))
        fits = len(names) <= NAMES_MAX and len(",".join(names)) <= HEADER_BYTES_MAX
        if self._is_given or names[-1] in self._names or not fits:
            return False
        self._names = names
        return True

    def headers(self) -> dict[str, str]:
        return {"Muster-Caller": ",".join(self._names)} if self._names else {}
