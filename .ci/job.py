"""Runs the command of one part, and measures what it costs."""
import contextlib
import os
import shlex
import signal
import subprocess
import time
from collections import defaultdict
from pathlib import Path

from costs import Cost
from part import Part, Stage

PAGES_IN_MIB = 2**20 // os.sysconf("SC_PAGE_SIZE")
PAUSE_S = 0.05  # between two looks at whether a part has ended
STOP_S = 5


class Processes:
    """The processes of the machine at one moment."""

    def __init__(self) -> None:
        self._children: defaultdict[int, list[int]] = defaultdict(list)
        self._pages: dict[int, int] = {}
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError, IndexError):  # it has just ended
                fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
                self._children[int(fields[1])].append(pid)
                self._pages[pid] = int(fields[21])

    def tree_of(self, pid: int) -> list[int]:
        return [pid, *(one for child in self._children[pid] for one in self.tree_of(child))]

    def memory_mib(self, pid: int) -> int:
        """The resident memory of a process and all its descendants."""
        return sum(self._pages.get(one, 0) for one in self.tree_of(pid)) // PAGES_IN_MIB


class Job:
    def __init__(self, part: Part, log: Path) -> None:
        self.part, self.log = part, log
        self._began = time.monotonic()
        self._peak_mib = 0
        command = shlex.split(part.command)
        if part.stage is Stage.RUN:
            command = ["tests/support/isolated", *command]
        command = ["nice", "-n", str(part.pace.niceness), *command]
        with log.open("wb") as output:
            # It gets no session of its own, since Linux would then give it an equal share of the CPU despite nice.
            self._process = subprocess.Popen(command, env={**os.environ, "TEST_STAGE": part.stage.value},
                                             stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0)

    @property
    def seconds(self) -> int:
        return round(time.monotonic() - self._began)

    def note_memory(self, processes: Processes) -> None:
        self._peak_mib = max(self._peak_mib, processes.memory_mib(self._process.pid))

    def _has_ended(self) -> bool:
        return bool(os.waitid(os.P_PID, self._process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT))

    def result(self) -> tuple[bool, Cost] | None:
        """Once the command has ended, returns whether it has passed, and its cost. Ends what it has left running."""
        if not self._has_ended():
            return None
        os.killpg(self._process.pid, signal.SIGKILL)  # before the wait, which frees the group's id for other processes
        _, status, usage = os.wait4(self._process.pid, 0)
        self._process.returncode = os.waitstatus_to_exitcode(status)
        memory_mib = max(self._peak_mib, usage.ru_maxrss // 1024)
        return status == 0, Cost(round(usage.ru_utime + usage.ru_stime), self.seconds, memory_mib)

    def stop(self) -> None:
        """Gives the command some seconds to clean up. Then kills its processes, also those outside its group."""
        processes = Processes().tree_of(self._process.pid)
        os.killpg(self._process.pid, signal.SIGTERM)
        deadline = time.monotonic() + STOP_S
        while not self._has_ended() and time.monotonic() < deadline:
            time.sleep(PAUSE_S)
        for pid in (-self._process.pid, *processes):
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.kill(pid, signal.SIGKILL)
