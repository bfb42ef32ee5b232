"""Follows services with muster's client. Prints `TIME ID up|gone` when an instance enters or leaves its lists.
The arguments are a node's URL and the services."""
import sys
import time

import muster

LOOK_SECONDS = 0.02


def main(node: str, *services: str) -> None:
    client = muster.Client(nodes=[node], cache_dir="none")
    before: set[str] = set()
    while True:
        listed = {one.id for service in services for one in client.find(service).up}
        for name in listed ^ before:
            print(time.time(), name, "up" if name in listed else "gone", flush=True)
        before = listed
        time.sleep(LOOK_SECONDS)


if __name__ == "__main__":
    main(*sys.argv[1:])
