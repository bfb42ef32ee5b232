#!/usr/bin/env python3
"""Goal: systemd waits until the node listens, and restarts it if it hangs, but not if it is only busy or slow.
Method: as in test_package.py. The unit gets short timeouts, which each test then outlasts."""
import ctypes
import re
import sys
import types
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import packages
import test_package
from packages import CERTIFICATE, CONFIG
from system import eventually, why_impossible

sys.path.append(str(packages.ROOT / "tests/functional/operation"))

import faulty_disk
import slow_reads
from cpu_limit import CpuLimit
from test_overload import Crowd

TIMEOUT_S = 4
WAIT_S = 120
SLOW, FAULT = "/run/slow", "/run/fault"
CLONE_NEWNET = 0x40000000


class Watchdog(test_package.Installed):
    systemd = True

    def setUp(self):
        super().setUp()
        self.assertEqual((self.shown("Type"), self.shown("WatchdogUSec")), ("notify", "30s"))
        libraries = [self.system.copy_in(one.library()) for one in (slow_reads, faulty_disk)]
        self.system.run("install", "-D", "-t", "/opt/faults", *libraries)
        self.system.run("mkdir", "/etc/systemd/system/musterd.service.d")
        self.system.write("/etc/systemd/system/musterd.service.d/test.conf", f"""[Service]
WatchdogSec={TIMEOUT_S}
TimeoutSec={TIMEOUT_S}
LimitCORE=0
Environment=LD_PRELOAD=/opt/faults/slow_reads.so:/opt/faults/faulty_disk.so SLOW_READS={SLOW} DISK_FAULT={FAULT}
""")
        for path in (CERTIFICATE, test_package.KEY, test_package.TOKENS):
            self.edit(f'"{path}"', '""')
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "restart", "musterd")
        self.control = Path(f"/proc/{self.system.first}/root{SLOW}")

    def shown(self, name):
        return self.system.run("systemctl", "show", "--property", name, "--value", "musterd").stdout.strip()

    def journal(self):
        return self.system.run("journalctl", "--no-pager", "--unit", "musterd").stdout

    def outlast_timeouts(self, state):
        """Returns when systemd's clock has advanced by twice the timeouts. The unit must keep its state meanwhile."""
        def uptime():
            return float(self.system.read("/proc/uptime").split()[0])

        def look():
            states.add(self.shown("ActiveState"))
            self.assertGreater(uptime(), end)

        end, states = uptime() + 2 * TIMEOUT_S, set()
        eventually(WAIT_S, look, pause=0.5)
        self.assertEqual((states, self.shown("NRestarts")), ({state}, "0"), self.journal())

    def test_a_restart_returns_when_the_node_listens_and_a_reload_keeps_it_alive(self):
        for _ in range(5):
            self.system.run("sh", "-c", "systemctl restart musterd && curl -fsS http://127.0.0.1:8761/healthz")
        self.system.run("systemctl", "reload", "musterd")
        self.outlast_timeouts("active")

    def test_a_node_whose_loop_hangs_is_restarted(self):
        before = self.shown("MainPID")
        with slow_reads.crawling(self.control, CONFIG), slow_reads.hanging(self.control):
            self.system.run("systemctl", "kill", "--signal", "HUP", "musterd")
            eventually(WAIT_S, lambda: self.assertIn("Failed with result 'watchdog'", self.journal()))
        self.system.await_ready(plain=True)
        self.assertNotIn(self.shown("MainPID"), (before, "0"))

    def test_an_overloaded_node_is_not_restarted(self):
        def overload():
            # Only this thread enters the copy's network, with those that it starts.
            with open(f"/proc/{self.system.first}/ns/net", "rb") as network:
                self.assertEqual(ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET), 0)
            limit = CpuLimit(process, 0.02, longest_stop_s=TIMEOUT_S / 4)  # a stop of TIMEOUT_S would be a real hang
            with limit, Crowd(types.SimpleNamespace(port=8761, credentials=None)):
                eventually(WAIT_S, lambda: self.assertIn("warning behind", self.journal()))
                self.outlast_timeouts("active")

        process = int(next(Path(self.system.cgroup).rglob("musterd.service/cgroup.procs")).read_text(encoding="ascii"))
        with ThreadPoolExecutor() as thread:
            thread.submit(overload).result()

    def test_a_node_that_takes_long_to_load_its_snapshot_is_not_restarted(self):
        self.system.await_ready(plain=True)
        for number in range(20):
            self.system.request("PUT", f"/v1/services/orders/instances/{number}", {"port": 1 + number}, plain=True)
        self.system.run("systemctl", "stop", "musterd")
        with slow_reads.crawling(self.control, "/snapshot-"):
            self.system.run("systemctl", "start", "--no-block", "musterd")
            self.outlast_timeouts("activating")
        self.system.await_ready(plain=True)
        self.assertEqual(self.system.request("GET", "/v1/services/orders/instances/19", plain=True)[0], 200)
        self.assertEqual(self.shown("NRestarts"), "0")

    def test_a_node_that_takes_long_to_save_its_snapshot_is_not_killed(self):
        self.system.await_ready(plain=True)
        self.assert_registered(plain=True)
        self.system.run("ln", "-s", faulty_disk.HANGING, FAULT)
        self.system.run("systemctl", "stop", "--no-block", "musterd")
        self.outlast_timeouts("deactivating")
        self.system.run("rm", FAULT)
        eventually(WAIT_S, lambda: self.assertEqual(self.shown("ActiveState"), "inactive"))
        self.assertEqual((self.shown("Result"), self.shown("ExecMainStatus")), ("success", "0"))

    def test_the_node_runs_with_a_copy_of_the_unit_from_before_the_watchdog(self):
        self.system.run("rm", "-r", "/etc/systemd/system/musterd.service.d")
        unit = self.system.read(packages.UNIT).replace("Type=notify", "Type=exec")
        self.system.write("/etc/systemd/system/musterd.service", re.sub("WatchdogSec=.*", "", unit))
        self.system.install(self.later())
        self.system.await_ready(plain=True)
        self.assertEqual((self.shown("Type"), self.shown("ActiveState")), ("exec", "active"))


if __name__ == "__main__":
    if why_impossible():
        print(why_impossible())
        sys.exit(3)
    unittest.main(verbosity=2)
