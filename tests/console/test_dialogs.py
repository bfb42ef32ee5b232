#!/usr/bin/env python3
"""Goal: a dialog does what the operator has typed and seen, and nothing else.
Method: Chromium answers the dialogs, while the test changes the registry through the API."""
import json
from datetime import UTC, datetime, timedelta

from case import ConsoleTest, TestWithTokens
from scene import SHORT_LEASE, done, path_of, register, shop
from tab import Tab

# isort: split
from cluster import Cluster
from musterd import eventually, main

CHANGED = "This has changed meanwhile, so nothing was done."
WEIGHT = "Weight, from 0 to 10000"
DISABLED = {"status": "OUT_OF_SERVICE", "metadata": {"nacos-name": "pay"}}


def drain_host(tab: Tab, then: str) -> None:
    tab.click("Drain host…")
    tab.fill("Reason", "reboot")
    tab.click("Drain")
    tab.sees(then)


def owners_of(instance: dict) -> list[str | None]:
    return [one["owner"] for one in (instance["override"] or {}).get("drains", [])]


class Fields(ConsoleTest):
    def test_a_text_that_is_no_weight_stays_as_typed_and_is_refused(self) -> None:
        shop(self.node)
        tab = self.open("#/services/orders", "orders-1")
        for text in ("-50", ".5", "1e3", "1,5", "5x0", "0x10", "10001", " "):
            tab.click("Weight of orders / orders-1")
            tab.fill(WEIGHT, "")
            tab.strike(text)
            tab.press("Enter")
            tab.sees("The weight must be a whole number from 0 to 10000.", within="dialog")
            self.assertEqual(tab.value(WEIGHT), text)
            tab.click("Cancel")
        self.assertNotIn("weight", self.instance("orders", "orders-1")["metadata"])
        tab.click("Weight of orders / orders-1")
        tab.fill(WEIGHT, "")
        tab.strike("10000")
        tab.press("Enter")
        tab.sees("The weight of orders / orders-1 is 10000.")
        self.assertEqual(self.instance("orders", "orders-1")["metadata"]["weight"], "10000")

    def test_a_wrong_reason_or_owner_stays_whole_and_is_explained(self) -> None:
        shop(self.node)
        tab = self.open("#/services/orders", "orders-1")
        tab.click("Drain orders / orders-1")
        for reason, owner, refusal in (("  ", "a", "Give a reason"), ("r" * 251, "a", "A reason can have 250"),
                                       ("disk", "o" * 65, "An owner can have 64"), ("disk", "a b", "An owner can")):
            tab.fill("Reason", reason)
            tab.fill("Owner, if not you", owner)
            tab.click("Drain")
            tab.sees(refusal, within="dialog .error")
            self.assertEqual([tab.value("Reason"), tab.value("Owner, if not you")], [reason, owner])
        self.assertEqual(self.drained(), [])


class Warnings(ConsoleTest):
    def test_each_service_that_a_host_would_empty_is_named(self) -> None:
        services = [f"only-{number}" for number in range(9)]
        for service in services:
            register(self.node, service, "a", 9, lease={"interval_s": 1, "duration_s": 600})
        tab = self.open("", f"But it takes the last UP instance of {', '.join(services)} away")
        tab.click("Drain host 10.0.1.9")
        tab.sees("Drain 9 instances on host 10.0.1.9", within="dialog h2")
        tab.sees(f"This drains the last UP instance of {', '.join(services)}.",
                 *(f"{service} / a" for service in services), within="dialog")
        self.assertEqual(tab.barriers(), [])

    def test_the_last_instance_that_renews_needs_a_confirmation(self) -> None:
        register(self.node, "pay", "late", lease={"interval_s": 1, "duration_s": 600})
        for name in ("a", "b"):
            register(self.node, "pay", name, 2)
        tab = self.open("#/services/pay", "1 late")
        tab.click("Drain pay / a")
        tab.fill("Reason", "disk")
        tab.sees(absent=["anyway"])
        tab.click("Drain")
        tab.sees("Drained pay / a.")
        tab.click("Drain pay / b")
        tab.sees("This drains the last working instance of pay.", within="dialog")
        tab.fill("Reason", "disk")
        tab.click("Drain")
        tab.click("Drain anyway")
        self.assertEqual(self.drained(), ["a"])
        tab.click("Drain")
        tab.sees("Drained pay / b.")

    def test_a_drained_host_is_drained_again_only_on_request(self) -> None:
        shop(self.node)
        tab = self.open("#/hosts/10.0.1.1", "orders-1")
        drain_host(tab, "Drained 3 instances.")
        tab.click("Drain host…")
        tab.sees("Host 10.0.1.1 is drained already", "Already drained by you: 3 instances.", within="dialog")
        self.assertFalse(tab.offers("Drain"))
        tab.click("Replace that too")
        tab.fill("Reason", "longer")
        tab.click("Drain")
        tab.sees("longer. Ends at", absent=["Replace that too"])
        self.assertEqual(self.instance("orders", "orders-1")["override"]["reason"], "longer")

    def test_retiring_a_node_says_that_a_node_which_lists_it_keeps_alerting(self) -> None:
        nodes = self.enterContext(Cluster(3))
        self.url = f"http://{nodes[0].address}"
        nodes[2].crash()
        tab = self.open("#/nodes")
        tab.click(f"Retire node {nodes[2].address}")
        tab.sees("A node that still has it as a peer keeps alerting.", nodes[1].address, within="dialog",
                 absent=["ends at once"])
        tab.click("Retire")
        tab.sees("The list of peers still leads to", within="dialog .error")


class Undoing(ConsoleTest):
    def put_online(self) -> Tab:
        register(self.node, "pay", "off", **DISABLED)
        register(self.node, "pay", "other", 2)
        tab = self.open("#/hosts/10.0.1.1")
        tab.click("Put pay / off online")
        tab.click("Put online")
        tab.sees("1 of 1 instance up")
        return tab

    def test_an_instance_that_was_put_online_is_up_again_after_any_end_of_its_drains(self) -> None:
        tab = self.put_online()
        for choice in ("host:127.0.0.1", "*"):
            drain_host(tab, "1 drained")
            self.assertFalse(tab.offers("Put pay / off online"))
            tab.click("End drains…")
            tab.sees("End the drain of pay / off", within="dialog")
            tab.choose("Owner", choice)
            tab.click("End drain")
            tab.sees("1 of 1 instance up")
        tab.click("Drain pay / off")
        tab.fill("Reason", "disk")
        tab.click("Drain")
        tab.click("End drain pay / off")
        tab.click("End drain")
        tab.sees("Ended the drain of pay / off.")
        self.assertEqual(self.instance("pay", "off")["status"], "UP")

    def test_the_end_of_an_override_says_that_it_takes_the_instance_out(self) -> None:
        tab = self.put_online()
        done(self.node.delete(path_of("pay", "other")))
        tab.click("End override pay / off")
        tab.sees("It then has the status that it reports, OUT_OF_SERVICE, and gets no calls.",
                 "This takes out the last UP instance of pay.", within="dialog")
        tab.click("End it anyway")
        tab.click("End override")
        tab.sees("Ended the override of pay / off.", "Put online")
        self.assertEqual(self.instance("pay", "off")["status"], "OUT_OF_SERVICE")

    def test_the_drain_of_a_host_ends_for_a_new_instance_that_another_owner_has_drained(self) -> None:
        shop(self.node)
        tab = self.open("#/hosts/10.0.1.1", "orders-1")
        drain_host(tab, "Drained 3 instances.")
        register(self.node, "orders", "new")
        done(self.node.put(path_of("orders", "new") + "/drain", {"owner": "deploy"}))
        tab.click("End drains…")
        tab.click("End drain")
        tab.sees("Ended the drain of 4 instances.")
        self.assertEqual((self.drained(), owners_of(self.instance("orders", "new"))), (["new"], ["deploy"]))

    def test_a_pause_of_the_node_does_not_delay_the_end_of_a_drain(self) -> None:
        shop(self.node)
        tab = self.open("#/services/orders", "orders-1")
        drain = done(self.node.put(path_of("orders", "orders-1") + "/drain", {"ttl_s": 5})).json()["override"]
        self.node.pause()
        try:
            eventually(10, lambda: self.assertGreater(datetime.now(UTC), datetime.fromisoformat(drain["until"])))
        finally:
            self.node.resume()
        eventually(2, lambda: self.assertEqual(self.drained(), []))
        tab.sees("4 of 4 instances up", "Live")


class Changes(ConsoleTest):
    def test_the_end_of_a_drain_asks_again_after_another_owner_has_drained(self) -> None:
        shop(self.node)
        path = path_of("orders", "orders-1") + "/drain"
        done(self.node.put(path, {"reason": "mine"}))
        tab = self.open("#/services/orders")
        tab.click("End drain orders / orders-1")
        tab.sees("mine", within="dialog")
        tab.choose("Owner", "*")
        done(self.node.put(path, {"owner": "deploy", "reason": "theirs"}))
        tab.click("End drain")
        tab.sees(CHANGED, '"mine", "theirs"', within="dialog")
        self.assertEqual(owners_of(self.instance("orders", "orders-1")), ["127.0.0.1", "deploy"])
        self.assertEqual(tab.barriers(), [])
        tab.choose("Owner", "127.0.0.1")
        tab.click("End drain")
        tab.sees("Ended the drain of orders / orders-1.")
        self.assertEqual(owners_of(self.instance("orders", "orders-1")), ["deploy"])

    def test_the_drain_of_a_host_asks_again_after_an_instance_has_come(self) -> None:
        shop(self.node)
        tab = self.open("#/hosts/10.0.1.1")
        tab.click("Drain host…")
        tab.fill("Reason", "reboot")
        register(self.node, "orders", "new")
        tab.press("Enter")
        tab.sees(CHANGED, "Drain 4 instances", "orders / new", within="dialog")
        tab.press("Enter")
        tab.click("Drain", count=2)
        tab.until("!document.querySelector('[aria-busy=true]')")
        self.assertEqual((self.drained(), tab.value("Reason")), ([], "reboot"))
        tab.click("Drain")
        tab.sees("Drained 4 instances.")

    def test_a_weight_asks_again_after_another_has_set_it(self) -> None:
        shop(self.node)
        tab = self.open("#/services/orders")
        for theirs, answer, result in (("7", "Set weight", "25 was 100"), ("8", "Reset to 100", "is 100.")):
            tab.click("Weight of orders / orders-1")
            tab.fill(WEIGHT, "25")
            done(self.node.patch(path_of("orders", "orders-1") + "/metadata", {"weight": theirs}))
            tab.click(answer)
            tab.sees(CHANGED, f"This one has {theirs},", within="dialog")
            self.assertEqual(self.instance("orders", "orders-1")["metadata"]["weight"], theirs)
            tab.click(answer)
            tab.sees(result)

    def test_putting_online_asks_again_after_a_drain(self) -> None:
        register(self.node, "pay", "off", **DISABLED)
        tab = self.open("#/services/pay")
        tab.click("Put pay / off online")
        done(self.node.put(path_of("pay", "off") + "/drain", {"reason": "bad build"}))
        tab.click("Put online")
        tab.sees(CHANGED, "bad build", within="dialog")
        self.assertEqual(self.drained(), ["off"])

    def test_a_release_asks_again_after_an_instance_has_returned(self) -> None:
        for number in range(80):  # so that only the service is affected
            register(self.node, "web", f"w{number}", address="10.9.9.9")
        for number in range(12):
            register(self.node, "batch", f"b{number}", lease=SHORT_LEASE, address=f"10.0.{number}.1", zone=None)
        done(self.node.post("/v1/renew", {"instances": [{"service": "batch", "id": f"b{n}"} for n in range(12)]}))
        tab = self.open("#/services/batch", "Preserving 12 instances")
        tab.click("Release service batch")
        tab.sees("It preserves 12 instances.", within="dialog")
        register(self.node, "batch", "b0", address="10.0.0.1", zone=None)
        tab.sees("Preserving 11 instances")
        tab.click("Release")
        tab.sees(CHANGED, "It preserves 11 instances.", within="dialog")
        self.assertEqual([one["evicting"] for one in self.node.get("/v1/self-preservation").json()["scopes"]], [False])

    def test_back_closes_a_dialog(self) -> None:
        shop(self.node)
        tab = self.open("#/services", "orders")
        tab.click("orders")
        tab.click("Drain orders / orders-1")
        tab.sees("Reason", within="dialog")
        tab.run("history.back()")
        tab.until("!document.querySelector('dialog').open")
        tab.sees("Services", within="h1")


class Tokens(TestWithTokens):
    def token(self, name: str, *roles: str) -> str:
        """Returns when the node knows it."""
        token = self.credentials.token(name, *roles)
        eventually(10, lambda: self.assertNotIn("does not know", self.ask(token, "GET", "/v1/whoami").text))
        return token

    def ask(self, token: str, method: str, path: str, body: dict | None = None):
        with self.node.connect(token=token) as connection:
            return connection.exchange(method, path, {}, body and json.dumps(body).encode())

    def sign_in(self, token: str, *texts: str) -> Tab:
        tab = self.open("#/hosts/10.0.1.1")
        tab.fill("Token", token)
        tab.press("Enter")
        tab.sees(*texts)
        return tab

    def test_the_end_of_a_hosts_drain_leaves_the_drain_of_another_token(self) -> None:
        shop(self.node)
        done(self.ask(self.token("ann", "operate"), "PUT", path_of("orders", "orders-1") + "/drain", {"reason": "bug"}))
        tab = self.sign_in(self.token("bob", "read", "operate"), "Drained by ann")
        drain_host(tab, "Drained 3 instances.")
        tab.click("End drains…")
        tab.sees("The drains of others stay", within="dialog")
        tab.click("End drain")
        tab.sees("Ended the drain of 3 instances.")
        self.assertEqual((self.drained(), owners_of(self.instance("orders", "orders-1"))), (["orders-1"], ["ann"]))

    def test_a_token_for_some_services_acts_on_those_and_is_told_of_the_rest(self) -> None:
        for service in ("shop-a", "shop-b", "shop-c", "db", "mail"):
            for host in (1, 2):
                register(self.node, service, f"{service}{host}", host)
        done(self.node.put(path_of("db", "db1") + "/drain", {"reason": "backup"}))
        tab = self.sign_in(self.token("shop", "read", "operate:shop-*"), "mail1")
        tab.click("Drain host…")
        tab.sees("Drain 3 instances on host 10.0.1.1",
                 "Left out: 2 instances that your token may not change. db / db1 mail / mail1", within="dialog")
        tab.fill("Reason", "reboot")
        tab.click("Drain")
        tab.sees("Drained 3 instances.", absent=["failed"])
        tab.click("End drains…")
        tab.sees("End the drain of 3 instances", "Left out: 1 instance", within="dialog")
        tab.click("End drain")
        tab.sees("Ended the drain of 3 instances.")
        self.assertEqual(self.drained(), ["db1"])
        tab = self.sign_in(self.token("narrow", "read:shop-*", "operate:shop-*"), "shop-a1")
        tab.click("Drain host…")
        tab.sees("may also have instances of services that your token may not read", within="dialog", absent=["mail"])

    def test_a_dialog_closes_when_its_token_expires(self) -> None:
        shop(self.node)
        token = self.token("ops", "read", "operate")
        tab = self.sign_in(token, "orders-1")
        tab.click("Drain host…")
        tab.sees("Drain 3 instances", within="dialog")
        self.credentials.lines[token] += " expires:2020-01-01"
        self.credentials.write()
        tab.until("!document.querySelector('dialog').open")
        tab.sees("This registry needs a token", "The token of ops expired at", absent=["Authorization"])

    def test_a_sign_in_with_an_expired_token_raises_no_alert_but_its_use_does(self) -> None:
        soon = (datetime.now(UTC) + timedelta(days=2)).date()
        old = self.token("old", "read", "expires:2020-01-01")
        self.sign_in(old, "The token of old expired at")

        def alerts_of(name: str) -> str:
            alerts = self.node.get("/v1/alerts").text
            self.assertIn(f"token of {name}", alerts)
            return alerts
        self.token("late", "read", f"expires:{soon}")  # its alert shows that the node has reviewed the sign-in
        self.assertNotIn("token of old", eventually(10, lambda: alerts_of("late")))
        self.assertEqual(self.ask(old, "GET", "/v1/services").status, 401)
        eventually(10, lambda: alerts_of("old"))


if __name__ == "__main__":
    main()
