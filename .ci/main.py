"""Runs the checks of CI side by side. Each part is a command that people can run, too.

  .ci/run                  what every commit must pass, always with the same parts and seeds
  .ci/run --since COMMIT   also each part whose subject differs from COMMIT. Run it before you send a change
  .ci/run PART...          these parts, and what they need. A name may be a pattern, such as 'nacos*'
  .ci/run all              every part, which takes hours. A release must pass it

A failed part stops only those that need it. `--since`, `--release` and `all` resume: they leave out each part that has
passed with the inputs that it has now. Delete build/ci/passed.txt to run those again.
"""
import argparse
import fnmatch
import os
import re
import shlex
import signal
import subprocess
import sys
import time

import checkout
import costs
import parts
from job import PAUSE_S, Job, Processes
from marks import LOCAL, OF_RELEASE, Marks
from part import Part, Stage, with_needs
from report import Report, Verdict
from schedule import Schedule

MEMORY_PAUSE_S = 2
# They would change what the parts test.
FOREIGN_VARIABLES = re.compile("SEED|ROUNDS|ROUTE|MUSTERD|MUSTER_(BUILD|SIM_.*)|SYNC_PROGRAM|NACOS_AGENTS|UPGRADE_.*")


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=".ci/run", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", metavar="PART", nargs="*", help="`--plan all` lists them")
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("--seed", metavar="N", default="", help="random tests start from seed N instead of 1")
    parser.add_argument("--plan", action="store_true", help="only print the parts, with their usual costs")
    parser.add_argument("--release", action="store_true",
                        help=f"note the passes in {OF_RELEASE} instead; commit it to resume on another machine")
    parser.add_argument("--record", action="store_true",
                        help="write the costs of this run to .ci/costs.txt; use it with empty caches")
    arguments = parser.parse_intermixed_args(["--help"] if sys.argv[1:] == ["help"] else None)
    if not re.fullmatch("([1-9][0-9]{0,8})?", arguments.seed):
        parser.error("--seed needs a number from 1 to 999999999.")
    for name in arguments.names:
        if not parts_named(name):
            parser.error(f"There is no part '{name}'. The parts: {' '.join(part.name for part in parts.ALL)}")
    if not arguments.plan:
        checkout.fetch_history()
    if arguments.since is not None and not checkout.has_commit(arguments.since):
        parser.error(f"There is no commit '{arguments.since}'.")
    return arguments


def parts_named(name: str) -> list[Part]:
    if name == "all":
        return parts.ALL
    return [part for part in with_needs(parts.ALL) if fnmatch.fnmatchcase(part.name, name)]


def choose(names: list[str], since: str | None) -> list[Part]:
    chosen = [part for name in names for part in parts_named(name)] or parts.EVERY_COMMIT
    if since:
        changed = checkout.changed_since(since)
        chosen = [*chosen, *(part for part in parts.ALL if checkout.covered(part.subject, changed))]
    return list(dict.fromkeys(chosen))


def available_memory_mib() -> int:
    """The builds use the same function to limit their compilers."""
    return int(subprocess.check_output(["bash", "-c", "source deploy/build.sh && memory_kib /"])) // 1024


def is_overdue(job: Job, usual: costs.Cost) -> bool:
    """A part that hangs must not use up the time of the run. One with a low priority may just have had no turn."""
    return job.part.pace.has_deadlines and usual is not costs.UNMEASURED and job.seconds > 900 + 5 * usual.wall_s


def run_parts(plan: dict[Part, costs.Cost], marks: Marks, report: Report) -> None:
    schedule = Schedule(plan, len(os.sched_getaffinity(0)), available_memory_mib())
    jobs: list[Job] = []
    next_look_at_memory = 0.0
    try:
        while schedule.waiting or jobs:
            for part in schedule.start():
                marks.forget(part)
                jobs.append(Job(part, report.folder / f"{part.name}.log"))
            time.sleep(PAUSE_S)
            if time.monotonic() >= next_look_at_memory:
                next_look_at_memory = time.monotonic() + MEMORY_PAUSE_S
                processes = Processes()
                for job in jobs:
                    job.note_memory(processes)
            for job in list(jobs):
                if result := job.result():
                    jobs.remove(job)
                    passed, cost = result
                    report.add(job.part, Verdict.PASSED if passed else Verdict.FAILED, cost)
                    if passed:
                        marks.note_pass(job.part, cost)
                    else:
                        report.show_output(job)
                    for part in schedule.end(job.part, passed):
                        report.add(part, Verdict.NOT_RUN)
                elif is_overdue(job, plan[job.part]):
                    print(f"{job.part.name} has not ended after {job.seconds} s, and is stopped.")
                    job.stop()
            report.show_progress(jobs, len(schedule.waiting))
    finally:
        for job in jobs:
            job.stop()


def main() -> int:
    arguments = read_arguments()
    chosen = choose(arguments.names, arguments.since)
    marks = Marks(with_needs(chosen), arguments.seed, OF_RELEASE if arguments.release else LOCAL)
    resumes = arguments.since or arguments.release or "all" in arguments.names
    earlier = {part: marks.earlier_pass(part) for part in chosen if resumes}
    usual = costs.read(costs.USUAL)
    # What a part needs always runs, since the result of a build or an installation may be gone.
    plan = {part: usual.get(part.name, costs.UNMEASURED)
            for part in with_needs(part for part in chosen if not earlier.get(part))}
    if arguments.plan:
        print(f"{'CPU s':>7} {'wall s':>7}  {'part':<28} command")
        for part, cost in plan.items():
            figures = f"{cost.cpu_s:7} {cost.wall_s:7}" if part.name in usual else f"{'?':>7} {'?':>7}"
            stage = f"TEST_STAGE={part.stage.value} " if part.stage.value else ""
            print(f"{figures}  {part.name:<28} {stage}{part.command}")
        print(f"{sum(usual[part.name].cpu_s for part in plan if part.name in usual):7} {'':>7}  all that were measured")
        return 0

    commit = checkout.git("describe", "--always", "--dirty").strip()
    report = Report(f"{shlex.join(['.ci/run', *sys.argv[1:]])}, at {commit}")
    for name in filter(FOREIGN_VARIABLES.fullmatch, list(os.environ)):
        del os.environ[name]
    # With CI=true, a skipped test is a failure. tests/run copies CTest's reports to CI_REPORTS.
    os.environ.update(CI="true", CI_REPORTS=str(report.folder.resolve()))
    if arguments.seed:
        os.environ["SEED"] = arguments.seed
    for part in chosen:
        if part not in plan:
            report.add(part, Verdict.PASSED_EARLIER, earlier[part])
    repeated = {part.name for part in plan if part.stage is not Stage.RUN and marks.earlier_pass(part)}
    try:
        run_parts(plan, marks, report)
    finally:
        if arguments.record:  # also after an interruption: the run that resumes will leave these parts out
            names = {part.name for part in with_needs(parts.ALL)}
            # A build or installation that has already passed has nothing left to do, so its old cost is kept.
            measured = {name: cost for name, cost in report.measured.items() if name not in repeated}
            costs.write(costs.USUAL, {name: cost for name, cost in (usual | measured).items() if name in names})
    return 0 if report.finish() else 1


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))
    sys.exit(main())
