"""Lists the suites of a release, and runs them side by side."""
import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable, Generator
from concurrent import futures
from dataclasses import dataclass
from pathlib import Path

import recorder
from release import ROOT, Release, output

NOT_INHERITED = "MUSTER"
ISOLATED = ROOT / "tests" / "support" / "isolated"


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]  # Python, the script and its arguments
    environment: dict[str, str]
    seconds_max: float
    jobs: int  # as how many it counts
    alone: bool
    slow: bool


@dataclass(frozen=True)
class Result:
    suite: Suite
    records: list[recorder.Record]
    code: int
    output: str
    seconds: float
    cpu_seconds: float  # also of the processes that it has started and waited for


def declared(release: Release) -> list[Suite]:
    suites = []
    for test in json.loads(output("ctest", "--test-dir", release.build, "--show-only=json-v1"))["tests"]:
        given = {one["name"]: one["value"] for one in test["properties"]}
        suites.append(Suite(name=test["name"].removeprefix("functional."), command=test["command"],
                            environment=dict(variable.split("=", 1) for variable in given["ENVIRONMENT"]),
                            seconds_max=given["TIMEOUT"], jobs=given.get("PROCESSORS", 1),
                            alone=given.get("RUN_SERIAL", False), slow="slow" in given["LABELS"]))
    return suites


class Running:
    """A suite in a process group and a network namespace of its own. Its output and records go to `folder`."""

    def __init__(self, suite: Suite, left_out: list[str], folder: Path) -> None:
        self.suite, self.began = suite, time.monotonic()
        self.deadline = self.began + suite.seconds_max
        self.log, self.records = folder / f"{suite.name}.log", folder / f"{suite.name}.jsonl"
        self.records.touch()
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(NOT_INHERITED)}
        environment = {"GOCACHE": str(ROOT / "build" / "go-cache"), **inherited, **suite.environment, "CI": "true",
                       "XDG_CACHE_HOME": str(folder / f"{suite.name}.cache"),  # for the clients' lists
                       "XDG_STATE_HOME": str(folder / f"{suite.name}.state")}  # for nodes without a data directory
        python, *script = suite.command
        with self.log.open("wb") as log:
            # With a session of its own, Linux would give each suite as much CPU time as all other parts of CI together.
            self.process = subprocess.Popen(
                [ISOLATED, python, recorder.__file__, self.records, json.dumps(left_out), *script],
                cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        # WNOWAIT leaves the process to finish(), so that its id cannot be reused before that.
        self.ended = futures.ThreadPoolExecutor(1).submit(os.waitid, os.P_PID, self.process.pid,
                                                          os.WEXITED | os.WNOWAIT)

    def finish(self) -> Result:
        """Kills what is left of the suite."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.ended.result()
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = os.waitstatus_to_exitcode(status)
        text = self.log.read_text(encoding="utf-8", errors="replace")
        if time.monotonic() >= self.deadline:
            text += f"\nIt has reached its limit of {self.suite.seconds_max:.0f} s.\n"
        return Result(self.suite, recorder.read(self.records), self.process.returncode, text,
                      time.monotonic() - self.began, usage.ru_utime + usage.ru_stime)


def run_all(suites: list[Suite], jobs: int, start: Callable[[Suite], Running]) -> Generator[Result, None, None]:
    """Yields each result when it is there. The long suites start first, so that the run does not end with one."""
    def share(suite: Suite) -> int:
        return jobs if suite.alone else min(suite.jobs, jobs)

    waiting = sorted(suites, key=lambda suite: (suite.alone, -suite.jobs, not suite.slow))
    running: list[Running] = []
    try:
        while waiting or running:
            while waiting and share(waiting[0]) + sum(share(one.suite) for one in running) <= jobs:
                running.append(start(waiting.pop(0)))
            first_due = min(running, key=lambda one: one.deadline)
            futures.wait([one.ended for one in running], first_due.deadline - time.monotonic(), futures.FIRST_COMPLETED)
            for one in [one for one in running if one.ended.done()] or [first_due]:
                running.remove(one)
                yield one.finish()
    finally:
        for one in running:
            one.finish()
