"""Runs programs in namespaces of their own. Tests are skipped where the system forbids that, as most containers do."""
import os
import subprocess
import sys
import unittest

import musterd


def unshare(*options: str) -> list[str]:
    """Returns the words that run a command as root in these namespaces, or skips the test."""
    words = ["unshare", *([] if os.geteuid() == 0 else ["--user", "--map-root-user"]), *options]
    trial = subprocess.run([*words, "true"], capture_output=True, text=True, check=False)
    if trial.returncode:
        raise unittest.SkipTest(f"this needs namespaces, which the system does not allow: {trial.stderr.strip()}")
    return words


def unshare_or_exit(*options: str) -> list[str]:
    """Like unshare(), for a whole suite before it begins."""
    try:
        return unshare(*options)
    except unittest.SkipTest as reason:
        print(f"Skipped: {reason}", file=sys.stderr)
        sys.exit(musterd.SKIPPED)
