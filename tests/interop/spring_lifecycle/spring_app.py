"""Runs the application in app/. The variable APPS names the folder with its builds."""
import os
import re
import subprocess
import tempfile
from pathlib import Path

from waiting import until

START_S = 180
JAVA = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


class App:
    """Use it in a `with` block, which begins when the port is open and the runner is warming up."""

    def __init__(self, kind, *settings):
        self.build, self.settings = Path(os.environ["APPS"]) / kind, settings

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        home = self.folder.name  # Nacos's client writes there, and would read cloud credentials from the real one
        command = ["setpriv", "--pdeathsig", "KILL", *JAVA, f"-Duser.home={home}", "-cp",
                   f"{self.build}/classes:{self.build}/lib/*", "muster.interop.App",
                   *(f"--{one}" for one in self.settings)]
        with open(Path(home) / "log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, cwd=home, bufsize=0,
                                            env={"PATH": os.environ["PATH"], "HOME": home})
        try:
            self.port = int(self.wait_for_log(r"Warming up at port (\d+)\n", START_S)[1])
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.folder.cleanup()

    def log(self):
        return (Path(self.folder.name) / "log").read_text(encoding="utf-8", errors="replace")

    def wait_for_log(self, pattern, seconds=30):
        try:
            until(seconds, lambda: self.process.poll() is not None or re.search(pattern, self.log()), pattern)
        finally:
            found = re.search(pattern, self.log())
            assert found, f"the log lacks {pattern!r}, and ends:\n{self.log()[-6000:]}"
        return found

    def order(self, line):
        """Returns when the application has obeyed. App.java has the orders."""
        obeyed = self.log().count("Obeyed\n")
        self.process.stdin.write(f"{line}\n".encode())
        self.wait_for_log(rf"(?s)\A(?>.*?Obeyed\n){{{obeyed + 1}}}")
