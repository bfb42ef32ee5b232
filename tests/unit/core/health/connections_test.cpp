// Goal: the end of a connection that a client keeps shows its crash, but the restart of a balancer does not. Method: a
// single node; the test ends connections, and sends the results of probes.
#include <catch2/catch.hpp>

#include "tests/unit/core/health/detecting.hpp"

namespace muster::core::test {
namespace {

Caller kept(std::uint64_t connection, const std::string& address = "10.0.0.1") {
  return {.address = address, .connection = connection, .keeps_connection = true};
}

bool is_down(const Detecting& node, const std::string& id) {
  return node.node.instance({"orders", id}).entry->visible == Status::down;
}

}  // namespace

TEST_CASE("after the end of a kept connection, refusals count although the port has never accepted") {
  Detecting node;
  const bool by_client = GENERATE(true, false);
  for (int i = 0; i < 100; ++i) node.add(std::to_string(i), kept(5));
  node.respond(ProbeResult::refused);
  node.handle(ConnectionClosed{5, by_client});
  node.network["10.0.0.1"] = ProbeResult::refused;
  node.run(1s);
  CHECK(node.node.counters().crashes.unreachable == (by_client ? 100 : 0));
}

TEST_CASE("after the end of a kept connection, an open port keeps the instance until it refuses") {
  Detecting node;
  node.add("a", kept(5));
  node.add("b", kept(6));
  node.respond(ProbeResult::refused);
  node.handle(ConnectionClosed{5});
  for (int second = 0; second < 20; ++second) {
    node.respond(ProbeResult::connected);
    node.pass(1s);
  }
  CHECK_FALSE(is_down(node, "a"));
  node.pass(2s);
  for (int second = 0; second < 30 && !is_down(node, "a"); ++second) {
    node.respond(ProbeResult::refused);
    node.pass(1s);
  }
  CHECK(is_down(node, "a"));
}

TEST_CASE("an instance that cannot be probed is unreachable 15 s after it has ended a kept connection") {
  Detecting node;
  const std::string balancer = "10.0.0.99";
  node.add("a", kept(5, balancer));
  node.add("other", kept(9, "10.0.0.98"));
  bool expected = false;
  SECTION("if it was alone at its address") {
    node.handle(ConnectionClosed{5});
    expected = true;
  }
  SECTION("if a connection without instances stays") {
    node.command(RenewMany{}, kept(6, balancer));
    node.command(RenewMany{}, kept(7, balancer));
    node.pass(1s);
    for (const std::uint64_t connection : {5u, 6u}) node.handle(ConnectionClosed{connection});
    expected = true;
  }
  SECTION("but not if all connections from its address have ended, even if new ones follow") {
    node.command(RenewMany{}, kept(6, balancer));
    node.handle(ConnectionClosed{6});
    node.pass(1s);
    node.handle(ConnectionClosed{5});
    node.command(RenewMany{}, kept(7, balancer));
  }
  SECTION("nor if the node has ended it") {
    node.handle(ConnectionClosed{5, /*by_client=*/false});
  }
  SECTION("nor if no other instance serves") {
    node.command(Cancel{{"orders", "other"}}, client);
    node.handle(ConnectionClosed{5});
  }
  SECTION("nor if it returns") {
    node.handle(ConnectionClosed{5});
    node.add("a", kept(6, balancer));
  }
  node.pass(14s);
  CHECK_FALSE(is_down(node, "a"));
  node.pass(2s);
  CHECK(is_down(node, "a") == expected);
  CHECK(node.probes.empty());
}

TEST_CASE("the restart of a balancer takes out no instance whose port a firewall has always refused") {
  Settings settings;
  settings.crash_detection.allow = {*model::parse_ip_network("10.0.0.0/24")};
  Detecting node(settings);
  node.add("a", kept(5, "10.0.0.99"));
  node.add("b", kept(6, "10.0.0.99"));
  node.respond(ProbeResult::refused);
  for (const std::uint64_t connection : {5u, 6u}) node.handle(ConnectionClosed{connection});
  for (int second = 0; second < 30; ++second) {
    node.respond(ProbeResult::refused);
    node.pass(1s);
  }
  CHECK(node.node.counters().crashes.unreachable == 0);
}

}  // namespace muster::core::test
