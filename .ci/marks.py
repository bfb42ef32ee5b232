"""Remembers the inputs with which each part has passed, so that a long run can resume."""
from pathlib import Path

import checkout
import costs
from costs import Cost
from part import Part

FOLDER = Path("build/ci/passed")


class Marks:
    def __init__(self, parts: list[Part], seed: str) -> None:
        self._seed = seed
        contents = checkout.Contents()
        self._fingerprints = {part: contents.fingerprint(part, seed) for part in parts}

    def earlier_pass(self, part: Part) -> Cost | None:
        """Returns what the part has cost, if it has passed with the inputs that it has now."""
        return costs.read(self._file(part)).get(part.name) if self._file(part).exists() else None

    def forget(self, part: Part) -> None:
        self._file(part).unlink(missing_ok=True)

    def note_pass(self, part: Part, cost: Cost) -> None:
        """If an input has changed since the run began, nobody knows which state has passed, and nothing is noted."""
        if checkout.Contents().fingerprint(part, self._seed) == self._fingerprints[part]:
            FOLDER.mkdir(parents=True, exist_ok=True)
            costs.write(self._file(part), {part.name: cost})

    def _file(self, part: Part) -> Path:
        return FOLDER / f"{part.name}.{self._fingerprints[part]}"
