"""Turns the samples of one phase into the rows of the table."""
from collections import Counter
from dataclasses import dataclass

MEGA = 1e6
LOOP = "CPU of the busiest event loop, %"
UNSERVED = "longest time without a successful registration, s"
FAILED = "failed requests"
CPU = "CPU of all nodes, % of a core"
FROM_CLIENTS, TO_WATCHERS, TO_EUREKA = "from clients, MB/s", "to watchers, MB/s", "to Eureka clients, MB/s"
BETWEEN_NODES = "between nodes, MB/s"
LEASES_ENDED = "leases that ended"


@dataclass
class Row:
    what: str
    value: float | None  # None if the phase has no samples
    cost: bool = False  # it should grow no faster than the fleet
    fault: bool = False  # it must be 0


def add_up(tallies):
    """Joins what several processes of the load have measured. For a delay, the worst one counts."""
    total = Counter()
    for tally in tallies:
        for name, value in tally.items():
            is_delay = name.endswith("_ms") or name == "unserved_s"
            total[name] = max(total[name], value) if is_delay else total[name] + value
    return total


class Phase:
    """`samples` has a pair for each running node: from the beginning and from the end of the phase. `between` has the
    metrics of all nodes from every few seconds."""

    def __init__(self, seconds, samples, between, resident_bytes):
        self.seconds, self.samples, self.resident_bytes = seconds, samples, resident_bytes
        self.between = between

    def growth(self, name):
        """For each node, how much all series with this name have grown."""
        return [sum(after[series] - before.get(series, 0) for series in after if series.partition("{")[0] == name)
                for before, after in self.samples]

    def most(self, name):
        return max(after.get(name, 0) for _, after in self.samples)

    def spring_rows(self, clients, of_run, size):
        """The protocol must send each replacement once to everybody, and the full list to the new application."""
        ratio = None
        if clients["cancel"] and clients["sampled_delta_instances"]:
            replacement = clients["sampled_delta_bytes"] / clients["sampled_delta_instances"]
            instance = of_run["sampled_list_bytes"] / of_run["sampled_list_instances"]
            least = size * clients["cancel"] * (replacement + instance)
            ratio = (clients["delta_bytes"] + clients["first_list_bytes"]) / least
        return [Row("deltas and first lists, over the protocol's least", ratio),
                Row("postponed deltas", sum(self.growth("muster_deltas_postponed_total"))),
                Row("first list, p99, ms", clients.get("first_list_p99_ms")),
                Row("wrong hashes at the applications that keep a list", clients["wrong_hashes"], fault=True)]

    def rows(self, clients):
        """`clients` is what the load has measured in this phase."""
        percent, megabytes = 100 / self.seconds, 1 / MEGA / self.seconds
        preserved = max(one["muster_preserved_instances"] for one in self.between)
        behind = [one.get("muster_behind", 0) for one in self.between]
        return [
            Row(CPU, sum(self.growth("cpu_s")) * percent, cost=True),
            Row("CPU of the busiest node, %", max(self.growth("cpu_s")) * percent, cost=True),
            Row(LOOP, max(self.growth("loop_s")) * percent, cost=True),
            Row("memory of the largest node, peak, MB", self.resident_bytes / MEGA, cost=True),
            Row("snapshot, MB", self.most("muster_snapshot_bytes") / MEGA, cost=True),
            Row(FROM_CLIENTS, clients["sent_bytes"] * megabytes, cost=True),
            Row("to instances, MB/s", clients["instance_bytes"] * megabytes, cost=True),
            Row(TO_WATCHERS, clients["watcher_bytes"] * megabytes, cost=True),
            Row(TO_EUREKA, clients["eureka_bytes"] * megabytes, cost=True),
            Row("of that, deltas, MB/s", clients["delta_bytes"] * megabytes, cost=True),
            Row(BETWEEN_NODES, sum(self.growth("muster_link_sent_bytes_total")) * megabytes, cost=True),
            Row("probes a second", sum(self.growth("muster_probes_total")) / self.seconds, cost=True),
            Row("repairs of Eureka clients a second", sum(self.growth("muster_delta_repairs_total")) / self.seconds),
            Row("heartbeats a second", clients["heartbeat"] / self.seconds),
            Row("events of new instances a second", clients["event"] / self.seconds),
            *(Row(f"{name}, {which}, ms", clients.get(f"{name}_{which}_ms"))
              for name in ("heartbeat", "event") for which in ("p50", "p99", "max")),
            Row("registration, p99, ms", clients.get("registration_p99_ms")),
            Row(UNSERVED, clients["unserved_s"]),
            Row("Eureka delta, p99, ms", clients.get("delta_p99_ms")),
            Row("clients that left a node", clients["moves"]),
            Row("requests above a rate limit", sum(self.growth("muster_access_throttled_total"))),
            Row("late instances at its end", self.most("muster_late_instances")),
            Row("requests that took over 8 s", clients["slow"]),
            Row(FAILED, clients["failed"] + clients["unanswered"], fault=True),
            Row(LEASES_ENDED, sum(self.growth("muster_evictions_total")) + preserved, fault=True),
            Row("nodes are behind, % of the time", 100 * sum(behind) / len(behind)),
            Row("false evictions", sum(self.growth("muster_evictions_total")), fault=True),
            Row("expired but preserved instances at its end", self.most("muster_preserved_instances"), fault=True),
            Row("falsely marked DOWN", sum(self.growth("muster_unreachable_total")), fault=True),
            Row("load: CPU, % of a core", clients["cpu_s"] * percent),
            Row("load: instances that sent nothing for a whole lease", clients["silent_for_a_lease"]),
            Row("load: lateness, p99, ms", clients.get("lateness_p99_ms")),
            Row("an event loop waits for a core, % of the time", max(self.growth("loop_waiting_s")) * percent),
        ]
