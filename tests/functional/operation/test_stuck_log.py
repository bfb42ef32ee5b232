#!/usr/bin/env python3
"""Goal: the daemon can end even if no process reads its log. Method: standard error is a full pipe. This test does not
run with TSan, because its runtime flushes standard error at the end, and would wait for the same pipe."""
import fcntl
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import http_exchange
import musterd
from servers import Musterd


class StuckLog(unittest.TestCase):
    def test_the_daemon_ends_although_its_log_is_not_read(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.mkfifo(folder / "pipe")
        pipe = os.open(folder / "pipe", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, 4096)
        node = Musterd(folder, options=["--log-level", "debug"])
        node.wrapper = ["sh", "-c", 'exec "$@" 2>"$0"', folder / "pipe"]
        with node, http_exchange.Connection(node.port) as connection:
            for number in range(500):  # each request logs a line; the pipe has room for about 40
                reply = connection.exchange("PUT", f"/v1/services/logged/instances/i{number}", {}, {})
                self.assertEqual(reply.status, 201)
        self.assertEqual(node.process.returncode, 0)
        self.assertTrue(list(folder.glob("data/snapshot-*")), "its state is saved")
        self.assertGreater(len(os.read(pipe, 8192)), 3000, "the pipe was full")


if __name__ == "__main__":
    musterd.main()
