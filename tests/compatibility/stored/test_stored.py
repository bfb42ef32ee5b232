#!/usr/bin/env python3
"""Goal: what a release stored opens whole, whatever today's rules and limits say about new input.
Method: start the daemon on a copy of each directory in releases/, and compare what it shows with what the release
showed. The age of the files does not matter: leases and tombstones begin again at a start, and no drain has an end."""
import itertools
import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "functional")]

import edge_names
import eureka
import killed
import musterd
import nacos_port
import own_network
import recordings
import since_0_2
import snapshot_file
import strict
from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from edge_names import eureka_path, native_instances, native_path, quoted
from event_stream import Watcher
from recordings import RELEASES, within
from release_table import for_releases, since

# Nothing listens on the recorded ports.
NO_PROBES = "[crash_detection]\nenabled = false\n"
LOWEST_LIMITS = """[instance]
service_name_bytes = 1
instance_id_bytes = 1
field_bytes = 16
metadata_entries = 0
metadata_key_bytes = 1
metadata_value_bytes = 0
metadata_bytes = 0
[limits]
instances = 1
services = 1
orphaned_overrides = 0
metadata_override_entries = 0
metadata_override_bytes = 0
[v1]
reason_bytes = 1
"""
RESET_BY_A_START = ("registered_at", "updated_at", "up_since")


class Stored:
    """A copy of the directory that a clean stop has left."""

    release, limits = None, ""
    maxDiff = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()), "copy")
        shutil.copytree(RELEASES / self.release, self.folder)
        self.shown = json.loads((self.folder / "shown.json").read_text(encoding="ascii"))
        self.instances = {(one["service"], one["id"]): {name: one[name] for name in one if name not in RESET_BY_A_START}
                          for one in self.shown["instances"]}
        for one in self.instances.values():
            one["lease"]["state"] = "ok"  # a start begins a new lease

    def start(self, config=""):
        daemon = musterd.Daemon(config=NO_PROBES + self.limits + config, data_dir=str(self.folder / "data"))
        return self.enterContext(daemon)

    def expect(self, reply, status, what=""):
        self.assertEqual(reply.status, status, f"{what!r}: {reply.raw[:300]!r}")
        return reply

    def assert_instances(self, found):
        self.assertCountEqual(found, self.instances)
        for key, recorded in self.instances.items():
            self.assertEqual(within(found[key], recorded), recorded)

    def assert_whole(self, daemon):
        self.assert_instances(native_instances(daemon))
        self.assertCountEqual(daemon.get("/v1/overrides").json()["overrides"], self.shown["overrides"])
        self.assertIn(f"\nmuster_tombstones {len(self.shown['cancelled'])}\n", daemon.get("/metrics").text)
        self.assertEqual(list(self.folder.glob("data/*.damaged")), [])


@for_releases(since())
class WithDefaultLimits(Stored):
    def test_all_is_there_also_after_the_next_snapshot(self):
        daemon = self.start()
        self.assert_whole(daemon)
        node = daemon.get("/v1/peers").json()
        self.assertEqual(node["node"], self.shown["node"])
        self.assertGreater(node["boot"], self.shown["boot"])
        recorded = min(self.folder.glob("data/snapshot-*"))
        daemon.stop()
        recorded.unlink()
        self.assert_whole(self.start())

    def test_every_list_can_be_read(self):
        daemon = self.start()
        apps = strict.whole_registry(daemon)
        self.assertCountEqual([(name, strict.id_of(one), one["status"]) for name in apps for one in apps[name]],
                              [(key[0].upper(), key[1], one["status"]) for key, one in self.instances.items()])
        for key in self.instances:
            strict.decode(daemon.get(eureka_path(*key), accept="application/xml"))
            self.assertEqual(self.expect(daemon.get(native_path(*key)), 200, key).json()["id"], key[1])
        with Watcher(daemon.port) as watcher:
            watcher.synced()
            self.assertCountEqual(watcher.instances, self.instances)

    def test_every_instance_renews(self):
        daemon = self.start()
        for key in self.instances:
            self.expect(daemon.put(native_path(*key) + "/renew"), 204, key)
            self.expect(daemon.put(eureka_path(*key)), 200, key)
        batch = {"instances": [{"service": service, "id": instance_id} for service, instance_id in self.instances]}
        results = self.expect(daemon.post("/v1/renew", batch), 200).json()["results"]
        self.assertEqual([one["result"] for one in results], ["renewed"] * len(self.instances))

    def cancel_each(self, path_of, status):
        daemon = self.start()
        # An id that is taken for another one would cancel that instead. So the longer ones go first.
        left = sorted(self.instances, key=lambda key: len(key[1]))
        self.assertCountEqual(native_instances(daemon), left)
        while left:
            key = left.pop()
            self.expect(daemon.delete(path_of(*key)), status, key)
            reply = daemon.get(f"/v1/services/{quoted(key[0])}")
            listed = [(key[0], one["id"]) for one in reply.json().get("instances", [])]
            self.assertCountEqual(listed, [one for one in left if one[0] == key[0]], key)
        self.assertEqual(strict.whole_registry(daemon), {})  # the delta now lists each removal

    def test_the_native_api_cancels_each_instance_and_no_other(self):
        self.cancel_each(native_path, 204)

    def test_the_eureka_api_cancels_each_instance_and_no_other(self):
        self.cancel_each(eureka_path, 200)


@for_releases(since())
class WithLowestLimits(WithDefaultLimits):
    limits = LOWEST_LIMITS


@for_releases(since())
class FurtherUse(Stored):
    def test_further_writes_survive_a_kill_beside_what_the_release_stored(self):
        daemon = self.start()
        killed.register(daemon, "new")
        self.expect(daemon.put(native_path("orders", "plain") + "/drain", {}), 200)
        daemon.kill()
        daemon = self.start()
        found = native_instances(daemon)
        self.assertEqual(found.pop(("db", "new"))["status"], "UP")
        self.assertEqual(found.pop(("orders", "plain"))["status"], "OUT_OF_SERVICE")
        del self.instances["orders", "plain"]
        self.assert_instances(found)
        self.assertCountEqual(daemon.get("/v1/overrides").json()["overrides"], self.shown["overrides"])

    def test_tombstones_and_orphaned_drains_still_act(self):
        daemon = self.start()
        incarnation, = (one[2] for one in self.shown["cancelled"] if one[:2] == ["orders", "cancelled"])
        self.expect(daemon.put(native_path("orders", "cancelled"), {"incarnation": incarnation}), 410)
        again = self.expect(daemon.put(native_path("orders", "orphaned"), {}), 201)
        self.assertEqual(again.json()["status"], "OUT_OF_SERVICE")

    def test_a_record_that_cannot_be_used_costs_only_itself(self):
        snapshot, = self.folder.glob("data/snapshot-*")
        snapshot_file.replace(snapshot, b"e-spoilt", b"e-spo\xff\xfft")  # no release accepted invalid UTF-8
        spoilt = snapshot.read_bytes()
        del self.instances["billing", "e-spoilt"]
        daemon = self.start()
        self.assert_instances(native_instances(daemon))
        daemon.wait_for_log("unusable")
        self.assertIn('\nmuster_unusable_records_total{source="snapshot"} 1\n', daemon.get("/metrics").text)
        daemon.stop()
        self.assertEqual(Path(f"{snapshot}.damaged").read_bytes(), spoilt)
        self.assert_instances(native_instances(self.start()))


@for_releases(since()[:1])
class FirstRelease(Stored):
    def test_it_has_the_names_that_only_it_accepted(self):
        self.assertLessEqual({*edge_names.NOT_FOR_PATHS, *edge_names.NOT_FOR_XML, ("texts", "zone")},
                             set(self.instances))

    def test_new_instances_cannot_have_these_names(self):
        daemon = self.start()
        for service, instance_id in edge_names.NOT_FOR_PATHS + edge_names.NOT_FOR_XML:
            key = (service, "new") if service in (".", "..") else ("new", instance_id)
            self.expect(daemon.put(native_path(*key), {}), 400, key)
            body = eureka.an_instance(*key, ipAddr="127.0.0.1")
            self.expect(daemon.post(f"/eureka/apps/{quoted(key[0])}", body), 400, key)
        self.expect(daemon.put(native_path("new", "i"), {"zone": "a\uffff"}), 400)
        self.assert_whole(daemon)

    def test_eureka_clients_renew_without_encoding_where_the_path_has_no_other_meaning(self):
        daemon = self.start()
        for instance_id in ("a/../b", "a/./b", "../a", "a\\..\\b", ".", ".."):
            self.expect(daemon.put(f"/eureka/apps/ODD/{instance_id}"), 200, instance_id)
            shown = daemon.get(f"/eureka/apps/ODD/{instance_id}", accept="application/json")
            self.assertEqual(strict.id_of(strict.decode(shown)), instance_id)


@for_releases(since()[1:])
class SinceSecondRelease(Stored):
    def test_it_has_the_wider_service_names(self):
        self.assertLessEqual({(service.upper(), one) for service, one in edge_names.WIDER_SERVICES},
                             {(service.upper(), one) for service, one in self.instances})

    def test_its_token_works_and_its_audit_log_goes_on(self):
        log = self.folder / "audit.log"
        before = log.read_bytes()
        daemon = self.start(f'[access]\ntokens_file = "{self.folder}/tokens"\n[audit]\nfile = "{log}"\n')
        path = native_path("orders", "plain")
        self.expect(daemon.delete(path), 401)
        self.expect(daemon.delete(path, authorization=f"Bearer {self.shown['token']}"), 204)
        daemon.stop()
        self.assertTrue(log.read_bytes().startswith(before))
        lines = [json.loads(line) for line in log.read_bytes().splitlines()]
        old, new = (next(one for one in lines if one.get("action") == "cancel" and one["id"] == instance_id)
                    for instance_id in ("cancelled", "plain"))
        self.assertEqual(within(new, old), {**old, "id": "plain", "at": new["at"]})

    def test_a_watcher_resumes_with_its_cursor(self):
        daemon = self.start()
        with Watcher(daemon.port) as watcher:
            # The cursor is from just before the cancels.
            watcher.cursor = self.shown["cursor"]
            watcher.instances = {**self.instances, **{tuple(one[:2]): {} for one in self.shown["cancelled"]}}
            watcher.open(daemon.port)
            self.assertEqual(watcher.synced(), ["change"] * len(self.shown["cancelled"]) + ["synced"])
            self.assertCountEqual(watcher.instances, self.instances)


@for_releases(since("0.2.0"))
class ExtensionsAndNacos(Stored):
    def test_extensions_and_the_names_of_nacos_show_as_before_also_after_the_next_snapshot(self):
        recorded, = self.folder.glob("data/snapshot-*")
        since_0_2.check_extensions(recorded)
        for _ in range(2):
            daemon = self.start(nacos_port.CONFIG)
            for name, found in since_0_2.shown(daemon).items():
                self.assertEqual(within(found, self.shown[name]), self.shown[name])
            instances = native_instances(daemon)
            for one in self.shown["instances"]:
                times = {name: one[name] for name in ("registered_at", "up_since")}
                self.assertEqual(within(instances[one["service"], one["id"]], times), times, one["id"])
            daemon.stop()
            recorded.unlink(missing_ok=True)
        since_0_2.check_extensions(max(self.folder.glob("data/snapshot-*")))

    def test_an_undone_override_lets_the_next_registration_through(self):
        daemon = self.start()
        metadata = {"weight": "70", "note": "cold"}
        reply = self.expect(daemon.put(native_path("marks", "undone"), {"metadata": metadata}), 200)
        self.assertEqual(reply.json()["metadata"], metadata)

    def test_a_cancel_through_a_gateway_is_not_final(self):
        incarnation, = (one[2] for one in self.shown["cancelled"] if one[0] == "java")
        self.expect(self.start().put(native_path("java", "cancelled"), {"incarnation": incarnation}), 201)

    def test_what_nacos_has_set_outlasts_a_registration_and_ends_with_an_update(self):
        daemon = self.start(nacos_port.CONFIG)

        def after(*methods):
            for method, port in itertools.product(methods, (4, 5)):
                host = {"serviceName": "Shop", "ip": since_0_2.ELSEWHERE, "port": port}
                self.expect(nacos_port.request(daemon, method, nacos_port.INSTANCE, host), 200)
            hosts = [one for one in since_0_2.shown(daemon)["nacos"] if one["port"] in (4, 5)]
            return {one["port"]: one["weight"] for one in hosts}
        self.assertEqual(after("POST"), {5: 0.5})
        # The weight outlasts the instance, as in Nacos. So does the mark that disables it, but 0.2.0 disabled with an
        # override, which a cancel ends.
        self.assertEqual(after("DELETE", "POST"), {5: 0.5} if self.release in since("0.3.0") else {4: 1, 5: 0.5})
        self.assertEqual(after("PUT"), {4: 1, 5: 1})


class Killed:
    """A copy of the directory that SIGKILL has left."""

    release = None
    maxDiff = None

    def setUp(self):
        recorded = RELEASES / self.release / "killed"
        self.data = Path(self.enterContext(tempfile.TemporaryDirectory()), "data")
        # The copy gets today's date, since a retirement ends a day after its file was written.
        shutil.copytree(recorded / "data", self.data, copy_function=shutil.copy)
        self.shown = json.loads((recorded / "shown.json").read_text(encoding="ascii"))
        # Nobody is shown the query of a Consul check. The test of the resumed check finds it in the node's request.
        for one in self.shown["instances"]:
            if "consul-id" in one["metadata"] and "?" in one["check"].get("path", ""):
                one["check"]["path"] = one["check"]["path"].partition("?")[0] + "?***"

    def start(self, config="", **environment):
        config = NO_PROBES + killed.CONFIG + config
        return self.enterContext(musterd.Daemon(config=config, data_dir=str(self.data), environment=environment))

    def assert_whole(self, daemon):
        for name, found in killed.shown(daemon).items():
            self.assertEqual(within(found, self.shown[name]), self.shown[name], name)
        self.assertEqual(list(self.data.rglob("*.damaged*")), [])


@for_releases(since("0.3.0"))
class AfterAKill(Killed):
    def test_all_is_there_also_after_another_kill_and_after_a_stop(self):
        for end in (musterd.Daemon.kill, musterd.Daemon.stop):
            daemon = self.start()
            self.assert_whole(daemon)
            killed.register(daemon, "new")
            self.assertEqual(daemon.delete(native_path("db", "new")).status, 204)
            end(daemon)
        self.assert_whole(self.start())

    def test_all_is_there_with_the_lowest_limits(self):
        # The Nacos API also limits the name that a reader asks for.
        limits = LOWEST_LIMITS.replace("service_name_bytes = 1", "service_name_bytes = 5")
        self.assert_whole(self.start(limits.replace("[limits]\n", "[limits]\nchecked_instances = 1\n")))

    def test_the_snapshot_alone_lacks_the_last_changes(self):
        shutil.rmtree(self.data / "checked")
        found = native_instances(self.start())
        self.assertNotIn(("db", "none-late"), found)
        self.assertEqual([found["db", name]["status"] for name in ("cancelled", "drained")], ["UP", "UP"])

    def test_retirements_hold_also_after_the_next_snapshot(self):
        # A node misses a service only for a day, so its clock goes back to a minute after the kill.
        clock = recordings.clock_at(self.shown["killed_at_s"] + 60)
        for _ in range(2):
            daemon = self.start(**clock)
            self.assertEqual(killed.retirements(daemon), self.shown["retirements"])
            daemon.stop()

    def test_clients_of_consul_go_on_with_their_ids(self):
        consul = Consul(consul_port(self.start()))
        self.assertEqual(consul.addresses("Cart"), [])
        for suffix in ("early", "late"):
            consul.put(f"agent/check/pass/alive-{suffix}")
            consul.put(f"agent/service/maintenance/maintained-{suffix}?enable=false")
            consul.put(f"agent/service/deregister/critical-{suffix}")
        self.assertEqual(consul.addresses("Cart"), ["127.0.0.1"] * 2 + [since_0_2.ELSEWHERE] * 2)
        self.assertEqual(set(consul.states("Cart").values()), {"passing"})

    def test_a_check_resumes_with_its_request(self):
        recorded, = (one for one in self.shown["instances"] if one["service"] == "resumed")
        self.assertEqual(recorded["status"], "DOWN")
        target = HttpTarget(address=killed.RESUMED_ADDRESS)
        target.port = recorded["check"]["port"]
        self.enterContext(target)
        daemon = self.start(f'[checks]\nallow = ["{target.address}/32"]\n')
        path = native_path("resumed", recorded["id"])
        musterd.eventually(30, lambda: self.assertEqual(daemon.get(path).json()["status"], "UP"), "a pass")
        self.assertRegex(target.requests[0], rb"(?s)^HEAD /health\?a=b .*\r\nX-Check: a b\r\n")


@for_releases(["b2b2a185"])
class FilesBeforeTheDatabase(Killed):
    def test_its_files_go_only_when_the_database_has_their_content(self):
        daemon = self.start()
        musterd.eventually(10, lambda: self.assertEqual(list(self.data.glob("checked/snapshot-*")), []), "the import")
        daemon.kill()
        self.assert_whole(self.start())


@for_releases(since("0.4.0"))
class DatabaseAndBackup(Killed):
    def test_the_database_alone_has_all_instances(self):
        self.assertGreater((self.data / "checked" / "durable.db-wal").stat().st_size, 0)
        for snapshot in self.data.glob("snapshot-*"):
            snapshot.unlink()
        self.assert_whole(self.start())

    def test_its_backup_is_valid_and_restores_all_into_an_empty_directory(self):
        # As in setUp(), the copy gets today's date.
        backup = shutil.copy(RELEASES / self.release / "killed" / "backup", self.data.parent)
        self.assertRegex(recordings.snapshot_command("inspect", backup),
                         rf"\nchecked instances +{len(self.shown['instances'])}\n")
        shutil.rmtree(self.data)
        self.data.mkdir()
        recordings.snapshot_command("restore", backup, "--data-dir", self.data)
        daemon = self.start(**recordings.clock_at(self.shown["killed_at_s"] + 60))
        self.assert_whole(daemon)
        self.assertEqual(killed.retirements(daemon), self.shown["retirements"])

    def test_its_backup_undoes_what_todays_daemon_has_written(self):
        daemon = self.start()
        killed.register(daemon, "new")
        self.assertEqual(daemon.delete(native_path("db", "drained")).status, 204)
        daemon.kill()
        recordings.snapshot_command("restore", RELEASES / self.release / "killed" / "backup", "--data-dir", self.data)
        self.assert_whole(self.start())


class Recordings(unittest.TestCase):
    def test_each_is_of_a_release_and_so_is_tested(self):
        self.assertCountEqual([path.name for path in RELEASES.iterdir()], since())


if __name__ == "__main__":
    own_network.enter()
    musterd.main()
