#!/usr/bin/env python3
"""Goal: without `--owner`, nobody ends another's drain by accident, and a host's drain covers its new instances.
Method: the CLI and the API write to a real node, with two tokens, or without any from two addresses."""
import hashlib
import http.client
import json
import sys
import tempfile
from contextlib import closing
from pathlib import Path

FUNCTIONAL = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(FUNCTIONAL), str(FUNCTIONAL / "durability")]

import cluster
import durable_writes as writes
import musterd
from durable_writes import done
from muster_command import CommandTest, path, register, url

HOST = ("--address", "10.0.0.7")


def token_of(name):
    return f"the-long-token-of-the-{name}-in-this-test"


class Drains(CommandTest):
    def start_node(self, config):
        self.node = self.enterContext(cluster.Cluster(1, config=config))[0]
        self.nodes = url(self.node)
        register(self.node, "orders", "o1", address="10.0.0.7", host_name="web-1")
        register(self.node, "orders", "o2", address="10.0.0.8")

    def owners(self, name="o1"):
        override = self.node.get(path("orders", name)).json()["override"]
        return [one.get("owner") for one in override.get("drains", [override])] if override else []


class WithTokens(Drains):
    def setUp(self):
        tokens = Path(self.enterContext(tempfile.TemporaryDirectory()), "tokens")
        roles = {"operator": "operate", "pipeline": "operate", "team": "operate:orders"}
        tokens.write_text("".join(f"{name} sha256:{hashlib.sha256(token_of(name).encode()).hexdigest()} read {role}\n"
                                  for name, role in roles.items()))
        self.start_node(f'[cluster]\nsecret = "{token_of("nodes")}"\n'
                        f'[access]\ntokens_file = "{tokens}"\nanonymous_roles = ["read", "register:*"]\n')

    def run_as(self, name, *words, code=0):
        return self.muster(*words, code=code, MUSTER_TOKEN=token_of(name))

    def test_each_token_and_kind_of_drain_has_its_own_owner(self):
        self.run_as("operator", "drain", *HOST, "--reason", "kernel")
        for name in "operator", "pipeline":
            self.run_as(name, "drain", "orders", "o1", "--reason", f"{name}'s work")
        self.assertEqual(self.owners(), ["host:operator", "operator", "pipeline"])
        self.assertIn("orders o1 (host:operator, operator)", self.run_as("pipeline", "undrain", "orders").stderr)
        self.assertIn("--all", self.run_as("pipeline", "undrain", "orders", "o1", code=1).stderr)
        self.assertNotIn("ended", self.run_as("pipeline", "undrain", *HOST, code=1).stderr)
        with closing(http.client.HTTPConnection("127.0.0.1", self.node.port)) as to_node:
            to_node.request("DELETE", "/v1/hosts/drain", headers={"Authorization": "Bearer " + token_of("pipeline")})
            self.assertEqual(to_node.getresponse().status, 409)
        self.run_as("operator", "undrain", *HOST)
        self.run_as("operator", "undrain", *HOST, code=1)
        self.assertEqual(self.owners(), ["operator"])
        self.assertIn("owners: operator", self.run_as("pipeline", "undrain", "orders", "o1", "--all").stderr)
        self.assertEqual(self.owners(), [])

    def test_a_drain_of_a_service_keeps_only_the_callers_own_drain_of_one_instance(self):
        self.run_as("operator", "drain", "orders", "o1", "--reason", "corrupts orders")
        for name in "operator", "pipeline":
            self.run_as(name, "drain", "orders", "--reason", "deploy", "--for", "1m", "--force")
        drains = self.node.get(path("orders", "o1")).json()["override"]["drains"]
        self.assertEqual([(one["owner"], one["reason"]) for one in drains],
                         [("operator", "corrupts orders"), ("pipeline", "deploy")])

    def test_a_team_drains_only_its_present_instances_on_a_host(self):
        self.assertIn("new ids are not covered", self.run_as("team", "drain", *HOST, "--reason", "kernel").stderr)
        register(self.node, "billing", "b1", address="10.0.0.7")
        self.assertEqual(self.node.get(path("billing", "b1")).json()["status"], "UP")
        self.run_as("team", "undrain", *HOST)
        self.assertEqual(self.owners(), [])


class WithoutTokens(Drains):
    def setUp(self):
        self.start_node(writes.CONFIG)

    def ask_from(self, source, method, body=None, target=None):
        with closing(http.client.HTTPConnection("127.0.0.1", self.node.port, source_address=(source, 0))) as to_node:
            to_node.request(method, target or path("orders", "o1") + "/drain", json.dumps(body) if body else None)
            return to_node.getresponse().status

    def test_a_pipeline_at_another_address_ends_only_its_own_drain(self):
        self.muster("drain", "orders", "o1", "--reason", "corrupts orders")
        self.assertEqual(self.ask_from("127.0.0.2", "PUT", {"reason": "deploy", "ttl_s": 600}), 200)
        self.assertEqual([self.ask_from("127.0.0.2", "DELETE") for _ in range(2)], [200, 409])
        self.assertEqual(self.owners(), ["127.0.0.1"])

    def test_a_caller_ends_its_drain_from_another_address(self):
        for _ in range(2):
            self.assertEqual(self.ask_from("127.0.0.2", "PUT", {"reason": "from the console"}), 200)
            self.muster("undrain", "orders", "o1")
            self.assertEqual(self.owners(), [])

    def test_a_job_that_is_retried_at_another_address_ends_both_its_drains(self):
        for source in "127.0.0.2", "127.0.0.3":
            self.assertEqual(self.ask_from(source, "PUT", {"reason": "deploy 42"}), 200)
        self.assertEqual(self.ask_from("127.0.0.3", "DELETE"), 200)
        self.assertEqual(self.owners(), [])

    def test_a_second_drain_of_a_host_keeps_the_first(self):
        self.muster("drain", *HOST, "--reason", "disk")
        self.assertIn("--replace", self.muster("drain", *HOST, "--reason", "patch", "--for", "1m").stderr)
        register(self.node, "orders", "o3", address="10.0.0.7")
        self.assertEqual([self.node.get(path("orders", name)).json()["override"]["reason"] for name in ("o1", "o3")],
                         ["disk", "disk"])

    def test_all_ends_the_drain_of_a_host_whatever_selects_its_instances(self):
        self.muster("drain", *HOST, "--reason", "disk")
        self.muster("undrain", "--status", "OUT_OF_SERVICE", "--all")
        register(self.node, "orders", "o3", address="10.0.0.7")
        self.assertEqual([self.owners(), self.owners("o3")], [[], []])

    def test_a_short_drain_of_a_host_or_its_zone_leaves_a_long_one(self):
        register(self.node, "orders", "o1", address="10.0.0.7", zone="a")
        self.assertEqual(self.ask_from("127.0.0.2", "PUT", {"reason": "disk"}, "/v1/hosts/drain?address=10.0.0.7"), 200)
        for selection in HOST, ("--zone", "a"):
            self.muster("drain", *selection, "--reason", "patch", "--for", "1m")
            self.muster("undrain", *selection)
            self.muster("undrain", *selection, code=1)
            self.assertEqual(self.owners(), ["host:127.0.0.2"])

    def test_a_caller_ends_the_drain_of_a_host_from_another_address(self):
        self.assertEqual(self.ask_from("127.0.0.2", "PUT", {"reason": "disk"}, "/v1/hosts/drain?address=10.0.0.7"), 200)
        self.assertIn("owners: host:127.0.0.2", self.muster("undrain", *HOST).stderr)
        register(self.node, "orders", "o3", address="10.0.0.7")
        self.assertEqual([self.owners(), self.owners("o3")], [[], []])

    def test_an_address_without_instances_is_drained_only_beside_another(self):
        words = ("drain", "--address", "10.0.0.9", "--reason", "crashed", "--for", "1h")
        self.assertIn("/v1/hosts/drain", self.muster(*words, code=1).stderr)
        self.muster(*words, *HOST)
        register(self.node, "orders", "o3", address="10.0.0.9")
        self.assertEqual(self.owners("o3"), ["host:127.0.0.1"])

    def test_what_another_api_has_set_needs_all(self):
        apis = {"eureka": (writes.eureka_lease, writes.SET_STATUS), "consul": (writes.SERVICE, writes.MAINTENANCE),
                "nacos": (writes.EPHEMERAL, writes.nacos("PUT", enabled="false"))}
        for name, (start, take_out) in apis.items():
            with self.subTest(name):
                done(start(self.node, name))
                done(take_out(self.node, name))
                self.muster("undrain", name, code=1)
                self.muster("drain", name, "--reason", "deploy")
                self.muster("undrain", name)
                self.assertEqual(writes.statuses(self.node, name), ["OUT_OF_SERVICE"])
                self.muster("undrain", name, "--all")
                self.assertEqual(writes.statuses(self.node, name), ["UP"])

    def test_an_applications_own_up_ends_no_drain(self):
        done(writes.eureka_lease(self.node, "micronaut"))
        self.muster("drain", "micronaut", "--reason", "corrupts orders", "--force")
        done(writes.eureka_call("PUT", "/status?value=UP")(self.node, "micronaut"))
        self.assertEqual(writes.statuses(self.node, "micronaut"), ["OUT_OF_SERVICE"])

    def test_a_hosts_drain_covers_new_ids_after_a_reboot(self):
        for selection in HOST, ("--host", "WEB-1"), ("--address", "10.0.0.6/31"):
            with self.subTest(selection):
                self.muster("drain", *selection, "--reason", "kernel", "--for", "30m", "--force")
                self.node.crash()
                self.node.restart()
                register(self.node, "orders", "o3", address="10.0.0.7", host_name="web-1")
                self.assertEqual(self.owners("o3"), ["host:127.0.0.1"])
                self.soon(lambda: self.assertIn("new instances: orders o3", self.muster("status").stdout))
                self.muster("undrain", *selection)
                self.assertEqual(self.owners("o3"), [])
                register(self.node, "orders", "o4", address="10.0.0.7")
                self.assertEqual(self.owners("o4"), [])
                for name in "o3", "o4":
                    done(self.node.delete(path("orders", name)))

    def test_a_drain_that_names_a_service_covers_no_new_id(self):
        self.muster("drain", "orders", *HOST, "--reason", "stop", "--for", "2m")
        register(self.node, "orders", "o3", address="10.0.0.7")
        self.assertEqual(self.owners("o3"), [])

    def test_the_drain_of_a_host_without_instances_shows_and_can_be_ended(self):
        reply = self.node.put("/v1/hosts/drain?address=10.0.0.9", {"reason": "new machine"})
        self.assertEqual(reply.json(), {"hosts": [{"address": "10.0.0.9", "host_name": None}]})
        self.assertIn("Instances that register there are drained.", self.muster("status").stdout)
        self.assertIn("10.0.0.9", self.muster("undrain", "--address", "10.0.0.9").stderr)
        self.assertNotIn("10.0.0.9", self.muster("status").stdout)

    def test_wrong_requests_change_nothing(self):
        for query in "", "address=10.0.0.0/8", "address=web-1", "address=10.0.0.7&host=", "address=10.0.0.7&zone=a":
            self.assertEqual(self.node.put("/v1/hosts/drain?" + query, {}).status, 400, query)
        for query in "all=yes", "all=true&owner=a", "all=true&reason=a":
            self.assertEqual(self.node.delete(f"{path('orders', 'o1')}/drain?{query}").status, 400, query)
        self.muster("undrain", "orders", "--all", "--owner", "a", code=2)
        self.assertEqual(self.owners(), [])


if __name__ == "__main__":
    musterd.main()
