"""Runs a Spring application that need_spring_kinds has built. The variable BUILDS names the folder with its builds."""
import os
import re
import subprocess
import tempfile
from pathlib import Path

from waiting import until

START_S = 180
JAVA = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dhttp.maxConnections=50")


class Program:
    """Use it in a `with` block. That begins when the log has the subclass's `greeting`, followed by a port."""
    main_class = greeting = ""

    def __init__(self, kind, *settings):
        self.build, self.settings = Path(os.environ["BUILDS"]) / kind, settings

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        home = self.folder.name  # Nacos's client writes there, and would read cloud credentials from the real one
        command = ["setpriv", "--pdeathsig", "KILL", *JAVA, f"-Duser.home={home}", "-cp",
                   f"{self.build}/classes:{self.build}/lib/*", self.main_class, *(f"--{one}" for one in self.settings)]
        with open(Path(home) / "log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, cwd=home, bufsize=0,
                                            env={"PATH": os.environ["PATH"], "HOME": home})
        try:
            self.port = int(self.wait_for_log(rf"{self.greeting} (\d+)\n", START_S)[1])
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
