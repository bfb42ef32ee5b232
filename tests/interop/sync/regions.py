"""A region with TLS and tokens of its own, and the long way to it."""
import queue
import threading
import time

import harness
from cable import Cable
from credentials import Credentials, replace
from imports import LEASE_S, ImportTest

DELAY_S = 0.1  # in each direction


class LongCable(Cable):
    """Delays all bytes, without limiting how many are on their way."""

    def shape(self, from_client, from_server):
        return delayed(from_client), delayed(from_server)


def delayed(pieces):
    on_the_way = queue.SimpleQueue()

    def receive():
        for piece in pieces:
            on_the_way.put((time.monotonic() + DELAY_S, piece))
        on_the_way.put(None)

    threading.Thread(target=receive, daemon=True).start()
    for due, piece in iter(on_the_way.get, None):
        time.sleep(max(0, due - time.monotonic()))
        yield piece


class Region(harness.Muster):
    def __init__(self, folder, name):
        self.name, self.readers_token = name, folder / name / "reader.token"
        credentials = Credentials(folder / name)
        replace(self.readers_token, credentials.token("other-regions", "read:shared-*"))
        self.token = credentials.token("link", "read", "register:shared-*")
        super().__init__(config=ImportTest.muster_config, credentials=credentials)

    def variables(self):
        return {"MUSTER_NODES": f"https://127.0.0.1:{self.port}", "MUSTER_TOKEN": self.token,
                "MUSTER_CA_FILE": self.credentials.authority.file}


class RegionsTest(ImportTest):
    def setUp(self):
        super().setUp()
        self.regions = [self.enterContext(Region(self.folder, name)) for name in ("east", "west", "north")]
        self.east, self.west, self.north = self.regions

    def join(self, into, source, *options, lease_s=LEASE_S):
        """Returns a link that runs. It has its cable as `wire`."""
        wire = self.enterContext(LongCable(source.port))
        sync = self.new_import(into, f"muster://127.0.0.1:{wire.port}", "--service", "shared-*", "--ca-file",
                               source.credentials.authority.file, "--password-file", source.readers_token, *options,
                               link=source.name, variables=into.variables(), lease_s=lease_s)
        sync.wire, sync.ready_within = wire, 4 * harness.WAIT_S
        return sync.start()
