#!/usr/bin/env python3
"""Goal: the console shows the past of each instance truly, and each present problem once.
Method: Chromium uses the console of one daemon. Histories that would take hours go to its modules directly."""
import contextlib
import json
import time
import unittest

from scene import done, path_of, register, shop
from tab import DESKTOP, PHONE, Tab

# isort: split
import alert_scenes
from browser import Chromium
from cluster import Cluster
from histories import GAPS, at, blips, comes, event, leaves
from muster_command import url
from musterd import Daemon, main


def setUpModule():
    global chromium
    chromium = unittest.enterModuleContext(Chromium())


def timed(events):
    return f"{json.dumps(events)}.map((one) => ({{...one, from: Date.parse(one.at)}})).sort((a, b) => a.from - b.from)"


class History(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Daemon())
        self.tab = self.enterContext(Tab(chromium, f"{url(self.node)}/ui/#/events"))
        self.addCleanup(lambda: self.assertEqual(self.tab.errors(), []))

    def count(self, selector):
        return self.tab.run(f"document.querySelectorAll('{selector}').length")

    def spans(self, events, present=None, width_s=0):
        """The states of one instance in the first 1,000 seconds, each with its start."""
        instance = {"service": "s", "id": "a", "status": present, "lease": {"state": "ok"}, "metadata": {},
                    "registered_at": at(0)}
        return self.tab.run(f"""import('./history/spans.js').then(({{tracksOf, coarse}}) => {{
            const from = Date.parse('{at(0)}');
            const [track] = tracksOf({{events: {timed(events)}, gaps: {json.dumps(GAPS)}}},
                {json.dumps([instance] if present else [])}, true, {{from, until: from + 1e6}});
            return coarse(track.spans, {width_s * 1000}).map((one) => `${{one.state}} ${{(one.from - from) / 1000}}`);
        }})""")

    def test_a_strip_invents_nothing_for_the_times_in_which_the_node_was_away(self):
        self.assertEqual(self.spans([], "UP"), ["up 0", "unrecorded 100", "up 110", "unrecorded 900", "up 930"])
        for events, present, expected in [
                ([comes(10, "a")], "DOWN", ["absent 0", "up 10", "down 930"]),
                ([comes(10, "a")], None, ["absent 0", "up 10", "absent 930"]),
                ([comes(10, "a"), leaves(500, "a", "DOWN")], None,
                 ["absent 0", "up 10", "down 110", "absent 500", "absent 930"]),
                ([event(200, "a", "check_failing", "UP", "UP")], "UP",
                 ["up 0", "up 110", "not_responding 200", "up 930"]),
                ([event(50, "a", "undrained", "OUT_OF_SERVICE", "UP"), event(950, "a", "expired", "UP", None)], None,
                 ["drained 0", "up 50", "up 110", "up 930", "lost 950"])]:
            self.assertEqual([one for one in self.spans(events, present) if "unrecorded" not in one], expected)

    def test_a_node_that_returns_empty_tells_nothing_of_the_time_before(self):
        nodes = self.enterContext(Cluster(2))
        done(nodes[0].put(path_of("mail", "m1"), {}))
        nodes.wait_equal()
        nodes[1].crash()
        nodes[1].restart(wipe=True)
        nodes.wait_equal()
        with Tab(chromium, f"{url(nodes[1])}/ui/#/services/mail") as tab:
            tab.sees("Nothing has come, failed or left since", "m1")

    def test_short_states_are_joined_and_the_worst_stays_in_view(self):
        self.assertEqual(self.spans(blips(200, 210, 220), "UP", width_s=50)[2:5], ["up 110", "down 200", "up 225"])

    def test_keys_and_mouse_show_the_cause(self):
        tab = self.tab
        shop(self.node)
        tab.go("#/services/payments", "Instances up", "2.4.1")
        done(self.node.put(path_of("payments", "payments-2") + "/drain", {"reason": "new disk", "by": "alice"}))
        tab.sees("Drained", within=".legend")
        register(self.node, "payments", "payments-1", status="DOWN")
        tab.sees("Down", within=".legend")
        done(self.node.delete(path_of("payments", "payments-2") + "/drain"))
        tab.until("document.querySelector('.strip .is-drained + .is-up')")
        tab.tab_to("History of payments-1")
        tab.sees("Down", "to now", "itself reports DOWN", within=".cause")
        for key in ("ArrowDown", "ArrowLeft"):
            tab.press(key)
        tab.sees("Drained at", "new disk. By alice", within=".cause")
        self.assertIn("new disk", tab.run("document.activeElement.ariaValueText"))
        for look in ((PHONE, "dark"), (DESKTOP, "light")):
            tab.look(*look)
            self.assertEqual(tab.barriers(), [])
        tab.press("Escape")
        self.assertEqual(self.count(".cause"), 0)
        box = tab.run("document.querySelector('.strip .is-down').getBoundingClientRect().toJSON()")
        tab.ask("Input.dispatchMouseEvent", type="mouseMoved", x=box["right"] - 2, y=box["y"] + 5)
        tab.until("document.querySelector('.cause')?.innerText.includes('reports DOWN')")
        tab.click("Last week")
        tab.sees("Last week", within=".aside .chips [aria-current]")

    def test_the_overview_tells_who_was_out_and_who_served_and_a_reserve_keeps_to_its_own_page(self):
        tab = self.tab
        for service in ("pay", "mail"):
            register(self.node, service, f"{service}-1")
        register(self.node, "pay", "spare", metadata={"muster-reserve": "true"})
        for service in ("pay", "mail"):
            register(self.node, service, f"{service}-1", status="DOWN")
        tab.go("#/", "Failover pay · ongoing", "the reserve spare has served its callers", "Outage mail · ongoing",
               "because its instances reported DOWN; nobody has served its callers")
        register(self.node, "pay", "pay-1")
        tab.sees("Outages and failovers", "Routine", absent=["until"], within=".story")
        tab.sees("Failback pay", "the reserve spare served its callers", within=".story")
        tab.go("#/services/pay", "Failback pay")
        tab.sees("pay-1", within=".tracks", absent=["spare"])
        tab.go("#/services/pay/spare", "Registered pay")
        tab.sees("spare", "Idle reserve", within=".tracks", absent=["Out of service"])
        tab.go("#/events", "Outage began mail", "Failover pay", "Outage ended pay", "pay / spare (reserve)")

    def test_a_thousand_instances_make_a_small_page_and_their_events_are_read_once(self):
        tab = self.tab
        with self.node.connect() as connection:
            for number, status in [(777, "UP"), (777, "DOWN"), *((number, "UP") for number in range(1000))]:
                body = json.dumps({"status": status, "lease": {"interval_s": 600, "duration_s": 3000}})
                done(connection.exchange("PUT", path_of("wide", f"w{number}"), None, body))
        began = time.monotonic()
        tab.go("#/services/wide", "1 to 25 of 1,000 strips")
        print(f"1,000 strips: the first view took {time.monotonic() - began:.2f} s")
        tab.sees("w777: it reported DOWN; up again", "1,000 at most")
        self.assertLess(self.count(".tracks *"), 500)
        tab.click("Next strips")
        tab.sees("26 to 50 of 1,000 strips")
        whole = [one for one in tab.requests() if "/events?service=wide&since" in one and "after=" not in one]
        self.assertEqual(len(whole), 2, whole)

    def test_each_problem_has_one_item_the_worst_first_and_the_counters_add_up(self):
        tab = self.tab
        node = next(self.enterContext(contextlib.closing(alert_scenes.of_failing_checks()))).node
        register(node, "mail", "m1", lease={"interval_s": 1, "duration_s": 1})
        register(node, "cache", "c1", 2, metadata={"version": "7.2", "consul-tags": '["primary"]'})
        tab.open(f"{url(node)}/ui/")
        tab.sees("MusterChecksTimeOut", "MusterServiceMostlySilent", "MusterServiceDown", "has lost 1 instance",
                 "Its check times out. Callers still get it. Because too few other instances work, it stays UP until",
                 "cache 7.2 primary",
                 "4 services with 5 instances", "2 Up 0 Late 1 Not responding 0 Preserved 2 Down",
                 absent=["muster why"])
        tab.sees("orders is not responding")
        titles = tab.run("[...document.querySelectorAll('.items .lead')].map((one) => one.innerText)")
        self.assertCountEqual(titles[:2], ["mail has no instances left", "orders is not responding"])
        self.assertEqual(titles[2:], ["web has 2 failing instances"])
        tab.click("1 Not responding")
        tab.sees("All 5 Up 2 Not responding 1 Down 2")
        self.assertEqual(self.count("tbody tr"), 1)


if __name__ == "__main__":
    main()
