#!/usr/bin/env python3
"""Goal: the console shows splits and avoided instances, lets an operator set and end a split, and lets no version
return unnoticed. Method: Chromium uses a real node. The test sends the reports of callers."""
from case import ConsoleTest, TestWithTokens
from scene import done, register
from tab import PHONE

# isort: split
from musterd import Daemon, eventually, main

SPLIT = "/v1/services/orders/split"
PAGE = "#/services/orders"
GUARD = "Guard: take back a version whose calls fail more often"


def orders(node: Daemon) -> None:
    for host, version in enumerate(("1.0", "1.0", "2.0"), 1):
        register(node, "orders", f"o{host}", host, metadata={"version": version, "weight": "50"})


class Splits(ConsoleTest):
    def setUp(self) -> None:
        super().setUp()
        orders(self.node)

    def shares(self) -> dict[str, float]:
        return {one["version"]: one["share"] for one in done(self.node.get(SPLIT)).json()["versions"] if one["version"]}

    def report(self, **entry: object) -> None:
        for caller in "ab":
            done(self.node.post("/v1/reports", {"caller": caller, "services": [{"service": "orders", **entry}]}))

    def fail_the_canary(self) -> str:
        """Returns the guard's reason."""
        def judged() -> str:
            self.report(calls=[{"version": "2.0", "calls": 100, "failures": 100},
                               {"version": None, "calls": 1900, "failures": 0}])
            split = self.node.get(SPLIT).json()
            self.assertEqual(split["versions"][0]["verdict"], "taken_back")
            return split["notes"][0]
        return eventually(90, judged, "the verdict")

    def test_a_split_is_set_shown_and_ended(self) -> None:
        tab = self.open(PAGE, "o3")
        self.assertFalse(tab.offers("End split…"))
        tab.click("Split…")
        tab.fill("Share of 2.0", "5%")
        tab.click(GUARD)
        self.assertEqual(tab.barriers(), [])
        tab.click("Set split")
        tab.sees("2.0 5% 5% 1 of 1 0 0 Pending", "(others) 95% 95% 2 of 2", "with the guard.")
        self.assertEqual(self.shares(), {"2.0": 5})
        tab.look(size=PHONE)
        self.assertEqual(tab.barriers(), [])
        tab.go("#/", "Every service is up", "orders is split", "2.0 gets 5% (pending), the others 95%.")
        tab.go(PAGE, "Pending")
        tab.click("End split…")
        tab.click("End split")
        tab.sees("Ended the split of orders.", absent=["Pending"])
        self.assertEqual(self.node.get(SPLIT).status, 404)

    def test_a_guarded_canary_is_rolled_back_by_its_share_alone(self) -> None:
        done(self.node.put(SPLIT, {"shares": {"2.0": 5}, "guard": True}))
        tab = self.open(PAGE, "Pending")
        tab.click("Split…")
        tab.fill("Share of 2.0", "0")
        tab.click("Set split")
        tab.sees("Set the split of orders.")
        self.assertEqual(self.instance("orders", "o3")["status"], "OUT_OF_SERVICE")
        tab.go("#/events", "Split set orders")

    def test_mistakes_are_explained_and_leaving_no_calls_needs_a_tick(self) -> None:
        tab = self.open(PAGE, "o3")
        tab.click("Split…")
        for typed, error in (" ", "at least one version"), ("1,5", "must be a percentage"), ("101", "100"):
            tab.fill("Share of 2.0", typed)
            tab.click("Set split")
            tab.sees(error, within="dialog .error")
        for version in "1.0", "2.0":
            tab.fill(f"Share of {version}", "0")
        for _ in range(2):
            tab.click("Set split")
            tab.sees("No instance that is UP would get calls")
        self.assertEqual(self.node.get(SPLIT).status, 404)
        tab.click("Set it all the same")
        tab.click("Set split")
        tab.sees("Set the split of orders.")
        self.assertEqual(self.shares(), {"1.0": 0, "2.0": 0})

    def test_a_version_that_is_taken_back_while_the_dialog_is_open_stays_out(self) -> None:
        done(self.node.put(SPLIT, {"shares": {"2.0": 5}, "guard": True}))
        tab = self.open(PAGE, "Pending")
        tab.click("Split…")
        tab.fill("Share of 2.0", "25")
        reason = self.fail_the_canary()
        tab.click("Set split")
        tab.sees("This has changed meanwhile", "Taken back", reason)
        self.assertEqual(tab.value("Share of 2.0"), "0")
        tab.fill("Another version", "<b>2.1</b>")
        tab.fill("Its share", ".5")
        tab.click("Set split")
        tab.sees("<b>2.1</b> 0.5%", "The split of its service gives no calls to the version 2.0.")
        self.assertEqual(self.shares(), {"2.0": 0, "<b>2.1</b>": 0.5})
        tab.click("End split…")
        tab.sees("These versions still run, and get calls again: 2.0.")
        tab.go(f"{PAGE}/o3", "Out of service", "gives no calls to the version 2.0")

    def test_the_overview_tells_of_a_version_that_has_failed(self) -> None:
        done(self.node.put(SPLIT, {"shares": {"2.0": 5}, "guard": True}))
        tab = self.open("#/", self.fail_the_canary(), "2.0 gets 0% instead of 5% (taken back)")
        tab.sees("A version of orders has failed", within="h1")

    def test_an_avoided_instance_degrades_its_service(self) -> None:
        self.report(ejected=["o2"])
        text = eventually(10, lambda: self.node.get("/v1/alerts").json()["avoided"][0]["text"], "the report")
        tab = self.open("#/", "orders / o2 is avoided", text, "Degraded orders")
        tab.sees("Callers avoid an instance of orders", within="h1")
        self.report(ejected=["o2"])
        tab.go(PAGE, "Avoided by callers", text)
        tab.sees("Degraded", within=".heading")
        self.assertEqual(tab.barriers(), [])
        self.report(ejected=[])
        tab.sees("OK", absent=["Avoided by callers", "Degraded"])

    def test_weights_are_the_instances_own(self) -> None:
        done(self.node.put(SPLIT, {"shares": {"2.0": 5}}))
        tab = self.open(PAGE, "Pending")
        weights = "[...document.querySelectorAll('[data-label=Weight]')].map((one) => one.innerText)"
        self.assertEqual(tab.run(weights), ["50", "50", "50"])
        tab.click("Weight of orders / o3")
        tab.sees("This one has 50, and registered with 50.")
        register(self.node, "orders", "o4", 4, metadata={"version": "2.0"})  # the computed weight of o3 changes
        tab.fill("Weight, from 0 to 10000", "20")
        tab.click("Set weight")
        tab.sees("20 was 50")


class Roles(TestWithTokens):
    def test_only_an_operator_of_the_service_may_change_its_split(self) -> None:
        orders(self.node)
        done(self.node.put(SPLIT, {"shares": {"2.0": 5}}))
        tokens = {may: self.credentials.token(name, "read", f"operate:{name}")
                  for name, may in (("mail", False), ("orders", True))}
        with self.node.connect(token=tokens[True]) as connection:
            eventually(10, lambda: self.assertIn("orders", connection.exchange("GET", "/v1/whoami", {}, None).text))
        for may, token in tokens.items():
            tab = self.open(PAGE, "Token")
            tab.fill("Token", token)
            tab.press("Enter")
            tab.sees("Pending")
            self.assertEqual([tab.offers("Split…"), tab.offers("End split…")], [may, may])


if __name__ == "__main__":
    main()
