#!/usr/bin/env python3
"""Starts the Spring Eureka server and musterd, compares them in dialogues and in random sequences, and stops both. Other
arguments are passed on to compare.py, which has the dialogues."""
import argparse
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parents[1] / "support")]

import sequences
from servers import CACHE, Musterd, Spring, StartFailed

# Both servers evict each expired instance at once. A list that the real server caches during an eviction can miss it,
# so its cache is short.
EVICTING_SPRING = ["--eureka.server.enable-self-preservation=false", "--eureka.server.renewal-percent-threshold=0",
                   "--eureka.server.eviction-interval-timer-in-ms=100",
                   "--eureka.server.response-cache-auto-expiration-in-seconds=1"]
EVICTING_MUSTERD = "[self_preservation]\nenabled = false\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--seeds", type=int, default=32, help="the number of random sequences (default: %(default)s)")
    parser.add_argument("--first-seed", type=int, default=1)
    options, others = parser.parse_known_args()
    directory = CACHE / "differential"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    config = directory / "musterd.toml"
    config.write_text(EVICTING_MUSTERD, encoding="utf-8")
    try:
        with (Spring(directory / "reference", options=EVICTING_SPRING) as reference,
              Musterd(directory / "tested", options=["--config", str(config)]) as tested):
            code = subprocess.run([sys.executable, str(HERE / "compare.py"), "--reference", reference.base, "--tested", tested.base,
                                   *others], check=False).returncode
            seeds = range(options.first_seed, options.first_seed + options.seeds)
            return code if sequences.check(reference.base, tested.base, seeds) else 1
    except StartFailed as error:
        print(f"FAILED: {error}")
        return 1


if __name__ == "__main__":
    sys.exit(main())
