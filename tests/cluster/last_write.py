"""The judge of durable data: which values may a part of an instance have after these writes?

A part is what a write replaces as a whole: the registration, the drain, the weight, or one check. Its value is None
before the first write, and after a removal."""
from dataclasses import dataclass

SKEW_S = 0.05  # writes at different nodes that are closer than this have no order
REGISTRATION = "registration"

UNACKNOWLEDGED = "error or no response"
WARNED = "acknowledged with a warning"
DESTROYED = "every stored copy destroyed"
TOO_CLOSE = "within the clock skew"
EXPIRED = "ended with its instance"
EXEMPTIONS = (WARNED, DESTROYED, TOO_CLOSE, EXPIRED)


@dataclass(eq=False)
class Write:
    part: str
    value: object
    node: int
    sent: float
    ended: float  # infinite after a time-out, since the node may still execute it
    excuse: str | None = None  # why it may be lost
    note: str = ""

    def precedes(self, other):
        return self.ended + (0 if self.node == other.node else SKEW_S) <= other.sent


def survivors(writes, binding):
    """The writes that no write of `binding` has replaced."""
    return [one for one in writes if not any(one.precedes(later) for later in reversed(binding))]


def may_have_ended(write, writes):
    """Whether its instance may have been deregistered when it was written, or since."""
    lives = [one for one in writes if one.part == REGISTRATION]
    before = [one for one in lives if not one.excuse and one.value is not None and one.sent < write.sent]
    return not before or any(one.value is None for one in survivors(lives, before))


def allowed(writes, part, ends_with_instance):
    """`writes` are those of one instance, in the order in which they were sent. Returns the values that the part may
    have, and why its last acknowledged write need not show, or None if it must."""
    own = [one for one in writes if one.part == part]
    binding = [one for one in own if not one.excuse and not (ends_with_instance and may_have_ended(one, writes))]
    left = survivors(own, binding)
    values = {one.value for one in left} | (set() if binding else {None})
    last = last_acknowledged(writes, part)
    if last and last not in binding:
        return values, last.excuse or EXPIRED
    has_rival = last and any(one.value != last.value and one.excuse != UNACKNOWLEDGED for one in left)
    return values, TOO_CLOSE if has_rival else None


def last_acknowledged(writes, part):
    return next((one for one in reversed(writes) if one.part == part and one.excuse != UNACKNOWLEDGED), None)
