"""Uses the console in Chromium as a person does: with mouse and keys, and by the texts on the screen."""
import base64
import json
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / one) for one in ("tests/functional", "tests/support", "tests/demo", "deploy/compose/walk")]

from musterd import eventually
from test_browser import Page

SOON_S = 20
DESKTOP, PHONE = (1360, 900), (375, 740)
KEYS = {"Tab": (9, ""), "Enter": (13, "\r"), "Escape": (27, ""), " ": (32, " "), "/": (191, "/"),
        "ArrowLeft": (37, ""), "ArrowDown": (40, "")}
# Finds a control by its label or text. While the dialog is open, only its controls count.
FIND = """(name) => [...(document.querySelector('dialog[open]') ?? document)
  .querySelectorAll('a, button, input, select, [role=slider]')]
  .find((one) => [one.ariaLabel, one.innerText, one.closest('label')?.innerText.split('\\n')[0]]
    .some((text) => text?.replace(/\\s+/g, ' ').trim() === name))"""


def axe_source():
    """Installs the pinned axe-core into build/console, unless it is there."""
    folder = ROOT / "build/console/axe"
    script, lock = folder / "node_modules/axe-core/axe.min.js", folder / "package-lock.json"
    if not script.exists() or lock.read_bytes() != (HERE / lock.name).read_bytes():
        folder.mkdir(parents=True, exist_ok=True)
        for name in ("package.json", lock.name):
            shutil.copy(HERE / name, folder)
        subprocess.run(["npm", "ci", "--silent", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder, check=True)
    return script.read_text(encoding="utf-8")


class Tab(Page):
    def __init__(self, chromium, url, size=DESKTOP):
        super().__init__(chromium, "about:blank")
        for domain in ("Runtime", "Log", "Network"):
            self.ask(f"{domain}.enable")
        self.look(size=size)
        self.open(url)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.chromium.ask("Target.closeTarget", targetId=self.ask("Target.getTargetInfo")["targetInfo"]["targetId"])

    def ask(self, method, **parameters):
        return self.chromium.ask(method, self.session, **parameters)

    def run(self, script):
        reply = self.ask("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in reply:
            raise AssertionError(reply["result"].get("description", script))
        return reply["result"].get("value")

    def look(self, size=DESKTOP, scheme="light"):
        self.ask("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1], deviceScaleFactor=1, mobile=False)
        self.ask("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def go(self, fragment, *texts):
        self.run(f"location.hash = {json.dumps(fragment)}")
        self.sees(*texts)

    def text(self, within="body"):
        return " ".join(self.run(f"document.querySelector({json.dumps(within)}).innerText").split())

    def sees(self, *texts, within="body", absent=()):
        def check():
            shown = self.text(within)
            wrong = [text for text in texts if text not in shown] + [text for text in absent if text in shown]
            if wrong:
                raise AssertionError(f"{wrong} in: {shown[:3000]}")
        eventually(SOON_S, check, "the change of the page")

    def until(self, condition):
        def check():
            if not self.run(f"Boolean({condition})"):
                raise AssertionError(self.text()[:3000])
        eventually(SOON_S, check, condition)

    def offers(self, name):
        return self.run(f"Boolean(({FIND})({json.dumps(name)}))")

    def click(self, name, count=1):
        control = f"({FIND})({json.dumps(name)})"
        self.until(f"{control} && !document.querySelector('[aria-busy=true]')")
        x, y = self.run(f"""((one) => {{
            one.scrollIntoView({{block: 'center'}});
            const box = one.getClientRects()[0];
            return [box.x + box.width / 2, box.y + box.height / 2];
        }})({control})""")
        for kind in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)

    def fill(self, name, text):
        self.click(name)
        self.run("document.activeElement.select()")
        self.type(text)

    def type(self, text):
        self.ask("Input.insertText", text=text)

    def strike(self, text: str) -> None:
        """Types key by key, so the page sees each unfinished text."""
        for key in text:
            self.ask("Input.dispatchKeyEvent", type="keyDown", key=key, text=key)
            self.ask("Input.dispatchKeyEvent", type="keyUp", key=key)

    def value(self, name: str) -> str:
        return self.run(f"({FIND})({json.dumps(name)}).value")

    def choose(self, name: str, value: str) -> None:
        self.run(f"""{{const list = ({FIND})({json.dumps(name)});
            list.value = {json.dumps(value)}; list.dispatchEvent(new Event('input'));}}""")

    def press(self, key):
        code, text = KEYS[key]
        self.ask("Input.dispatchKeyEvent", type="keyDown", key=key, windowsVirtualKeyCode=code, text=text)
        self.ask("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def has_focus(self, name):
        return self.run(f"document.activeElement === ({FIND})({json.dumps(name)})")

    def tab_to(self, name):
        for _ in range(100):
            if self.has_focus(name):
                return
            self.press("Tab")
        raise AssertionError(f"the Tab key does not reach {name}")

    def received(self, method):
        """The parameters of the browser's events of this kind, since the page was opened."""
        self.run("0")
        return [one["params"] for one in self.chromium.events
                if one.get("method") == method and one.get("sessionId") == self.session]

    def requests(self):
        return [one["request"]["url"] for one in self.received("Network.requestWillBeSent")]

    def errors(self):
        """Exceptions of scripts, and violations of the content security policy."""
        return [one["exceptionDetails"] for one in self.received("Runtime.exceptionThrown")] + [
            one["entry"] for one in self.received("Log.entryAdded") if one["entry"]["source"] != "network"]

    def barriers(self):
        """What axe-core finds, and whether the page is wider than the window."""
        if not self.run("'axe' in window"):
            self.run(axe_source())
        found = self.run("""axe.run({resultTypes: ['violations'], preload: false}).then(({violations}) =>
            violations.map(({id, nodes}) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`))""")
        return found + (["too wide"] if self.run("document.documentElement.scrollWidth > innerWidth") else [])

    def picture(self, path):
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        Path(path).write_bytes(base64.b64decode(self.ask("Page.captureScreenshot", format="png")["data"]))


if __name__ == "__main__":
    axe_source()
