#!/usr/bin/env python3
"""Goal: musterd responds as a real Consul does.
Method: it gets the requests of tests/interop/consul/dialogues.py, and the responses are compared with the recorded."""
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "interop" / "consul"))

import dialogues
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


if __name__ == "__main__":
    musterd.main()
