"""The ways in which a call can end, and what a status or an exception says about the endpoint."""
import errno
import http.client
import traceback
from collections.abc import Iterator

from .errors import SettingError

SUCCESS, TIMEOUT, NETWORK_ERROR, CANCELLED = "success", "timeout", "network_error", "cancelled"
SERVER_ERROR, NOT_SENT, CALLER_ERROR = "server_error", "not_sent", "caller_error"
REJECTED = "rejected"  # a kind of success, such as a 4xx, whose length says nothing about the endpoint
OUTCOMES = (SUCCESS, TIMEOUT, NETWORK_ERROR, SERVER_ERROR, NOT_SENT, CANCELLED, CALLER_ERROR, REJECTED)
FAILURES = (TIMEOUT, NETWORK_ERROR, SERVER_ERROR, NOT_SENT)
BUSY_STATUSES = (502, 503, 504)  # the instance, or a proxy before it, cannot serve now

# The exceptions of the standard library, requests, urllib3, httpx and aiohttp, by the names of their classes, so that
# no package must be imported. The first row that has the class or one of its bases applies.
_CLASSES = (
    (CANCELLED, {"CancelledError", "FutureCancelledError"}),
    (SUCCESS, {"JSONDecodeError", "UnicodeDecodeError", "BadGzipFile", "ContentDecodingError", "DecodeError",
               "DecodingError", "ContentEncodingError"}),
    (CALLER_ERROR, {"InvalidURL", "LocalProtocolError", "UnsupportedProtocol", "PoolTimeout", "EmptyPoolError"}),
    (NOT_SENT, {"ConnectionRefusedError", "gaierror", "SSLCertVerificationError", "ConnectError", "ConnectTimeout",
                "ConnectTimeoutError", "ClientConnectorError", "ConnectionTimeoutError", "CertificateError"}),
    (TIMEOUT, {"TimeoutError", "Timeout", "TimeoutException"}),
    (NETWORK_ERROR, {"ConnectionError", "SSLError", "TransportError", "ProtocolError", "ClientConnectionError",
                     "ClientPayloadError", "IncompleteReadError", "HttpProcessingError"}),
)
_NETWORK_ERRNOS = (None, errno.ENETDOWN, errno.ENETUNREACH, errno.ENETRESET, errno.EHOSTDOWN, errno.EHOSTUNREACH,
                   errno.ENOTCONN)
_EXHAUSTED_ERRNOS = (errno.EMFILE, errno.ENFILE, errno.EADDRNOTAVAIL, errno.EADDRINUSE, errno.ENOBUFS, errno.ENOMEM)
# Connecting can fail with errors that files have too, such as EINVAL and EACCES for some routes. So the place decides.
_CONNECTING = {("socket", "create_connection"), ("muster.with_urllib", "connect"),
               ("asyncio.selector_events", "BaseSelectorEventLoop._sock_connect"),
               ("asyncio.selector_events", "BaseSelectorEventLoop._sock_connect_cb")}
# gRPC's codes as the statuses of HTTP that mean the same. All others, except those of _GRPC_OUTCOMES, are a 400.
_GRPC_STATUSES = {"OK": 200, "RESOURCE_EXHAUSTED": 429, "INTERNAL": 500, "UNKNOWN": 500, "DATA_LOSS": 500}
_GRPC_OUTCOMES = {"CANCELLED": CANCELLED, "DEADLINE_EXCEEDED": TIMEOUT, "UNAVAILABLE": NETWORK_ERROR}
_GRPC_LOCAL_DETAILS = {"Exception serializing request": CALLER_ERROR, "Exception iterating requests": CALLER_ERROR,
                       "Sent message larger than max": CALLER_ERROR, "Exception deserializing response": SUCCESS}
_CAUSES_MAX = 8  # causes can form a cycle


def check_outcome(outcome: str) -> None:
    if outcome not in OUTCOMES:
        raise SettingError(f"there is no outcome {outcome!r}; use one of {', '.join(OUTCOMES)}")


def outcome_of_status(status: int) -> str:
    """The outcome of a complete HTTP response."""
    return TIMEOUT if status in BUSY_STATUSES else SERVER_ERROR if status >= 500 else SUCCESS


def outcome_of(error: BaseException | None) -> str:
    """What an exception says about the endpoint."""
    if error is None:
        return SUCCESS
    if not isinstance(error, Exception):
        return CANCELLED  # KeyboardInterrupt, asyncio.CancelledError, SystemExit
    if outcome := _of_grpc(error)[0]:
        return outcome
    status = status_in(error)
    if status is not None:
        return NETWORK_ERROR if _of_class(error.__cause__) == NETWORK_ERROR else outcome_of_status(status)
    outcome = _of_class(error)
    if outcome not in FAILURES:
        return outcome
    chain = list(_causes(error))
    if any(isinstance(one, OSError) and one.errno in _EXHAUSTED_ERRNOS and _of_class(one) == CALLER_ERROR
           for one in chain):
        return CALLER_ERROR
    # Packages wrap errors in general ones, such as requests.ConnectionError.
    specific = (found for found in map(_of_class, chain) if found in (NOT_SENT, TIMEOUT, SUCCESS))
    is_local = isinstance(chain[-1], OSError) and _of_class(chain[-1]) == CALLER_ERROR  # such as a missing file
    return next(specific, CALLER_ERROR if is_local else outcome)


def is_of_tls(error: BaseException) -> bool:
    return any(_names_of(one) & {"SSLError", "CertificateError"} for one in _causes(error))


def lacks_own_address(error: BaseException) -> bool:
    return any(isinstance(one, OSError) and one.errno == errno.EADDRNOTAVAIL for one in _causes(error))


def _is_of_connecting(error: BaseException) -> bool:
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    return bool(frames) and (frames[-1].f_globals.get("__name__"), frames[-1].f_code.co_qualname) in _CONNECTING


def _causes(error: BaseException) -> Iterator[BaseException]:
    """The exception, and those that it wraps. Leaves out one that was only being handled, such as an earlier call's."""
    for _ in range(_CAUSES_MAX):
        yield error
        wrapped = [getattr(error, "reason", None), error.__cause__, *error.args[:2]]
        wrapped += getattr(error, "exceptions", ())
        if type(error).__name__ == "NewConnectionError":  # urllib3 1 names no cause
            wrapped.append(error.__context__)
        inner = next((one for one in wrapped if isinstance(one, BaseException)), None)
        if inner is None:
            return
        error = inner


def _names_of(error: BaseException | None) -> set[str]:
    return {kind.__name__ for kind in type(error).__mro__}


def status_in(error: BaseException | None) -> int | None:
    """The status of the response for which the exception was raised."""
    names, status = _names_of(error), _of_grpc(error)[1]
    if "ClientResponseError" in names:  # aiohttp
        status = getattr(error, "status", None)
    elif names & {"HTTPError", "HTTPStatusError", "TooManyRedirects"}:
        status = getattr(error, "code", None) or getattr(getattr(error, "response", None), "status_code", None)
    return status if isinstance(status, int) else None


def _of_grpc(error: BaseException | None) -> tuple[str | None, int | None]:
    """For an error of grpcio, either the outcome or the status of the response."""
    code, details = getattr(error, "code", None), getattr(error, "details", str)
    if not callable(code) or "RpcError" not in _names_of(error):
        return None, None
    name, text = getattr(code(), "name", "UNKNOWN"), str(details()).removeprefix("CLIENT: ")
    local = (outcome for start, outcome in _GRPC_LOCAL_DETAILS.items() if text.startswith(start))
    outcome = _GRPC_OUTCOMES.get(name) or next(local, None)
    return outcome, None if outcome else _GRPC_STATUSES.get(name, 400)


def _of_class(error: BaseException | None) -> str:
    names = _names_of(error)
    if "URLError" in names:
        reason = getattr(error, "reason", None)
        return _of_class(reason) if isinstance(reason, Exception) else CALLER_ERROR
    for outcome, classes in _CLASSES:
        if names & classes:
            return outcome
    if isinstance(error, http.client.HTTPException):
        return NETWORK_ERROR
    if isinstance(error, OSError) and error.errno not in _EXHAUSTED_ERRNOS and _is_of_connecting(error):
        return NOT_SENT
    if isinstance(error, OSError) and not isinstance(error, ValueError) and error.errno in _NETWORK_ERRNOS:
        return NETWORK_ERROR
    return TIMEOUT if "timeout" in type(error).__name__.lower() else CALLER_ERROR
