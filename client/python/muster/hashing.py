"""Consistent hashing: callers that know the same instances send the same key to the same one.

This is weighted rendezvous hashing (Thaler and Ravishankar, 1998) over a fixed number of slots. Logarithms are whole
numbers, as in Ceph's straw2 buckets, so that all languages agree on each owner."""
import array
import hashlib
import math
import zlib
from typing import Container, List, Sequence, Tuple

SLOTS = 1 << 20
STEPS_MAX = 32        # other slots that are tried if the owner of a slot must be avoided
STEP = 0x9e3779b9     # 2**32 divided by the golden ratio, so that the steps spread well
_WORD = 0xffffffff
_LOGS = [round(math.log2(1 + i / 1024) * 2**32) for i in range(1025)]


def mix(value: int) -> int:
    """The last step of MurmurHash3 (32 bits). Each bit of the value changes about half of the result."""
    value = (value ^ value >> 16) * 0x85ebca6b & _WORD
    value = (value ^ value >> 13) * 0xc2b2ae35 & _WORD
    return value ^ value >> 16


def slot_of(key: str) -> int:
    return mix(zlib.crc32(key.encode("utf-8", "surrogatepass"))) % SLOTS


def distance(value: int) -> int:
    """Returns -log2(value / 2**32) in units of 2**-32, for a value from 1 to 2**32 - 1."""
    exponent = value.bit_length() - 1
    mantissa = value << 31 - exponent
    at, rest = mantissa >> 21 & 1023, mantissa & (1 << 21) - 1
    return (32 - exponent << 32) - _LOGS[at] - ((_LOGS[at + 1] - _LOGS[at]) * rest >> 21)


class Owners:
    """Which instance owns each slot. Computes an owner when it is needed, and keeps it. Uses 4 MiB."""

    def __init__(self, instances: Sequence[Tuple[str, int]]):
        """`instances` are ids and weights, sorted by id."""
        self.instances = instances
        self._seeds: List[Tuple[int, int, int]] = []
        for name, weight in instances:
            digest = hashlib.sha256(name.encode("utf-8", "surrogatepass")).digest()
            self._seeds.append((int.from_bytes(digest[:4], "big"), int.from_bytes(digest[4:8], "big"), weight))
        self._known = array.array("i", [-1]) * SLOTS  # positions in `instances`

    def of(self, key: str, usable: Container[str]) -> str:
        """Returns the id of the usable instance that gets this key. The keys of one that is not usable spread over all others;
        no other key moves."""
        slot = slot_of(key)
        for step in range(STEPS_MAX + 1):
            owner = self._owner(mix(slot + step * STEP & _WORD) % SLOTS if step else slot)
            if owner in usable:
                return owner
        return next(name for name, _ in self.instances if name in usable)

    def _owner(self, slot: int) -> str:
        if self._known[slot] < 0:
            self._known[slot] = self._find(slot)
        return self.instances[self._known[slot]][0]

    def _find(self, slot: int) -> int:
        best, value_of_best, weight_of_best = 0, 0, 0
        for at, (first, second, weight) in enumerate(self._seeds):
            value = mix(mix(slot ^ first) + second & _WORD) or 1
            if weight == weight_of_best:
                better = value > value_of_best  # the greater value has the smaller distance
            else:
                better = at == 0 or distance(value) * weight_of_best < distance(value_of_best) * weight
            if better:
                best, value_of_best, weight_of_best = at, value, weight
        return best
