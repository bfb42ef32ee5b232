#!/usr/bin/env python3
"""Goal: the status is calm after each step of a rollout in which nodes get new addresses, as pods do.
Method: the nodes find each other by one name. Their /etc/hosts has the old address of a node when that starts again."""
import os
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
import namespaces
from muster_command import CommandTest


class Rollout(CommandTest):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "nsswitch.conf").write_text("hosts: files\n")
        (self.folder / "host.conf").write_text("multi on\n")
        (self.folder / "musterd.toml").write_text(f'[cluster]\nsecret = "{os.urandom(32).hex()}"\n')
        self.port = cluster.free_port()
        self.pods: dict[int, musterd.Daemon] = {}

    def publish(self, *hosts: int) -> None:
        (self.folder / "new").write_text("".join(f"127.0.0.{host} nodes.test\n" for host in hosts))
        (self.folder / "new").replace(self.folder / "hosts")

    def launch(self, host: int, volume: str) -> None:
        pod = musterd.Daemon("--peer", f"nodes.test:{self.port}", "--config", self.folder / "musterd.toml",
                             listen=f"127.0.0.{host}:{self.port}", data_dir=self.folder / volume)
        pod.host = f"127.0.0.{host}"
        pod.wrapper = [*namespaces.unshare("--mount"), "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', self.folder]
        self.addCleanup(pod.clean)
        self.pods[host] = pod.start(wait_ready=False)

    def check_calm(self) -> None:
        for host in self.pods:
            status = self.muster("status", MUSTER_NODES=f"http://127.0.0.{host}:{self.port}").stdout
            self.assertRegex(status, r"\ANodes +3 of 3 ready.*\n.*\n.*\n\n(?!critical|warning|note)")

    def test_old_addresses_and_replaced_nodes_do_not_count(self) -> None:
        self.publish(11, 12, 13)
        for host, volume in ((11, "a"), (12, "b"), (13, "c")):
            self.launch(host, volume)
        self.soon(self.check_calm)
        for old, new, volume in ((11, 21, "a"), (12, 22, "empty"), (13, 23, "c")):
            self.publish(*self.pods)
            self.pods.pop(old).stop()
            self.launch(new, volume)
            self.soon(self.check_calm)


if __name__ == "__main__":
    musterd.main()
