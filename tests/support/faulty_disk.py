"""Disks that a test can fill, break and repair while a daemon uses them."""
import errno
import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "functional"))

import namespaces
import preloaded

FULL = "full"
FAILING = "failing"    # writes and syncs end with EIO
UNSYNCED = "unsynced"  # writes succeed, but syncs end with EIO
HANGING = "hanging"    # syncs return only after the repair; the first one creates LINK.reached
THROWING = "throwing"  # fsync throws, as a job does that runs out of memory


def use_own_mounts():
    """Starts this program again in a mount namespace, where it may mount disks without root."""
    if not os.environ.get("HAS_OWN_MOUNTS"):
        os.execvpe("unshare", [*namespaces.unshare_or_exit("--mount"), sys.executable, *sys.orig_argv[1:]],
                   {**os.environ, "HAS_OWN_MOUNTS": "1"})


def library():
    return preloaded.library(Path(__file__).with_suffix(".cpp"))


def environment(link):
    """A program with this environment has the fault that the symbolic link names, for as long as that exists."""
    return {**preloaded.environment(library()), "DISK_FAULT": str(link)}


class Disk:
    """A small file system at `folder`. A program needs `environment()` to see other faults than FULL."""

    def __init__(self, folder, megabytes=16):
        self.folder = Path(folder)
        self.ballast, self.link = self.folder / "ballast", self.folder / "fault"
        self.folder.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", folder], check=True)

    def environment(self):
        return environment(self.link)

    def cause(self, fault):
        if fault != FULL:
            self.link.symlink_to(fault)
            return
        with self.ballast.open("ab", buffering=0) as file:
            try:
                while file.write(bytes(65536)):
                    pass
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def repair(self):
        self.ballast.unlink(missing_ok=True)
        self.link.unlink(missing_ok=True)

    def unmount(self):
        subprocess.run(["umount", "--lazy", self.folder], check=True)
