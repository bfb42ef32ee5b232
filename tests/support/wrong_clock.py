"""Gives a daemon a wrong wall clock, through libfaketime. Its monotonic clock and its timers stay right."""
from pathlib import Path

import preloaded


def shifted(offset_s):
    """The environment of a program whose clock is so far ahead of the true time."""
    return {**_preloads(), "FAKETIME": f"{offset_s:+}"}


def following(file, cache_s=0):
    """The environment of a program whose clock has the offset that `set_offset` last wrote to the file. Without a
    cache, each look at the clock reads that file."""
    cache = {"FAKETIME_CACHE_DURATION": str(cache_s)} if cache_s else {"FAKETIME_NO_CACHE": "1"}
    return {**_preloads(), **cache, "FAKETIME_TIMESTAMP_FILE": str(file), "FAKETIME_DONT_RESET": "1"}


def set_offset(file, offset_s):
    """Replaces the file, since libfaketime ends a program that finds it empty."""
    new = Path(f"{file}.new")
    new.write_text(f"{offset_s:+}\n", encoding="ascii")
    new.replace(file)


def library():
    return preloaded.library(Path(__file__).with_suffix(".cpp"))


def _preloads():
    faketime = str(min(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")))
    environment = preloaded.environment(library(), faketime)
    # Otherwise ASan's allocator reads the clock, which can deadlock while libfaketime starts.
    environment["ASAN_OPTIONS"] += ":allocator_release_to_os_interval_ms=-1"
    return {**environment, "DONT_FAKE_MONOTONIC": "1"}
