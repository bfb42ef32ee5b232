"""What the tests of imports from Kubernetes and from other clusters share."""
import tempfile
from pathlib import Path

import harness

UP, OUT = "UP", "OUT_OF_SERVICE"
WRITES = 'muster_sync_writes_total{side="muster"}'
UNREACHABLE = 'muster_sync_unreachable_seconds{side="other"}'
LEASE_S = 9


class ImportTest(harness.SyncTest):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.syncs = []

    def new_import(self, into, url, *options, link="test", variables=None, kind=harness.Sync, lease_s=LEASE_S):
        arguments = ["import", url, "--link", link, "--lease", str(lease_s), *map(str, options)]
        sync = kind(self.folder / f"sync-{len(self.syncs)}", into.port, arguments, variables)
        self.syncs.append(sync)
        self.addCleanup(self.end, sync)
        return sync

    def lists(self, node, service, statuses):
        """Waits until the node lists each of these addresses once, with its status."""
        self.wait(lambda: self.assertCountEqual(
            [(one["address"], one["status"]) for one in node.instances(service)], statuses.items()))

    def lacks_source_for(self, sync, seconds):
        self.wait(lambda: self.assertGreater(sync.metrics()[UNREACHABLE], seconds), seconds + 2 * harness.WAIT_S)

    def was_always_up(self, node, service, address):
        self.assertEqual({one["new_status"] for one in node.events(service) if one["address"] == address}, {UP})
