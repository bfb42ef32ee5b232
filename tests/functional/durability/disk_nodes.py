"""Nodes whose disks can fail. A suite calls faulty_disk.use_own_mounts() first."""
import contextlib
import signal
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "support"))

import faulty_disk


@contextlib.contextmanager
def on_own_disks(nodes):
    """Runs a cluster that has not started yet. Each node gets the member `disk`."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        for node in nodes:
            node.disk = faulty_disk.Disk(f"{folder}/{node.port}")
            stack.callback(node.disk.unmount)
            node.data_dir, node.environment = str(node.disk.folder / "data"), node.disk.environment()
        stack.enter_context(nodes)
        for node in nodes:
            stack.callback(node.disk.repair)  # so that it can stop
        yield nodes


def crash_and_restart(nodes):
    """Kills all nodes at once, repairs their disks, and starts them again."""
    for node in nodes:
        node.signal(signal.SIGKILL)
    for node in nodes:
        node.kill()
        node.disk.repair()
    nodes.together(lambda node: node.restart())
    nodes.wait_linked()
