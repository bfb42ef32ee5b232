#!/usr/bin/env python3
"""Goal: programs that report their health with Eureka's PUT status get what the real server gives them.
Method: send the requests of such programs, and read the status as their callers do."""
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from eureka import DIRTY_MS, ids, lease, read, register
from musterd import eventually

SOON_S = 30  # tolerance for a busy machine; less than the default lease


class EurekaStatus(musterd.DaemonTest):
    def shows(self, app, status, overridden):
        listed = self.daemon.get(f"/eureka/apps/{app}", accept="application/json").json()["application"]["instance"][0]
        for shown in (read(self.daemon, app, "a"), listed):
            self.assertEqual((shown["status"], shown["overriddenStatus"]), (status, overridden))

    def put(self, app, tail="", expected=200):
        self.expect(self.daemon.put(f"/eureka/apps/{app}/a{tail}"), expected)

    def test_an_instance_that_registered_as_not_ready_is_switched_on(self):
        """As the crate eureka-client starts."""
        for first in ("STARTING", "DOWN", "UNKNOWN", "OUT_OF_SERVICE"):
            register(self.daemon, first, "a", status=first)
            self.put(first, "/status?value=UP")
            self.shows(first, "UP", "UP")
            self.put(first, f"?status={first}&lastDirtyTimestamp={DIRTY_MS}")
            self.shows(first, "UP", "UP")

    def test_down_ends_with_the_eviction(self):
        """As Micronaut behaves if it is unhealthy for longer than its lease."""
        register(self.daemon, "OUTAGE", "a", lastDirtyTimestamp=None)
        self.put("OUTAGE", "/status?value=DOWN")
        self.shows("OUTAGE", "DOWN", "DOWN")
        register(self.daemon, "OUTAGE", "a", lastDirtyTimestamp=None, leaseInfo=lease(1, 2))
        eventually(SOON_S, lambda: self.assertEqual(ids(self.daemon, "OUTAGE"), []), "the eviction")
        self.assertEqual(self.daemon.get("/v1/overrides").json()["overrides"], [])
        self.put("OUTAGE", expected=404)
        self.put("OUTAGE", "/status?value=UP", 404)
        register(self.daemon, "OUTAGE", "a", lastDirtyTimestamp=None)
        self.shows("OUTAGE", "UP", "UNKNOWN")

    def test_a_crash_shows_after_up_was_set(self):
        """Micronaut sets UP with its first heartbeat."""
        for first, overridden in (("UP", "UNKNOWN"), ("STARTING", "UP")):
            app = f"CRASH-{first}"
            with self.daemon.connect() as connection, socket.create_server(("127.0.0.1", 0)) as listener:
                listener.settimeout(SOON_S)
                port = {"$": listener.getsockname()[1], "@enabled": "true"}
                register(self.daemon, app, "a", status=first, ipAddr="127.0.0.1", port=port)
                self.put(app, "/status?value=UP")
                self.shows(app, "UP", overridden)
                for _ in range(2):
                    self.expect(connection.exchange("PUT", f"/eureka/apps/{app}/a", {"Host": "localhost"}), 200)
                with listener.accept()[0] as probe:
                    probe.settimeout(SOON_S)
                    probe.recv(1)  # the node closes it when it knows that the port is open
                self.expect(connection.exchange("PUT", f"/eureka/apps/{app}/a", {"Host": "localhost"}), 200)
            eventually(SOON_S, lambda app=app: self.shows(app, "DOWN", "UNKNOWN"), "DOWN after the crash")
            self.put(app, "/status?value=UP")
            self.shows(app, "DOWN", "UNKNOWN")

    def test_a_crash_shows_before_the_first_heartbeat(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(SOON_S)
            port = {"$": listener.getsockname()[1], "@enabled": "true"}
            register(self.daemon, "EARLY", "a", status="STARTING", ipAddr="127.0.0.1", port=port,
                     leaseInfo=lease(4, 90))
            self.put("EARLY", "/status?value=UP")
            with listener.accept()[0] as probe:
                probe.settimeout(SOON_S)
                probe.recv(1)
        eventually(SOON_S, lambda: self.shows("EARLY", "DOWN", "UNKNOWN"), "DOWN after the crash")

    def test_a_value_that_changes_nothing_records_nothing(self):
        register(self.daemon, "SAME", "a")
        before = read(self.daemon, "SAME", "a")
        for timestamp in (DIRTY_MS + 1, "None"):
            self.put("SAME", f"/status?value=UP&lastDirtyTimestamp={timestamp}")
        self.assertEqual(read(self.daemon, "SAME", "a"), before)

    def test_the_value_of_a_removal_is_the_new_status_but_not_for_a_drain(self):
        register(self.daemon, "REMOVAL", "a")
        self.put("REMOVAL", "/status?value=OUT_OF_SERVICE")
        self.expect(self.daemon.delete("/eureka/apps/REMOVAL/a/status?value=DOWN"), 200)
        self.shows("REMOVAL", "DOWN", "UNKNOWN")
        self.expect(self.daemon.put("/v1/services/removal/instances/a/drain", {}), 200)
        self.expect(self.daemon.delete("/eureka/apps/REMOVAL/a/status?value=UP"), 200)
        self.assertEqual(read(self.daemon, "REMOVAL", "a")["overriddenStatus"], "OUT_OF_SERVICE")
        self.expect(self.daemon.delete("/v1/services/removal/instances/a/drain"), 200)
        self.shows("REMOVAL", "DOWN", "UNKNOWN")

    def test_patched_metadata_stays_until_a_registration_has_a_new_value(self):
        """fargo changes metadata in both ways."""
        register(self.daemon, "PATCHED", "a", metadata={"same": "1", "changed": "1", "removed": "1"})
        self.put("PATCHED", "/metadata?same=2&changed=2&removed=2&added=2&other=2")
        register(self.daemon, "PATCHED", "a", metadata={"same": "1", "changed": "3", "added": "3"})
        self.assertEqual(read(self.daemon, "PATCHED", "a")["metadata"],
                         {"same": "2", "changed": "3", "removed": "2", "added": "3", "other": "2"})
        register(self.daemon, "PATCHED", "a", metadata={"same": "1", "changed": "3"})
        self.assertNotIn("added", read(self.daemon, "PATCHED", "a")["metadata"])

    def test_a_drain_outlasts_a_status_of_the_same_value(self):
        register(self.daemon, "DRAINED", "a", status="STARTING")
        self.expect(self.daemon.put("/v1/services/drained/instances/a/drain", {}), 200)
        self.put("DRAINED", "/status?value=OUT_OF_SERVICE")
        self.expect(self.daemon.delete("/eureka/apps/DRAINED/a"), 200)
        register(self.daemon, "DRAINED", "a")
        self.shows("DRAINED", "OUT_OF_SERVICE", "OUT_OF_SERVICE")

    def test_the_end_of_a_drain_leaves_a_status_that_was_set_before(self):
        register(self.daemon, "BOTH", "a", status="UP")
        self.put("BOTH", "/status?value=OUT_OF_SERVICE")
        self.expect(self.daemon.put("/v1/services/both/instances/a/drain", {}), 200)
        self.expect(self.daemon.delete("/v1/services/both/instances/a/drain"), 200)
        self.shows("BOTH", "OUT_OF_SERVICE", "OUT_OF_SERVICE")
        self.expect(self.daemon.delete("/v1/services/both/instances/a/drain?all=true"), 200)
        self.shows("BOTH", "UP", "UNKNOWN")

    def test_a_native_instance_is_asked_for_the_status_that_was_replaced(self):
        path, fields = "/v1/services/native/instances/a", {"port": 80, "status": "STARTING"}
        self.expect(self.daemon.put(path, fields), 201)
        self.put("NATIVE", "/status?value=UP")
        self.expect(self.daemon.delete("/eureka/apps/NATIVE/a/status"), 200)
        self.expect(self.daemon.put(f"{path}/renew"), 404)
        self.expect(self.daemon.put(path, fields), 200)
        self.expect(self.daemon.put(f"{path}/renew"), 204)
        self.shows("NATIVE", "STARTING", "UNKNOWN")


if __name__ == "__main__":
    musterd.main()
