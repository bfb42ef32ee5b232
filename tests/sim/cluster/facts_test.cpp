#include <catch2/catch.hpp>

#include <chrono>
#include <optional>
#include <string>

#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Goal: all nodes agree on each fact, and keep it as long as its kind says.
// Method: facts are written across partitions. A single node gets its time from the test, so that days pass at once.
namespace muster::sim {
namespace {

using core::FactKind;
using core::key_of_fact;

struct NodeWithFacts {
  static core::Settings settings() {
    core::Settings out;
    out.origin = {1, 1};
    return out;
  }
  void put(FactKind kind, const std::string& name, std::optional<std::string> value = "") {
    result = node.handle(core::Request{1, nullptr, core::PutFact{key_of_fact(kind, name), std::move(value)}}, now)
                 .replies.at(0)
                 .outcome.result;
  }
  /// The node takes that time for a pause, after which it needs some ticks.
  void pass(std::chrono::hours span) {
    now = {now.monotonic + span, now.wall_ms + std::chrono::milliseconds(span).count()};
    for (int tick = 0; tick < 200; ++tick) {
      now = {now.monotonic + 50ms, now.wall_ms + 50};
      node.handle(core::Timer{}, now);
    }
  }
  bool has(FactKind kind, const std::string& name) const { return node.fact(key_of_fact(kind, name)).has_value(); }

  core::Now now{core::Monotonic{0}, 1'800'000'000'000};
  core::Node node{settings(), now, 1};
  core::Result result = core::Result::ok;
};

}  // namespace

TEST_CASE_METHOD(Fleet, "facts: the later write wins after a partition, and a new node gets it") {
  const core::Key name = GENERATE(key_of_fact(FactKind::retired_service, "a b"),
                                  core::Key{core::facts_service, "kind-of-a-later-release x"});
  cut_off(2);
  cluster.run_for(5s);
  REQUIRE(cluster.machine(2).ask(core::PutFact{name, "first"}));
  cluster.run_for(1s);
  REQUIRE(cluster.machine(0).ask(core::PutFact{name, "second\nline"}));
  cluster.heal_all();
  cluster.run_for(15min);  // longer than a tombstone lasts
  cluster.add();
  cluster.run_for(10s);
  for (const std::size_t node : cluster.members()) {
    CHECK(cluster.node(node).fact(name).value_or(core::Fact()).value == "second\nline");
    CHECK(cluster.node(node).gauges().tombstones == 0);
    CHECK(cluster.node(node).services()->size == 0);
  }
}

TEST_CASE_METHOD(NodeWithFacts, "facts: each kind is kept for its time, and a split until it has ended") {
  for (const FactKind kind : {FactKind::request, FactKind::retired_node, FactKind::split, FactKind::take_back})
    put(kind, "x");
  pass(23h);
  CHECK(has(FactKind::retired_node, "x"));
  pass(2h);
  CHECK_FALSE(has(FactKind::retired_node, "x"));
  CHECK(has(FactKind::request, "x"));
  pass(30 * 24h);
  CHECK_FALSE(has(FactKind::request, "x"));
  CHECK((node.split("x") && has(FactKind::take_back, "x")));
  put(FactKind::split, "x", std::nullopt);
  CHECK_FALSE(node.split("x"));
  pass(7 * 24h);
  CHECK(node.snapshot().dead.size == 0);
}

TEST_CASE_METHOD(NodeWithFacts, "facts: at the limit, old retirements go, and new splits are refused") {
  for (const FactKind kind : {FactKind::retired_service, FactKind::split}) {
    for (std::size_t number = 0; number <= core::rules_of(kind).count_max; ++number) {
      ++now.wall_ms;
      put(kind, std::to_string(number));
    }
    pass(0h);
    CHECK(node.facts(kind).size() == core::rules_of(kind).count_max);
    CHECK(has(kind, "0") == (kind == FactKind::split));
    CHECK(core::executed(result) == (kind != FactKind::split));
  }
  put(FactKind::split, "0", std::nullopt);
  put(FactKind::split, "in its place");
  CHECK(core::executed(result));
  CHECK_FALSE(has(FactKind::split, "0"));
}

TEST_CASE_METHOD(NodeWithFacts, "facts: what 0.7.0 has stored as a cancel becomes a fact") {
  const auto at_ms = static_cast<core::VersionMs>(now.wall_ms - 5);
  const core::Record cancelled = core::dated_cancel({}, {core::HybridClock::clock_at(now.wall_ms), {2, 1}}, at_ms, "");
  const core::Key request = core::RemovalRequest{false, "web-1", "10.0.0.1"}.key();
  node.restore({{"muster-retirements", "s6f6c64"}, cancelled});
  node.restore({{"muster-consul-deregistrations", core::fact_named_by(request).name}, cancelled});
  node.restore({core::holder_of_maintenance("10.0.0.1"), cancelled});
  CHECK(node.fact(key_of_fact(FactKind::retired_service, "old")).value_or(core::Fact()).at_ms == at_ms);
  CHECK(node.requested_ms(request) == at_ms);
  CHECK(node.removed_ms(core::holder_of_maintenance("10.0.0.1")) == at_ms);
}

}  // namespace muster::sim
