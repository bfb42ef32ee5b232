"""Counts the calls that Spring applications lose while their instances are replaced, die or fail. Exits with 1 if the
starter misses a goal. Called by `tests/bench/run spring-calls`, in a network namespace of its own."""
import argparse
import resource
import shutil
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / name) for name in ("support", "functional", "bench")]

import goals
import programs
import surroundings
from routed_hosts import Network
from scenes import SCENES
from stage import SETUPS, Stage

CLIENTS = [client for clients in programs.KINDS.values() for client in clients]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)

    def add_choice(option: str, names):
        def chosen(text: str) -> list[str]:
            for word in text.split(","):
                if not any(name.startswith(word) for name in names):
                    parser.error(f"{option}: '{word}' is none of {', '.join(names)}")
            return [name for name in names if name.startswith(tuple(text.split(",")))]
        parser.add_argument(option, type=chosen, default=list(names),
                            help=f"names or their beginnings, separated by commas: {', '.join(names)}")

    add_choice("--scenes", SCENES)
    add_choice("--setups", SETUPS)
    add_choice("--kinds", programs.KINDS)
    add_choice("--clients", CLIENTS)
    parser.add_argument("--boot", choices=("3.5", "newest"), default="3.5", help="the version of Spring Boot")
    parser.add_argument("--rate", type=float, default=200, help="the calls per second of all clients: %(default)s")
    parser.add_argument("--out", type=Path, default=TESTS.parent / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    options.kinds = {kind: clients for kind in options.kinds
                     if (clients := [client for client in programs.KINDS[kind] if client in options.clients])}
    if not options.kinds or options.rate <= 0:
        parser.error("these kinds have none of these clients, or the rate is not positive")
    return options


def play(stage: Stage, setup: str, scenes: list[str], failures: list[str]) -> dict[tuple[str, str], str]:
    """Returns the row of each scene. Adds to `failures` the starter's misses, and the scenes that have broken off."""
    rows = {}
    with stage:
        for scene in scenes:
            stage.say(f"preparing {scene}")
            with surroundings.noting_failure(f"{scene}, {setup}", failures):
                result = goals.Result(SCENES[scene].play(stage), stage.arrivals())
                rows[scene, setup] = result.row(scene, setup)
                stage.say("\n          ".join([rows[scene, setup], *goals.by_cause(result.failed, "failed")]))
                if stage.with_starter:
                    failures += [f"{scene}: {miss}" for miss in result.misses(SCENES[scene].goal)]
    return rows


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # the kernel then ends all children
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    folder = options.out.absolute() / "spring-calls"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    progress, network, failures, rows = surroundings.Progress(), Network(), [], {}
    progress(f"a scene takes about a minute with the starter, and up to seven without; the logs go to {folder}")
    for kind in ("instance", *options.kinds):
        programs.make_archive(kind)

    def play_setup(name: str):
        stage = Stage(SETUPS[name], network, folder / name, options.kinds, options.rate,
                      lambda text: progress(f"{name}: {text}"))
        return play(stage, name, options.scenes, failures)

    # The starter is judged, so it has the machine to itself. The others mostly wait, and run side by side.
    for with_starter in (True, False):
        names = [name for name in options.setups if SETUPS[name].with_starter == with_starter]
        with ThreadPoolExecutor() as pool:
            for more in pool.map(play_setup, names):
                rows |= more
    table = "\n".join([goals.HEADER, *(rows[scene, setup] for scene in options.scenes for setup in options.setups
                                       if (scene, setup) in rows)])
    report = (f"{table}\n\nA + means that calls still failed when the scene's time was over. Spring Boot: "
              f"{options.boot}; {options.rate:g} calls per second; {'; '.join(surroundings.of_this_run().values())}.\n")
    (folder / "results.md").write_text(report, encoding="utf-8")
    print(f"\n{report}", *(f"FAILED: {failure}" for failure in failures), sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
