"""Goal: a program that ends cancels its registrations. Method: starts real processes, which print their requests
instead of sending them."""
import os
import signal
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
PROGRAM = """
import os, signal, sys, threading, time
from tests.support import Script
from muster import Client

def respond(method, url, document):
    if method != "GET":
        os.write(1, f"{method} {url.split('/instances/')[1].partition('?')[0]} {(document or {}).get('status')}\\n".encode())
    return 200, {"instances": [], "incarnation": 5, "address": "10.0.0.1", "lease": {"interval_s": 10, "duration_s": 30}}

def client(name, **options):
    made = Client(nodes=["http://192.0.2.1:1"], transport=Script(respond), **options)
    made.register("s", name, address="10.0.0.1", status="UP")
    return made

def end():
    os.kill(os.getpid(), signal.SIGTERM)
    while not threading.Event().wait(0.1):  # Python does not notice a signal that arrives just before a wait without a limit
        pass
"""


class EndTest(unittest.TestCase):
    def run_program(self, text, wrapper=()):
        """Returns the lines that it printed, sorted, and its exit code."""
        command = [*wrapper, sys.executable, "-W", "ignore", "-c", PROGRAM + text]  # Python warns about forks
        done = subprocess.run(command, cwd=os.path.dirname(HERE), capture_output=True, text=True, timeout=50, check=False)
        self.assertEqual(done.stderr, "")
        return sorted(done.stdout.splitlines()), done.returncode

    def test_a_hook_that_cannot_work_says_so(self):
        output, _ = self.run_program("""
import ctypes, logging.handlers, queue
warnings, hook = queue.Queue(), Client(transport=Script(respond)).close_on_sigterm
logging.getLogger("muster").setLevel(logging.WARNING)
logging.getLogger("muster").addHandler(logging.handlers.QueueHandler(warnings))
for attempt in (threading.Thread(target=hook).start,
                lambda: (hook(), ctypes.CDLL(None).signal(signal.SIGTERM, None)),
                lambda: (signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]), hook()),
                lambda: (sys.modules.update(uwsgi=os), hook())):
    attempt()
    print(warnings.get().message)""")
        self.assertRegex(" ".join(output), "was replaced.*main thread.*blocks the signal.*uwsgi")

    def test_the_package_mod_wsgi_alone_does_not_stop_the_hook(self):
        output, _ = self.run_program("""
sys.modules["mod_wsgi"] = type(sys)("mod_wsgi")
client("a", drain_ms=0).close_on_sigterm()
end()""")
        self.assertEqual(output, ["DELETE a None", "PUT a UP"])

    def test_the_signal_ends_the_program_after_the_last_client(self):
        output, code = self.run_program("""
for name, drain_ms in (("a", 10), ("b", 500)):
    client(name, drain_ms=drain_ms).close_on_sigterm()
end()""")
        self.assertEqual(output, ["DELETE a None", "DELETE b None", "PUT a UP", "PUT a/status OUT_OF_SERVICE", "PUT b UP",
                                "PUT b/status OUT_OF_SERVICE"])
        self.assertEqual(code, -signal.SIGTERM)

    def test_the_handler_of_the_program_runs_after_the_close(self):
        output, code = self.run_program("""
signal.signal(signal.SIGTERM, lambda *_: (print("own", flush=True), os._exit(7)))
client("a", drain_ms=0).close_on_sigterm()
end()""")
        self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "own"], 7))

    def test_a_handler_that_is_set_later_runs_after_the_close(self):
        for then in ("None", "lambda: None"):
            output, code = self.run_program(f"""
closed = client("a", drain_ms=10)
closed.close_on_sigterm({then})
signal.signal(signal.SIGTERM, lambda *_: os._exit(7))
end()""")
            self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "PUT a/status OUT_OF_SERVICE"], 7))

    def test_a_later_handler_can_call_the_previous_one(self):
        for previous in ("signal.signal(signal.SIGTERM, own)", "signal.getsignal(signal.SIGTERM)"):
            output, code = self.run_program(f"""
client("a", drain_ms=0).close_on_sigterm()
def own(*arguments):
    if callable(previous):
        previous(*arguments)
    os._exit(7)
previous = {previous}
signal.signal(signal.SIGTERM, own)
end()""")
            self.assertEqual((output, code), (["DELETE a None", "PUT a UP"], 7))

    def test_the_handler_of_an_event_loop_runs_after_the_close(self):
        steps = ['client("a", drain_ms=10).close_on_sigterm()', "loop.add_signal_handler(signal.SIGTERM, os._exit, 7)"]
        for first, second in (steps, steps[::-1]):
            output, code = self.run_program(f"""
import asyncio
loop = asyncio.new_event_loop()
{first}
{second}
loop.call_soon(os.kill, os.getpid(), signal.SIGTERM)
loop.run_forever()""")
            self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "PUT a/status OUT_OF_SERVICE"], 7))

    def test_the_first_process_of_a_container_ends(self):
        wrapper = ["unshare", *([] if os.geteuid() == 0 else ["--user", "--map-root-user"]), "--pid", "--fork"]
        if os.environ.get("CI") != "true" and subprocess.call([*wrapper, "true"], stderr=subprocess.DEVNULL):
            self.skipTest("the system does not allow namespaces")
        output, code = self.run_program("""
print(os.getpid(), flush=True)
client("a", drain_ms=0).close_on_sigterm()
end()""", wrapper)
        self.assertEqual((output, code), (["1", "DELETE a None", "PUT a UP"], 128 + signal.SIGTERM))

    def test_the_function_after_the_drain_can_exit(self):
        for later in ("", "signal.signal(signal.SIGTERM, lambda *_: None)"):
            output, code = self.run_program(f"""
client("a", drain_ms=0).close_on_sigterm(lambda: sys.exit(5))
{later}
try:
    end()
finally:
    print("finally")""")
            self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "finally"], 5))

    def test_a_failure_of_that_function_does_not_keep_the_program_running(self):
        output, code = self.run_program("""
import logging
logging.disable()
client("a", drain_ms=0).close_on_sigterm(lambda: 1 / 0)
end()""")
        self.assertEqual((output, code), (["DELETE a None", "PUT a UP"], -signal.SIGTERM))

    def test_the_shutdown_of_the_program_finds_services(self):
        output, code = self.run_program("""
kept = client("a", drain_ms=0)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(4))
kept.close_on_sigterm()
try:
    end()
finally:
    kept.on_change("followed", lambda _: None)
    print(kept.find("new").source)""")
        self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "registry"], 4))

    def test_a_child_ends_if_it_is_terminated_at_once_or_inside_a_function_of_c(self):
        output, code = self.run_program("""
kept = client("a")
kept.close_on_sigterm(lambda: print("then"))
for waits in (False, False, False, True):
    reader, writer = os.pipe()
    child = os.fork()
    if not child:
        kept.find("s")
        os.write(writer, b"x")
        signal.alarm(20)
        sum(range(10 ** 15))
    os.read(reader, int(waits))
    os.kill(child, signal.SIGTERM)
    print(os.WTERMSIG(os.waitpid(child, 0)[1]), flush=True)""")
        self.assertEqual((output, code), (["15"] * 4 + ["DELETE a None", "PUT a UP"], 0))

    def test_a_child_drains_what_it_has_registered_itself(self):
        output, code = self.run_program("""
kept = client("a", drain_ms=10)
kept.close_on_sigterm()
if not os.fork():
    kept.register("s", "b", address="10.0.0.1", status="UP")
    end()
print(os.WTERMSIG(os.wait()[1]), flush=True)""")
        self.assertEqual((output, code), (["15", "DELETE a None", "DELETE b None", "PUT a UP", "PUT b UP",
                                           "PUT b/status OUT_OF_SERVICE"], 0))

    def test_a_closed_client_leaves_no_handler(self):
        output, code = self.run_program("""
with client("a", drain_ms=0) as closed:
    closed.close_on_sigterm()
print(signal.getsignal(signal.SIGTERM) is signal.SIG_DFL)""")
        self.assertEqual((output, code), (["DELETE a None", "PUT a UP", "True"], 0))

    def test_the_last_client_that_closes_undoes_all_changes_on_any_thread(self):
        for close in ("last.close()", "asyncio.run(asyncio.to_thread(last.close))"):
            output, code = self.run_program(f"""
import _signal, asyncio
def own(*_): pass
original, first, last = _signal.signal, client("a", drain_ms=0), client("b", drain_ms=0)
first.close_on_sigterm()
last.close_on_sigterm()
signal.signal(signal.SIGTERM, own)
first.close()
assert signal.getsignal(signal.SIGTERM) is not own
{close}
while signal.getsignal(signal.SIGTERM) is not own:
    time.sleep(0.01)
assert _signal.signal is original""")
            self.assertEqual((len(output), code), (4, 0))

    def test_a_close_after_the_drain_undoes_all_changes(self):
        _, code = self.run_program("""
import _signal
original, kept = _signal.signal, client("a", drain_ms=0)
kept.close_on_sigterm(kept.close)
os.kill(os.getpid(), signal.SIGTERM)
while signal.getsignal(signal.SIGTERM) is not signal.SIG_DFL:
    time.sleep(0.01)
assert _signal.signal is original""")
        self.assertEqual(code, 0)

    def test_a_child_that_c_has_forked_does_not_run_the_shutdown_of_its_parent(self):
        output, code = self.run_program("""
import ctypes, muster.signals
muster.signals._warn_if_displaced = lambda _: None  # Python itself does not survive such a fork beside a busy thread
Client(transport=Script(respond)).close_on_sigterm(lambda: os._exit(5))
while len(os.listdir("/proc/self/task")) > 1:
    time.sleep(0.01)
if not ctypes.PyDLL(None).fork():
    end()
print(os.waitstatus_to_exitcode(os.wait()[1]))""")
        self.assertEqual((output, code), (["-15"], 0))

    def test_an_exception_cancels(self):
        output, code = self.run_program("""
kept = client("a")
sys.exit(3)""")
        self.assertEqual((output, code), (["DELETE a None", "PUT a UP"], 3))

    def test_forked_children_end_at_once_and_cancel_nothing(self):
        output, code = self.run_program("""
kept = client("a", drain_ms=20_000)
kept.close_on_sigterm()
for end_child in (sys.exit, end):
    began = time.monotonic()
    child = os.fork()
    if not child:
        print(kept.find("s").source == "registry", flush=True)
        end_child()
    status = os.waitpid(child, 0)[1]
    print(os.WEXITSTATUS(status), os.WTERMSIG(status), time.monotonic() - began < 10, flush=True)
kept.close(0)""")
        self.assertEqual((output, code), (["0 0 True", "0 15 True", "DELETE a None", "PUT a UP", "True", "True"], 0))


if __name__ == "__main__":
    unittest.main()
