"""The endpoints and lists that a program gets. They are immutable."""
import dataclasses
import re
from typing import Any, Dict, Mapping, Optional, Tuple

WEIGHT, WEIGHT_MAX = 100, 10_000
ZERO = re.compile(r"[-+]?0+(\.0+)?")
WHOLE = re.compile(r"(?P<sign>[-+]?)0*(?P<digits>[1-9][0-9]*)")
LEASE_S = 90  # the duration of a lease if the document has none


@dataclasses.dataclass(frozen=True)
class Endpoint:
    """One instance of a service. `document` has all fields of the API."""

    id: str
    status: str
    address: Optional[str]
    port: Optional[int]
    secure_port: Optional[int]
    zone: Optional[str]
    metadata: Mapping[str, str]
    weight: int
    lease_ms: float
    document: Mapping[str, Any] = dataclasses.field(repr=False, compare=False)

    def callable(self, secure: bool = False) -> bool:
        """Whether the endpoint is UP and has an address and a port."""
        return self.status == "UP" and bool(self.address) and bool(self.secure_port if secure else self.port)


@dataclasses.dataclass(frozen=True)
class Listing:
    """The endpoints of one service, sorted by id, and how current they are."""

    service: str
    endpoints: Tuple[Endpoint, ...]
    source: str              # registry, disk, none
    state: str               # fresh, stale, cached_only, never
    age_ms: Optional[float]  # time since a node last confirmed the list; None if unknown
    preserved: Tuple[str, ...]   # ids of listed instances that are missing from the last response for no known reason

    @property
    def up(self) -> Tuple[Endpoint, ...]:
        return tuple(one for one in self.endpoints if one.status == "UP")


def read_weight(text: str) -> Optional[int]:
    """Returns 0 for zero, any other whole number limited to 1 to 10000, and None for other texts."""
    if ZERO.fullmatch(text):
        return 0
    found = WHOLE.fullmatch(text)
    return None if not found else (1 if found["sign"] == "-" else min(int(found["digits"][:6]), WEIGHT_MAX))


def endpoint_of(document: Any) -> Endpoint:
    """Raises ValueError for a document that is not an instance."""
    if not isinstance(document, dict) or not _text(document, "id") or not _text(document, "status"):
        raise ValueError("an instance has no id or no status")
    found = document.get("metadata")
    metadata = {str(key): str(value) for key, value in found.items()} if isinstance(found, dict) else {}
    weight = read_weight(metadata.get("weight", ""))
    lease = document.get("lease")
    seconds = lease.get("duration_s") if isinstance(lease, dict) else None
    return Endpoint(document["id"], document["status"], _text(document, "address"), _number(document, "port"),
                    _number(document, "secure_port"), _text(document, "zone"), metadata, WEIGHT if weight is None else weight,
                    1000.0 * (seconds if isinstance(seconds, int) and seconds > 0 else LEASE_S), document)


def endpoints_of(document: Any) -> Dict[str, Endpoint]:
    """Returns a dictionary from ids to endpoints. Raises ValueError for a document that is not a list of instances."""
    if not isinstance(document, dict) or not isinstance(document.get("instances"), list):
        raise ValueError("the response is not a list of instances")
    return {one.id: one for one in map(endpoint_of, document["instances"])}


def _text(document: Dict[str, Any], name: str) -> Optional[str]:
    value = document.get(name)
    return value if isinstance(value, str) else None


def _number(document: Dict[str, Any], name: str) -> Optional[int]:
    value = document.get(name)
    return value if isinstance(value, int) and not isinstance(value, bool) and 0 < value < 65536 else None
