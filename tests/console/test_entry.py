#!/usr/bin/env python3
"""Goal: the console's files need no token, its data does, and it offers only what the roles allow. It works behind a
proxy under a path prefix. Method: plain requests; then Chromium at a node with TLS and tokens, and through nginx."""
import re
import tempfile
import unittest
from pathlib import Path

from scene import done, path_of, register, shop
from tab import ROOT, Tab

# isort: split
import http_exchange
from browser import Chromium
from cluster import Node, free_port
from credentials import Credentials
from musterd import Daemon, eventually, main
from secured import basic
from test_browser import Nginx


def setUpModule():
    global chromium
    chromium = unittest.enterModuleContext(Chromium())
    chromium.ask("Security.setIgnoreCertificateErrors", ignore=True)  # it does not know the test's authority


class Tokens(unittest.TestCase):
    def start(self, config=""):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.credentials = credentials = Credentials(folder)
        credentials.certificate, credentials.key = credentials.authority.issue("node", days=90, begins_in_s=-88 * 86400)
        credentials.context.verify_flags |= 0x200000  # X509_V_FLAG_NO_CHECK_TIME: it is older than its authority
        self.tokens = {name: credentials.token(name, *roles) for name, roles in {
            "viewer": ["read"], "team": ["read", "register:ord*s"], "ops": ["read", "operate"], "blind": ["operate"],
            "limited": ["read:orders", "operate:orders"], "pipeline": ["read", "operate:orders"],
        }.items()}
        self.audit = Path(folder, "audit.jsonl")
        self.node = self.enterContext(Daemon(credentials=credentials, config=f'audit.file = "{self.audit}"\n{config}'))
        shop(self.node)
        return self.enterContext(Tab(chromium, f"https://localhost:{self.node.port}/#/hosts/10.0.1.1"))

    def sign_in(self, tab, token):
        tab.fill("Token", token)
        tab.press("Enter")

    def test_each_token_gets_what_its_roles_allow(self):
        tab = self.start()
        tab.sees("This registry needs a token", absent=["orders"])
        self.sign_in(tab, "muster_wrong")
        tab.sees("This node does not know the token")
        self.assertEqual(tab.barriers(), [])
        self.sign_in(tab, self.tokens["blind"])
        tab.sees("blind lacks the role read")
        controls = ("Weight of orders / orders-1", "Weight of catalog / catalog-1", "Drain host…",
                    "Select orders orders-1")
        for name, offered in (("viewer", []), ("team", controls[:1]), ("ops", controls)):
            tab.click("Sign out")
            tab.sees("Signed out.", absent=["orders"])
            self.sign_in(tab, f" {self.tokens[name]} ")
            tab.sees("Host 10.0.1.1", name)
            self.assertEqual([one for one in controls if tab.offers(one)], list(offered))
        written = " ".join(tab.requests() + tab.run("[location.href, document.cookie, JSON.stringify(localStorage)]"))
        tab.load("Page.reload")
        tab.click("Drain orders / orders-1")
        tab.fill("Reason", "test")
        tab.click("Drain")
        tab.sees("Drained by ops")
        tab.go("#/", "has a certificate that expires soon")
        self.credentials.revoke(self.tokens["ops"])
        tab.sees("This registry needs a token", "It may be revoked", absent=["orders"])
        written += self.audit.read_text(encoding="utf-8") + "".join(self.node.lines)
        self.assertEqual([name for name, token in self.tokens.items() if token in written], [])
        self.assertEqual(tab.errors(), [])

    def test_patterns_limit_the_pages_and_the_actions(self):
        tab = self.start()
        self.sign_in(tab, self.tokens["limited"])
        tab.sees("orders-1", absent=["catalog"])
        for page in ("", "services", "services/orders", "services/orders/orders-1", "instances", "events"):
            tab.go("#/nodes", "Nodes")
            tab.go(f"#/{page}")
            tab.sees("orders", absent=["catalog", "This view has no data"])
        self.assertEqual(tab.errors(), [])
        tab.go("#/services/catalog", "lacks the role read:catalog")
        tab.click("Sign out")
        self.sign_in(tab, self.tokens["pipeline"])
        tab.go("#/hosts/10.0.1.1", "orders-1", "catalog-1")
        self.assertEqual([tab.offers(f"Drain {name} / {name}-1") for name in ("orders", "catalog")], [True, False])

    def test_a_reader_without_a_token_can_sign_in_to_act(self):
        tab = self.start('access.anonymous_roles = ["read"]')
        tab.sees("orders-1", absent=["Drain"])
        tab.click("Sign in")
        self.sign_in(tab, self.tokens["ops"])
        tab.sees("Signed in as ops.", "Drain host…")

    def test_a_password_that_is_no_token_is_explained_and_not_repeated(self):
        tab = self.start('access.anonymous_roles = ["read"]')
        tab.ask("Network.setExtraHTTPHeaders", headers={"Authorization": basic("for the proxy")})
        tab.load("Page.reload")
        tab.sees("sends a password that this node does not know")
        before = len(tab.requests())
        tab.run("new Promise((resolve) => setTimeout(resolve, 1500))")  # the pause is what is tested
        self.assertEqual([one for one in tab.requests()[before:] if "/v1/" in one], [])
        tab.ask("Network.setExtraHTTPHeaders", headers={})
        self.sign_in(tab, self.tokens["ops"])
        tab.sees("Drain host…")


class BehindNginx(unittest.TestCase):
    def test_the_manuals_configuration_serves_it_under_a_prefix(self):
        manual = (ROOT / "docs/reference/ports.md").read_text(encoding="utf-8")
        location = re.search(r"^    location /muster/ \{.*?^    \}", manual, re.MULTILINE | re.DOTALL).group()
        node = Node(free_port())
        proxy = Nginx(self.enterContext(tempfile.TemporaryDirectory()), [node], location)
        url = f"http://127.0.0.1:{proxy.port}/muster"
        node.config = f'http.public_urls = ["{url}"]'
        with node, proxy:
            eventually(10, lambda: http_exchange.Connection(proxy.port).close())
            register(node, "orders", "eu/1 a%b", status="STARTING")
            for start in ("", "/ui"):
                with Tab(chromium, url + start) as tab:
                    self.assertEqual(tab.run("location.href"), url + "/ui/")
            tab = self.enterContext(Tab(chromium, url + "/"))
            tab.click("eu/1 a%b")
            tab.sees("Last renewal")
            tab.click("Drain orders / eu/1 a%b")
            tab.fill("Reason", "through nginx")
            tab.click("Drain")
            tab.sees("through nginx. Ends at")
            override = done(node.get(path_of("orders", "eu/1 a%b"))).json()["override"]
            self.assertEqual(override["reason"], "through nginx")
            self.assertEqual([one for one in tab.requests() if not one.startswith(url + "/")], [])
            node.crash()
            tab.sees("a proxy sent HTTP 502", "What you see is", "through nginx")


if __name__ == "__main__":
    main()
