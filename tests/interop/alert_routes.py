"""Goal: a route by severity, as docs/guides/monitoring.md advises, pages for exactly the critical alerts.
Method: Debian's amtool reads such a route, and gets the labels of each shipped alert."""
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "functional"))

from repository.test_tutorial import ROOT, steps

ROUTE = """\
route:
  receiver: chat
  group_by: [alertname, job, namespace]
  routes:
    - matchers: [severity="critical"]
      receiver: pager
receivers:
  - name: chat
    webhook_configs: [{url: "https://chat.example.com/alerts"}]
  - name: pager
    webhook_configs: [{url: "https://pager.example.com/alerts"}]
"""
COMMANDS = """
```console
$ amtool config routes test --config.file alertmanager.yml alertname=MusterServiceDown severity=critical
pager
$ amtool config routes test --config.file alertmanager.yml alertname=MusterNodeDown severity=warning
chat
```
"""


class Routes(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(self.folder, "alertmanager.yml").write_text(ROUTE, encoding="utf-8")

    def printed_by(self, command):
        return subprocess.check_output(shlex.split(command), cwd=self.folder, text=True, timeout=60)

    def test_amtool_names_the_receiver_of_an_alert(self):
        commands, shown = zip(*steps(COMMANDS), strict=True)
        self.assertEqual(tuple(map(self.printed_by, commands)), shown)

    def test_only_critical_alerts_reach_the_pager(self):
        groups = yaml.safe_load((ROOT / "deploy/monitoring/alerts.yml").read_text(encoding="utf-8"))["groups"]
        alerts = [(rule["alert"], rule["labels"]["severity"]) for group in groups for rule in group["rules"]
                  if "alert" in rule]
        routes = {(severity, self.printed_by("amtool config routes test --config.file alertmanager.yml "
                                             f"alertname={name} severity={severity}")) for name, severity in alerts}
        self.assertEqual(routes, {("critical", "pager\n"), ("warning", "chat\n")})


if __name__ == "__main__":
    unittest.main()
