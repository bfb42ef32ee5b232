"""Gives each test its own node, as the guide describes for any language."""
import os
import re
import subprocess
import time
import urllib.request

import pytest


@pytest.fixture
def muster_url(tmp_path):
    log = tmp_path / "musterd.log"
    environment = {"PATH": os.environ["PATH"], "MUSTER_SELF_PRESERVATION_ENABLED": "false"}
    with log.open("w") as file:
        node = subprocess.Popen(["musterd", "--listen", "127.0.0.1:0"], env=environment, stderr=file)
    try:
        deadline = time.monotonic() + 30
        while not (url := ready_url(log.read_text())):
            assert node.poll() is None and time.monotonic() < deadline, log.read_text()
            time.sleep(0.01)
        yield url
    finally:
        node.kill()
        node.wait()


def ready_url(log):
    if port := re.search(r" listening .* port=(\d+) ", log):
        url = f"http://127.0.0.1:{port[1]}"
        try:
            urllib.request.urlopen(f"{url}/readyz", timeout=5).close()
            return url
        except OSError:
            pass
    return None
