#!/usr/bin/env python3
"""Goal: what 0.6.0 has added to stored data keeps its effect: the order of the starts, a host's maintenance, the ports
in a backup, and the versions and clock steps in the history.
Method: as in test_since_0_4.py, with what returns.py, maintenance.py, failures.py and events.py have recorded."""
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional"), str(HERE.parents[1] / "support")]

import cluster
import events
import failures
import maintenance
import musterd
import own_network
import recordings
import returns
from edge_names import native_instances
from event_reads import page
from maintenance import DRAINED_HOST, LOOK_ALIKES, MAINTAINED_HOST
from recordings import within
from release_table import for_releases, since
from returns import RETURNED, SECOND
from test_since_0_4 import Recorded, RecordedEvents, RecordedFailures


@for_releases(since("0.6.0"))
class Returns(Recorded):
    part = "returns"

    def start_and_stop_alone(self, name: str) -> None:
        """Replaces the recorded snapshot by one that today's daemon has written."""
        recorded, = (self.folder / name).glob("snapshot-*")
        with musterd.Daemon(data_dir=str(self.folder / name), environment=self.clock(60)):
            pass
        recorded.unlink()

    def clock(self, after_s: int) -> dict[str, str]:
        return recordings.clock_at(self.shown["ended_at_s"] + after_s)

    def start_cluster(self) -> cluster.Cluster:
        nodes, clock = cluster.Cluster(len(returns.NODES)), self.clock(120)
        for name, node in zip(returns.NODES, nodes, strict=True):
            self.start_and_stop_alone(name)
            node.data_dir, node.environment = str(self.folder / name), clock
        self.enterContext(nodes).wait_equal()
        return nodes

    def test_a_restart_outlives_the_deregistration_that_its_node_had_missed(self) -> None:
        for node in self.start_cluster():
            # Without the note `restart`, both would be gone.
            musterd.eventually(30, lambda node=node: self.assertEqual(
                [node.ids(service) for service in ("restarted", "stopped")], [["a"], []]))

    def test_a_stand_in_that_has_deregistered_stays_out_and_a_later_start_may_return(self) -> None:
        for node in self.start_cluster():
            # Without the note `left`, both could return.
            self.assertEqual([returns.replacement(node, "ended", one) for one in (RETURNED, SECOND)],
                             ["cancelled", "left"])
            self.assertEqual(returns.come_back(node, "ended", RETURNED).status, 410)

    def test_a_stand_in_gives_way_to_a_later_start(self) -> None:
        node = self.start_cluster()[0]
        self.assertEqual(native_instances(node)["standing", "a"]["incarnation"], RETURNED)
        self.assertEqual(returns.replacement(node, "standing", SECOND), "left")
        returns.come_back(node, "standing", SECOND + 1)
        self.assertEqual(native_instances(node)["standing", "a"]["incarnation"], SECOND + 1)


class Maintenance(Recorded):
    part = "maintenance"
    removed = ""  # the files of the data directory that the tests remove first

    def start(self) -> maintenance.Node:
        for file in (self.folder / "data").glob(self.removed):
            file.unlink()
        # An absent instance keeps its drain for a day.
        clock = recordings.clock_at(self.shown["ended_at_s"] + 60)
        node = self.enterContext(maintenance.Node(self.folder, self.shown["tokens"], environment=clock))
        for name, found in maintenance.shown(node).items():
            self.assertEqual(within(found, self.shown[name]), self.shown[name], name)
        return node

    def test_that_of_a_host_covers_the_services_of_other_teams_until_it_is_ended(self) -> None:
        node = self.start()
        admin = node.consul("admin", MAINTAINED_HOST)
        node.consul("pay", MAINTAINED_HOST).register("pay-api")
        self.assertEqual([admin.addresses(service) for service in ("shop-cart", "pay-api")], [[MAINTAINED_HOST], []])
        admin.put("agent/maintenance?enable=false")
        self.assertEqual(admin.addresses("pay-api"), [MAINTAINED_HOST])
        self.assertEqual(maintenance.shown(node)["overrides"], [])

    def test_a_drain_with_the_words_of_one_stays_a_drain(self) -> None:
        node = self.start()
        admin = node.consul("admin", DRAINED_HOST)
        admin.register("new")
        self.assertEqual(admin.addresses("new"), [DRAINED_HOST])
        admin.put("agent/maintenance?enable=false")
        for service in LOOK_ALIKES:
            admin.put(f"agent/service/maintenance/{service}?enable=false")
        self.assertEqual({service: one["override"]["reason"] for (service, _), one in native_instances(node).items()
                          if one["status"] == "OUT_OF_SERVICE"}, LOOK_ALIKES)


@for_releases(since("0.6.0"))
class MaintenanceInTheSnapshot(Maintenance):
    removed = "checked/*"


@for_releases(since("0.6.0"))
class MaintenanceInTheDatabase(Maintenance):
    removed = "snapshot-*"


@for_releases(since("0.6.0"))
class PortsInABackup(RecordedFailures):
    def test_they_are_probed_after_a_restore_although_no_instance_renews(self) -> None:
        shutil.rmtree(self.folder / "data")
        (self.folder / "data").mkdir()
        recordings.snapshot_command("restore", self.folder / "backup", "--data-dir", self.folder / "data")
        for name in failures.FLEET:
            self.listen("fleet", name)
        daemon = self.start()
        # Without the chunk of ports, the node would evict them unprobed.
        for name in failures.FLEET:
            failures.wait_for(daemon, ("UP", "port_open"), "fleet", name)


@for_releases(since("0.6.0"))
class Versions(RecordedEvents):
    part = "events/stopped"

    def test_events_keep_the_versions_of_an_instance_that_has_left(self) -> None:
        found = page(self.start(), "after=0&host=orders.example&cause=registered,changed,cancelled")["events"]
        self.assertEqual([(one.get("previous_version"), one["version"]) for one in found],
                         [(None, "1"), (None, "1"), ("1", "größe 2"), (None, "größe 2")])


@for_releases(since("0.6.0"))
class ClockSteps(RecordedEvents):
    part = "events/set_back"

    def test_the_time_after_the_step_back_is_no_gap_also_after_a_stop(self) -> None:
        for after_s in (60, 120):
            daemon = self.start(after_s=after_s)
            found = events.shown(daemon)["events"]
            self.assertEqual(within(found[:len(self.shown["events"])], self.shown["events"]), self.shown["events"])
            # Without the step back, the gap of the step forward would reach until now.
            self.assertEqual(events.in_gaps(daemon), [])
            daemon.stop()


if __name__ == "__main__":
    own_network.enter()
    musterd.main()
