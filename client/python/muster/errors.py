"""The errors of this package. Their texts say what to do next."""
from typing import Optional


class MusterError(Exception):
    """The base of all errors of this package."""


class SettingError(MusterError, ValueError):
    """A setting or an argument is wrong."""


class LimitReached(MusterError):
    """A limit of the client is reached; the text names it."""


class Unavailable(MusterError):
    """No node responded. The client continues with the lists that it has."""


class NoEndpoint(MusterError):
    """The service has no endpoint that can be called."""


class Refused(MusterError):
    """A node refused the request because it is invalid. Repeating it does not help."""

    def __init__(self, status: int, kind: str, detail: str, field: Optional[str] = None):
        super().__init__(f"{status} {kind}: {detail}" if kind else f"{status}: {detail}")
        self.status, self.kind, self.detail, self.field = status, kind, detail, field
        self.replacement: Optional[str] = None  # what has become of the process that took the id, if the node tells

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.status, self.kind, self.detail, self.field), vars(self)


class TransportError(MusterError):
    """A request to one node got no readable response."""


class HandshakeError(TransportError):
    """The TLS handshake with a node failed."""
