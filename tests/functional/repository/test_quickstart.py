#!/usr/bin/env python3
"""Goal: the quickstart proposes to kill a node. A user who does that loses no instance, and can start the node again.
On other systems than Debian it builds if it can, and otherwise says why not and offers the demo.
Method: deploy/quickstart runs with the daemon under test. The test executes the commands that it prints."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
LAST_LINE = "Ctrl-C stops all nodes"
ADVICE = "Install GCC 16 and CMake 4.4, or later ones. deploy/toolchain installs both"


def instance(port, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/services/demo/instances/{name}", timeout=10) as response:
        return json.load(response)


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="muster-test-")
        self.addCleanup(self.folder.cleanup)
        self.script = subprocess.Popen([os.path.join(ROOT, "deploy/quickstart")], stdout=subprocess.PIPE, text=True,
                                       env={**os.environ, "MUSTERD": musterd.binary(), "TMPDIR": self.folder.name})
        self.addCleanup(self.stop)
        self.text = ""
        for line in iter(self.script.stdout.readline, ""):
            self.text += line
            if line.startswith(LAST_LINE):
                return
        self.fail(f"quickstart ended early:\n{self.text}")

    def stop(self):
        if self.script.stdout.closed:
            return
        self.script.send_signal(signal.SIGINT)
        with self.script.stdout as rest:
            rest.read()
        self.assertEqual(self.script.wait(musterd.STOP_SECONDS), 0)
        self.assertEqual(os.listdir(self.folder.name), [])

    def check_the_command(self):
        lines = iter(self.script.stdout.readline, "")
        export = next(line for line in lines if line.startswith("  export "))
        listing = next(line for line in lines if line.startswith("  muster instances"))
        self.assertIn("demo-3", subprocess.check_output(["bash", "-ec", export + listing], text=True))

    def test_a_killed_node_loses_no_instance_and_starts_again(self):
        ports = re.findall(r"^Node \d listens on 127.0.0.1:(\d+)", self.text, re.MULTILINE)
        self.assertEqual(len(ports), 3)
        self.assertRegex(self.text, rf"console +http://127.0.0.1:{ports[0]}/ui/")
        self.check_the_command()
        before = instance(ports[0], "demo-3")
        os.kill(int(re.search(r"kill -9 (\d+)", self.text).group(1)), signal.SIGKILL)

        def renewed_elsewhere():
            now = instance(ports[0], "demo-3")
            self.assertGreater(now["lease"]["renewed_at"], before["lease"]["expires_at"])
            self.assertEqual(now["registered_at"], before["registered_at"])
        musterd.eventually(60, renewed_elsewhere, "a renewal at another node")

        command = shlex.split(re.search(r"^ +(\S+ --listen .*)$", self.text, re.MULTILINE).group(1))
        again = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        musterd.eventually(musterd.START_SECONDS, lambda: instance(ports[2], "demo-1"), "the node that was started again")
        self.stop()  # stops this node, too
        self.assertEqual(again.wait(musterd.STOP_SECONDS), 0)


class OtherSystems(unittest.TestCase):
    """The scripts run in a tiny project, with a PATH that has only some programs. Scripts stand in for those of apt."""

    PROGRAMS = "bash sh env c++ cat cmake curl dirname find flock grep head make mkdir mktemp nproc rm sed setsid sleep sort tr"
    PROJECT = "cmake_minimum_required(VERSION 4.4)\nproject(small LANGUAGES NONE)\n"
    LACKING = PROJECT + "find_package(Boost 99 REQUIRED)\n"

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(Path(ROOT, "deploy"), self.root / "deploy")
        shutil.copy(Path(ROOT, "CMakePresets.json"), self.root)
        self.tools = self.root / "tools"
        self.tools.mkdir()
        for name in self.PROGRAMS.split():
            (self.tools / name).symlink_to(shutil.which(name))
        self.stand_in("uname", "echo Linux")

    def stand_in(self, name, script):
        (self.tools / name).unlink(missing_ok=True)
        (self.tools / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (self.tools / name).chmod(0o755)

    def with_apt(self, user=0):
        """As on Ubuntu 22.04, which has no Boost that is new enough."""
        self.stand_in("id", f"echo {user}")
        self.stand_in("apt-get", 'echo "$*" >>asked')
        self.stand_in("apt-cache", 'case "$2" in libboost*) ;; *) echo "  Candidate: 1" ;; esac')

    def quickstart(self, project, **variables):
        (self.root / "CMakeLists.txt").write_text(project, encoding="utf-8")
        return subprocess.run(["deploy/quickstart", "--check", "--nodes", "1"], cwd=self.root,
                              env={"PATH": str(self.tools), **variables}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=120, check=False)

    def assert_offers_the_demo(self, project, *reasons, **variables):
        done = self.quickstart(project, **variables)
        self.assertEqual(done.returncode, 1, done.stdout)
        for reason in reasons:
            self.assertIn(reason, done.stdout)
        self.assertLessEqual(done.stdout.count("-dev"), 1, done.stdout)
        command = done.stdout.splitlines()[-1].strip()
        self.assertRegex(command, r"^docker compose -f \S+ up --build$")
        self.assertTrue(Path(ROOT, command.split()[3]).is_file())
        self.assertIn(f"    {command}", Path(ROOT, "README.md").read_text(encoding="utf-8"))

    def test_without_apt_ninja_and_ccache_it_builds_and_runs(self):
        link = f'sh -c "mkdir -p bin && ${{CMAKE_COMMAND}} -E create_symlink {os.path.abspath(musterd.binary())} bin/musterd"'
        project = self.PROJECT + f"add_custom_target(musterd ${{CMAKE_CXX_COMPILER_LAUNCHER}} {link} VERBATIM)\n"
        done = self.quickstart(project)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (0, "All checks passed."), done.stdout)
        (self.tools / "ninja").symlink_to(shutil.which("ninja"))
        self.assertIn("All checks passed.", self.quickstart(project).stdout)

    def test_warnings_are_errors_only_in_ci(self):
        project = self.PROJECT + 'if(MUSTER_WERROR)\n  message(FATAL_ERROR "with -Werror")\nendif()\n'
        self.assertIn("with -Werror", self.quickstart(project, CI="true").stdout)
        for variables in ({}, {"CI": "false"}):
            self.assertIn("Building musterd", self.quickstart(project, **variables).stdout)

    def test_a_missing_library_is_named(self):
        self.assert_offers_the_demo(self.LACKING, "no apt-get", "Boost")

    def test_a_missing_or_old_cmake_is_named(self):
        self.stand_in("cmake", "echo cmake version 3.9.1")
        self.assert_offers_the_demo(self.PROJECT, "CMake 3.9.1 is too old", ADVICE)
        (self.tools / "cmake").unlink()
        self.assert_offers_the_demo(self.PROJECT, "cmake is missing", ADVICE)

    def test_a_missing_compiler_is_named_before_anything_is_installed(self):
        self.with_apt()
        (self.tools / "c++").unlink()
        self.assert_offers_the_demo(self.PROJECT, "c++ is missing", ADVICE)
        self.assertFalse((self.root / "asked").exists())

    def test_an_old_compiler_is_named_and_forgotten_once_it_is_replaced(self):
        start, found, _ = Path(ROOT, "CMakeLists.txt").read_text(encoding="utf-8").partition("\nset(CMAKE_CXX_STANDARD ")
        self.assertTrue(found)
        for name in ("as", "ld"):
            (self.tools / name).symlink_to(shutil.which(name))
        (self.tools / "old-g++").symlink_to(min(Path("/usr/bin").glob("g++-1[2-5]")))
        self.assert_offers_the_demo(start, "old-g++ (GNU 1", "too old. Install GCC 16", "deploy/toolchain", CXX="old-g++")
        self.assertIn("Building musterd", self.quickstart(start).stdout)

    def test_nothing_is_installed_on_a_system_that_is_too_old(self):
        self.with_apt()
        self.assert_offers_the_demo(self.LACKING, "too old: apt does not offer libboost")
        self.assertNotIn("install", (self.root / "asked").read_text(encoding="utf-8"))

    def test_missing_packages_are_installed_where_all_are_offered(self):
        self.with_apt()
        self.stand_in("apt-cache", 'echo "  Candidate: 1"')
        self.assertIn("Building musterd", self.quickstart(self.PROJECT).stdout)
        self.assertRegex((self.root / "asked").read_text(encoding="utf-8"), "update\n.* install .* ninja-build .* curl\n")

    def test_a_user_without_sudo_gets_no_list_of_packages(self):
        self.with_apt(user=1000)
        self.assert_offers_the_demo(self.LACKING, "Run this as root")

    def test_a_failed_build_shows_its_error(self):
        self.assert_offers_the_demo(self.PROJECT + "add_custom_target(musterd cat no-such-source)\n", "no-such-source")

    def test_another_kernel_is_refused(self):
        self.stand_in("uname", "echo Darwin")
        self.assert_offers_the_demo(self.PROJECT, "only on Linux")


if __name__ == "__main__":
    musterd.main()
