// Goal: a node connects only where it may, not too often, and accuses only instances whose port it knows. Method: a
// single node; the test sends the results of its probes. tests/sim/cluster/crash_test.cpp has several nodes and time.

#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {

TEST_CASE("a node connects to an instance only at the address that it calls from, or in an allowed network") {
  CrashDetectionSettings settings;
  const ProbeTarget target{"10.0.0.1", 8080};
  CHECK(may_probe(target, Caller{"10.0.0.1"}, settings));
  CHECK(may_probe(target, Caller{"::ffff:10.0.0.1"}, settings));
  CHECK_FALSE(may_probe(target, Caller{"10.0.0.2"}, settings));
  CHECK_FALSE(may_probe(target, Caller{"10.0.0.1", {}, /*behind_proxy=*/true}, settings));
  settings.allow = {*model::parse_ip_network("10.0.0.0/24")};
  CHECK(may_probe(target, Caller{"10.0.0.2"}, settings));
  const ProbeTarget local{"127.0.0.1", 8080};
  CHECK_FALSE(may_probe(local, Caller{"127.0.0.1"}, settings));
  settings.loopback = true;
  CHECK(may_probe(local, Caller{"127.0.0.1"}, settings));
}

TEST_CASE("the target of an instance is its first usable port at its IP address") {
  const auto target = [](const std::string& address, model::Port port, model::Port secure) {
    model::Instance instance;
    instance.address = address;
    instance.port = port;
    instance.secure_port = secure;
    const auto found = target_of(*model::pack(instance));
    return found ? found->text() : std::string();
  };
  CHECK(target("10.0.0.1", {80, true}, {443, true}) == "10.0.0.1:80");
  CHECK(target("2001:db8::1", {80, false}, {443, true}) == "[2001:db8::1]:443");
  CHECK(target("10.0.0.1", {80, false}, {443, false}).empty());
  CHECK(target("example.org", {80, true}, {443, true}).empty());
  CHECK(target("0.0.0.0", {80, true}, {443, true}).empty());
}

TEST_CASE("an instance whose connection is closed and whose port refuses is unreachable until it renews") {
  Detecting node;
  node.add("a", client);
  CHECK(node.respond(ProbeResult::connected) == 1);
  CHECK(node.node.follows(5));
  node.command(Renew{{"orders", "a"}}, client);
  CHECK(node.node.follows(5));
  node.handle(ConnectionClosed{5});
  CHECK_FALSE(node.node.follows(5));
  for (int refusals = 0; refusals < 3; ++refusals) {
    CHECK(node.causes == std::vector{Cause::registered});
    CHECK(node.respond(ProbeResult::refused) == 1);
    node.pass(100ms);
  }
  CHECK(node.causes == std::vector{Cause::registered, Cause::unreachable});
  const Position position{node.node.known(), {}};
  node.command(Renew{{"orders", "a"}}, client);
  CHECK(node.causes.back() == Cause::reachable_again);
  CHECK(node.node.update({"orders"}, position).changes.size() == 1);  // for a reader that was away meanwhile
  CHECK(node.node.counters().crashes.unreachable == 1);
}

TEST_CASE("an instance that has recovered by a renewal is found when it crashes again at once") {
  Detecting node;
  node.add("a", client);
  for (unsigned crashes = 1; crashes <= 3; ++crashes) {
    for (int i = 0; i < 2; ++i) {
      node.command(Renew{{"orders", "a"}}, client);
      node.respond(ProbeResult::connected);
    }
    node.handle(ConnectionClosed{5});
    for (int i = 0; i < 3; ++i) {
      node.respond(ProbeResult::refused);
      node.pass(100ms);
    }
    CHECK(node.node.counters().crashes.unreachable == crashes);
  }
}

TEST_CASE("an instance that renews while it is checked is not accused") {
  Detecting node;
  node.add("a", client);
  node.respond(ProbeResult::connected);
  node.command(Renew{{"orders", "a"}}, client);
  node.handle(ConnectionClosed{5});
  node.respond(ProbeResult::refused);
  node.pass(100ms);
  node.command(Renew{{"orders", "a"}}, Caller{"10.0.0.1", {}, false, 6});
  node.network["10.0.0.1"] = ProbeResult::refused;
  node.run(1s);
  CHECK(node.causes == std::vector{Cause::registered});
}

TEST_CASE("a client that renews over several connections in turn is followed on each") {
  Detecting node;
  node.add("a", client);
  node.respond(ProbeResult::connected);
  const auto renew_over = [&](std::uint64_t connection) {
    Caller caller = client;
    caller.connection = connection;
    node.command(Renew{{"orders", "a"}}, caller);
    return node.node.follows(connection);
  };
  for (const std::uint64_t connection : {1U, 2U, 3U}) {
    CHECK(renew_over(connection));
    node.handle(ConnectionClosed{connection});
  }
  CHECK_FALSE(renew_over(6));
  CHECK_FALSE(renew_over(7));
  CHECK(renew_over(7));
  CHECK(renew_over(6));
  node.handle(ConnectionClosed{7});
  CHECK(node.probes.empty());  // it last renewed over another connection
  node.handle(ConnectionClosed{6, /*by_client=*/false});
  CHECK(node.probes.empty());
  CHECK_FALSE(node.node.follows(6));
}

TEST_CASE("an instance is not probed again for its registration after three failed first connections") {
  Detecting node;
  node.add("a", client);
  std::size_t probes = node.respond(ProbeResult::refused);
  for (int i = 0; i < 9; ++i) {
    node.command(Renew{{"orders", "a"}}, client);
    probes += node.respond(ProbeResult::unknown);
  }
  CHECK(probes == 3);
  node.add("a", client);
  CHECK(node.respond(ProbeResult::connected) == 1);
}

TEST_CASE("nothing is probed if crash detection is off") {
  Settings settings = on_loopback();
  settings.crash_detection.enabled = false;
  Detecting node(settings);
  node.add("a", client);
  CHECK(node.probes.empty());
}

TEST_CASE("a node does not connect to an address that it must not, also if two instances share it") {
  Detecting node;
  node.add("a", client, "10.0.0.9");
  node.command(Renew{{"orders", "a"}}, client);
  node.pass(1s);
  node.add("b", client, "10.0.0.9");
  node.pass(60s);
  CHECK(node.probes.empty());
  CHECK(node.causes == std::vector{Cause::registered, Cause::registered});
}

TEST_CASE("a node stops connecting to a late instance if the settings no longer allow it") {
  Settings settings = on_loopback();
  settings.crash_detection.allow = {*model::parse_ip_network("10.0.0.9/32")};
  Settings disabled = settings, not_allowed = settings;
  disabled.crash_detection.enabled = false;
  not_allowed.crash_detection.allow.clear();
  for (const Settings& changed : {disabled, not_allowed}) {
    Detecting node(settings);
    node.add("a", client, "10.0.0.9");
    node.respond(ProbeResult::connected);
    node.pass(46s);
    REQUIRE(node.respond(ProbeResult::connected) == 1);
    node.node.reconfigure(changed);
    node.pass(20s);
    CHECK(node.probes.empty());
  }
}

TEST_CASE("a late instance that shares its address and port is not accused") {
  for (const bool closed : {false, true}) {
    Detecting node;
    node.add("a", client);
    node.respond(ProbeResult::connected);
    node.command(Renew{{"orders", "a"}}, client);
    node.pass(1s);
    node.add("b", Caller{"10.0.0.1", {}, false, 6});
    if (closed) node.handle(ConnectionClosed{5});
    for (int i = 0; i < 50; ++i) {
      node.respond(ProbeResult::connected);
      node.pass(1s);
    }
    CHECK(node.causes.back() != Cause::unreachable);
  }
}

TEST_CASE("an instance tells since when and why it cannot be probed") {
  Settings disabled;
  disabled.crash_detection.enabled = false;
  Settings with_peers;
  with_peers.peers = 2;
  struct Case {
    Settings settings;
    std::string address, caller;
    ProbeObstacle obstacle;
    WallMs since_ms = World::start_ms + 1'000;
  };
  for (const Case& each : {Case{{}, "10.0.0.1", "10.0.0.1", ProbeObstacle::closed_port},
                           Case{{}, "10.0.0.9", "10.0.0.1", ProbeObstacle::other_address},
                           Case{{}, "127.0.0.1", "127.0.0.1", ProbeObstacle::loopback},
                           Case{{}, "example.org", "10.0.0.1", ProbeObstacle::no_ip_address},
                           Case{disabled, "10.0.0.1", "10.0.0.1", ProbeObstacle::disabled, 0},
                           Case{with_peers, "10.0.0.1", "10.0.0.1", ProbeObstacle::no_peer, 0}}) {
    INFO(reason_of(each.obstacle));
    Detecting node(each.settings);
    for (int i = 0; i < 2; ++i) {
      node.add("a", Caller{each.caller}, each.address);
      node.respond(ProbeResult::refused);
      node.pass(5s);
    }
    const Effects read = node.node.handle(Request{1, nullptr, ReadInstance{{"orders", "a"}}}, node.now);
    CHECK(read.replies.at(0).outcome.state.not_probed.obstacle == each.obstacle);
    CHECK(read.replies.at(0).outcome.state.not_probed.since_ms == each.since_ms);
  }
}

TEST_CASE("suspicions above the limit for probes wait") {
  Settings settings = on_loopback();
  settings.crash_detection.probes_per_second = 10;
  settings.self_preservation.enabled = false;
  Detecting node(settings);
  for (std::uint64_t i = 0; i < 12; ++i) {
    Caller caller = client;
    caller.connection = 100 + i;
    node.pass(1s);
    node.add(std::to_string(i), caller);
    node.respond(ProbeResult::connected);
    node.command(Renew{{"orders", std::to_string(i)}}, caller);
  }
  for (std::uint64_t i = 0; i < 12; ++i) node.handle(ConnectionClosed{100 + i});
  for (int i = 0; i < 50; ++i) {
    node.respond(ProbeResult::refused);
    node.pass(100ms);
  }
  CHECK(node.node.counters().crashes.unreachable == 12);
}

TEST_CASE("the number of probes per second is limited, and later renewals make up for the others") {
  Settings settings = on_loopback();
  settings.crash_detection.probes_per_second = 10;
  Detecting node(settings);
  for (int i = 0; i < 30; ++i) node.add(std::to_string(i), client);
  CHECK(node.respond(ProbeResult::connected) <= 10);
  std::size_t probes = 0;
  for (int round = 0; round < 10; ++round) {
    node.pass(1s);
    for (int i = 0; i < 30; ++i) node.command(Renew{{"orders", std::to_string(i)}}, client);
    const std::size_t now = node.respond(ProbeResult::connected);
    CHECK(now <= 10);
    probes += now;
  }
  CHECK(probes >= 20);
}

TEST_CASE("first probes beyond the limit wait for the allowance, not for the next renewal") {
  Settings settings = on_loopback();
  settings.crash_detection.probes_per_second = 10;
  settings.self_preservation.enabled = false;
  Detecting node(settings);
  const auto obstacle_of_last = [&] {
    const Effects read = node.node.handle(Request{1, nullptr, ReadInstance{{"orders", "29"}}}, node.now);
    return read.replies.at(0).outcome.state.not_probed.obstacle;
  };
  for (int i = 0; i < 30; ++i) node.add(std::to_string(i), client);
  node.command(Renew{{"orders", "29"}}, client);
  CHECK(obstacle_of_last() == ProbeObstacle::queued);
  std::size_t probes = 0;
  for (int i = 0; i < 40; ++i) {
    probes += node.respond(ProbeResult::connected);
    node.pass(100ms);
  }
  CHECK(probes == 30);
  CHECK(obstacle_of_last() == ProbeObstacle::none);
  node.handle(ConnectionClosed{client.connection});
  for (int i = 0; i < 100; ++i) {
    node.pass(100ms);
    while (node.respond(ProbeResult::refused) > 0) {
    }
  }
  CHECK(node.node.counters().crashes.unreachable == 30);
}

TEST_CASE("thousands of unreachable instances do not hide the next crash") {
  Settings settings = on_loopback();
  settings.crash_detection.probes_per_second = 10'000;
  settings.self_preservation.enabled = false;
  Detecting node(settings);
  for (int i = 0; i < 5'000; ++i) {
    node.add(std::to_string(i), client);
    node.respond(ProbeResult::connected);
    node.command(Renew{{"orders", std::to_string(i)}}, client);
    node.handle(ConnectionClosed{5});
    node.respond(ProbeResult::refused);
    if (i % 100 != 0) continue;
    node.pass(100ms);
    node.respond(ProbeResult::refused);
  }
  node.network["10.0.0.1"] = ProbeResult::refused;
  node.run(1s);
  CHECK(node.node.counters().crashes.unreachable == 5'000);
}

}  // namespace muster::core::test
