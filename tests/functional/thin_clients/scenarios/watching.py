"""Goal: a caller learns of a change at once, and polls only while no stream works. Method: agents follow the streams of real daemons, and
of stand-ins that behave like bad proxies. Polls are rare where a scenario shows what the stream does."""
import signal
import time

from stand_in import instance

from .base import Scenario, names, ordered, some, url_of

RARE_MS = 600_000  # no poll within a scenario


class Watching(Scenario):
    watches = True

    def watching(self, agent, wanted=True):
        self.soon_equal(lambda: agent.ask("stats")["watching"], wanted, "the stream")

    def follow(self, agent, *services):
        """Waits until one stream has the lists of these services."""
        for service in services:
            agent.ask("find", service=service)
        self.watching(agent)


    @staticmethod
    def change(node, services, numbers):
        """Registers, changes and cancels instances as fast as the node responds."""
        with node.connect() as connection:
            for number in numbers:
                path = f"/v1/services/{services[number % len(services)]}/instances/i{number * 7 % 50}"
                connection.exchange(*(("DELETE", path) if number % 5 == 0 else ("PUT", path, {}, f'{{"port": {number + 1}}}')))

    def same(self, agent, node, services):
        """Waits until the agent has the lists of the node."""
        for service in services:
            def compare(service=service):
                wanted = node.get(f"/v1/services/{service}").json()["instances"]
                found = agent.ask("find", service=service)["instances"]
                self.assertEqual([(one["id"], one["port"]) for one in found], [(one["id"], one["port"]) for one in wanted])
            self.soon(compare)


class Repaired(Watching):
    def test_a_repair_ends_an_ejection_although_the_program_makes_no_call(self):
        """Goal: the client forgets an endpoint's failures when a stream shows it UP again between two calls. Method: an
        ejected endpoint is drained and comes back, while the agent is asked only for its statistics."""
        node = self.stand_in(repaired=some(3))
        node.stream = "lists"
        agent = self.agent(node, poll_ms=RARE_MS, eject_ms=RARE_MS, eject_max_ms=RARE_MS)
        self.follow(agent, "repaired")
        ejected = agent.ask("report", service="repaired", instance="i0", success=False, count=3)["ejected"]
        self.assertEqual(ejected, ["i0"])
        for status in ("OUT_OF_SERVICE", "UP"):
            before = agent.ask("stats")["changes"]
            node.has("repaired", instance("i0", port=8000, status=status), *some(3)[1:])
            self.soon(lambda before=before: self.assertGreater(agent.ask("stats")["changes"], before), status)
        self.soon(lambda: self.assertIn("i0", agent.ask("pick", service="repaired", count=200)["picks"]))


class Named(Watching):
    def test_the_node_lists_the_client_with_its_language_and_version(self):
        """Goal: an operator sees which client watches a service. Method: reads /v1/watchers during a stream."""
        node = self.daemon()
        self.follow(self.agent(node), "orders")

        def listed():
            watchers = node.get("/v1/watchers?service=orders").json()["watchers"]
            clients = " ".join(str(one["client"]) for one in watchers if one["kind"] == "stream")
            self.assertRegex(clients, r"^muster-\w+/\d\S+$")
        self.soon(listed)

    def called_by(self, node, wanted):
        def read():
            return [one["service"] for one in node.get("/v1/calls?service=db").json()["called_by"] if not one["guess"]]
        self.soon_equal(read, wanted, "the callers")

    def test_the_client_names_what_it_has_registered(self):
        """Goal: an operator sees which services call another. Method: the agent registers after its stream has begun."""
        node = self.daemon()
        agent = self.agent(node, poll_ms=RARE_MS)
        self.follow(agent, "db")
        self.called_by(node, [None])
        for service in ("Orders", "café, bar"):
            agent.ask("register", service=service, instance="a", address="192.0.2.1", port=1)
        self.called_by(node, ["café, bar", "orders"])

    def test_a_given_name_replaces_those_of_registrations(self):
        """Goal: a program can name itself, also if it only polls. Method: the setting caller_name."""
        node = self.daemon()
        node.put("/v1/services/db/instances/a", {"port": 1})
        agent = self.agent(node, caller_name="report", watch="false")
        agent.ask("register", service="orders", instance="a", address="192.0.2.1", port=1)
        agent.ask("find", service="db")
        self.called_by(node, ["report"])


class Changes(Watching):
    def test_a_change_is_seen_at_once(self):
        """Goal: a change reaches the program within 100 ms, without a poll. Method: changes an instance several times at a
        real daemon. One change must be that fast: a busy machine may delay the others."""
        daemon = self.daemon()
        daemon.put("/v1/services/seen/instances/a", {"port": 1})
        agent = self.agent(daemon, poll_ms=RARE_MS)
        self.follow(agent, "seen")
        polls, times = agent.polls(), []
        for port in range(2, 12):
            daemon.put("/v1/services/seen/instances/a", {"port": port})
            began = time.monotonic()
            self.soon_equal(lambda: agent.ask("find", service="seen")["instances"][0]["port"], port)
            times.append(time.monotonic() - began)
        self.assertLess(min(times), 0.1, times)
        daemon.delete("/v1/services/seen/instances/a")
        self.soon_equal(lambda: agent.ids("seen"), [])
        self.assertEqual(agent.polls(), polls)

    def test_a_service_that_is_used_later(self):
        """Goal: one stream has all services of the program, and lists that it has are not sent again. Method: the program
        begins to use a second service. After that, both change."""
        daemon = self.daemon()
        for service in ("first", "second"):
            daemon.put(f"/v1/services/{service}/instances/a", {})
        agent = self.agent(daemon, poll_ms=RARE_MS)
        self.follow(agent, "first")
        self.follow(agent, "second")
        self.soon_equal(lambda: agent.ask("stats")["streams"], 2)
        self.assertEqual(agent.ask("stats")["changes"], 2, "one list for each service")
        for service in ("first", "second"):
            daemon.put(f"/v1/services/{service}/instances/b", {})
            self.soon_equal(lambda service=service: agent.ids(service), ["a", "b"])

    def test_many_changes(self):
        """Goal: after many changes in a short time, the program has the same list as the registry. Method: registers,
        changes and cancels instances as fast as the daemon responds."""
        daemon = self.daemon()
        agent = self.agent(daemon, poll_ms=RARE_MS)
        services = ["storm0", "storm1", "storm2"]
        self.follow(agent, *services)
        self.change(daemon, services, range(1000))
        self.same(agent, daemon, services)

    def test_the_shutdown_of_a_large_service(self):
        """Goal: cancelled instances leave at once, also more than one page of /v1/events can have. Method: 1100 instances
        are cancelled at a real daemon while the caller is frozen."""
        daemon = self.daemon()
        paths = [f"/v1/services/large/instances/i{number}" for number in range(1100)]
        with daemon.connect() as connection:
            for path in paths:
                connection.exchange("PUT", path, {"Content-Type": "application/json"}, b"{}")
            agent = self.agent(daemon, poll_ms=RARE_MS, request_timeout_ms=30_000)
            self.follow(agent, "large")
            self.assertEqual(len(agent.ids("large")), 1100)
            agent.process.send_signal(signal.SIGSTOP)
            for path in paths:
                connection.exchange("DELETE", path, {})
            agent.process.send_signal(signal.SIGCONT)
        self.soon_equal(lambda: agent.ids("large"), [])

    def test_a_node_that_lost_its_data(self):
        """Goal: if a node sends an empty list, the program keeps its instances. Method: a stand-in loses them, and gets
        them back."""
        node = self.stand_in(lost=some(3))
        node.stream = "lists"
        agent = self.agent(node)
        self.follow(agent, "lost")
        node.has("lost")
        self.soon_equal(lambda: agent.ask("find", service="lost")["preserved"], ["i0", "i1", "i2"])
        self.assertEqual(agent.ids("lost"), ["i0", "i1", "i2"])
        node.has("lost", *some(3))
        self.soon_equal(lambda: agent.ask("find", service="lost")["preserved"], [])


class Failures(Watching):
    def test_a_node_is_killed(self):
        """Goal: the client continues at another node, and gets only what has changed. Method: kills the node of the
        stream, one of three. Then an instance joins."""
        nodes = self.cluster()
        services = [f"kept{number}" for number in range(5)]
        for service in services:
            nodes[0].put(f"/v1/services/{service}/instances/a", {})
        agent = self.agent(*nodes, poll_ms=RARE_MS)
        self.soon_equal(lambda: [agent.ids(service) for service in services], [["a"]] * 5)
        self.soon_equal(lambda: agent.ask("stats")["changes"], 5, "one list for each service")
        home = agent.ask("nodes")["current"]
        before = agent.ask("stats")["streams"]
        killed = next(node for node in nodes if home.endswith(node.address))
        killed.crash()
        self.soon(lambda: self.assertGreater(agent.ask("stats")["streams"], before))
        other = next(node for node in nodes if node is not killed)
        other.put("/v1/services/kept0/instances/b", {})
        self.soon_equal(lambda: agent.ids("kept0"), ["a", "b"])
        self.assertEqual(agent.ask("stats")["changes"], 6)

    def test_nodes_hang(self):
        """Goal: the stream passes nodes that hang without a long pause, gets no whole list, and stays with the last node
        although that is isolated. Method: freezes the first two of three real nodes. Polls are so rare, and pauses so
        long, that only a stream that moves at once can bring the new instance."""
        nodes = self.cluster()
        by_url = {url_of(node): node for node in nodes}
        first, second, last = (by_url[url] for url in ordered("kit", by_url))
        first.put("/v1/services/hung/instances/a", {})
        nodes.wait_equal()
        agent = self.agent(*nodes, poll_ms=RARE_MS, peers_ms=RARE_MS, quarantine_max_ms=RARE_MS)
        self.follow(agent, "hung")
        with first.frozen(), second.frozen():
            last.put("/v1/services/hung/instances/b", {})
            self.soon_equal(lambda: agent.ids("hung"), ["a", "b"])
            self.soon_equal(lambda: last.get("/v1/services/hung").headers.get("muster-isolated"), "true")
            failures = agent.ask("stats")["failures"]
            self.soon(lambda: self.assertGreater(agent.ask("stats")["failures"], failures), "a look at another node")
            last.put("/v1/services/hung/instances/c", {})
            self.soon_equal(lambda: agent.ids("hung"), ["a", "b", "c"])
            found = agent.ask("stats")
        self.assertEqual((found["streams"], found["changes"], found["polls"]), (2, 3, 1))

    def test_many_moves_between_nodes(self):
        """Goal: however often the client moves to another node, it misses no change. Method: kills one node of three after
        another, while instances are registered, changed and cancelled at the others."""
        nodes = self.cluster()
        agent = self.agent(*nodes, poll_ms=1000)
        services = ["moved0", "moved1"]
        self.follow(agent, *services)
        for turn in range(6):
            killed, first, second = (nodes[(turn + number) % 3] for number in range(3))
            self.change(first, services, range(turn * 100, turn * 100 + 30))
            killed.crash()
            self.change(second, services, range(turn * 100 + 30, turn * 100 + 60))
            killed.restart()
        nodes.wait_equal()
        self.same(agent, nodes[0], services)
        self.watching(agent)

    def test_a_node_without_streams(self):
        """Goal: a proxy that does not pass the stream's path is no failure; the client polls. Once the path works, it
        follows the stream. Method: a stand-in does not know the path at first."""
        node = self.stand_in(older=some(1))
        agent = self.agent(node)
        self.assertEqual(agent.ids("older"), ["i0"])
        self.soon(lambda: self.assertGreaterEqual(len(node.asked("GET", "/v1/watch")), 2))
        self.some_polls(agent)
        found = agent.ask("stats")
        self.assertEqual((found["watching"], found["failures"]), (False, 0))
        node.stream = "lists"
        self.watching(agent)

    def test_a_proxy_that_collects_responses(self):
        """Goal: a stream that never arrives costs the program nothing but the speed of changes. Method: a stand-in sends
        no part of the stream."""
        node = self.stand_in(behind=some(1))
        node.stream = "collected"
        agent = self.agent(node, request_timeout_ms=300)
        self.assertEqual(agent.ids("behind"), ["i0"])
        self.soon(lambda: self.assertGreaterEqual(len(node.asked("GET", "/v1/watch")), 2))
        node.has("behind", *some(2))
        self.soon_equal(lambda: agent.ids("behind"), ["i0", "i1"])
        self.assertEqual(agent.ask("stats")["streams"], 0)

    def test_a_silent_connection(self):
        """Goal: a stream that breaks without a sign is replaced. Method: the home node sends nothing after the first
        lists."""
        home, other = self.two_stand_ins(quiet=some(1))
        home.stream, other.stream = "silent", "lists"
        agent = self.agent(home, other, poll_ms=1000, peers_ms=RARE_MS)
        self.follow(agent, "quiet")
        self.soon(lambda: self.assertTrue(other.asked("GET", "/v1/watch")))
        other.has("quiet", *some(2))
        self.soon_equal(lambda: agent.ids("quiet"), ["i0", "i1"])

    def test_an_isolated_node(self):
        """Goal: the client does not follow a node that is cut off from the others. Method: the home node becomes isolated
        while it sends a stream."""
        home, other = self.two_stand_ins(alone=some(1))
        home.stream = other.stream = "lists"
        agent = self.agent(home, other, poll_ms=1000)
        self.follow(agent, "alone")
        self.assertFalse(other.asked("GET", "/v1/watch"))
        home.isolated = True
        self.soon(lambda: self.assertTrue(other.asked("GET", "/v1/watch")))
        other.has("alone", instance("new"), *some(1))
        self.soon_equal(lambda: agent.ids("alone"), ["i0", "new"])

    def test_the_registry_is_gone_and_comes_back(self):
        """Goal: after a failure of the whole registry, streams are opened again, but not by all clients at once. Method: a
        stand-in stops, starts again, and compares the times at which the streams of several agents arrive."""
        node = self.stand_in(back=some(1))
        node.stream = "lists"
        agents = [self.agent(node, client_id=f"client {number}", poll_ms=1000, quarantine_max_ms=1000) for number in range(4)]
        for agent in agents:
            self.follow(agent, "back")
        node.stop()
        for agent in agents:
            self.watching(agent, False)
            self.soon(lambda agent=agent: self.assertGreaterEqual(agent.ask("stats")["failures"], 3))
            self.assertEqual(agent.ids("back"), ["i0"])
        before = len(node.asked("GET", "/v1/watch"))
        node.start()
        for agent in agents:
            self.watching(agent)
        times = [one.at for one in node.asked("GET", "/v1/watch")[before:]]
        self.assertGreater(max(times) - min(times), 0.01, "no jitter")

    def test_the_stream_returns_to_its_home_node(self):
        """Goal: after a restart, a node gets its clients back. Method: the home node stops, and starts again."""
        home, other = self.two_stand_ins(moving=some(1))
        home.stream = other.stream = "lists"
        home.nodes = other.nodes = [home.url, other.url]
        agent = self.agent(home, other, poll_ms=1000)
        self.follow(agent, "moving")
        home.stop()
        self.soon(lambda: self.assertTrue(other.asked("GET", "/v1/watch")))
        before = len(home.asked("GET", "/v1/watch"))
        home.start()
        self.soon(lambda: self.assertGreater(len(home.asked("GET", "/v1/watch")), before))
        self.watching(agent)
        home.has("moving", *some(2))
        self.soon_equal(lambda: names(agent.ask("find", service="moving")["instances"]), ["i0", "i1"])
