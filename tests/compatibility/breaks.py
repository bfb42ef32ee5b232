"""Reads breaks.toml, the list of what the latest release offered and today's programs lack on purpose."""
import tomllib
from pathlib import Path
from typing import Any

# Each table by the anchor of its step in the changelog.
BY_STEP: dict[str, dict[str, Any]] = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
KEYS = {"interface", "settings", "names", "sync", "differs", "left_out"}


def listed(key: str) -> list[Any]:
    """The entries that all breaks have under this key."""
    return [entry for table in BY_STEP.values() for entry in table.get(key, [])]
