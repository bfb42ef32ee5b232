"""What a program says about the endpoint that it wants for a call."""
from typing import Mapping, NamedTuple, Optional, Tuple

from .errors import SettingError

POLICIES = ("automatic", "least_active", "adaptive", "consistent_hash", "round_robin", "random")
Metadata = Optional[Mapping[str, str]]  # an empty value means: without this metadata
Wanted = Tuple[Tuple[str, str], ...]     # the same, sorted


class Choice(NamedTuple):
    policy: str
    secure: bool = False
    key: Optional[str] = None
    metadata: Wanted = ()


def choice_of(policy: Optional[str], secure: bool, key: Optional[str], metadata: Metadata, usual: str = "automatic") -> Choice:
    """Raises SettingError for wrong arguments."""
    if policy is None:
        policy = usual if key is None else "consistent_hash"
    if policy not in POLICIES:
        raise SettingError(f"there is no policy {policy!r}; use one of {', '.join(POLICIES)}")
    if policy == "consistent_hash" and not isinstance(key, str):
        raise SettingError(f"the key is {key!r}; consistent_hash needs a text, such as the id of a user")
    if not all(isinstance(text, str) for pair in (metadata or {}).items() for text in pair):
        raise SettingError(f"the metadata is {metadata!r}; give names and values as text, such as {{'group': 'bulk'}}")
    return Choice(policy, bool(secure), key, tuple(sorted((metadata or {}).items())))
