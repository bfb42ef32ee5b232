"""Goal: every node tells what is in trouble and why, a client learns its roles, and an undo reaches all nodes. Method:
requests to real daemons, one of whose instances is a process that is killed."""
import datetime
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import eureka
import musterd
from health.test_crash import LEARNED, Program
from musterd import eventually
from secured import INSTANCE, SOON_S, SecuredTest


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(cluster.Cluster())

    def everywhere(self, target, pick, wanted):
        def check():
            self.assertEqual([pick(node.get(target).json()) for node in self.nodes], [wanted] * 3)

        eventually(SOON_S, check, target)

    def causes(self, service, wanted):
        def pick(page):
            return [(why["cause"], why["by"]) for row in page["instances"] for why in row["why"]]

        self.everywhere(f"/v1/instances?service={service}", pick, wanted)

    def test_a_killed_instance_is_explained_with_its_home_node_and_witness(self):
        program = Program(self.nodes[0], "killed")
        self.addCleanup(program.kill)
        program.renew(LEARNED)
        program.kill()
        home = self.nodes[0].address
        self.causes("crash", [("unreachable", home), ("late", home)])
        self.everywhere("/v1/summary", lambda shown: (shown["unreachable"], shown["troubled"][0]["health"]),
                        (1, "down"))
        row = self.nodes[1].get("/v1/instances?unreachable=true").json()["instances"][0]
        self.assertIn(f"from {home} and 127.0.0.1:", row["unreachable"]["reason"])

    def test_a_status_of_the_eureka_api_is_explained(self):
        eureka.register(self.nodes[0], "SHOP", "a", status="STARTING")
        self.causes("shop", [("reported", None)])
        self.nodes[1].put("/eureka/apps/SHOP/a/status?value=OUT_OF_SERVICE")
        self.causes("shop", [("drained", "127.0.0.1")])
        self.nodes[1].put("/eureka/apps/SHOP/a/status?value=UP")
        self.causes("shop", [("overridden", "127.0.0.1")])
        self.everywhere("/v1/instances?service=shop",
                        lambda page: (page["instances"][0]["api"], page["services"]["shop"]["eureka"]), ("eureka", 1))

    def test_a_service_without_instances_has_ended_until_one_returns(self):
        def healths(page):
            return [(row["health"], "gone_since" in row) for row in page["services"]]

        self.nodes[0].put("/v1/services/mail/instances/a")
        self.everywhere("/v1/services?q=mail", healths, [("ok", False)])
        self.nodes[0].delete("/v1/services/mail/instances/a")
        self.everywhere("/v1/services?q=mail", healths, [("ended", True)])
        summary = self.nodes[1].get("/v1/summary").json()
        self.assertEqual(summary["health"]["ended"], 1)
        self.assertEqual(summary["services"], len(self.nodes[1].get("/v1/services").json()["services"]))
        self.assertNotIn("mail", [row["name"] for row in summary["troubled"]])
        self.everywhere("/v1/services?health=ended", lambda page: [row["name"] for row in page["services"]], ["mail"])
        self.nodes[1].put("/v1/services/mail/instances/b")
        self.everywhere("/v1/services?q=mail", healths, [("ok", False)])

    def test_an_undo_reaches_all_nodes_and_both_apis(self):
        def weight(wanted):
            self.everywhere(INSTANCE, lambda one: (one["metadata"]["weight"], "metadata_overrides" in one), wanted)
            self.assertEqual(eureka.read(self.nodes[2], "ORDERS", "a")["metadata"]["weight"], wanted[0])

        self.nodes[0].put(INSTANCE, {"metadata": {"weight": "100"}})
        self.nodes[0].patch(INSTANCE + "/metadata", {"weight": "5"})
        eventually(SOON_S, lambda: [self.assertEqual(node.ids("orders"), ["a"]) for node in self.nodes])
        weight(("5", True))
        self.assertEqual(self.nodes[1].delete(INSTANCE + "/metadata?key=weight&w=2").status, 200)
        weight(("100", False))
        self.nodes[2].put(INSTANCE, {"metadata": {"weight": "70"}})
        weight(("70", False))

    def test_without_tokens_everybody_has_all_roles(self):
        self.assertEqual(self.nodes[0].get("/v1/whoami").json(),
                         {"access_control": False, "identity": None, "authenticated_by": None, "address": "127.0.0.1",
                          "roles": ["read", "operate", "register:*"], "patterns_by_parts": True,
                          "drain_owner": "127.0.0.1", "host_drain_owner": "host:127.0.0.1",
                          "zone_drain_owner": "zone:127.0.0.1"})


class AfterAKill(unittest.TestCase):
    def test_times_are_those_of_the_wall_clock_although_versions_are_ahead(self):
        nodes = self.enterContext(cluster.Cluster(2))
        nodes[0].put(INSTANCE, {"status": "DOWN"})
        nodes[0].crash()
        nodes[0].restart()
        nodes.wait_linked()
        began = datetime.datetime.now(datetime.UTC) - datetime.timedelta(milliseconds=1)
        for status in ("STARTING", "DOWN"):
            nodes[0].put(INSTANCE, {"status": status})
        nodes[0].put(INSTANCE + "/drain", {"reason": "disk"})
        nodes[0].patch(INSTANCE + "/metadata", {"weight": "5"})
        ended = datetime.datetime.now(datetime.UTC) + datetime.timedelta(milliseconds=100)

        def times(node):
            row = node.get("/v1/instances").json()["instances"][0]
            return [why["since"] for why in row["why"]] + [row["metadata_overrides"]["weight"]["since"]]

        nodes.wait_equal()
        shown = times(nodes[0])
        self.assertEqual([began <= datetime.datetime.fromisoformat(one) <= ended for one in shown], [True] * 3, shown)
        self.assertEqual(times(nodes[1]), shown)
        events = nodes[1].get("/v1/events?cause=registered,changed,drained&limit=3").json()["events"]
        self.assertEqual([one["at"] for one in events], shown)

        nodes[1].delete(INSTANCE + "?w=2")
        cancels = [node.get("/v1/events?cause=cancelled").json()["events"][0]["at"] for node in nodes]
        self.assertEqual(cancels[0], cancels[1])
        nodes[1].put(INSTANCE + "?w=2")
        for node in nodes:
            self.assertEqual(node.get("/v1/instances").json()["instances"][0]["why"][0]["since"], shown[1])


class Roles(SecuredTest):
    def whoami(self, **connection):
        shown = self.expect(200, "GET", "/v1/whoami", **connection).json()
        self.assertTrue(shown["access_control"])
        return shown["identity"], shown["authenticated_by"], shown["roles"]

    def test_a_client_learns_its_roles_with_the_anonymous_ones(self):
        shop = self.credentials.token("shop", "register:Shop-*")
        self.credentials.lines["certificate"] = "ops cert:night operate"
        self.credentials.write()
        authority = self.credentials.authority
        self.start(f'[tls]\nclient_ca_file = "{authority.file}"\n[access]\nanonymous_roles = ["read"]\n')
        self.assertEqual(self.whoami(token=shop), ("shop", "token", ["read", "register:shop-*"]))
        self.assertEqual(self.whoami(token=None, tls=authority.context(authority.issue("night"))),
                         ("ops", "certificate", ["read", "operate"]))
        self.expect(401, "GET", "/v1/whoami", token="muster_unknown")

    def test_the_new_routes_need_their_roles(self):
        orders = self.credentials.token("orders", "register:ord*")
        shop = self.credentials.token("shop", "register:shop")
        self.start()
        self.assertEqual(self.whoami(token=None), (None, None, []))
        for target in ("/v1/summary", "/v1/instances", "/v1/services?limit=1"):
            self.expect(401, "GET", target, token=None)
            self.expect(403, "GET", target, token=orders)
        self.node.put(INSTANCE, {"metadata": {"secret": "registered"}})
        self.node.patch(INSTANCE + "/metadata", {"secret": "patched", "weight": "5"})
        self.expect(403, "DELETE", INSTANCE + "/metadata", token=shop)
        self.assertNotIn("secret", self.expect(200, "DELETE", INSTANCE + "/metadata?key=weight", token=orders).text)
        self.audited(action="undo_metadata", keys=["weight"], identity="orders")

    def test_the_summary_has_the_expiry_of_the_certificate(self):
        expiry = datetime.datetime.fromisoformat(self.start().get("/v1/summary").json()["certificate"]["expires_at"])
        self.assertAlmostEqual(expiry, datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=90),
                               delta=datetime.timedelta(hours=1))


if __name__ == "__main__":
    musterd.main()
