"""Three nodes with all APIs, TLS and tokens serve ever new services and watchers. Called by `tests/bench/run soak`.

One node is restarted every three minutes, by SIGTERM and SIGKILL in turn. Exits with 1 unless all responses are right,
and the memory, the file descriptors and the data directories of the others level off: their medians in the last quarter
of the run must be at most a tenth above those in the quarter before. Removed instances are remembered for ten minutes,
so a run of less than half an hour is only a trial. The last 50,000 removals of checked instances stay for a week, so
the data directory grows for a day: see tests/bench/RESULTS.md."""
import argparse
import contextlib
import json
import re
import shutil
import statistics
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tests" / folder) for folder in ("bench", "bench/sizing", "support")]

import nodes
from credentials import Credentials
from fleet_node import FleetNode
from traffic import Traffic

JOBS_PER_SECOND, SAMPLE_S, RESTART_S = 4, 10, 180
GROWTH_MAX = 1.1
FIGURES = ("memory, MB", "file descriptors", "data directory, MB")


class SoakedNode(FleetNode):
    def __init__(self, directory, credentials):
        super().__init__(directory, credentials)
        self.options += [word for api in ("consul", "nacos", "dns") for word in (f"--{api}-listen", "127.0.0.1:0")]
        self.environment = {"MUSTER_PROMETHEUS_HTTP_SD": "true", "MUSTER_DNS_SERVICES": "*"}
        self.ports = {}

    def find_ports(self):
        self.ports = {name: int(port) for name, port in re.findall(r"(\w+)_port=(\d+)", self.log.read_text())}
        self.ports |= {"main": self.port, "nacos": self.ports["http"]}

    def figures(self):
        stored = 0
        for path in (self.directory / "data").rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                stored += path.stat().st_size
        return self.resident_bytes() / 1e6, len(list(Path(f"/proc/{self.pid()}/fd").iterdir())), stored / 1e6


def soak(cluster, traffic, seconds):
    """Yields the minute, and the figures of the nodes that keep running."""
    began = time.monotonic()
    for number in range(round(seconds * JOBS_PER_SECOND)):
        time.sleep(max(began + number / JOBS_PER_SECOND - time.monotonic(), 0))
        traffic.start_job(number)
        traffic.end_old_jobs()
        if number % (SAMPLE_S * JOBS_PER_SECOND) == 0:
            yield (time.monotonic() - began) / 60, [node.figures() for node in cluster[1:]]
        restarts, since = divmod(number + 1, RESTART_S * JOBS_PER_SECOND)
        if since == 0:
            print(f"minute {restarts * RESTART_S // 60}: {dict(zip(FIGURES, cluster[1].figures(), strict=True))},"
                  f" wrong responses: {traffic.wrong_responses()}", flush=True)
            traffic.forget_connections(cluster[0])
            cluster[0].stop(at_once=restarts % 2 == 0)
            cluster[0].start().find_ports()


def draw(samples, path):
    from matplotlib.figure import Figure  # --help runs before it is installed
    figure = Figure(figsize=(9, 2.6), layout="constrained")
    for place, (axes, title) in enumerate(zip(figure.subplots(1, len(FIGURES)), FIGURES, strict=True)):
        values = [[node[place] for node in both] for _, both in samples]
        axes.plot([minute for minute, _ in samples], values, linewidth=1)
        axes.set(title=title, xlabel="minutes", ylim=(0, None))
    figure.savefig(path)


def main():
    parser = argparse.ArgumentParser(prog="tests/bench/run soak", description=__doc__)
    parser.add_argument("--minutes", type=int, default=60, choices=range(1, 10_000), metavar="N", help="(60)")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    work = options.out / "work-soak"
    shutil.rmtree(work, ignore_errors=True)
    credentials = Credentials(work)
    cluster = [SoakedNode(work / f"node-{index}", credentials) for index in range(3)]
    traffic = Traffic(cluster, credentials)
    with contextlib.ExitStack() as stack:
        for node in cluster:
            node.set_peers([each.port for each in cluster])
        stack.enter_context(nodes.Group(cluster))
        for node in cluster:
            node.find_ports()
        samples = list(soak(cluster, traffic, options.minutes * 60))
    (options.out / "soak.json").write_text(json.dumps(samples))
    draw(samples, options.out / "soak.png")
    print(f"{traffic.counts.total()} responses, of which these are wrong: {traffic.wrong_responses()}")
    print(f"written: {options.out}/soak.json, soak.png\n")
    print("| | third quarter | last quarter |\n|---|---|---|")
    quarter, growing = len(samples) // 4, []
    for place, title in enumerate(FIGURES):
        values = [max(node[place] for node in both) for _, both in samples]
        before, last = statistics.median(values[-2 * quarter:-quarter]), statistics.median(values[-quarter:])
        print(f"| {title} | {before:.1f} | {last:.1f} |")
        growing += [title] * (last > before * GROWTH_MAX)
    if growing:
        sys.exit("Still growing: " + "; ".join(growing))
    if traffic.wrong_responses():
        sys.exit("Some responses were wrong.")


if __name__ == "__main__":
    main()
