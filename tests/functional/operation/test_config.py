#!/usr/bin/env python3
"""Goal: environment variables override the file, and flags override both. The daemon reports mistakes before it starts.
Method: start the daemon with correct and wrong settings from each source. GET /v1/node shows each effective value and
its source."""
import os
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd


def run(*options, environment=None, config=None):
    """Runs a daemon that must fail to start. Returns the exit code and the output."""
    with tempfile.TemporaryDirectory() as folder:
        command = [musterd.binary(), *options]
        if config is not None:
            path = os.path.join(folder, "musterd.toml")
            with open(path, "w", encoding="utf-8") as file:
                file.write(config)
            command += ["--config", path]
        clean = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}
        done = subprocess.run(command, cwd=folder, env={**clean, **(environment or {})}, capture_output=True, text=True,
                              timeout=60, check=False)
        return done.returncode, done.stdout + done.stderr


def effective(daemon):
    """{key: (value, source)} of GET /v1/node."""
    document = daemon.get("/v1/node").json()
    entries = document["config"]
    if isinstance(entries, dict):
        return {key: (one["value"], one["source"]) for key, one in entries.items()}
    return {one["key"]: (one["value"], one["source"]) for one in entries}


class Sources(unittest.TestCase):
    def test_defaults(self):
        with musterd.Daemon() as daemon:
            settings = effective(daemon)
            self.assertEqual(settings["lease.duration_s"], (90, "default"))
            self.assertIn("--listen", settings["listen"][1])

    def test_flags_override_the_environment_and_the_environment_overrides_the_file(self):
        config = 'listen = "127.0.0.1:1"\n[lease]\nduration_s = 40\ninterval_s = 11\n'
        with musterd.Daemon(config=config, environment={"MUSTER_LEASE_DURATION_S": "50"}) as daemon:
            settings = effective(daemon)
            self.assertEqual(settings["lease.interval_s"][0], 11)
            self.assertRegex(settings["lease.interval_s"][1], r"musterd\.toml:4$")
            self.assertEqual(settings["lease.duration_s"][0], 50)
            self.assertIn("MUSTER_LEASE_DURATION_S", settings["lease.duration_s"][1])
            self.assertIn("--listen", settings["listen"][1])
            self.assertEqual(daemon.put("/v1/services/a/instances/a", {}).json()["lease"]["duration_s"], 50)

    def test_every_key_is_shown(self):
        with musterd.Daemon() as daemon:
            settings = effective(daemon)
        manual = os.path.join(os.path.dirname(__file__), "../../../config/musterd.toml")
        with open(manual, encoding="utf-8") as file:
            text = file.read()
        for name in settings:
            self.assertIn(name.rpartition(".")[2], text, f"config/musterd.toml does not document {name}")


class Mistakes(unittest.TestCase):
    def refused(self, expected, *options, **inputs):
        code, output = run(*options, **inputs)
        self.assertNotEqual(code, 0, output)
        self.assertGreater(code, 0, f"the process was ended by a signal: {output}")
        for text in expected:
            self.assertIn(text, output)

    def test_an_unknown_key_suggests_the_nearest(self):
        self.refused(["lease.duraton_s", "lease.duration_s"], config="[lease]\nduraton_s = 5\n")
        self.refused(["MUSTER_LEASE_DURATOIN_S", "MUSTER_LEASE_DURATION_S"], environment={"MUSTER_LEASE_DURATOIN_S": "5"})

    def test_values_out_of_range_or_of_the_wrong_kind(self):
        self.refused(["lease.duration_s", "86400"], config="[lease]\nduration_s = 0\n")
        self.refused(["lease.duration_s"], config='[lease]\nduration_s = "ninety"\n')
        self.refused(["musterd.toml:2"], config="[lease]\nduration_s = \n")
        self.refused(["log.level", "trace"], config='[log]\nlevel = "loud"\n')
        self.refused(["--config"], "--config", "/nonexistent/musterd.toml")
        self.refused(["--lisen"], "--lisen", "127.0.0.1:0")

    def test_consuls_domain_must_be_a_name_outside_the_zone_muster(self):
        for domain in ("", ".", ".consul", "a..b", "consul..", "my domain", "http://consul", "*.consul", "a" * 64):
            self.refused(["consul.domain"], config=f'[consul]\ndomain = "{domain}"\n')
        for domain in ("muster", "Service.Muster."):
            self.refused(["consul.domain", "outside the zone muster"], config=f'[consul]\ndomain = "{domain}"\n')

    def test_consuls_domain_has_one_spelling_which_the_nodes_compare(self):
        with musterd.Daemon(config='consul.domain = "Consul-Dev."\n') as daemon:
            self.assertEqual(effective(daemon)["consul.domain"][0], "consul-dev")

    def test_an_address_other_than_loopback_needs_insecure(self):
        self.refused(["--insecure"], "--listen", "0.0.0.0:0")
        with musterd.Daemon("--insecure", listen="0.0.0.0:0") as daemon:
            self.assertEqual(daemon.get("/healthz").status, 200)

    def test_a_flag_can_switch_a_setting_off(self):
        self.refused(["without authentication"], "--check-config", "--listen", "0.0.0.0:0", "--insecure=False",
                     config="insecure = true\n")

    def test_the_value_of_a_switch_gives_what_was_meant_or_an_error(self):
        for flag in ("--insecure", "--check-config"):
            self.refused([flag, "must be true or false"], f"{flag}=maybe")
        self.assertIn("insecure = true", run("--check-config", "--listen", "127.0.0.1:0", config="insecure = true\n")[1])
        for value, meant in ((" true", "true"), ("false\r", "false"), ("'On'", "true"), ("enable", "true"), ("0", "false")):
            with self.subTest(value=value):
                code, output = run("--check-config= yes\r", "--listen", "127.0.0.1:0", f"--insecure={value}")
                self.assertEqual(code, 0, output)
                self.assertRegex(output, f"insecure = {meant} .*--insecure")

    def test_a_password_with_a_blank_is_hidden_in_a_refused_list_of_peers(self):
        peers = "http://127.0.0.1:1/eureka/,http://u:SEC RET@127.0.0.1:2/eureka/"
        code, output = run("--check-config", "--listen", "127.0.0.1:0", "--peer", peers)
        self.assertGreater(code, 0, output)
        self.assertIn("***@127.0.0.1:2", output)
        self.assertNotRegex(output, "u:SEC|RET@")

    def test_a_flag_is_not_taken_for_a_missing_value(self):
        self.refused(["--data-dir: its value is missing"], "--check-config", "--data-dir", "--insecure")

    def test_no_password_is_printed(self):
        url = "http://admin:hunter2@127.0.0.1:1/"
        for options in (["--peer", url], ["--peer", "a", url], ["--peer", "a", url[7:]], ["--listen", url[7:]],
                        ["--config", url], ["--tokens-file", url], [f"--pear={url}"], ["token", "new", "a", "--role", url]):
            with self.subTest(options=options):
                code, output = run("--check-config", *options)
                self.assertGreater(code, 0)
                self.assertNotIn("hunter2", output)
        with musterd.Daemon(config=f'eureka.own_id = "{url}"\n') as daemon:
            daemon.write_config(f'cluster.peers = ["{url}"]\n')
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("reload refused")
            self.assertNotIn("hunter2", str(daemon.lines) + daemon.get("/v1/node").text)

    def test_a_port_in_use_is_named(self):
        with musterd.Daemon() as daemon:
            self.refused([str(daemon.port)], "--listen", f"127.0.0.1:{daemon.port}")

    def test_check_config(self):
        code, output = run("--check-config", config="[lease]\nduration_s = 75\n")
        self.assertEqual(code, 0, output)
        self.refused(["duraton_s"], "--check-config", config="[lease]\nduraton_s = 5\n")

    def test_a_missing_file_of_the_cluster_is_found_before_the_start(self):
        with tempfile.NamedTemporaryFile() as empty:
            for setting, path in (("peers_file", "/nonexistent/peers"), ("secret_file", "/nonexistent/secret"),
                                  ("secret_file", empty.name)):
                with self.subTest(setting=setting, path=path):
                    config = f'[cluster]\n{setting} = "{path}"\n'
                    self.refused([f"cluster.{setting} {path}"], "--check-config", config=config)
                    code, output = run("--listen", "127.0.0.1:0", config=config)
                    self.assertEqual(code, 2, output)
                    self.assertIn(f"cluster.{setting} {path}", output)
                    self.assertNotIn("listening", output)

    def test_the_manual_is_a_valid_file(self):
        manual = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../config/musterd.toml")
        code, output = run("--check-config", "--config", manual)
        self.assertEqual(code, 0, output)

    def test_help_and_version(self):
        code, output = run("--help")
        self.assertEqual(code, 0)
        for flag in ("--listen", "--data-dir", "--peer", "--config", "--check-config", "--insecure"):
            self.assertIn(flag, output)
        self.assertEqual(run("--version")[0], 0)


class ExitCodes(unittest.TestCase):
    def ends_with(self, expected, *options, **inputs):
        code, output = run(*options, **inputs)
        self.assertEqual(code, expected, output)

    def test_every_refusal_to_start_ends_with_2(self):
        with tempfile.TemporaryDirectory() as folder:
            a_file = os.path.join(folder, "file")
            with open(a_file, "w", encoding="utf-8") as file:
                file.write("no directory")
            for options in (["--lisen", "127.0.0.1:0"], ["word"], ["--config", "/nonexistent/musterd.toml"],
                            ["--config", "/"], ["--listen", "here"], ["--listen", "0.0.0.0:0"],
                            ["--listen", "192.0.2.1:0", "--insecure"], ["--log-level", "loud"],
                            ["--data-dir", "/proc/nothing"], ["--data-dir", a_file]):
                with self.subTest(options=options):
                    self.ends_with(2, *options)
            for options in (["--listen", "192.0.2.1:0", "--insecure"], ["--data-dir", "/proc/nothing"],
                            ["--data-dir", a_file], ["--data-dir", a_file + "/below"]):
                with self.subTest(options=options):
                    self.ends_with(1, "--check-config", *options)
        self.ends_with(2, config="colour = 1\n")
        self.ends_with(2, environment={"MUSTER_COLOUR": "1"})
        with musterd.Daemon() as daemon:
            self.ends_with(2, "--listen", f"127.0.0.1:{daemon.port}")
            self.ends_with(2, "--listen", "127.0.0.1:0", "--data-dir", daemon.data_dir)

    def test_a_check_ends_with_0_or_1(self):
        self.ends_with(0, "--check-config", config="[lease]\nduration_s = 75\n")
        self.ends_with(1, "--check-config", config="colour = 1\n")
        self.ends_with(1, "--check-config", "--config", "/nonexistent/musterd.toml")
        self.ends_with(1, "--check-config", "--listen", "0.0.0.0:0")
        self.ends_with(2, "--check-config", "--lisen", "127.0.0.1:0")

    def test_a_check_writes_nothing_and_passes_beside_the_node(self):
        with musterd.Daemon() as daemon, tempfile.TemporaryDirectory() as folder:
            self.ends_with(0, "--check-config", "--listen", f"127.0.0.1:{daemon.port}", "--data-dir", daemon.data_dir)
            self.ends_with(0, "--check-config", "--data-dir", f"{folder}/a/b", config=f'audit.file = "{folder}/audit"')
            self.assertEqual(os.listdir(folder), [])

    def test_help_lists_the_exit_codes(self):
        output = run("--help")[1]
        for line in ("Exit codes:", "  0  ", "  1  ", "  2  it could not start"):
            self.assertIn(line, output)


class DoubtfulText(unittest.TestCase):
    def warnings(self, tokens=None, **variables):
        with tempfile.TemporaryDirectory() as folder:
            if tokens:
                with open(f"{folder}/tokens", "w", encoding="utf-8") as file:
                    file.write(f"shop sha256:{'0' * 64} {tokens}\n")
                variables["MUSTER_ACCESS_TOKENS_FILE"] = "tokens"
            return subprocess.run([os.path.abspath(musterd.binary()), "--check-config"], cwd=folder, env=variables,
                                  capture_output=True, encoding="utf-8", check=False).stderr

    def test_a_path_that_only_a_shell_would_expand(self):
        for path in ("~/data", "~muster", "$HOME/data", "/srv/${USER}/data"):
            for name in ("MUSTER_DATA_DIR", "MUSTER_AUDIT_FILE", "MUSTER_CLUSTER_SECRET_FILE"):
                self.assertIn(f'"{path}" is taken literally', self.warnings(**{name: path}))
        self.assertEqual(self.warnings(MUSTER_DATA_DIR="c$/data~"), "")

    def test_a_pattern_with_curly_quotes_or_a_semicolon(self):
        self.assertIn("of shop has curly quotes", self.warnings("read register:\u201cshop-*\u201d"))
        self.assertIn("read:shop-*;operate of shop has a semicolon", self.warnings("read:shop-*;operate"))
        self.assertEqual(self.warnings('register:"shop-*" # \u201cshop\u201d; since May'), "")


class Reload(unittest.TestCase):
    def test_sighup_applies_the_settings_that_can_change(self):
        with musterd.Daemon(config="[lease]\nduration_s = 40\ninterval_s = 10\n") as daemon:
            daemon.write_config("[lease]\nduration_s = 60\ninterval_s = 10\n[eureka]\ndelta = false\n")
            daemon.signal(signal.SIGHUP)

            def changed():
                self.assertEqual(effective(daemon)["lease.duration_s"][0], 60)
                self.assertEqual(daemon.get("/eureka/apps/delta").status, 403)
                self.assertEqual(daemon.put("/v1/services/a/instances/a", {}).json()["lease"]["duration_s"], 60)
            musterd.eventually(30, changed, "the reload")

    def test_a_bad_file_changes_nothing_and_is_reported(self):
        with musterd.Daemon(config="[lease]\nduration_s = 70\n") as daemon:
            daemon.write_config("[lease]\nduraton_s = 60\n")
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("duraton_s")
            self.assertEqual(effective(daemon)["lease.duration_s"][0], 70)

    def test_an_empty_file_is_a_failed_copy_but_a_comment_is_not(self):
        for empty in ("", "\ufeff \r\n"):
            with musterd.Daemon(config="[lease]\nduration_s = 70\n") as daemon:
                daemon.write_config(empty)
                daemon.signal(signal.SIGHUP)
                daemon.wait_for_log("reload refused, no setting changed: .* is empty")
                self.assertEqual(effective(daemon)["lease.duration_s"][0], 70)
                musterd.eventually(30, lambda node=daemon: self.assertIn("is empty", node.get("/v1/alerts").text))
                daemon.write_config("# the defaults\n")
                daemon.signal(signal.SIGHUP)
                daemon.wait_for_log("reloaded key=lease.duration_s before=70 after=90")

    def test_a_change_that_needs_a_restart_is_reported(self):
        with musterd.Daemon(listen=None, config='listen = "127.0.0.1:0"\n') as daemon:
            daemon.write_config('listen = "127.0.0.1:1"\n')
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("restart")
            self.assertEqual(daemon.get("/healthz").status, 200)
            daemon.write_config('listen = "127.0.0.1:0"\naccess.tokens_file = "/nonexistent/tokens"\n')
            daemon.signal(signal.SIGHUP)
            daemon.wait_for_log("the next start will fail: access.tokens_file")


if __name__ == "__main__":
    musterd.main()
