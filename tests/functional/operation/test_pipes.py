#!/usr/bin/env python3
"""Goal: a reload keeps what a node has read from a pipe, and never waits for one.
Method: real daemons get their files through pipes that are written once."""
import os
import signal
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from cluster import free_port
from secured import SecuredTest


class PipedDaemon(musterd.Daemon):
    wrapper = ("bash", "-c", 'exec "$@" --config /dev/stdin < <(echo "$PIPED")', "bash")


class Pipes(SecuredTest):
    def setUp(self):
        super().setUp()
        self.peer = f"127.0.0.1:{free_port()}"
        self.config = f'[cluster]\npeers = ["{self.peer}"]\n'

    def pipe(self, name, text=None):
        path = self.folder / f"{name}.pipe"
        os.mkfifo(path)
        if text is not None:
            threading.Thread(target=path.write_text, args=(text,), daemon=True).start()
        return str(path)

    def started(self, node):
        self.addCleanup(node.clean)
        return node.start(wait_ready=False)

    def assert_reload_keeps_the_peer(self, node):
        node.signal(signal.SIGHUP)
        self.assertEqual(node.wait_for_log("reloaded (changed=.*)")[1], "changed=0 needs_restart=0")
        self.assertIn(self.peer, node.get("/v1/peers").text)

    def test_a_configuration_from_standard_input_stays(self):
        self.assert_reload_keeps_the_peer(self.started(PipedDaemon(environment={"PIPED": self.config})))

    def test_a_configuration_from_a_named_pipe_stays(self):
        self.assert_reload_keeps_the_peer(self.started(musterd.Daemon("--config", self.pipe("config", self.config))))

    def test_a_regular_file_in_place_of_the_pipe_is_read(self):
        path = Path(self.pipe("config", self.config))
        node = self.started(musterd.Daemon("--config", str(path)))
        path.unlink()
        self.assert_reload_keeps_the_peer(node)
        path.write_text("# the defaults", encoding="ascii")
        node.signal(signal.SIGHUP)
        node.wait_for_log("reloaded key=cluster.peers")

    def test_tokens_certificate_key_and_peers_from_pipes_stay(self):
        for name in ("tokens_file", "certificate", "key"):
            text = Path(getattr(self.credentials, name)).read_text(encoding="ascii")
            setattr(self.credentials, name, self.pipe(name, text))
        config = f'[cluster]\nsecret = "the secret of this cluster"\npeers_file = "{self.pipe("peers", self.peer)}"\n'
        node = self.started(musterd.Daemon(config=config, credentials=self.credentials))
        self.assert_reload_keeps_the_peer(node)
        self.assertNotIn("MusterFileUnusable", node.get("/v1/alerts").text)
        node.stop()

    def test_a_token_is_revoked_through_its_pipe(self):
        file = Path(self.credentials.tokens_file)
        without = file.read_text(encoding="ascii")
        token = self.credentials.token("reader", "read")
        self.credentials.tokens_file = self.pipe("tokens", file.read_text(encoding="ascii"))
        self.start()
        self.expect(200, "GET", "/v1/services", token=token)
        threading.Thread(target=Path(self.credentials.tokens_file).write_text, args=(without,), daemon=True).start()
        musterd.eventually(30, lambda: self.expect(401, "GET", "/v1/services", token=token))

    def test_a_pipe_that_appears_after_the_start_is_refused(self):
        peers = self.folder / "peers"
        peers.touch()
        node = self.enterContext(musterd.Daemon(config=f'[cluster]\npeers_file = "{peers}"\n'))
        os.replace(self.pipe("peers"), peers)
        node.signal(signal.SIGHUP)
        node.wait_for_log("cluster.peers_file .* it is a pipe")
        os.replace(self.pipe("config"), node.write_config(""))
        node.signal(signal.SIGHUP)
        node.wait_for_log("reload refused.* it is a pipe")
        self.assertEqual(node.get("/readyz").status, 200)


if __name__ == "__main__":
    musterd.main()
