"""Compares the raw results of one system with what really ran, and sums them up in a table."""
import dataclasses
import math

SIDES = ("majority", "minority")
LATE_S = 0.4  # a later sample or fault would fall into the next half of its second
WAYS = {"register": "register", "read": "read", "cache": "cache"}
LOCAL_READS = {"etcd": "serializable read", "ZooKeeper": "read-only mode"}


@dataclasses.dataclass
class Cell:
    """One second of one side and question. `beyond`: missing instances across the cut, which no call could reach."""

    failed: bool = False
    missing: int = 0
    beyond: int = 0
    dead: int = 0


def way(run, question):
    return WAYS.get(question) or LOCAL_READS[run["title"]]


def lateness(run):
    """The greatest delay of a sample or a fault, in seconds. Infinite if a sample is missing."""
    taken = {(one["second"], one["side"], one["question"]) for one in run["samples"]}
    if len(taken) != run["seconds"] * len(SIDES) * len(run["questions"]):
        return math.inf
    return max([one["began"] - one["second"] - 0.5 for one in run["samples"]]
               + [event["done"] - event["second"] for event in run["events"]])


def truth(run, *samples):
    """The instances that ran and had once registered, and those that were dead, during all of these look-ups."""
    began = min(one["began"] for one in samples)
    ended = max(one["began"] + one["took_ms"] / 1000 for one in samples)
    live, dead = set(), set()
    for name, instance in run["instances"].items():
        killed = math.inf if instance["killed"] is None else instance["killed"]
        if killed <= began:
            dead.add(name)
        elif instance["registered"] is not None and instance["registered"] <= began and killed > ended:
            live.add(name)
    return live, dead


def is_cut(run, second):
    return [event["event"] for event in run["events"] if event["second"] <= second][-1:] == ["cut"]


def series(run, side, question):
    return sorted((one for one in run["samples"] if (one["side"], one["question"]) == (side, question)),
                  key=lambda one: one["second"])


def cell(run, sample):
    if sample["ids"] is None or sample["question"] == "register":
        return Cell(failed=sample["ids"] is None)
    live, dead = truth(run, sample)
    missing = live - set(sample["ids"])
    beyond = sum(is_cut(run, sample["second"]) and run["instances"][name]["side"] != sample["side"] for name in missing)
    return Cell(missing=len(missing) - beyond, beyond=beyond, dead=len(dead & set(sample["ids"])))


def cells(run, side, question):
    return [cell(run, sample) for sample in series(run, side, question)]


def disagreements(run, question):
    """For each second: whether both sides got a list, and the lists differ."""
    def differ(first, second):
        if first["ids"] is None or second["ids"] is None:
            return False
        return bool((set(first["ids"]) ^ set(second["ids"])) & set.union(*truth(run, first, second)))

    return [differ(*pair) for pair in zip(*(series(run, side, question) for side in SIDES))]


def table(runs):
    columns = [f"seconds {what}, majority/minority"
               for what in ("failing", "with live ones missing", "with dead ones listed")]
    lines = [f"| | {' | '.join(columns)} | seconds the sides disagree |", "|---|---|---|---|---|"]
    for run in runs:
        for question in run["questions"]:
            sides = [cells(run, side, question) for side in SIDES]
            row = ["/".join(str(sum(bool(getattr(one, field)) for one in side)) for side in sides)
                   for field in ("failed", "missing", "dead")] + [str(sum(disagreements(run, question)))]
            if question == "register":
                row[1:] = [""] * 3
            lines.append(f"| {run['title']}: {way(run, question)} | {' | '.join(row)} |".replace("  ", " "))
    return "\n".join(lines)
