#!/usr/bin/env python3
"""Goal: other projects can use the installed C++ library, with CMake, from C, and from other languages.
Method: the test installs the library in a folder of its own, and compiles and runs programs with a real daemon. The
scenarios in thin_clients test what the client does, and the manual's example with pkg-config."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from thin_clients import languages

CLIENT = os.path.join(languages.CLIENT, "cpp")
ADMIN_TOOL = r"""
#include <cstdio>
#include <muster/admin.hpp>

int main() {
  auto admin = *muster::Admin::create();  // uses MUSTER_NODES
  auto added = admin.request({.method = "PUT", .path = muster::Admin::instance_path("db", "a/1"), .body = "{}"});
  if (!added) std::puts(added.error().message.c_str());
  auto drained = *admin.drain("db", "a/1", {.reason = "backup"});  // `isolated` and `acknowledged` tell who has it
  auto watch = admin.watch({"db"});                                // resumes at another node when one fails
  auto events = *watch.next(std::chrono::seconds(10));
  for (const auto& event : events) std::printf("%s %s\n", event.name.c_str(), event.data.c_str());
}
"""


class Library(musterd.DaemonTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.daemon.put("/v1/services/demo/instances/demo-1", {"port": 9001, "lease": {"duration_s": 600}})
        cls.folder = tempfile.TemporaryDirectory(prefix="muster-test-")
        cls.addClassCleanup(cls.folder.cleanup)
        cls.environment = {**os.environ, **languages.cpp_library(os.path.join(cls.folder.name, "installed"))}

    def path(self, name, text=None):
        path = os.path.join(self.folder.name, name)
        if text is not None:
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        return path

    def run_all(self, *commands, **variables):
        """Runs commands of the shell. Returns the output of the last one."""
        for command in commands:
            done = subprocess.run(["sh", "-c", command], env={**self.environment, **variables}, cwd=self.folder.name, text=True,
                                  capture_output=True, timeout=languages.BUILD_SECONDS, check=False)
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def url(self):
        return f"http://127.0.0.1:{self.daemon.port}"

    def test_a_project_finds_it_with_cmake(self):
        for name, text in languages.cpp_project().items():
            self.path(f"project/{name}", text.replace("http://127.0.0.1:8761", self.url()))
        output = self.run_all("cmake -S project -B project/build", "cmake --build project/build", "project/build/shop")
        self.assertEqual(output, "127.0.0.1:9001\n")

    def test_each_header_compiles_alone_and_without_warnings(self):
        headers = sorted(os.listdir(os.path.join(CLIENT, "include", "muster")))
        self.assertIn("client.hpp", headers)
        for header in headers:
            compiler = "gcc -std=c99 -x c" if header.endswith(".h") else "g++ -std=c++20 -x c++"
            file = self.path(f"{header}.source", f"#include <muster/{header}>\n")
            self.run_all(f"{compiler} -fsyntax-only -Wall -Wextra -Wpedantic -Wconversion -Werror $(pkg-config --cflags muster) {file}")

    def test_an_old_compiler_is_told_what_to_install(self):
        old = min(Path("/usr/bin").glob("g++-1[2-5]"))
        file = self.path("old.cpp", "#include <muster/client.hpp>\n")
        said = self.run_all(f"! {old} -std=c++20 -E -o /dev/null $(pkg-config --cflags muster) {file} 2>&1")
        self.assertIn("needs GCC 16", said)

    def test_the_example_of_the_admin_registers_drains_and_watches(self):
        self.path("tool.cpp", ADMIN_TOOL)
        output = self.run_all("g++ -std=c++20 $CXXFLAGS -o tool tool.cpp $(pkg-config --cflags --libs muster)", "./tool",
                              MUSTER_NODES=self.url())
        self.assertRegex(output, r'^service \{.*"id":"a/1".*"reason":"backup"')

    def test_a_program_in_c(self):
        source = os.path.join(CLIENT, "tests", "c", "c_test.c")
        self.run_all(f"gcc -std=c99 -Wall -Wextra -Wpedantic -Werror $CFLAGS -o c_test {source} $(pkg-config --cflags --libs muster-c)",
                     f"./c_test {self.url()}")

    def test_the_example_in_python_uses_the_library_for_c(self):
        # Python itself has no sanitizers. With ASan, the library needs its runtime from the start.
        preload = languages.PRELOAD_SANITIZERS if "address" in self.environment["CFLAGS"] else ""
        output = self.run_all(f"{preload} {sys.executable} {CLIENT}/examples/orders.py {self.url()}", ASAN_OPTIONS="detect_leaks=0")
        self.assertEqual(output, "127.0.0.1 9001\n")

    def test_the_library_for_c_exports_only_its_functions(self):
        with open(os.path.join(CLIENT, "include", "muster", "muster.h"), encoding="utf-8") as file:
            declared = re.findall(r"^\w.*?(muster_\w+)\(", file.read(), re.MULTILINE)
        exported = self.run_all("nm --dynamic --defined-only --format=just-symbols $LD_LIBRARY_PATH/libmuster.so").split()
        self.assertEqual(sorted(exported), sorted(declared))


if __name__ == "__main__":
    musterd.main()
