#!/usr/bin/env python3
"""Goal: the console names the callers of a service, those that a failure affects, and misspelt names.
Method: Chromium watches a real node, whose clients name themselves or do not."""
import unittest
from urllib.parse import quote

from scene import register, shop
from tab import PHONE, Tab

# isort: split
from browser import Chromium
from event_stream import Watcher
from musterd import Daemon, main

MARKUP = "<img src=x onerror=alert(1)>"


class Calls(unittest.TestCase):
    def test_from_a_failure_to_its_callers_and_on_to_what_they_call(self):
        node = self.enterContext(Daemon(config="[lease]\ninterval_s = 1\n"))
        shop(node)
        register(node, "db", "db-1", 9, status="DOWN")
        register(node, "mail", "mail-1", address="127.0.0.1")
        jobs = ",".join(f"job-{number}" for number in range(6))
        for caller, services in (("orders", ("db", "payments", "catalgo")), ("payments", ("db",)),
                                 ("", ("db", "orders")), (quote(MARKUP), ("orders",)), (jobs, ("orders",))):
            self.enterContext(Watcher(node.port, *services, headers={"Muster-Caller": caller}))
        tab = Tab(self.enterContext(Chromium()), f"http://127.0.0.1:{node.port}/")
        tab.sees("Called by orders, payments; perhaps mail (a guess by address).",
                 "Likely mistake: no service is called catalgo", "It is watched by orders. Did you mean catalog?")
        register(node, "payments", "spare", metadata={"muster-reserve": "true"})
        for number in (1, 2):
            register(node, "payments", f"payments-{number}", number, status="DOWN")
        tab.sees("payments has failed over to spare")
        tab.sees("db has no instance UP", within="h1")  # it has more callers, although its outage is older
        tab.click("db")
        tab.sees("Called by 3 payments Failed over orders mail a guess by address 127.0.0.1",
                 "Calls 0 None seen", within=".calls")
        tab.sees("Not seen: Eureka clients without the starter")
        tab.click("orders")
        tab.sees("Called by 8", MARKUP, "catalgo No such service db Down payments Failed over",
                 absent=["job-5"], within=".calls")
        tab.click("Show all")
        tab.sees("job-5", "mail", within=".calls")
        for look in ({"scheme": "light"}, {"scheme": "dark"}, {"size": PHONE}):
            tab.look(**look)
            self.assertEqual(tab.barriers(), [])
        tab.go("#/services/catalog", "No caller is seen", "a missing caller proves nothing")
        self.assertEqual(tab.errors(), [])


if __name__ == "__main__":
    main()
