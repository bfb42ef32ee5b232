"""Goal: a running server whose id a later process has taken is listed again when that one has gone, and only then.
Method: the test plays the later process and the operator at real daemons. It also opens the agents' ports."""
import socket

from stand_in import problem

from .base import Scenario

PATH = "/v1/services/shop/instances/s"


class Returning(Scenario):
    def port(self, *, listens=True):
        made = self.enterContext(socket.socket())
        made.bind(("127.0.0.1", 0))
        if listens:
            made.listen(1000)
        return made

    def server(self, node, port, drain_ms=0, **fields):
        agent = self.agent(node, peers_ms=600_000, drain_ms=drain_ms)
        agent.ask("register", service="shop", instance="s", port=port.getsockname()[1],
                  **{"status": "UP", "interval_s": 1, "duration_s": 600, **fields})
        self.soon_state(agent, "shop", "s", state="registered")
        return agent

    def replace(self, node, *agents, **fields):
        """Returns the target of the request with which the replacement leaves."""
        incarnation = node.get(PATH).json()["incarnation"] + 100
        same_port = {"port": node.get(PATH).json()["port"]}
        self.assertEqual(node.put(PATH, {"incarnation": incarnation, **same_port, **fields}).status, 200)
        for agent in agents:
            self.soon_state(agent, "shop", "s", state="replaced")
        return f"{PATH}?incarnation={incarnation}"

    def keeps_waiting(self, agent):
        before = agent.ask("stats")["requests"]
        self.soon(lambda: self.assertGreaterEqual(agent.ask("stats")["requests"], before + 2), "further questions")
        self.assertEqual(agent.state("shop", "s")["state"], "replaced")

    def is_listed(self, node, port, status="UP"):
        self.soon_equal(lambda: [node.get(PATH).json().get(key) for key in ("port", "status")],
                        [port.getsockname()[1], status])

    def test_it_waits_for_a_replacement_that_is_up_at_another_address_or_port_and_then_returns(self):
        node, port = self.daemon(), self.port()
        agent = self.server(node, port)
        for other in ({"port": 1}, {"address": "127.0.0.2"}, {"secure_port": 1}):
            leave = self.replace(node, agent, status="UP", **other)
            self.keeps_waiting(agent)
            self.assertEqual({key: node.get(PATH).json()[key] for key in other}, other)
            node.delete(leave)
            self.soon_state(agent, "shop", "s", state="registered")
            self.is_listed(node, port)

    def test_an_operators_cancel_ends_the_wait_for_a_replacement_elsewhere(self):
        node = self.daemon()
        agent = self.server(node, self.port())
        self.replace(node, agent, port=1, status="UP")
        self.keeps_waiting(agent)
        node.delete(PATH)
        self.soon_state(agent, "shop", "s", state="cancelled")
        self.assertEqual(node.get(PATH).status, 404)

    def test_an_old_version_that_is_slow_to_stop_does_not_take_the_id_back(self):
        """Its port stays open. It begins to leave either before or after it has noticed the replacement."""
        for has_noticed in (True, False):
            node = self.daemon()
            old = self.server(node, self.port(), drain_ms=2000, interval_s=1 if has_noticed else 200)
            leave = self.replace(node, *[old] * has_noticed, port=1, status="UP")
            old.ask("cancel", service="shop", instance="s")
            self.assertEqual([node.get(PATH).json()[key] for key in ("port", "status")], [1, "UP"])
            node.delete(leave)
            old.ask("status", service="shop", instance="s", status="UP")
            old.ask("exit")
            self.assertEqual((old.end(), node.get(PATH).status), (0, 404))

    def test_an_old_version_that_has_closed_its_port_stays_out(self):
        node, port = self.daemon(), self.port()
        old = self.server(node, port)
        leave = self.replace(node, old, port=1, status="UP")
        port.shutdown(socket.SHUT_RDWR)
        node.delete(leave)
        self.keeps_waiting(old)
        self.assertEqual(node.get(PATH).status, 404)

    def test_a_status_finds_that_a_replacement_elsewhere_has_already_left(self):
        node, port = self.daemon(), self.port()
        agent = self.server(node, port, interval_s=200)
        node.delete(self.replace(node, port=1))
        agent.ask("status", service="shop", instance="s", status="DOWN")
        self.is_listed(node, port, "DOWN")

    def test_it_returns_after_a_one_off_process_elsewhere_has_left_or_was_evicted(self):
        node, port = self.daemon(), self.port()
        agent = self.server(node, port)
        leave = self.replace(node, agent, address="127.0.0.2", status="STARTING")
        self.keeps_waiting(agent)
        node.delete(leave)
        self.is_listed(node, port)
        self.replace(node, port=1, status="STARTING", lease={"interval_s": 1, "duration_s": 2})
        self.is_listed(node, port)

    def test_the_later_process_may_use_another_node(self):
        (home, other, third), port = self.cluster().nodes, self.port()
        agent = self.server(home, port)
        self.is_listed(other, port)
        leave = self.replace(other, agent, address="127.0.0.2", status="STARTING")
        self.keeps_waiting(agent)
        other.delete(leave)
        self.soon_state(agent, "shop", "s", state="registered")
        self.soon_equal(lambda: [node.get(PATH).json().get("address") for node in (other, third)], ["127.0.0.1"] * 2)
        self.replace(third, agent, address="127.0.0.2", status="STARTING", incarnation=2 ** 50)
        third.put(PATH + "/status", {"status": "UP"})
        self.keeps_waiting(agent)
        third.delete(f"{PATH}?incarnation={2 ** 50}")
        self.soon_state(agent, "shop", "s", state="registered")

    def test_it_only_stands_in_for_a_process_that_was_evicted(self):
        """The later process misses its heartbeats, and sends its next request only when the test sets a status."""
        node, port = self.daemon(), self.port()
        first = self.server(node, port)
        later = self.server(node, port, interval_s=200)
        self.soon_state(first, "shop", "s", state="replaced")
        incarnation = later.state("shop", "s")["incarnation"]
        short_lease = {"interval_s": 1, "duration_s": 2}
        node.put(PATH, {"incarnation": incarnation, "port": port.getsockname()[1], "lease": short_lease})
        self.soon_state(first, "shop", "s", state="registered")
        later.ask("status", service="shop", instance="s", status="DOWN")
        self.soon_state(first, "shop", "s", state="replaced")
        self.keeps_waiting(first)
        self.assertEqual([node.get(PATH).json()[key] for key in ("incarnation", "status")], [incarnation, "DOWN"])

    def test_of_two_that_wait_the_later_gets_the_id_although_the_earlier_asks_first(self):
        """The later process sends a request only when the test sets a status."""
        node, port = self.daemon(), self.port()
        first = self.server(node, port)
        later = self.server(node, port, interval_s=200)
        self.soon_state(first, "shop", "s", state="replaced")
        leave = self.replace(node)
        later.ask("status", service="shop", instance="s", status="OUT_OF_SERVICE")
        self.soon_state(later, "shop", "s", state="replaced")
        self.keeps_waiting(first)
        node.delete(leave)
        self.soon_state(first, "shop", "s", state="registered")
        later.ask("status", service="shop", instance="s", status="DOWN")
        self.soon_state(first, "shop", "s", state="replaced")
        self.keeps_waiting(first)
        self.is_listed(node, port, "DOWN")

    def test_it_returns_after_each_second_start(self):
        node, port = self.daemon(), self.port()
        agent = self.server(node, port)
        node.delete(self.replace(node))  # before the agent has noticed
        self.is_listed(node, port)
        leave = self.replace(node, agent)
        agent.ask("status", service="shop", instance="s", status="DOWN")
        self.keeps_waiting(agent)
        node.delete(leave)
        self.is_listed(node, port, "DOWN")
        self.soon(lambda: self.assertRegex(" ".join(agent.log), "is replaced.*is registered again"))
        agent.ask("cancel", service="shop", instance="s")
        self.assertEqual(node.get(PATH).status, 404)

    def test_it_returns_after_an_eviction(self):
        node, port = self.daemon(), self.port()
        self.server(node, port)
        self.replace(node, lease={"interval_s": 1, "duration_s": 2})
        self.is_listed(node, port)

    def test_an_eviction_between_two_heartbeats_lists_no_closed_port(self):
        node, port = self.daemon(), self.port(listens=False)
        shell = self.server(node, port, status="STARTING", interval_s=200)
        self.replace(node, lease={"interval_s": 1, "duration_s": 2})
        self.soon_equal(lambda: node.get(PATH).status, 404)
        shell.ask("status", service="shop", instance="s", status="UP")
        self.soon_state(shell, "shop", "s", state="replaced")
        self.assertEqual(node.get(PATH).status, 404)

    def test_it_returns_after_a_second_start_with_an_earlier_incarnation(self):
        """As when two processes start together, and the node gets the request of the later one first."""
        node, port = self.daemon(), self.port()
        self.server(node, port)
        second = self.agent(node)
        second.ask("clock", shift_ms=-3_600_000)
        second.ask("register", service="shop", instance="s")
        self.soon_state(second, "shop", "s", state="registered")
        second.ask("cancel", service="shop", instance="s")
        self.is_listed(node, port)

    def test_a_later_start_does_not_hide_an_operators_cancel(self):
        node = self.daemon()
        agent = self.server(node, self.port())
        self.replace(node, agent)
        node.delete(PATH)
        node.delete(f"{PATH}?incarnation={node.put(PATH, {}).json()['incarnation']}")
        self.soon_state(agent, "shop", "s", state="cancelled")
        self.assertEqual(node.get(PATH).status, 404)

    def test_a_shell_is_listed_only_while_the_port_is_open(self):
        node, port = self.daemon(), self.port(listens=False)
        shell = self.server(node, port)
        node.delete(self.replace(node, shell))
        self.keeps_waiting(shell)
        port.listen(1000)
        self.is_listed(node, port)
        port.shutdown(socket.SHUT_RDWR)
        self.soon_state(shell, "shop", "s", state="replaced")
        self.keeps_waiting(shell)
        self.assertEqual(node.get(PATH).status, 404)

    def test_of_several_one_returns_at_a_time_and_a_starting_one_last(self):
        node, port = self.daemon(), self.port()
        starting = self.server(node, port, status="STARTING")
        agents = [self.server(node, port), self.server(node, port)]
        node.delete(self.replace(node, starting, *agents))
        self.soon_equal(lambda: sorted(one.state("shop", "s")["state"] for one in agents), ["registered", "replaced"])
        first, second = sorted(agents, key=lambda one: one.state("shop", "s")["state"])
        first.ask("exit")
        self.soon_state(second, "shop", "s", state="registered")
        self.assertEqual(starting.state("shop", "s")["state"], "replaced")
        starting.ask("exit")
        self.assertEqual(starting.end(), 0)
        self.is_listed(node, port)

    def test_an_empty_node_gives_the_replacement_a_lease_to_register_again(self):
        node, port = self.node(), self.port()
        patient, hasty = self.server(node, port), self.server(node, port, duration_s=3)
        incarnation = hasty.state("shop", "s")["incarnation"]
        node.put(PATH, {"incarnation": incarnation + 100})
        for agent in (patient, hasty):
            self.soon_state(agent, "shop", "s", state="replaced")
        node.crash()
        node.restart(wipe=True)
        self.soon_state(hasty, "shop", "s", state="registered", incarnation=incarnation)  # a newer one still wins
        self.assertEqual(patient.ask("stats")["registrations"], 1)

    def test_the_program_can_take_its_id_back(self):
        node = self.daemon()
        agent = self.server(node, self.port())
        self.replace(node, agent)
        agent.ask("register", service="shop", instance="s")
        self.soon_state(agent, "shop", "s", state="registered")

    def test_behind_nat_loopback_counts_and_a_lost_race_ends_nothing(self):
        """The address is one for documentation. Nothing is sent to it, since loopback accepts."""
        node = self.stand_in()
        agent = self.server(node, self.port(), address="192.0.2.1")
        left, races = problem(409, "stale-incarnation"), [problem(412, "precondition-failed")]
        left[1].update(replacement="left", next_incarnation=2 ** 50)
        node.rules = [lambda one: left if one.path.endswith("/renew") and str(2 ** 50) not in str(one.query) else None,
                      lambda one: races.pop() if races and one.headers.get("If-None-Match") == "*" else None]
        self.soon_state(agent, "shop", "s", state="registered", incarnation=2 ** 50)
        self.assertEqual(races, [])

    def test_without_the_field_replacement_it_stays_replaced(self):
        node = self.stand_in()
        agent = self.server(node, self.port())
        node.rules = [lambda one: problem(409, "stale-incarnation") if one.method == "PUT" else None]
        self.soon_state(agent, "shop", "s", state="replaced")
        node.heal()
        agent.ask("status", service="shop", instance="s", status="DOWN")
        self.soon_state(agent, "shop", "s", state="replaced", status="UP")
