"""The settings and their defaults; `docs/clients/overview.md` explains each. Also checks names and URLs."""
import dataclasses
import ipaddress
import os
import re
import secrets
from typing import Iterable, Mapping, Optional, Tuple, TypedDict, Union

from .errors import SettingError

NODES_MAX = 64
REGISTRATIONS_MAX = 64
SERVICES_MAX = 256
RESPONSE_BYTES_MAX = 64 << 20
DEFAULT_NODE = "http://127.0.0.1:8761"
NODE_URL = re.compile(r"https?://(?:\[(?P<ipv6>[0-9a-f:.]+)\]|[a-z0-9._-]{1,253})(?::(?P<port>[1-9][0-9]{0,4}))?/?", re.IGNORECASE | re.ASCII)
PORT_MAX = 65535
ALIAS = re.compile(r"(?!localhost$)[a-z][a-z0-9_-]*")
NOT_IN_SERVICE = re.compile(r"[\x00-\x1f\x7f/\\\ud800-\udfff]")
STATUSES = ("UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN")
# If the program gives no setting of a group, the group comes from the environment.
CREDENTIALS = (("token", "token_file"), ("ca_file",), ("certificate_file", "key_file"))


def node_url(text: str) -> str:
    """The URL of a node in the form in which URLs are compared: without a trailing slash. Raises SettingError for other
    URLs."""
    if "@" in str(text):  # the error must not show the password
        raise SettingError("the URL of a node has a user; write https://HOST:PORT, and use the setting token")
    found = NODE_URL.fullmatch(text) if isinstance(text, str) else None
    try:
        if not found or int(found["port"] or 0) > PORT_MAX or found["ipv6"] and not ipaddress.IPv6Address(found["ipv6"]):
            raise ValueError
    except ValueError:
        raise SettingError(f"{text!r} is not the URL of a node; write http://HOST:PORT, without a path, a user or blanks") from None
    return text.removesuffix("/")


def _nodes_of_environment() -> Tuple[str, ...]:
    return tuple(part.strip() for part in os.environ.get("MUSTER_NODES", "").split(",") if part.strip()) or (DEFAULT_NODE,)


@dataclasses.dataclass(frozen=True)
class Settings:
    """Durations are in milliseconds. Wrong values raise SettingError."""

    nodes: Iterable[str] = dataclasses.field(default_factory=_nodes_of_environment)
    client_id: str = dataclasses.field(default_factory=lambda: secrets.token_hex(16))
    cache_dir: Optional[str] = None
    watch: bool = True
    poll_ms: float = 5000
    peers_ms: float = 300_000
    connect_timeout_ms: float = 500
    request_timeout_ms: float = 2000
    retry_ms: float = 250
    quarantine_ms: float = 1000
    quarantine_max_ms: float = 60_000
    ready_timeout_ms: float = 3000
    preserve_ms: float = 0
    eject_after: int = 3
    eject_ms: float = 10_000
    eject_max_ms: float = 300_000
    drain_ms: float = 6000
    stop_timeout_ms: float = 2000
    token: Optional[str] = dataclasses.field(default=None, repr=False)
    token_file: Optional[str] = None
    ca_file: Optional[str] = None
    certificate_file: Optional[str] = None
    key_file: Optional[str] = None
    call_connect_timeout_ms: float = 1000
    attempt_timeout_ms: float = 0
    zone: Optional[str] = None
    warm_up_ms: float = 0
    aliases: Mapping[str, str] = dataclasses.field(default_factory=dict, hash=False)
    caller_name: Optional[str] = None

    def __post_init__(self) -> None:
        if isinstance(self.nodes, str):
            raise SettingError("nodes is a string; give a list of URLs: nodes=['http://HOST:PORT']")
        if not isinstance(self.nodes, Iterable):
            raise SettingError(f"nodes is {self.nodes!r}; give a list of URLs: nodes=['http://HOST:PORT']")
        nodes = tuple(dict.fromkeys(node_url(node) for node in self.nodes))
        if not 1 <= len(nodes) <= NODES_MAX:
            raise SettingError(f"nodes has {len(nodes)} URLs; give 1 to {NODES_MAX}")
        object.__setattr__(self, "nodes", nodes)
        if not isinstance(self.watch, bool):
            raise SettingError(f"watch is {self.watch!r}; give True or False")
        if self.zone is not None and not isinstance(self.zone, str):
            raise SettingError(f"zone is {self.zone!r}; give a string, or leave it out")
        if self.caller_name is not None and self.caller_name != "":
            try:
                service_key(self.caller_name)
            except SettingError as error:
                raise SettingError(f"caller_name: {error}") from None
        if self.cache_dir is None:
            object.__setattr__(self, "cache_dir", os.environ.get("MUSTER_CACHE_DIR") or None)
        if not isinstance(self.aliases, Mapping) or not all(ALIAS.fullmatch(str(host)) for host in self.aliases):
            raise SettingError(f"aliases is {self.aliases!r}; give host names in lower case, without dots, and their services")
        object.__setattr__(self, "aliases", {host: service_key(service) for host, service in self.aliases.items()})
        self._complete_credentials()
        for field in dataclasses.fields(self):
            if field.type not in (float, int):
                continue
            value = getattr(self, field.name)
            least = 0 if field.name in ("preserve_ms", "drain_ms", "ready_timeout_ms", "attempt_timeout_ms", "warm_up_ms") else 1
            if isinstance(value, bool) or not isinstance(value, (int, float)) or not least <= value < 1e10:
                raise SettingError(f"{field.name} is {value!r}; give a number of at least {least}")

    def _complete_credentials(self) -> None:
        for group in CREDENTIALS:
            given = any(getattr(self, name) for name in group)
            for name in group:
                value = getattr(self, name) if given else os.environ.get("MUSTER_" + name.upper())
                if value and not isinstance(value, (str, os.PathLike)):
                    raise SettingError(f"{name} is not a string; give one, or leave it out")
                object.__setattr__(self, name, os.fspath(value) if value else None)
        if self.token and self.token_file:
            raise SettingError("token and token_file are both set; give only one")
        if bool(self.certificate_file) != bool(self.key_file):
            raise SettingError("only one of certificate_file and key_file is set; give both")


class Options(TypedDict, total=False):
    """The settings as keywords of `Client`, for type checkers."""

    nodes: Iterable[str]
    client_id: str
    cache_dir: Union[str, os.PathLike[str], None]
    watch: bool
    poll_ms: float
    peers_ms: float
    connect_timeout_ms: float
    request_timeout_ms: float
    retry_ms: float
    quarantine_ms: float
    quarantine_max_ms: float
    ready_timeout_ms: float
    preserve_ms: float
    eject_after: int
    eject_ms: float
    eject_max_ms: float
    drain_ms: float
    stop_timeout_ms: float
    token: Optional[str]
    token_file: Union[str, os.PathLike[str], None]
    ca_file: Union[str, os.PathLike[str], None]
    certificate_file: Union[str, os.PathLike[str], None]
    key_file: Union[str, os.PathLike[str], None]
    call_connect_timeout_ms: float
    attempt_timeout_ms: float
    zone: Optional[str]
    warm_up_ms: float
    aliases: Mapping[str, str]
    caller_name: Optional[str]


def service_key(service: str) -> str:
    """Returns the name of a service in lower case, the form in which names are compared. Raises SettingError if the
    text is not valid as a name."""
    if not isinstance(service, str) or service in ("", ".", "..") or len(service.encode("utf-8", "replace")) > 255 \
            or NOT_IN_SERVICE.search(service):
        raise SettingError(f"{service!r} is not the name of a service; give 1 to 255 bytes of text, without slashes and control characters")
    return service.lower() if service.isascii() else service  # nodes convert names that are not ASCII


def instance_key(instance: str) -> str:
    """Returns the id of an instance unchanged. Raises SettingError if the text is not valid as an id."""
    if not isinstance(instance, str) or instance in ("", ".", "..") or len(instance.encode("utf-8", "surrogatepass")) > 512 \
            or any(one < " " or one == "\x7f" or "\ud800" <= one <= "\udfff" for one in instance):
        raise SettingError(f"{instance!r} is not the id of an instance; give 1 to 512 bytes without control characters")
    return instance
