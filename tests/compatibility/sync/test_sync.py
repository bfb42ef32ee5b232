#!/usr/bin/env python3
"""Goal: muster-sync has the latest release's options and metrics, and adopts the copies of each release one by one.
Method: fills real servers with what they held when the release ran, and starts today's muster-sync with the same
arguments. A session of the test owns the copies in ZooKeeper, and then ends, as that of the stopped release would.
A caller with a cache follows them. For the imports from Kubernetes and from another cluster, the nodes start on
recorded snapshots, and a stand-in lists the recorded pods."""
import json
import posixpath
from collections import Counter

import imported
import reserves
import scenario
import since_0_3
from scenario import RELEASES, is_copy

# isort: split
import breaks
import interface
import musterd
import release_table
from caching_caller import CachingCaller
from consul_calls import Consul, consul_port
from edge_names import native_path


def copies(held):
    return {side: {key: one for key, one in entries.items() if is_copy(key)} for side, entries in held.items()}


def with_todays_leases(held):
    """Until 0.7.0, imports had a lease of 30 s by default."""
    def lengthened(key, one):
        has_default = is_copy(key) and one["lease"]["duration_s"] == 30
        return one | {"lease": one["lease"] | {"duration_s": 900}} if has_default else one
    return held | {"muster": {key: lengthened(key, one) for key, one in held["muster"].items()}}


class Upgrade(scenario.Registries):
    maxDiff = None

    def test_each_release(self):
        folders = sorted(RELEASES.iterdir())
        self.assertCountEqual([folder.name for folder in folders], release_table.since("0.2.0"))
        for number, folder in enumerate(folders):
            if number:
                self.doCleanups()
                self.setUp()
            with self.subTest(folder.name):
                held = json.loads((folder / "held.json").read_text(encoding="ascii"))
                syncs = self.check_adoption(held)
                if folder.name == release_table.LATEST:
                    lost = interface.read_facts(folder / "interface.txt") - scenario.facts(syncs["endpoints"])
                    self.assertEqual(lost, interface.facts_in(breaks.listed("sync")))
                self.check_new_copies_share_the_leases(held)
                self.check_copies_end_with_their_originals(held)

    def test_notes_give_new_copies_the_form_of_originals_that_are_gone(self):
        files = [RELEASES / release / "noted.json" for release in release_table.since("0.3.0")]
        for number, file in enumerate(files):
            if number:
                self.doCleanups()
                self.setUp()
            held = json.loads(file.read_text(encoding="ascii"))
            self.fill({side: {key: one for key, one in entries.items() if not is_copy(key) and "/Cart/" not in key}
                       for side, entries in held.items()}, self.zookeeper.client)
            self.start_links(since_0_3.LINKS)
            # The imports of `cart` are gone with their originals.
            held["muster"] = {key: one for key, one in held["muster"].items() if not key.startswith("cart/")}
            self.wait(lambda held=held: self.assertEqual(copies(self.held()), copies(with_todays_leases(held))))

    def versions(self):
        """Changes with each write to muster or etcd."""
        return (self.muster.get("/v1/events?limit=1000").json()["events"],
                {key: pair["mod_revision"] for key, pair in self.pairs().items()})

    def renewals(self, held):
        """Each copy in muster, with the time of its last renewal."""
        paths = [native_path(*key.split("/")) for key in copies(held)["muster"]]
        return {(path, self.muster.get(path).json()["lease"]["renewed_at"]) for path in paths}

    def check_adoption(self, held):
        session = self.zookeeper.connect()
        self.fill(held, session)
        self.muster.change("PUT", *min(copies(held)["muster"]).split("/"), "/drain", {"reason": "stays"})
        before, renewed = self.versions(), self.renewals(held)
        caller = self.enterContext(CachingCaller(self.zookeeper.ports[0], held["zookeeper"]))
        syncs = self.start_links()
        owners = {path: stat.ephemeralOwner for path, (_, stat) in self.nodes().items()}
        self.assertEqual([path for path in owners if owners[path] == session.client_id[0]], [], "not adopted")
        session.stop()
        wanted, (events, revisions) = with_todays_leases(held), self.versions()
        self.assertEqual((self.held(), events[:len(before[0])], revisions), (wanted, *before))
        self.assertCountEqual(
            [(f"{one['service']}/{one['id']}", one["cause"], one["changed"]) for one in events[len(before[0]):]],
            [(key, "changed", ["other"]) for key, one in held["muster"].items() if one != wanted["muster"][key]],
            "only a new lease is written, and once")
        self.assertEqual(sorted(caller.catch_up().deleted), sorted(copies(held)["zookeeper"]), "each moves once")
        for parent, count in Counter(map(posixpath.dirname, held["zookeeper"])).items():
            self.assertGreaterEqual(caller.fewest[parent], count - 1, f"the caller lacked several of {parent} at once")
        self.wait(lambda: self.assertEqual(self.renewals(held) & renewed, set(), "not renewed"))
        counts = {layout: [sync.metrics()[f'muster_sync_copies{{side="{side}"}}'] for side in ("muster", "other")]
                  for layout, sync in syncs.items()}
        self.assertEqual(counts, {"endpoints": [2, 2], "go-zero": [1, 1], "curator": [2, 2], "dubbo": [2, 2]})
        return syncs

    def check_new_copies_share_the_leases(self, held):
        """So today's muster-sync renews the leases of the recorded copies in etcd."""
        for service in ("orders", "user.rpc"):
            self.muster.register(service, "192.0.2.9:9")

        def leases(entries):
            return sorted({(key.rpartition("/")[0], one["lease"]) for key, one in entries.items() if is_copy(key)})
        self.wait(lambda: self.assertEqual(len(self.in_etcd()), len(held["etcd"]) + 2))
        self.assertEqual(leases(self.in_etcd()), leases(held["etcd"]))

    def check_copies_end_with_their_originals(self, held):
        for key in self.in_muster().keys() - copies(held)["muster"].keys():
            self.muster.change("DELETE", *key.split("/"))
        for key in held["etcd"].keys() - copies(held)["etcd"].keys():
            self.other.member.call("kv/deleterange", key=scenario.encoded(key))
        for path in held["zookeeper"].keys() - copies(held)["zookeeper"].keys():
            self.zookeeper.client.delete(path)
        self.wait(lambda: self.assertEqual(copies(self.held()), {side: {} for side in held}))


@release_table.for_releases(release_table.since("0.5.0"))
class Imports:
    maxDiff = None

    def setUp(self):
        self.recorded = RELEASES / self.release / "imported"
        self.copies = json.loads((self.recorded / "copies.json").read_text(encoding="ascii"))
        self.sources = imported.Sources()
        self.addCleanup(self.sources.doCleanups)
        self.sources.start(json.loads((self.recorded / "kubernetes.json").read_text(encoding="ascii")),
                           self.recorded / "region.snapshot.gz")

    def test_copies_are_adopted_unchanged_and_end_with_their_originals(self):
        node = self.sources.start_node(self.recorded / "copies.snapshot.gz")
        self.assertEqual(imported.copies(node), self.copies)
        before, renewed = imported.identities(node), imported.renewals(node)
        restored = imported.changes(node)  # a node reports the deregistrations that it finds in a snapshot
        syncs = self.sources.start_links(node)
        self.sources.wait(lambda: self.assertEqual(imported.renewals(node) & renewed, set(), "not renewed"))
        self.assertEqual((imported.copies(node), imported.identities(node), imported.changes(node)),
                         (self.copies, before, restored))
        for link, sync in syncs.items():
            metrics = sync.metrics()
            self.assertEqual([metrics[f'muster_sync_{name}{{side="muster"}}'] for name in ("writes_total", "copies")],
                             [0, sum(f"/muster-sync.{link}." in key for key in self.copies)], link)
        self.sources.remove_originals()
        self.sources.wait(lambda: self.assertEqual(imported.copies(node), {}))

    def test_stale_copies_return_with_their_source(self):
        node = self.sources.start_node(self.recorded / "stale.snapshot.gz")
        self.assertTrue(imported.are_stale(node))
        restored = len(imported.changes(node))
        self.sources.start_links(node)
        self.sources.wait(lambda: self.assertEqual(imported.copies(node), self.copies))
        self.assertEqual({event["cause"] for event in imported.changes(node)[restored:]}, {"changed"})


class RecordedMarks:
    """The nodes act on the metadata that the release's muster-sync has written, also while no muster-sync runs."""

    maxDiff = None

    def setUp(self):
        self.recorded = RELEASES / self.release
        self.regions = reserves.Regions()
        self.addCleanup(self.regions.doCleanups)
        self.regions.setUp()

    def start(self, snapshot):
        return self.regions.start_node(self.recorded / f"{snapshot}.snapshot.gz")

    def expect_status_of_copy(self, node, service, status):
        self.regions.wait(lambda: self.assertEqual(
            [one["status"] for one in node.instances(service) if is_copy(one["id"])], [status]))


@release_table.for_releases(release_table.since("0.7.0"))
class MinimumOfOwnInstances(RecordedMarks):
    def test_muster_sync_still_writes_it(self):
        recorded = json.loads((self.recorded / "reserves_below_two" / "marks.json").read_text(encoding="ascii"))
        self.assertEqual(reserves.marks(self.regions.import_reserves(*reserves.BELOW_TWO)), recorded)

    def test_a_reserve_gives_way_only_to_the_second_own_instance(self):
        node = self.start("reserves_below_two/copies")
        for address, status in (("192.0.2.8:9", "UP"), ("192.0.2.9:9", "OUT_OF_SERVICE")):
            node.register("works", address)
            self.expect_status_of_copy(node, "works", status)


@release_table.for_releases(release_table.since("0.6.0"))
class MarksOfCopies(RecordedMarks):
    def test_muster_sync_still_writes_them(self):
        recorded = json.loads((self.recorded / "reserves" / "marks.json").read_text(encoding="ascii"))
        self.assertEqual(reserves.marks(self.regions.import_reserves()), recorded)

    def test_a_reserve_and_a_stale_copy_give_way_to_an_own_instance(self):
        for snapshot, service in (("reserves/copies", "works"), ("imported/stale", "both")):
            node = self.start(snapshot)
            self.expect_status_of_copy(node, service, "UP")
            node.register(service, "192.0.2.9:9")
            self.expect_status_of_copy(node, service, "OUT_OF_SERVICE")

    def test_a_stale_copy_gives_way_to_a_reserve(self):
        node = self.start("imported/stale")
        node.register("both", "192.0.2.9:9", metadata={"muster-reserve": "true"})
        self.expect_status_of_copy(node, "both", "OUT_OF_SERVICE")

    def test_a_reserve_takes_over_from_a_hanging_instance_unless_its_original_fails_too(self):
        node = self.start("reserves/copies")
        for service in ("works", "fails"):
            self.regions.add_hanging_instance(node, service)
        self.regions.wait(lambda: self.assertEqual(reserves.own_instance(node, "works")["status"], "DOWN"))
        self.expect_status_of_copy(node, "works", "UP")
        self.regions.wait(lambda: self.assertTrue(reserves.own_instance(node, "fails").get("fails_open")))
        self.expect_status_of_copy(node, "fails", "OUT_OF_SERVICE")

    def test_callers_of_consul_see_the_warning_of_an_original(self):
        consul = Consul(consul_port(self.start("reserves/copies")))
        self.assertEqual([consul.addresses(service) for service in ("works", "warns")], [["192.0.2.1"], []])
        self.assertIn("warning", consul.states("warns").values())

    def test_prometheus_gets_the_name_of_a_load_balancer(self):
        groups = self.start("imported/copies").get("/prometheus/targets?service=named.pay").json()
        self.assertEqual([group["targets"] for group in groups], [["localhost:80"]])

    def test_muster_sync_gives_the_next_pod_at_a_drained_address_the_same_id(self):
        self.regions.start(imported.kubernetes_objects())
        node = self.regions.start_node()
        imported.replace_drained_pod(self.regions, node)
        self.regions.start_links(node)
        recorded = json.loads((self.recorded / "imported" / "copies.json").read_text(encoding="ascii"))
        self.assertEqual([key for key in imported.copies(node) if key.startswith("web/")],
                         [key for key in recorded if key.startswith("web/")])


if __name__ == "__main__":
    musterd.main()
