// Goal: a cut-off node makes Nacos's clients move, and their instances stay. Method: clients without sockets, at a node
// that is told that it is cut off. tests/unit/core has the counting.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

void cut_off(Node& node) {
  node.send_away.set({.isolated = true, .peers = 2, .silent = 2});
}

}  // namespace

TEST_CASE("a cut-off node closes the connections that use naming, and keeps their instances") {
  Node node;
  Client provider(node), subscriber(node), idle(node);
  provider.add("orders");
  subscriber.subscribe("orders");
  cut_off(node);
  node.registry.advance(5100ms);
  CHECK(provider.closed);
  CHECK(subscriber.closed);
  CHECK_FALSE(idle.closed);
  provider.leave();
  node.registry.advance(55s);
  CHECK(node.hosts("orders").size() == 1);
}

TEST_CASE("a client that connects to a cut-off node again stays longer each time") {
  Node node;
  cut_off(node);
  for (const int seconds : {5, 5, 20, 65}) {
    Client client(node);
    client.add("orders");
    int stayed = 0;
    for (; !client.closed && stayed < 100; ++stayed) {
      client.call("HealthCheckRequest", Json::object());
      node.registry.advance(1s);
    }
    CHECK(stayed == seconds);
  }
}

TEST_CASE("a connection without a setup is no sign of lost data if the node has sent a client away") {
  const bool is_cut_off = GENERATE(false, true);
  Node node;
  Client provider(node);
  provider.add("orders");
  if (is_cut_off) cut_off(node);
  node.registry.advance(5100ms);
  Client returned(node, false);
  returned.call("HealthCheckRequest", Json::object());
  CHECK(node.registry.core().refill().saw_sign == !is_cut_off);
}

TEST_CASE("a cut-off node fails heartbeats over HTTP, but renews their leases") {
  Node node;
  const std::string place = "?serviceName=orders&ip=10.0.0.5&port=80";
  node.http("POST", "/v1/ns/instance" + place);
  cut_off(node);
  const auto beat = [&] { return node.http("PUT", "/v1/ns/instance/beat" + place).status; };
  CHECK(beat() == 503);
  for (int i = 0; i < 3; ++i) {
    node.registry.advance(10s);
    CHECK(beat() == 503);
  }
  CHECK(node.registry.core().gauges().late == 0);
  CHECK(beat() == 503);
  CHECK(beat() == 200);
}

TEST_CASE("a cut-off node fails a subscriber's poll unless the list has changed, and serves queries") {
  Node node;
  node.registry.node().restored({}, {});  // a node that starts without data refuses some polls
  cut_off(node);
  const auto poll = [&](const std::string& push_port) {
    node.registry.advance(2s);
    return node.http("GET", "/v1/ns/instance/list?serviceName=orders&udpPort=" + push_port).status;
  };
  CHECK(poll("5000") == 200);
  CHECK(poll("5000") == 503);
  CHECK(poll("5001") == 200);  // another process at this address
  CHECK(poll("0") == 200);
  CHECK(poll("0") == 200);
  node.http("POST", "/v1/ns/instance?serviceName=orders&ip=10.0.0.5&port=80");
  CHECK(poll("5000") == 200);
  CHECK(poll("5000") == 503);
}

}  // namespace muster::test::nacos
