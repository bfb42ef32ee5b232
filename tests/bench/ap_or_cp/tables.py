"""Sums the runs up in tables of medians."""
import statistics

from score import FAULTS, SIDES, cells, disagreements, way

COLUMNS = {"failed": "failing", "missing": "live ones missing", "since_start": "missing, from their start",
           "dead": "dead ones listed"}
GOAL = ("since_start", "dead")
CACHES = ("cache", "eureka")


def by_system(runs):
    return {title: [run for run in runs if run["title"] == title] for title in (run["title"] for run in runs)}


def seconds(run, question, field, side, span=slice(None)):
    return sum(bool(getattr(one, field)) for one in cells(run, side, question)[span])


def medians(runs, question, field, span=slice(None)):
    """One for each side."""
    return [statistics.median(seconds(run, question, field, side, span) for run in runs) for side in SIDES]


def total(run, question, field):
    return sum(seconds(run, question, field, side) for side in SIDES)


def typical(runs):
    """Of each system, the run in which its caches did neither best nor worst."""
    return [sorted(own, key=lambda run: sum(total(run, "cache", field) for field in GOAL))[len(own) // 2]
            for own in by_system(runs).values()]


def pair(values):
    return "/".join(f"{value:g}" for value in values)


def markdown(head, rows):
    lines = [f"| {' | '.join(row)} |".replace("|  ", "| ") for row in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def main_table(runs):
    rows = []
    for title, own in by_system(runs).items():
        for question in own[0]["questions"]:
            row = [pair(medians(own, question, field)) for field in COLUMNS]
            row.append(f"{statistics.median(sum(disagreements(run, question)) for run in own):g}")
            if question == "register":
                row[1:] = [""] * len(COLUMNS)
            rows.append([f"{title}: {way(own[0], question)}", *row])
    return markdown(["seconds, majority/minority", *COLUMNS.values(), "sides disagree"], rows)


def ratios(runs):
    """Compares muster's caches with the better CP cache of each column. Empty without both kinds of system."""
    others = by_system(runs)
    own = others.pop("muster", None)
    if not own or not others:
        return ""
    best = {field: min(sum(medians(theirs, "cache", field)) for theirs in others.values()) for field in GOAL}

    def ratio(question, field):
        ours = sum(medians(own, question, field))
        return f"{ours:g} s of {best[field]:g} s" + (f": **{ours / best[field]:.2f}**" if best[field] else "")

    return markdown(["both sides, against the better CP cache", *(COLUMNS[field] for field in GOAL)],
                    [[f"muster: {way(own[0], question)}", *(ratio(question, field) for field in GOAL)]
                     for question in CACHES])


def by_fault(runs):
    """Where the seconds of the caches come from. A fault counts until the next one."""
    faults = [event for event in runs[0]["events"] if event["event"] in FAULTS]
    begins = [event["second"] for event in faults]
    spans = [slice(*ends) for ends in zip(begins, [*begins[1:], None])]
    return markdown(["seconds, majority/minority", *(event["event"].replace("_", " ") for event in faults)],
                    [[f"{title}: {way(own[0], question)}, {COLUMNS[field]}",
                      *(pair(medians(own, question, field, span)) for span in spans)]
                     for field in GOAL for title, own in by_system(runs).items()
                     for question in CACHES if question in own[0]["questions"]])


def each_run(runs):
    def load(figures):
        if not figures:
            return [""] * 4
        return [f"{figures['share']:.1%}", *(str(figures[rate]) for rate in ("capacity", "offered", "served"))]

    return markdown(["run", "commit", *(f"cache: {COLUMNS[field]}" for field in GOAL), "overload: share of a core",
                     "capacity", "offered", "served"],
                    [[f"{run['title']}, {run['date']}", run["commit"],
                      *(str(total(run, "cache", field)) for field in GOAL), *load(run["overload"])] for run in runs])


def for_page(runs):
    counts = ", ".join(f"{len(own)} with {title}" for title, own in by_system(runs).items())
    machines = " and ".join(sorted({run["machine"] for run in runs}))
    source = f"Medians of runs of {runs[0]['seconds']} s ({counts}), on {machines}."
    return "\n\n".join(filter(None, [main_table(runs), ratios(runs), source]))
