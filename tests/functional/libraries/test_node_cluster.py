#!/usr/bin/env python3
"""Goal: the workers of Node's `cluster` share one registration, and only the last one drains and cancels it.
Method: a primary starts and stops workers on command, beside a real daemon."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from musterd import Daemon, eventually, main

CLIENT = Path(__file__).resolve().parents[3] / "client" / "node" / "index.js"
PROGRAM = """
import cluster from 'node:cluster';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
const { Client } = await import(process.argv[2]);
if (cluster.isPrimary) {
  const workers = [];
  const start = async () => (await once(workers[workers.push(cluster.fork()) - 1], 'message'))[0];
  const tell = async (worker, what) => (worker.send(what), (await once(worker, 'message'))[0]);
  const stop = (worker, signal) => (worker.process.kill(signal), once(worker, 'exit'));
  for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify(await eval(line)));
  process.exit();
} else {
  const client = new Client({ nodes: [process.argv[3]], drainMs: 100, readyTimeoutMs: 30000 });
  const me = await client.register({ service: 'shop', instance: 'a', address: '127.0.0.1',
    intervalS: 1, durationS: 600 });
  client.closeOnSigterm();
  process.on('message', (what) => (what === 'up' && me.up(), process.send([me.state, me.incarnation])));
  process.send(me.incarnation);
}
"""


class WorkersTest(unittest.TestCase):
    def setUp(self):
        self.daemon = self.enterContext(Daemon())
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "main.mjs").write_text(PROGRAM)
        command = ["node", self.folder / "main.mjs", CLIENT.as_uri(), f"http://127.0.0.1:{self.daemon.port}"]
        self.primary = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                          text=True, env={**os.environ, "TMPDIR": str(self.folder)}))

    def do(self, expression):
        print(expression, file=self.primary.stdin, flush=True)
        return json.loads(self.primary.stdout.readline())

    def statuses(self):
        return [one["status"] for one in self.daemon.get("/v1/services/shop").json().get("instances", [])]

    def causes(self):
        return [event["cause"] for event in self.daemon.get("/v1/events?service=shop").json()["events"]]

    def up(self, worker):
        self.do(f"tell(workers[{worker}], 'up')")
        eventually(30, lambda: self.assertEqual(self.statuses(), ["UP"]))

    def test_workers_come_and_go_unnoticed_until_the_last_one_leaves(self):
        incarnation = self.do("start()")
        self.up(0)
        self.assertEqual([self.do("start()"), self.do("start()")], [incarnation] * 2)
        self.assertEqual(self.do("stop(workers[0], 'SIGTERM')"), [None, "SIGTERM"])
        self.do("stop(workers[1], 'SIGKILL')")
        self.assertEqual((self.statuses(), self.causes()), (["UP"], ["registered", "changed"]))
        self.do("stop(workers[2], 'SIGTERM')")
        self.assertEqual(self.causes()[-2:], ["changed", "cancelled"])
        self.assertEqual([one.name for one in self.folder.iterdir()], ["main.mjs"])

    def test_workers_that_start_and_stop_together_agree(self):
        self.do("Promise.all([start(), start(), start()])")
        self.up(0)

        def agree():
            seen = self.do("Promise.all(workers.map((one) => tell(one, 'up')))")
            self.assertEqual(seen, [["registered", seen[0][1]]] * 3)
        eventually(30, agree)
        self.do("Promise.all(workers.map((one) => stop(one, 'SIGTERM')))")
        self.assertEqual(self.statuses(), [])

    def test_a_worker_takes_the_incarnation_of_another_that_has_replaced_it(self):
        later = self.do("start()") + 1
        (next(self.folder.glob("muster-workers-*")) / str(self.primary.pid)).write_text(str(later))
        self.daemon.put("/v1/services/shop/instances/a", {"incarnation": later})
        eventually(30, lambda: self.assertEqual(self.do("tell(workers[0], 'up')"), ["registered", later]))

    def replace(self, incarnation):
        """Returns the target of the request with which the replacement leaves."""
        self.daemon.put("/v1/services/shop/instances/a", {"incarnation": incarnation + 1, "status": "DOWN"})
        return f"/v1/services/shop/instances/a?incarnation={incarnation + 1}"

    def test_a_worker_that_starts_while_the_others_are_replaced_waits_too(self):
        leave = self.replace(self.do("start()"))
        self.do("Promise.race([start(), once(workers[1], 'exit').then(() => process.exit())])")
        self.assertEqual((self.do("tell(workers[1], 'up')")[0], self.statuses()), ("replaced", ["DOWN"]))
        self.daemon.delete(leave)
        self.up(1)

    def test_a_worker_that_has_returned_leaves_nothing_to_one_that_does_not_know_it(self):
        incarnation = self.do("start()")
        (next(self.folder.glob("muster-workers-*")) / str(self.primary.pid)).write_text(str(incarnation))
        self.daemon.delete(self.replace(incarnation))
        eventually(30, lambda: self.assertGreater(self.do("tell(workers[0], 'up')")[1], incarnation))
        self.do("stop(workers[0], 'SIGTERM')")
        self.assertEqual(self.statuses(), [])


if __name__ == "__main__":
    main()
