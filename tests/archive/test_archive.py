#!/usr/bin/env python3
"""Goal: the archive runs on other systems, from any folder and as any user, and says what it contains.
Method: the user nobody runs three nodes, the CLI and muster-sync in Debian 13, and in a root without any library or
shell. They use TLS, and find each other through a name server. `tests/run archive` provides the namespaces."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import archives  # also adds the other folders of tests to the path
import cluster
import hardening
import musterd
import roots
from archives import NATIVE, PROGRAMS, ROOT, output_of, run
from consul_calls import Consul, consul_port
from credentials import LOOPBACK, Credentials
from roots import HOST, NOBODY
from servers import CACHE

VALIDATE = """import sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
from packageurl import PackageURL
print(JsonStrictValidator(SchemaVersion.V1_5).validate_str(sys.argv[1]) or "valid")
for url in sys.argv[2:]:
    assert PackageURL.from_string(url).to_string() == url, url
"""


class Contents(unittest.TestCase):
    architecture = NATIVE

    @classmethod
    def setUpClass(cls):
        cls.top = archives.unpack(cls.architecture, Path(cls.enterClassContext(tempfile.TemporaryDirectory())))

    def test_the_checksum_fits(self):
        archive = archives.find(self.architecture)
        checked = subprocess.check_output(["sha256sum", "--check", f"{archive}.sha256"], cwd=archive.parent)
        self.assertEqual(checked.decode(), f"{archive.name}: OK\n")

    def test_each_library_has_a_version_and_a_licence(self):
        rows = [line.split() for line in (self.top / "LIBRARIES").read_text().splitlines()[1:]]
        self.assertCountEqual([file for file, *_ in rows if file != "(compiled-in)"],
                              [f"lib/{file.name}" for file in (self.top / "lib").iterdir()])
        self.assertLessEqual({"libc6", "libssl3", "nlohmann-json3-dev"}, {row[1].removesuffix("t64") for row in rows})
        for _, package, version, source in rows:
            self.assertRegex(f"{version} {source}", r"^\d\S* \S+=\d")
            licence = (self.top / "licenses" / package).read_text()
            self.assertRegex(licence, "(?i)copyright")
            for name in re.findall(r"/usr/share/(common-licenses/[\w.-]*\w)", licence):
                self.assertTrue((self.top / "licenses" / name).is_file(), f"{package} refers to {name}")
        self.assertEqual((self.top / "LICENSE").read_bytes(), (ROOT / "LICENSE").read_bytes())

    def bill(self):
        return json.loads((self.top / "sbom.cdx.json").read_text())

    def test_the_library_of_cyclonedx_accepts_the_bill_of_materials(self):
        def verdict(bill):
            urls = [one["purl"] for one in bill["components"] if "purl" in one]
            return output_of(CACHE / "cyclonedx/bin/python", "-c", VALIDATE, json.dumps(bill), *urls)
        self.assertEqual(verdict(self.bill()), "valid\n")
        self.assertIn("'name' is a required property", verdict({**self.bill(), "components": [{"type": "library"}]}))

    def test_the_bill_has_the_checksum_of_each_program_and_library(self):
        owners = [self.bill()["metadata"]["component"], *self.bill()["components"]]
        listed = {file["name"]: file["hashes"][0]["content"] for one in owners for file in one.get("components", [])}
        files = [file for name in ("bin", "lib", "libexec") for file in (self.top / name).iterdir() if file.is_file()]
        self.assertEqual(listed, {str(file.relative_to(self.top)): hashlib.sha256(file.read_bytes()).hexdigest()
                                  for file in files})

    def test_the_bill_has_the_versions_of_what_is_bundled_or_compiled_in(self):
        listed = {one["name"]: one["version"] for one in self.bill()["components"] if one["type"] == "library"}
        rows = [line.split() for line in (self.top / "LIBRARIES").read_text().splitlines()[1:]]
        self.assertEqual(listed, {package: version for _, package, version, _ in rows})
        for name in ("libboost", "libcli11-dev", "libprotozero-dev", "libtomlplusplus-dev", "libfmt-dev", "libstdc++",
                     "libzookeeper-mt2"):
            self.assertTrue(any(package.startswith(name) for package in listed), name)
        self.assertEqual([package for package in listed if "catch2" in package or "linux-libc" in package], [])
        self.assertGreaterEqual(int(listed["libstdc++"].partition(".")[0]), 16)
        if self.architecture == NATIVE:
            self.assertEqual(listed["libssl-dev"], output_of("dpkg-query", "-Wf${Version}", "libssl-dev"))

    def test_each_program_is_hardened(self):
        for program in PROGRAMS:
            self.assertEqual(hardening.missing_in(self.top / "libexec" / program), [], program)
            self.assertEqual(hardening.missing_in_layout(self.top / "bin" / program), [], program)

    def test_no_program_or_library_looks_into_a_folder_of_the_build(self):
        files = [file for name in ("bin", "lib", "libexec") for file in (self.top / name).iterdir() if file.is_file()]
        for file in files:
            for folders in re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", hardening.read_elf(file, "--dynamic")):
                self.assertRegex(folders, r"^\$ORIGIN[^:]*(:/usr/lib/muster[^:]*)?$", file)

    def test_each_program_has_the_version_in_the_name(self):
        for program in PROGRAMS:
            self.assertIn(self.top.name.split("-")[1], output_of(self.top / "bin" / program, "--version"))

    def test_a_program_that_is_copied_alone_says_what_to_do(self):
        done = run(shutil.copy(self.top / "bin/muster", self.enterContext(tempfile.TemporaryDirectory())))
        self.assertEqual(done.returncode, 127)
        self.assertIn("must stay together", done.stderr)


class Options(unittest.TestCase):
    def test_wrong_ones_are_refused_before_any_build(self):
        for words, reason in (("--archive --revision 2", "--revision is for Debian"),
                              ("--sync --archive", "--sync is for Debian"),
                              ("--arch arm64", "only with --archive"),
                              ("--archive --arch", "takes an architecture"),
                              ("--archive --arch aarch64", "takes arm64 or")):
            done = run(ROOT / "deploy/package", *words.split())
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn(reason, done.stderr)


class InRoot:
    """The tests for each system. The programs start through relative links, and their folder has an awkward name."""

    system = None  # a folder; without one, the root is empty

    @classmethod
    def setUpClass(cls):
        shared, scratch, empty = (Path(cls.enterClassContext(tempfile.TemporaryDirectory())) for _ in range(3))
        shared.chmod(0o755)
        cls.enterClassContext(mock.patch.object(tempfile, "tempdir", str(shared)))
        cls.enterClassContext(roots.name_server())
        cls.root = cls.enterClassContext(roots.Root(cls.system or empty, scratch, shared))
        cls.top = archives.unpack(NATIVE, shared / "my programs: größe; $LIB")
        cls.links = shared / "links"
        cls.links.mkdir()
        for program in PROGRAMS:
            (cls.links / program).symlink_to(os.path.relpath(cls.top / "bin" / program, cls.links))
        shutil.copy(shutil.which("busybox"), cls.links)

        cls.credentials = Credentials(shared / "credentials")
        names = f"{LOOPBACK},DNS:{HOST}"
        cls.credentials.certificate, cls.credentials.key = cls.credentials.authority.issue("node", names)
        os.chown(cls.credentials.key, NOBODY, NOBODY)
        cls.cluster = archives.Cluster([cls.program("musterd")] * 3, HOST, cls.credentials)
        for node in cls.cluster:
            os.chown(node.folder, NOBODY, NOBODY)
        cls.enterClassContext(cls.cluster)
        cls.access = {"MUSTER_NODES": cls.cluster.urls[0], "MUSTER_TOKEN": cls.credentials.admin}
        cls.variables = {**cls.access, "MUSTER_CA_FILE": cls.credentials.authority.file}

    @classmethod
    def program(cls, name):
        return [*cls.root.as_nobody, str(cls.links / name)]

    def muster(self, *words, **variables):
        return output_of(*self.program("muster"), *words, **self.variables, **variables)

    def test_the_nodes_share_a_write_and_keep_it_through_a_kill(self):
        entry = {"service": "db", "id": "größe", "host_name": HOST, "port": 1, "check": {"kind": "none"}}
        self.root.write("/entries.json", json.dumps([entry]))
        self.muster("apply", "/entries.json")
        for node in self.cluster:
            node.wait_for("db", ["größe"])
        self.cluster.together(archives.Node.crash)
        self.cluster.together(archives.Node.restart)
        self.cluster.wait_linked()
        self.assertIn("größe", self.muster("instances", "db"))
        musterd.eventually(archives.SECONDS, lambda: self.assertRegex(self.muster("status"), "Nodes +3 of 3 ready"))

    def test_a_node_has_its_own_name_no_privileges_and_the_libraries_of_the_archive(self):
        process = Path(f"/proc/{self.cluster[0].process.pid}")
        self.assertRegex((process / "status").read_text(),
                         rf"(?s)^Name:\tmusterd\n.*\nUid:\t{NOBODY}\t.*\nCapEff:\t0+\n")
        loaded = set(re.findall(r"/.*\.so.*", (process / "maps").read_text()))
        self.assertIn(f"{self.root.path}{self.top}/lib/libc.so.6", loaded)
        self.assertEqual([path for path in loaded if str(self.top) not in path], [])

    def test_muster_sync_copies_from_a_server_that_it_finds_by_name(self):
        config = '[consul]\nlisten = "127.0.0.1:0"\n'
        source = archives.Node(self.program("musterd"), cluster.free_port(), config=config)
        os.chown(source.folder, NOBODY, NOBODY)
        port = consul_port(self.enterContext(source))
        Consul(port).register("cart", Address="127.0.0.9", Port=1)
        command = [*self.program("muster-sync"), "import", f"consul://{HOST}:{port}", "--link", "old"]
        sync = self.enterContext(subprocess.Popen(command, env=self.variables, stderr=subprocess.DEVNULL))
        self.addCleanup(sync.terminate)
        self.cluster[2].wait_for("cart", ["muster-sync.old.127.0.0.9:1"])

    def test_a_wrapped_program_gets_its_arguments_and_variables_unchanged(self):
        register = ("register", "web", "--port", str(cluster.free_port()), "--", self.links / "busybox")
        self.assertEqual(self.muster(*register, "printf", "[%s]", "a b", "", "*"), "[a b][][*]")
        own = {"spring.profiles.active": "a b"}
        seen = dict(line.split("=", 1) for line in self.muster(*register, "env", **own).splitlines())
        self.assertEqual(seen, {"PATH": os.environ["PATH"], **self.variables, **own})

    def test_the_cli_trusts_the_cas_of_the_system(self):
        command = (*self.program("muster"), "whoami")
        self.assertIn("certificate", run(*command, **self.access).stderr)
        self.addCleanup(self.root.write(self.ca_path(), Path(self.credentials.authority.file).read_text()).unlink)
        self.assertIn("admin", output_of(*command, **self.access))


class Debian13(InRoot, unittest.TestCase):
    system = ROOT / "build/archive/trixie"

    def ca_path(self):
        name = output_of("openssl", "x509", "-hash", "-noout", "-in", self.credentials.authority.file).strip()
        return f"/etc/ssl/certs/{name}.0"

    def test_it_is_debian_13_and_asks_an_nss_module_first(self):
        self.assertRegex((self.root.path / "etc/debian_version").read_text(), r"^13\.")
        self.assertRegex((self.root.path / "etc/nsswitch.conf").read_text(), "hosts:.* myhostname .*dns")


class EmptyRoot(InRoot, unittest.TestCase):
    def ca_path(self):
        return "/etc/pki/tls/certs/ca-bundle.crt"  # as on RHEL

    def test_the_cli_trusts_the_cas_of_fedora(self):
        bundle = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
        self.addCleanup(self.root.write(bundle, Path(self.credentials.authority.file).read_text()).unlink)
        self.assertIn("admin", output_of(*self.program("muster"), "whoami", **self.access))

    def test_the_cas_that_the_user_names_replace_those_of_the_system(self):
        self.addCleanup(self.root.write(self.ca_path(), Path(self.credentials.authority.file).read_text()).unlink)
        done = run(*self.program("muster"), "whoami", SSL_CERT_FILE="/none", **self.access)
        self.assertIn("certificate", done.stderr)


if __name__ == "__main__":
    os.umask(0o022)
    unittest.main(verbosity=2)
