"""Goal: muster-sync has none of the faults that other such programs had, whatever the other registry is.

Method: each test causes one with real servers. To show that something does not happen, a test waits for a later change
to cross, or for a lease to end. Mix `Faults` into a harness.SyncTest.
"""
import time

from harness import LEASE_S

A, B, C, D = (f"127.0.0.1:{port}" for port in range(7001, 7005))


def many(count):
    return sorted(f"127.1.{number // 250}.{number % 250 + 1}:7000" for number in range(count))


class Helpers:
    def fill(self):
        """Gives each side one original of the service `orders`."""
        self.other.put([("orders", A)])
        self.register("orders", B)

    def expect_both(self, *endpoints):
        self.expect(self.muster, "orders", *endpoints)
        self.expect(self.other, "orders", *endpoints)

    def settle(self):
        """Returns when a new instance of another service has crossed in each direction."""
        self.settled = getattr(self, "settled", 0) + 1
        service = f"settle{self.settled}"
        self.other.put([(service, C)])
        self.register(service, D)
        for side in (self.muster, self.other):
            self.expect(side, service, C, D)

    def outlast_a_lease(self, meanwhile=lambda: None):
        """Returns when a lease that is longer than that of copies has ended in muster."""
        self.muster.register("clock", A, status="STARTING", lease={"duration_s": LEASE_S + 2, "interval_s": 1})
        self.wait(lambda: (meanwhile(), self.assertEqual(self.muster.endpoints("clock"), [])))

    def traces(self):
        """Changes with every write to `orders` on either side."""
        return self.other.entries("orders"), self.muster.events("orders")

    def expect_metric(self, sync, name, value):
        self.wait(lambda: self.assertEqual(sync.metrics().get(name), value))


class Crossing(Helpers):
    def test_changes_cross_both_ways_and_copies_are_not_copied(self):
        self.fill()
        sync = self.start_sync("both")
        self.expect_both(A, B)
        self.other.put([("orders", C)])
        self.register("orders", D)
        self.expect_both(A, B, C, D)
        origins = {each["port"]: each["metadata"].get("muster-origin") for each in self.muster.instances("orders")}
        self.assertEqual(origins, {7001: "test", 7002: None, 7003: "test", 7004: None})
        self.other.delete("orders", A)
        self.muster.cancel("orders", B)
        self.expect_both(C, D)
        self.expect_metric(sync, 'muster_sync_copies{side="other"}', 1)

    def test_an_unreadable_entry_is_reported_and_skipped(self):
        self.fill()
        key = self.other.put_unreadable("orders")
        before = self.other.entries("orders")[key]
        sync = self.start_sync("both")
        self.expect_both(A, B)
        self.expect_output(sync, f"skipped {key}")
        self.settle()
        self.assertEqual(sync.output().count(key), 1)
        self.assertEqual(self.other.entries("orders")[key], before)

    def test_a_dry_run_names_the_changes_and_makes_none(self):
        self.fill()
        before = self.traces()
        done = self.new_sync("both", "--dry-run").run()
        self.assertEqual(done.returncode, 0, done.stderr)
        for text in ("orders", A, B):
            self.assertIn(text, done.stdout)
        self.assertEqual(self.traces(), before)

    def test_remove_deletes_only_the_copies_of_its_link(self):
        self.fill()
        self.other.put([("kept", C)])
        self.register("kept", D)
        for link, service, endpoints in (("test", "orders", (A, B)), ("second", "kept", (C, D))):
            sync = self.start_sync("both", "--link", link, "--service", service, lease_s=60)
            for side in (self.muster, self.other):
                self.expect(side, service, *endpoints)
            self.assertEqual(sync.stop(), 0)
        self.expect_both(A, B)
        done = self.new_sync("both", "--remove").run()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual((self.other.endpoints("orders"), self.muster.endpoints("orders")), ([A], [B]))
        self.assertEqual((self.other.endpoints("kept"), self.muster.endpoints("kept")), ([C, D], [C, D]))


class Faults(Crossing):
    busy_loop_lease_s = LEASE_S

    def test_a_restart_deletes_nothing_before_the_source_is_fully_read(self):
        endpoints = many(300)
        self.other.put([("orders", each) for each in endpoints])
        first = self.start_sync("import", lease_s=60)
        self.expect(self.muster, "orders", *endpoints)
        first.stop(at_once=True)
        before = self.traces()
        cable = self.cable(self.other.ports[0])
        cable.heal(bytes_each=4000)
        second = self.new_sync("import", ports=[cable.port], lease_s=60)
        second.launch()
        self.wait(lambda: self.assertGreaterEqual(cable.connections, 3))
        self.assertFalse(second.ready())
        cable.heal()
        second.wait_ready()
        self.other.put([("later", A)])
        self.expect(self.muster, "later", A)
        self.assertEqual(self.traces(), before)

    def test_two_links_leave_each_others_copies_alone(self):
        self.fill()
        self.start_sync("both", "--link", "one", "--service", "orders")
        self.expect_both(A, B)
        before = self.traces()
        self.start_sync("both", "--link", "two", "--service", "settle*")
        self.settle()
        self.assertEqual(self.traces(), before)

    def test_errors_cause_no_busy_loop(self):
        self.fill()
        cables = [self.cable(self.other.ports[0]), self.cable(self.muster.port)]
        sync = self.start_sync("both", ports=[cables[0].port], muster_port=cables[1].port,
                               lease_s=self.busy_loop_lease_s)
        self.expect_both(A, B)
        began, cpu, lines = time.monotonic(), sync.cpu_seconds(), sync.output().count("\n")
        for cable in cables:
            cable.cut()
            cable.connections = 0
        self.outlast_a_lease()
        seconds = time.monotonic() - began
        self.assertLess(max(cable.connections for cable in cables), 10 * seconds)
        self.assertLess(sync.cpu_seconds() - cpu, seconds / 5)
        self.assertLess(sync.output().count("\n") - lines, 20, sync.output())
        for cable in cables:
            cable.heal()
        self.expect_both(A, B)

    def test_instances_that_left_while_it_was_away_are_not_renewed(self):
        self.fill()
        first = self.start_sync("both", lease_s=60)
        self.expect_both(A, B)
        first.stop(at_once=True)
        self.other.delete("orders", A)
        self.muster.cancel("orders", B)
        self.start_sync("both", lease_s=60)
        self.expect_both()

    def test_copies_stay_while_their_source_is_unreachable_and_then_catch_up(self):
        self.fill()
        cable = self.cable(self.other.ports[0])
        sync = self.start_sync("import", ports=[cable.port])
        self.expect(self.muster, "orders", A, B)
        cable.cut()
        self.expect_metric(sync, 'muster_sync_reachable{side="other"}', 0)
        self.other.delete("orders", A)
        self.other.put([("orders", C)])
        self.outlast_a_lease()
        self.assertEqual(self.muster.endpoints("orders"), [A, B])
        self.assertGreater(sync.metrics()['muster_sync_unreachable_seconds{side="other"}'], LEASE_S)
        cable.heal()
        self.expect(self.muster, "orders", B, C)

    def test_copies_stay_while_muster_is_unreachable_and_then_catch_up(self):
        self.fill()
        cable = self.cable(self.muster.port)
        self.start_sync("export", muster_port=cable.port)
        self.expect(self.other, "orders", A, B)
        before = self.other.entries("orders")
        cable.cut()
        self.muster.cancel("orders", B)
        self.outlast_a_lease()
        self.assertEqual(self.other.entries("orders"), before)
        cable.heal()
        self.expect(self.other, "orders", A)

    def test_copies_of_an_unreachable_source_end_at_the_limit(self):
        self.fill()
        cable = self.cable(self.other.ports[0])
        self.start_sync("import", "--unreachable-limit", "1", ports=[cable.port])
        self.expect(self.muster, "orders", A, B)
        cable.cut()
        self.expect(self.muster, "orders", B)
        cable.heal()
        self.expect(self.muster, "orders", A, B)

    def test_out_of_service_crosses(self):
        self.fill()
        self.start_sync("both")
        self.expect_both(A, B)
        self.muster.change("PUT", "orders", B, "/drain", {})
        self.expect(self.other, "orders", A)
        self.muster.change("DELETE", "orders", B, "/drain")
        self.expect_both(A, B)

    def test_a_service_with_only_copies_left_is_still_followed(self):
        self.fill()
        self.start_sync("both")
        self.expect_both(A, B)
        self.other.delete("orders", A)
        self.expect_both(B)
        self.other.put([("orders", A)])
        self.muster.cancel("orders", B)
        self.expect_both(A)
        self.register("orders", C)
        self.expect_both(A, C)

    def test_a_copy_whose_metadata_is_overwritten_is_still_a_copy(self):
        self.other.put([("orders", A)])
        self.start_sync("both", lease_s=60)
        self.expect_both(A)
        self.muster.change("PUT", "orders", self.muster.instances("orders")[0]["id"],
                           body={"address": "127.0.0.1", "port": 7001, **self.other.fields})
        self.settle()
        self.other.delete("orders", A)
        self.expect_both()

    def test_an_original_with_the_same_address_wins(self):
        self.other.put([("orders", A)])
        self.start_sync("both")
        self.expect_both(A)
        before = self.other.entries("orders")
        self.register("orders", A)
        self.wait(lambda: self.assertEqual([each["id"] for each in self.muster.instances("orders")], [A]))
        self.settle()
        self.assertEqual(self.other.entries("orders"), before)

    def test_after_kill_9_the_copies_end_and_the_originals_stay(self):
        self.fill()
        sync = self.start_sync("both")
        self.expect_both(A, B)
        sync.stop(at_once=True)
        self.expect(self.muster, "orders", B)
        self.expect(self.other, "orders", A)
        self.start_sync("both")
        self.expect_both(A, B)

    def test_a_restart_leaves_no_gap_when_the_lease_of_the_old_process_ends(self):
        endpoints = many(250)
        for each in endpoints:
            self.register("orders", each)
        first = self.start_sync("export")
        self.expect(self.other, "orders", *endpoints)
        first.stop(at_once=True)
        self.start_sync("export")
        before = self.other.entries("orders")
        self.assertEqual(sorted(entry.endpoint for entry in before.values()), endpoints)
        self.outlast_a_lease()
        self.assertEqual(self.other.entries("orders"), before)

    def test_of_two_processes_neither_rewrites_a_copy_and_the_survivor_keeps_them(self):
        self.fill()
        owner = self.start_sync("both")
        self.expect_both(A, B)
        before = self.traces()
        second = self.start_sync("both")
        self.assertEqual(second.metrics()['muster_sync_writes_total{side="other"}'], 0)
        if not self.other.takes_over_without_a_gap:  # the second has asked the owner, by one write of the same data
            before = self.other.entries("orders"), before[1]
        self.settle()
        self.assertEqual(self.traces(), before)
        owner.stop(at_once=True)
        self.outlast_a_lease()
        self.expect_both(A, B)
        self.assertEqual(self.muster.events("orders"), before[1])
        if self.other.takes_over_without_a_gap:
            self.assertEqual(self.other.entries("orders"), before[0])
        self.settle()

    def test_two_processes_that_race_come_to_rest(self):
        syncs = [self.start_sync("both"), self.start_sync("both")]
        ours, theirs = many(100)[:50], many(100)[50:]
        self.other.put([("orders", each) for each in theirs])
        for each in ours:
            self.register("orders", each)
        self.expect_both(*ours, *theirs)
        self.settle()
        before = self.traces()
        self.settle()
        self.assertEqual(self.traces(), before)
        self.assertEqual({each["cause"] for each in before[1]}, {"registered"})
        self.assertEqual([sync.metrics()['muster_sync_write_errors_total{side="other"}'] for sync in syncs], [0, 0])

    def test_when_both_die_nothing_is_preserved(self):
        self.other.put([("orders", each) for each in many(40)])
        syncs = [self.start_sync("import"), self.start_sync("import")]
        self.expect(self.muster, "orders", *many(40))
        for sync in syncs:
            sync.stop(at_once=True)
        self.muster.register("orders", B, lease={"duration_s": LEASE_S + 1, "interval_s": 1})
        self.expect(self.muster, "orders")  # a preservation would last for two minutes
