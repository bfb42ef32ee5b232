"""Shows the progress and the results of a run, and keeps them in a folder of build/ci/reports."""
import os
import time
from collections.abc import Collection
from enum import Enum
from pathlib import Path

import costs
from costs import Cost
from job import Job
from part import Part

SHOWN_LINES = 400  # from the end of a failed part's output
PROGRESS_S = 60


class Verdict(Enum):
    PASSED = "ok"
    PASSED_EARLIER = "ok earlier"
    FAILED = "FAIL"
    NOT_RUN = "NOT RUN"  # something that it needs has failed


class Report:
    def __init__(self, title: str) -> None:
        self.folder = Path("build/ci/reports", f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-{os.getpid()}")
        self.folder.mkdir(parents=True)
        self.measured: dict[str, Cost] = {}  # of the parts that have passed in this run
        self._rows = [title, f"{'':>10} {'CPU s':>7} {'wall s':>7} {'MiB':>6}  part"]
        self._verdicts: list[Verdict] = []
        self._cpu_s = 0
        self._began = self._last_progress = time.monotonic()
        print(f"{title}\nThe output of each part goes to {self.folder}.\n\n{'':>7} {self._rows[1]}", flush=True)

    def show_progress(self, jobs: Collection[Job], waiting: int) -> None:
        if time.monotonic() - self._last_progress >= PROGRESS_S:
            self._last_progress = time.monotonic()
            self._say(f"running: {', '.join(job.part.name for job in jobs)}; {waiting} more to come")

    def add(self, part: Part, verdict: Verdict, cost: Cost | None = None) -> None:
        figures = f"{cost.cpu_s:7} {cost.wall_s:7} {cost.memory_mib:6}" if cost else " " * 22
        self._rows.append(f"{verdict.value:>10} {figures}  {part.name}")
        self._verdicts.append(verdict)
        self._say(self._rows[-1])
        if cost and verdict is not Verdict.PASSED_EARLIER:
            self._cpu_s += cost.cpu_s
        if cost and verdict is Verdict.PASSED:
            self.measured[part.name] = cost
        (self.folder / "parts.txt").write_text("\n".join([*self._rows, ""]), encoding="utf-8")
        costs.write(self.folder / "costs.txt", self.measured)

    def show_output(self, job: Job) -> None:
        lines = job.log.read_text(encoding="utf-8", errors="replace").splitlines()
        print(f"\n######## {job.part.command}; the whole output is in {job.log}", *lines[-SHOWN_LINES:], "########\n",
              sep="\n", flush=True)

    def finish(self) -> bool:
        """Prints the table, and returns whether all parts have passed."""
        passed = sum(verdict in (Verdict.PASSED, Verdict.PASSED_EARLIER) for verdict in self._verdicts)
        self._rows.append(f"{'':>10} {self._cpu_s:7} {time.monotonic() - self._began:7.0f} {'':>6}  this run")
        table = "\n".join(self._rows)
        (self.folder / "parts.txt").write_text(table + "\n", encoding="utf-8")
        print(f"\n{table}\nThe reports are in {self.folder}\n{passed} passed, {len(self._verdicts) - passed} failed")
        return passed == len(self._verdicts)

    def _say(self, text: str) -> None:
        minutes, seconds = divmod(round(time.monotonic() - self._began), 60)
        print(f"{minutes:4}:{seconds:02} {text}", flush=True)
