#!/usr/bin/env python3
"""Goal: after `deploy/package --client` and apt-get, the examples in docs/clients/cpp.md work as they are.
Method: dpkg installs the packages in a copy of this system, which also runs the daemon. The exit code is as in
test_package.py."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import packages
from system import System, why_impossible
from thin_clients import languages

import hardening  # isort: skip; the import of system has set the path


def made(name):
    return packages.made(name, "deploy/package --client")


class ClientPackages(unittest.TestCase):
    def test_they_depend_on_each_other_and_on_what_a_program_is_linked_with(self):
        version = packages.field("Version", made("libmuster-dev"))
        needs = packages.field("Depends", made("libmuster-dev")).split(", ")
        self.assertLessEqual({f"libmuster0 (= {version})", "libssl-dev", "zlib1g-dev"}, set(needs))
        self.assertIn("libssl3", packages.field("Depends", made("libmuster0")))

    def test_the_package_for_compilers_has_every_header(self):
        headers = {f"/usr/include/muster/{one.name}" for one in (packages.ROOT / "client/cpp/include/muster").iterdir()}
        self.assertIn("/usr/include/muster/admin.hpp", headers)
        self.assertLessEqual(headers, set(packages.listing(made("libmuster-dev"))))

    def test_each_has_the_license(self):
        for name in ("libmuster0", "libmuster-dev"):
            self.assertIn(f"/usr/share/doc/{name}/LICENSE", packages.listing(made(name)))

    def test_the_library_for_programs_in_c_has_no_files_for_compilers(self):
        files = [path for path in packages.listing(made("libmuster0")) if not path.endswith("/")]
        self.assertEqual([path for path in files if "/doc/" not in path and "libmuster.so.0" not in path], [])

    def test_the_shared_library_is_hardened_and_the_static_one_needs_no_optimiser_at_link_time(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("libmuster0", "libmuster-dev"):
            subprocess.run(["dpkg-deb", "--extract", made(name), folder], check=True)
        self.assertEqual(hardening.missing_in(next(folder.rglob("libmuster.so.0"))), [])
        sections = hardening.read_elf(next(folder.rglob("*.a")), "--sections")
        self.assertIn(".text", sections)
        self.assertNotIn(".gnu.lto_", sections)

    def test_the_examples_of_the_readme_work(self):
        system = System(systemd=False)
        self.addCleanup(system.stop)
        system.start()
        for package in (made("libmuster0"), made("libmuster-dev"), packages.package()):
            system.install(package)
        daemon = system.spawn("musterd", "--listen", "127.0.0.1:8761", "--data-dir", "/srv/data")
        for end in (daemon.wait, daemon.stderr.close, daemon.kill):  # the last one runs first
            self.addCleanup(end)
        system.await_ready(plain=True)
        system.request("PUT", "/v1/services/demo/instances/demo-1", {"port": 9001, "lease": {"duration_s": 600}}, plain=True)
        system.run("mkdir", "/srv/shop")
        for name, text in languages.cpp_project().items():
            system.write(f"/srv/shop/{name}", text)
        with_pkg_config = languages.example("cpp", "sh", "pkg-config")
        for command in (f"{with_pkg_config}./shop", "cmake -B build && cmake --build build && build/shop"):
            output = system.run(f"PATH={os.environ['PATH']}", "sh", "-c", f"cd /srv/shop && {command}").stdout  # for GCC 16
            self.assertTrue(output.endswith("127.0.0.1:9001\n"), output)


if __name__ == "__main__":
    if why_impossible():
        print(why_impossible())
        sys.exit(3)
    unittest.main(verbosity=2)
