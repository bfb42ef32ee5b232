"""What the recorders and the tests of this folder share."""
import json
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

import muster_command
import musterd
import wrong_clock

RELEASES = Path(__file__).resolve().parent / "releases"


def within(shown: Any, recorded: Any) -> Any:
    """`shown` without the fields that were added after the release. Metadata is compared whole."""
    if isinstance(shown, list) and isinstance(recorded, list) and len(shown) == len(recorded):
        return list(map(within, shown, recorded))
    if not isinstance(shown, dict) or not isinstance(recorded, dict):
        return shown
    return {name: value if name == "metadata" else within(value, recorded[name])
            for name, value in shown.items() if name in recorded}


def write_shown(folder: Path, lists: dict[str, list[Any]], **values: Any) -> None:
    """Each item of the lists gets a line."""
    parts = [f'"{name}": [\n' + ",\n".join(map(json.dumps, items)) + "]" for name, items in lists.items()]
    parts += [f'"{name}": {json.dumps(value)}' for name, value in values.items()]
    (folder / "shown.json").write_text("{" + ",\n".join(parts) + "}\n", encoding="ascii")


def copy_data(daemon: musterd.Daemon, target: Path, *left_out: str) -> None:
    """Copies the data directory of a node that has ended, with only its latest snapshot."""
    shutil.copytree(daemon.data_dir, target, ignore=shutil.ignore_patterns("lock", *left_out))
    for snapshot in sorted(target.glob("snapshot-*"))[:-1]:
        snapshot.unlink()


def clock_at(time_s: int) -> dict[str, str]:
    """The environment of a daemon whose clock starts at this time."""
    return wrong_clock.shifted(time_s - int(time.time()))


def run_command(daemon: musterd.Daemon, *words: str | Path, token: str = "") -> None:
    subprocess.run([muster_command.binary(), *words], timeout=muster_command.SECONDS, check=True,
                   env={"MUSTER_NODES": muster_command.url(daemon), "MUSTER_TOKEN": token}, stdout=subprocess.DEVNULL)


def save_backup(daemon: musterd.Daemon, file: Path, token: str = "") -> None:
    run_command(daemon, "snapshot", "save", file, token=token)


def snapshot_command(*words: str | Path) -> str:
    return subprocess.check_output([musterd.binary(), "snapshot", *words], text=True, timeout=musterd.START_SECONDS)
