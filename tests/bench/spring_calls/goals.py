"""Counts what a scene has cost, and judges it. Each goal yields a text for each way in which it is missed."""
import collections
import re
from collections.abc import Iterator
from typing import NamedTuple

from calls import Call, Load

LONGEST_WAIT_S = 15
HEADER = ("| scene | set-up | calls | failed GETs | failed POSTs | of those, no instance had got "
          "| POSTs that arrived twice | longest call, s |\n|---|---|--:|--:|--:|--:|--:|--:|")


class Outcome(NamedTuple):
    load: Load
    began: float
    recovered: bool = True  # otherwise calls still failed when the scene's time was over
    died: float = 0  # when the process of a killed instance was gone


class Result:
    def __init__(self, outcome: Outcome, arrivals: collections.Counter[int]):
        self.outcome, self.calls = outcome, outcome.load.since(outcome.began)
        self.failed = [call for call in self.calls if call.error]
        self.failed_gets = [call for call in self.failed if call.method == "GET"]
        self.lost_posts = [call for call in self.failed if call.method == "POST" and not arrivals[call.id]]
        self.repeated = [call for call in self.calls if arrivals[call.id] > 1]

    def row(self, scene: str, setup: str) -> str:
        more = "" if self.outcome.recovered else "+"
        cells = (scene, setup, len(self.calls), f"{len(self.failed_gets)}{more}",
                 f"{len(self.failed) - len(self.failed_gets)}{more}", len(self.lost_posts), len(self.repeated),
                 f"{max(call.ended - call.began for call in self.calls):.2f}")
        return f"| {' | '.join(map(str, cells))} |"

    def misses(self, goal) -> Iterator[str]:
        yield from goal(self)
        yield from by_cause(self.repeated, "arrived twice")
        if not self.outcome.recovered:
            yield "calls still failed at the end, or an instance got none"


def by_cause(calls: list[Call], what: str) -> Iterator[str]:
    causes = collections.Counter((call.client, call.method, re.sub(r"/\d+\b(?!\.)", "/ID", call.error or "no error"))
                                 for call in calls)
    for (client, method, error), count in sorted(causes.items()):
        yield f"{client}: {count} {method} {what}: {error}"


def none_fails(result: Result) -> Iterator[str]:
    return by_cause(result.failed, "failed")


def only_received_posts_fail(result: Result) -> Iterator[str]:
    """Until a killed process is gone, its sockets receive POSTs that it can no longer note. Those may fail too."""
    yield from by_cause(result.failed_gets, "failed")
    avoidable = [call for call in result.lost_posts if call.began > result.outcome.died or "refused" in call.error]
    yield from by_cause(avoidable, "failed that no instance had got")


def no_get_fails_and_none_waits(result: Result) -> Iterator[str]:
    yield from by_cause(result.failed_gets, "failed")
    slow = [call for call in result.calls if call.ended - call.began > LONGEST_WAIT_S]
    yield from by_cause(slow, f"took over {LONGEST_WAIT_S} s")


def few_fail(bound: int, result: Result) -> Iterator[str]:
    """The bound holds for each caller, since each has to find the bad instance by itself."""
    callers = result.outcome.load.callers
    for caller in dict.fromkeys(callers.values()):
        failed = [call for call in result.failed if callers[call.client] is caller]
        if len(failed) > bound:
            yield from by_cause(failed, f"failed, of {len(failed)} at a caller that may lose {bound}")
