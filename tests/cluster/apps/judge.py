"""Decides whether the lists are right in time, once the faults have ended. It is told what the pods really do.

Each instance has its own deadline. Otherwise the judge would wait for the slowest eviction, and that change would
repair a reader that has missed an earlier one."""
from collections import Counter
from typing import NamedTuple

NODES_WITHIN_S = 12  # two passes of the slowest check, and a heartbeat
LINGERS_S = 30       # a dead pod that is rightly listed for longer is counted
STAYS_RIGHT_S = 10   # longer than a lease, so that an eviction of the living shows


class Entry(NamedTuple):
    """An instance that gets calls. `pod` is from its metadata, and tells it from an earlier one with the same id."""
    service: str
    address: str
    weight: float
    pod: str


def errors(entries, wanted, exempt):
    have, want = Counter(entries), Counter(wanted)
    return [("lacks", one) for one in want - have] + [("has", one) for one in have - want - Counter(exempt)]


class Judge:
    """Judges one calm period. Times are seconds since the nodes agreed. A list must have `wanted`, and may have
    `exempt`. `terms_s` says for how much longer the nodes may show each dead pod."""

    def __init__(self, wanted, exempt, terms_s):
        self.wanted, self.exempt, self.terms_s = wanted, exempt, terms_s
        self.findings = {}        # (kind, address, "lacks" or "has", entry): since when it is overdue
        self.excused = set()      # the exempt entries that a node has shown
        self.lingered = set()
        self.slowest = Counter()  # for each kind, the longest time for which a list was seen to be wrong
        self.nodes_wrong_at = {}  # by service and address
        self.doubt_at = 0

    def look_at_node(self, now, address, entries):
        self.excused |= self.exempt.intersection(entries)
        for error, entry in errors(entries, self.wanted, self.exempt):
            self.nodes_wrong_at[entry[:2]] = now
            limit = NODES_WITHIN_S + self.terms_s.get(entry, 0)
            self.note(now, now, limit, ("node", address, error, entry))
            if LINGERS_S < now <= limit:
                self.lingered.add(entry)

    def look_at_reader(self, now, reader):
        def visible(entries):
            return [one if reader.sees_pods else one._replace(pod="") for one in entries
                    if one.service in reader.services]

        reported = {entry[:2] for kind, _, _, entry in self.findings if kind == "node"}
        for error, entry in errors(reader.entries(), visible(self.wanted), visible(self.exempt)):
            if entry[:2] not in reported:
                lag = now - self.nodes_wrong_at.get(entry[:2], 0)
                self.note(now, lag, reader.within_s, (reader.kind, reader.address, error, entry))

    def note(self, now, lag, limit, finding):
        self.slowest[finding[0]] = max(self.slowest[finding[0]], lag)
        if lag > limit:
            self.findings.setdefault(finding, now)
        else:
            self.doubt_at = now

    def is_done(self, now):
        return now - self.doubt_at > STAYS_RIGHT_S
