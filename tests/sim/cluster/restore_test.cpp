#include <catch2/catch.hpp>

#include <optional>
#include <string>

#include "server/core/values/record.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Goal: for an hour, a process that another caller has deregistered can be let back in, and no other.
// Method: the test plays the client, which asks with heartbeats at one node while the operator uses another.
namespace muster::sim {
namespace {

struct RestoreFleet : Fleet {
  static constexpr core::Incarnation first = 1000;

  core::Outcome ask(std::size_t node, const core::Command& command) {
    const auto outcome = cluster.machine(node).ask(command);
    REQUIRE(outcome);
    cluster.run_for(100ms);
    return *outcome;
  }
  core::Outcome start(core::Incarnation incarnation, model::NodeChoice choice = model::NodeChoice::avoids_isolated) {
    core::Register command = registration("o1", incarnation, 100, 300);
    model::Instance instance;
    instance.node_choice = choice;
    command.payload = model::pack(instance);
    return ask(0, command);
  }
  core::Outcome heartbeat(core::Incarnation incarnation) {
    return ask(0, core::Renew{.key = key("o1"), .incarnation = incarnation});
  }
  bool restores() { return core::executed(ask(2, core::UndoCancel{key("o1")}).result); }
};

}  // namespace

TEST_CASE_METHOD(RestoreFleet, "restore: the process returns by itself, and is not listed before") {
  start(first);
  ask(1, cancel("o1"));
  cluster.run_for(GENERATE(as<Time>(), 1s, 58min));
  CHECK(heartbeat(first).replacement == core::Replacement::cancelled);
  CHECK(cluster.node(2).restorable(std::string()).size() == 1);
  REQUIRE(restores());
  CHECK(restores());
  CHECK(listed_by_none("o1"));
  CHECK(heartbeat(first - 1).replacement == core::Replacement::cancelled);
  const core::Outcome invited = heartbeat(first);
  REQUIRE(invited.replacement == core::Replacement::restored);
  start(invited.next_incarnation);
  CHECK(listed_by_all("o1"));
  ask(1, cancel("o1"));
  CHECK(heartbeat(invited.next_incarnation).replacement == core::Replacement::cancelled);
}

TEST_CASE_METHOD(RestoreFleet, "restore: the process keeps an operator's metadata, but the next life does not") {
  const auto all_have_weight = [this](const std::optional<std::string>& weight) {
    for (const std::size_t node : cluster.members()) {
      const core::EntryPtr entry = ask(node, core::ReadInstance{key("o1")}).state.entry;
      REQUIRE(entry);
      CHECK(core::patched_value(entry->record, "weight") == weight);
      CHECK(core::find_patch(entry->record, "undone") == nullptr);
    }
  };
  start(first);
  ask(1, core::PatchMetadata{key("o1"), {{"weight", "0"}, {"undone", "yes"}}});
  ask(1, core::UndoMetadata{key("o1"), {"undone"}});
  ask(1, cancel("o1"));
  cluster.run_for(GENERATE(as<Time>(), 1s, 58min));
  REQUIRE(restores());
  const core::Incarnation returned = heartbeat(first).next_incarnation;
  start(returned);
  all_have_weight("0");

  SECTION("after a cancel") {
    ask(1, cancel("o1"));
  }
  SECTION("after an eviction") {
    cluster.run_for(20min);
  }
  REQUIRE(listed_by_none("o1"));
  start(returned + 100);
  all_have_weight(std::nullopt);
}

TEST_CASE_METHOD(RestoreFleet, "restore: there is nothing to undo") {
  SECTION("after an hour") {
    start(first);
    ask(1, cancel("o1"));
    cluster.run_for(63min);
    CHECK(cluster.node(0).gauges().tombstones == 0);
  }
  SECTION("if the process has left by itself") {
    start(first);
    ask(1, core::Cancel{key("o1"), first});
  }
  SECTION("if its client registers again by itself") {
    start(first, model::NodeChoice::sticky);
    ask(1, cancel("o1"));
  }
  CHECK(cluster.node(2).restorable(std::string()).empty());
  CHECK_FALSE(restores());
}

}  // namespace muster::sim
