"""Starts, checks and stops the processes of the demo."""
import shutil
import signal
import subprocess
import time

import endings

PAUSE_SECONDS = 0.02  # the pause between two attempts
START_SECONDS = 60
STOP_SECONDS = 20
ADDRESS_SECONDS = 0.1  # Docker removes the address of a killed container after about this time


def eventually(seconds, attempt, what):
    """Calls `attempt` until its result is true, and returns that. An OSError counts as false."""
    deadline, last = time.monotonic() + seconds, None
    while True:
        try:
            last = attempt()
            if last:
                return last
        except OSError as error:
            last = error
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s in vain for {what}" + (f": {last}" if last else ""))
        time.sleep(PAUSE_SECONDS)


class Processes:
    """All processes by (service, number); numbers begin with 1. Each has its own session, so Ctrl-C reaches only the demo, which
    then stops them in order."""

    def __init__(self, place):
        self.place, self.running, self.exits = place, {}, []
        self.logs = place.folder / "logs"
        self.logs.mkdir()

    def up(self, say, left_out=()):
        """Starts each service once those that it depends on are healthy, as an engine does."""
        waited = set()

        def wait_for(name):
            if name not in waited:
                waited.add(name)
                for number in range(1, self.place.services[name].replicas + 1):
                    self.wait_until_healthy(name, number)
        wanted = [name for name in self.place.services if name not in left_out]
        for name in wanted:
            service = self.place.services[name]
            for before in service.depends_on:
                wait_for(before)
            say(f"starting {name}" + (f" ({service.replicas} instances)" if service.replicas > 1 else ""))
            for number in range(1, service.replicas + 1):
                self.start(name, number)
        for name in wanted:
            wait_for(name)

    def start(self, name, number=1, **variables):
        service = self.place.services[name]
        command = self.place.command(service, number)
        if shutil.which(command[0]) is None:
            raise SystemExit(f"There is no program {command[0]}.")
        address = self.place.address(name, number)
        self.place.network.plug(address)
        command = self.place.network.inside(address, command)
        with open(self.log_of(name, number), "ab") as log, endings.held():
            self.running[name, number] = subprocess.Popen(
                command, env=self.place.environment(service, number) | variables, cwd=self.place.folder,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def log_of(self, name, number=1):
        return self.logs / f"{name}-{number}"

    def wait_until_healthy(self, name, number=1):
        """Runs its health check until it succeeds. A service without one has to end with exit code 0."""
        service = self.place.services[name]
        if not service.health:
            code = self.running[name, number].wait(START_SECONDS)
            del self.running[name, number]
            if code:
                raise AssertionError(f"{name} ended with {code}; its log is {self.log_of(name, number)}")
            return
        check = self.place.network.inside(self.place.address(name, number), self.place.health(service, number))

        def healthy():
            if self.running[name, number].poll() is not None:
                raise AssertionError(f"{name}-{number} ended by itself:\n{self.tail(name, number)}")
            return subprocess.run(check, stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode == 0
        eventually(START_SECONDS, healthy, f"{name}-{number} healthy")

    def tail(self, name, number=1, lines=15):
        return "\n".join(self.log_of(name, number).read_text(encoding="utf-8", errors="replace").splitlines()[-lines:])

    def numbers(self, name):
        return sorted(number for one, number in self.running if one == name)

    def cut(self, name):
        self.place.network.cut(self.place.address(name, 1), self.running[name, 1])

    def join(self, name):
        self.place.network.join(self.place.address(name, 1), self.running[name, 1])

    def kill(self, name, number=1):
        """Kills the process and removes its address, as a power cut does."""
        self.crash(name, number)
        self.place.network.unplug(self.place.address(name, number))

    def kill_as_container(self, name: str, number: int) -> None:
        """Kills the process. Its port refuses connections for a moment, and then its address is gone."""
        self.crash(name, number)
        time.sleep(ADDRESS_SECONDS)
        self.place.network.unplug(self.place.address(name, number))

    def vanish(self, *which):
        """Removes the addresses of all of these, and only then kills them, so that no connection is closed."""
        for one in which:
            self.place.network.unplug(self.place.address(*one))
        for one in which:
            self.crash(*one)

    def crash(self, name, number=1):
        """Kills the process. Its address stays, so connections to it are refused."""
        self.running[name, number].kill()
        self.running[name, number].wait(STOP_SECONDS)
        del self.running[name, number]

    def stop(self, *which):
        """Sends SIGTERM to all of these at once, and waits until they have drained. `exits` gets their exit codes."""
        for one in which:
            self.running[one].send_signal(signal.SIGTERM)
        for one in which:
            process = self.running[one]
            try:
                code = process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
                code = process.wait()
            del self.running[one]
            self.exits.append((one, code))

    def stop_all(self):
        """Stops all processes, in the opposite order of their start. No process runs afterwards, whatever happened
        before."""
        try:
            for name in reversed(self.place.services):
                which = [one for one in self.running if one[0] == name]
                for one in which:
                    self.running[one].send_signal(signal.SIGCONT)
                self.stop(*which)
        finally:
            for process in self.running.values():
                process.kill()
                process.wait()
            self.running.clear()
