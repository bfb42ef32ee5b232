"""Shares by version: a split call first picks a part of the service, and the policy then picks within that part.

A part is one version, or all others. client/CONTRACT.md has the rules."""
import re
from collections.abc import Container, Iterable, Mapping
from typing import NamedTuple

from .hashing import Owners

STEP = 0.6180339887498949  # The multiples of the golden ratio spread evenly over 0 to 1, however few they are.
WHOLE = 10_000  # in hundredths of a percent
_SHARE = re.compile(r"(?P<percent>[0-9]{1,3})(?:\.(?P<decimals>[0-9]{1,2}))? (?P<kind>[^ ]+)")


class Share(NamedTuple):
    """What the metadata of an instance says about its part."""

    hundredths: int  # of a percent
    version: str | None  # None for the others
    is_guarded: bool
    part: str  # the name that orders the parts, and that is hashed


def share_of(metadata: Mapping[str, str]) -> Share | None:
    """Returns None unless the metadata has a valid `muster-share`."""
    found = _SHARE.fullmatch(metadata.get("muster-share", ""))
    if not found:
        return None
    hundredths = int(found["percent"] + (found["decimals"] or "").ljust(2, "0"))
    if not 0 < hundredths <= WHOLE:
        return None
    if found["kind"] == "others":
        return Share(hundredths, None, False, "others")
    version = metadata.get("version", "")
    return Share(hundredths, version, found["kind"] == "guarded", "version " + version)


class Split:
    """The parts that have candidates for one kind of call. Not thread-safe."""

    def __init__(self, shares: list[tuple[str, int]]) -> None:
        self.shares = shares  # of each part, sorted by name
        self._owners: Owners | None = None  # only if consistent_hash is used

    def part_at(self, position: float, usable: Container[str]) -> str:
        """The usable parts divide the positions from 0 to 1 among them, in proportion to their shares."""
        shares = [one for one in self.shares if one[0] in usable]
        wanted, total = position * sum(share for _, share in shares), 0
        for part, share in shares:
            total += share
            if total > wanted:
                return part
        return shares[-1][0]

    def owner(self, key: str, usable: Container[str]) -> str:
        """The usable part that gets this key."""
        self._owners = self._owners or Owners(self.shares)
        return self._owners.of(key, usable)


def split_of(candidates: Iterable[Share | None], before: Split | None) -> Split | None:
    """Takes the share of each candidate, in the order of their ids. Returns None unless all have one.

    Returns `before` if it is the same split, since that knows the owners of keys."""
    by_part: dict[str, int] = {}
    for share in candidates:
        if share is None:
            return None
        by_part.setdefault(share.part, share.hundredths)
    shares = sorted(by_part.items())
    if before and before.shares == shares:
        return before
    return Split(shares) if shares else None
