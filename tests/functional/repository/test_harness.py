#!/usr/bin/env python3
"""Goal: no test can pass if its node has failed, and the relay, the wait and the wrong clock do what tests rely on.
Method: a stand-in for the daemon fails on demand. The relay connects sockets of the test."""
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import servers
import wrong_clock
from cable import Cable
from servers import NodeFailed, StartFailed
from waiting import TimedOut, eventually, until

HERE = Path(__file__).resolve().parent
SECONDS = 30


class Nodes(unittest.TestCase):
    def make(self):
        return servers.Musterd(self.enterContext(tempfile.TemporaryDirectory()))

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, MUSTERD=str(HERE / "stand_in_node.py")))
        self.enterContext(mock.patch.object(servers, "suspects", set()))  # or this program would fail at its end

    def told(self, order):
        node = self.make().start()
        self.addCleanup(self.remove, node)
        node.page(order)
        return node

    @staticmethod
    def remove(node):
        node.faults.clear()
        node.clean()

    def dead(self, order):
        node = self.told(order)
        until(SECONDS, lambda: not node.up(), "its end")
        return node

    def test_a_sound_node_may_be_stopped_killed_frozen_and_restarted(self):
        with self.make() as node:
            self.assertEqual(node.stop(), 0)
            self.assertEqual(node.start().stop(at_once=True), -signal.SIGKILL)
            node.start().pause()
        self.assertEqual((node.process.returncode, servers.suspects), (0, set()))

    def test_an_abort_fails_whatever_comes_next(self):
        for step in ("stop", "kill", "clean", "wait", "start"):
            with self.subTest(step):
                self.assertRaisesRegex(NodeFailed, "ended with -6", getattr(self.dead("/abort"), step))

    def test_an_end_by_itself_fails_even_with_0(self):
        for code in (0, 1):
            self.assertRaisesRegex(NodeFailed, f"ended with {code}", self.dead(f"/exit?{code}").stop)

    def test_a_kill_by_somebody_else_fails(self):
        node = self.told("/readyz")
        os.kill(node.pid(), signal.SIGKILL)
        until(SECONDS, lambda: not node.up(), "its end")
        self.assertRaisesRegex(NodeFailed, "ended with -9", node.kill)

    def test_an_error_at_the_stop_fails_unless_the_test_takes_the_code(self):
        self.assertRaisesRegex(NodeFailed, "ended with 1", self.told("/at-stop?1").stop)
        node = self.told("/at-stop?1")
        node.signal(signal.SIGTERM)
        self.assertEqual((node.wait(), node.stop()), (1, None))

    def test_a_node_that_does_not_stop_fails(self):
        node = self.told("/at-stop?hang")
        node.stop_within = 0.2
        self.assertRaisesRegex(NodeFailed, "ended with -9", node.stop)

    def test_a_counted_error_fails(self):
        for step in ("stop", "clean"):
            self.assertRaisesRegex(NodeFailed, "count of internal errors", getattr(self.told("/count"), step))

    def test_a_report_in_the_log_fails_after_a_kill_and_is_never_forgotten(self):
        node = self.told("/log?" + quote("==1==ERROR: AddressSanitizer: heap-use-after-free"))
        node.lines.clear()
        for step in (node.kill, node.start, node.stop):
            self.assertRaisesRegex(NodeFailed, "heap-use-after-free", step)

    def test_a_start_may_be_refused_but_must_not_abort(self):
        for order, failure in (("/exit?2", StartFailed), ("/abort", NodeFailed)):
            node = self.make()
            self.addCleanup(self.remove, node)
            node.environment = {"AT_START": order}
            self.assertRaises(failure, node.start)
            self.assertEqual(node in servers.suspects, failure is NodeFailed)

    def test_a_group_ends_all_its_nodes_if_one_has_failed(self):
        with self.assertRaisesRegex(NodeFailed, "ended with -6"), servers.Group(self.make() for _ in range(2)) as nodes:
            nodes[0].page("/abort")
        self.assertEqual([node.process.returncode for node in nodes], [-signal.SIGABRT, 0])


class Daemons(Nodes):
    def make(self):
        return musterd.Daemon()

    def test_the_program_fails_if_it_has_ignored_or_caught_the_failure(self):
        caught = "node.page('/abort')\ntry: node.stop()\nexcept AssertionError: pass"
        for steps, code in (("", 0), ("node.page('/count')", 1), ("node.page('/abort')", 1), (caught, 1)):
            with self.subTest(steps), tempfile.TemporaryDirectory() as folder:
                program = f"import musterd\nnode = musterd.Daemon().start()\n{steps}"
                done = subprocess.run([sys.executable, "-c", program], env={**os.environ, "TMPDIR": folder},
                                      cwd=HERE.parent, capture_output=True, text=True, timeout=SECONDS, check=False)
                self.assertEqual((done.returncode, "a node has failed" in done.stderr), (code, code == 1), done.stderr)

    def test_what_the_daemon_logs_when_it_counts_an_error_is_a_fault(self):
        sources = [path.read_text(encoding="utf-8") for path in (HERE.parents[2] / "server").rglob("*.cpp")]
        reports = [text for source in sources if "handler_exceptions;" in source
                   for text in re.findall(r'catch \(.*\n.*report\(.*?"(.*?)"', source)]
        self.assertGreaterEqual(len(reports), 4)
        self.assertEqual([text for text in reports if not servers.FAULT.search(text)], [])


class Cables(unittest.TestCase):
    def setUp(self):
        self.servers = [self.enterContext(socket.create_server(("127.0.0.1", 0))) for _ in range(2)]
        self.ports = [server.getsockname()[1] for server in self.servers]

    def client(self, cable):
        return self.enterContext(socket.create_connection(("127.0.0.1", cable.port), SECONDS))

    def ends(self, cable, server=0):
        near = self.client(cable)
        self.servers[server].settimeout(SECONDS)
        far = self.enterContext(self.servers[server].accept()[0])
        far.settimeout(SECONDS)
        return near, far

    def passes(self, source, target, text=b"text"):
        source.sendall(text)
        self.assertEqual(target.recv(100), text)

    def test_it_forwards_counts_and_records(self):
        cable = self.enterContext(Cable(servers.free_port(), self.ports[0], records=True))
        near, far = self.ends(cable)
        self.passes(near, far, b"there")
        self.passes(far, near, b"back")
        eventually(SECONDS, lambda: self.assertEqual((cable.connections, cable.bytes), (1, 9)))
        self.assertEqual([piece for _, piece in cable.sent], [b"there"])

    def test_a_balancer_takes_turns_and_tries_no_second_target(self):
        cable = self.enterContext(Cable(*self.ports, servers.free_port(), in_turn=True))
        for server in (0, 1):
            self.passes(*self.ends(cable, server))
        self.assertEqual(self.client(cable).recv(1), b"")

    def test_a_cut_closes_old_and_new_connections_until_it_is_healed(self):
        cable = self.enterContext(Cable(self.ports[0]))
        near, far = self.ends(cable)
        cable.cut()
        self.assertEqual([end.recv(1) for end in (near, far, self.client(cable))], [b""] * 3)
        cable.heal(bytes_each=3)
        near, far = self.ends(cable)
        far.sendall(b"abc")
        self.assertEqual([near.recv(10), near.recv(10)], [b"abc", b""])

    def test_what_a_stalled_cable_has_accepted_is_lost(self):
        cable = self.enterContext(Cable(self.ports[0], records=True))
        near, far = self.ends(cable)
        self.passes(far, near)
        cable.stall()
        near.sendall(b"lost")
        until(SECONDS, lambda: cable.sent, "the arrival")
        cable.heal()
        self.assertEqual(far.recv(10), b"")
        self.passes(*self.ends(cable))

    def test_it_silences_only_the_chosen_connections_and_breaks_at_a_message(self):
        cable = self.enterContext(Cable(self.ports[0]))
        cable.silence_connections_with(b"watch")
        cable.breaks_at = (b"break",)
        for request, heard in ((b"watch", b""), (b"read", b"response")):
            near, far = self.ends(cable)
            self.passes(near, far, request)
            far.sendall(b"response")
            far.shutdown(socket.SHUT_WR)
            self.assertEqual(near.recv(100), heard)
        near, far = self.ends(cable)
        far.sendall(b"break")
        self.assertEqual(near.recv(100), b"")


class Waits(unittest.TestCase):
    def test_eventually_retries_and_gives_the_result_or_the_last_reason(self):
        self.assertEqual(eventually(SECONDS, mock.Mock(side_effect=[AssertionError, OSError, 7])), 7)
        self.assertRaisesRegex(TimedOut, "for the thing: why", eventually, 0, lambda: self.fail("why"), "the thing")
        self.assertRaises(OSError, eventually, SECONDS, mock.Mock(side_effect=[OSError, 7]), passing=OSError)

    def test_until_retries_only_for_a_result(self):
        look = mock.Mock(side_effect=[0, [], 1, OSError, 1])
        until(SECONDS, look, "it")
        self.assertEqual(look.call_count, 3)
        self.assertRaises(OSError, until, SECONDS, look, "it")
        self.assertRaisesRegex(TimedOut, ": 41", until, 0, lambda: 41, "it", accept=lambda number: number == 42)


class WrongClock(unittest.TestCase):
    """The program sets a timer as Asio does for one that is due: to the first nanosecond of the monotonic clock."""

    PROGRAM = """
import ctypes, select, time
MONOTONIC, ABSOLUTE, libc = 1, 1, ctypes.CDLL(None)
timer = libc.timerfd_create(MONOTONIC, 0)
libc.timerfd_settime(timer, ABSOLUTE, (ctypes.c_long * 4)(0, 0, 0, 1), None)
print(time.time(), len(select.select([timer], [], [], 5)[0]))
"""

    def test_it_moves_the_wall_clock_and_stops_no_timer(self):
        for offset_s in (10 ** 8, -10 ** 8):
            with self.subTest(offset_s):
                wall_s, fired = subprocess.check_output([sys.executable, "-c", self.PROGRAM], timeout=SECONDS,
                                                        env={**os.environ, **wrong_clock.shifted(offset_s)}).split()
                self.assertAlmostEqual(float(wall_s), time.time() + offset_s, delta=2 * SECONDS)
                self.assertEqual(int(fired), 1)


if __name__ == "__main__":
    musterd.main()
