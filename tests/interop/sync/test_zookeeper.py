"""Goal: muster-sync works with ZooKeeper through all faults. Method: real servers, which the tests freeze and kill."""
import re
import shutil
import subprocess
import threading
import urllib.parse

import faults
import harness
import zookeeper_servers
from caching_caller import CachingCaller
from faults import A, B, C, D, many
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl
from other_zookeeper import ZooKeeper
from servers import free_port

REACHABLE = 'muster_sync_reachable{side="other"}'


class ZooKeeperTest(faults.Helpers, harness.SyncTest):
    def make_other(self):
        return ZooKeeper()


class Quick(ZooKeeperTest):
    test_changes_cross = faults.Crossing.test_changes_cross_both_ways_and_copies_are_not_copied


class Faults(faults.Faults, ZooKeeperTest):
    busy_loop_lease_s = 30  # the default; the library tries to connect 60 times in each lease
    test_changes_cross_both_ways_and_copies_are_not_copied = None  # Quick has it


class OneServer(ZooKeeperTest):
    def test_after_an_expired_session_everything_is_read_and_written_again(self):
        self.fill()
        sync = self.start_sync("both")
        self.expect_both(A, B)
        sync.pause()
        try:
            self.expect(self.other, "orders", A)
            self.other.delete("orders", A)
            self.other.put([("orders", C)])
        finally:
            sync.resume()
        self.expect_both(B, C)
        self.expect_output(sync, "opening a new one")
        self.assertNotIn("ZOO_", sync.output())
        self.settle()

    def test_copies_outlast_a_restart_of_the_server(self):
        self.fill()
        self.start_sync("both", lease_s=30)
        self.expect_both(A, B)
        before = self.traces()
        self.other.servers[0].stop(at_once=True)
        self.other.servers[0].start()
        self.wait(lambda: self.assertTrue(self.other.client.connected))
        self.settle()
        self.assertEqual(self.traces(), before)

    def test_a_server_that_has_lost_its_data_is_filled_again(self):
        self.fill()
        self.start_sync("both")
        self.settle()
        server = self.other.servers[0]
        self.other.client.stop()
        server.stop(at_once=True)
        shutil.rmtree(server.data / "version-2")
        server.start()
        self.other.client = self.other.connect()
        self.expect_output(self.syncs[0], "has lost its data; copies of its instances stay for 12s")
        self.expect_both(B)

    def test_a_restored_backup_is_no_evidence_against_later_instances(self):
        self.other.put([("orders", A)])
        server = self.other.servers[0]
        backup = shutil.copytree(server.data / "version-2", self.folder / "backup")
        self.other.put([("orders", C)])
        sync = self.start_sync("import", lease_s=30)
        self.other.client.stop()
        server.stop(at_once=True)
        shutil.rmtree(server.data / "version-2")
        shutil.copytree(backup, server.data / "version-2")
        server.start()
        self.other.client = self.other.connect()
        self.expect_output(sync, "has lost its data")
        self.other.put([("later", A)])
        self.expect(self.muster, "later", A)
        self.assertEqual((self.other.endpoints("orders"), self.muster.endpoints("orders")), ([A], [A, C]))

    def test_a_silent_server_is_noticed(self):
        self.fill()
        sync = self.start_sync("import")
        self.other.servers[0].pause()
        try:
            self.expect_metric(sync, REACHABLE, 0)
            self.assertEqual(self.muster.endpoints("orders"), [A, B])
        finally:
            self.other.servers[0].resume()
        self.expect_metric(sync, REACHABLE, 1)

    def test_each_server_of_the_url_is_tried(self):
        self.fill()
        for ports in ([free_port(), *self.other.ports], [*self.other.ports, free_port()]):
            sync = self.start_sync("both", ports=ports)
            self.settle()
            self.assertEqual(sync.stop(), 0)

    def test_it_reconnects_with_more_watches_than_fit_into_one_packet(self):
        self.fill()
        for number in range(150):
            self.other.client.create(f"/services/{number}{'x' * 8000}")
        cable = self.cable(self.other.ports[0])
        sync = self.start_sync("both", ports=[cable.port])
        cable.cut()
        self.expect_metric(sync, REACHABLE, 0)
        cable.heal()
        self.settle()

    def test_changed_values_cross(self):
        self.fill()
        self.start_sync("both")
        self.expect_both(A, B)
        self.other.client.set(f"/services/orders/{A}", self.other.value("orders", A, instance_status="OUT_OF_SERVICE"))
        self.wait(lambda: self.assertEqual({each["port"]: each["status"] for each in self.muster.instances("orders")},
                                           {7001: "OUT_OF_SERVICE", 7002: "UP"}))
        self.register("orders", B, metadata={"colour": "green"})
        self.wait(lambda: self.assertIn(b"green", self.other.client.get(f"/services/orders/muster-sync.test.{B}")[0]))

    def test_a_root_that_comes_and_goes_is_followed(self):
        self.start_sync("import")
        self.assertIsNone(self.other.client.exists("/services"))
        for endpoint in (A, B):
            value = self.other.value("orders", endpoint)
            self.other.client.create(f"/services/orders/{endpoint}", value, makepath=True)
            self.expect(self.muster, "orders", endpoint)
            self.other.client.delete("/services", recursive=True)
            self.expect(self.muster, "orders")

    def test_the_node_of_a_service_goes_with_its_last_copy_and_is_followed_when_it_returns(self):
        self.start_sync("both")
        for _ in range(2):
            self.register("orders", B)
            self.expect(self.other, "orders", B)
            self.other.client.create(f"/services/orders/{A}", self.other.value("orders", A))
            self.expect_both(A, B)
            self.other.delete("orders", A)
            self.muster.cancel("orders", B)
            self.wait(lambda: self.assertEqual(self.other.client.get_children("/services"), []))
            self.expect(self.muster, "orders")

    def test_the_nodes_that_dubbo_watches_stay(self):
        self.other.layout = "dubbo"
        self.start_sync("export")
        self.register("providers:a.Greeter::", A, metadata={"protocol": "dubbo", "path": "a.Greeter"})
        self.wait(lambda: self.assertTrue(self.other.children("/dubbo/a.Greeter/providers")))
        self.muster.cancel("providers:a.Greeter::", A)
        self.wait(lambda: self.assertFalse(self.other.children("/dubbo/a.Greeter/providers")))
        self.outlast_a_lease()
        self.assertEqual(self.other.children("/dubbo/a.Greeter"), ["providers"])

    def test_a_service_has_no_copies_while_it_has_a_payload_of_another_class(self):
        spring = "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance"
        dubbo = "org.apache.dubbo.registry.zookeeper.ZookeeperInstance"
        for service, layout, foreign in (("a", "curator", dubbo), ("b", "curator", "my.Own"), ("c", "dubbo", spring)):
            with self.subTest(layout=layout, foreign=foreign):
                self.other.layout = layout
                value = self.other.value(service, A).replace(spring.encode(), foreign.encode())
                key = self.other.client.create(f"/services/{service}/{A}", value, makepath=True)
                self.register(service, B, metadata={"dubbo.metadata.revision": "1"} if layout == "dubbo" else {})
                sync = self.start_sync("export", "--service", service)
                self.expect_output(sync, f"has the class {foreign}")
                self.assertEqual(self.other.endpoints(service), [A])
                self.other.client.delete(key)
                self.expect(self.other, service, B)
                self.other.client.create(key, value)
                self.expect(self.other, service, A)

    def test_a_name_that_zookeeper_refuses_keeps_no_other_from_crossing(self):
        self.register("party🎉", A)
        sync = self.start_sync("both")
        self.settle()
        self.expect_output(sync, "ZooKeeper allows no node")

    def test_many_instances_cross_in_each_direction(self):
        theirs, ours = many(2500)[:2000], many(2500)[2000:]
        self.other.put([("orders", each) for each in theirs])
        for each in ours:
            self.register("orders", each)
        self.start_sync("both", lease_s=30)
        self.expect_both(*theirs, *ours)

    def test_metadata_puts_no_provider_into_another_group_of_dubbo(self):
        self.other.layout = "dubbo"
        usual = {"protocol": "dubbo", "path": "a.Greeter", "interface": "a.Greeter"}
        first, second = many(2)
        self.register("providers:a.Greeter::", first, metadata={**usual, "path": "a.Greeter?group=pay&a=b&"})
        self.register("providers:a.Greeter::shop&", second, metadata={**usual, "group": "shop&"})
        sync = self.start_sync("export")
        self.assertEqual(sync.metrics()['muster_sync_writes_total{side="other"}'], 0, sync.output())
        self.assertEqual(sync.metrics()['muster_sync_skipped{side="muster"}'], 2)

    def test_the_mapping_of_dubbo_loses_no_application(self):
        self.other.layout = "dubbo"
        path = self.other.client.create("/dubbo/mapping/a.Greeter", b"first, shop0", makepath=True)
        self.start_sync("export")

        def add_like_dubbo():
            for number in range(50):
                while True:
                    value, stat = self.other.client.get(path)
                    change = self.other.client.transaction()
                    change.set_data(path, value + f",other{number}".encode(), stat.version)
                    if not isinstance(change.commit()[0], Exception):
                        break

        rival = threading.Thread(target=add_like_dubbo)
        rival.start()
        for number, endpoint in enumerate(many(20)):
            metadata = {"protocol": "dubbo", "path": "a.Greeter", "application": f"shop{number}"}
            self.register("providers:a.Greeter::", endpoint, metadata=metadata)
        rival.join()
        wanted = sorted(["first", *(f"shop{n}" for n in range(20)), *(f"other{n}" for n in range(50))])
        self.wait(lambda: self.assertEqual(
            sorted(name.strip() for name in self.other.client.get(path)[0].decode().split(",")), wanted))
        self.wait(lambda: self.assertEqual(sorted(urllib.parse.urlsplit(urllib.parse.unquote(name)).netloc for name in
                                                  self.other.children("/dubbo/a.Greeter/providers")), many(20)))


class Adoption(ZooKeeperTest):
    """Judges by what a caller with a cache sees while processes start and stop."""

    def export(self, counts, *options, **named):
        """Starts the owner of that many copies of each service, and `self.caller`."""
        for service, count in counts.items():
            for endpoint in many(count):
                self.register(service, endpoint)
        owner = self.start_sync("export", *options, **named)
        self.follow(counts)
        return owner

    def follow(self, counts):
        for service, count in counts.items():
            self.expect(self.other, service, *many(count))
        paths = [path for service in counts for path in self.other.entries(service)]
        self.caller = self.enterContext(CachingCaller(self.other.ports[0], paths))

    def owners(self):
        return {self.other.client.exists(path).ephemeralOwner for path in self.caller.paths}

    def give_to_a_silent_session(self, paths):
        """Like a process that hangs, the new owner answers no question."""
        session = self.other.connect()
        for path in paths:
            move = session.transaction()
            move.delete(path)
            move.create(path, session.get(path)[0], ephemeral=True)
            self.assertEqual(move.commit(), [True, path])

    def test_a_restart_never_empties_a_service_with_several_copies(self):
        counts = {"two": 2, "five": 5, "many": 250}
        first = self.export(counts, lease_s=30)
        old = self.owners()
        first.stop(at_once=True)
        self.start_sync("export", lease_s=30)
        self.assertEqual(self.owners() & old, set())
        self.caller.catch_up()
        for service, count in counts.items():
            self.assertGreaterEqual(self.caller.fewest[f"/services/{service}"], count / 2, service)
        self.assertEqual(sorted(self.caller.deleted), sorted(self.caller.cached))

    def test_an_owner_that_stops_hands_its_copies_to_a_process_that_runs_already(self):
        login = {"variables": {"SYNC_PASSWORD": "s3cret"}, "lease_s": 60}
        owner = self.export({"orders": 5}, "--user", "bridge", **login)
        old = self.owners()
        self.start_sync("export", "--user", "bridge", **login)
        self.assertEqual(owner.stop(), 0)
        self.wait(lambda: self.assertEqual(self.owners() & old, set()))
        self.assertGreaterEqual(self.caller.catch_up().fewest["/services/orders"], 3)

    def test_the_start_and_stop_of_a_second_process_delete_nothing(self):
        login = {"variables": {"SYNC_PASSWORD": "s3cret"}}
        for options, named in (((), {}), (("--user", "bridge"), login)):
            with self.subTest(options):
                owner = self.export({"orders": 5}, *options, **named)
                for _ in range(2):
                    self.assertEqual(self.start_sync("export", *options, **named).stop(), 0)
                self.outlast_a_lease()
                self.assertEqual(self.caller.catch_up().deleted, [])
                owner.stop()
                self.expect(self.other, "orders")

    def test_an_owner_that_cannot_read_muster_keeps_its_copies(self):
        cable = self.cable(self.muster.port)
        owner = self.export({"orders": 5}, muster_port=cable.port)
        cable.cut()
        self.expect_metric(owner, 'muster_sync_reachable{side="muster"}', 0)
        self.start_sync("export")
        self.assertEqual(self.caller.catch_up().deleted, [])

    def test_an_owner_that_may_not_be_asked_keeps_its_copies(self):
        self.export({"orders": 5}, "--user", "bridge", variables={"SYNC_PASSWORD": "s3cret"})
        self.expect_output(self.start_sync("export"), "cannot adopt copies")
        self.assertEqual(self.caller.catch_up().deleted, [])

    def test_a_process_takes_nothing_until_it_can_read_muster(self):
        self.export({"orders": 5}).stop()
        self.give_to_a_silent_session(self.caller.paths)
        self.follow({"orders": 5})
        old = self.owners()
        cable = self.cable(self.muster.port)
        cable.cut()
        second = self.launch_sync("export", muster_port=cable.port)
        self.expect_output(second, "has read zookeeper")
        self.outlast_a_lease()
        self.assertEqual(self.caller.catch_up().deleted, [])
        cable.heal()
        second.wait_ready()
        self.assertEqual(self.owners() & old, set())

    def test_of_two_owners_only_the_silent_one_loses_its_copies(self):
        self.export({"orders": 6})
        silent = sorted(self.caller.paths)[1::2]
        self.give_to_a_silent_session(silent)
        self.follow({"orders": 6})
        self.start_sync("export")
        self.assertEqual(sorted(self.caller.catch_up().deleted), silent)


class Passwords(ZooKeeperTest):
    OWNER = make_digest_acl("bridge", "s3cret:x", all=True)

    def setUp(self):
        super().setUp()
        self.stranger = self.other.client
        self.other.client = self.other.connect(auth_data=[("digest", "bridge:s3cret:x")])

    def with_password(self, password="s3cret:x"):
        return self.new_sync("both", "--user", "bridge", variables={"SYNC_PASSWORD": password})

    def test_others_read_copies_and_register_beside_them_but_cannot_change_them(self):
        self.register("orders", B)
        self.with_password().start()
        self.expect(self.other, "orders", B)
        [copy] = self.other.entries("orders")
        self.assertIn(b"7002", self.stranger.get(copy)[0])
        self.assertRaises(NoAuthError, self.stranger.set, copy, b"")
        self.stranger.create(f"/services/orders/{A}", self.other.value("orders", A), ephemeral=True)
        self.expect_both(A, B)

    def test_a_closed_tree_needs_the_password_and_stays_closed(self):
        self.other.client.create("/services", acl=[self.OWNER])
        self.register("orders", B)
        wrong = self.with_password("wr0ng")
        wrong.launch()
        self.expect_output(wrong, "cannot read /services: the ACL does not allow it")
        self.assertFalse(wrong.ready())
        self.assertNotIn("wr0ng", wrong.output())
        self.with_password().start()
        self.expect(self.other, "orders", B)
        self.assertEqual(self.other.client.get_acls("/services/orders")[0], [self.OWNER])

    def test_a_node_that_it_may_not_read_is_skipped_until_it_may(self):
        self.fill()
        key = self.other.client.create(f"/services/orders/{C}", self.other.value("orders", C), acl=[self.OWNER])
        sync = self.start_sync("import")
        self.expect(self.muster, "orders", A, B)
        self.expect_output(sync, f"skipped {key}")
        self.other.client.set_acls(key, [make_acl("world", "anyone", all=True)])
        self.expect(self.muster, "orders", A, B, C)

    def test_a_wrong_password_keeps_the_imports_until_the_limit_and_is_not_ready(self):
        self.other.client.ensure_path("/services")
        self.other.client.create("/services/orders", acl=[self.OWNER])
        self.other.put([("orders", A), ("mail", A)])
        self.with_password().start().stop()
        wrong = self.with_password("wr0ng")
        wrong.launch()
        self.expect_output(wrong, "not in sync: /services/orders may not be read")
        self.outlast_a_lease()
        self.assertEqual([each["cause"] for each in self.muster.events("orders")], ["registered"])
        self.assertFalse(wrong.ready())
        self.assertEqual(wrong.metrics()['muster_sync_skipped{side="other"}'], 1)
        wrong.stop()
        self.assertEqual(self.new_sync("import", "--dry-run").run().returncode, 1)
        self.assertEqual(self.new_sync("import", "--dry-run", "--service", "mail").run().returncode, 0)
        self.launch_sync("import", "--unreachable-limit", "1")
        self.expect(self.muster, "orders")

    def test_a_server_that_demands_tls_or_sasl_is_named(self):
        store = str(self.folder / "store.p12")
        subprocess.run(["keytool", "-genkeypair", "-keyalg", "EC", "-dname", "CN=test", "-keystore", store,
                        "-storepass", "changeit"], check=True, capture_output=True)
        secure_port = free_port()
        settings = {"secureClientPort": secure_port, "secureClientPortAddress": "127.0.0.1",
                    "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                    "ssl.keyStore.location": store, "ssl.keyStore.password": "changeit", "ssl.clientAuth": "none",
                    "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                    "enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl"}
        server = self.enterContext(zookeeper_servers.ZooKeeper(self.folder / "strict", settings=settings))
        self.expect_output(self.launch_sync("both", ports=[server.port]), "not with SASL")
        self.expect_output(self.launch_sync("both", ports=[secure_port]), "the server requires TLS")

    def test_a_service_that_it_may_not_write_keeps_no_other_from_crossing(self):
        self.other.client.ensure_path("/services")
        self.other.client.create("/services/orders", acl=[self.OWNER, make_acl("world", "anyone", read=True)])
        for endpoint in many(250):  # several batches of writes
            self.register("orders", endpoint)
        self.register("mail", A)
        plan = self.new_sync("both", "--dry-run").run().stdout
        self.assertEqual(re.findall(r"skipped: (\w+)/.*the ACL does not allow it", plan), 250 * ["orders"])
        self.assertEqual(self.other.children("/services"), ["orders"])
        sync = self.new_sync("both")
        sync.launch()
        self.expect_output(sync, "/services/orders/muster-sync.test.")
        self.expect_output(sync, ": the ACL does not allow it")
        self.settle()
        self.settle()

    def test_tls_is_refused(self):
        done = self.new_sync("both", "--tls").run()
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("no TLS", done.stderr)


class ThreeServers(ZooKeeperTest):
    def make_other(self):
        return ZooKeeper(3)

    def test_a_lost_leader_and_a_lost_majority_delete_nothing(self):
        self.fill()
        sync = self.start_sync("both", lease_s=30)
        self.expect_both(A, B)
        before = self.traces()
        first = self.other.ensemble.leader()
        first.stop(at_once=True)
        self.wait_for_a_leader()
        self.settle()
        self.assertEqual(self.traces(), before)

        self.other.ensemble.leader().stop(at_once=True)
        self.expect_metric(sync, REACHABLE, 0)
        self.register("orders", D)
        self.outlast_a_lease()
        self.assertEqual(self.muster.endpoints("orders"), [A, B, D])
        first.start()
        self.wait_for_a_leader()
        self.expect_both(A, B, D)
        self.assertLessEqual(before[0].items(), self.other.entries("orders").items())

    def wait_for_a_leader(self):
        self.wait(lambda: self.assertIsNotNone(self.other.ensemble.leader()))
        self.other.client = self.other.connect()
