#!/usr/bin/env python3
"""Goal: the node tells systemd when it listens, and gives signs of life unless it hangs.
Method: the test has the socket of sd_notify(3), and reads the messages. tests/package has a real systemd."""
import os
import signal
import socket
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import faulty_disk
import musterd
import slow_reads
from cluster import free_port
from musterd import eventually

WAIT_S = 60
WATCHDOG_S = 1
ALIVE = "WATCHDOG=1"
MORE_TIME = "EXTEND_TIMEOUT_USEC=30000000"
INSTANCE = "/v1/services/orders/instances/a"


class Notifications(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.address, self.control = str(self.folder / "notify"), self.folder / "slow"
        self.manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))

    def node(self, *options, config="", binds=True, **variables):
        if binds:
            self.manager.bind(self.address.replace("@", "\0", 1) if self.address[0] == "@" else self.address)
        environment = {"NOTIFY_SOCKET": self.address, "WATCHDOG_USEC": f"{WATCHDOG_S}000000", **variables}
        node = musterd.Daemon(*options, config=config, environment=environment, listen=f"127.0.0.1:{free_port()}")
        self.addCleanup(node.clean)
        return node

    def message(self, seconds=WAIT_S):
        """The next one, or None if none comes."""
        self.manager.settimeout(seconds)
        try:
            return self.manager.recv(4096).decode()
        except TimeoutError:
            return None

    def message_after(self, repeated):
        def other():
            self.assertNotEqual(message := self.message(), repeated)
            return message
        return eventually(WAIT_S, other, "another message")

    def expect(self, message, count):
        self.assertEqual([self.message() for _ in range(count)], [message] * count)

    def expect_silence(self):
        eventually(WAIT_S, lambda: self.assertIsNone(self.message(WATCHDOG_S)), "the end of the messages")

    def test_the_start_is_done_when_all_ports_are_open_although_the_node_waits_for_its_peers(self):
        peer = self.enterContext(socket.create_server(("127.0.0.1", 0)))  # it never responds
        consul = free_port()
        node = self.node("--peer", f"127.0.0.1:{peer.getsockname()[1]}", "--consul-listen", f"127.0.0.1:{consul}")
        node.launch()
        self.assertEqual(self.message_after(MORE_TIME), "READY=1")
        for port in (int(node.listen.split(":")[1]), consul):
            socket.create_connection(("127.0.0.1", port)).close()
        self.assertEqual(node.wait_listening().get("/readyz").status, 503)
        self.expect(ALIVE, 3)

    def test_a_node_that_cannot_listen_does_not_report_a_start(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.node("--consul-listen", f"127.0.0.1:{taken.getsockname()[1]}")
        node.launch()
        self.assertEqual(node.wait(), 2)
        self.assertLessEqual(set(iter(lambda: self.message(0.01), None)), {MORE_TIME})

    def test_the_signs_of_life_go_on_after_a_reload_and_end_while_the_loop_hangs(self):
        self.address = f"@{self.address}"
        node = self.node(**slow_reads.environment(self.control))
        node.wrapper = ["sh", "-c", 'WATCHDOG_PID=$$ exec "$@"', "sh"]
        node.start()
        self.assertEqual(self.message_after(MORE_TIME), "READY=1")
        self.expect(ALIVE, 3)
        node.write_config("[lease]\nduration_s = 60\n")
        with slow_reads.crawling(self.control, "musterd.toml"), slow_reads.hanging(self.control):
            node.signal(signal.SIGHUP)
            self.expect_silence()
        node.wait_for_log("reloaded key=lease.duration_s")
        self.expect(ALIVE, 3)

    def test_a_start_gets_more_time_while_it_reads_its_snapshot_but_not_while_it_hangs(self):
        node = self.node(binds=False, **slow_reads.environment(self.control)).start()
        self.assertEqual(node.put(INSTANCE, {"port": 1, "metadata": {"filler": os.urandom(500).hex()}}).status, 201)
        node.stop()
        self.manager.bind(self.address)
        with slow_reads.crawling(self.control, "/snapshot-"):
            node.launch()
            self.expect(MORE_TIME, 4)
            with slow_reads.hanging(self.control):
                self.expect_silence()
            self.expect(MORE_TIME, 2)
        self.assertEqual(self.message_after(MORE_TIME), "READY=1")
        self.assertEqual(node.wait_ready().get(INSTANCE).status, 200)

    def test_a_node_that_stops_asks_for_its_time_and_stays_alive_while_the_last_snapshot_blocks_the_loop(self):
        fault = self.folder / "fault"
        node = self.node(config="[shutdown]\ndrain_deadline_ms = 60000\n", **faulty_disk.environment(fault)).start()
        self.assertEqual(self.message_after(MORE_TIME), "READY=1")
        self.assertEqual(node.put(INSTANCE, {"port": 1}).status, 201)
        fault.symlink_to(faulty_disk.HANGING)
        node.signal(signal.SIGTERM)
        self.assertEqual(self.message_after(ALIVE), "STOPPING=1\nEXTEND_TIMEOUT_USEC=82000000")
        eventually(WAIT_S, Path(f"{fault}.reached").stat, "the snapshot")
        self.expect(ALIVE, 15)
        fault.unlink()
        self.assertEqual(node.wait(), 0)

    def test_the_start_is_reported_later_if_the_manager_takes_no_message_at_first(self):
        node = self.node(binds=False).start()
        node.wait_for_log("warning cannot notify the service manager at NOTIFY_SOCKET: No such file")
        self.manager.bind(self.address)
        self.assertEqual(self.message(), "READY=1")

    def test_only_a_valid_watchdog_for_this_process_is_fed(self):
        self.manager.bind(self.address)
        for variables, warning in (({"WATCHDOG_PID": str(os.getpid())}, "a script must start musterd by exec"),
                                   ({"WATCHDOG_USEC": "1s"}, 'WATCHDOG_USEC is ignored: "1s"'),
                                   ({"WATCHDOG_USEC": "-1"}, "WATCHDOG_USEC is ignored"),
                                   ({"WATCHDOG_USEC": ""}, "listening")):
            with self.subTest(variables):
                node = self.node(binds=False, **variables).start()
                node.wait_for_log(warning)
                self.assertEqual(self.message_after(MORE_TIME), "READY=1")
                self.assertIsNone(self.message(WATCHDOG_S / 2))
                node.stop()
                self.assertRegex(self.message(), "^STOPPING=1\n")

    def test_a_node_with_an_unusable_socket_says_so_and_serves(self):
        for self.address in ("relative", "vsock:2:1", "/" + "long" * 30):
            self.node(binds=False).start().wait_for_log("warning NOTIFY_SOCKET is ignored")


if __name__ == "__main__":
    musterd.main()
