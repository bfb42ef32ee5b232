"""Remembers the inputs with which each part has passed, so that a long run can resume."""
from pathlib import Path

import checkout
import costs
from costs import Cost
from part import Part

LOCAL = Path("build/ci/passed.txt")
OF_RELEASE = Path(".ci/passed.txt")  # it is committed, so that another machine can go on


class Marks:
    def __init__(self, parts: list[Part], seed: str, file: Path) -> None:
        """`file` gets a row of costs for each part that has passed, under the name PART.FINGERPRINT."""
        self._seed, self._file = seed, file
        contents = checkout.Contents()
        self._fingerprints = {part: contents.fingerprint(part, seed) for part in parts}

    def earlier_pass(self, part: Part) -> Cost | None:
        """Returns what the part has cost, if it has passed with the inputs that it has now."""
        return self._read().get(self._name(part))

    def forget(self, part: Part) -> None:
        self._write({name: cost for name, cost in self._read().items() if name.partition(".")[0] != part.name})

    def note_pass(self, part: Part, cost: Cost) -> None:
        """If an input has changed since the run began, nobody knows which state has passed, and nothing is noted."""
        if checkout.Contents().fingerprint(part, self._seed) == self._fingerprints[part]:
            self._write(self._read() | {self._name(part): cost})

    def _name(self, part: Part) -> str:
        return f"{part.name}.{self._fingerprints[part]}"

    def _read(self) -> dict[str, Cost]:
        return costs.read(self._file) if self._file.exists() else {}

    def _write(self, rows: dict[str, Cost]) -> None:
        self._file.parent.mkdir(parents=True, exist_ok=True)
        costs.write(self._file, rows)
