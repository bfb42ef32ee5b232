"""Small libraries that a test preloads into a daemon."""
import atexit
import functools
import os
import shutil
import subprocess
import tempfile
from pathlib import Path


@functools.cache
def library(source):
    """Compiles the C++ file, and returns the path of the library."""
    folder = tempfile.mkdtemp(prefix="muster-preload-")
    atexit.register(shutil.rmtree, folder)
    path = f"{folder}/{Path(source).stem}.so"
    subprocess.run(["c++", "-shared", "-fPIC", "-o", path, source], check=True)
    return path


def environment(*libraries):
    """Of two libraries that define a function, the earlier one wins."""
    return {"LD_PRELOAD": ":".join(libraries),
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
