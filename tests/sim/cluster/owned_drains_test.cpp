#include <catch2/catch.hpp>

#include <set>
#include <string>

#include "server/core/encoding/extensions.hpp"
#include "server/core/merge/draft.hpp"
#include "server/core/merge/merge.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Several owners drain one instance, at nodes that may not reach each other. The last write of each owner decides.
namespace muster::sim {
namespace {

using Owners = std::set<std::string>;

struct DrainedFleet : Fleet {
  explicit DrainedFleet(const ClusterOptions& options = {}) : Fleet(options) { start_instance(0); }

  bool write(std::size_t node, const core::Command& command) {
    const auto outcome = cluster.machine(node).ask(command);
    cluster.run_for(300ms);
    return outcome && core::executed(outcome->result);
  }
  bool start_instance(std::size_t node) { return write(node, registration("a", ++incarnation, 600, 3000)); }
  bool drain(std::size_t node, const std::string& owner, std::chrono::seconds ttl = 2h) {
    return write(node, core::SetOverride{.key = key("a"), .reason = "for " + owner, .ttl = ttl, .owner = owner});
  }
  bool undrain(std::size_t node, const std::string& owner) {
    return write(node, core::ClearOverride{.key = key("a"), .owner = owner});
  }
  void heal() {
    cluster.heal_all();
    cluster.run_for(10s);
  }
  core::Record record(std::size_t node) {
    const core::EntryPtr entry = cluster.node(node).instance(key("a")).entry;
    REQUIRE(entry);
    return entry->record;
  }
  /// Also checks that the nodes agree, and have stopped writing.
  Owners owners() {
    const core::Record first = record(0);
    cluster.run_for(2s);
    for (const std::size_t node : cluster.members()) CHECK(core::same_writes(record(node), first));
    Owners out;
    for (const auto& [owner, set] : core::overrides_by_owner(first)) out.insert(owner);
    CHECK(core::visible_status(first) == (out.empty() ? core::Status::up : core::Status::out_of_service));
    return out;
  }

  core::Incarnation incarnation = 0;
};

}  // namespace

TEST_CASE_METHOD(DrainedFleet, "owned drains of both sides of a partition merge, and expire one by one") {
  cut_off(2);
  drain(0, "deploy", 60s);
  drain(2, "hosts", 180s);
  drain(2, "", 120s);
  heal();
  CHECK(record(1).override_->until_ms == core::overrides_by_owner(record(1)).at("hosts").until_ms);
  for (const Owners& left : {Owners{"", "deploy", "hosts"}, Owners{"", "hosts"}, Owners{"hosts"}, Owners{}}) {
    CHECK(owners() == left);
    cluster.run_for(60s);
  }
}

TEST_CASE_METHOD(DrainedFleet, "owned drains that expire at one side stay if the other has extended them") {
  drain(0, "deploy", 20s);
  cut_off(2);
  drain(2, "deploy");
  cluster.run_for(30s);
  heal();
  CHECK(owners() == Owners{"deploy"});
}

TEST_CASE_METHOD(DrainedFleet, "owned drains keep their length when the clock of their node is set") {
  drain(0, "deploy", 60s);
  drain(0, "hosts", 300s);
  cluster.machine(0).clock().step_wall(GENERATE(20min, -20min));
  cluster.run_for(200s);
  CHECK(owners() == Owners{"hosts"});
  cluster.run_for(110s);
  CHECK(owners().empty());
}

TEST_CASE_METHOD(DrainedFleet, "owned drains outlive the tombstone of their instance") {
  drain(0, "deploy");
  write(1, cancel("a"));
  cluster.run_for(core::Settings{}.tombstone_retention + 2min);
  CHECK(drain(2, "hosts"));
  start_instance(1);
  CHECK(owners() == Owners{"deploy", "hosts"});
}

TEST_CASE_METHOD(DrainedFleet, "owned drains end with an undrain without an owner at a node that lacks them") {
  const std::string reason = GENERATE("", "for deploy");
  cut_off(2);
  drain(0, "deploy");
  drain(0, "hosts");
  write(2, core::ClearOverride{.key = key("a"), .reason = reason, .of_all_owners = true});
  drain(0, "later");
  heal();
  CHECK(owners() == (reason.empty() ? Owners{"later"} : Owners{"hosts", "later"}));
}

TEST_CASE_METHOD(DrainedFleet, "owned drains have a limit, and their ledger does not grow with past owners") {
  for (std::size_t at = 0; at < 2 * core::ended_drains_max; ++at) undrain(0, "past" + std::to_string(at));
  for (std::size_t at = 0; at < core::drain_owners_max; ++at) CHECK(drain(at % 3, std::to_string(at)));
  CHECK(!drain(0, "one-more"));
  CHECK(drain(0, "1"));
  CHECK(core::DrainLedger::of(record(0)).writes.size() == core::drain_owners_max + core::ended_drains_max);

  const core::MetadataOverride whole = *core::find_extension(record(0), core::ledger_extension);
  for (std::size_t size = 70; size < 450; ++size) {
    core::Record damaged;
    core::set_extension(damaged, core::ledger_extension, {whole.version, whole.value->substr(0, size)});
    core::DrainLedger::of(damaged).store_in(damaged, whole.version);
    CHECK(whole.value->starts_with(*core::find_extension(damaged, core::ledger_extension)->value));
  }
}

TEST_CASE("owned drains follow the last write of each owner, through partitions and restarts of the instance") {
  ClusterOptions options;
  options.seed = GENERATE(range<std::uint64_t>(1, 41));
  CAPTURE(options.seed);
  DrainedFleet fleet(options);
  Random random(options.seed);
  const std::vector<std::string> names{"", "deploy", "hosts", "audit"};
  Owners expected;
  for (int round = 0; round < 4; ++round) {
    for (int step = 0; step < 12; ++step) {
      const std::size_t node = random.below(3);
      const std::string& owner = names[random.below(names.size())];
      const std::uint64_t action = random.below(10);
      if (action < 4) {
        if (fleet.drain(node, owner)) expected.insert(owner);
      } else if (action < 7) {
        if (fleet.undrain(node, owner)) expected.erase(owner);
      } else if (action < 9) {
        fleet.cut_off(node);
      } else {
        fleet.write(node, cancel("a"));
        fleet.start_instance(random.below(3));
      }
    }
    fleet.heal();
    REQUIRE(fleet.owners() == expected);
  }
}

}  // namespace muster::sim
