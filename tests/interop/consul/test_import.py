"""Goal: `muster-sync import consul://` copies instances whole, and deletes a copy only on evidence.
Method: a real Consul, whose connections, data and permissions the tests take away."""
import os
import random
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "sync"))

import harness
from consul_calls import Consul, consul_port
from consul_servers import ConsulServer
from credentials import Authority

PASSING = {"TTL": "1h", "Status": "passing"}
REACHABLE, SKIPPED = 'muster_sync_reachable{side="other"}', 'muster_sync_skipped{side="other"}'


class Source(ConsulServer):
    layout, needs_a_pattern = "catalog", False

    def url(self, ports):
        return "consul://" + ",".join(f"127.0.0.1:{port}" for port in ports)

    def add(self, name, number, **fields):
        self.api.register(name, **{"ID": f"{name}-{number}", "Address": f"192.0.2.{number}", "Port": 80, **fields})

    def remove(self, name, number):
        self.api.put(f"agent/service/deregister/{name}-{number}")


class ImportTest(harness.SyncTest):
    muster_config = harness.SyncTest.muster_config + '[consul]\nlisten = "127.0.0.1:0"\n'

    def make_other(self):
        return Source(self.enterContext(tempfile.TemporaryDirectory()))

    def new_sync(self, *options, ports=None, **named):
        return super().new_sync(*options, ports=ports or [self.other.port], **named)

    def up(self, service):
        return sorted(int(one["address"].split(".")[3]) for one in self.muster.instances(service)
                      if one["status"] == "UP")

    def expect_up(self, service, *numbers):
        self.wait(lambda: self.assertEqual(self.up(service), sorted(numbers)))

    def expect_metric(self, sync, name, value):
        self.wait(lambda: self.assertEqual(sync.metrics()[name], value))

    def removals(self, service):
        return [one for one in self.muster.events(service) if one["new_status"] is None]


class Copies(ImportTest):
    def test_readers_get_from_muster_what_they_get_from_consul(self):
        self.other.add("Shop", 1, Tags=["a=b,c", "é"], Meta={"secure": "true"}, Weights={"Passing": 3, "Warning": 1},
                       TaggedAddresses={"grpc": {"Address": "grpc://192.0.2.1:9", "Port": 9}})
        self.other.api.register("local", Port=81)
        self.start_sync("import")
        (theirs,), (ours,) = ([one["Service"] for one in api.get("health/service/shop?passing").json()]
                              for api in (self.other.api, Consul(consul_port(self.muster))))
        for key in "Service", "Address", "Port", "Tags":
            self.assertEqual(ours[key], theirs[key])
        self.assertEqual((ours["Weights"]["Passing"], ours["TaggedAddresses"], ours["Meta"]["secure"]),
                         (3, {"grpc": theirs["TaggedAddresses"]["grpc"]}, "true"))
        self.assertEqual([(one["port"], one["secure_port"]) for one in self.muster.instances("shop")], [(None, 80)])
        self.assertEqual((self.muster.endpoints("local"), self.muster.endpoints("consul")), (["127.0.0.1:81"], []))

    def test_the_tag_for_tls_and_large_weights_survive(self):
        for number, weight in (1, 1000), (2, 100):
            self.other.add("shop", number, Tags=["secure=true"], Weights={"Passing": weight, "Warning": 1})
        self.start_sync("import")
        self.assertEqual([one["secure_port"] for one in self.muster.instances("shop")], [80, 80])
        listed = Consul(consul_port(self.muster)).get("catalog/service/shop").json()
        self.assertEqual([one["ServiceWeights"]["Passing"] for one in listed], [1000, 100])

    def test_a_url_as_the_address_survives(self):
        self.other.add("shop", 1, Address="https://192.0.2.1")
        self.start_sync("import")
        copy, = self.muster.instances("shop")
        self.assertEqual((copy["address"], copy["secure_port"]), ("192.0.2.1", 80))
        self.assertEqual(Consul(consul_port(self.muster)).addresses("shop"), ["https://192.0.2.1"])

    def test_copies_follow_checks_maintenance_and_registrations(self):
        self.other.add("web", 1, Check=PASSING)
        self.other.add("web", 2, Check={"TTL": "1h"})
        self.start_sync("import")
        self.assertEqual(self.up("web"), [1])
        for path, numbers in [("check/warn/service:web-2", [1, 2]), ("check/fail/service:web-1", [2]),
                              ("service/maintenance/web-2?enable=true", []),
                              ("service/maintenance/web-2?enable=false", [2]),
                              ("maintenance?enable=true", []), ("maintenance?enable=false", [2])]:
            self.other.api.put("agent/" + path)
            self.expect_up("web", *numbers)
        self.other.add("web", 3)
        self.other.add("new", 4)
        self.expect_up("web", 2, 3)
        self.expect_up("new", 4)
        self.other.remove("new", 4)
        self.expect(self.muster, "new")
        Consul(consul_port(self.muster)).register("web", Address="192.0.2.3", Port=80)
        self.wait(lambda: self.assertEqual([one["id"] for one in self.muster.instances("web") if "2.3" in one["id"]],
                                           ["web@192.0.2.3"]))

    def test_an_instance_that_takes_another_name_leaves_its_old_service(self):
        for name, number in ("web", 1), ("web", 2), ("zoo", 3):
            self.other.add(name, number)
        self.start_sync("import")
        self.other.add("zoo", 2, ID="web-2")
        self.expect_up("zoo", 2, 3)
        self.expect_up("web", 1)

    def test_services_that_cannot_be_copied_harm_no_others(self):
        self.other.add("/api", 1, ID="api-1")
        self.other.add("big", 2, Tags=[f"{number}{'x' * 90}" for number in range(60)])
        self.other.add("web", 3)
        sync = self.start_sync("import")
        self.expect_up("web", 3)
        self.expect_output(sync, "cannot show a service with this name")
        self.expect_metric(sync, SKIPPED, 2)
        self.other.remove("api", 1)
        self.expect_metric(sync, SKIPPED, 1)
        self.assertEqual(Consul(consul_port(self.muster)).get("health/service/unknown").status, 200)

    def test_what_is_not_copied_shows_with_its_reason(self):
        self.other.add("web", 1, Connect={"SidecarService": {}})
        self.other.add("portless", 2, Port=0)
        plan = self.new_sync("import", "--dry-run").run().stdout
        self.assertRegex(plan, r"create +web +192\.0\.2\.1:80")
        self.assertRegex(plan, r"skipped: /catalog/web-sidecar-proxy/.*mesh")
        self.assertRegex(plan, r"skipped: /catalog/portless/.*port")
        self.assertEqual(self.muster.instances("web"), [])
        sync = self.start_sync("import")
        self.expect_output(sync, "copied all but 2 skipped")
        self.expect_metric(sync, SKIPPED, 2)
        for words, why in (["both"], "must be import"), (["import", "--user", "a"], "has no users"):
            self.assertIn(why, self.new_sync(*words).run().stderr)


class Faults(ImportTest):
    def test_copies_outlast_a_consul_that_has_lost_its_data(self):
        for number in 1, 2:
            self.other.add("web", number)
        sync = self.start_sync("import", lease_s=15)
        self.other.stop(at_once=True)
        self.expect_metric(sync, REACHABLE, 0)
        self.assertFalse(sync.ready())
        shutil.rmtree(self.other.directory / "data")
        self.other.start()
        self.other.add("web", 1)
        self.expect_output(sync, "has lost its data")
        self.assertEqual(self.up("web"), [1, 2])
        self.expect_up("web", 1)
        self.assertEqual([one["address"] for one in self.removals("web")], ["192.0.2.2"])

    def test_no_copy_of_a_healthy_instance_is_missing_during_random_faults(self):
        seed = int(os.environ.get("SEED", "1"))
        chance, wanted = random.Random(seed), set()
        cables = [self.cable(self.other.port) for _ in range(2)]
        to_muster = self.cable(self.muster.port)
        self.other.add("steady", 1, Check=PASSING)
        options = {"ports": [cable.port for cable in cables], "muster_port": to_muster.port, "lease_s": 60}
        sync = self.start_sync("import", **options)
        for _ in range(12):
            cut = chance.sample([*cables, to_muster], chance.randint(0, 3))
            for cable in cut:
                cable.cut()
            number = chance.randint(1, 4)
            wanted ^= {number}
            (self.other.add if number in wanted else self.other.remove)("web", number)
            if chance.random() < 0.3:
                sync.stop(at_once=True)
                sync = self.launch_sync("import", **options)
            for cable in cut:
                if cable is to_muster or cable is cables[number % 2]:
                    cable.heal()
            self.expect_up("web", *wanted)
            for cable in cut:
                cable.heal()
        self.assertEqual(len(self.muster.events("steady")), 1, f"seed {seed}")


class Secured(ImportTest):
    def make_other(self):
        self.authority = Authority(self.folder)
        certificate, key = self.authority.issue("consul")
        settings = {"cert_file": str(certificate), "key_file": str(key), "primary_datacenter": "dc1",
                    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": "all", "agent": "all"}}}
        return Source(self.folder / "consul", settings=settings, token="all", tls=self.authority.context())

    def test_what_the_token_may_not_read_keeps_its_copies(self):
        api = self.other.api
        rules = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } '
        policy = api.put("acl/policy", {"Name": "sync", "Rules": rules}).json()["ID"]
        token = api.put("acl/token", {"Policies": [{"ID": policy}]}).json()["SecretID"]

        def allow(text):
            api.put(f"acl/policy/{policy}", {"Name": "sync", "Rules": text})

        def launch(**variables):
            return self.launch_sync("import", "--ca-file", str(self.authority.file), variables=variables, lease_s=60)
        self.other.add("web", 1)
        self.other.add("db", 1)
        sync = launch(SYNC_PASSWORD="wrong")
        self.expect_output(sync, "check the token")
        sync.stop()
        sync = launch(SYNC_PASSWORD=token).wait_ready()
        allow(rules + 'service "db" { policy = "deny" }')
        self.other.add("web", 2)
        self.expect_up("web", 1, 2)
        self.expect_output(sync, "/catalog/db/server/db-1 may not be read")
        self.assertFalse(sync.ready())
        allow(rules)
        self.other.remove("web", 2)
        self.expect_up("web", 1)
        self.wait(lambda: self.assertTrue(sync.ready()))
        self.assertNotIn(token, sync.output())

        sync.stop()
        allow(rules + 'node "server" { policy = "deny" }')
        sync = launch(SYNC_PASSWORD=token)
        self.expect_output(sync, "/catalog/db may not be read")
        self.assertFalse(sync.ready())

        sync.stop()
        sync = launch()  # Consul shows nothing to a client without a token, and reports no error
        self.expect_output(sync, "/catalog/* may not be read")
        self.assertEqual((self.up("web"), self.up("db"), self.removals("db"), sync.ready()), ([1], [1], [], False))


if __name__ == "__main__":
    unittest.main(verbosity=2)
