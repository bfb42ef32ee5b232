"""Goal: a dead, slow or busy node delays only one request. After that it gets no requests until it is healthy again.
Method: two stand-ins record the requests that they get."""
import itertools
import time

from stand_in import problem

from .base import Scenario, ordered, some


class Order(Scenario):
    def test_clients_are_spread_over_the_nodes(self):
        """Goal: each client has its own order of nodes. It depends only on the client id, and not on the language.
        Method: compares the orders of several clients with the rule in client/CONTRACT.md."""
        urls = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
        homes = set()
        for client in ("a", "b", "c", "client 7"):
            found = self.agent(*urls, client_id=client).ask("nodes")
            self.assertEqual(found["nodes"], ordered(client, urls))
            self.assertEqual(found["current"], found["nodes"][0])
            homes.add(found["current"])
        self.assertGreater(len(homes), 1)

    def test_a_wrong_node_url_is_an_error_at_the_start(self):
        """Goal: a typing error in a URL is reported at the start. Method: agents get wrong URLs, and must end with an
        error."""
        wrong = ("127.0.0.1:1", "ftp://127.0.0.1:1", "http://", "http://127.0.0.1:0", "http://127.0.0.1:99999", "http://127.0.0.1:1/path",
                 "http://127.0.0.1:1//", "http://user:word@127.0.0.1:1", "http://a b:1", " http://127.0.0.1:1", "http://127.0.0.1:1/?a=b")
        for url in wrong:
            self.assertEqual(self.agent(url).end(), 2, url)

    def test_clients_have_a_random_id(self):
        """Goal: clients spread over the nodes without a setting. Method: ten agents use three nodes, and must not all
        have the same home node."""
        urls = [f"http://127.0.0.1:{port}/" for port in (1, 2, 3)]
        homes = [self.agent(*urls, client_id="").ask("nodes")["current"] for _ in range(10)]
        self.assertGreater(len(set(homes)), 1, homes)

    def test_discovered_nodes_come_and_go_configured_ones_stay(self):
        """Goal: the client knows the current nodes of the cluster, and always keeps the configured ones. Method: a
        stand-in changes its response to /v1/peers."""
        node = self.stand_in(peers=some(1))
        node.nodes = ["http://127.0.0.1:1", "http://127.0.0.1:2/", "nonsense", "ftp://x:1"]
        agent = self.agent(node)
        agent.ask("find", service="peers")
        self.soon_equal(lambda: agent.ask("nodes")["discovered"], sorted(["http://127.0.0.1:1", "http://127.0.0.1:2", node.url]))
        for none in ([], ["nonsense", "ftp://x:1"]):
            node.nodes = none
            before = len(node.asked("GET", "/v1/peers"))
            self.soon(lambda before=before: self.assertGreater(len(node.asked("GET", "/v1/peers")), before + 1))
            self.assertEqual(len(agent.ask("nodes")["discovered"]), 3, "an empty list changes nothing")
        node.nodes = [f"http://127.0.0.1:{number}" for number in range(1000, 1200)]
        self.soon(lambda: self.assertIn("http://127.0.0.1:1000", agent.ask("nodes")["discovered"]))
        found = agent.ask("nodes")
        self.assertLessEqual(len(found["discovered"]), 64)
        self.assertIn(node.url, found["nodes"])
        self.assertIn(node.url, found["discovered"], "the sender is always one of them")

    def test_node_discovery_is_repeated_soon_after_a_failure(self):
        """Goal: if the first node discovery fails, the client does not wait five minutes for the next one. Method: the
        node refuses the first requests for /v1/peers."""
        for poll, peers in ((600_000, 100), (100, 600_000)):
            node = self.stand_in(soon=some(1))
            node.rules = [lambda one: problem(404, "no-such-path") if one.path == "/v1/peers" else None]
            agent = self.agent(node, poll_ms=poll, peers_ms=peers)
            agent.ask("find", service="soon")
            self.soon(lambda node=node: self.assertGreaterEqual(len(node.asked("GET", "/v1/peers")), 4))


class Dead(Scenario):
    def test_a_dead_node_is_replaced_and_used_again(self):
        """Goal: if the home node is down, the same request goes to the next node. When the home node is back, the
        client uses it again. Method: the home node stops and starts."""
        home, other = self.two_stand_ins(dead=some(2))
        agent = self.agent(home, other)
        self.assertEqual(len(agent.ids("dead")), 2)
        self.assertEqual(len(other.log), 0, "all requests go to the home node")
        home.stop()
        self.soon(lambda: self.assertGreater(len(other.asked("GET", "/dead$")), 2))
        self.soon_equal(lambda: agent.ask("find", service="dead")["state"], "fresh")
        home.start()
        asked = len(home.log)
        self.soon(lambda: self.assertGreater(len(home.log), asked + 3))
        self.soon_equal(lambda: agent.ask("nodes")["quarantined"], {})
        self.all_goes_home(agent, other)

    def test_a_registration_does_not_wait_for_a_dead_node(self):
        """Goal: if the home node is down, the registration goes to the next node at once. Method: the home node never
        runs."""
        home, other = self.two_stand_ins()
        home.stop()
        agent = self.agent(home, other, ready_timeout_ms=5000, retry_ms=60_000)
        self.assertEqual(agent.ask("register", service="dead", instance="d")["state"], "registered")
        self.assertEqual(list(other.services["dead"]), ["d"])

    def test_requests_that_fail_together_are_one_failure(self):
        """Goal: many requests that fail at once do not cause a long quarantine. Method: the home node dies while it has requests of six
        services and registrations."""
        home, other = self.two_stand_ins()
        names = [f"s{number}" for number in range(6)]
        for node in (home, other):
            for name in names:
                node.has(name, *some(1))
        agent = self.agent(home, other, poll_ms=200, quarantine_ms=4000, quarantine_max_ms=500_000, ready_timeout_ms=20_000)
        for name in names:
            self.assertEqual(agent.ids(name), ["i0"])
            agent.ask("register", service=name, instance="r", status="UP")
        before = len(home.log)
        home.manner = "silent"
        for name in names:
            agent.ask("status", service=name, instance="r", status="DOWN")
        self.soon(lambda: self.assertGreaterEqual(len(home.log), before + 3), "several requests in flight")
        home.stop()
        for name in names:
            self.soon_state(agent, name, "r", acknowledged="DOWN")
        left = agent.ask("nodes")["quarantined"].get(home.url, 0)
        self.assertLessEqual(left, 4000)

    def test_one_request_tests_a_node_after_its_quarantine(self):
        """Goal: a node that still fails after its quarantine costs one request, not one of each registration. Method:
        the home node responds with 500, and then hangs. Four of five registrations must use the other node."""
        home, other = self.two_stand_ins()
        agent = self.agent(home, other, request_timeout_ms=120_000, quarantine_ms=200, quarantine_max_ms=200)
        services = [f"s{number}" for number in range(5)]

        def set_all(status):
            for service in services:
                agent.ask("status", service=service, instance="r", status=status)
        for service in services:
            agent.ask("register", service=service, instance="r", status="UP")
        home.always(500)
        set_all("DOWN")
        self.soon(lambda: self.assertIn(home.url, agent.ask("nodes")["quarantined"]))
        for service in services:
            self.soon_state(agent, service, "r", acknowledged="DOWN")
        home.manner = "silent"
        before, statuses = len(home.log), itertools.cycle(("UP", "DOWN"))

        def went_back():
            set_all(next(statuses))
            self.assertGreater(len(home.log), before)
        self.soon(went_back, "a request at home")
        for status in ("STARTING", "UP"):
            set_all(status)
            self.soon(lambda status=status: self.assertGreaterEqual(
                [agent.state(service, "r")["acknowledged"] for service in services].count(status), 3), "the others go elsewhere")
        self.assertLessEqual(len(home.log), before + 2,
                             "one test request, and one that was in flight when the home node began to fail")

    def test_quarantine_grows_with_each_failure(self):
        """Goal: a node that keeps failing gets fewer and fewer requests. Method: the home node responds with 500, and
        the test compares the times of its requests."""
        home, other = self.two_stand_ins(grow=some(1))
        home.always(500)
        agent = self.agent(home, other, poll_ms=20, quarantine_ms=100, quarantine_max_ms=800)
        agent.ask("find", service="grow")
        self.soon(lambda: self.assertGreaterEqual(len(home.log), 6))
        times = [one.at for one in home.log]
        gaps = [later - earlier for earlier, later in zip(times, times[1:])]
        for gap, least in zip(gaps, (0.05, 0.1, 0.2, 0.4, 0.4)):
            self.assertGreater(gap, least * 0.95, gaps)
        home.heal()
        self.soon_equal(lambda: agent.ask("nodes")["current"], home.url)

    def test_failed_writes_are_repeated_less_and_less_often(self):
        """Goal: a registration that fails does not flood the registry. Method: the only node responds with 500, and the
        test compares the times of its requests."""
        node = self.stand_in()
        node.always(500)
        agent = self.agent(node, retry_ms=100, ready_timeout_ms=100)
        agent.ask("register", service="slower", instance="s")
        self.soon(lambda: self.assertGreaterEqual(len(node.log), 6))
        times = [one.at for one in node.log]
        gaps = [later - earlier for earlier, later in zip(times, times[1:])]
        for gap, least in zip(gaps, (0.05, 0.1, 0.2, 0.4, 0.8)):
            self.assertGreater(gap, least * 0.95, gaps)

    def test_a_request_goes_to_three_nodes_at_most(self):
        """Goal: when all nodes fail, each request is still sent only a few times. Method: an agent registers, and five
        nodes respond with 500."""
        nodes = [self.stand_in() for _ in range(5)]
        for node in nodes:
            node.always(500)
        agent = self.agent(*nodes, retry_ms=60_000, ready_timeout_ms=1000)
        self.assertEqual(agent.ask("register", service="round", instance="r")["state"], "registering")
        self.assertEqual(sum(len(node.log) for node in nodes), 3)


class Isolated(Scenario):
    def test_reads_avoid_an_isolated_node(self):
        """Goal: an isolated node does not send callers to instances that are gone. Method: the home node is isolated
        and lists old instances. The other node lists new ones, and has events."""
        home, other = self.two_stand_ins(cut=some(3))
        agent = self.agent(home, other)
        self.assertEqual(agent.ids("cut"), ["i0", "i1", "i2"])
        home.isolated = True
        other.has("cut", *some(5)[3:])
        for one in some(3):
            other.event("cut", one["id"], "cancelled")
        self.soon_equal(lambda: agent.ids("cut"), ["i3", "i4"])
        self.some_polls(agent, 10)
        self.assertEqual(agent.ids("cut"), ["i3", "i4"])
        self.assertEqual(agent.ask("stats")["failures"], 0, "this is not a failure of the node")
        home.isolated = False
        home.services, home.events = dict(other.services), dict(other.events)
        self.soon_equal(lambda: agent.ask("nodes")["quarantined"], {})
        self.all_goes_home(agent, other)

    def test_writes_also_reach_a_connected_node(self):
        """Goal: the connected nodes do not evict an instance that can reach them. Method: the home node is isolated.
        The registration, heartbeats, a status and the cancel must reach the other node."""
        home, other = self.two_stand_ins()
        home.isolated = True
        agent = self.agent(home, other)
        agent.ask("register", service="live", instance="l", status="UP", interval_s=1, duration_s=3)
        self.assertEqual([list(node.services["live"]) for node in (home, other)], [["l"], ["l"]])
        self.soon(lambda: self.assertGreaterEqual(len(other.asked("PUT", "/renew$")), 2))
        agent.ask("status", service="live", instance="l", status="DOWN")
        self.soon_equal(lambda: other.services["live"]["l"]["status"], "DOWN")
        agent.ask("cancel", service="live", instance="l")
        self.assertEqual(other.services["live"], {})

    def test_an_isolated_node_is_better_than_none(self):
        """Goal: an isolated node is used if no other responds. Method: the home node is isolated, and the other one is
        down."""
        home, other = self.two_stand_ins(best=some(2))
        home.isolated = True
        other.stop()
        agent = self.agent(home, other)
        self.assertEqual(agent.ids("best"), ["i0", "i1"])
        self.assertEqual(agent.ask("register", service="best", instance="b", status="UP")["state"], "registered")
        self.soon_equal(lambda: agent.ids("best"), ["b", "i0", "i1"])


class Slow(Scenario):
    def hard_limit(self, manner):
        home, other = self.two_stand_ins(slow=some(2))
        home.manner = manner
        agent = self.agent(home, other, request_timeout_ms=400, ready_timeout_ms=25_000, quarantine_ms=60_000, quarantine_max_ms=60_000)
        agent.ask("hello")
        began = time.monotonic()
        self.assertEqual(len(agent.ids("slow")), 2)
        # A complete list would need half a minute.
        self.assertLess(time.monotonic() - began, 12, "the time-out limits the whole response")
        self.assertGreater(time.monotonic() - began, 0.3)
        self.assertEqual(list(agent.ask("nodes")["quarantined"]), [home.url])
        self.assertEqual(agent.ask("register", service="slow", instance="s")["state"], "registered")
        self.assertIn("s", other.services["slow"])

    def test_a_silent_node(self):
        """Goal: the client waits for a node that hangs only until the time limit. Method: the home node accepts
        requests and never responds."""
        self.hard_limit("silent")

    def test_a_slow_node(self):
        """Goal: a node that sends slowly gets no extra time. Method: the home node sends one byte every 50 ms."""
        self.hard_limit("drip")

    def test_a_frozen_daemon(self):
        """Goal: heartbeats continue while a node is frozen, and the node is used again later. Method: the test freezes
        the home node of a real cluster with SIGSTOP."""
        nodes = self.cluster(2)
        agent = self.agent(*nodes, request_timeout_ms=500)
        agent.ask("register", service="frozen", instance="f", status="UP", interval_s=1, duration_s=6)
        home = agent.ask("nodes")["nodes"][0]
        frozen = next(node for node in nodes if f"http://{node.address}" == home)
        awake = next(node for node in nodes if node is not frozen)
        with frozen.frozen():
            beats = agent.state("frozen", "f")["renewals"]
            self.soon(lambda: self.assertGreaterEqual(agent.state("frozen", "f")["renewals"], beats + 4), "heartbeats")
            self.assertEqual(awake.ids("frozen"), ["f"])
        self.soon_equal(lambda: agent.ask("nodes")["current"], home)

    def test_heartbeats_pass_nodes_that_hang_within_the_lease(self):
        """Goal: the time limit of a request does not cost an instance its lease. Method: that limit is longer than the
        scenario, and the first two of three real nodes are frozen."""
        nodes = self.cluster()
        agent = self.agent(*nodes, request_timeout_ms=600_000)
        agent.ask("register", service="hung", instance="h", status="UP", interval_s=1, duration_s=6)
        first, second, last = (next(node for node in nodes if url.endswith(node.address)) for url in agent.ask("nodes")["nodes"])
        nodes.wait_equal()
        with first.frozen(), second.frozen():
            beats = agent.state("hung", "h")["renewals"]
            self.soon(lambda: self.assertGreaterEqual(agent.state("hung", "h")["renewals"], beats + 2), "heartbeats")
            self.assertEqual((last.ids("hung"), last.causes("hung", "expired")), (["h"], []))


class RetryAfter(Scenario):
    def refuse(self, node, status):
        """Refuses all requests for two seconds. Returns the times of the refused requests: a client may have several in
        flight."""
        times = []

        def rule(_):
            times.append(time.monotonic())
            return status, problem(status, "busy")[1], {"Retry-After": "2"}
        node.rules = [rule]
        self.soon(lambda: self.assertTrue(times))
        return times

    def asked_again(self, node, refused):
        """Returns the time from the refusal to the next request to this node."""
        def attempt():
            later = [one.at - refused[0] for one in node.log if one.at - refused[0] > 0.5]
            self.assertTrue(later)
            return later[0]
        return self.soon(attempt, "the next request")

    def test_retry_after_is_respected(self):
        """Goal: a busy node gets no requests until the time in its Retry-After header, and the other node is used.
        Method: the home node responds with 503, and later with 429, and sends Retry-After: 2."""
        home, other = self.two_stand_ins(busy=some(1))
        agent = self.agent(home, other)
        self.assertEqual(len(agent.ids("busy")), 1)
        for status in (503, 429):
            refused = self.refuse(home, status)
            self.soon_equal(lambda: agent.ask("nodes")["current"], other.url)
            home.heal()
            self.assertGreater(self.asked_again(home, refused), 1.95)
        self.assertGreater(len(other.log), 5)

    def test_retry_after_is_respected_without_another_node(self):
        """Goal: requests wait if the only node sent Retry-After. Method: the only node responds to everything with 503 and Retry-After:
        2."""
        node = self.stand_in(alone=some(1))
        agent = self.agent(node)
        self.assertEqual(len(agent.ids("alone")), 1)
        refused = self.refuse(node, 503)
        self.soon_equal(lambda: agent.ask("nodes")["current"], None)
        node.heal()
        agent.ask("register", service="alone", instance="x", status="UP")
        self.soon_state(agent, "alone", "x", state="registered")
        self.assertGreater(self.asked_again(node, refused), 1.95)


class Restarted(Scenario):
    def test_a_restart_of_the_daemon_is_not_noticed(self):
        """Goal: a client keeps its list and its registration while the daemon is restarted. Method: the daemon gets
        SIGTERM, and starts again with the same data."""
        node = self.node()
        agent = self.agent(node)
        agent.ask("register", service="planned", instance="p", port=80, status="UP", interval_s=1, duration_s=3)
        self.assertEqual(agent.ids("planned"), ["p"])
        node.stop()
        node.restart()
        beats = agent.state("planned", "p")["renewals"]
        self.soon(lambda: self.assertGreaterEqual(agent.state("planned", "p")["renewals"], beats + 2), "heartbeats")
        self.soon_equal(lambda: agent.ask("find", service="planned")["state"], "fresh")
        self.assertEqual(agent.ids("planned"), ["p"])
        self.assertEqual(node.ids("planned"), ["p"])

    def test_a_rolling_restart_is_not_noticed(self):
        """Goal: callers always see all instances, and none is evicted. Method: three real nodes are restarted one after
        another."""
        nodes = self.cluster()
        callees = self.agent(*nodes, client_id="callees")
        for number in range(5):
            callees.ask("register", service="rolling", instance=f"i{number}", port=80, status="UP", interval_s=1, duration_s=6)
        caller = self.agent(nodes[0])
        self.soon(lambda: self.assertEqual((len(caller.ids("rolling")), len(caller.ask("nodes")["nodes"])), (5, 3)))

        counts = set()

        def steady():
            counts.add(len(caller.ids("rolling")))
            nodes.wait_linked(0)
        for node in nodes:
            node.stop()
            self.some_polls(caller)
            node.restart()
            self.soon(steady, "the cluster")
        beats = callees.state("rolling", "i0")["renewals"]
        self.soon(lambda: self.assertGreaterEqual(callees.state("rolling", "i0")["renewals"], beats + 2), "heartbeats")
        counts.add(len(caller.ids("rolling")))
        self.assertEqual(counts, {5}, "it dipped")
        for node in nodes:
            self.assertEqual(node.causes("rolling", "expired"), [])

    def test_a_name_that_does_not_resolve_is_a_dead_node(self):
        """Goal: a wrong host name in the list does no harm. Method: one of two nodes has such a name."""
        other = self.stand_in(name=some(1))
        agent = self.agent("http://no-such-host.invalid:8761", other, ready_timeout_ms=20_000)
        self.assertEqual(len(agent.ids("name")), 1)
        self.assertEqual(agent.ask("register", service="name", instance="n")["state"], "registered")
