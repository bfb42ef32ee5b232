#!/usr/bin/env python3
"""Goal: the daemon can end even if no process reads its log. Method: standard error is a full pipe. This test does not
run with TSan, because its runtime flushes standard error at the end, and would wait for the same pipe."""
import fcntl
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import http_exchange
import musterd


class StuckLog(unittest.TestCase):
    def test_the_daemon_ends_although_its_log_is_not_read(self):
        reader, writer = os.pipe()
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
        with tempfile.TemporaryDirectory() as folder, open(reader, "rb", buffering=0) as log:
            process = subprocess.Popen([musterd.binary(), "--listen", "127.0.0.1:0", "--data-dir", folder, "--log-level", "debug"],
                                       stdin=subprocess.DEVNULL, stderr=writer)
            try:
                os.close(writer)
                output = b""
                while not (listening := musterd.LISTENING.search(output.decode("utf-8", "replace"))):
                    more = log.read(512)
                    self.assertTrue(more, f"the daemon ended with {process.poll()}; its output: {output}")
                    output += more
                with http_exchange.Connection(int(listening.group(2))) as connection:
                    for number in range(500):  # each request logs a line; the pipe has room for about 40
                        reply = connection.exchange("PUT", f"/v1/services/logged/instances/i{number}", {}, {})
                        self.assertEqual(reply.status, 201)
                process.terminate()
                self.assertEqual(process.wait(musterd.STOP_SECONDS), 0)
                self.assertTrue(any(name.startswith("snapshot-") for name in os.listdir(folder)), "its state is saved")
            finally:
                process.kill()
                process.wait()


if __name__ == "__main__":
    musterd.main()
