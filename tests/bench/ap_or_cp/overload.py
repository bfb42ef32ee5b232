"""Overloads each system by the same measure: its nodes get little CPU time, and a multiple of the writes that they
then serve."""
import contextlib
from pathlib import Path

from agent import Failed
from cgroup_limit import SMALLEST_SHARE, limited, used_seconds
from score import MULTIPLE

USUAL_RATE = 50  # writes a second, for which the nodes are sized
CLIENTS = 30  # as in the agents
UNLIMITED = 100_000
WARM_UP_RATE, WARM_UP_S, SIZING_S, CAPACITY_S = 500, 6, 5, 6


class Overload:
    """`figures` has the share of a core that each node gets, and rates in writes a second."""

    def __init__(self, nodes, crowd):
        self.nodes, self.crowd = nodes, crowd
        self.limits, self.asked, self.figures = contextlib.ExitStack(), 0, {}
        with contextlib.suppress(OSError):  # where Linux schedules by session, `nice` alone does not get it its time
            Path(f"/proc/{crowd.process.pid}/autogroup").write_text("-15")

    def offer(self, rate, seconds, waiting=UNLIMITED):
        self.crowd.tell(f"crowd {rate} {waiting} {seconds}")
        self.asked += 1

    def outcome(self):
        return self.crowd.wait_for("served", self.asked)

    def limit(self):
        for node in self.nodes:
            self.limits.enter_context(limited(node.pid(), self.figures["share"]))

    def calibrate(self):
        self.offer(WARM_UP_RATE, WARM_UP_S, waiting=CLIENTS)  # so that a JVM has compiled its code
        self.outcome()
        before = [used_seconds(node.pid()) for node in self.nodes]
        self.offer(USUAL_RATE, SIZING_S)
        self.outcome()
        busiest = max(used_seconds(node.pid()) - used for node, used in zip(self.nodes, before))
        self.figures["share"] = round(max(busiest / SIZING_S, SMALLEST_SHARE), 4)
        with self.limits:
            self.limit()
            self.offer(UNLIMITED, CAPACITY_S, waiting=CLIENTS)
            self.figures["capacity"] = self.outcome()["served"]
        if not self.figures["capacity"]:
            raise Failed(f"with {self.figures['share']:.1%} of a core, the nodes serve nothing")

    def begin(self, seconds):
        self.limit()
        self.offer(MULTIPLE * self.figures["capacity"], seconds)

    def end(self):
        """The crowd leaves, with the requests that it has not sent yet."""
        self.figures.update(self.outcome())
        self.crowd.kill()
        self.limits.close()
