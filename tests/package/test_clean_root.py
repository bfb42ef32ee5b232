#!/usr/bin/env python3
"""Goal: the packages and the image work where only Debian is installed, without this machine's compiler and libraries.
Method: apt installs each package, and what it depends on, into a copy of a minimal Debian of this machine's release.
It needs root, Debian's mirror, and a mount namespace of its own, which `tests/run package` provides."""
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import packages
from packages import ROOT

sys.path += [str(ROOT / "tests" / name) for name in ("archive", "demo")]

import archives  # also adds the other folders of tests to the path
import cluster
import dockerfile
import hardening
import musterd
import roots
from thin_clients import languages

RELEASE = platform.freedesktop_os_release()["VERSION_CODENAME"]
SYSTEM = ROOT / "build/archive" / RELEASE
INSTALL_SECONDS = 1200
EUREKA_XML = ("<instance><app>SHOP</app><instanceId>x</instanceId><hostName>localhost</hostName>"
              "<ipAddr>127.0.0.1</ipAddr><status>UP</status><dataCenterInfo><name>MyOwn</name></dataCenterInfo>"
              "</instance>")


def setUpModule():
    subprocess.run([ROOT / "tests/archive/debian", RELEASE, SYSTEM], check=True)


class InCleanRoot(unittest.TestCase):
    """The packages are in /mnt of the root."""

    installation = ""  # a command of the shell

    @classmethod
    def setUpClass(cls):
        cls.shared, scratch = (Path(cls.enterClassContext(tempfile.TemporaryDirectory())) for _ in range(2))
        cls.shared.chmod(0o755)
        cls.enterClassContext(mock.patch.object(tempfile, "tempdir", str(cls.shared)))
        cls.root = cls.enterClassContext(roots.Root(SYSTEM, scratch, cls.shared))
        cls.root.write("/etc/resolv.conf", Path("/etc/resolv.conf").read_text(encoding="utf-8"))
        for package in (ROOT / "build/package").glob("*.deb"):
            shutil.copy(package, cls.root.path / "mnt")
        cls.output_of(cls.installation)

    @classmethod
    def shell(cls, command):
        proxies = {name: value for name, value in os.environ.items() if name.endswith("_proxy")}
        variables = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive", **proxies}
        return subprocess.run([shutil.which("chroot"), cls.root.path, "sh", "-ec", command], env=variables, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=INSTALL_SECONDS, check=False)

    @classmethod
    def output_of(cls, command):
        done = cls.shell(command)
        assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}"
        return done.stdout

    def node(self, *command, user=roots.NOBODY):
        start = [shutil.which("chroot"), f"--userspec={user}:{user}", str(self.root.path), *command]
        node = archives.Node(start, cluster.free_port(), config="[lease]\nduration_s = 600\n")
        os.chown(node.folder, user, user)
        return self.enterContext(node)

    def assert_names_no_folder_of_the_build(self, *paths):
        for path in paths:
            dynamic = hardening.read_elf(f"{self.root.path}{path}", "--dynamic")
            for folders in re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", dynamic):
                self.assertRegex(folders, r"^\$ORIGIN/\.\./lib/(musterd|muster-sync):/usr/lib/\1$", path)


def apt_install(*packages_and_files):
    return f"apt-get update; apt-get install -y --no-install-recommends {' '.join(packages_and_files)}"


class Daemon(InCleanRoot):
    installation = apt_install("/mnt/musterd_*.deb")

    def test_the_node_uses_each_cpp_library_of_debian_with_one_runtime(self):
        node = self.node("/usr/sbin/musterd")
        self.assertEqual(node.put("/v1/services/shop/instances/j", {"port": 1}).status, 201)  # simdjson
        reply = node.post("/eureka/apps/SHOP", EUREKA_XML, content_type="application/xml")  # pugixml
        self.assertEqual(reply.status, 204, reply.text)
        self.assertIn("\nmuster_registrations_total 2\n", node.get("/metrics").text)  # prometheus-cpp
        node.wait_for_log("listening")  # spdlog
        mapped = Path(f"/proc/{node.process.pid}/maps").read_text(encoding="utf-8")
        loaded = set(re.findall(r"/.*libstdc\+\+.*", mapped))
        self.assertEqual(loaded, {f"{self.root.path}/usr/lib/musterd/libstdc++.so.6"})
        self.assertRegex(self.output_of(f"MUSTER_NODES=http://127.0.0.1:{node.port} muster services"), r"shop .* 2 up")

    def test_the_daemon_catches_what_a_library_of_debian_throws(self):
        self.root.write("/broken.toml", "\nlisten = [\n")
        done = self.shell("musterd --config /broken.toml --check-config")
        self.assertIn(done.returncode, (1, 2), done.stdout)
        self.assertRegex(done.stdout, r"broken\.toml:\d")

    def test_the_programs_start_without_proc_as_in_an_installer(self):
        printed = self.output_of("unshare --mount --propagation unchanged "
                                 "sh -ec 'umount /proc; musterd --version; muster --version'")
        self.assertEqual(printed.count(packages.field("Version").partition("-")[0]), 2, printed)

    def test_only_the_packages_own_programs_get_its_runtime(self):
        self.assert_names_no_folder_of_the_build("/usr/sbin/musterd", "/usr/bin/muster")
        self.assertNotIn("muster", self.output_of("ldconfig; ldconfig --print-cache"))
        self.assertNotIn("shlibs", self.output_of("dpkg-query --control-list musterd"))


class Sync(InCleanRoot):
    installation = apt_install("/mnt/muster-sync_*.deb")

    def test_it_runs_without_the_package_musterd(self):
        self.assertFalse((self.root.path / "usr/lib/musterd").exists())
        self.assertIn(packages.field("Version").partition("-")[0], self.output_of("muster-sync --version"))
        self.assert_names_no_folder_of_the_build("/usr/bin/muster-sync")


class Client(InCleanRoot):
    installation = apt_install("/mnt/libmuster*.deb", "gcc", "libc6-dev", "pkg-config")

    def setUp(self):
        self.daemon = self.enterContext(archives.Node([str(ROOT / "build/shipped/bin/musterd")], cluster.free_port()))
        self.daemon.put("/v1/services/demo/instances/demo-1", {"port": 9001, "lease": {"duration_s": 600}})
        self.url = f"http://127.0.0.1:{self.daemon.port}"

    def test_debians_compiler_builds_a_program_in_c_which_may_have_loaded_debians_libstdcxx(self):
        shutil.copy(ROOT / "client/cpp/tests/c/c_test.c", self.root.path)
        self.output_of(f"gcc -o /c_test /c_test.c $(pkg-config --cflags --libs muster-c); /c_test {self.url}")
        self.output_of(f"LD_PRELOAD=$(echo /usr/lib/*/libstdc++.so.6) /c_test {self.url}")
        library = self.output_of("realpath $(pkg-config --variable=libdir muster-c)/libmuster.so").strip()
        self.assertNotIn("libstdc++", self.output_of(f"ldd {library}"))
        self.assert_names_no_folder_of_the_build(library)

    def test_a_program_in_cpp_runs_there_if_it_is_linked_as_the_manual_says(self):
        package = packages.made("libmuster-dev", "deploy/package --client")
        subprocess.run(["dpkg-deb", "--extract", package, self.shared], check=True)
        source = languages.cpp_project()["shop.cpp"].replace("http://127.0.0.1:8761", self.url)
        (self.shared / "shop.cpp").write_text(source, encoding="utf-8")
        found_in = next(self.shared.rglob("muster.pc")).parent
        subprocess.run(["sh", "-ec", f"{languages.example('cpp', 'sh', 'pkg-config').strip()} -static-libstdc++"],
                       cwd=self.shared, check=True, env={**os.environ, "PKG_CONFIG_PATH": str(found_in)})
        self.assertEqual(self.output_of(f"cd {self.shared}; ./shop"), "127.0.0.1:9001\n")


class Image(InCleanRoot):
    """Stands in for an engine: the last stage of the Dockerfile runs in the root."""

    (step,) = dockerfile.read(ROOT / "deploy/image/Dockerfile")["musterd"].all("RUN")
    installation = re.sub(r"^(--\S+ +)+", "", step)

    def test_its_user_runs_a_healthy_node_and_the_other_programs(self):
        for name in ("muster-entrypoint", "muster-health"):
            Path(shutil.copy(ROOT / "deploy/image" / name, self.root.path / "usr/local/bin")).chmod(0o755)
        node = self.node("/usr/bin/env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "muster-entrypoint", user=10001)
        self.output_of(f"muster-health {node.process.pid}; muster-sync --version")
        musterd.eventually(archives.SECONDS, lambda: self.assertIn(
            "1 of 1 ready", self.output_of(f"MUSTER_NODES=http://127.0.0.1:{node.port} muster status")))


if __name__ == "__main__":
    os.umask(0o022)
    unittest.main(verbosity=2)
