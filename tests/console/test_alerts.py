#!/usr/bin/env python3
"""Goal: the console shows the reason of each shipped alert, with a link to its section of the manual.
Method: Chromium looks at nodes that have the real faults of alert_scenes.py."""
import contextlib
import re
import unittest

from tab import Tab

# isort: split
import alert_scenes
from browser import Chromium
from muster_command import url
from musterd import Daemon, main

# An alert about services has no item of its own: the item of each service links to it.
IN_ITEMS = {"No instance is UP in payments": "payments has no instances left",
            "All instances have deregistered in job": "job has no instances left",
            "No instance is UP and renews in orders, payments": "orders has no instance that renews",
            "Only the reserve is left in mail": "mail has failed over to standby",
            "The reserve gets calls for search": "search is on reserve",
            "3.2.0; crashing since": "That is version 3.2.0",
            "the token of shop expires at": "The token of shop expires at",
            "Checks time out in orders": "orders is not responding",
            "Timeouts hide most instances of web": "web has 2 failing instances"}


def setUpModule():
    global chromium
    chromium = unittest.enterModuleContext(Chromium())
    chromium.ask("Security.setIgnoreCertificateErrors", ignore=True)  # it does not know the test's authority


class Alerts(unittest.TestCase):
    def test_each_alert_has_its_line(self):
        seen = set()
        for scenes in alert_scenes.ALL:
            with contextlib.closing(scenes()) as each:
                for node, texts in each:
                    page = "" if node.get("/readyz").status == 200 else "nodes"
                    with Tab(chromium, f"{url(node)}/ui/#/{page}") as tab:
                        tab.sees(*(IN_ITEMS.get(text, text) for text in texts),
                                 absent=["Every service is up"] if page else [])
                        self.assertEqual(tab.errors(), [])
                    seen |= alert_scenes.names_in(texts)
        self.assertEqual(seen, alert_scenes.SHOWN)

    def test_each_runbook_link_leads_to_a_heading_that_the_node_serves(self):
        node = self.enterContext(Daemon())
        tab = self.enterContext(Tab(chromium, f"{url(node)}/ui/troubleshooting.html#why-is-a-node-slow"))
        tab.sees("Why is a node slow?", "muster status", absent=["](", "`", "**"])
        tab.until("Math.abs(document.getElementById('why-is-a-node-slow').getBoundingClientRect().top) < 50")
        anchors = set(re.findall(r"runbook_url: .*#([\w-]+)", alert_scenes.RULES.read_text(encoding="utf-8")))
        self.assertLess(anchors, set(tab.run("[...document.querySelectorAll('h2')].map((one) => one.id)")))
        self.assertEqual(tab.errors() + tab.barriers(), [])


if __name__ == "__main__":
    main()
