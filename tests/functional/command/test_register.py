#!/usr/bin/env python3
"""Goal: `muster register` keeps a program registered, and is otherwise invisible to it and to its supervisor.
Method: wraps wrapped_program.py, which the test steers, and compares what the program and a real node have seen."""
import json
import os
import pty
import signal
import socket
import subprocess
import sys
import tempfile
import termios
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import namespaces
from secured import Credentials
from wrapping import AS_PID_1, NO_PROBES, PROGRAM, SCRIPT, SOON_S, RegisterTest, children_of, has_ended, read_stat


class Port(RegisterTest):
    def test_the_status_follows_the_port_and_the_end_cancels(self):
        wrapper = self.wrap()
        instance = self.becomes("STARTING")
        self.assertEqual((instance["id"], instance["address"], instance["port"]),
                         (f"{socket.gethostname()}:{self.port}", "127.0.0.1", self.port))
        for line, status in (("listen 127.0.0.1", "UP"), ("close", "DOWN"), ("listen 127.0.0.1", "UP")):
            wrapper.tell(line)
            self.becomes(status)
        wrapper.tell("exit 0")
        self.assertEqual(wrapper.wait(), 0)
        self.assertEqual(self.instances(), [])
        self.assertEqual(wrapper.printed(), ["started", "closed"])  # no connection, and no line of the wrapper
        self.assertNotIn("already open", wrapper.log())

    def test_it_registers_an_address_at_which_the_program_listens(self):
        for line, address in (("listen 0.0.0.0", "127.0.0.1"), ("listen-dual ::", "127.0.0.1"), ("listen ::", "::1"),
                              ("listen-dual ::ffff:127.0.0.1", "127.0.0.1"), ("listen ::1", "::1"),
                              ("listen 127.0.0.9", "127.0.0.9")):
            with self.subTest(line):
                wrapper = self.wrap()
                wrapper.tell(line)
                self.assertEqual(self.becomes("UP")["address"], address)
                wrapper.tell("exit 0")
                wrapper.wait()

    def test_it_is_not_up_at_a_given_address_where_nothing_listens(self):
        wrapper = self.wrap(variables={"MUSTER_ADDRESS": "127.0.0.2"})
        wrapper.tell("listen 127.0.0.1")
        self.logs(wrapper, "open only on 127.0.0.1, but callers would use 127.0.0.2")
        self.becomes("STARTING")

    def test_an_address_that_is_forwarded_to_this_host_and_the_other_options(self):
        self.wrap_up("--address", "192.0.2.7", "--zone", "b", "--meta", "v=1=2", "--meta", "tier=gold", "--secure",
                     "--lease", "15s")
        instance = self.becomes("UP")
        self.assertEqual([instance[name] for name in ("id", "address", "zone", "port", "secure_port")],
                         [f"192.0.2.7:{self.port}", "192.0.2.7", "b", None, self.port])
        self.assertLessEqual({"v": "1=2", "tier": "gold"}.items(), instance["metadata"].items())
        self.assertEqual((instance["lease"]["interval_s"], instance["lease"]["duration_s"]), (5, 15))

    def test_a_second_start_by_mistake_warns_and_leaves_the_first_registered(self):
        self.wrap_up()
        before = self.becomes("UP")
        second = self.wrap()
        self.logs(second, "registers when that one leaves")
        second.tell("exit 1")
        self.assertEqual(second.wait(), 1)
        self.assertIn(f"port {self.port} was already open", second.log())
        self.assertEqual(self.instances(), [before])

    def test_of_two_starts_before_the_port_is_open_the_one_that_stays_is_registered(self):
        first = self.wrap()
        self.becomes("STARTING")
        second = self.wrap()
        self.logs(second, "registers when that one leaves")
        second.tell("listen 127.0.0.1")
        first.tell("exit 1")
        first.wait()
        self.becomes("UP")

    def test_it_names_a_port_that_stays_closed_and_a_daemon(self):
        waiting = self.wrap()
        self.port = self.reserve_port()
        daemon = ("import os, socket, sys; server = socket.create_server(('127.0.0.1', int(sys.argv[1]))); "
                  "os.fork() or (os.setsid(), sys.stdin.read())")
        wrapper = self.wrap(program=[sys.executable, "-S", "-c", daemon, str(self.port)])
        self.assertEqual(wrapper.wait(), 0)
        self.assertIn("let it run in the foreground", wrapper.log())
        self.logs(waiting, "check --port")

    def test_a_port_that_was_open_before_counts_if_the_program_stays(self):
        self.enterContext(socket.create_server(("127.0.0.1", self.port)))
        self.logs(self.wrap(), "was already open")
        self.becomes("UP")


class Leaving(RegisterTest):
    def test_sigterm_drains_first_and_a_restart_is_up(self):
        wrapper = self.wrap_up("--id", "a", "--drain", "700ms")
        began = time.monotonic()
        os.killpg(wrapper.pid, signal.SIGTERM)  # as some supervisors do
        self.assertIsNone(self.becomes("OUT_OF_SERVICE")["override"])
        self.prints(wrapper, "SIGTERM")
        self.assertGreaterEqual(time.monotonic() - began, 0.7)
        self.assertEqual(self.signals_of(wrapper), ["SIGTERM"])
        wrapper.tell("exit 5")
        self.assertEqual((wrapper.wait(), self.instances()), (5, []))
        self.wrap_up("--id", "a")
        self.becomes("UP")

    def test_a_second_sigterm_skips_the_wait(self):
        wrapper = self.wrap_up("--drain", "1h")
        wrapper.signal(signal.SIGTERM)
        self.becomes("OUT_OF_SERVICE")
        wrapper.signal(signal.SIGTERM)
        self.assertEqual(self.signals_of(wrapper), ["SIGTERM"])

    def test_a_program_that_ends_during_the_drain_ends_the_wait(self):
        wrapper = self.wrap_up("--drain", "1h")
        wrapper.signal(signal.SIGTERM)
        self.becomes("OUT_OF_SERVICE")
        wrapper.tell("exit 3")
        self.assertEqual((wrapper.wait(), self.instances()), (3, []))

    def test_it_cancels_only_its_own_incarnation(self):
        old = self.wrap_up("--id", "a")
        self.port = self.reserve_port()
        self.wrap_up("--id", "a")
        old.tell("exit 0")
        self.assertEqual(old.wait(), 0)
        self.assertEqual([(one["port"], one["status"]) for one in self.instances()], [(self.port, "UP")])

    def test_a_replaced_program_returns_when_the_id_is_free(self):
        first = self.wrap_up("--id", "a")
        first_port, self.port = self.port, self.reserve_port()
        second = self.wrap_up("--id", "a")
        first.tell("close")  # so that it notices before its next heartbeat
        self.logs(first, "until the id is free again")
        first.tell("listen 127.0.0.1")
        self.assertEqual(self.becomes("UP")["port"], self.port)
        second.tell("exit 1")
        second.wait()
        self.assertEqual(self.becomes("UP")["port"], first_port)

    def test_a_replaced_program_only_stands_in_for_an_evicted_one(self):
        wrapper = self.wrap_up("--id", "a", "--lease", "3s")
        first = self.becomes("UP")
        path = f"/v1/services/{first['service']}/instances/a"
        later = {"port": 1, "incarnation": first["incarnation"] + 100}
        self.daemon.put(path, {**later, "lease": {"interval_s": 1, "duration_s": 2}})
        musterd.eventually(SOON_S, lambda: self.assertEqual([one["port"] for one in self.instances()], [self.port]))
        self.assertEqual(self.daemon.put(path, later).status, 200)
        self.logs(wrapper, "until the id is free again")
        self.assertEqual([one["port"] for one in self.instances()], [1])

    def test_a_replaced_program_does_not_undo_an_operators_cancel(self):
        first = self.wrap_up("--id", "a")
        self.port = self.reserve_port()
        self.wrap_up("--id", "a")
        first.tell("close")
        self.logs(first, "until the id is free again")
        first.tell("listen 127.0.0.1")
        self.daemon.delete(f"/v1/services/{self.instances()[0]['service']}/instances/a")
        self.logs(first, "any more")
        self.assertEqual(self.instances(), [])


class BehindShell(RegisterTest):
    def wrap_script(self, **more):
        wrapper = self.wrap("--drain", "0", program=[*SCRIPT, *PROGRAM, str(self.port)], **more)
        self.prints(wrapper, "started")
        return wrapper

    def test_the_server_gets_sigterm_and_time_to_end(self):
        for before in ([], namespaces.unshare(*AS_PID_1)):
            with self.subTest(before):
                wrapper = self.wrap_script(before=before)
                if before:
                    wrapper.pid, = children_of(wrapper.pid)
                wrapper.signal(signal.SIGTERM)
                self.prints(wrapper, "SIGTERM")
                self.becomes()
                wrapper.tell("more")
                self.prints(wrapper, "read more")
                self.assertIsNone(wrapper.process.poll())
                wrapper.signal(signal.SIGTERM) if before else wrapper.tell("exit 0")
                self.assertEqual(wrapper.wait(), 128 + signal.SIGTERM)

    def test_the_server_gets_sigint_and_does_not_outlive_the_shell(self):
        wrapper = self.wrap_script()
        wrapper.signal(signal.SIGINT)
        self.prints(wrapper, "SIGINT")
        wrapper.signal(signal.SIGHUP)
        self.prints(wrapper, "SIGTERM")


class Process(RegisterTest):
    def test_a_crash_is_told_from_a_planned_stop(self):
        for line, author in (("exit 3", "127.0.0.1 (its program exited with 3)"), ("exit 0", "127.0.0.1")):
            wrapper = self.wrap_up()
            wrapper.tell(line)
            wrapper.wait()
            event, = self.daemon.get("/v1/events?by=127.0.0.1&limit=1").json()["events"]
            self.assertEqual((event["cause"], event["by"]), ("cancelled", author))
            self.assertIn("is deregistered", wrapper.log())

    def test_a_crash_sends_one_cancel_so_that_none_without_the_reason_can_overtake_it(self):
        self.assertEqual(self.wrap(program=["sh", "-c", "exit 3"]).wait(), 3)
        self.assertIn('muster_http_requests_total{api="v1",code="4xx"} 0\n', self.daemon.get("/metrics").text,
                      "a second cancel would find no instance")

    def test_a_crash_at_the_start_is_recorded(self):
        self.assertEqual(self.wrap(program=["sh", "-c", "exit 3"]).wait(), 3)
        event, = self.daemon.get("/v1/events?limit=1").json()["events"]
        self.assertEqual((event["cause"], event["by"]), ("cancelled", "127.0.0.1 (its program exited with 3)"))

    def test_a_child_that_ignores_sigterm_is_killed_in_the_end(self):
        wrapper = self.wrap(program=["sh", "-c", "trap '' TERM; sleep 600 & echo $!"])
        self.assertEqual(wrapper.wait(), 0)
        musterd.eventually(SOON_S, lambda: self.assertTrue(has_ended(int(wrapper.printed()[0]))))

    def test_a_child_with_its_own_session_ends_with_a_program_that_fails(self):
        script = "import subprocess; print(subprocess.Popen(['sleep', '600'], start_new_session=True).pid); exit(3)"
        wrapper = self.wrap(program=[sys.executable, "-c", script])
        self.assertEqual(wrapper.wait(), 3)
        self.assertTrue(has_ended(int(wrapper.printed()[0])))

    def test_exit_codes_are_those_of_a_shell(self):
        for program, code, text in ((["sh", "-c", "exit 42"], 42, ""), (["sh", "-c", "kill -9 $$"], 137, ""),
                                    (["no-such-program"], 127, "cannot run no-such-program: No such file"),
                                    (["/"], 126, "cannot run /: Permission denied")):
            with self.subTest(program):
                wrapper = self.wrap(program=program, before=["env", "--ignore-signal=CHLD"])
                self.assertEqual(wrapper.wait(), code)
                self.assertIn(text, wrapper.log())

    def test_the_program_gets_its_arguments_and_inherits_nothing_of_the_wrapper(self):
        script = 'printf "[%s]\n" "$@"; ls /proc/$$/fd; exec grep -E "^Sig(Blk|Ign)" /proc/self/status'
        program = ["sh", "-c", script, "sh", "--json", "", "a b", "--", "--help"]
        wrapper = self.wrap(program=program)
        self.assertEqual(wrapper.wait(), 0)
        self.assertEqual(wrapper.printed(), subprocess.check_output(program, text=True).splitlines())

    def test_other_signals_are_passed_on_once(self):
        wrapper = self.wrap_up()
        sent = [signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGUSR1, signal.SIGWINCH]
        for number in sent:
            os.killpg(wrapper.pid, number)
            self.prints(wrapper, number.name)
        self.assertEqual(self.signals_of(wrapper), [number.name for number in sent])
        self.becomes("UP")

    def test_the_program_does_not_outlive_a_killed_wrapper(self):
        wrapper = self.wrap_up()
        program, = children_of(wrapper.pid)
        wrapper.signal(signal.SIGKILL)
        musterd.eventually(SOON_S, lambda: self.assertTrue(has_ended(program)))

    def test_as_pid_1_it_reaps_orphans_and_gets_signals(self):
        wrapper = self.wrap_up("--drain", "1h", before=namespaces.unshare(*AS_PID_1))
        wrapper.pid, = children_of(wrapper.pid)
        wrapper.tell("orphan")
        self.prints(wrapper, "orphan of 1")
        musterd.eventually(SOON_S, lambda: self.assertEqual(len(children_of(wrapper.pid)), 1))
        wrapper.signal(signal.SIGTERM)
        self.becomes("OUT_OF_SERVICE")
        wrapper.signal(signal.SIGTERM)
        self.assertEqual(self.signals_of(wrapper), ["SIGTERM"])
        wrapper.tell("exit 9")
        self.assertEqual((wrapper.wait(), self.instances()), (9, []))


class Terminal(RegisterTest):
    def wrap_on_terminal(self, *before, **more):
        keyboard, terminal = pty.openpty()
        self.keyboard = self.enterContext(open(keyboard, "wb", buffering=0))
        self.addCleanup(os.close, terminal)
        settings = termios.tcgetattr(terminal)
        settings[3] |= termios.NOFLSH
        termios.tcsetattr(terminal, termios.TCSANOW, settings)
        take_terminal = ("import fcntl, os, sys, termios; fcntl.ioctl(0, termios.TIOCSCTTY); "
                         "os.execvp(sys.argv[1], sys.argv[1:])")
        return self.wrap(before=[sys.executable, "-S", "-c", take_terminal, *before], stdin=terminal, **more)

    def test_the_program_reads_it_and_gets_ctrl_c_once(self):
        wrapper = self.wrap_on_terminal()
        self.keyboard.write(b"hello\n")
        self.prints(wrapper, "read hello")
        wrapper.signal(signal.SIGSTOP)  # so that a second SIGINT could not merge with the first
        musterd.eventually(SOON_S, lambda: self.assertEqual(read_stat(wrapper.pid)["state"], "T"))
        self.keyboard.write(b"\x03")
        self.prints(wrapper, "SIGINT")
        wrapper.signal(signal.SIGCONT)
        self.assertEqual(self.signals_of(wrapper), ["SIGINT"])

    def test_ctrl_z_and_fg_work_in_a_shell(self):
        wrapper = self.wrap_on_terminal("bash", "-c", 'exec 2>&0; set -m; "$@"; echo "stopped $?"; fg', "bash")
        self.keyboard.write(b"\x1a")
        self.prints(wrapper, f"stopped {128 + signal.SIGTSTP}")
        self.keyboard.write(b"exit 4\n")
        self.assertEqual(wrapper.wait(), 4)

    def test_the_server_behind_a_shell_gets_sigterm(self):
        wrapper = self.wrap_on_terminal(program=[*SCRIPT, *PROGRAM, str(self.port)])
        self.prints(wrapper, "started")
        wrapper.signal(signal.SIGUSR1)  # ends the shell
        self.prints(wrapper, "SIGTERM")
        self.keyboard.write(b"exit 0\n")
        self.assertEqual(wrapper.wait(), 128 + signal.SIGUSR1)

    def test_a_hang_up_reaches_the_program(self):
        script = "trap 'exit 6' HUP; echo started; while sleep 0.05; do :; done"
        wrapper = self.wrap_on_terminal("sh", "-c", 'exec "$1" "$2" "$3" "$4" "$5" -- sh -c "$0"', script)
        self.keyboard.close()
        self.assertEqual(wrapper.wait(), 6)


class WithoutProgram(RegisterTest):
    def test_it_follows_the_port_and_drains_on_sigterm(self):
        wrapper = self.wrap("--json", "--drain", "300ms", program=[])
        self.prints_event(wrapper, "starting")
        with socket.create_server(("127.0.0.1", self.port)):
            self.prints_event(wrapper, "up")
        self.prints_event(wrapper, "down")
        wrapper.signal(signal.SIGTERM)
        self.assertEqual((wrapper.wait(), self.instances(), wrapper.log()), (0, [], ""))
        self.assertEqual(self.events(wrapper), ["starting", "up", "down", "draining", "cancelled"])

    def events(self, wrapper):
        return [json.loads(line)["event"] for line in wrapper.printed()]

    def prints_event(self, wrapper, event):
        musterd.eventually(SOON_S, lambda: self.assertIn(event, self.events(wrapper)))

    def test_ctrl_c_cancels_at_once(self):
        wrapper = self.wrap("--drain", "1h", program=[], before=["env", "--default-signal=INT"])
        self.becomes("STARTING")
        wrapper.signal(signal.SIGINT)
        self.assertEqual((wrapper.wait(), self.instances()), (0, []))

    def test_it_fails_once_its_id_has_been_up_at_another_port_for_a_lease(self):
        wrapper = self.wrap("--json", "--id", "a", "--lease", "3s", program=[])
        self.enterContext(socket.create_server(("127.0.0.1", self.port)))
        first = self.becomes("UP")
        self.daemon.put(f"/v1/services/{first['service']}/instances/a",
                        {"port": 1, "status": "UP", "incarnation": first["incarnation"] + 100})
        self.assertEqual((wrapper.wait(), [one["port"] for one in self.instances()]), (1, [1]))

    def test_it_returns_after_each_replacement_until_an_operator_cancels(self):
        wrapper = self.wrap("--json", "--id", "a", "--lease", "3s", program=[])
        self.enterContext(socket.create_server(("127.0.0.1", self.port)))
        first = self.becomes("UP")
        path, later = f"/v1/services/{first['service']}/instances/a", first["incarnation"]
        for count, (port, status) in enumerate([(self.port, "STARTING"), (1, "STARTING"), (1, "UP")], 1):
            later += 100
            self.daemon.put(path, {"port": port, "status": status, "incarnation": later})
            musterd.eventually(SOON_S,
                               lambda count=count: self.assertEqual(self.events(wrapper).count("replaced"), count))
            self.daemon.delete(f"{path}?incarnation={later}")
            self.assertEqual(self.becomes("UP")["port"], self.port)
            musterd.eventually(SOON_S, lambda: self.assertEqual(self.events(wrapper)[-1], "up"))
        self.daemon.put(path, {"port": 1, "status": "UP", "incarnation": later + 100})
        self.daemon.delete(path)
        self.assertEqual((wrapper.wait(), self.instances()), (1, []))

    def test_a_refused_registration_fails(self):
        wrapper = self.wrap("--meta", "long=" + "x" * 5000, program=[])
        self.assertEqual(wrapper.wait(), 1)
        self.assertIn("metadata", wrapper.log())

    def test_a_dry_run_neither_registers_nor_runs(self):
        wrapper = self.wrap("--dry-run", "--json", "--id", "a", program=["echo", "ran"])
        self.assertEqual((wrapper.wait(), self.instances()), (0, []))
        plan, = map(json.loads, wrapper.printed())
        self.assertEqual([plan[name] for name in ("id", "address", "port", "drain_ms", "command")],
                         ["a", "127.0.0.1", self.port, 6000, ["echo", "ran"]])

    def test_wrong_options_are_named_before_anything_runs(self):
        for option, value in (("--address", "db.example"), ("--address", "0.0.0.0"), ("--drain", "5"),
                              ("--meta", "x"), ("--lease", "1s"), ("--id", "a\x1bb"),
                              ("--meta", "muster-reserve-below=two")):
            with self.subTest(option):
                wrapper = self.wrap(option, value, program=["echo", "ran"])
                self.assertEqual((wrapper.wait(), wrapper.printed()), (2, []))
                self.assertIn(option.lstrip("-"), wrapper.log())


class Trouble(RegisterTest):
    def test_the_program_runs_while_the_registry_is_down(self):
        node = f"127.0.0.1:{self.reserve_port()}"
        wrapper = self.wrap("--drain", "100ms", variables={"MUSTER_NODES": f"http://{node}"})
        wrapper.tell("listen 127.0.0.1")
        self.logs(wrapper, "no node responded")
        with musterd.Daemon(listen=node, config=NO_PROBES) as self.daemon:
            self.becomes("UP")
        wrapper.signal(signal.SIGTERM)
        self.prints(wrapper, "SIGTERM")
        wrapper.tell("exit 8")
        self.assertEqual(wrapper.wait(), 8)

    def test_the_program_runs_without_a_valid_token_and_one_role_is_enough(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        credentials = Credentials(folder)
        token = credentials.token("program", f"register:{self.service}")
        self.daemon = self.enterContext(musterd.Daemon(config=NO_PROBES, credentials=credentials))
        wrapper = self.wrap("--drain", "300ms", variables={"MUSTER_NODES": f"https://127.0.0.1:{self.daemon.port}",
                                                           "MUSTER_CA_FILE": credentials.authority.file,
                                                           "MUSTER_TOKEN_FILE": str(folder / "token")})
        wrapper.tell("listen 127.0.0.1")
        self.logs(wrapper, "MUSTER_TOKEN_FILE")
        (folder / "token").write_text("muster_wrong", encoding="ascii")
        self.logs(wrapper, "401")
        (folder / "token").write_text(token, encoding="ascii")
        self.becomes("UP")
        wrapper.signal(signal.SIGTERM)
        self.becomes("OUT_OF_SERVICE")
        wrapper.tell("exit 0")
        self.assertEqual((wrapper.wait(), self.instances()), (0, []))

    def test_the_program_runs_after_a_refusal(self):
        wrapper = self.wrap("--meta", "long=" + "x" * 5000, "--drain", "1h")
        self.logs(wrapper, "the application keeps running")
        wrapper.signal(signal.SIGTERM)  # nothing is listed, so nothing is drained
        self.assertEqual(self.signals_of(wrapper), ["SIGTERM"])


if __name__ == "__main__":
    musterd.main()
