#!/usr/bin/env python3
"""Goal: with OpenSSL 3.5 or later, clients, peers and checks get the post-quantum key exchange, and no usual client
needs a second hello. Method: nodes load the libraries of the `openssl` on the PATH, which also plays the other side."""
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "functional"))

import cluster
import musterd

# isort: split
from cable import Cable
from credentials import Credentials

HYBRID = "X25519MLKEM768"
HYBRID_KEY_BYTES = 1216
CONFIG = 'tls.allow_plain = true\ncluster.secret = "the secret of this test"\nchecks.allow = ["127.0.0.0/8"]\n'


class KeyExchange(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.credentials = Credentials(self.folder)
        for name in ("libssl.so.3", "libcrypto.so.3"):
            (self.folder / name).symlink_to(Path(shutil.which("openssl") or "").parents[1] / "lib" / name)

    def node(self, *peers: str, newest: bool = True) -> cluster.Node:
        node: cluster.Node = self.enterContext(
            cluster.Node(cluster.free_port(), peers=peers, config=CONFIG, credentials=self.credentials,
                         environment={"LD_LIBRARY_PATH": str(self.folder)} if newest else {}))
        return node

    def test_the_group_and_the_number_of_hellos(self) -> None:
        node = self.node()
        for options, group, hellos in (("", HYBRID, 1), (f"-groups {HYBRID}", HYBRID, 1),
                                       (f"-groups *X25519:{HYBRID}", "X25519", 1), ("-groups P-256", "prime256v1", 1),
                                       ("-groups P-384", "secp384r1", 1), ("-tls1_2", "X25519", 1),
                                       (f"-groups P-384:{HYBRID}", HYBRID, 2), ("-groups P-384:X25519", "X25519", 2)):
            done = subprocess.run(["openssl", "s_client", "-brief", "-msg", "-connect", node.address, *options.split()],
                                  input="", capture_output=True, text=True, check=True)
            self.assertRegex(done.stderr, rf"(group|Temp Key): (ECDH, )?{group}\b", options)
            self.assertEqual(len(re.findall("ClientHello", done.stdout)), hellos, options)

    def test_a_node_offers_it_and_still_links_with_an_older_library(self) -> None:
        for newest in (True, False):
            called = self.node(newest=newest)
            with Cable(called.port, records=True) as cable:
                self.node(cable.address).linked_to(1)
                sent = b"".join(data for connection, data in cable.sent if connection == cable.sent[0][0])
            self.assertEqual(sent.count(b"\x11\xec" + HYBRID_KEY_BYTES.to_bytes(2, "big")), 1)
            self.assertEqual(len(re.findall(rb"(?s)\x16\x03[\x01\x03]..\x01\x00..\x03\x03", sent)), 1, "hellos")

    def test_a_check_passes_at_a_server_with_only_that_group(self) -> None:
        node, port = self.node(), cluster.free_port()
        server = self.enterContext(subprocess.Popen(
            ["openssl", "s_server", "-quiet", "-www", "-groups", HYBRID, "-accept", f"127.0.0.1:{port}",
             "-cert", self.credentials.certificate, "-key", self.credentials.key]))
        self.addCleanup(server.kill)
        path = "/v1/services/a/instances/a"
        node.put(path, {"address": "127.0.0.1", "port": port, "check": {"kind": "https", "interval_s": 1}})
        musterd.eventually(60, lambda: self.assertEqual(node.get(path).json()["status"], "UP"))


if __name__ == "__main__":
    musterd.main()
