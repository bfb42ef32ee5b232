#!/usr/bin/env python3
"""Goal: musterd responds as a real Consul does.
Method: it gets the requests of tests/interop/consul/dialogues.py, and the responses are compared with the recorded."""
import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "interop" / "consul"))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import catalog_updates
import dialogues
import documents
from consul_calls import Consul, consul_port


class Replay(musterd.DaemonTest):
    options = ("--consul-listen", "127.0.0.1:0")
    maxDiff = None

    def test_the_responses_are_those_of_consul(self):
        recorded = json.loads(dialogues.RECORDED.read_text(encoding="ascii"))
        for name, steps in dialogues.DIALOGUES.items():
            played = dialogues.play(Consul(consul_port(self.daemon)), steps)
            for number, (ours, theirs) in enumerate(zip(played, recorded[name], strict=True)):
                with self.subTest(name, step=number):
                    self.assertEqual(ours, theirs)

    def test_partial_updates_of_the_catalog_end_as_in_consul(self):
        recorded = json.loads(dialogues.RECORDED.read_text(encoding="ascii"))["catalog updates"]
        played = catalog_updates.play(Consul(consul_port(self.daemon)))
        for step, ours, theirs in zip(catalog_updates.STEPS, played, recorded, strict=True):
            self.assertEqual(ours, theirs, step)

    def test_each_document_has_the_fields_of_consul(self):
        recorded = json.loads(dialogues.RECORDED.read_text(encoding="ascii"))["documents"]
        for ours, theirs in zip(documents.play(Consul(consul_port(self.daemon))), recorded, strict=True):
            with self.subTest(ours["document"]):
                # Later versions of Consul have the Datacenter of a service too.
                added = {one for one in ours["fields"] if one.endswith((".Datacenter str", ".MusterVersion str"))}
                self.assertEqual(set(ours["fields"]), set(theirs["fields"]) | added)
                self.assertEqual(ours["status"], theirs["status"])

    def test_no_document_is_left_out(self):
        routes = (Path(__file__).resolve().parents[1] / "security" / "routes.txt").read_text(encoding="ascii")
        for route in re.findall(r"^consul .* GET /v1/([^{?\n]+)", routes, re.MULTILINE):
            self.assertTrue(any(path.startswith(route) for path in documents.PATHS), route)


if __name__ == "__main__":
    musterd.main()
