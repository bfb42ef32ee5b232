"""Goal: a wrong response of the registry does not remove running instances, and instances that have really stopped leave in limited time.
Method: stand-ins respond like restarted and outdated nodes, and real daemons lose their data. The shared cases of the
clients test the details."""
import signal
import time

import cluster
from stand_in import problem

from .base import Scenario, names, some

LONG = 60_000


class Empty(Scenario):
    def test_an_empty_list_removes_nothing(self):
        """Goal: a registry that was restarted without data removes no instance. Method: a stand-in sends an empty list,
        then a 404, and then all instances again."""
        node = self.stand_in(empty=some(5))
        agent = self.agent(node, cache=self.cache)
        self.assertEqual(len(agent.ids("empty")), 5)
        everything = dict(node.services["empty"])
        for nothing in ({"empty": {}}, {}):
            node.services = dict(nothing)
            self.soon_equal(lambda: len(agent.ask("find", service="empty")["preserved"]), 5)
            self.some_polls(agent)
            self.soon_equal(lambda: agent.ask("find", service="empty")["state"], "fresh")
            self.assertEqual(len(agent.ids("empty")), 5)
            self.assertEqual(len(agent.ask("pick", service="empty", count=5)["picks"]), 5)
            node.services = {"empty": dict(everything)}
            self.soon_equal(lambda: agent.ask("find", service="empty")["preserved"], [])
            self.assertEqual(len(agent.ids("empty")), 5)

    def test_an_empty_list_does_not_reach_the_file(self):
        """Goal: preserved instances survive a restart of the program. Method: a second process reads the file."""
        node = self.stand_in(file=some(4))
        agent = self.agent(node, cache=self.cache)
        self.assertEqual(len(agent.ids("file")), 4)
        node.services = {}
        self.soon_equal(lambda: len(agent.ask("find", service="file")["preserved"]), 4)
        agent.ask("exit")
        agent.end()
        node.stop()
        self.assertEqual(len(self.agent(node, cache=self.cache).ids("file")), 4)

    def test_preserving_ends(self):
        """Goal: instances are not preserved for ever. Method: the time limit is one second. In one case it is a
        setting, in the other it is the lease duration."""
        node = self.stand_in(option=some(5), lease=some(5, duration_s=1))
        for service, time_ms in (("option", 1000), ("lease", 0)):
            agent = self.agent(node, preserve_ms=time_ms)
            self.assertEqual(len(agent.ids(service)), 5)
            began = time.monotonic()
            del node.services[service]
            self.soon_equal(lambda agent=agent, service=service: agent.ids(service), [], "the end")
            self.assertGreater(time.monotonic() - began, 0.8, service)

    def test_an_outage_does_not_count(self):
        """Goal: an outage of the registry does not count as time in which an instance was missing. Method: the node
        sends an empty list, is down for longer than preserve_ms, and sends an empty list again."""
        node = self.stand_in(outage=some(4))
        agent = self.agent(node, preserve_ms=1500)
        self.assertEqual(len(agent.ids("outage")), 4)
        node.services = {}
        self.soon_equal(lambda: len(agent.ask("find", service="outage")["preserved"]), 4)
        node.stop()
        self.soon(lambda: self.assertGreater(agent.ask("find", service="outage")["age_ms"], 2000))
        node.start()
        self.soon(lambda: self.assertLess(agent.ask("find", service="outage")["age_ms"], 1000))
        self.assertEqual(len(agent.ids("outage")), 4)
        self.soon_equal(lambda: agent.ids("outage"), [], "the end")


class Shrunken(Scenario):
    def test_a_short_list_removes_nothing(self):
        """Goal: if a node lists only a part of the instances, the client keeps the others, but uses new and changed
        instances. Method: a stand-in lists two of eight instances, one of them changed, and a new one."""
        node = self.stand_in(part=some(8))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("part")), 8)
        rest = [{**one, "port": 99} for one in some(1)] + some(2)[1:] + [{**some(1)[0], "id": "new"}]
        node.has("part", *rest)
        self.soon(lambda: self.assertIn("new", agent.ids("part")))
        self.some_polls(agent)
        found = agent.ask("find", service="part")
        self.assertEqual(found["preserved"], [f"i{number}" for number in range(2, 8)])
        self.assertEqual(names(found["instances"]), [*(f"i{number}" for number in range(8)), "new"])
        self.assertEqual(found["instances"][0]["port"], 99)

    def test_instances_return_one_by_one(self):
        """Goal: while instances register again one by one, the client keeps those that are still missing, even if most
        are back. Method: the list of a stand-in grows slowly."""
        node = self.stand_in(back=some(8))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("back")), 8)
        for count in range(1, 8):
            node.has("back", *some(count))
            self.soon_equal(lambda count=count: len(agent.ask("find", service="back")["preserved"]), 8 - count)
            self.assertEqual(len(agent.ids("back")), 8)

    def test_a_small_loss_takes_effect_at_once(self):
        """Goal: the client applies normal changes at once. Method: one of eight instances disappears, and then three
        more."""
        node = self.stand_in(day=some(8))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("day")), 8)
        for count in (7, 4):
            node.has("day", *some(count))
            self.soon_equal(lambda count=count: len(agent.ids("day")), count)
            self.assertEqual(agent.ask("find", service="day")["preserved"], [])

    def test_an_instance_that_has_left_does_not_return(self):
        """Goal: only the registry brings an instance back. Method: a stand-in loses one instance after another."""
        node = self.stand_in(gone=some(4))
        agent = self.agent(node)
        for count in (4, 3, 2, 1):
            node.has("gone", *some(count))
            self.soon_equal(lambda count=count: len(agent.ids("gone")), count)
        node.has("gone")
        self.soon_equal(lambda: agent.ask("find", service="gone")["preserved"], ["i0"])
        self.assertEqual(agent.ids("gone"), ["i0"])


class Reasons(Scenario):
    def test_a_shutdown_takes_effect_at_once(self):
        """Goal: instances that were cancelled leave the list at once. Method: five instances are cancelled at a real daemon."""
        daemon = self.daemon()
        for number in range(5):
            daemon.put(f"/v1/services/shutdown/instances/i{number}", {"port": 80})
        agent = self.agent(daemon, preserve_ms=LONG)
        self.assertEqual(len(agent.ids("shutdown")), 5)
        for number in range(5):
            daemon.delete(f"/v1/services/shutdown/instances/i{number}")
        self.soon_equal(lambda: agent.ids("shutdown"), [])
        self.assertEqual(agent.ask("find", service="shutdown")["preserved"], [])

    def test_an_expired_lease_removes_nothing_at_once(self):
        """Goal: if the network fails between the registry and a service, callers still know the service. Method: a
        stand-in sends events with the cause expired, and then with preservation_expired."""
        node = self.stand_in(cut=some(4))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("cut")), 4)
        for one in some(4):
            node.event("cut", one["id"], "cancelled")
            node.event("cut", one["id"], "registered")
            node.event("cut", one["id"], "expired")
        node.services = {}
        self.soon_equal(lambda: len(agent.ask("find", service="cut")["preserved"]), 4)
        self.some_polls(agent)
        self.assertEqual(len(agent.ids("cut")), 4)
        for one in some(3):
            node.event("cut", one["id"], "preservation_expired")
        self.soon_equal(lambda: agent.ids("cut"), ["i3"])


class Bad(Scenario):
    def test_invalid_responses_change_nothing(self):
        """Goal: responses of proxies and of faulty nodes do not change the list. Method: a stand-in sends one invalid
        response after another."""
        node = self.stand_in(bad=some(3))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("bad")), 3)
        responses = [problem(503, "not-ready"), (404, b"<html>no such page</html>", {}), (200, b"<html>welcome</html>", {}), (200, {}, {}),
                   (200, {"instances": [{"id": 5}]}, {}), (302, {}, {"Location": "/"}), (200, b"[" * 100_000, {}), (410, {}, {})]
        for response in responses:
            failures = agent.ask("stats")["failures"]
            node.rules = [lambda _, response=response: response]
            self.soon(lambda failures=failures: self.assertGreaterEqual(agent.ask("stats")["failures"], failures + 2), str(response)[:60])
            found = agent.ask("find", service="bad")
            self.assertEqual((len(found["instances"]), found["preserved"]), (3, []), str(response)[:60])
        node.heal()
        self.soon_equal(lambda: agent.ask("find", service="bad")["state"], "fresh")


class Wiped(Scenario):
    def test_callers_do_not_notice_that_a_registry_lost_its_data(self):
        """Goal: callers always see all instances. Method: a real daemon loses its data while the instances are frozen.
        With their next heartbeats, they register again."""
        node = self.node()
        callees = self.agent(node)
        for number in range(6):
            callees.ask("register", service="wiped", instance=f"i{number}", port=80, status="UP", interval_s=1, duration_s=3)
        caller = self.agent(node, client_id="caller")
        self.assertEqual(len(caller.ids("wiped")), 6)
        callees.process.send_signal(signal.SIGSTOP)
        node.crash()
        node.restart(wipe=True)

        counts = set()

        def preserved():
            found = caller.ask("find", service="wiped")
            counts.add(len(found["instances"]))
            return len(found["preserved"])
        self.soon_equal(preserved, 6)
        self.some_polls(caller)
        self.assertEqual(preserved(), 6)
        callees.process.send_signal(signal.SIGCONT)
        self.soon_equal(preserved, 0, "full again")
        self.assertEqual(len(node.ids("wiped")), 6)
        self.assertEqual(counts, {6}, "it dipped")

    def test_all_nodes_restart_empty(self):
        """Goal: no caller loses an instance, however many have registered again when it first looks. Method: three real
        nodes lose their data. Two callers run on; two are frozen until four of six instances are back. One of each pair
        watches, the other polls."""
        nodes, ids = self.cluster(), [f"i{number}" for number in range(6)]

        def register(names_):
            for name in names_:
                nodes[0].put(f"/v1/services/all/instances/{name}", {"port": 80, "lease": {"interval_s": 30, "duration_s": 90}})
            nodes.wait_equal()

        def preserve(callers, missing):
            def shown(caller):
                found = caller.ask("find", service="all")
                counts.add(len(found["instances"]))
                return found["preserved"]
            self.soon_equal(lambda: [shown(caller) for caller in callers], [missing] * len(callers))
        counts = set()
        register(ids)
        prompt, late = ([self.agent(*nodes, watch=watch, preserve_ms=0) for watch in ("true", "false")] for _ in range(2))
        preserve(prompt + late, [])
        for caller in late:
            caller.process.send_signal(signal.SIGSTOP)
        nodes.together(cluster.Node.crash)
        nodes.together(lambda node: node.restart(wipe=True))
        preserve(prompt, ids)
        register(ids[:4])
        for caller in late:
            caller.process.send_signal(signal.SIGCONT)
        for back in (4, 5, 6):
            register(ids[back - 1:back])
            preserve(prompt + late, ids[back:])
        self.assertEqual(counts, {6}, "it dipped")
