"""Goal: muster-sync copes with muster's roles, limits, restarts and dead nodes, and names wrong arguments.

Method: real daemons, with etcd as the other registry.
"""
import re
import socket
import subprocess
import unittest
from pathlib import Path

import faults
import harness
from faults import A, B, C
from other_etcd import Etcd

# isort: split
from cluster import Cluster
from credentials import Credentials


class MusterTest(faults.Helpers, harness.SyncTest):
    def make_other(self):
        return Etcd()

    def statuses(self, service):
        return {f"{one['address']}:{one['port']}": one["status"] for one in self.muster.instances(service)}


class Arguments(unittest.TestCase):
    def test_what_is_wrong_is_named_and_no_password_is_shown(self):
        url = "etcd://127.0.0.1:1/services"
        for arguments, text in [(["copy", url], "import, export or both"), (["both"], "URL"),
                                (["both", "redis://127.0.0.1"], "must begin with etcd://"),
                                (["both", url, "--layout", "dubbo"], "its layouts are endpoints, go-zero"),
                                (["both", url, "--link", "A.b"], "--link"), (["both", url, "--lease", "0"], "--lease"),
                                (["both", url, "--unreachable-limit", "soon"], "'soon'"),
                                (["both", url, "--listen", "127.0.0.1:99999"], "--listen"),
                                (["both", url, "--spell", "a/B"], "without a slash"),
                                (["both", "etcd://127.0.0.1:1"], "--service '*.rpc'"),
                                (["both", url, "--user", "me"], "SYNC_PASSWORD"),
                                (["both", url, "--user", "me", "--password-file", "absent"], "absent cannot be read"),
                                (["both", url, "--password=hunter2"], "--password-file"),
                                (["both", "etcd://me:hunter2@127.0.0.1:1"], "--password-file")]:
            with self.subTest(arguments):
                done = subprocess.run([harness.sync_program(), *arguments], capture_output=True, text=True, timeout=30,
                                      env={"MUSTER_NODES": "http://127.0.0.1:1"}, check=False)
                self.assertEqual(done.returncode, 2)
                self.assertIn(text, done.stderr)
                self.assertNotIn("hunter2", done.stderr)

    def test_the_default_path_gives_the_same_link(self):
        def link(url):
            with subprocess.Popen([harness.sync_program(), "both", url], stderr=subprocess.PIPE, text=True,
                                  env={"MUSTER_NODES": "http://127.0.0.1:1"}) as process:
                line = process.stderr.readline()
                process.kill()
            return line.partition(" link ")[2]

        self.assertIn("zookeeper-services-", link("zookeeper://localhost:1"))
        self.assertEqual(link("zookeeper://localhost:1"), link("zookeeper://127.0.0.1:1/services"))


class Copies(MusterTest):
    def test_a_live_instance_is_imported_beside_one_that_is_down(self):
        self.register("orders", A, status="DOWN")
        self.other.put([("orders", A)])
        self.start_sync("both")
        self.assertEqual(sorted(each["status"] for each in self.muster.instances("orders")), ["DOWN", "UP"])

    def test_names_keep_their_spelling_and_hosts_get_an_address(self):
        self.other.put([("Größe", "localhost:7001"), ("six", "[0::1]:7001")])
        self.register("mail", B)
        self.register("shop", B, vip_address="Shop")
        sync = self.start_sync("both", "--spell", "MAIL")
        copy = self.muster.instances("Größe")[0]
        self.assertEqual((copy["host_name"], copy["address"], copy["vip_address"]), ("localhost", "127.0.0.1", "Größe"))
        self.assertEqual(self.muster.endpoints("six"), ["::1:7001"])
        self.assertEqual((self.other.endpoints("MAIL"), self.other.endpoints("Shop")), ([B], [B]))
        self.outlast_a_lease()
        self.assertEqual(sync.metrics()['muster_sync_writes_total{side="muster"}'], 2)

    def test_a_drain_and_a_weight_of_a_copy_stay_and_do_not_cross(self):
        self.other.put([("orders", A)])
        sync = self.start_sync("both")
        before, name = self.other.entries("orders"), self.muster.instances("orders")[0]["id"]
        self.muster.change("PUT", "orders", name, "/drain", {})
        self.muster.change("PATCH", "orders", name, "/metadata", {"weight": "5"})
        self.outlast_a_lease()
        copy = self.muster.instances("orders")[0]
        self.assertEqual((copy["status"], copy["metadata"]["weight"]), ("OUT_OF_SERVICE", "5"))
        self.assertEqual(self.other.entries("orders"), before)
        self.assertEqual(sync.metrics()['muster_sync_writes_total{side="muster"}'], 1)

    def test_imports_are_removed_although_the_other_registry_is_gone(self):
        self.other.put([("orders", A)])
        self.start_sync("import", lease_s=60).stop()
        cable = self.cable(self.other.ports[0])
        cable.cut()
        self.assertEqual(self.new_sync("import", "--dry-run", ports=[cable.port]).run().returncode, 1)
        self.assertEqual(self.new_sync("import", "--remove", "--dry-run", ports=[cable.port]).run().returncode, 0)
        self.assertEqual(self.muster.endpoints("orders"), [A])
        self.assertEqual(self.new_sync("import", "--remove", ports=[cable.port]).run().returncode, 0)
        self.assertEqual(self.muster.endpoints("orders"), [])

    def test_exports_end_at_the_limit(self):
        self.register("orders", B)
        cable = self.cable(self.muster.port)
        sync = self.start_sync("export", "--unreachable-limit", "1s", muster_port=cable.port, lease_s=60)
        cable.cut()
        self.expect(self.other, "orders")
        self.assertFalse(sync.ready())
        cable.heal()
        self.expect(self.other, "orders", B)


class OutagesOfTheLink(MusterTest):
    """With the default leases."""

    def test_imports_outlast_a_crash_a_stop_and_a_revoked_token(self):
        credentials = Credentials(self.folder)
        tokens = {name: credentials.token(name, "read", "register:*") for name in ("crashes", "stops", "revoked")}
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        self.other.put([(name, endpoint) for name in tokens for endpoint in (A, B)])

        def link(name, *options):
            return self.new_sync("import", "--link", name, "--service", name, *options, lease_s=None, variables={
                "MUSTER_NODES": f"https://127.0.0.1:{self.muster.port}", "MUSTER_TOKEN": tokens[name],
                "MUSTER_CA_FILE": credentials.authority.file})
        syncs = {name: link(name).start() for name in tokens}
        syncs["crashes"].stop(at_once=True)
        syncs["stops"].stop()
        credentials.revoke(tokens["revoked"])
        self.wait(lambda: self.assertFalse(syncs["revoked"].ready()))
        self.muster.register("clock", A, lease={"duration_s": 35})
        self.wait(lambda: self.assertEqual(self.muster.endpoints("clock"), []), 35 + harness.WAIT_S)
        for name in tokens:
            self.assertEqual(self.statuses(name), {A: "UP", B: "UP"}, name)

        self.other.delete("crashes", A)
        link("crashes").start()
        self.expect(self.muster, "crashes", B)
        self.assertEqual(link("stops", "--remove").run().returncode, 0)
        self.assertEqual(self.muster.endpoints("stops"), [])

    def test_nodes_that_may_probe_hide_a_copy_whose_original_crashes_meanwhile(self):
        self.muster = self.enterContext(harness.Muster(config='[crash_detection]\nallow = ["127.0.0.0/8"]\n'))
        servers = [self.enterContext(socket.create_server((f"127.0.0.{number}", 0))) for number in (2, 3)]
        crashes, serves = (":".join(map(str, server.getsockname())) for server in servers)
        self.other.put([("orders", crashes), ("orders", serves)])
        sync = self.start_sync("import", lease_s=None)
        servers[0].settimeout(harness.WAIT_S)
        with servers[0].accept()[0] as probe:  # a refusal counts only after a probe has reached the port
            probe.recv(1)
        sync.stop(at_once=True)
        servers[0].close()
        self.wait(lambda: self.assertEqual(self.statuses("orders"), {crashes: "DOWN", serves: "UP"}))

    def test_copies_with_a_short_lease_get_the_long_one_and_keep_their_drains_and_weights(self):
        self.other.put([("orders", A), ("orders", B)])
        self.start_sync("import", lease_s=30).stop()
        self.muster.change("PUT", "orders", f"muster-sync.test.{A}", "/drain", {})
        self.muster.change("PATCH", "orders", f"muster-sync.test.{B}", "/metadata", {"weight": "5"})
        self.start_sync("import", lease_s=None)
        self.assertCountEqual([(one["lease"]["duration_s"], one["status"], one["metadata"].get("weight"))
                               for one in self.muster.instances("orders")],
                              [(900, "OUT_OF_SERVICE", None), (900, "UP", "5")])

    def test_a_lease_that_the_nodes_shorten_is_not_asked_for_again(self):
        self.muster = self.enterContext(harness.Muster(config="[lease]\nduration_max_s = 120\n"))
        self.other.put([("orders", A)])
        sync = self.start_sync("import", lease_s=None)
        self.outlast_a_lease()
        self.assertEqual(self.muster.instances("orders")[0]["lease"]["duration_s"], 120)
        self.assertEqual(sync.metrics()['muster_sync_writes_total{side="muster"}'], 1)


class OutagesOfTheSource(MusterTest):
    def test_a_copy_gives_way_while_its_port_fails_unless_a_firewall_may_be_the_cause(self):
        """The first trial comes after a minute, and the second half a minute later."""
        ports = {name: self.enterContext(socket.socket()) for name in ("serves", "restarts", "dies", "blocked")}
        for name, port in ports.items():
            port.bind(("127.0.0.1", 0))
            if name in ("serves", "dies"):
                port.listen()
        serves, restarts, dies, blocked = (f"127.0.0.1:{port.getsockname()[1]}" for port in ports.values())
        self.other.put([("orders", serves), ("orders", restarts), ("mail", dies), ("shop", blocked)])
        for service in ("orders", "mail", "shop"):
            self.register(service, A)
        cable = self.cable(self.other.ports[0])
        self.start_sync("both", ports=[cable.port])

        def expect(*idle):
            found = self.statuses("orders") | self.statuses("mail") | self.statuses("shop")
            self.assertEqual(found, {one: "OUT_OF_SERVICE" if one in idle else "UP"
                                     for one in (A, serves, restarts, dies, blocked)})
        cable.cut()
        self.wait(lambda: expect(restarts), 60 + harness.WAIT_S)
        ports["restarts"].listen()
        ports["dies"].close()
        self.wait(lambda: expect(dies), 30 + harness.WAIT_S)
        cable.heal()
        self.wait(expect)
        self.expect(self.other, "mail", A, dies)


class Limits(MusterTest):
    muster_config = "[v1]\nrenew_batch = 7\n[instance]\nservice_name_bytes = 20\n"

    def test_a_refused_entry_is_named_and_small_batches_are_renewed(self):
        self.other.put([("x" * 21, A), *(("orders", each) for each in faults.many(30))])
        sync = self.start_sync("import")
        self.outlast_a_lease()
        self.assertEqual([each["cause"] for each in self.muster.events("orders")], ["registered"] * 30)
        self.assertEqual(sync.output().count(f"skipped {self.other.key('x' * 21, A)}"), 1, sync.output())
        self.assertEqual(sync.metrics()['muster_sync_skipped{side="other"}'], 1)
        self.assertNotIn("in sync", sync.output())
        plan = self.new_sync("import", "--dry-run").run().stdout
        self.assertRegex(plan, f"skipped: {self.other.key('x' * 21, A)}: .*instance.service_name_bytes, which is 20")
        self.other.delete("x" * 21, A)
        self.expect_output(sync, "in sync after")
        self.expect_metric(sync, 'muster_sync_skipped{side="other"}', 0)

    def test_the_plan_names_a_service_that_muster_would_refuse(self):
        self.other.put([("tab\there", A)])
        self.assertRegex(self.new_sync("import", "--dry-run").run().stdout, "skipped: .*control character")

    def test_a_process_that_can_copy_nothing_is_not_ready(self):
        self.other.put([("x" * 21, A)])
        sync = self.launch_sync("both")
        self.expect_output(sync, "not in sync: all entries of the other registry are skipped")
        self.assertFalse(sync.ready())
        self.other.put([("orders", A)])
        sync.wait_ready()


class Nodes(MusterTest):
    def test_with_tls_a_service_without_a_role_does_not_hold_up_the_others(self):
        credentials = Credentials(self.folder)
        token = credentials.token("sync", "read", "register:orders")
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        self.other.put([("mail", A), ("orders", A), ("shop", A)])
        variables = {"MUSTER_NODES": f"https://127.0.0.1:{self.muster.port}", "MUSTER_TOKEN": token,
                     "MUSTER_CA_FILE": credentials.authority.file}
        plan = self.new_sync("import", "--dry-run", variables=variables).run().stdout
        self.assertEqual(re.findall(r"skipped: /services/(\w+)/.*muster says 403", plan), ["mail", "shop"])
        self.assertEqual(self.muster.events("orders"), [])
        sync = self.launch_sync("import", variables=variables)
        self.expect_output(sync, "not in sync: 2 writes refused")
        self.outlast_a_lease()
        self.assertEqual([each["cause"] for each in self.muster.events("orders")], ["registered"])
        self.expect_output(sync, f"skipped {self.other.key('mail', A)}: muster says 403")
        self.assertFalse(sync.ready())
        self.assertNotIn("in sync after", sync.output())
        self.assertNotIn("cannot renew", sync.output())  # refused renewals would delay the others

    def test_a_missing_token_is_named(self):
        credentials = Credentials(self.folder)
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        variables = {"MUSTER_NODES": f"https://127.0.0.1:{self.muster.port}",
                     "MUSTER_CA_FILE": credentials.authority.file}
        absent = str(self.folder / "absent")
        for more, text in (({}, "set MUSTER_TOKEN_FILE"), ({"MUSTER_TOKEN_FILE": absent}, f"_FILE ({absent})")):
            done = self.new_sync("both", "--dry-run", variables={**variables, **more}).run()
            self.assertEqual(done.stderr.count(text), 1, done.stderr)
            self.assertNotRegex(done.stderr, "unreachable|Authorization|token_file")

    def test_files_and_variables_as_editors_and_pipes_deliver_them(self):
        credentials = Credentials(self.folder)
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        authority, saved = Path(credentials.authority.file).read_text(encoding="ascii"), self.folder / "saved.pem"
        sync = self.new_sync("both", "--dry-run", variables={
            "MUSTER_NODES": f'"https://127.0.0.1:{self.muster.port}"\r', "MUSTER_TOKEN": f"'{credentials.admin}'",
            "MUSTER_CA_FILE": "/dev/stdin"})
        done = subprocess.run([harness.sync_program(), *sync.arguments], env=sync.whole_environment(), input=authority,
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        saved.write_bytes(authority.replace("\n", "\r").encode())
        self.assertIn(f"--ca-file ({saved}) ends its lines with CR alone",
                      self.new_sync("both", "--ca-file", str(saved)).run().stderr)

    def test_a_node_that_has_lost_its_state_gets_the_imports_again_and_exports_last_one_lease(self):
        self.fill()
        self.register("gone", C, lease={"interval_s": 3, "duration_s": 10})
        self.start_sync("both", lease_s=60)
        self.muster.restart_without_data()
        self.expect(self.muster, "orders", A)
        self.expect(self.other, "gone")
        self.assertEqual(self.other.endpoints("orders"), [A, B], "B has a longer lease, and may register again")

    def test_exports_outlast_a_restart_together_with_an_empty_cluster_unless_it_has_seen_their_end(self):
        for endpoint in (A, B, C):
            self.register("orders", endpoint)
        first = self.start_sync("both", lease_s=60)
        self.expect(self.other, "orders", A, B, C)
        first.stop(at_once=True)
        self.muster.restart_without_data()
        for endpoint in (B, C):
            self.register("orders", endpoint)
        self.muster.cancel("orders", C)
        self.start_sync("both", lease_s=60)
        self.expect(self.other, "orders", A, B)
        self.muster.cancel("orders", B)
        self.expect(self.other, "orders", A)

    def test_a_process_that_may_not_renew_is_not_ready(self):
        credentials = Credentials(self.folder)
        tokens = credentials.token("writer", "read", "register:orders"), credentials.token("reader", "read")
        self.muster = self.enterContext(harness.Muster(credentials=credentials))
        self.other.put([("orders", A)])
        variables = {"MUSTER_NODES": f"https://127.0.0.1:{self.muster.port}",
                     "MUSTER_CA_FILE": credentials.authority.file}
        self.start_sync("import", variables={**variables, "MUSTER_TOKEN": tokens[0]})
        reader = self.launch_sync("import", variables={**variables, "MUSTER_TOKEN": tokens[1]})
        self.expect_output(reader, "cannot renew")
        self.wait(lambda: self.assertFalse(reader.ready()))

    def test_it_passes_two_nodes_that_hang(self):
        nodes = self.enterContext(Cluster(3))
        self.start_sync("export", muster_port=nodes[0].port, lease_s=60)
        with nodes[0].frozen(), nodes[1].frozen():
            nodes[2].put("/v1/services/orders/instances/b", {"port": 7002})
            self.expect(self.other, "orders", B)

    def test_it_moves_to_another_node_without_rewriting_a_copy(self):
        nodes = self.enterContext(Cluster(3))
        self.other.put([("orders", A)])
        sync = self.start_sync("both", muster_port=nodes[0].port, lease_s=60)
        nodes[1].put("/v1/services/orders/instances/b", {"port": 7002})
        self.expect(self.other, "orders", A, B)
        before = self.other.entries("orders")
        nodes[0].crash()
        self.other.put([("later", A)])
        nodes[1].put("/v1/services/later/instances/b", {"port": 7002})
        self.expect(self.other, "later", A, B)
        self.wait(lambda: self.assertEqual(len(nodes[2].ids("later")), 2))
        self.assertEqual(self.other.entries("orders"), before)
        self.wait(lambda: self.assertTrue(sync.ready()))
