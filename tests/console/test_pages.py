#!/usr/bin/env python3
"""Goal: an operator finds what is registered and acts on it, with mouse or keys, and whatever text is registered.
Method: Chromium uses the console of one daemon. Each action is checked through the API."""
import json
import tempfile
from pathlib import Path
from urllib.parse import quote

from case import ConsoleTest
from scene import SHORT_LEASE, done, path_of, register, shop
from tab import DESKTOP, PHONE

# isort: split
from alert_scenes import fail_to_run
from eureka import a_spring_instance
from musterd import Daemon, eventually, main


class Reading(ConsoleTest):
    def test_an_empty_registry_shows_how_to_register_and_then_what_is_down(self):
        tab = self.open("", "Nothing is registered yet", f"curl -X PUT {self.url}/v1/services/demo/instances/a")
        self.assertEqual(tab.barriers(), [])
        register(self.node, "mail", "m1", status="DOWN")
        register(self.node, "orders", "o1")
        register(self.node, "orders", "o2", lease={"interval_s": 1, "duration_s": 600})
        tab.sees("mail has no instance UP", "m1: The instance itself reports DOWN since",
                 "orders / o2 is late Its heartbeat is overdue since")
        done(self.node.delete(path_of("mail", "m1")))
        tab.sees("mail is stopped", "mail has no instances left", "Ended mail", "deregistered by 127.0.0.1.")
        register(self.node, "lost", "l1", lease={"interval_s": 1, "duration_s": 1})
        tab.sees("lost has no instances left", "its lease ran out")
        tab.go("#/services/mail", "Ended", "Its last instance was deregistered at")
        tab.go("#/services/mail/m1", "Not registered", "It left at", "Registered Listed as DOWN", "reach back to")
        self.assertIn(f"{self.url}/v1/events?order=newest&limit=6&absent=true", tab.requests())
        documented = self.node.get("/openapi.json").json()["paths"]
        asked = {url.removeprefix(self.url).partition("?")[0] for url in tab.requests() if "/ui/" not in url}
        self.assertEqual(asked - set(documented), set())

    def test_a_service_of_a_nacos_namespace_shows_its_namespace_and_group(self):
        register(self.node, "dev@@shop@@a%2fb", "n1", status="DOWN", metadata={"nacos-name": "dev@@shop@@A%2Fb"})
        tab = self.open("", "dev/shop/a%2fb has no instance UP", "dev/shop/a%2fb / n1")
        tab.go("#/services", "a%2fb Namespace dev, group shop")
        target = tab.run("document.querySelector('td.subject a').getAttribute('href')")
        self.assertEqual(target, "#/services/dev@@shop@@a%252fb")
        tab.go(target, "Services / Namespace dev, group shop a%2fb", "n1")
        tab.go(f"{target}/n1", "Namespace dev Group shop", "through Nacos")

    def test_a_checked_instance_shows_its_check_and_who_saw_the_last_result(self):
        node = self.enterContext(Daemon(config='[checks]\nallow = ["127.0.0.0/8"]\n'))
        self.url = f"http://127.0.0.1:{node.port}"
        check = {"kind": "http", "path": "/healthz"}
        self.assertEqual(node.put(path_of("db", "d1"), {"port": node.port, "check": check}).status, 201)
        self.open("#/services/db/d1", "Check http /healthz", "Last result", "Seen by").sees(absent=["Last renewal"])

    def test_a_copy_names_its_link_which_leads_to_all_its_copies(self):
        register(self.node, "orders", "o1")
        for service in ("orders", "mail"):
            register(self.node, service, "c1", metadata={"muster-origin": "old-etcd"})
        tab = self.open("#/services/orders", "c1 Copy from old-etcd")
        target = tab.run("document.querySelector('td.subject .why a').getAttribute('href')")
        tab.go(target, "mail / c1")
        tab.sees("orders / c1", absent=["o1"])
        tab.go("#/services/mail/c1", "Registration Copy from old-etcd")

    def test_a_service_on_its_reserve_needs_attention(self):
        register(self.node, "orders", "o1")
        for service in ("orders", "mail"):
            register(self.node, service, "r1", 2, metadata={"muster-reserve": "true"})
        tab = self.open("#/", "mail is on reserve", "because it has no own instance here", "MusterServiceOnReserve")
        tab.go("#/services/orders/r1", "Idle reserve", "It is a reserve")
        register(self.node, "orders", "o1", status="DOWN")
        tab.go("#/", "It has been out for",
               "Its reserve (r1) serves its callers, because its own instances report DOWN")
        tab.sees("orders has failed over to r1", within="h1")
        tab.go("#/services", "Failed over 1 On reserve 1", "Failed over orders 2.4.1 0 of 1")
        tab.go("#/services/orders", "Failed over", "0 of 1 own instance up; 1 down.")
        self.assertEqual(tab.run("document.querySelector('.card').ariaLabel"), "Instances")
        tab.sees("o1", absent=["r1"], within="tbody")
        self.assertEqual(tab.barriers(), [])
        tab.click("Reserves 1")
        tab.sees("r1", absent=["o1"], within="tbody")

    def test_the_hosts_are_listed_with_their_states_and_drains(self):
        shop(self.node)
        register(self.node, "catalog", "catalog-6", 6, status="DOWN")
        tab = self.open("#/hosts", "6 hosts", "Down 10.0.1.6 app-6.example.net catalog 0 of 1")
        tab.click("Drain host 10.0.1.2")
        tab.sees("Drain 3 instances", within="dialog")
        tab.fill("Reason", "kernel update")
        tab.click("Drain")
        tab.sees("Drained 10.0.1.2 app-2.example.net catalog, orders, payments Drained by", "kernel update")
        for look in ({"scheme": "dark"}, {"size": PHONE}):
            tab.look(**look)
            self.assertEqual(tab.barriers(), [])
        tab.click("End drains of host 10.0.1.2")
        tab.sees("End the drain of 3 instances", within="dialog")
        tab.click("End drain")
        tab.sees("OK 10.0.1.2")

    def test_a_star_in_a_role_stays_within_one_part_of_a_name(self):
        tab = self.open("#/events", "Events")
        patterns = ["*", "dev@@*", "*@@*@@orders", "dev*", "*orders", "orders", "test@@*"]
        for service, expected in [("dev@@shop@@orders", patterns[:3]),
                                  ("dev@@orders", ["*", "dev@@*", "dev*", "*orders"])]:
            allowed = tab.run(f"""import('./lib/session.js').then(({{session, mayWeigh}}) =>
                {json.dumps(patterns)}.filter((pattern) => {{
                    session.who = {{...session.who, roles: ['read', 'register:' + pattern]}};
                    return mayWeigh('{service}');
                }}))""")
            self.assertEqual(allowed, expected)

    def test_many_failures_of_one_host_share_a_row(self):
        for number in range(8):
            register(self.node, f"s{number}", "well")
            register(self.node, f"s{number}", "ill", 9 if number else 8, status="DOWN")
        self.open("", "8 instances are failing", "Host 10.0.1.9 has 7 failing instances", "s0 / ill is down")

    def test_a_dead_host_is_named_and_drained_and_its_loss_stays_in_view(self):
        shop(self.node)
        for service in ("orders", "payments"):
            register(self.node, service, "dead", 9, lease={"interval_s": 1, "duration_s": 600})
        tab = self.open("", "Host 10.0.1.9 (app-9.example.net) may be dead", "It has 2 instances")
        self.assertEqual(tab.barriers(), [])
        tab.click("Drain host 10.0.1.9")
        tab.sees("Drain 2 instances", within="dialog")
        tab.fill("Reason", "dead")
        tab.click("Drain")
        tab.sees("Drained 2 instances")
        for service in ("orders", "payments"):
            done(self.node.delete(path_of(service, "dead")))
        register(self.node, "orders", "lost", 8, lease={"interval_s": 1, "duration_s": 1})
        tab.sees("Some instances are missing", "Host 10.0.1.8 (app-8.example.net) has lost 1 instance", "orders lost")
        tab.go("#/services/orders/lost", "It ran on 10.0.1.8")

    def test_the_advice_for_a_dead_host_says_which_service_it_would_empty(self):
        shop(self.node)
        for service in ("orders", "db"):
            register(self.node, service, "dead", 9, lease={"interval_s": 1, "duration_s": 600})
        tab = self.open("", "may be dead", "But it takes the last UP instance of db away, so callers find none.")
        register(self.node, "db", "spare", metadata={"muster-reserve": "true"})
        tab.sees("so callers find none, or only a reserve.")
        tab.click("Drain host 10.0.1.9")
        tab.sees("Callers will find none, or only a reserve.")

    def test_an_instance_that_flaps_is_named_while_it_is_up(self):
        shop(self.node)
        for _ in range(3):
            fail_to_run(self.node, "payments", "payments-2", metadata={"version": "<b>3.2.0"})
        register(self.node, "payments", "payments-2", metadata={"version": "3.2.1"})
        told = ("payments / payments-2 is flapping", "<b>3.2.0; crashing since", "3 times", "It runs 3.2.1 now")
        tab = self.open("", "payments is flapping", "Flapping payments", "MusterInstanceFlapping", *told)
        self.assertEqual(tab.barriers(), [])
        tab.go("#/services/payments", "OK Flapping", "2 of 2 instances up", "this ends at", *told)
        tab.go("#/services/payments/payments-2", "Registration", *told)

    def test_a_drained_host_is_one_entry_with_one_button(self):
        for number in range(17):
            for host in (3, 4):
                register(self.node, f"s{number}", f"i{host}", host)
            done(self.node.put(path_of(f"s{number}", "i4") + "/drain", {"reason": "kernel update"}))
        done(self.node.delete(path_of("s0", "i4")))
        tab = self.open("", "Host 10.0.1.4 (app-4.example.net) is drained", "17 instances, 1 not registered now",
                        "no end: kernel update", "16 services are reduced")
        self.assertEqual(tab.run("document.querySelectorAll('.items li').length"), 1)
        self.assertEqual(tab.barriers(), [])
        tab.click("End drains of host 10.0.1.4")
        tab.click("End drain")
        tab.sees("Ended the drain of 17 instances.", absent=["is drained"])
        self.assertEqual(self.drained(), [])

    def test_writes_that_are_under_way_are_no_difference_between_nodes(self):
        tab = self.open("#/events", "Events")  # this page does not compare nodes itself

        def differs(second, registry, content, compared_at=0, example="a"):
            comparison = {"ended_ms_ago": (second - compared_at) * 1000, "examples": [{"service": "s", "id": example}]}
            diff = {"content": content, "peers": [{"node": "n", "registry": registry, "last_comparison": comparison}]}
            return tab.run(f"""import('./lib/differences.js')
                .then(({{differingNodes}}) => differingNodes({json.dumps(diff)}, {second * 1000}).has('n'))""")
        lacks = "it_lacks_writes"
        self.assertEqual([differs(second, lacks, second) for second in (1, 10, 20)], [False] * 3)
        self.assertEqual([differs(31, lacks, 31, 30, "b"), differs(61, lacks, 61, 60, "b")], [False, True])
        self.assertFalse(differs(62, "equal", 61))
        self.assertEqual([differs(second, lacks, "quiet") for second in (63, 65, 67)], [False, False, True])
        self.assertTrue(differs(70, "differs", "other"))

    def test_one_search_box_finds_everything_and_each_view_has_a_url(self):
        shop(self.node)
        register(self.node, "mail", "m1", 77, zone="moon", metadata={"team": "post"})
        tab = self.open("", "Every service is up")
        for words in ("MAIL", "m1", "10.0.1.77", "app-77", "moon", "team=post"):
            tab.fill("Search", words)
            tab.sees(f"Search for “{words}” 1 instance", "mail / m1", absent=["orders"])
            self.assertTrue(tab.has_focus("Search"))
        tab.load("Page.reload")
        tab.click("10.0.1.77")
        tab.sees("Host 10.0.1.77", "Also known as app-77.example.net")
        tab.run("history.back()")
        tab.sees("Search for “team=post”")
        tab.run("history.back()")
        tab.sees("Every service is up")
        tab.go("#/services/ordres", "Did you mean orders?")
        tab.go("#/services/%zz", "No instance of this service")
        tab.go("#/constructor", "No such page")

    def test_events_have_filters_and_a_service_shows_its_watchers(self):
        shop(self.node)
        done(self.node.put(path_of("orders", "orders-1") + "/drain", {"reason": "new disk", "by": "ops"}))
        tab = self.open("#/events", "catalog-6")
        tab.fill("Service", "orders")
        tab.press("Enter")
        tab.sees("orders-4", absent=["catalog-6"])
        tab.go("#/events?service=orders&cause=drained")
        tab.sees("UP → OUT_OF_SERVICE. new disk. By ops", absent=["orders-4"])
        tab.fill("Address or network", "no address")
        tab.press("Enter")
        tab.sees("address", within=".card [role=alert]")
        tab.go("#/services/orders", "Drained by ops at", "new disk. It has no end.")

    def test_focus_and_selections_stay_while_rows_change_places(self):
        shop(self.node)
        tab = self.open("#/services/catalog", "catalog-6")
        tab.click("Select catalog catalog-5")
        tab.run("getSelection().selectAllChildren(document.querySelector('tr:has(:checked) .lead a'))")
        for status, first in (("DOWN", "catalog-5"), ("UP", "catalog-1")):
            register(self.node, "catalog", "catalog-5", 5, status=status)
            tab.sees(first, within="tbody tr")
            self.assertTrue(tab.has_focus("Select catalog catalog-5"))
            self.assertEqual(tab.run("[document.activeElement.checked, getSelection().toString().trim()]"),
                             [True, "catalog-5"])

    def test_a_hidden_tab_does_not_poll_and_an_unchanged_page_is_not_sent_again(self):
        shop(self.node)
        tab = self.open("#/services", "catalog")
        statuses = "Network.responseReceived"
        eventually(20, lambda: self.assertIn(304, [one["response"]["status"] for one in tab.received(statuses)]))
        window = tab.ask("Browser.getWindowForTarget")["windowId"]
        tab.chromium.ask("Browser.setWindowBounds", windowId=window, bounds={"windowState": "minimized"})
        try:
            tab.until("document.hidden")
            before = len(tab.requests())
            tab.run("new Promise((resolve) => setTimeout(resolve, 2200))")  # the pause is what is tested
            self.assertEqual(tab.requests()[before:], [])
            register(self.node, "mail", "m1")
        finally:
            tab.chromium.ask("Browser.setWindowBounds", windowId=window, bounds={"windowState": "normal"})
        tab.sees("mail")

    def test_registered_text_stays_text(self):
        markup = "<img src=x onerror=alert(1)>"
        name = f"http://a/b?c#d%2F {markup}" + "W" * 300
        register(self.node, markup, name, status="DOWN", zone=markup, home_page_url="javascript:alert(1)",
                 status_page_url="data:text/html,x", health_check_url="https://example.net/health",
                 metadata={markup: "a\u202eb\u009bc", "__proto__": "own", "long": "W" * 4000})
        register(self.node, "__proto__", "constructor")
        tab = self.open("", markup)
        tab.look(PHONE)
        fragments = {"#/services": "Services", "#/services/__proto__": "__proto__", "#/instances": "Instances",
                     "#/events": "Events", f"#/instances?q={quote(markup)}": "Search", "#/": "no instance UP"}
        for fragment, title in fragments.items():
            tab.go(fragment)
            tab.sees(title, within="h1")
            self.assertEqual(tab.run("[document.images.length, document.body.scrollWidth]"), [1, PHONE[0]], fragment)
        tab.click(name)
        tab.sees("javascript:alert(1)", "a\\u202Eb\\u009Bc", "__proto__ own", "W" * 4000)
        links = tab.run("[...document.links].map((one) => one.href)")
        self.assertEqual([one for one in links if not one.startswith(self.url)], ["https://example.net/health"])
        tab.click(f"Drain {markup} / {name}")
        tab.fill("Reason", markup)
        tab.press("Enter")
        tab.sees(f"{markup}. Ends at")
        self.assertEqual(self.drained(), [name])
        self.assertEqual(tab.barriers(), [])

    def test_each_page_is_accessible_in_light_in_dark_and_on_a_phone(self):
        shop(self.node)
        register(self.node, "mail", "m1", status="DOWN")
        register(self.node, "orders", "orders-3", 3, status="UNKNOWN")
        done(self.node.put(path_of("orders", "orders-2") + "/drain", {"reason": "new disk", "ttl_s": 600}))
        tab = self.open("", "no instance UP")
        light, dark, phone = (DESKTOP, "light"), (DESKTOP, "dark"), (PHONE, "dark")
        pages = [("#/", "no instance UP", light, dark, phone), ("#/services", "Services", light, phone),
                 ("#/services/orders/orders-2", "orders-2", light, phone), ("#/hosts/10.0.1.2", "10.0.1.2", dark),
                 ("#/instances?q=orders", "Search", light), ("#/events", "Events", phone),
                 ("#/nodes", "Nodes", light, phone), ("#/services/orders", "orders", light, phone)]
        for fragment, title, *looks in pages:
            tab.go(fragment)
            tab.sees(title, within="h1")
            for look in looks:
                tab.look(*look)
                self.assertEqual(tab.barriers(), [], (fragment, look))
        tab.click("Select all on this page")
        self.assertEqual(tab.barriers(), [])
        tab.click("Drain…")
        tab.sees("last UP instance")
        self.assertEqual(tab.barriers(), [])
        tab.press("Escape")
        ground = "getComputedStyle(document.body).backgroundColor"
        before = tab.run(ground)
        tab.click("Switch between light and dark")
        tab.load("Page.reload")
        self.assertNotEqual(tab.run(ground), before)
        tab.run("document.images[0].removeAttribute('alt')")  # shows that the check can fail
        self.assertIn("image-alt", str(tab.barriers()))


class Acting(ConsoleTest):
    def test_a_host_is_drained_and_undrained_with_the_keyboard_alone(self):
        shop(self.node)
        tab = self.open("", "Every service is up")
        tab.press("/")
        tab.type("app-2.")
        tab.sees("app-2.example.net host")
        for control, then in (("app-2.example.net host", "Drain host…"), ("Drain host…", "Drain 3 instances")):
            tab.tab_to(control)
            tab.press("Enter")
            tab.sees(then)
        self.assertTrue(tab.has_focus("Reason"))
        tab.type("kernel update")
        tab.press("Enter")
        tab.sees("Drained 3 instances.", "kernel update. Ends at", "(in 59m")
        self.assertEqual(self.drained(), ["catalog-2", "orders-2", "payments-2"])
        self.assertTrue(tab.has_focus("Drain host…"))
        tab.sees("Drained orders / orders-2", within=".timeline")
        for control, then in (("End drains…", "End the drain of 3 instances"), ("End drain", "3 of 3 instances up")):
            tab.tab_to(control)
            tab.press("Enter")
            tab.sees(then)
        self.assertEqual(self.drained(), [])

    def test_an_owner_drains_a_host_beside_a_deployment(self) -> None:
        shop(self.node)
        for service in ("orders", "catalog"):
            done(self.node.put(path_of(service, f"{service}-2") + "/drain", {"owner": "deploy", "reason": "42"}))
        done(self.node.delete(path_of("catalog", "catalog-2")))
        tab = self.open("#/hosts/10.0.1.2", "(owner: deploy)")
        tab.click("Drain host…")
        tab.sees("Drain 3 instances", "catalog / catalog-2", within="dialog")
        tab.fill("Reason", "kernel")
        tab.fill("Owner, if not you", "hosts")
        tab.click("Drain")
        tab.sees("Drained 3 instances.", "(owner: deploy)", "(owner: hosts)")
        tab.click("End drains…")
        tab.sees("Choose whose drains to end", within="dialog")
        self.assertEqual(tab.barriers(), [])
        tab.choose("Owner", "hosts")
        tab.sees("The drains of others stay", within="dialog")
        tab.click("End drain")
        tab.sees("Ended the drain of 3 instances.", "(owner: deploy)", absent=["(owner: hosts)"])
        self.assertEqual(self.drained(), ["orders-2"])

    def test_the_last_up_instance_needs_a_confirmation_even_if_it_became_the_last_meanwhile(self):
        shop(self.node)
        tab = self.open("#/services/payments", "payments-2")
        tab.click("Drain payments / payments-1")
        tab.fill("Reason", "test")
        tab.sees("Drain payments / payments-1", absent=["last UP"])
        register(self.node, "payments", "payments-2", 2, status="DOWN")
        for _ in range(2):
            tab.click("Drain")
            tab.sees("This drains the last UP instance of payments.")
        self.assertEqual(self.drained(), [])
        tab.click("Drain anyway")
        tab.click("Drain")
        tab.sees("payments Down")
        self.assertEqual(self.drained(), ["payments-1"])
        done(self.node.delete(path_of("payments", "payments-1")))
        tab.go("#/", "payments / payments-1 will be drained if it returns")
        tab.click("End drain payments / payments-1")
        tab.click("End drain")
        tab.sees(absent=["if it returns"])
        self.assertEqual(self.node.get("/v1/overrides").json()["overrides"], [])

    def test_actions_on_a_host_leave_earlier_drains_and_other_overrides_alone(self):
        shop(self.node)
        done(self.node.put(path_of("orders", "orders-1") + "/drain", {"reason": "keep out"}))
        done(self.node.put("/eureka/apps/PAYMENTS/payments-1/status?value=DOWN"))
        tab = self.open("#/hosts/10.0.1.1", "keep out")
        tab.click("Drain host…")
        tab.sees("Drain 3 instances", within="dialog")
        tab.fill("Reason", "reboot")
        tab.click("Drain")
        tab.sees("Drained 3 instances.")
        tab.click("End drains…")
        tab.sees("The drains of others stay", within="dialog")
        tab.click("End drain")
        tab.sees("Ended the drain of 3 instances.")
        self.assertEqual(self.instance("orders", "orders-1")["override"]["reason"], "keep out")
        self.assertEqual((self.drained(), self.instance("payments", "payments-1")["status"]), (["orders-1"], "DOWN"))

    def test_a_selection_spans_pages_and_reports_each_failure(self):
        for number in range(60):
            register(self.node, "wide", f"w{number:02d}")
        tab = self.open("#/services/wide", "50 of 60 instances")
        tab.click("Select wide w00")
        tab.click("Next page")
        tab.click("Select wide w59")
        tab.sees("2 selected")
        tab.click("Select all 60")
        tab.click("Drain…")
        tab.fill("Reason", "move")
        tab.click("Drain anyway")
        tab.ask("Network.setBlockedURLs", urls=["*/w07/drain", "*/w55/drain"])
        tab.click("Drain")
        tab.sees("Drained 58 of 60 instances", "2 failed", "wide / w07 The node does not", "wide / w55",
                 within="dialog")
        self.assertEqual(len(self.drained()), 58)
        tab.ask("Network.setBlockedURLs", urls=[])
        tab.click("Try these again")
        tab.sees("Drained 2 instances.")
        self.assertEqual(len(self.drained()), 60)

    def test_a_weight_is_changed_and_reset_and_0_is_explained(self):
        body = json.dumps(a_spring_instance(1, "SHOP"))
        done(self.node.post("/eureka/apps/SHOP", body, content_type="application/json"))
        name = self.node.get("/v1/services/shop").json()["instances"][0]["id"]
        tab = self.open("#/services/shop", name)
        weight = f"Weight of shop / {name}"
        tab.click(weight)
        tab.sees("Eureka callers ignore weights by default.")
        tab.fill("Weight, from 0 to 10000", "25")
        tab.click("Set weight")
        tab.sees("25 was 100")
        self.assertEqual(self.instance("shop", name)["metadata"]["weight"], "25")
        tab.click(weight)
        tab.click("Reset to 100")
        tab.sees(absent=["was 100"])
        self.assertNotIn("metadata_overrides", self.instance("shop", name))
        tab.click(weight)
        tab.fill("Weight, from 0 to 10000", "0")
        tab.sees("it gets no calls while another instance can take them", within="dialog")
        tab.click("Set weight")
        tab.sees("0 was 100")

    def test_a_host_includes_instances_without_a_name_and_those_that_have_left(self):
        register(self.node, "orders", "named", 7)
        register(self.node, "stock", "bare", 7, host_name=None)
        register(self.node, "stock", "other", 7, host_name="other.example.net")
        register(self.node, "orders", "far", 8)
        tab = self.open("#/hosts/app-7.example.net", "Left out: 1 instance with another name")
        tab.click("Drain host…")
        tab.sees("Drain 2 instances", "Left out: 1 instance", within="dialog")
        tab.fill("Reason", "reboot")
        tab.click("Drain")
        tab.sees("Drained 2 instances.")
        done(self.node.delete(path_of("orders", "named")))
        tab.sees("orders / named will be drained if it returns")
        tab.click("End drains…")
        tab.click("End drain")
        tab.sees("Ended the drain of 2 instances.")
        self.assertEqual((self.drained(), self.node.get("/v1/overrides").json()["total"]), ([], 0))

    def test_an_action_that_no_disk_has_stored_shows_the_warning(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(Daemon(data_dir=folder))
        self.url = f"http://127.0.0.1:{node.port}"
        shop(node)
        Path(folder, "checked").touch()  # in the place of the database's directory
        tab = self.open("#/services/orders", "orders-1")
        tab.click("Drain orders / orders-1")
        tab.sees("Drain orders / orders-1", within="dialog h2")
        tab.fill("Reason", "reboot")
        tab.click("Drain")
        tab.sees("Done, with a warning", "Drained orders / orders-1.", "not on any disk", within="dialog")
        tab.click("Close")
        tab.sees("reboot", absent=["Done, with a warning"])

    def test_a_service_is_retired(self):
        shop(self.node)
        register(self.node, "old", "o1")
        done(self.node.delete(path_of("old", "o1")))
        tab = self.open("", "old is stopped", "MusterServiceStopped")
        tab.click("Retire service old")
        tab.click("Retire")
        tab.sees("Every service is up", absent=["MusterService"])

    def test_a_preservation_is_explained_and_released(self):
        for number in range(80):  # so that only the service is affected
            register(self.node, "web", f"w{number}", address="10.9.9.9")
        for number in range(12):
            register(self.node, "batch", f"b{number}", number, lease=SHORT_LEASE, address=f"10.0.{number}.1", zone=None)
        # One last renewal of all, so that they fail together.
        done(self.node.post("/v1/renew", {"instances": [{"service": "batch", "id": f"b{n}"} for n in range(12)]}))
        tab = self.open("", "instances of service batch", ": It has been preserved since", "It ends by")
        tab.click("Release service batch")
        tab.click("Release")
        tab.sees("Released service batch.")
        tab.go("#/events?cause=preservation_released", "batch / b")


if __name__ == "__main__":
    main()
