"""Goal: go-zero and etcd's gRPC resolver call a service that is only in muster, and are found from muster.

Method: the program in go/ uses them unmodified, with a real etcd. It prints the address that has answered each call.
"""
import subprocess

import faults
import harness
from other_etcd import Etcd, GoZero
from servers import CACHE, free_port

PROGRAM = CACHE / "sync-go/programs"


class Programs(faults.Helpers):
    muster_config = None
    key = None  # as the programs name the service

    def program(self, kind, mode, endpoint="-"):
        command = [PROGRAM, kind, mode, f"127.0.0.1:{self.other.ports[0]}", self.key, endpoint]
        log = self.enterContext(open(self.folder / "programs.log", "ab"))
        process = self.enterContext(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True))
        self.addCleanup(process.kill)
        return process

    def serve(self, kind):
        endpoint = f"127.0.0.1:{free_port()}"
        return endpoint, self.program(kind, "serve", endpoint)

    def serve_in_muster(self):
        endpoint, _ = self.serve("plain")
        self.muster.register("order.rpc", endpoint, metadata={"version": "2"})
        return endpoint

    def answers(self, caller, calls=20):
        print("\n" * (calls - 1), file=caller.stdin, flush=True)
        return {caller.stdout.readline().strip() for _ in range(calls)}

    def test_it_calls_a_service_that_is_only_in_muster_and_follows_it(self):
        self.start_sync("both")
        first = self.serve_in_muster()
        self.expect(self.other, "order.rpc", first)
        caller = self.program(self.other.layout, "call")
        self.wait(lambda: self.assertEqual(self.answers(caller, 2), {first}))
        second = self.serve_in_muster()
        self.muster.change("PUT", "order.rpc", first, "/drain", {})
        self.wait(lambda: self.assertEqual(self.answers(caller), {second}))

    def test_it_is_found_from_muster_until_it_dies(self):
        self.start_sync("both")
        endpoint, server = self.serve(self.other.layout)
        self.expect(self.muster, "order.rpc", endpoint)
        self.assertEqual(self.muster.instances("order.rpc")[0]["status"], "UP")
        server.kill()
        self.expect(self.muster, "order.rpc")

    def test_after_a_move_no_call_fails_when_one_of_two_muster_syncs_dies(self):
        first = self.start_sync("both")
        old, old_server = self.serve(self.other.layout)
        self.expect(self.muster, "order.rpc", old)
        caller = self.program(self.other.layout, "call")
        self.wait(lambda: self.assertEqual(self.answers(caller, 2), {old}))
        new = self.serve_in_muster()
        self.expect(self.other, "order.rpc", old, new)
        self.start_sync("both")
        old_server.kill()
        self.expect(self.muster, "order.rpc", new)
        self.wait(lambda: self.assertEqual(self.answers(caller), {new}))
        first.stop(at_once=True)
        seen = set()
        self.outlast_a_lease(meanwhile=lambda: seen.update(self.answers(caller)))
        self.assertEqual(seen, {new})


class WithGoZero(Programs, harness.SyncTest):
    key = "order.rpc"

    def make_other(self):
        return GoZero()


class WithResolver(Programs, harness.SyncTest):
    key = "/services/order.rpc"

    def make_other(self):
        return Etcd()


class WithoutSlash(Etcd):
    prefix = "services/"

    def url(self, ports):
        return f"etcd://127.0.0.1:{ports[0]}/./services"


class WithResolverWithoutSlash(Programs, harness.SyncTest):
    key = "services/order.rpc"

    def make_other(self):
        return WithoutSlash()
