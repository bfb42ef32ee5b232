#!/usr/bin/env python3
"""Goal: the manual lists exactly the settings and metrics of the program, and its links lead somewhere.
Method: compares the tables with what running nodes report, and follows each relative link in the Markdown files."""
import json
import re
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from urllib.parse import unquote

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / "support"), str(ROOT / "tests" / "lint")]

import project
from credentials import Credentials
from java_server import JavaServer

FENCED_BLOCK = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
MOVED = "docs/moved-pages.md"
SHIPPED = re.findall(r"^\w\S*", Path(__file__).with_name("shipped_links.txt").read_text(encoding="utf-8"), re.MULTILINE)


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


class Settings(unittest.TestCase):
    def test_the_table_is_up_to_date(self):
        script = runpy.run_path(str(ROOT / "config" / "settings_table.py"))
        self.assertEqual(read("docs/reference/configuration.md"), script["updated_page"](),
                         "run config/settings_table.py")

    def test_the_table_has_each_setting_of_the_program_once_with_its_default(self):
        rows = re.findall(r"^\| `([\w.]+)`[^|]*\| `(.+?)` \| \w", read("docs/reference/configuration.md"),
                          re.MULTILINE)
        printed = subprocess.run([musterd.binary(), "--check-config"], env={}, capture_output=True, text=True,
                                 timeout=musterd.START_SECONDS, check=True).stdout
        settings = re.findall(r"^([\w.]+) = (.*?)(?: +#.*)?$", printed, re.MULTILINE)
        self.assertIn(("lease.duration_s", "90"), settings)
        settings = [(name, re.sub('/.*/node-8761', "", value) if name == "data_dir" else value)  # depends on the user
                    for name, value in settings]
        self.assertCountEqual([(name, json.loads(value)) for name, value in rows],
                              [(name, json.loads(value)) for name, value in settings])


def documented_metrics():
    """The tables of metrics as (heading, name, sorted labels)."""
    for section in read("docs/reference/metrics.md").split("\n### ")[1:]:
        heading = section.partition("\n")[0]
        for cell in re.findall(r"^\| (`.*?) \| \S", section, re.MULTILINE):
            for name, labels in re.findall(r"`(\w+)(?:\{(.*?)\})?`", cell):
                yield heading, name, sorted(re.findall(r"\w+", labels))


def metric_types(text):
    return dict(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.MULTILINE))


class Metrics(unittest.TestCase):
    def test_a_node_with_peers_tls_tokens_and_data_has_exactly_the_listed_metrics(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        java = self.enterContext(JavaServer())
        config = f'[cluster]\nsecret = "the secret of this test"\n[eureka]\npeers = ["{java.url()}"]\n'
        config += '[nacos]\nlisten = "127.0.0.1:0"\n[dns]\nlisten = "127.0.0.1:0"\n[consul]\nlisten = "127.0.0.1:0"\n'
        node = self.enterContext(cluster.Cluster(2, config=config, credentials=Credentials(folder)))[0]
        self.assertEqual(node.put("/v1/services/orders/instances/o1", {"port": 8080}).status, 201)
        text = node.get("/metrics").text
        labels = {name: sorted(re.findall(r'(\w+)="[^"]*"', pairs))
                  for name, pairs in re.findall(r"^(\w+)(\{.*\})? ", text, re.MULTILINE)}
        self.assertCountEqual([(name, names) for heading, name, names in documented_metrics()
                               if heading != "Only with a fault or a retirement"],  # test_alerts.py has these
                              [(name, labels.get(name)) for name in metric_types(text)])
        for name, kind in metric_types(text).items():
            self.assertEqual(kind, "counter" if name.endswith("_total") else "gauge", name)

    def test_a_node_without_settings_lacks_only_the_metrics_that_the_page_marks(self):
        node = self.enterContext(musterd.Diskless())
        always = [name for heading, name, _ in documented_metrics() if not heading.startswith("Only with")]
        self.assertCountEqual(always, metric_types(node.get("/metrics").text))

    def test_the_alerts_use_listed_metrics(self):
        used = set(re.findall(r"\bmuster_\w+", read("docs/guides/monitoring.md")
                              + read("deploy/monitoring/alerts.yml") + read("deploy/monitoring/dashboard.json")))
        self.assertIn("muster_ready", used)
        used -= set(re.findall(r"\bmuster_sync_\w+", read("docs/reference/muster-sync.md")))
        self.assertEqual(used - {name for _, name, _ in documented_metrics()}, set())


def markdown_files():
    return [ROOT / name for name in project.files() if name.endswith(".md")]


def stubs():
    """The pages that only say where they have moved."""
    return {str(page.relative_to(ROOT)) for page in markdown_files() if "\nThis page has moved to [" in read(page)}


def old_addresses():
    return set(re.findall(r"`([\w/-]+\.md)`", read(MOVED)))


def anchor_of(heading):
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def anchors(page):
    """The anchors that GitHub gives the headings. A repeated heading gets a number."""
    found = set()
    for heading in re.findall(r"^#+ (.*)", FENCED_BLOCK.sub("", read(page)), re.MULTILINE):
        anchor = first = anchor_of(heading)
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{first}-{repeats}"
        found.add(anchor)
    return found


def broken_links(page):
    prose = re.sub(r"`[^`\n]*`", "", FENCED_BLOCK.sub("", read(page)))
    for link in re.findall(r"\]\(([^)\s]+)", prose) + re.findall(r"^\[[^\]]+\]: (\S+)", prose, re.MULTILINE):
        if re.match(r"\w+:", link):
            continue
        path, _, anchor = unquote(link).partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
            yield link


class Guesses(unittest.TestCase):
    def test_the_table_has_a_result_for_each_guess_that_the_simulator_takes_out(self):
        names = re.search(r"uint8_t,([^)]*)", (ROOT / "server/core/base/guesses.hpp").read_text(encoding="utf-8"))[1]
        table = (ROOT / "server/GUESSES.md").read_text(encoding="utf-8")
        self.assertCountEqual(re.findall(r"\| `(\w+)`: ", table), re.findall(r"\w+", names))


class Links(unittest.TestCase):
    maxDiff = None

    def test_every_relative_link_and_anchor_resolves(self):
        pages = markdown_files()
        self.assertIn(ROOT / "README.md", pages)
        self.assertEqual([f"{page.relative_to(ROOT)}: {link}" for page in pages for link in broken_links(page)], [])

    def test_upgrading_leads_to_each_break_of_the_newest_version(self):
        newest = read("CHANGELOG.md").split("\n## ")[1]
        linked = re.findall(r"CHANGELOG\.md#([\w-]+)", read("docs/upgrading.md"))
        breaks = re.findall(r"^#### (.*)", newest, re.MULTILINE)
        self.assertEqual({anchor_of(heading) for heading in breaks}, set(linked))

    def test_a_missing_file_and_a_missing_anchor_are_found(self):
        page = Path(self.enterContext(tempfile.TemporaryDirectory()), "page.md")
        page.write_text("# Why `x`?\n[a](#why-x) [b](page.md#why-y) [c](gone.md) [d](https://example.org)\n",
                        encoding="utf-8")
        self.assertEqual(list(broken_links(page)), ["page.md#why-y", "gone.md"])

    def test_the_readme_leads_to_an_index_of_every_page(self):
        self.assertIn("](docs/README.md)", read("README.md"))
        linked = set(re.findall(r"\]\(([\w/-]+\.md)\)", read("docs/README.md")))
        pages = {str(page.relative_to(ROOT / "docs")) for page in (ROOT / "docs").rglob("*.md")}
        self.assertEqual({f"docs/{page}" for page in pages - linked}, {"docs/README.md", *stubs()})

    def test_an_old_address_keeps_a_page_only_if_the_latest_release_prints_it(self):
        old = old_addresses()
        self.assertIn("docs/security.md", stubs())
        self.assertEqual(stubs(), old & set(SHIPPED))
        self.assertEqual({page for page in old if (ROOT / page).exists()}, stubs())

    def test_the_table_has_exactly_the_old_addresses_that_the_source_code_names(self):
        sources = [name for name in project.files() if not name.startswith("tests/") and name != MOVED]
        named = {page.decode() for name in sources
                 for page in re.findall(rb"(?<![\w/:])(?:docs|client)/[\w/-]+\.md", (ROOT / name).read_bytes())}
        self.assertIn("docs/clients/overview.md", named)
        self.assertEqual({page for page in named if not (ROOT / page).exists()} | stubs(), old_addresses())

    def test_the_links_that_the_latest_release_has_shipped_still_work(self):
        self.assertIn("docs/troubleshooting.md#why-is-a-node-slow", SHIPPED)
        for link in SHIPPED:
            page, _, anchor = link.partition("#")
            with self.subTest(link):
                self.assertTrue((ROOT / page).is_file())
                self.assertIn(anchor, {"", *anchors(page)})


if __name__ == "__main__":
    musterd.main()
