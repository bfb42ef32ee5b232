"""Goal: muster-sync works with etcd through all faults. Method: real servers, which the tests freeze and kill."""
import json
import re
import shutil
import socket

import faults
import harness
from credentials import Authority
from etcd_servers import QUICK_ELECTIONS, decoded, encoded, under
from faults import A, B, C, D, many
from other_etcd import Etcd, GoZero
from servers import free_port

REACHABLE = 'muster_sync_reachable{side="other"}'


class EtcdTest(faults.Helpers, harness.SyncTest):
    def make_other(self):
        return Etcd()


class Quick(faults.Crossing, harness.SyncTest):
    def make_other(self):
        return GoZero()


class Faults(faults.Faults, EtcdTest):
    pass


class OneServer(EtcdTest):
    def test_a_list_of_several_pages_is_read_completely(self):
        self.other.put([("orders", each) for each in many(2100)])
        plan = self.new_sync("import", "--dry-run").run().stdout
        self.assertEqual([each for each in many(2100) if each not in plan], [])

    def test_a_broken_watch_resumes_without_reading_again(self):
        self.fill()
        cables = [self.cable(self.other.ports[0]) for _ in range(2)]
        sync = self.start_sync("both", ports=[cable.port for cable in cables], lease_s=60)
        self.settle()
        reads = self.reads()
        sync.pause()
        cables[0].cut()
        self.other.put([("orders", C)])
        self.other.delete("orders", A)
        sync.resume()
        self.expect(self.muster, "orders", B, C)
        self.assertEqual(self.reads(), reads)

    def reads(self):
        with harness.http_exchange.Connection(self.other.member.port) as connection:
            lines = connection.exchange("GET", "/metrics").text.splitlines()
        (count,) = [line for line in lines if line.startswith('grpc_server_started_total{grpc_method="Range"')]
        return count

    def test_after_a_compacted_watch_everything_is_read_again(self):
        self.fill()
        cable = self.cable(self.other.ports[0])
        sync = self.start_sync("both", ports=[cable.port], lease_s=60)
        self.settle()
        sync.pause()
        cable.cut()
        self.other.delete("orders", A)
        self.other.put([("orders", C)])
        revision = self.other.member.call("kv/put", key=encoded("else"))["header"]["revision"]
        self.other.member.call("kv/compaction", revision=revision, physical=True)
        cable.heal()
        sync.resume()
        self.expect_both(B, C)
        self.assertIn("compacted", sync.output())

    def test_copies_return_after_their_lease_is_revoked(self):
        self.fill()
        self.start_sync("both")
        self.expect_both(A, B)
        (lease,) = [pair["lease"] for pair in self.other.pairs("orders") if "lease" in pair]
        self.other.member.call("lease/revoke", ID=lease)
        self.expect_both(A, B)

    def test_etcd_starts_again_without_its_data(self):
        self.fill()
        sync = self.start_sync("both", lease_s=10)
        self.settle()
        sync.pause()
        self.other.member.stop(at_once=True)
        shutil.rmtree(self.other.member.directory / "data")
        self.other.member.start()
        self.other.put([("orders", C)])
        sync.resume()
        self.expect(self.muster, "orders", A, B, C)  # A has a lease's time to register again
        self.expect_both(B, C)

    def test_imports_outlast_a_restart_together_with_an_empty_etcd(self):
        self.other.put([("orders", A)])
        self.start_sync("import", lease_s=60).stop(at_once=True)
        self.other.member.stop(at_once=True)
        shutil.rmtree(self.other.member.directory / "data")
        self.other.member.start()
        self.start_sync("import", lease_s=60)
        self.assertEqual(self.muster.endpoints("orders"), [A])

    def test_a_watch_that_goes_silent_is_replaced_after_two_leases(self):
        self.fill()
        cable = self.cable(self.other.ports[0])
        self.start_sync("both", ports=[cable.port])
        self.settle()
        cable.silence_connections_with(b"/v3/watch")
        self.other.put([("orders", C)])
        self.expect(self.muster, "orders", A, B, C)

    def test_a_key_that_someone_else_writes_meanwhile_is_left_alone(self):
        self.register("orders", A)
        cable = self.cable(self.other.ports[0])
        self.start_sync("export", ports=[cable.port], lease_s=60)
        self.expect(self.other, "orders", A)
        cable.silence_connections_with(b"/v3/watch")
        taken = [self.other.key("orders", f"muster-sync.test.{each}") for each in (A, B)]
        for key in taken:
            self.other.write(key, self.other.value(D))
        before = self.other.entries("orders")
        self.muster.cancel("orders", A)
        self.register("orders", B)
        self.register("orders", C)
        self.expect(self.other, "orders", C, D, D)
        self.assertEqual({key: self.other.entries("orders")[key] for key in taken}, before)

    def test_a_restart_leaves_no_gap(self):
        self.fill()
        first = self.start_sync("both")
        self.expect_both(A, B)
        before = self.traces()
        first.stop()
        self.start_sync("both")
        self.outlast_a_lease()
        self.assertEqual(self.traces(), before)

    def test_a_process_with_other_arguments_takes_over_the_copies_that_it_wants(self):
        for service in ("orders", "dropped"):
            self.register(service, B)
        first = self.start_sync("export")
        self.expect(self.other, "dropped", B)
        before = self.other.births("orders")
        self.start_sync("export", "--service", "orders", "--spell", "Else", lease_s=6)
        first.stop(at_once=True)
        self.expect(self.other, "dropped")
        self.assertEqual(self.other.births("orders"), before)

    def test_copies_have_the_spelling_and_the_metadata_of_the_last_originals_also_after_a_restart(self):
        self.other.write(self.other.key("PayMent", A), json.dumps({"Addr": A, "Metadata": {"weight": 5}}))
        first = self.start_sync("both", lease_s=60)
        self.other.delete("PayMent", A)
        self.expect(self.muster, "payment")
        self.register("payment", B, vip_address="Payment", metadata={"weight": "7"})
        self.expect(self.other, "PayMent", B)
        first.stop()
        self.register("payment", C, metadata={"weight": "7"})
        self.start_sync("both", lease_s=60)
        self.expect(self.other, "PayMent", B, C)
        self.assertEqual([json.loads(decoded(pair["value"]))["Metadata"] for pair in self.other.pairs("PayMent")],
                         2 * [{"muster-origin": "test", "weight": 7}])

    def test_spelling_and_shape_outlast_all_records_and_all_processes_until_the_link_is_removed(self):
        self.other.write(self.other.key("PayMent", A), json.dumps({"Addr": A, "Metadata": {"weight": 5}}))
        self.start_sync("both").stop()
        self.other.delete("PayMent", A)
        self.register("payment", B, metadata={"weight": "7"})
        second = self.start_sync("both")
        self.expect(self.other, "PayMent", B)
        self.assertEqual(json.loads(decoded(self.other.pairs("PayMent")[0]["value"]))["Metadata"]["weight"], 7)
        second.stop()
        self.assertEqual(self.new_sync("both", "--remove").run().returncode, 0)
        self.assertNotIn("kvs", self.other.member.call("kv/range", **under("/")))

    def test_copies_that_a_new_process_does_not_keep_end(self):
        self.fill()
        for arguments in (["import"], ["export", "--service", "else"]):
            first = self.start_sync("export")
            self.expect(self.other, "orders", A, B)
            first.stop()
            self.start_sync(*arguments)
            self.expect(self.other, "orders", A)

    def test_a_prefix_without_a_slash_is_pointed_out_and_can_be_used(self):
        self.other.write("services/orders/1", self.other.value(A))
        self.expect_output(self.start_sync("import"), "end the URL with /./services")
        self.other.prefix = "/./services/"
        self.start_sync("import", "--link", "second")
        self.expect(self.muster, "orders", A)

    def test_a_dead_or_silent_first_server_is_passed_over(self):
        self.fill()
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.start_sync("both", ports=[free_port(), silent.getsockname()[1], *self.other.ports])
        self.expect_both(A, B)

    def test_a_server_that_is_not_etcd_is_named(self):
        done = self.new_sync("import", "--dry-run", ports=[self.muster.port]).run()
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"127.0.0.1:{self.muster.port}: there is no JSON gateway", done.stderr)


class Mistakes(EtcdTest):
    def test_nothing_is_exported_into_the_path_of_one_service(self):
        self.other.put([("orders", A)])
        self.register("mail", B)
        self.other.prefix = "/services/orders/"
        sync = self.launch_sync("both")
        self.expect_output(sync, "if its service is orders, end the URL with /services\n")
        self.expect_output(sync, "not in sync: nothing new is exported")
        self.assertFalse(sync.ready())
        self.assertEqual(self.other.endpoints("mail"), [])
        self.other.member.call("kv/deleterange", key=encoded(f"/services/orders/{A}"))
        self.expect(self.other, "mail", B)
        self.wait(lambda: self.assertTrue(sync.ready()))

    def test_a_service_has_no_copies_while_all_its_instances_are_of_another_framework(self):
        for service in ("orders", "mail"):
            self.register(service, B)
        sync = self.start_sync("both")
        self.expect(self.other, "orders", B)

        def expect_copies(count):
            self.wait(lambda: self.assertEqual(sum("muster-sync" in key for key in self.other.births("orders")), count))
        self.other.write(self.other.key("orders", A), json.dumps({"network": "tcp", "address": A, "weight": 10}))
        expect_copies(0)
        self.expect_output(sync, "whose callers would misread a copy")
        self.expect(self.other, "mail", B)
        self.other.put([("orders", C)])
        expect_copies(1)
        self.other.delete("orders", C)
        expect_copies(0)
        self.other.delete("orders", A)
        expect_copies(1)

    def test_the_path_that_it_suggests_works(self):
        for key, path in (("/services/prod/a/1", "/services/prod"), ("/services/1", "/.%2F")):
            self.other.write(key, self.other.value(A))
            self.other.prefix = "/services/"
            self.assertIn(f"end the URL with {path}", self.new_sync("import", "--dry-run").run().stderr)
            self.other.prefix = path
            self.assertIn(f"from {key}\n", self.new_sync("import", "--dry-run", "--service", "*").run().stdout)

    def test_a_path_or_a_pattern_without_instances_is_named(self):
        self.assertIn("no instances under /services/", self.new_sync("both", "--dry-run").run().stderr)
        self.fill()
        sync = self.start_sync("both", "--service", "orders,mail", "--service", "orders")
        self.assertIn("--service orders,mail matches nothing; commas", sync.output())
        self.assertEqual(sync.output().count("matches nothing"), 1)

    def test_plan_and_log_ask_for_a_spelling(self):
        self.other.put([("PayMent", A)])
        plan = self.new_sync("both", "--dry-run").run().stdout
        self.assertIn(f"create   PayMent  {A}", plan)
        self.assertIn("add --spell PayMent", plan)
        self.expect_output(self.start_sync("both"), "add --spell PayMent")


class SmallTransactions(EtcdTest):
    def make_other(self):
        return Etcd(options=[*QUICK_ELECTIONS, "--max-txn-ops", "8"])

    def test_writes_are_split(self):
        for each in many(50):
            self.register("orders", each)
        self.start_sync("export")
        self.expect(self.other, "orders", *many(50))


class ThreeServers(EtcdTest):
    def make_other(self):
        return Etcd(3)

    def start_at(self, member):
        """Starts a muster-sync that uses this member. The test itself asks another one."""
        others = [each for each in self.other.members if each is not member]
        self.other.member = others[0]
        self.fill()
        sync = self.start_sync("both", ports=[each.port for each in [member, *others]], lease_s=10)
        self.expect_both(A, B)
        return sync, others

    def goes_on(self, before):
        self.wait(lambda: self.assertTrue(self.other.member.ready()))
        self.settle()
        self.assertEqual(self.traces(), before)

    def test_the_leader_is_killed(self):
        leader = next(each for each in self.other.members if each.is_leader())
        self.start_at(leader)
        before = self.traces()
        leader.stop(at_once=True)
        self.goes_on(before)

    def test_its_server_freezes(self):
        follower = next(each for each in self.other.members if not each.is_leader())
        self.start_at(follower)
        before = self.traces()
        follower.pause()
        self.goes_on(before)

    def test_a_server_without_a_leader_counts_as_unreachable(self):
        sync, others = self.start_at(self.other.members[0])
        before = self.traces()
        for member in others:
            member.stop(at_once=True)
        self.expect_metric(sync, REACHABLE, 0)
        self.assertEqual(self.muster.endpoints("orders"), [A, B])
        for member in others:
            member.launch()
        self.expect_metric(sync, REACHABLE, 1)
        self.goes_on(before)


def require_login(member, *writable):
    """The user `sync` may read /services/ and write these prefixes. The test itself becomes root."""
    for name in ("root", "sync"):
        member.call("auth/user/add", name=name, password=f'{name} "pässword"')
        member.call("auth/role/add", name=name)
        member.call("auth/user/grant", user=name, role=name)
    for kind, prefix in [("READ", "/services/"), *(("READWRITE", each) for each in writable)]:
        member.call("auth/role/grant", name="sync", perm={"permType": kind, **under(prefix)})
    member.call("auth/enable")
    log_in(member)


def log_in(member):
    member.token = None
    member.token = member.call("auth/authenticate", name="root", password='root "pässword"')["token"]


PASSWORD = {"SYNC_PASSWORD": 'sync "pässword"'}


class Login(EtcdTest):
    def make_other(self):
        return Etcd(options=[*QUICK_ELECTIONS, "--bcrypt-cost", "4"])

    def test_it_logs_in_again_when_its_token_is_void(self):
        require_login(self.other.member, "/services/")
        self.fill()
        (self.folder / "password").write_text(PASSWORD["SYNC_PASSWORD"] + "\n", encoding="utf-8")
        sync = self.start_sync("both", "--user", "sync", "--password-file", str(self.folder / "password"))
        self.expect_both(A, B)
        self.other.member.call("auth/user/changepw", name="sync", password=PASSWORD["SYNC_PASSWORD"])
        self.settle()
        self.other.member.stop(at_once=True)
        self.other.member.token = None
        self.other.member.start()
        log_in(self.other.member)
        self.settle()
        (self.folder / "password").write_text("changed", encoding="utf-8")
        self.other.member.call("auth/user/changepw", name="sync", password="changed")
        self.settle()
        self.assertNotIn("pässword", sync.output())

    def test_it_works_with_an_etcd_that_closes_the_connection_in_place_of_each_refusal(self):
        """That etcd refuses the notes, a write before the lease exists, and a void token."""
        require_login(self.other.member, "/services/")
        self.fill()
        cable = self.cable(self.other.ports[0])
        cable.breaks_at = (b"HTTP/1.1 4",)
        self.start_sync("both", "--user", "sync", ports=[cable.port], variables=PASSWORD)
        self.expect_both(A, B)
        self.other.member.call("auth/user/changepw", name="sync", password=PASSWORD["SYNC_PASSWORD"])
        cable.cut()
        cable.heal()
        self.settle()

    def test_a_missing_or_wrong_password_is_named(self):
        require_login(self.other.member)
        for options, text in (([], "give --user"), (["--user", "sync"], "invalid user ID or password")):
            done = self.new_sync("import", "--dry-run", *options,
                                 variables={"SYNC_PASSWORD": "wrong"} if options else {}).run()
            self.assertNotEqual(done.returncode, 0)
            self.assertEqual(done.stderr.count(text), 1, done.stderr)
            self.assertNotIn("unreachable", done.stderr)
            self.assertEqual(done.stdout, "")

    def test_a_forbidden_key_does_not_hold_up_the_others(self):
        require_login(self.other.member, "/services/orders/")
        for service in ("forbidden", "orders", "refused"):
            self.register(service, D)
        plan = self.new_sync("export", "--user", "sync", "--dry-run", variables=PASSWORD).run().stdout
        self.assertEqual(re.findall(r"skipped: (\w+)/.*permission denied", plan), ["forbidden", "refused"])
        self.assertEqual(self.other.endpoints("orders"), [])
        sync = self.launch_sync("export", "--user", "sync", variables=PASSWORD)
        self.expect(self.other, "orders", D)
        self.expect_output(sync, "permission denied (key /services/")
        self.assertEqual(self.other.endpoints("forbidden") + self.other.endpoints("refused"), [])
        self.expect_output(sync, "not in sync: 2 writes refused")
        self.assertFalse(sync.ready())
        self.other.member.call("auth/role/grant", name="sync", perm={"permType": "READWRITE", **under("/services/")})
        self.expect_output(sync, "in sync after")
        self.wait(lambda: self.assertTrue(sync.ready()))

    def test_logins_can_be_turned_on_while_it_runs(self):
        self.start_sync("both", "--user", "sync", variables=PASSWORD)
        self.settle()
        require_login(self.other.member, "/services/")
        self.settle()


class Tls(EtcdTest):
    def make_other(self):
        self.authority = Authority(self.folder / "tls")
        # The gateway is a client of its own server, with the server's certificate.
        certificate, key = self.authority.issue("etcd")
        return Etcd(options=[*QUICK_ELECTIONS, "--cert-file", certificate, "--key-file", key, "--client-cert-auth",
                             "--trusted-ca-file", self.authority.file, "--bcrypt-cost", "4"],
                    tls=self.authority.context(self.authority.issue("test", subject="/O=test")))

    def files(self, **named):
        certificate, key = self.authority.issue("sync", **named)
        return ["--ca-file", self.authority.file, "--cert-file", certificate, "--key-file", key]

    def refused(self, options, text, **named):
        done = self.new_sync("import", "--dry-run", *options, **named).run()
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(text, done.stderr)

    def test_with_a_client_certificate(self):
        self.fill()
        self.start_sync("both", *self.files())
        self.expect_both(A, B)

    def test_with_a_client_certificate_and_a_password(self):
        require_login(self.other.member, "/services/")
        self.fill()
        self.refused([*self.files(), "--user", "sync"], "with a common name", variables=PASSWORD)
        self.start_sync("both", *self.files(subject="/O=sync"), "--user", "sync", variables=PASSWORD)
        self.expect_both(A, B)

    def test_what_is_missing_is_named(self):
        stranger = Authority(self.folder / "stranger", "stranger")
        self.refused([], "give --tls or --ca-file")
        self.refused(["--ca-file", self.authority.file], "--cert-file")
        self.refused(["--ca-file", stranger.file, *self.files()[2:]], "the TLS handshake failed")
        self.refused(["--ca-file", str(self.folder / "absent.pem")], f"--ca-file is {self.folder}/absent.pem")
