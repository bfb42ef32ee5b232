"""Measures muster-sync with a real API server of Kubernetes. Called by `tests/bench/run pods`."""
import argparse
import functools
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/interop/sync"))

import cluster_report as report
import harness
from cluster_report import Figure
from event_stream import Watcher
from kubernetes_api import PORT, Namespace, pod, start_api
from sync import PATIENCE_S, WARM_UP, cpu_seconds, peak_megabytes

SLICES, PODS_OF_A_SLICE = 100, 100  # Kubernetes fills a slice up to 100 by default
PODS = SLICES * PODS_OF_A_SLICE
FIGURES = ((f"import of {PODS:,} pods", "s", 5), ("CPU for the import", "s", None),
           ("a change of a slice, median", "ms", None), ("a change of a slice, p99", "ms", 100),
           ("peak memory", "MB", 100))


def arguments():
    parser = argparse.ArgumentParser(prog="tests/bench/run pods", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one short round, as a trial")
    parser.add_argument("--rounds", type=int, help="the rounds of each row (3; quick: 1)")
    parser.add_argument("--rows", default=",".join(ROWS), help="rows to measure, with commas: " + ", ".join(ROWS))
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    options.rounds = options.rounds or (1 if options.quick else 3)
    options.changes = 100 if options.quick else 300
    return options


def pods_of(number):
    return [pod(f"198.18.{number}.{one + 1}") for one in range(PODS_OF_A_SLICE)]


def delay_ms(space, watcher, ready):
    """From the start of the write to the API server, until a watcher of muster has the pod's new status."""
    pods = pods_of(0)
    pods[0]["conditions"]["ready"] = ready
    key = ("service-0", "muster-sync.bench.198.18.0.1:8080")
    began = time.monotonic()
    space.put("service-0", *pods)
    watcher.until(lambda seen: (seen.instances[key]["status"] == "UP") == ready)
    return (time.monotonic() - began) * 1e3


def one_round(space, token, services, options, work):
    """Returns the values of FIGURES."""
    words = ["import", f"kubernetes://127.0.0.1:{PORT}/{space.name}", "--link", "bench", "--ca-file", space.api.ca_file]
    with harness.Muster(config=harness.SyncTest.muster_config) as muster:
        sync = harness.Sync(work / "pods", muster.port, words, {"SYNC_PASSWORD": token})
        sync.ready_within = PATIENCE_S
        with sync:
            cpu = cpu_seconds(sync)
            listed = sum(len(muster.instances(f"service-{number}")) for number in range(services))
            if listed != PODS:
                raise AssertionError(f"muster-sync is ready, but muster lists {listed} of {PODS} pods")
            with Watcher(muster.port, "service-0") as watcher:
                watcher.synced()
                delays = [delay_ms(space, watcher, number % 2 == 1) for number in range(WARM_UP + options.changes)]
            delays = sorted(delays[WARM_UP:])
            return (sync.start_seconds, cpu, delays[len(delays) // 2], delays[len(delays) * 99 // 100 - 1],
                    peak_megabytes(sync))


def row(name, services, options, work, say):
    with tempfile.TemporaryDirectory() as folder:
        api = start_api(folder)
        try:
            space = Namespace(api, "bench")
            token = space.new_token("link")
            for number in range(SLICES):
                space.put(f"service-{number % services}", *pods_of(number), number=number)
            say(f"{name}, {options.rounds} rounds")
            rounds = [one_round(space, token, services, options, work) for _ in range(options.rounds)]
        finally:
            api.stop()
    return [Figure(f"{name}: {what}", unit, values, most=most)
            for (what, unit, most), *values in zip(FIGURES, *rounds, strict=True)]


ROWS = {name: functools.partial(row, name, services) for name, services in (("100-services", 100), ("1-service", 1))}

if __name__ == "__main__":
    report.measure_rows("pods", ROWS, arguments())
