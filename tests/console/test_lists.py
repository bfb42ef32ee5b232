#!/usr/bin/env python3
"""Goal: a list shows first what the operator looks for, and its filters and pages do what they say.
Method: Chromium uses the console of one daemon."""
from urllib.parse import quote

from case import ConsoleTest
from scene import done, path_of, register, shop
from tab import PHONE, Tab

# isort: split
from musterd import main

RESERVE = {"metadata": {"muster-reserve": "true"}}


def rows_of(tab: Tab) -> list[str]:
    return tab.run("""[...document.querySelectorAll('td.subject')]
        .map((one) => one.innerText.replace(/\\s+/g, ' ').trim())""")


class Searching(ConsoleTest):
    def fleet(self) -> None:
        """The ids fall as the other numbers rise, so the order by name has each exact match behind its partial ones."""
        for number in range(1, 201):
            register(self.node, "web", f"w{1000 - number}", address=f"10.9.1.{number}", host_name=None, zone=None,
                     status="DOWN" if number == 150 else "UP",
                     metadata={"shard": f"{number}", "team": f"team {number}"})

    def test_exact_matches_come_first_and_each_row_shows_what_has_matched(self) -> None:
        self.fleet()
        tab = self.open("#/instances", "200 instances")
        for words, exact, partial in (("shard=1", "shard=1", "shard=150"), ("10.9.1.1", "10.9.1.1", "10.9.1.150"),
                                      ("TEAM=team 1", "team=team 1", "team=team 150"),
                                      ("web team=team 1", "web, team=team 1", "web, team=team 150")):
            tab.fill("Search", words)
            tab.sees(f"Search for “{words}”", "1 exact match comes first.")
            first, second = rows_of(tab)[:2]
            self.assertEqual(first, f"web / w999 Exact match: {exact}")
            self.assertIn(f"web / w850 Partial match: {partial} ", second)
        self.assertEqual(tab.text("tbody tr:nth-child(2) mark:last-of-type"), "team=team 1")
        self.assertEqual(tab.barriers(), [])

    def test_the_pages_of_a_search_have_each_match_once(self) -> None:
        self.fleet()
        register(self.node, "web", "w0", address="10.9.2.1", metadata={"subshard": "1", "old": "shard=1/2"})
        register(self.node, "web", "x", address="10.9.2.1", metadata={"shard": "1"}, status="DOWN")
        rows, after = [], ""
        while after is not None:
            page = done(self.node.get(f"/v1/instances?q=shard%3D1&order=match&limit=7&after={after}")).json()
            self.assertEqual((page["total"], page["exact"]), (113, 2))
            rows, after = rows + page["instances"], page["next"]
        self.assertEqual([(one["id"], one.get("exact")) for one in rows[:4]],
                         [("x", True), ("w999", True), ("w850", None), ("w0", None)])
        self.assertEqual((len(rows), len({one["id"] for one in rows})), (113, 113))
        self.assertEqual(self.node.put(path_of("web", "w999"), rows[1]).status, 200)  # a row can be sent back

    def test_an_address_comes_before_a_value_that_equals_it_and_the_end_of_a_value_is_not_exact(self) -> None:
        register(self.node, "web", "a", address="10.9.1.10", metadata={"args": "shard=42"}, status="DOWN")
        register(self.node, "web", "b", address="10.9.2.1", metadata={"peer": "10.9.1.1"}, status="DOWN")
        register(self.node, "web", "c", address="10.9.1.1", metadata={"args": "x=42", "shard": "42"})
        tab = self.open("#/instances?q=10.9.1.1", "2 exact matches come first.")
        self.assertEqual([row.split()[2:6] for row in rows_of(tab)], [
            ["c", "Exact", "match:", "10.9.1.1"], ["b", "Exact", "match:", "peer=10.9.1.1"],
            ["a", "Partial", "match:", "10.9.1.10"]])
        tab.go("#/instances?q=42", "1 exact match comes first.", "Exact match: shard=42",
               "Partial match: args=shard=42")
        pages, after = [], ""
        while after is not None:
            page = done(self.node.get(f"/v1/instances?q=10.9.1.1&order=match&limit=1&after={after}")).json()
            pages, after = pages + [one["id"] for one in page["instances"]], page["next"]
        self.assertEqual(pages, ["c", "b", "a"])

    def test_a_match_in_long_metadata_is_shown_as_text(self) -> None:
        padding = {f"a{number:02}": "x" * 200 for number in range(25)}
        register(self.node, "web", "long", metadata={**padding, "z": "y" * 150 + "<b>(needle)"})
        tab = self.open(f"#/instances?q={quote('(NEEDLE')}", f"Partial match: …{'y' * 37}<b>(needle)")
        self.assertEqual(tab.text("mark"), "(needle")

    def test_the_service_with_exactly_the_name_comes_before_troubled_ones(self) -> None:
        register(self.node, "api", "a")
        for number in range(7):
            register(self.node, f"api-{number}", "a", status="DOWN")
        tab = self.open("#/instances?q=api", "All 8 services")
        self.assertEqual(tab.text(".shortcuts b"), "api")
        tab.click("All 8 services")
        tab.sees("8 names with “api”")
        self.assertEqual(tab.text(".shortcuts"), "api service")

    def test_the_hosts_have_a_filter(self) -> None:
        self.fleet()
        tab = self.open("#/hosts", "200 hosts")
        tab.click("Filter the hosts")
        tab.strike("10.9.1.15")
        tab.sees("11 hosts with “10.9.1.15”")
        self.assertEqual([tab.text(".shortcuts"), tab.value("Search")], ["10.9.1.15 host", ""])
        self.assertTrue(tab.has_focus("Filter the hosts"))
        self.assertEqual(tab.barriers(), [])
        tab.click("Show all")
        tab.sees("200 hosts.")
        self.assertEqual(tab.value("Filter the hosts"), "")


class Overview(ConsoleTest):
    def test_stopped_services_are_not_out(self) -> None:
        for number in range(9):
            register(self.node, f"job{number}", "a")
            done(self.node.delete(path_of(f"job{number}", "a")))
        tab = self.open("", "9 services are stopped")
        for number in range(4):
            register(self.node, f"db{number}", "a", status="DOWN")
        tab.sees("2 more services are out", "9 services are stopped", absent=["with an outage"])
        self.assertRegex(tab.text(), r"It has been out for \d+s, since")
        self.assertEqual(tab.barriers(), [])
        tab.click("6 more stopped")
        tab.sees("job0", "job8", absent=["db0"])

    def test_a_list_that_is_cut_short_leads_to_the_rest(self) -> None:
        for number in range(8):
            register(self.node, f"spare{number}", "a", **RESERVE)
            register(self.node, f"loop{number}", "steady")
            for status in ("UP", "DOWN") * 3 + ("UP",):
                register(self.node, f"loop{number}", "a", status=status)
        tab = self.open("", "Also flapping: ", *(f"loop{number}" for number in range(8)))
        self.assertEqual(tab.barriers(), [])
        tab.click("2 more on reserve")
        tab.sees("spare0", "spare7", absent=["loop0"])


class Reserves(ConsoleTest):
    def test_a_service_whose_reserves_have_failed_says_that_it_has_no_cover(self) -> None:
        register(self.node, "db", "own")
        for name in ("r1", "r2"):
            register(self.node, "db", name, 2, **RESERVE)
        tab = self.open("", "Every service is up")
        register(self.node, "db", "r1", 2, status="DOWN", **RESERVE)
        tab.sees("1 reserve is failing", absent=["Every service is up"])
        tab.go("#/services", "1 of 2 reserves working")
        register(self.node, "db", "r2", 2, status="DOWN", **RESERVE)
        tab.sees("no working reserve")
        tab.go("#/", "db has no working reserve")
        tab.go("#/services/db", "It has no cover")
        register(self.node, "db", "r2", 2, **RESERVE)
        tab.sees("own", absent=["It has no cover"])

    def test_the_reserves_are_shown_whatever_the_filter_of_the_own_instances(self) -> None:
        register(self.node, "db", "own", status="DOWN")
        register(self.node, "db", "standby", 2, **RESERVE)
        tab = self.open("#/services/db")
        tab.click("Down 1")
        tab.sees("Down", within=".chips [aria-current]")
        tab.click("Reserves 1")
        tab.until("document.querySelector('tbody')?.innerText.includes('standby')")


class Moving(ConsoleTest):
    def test_a_date_is_changed_digit_by_digit(self) -> None:
        shop(self.node)
        tab = self.open("#/events?since=2020-06-20T10:00:00.000Z", "orders-1")
        rest = tab.value("From")[10:]
        tab.tab_to("From")
        tab.strike("0")  # no month yet, so the field has no value
        tab.sees("orders-1", absent=["Clear the filters"])
        tab.strike("3052999")
        tab.sees("Clear the filters", absent=["orders-1"])
        self.assertEqual(tab.value("From"), f"2999-03-05{rest}")
        self.assertIn("since=2999-03-0", tab.run("location.hash"))
        tab.click("Clear the filters")
        tab.sees("orders-1")
        self.assertEqual(tab.value("From"), "")

    def test_the_next_strips_stay_in_place_and_the_next_rows_start_at_their_top(self) -> None:
        for number in range(100):
            register(self.node, "wide", f"w{number:02d}")
        tab = self.open("#/services/wide")
        for shown in ("26 to 50", "51 to 75", "76 to 100"):
            tab.click("Next strips")
            before = tab.run("scrollY")
            tab.sees(f"{shown} of 100 strips")
            self.assertGreater(before, 1000)
            self.assertAlmostEqual(tab.run("scrollY"), before, delta=5)
        tab.click("Next page")
        tab.sees("w99", within="tbody")
        self.assertTrue(0 < tab.run("document.querySelector('tbody').getBoundingClientRect().top") < 400)

    def test_no_page_is_wider_than_a_phone_with_large_text(self) -> None:
        shop(self.node)
        register(self.node, "mail", "m1", status="DOWN")
        register(self.node, "db", "own", status="OUT_OF_SERVICE")
        register(self.node, "db", "standby", 2, **RESERVE)
        done(self.node.put(path_of("orders", "orders-2") + "/drain", {"reason": "new disk"}))
        tab = self.open("", "no instance UP")
        tab.look(PHONE)
        tab.ask("Page.setFontSizes", fontSizes={"standard": 32})
        self.assertEqual(tab.run("getComputedStyle(document.body).fontSize"), "28px")
        too_wide = """[...document.querySelectorAll('body *')].filter((one) => one.checkVisibility() &&
            !one.closest('svg, .track, .unseen') && one.getBoundingClientRect().right > innerWidth + 1)
            .map((one) => one.outerHTML.slice(0, 80)).slice(0, 8)"""
        for fragment, title in {"#/": "no instance UP", "#/services": "Services", "#/services/orders": "orders",
                                "#/services/orders/orders-2": "orders-2", "#/instances?q=orders": "Search",
                                "#/hosts": "Hosts", "#/events": "Events", "#/nodes": "Nodes",
                                "#/hosts/10.0.1.2": "10.0.1.2"}.items():
            tab.go(fragment)
            tab.sees(title, within="h1")
            with self.subTest(fragment):
                self.assertEqual([tab.run(too_wide), tab.run("document.documentElement.scrollWidth")], [[], PHONE[0]])
        tab.click("Drain host…")
        tab.sees("Drain anyway", within="dialog")
        self.assertEqual(tab.run(too_wide), [])


if __name__ == "__main__":
    main()
