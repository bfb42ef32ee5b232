"""Goal: a copy from another cluster serves callers as its original does, and no fault of the source removes it.
Method: real daemons, with cables between them. Nothing listens at the instances' addresses, and nothing probes them."""
import itertools
import json
import socket
import threading
from urllib.parse import urlencode

import harness

# isort: split
import cluster
import eureka
import http_exchange
from consul_calls import Consul, consul_port
from imports import LEASE_S, OUT, UP, WRITES, ImportTest
from regions import RegionsTest

A, B, C = (f"127.1.0.{number}" for number in range(1, 4))
APIS = ("--nacos-listen", "127.0.0.1:0", "--consul-listen", "127.0.0.1:0")


def nacos(node, method, route, **query):
    with http_exchange.Connection(int(node.wait_for_log(r"\bhttp_port=(\d+)")[1])) as connection:
        reply = connection.exchange(method, f"/nacos/v1/ns/{route}?{urlencode(query)}", {"Connection": "close"})
    assert reply.status == 200, reply.text
    return reply


def without(document, *names):
    """Leaves out these members at every depth, and the mark of a copy."""
    if not isinstance(document, dict):
        return document
    return {key: without(value, *names) for key, value in document.items() if key not in (*names, "muster-origin")}


def views(node, service):
    """What the callers of each API see of the service's only instance, apart from its id and its times."""
    [of_eureka] = node.get(f"/eureka/apps/{service}", accept="application/json").json()["application"]["instance"]
    [of_nacos] = nacos(node, "GET", "instance/list", serviceName=service).json()["hosts"]
    [of_consul] = Consul(consul_port(node)).get(f"health/service/{service}").json()
    return {"eureka": without(of_eureka, "instanceId", "leaseInfo", "lastUpdatedTimestamp", "lastDirtyTimestamp",
                              "actionType", "@class", "nacos-weight", "consul-url"),
            "nacos": without({name: of_nacos[name] for name in ("ip", "port", "weight", "clusterName", "metadata")},
                             "consul-url"),
            "consul": without(of_consul["Service"], "ID", "CreateIndex", "ModifyIndex", "nacos-weight")}


class TwoClusters(ImportTest):
    def setUp(self):
        super().setUp()
        self.source, self.muster = (self.enterContext(harness.Muster(*APIS, config=self.muster_config)) for _ in "ab")

    def link(self, *ports):
        servers = ",".join(f"127.0.0.1:{port}" for port in ports or [self.source.port])
        return self.new_import(self.muster, f"muster://{servers}")

    def register_through_each_api(self):
        self.source.register("both", f"{A}:80", secure_port=443, zone="z1", host_name="both.example", app_group="g",
                             vip_address="Both,alias", metadata={"weight": "300", "a.b": "größe"})
        self.source.register("tls", f"{A}:443", port=None, secure_port=443, disabled_port=80)
        self.source.register("same", "[::1]:443", secure_port=443,
                             data_center={"name": "Amazon",
                                          "metadata": {"availability-zone": "z2", "instance-id": "i"}})
        spring = eureka.a_spring_instance(app="SPRING")
        spring["instance"].update(ipAddr=A, leaseInfo=eureka.lease(200, 600))
        self.assertEqual(self.source.post("/eureka/apps/SPRING", spring).status, 204)
        lasting = {"preserved.heart.beat.timeout": "600000", "preserved.ip.delete.timeout": "600000"}
        for name, fields, metadata in (("Canary", {"weight": 0.25, "clusterName": "z1"}, {"zone": "z1"}),
                                       ("dubbo", {}, {"weight": "7", "zone": "z1"}), ("tuned", {"weight": 3}, {})):
            nacos(self.source, "POST", "instance", serviceName=name, ip=A, port=80, **fields,
                  metadata=json.dumps({**lasting, **metadata}))
        self.source.change("PATCH", "tuned", f"{A}:80", "/metadata", {"weight": "500"})
        Consul(consul_port(self.source)).register("Tagged", Address=A, Port=80, Tags=["v1"], Meta={"a": "b"},
                                                  Weights={"Passing": 3, "Warning": 1})
        return ["both", "tls", "same", "spring", "Canary", "dubbo", "tuned", "Tagged"]

    def test_the_callers_of_each_api_see_the_original_in_its_copy(self):
        services = self.register_through_each_api()
        self.link().start()
        for service in services:
            with self.subTest(service):
                self.assertEqual(views(self.muster, service), views(self.source, service))
        self.muster.change("PATCH", "both", f"muster-sync.test.{A}:80", "/metadata", {"zone": "z9", "weight": "1"})
        self.assertEqual(self.link().start().metrics()[WRITES], 0)

    def test_a_reserve_gets_calls_while_fewer_instances_work_than_its_link_names(self):
        self.source.register("shop", f"{A}:80", metadata={"muster-reserve-below": "9"})
        self.muster.register("shop", f"{B}:80")
        url = f"muster://127.0.0.1:{self.source.port}"
        for value in ("0", "-1", "2.5", "half", "1000000"):
            done = self.new_import(self.muster, url, "--reserve", f"--reserve-below={value}").run()
            self.assertEqual(done.returncode, 2)
            self.assertIn("a number of instances", done.stderr)
        self.new_import(self.muster, url, "--reserve", "--reserve-below", 2).start()
        self.lists(self.muster, "shop", {A: UP, B: UP})
        self.muster.register("shop", f"{C}:80")
        self.lists(self.muster, "shop", {A: OUT, B: UP, C: UP})

    def test_a_copy_has_the_state_of_its_original(self):
        self.link().start()
        for status in ("DOWN", "STARTING", "UNKNOWN", OUT, UP):
            self.source.register("shop", f"{A}:80", status=status)
            self.lists(self.muster, "shop", {A: status})
        source, importer = (Consul(consul_port(node)) for node in (self.source, self.muster))
        source.register("db", Address=A, Port=80, Check={"TTL": "1h"})
        for report, state in (("warn", "warning"), ("pass", "passing"), ("fail", "critical")):
            source.put(f"agent/check/{report}/service:db")
            self.wait(lambda state=state: self.assertEqual(
                [one["Status"] for one in importer.get("health/checks/db").json()] or ["passing"], [state]))
            self.assertEqual(importer.addresses("db"), source.addresses("db"))

    def test_a_flood_leaves_room_and_removes_no_copy(self):
        small = self.enterContext(harness.Muster(config=self.muster_config + "[limits]\ninstances = 100\n"))
        self.source.register("calm", f"{A}:80")
        sync = self.new_import(small, f"muster://127.0.0.1:{self.source.port}").start()
        for port in range(1, 301):
            self.source.register("flood", f"{B}:{port}")
        self.expect_output(sync, "limits.instances is kept for")
        self.source.register("calm", f"{B}:80")
        self.lists(small, "calm", {A: UP, B: UP})
        copies = small.endpoints("flood")
        for port in range(1, 99 - len(copies)):
            small.register("own", f"{C}:{port}")
        self.assertLess(len(copies), 40)
        self.source.change("PUT", "calm", f"{A}:80", "/drain", {})
        self.source.cancel("calm", f"{B}:80")
        self.lists(small, "calm", {A: OUT})
        self.assertEqual(small.endpoints("flood"), copies)
        self.assertTrue(sync.ready())

    def test_after_a_minute_without_its_region_a_copy_gives_way_if_its_port_fails(self):
        serving = self.enterContext(socket.create_server((A, 0)))
        closed = self.enterContext(socket.socket())
        closed.bind((B, 0))
        patient = self.enterContext(harness.Muster(config=self.muster_config))
        for address, port in (serving.getsockname(), closed.getsockname()):
            self.source.register("shop", f"{address}:{port}")
        for node in (self.muster, patient):
            node.register("shop", f"{C}:80")
        wire = self.cable(self.source.port)
        sync = self.link(wire.port).start()
        self.new_import(patient, f"muster://127.0.0.1:{wire.port}", "--unreachable-limit", "1h").start()
        wire.cut()
        self.lacks_source_for(sync, 60)
        self.lists(self.muster, "shop", {A: UP, B: OUT, C: UP})
        self.lists(patient, "shop", {A: UP, B: UP, C: UP})
        wire.heal()
        self.lists(self.muster, "shop", {A: UP, B: UP, C: UP})

    def test_a_consul_service_keeps_its_host_name(self):
        Consul(consul_port(self.source)).register("named", Address="localhost", Port=80)
        self.link().start()
        self.wait(lambda: self.assertEqual(Consul(consul_port(self.muster)).addresses("named"), ["localhost"]))

    def test_a_copy_does_not_attract_the_callers_of_another_service(self):
        def has(vip_address):
            self.wait(lambda: self.assertEqual(self.muster.instances("shop")[0]["vip_address"], vip_address))
        self.source.register("shop", f"{A}:80", vip_address="Shop,pay,money")
        self.muster.register("pay", f"{B}:80")
        self.link().start()
        has("Shop,money")
        self.muster.register("bank", f"{C}:80", vip_address="money")
        has("Shop")
        self.assertEqual(self.link().start().metrics()[WRITES], 0)
        self.muster.cancel("pay", f"{B}:80")
        has("Shop,pay")

    def test_a_source_that_restarts_empty_loses_only_what_does_not_return(self):
        self.source.register("shop", f"{A}:80")
        sync = self.link().start()
        self.source.register("shop", f"{B}:80", lease={"duration_s": LEASE_S, "interval_s": 3})
        self.lists(self.muster, "shop", {A: UP, B: UP})
        self.source.restart_without_data()
        self.source.register("shop", f"{C}:80")
        self.lists(self.muster, "shop", {A: UP, C: UP})
        sync.stop()
        self.source.cancel("shop", f"{C}:80")
        self.link().start()
        self.lists(self.muster, "shop", {A: UP})
        self.was_always_up(self.muster, "shop", A)

    def test_an_isolated_source_removes_only_what_is_deregistered(self):
        def register(node, address):
            body = {"address": address, "port": 80, "lease": {"duration_s": 600}}
            self.assertEqual(node.put(f"/v1/services/shop/instances/{address}", body).status, 201)
        nodes = self.enterContext(cluster.Cluster(config=self.muster_config))
        register(nodes[1], A)
        register(nodes[0], B)
        nodes.wait_equal()
        wire = self.cable(nodes[0].port)
        sync = self.link(wire.port).start()
        with nodes[1].frozen(), nodes[2].frozen():
            self.expect_output(sync, "isolated")
            nodes[0].delete(f"/v1/services/shop/instances/{B}")
            register(nodes[0], C)
            self.lists(self.muster, "shop", {A: UP, C: UP})
            self.lacks_source_for(sync, LEASE_S + 2)
        self.wait(lambda: self.assertTrue(sync.ready()))
        wire.cut()
        self.lacks_source_for(sync, 3)  # it does not go to the nodes that the source advertises
        self.was_always_up(self.muster, "shop", A)


class ThreeRegions(RegionsTest):
    def test_the_token_of_one_cluster_is_not_sent_to_the_other(self):
        """The source is the link's own cluster, which would accept it."""
        done = self.new_import(self.east, f"muster://127.0.0.1:{self.east.port}", "--dry-run", "--ca-file",
                               self.east.credentials.authority.file, variables=self.east.variables()).run()
        self.assertEqual(done.returncode, 1)
        self.assertIn("--password-file", done.stderr)

    def test_two_links_without_their_sources_do_not_give_way_to_each_other(self):
        for region, address in zip(self.regions, (A, B, C), strict=True):
            region.register("shared-a", f"{address}:80")
        links = [self.join(self.east, source, "--unreachable-limit", "1") for source in (self.west, self.north)]
        for link in links:
            link.wire.cut()
        self.lists(self.east, "shared-a", {A: UP, B: OUT, C: OUT})
        self.east.cancel("shared-a", f"{A}:80")
        self.lists(self.east, "shared-a", {B: UP, C: UP})
        links[0].wire.heal()
        self.lists(self.east, "shared-a", {B: UP, C: OUT})

    def run_instances(self, region, numbers, lease_s):
        """Registers them, and renews them until the test ends."""
        keys = [{"service": f"shared-{one % 100}", "id": f"127.2.{one // 250}.{one % 250 + 1}"} for one in numbers]
        ended = threading.Event()

        def renew():
            while not ended.wait(lease_s / 4):
                for at in range(0, len(keys), 1000):
                    region.post("/v1/renew", {"instances": keys[at:at + 1000]})
        renewer = threading.Thread(target=renew)
        renewer.start()
        self.addCleanup(renewer.join)
        self.addCleanup(ended.set)
        with region.connect() as connection:
            for key in keys:
                body = {"address": key["id"], "port": 80, "zone": region.name,
                        "lease": {"duration_s": lease_s, "interval_s": lease_s // 3}}
                reply = connection.exchange("PUT", "/v1/services/{service}/instances/{id}".format(**key), {}, body)
                self.assertEqual(reply.status, 201, reply.text)

    def test_ten_thousand_instances_outlast_a_cut_that_is_longer_than_every_lease(self):
        size, lease_s = 10_000, 30
        for number, region in enumerate(self.regions):
            self.run_instances(region, range(number, size, 3), lease_s)
        self.west.register("private", f"{A}:80")
        for address in (A, B):
            self.west.register("shared-moving", f"{address}:80")
        links = {pair: self.join(*pair, lease_s=lease_s) for pair in itertools.permutations(self.regions, 2)}
        cut = [links[self.east, self.west], links[self.west, self.east]]
        writes = sum(link.metrics()[WRITES] for link in cut)
        for link in cut:
            link.wire.cut()
        self.west.cancel("shared-moving", f"{A}:80")
        self.west.change("PUT", "shared-moving", f"{B}:80", "/drain", {})
        self.west.register("shared-moving", f"{C}:80")
        self.lists(self.north, "shared-moving", {B: OUT, C: UP})
        self.lacks_source_for(cut[0], lease_s + 5)
        self.lists(self.east, "shared-moving", {A: UP, B: UP})  # north's copies are not copied
        for link in cut:
            link.wire.heal()
        self.lists(self.east, "shared-moving", {B: OUT, C: UP})
        self.wait(lambda: self.assertTrue(all(link.ready() for link in cut)))
        self.wait(lambda: self.assertEqual(sum(link.metrics()[WRITES] for link in cut), writes + 3))
        for region in self.regions:
            statuses = [one["status"] for number in range(100) for one in region.instances(f"shared-{number}")]
            self.assertEqual((len(statuses), set(statuses)), (size, {UP}))
        self.assertEqual(self.east.instances("private"), [])
