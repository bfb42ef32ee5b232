#!/usr/bin/env python3
"""Goal: release builds are hardened and honour a packager's flags, and what is shipped is fully optimised.
Method: readelf inspects the programs under test. For other builds, CMake only configures, and the test reads the
commands that it would run."""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import hardening
import musterd

ROOT = Path(__file__).resolve().parents[3]
STACK = ("-fstack-protector-strong", "-fstack-clash-protection")
PROGRAMS = ("musterd", "muster_cli", "muster_sync")
INSTALLED_LIBRARIES = ("/muster_http.dir/", "/muster_client.dir/", "/muster_client_registry.dir/", "/muster_c.dir/")
VARIABLES = ("CXXFLAGS", "CPPFLAGS", "LDFLAGS")


def last(words, *beginnings):
    """Of options that contradict each other, the compiler takes the last."""
    return next((word for word in reversed(words) if word.startswith(beginnings)), None)


class Programs(unittest.TestCase):
    def test_the_daemon_and_the_command_are_hardened(self):
        daemon = Path(musterd.binary())
        if any(b"BUILD_TYPE:STRING=Debug" in one.read_bytes() for one in daemon.parents[1].glob("CMakeCache.txt")):
            self.assertEqual(hardening.missing_in_layout(daemon), [])
            return
        for program in (daemon, daemon.with_name("muster")):
            self.assertEqual(hardening.missing_in(program), [], program)

    def test_they_start_with_only_the_systems_libraries_and_their_own(self):
        """Without its cache, the loader does not find what a newer compiler has installed."""
        for name in ("musterd", "muster"):
            program = Path(musterd.binary()).with_name(name)
            headers = subprocess.check_output(["readelf", "--program-headers", program], text=True)
            loader = re.search(r"interpreter: (.*)\]", headers)[1]
            done = subprocess.run([loader, "--inhibit-cache", program, "--version"], capture_output=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_program_without_the_protections_is_noticed(self):
        program = Path(self.enterContext(tempfile.TemporaryDirectory()), "plain")
        subprocess.run(["c++", "-x", "c++", "-", "-o", program, "-fno-stack-protector", "-no-pie",
                        "-Wl,-z,norelro,-z,lazy,-z,execstack"], input=b"int main() {}", check=True)
        self.assertEqual(len(hardening.missing_in(program)), 6)


class Flags(unittest.TestCase):
    """All tests configure in one folder, since finding the libraries takes most of the time."""

    @classmethod
    def setUpClass(cls):
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for name in ("CMakeLists.txt", "CMakePresets.json", "LICENSE", "client", "config", "deploy", "docs", "proto",
                     "server"):
            (cls.root / name).symlink_to(ROOT / name)
        cls.build = cls.root / "build/shipped"

    def shell(self, script, variables):
        environment = {name: value for name, value in os.environ.items() if name not in VARIABLES}
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=self.root, text=True, check=False,
                              env={**environment, **variables}, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def compilations(self):
        entries = json.loads((self.build / "compile_commands.json").read_text(encoding="utf-8"))
        self.assertGreater(len(entries), 20)
        return [shlex.split(entry["command"]) for entry in entries]

    def configure(self, options="", **variables):
        """As in a new folder, without a preset. Returns the words of each compilation."""
        self.shell(f"cmake -G Ninja -B {self.build} -U 'CMAKE_CXX_FLAGS*' -U 'CMAKE_*_LINKER_FLAGS' -U 'MUSTER_*' "
                   f"-U CMAKE_BUILD_TYPE -U CMAKE_INTERPROCEDURAL_OPTIMIZATION {options}", variables)
        return self.compilations()

    def configure_shipped(self, **variables):
        self.shell('source deploy/release.sh; compile() { :; }; build_shipped "$PWD" shipped', variables)
        return self.compilations()

    def link(self, target):
        commands = self.shell(f"ninja -C {self.build} -t commands {target}", {}).splitlines()
        return shlex.split(next(line for line in commands if f"/{target}.dir/" in line and " -c " not in line))

    def assert_fortified(self, words, *definitions):
        self.assertEqual([word for word in words if "_FORTIFY_SOURCE" in word], list(definitions))

    def test_what_is_shipped_has_o2_throughout_and_only_the_programs_are_optimised_at_link_time(self):
        for words in self.configure_shipped():
            self.assertEqual([word for word in words if word.startswith(("-O", "-fno-tree", "-fno-ipa"))], ["-O2"])
            self.assertLessEqual(set(STACK), set(words))
            self.assertRegex(last(words, "-D_FORTIFY_SOURCE"), "=3$")
            is_installed = any(folder in words[words.index("-o") + 1] for folder in INSTALLED_LIBRARIES)
            self.assertEqual(last(words, "-flto") is None, is_installed, words)
        for target in (*PROGRAMS, "muster_c", "muster_launcher"):
            self.assertIn("-Wl,-z,relro,-z,now", self.link(target))

    def test_the_scripts_take_the_flags_of_each_call(self):
        self.configure_shipped(CXXFLAGS="-O1", CPPFLAGS="-DFIRST", LDFLAGS="-Wl,-O1")
        for words in self.configure_shipped(CXXFLAGS="-O3", LDFLAGS="-Wl,-O2"):
            self.assertEqual((last(words, "-O"), last(words, "-DFIRST")), ("-O3", None))
        self.assertEqual([word for word in self.link("musterd") if word.startswith("-Wl,-O")], ["-Wl,-O2"])

    def test_debians_flags_reach_every_command(self):
        given = {name: self.shell(f"dpkg-buildflags --get {name}", {}).strip() for name in VARIABLES}
        compiler = f"{given['CPPFLAGS']} {given['CXXFLAGS']}".split()
        for words in self.configure("-DCMAKE_BUILD_TYPE=None", **given):
            self.assertLessEqual({*compiler, *STACK}, set(words))
            self.assert_fortified(words, last(compiler, "-D_FORTIFY_SOURCE"))
            self.assertEqual(last(words, "-O"), last(compiler, "-O"))
        for target in (*PROGRAMS, "muster_c"):
            self.assertLessEqual(set(given["LDFLAGS"].split()), set(self.link(target)))

    def test_fedoras_way_to_fortify_is_not_repeated(self):
        fortify = "-Wp,-U_FORTIFY_SOURCE,-D_FORTIFY_SOURCE=3"
        for words in self.configure("-DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG", CXXFLAGS=f"-O2 -g {fortify}"):
            self.assert_fortified(words, fortify)
            self.assertIn("-DNDEBUG", words)

    def test_a_packagers_choice_wins_over_ours(self):
        flags = "-O3 -fstack-protector-all -fomit-frame-pointer"
        for words in self.configure(CXXFLAGS=flags, LDFLAGS="-Wl,-z,lazy"):
            self.assertEqual([last(words, "-O"), last(words, "-fstack-protector"),
                              last(words, "-fomit-frame", "-fno-omit-frame")], flags.split())
        self.assertEqual(last(self.link("musterd"), "-Wl,-z"), "-Wl,-z,lazy")

    def test_nothing_is_fortified_without_the_optimiser_since_glibc_would_warn(self):
        for flags in ("", "-O2 -O0"):
            for words in self.configure("-DCMAKE_BUILD_TYPE=None", CXXFLAGS=flags):
                self.assert_fortified(words)
                self.assertLessEqual(set(STACK), set(words))

    def test_programs_are_position_independent_also_if_that_is_not_the_compilers_default(self):
        for words in self.configure("-DMUSTER_PIE_BY_DEFAULT=OFF"):
            self.assertIn(last(words, "-fPI"), ("-fPIE", "-fPIC"))
        for target in PROGRAMS:
            self.assertIn("-pie", self.link(target))
        self.configure(CXXFLAGS="-fno-pie", LDFLAGS="-no-pie")
        self.assertNotIn("-pie", self.link("musterd"))


if __name__ == "__main__":
    musterd.main()
