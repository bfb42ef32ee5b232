#!/usr/bin/env python3
"""Goal: any node tells who calls a service and what it calls, says what it cannot know, and finds misspelt names.
Method: clients of each API watch real nodes, with and without naming themselves."""
import sys
import tempfile
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import http_exchange
import musterd
from event_stream import Watcher
from muster_command import CommandTest, path, register, url
from secured import Credentials  # also adds tests/support to the path

# isort: split
from nacos_grpc import NacosConnection

# A new cluster knows that it is new after a little more than one interval.
CONFIG = "[lease]\ninterval_s = 1\n[crash_detection]\nenabled = false\n"
HERE = "127.0.0.1"


def ends(found):
    """A guess has a question mark, and an unnamed caller is its address."""
    return [(one["service"] or one["address"]) + "?" * one["guess"] for one in found]


class CallsTest(CommandTest):
    def start_node(self, *options, **more):
        self.node = self.enterContext(musterd.Daemon(*options, config=CONFIG, **more))
        self.nodes = url(self.node)

    def add(self, *services, address="192.0.2.1", **fields):
        for service in services:
            register(self.node, service, "a", address=address, port=1, **fields)

    def watch(self, caller, *services, node=None):
        headers = {} if caller is None else {"Muster-Caller": caller}
        return self.enterContext(Watcher((node or self.node).port, *(quote(one) for one in services), headers=headers))

    def read(self, query="", **headers):
        reply = self.node.get("/v1/calls?" + query, **headers)
        self.assertEqual(reply.status, 200, reply.text)
        return reply.json()

    def expect(self, service, called_by, calls=(), **headers):
        def attempt():
            found = self.read("service=" + quote(service), **headers)
            self.assertEqual((ends(found["called_by"]), ends(found["calls"])), (called_by, list(calls)))
            return found
        return self.soon(attempt)

    def expect_unknown(self, wanted, **headers):
        def attempt():
            found = self.read(**headers)["unknown_names"]
            self.assertIsNotNone(found)
            self.assertEqual([(one["name"], one["suggestion"], ends(one["called_by"])) for one in found], wanted)
        self.soon(attempt)


class OneNode(CallsTest):
    def test_named_callers_come_before_guesses_and_leave_with_their_streams(self):
        self.start_node()
        self.add("db", "orders", "shop")
        self.add("mail", "bills", address=HERE)
        self.watch("Orders", "db", "orders")
        self.watch("orders", "db", "mail")
        shop = self.watch("shop, bills", "orders", "db")
        self.watch(None, "db")
        self.watch("proxy")
        found = self.expect("DB", ["bills", "orders", "shop", "mail?"])
        self.assertEqual((found["streams_of_all"], found["truncated"], found["restricted"]), (1, False, False))
        self.expect("orders", ["bills", "shop"], ["db", "mail"])
        self.expect("mail", ["orders"], ["db?"])
        self.assertEqual(self.read("service=orders&direction=incoming")["calls"], [])
        first = self.read("service=db&limit=1")
        self.assertEqual((ends(first["called_by"]), first["truncated"]), (["bills"], True))
        shop.close()
        self.expect("db", ["orders", "bills?", "mail?"])

    def test_a_crowded_address_is_no_hint(self):
        self.start_node()
        self.add("db")
        self.watch(None, "db")
        self.expect("db", [HERE])
        self.add(*(f"s{number:02}" for number in range(32)), address=HERE)
        self.expect("db", [f"s{number:02}?" for number in range(32)])
        self.add("one-more", address=HERE)
        self.expect("db", [HERE])
        self.expect("s00", [])

    def test_a_bad_header_costs_only_its_bad_names(self):
        self.start_node()
        self.add("db", "many", "long")
        self.watch(f"%zz,,%1b[2J,%ff,..,{'x' * 256},a%2Cb,dev/shop/cart", "db")
        self.watch(",".join("abcdefghij"), "many")
        self.watch(",".join(letter * 250 for letter in "abcde"), "long")
        self.expect("db", ["a,b", "dev@@shop@@cart"])
        self.expect("many", list("abcdefgh"))
        self.expect("long", [letter * 250 for letter in "abcd"])
        for query, field in (("service=", "service"), ("service=a&service=b", "service"), ("limit=1001", "limit"),
                             ("direction=up", "direction"), ("servce=a", "servce"),
                             ("service=" + "x" * 2000, "service")):
            reply = self.node.get("/v1/calls?" + query)
            self.assertEqual((reply.status, reply.json()["field"]), (400, field))

    def test_a_vip_address_stands_for_its_services_also_after_they_have_left(self):
        self.start_node()
        self.add("orders", vip_address="orders,web")
        self.add("shop")
        for caller, query in (("gateway", "vip=WEB"), ("shop", "vip=ORDERS&vip=ORDRES")):
            stream = self.enterContext(http_exchange.Connection(self.node.port))
            head = f"GET /v1/watch?{query} HTTP/1.1\r\nHost: localhost\r\nMuster-Caller: {caller}\r\n\r\n"
            stream.socket.sendall(head.encode())
        self.expect("orders", ["gateway", "shop"])
        self.expect("shop", [], ["orders", "ordres"])
        self.expect_unknown([("ordres", "orders", ["shop"])])
        self.node.delete(path("orders", "a"))
        self.expect("orders", ["shop"])

    def test_only_a_name_that_a_service_could_have_is_a_mistake_and_only_at_a_node_that_knows(self):
        self.start_node("--consul-listen", "127.0.0.1:0")
        self.watch("shop", "ordres", "consul", "localhost", "10.0.0.7", "providers:com.Greeter::", "orders", "left")
        self.assertIsNone(self.read()["unknown_names"])
        self.add("orders", "left")
        self.node.delete(path("left", "a"))
        self.node.get("/v1/services/asked-once")
        with http_exchange.Connection(int(self.node.wait_for_log(r"consul .*port=(\d+)")[1])) as consul:
            for name in ("polled", "consul", "x" * 300, "orders") * 2:
                consul.exchange("GET", "/v1/health/service/" + name, {})
        self.expect_unknown([("ordres", "orders", ["shop"]), ("polled", None, [HERE])])
        self.expect("orders", ["shop", HERE])
        self.add("ordres", "polled")
        self.expect_unknown([])

    def test_nacos_clients_are_what_they_register_or_else_their_app(self):
        self.start_node("--nacos-listen", "127.0.0.1:0")
        http_port, port = map(int, self.node.wait_for_log(r"nacos .* http_port=(\d+) grpc_port=(\d+)").groups())

        def subscriber(app, **names):
            client = self.enterContext(NacosConnection(port)).set_up()
            client.call("SubscribeServiceRequest", {"serviceName": "db", "subscribe": True, **names}, {"app": app})
            return client
        self.add("db")
        subscriber("Report")
        subscriber("unknown")
        subscriber("report", namespace="dev", groupName="shop")
        subscriber("a-project").call("InstanceRequest", {"serviceName": "Orders", "type": "registerInstance",
                                                         "instance": {"ip": "192.0.2.2", "port": 1}})
        with http_exchange.Connection(http_port) as connection:
            connection.exchange("GET", "/nacos/v1/ns/instance/list?serviceName=db&app=old", {})
        self.expect("db", ["old", "orders", "report", HERE])
        self.expect("orders", [], ["db"])
        self.expect("dev/shop/db", ["dev@@shop@@report"])

    def test_a_limited_token_sees_no_other_name(self):
        credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        shop = "Bearer " + credentials.token("shop", "read:shop-*")
        self.start_node(credentials=credentials)
        self.add("shop-db", "shop-web", "shoq-secret")
        self.add("secret-host", address=HERE)
        for caller, service in (("shop-web,secret", "shop-db"), ("", "shop-db"), ("shop-web", "shoq-secret"),
                                ("shop-web", "secrte"), ("shop-web,secret", "shop-secret")) * 2:
            self.node.get("/v1/services/" + service, muster_caller=caller)
        self.expect_unknown([("secrte", None, ["shop-web"]), ("shop-secret", "shoq-secret", ["secret", "shop-web"])])
        self.expect("shop-db", ["secret", "shop-web", "secret-host?"])
        self.assertTrue(self.expect("shop-db", ["shop-web"], authorization=shop)["restricted"])
        self.expect("shop-web", [], ["shop-db", "shop-secret"], authorization=shop)
        self.expect_unknown([("shop-secret", None, ["shop-web"])], authorization=shop)
        self.assertEqual(self.node.get("/v1/calls?service=shoq-secret", authorization=shop).status, 403)

    def test_the_command_names_the_affected_and_the_mistaken(self):
        self.start_node()
        self.add("orders")
        self.add("db", status="DOWN")
        self.add("mail", address=HERE)
        self.watch("orders," + quote("a\u202eb"), "db")
        self.watch(None, "db")
        self.watch("shop", "ordres", "orders")
        self.expect_unknown([("ordres", "orders", ["shop"])])
        why = self.muster("why", "db").stdout
        self.assertRegex(why, r"\nCalled by +a\S+b, orders; perhaps mail \(a guess by address\)\n")
        self.assertNotIn("\u202e", why)
        self.assertRegex(self.muster("status").stdout, r"The failure of db affects a\S+b, orders; perhaps mail")
        self.assertRegex(why, r"\nNot seen +Eureka clients without the starter, DNS clients")
        self.assertRegex(self.muster("why", "orders").stdout, r"\nCalled by +shop\nCalls +db \(down\)\n")
        self.assertEqual(ends(self.json("why", "orders")["calls"]["called_by"]), ["shop"])
        self.assertIn("it is watched by shop", self.muster("why", "ordres", code=1).stderr)
        self.assertIn('Likely mistake: no service is called "ordres" (did you mean "orders"?), '
                      "but it is watched by shop",
                      " ".join(self.muster("status").stdout.split()))

    def test_callers_are_affected_until_the_reserve_takes_over(self):
        self.start_node()
        self.add("db", lease={"interval_s": 1, "duration_s": 600})
        register(self.node, "db", "spare", lease={"interval_s": 600, "duration_s": 9000},
                 metadata={"muster-reserve": "true"})
        self.watch("orders", "db")
        self.soon(lambda: self.assertRegex(self.muster("why", "db").stdout, r"\nCalled by +orders\n"))
        self.node.delete(path("db", "a"))
        self.assertRegex(self.muster("why", "db").stdout, r"\nCalled by +orders\n")


class ThreeNodes(CallsTest):
    def test_the_calls_of_all_nodes_are_joined_and_a_missing_node_is_named(self):
        first, second, third = nodes = self.enterContext(cluster.Cluster(3, config=CONFIG))
        self.node = first
        self.add("db")
        self.add("orders", address=HERE)
        nodes.wait_equal()
        self.watch(None, "db", node=first)
        self.watch("orders", "db", "bd", node=second)
        self.watch("shop", "db", "orders", node=third)
        for node in nodes:
            self.node = node
            self.assertEqual(self.expect("db", ["orders", "shop"])["missing_nodes"], [])
            self.expect("orders", ["shop"], ["bd", "db"])
        self.node = first
        with third.frozen():
            missing = self.expect("db", ["orders"])["missing_nodes"]
            self.assertEqual([one["node_address"] for one in missing], [third.address])


if __name__ == "__main__":
    musterd.main()
