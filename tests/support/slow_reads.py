"""Makes a daemon read some files at 50 bytes per second, so that a small snapshot stands for a huge one, or not at all.

The daemon needs the library, and a path in SLOW_READS. While a file is there, its text is a part of the names of the
slow files. While that file is locked, their reads hang without using the processor."""
import contextlib
import fcntl
from pathlib import Path

import preloaded


def library():
    return preloaded.library(Path(__file__).with_suffix(".cpp"))


def environment(control):
    return {**preloaded.environment(library()), "SLOW_READS": str(control)}


@contextlib.contextmanager
def crawling(control, part_of_name):
    Path(control).write_text(part_of_name, encoding="utf-8")
    try:
        yield
    finally:
        Path(control).unlink()


@contextlib.contextmanager
def hanging(control):
    """Use it within `crawling`."""
    with open(control, "rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield
