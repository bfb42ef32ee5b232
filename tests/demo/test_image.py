#!/usr/bin/env python3
"""Goal: the health check of the image finds musterd however it was configured, and the entry point runs both programs.
Method: runs the two scripts of deploy/image without a container, with real daemons."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/functional"))

import musterd
from secured import Credentials
from servers import free_port


class Health(unittest.TestCase):
    def start(self, *options, **more):
        daemon = musterd.Daemon(*options, **more)
        self.addCleanup(daemon.clean)
        self.addCleanup(daemon.kill)
        return daemon.start(wait_ready=False)

    def check(self, pid):
        proxy = {"https_proxy": "http://127.0.0.1:1", "http_proxy": "http://127.0.0.1:1", "no_proxy": ""}
        done = subprocess.run([ROOT / "deploy/image/muster-health", str(pid)], env=os.environ | proxy,
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def becomes_healthy(self, daemon):
        def look():
            code, text = self.check(daemon.process.pid)
            self.assertEqual(code, 0, text)
        musterd.eventually(musterd.START_SECONDS, look)

    def test_it_finds_the_address_and_the_port(self):
        for listen in ("127.0.0.1:0", "127.1.2.3:0", "[::1]:0"):
            with self.subTest(listen):
                self.becomes_healthy(self.start(listen=listen))

    def test_it_asks_the_http_port_among_those_of_other_apis(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        others = "".join(f'[{api}]\nlisten = "127.0.0.1:0"\n' for api in ("dns", "nacos", "consul"))
        # The kernel lists the ports in any order, but those of IPv6 come last.
        ways = {
            "any port": {"listen": "[::1]:0"},
            "flag": {"listen": f"127.1.2.3:{free_port()}"},
            "variable": {"listen": None, "environment": {"MUSTER_LISTEN": f"[::1]:{free_port()}"}},
            "file": {"listen": None, "config": f'listen = "[::1]:{free_port()}"\n{others}'},
            "TLS": {"listen": "[::1]:0", "credentials": credentials},
        }
        for way, settings in ways.items():
            with self.subTest(way):
                daemon = self.start(**{"config": others, **settings})
                for api in ("dns", "nacos", "consul"):
                    daemon.wait_for_log(f"(?i){api}.*port=")
                self.becomes_healthy(daemon)
                daemon.write_config("not TOML")
                self.becomes_healthy(daemon)

    def test_it_needs_no_token_or_certificate_and_sends_no_plain_request(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        config = (f'[tls]\nallow_plain = true\n'
                  f'client_ca_file = "{credentials.authority.file}"\n')
        daemon = self.start(config=config, credentials=credentials)
        self.becomes_healthy(daemon)
        self.assertIn("\nmuster_tls_plain_requests_total 0\n", daemon.get("/metrics").text)

    def test_it_sends_no_handshake_to_a_plain_node(self):
        daemon = self.start(config="")
        self.becomes_healthy(daemon)
        self.assertIn("\nmuster_http_malformed_requests_total 0\n", daemon.get("/metrics").text)

    def test_an_edited_configuration_does_not_mislead_it(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        tls = f'[tls]\ncertificate_file = "{credentials.certificate}"\nkey_file = "{credentials.key}"\n'
        for before, after in (("", tls), (tls, ""), ("", "not TOML")):
            daemon = self.start(config=before)
            daemon.write_config(after)
            self.becomes_healthy(daemon)

    def test_it_says_why_a_node_is_not_ready(self):
        other = self.start(environment={"MUSTER_CLUSTER_ID": "other"})
        refused = self.start("--peer", f"127.0.0.1:{other.port}")
        code, text = self.check(refused.process.pid)
        self.assertEqual(code, 1)
        self.assertIn("503", text)

    def test_the_port_of_another_process_does_not_count(self):
        self.becomes_healthy(self.start())
        self.assertEqual(self.check(os.getpid()), (1, "musterd does not listen yet.\n"))


class EntryPoint(unittest.TestCase):
    def test_options_go_to_musterd_and_other_words_are_programs(self):
        path = f"{Path(musterd.binary()).resolve().parent}:{os.environ['PATH']}"
        for words, wanted in ((["--version"], "^musterd "), (["musterd", "--version"], "^musterd "),
                              (["token", "new", "a", "--role", "read"], "sha256:"), (["echo", "a  b"], "^a  b$")):
            printed = subprocess.check_output([ROOT / "deploy/image/muster-entrypoint", *words], env={"PATH": path},
                                              text=True, stderr=subprocess.STDOUT)
            self.assertRegex(printed, wanted)


if __name__ == "__main__":
    musterd.main()
