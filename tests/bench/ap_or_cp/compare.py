"""Takes three nodes each of muster, etcd and ZooKeeper through the same faults, and draws what their clients see.
It needs root. README.md has the method."""
import argparse
import contextlib
import gzip
import json
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / folder) for folder in ("support", "cluster", "bench")]

import picture
import score
import world
from servers import StartFailed
from story import Failed, Story
from surroundings import ROOT, Progress, of_this_run
from systems import SYSTEMS

DISK_MEGABYTES = 2048  # etcd reserves 128 for each node


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--servers", default=",".join(SYSTEMS), help="some of %(default)s; each takes 3 minutes")
    parser.add_argument("--quick", action="store_true", help="only the cut: a minute for each system")
    parser.add_argument("--rounds", type=int, default=1, help="each round gets its own table, picture and results")
    parser.add_argument("--redraw", type=Path, metavar="FILE", help="no run: the table and picture of these results")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results and logs go")
    parser.add_argument("--program", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    options.servers = list(dict.fromkeys(options.servers.split(",")))
    for name in set(options.servers) - set(SYSTEMS):
        parser.error(f"there is no server '{name}'; choose from {', '.join(SYSTEMS)}")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    return options


def keep_logs(folder, target):
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for log in [*folder.glob("*.log"), *folder.glob("*/*.log")]:
        shutil.copy(log, target / "-".join(log.relative_to(folder).parts))


def measure(name, options, network, folder, progress):
    nodes, sides, switch = network
    progress(f"starting {name}")
    with tempfile.TemporaryDirectory(dir=folder) as own:
        try:
            system = SYSTEMS[name](Path(own), nodes, options.program)
            return Story(system, sides, switch, Path(own), options.quick).play(progress)
        finally:
            keep_logs(Path(own), options.out / "ap-or-cp-logs" / name)


def show(document, target):
    """Prints the table and draws the picture, unless the machine was too busy."""
    late = {run["title"]: score.lateness(run) for run in document["runs"]}
    for title, seconds in late.items():
        if seconds > score.LATE_S:
            raise Failed(f"a sample or fault of {title} came {seconds:.2f} s late, and the limit is {score.LATE_S} s. "
                         "Run it again when the machine is less busy.")
    target.write_text(picture.draw(document["runs"]), encoding="utf-8")
    print(f"\n{score.table(document['runs'])}\n\nSeconds of {document['runs'][0]['seconds']}, majority / minority. "
          f"No sample or fault was more than {max(late.values()):.2f} s late.\n"
          f"{document['date']}, {document['machine']}, commit {document['commit']}\nThe picture is {target}")


def redraw(options):
    try:
        show(json.loads(gzip.decompress(options.redraw.read_bytes())), options.out / "ap-or-cp.svg")
    except (OSError, EOFError, ValueError, KeyError, TypeError) as error:
        raise Failed(f"cannot draw {options.redraw}: {error}") from error


def run(options, folder):
    world.enter(folder, DISK_MEGABYTES)
    with contextlib.suppress(PermissionError):
        os.nice(-10)  # the run needs little CPU time, but needs it on time
    sys.setswitchinterval(0.001)  # so that the thread that carries the packets runs often enough
    nodes = [world.Place(f"{world.NETWORK}{number}") for number in (1, 2, 3)]
    sides = [world.Place(f"{world.NETWORK}{number}") for number in (11, 12)]
    switch = world.Switch([world.Place(world.CLIENTS, own=True), *nodes, *sides], seed=0)
    progress = Progress()
    for number in range(1, options.rounds + 1):
        stem = "ap-or-cp" if number == 1 else f"ap-or-cp-{number}"
        document = {**of_this_run(), "runs": []}
        for name in options.servers:
            document["runs"].append(measure(name, options, (nodes, sides, switch), folder, progress))
            (options.out / f"{stem}.json.gz").write_bytes(gzip.compress(json.dumps(document).encode()))
        show(document, options.out / f"{stem}.svg")


def main():
    options = arguments()
    signal.signal(signal.SIGHUP, lambda *_: sys.exit(1))
    try:
        options.out.mkdir(parents=True, exist_ok=True)
        if options.redraw:
            return redraw(options)
        folder = tempfile.mkdtemp(prefix="muster-ap-or-cp-")
        try:
            return run(options, folder)
        finally:
            world.leave(folder)
    except world.Impossible as problem:
        return f"This needs root and network namespaces: {problem}"
    except (Failed, StartFailed, OSError) as problem:
        return f"Failed: {problem}"
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
