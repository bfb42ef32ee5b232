"""Reads and writes what parts cost. costs.txt has the usual costs, by which a run is planned."""
from pathlib import Path
from typing import NamedTuple

USUAL = Path(__file__).with_name("costs.txt")
ROW = "{:<28} {:>7} {:>7} {:>6}\n"


class Cost(NamedTuple):
    cpu_s: int
    wall_s: int
    memory_mib: int  # the peak of all its processes together

    @property
    def cores(self) -> float:
        """How many cores it keeps busy on average."""
        return self.cpu_s / max(self.wall_s, 1)


UNMEASURED = Cost(cpu_s=150, wall_s=300, memory_mib=3000)  # assumed for a part without a row


def read(file: Path) -> dict[str, Cost]:
    rows = (line.split() for line in file.read_text(encoding="utf-8").splitlines()[1:])
    return {name: Cost(*map(int, figures)) for name, *figures in rows}


def write(file: Path, costs: dict[str, Cost]) -> None:
    rows = (ROW.format(name, *cost) for name, cost in sorted(costs.items()))
    file.write_text(ROW.format("part", "CPU s", "wall s", "MiB") + "".join(rows), encoding="utf-8")
