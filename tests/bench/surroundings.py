"""The date, machine and commit of a run, its progress messages, and the options that all benchmarks share."""
import contextlib
import datetime
import platform
import subprocess
import time
import traceback
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def machine():
    model = next((line.split(":", 1)[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
                  if line.startswith("model name")), platform.machine())
    return f"{model}, {len(Path('/proc/cpuinfo').read_text().split('processor')) - 1} cores, Linux {platform.release()}"


def commit():
    run = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"], stdout=subprocess.PIPE, text=True, check=False)
    return run.stdout.strip() or "unknown"


class Progress:
    def __init__(self):
        self.started = time.monotonic()

    def __call__(self, text):
        print(f"[{time.monotonic() - self.started:5.0f} s] {text}", flush=True)


@contextlib.contextmanager
def noting_failure(what, failures):
    """Prints an exception and adds it to `failures`, so that the other measurements of a long run go on."""
    try:
        yield
    except Exception as error:
        traceback.print_exc()
        failures.append(f"{what} failed: {error}")


def of_this_run():
    now = datetime.datetime.now(datetime.timezone.utc)
    return {"date": now.strftime("%Y-%m-%d %H:%M UTC"), "machine": machine(), "commit": commit()}


def choose(parser, names, servers, rows="all"):
    """Adds the options for rows, servers and the output folder, and parses all options. `options.names` has the chosen
    rows."""
    parser.add_argument("--rows", default=rows,
                        help="rows to measure, or beginnings of their names, separated by commas: " + ", ".join(names))
    parser.add_argument("--servers", default=",".join(servers),
                        help=f"the servers to measure, separated by commas: {', '.join(servers)}")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "bench", help="where the results go")
    options = parser.parse_args()
    wanted = options.rows.split(",")
    options.names = [name for name in names if options.rows == "all" or any(name.startswith(part) for part in wanted)]
    options.servers = options.servers.split(",")
    if not options.names or not set(options.servers) <= set(servers):
        parser.error("no such row or server")
    return options
