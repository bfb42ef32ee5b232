"""Measures a pick and a call with muster's balancer for Spring beside those with Spring's round robin, with JMH."""
import argparse
import json
import subprocess
from pathlib import Path

RESULTS = Path(__file__).resolve().parents[3] / "build" / "bench"


def measure(build, threads):
    """The nanoseconds from one to the next, of all threads together, by the work with its size, and the variant."""
    file = RESULTS / f"spring-balancer-{threads}.json"
    subprocess.run(["java", "-cp", f"{build}/classes:{build}/lib/*", "org.openjdk.jmh.Main", "-t", str(threads),
                    "-foe", "true", "-rf", "json", "-rff", file, "-o", file.with_suffix(".log")], check=True)
    rows = {}
    for result in json.loads(file.read_text(encoding="utf-8")):
        row = rows.setdefault(f"{result['benchmark'].rpartition('.')[2]} among {result['params']['instances']}", {})
        row[result["params"]["variant"]] = 1000 / result["primaryMetric"]["score"]
    return rows


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, help="the folder of Maven's build")
    build = parser.parse_args().program
    RESULTS.mkdir(parents=True, exist_ok=True)
    for threads in (1, 32):
        for work, row in measure(build, threads).items():
            times = ", ".join(f"{name} {time:.0f} ns ({time / row['spring']:.1f}x)" for name, time in row.items())
            print(f"threads={threads}, {work}: {times}", flush=True)


if __name__ == "__main__":
    main()
