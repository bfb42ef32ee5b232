"""Measures musterd beside Eureka, Nacos and Consul. Called by `tests/bench/run registries`.

The rows `costs` take under six minutes, and the row `power` about as long.
CONSUL may name another program than conda-forge's Consul."""
import argparse
import contextlib
import json
import os
import resource
import shutil
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / "bench"), str(ROOT / "tests" / "support")]

import power_loss
import surroundings
from contestants import OTHERS, Eureka, Muster
from nacos_servers import next_port
from trial import Trial

PAGES = ("README.md", "docs/reference/benchmarks.md", "docs/zh-CN.md")
SIZE, QUICK_SIZE, IDLE_S, MEASURED_S = 1_000, 100, 5, 60
# The measured minute comes as late as a run of six minutes allows, so that the JVMs have compiled most of their code.
MEASURED_FROM_S, LEAST_WARM_UP_S = 270, 60


def seconds(value):
    return f"{value:.0f}" if value >= 10 else f"{value:.1f}" if value >= 1 else f"{value:.2f}"


def megabytes(value):
    return f"{value / 1e6:.0f}"


# The figure, its title, its format and unit, and whether musterd has one for each protocol.
ROWS = (("start", "CPU time to start", seconds, "s", False),
        ("idle", "memory, idle", megabytes, "MB", False),
        ("full", "memory with {size:,} instances", megabytes, "MB", True),
        ("alive", "CPU time to keep {size:,} instances registered for a minute", seconds, "s", True),
        ("gone", "`kill -9` of an instance until it is no longer listed as UP, mean", seconds, "s", True),
        ("power", "time to notice a dead host, mean", seconds, "s", True))


def measure(trials, quick, say):
    """The servers start one after the other. Then the same minute is measured at all of them."""
    began = time.monotonic()
    measured_s = 10 if quick else MEASURED_S
    # After a failure the servers stop first, which ends the threads that wait for their lists.
    with ThreadPoolExecutor(len(trials)) as pool, contextlib.ExitStack() as running:
        kills = {}
        for trial in trials:
            say(f"starting {trial}")
            running.enter_context(trial).start(IDLE_S)
            trial.fill()
            if isinstance(trial.server, Eureka):  # it lists the dead for minutes, so its kills cannot wait
                kills[trial] = pool.submit(trial.kill_victims)
        warm_up_s = 10 if quick else max(LEAST_WARM_UP_S, began + MEASURED_FROM_S - time.monotonic())
        say(f"warming up for {warm_up_s:.0f} s, and killing instances")
        time.sleep(warm_up_s / 4)
        kills |= {trial: pool.submit(trial.kill_victims) for trial in trials if trial not in kills}
        time.sleep(warm_up_s * 3 / 4)
        say(f"measuring for {measured_s} s")
        before = [trial.cpu_seconds() for trial in trials]
        time.sleep(measured_s)
        for trial, earlier in zip(trials, before, strict=True):
            trial.figures["alive"] = (trial.cpu_seconds() - earlier) * 60 / measured_s
            trial.figures["full"] = trial.server.resident_bytes()
        say("waiting until no killed instance is listed, and checking the lists")
        for trial in trials:
            kills[trial].result()
            trial.check_fleet()
            trial.version = trial.server.version()
            trial.figures["gone"] = statistics.mean(trial.figures["killed"])


def measure_costs(work, names, quick, say):
    """Returns the trials of musterd, and those of the other registries."""
    size = QUICK_SIZE if quick else SIZE
    others = [Trial(server(work / name), name, f"127.{number}", size)
              for number, (name, server) in enumerate(OTHERS.items(), 1) if name in names]
    ours = [Trial(Muster(work / f"musterd-{name}"), name, f"127.{number}", size)
            for number, name in enumerate(OTHERS, 11)]
    measure(others + ours, quick, say)
    return ours, others


# Each group of rows starts its own servers.
GROUPS = {"costs": measure_costs, "power": power_loss.measure}


def heading(ours, others):
    return ["", f"muster {ours[0].version}", *(f"{one.protocol} {one.version}" for one in others)]


def rows(ours, others):
    """The cells of each row that these trials have measured, by its place in ROWS."""
    lines = {}
    for place, (figure, title, show, unit, for_each) in enumerate(ROWS):
        if figure not in ours[0].figures:
            continue
        values = [one.figures[figure] for one in ours]
        first = " / ".join(map(show, values if for_each else [statistics.median(values)]))
        theirs = (f"{show(one.figures[figure])} {unit}" for one in others)
        lines[place] = [title.format(size=ours[0].size), f"{first} {unit}", *theirs]
    return lines


def markdown(cells):
    return ("| " + " | ".join(cells) + " |").replace("|  |", "| |")


def publish(page, head, lines):
    """Replaces these rows of the page's table, and with all rows also its heading. The titles stay, since a page may
    translate them."""
    text = page.read_text(encoding="utf-8").split("\n")
    top, = (number for number, line in enumerate(text) if line.startswith("| | muster ") and "| Nacos " in line)
    if len(lines) == len(ROWS):
        text[top] = markdown(head)
    for place, cells in lines.items():
        number = top + 2 + place
        text[number] = markdown([text[number].split("|")[1].strip(), *cells[1:]])
    page.write_text("\n".join(text), encoding="utf-8")


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run registries", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a small, short trial; its figures are not reliable")
    parser.add_argument("--rows", default=",".join(GROUPS),
                        help="`power` is the row of a host that loses its power, and `costs` are all the others")
    parser.add_argument("--servers", default="", help=f"beside musterd, only these of {', '.join(OTHERS)}")
    parser.add_argument("--publish", action="store_true", help=f"writes the figures into {', '.join(PAGES)}")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    names = options.servers.split(",") if options.servers else list(OTHERS)
    if unknown := set(names) - {"musterd", *OTHERS}:
        parser.error(f"there is no server '{min(unknown)}'")
    groups = options.rows.split(",")
    if unknown := set(groups) - set(GROUPS):
        parser.error(f"there are no rows '{min(unknown)}'")
    if options.publish and (options.quick or options.servers):
        parser.error("--publish needs a run without --quick and --servers")
    next_port()  # fails outside the namespace
    if not options.quick:
        for variable in ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"):
            os.environ.pop(variable, None)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    work = options.out.absolute() / "work-registries"
    shutil.rmtree(work, ignore_errors=True)
    say, lines, figures = surroundings.Progress(), {}, {}
    for group in (name for name in GROUPS if name in groups):
        ours, others = GROUPS[group](work / group, names, options.quick, say)
        lines |= rows(ours, others)
        figures |= {str(trial): trial.figures for trial in others + ours}
    say("done")

    run, head = surroundings.of_this_run(), heading(ours, others)
    document = {**run, "quick": options.quick, "figures": figures}
    (options.out / "registries.json").write_text(json.dumps(document, indent=1), encoding="utf-8")
    print(f"\n{run['date']}, {run['machine']}, commit {run['commit']}\n")
    print(markdown(head), "|---" * len(head) + "|", *map(markdown, lines.values()), sep="\n")
    print(f"\nwritten: {options.out}/registries.json")
    if options.publish:
        for page in PAGES:
            publish(ROOT / page, head, lines)


if __name__ == "__main__":
    main()
