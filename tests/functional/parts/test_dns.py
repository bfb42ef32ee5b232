#!/usr/bin/env python3
"""Goal: the daemon answers DNS over UDP and TCP, follows its settings, and denies nothing that it cannot know.
Method: dig and plain sockets ask real daemons. The unit tests have the rules for names and records."""
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import cluster
import musterd
from cut_cluster import CutCluster, metric, wait_isolated
from dig import dig, dns_port, framed, query
from eureka import a_spring_instance
from musterd import eventually

DNS = ("--dns-listen", "127.0.0.1:0")
ORDERS = "orders.service.muster"
# The default interval decides how long a node without data waits for instances to return.
QUICK = "[lease]\ninterval_s = 1\n[crash_detection]\nenabled = false\n"
SOON_S = 20


def register(node, address, service="orders", **fields):
    reply = node.put(f"/v1/services/{service}/instances/{address}", {"address": address, "port": 80, **fields})
    assert reply.status == 201, reply.text


def read_response(stream):
    """The id, the code and the number of answers of the next response over TCP."""
    number, flags, _, answers = struct.unpack_from("!4H", stream.read(struct.unpack("!H", stream.read(2))[0]))
    return number, flags & 15, answers


class DnsTest(unittest.TestCase):
    def start(self, *options, config="", **settings):
        self.node = self.enterContext(musterd.Daemon(*(options or DNS), config=QUICK + config, **settings))
        self.port = dns_port(self.node)

    def connect(self, source="127.0.0.1"):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.port), SOON_S, (source, 0)))
        return connection, self.enterContext(connection.makefile("rb"))


class Answers(DnsTest):
    def test_instances_of_all_apis_are_answered_over_udp_and_tcp(self):
        self.start(*DNS, "--nacos-listen", "127.0.0.1:0", config='[nacos]\ndefault_namespace = "Prod"\n')
        register(self.node, "127.1.0.1")
        spring = a_spring_instance(1, "ORDERS")
        spring["instance"]["ipAddr"] = "127.1.0.2"
        self.assertEqual(self.node.post("/eureka/apps/ORDERS", spring).status, 204)
        nacos = int(self.node.wait_for_log(r"nacos .* http_port=(\d+)")[1])
        for fields in "namespaceId=Prod&ip=127.1.0.3", "namespaceId=dev&groupName=Blue&ip=127.1.0.4":
            with musterd.http_exchange.Connection(nacos) as connection:
                target = f"/nacos/v1/ns/instance?serviceName=Orders&port=80&{fields}"
                self.assertEqual(connection.exchange("POST", target, {}, None).status, 200)
        for transport in "+notcp", "+tcp":
            for name in ORDERS, "orders.DEFAULT_GROUP.Prod.nacos.muster":
                self.assertEqual(dig(self.port, name, transport).answers, ["127.1.0.1", "127.1.0.2", "127.1.0.3"])
            self.assertEqual(dig(self.port, "Orders.Blue.dev.nacos.muster", "SRV", transport).answers,
                             ["1 25600 80 7f010004.addr.muster."])
        self.assertEqual(metric(self.node, r'muster_dns_responses_total\{code="NOERROR"\}'), 6)

    def test_the_name_of_the_registry_leads_to_consuls_api(self):
        port = cluster.free_port()
        self.start(*DNS, "--consul-listen", f"127.0.0.7:{port}")
        self.assertEqual(dig(self.port, "consul.service.consul").answers, ["127.0.0.7"])
        self.assertEqual(dig(self.port, "consul.service.consul", "SRV").answers, [f"1 1 {port} 7f000007.addr.consul."])

    def test_consuls_zone_can_have_another_name(self):
        config = '[consul]\nlisten = "127.0.0.1:0"\ndomain = "SD.example."\n'
        node = self.enterContext(musterd.Daemon(*DNS, config=config))
        port = dns_port(node)
        register(node, "127.1.0.1")
        self.assertEqual(dig(port, "orders.service.dc1.sd.example", "SRV").answers,
                         ["1 25600 80 7f010001.addr.sd.example."])
        for name in ("7f010001.addr.sd.example", ORDERS):
            self.assertEqual(dig(port, name).answers, ["127.1.0.1"])
        self.assertRegex(dig(port, "other.service.sd.example").text, r"(?s)NXDOMAIN.*\nsd\.example\.\s.*SOA")
        self.assertEqual(dig(port, "orders.service.consul").status, "REFUSED")

    def test_dig_gets_a_long_answer_by_asking_again_over_tcp(self):
        self.start()
        for number in range(100):
            register(self.node, f"127.1.0.{number}")
        self.assertIn("tc", dig(self.port, ORDERS, "+ignore").flags)
        self.assertEqual(len(dig(self.port, ORDERS).answers), 100)

    def test_a_reload_changes_who_may_ask_for_what_and_the_ttls(self):
        self.start()
        register(self.node, "127.1.0.1")
        register(self.node, "127.1.0.2", "vault")
        self.assertEqual(dig(self.port, "vault.service.muster").ttls, {5})
        changed = 'allow = ["127.0.0.1"]\nservices = ["ord*"]\nttl_s = 7\nnegative_ttl_s = 3\n'
        self.node.write_config(f"{QUICK}[dns]\n{changed}")
        self.node.signal(signal.SIGHUP)
        self.node.wait_for_log("reloaded changed=4 needs_restart=0")
        self.assertEqual(dig(self.port, ORDERS).ttls, {7})
        self.assertRegex(dig(self.port, ORDERS, "AAAA").text, r"muster\.\s+3\s+IN\s+SOA")
        self.assertEqual(dig(self.port, "vault.service.muster").status, "REFUSED")
        for transport in "+notcp", "+tcp":
            self.assertEqual(dig(self.port, ORDERS, "-b", "127.0.0.2", transport).status, "REFUSED")


class Sockets(DnsTest):
    def test_on_every_address_a_response_comes_from_the_one_that_was_asked(self):
        """That needs no --insecure, since nobody can write through DNS."""
        self.start("--dns-listen", "0.0.0.0:0")
        self.node.wait_for_log("add their networks to dns.allow")
        register(self.node, "127.1.0.1")
        self.assertEqual(dig(self.port, ORDERS, server="127.0.0.9").answers, ["127.1.0.1"])

    def test_a_port_that_is_in_use_refuses_the_start(self):
        taken = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        taken.bind(("127.0.0.1", port := cluster.free_port()))
        done = subprocess.run([musterd.binary(), "--listen", "127.0.0.1:0", "--dns-listen", f"127.0.0.1:{port}"],
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn(f"dns.listen: cannot listen on UDP port {port}", done.stderr)

    def test_queries_over_tcp_may_be_pipelined_and_split(self):
        self.start()
        register(self.node, "127.1.0.1")
        connection, stream = self.connect()
        sent = b"".join(framed(query(ORDERS, number)) for number in range(50))
        connection.sendall(sent[:-5])
        self.assertEqual([read_response(stream) for _ in range(49)], [(number, 0, 1) for number in range(49)])
        connection.sendall(sent[-5:])
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(read_response(stream), (49, 0, 1))
        self.assertEqual(stream.read(), b"")

    def test_idle_connections_give_way_but_never_to_strangers(self):
        limit = 256 // 8
        self.start(*DNS, "--dns-allow", "127.0.0.1", open_files=256)
        register(self.node, "127.1.0.1")

        def is_served(connection, stream):
            connection.sendall(framed(query(ORDERS)))
            self.assertEqual(read_response(stream), (1, 0, 1))
        oldest = self.connect()
        strangers = [self.connect("127.0.0.2") for _ in range(2 * limit)]
        self.assertEqual(strangers[limit][1].read(), b"")
        is_served(*oldest)
        for _ in range(limit):
            is_served(*self.connect())
        self.assertEqual(oldest[1].read(), b"")
        self.assertEqual(metric(self.node, "muster_dns_connections"), limit)

    def test_a_flood_of_queries_costs_no_lease(self):
        self.start(config="[self_preservation]\nenabled = false\n")
        register(self.node, "127.1.0.1", lease={"interval_s": 1, "duration_s": 2})
        register(self.node, "127.1.0.2", "clock", lease={"interval_s": 1, "duration_s": 3})
        over = threading.Event()

        def flood():
            with socket.socket(type=socket.SOCK_DGRAM) as sender:
                sender.connect(("127.0.0.1", self.port))
                message = query(ORDERS)
                while not over.is_set():
                    sender.send(message)

        def renew_until_the_other_lease_ends():
            if self.node.put("/v1/services/orders/instances/127.1.0.1/renew").status == 404:
                raise RuntimeError("the lease has ended")
            self.assertEqual(self.node.get("/v1/services/clock/instances/127.1.0.2").status, 404)
        sender = threading.Thread(target=flood)
        sender.start()
        self.addCleanup(sender.join)
        self.addCleanup(over.set)
        eventually(SOON_S, renew_until_the_other_lease_ends, "the end of a lease that is not renewed")
        self.assertGreater(metric(self.node, r'muster_dns_responses_total\{code="NOERROR"\}'), 1000)


class BadTimes(DnsTest):
    def test_a_restart_without_data_gives_servfail_until_the_instances_are_back(self):
        self.start()
        reply = dig(self.port, ORDERS)
        self.assertEqual(reply.status, "SERVFAIL")
        self.assertIn("started without data", reply.text)
        self.assertEqual(self.node.put("/v1/services/orders/instances/127.1.0.1/renew").status, 404)
        register(self.node, "127.1.0.1")
        self.assertEqual(dig(self.port, ORDERS).answers, ["127.1.0.1"])
        eventually(SOON_S, lambda: self.assertEqual(dig(self.port, "other.service.muster").status, "NXDOMAIN"))

    def test_a_query_waits_for_a_node_that_is_about_to_be_ready(self):
        """nginx would fail a request on SERVFAIL. The peer is frozen until the query is sent."""
        nodes = self.enterContext(cluster.Cluster(2, QUICK, DNS))
        register(nodes[1], "127.1.0.1")
        nodes[0].crash()
        with nodes[1].frozen():
            began = time.monotonic()
            self.port = dns_port(nodes[0].restart(wipe=True, wait_ready=False))
            connection, stream = self.connect()
            connection.sendall(framed(query(ORDERS)))
        response = read_response(stream)
        self.assertIn(response, [(1, 0, 1)] if time.monotonic() - began < 1 else [(1, 0, 1), (1, 2, 0)])

    def test_a_node_that_does_not_get_ready_says_so(self):
        self.node = musterd.Daemon(*DNS, "--peer", f"127.0.0.1:{cluster.free_port()}")
        self.addCleanup(self.node.clean)
        self.assertEqual(dig(dns_port(self.node.start(wait_ready=False)), ORDERS).status, "SERVFAIL")

    def test_a_cut_off_node_serves_what_it_has_and_denies_nothing(self):
        nodes = self.enterContext(CutCluster(QUICK, [DNS] * 3))
        port = dns_port(nodes[0])
        register(nodes[1], "127.1.0.1")
        eventually(SOON_S, lambda: self.assertEqual(dig(port, "carts.service.muster").status, "NXDOMAIN"))
        with nodes.cut_off(nodes[0]):
            register(nodes[1], "127.1.0.2", "carts")
            wait_isolated(nodes[0])
            self.assertEqual(dig(port, ORDERS).answers, ["127.1.0.1"])
            self.assertEqual(dig(port, ORDERS, "AAAA").status, "NOERROR")
            self.assertEqual(dig(port, "carts.service.muster").status, "SERVFAIL")
        self.assertEqual(dig(port, "carts.service.muster").answers, ["127.1.0.2"])


if __name__ == "__main__":
    musterd.main()
