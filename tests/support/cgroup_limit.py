"""Limits the CPU time of processes with control groups of version 1 or 2, as a container engine does."""
import contextlib
import time
from pathlib import Path

from cpu_limit import cpu_clock

PERIOD_US = 100_000  # as in Docker and Kubernetes
SMALLEST_SHARE = 1000 / PERIOD_US  # the kernel grants no less than 1 ms
GROUPS = Path("/sys/fs/cgroup")


def used_seconds(pid):
    """The CPU time of a process, more exactly than /proc has it."""
    return time.clock_gettime(cpu_clock(pid))


def group_of(pid, controller):
    lines = (line.split(":", 2) for line in Path(f"/proc/{pid}/cgroup").read_text().splitlines())
    return next(path.lstrip("/") for _, controllers, path in lines if controller in controllers.split(","))


def move(pid, group):
    with contextlib.suppress(ProcessLookupError):
        (group / "cgroup.procs").write_text(str(pid))


@contextlib.contextmanager
def limited(pid, share):
    """Gives the process this share of a core."""
    quota = round(share * PERIOD_US)
    if (GROUPS / "cpu" / "cpu.cfs_quota_us").exists():
        top, controller, files = GROUPS / "cpu", "cpu", {"cpu.cfs_period_us": PERIOD_US, "cpu.cfs_quota_us": quota}
    else:
        top, controller, files = GROUPS, "", {"cpu.max": f"{quota} {PERIOD_US}"}
    before, group = top / group_of(pid, controller), top / f"muster-limit-{pid}"
    group.mkdir()
    try:
        for name, value in files.items():
            (group / name).write_text(str(value))
        move(pid, group)
        yield
    finally:
        move(pid, before)
        group.rmdir()
