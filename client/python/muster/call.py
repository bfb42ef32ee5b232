"""A call to one endpoint, from its begin to its outcome."""
from typing import Any, Optional, Tuple

from .choice import Choice
from .listing import Endpoint
from .load import Load
from .outcomes import CALLER_ERROR, REJECTED, SUCCESS, check_outcome, outcome_of, outcome_of_status, status_in


class Call:
    """Use it in a `with` block, which ends the call, or call `end`. Only the first end counts. A call that is neither ended
    nor referenced any more is not measured. Only one thread at a time may use a call."""

    def __init__(self, balancer: Any, endpoint: Endpoint, load: Load, began: float, choice: Choice,
                 tried: Tuple[str, ...], sent_before: int = 0):
        self.endpoint = endpoint
        self.load, self.began = load, began
        self.choice = choice  # for a retry
        self.tried = tried    # the ids of the endpoints that got this request, with this one
        self.sent_before = sent_before  # how many of the earlier attempts may have reached their endpoint
        self.outcome: Optional[str] = None
        self.is_rejected = False  # whether a success is a rejection
        self.status = 0           # while it waits for a response
        self._balancer = balancer

    def responded(self, status: int = 200) -> None:
        """Reports that the head of the response, or its first message, has arrived. The call is measured until now;
        its age and its cancellation no longer count. `status` is that of HTTP, or the one that means the same: a 4xx
        makes a success `rejected`, and 429 lowers the share of the endpoint. Only the first report counts."""
        if self.outcome is None and not self.status:
            self.is_rejected, self.status = 400 <= status < 500, max(status, 1)
            self._balancer.responded(self)

    def end(self, outcome: str) -> None:
        """`outcome` is success, rejected, timeout, network_error, server_error, not_sent, cancelled or caller_error;
        docs/clients/overview.md explains them."""
        check_outcome(outcome)
        if self.outcome is None:
            self.is_rejected |= outcome == REJECTED
            self.outcome = SUCCESS if outcome == REJECTED else outcome
            self._balancer.end(self)

    def retry(self) -> Optional["Call"]:
        """Begins a call to an endpoint that has not been tried. Returns None if there is no other one, after three attempts,
        or if too many calls to this service are retries. Attempts that ended as not_sent count toward neither limit, but
        there are ten attempts at most."""
        return self._balancer.retry(self)

    def __enter__(self) -> "Call":
        return self

    def __exit__(self, _: Any, error: Optional[BaseException], __: Any) -> None:
        if status := status_in(error) or status_in(getattr(error, "__cause__", None)):
            self.responded(status)
        outcome = outcome_of(error)
        is_for_5xx = outcome == CALLER_ERROR and self.status >= 500  # the program has an exception of its own for it
        self.end(outcome_of_status(self.status) if is_for_5xx else outcome)

    def __del__(self) -> None:
        self.end(CALLER_ERROR)
