#!/usr/bin/env python3
"""Goal: an operator can install, run, upgrade and remove the Debian package, and keeps edited files.
Method: the real dpkg and systemd, in a copy of this system that is removed after each test. The service runs in the
sandbox of its unit. The exit code is 0 if all tests passed, 1 if one failed, and 3 if this machine cannot run the
tests."""
import re
import signal
import subprocess
import sys
import tempfile
import tomllib
import unittest

import packages
from packages import ADMIN_TOKEN, CERTIFICATE, CONFIG, MANUAL, STATE, UNIT
from system import System, eventually, why_impossible

SECRET = "/etc/muster/secret"
KEY = "/etc/muster/node.key"
TOKENS = "/etc/muster/tokens"
AUDIT = "/var/log/muster/audit.jsonl"
LOGROTATE = "/etc/logrotate.d/musterd"
MAKE_CREDENTIALS = "/usr/share/muster/make-credentials"
PROGRAMS = ("/usr/sbin/musterd", "/usr/bin/muster", MAKE_CREDENTIALS)
OF_THE_COMMAND = ("/usr/share/man/man1/muster.1.gz", "/usr/share/bash-completion/completions/muster",
                  "/usr/share/zsh/vendor-completions/_muster", "/usr/share/fish/vendor_completions.d/muster.fish")
STOP_SECONDS = 60
# Files that other programs write: backups of the lists of users, logs, caches, and the state of systemd and dpkg.
OF_OTHERS = re.compile(r"(/etc/(passwd|group|shadow|gshadow|subuid|subgid)-|/var/(log|cache|lib/systemd|lib/dpkg)(/.*)?|/var/tmp(/.*)?)$")


def documented_exposure():
    text = (packages.ROOT / "deploy" / "README.md").read_text(encoding="utf-8")
    return float(re.search(r"exposure level (\d+\.\d)", text).group(1))


class Contents(unittest.TestCase):
    def test_the_package_has_exactly_the_expected_files(self):
        files = {path for path in packages.listing() if not path.endswith("/")}
        self.assertEqual(files, {
            *PROGRAMS, MANUAL, UNIT, LOGROTATE, "/usr/share/man/man8/musterd.8.gz", "/usr/share/doc/musterd/LICENSE",
            *(f"/usr/share/doc/musterd/{page.relative_to(packages.ROOT / 'docs')}"
              for page in (packages.ROOT / "docs").rglob("*") if page.is_file()),
            "/usr/share/muster/monitoring/alerts.yml", "/usr/share/muster/monitoring/dashboard.json",
            "/usr/lib/musterd/libstdc++.so.6", "/usr/share/doc/musterd/copyright.libstdc++",
            "/usr/share/doc/musterd/copyright", "/usr/share/doc/musterd/changelog.Debian.gz", *OF_THE_COMMAND})

    def test_only_root_owns_and_writes_its_files(self):
        for path, (rights, owner) in packages.listing().items():
            self.assertEqual(owner, "root/root", path)
            wanted = "rwxr-xr-x" if path.endswith("/") or path in PROGRAMS else "rw-r--r--"
            self.assertEqual(rights[1:], wanted, path)

    def test_the_package_depends_on_its_libraries(self):
        needs = packages.field("Depends")
        for name in ("adduser", "openssl", "libc6", "libssl3", "libsimdjson14", "libnghttp2-14", "libldns3", "libsqlite3-0"):
            self.assertIn(name, needs)
        self.assertNotIn("-dev", needs)


class Installed(unittest.TestCase):
    """Each test gets a new copy of the system, with the package installed."""

    systemd = False

    def setUp(self):
        self.system = System(self.systemd)
        self.addCleanup(self.system.stop)
        self.system.start()
        self.system.run("dpkg", "--purge", "musterd")  # in case this system has the package
        self.before = self.system.changes()
        self.output = self.system.install(packages.package())
        folder = tempfile.TemporaryDirectory(prefix="muster-later-")  # pylint: disable=consider-using-with
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def later(self):
        return packages.later_package(self.folder)

    def edit(self, old, new):
        text = self.system.read(CONFIG)
        self.assertIn(old, text)
        self.system.write(CONFIG, text.replace(old, new))

    def version(self):
        return self.system.run("dpkg-query", "-W", "-f", "${Version} ${db:Status-Status}", "musterd").stdout

    def checksums(self):
        return set(self.system.run("sh", "-c", "sha256sum /etc/muster/*").stdout.splitlines())

    def assert_registered(self, port=8761, plain=False):
        status, text = self.system.request("PUT", "/v1/services/orders/instances/o1", {"port": 9001}, port, plain)
        self.assertEqual(status, 201, text)
        status, text = self.system.request("GET", "/v1/services/orders", port=port, plain=plain)
        self.assertEqual(status, 200, text)
        self.assertIn('"o1"', text)

    def assert_snapshot(self):
        names = self.system.run("ls", STATE).stdout.split()
        self.assertTrue(any(name.startswith("snapshot-") for name in names), names)

    def assert_nothing_left(self):
        left = {path for path in self.before ^ self.system.changes() if not OF_OTHERS.match(path)}
        self.assertEqual(left, set())
        self.assertFalse(self.system.exists("/var/log/muster"))


class WithoutSystemd(Installed):
    """Without systemd, as in a container: the package installs without errors, and starts no service."""

    def unit_command(self):
        lines = re.findall(r"^ExecStart=(.*)$", self.system.read(UNIT), re.MULTILINE)
        self.assertEqual(len(lines), 1)
        return lines[0].split()

    def as_muster(self, *words):
        return ("setpriv", "--reuid", "muster", "--regid", "muster", "--init-groups", "--no-new-privs", "--bounding-set",
                "-all", *words)

    def test_installing_causes_no_warnings_and_the_files_are_unchanged(self):
        self.assertNotRegex(self.output.lower(), r"warning|error|fail|cannot|could not")
        self.assertEqual(self.system.run("dpkg", "--verify", "musterd").stdout, "")
        self.assertEqual(self.system.run("dpkg", "--audit").stdout, "")
        self.assertTrue(self.version().endswith(" installed"))

    def test_the_user_of_the_daemon_has_no_other_rights(self):
        name, _, uid, _, _, home, shell = self.system.run("getent", "passwd", "muster").stdout.strip().split(":")
        self.assertEqual((name, home, shell), ("muster", "/nonexistent", "/usr/sbin/nologin"))
        self.assertLess(int(uid), 1000)
        self.assertEqual(self.system.run("stat", "-c", "%U:%G %a", STATE).stdout.strip(), "muster:muster 750")
        writes = self.system.run(*self.as_muster("test", "-w", CONFIG), check=False)
        self.assertEqual(writes.returncode, 1, "the daemon must not be able to change its configuration")

    def test_the_installed_configuration_differs_from_the_manual_only_in_paths(self):
        text = self.system.read(CONFIG)
        manual = (packages.ROOT / "config" / "musterd.toml").read_text(encoding="utf-8")
        self.assertEqual({key: value for key, value in tomllib.loads(text).items() if value != {}}, {
            "data_dir": STATE, "cluster": {"secret_file": SECRET}, "access": {"tokens_file": TOKENS},
            "tls": {"certificate_file": CERTIFICATE, "key_file": KEY}, "audit": {"file": AUDIT}})
        self.assertEqual(re.sub(r'(?m)^(\w+) = ".*"$', r'#\1 = ""', text), manual)
        shown = self.system.run("musterd", "--config", CONFIG, "--check-config").stdout
        self.assertIn('listen = "127.0.0.1:8761"', shown)
        self.assertIn("insecure = false", shown)

    def test_the_manual_page_has_every_flag(self):
        page = self.system.run("man", "--warnings", "musterd")
        self.assertEqual(page.stderr, "")
        helps = self.system.run("musterd", "--help").stdout + self.system.run("musterd", "token", "new", "--help").stdout
        flags = set(re.findall(r"--[a-z][a-z-]+", helps))
        self.assertLessEqual(flags, set(re.findall(r"--[a-z][a-z-]+", page.stdout.replace("\u2010", "-"))))

    def test_the_command_has_its_manual_page_and_completion(self):
        page = self.system.run("man", "--warnings", "muster")
        self.assertEqual(page.stderr, "")
        self.assertIn("muster drain", page.stdout)
        self.assertEqual(self.system.read(OF_THE_COMMAND[1]), self.system.run("muster", "completion", "bash").stdout)

    def test_the_unit_is_valid_and_restricts_the_daemon_as_documented(self):
        verified = self.system.run("systemd-analyze", "verify", "--man=yes", UNIT)
        self.assertEqual(verified.stdout + verified.stderr, "")
        text = self.system.run("systemd-analyze", "security", "--offline=true", "--no-pager", UNIT, check=False).stdout
        exposure = float(re.search(r"Overall exposure level for musterd.service: (\d+\.\d)", text).group(1))
        self.assertLessEqual(exposure, documented_exposure(), text)

    def test_the_command_in_the_unit_serves_and_saves_the_registry(self):
        self.edit('#listen = "127.0.0.1:8761"', 'listen = "127.0.0.1:18761"')
        daemon = self.system.spawn(*self.as_muster(*self.unit_command()))
        self.addCleanup(daemon.stderr.close)
        self.addCleanup(daemon.kill)
        self.system.await_ready(18761)
        self.assert_registered(18761)
        self.system.run("pkill", f"-{signal.SIGTERM}", "-x", "musterd")
        output = daemon.communicate(timeout=STOP_SECONDS)[1]
        self.assertEqual(daemon.returncode, 0, output)
        self.assert_snapshot()

    def test_an_upgrade_keeps_configuration_and_credentials(self):
        self.edit("#duration_s = 90", "duration_s = 60")
        self.system.write(TOKENS, "# The operator has revoked the first token.\n")
        self.system.run("rm", ADMIN_TOKEN)
        before = self.checksums()
        self.system.install(self.later())
        self.assertEqual(self.checksums(), before)
        self.assertIn(packages.LATER_COMMENT, self.system.read(MANUAL))
        self.assertEqual(self.version(), "99.0-1 installed")
        self.system.run("dpkg", "--purge", "musterd")
        self.assert_nothing_left()

    def test_only_those_who_need_a_credential_can_read_it(self):
        wanted = {CONFIG: "root:root 644", CERTIFICATE: "root:root 644", KEY: "root:muster 640", SECRET: "root:muster 640",
                  TOKENS: "root:muster 640", ADMIN_TOKEN: "root:root 600", "/etc/muster": "root:root 755",
                  "/var/log/muster": "muster:muster 750"}
        found = self.system.run("find", "/etc/muster", "/var/log/muster", "-printf", "%p %u:%g %m\n").stdout
        self.assertEqual(dict(line.split(" ", 1) for line in found.splitlines()), wanted)

    def test_after_a_purge_all_credentials_are_new_and_the_certificate_names_the_host(self):
        before = self.checksums()
        self.system.run("dpkg", "--purge", "musterd")
        self.system.run("hostname", "node1.example.org")
        self.system.install(packages.package())
        self.assertEqual([line.split()[1] for line in before & self.checksums()], [CONFIG])
        for name in ("node1.example.org", "node1", "localhost"):
            self.system.run("openssl", "verify", "-CAfile", CERTIFICATE, "-verify_hostname", name, CERTIFICATE)
        self.assertIn("CA:FALSE", self.system.run("openssl", "x509", "-in", CERTIFICATE, "-noout", "-text").stdout)

    def test_a_removal_keeps_configuration_credentials_and_data(self):
        before = self.checksums()
        self.system.run("touch", f"{STATE}/snapshot-1")
        self.system.run("dpkg", "--remove", "musterd")
        self.assertTrue(self.system.exists(CONFIG))
        self.assertTrue(self.system.exists(f"{STATE}/snapshot-1"))
        self.system.run("getent", "passwd", "muster")
        self.assertFalse(self.system.exists("/usr/sbin/musterd"))
        self.assertFalse(self.system.exists(UNIT))
        self.system.install(packages.package())
        self.assertEqual(self.checksums(), before)
        self.assertTrue(self.system.exists(f"{STATE}/snapshot-1"))
        self.assertEqual(self.system.run("dpkg", "--verify", "musterd").stdout, "")

    def test_a_purge_leaves_nothing_that_another_user_could_inherit(self):
        elsewhere = "/srv/kept"
        self.system.run("touch", f"{STATE}/snapshot-1")
        self.system.run("install", "-m", "0600", "-o", "muster", "-g", "muster", "/dev/stdin", elsewhere, input="secret")
        self.system.run("dpkg", "--purge", "musterd")
        self.system.run("adduser", "--system", "--group", "--quiet", "--no-create-home", "--home", "/nonexistent", "next")
        numbers = self.system.run("stat", "-c", "%u %g", elsewhere).stdout.split()
        self.assertNotIn(self.system.run("id", "-u", "next").stdout.strip(), numbers)
        self.assertNotIn(self.system.run("id", "-g", "next").stdout.strip(), numbers)
        self.system.run("rm", elsewhere)
        self.assert_nothing_left()


class WithSystemd(Installed):
    """systemd runs the service, in the full sandbox of its unit."""

    systemd = True

    def systemctl(self, *words, check=True):
        return self.system.run("systemctl", *words, check=check)

    def shown(self, name):
        return self.systemctl("show", "--property", name, "--value", "musterd").stdout.strip()

    def journal(self):
        return self.system.run("journalctl", "--no-pager", "--unit", "musterd").stdout

    def test_the_service_runs_and_is_enabled_at_boot(self):
        self.assertEqual(self.systemctl("is-active", "musterd").stdout, "active\n")
        self.assertEqual(self.systemctl("is-enabled", "musterd").stdout, "enabled\n")
        self.system.await_ready()
        self.assert_registered()
        listening = self.system.run("ss", "-Hltn").stdout.split("\n")
        self.assertEqual([line.split()[3] for line in listening if line], ["127.0.0.1:8761"])

    def await_reading(self, token=None):
        eventually(STOP_SECONDS, lambda: self.assertEqual(self.system.request("GET", "/v1/services", token=token)[0], 200))

    def test_clients_need_tls_and_a_token_and_no_log_shows_a_secret(self):
        self.system.await_ready()
        self.assert_registered()
        self.assertEqual(self.system.request("GET", "/v1/services", plain=True)[0], 403)
        self.assertEqual(self.system.request("GET", "/v1/services", token="wrong")[0], 401)
        eventually(STOP_SECONDS, lambda: self.assertIn("unknown_token", self.system.read(AUDIT)))
        for path in (ADMIN_TOKEN, SECRET):
            self.assertNotIn(self.system.read(path).strip(), self.output + self.journal() + self.system.read(AUDIT))

    def test_the_commands_that_the_installation_prints_work(self):
        self.system.await_ready()
        read, status, make_token = re.findall(r"(?m)^  (\w.*)$", self.output)
        self.assertIn('"services"', self.system.run("sh", "-c", read).stdout)
        self.assertIn("1 of 1 ready", self.system.run("sh", "-c", status).stdout)
        self.await_reading(self.system.run("sh", "-c", "umask 077; " + make_token).stdout.strip())
        self.assertEqual(self.system.run("stat", "-c", "%U:%G %a", TOKENS).stdout, "root:muster 640\n")

    def test_lost_credentials_are_replaced_without_a_restart(self):
        self.system.await_ready()
        old_token, secret = self.system.read(ADMIN_TOKEN).strip(), self.system.read(SECRET)
        self.system.run("rm", CERTIFICATE, KEY, TOKENS)
        self.system.run(MAKE_CREDENTIALS, "DNS:muster.example.org", "IP:10.0.0.5")
        self.await_reading()
        self.assertEqual(self.system.request("GET", "/v1/services", token=old_token)[0], 401)
        self.assertEqual(self.system.read(SECRET), secret)
        self.system.run("openssl", "verify", "-CAfile", CERTIFICATE, "-verify_hostname", "muster.example.org",
                        "-verify_ip", "10.0.0.5", CERTIFICATE)

    def test_after_logrotate_the_audit_log_continues_in_a_new_file(self):
        self.system.await_ready()
        self.assert_registered()
        eventually(STOP_SECONDS, lambda: self.assertIn('"register"', self.system.read(AUDIT)))
        self.assertEqual(self.system.run("logrotate", "--force", LOGROTATE).stderr, "")
        self.system.request("DELETE", "/v1/services/orders/instances/o1")
        eventually(STOP_SECONDS, lambda: self.assertIn('"cancel"', self.system.read(AUDIT)))
        self.assertIn('"register"', self.system.read(AUDIT + ".1"))

    def test_the_configuration_can_turn_off_tls_and_tokens(self):
        for path in (CERTIFICATE, KEY, TOKENS):
            self.edit(f'"{path}"', '""')
        self.systemctl("restart", "musterd")
        self.system.await_ready(plain=True)
        self.assert_registered(plain=True)

    def test_an_upgrade_from_a_package_without_tls_locks_no_client_out(self):
        self.system.run("dpkg", "--purge", "musterd")
        self.system.install(packages.package_without_tls(self.folder))
        self.system.await_ready(plain=True)
        process, before = self.shown("MainPID"), self.checksums()
        self.assertIn("To add tokens and TLS", self.system.install(packages.package(), "--force-confnew"))
        self.assertNotIn(self.shown("MainPID"), (process, "0"))
        self.system.await_ready(plain=True)
        self.assert_registered(plain=True)
        self.system.run("dpkg", "--remove", "musterd")
        self.system.install(self.later())
        self.assertEqual(self.checksums(), before)
        self.system.run("dpkg", "--purge", "musterd")
        self.assert_nothing_left()

    def test_the_daemon_has_no_privileges_but_can_lower_the_priority_of_a_thread(self):
        self.system.await_ready()
        process = self.shown("MainPID")
        status = self.system.read(f"/proc/{process}/status")
        self.assertRegex(status, r"CapBnd:\s+0000000000000000\n")
        self.assertRegex(status, r"NoNewPrivs:\s+1\n")
        self.assertRegex(status, r"Seccomp:\s+2\n")
        self.assertIn("5", self.system.run("ps", "-L", "-o", "ni=", "-p", process).stdout.split())
        self.assertEqual(self.system.run("ps", "-o", "user=", "-p", process).stdout.strip(), "muster")
        # The machine may allow fewer open files than the unit requests. The daemon must use all that it may.
        self.assertEqual(self.shown("LimitNOFILE"), "1048576")
        self.assertRegex(self.system.read(f"/proc/{process}/limits"), r"Max open files\s+(\d+)\s+\1\s")

    def test_a_service_beside_the_node_gets_the_address_of_the_default_route(self):
        for name, address in ("bridge", "172.17.0.1/16"), ("cable", "192.0.2.5/24"):
            self.system.run("sh", "-ec", f"ip link add {name}0 type veth peer name {name}1; ip link set {name}1 up; "
                                         f"ip address add {address} dev {name}0; ip link set {name}0 up")
        self.system.run("ip", "route", "add", "default", "via", "192.0.2.1")
        self.edit("\n[consul]\n", '\n[consul]\nlisten = "0.0.0.0:8500"\n')
        self.systemctl("restart", "musterd")
        self.system.await_ready()
        self.assertEqual(self.system.request("PUT", "/v1/agent/service/register", {"Name": "web"}, 8500)[0], 200)
        self.assertIn('"address":"192.0.2.5"', self.system.request("GET", "/v1/services/web")[1])
        self.assertNotIn("AF_NETLINK", self.journal())

        self.system.write(UNIT, self.system.read(UNIT).replace(" AF_NETLINK", ""))  # as in a copy of an older unit
        self.systemctl("daemon-reload")
        self.systemctl("restart", "musterd")
        eventually(STOP_SECONDS, lambda: self.assertIn("allow AF_NETLINK", self.journal()))

    def test_a_stop_saves_the_registry_and_the_next_start_restores_it(self):
        self.system.await_ready()
        self.assert_registered()
        self.systemctl("stop", "musterd")
        self.assertEqual((self.shown("Result"), self.shown("ExecMainStatus")), ("success", "0"))
        self.assert_snapshot()
        self.systemctl("start", "musterd")
        self.system.await_ready()
        self.assertIn('"o1"', self.system.request("GET", "/v1/services/orders")[1])
        # On a host with control groups of version 1, this system has no memory controller, and the node says so.
        self.assertNotRegex(self.journal(), r" (warning|error|critical) (?!.*/sys/fs/cgroup/memory is not mounted)")

    def test_after_a_crash_the_service_is_started_again(self):
        self.system.await_ready()
        before = self.shown("MainPID")
        self.systemctl("kill", "--signal", "KILL", "musterd")

        def restarted():
            self.assertNotIn(self.shown("MainPID"), (before, "0"))
            self.system.await_ready()
        eventually(STOP_SECONDS, restarted, "the restart")

    def test_a_reload_applies_the_edited_file(self):
        self.system.await_ready()
        self.edit("#duration_s = 90", "duration_s = 60")
        self.systemctl("reload", "musterd")
        eventually(STOP_SECONDS, lambda: self.assertIn("reloaded changed=", self.journal()), "the reload")

    def test_with_a_mistake_in_the_configuration_reload_and_start_fail(self):
        self.system.await_ready()
        self.edit("#duration_s = 90", 'duration_s = "long"')
        self.assertNotEqual(self.systemctl("reload", "musterd", check=False).returncode, 0)
        self.assertEqual(self.system.request("GET", "/readyz")[0], 200)
        self.assertNotEqual(self.systemctl("restart", "musterd", check=False).returncode, 0)
        self.assertRegex(self.journal(), rf"{CONFIG}:\d+.*duration_s")

    def test_after_an_upgrade_the_service_has_its_configuration_and_registry(self):
        self.edit('#listen = "127.0.0.1:8761"', 'listen = "127.0.0.1:18761"')
        self.systemctl("restart", "musterd")
        self.system.await_ready(18761)
        self.assert_registered(18761)
        before = self.shown("MainPID")
        self.system.install(self.later())
        self.assertNotIn(self.shown("MainPID"), (before, "0"))
        self.system.await_ready(18761)
        self.assertIn('"o1"', self.system.request("GET", "/v1/services/orders", port=18761)[1])

    def test_after_an_upgrade_a_disabled_service_is_still_disabled(self):
        self.systemctl("disable", "musterd")
        self.system.install(self.later())
        self.assertEqual(self.systemctl("is-enabled", "musterd", check=False).stdout, "disabled\n")

    def test_a_removal_stops_the_service_and_a_purge_deletes_everything(self):
        self.system.await_ready()
        self.system.run("dpkg", "--remove", "musterd")
        self.assertEqual(self.system.run("pgrep", "-x", "musterd", check=False).stdout, "")
        self.assert_snapshot()
        self.system.run("dpkg", "--purge", "musterd")
        self.assert_nothing_left()
        self.assertEqual(self.systemctl("list-units", "--all", "--plain", "--no-legend", "musterd*").stdout, "")


def main():
    reason = why_impossible()
    if reason:
        print(reason)
        return 3
    if "--possible" in sys.argv:
        return 0
    # SIGTERM then runs the clean-up of the tests, as Ctrl-C does.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    packages.package()
    unittest.main(verbosity=2)
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.CalledProcessError as failed:
        sys.exit(f"{failed.cmd} ended with {failed.returncode}")
