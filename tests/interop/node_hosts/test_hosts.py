#!/usr/bin/env python3
"""Goal: the packed Node client works under Jest, Bun and Deno and with axios, or says why it cannot.
Method: runs small programs with a real node. NODE_MODULES names a folder with the packages of packages.txt."""
import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "tests" / "functional")]

import musterd

PATIENCE_S = 90
PATH = "/v1/services/shop/instances/s"
QUIET = {"DO_NOT_TRACK": "1", "DENO_NO_UPDATE_CHECK": "1", "NO_COLOR": "1", "npm_config_update_notifier": "false"}
SERVE = """
const server = createServer((request, response) => response.end(request.method));
await new Promise((listens) => server.listen(0, '127.0.0.1', listens));
const client = new Client({ drainMs: 100, readyTimeoutMs: 60000, cacheDir: 'cache' });
const { port } = server.address();
const own = await client.register({ service: 'shop', instance: 's', port, status: 'UP', intervalS: 1, durationS: 600 });
"""
MODULE = "import { createServer } from 'node:http'; import { Client } from 'muster';" + SERVE
RUNTIME = MODULE + """
console.log(await client.fetch('http://shop/').catch((error) => error.code));
client.closeOnSigterm(() => { console.log(own.acknowledged); process.exit(); });
process.on('SIGTERM', () => console.log('listener'));
console.log((await new Promise((warns) => client.once('warning', warns))).code);
console.log((await client.service('shop').pick()).address);
"""
WITHOUT_LISTENER = MODULE + """
client.on('warning', (error) => console.log(error.message));
client.closeOnSigterm();
process.on('SIGTERM', console.log).off('SIGTERM', console.log);
process.kill(process.pid, 'SIGTERM');
"""
AXIOS = MODULE + """
import axios from 'axios';
const web = axios.create({ adapter: 'fetch', env: { fetch: client.fetch } });
console.log((await web.get('http://shop/')).data, (await web.post('http://shop/', { a: 1 })).data);
process.exit();
"""
JEST = """
const { createServer } = require('node:http'), { Client, NoEndpointError } = require('muster');
test('calls by name', async () => {""" + SERVE + """
  expect(await (await client.fetch('http://shop/')).text()).toBe('GET');
  await expect(client.fetch('http://nothing/')).rejects.toBeInstanceOf(NoEndpointError);
  await client.close();
  server.close();
}, 60000);
"""


class Hosts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-test-")))
        cls.modules = cls.folder / "node_modules"
        (cls.folder / "package.json").write_text("{}", encoding="utf-8")
        script = 'npm pack --silent "$0" && mkdir node_modules && tar xf *.tgz && mv package node_modules/muster'
        subprocess.run(["sh", "-c", script, ROOT / "client/node"], cwd=cls.folder, env={**os.environ, **QUIET},
                       check=True)
        for one in Path(os.environ["NODE_MODULES"]).iterdir():
            (cls.modules / one.name).symlink_to(one)

    def setUp(self):
        self.node = self.enterContext(musterd.Daemon())

    def start(self, source, *command):
        (self.folder / command[-1]).write_text(source, encoding="utf-8")
        environment = {**QUIET, "PATH": os.environ["PATH"], "HOME": str(self.folder), "TMPDIR": str(self.folder),
                       "MUSTER_NODES": f"http://127.0.0.1:{self.node.port}"}
        process = self.enterContext(subprocess.Popen(command, cwd=self.folder, env=environment, text=True,
                                                     stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        limit = threading.Timer(PATIENCE_S, process.kill)
        limit.start()
        self.addCleanup(limit.cancel)
        return process

    def check_runtime(self, *command):
        process = self.start(RUNTIME, *command, "shop.mjs")
        printed = [process.stdout.readline().strip() for _ in range(3)]
        self.assertEqual(printed, ["ERR_MUSTER_RUNTIME", "ERR_MUSTER_RUNTIME", "127.0.0.1"])
        second_start = self.node.get(PATH).json()["incarnation"] + 1
        self.node.put(PATH, {"incarnation": second_start})
        self.node.delete(f"{PATH}?incarnation={second_start}")
        musterd.eventually(PATIENCE_S, lambda: self.assertEqual(self.node.get(PATH).status, 200))
        process.terminate()
        self.assertEqual(process.communicate(timeout=PATIENCE_S)[0], "listener\nOUT_OF_SERVICE\n")
        self.assertEqual(self.node.get(PATH).status, 404)
        process = self.start(WITHOUT_LISTENER, *command, "shop.mjs")
        self.assertEqual("Deno.addSignalListener" in process.stdout.read(), command[0].name == "deno")
        self.assertIn(process.wait(), (-signal.SIGTERM, 128 + signal.SIGTERM))
        self.assertEqual(self.node.get(PATH).status, 404)

    def test_bun(self):
        self.check_runtime(self.modules / ".bin/bun")

    def test_deno(self):
        self.check_runtime(next((self.modules / "deno").resolve().parent.glob("@deno/*/deno")), "run", "-A")

    def test_axios(self):
        self.assertEqual(self.start(AXIOS, "node", "shop.mjs").communicate(timeout=PATIENCE_S)[0], "GET POST\n")

    def test_jest(self):
        jest = self.start(JEST, "node", "--experimental-vm-modules", self.modules / "jest/bin/jest.js", "-i",
                          "--no-watchman", "shop.test.js")
        self.assertEqual(jest.wait(PATIENCE_S), 0)


if __name__ == "__main__":
    musterd.main()
