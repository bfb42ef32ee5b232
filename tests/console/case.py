"""The base of the tests in which Chromium uses the console of one daemon."""
import tempfile
import unittest

from scene import done, path_of
from tab import Tab

# isort: split
from browser import Chromium
from credentials import Credentials
from musterd import Daemon


class ConsoleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.chromium = cls.enterClassContext(Chromium())
        cls.chromium.ask("Security.setIgnoreCertificateErrors", ignore=True)  # it does not know the test's authority

    def setUp(self) -> None:
        self.node = self.start_node()
        self.url = f"http{'s' if self.node.credentials else ''}://127.0.0.1:{self.node.port}"

    def start_node(self) -> Daemon:
        return self.enterContext(Daemon())

    def open(self, fragment: str, *texts: str) -> Tab:
        tab = self.enterContext(Tab(self.chromium, f"{self.url}/ui/{fragment}"))
        self.addCleanup(lambda: self.assertEqual(tab.errors(), []))
        tab.sees(*texts)
        return tab

    def instance(self, service: str, name: str) -> dict:
        return done(self.node.get(path_of(service, name))).json()

    def drained(self) -> list[str]:
        return [one["id"] for one in self.node.get("/v1/instances?drained=true&limit=1000").json()["instances"]]


class TestWithTokens(ConsoleTest):
    def start_node(self) -> Daemon:
        self.credentials = Credentials(self.enterContext(tempfile.TemporaryDirectory()))
        return self.enterContext(Daemon(credentials=self.credentials))
