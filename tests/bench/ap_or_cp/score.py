"""Compares the raw results of one system with what really ran."""
import dataclasses
import math

SIDES = ("majority", "minority")
LATE_S = 0.4  # a later sample or fault would fall into the next half of its second
MULTIPLE = 10  # of the capacity, in the overload
OFFERED_MIN = 0.9  # of that load
WAYS = {"register": "register", "read": "read", "cache": "cache", "eureka": "Eureka client"}
FAULTS = ("overload", "kill_service", "kill_leader", "cut", "kill_two", "lose_zone")
LOCAL_READS = {"etcd": "serializable read", "ZooKeeper": "read-only mode"}


@dataclasses.dataclass
class Cell:
    """One second of one side and question. `missing` counts instances that have registered, `since_start` also those
    that still try. Neither has those `beyond` the cut, which no call could reach."""

    failed: bool = False
    missing: int = 0
    since_start: int = 0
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


def lost_pace(run):
    """Why the run does not count, or None."""
    load, advice = run["overload"], "Run it again when the machine is less busy."
    if lateness(run) > LATE_S:
        return (f"a sample or fault of {run['title']} came {lateness(run):.2f} s late, and the limit is {LATE_S} s. "
                + advice)
    if load and load["offered"] < OFFERED_MIN * MULTIPLE * load["capacity"]:
        return f"{run['title']} was offered only {load['offered'] / load['capacity']:.1f} times its capacity. {advice}"
    return None


def truth(run, *samples, since="registered"):
    """The instances that ran, and those that were dead, during all of these look-ups. `since` may be "started"."""
    began = min(one["began"] for one in samples)
    ended = max(one["began"] + one["took_ms"] / 1000 for one in samples)
    live, dead = set(), set()
    for name, instance in run["instances"].items():
        killed = math.inf if instance["killed"] is None else instance["killed"]
        if killed <= began:
            dead.add(name)
        elif instance[since] is not None and instance[since] <= began and killed > ended:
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
    listed, cut = set(sample["ids"]), is_cut(run, sample["second"])
    registered, dead = truth(run, sample)
    started, _ = truth(run, sample, since="started")
    beyond = {name for name, instance in run["instances"].items() if cut and instance["side"] != sample["side"]}
    return Cell(missing=len(registered - listed - beyond), since_start=len(started - listed - beyond),
                beyond=len((started - listed) & beyond), dead=len(dead & listed))


def cells(run, side, question):
    return [cell(run, sample) for sample in series(run, side, question)]


def disagreements(run, question):
    """For each second: whether both sides got a list, and the lists differ."""
    def differ(first, second):
        if first["ids"] is None or second["ids"] is None:
            return False
        return bool((set(first["ids"]) ^ set(second["ids"])) & set.union(*truth(run, first, second)))

    return [differ(*pair) for pair in zip(*(series(run, side, question) for side in SIDES))]
