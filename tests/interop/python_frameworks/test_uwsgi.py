"""Goal: under uWSGI, which forks from C after the import, no worker hangs, and the instance stays registered.
Method: runs uwsgi_shop.py in the real server, with a real node. UWSGI names the server's program."""
import contextlib
import json
import os
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from credentials import Credentials
from musterd import Daemon, eventually

from . import ROOT

PATIENCE_S = 30
INSTANCE = "/v1/services/shop/instances/s1"
WITH_MASTER = ("--master", "--processes", "2")
SECOND_INSTANCE = "/v1/services/shop/instances/s2"
SECOND_MOUNT = ("--mount", "/second=uwsgi_shop:application", "--manage-script-name")
STARTS = 5
ACCEPTS = "\nworker accepts"  # uWSGI also logs the hook that prints this


def keepers_in(folder):
    """The folders in /proc of the keepers that run in this folder."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").readlink() == folder and b"muster.keeper_main" in (process / "cmdline").read_bytes():
                found.append(process)
    return found


class UwsgiCase(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Daemon())
        self.node.put("/v1/services/orders/instances/a", {"port": 1})
        self.listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.port = self.listener.getsockname()[1]
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.log = self.folder / "log"
        self.settings = {}

    def launch(self, *options):
        environment = {"MUSTER_NODES": f"http://localhost:{self.node.port}", "PORT": str(self.port),
                       "PYTHONPATH": f"{ROOT / 'client/python'}:{Path(__file__).parent}",
                       "PYTHONDONTWRITEBYTECODE": "1", "PATH": os.defpath}
        command = [os.environ["UWSGI"], "--http-socket", f"fd://{self.listener.fileno()}", "--die-on-term",
                   "--need-app", "--hook-accepting", "print:worker accepts", "--module", "uwsgi_shop", *options]
        (self.folder / "settings.json").write_text(json.dumps(self.settings))
        with self.log.open("w") as log:
            server = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                      pass_fds=[self.listener.fileno()], start_new_session=True, cwd=self.folder)

        def kill():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)
            server.wait()
        self.addCleanup(kill)
        return server

    def start(self, *options):
        server = self.launch(*options)
        # With any application, a worker loses a signal that arrives before this.
        self.wait_for_log(ACCEPTS, 2 if "--processes" in options else 1)
        return server

    def wait_for_log(self, text, times=1):
        log = self.log.read_text
        eventually(PATIENCE_S, lambda: self.assertGreaterEqual(log().count(text), times, log()))

    def ask(self, path="/"):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=PATIENCE_S) as response:
            answer = json.load(response)
        is_hooked = not path.startswith("/second")
        self.assertEqual((answer["threads"], answer["is_hooked"], answer["first"]), (1, is_hooked, ["a", [["a"]]]))
        return answer

    def stop(self, server):
        server.terminate()
        server.wait(PATIENCE_S)
        self.assertNotRegex(self.log.read_text(), "Traceback|NO MERCY")
        self.wait_for_keepers(0)

    def wait_for_keepers(self, count):
        eventually(PATIENCE_S, lambda: self.assertEqual(len(keepers_in(self.folder)), count))

    def wait_for_heartbeat(self, instance=INSTANCE):
        renewed_at = lambda: self.node.get(instance).json()["lease"]["renewed_at"]
        before = renewed_at()
        eventually(PATIENCE_S, lambda: self.assertNotEqual(renewed_at(), before))
        self.assertEqual(self.node.get(instance).json()["status"], "UP")


class WorkersTest(UwsgiCase):
    def check_that_workers_keep_everything(self, server):
        self.ask()
        self.assertEqual(self.node.get(INSTANCE).json()["status"], "UP")
        self.wait_for_heartbeat()
        self.assertEqual(keepers_in(self.folder), [])
        self.node.put("/v1/services/orders/instances/b", {"port": 2})
        eventually(PATIENCE_S, lambda: self.assertEqual([*map(self.ask().get, ("told", "found"))], [["a", "b"]] * 2))
        self.assertEqual({one["cause"] for one in self.node.get("/v1/events?service=shop").json()["events"]},
                         {"registered", "changed"})
        self.stop(server)

    def test_workers_serve_and_end_in_each_start(self):
        for _ in range(3):
            server = self.start(*WITH_MASTER)
            self.ask()
            self.stop(server)

    def test_workers_that_replace_others_renew_and_follow_changes(self):
        server, workers = self.start("--master", "--forkbomb-delay", "0"), set()
        for _ in range(2):
            workers.add(worker := self.ask()["pid"])
            os.kill(worker, signal.SIGTERM)
            eventually(PATIENCE_S, lambda pid=worker: self.assertFalse(Path("/proc", str(pid)).exists()))
        self.assertNotIn(self.ask()["pid"], workers)
        self.check_that_workers_keep_everything(server)

    def test_without_a_master_the_first_process_becomes_a_worker(self):
        self.check_that_workers_keep_everything(self.start())
        self.assertEqual(self.node.get(INSTANCE).status, 404)  # a master would run no exit functions

    def test_workers_with_threads_and_with_the_hooks_of_python(self):
        server = self.start(*WITH_MASTER, "--threads", "2", "--py-call-uwsgi-fork-hooks")
        self.check_that_workers_keep_everything(server)

    def test_the_defaults_of_uwsgi_serve_and_end(self):
        server = self.start("--master", "--processes", "2")
        self.ask()
        self.stop(server)

    def test_only_the_main_thread_of_a_worker_takes_the_signal_that_ends_it(self):
        """On another thread, uWSGI's handler waits for ever for the main thread."""
        server = self.start(*WITH_MASTER)
        worker, takers = str(self.ask()["pid"]), {}
        for thread in Path("/proc", worker, "task").iterdir():
            with contextlib.suppress(OSError):  # it has ended meanwhile
                blocked = int((thread / "status").read_text().partition("SigBlk:")[2].split()[0], 16)
                takers[thread.name] = not blocked & 1 << signal.SIGINT - 1
        takers.pop(worker)
        self.assertEqual(set(takers.values()), {False})
        self.stop(server)

    def test_workers_register_again_after_the_node_has_lost_its_data(self):
        server = self.start(*WITH_MASTER)
        self.ask()
        self.node.__exit__()
        self.node = self.enterContext(Daemon(listen=f"127.0.0.1:{self.node.port}"))
        eventually(PATIENCE_S, lambda: self.assertEqual(self.node.get(INSTANCE).json().get("status"), "UP"))
        self.stop(server)


class KeeperTest(UwsgiCase):
    """The set-ups in which workers cannot renew the lease."""

    def check_starts(self, *options, path="/"):
        for _ in range(STARTS):
            server = self.launch(*WITH_MASTER, *options)
            self.ask(path)
            self.wait_for_log(ACCEPTS, 2)
            self.assertEqual(len(os.listdir(f"/proc/{server.pid}/task")), 1)
            self.wait_for_keepers(1)
            self.stop(server)

    def test_with_cheap_workers_serve_and_end_in_each_start(self):
        self.check_starts("--cheap")

    def test_with_idle_workers_serve_and_end_in_each_start(self):
        self.check_starts("--idle", "600")

    def test_with_a_second_mount_workers_serve_and_end_in_each_start(self):
        self.check_starts(*SECOND_MOUNT, path="/second")

    def test_the_lease_is_renewed_while_the_server_idles_and_the_server_stays_idle(self):
        server = self.start(*WITH_MASTER, "--idle", "1")
        self.wait_for_log("cheap mode enabled")
        for _ in range(3):
            self.wait_for_heartbeat()
        self.assertEqual(self.log.read_text().count(ACCEPTS), 2)
        self.ask()
        self.wait_for_log(ACCEPTS, 4)
        self.stop(server)

    def test_the_keeper_registers_again_after_the_node_has_lost_its_data(self):
        server = self.launch(*WITH_MASTER, "--cheap")
        self.wait_for_log("cheap mode enabled")
        self.node.__exit__()
        self.node = self.enterContext(Daemon(listen=f"127.0.0.1:{self.node.port}"))
        eventually(PATIENCE_S, lambda: self.assertEqual(self.node.get(INSTANCE).json().get("status"), "UP"))
        self.wait_for_log(ACCEPTS, 2)  # the node's first probe starts the workers
        self.stop(server)

    def test_a_second_mount_is_renewed_before_its_first_request_and_follows_changes_after_it(self):
        server = self.start(*WITH_MASTER, *SECOND_MOUNT)
        for _ in range(2):
            self.wait_for_heartbeat(SECOND_INSTANCE)
        self.assertIn("on_change continues only after the first use", self.log.read_text())
        self.node.put("/v1/services/orders/instances/b", {"port": 2})
        known = lambda: [*map(self.ask("/second").get, ("told", "found"))]
        eventually(PATIENCE_S, lambda: self.assertEqual(known(), [["a", "b"]] * 2))
        self.stop(server)

    def test_without_a_master_a_second_mount_can_deregister(self):
        server = self.start(*SECOND_MOUNT)
        self.wait_for_heartbeat(SECOND_INSTANCE)
        self.ask("/second?close")
        for _ in range(3):
            self.wait_for_heartbeat()
            self.assertEqual(self.node.get(SECOND_INSTANCE).status, 404)
        self.assertNotIn("s2 of shop", self.log.read_text())
        self.stop(server)

    def test_the_keeper_ends_with_a_master_that_is_killed(self):
        server = self.start(*WITH_MASTER, "--idle", "600")
        self.wait_for_keepers(1)
        server.kill()
        self.wait_for_keepers(0)

    def test_a_reload_replaces_the_keeper(self):
        server = self.start(*WITH_MASTER, "--idle", "600")
        self.wait_for_keepers(1)
        [before] = keepers_in(self.folder)
        os.killpg(server.pid, signal.SIGHUP)
        self.wait_for_log(ACCEPTS, 4)
        eventually(PATIENCE_S, lambda: self.assertFalse(before.exists()))
        self.wait_for_keepers(1)
        self.wait_for_heartbeat()
        self.stop(server)

    def test_the_keeper_uses_tls_and_the_token_and_shows_it_nowhere(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(Daemon(credentials=credentials))
        self.node.put("/v1/services/orders/instances/a", {"port": 1})
        token = credentials.admin
        self.settings = {"nodes": [f"https://localhost:{self.node.port}"], "token": token,
                         "ca_file": credentials.authority.file}
        server = self.start(*WITH_MASTER, *SECOND_MOUNT)
        for _ in range(2):
            self.wait_for_heartbeat(SECOND_INSTANCE)
        [keeper] = keepers_in(self.folder)
        for file in (keeper / "cmdline", keeper / "environ", *filter(Path.is_file, (keeper / "fd").iterdir())):
            self.assertNotIn(token.encode(), file.read_bytes())
        self.stop(server)

    def test_the_client_warns_if_only_workers_register_and_they_may_idle(self):
        server = self.start(*WITH_MASTER, "--idle", "600", "--lazy-apps")
        self.assertIn("without --lazy-apps", self.log.read_text())
        self.assertEqual(keepers_in(self.folder), [])
        self.stop(server)
