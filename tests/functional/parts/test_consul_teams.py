#!/usr/bin/env python3
"""Goal: what one team stores with its instances does not reach another team, even through an administrator's request.
Method: one node, with tokens for two teams and an administrator."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
import secured  # also adds tests/support to the path
from consul_calls import Consul, consul_port
from test_consul import CONFIG

HOST = "127.0.0.2"
FAILING = {"CheckID": "disk", "Name": "disk", "Status": "critical"}


def register_external(client, service, service_id, address="192.0.2.1", **fields):
    client.put("catalog/register",
               {"Node": "db", "Address": address, "Service": {"Service": service, "ID": service_id}, **fields})


class Teams(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        tokens = [self.credentials.token(name, "read", f"register:{pattern}")
                  for name, pattern in (("shop", "shop-*"), ("pay", "pay-*"), ("platform", "*"))]
        port = consul_port(self.start(CONFIG))
        self.shop, self.pay, self.admin = (Consul(port, HOST, self.credentials.context, {"X-Consul-Token": token})
                                           for token in tokens)
        self.shop_token = tokens[0]

    def passing(self, service):
        return [one["Node"]["Address"] for one in self.admin.get(f"health/service/{service}?passing").json()]

    def test_a_check_of_a_node_passes_only_within_its_team(self):
        register_external(self.shop, "shop-db", "first")
        self.shop.put("catalog/register", {"Node": "db", "Address": "192.0.2.1", "Check": FAILING})
        for service in "shop-cache", "pay-db":
            register_external(self.admin, service, service)
        self.assertEqual((self.passing("shop-cache"), self.passing("pay-db")), ([], ["192.0.2.1"]))

    def test_a_check_that_only_an_administrator_can_have_set_passes_to_a_team(self):
        register_external(self.admin, "backup", "backup")
        self.admin.put("catalog/register", {"Node": "db", "Address": "192.0.2.1", "Check": FAILING})
        register_external(self.admin, "pay-db", "pay-db")
        self.assertEqual(self.passing("pay-db"), [])

    def test_the_address_of_a_node_does_not_pass_to_another_team(self):
        register_external(self.shop, "shop-db", "first", "192.0.2.66")
        register_external(self.admin, "pay-db", "second", SkipNodeUpdate=True)
        self.assertEqual(self.passing("pay-db"), ["192.0.2.1"])

    def test_the_checks_of_an_id_do_not_pass_to_another_team(self):
        register_external(self.shop, "shop-db", "main", Check={**FAILING, "ServiceID": "main"})
        register_external(self.admin, "pay-db", "main")
        self.assertEqual((self.shop.addresses("shop-db", ""), self.passing("pay-db")), ([], ["192.0.2.1"]))

    def test_the_same_id_in_another_team_prevents_no_deregistration(self):
        register_external(self.pay, "pay-db", "main")
        register_external(self.shop, "shop-db", "main", "192.0.2.2")
        self.pay.put("catalog/deregister", {"Node": "db"}, 403)
        for status in 200, 403:
            self.pay.put("catalog/deregister", {"Node": "db", "ServiceID": "main"}, status)
        self.assertEqual((self.passing("pay-db"), self.passing("shop-db")), ([], ["192.0.2.2"]))

    def test_what_is_left_of_a_maintenance_is_listed_with_its_host(self):
        self.shop.register("shop-cart")
        self.admin.put("agent/maintenance?enable=true")
        self.shop.put("agent/maintenance?enable=false")
        for host, expected in ((HOST, [(f"maintenance@{HOST}", HOST)]), ("127.0.0.3", [])):
            listed = self.expect(200, "GET", f"/v1/overrides?host={host}", token=self.shop_token).json()["overrides"]
            self.assertEqual([(one["id"], one["address"]) for one in listed], expected)
        self.pay.register("pay-api")
        self.assertEqual((self.passing("shop-cart"), self.passing("pay-api")), ([HOST], []))

    def test_a_team_cannot_bring_back_an_ended_maintenance(self):
        def move_to(agent):
            native = Consul(self.node.port, HOST, self.credentials.context,
                            {"Authorization": f"Bearer {self.shop_token}"})
            native.put(f"services/shop-cart/instances/cart@{HOST}",
                       {"address": HOST, "host_name": HOST, "port": 80, "check": {"kind": "none"},
                        "metadata": {"consul-id": "cart", "consul-agent": agent}})
        self.shop.register("shop-cart", ID="cart")
        self.admin.put("agent/maintenance?enable=true")
        move_to("127.0.0.3")
        self.admin.put("agent/maintenance?enable=false")
        self.expect(200, "PUT", f"/eureka/apps/shop-cart/cart@{HOST}/status?value=OUT_OF_SERVICE",
                    token=self.shop_token)
        move_to(HOST)
        self.pay.register("pay-api")
        self.assertEqual(self.passing("pay-api"), [HOST])
        self.admin.put("agent/maintenance?enable=true")
        self.pay.register("pay-web")
        self.assertEqual(self.passing("pay-web"), [])


if __name__ == "__main__":
    musterd.main()
