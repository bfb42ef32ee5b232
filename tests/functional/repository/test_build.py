#!/usr/bin/env python3
"""Goal: the scripts that build muster work in a copied checkout, and show the time that is left. Old tools get a
message that says what to install.
Method: the functions of deploy/build.sh build a tiny project, and read output of ninja. Plain CMake gets Debian's g++."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES NONE)
add_custom_target(greeting COMMAND echo built in ${CMAKE_SOURCE_DIR})
"""


def run(script, *arguments, text=None):
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", f". '{ROOT}/deploy/build.sh'; {script}", "test", *arguments], input=text,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    return done.returncode, done.stdout


class Build(unittest.TestCase):
    def build(self, folder):
        code, output = run('configure_build "$1" "$1/build" && compile "$1" "$1/build" greeting', folder)
        self.assertEqual(code, 0, output)
        self.assertIn(f"built in {folder}\n", output)
        return output

    def test_a_copied_checkout_is_configured_again(self):
        with tempfile.TemporaryDirectory() as folder:
            first, second = os.path.join(folder, "first"), os.path.join(folder, "second")
            os.mkdir(first)
            with open(os.path.join(first, "CMakeLists.txt"), "w", encoding="utf-8") as file:
                file.write(PROJECT)
            self.build(first)
            self.assertNotIn("copied", self.build(first))
            shutil.copytree(first, second)
            self.assertIn(f"was copied from {first}/build", self.build(second))
            self.assertNotIn("copied", self.build(second))

    def test_the_remaining_time_is_estimated_from_the_finished_steps(self):
        steps = "[1/8 3.1] Building a\n[2/8 20.9] Building b\nb.cpp:1: warning: odd\n[3/8 21.5] Building c\n[8/8 60.0] Linking\n"
        self.assertEqual(run("show_steps", text=steps),
                         (0, "  2 of 8 steps after 20 s; about 1 min 0 s left\nb.cpp:1: warning: odd\n"))

    def test_no_more_compilers_run_than_the_memory_holds(self):
        version_1, version_2 = "sys/fs/cgroup/memory/memory.limit_in_bytes", "sys/fs/cgroup/memory.max"
        large = {"proc/meminfo": "MemFree:    1000 kB\nMemAvailable:   64000000 kB",
                 "proc/self/cgroup": "4:memory:/docker/a\n3:cpu:/other\n0::/user.slice/own.scope"}
        for files, jobs in [
            (large, 8),
            ({"proc/meminfo": "MemTotal:   64000000 kB\nMemAvailable:    8000000 kB"}, 3),
            ({"proc/meminfo": "MemAvailable:    2000000 kB"}, 1),
            ({**large, "sys/fs/cgroup/user.slice/memory.max": 6 << 30}, 2),
            ({**large, "sys/fs/cgroup/memory/docker/a/memory.limit_in_bytes": 6 << 30}, 2),
            ({**large, "sys/fs/cgroup/other/memory.max": 6 << 30}, 8),
            ({**large, version_2: 4 << 30}, 1),
            ({**large, version_2: "max"}, 8),
            ({**large, version_1: 6 << 30}, 2),
            ({**large, version_1: 9223372036854771712}, 8),
            ({}, 8),
        ]:
            with self.subTest(files), tempfile.TemporaryDirectory() as folder:
                for name, content in files.items():
                    Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                    Path(folder, name).write_text(f"{content}\n", encoding="utf-8")
                self.assertEqual(run('compiler_jobs 8 "$(memory_kib "$1")"', folder), (0, f"{jobs}\n"))

    def test_a_failed_build_is_reported(self):
        with tempfile.TemporaryDirectory() as folder:
            code, output = run('configure_build "$1" "$1/build"', folder)
            self.assertNotEqual(code, 0)
            self.assertIn("does not appear to contain CMakeLists.txt", output)


class OldTools(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def refusal(self, *command, **variables):
        done = subprocess.run(command, env={**os.environ, **variables}, capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return " ".join(done.stderr.split())

    def test_plain_cmake_says_what_to_install_for_an_old_compiler(self):
        old = min(Path("/usr/bin").glob("g++-1[2-5]"))
        said = self.refusal("cmake", "-S", ROOT, "-B", self.folder, CXX=str(old))
        self.assertRegex(said, r"\(GNU 1[2-5]\..* is too old\. Install GCC 16 .*deploy/toolchain .*--fresh")

    def test_an_old_cmake_says_what_to_install(self):
        script = self.folder / "old.cmake"
        script.write_text(f'set(CMAKE_VERSION 3.25.1)\ninclude("{ROOT}/CMakeLists.txt")\n', encoding="utf-8")
        self.assertRegex(self.refusal("cmake", "-P", script), r"CMake 3\.25\.1 is too old\. Install CMake 4\.4 .*deploy/toolchain")

    def test_the_script_that_installs_them_checks_its_input_before_it_writes(self):
        script, target = f"{ROOT}/deploy/toolchain", self.folder / "tools"
        self.assertIn("deploy/toolchain FOLDER", self.refusal(script))
        self.assertIn("no part 'gcc'", self.refusal(script, target, "c++", "gcc"))
        for name in ("bash", "dirname", "realpath"):
            (self.folder / name).symlink_to(shutil.which(name))
        self.assertIn("micromamba is missing", self.refusal(script, target, PATH=str(self.folder)))
        self.assertFalse(target.exists())


if __name__ == "__main__":
    musterd.main()
