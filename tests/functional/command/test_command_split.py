#!/usr/bin/env python3
"""Goal: `muster split` sets what people type, lets no rolled-back version return, and gives a pipeline its verdict.
The other commands show splits and avoided instances, and are not fooled by computed weights.
Method: the command runs against real nodes. The test sends the reports of callers."""
import json
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from muster_command import SECONDS, CommandTest, Running, path, register, url
from secured import Credentials

SPLIT = "/v1/services/orders/split"


def register_orders(node: musterd.Daemon) -> None:
    for name, version, weight in ("o1", "1.0", "100"), ("o2", "1.0", "50"), ("o3", "2.0", "100"):
        register(node, "orders", name, address=f"10.0.0.{name[1]}", port=8080,
                 metadata={"version": version, "weight": weight})


class WithOrders(CommandTest):
    def setUp(self) -> None:
        self.node = self.enterContext(musterd.Daemon())
        self.nodes = url(self.node)
        register_orders(self.node)

    def shares(self) -> dict[str, float]:
        return {one["version"]: one["share"] for one in self.node.get(SPLIT).json()["versions"] if one["version"]}

    def status_of(self, name: str) -> str:
        return self.node.get(path("orders", name)).json()["status"]

    def report(self, **entry: object) -> None:
        for caller in "ab":
            reply = self.node.post("/v1/reports", {"caller": caller, "services": [{"service": "orders", **entry}]})
            self.assertEqual(reply.status, 204, reply.raw)

    def report_calls(self, failures: int) -> None:
        self.report(calls=[{"version": "2.0", "calls": 100, "failures": failures},
                           {"version": None, "calls": 1900, "failures": 0}])

    def report_until(self, verdict: str, failures: int) -> None:
        def judged() -> None:
            self.report_calls(failures)
            self.assertEqual(self.node.get(SPLIT).json()["versions"][0]["verdict"], verdict)
        musterd.eventually(90, judged, "the verdict")

    def start_waiting(self, *words: str, **variables: str) -> Running:
        waiting = self.start("split", "orders", *words, "--wait", "10m", **variables)
        self.soon(lambda: self.assertRegex(waiting.text("err"), r"2\.0 is pending.*; \w+ left"))
        return waiting

    def ends(self, waiting: Running, code: int) -> str:
        self.assertEqual(waiting.process.wait(SECONDS), code, waiting.text("err"))
        return waiting.text("err")


class Setting(WithOrders):
    def test_a_split_is_set_shown_listed_and_ended(self) -> None:
        self.assertIn("no service has a split", self.muster("split").stderr)
        self.assertEqual(self.muster("split", "orders").stdout, "orders has no split.\n")
        done = self.muster("split", "orders", "2.0=5", "--guard")
        self.assertIn("callers that ignore weights", done.stderr)
        for shown in done.stdout, self.muster("split", "Orders").stdout:
            self.assertRegex(shown, r"\n2\.0 +5% +5% +1/1 +0 +0 +pending\n\(others\) +95% +95% +2/2 ")
            self.assertRegex(shown, r"The split of orders was set \w+ ago by 127.0.0.1, with the guard\.")
        self.assertRegex(self.muster("split").stdout, r"\norders +on .* 2\.0 gets 5% \(pending\), the others 95%\n")
        self.assertEqual(self.json("split", "orders")["split"], self.node.get(SPLIT).json())
        self.assertEqual([one["service"] for one in self.json("split")["splits"]], ["orders"])
        self.assertIn("the guard is off now", self.muster("split", "orders", "2.0=25").stderr)
        self.assertEqual(self.muster("split", "orders", "--end").stdout, "Ended the split of orders.\n")
        self.assertEqual(self.node.get(SPLIT).status, 404)
        self.assertIsNone(self.json("split", "orders", "--end")["split"])

    def test_shares_are_read_as_people_type_them(self) -> None:
        for typed, share in ("5%", 5), ("0.5", 0.5), (".25%", 0.25), ("07.10", 7.1), ("33.33 %", 33.33), ("100", 100):
            shown = self.muster("split", "orders", f"2.0={typed}").stdout
            self.assertEqual(self.shares(), {"2.0": share})
            self.assertRegex(shown, rf"\n2\.0 +{share}% ")
        self.muster("split", "--guard", "orders", "a=b=1", "--force", "2.0=2")
        self.assertEqual(self.shares(), {"a=b": 1, "2.0": 2})

    def test_mistakes_are_explained_and_change_nothing(self) -> None:
        wrong_numbers = [(f"orders 2.0={typed}", "must be a percentage")
                         for typed in ("", "five", "-5", "0,5", "1e1", "nan", "5%%", "1.2.3", ".", "9" * 400)]
        for words, text in [*wrong_numbers, ("orders 2.0 5", "VERSION=PERCENT"), ("orders =5", "VERSION=PERCENT"),
                            ("2.0=5", "name the SERVICE"), ("orders 2.0=5 2.0=6", "named twice"),
                            ("orders 2.0=5,1.0=95", "with spaces"), ("orders version=2.0", "VERSION=PERCENT"),
                            ("orders 2.0=5 others=95", "the others share"), ("orders 2.0=101", "100"),
                            ("orders 2.0=60 1.0=60", "100"), ("orders 2.0=0.001", "decimals"),
                            ("orders --guard", "needs a SERVICE and its shares"), ("--end", "needs a SERVICE"),
                            ("orders 2.0=5 --end", "cannot be combined"), ("orders 2.0=5 --wait 5", "with a unit")]:
            self.assertIn(text, self.muster("split", *words.split(), code=2).stderr, words)
        for words in [], ["--end"], ["2.0=0"]:
            self.assertIn('did you mean "orders"', self.muster("split", "ordres", *words, code=1).stderr)
        self.assertEqual(self.json("split")["splits"], [])

    def test_a_version_without_instances_gets_a_warning(self) -> None:
        self.assertIn("no instance of orders has the version v2 now; its versions are 1.0, 2.0",
                      self.muster("split", "orders", "v2=0").stderr)
        self.assertEqual(self.muster("split", "orders", "2.0=0").stderr,
                         "muster: v2 stays at 0%; name it to give it a share\n")

    def test_a_version_at_0_stays_out_until_it_is_named(self) -> None:
        self.muster("split", "orders", "2.0=0")
        self.assertIn("2.0 stays at 0%", self.muster("split", "orders", "2.1=5").stderr)
        self.assertEqual((self.shares(), self.status_of("o3")), ({"2.0": 0, "2.1": 5}, "OUT_OF_SERVICE"))
        self.assertIn("kept these at 0%: 2.0", self.muster("split", "orders", "1.0=0", code=1).stderr)
        self.muster("split", "orders", "2.0=10")
        self.assertEqual((self.shares(), self.status_of("o3")), ({"2.0": 10}, "UP"))
        self.assertIn("2.0 had 10%, and is now one of the others",
                      self.muster("split", "orders", "2.1=5", "--force").stderr)

    def test_a_mistyped_rollback_gives_the_canary_no_more_calls(self) -> None:
        self.muster("split", "orders", "2.0=5", "--guard")
        self.assertIn("Did you mean 2.0?", self.muster("split", "orders", "v2.0=0", code=1).stderr)
        self.assertEqual(self.shares(), {"2.0": 5})
        self.assertIn("its versions are 1.0, 2.0", self.muster("split", "orders", "v2=100", "2.0=0", code=1).stderr)

    def test_a_version_that_a_switch_has_left_out_stays_out(self) -> None:
        self.muster("split", "orders", "2.0=100")
        self.muster("split", "orders", "1.0=100")
        self.assertIn("2.0 stays at 0%", self.muster("split", "orders", "2.1=0").stderr)
        self.assertEqual((self.status_of("o1"), self.status_of("o3")), ("UP", "OUT_OF_SERVICE"))

    def test_a_version_that_the_guard_took_back_stays_out(self) -> None:
        self.muster("split", "orders", "2.0=5", "--guard")
        self.report_until("taken_back", failures=100)
        self.assertIn("2.0 stays at 0%, since the guard", self.muster("split", "orders", "2.1=5", "--guard").stderr)
        self.assertEqual((self.shares(), self.status_of("o3")), ({"2.0": 0, "2.1": 5}, "OUT_OF_SERVICE"))

    def test_versions_that_get_calls_again_are_named(self) -> None:
        self.assertEqual(self.muster("split", "orders", "2.0=100").stderr, "")
        self.assertIn("get calls again: 1.0\n", self.muster("split", "orders", "2.0=0").stderr)
        self.assertIn("get calls again: 2.0\n", self.muster("split", "orders", "--end").stderr)

    def test_leaving_no_calls_needs_force(self) -> None:
        self.assertIn("force", self.muster("split", "orders", "1.0=0", "2.0=0", code=1).stderr)
        self.assertEqual(self.status_of("o1"), "UP")
        self.muster("split", "orders", "1.0=0", "2.0=0", "--force")
        self.assertEqual(self.status_of("o1"), "OUT_OF_SERVICE")

    def test_a_version_cannot_control_the_terminal(self) -> None:
        register(self.node, "orders", "o4", metadata={"version": "3\u202e0"})
        for words in ["split", "orders", "3\u202e0=0"], ["split"], ["status"], ["why", "orders", "o4"], ["services"]:
            done = self.muster(*words)
            self.assertIn("3\\u202e0", done.stdout.lower())
            self.assertNotIn("\u202e", done.stdout + done.stderr)

    def test_a_reader_sees_the_split_but_cannot_change_it(self) -> None:
        credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        reader, ci = credentials.token("reader", "read"), credentials.token("ci", "read:orders", "operate:orders")
        node = self.enterContext(musterd.Daemon(credentials=credentials))
        register_orders(node)
        access = {"MUSTER_NODES": url(node), "MUSTER_CA_FILE": credentials.authority.file}
        self.muster("split", "orders", "2.0=5", MUSTER_TOKEN=ci, **access)
        for word in "2.0=0", "--end":
            self.muster("split", "orders", word, code=4, MUSTER_TOKEN=reader, **access)
        self.assertIn("by ci", self.muster("split", "orders", MUSTER_TOKEN=reader, **access).stdout)


class Waiting(WithOrders):
    def test_it_exits_with_0_when_the_version_has_passed(self) -> None:
        waiting = self.start_waiting("2.0=5", "--guard", "--json")
        self.report_until("passed", failures=0)
        self.ends(waiting, 0)
        self.assertEqual(json.loads(waiting.text())["split"]["versions"][0]["verdict"], "passed")
        self.assertRegex(self.muster("split", "orders", "--wait", "0").stdout, r"\n2\.0 .* passed\n")

    def test_it_gives_the_reason_of_the_guard(self) -> None:
        waiting = self.start_waiting("2.0=5", "--guard")
        self.report_until("taken_back", failures=100)
        self.assertIn("the guard has taken back 2.0 of orders", self.ends(waiting, 1))
        self.assertIn(self.node.get(SPLIT).json()["notes"][0], waiting.text())

    def test_a_version_fails_without_the_guard_too(self) -> None:
        waiting = self.start_waiting("2.0=5")
        self.report_until("failing", failures=100)
        self.assertIn("2.0 of orders is failing, and keeps its share", self.ends(waiting, 1))

    def test_it_fails_when_somebody_changes_or_ends_the_split(self) -> None:
        for word, reason in ("2.0=0", "has changed: it was set"), ("--end", "has ended"):
            waiting = self.start_waiting("2.0=5")
            self.muster("split", "orders", word)
            self.assertIn(reason, self.ends(waiting, 1))
            self.assertIn("orders has no ", self.muster("split", "orders", "--wait", "1m", code=1).stderr)

    def test_it_says_what_was_missing_when_the_time_is_up(self) -> None:
        for share, lack in ("2.0=5", "no caller has reported a call"), ("2.1=5", "2.1 has no instance UP"):
            done = self.muster("split", "orders", share, "--force", "--wait", "1s", code=1)
            self.assertRegex(done.stderr, f"no verdict after 1s: .*{lack}")
        self.assertEqual(self.shares(), {"2.1": 5})

    def test_it_compares_a_version_that_fails_somewhat_more_often(self) -> None:
        self.muster("split", "orders", "2.0=5")
        self.report_calls(failures=7)
        self.assertIn("of which 14 failed, against 0 of 3800 with the others",
                      self.muster("split", "orders", "--wait", "0", code=1).stderr)

    def test_it_goes_on_when_its_node_dies(self) -> None:
        nodes = self.enterContext(cluster.Cluster())
        register_orders(nodes[0])
        waiting = self.start_waiting("2.0=5", "--guard", MUSTER_NODES=url(nodes[0]))
        nodes[0].crash()
        self.node = nodes[1]
        self.report_until("passed", failures=0)
        self.ends(waiting, 0)

    def test_it_goes_on_while_no_node_responds(self) -> None:
        self.node = self.enterContext(cluster.Node(cluster.free_port()))
        register_orders(self.node)
        waiting = self.start_waiting("2.0=5", "--guard", MUSTER_NODES=url(self.node))
        self.node.crash()
        self.soon(lambda: self.assertIn("no node responds", waiting.text("err")))
        self.node.restart()
        register_orders(self.node)
        self.report_until("passed", failures=0)
        self.ends(waiting, 0)


class OtherCommands(WithOrders):
    def test_a_split_is_shown_and_needs_no_attention(self) -> None:
        self.muster("split", "orders", "2.0=5")
        for words in ["status"], ["services"], ["why", "orders"]:
            self.assertIn("2.0 gets 5% (pending), the others 95%", self.muster(*words).stdout)
        self.assertIn("Nothing needs attention.", self.muster("status").stdout)
        self.assertEqual(self.json("status")["splits"], [self.json("why", "orders")["split"]])

    def test_an_avoided_instance_degrades_its_service(self) -> None:
        register(self.node, "mail", "m1")
        self.report(ejected=["o2"])
        self.soon(lambda: self.assertEqual(len(self.json("status")["avoided"]), 1))
        text = re.escape(self.json("status")["avoided"][0]["text"])
        status = self.muster("status").stdout
        self.assertRegex(status, rf"\norders +degraded +3/3 +{text}\n")
        self.assertIn("2: 1 degraded, 1 ok", status)
        self.assertNotRegex(status, "Nothing needs attention|more: see")
        self.assertRegex(self.muster("why", "orders").stdout, rf"(?s)Instance +orders o2\n.*\nAvoided +{text}\n")
        self.assertRegex(self.muster("instances", "orders").stdout, rf"o2 .* UP +{text}\n")
        self.assertRegex(self.muster("services").stdout, r"\norders +degraded +3 +3 up, 1 avoided\nmail +ok ")
        for health, name in ("ok", "mail"), ("degraded", "orders"):
            self.assertEqual([one["name"] for one in self.json("services", "--health", health)["services"]], [name])

    def test_an_instance_without_a_share_is_explained(self) -> None:
        self.muster("split", "orders", "2.0=0")
        reason = "the split of its service gives no calls to the version 2.0"
        self.assertRegex(self.muster("why", "orders", "o3").stdout, rf"OUT_OF_SERVICE \(split\)\nWhy +{reason}\n")
        self.assertRegex(self.muster("instances", "orders").stdout, rf"o3 .* OUT_OF_SERVICE +{reason}\n")
        stays = "a split gives their version no calls: orders o3;"
        for words in ["undrain", "orders", "o3"], ["enable", "orders", "o3"], ["enable", "orders"]:
            self.assertRegex(self.muster(*words).stderr, rf"\A.*{stays}.*\n\Z")
        self.assertIsNone(self.node.get(path("orders", "o3")).json()["override"])
        self.muster("drain", "orders", "o3", "--reason", "disk")
        self.assertRegex(self.muster("why", "orders", "o3").stdout, rf"Why +drained .*; {reason}\n")
        self.assertIn(stays, self.muster("undrain", "orders", "o3").stderr)

    def test_weights_are_the_instances_own(self) -> None:
        self.muster("split", "orders", "2.0=5")
        self.assertRegex(self.muster("weight", "orders", "o2", "20").stdout, r"done +weight 50\n")
        self.assertEqual(re.findall(r"(\S+) +UP", self.muster("instances", "orders").stdout), ["100", "20*", "100"])
        self.assertRegex(self.muster("weight", "orders", "o2", "--reset").stdout, r"done +weight 20\n")

    def test_apply_sees_no_change_in_a_split(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "instances.json")
        file.write_text(json.dumps([{"service": "db", "id": version, "address": "192.0.2.5", "port": port,
                                     "check": {"kind": "none"}, "metadata": {"version": version, "weight": "7"}}
                                    for version, port in (("16", 5432), ("17", 5433))]), encoding="utf-8")
        self.muster("apply", str(file))
        for share in "17=5", "17=0":
            self.muster("split", "db", share)
            self.assertEqual([one["result"] for one in self.json("apply", str(file))["results"]], ["kept", "kept"])


if __name__ == "__main__":
    musterd.main()
