#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/fleet.hpp"

// Operators set overrides at several nodes. No node may remove an override that it does not know of.
namespace muster::sim {
namespace {

core::SetOverride drain(const std::string& id, std::chrono::seconds ttl, const char* reason) {
  core::SetOverride out;
  out.key = key(id);
  out.value = model::Status::out_of_service;
  out.reason = reason;
  out.ttl = ttl;
  return out;
}
std::string drained(Machine& machine, const std::string& id) {
  const auto found = machine.ask(core::ReadInstance{key(id)});
  if (!found || !found->state.entry) return "absent";
  const auto& record = found->state.entry->record;
  return record.override_ && record.override_->value ? record.override_->reason : "none";
}

}  // namespace

TEST_CASE("the end of a drain at a node that does not know of its extension does not undo the extension") {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(0).ask(drain("a", 60s, "first"));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.run_for(10s);
  REQUIRE(fleet.cluster.machine(0).ask(drain("a", 3600s, "longer"))->result == core::Result::ok);
  fleet.cluster.run_for(90s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "longer");
}

TEST_CASE("a drain that is ended at a node that does not know it yet does not come back") {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.machine(0).ask(drain("a", 3600s, "deploy"));
  fleet.cluster.run_for(1s);
  REQUIRE(fleet.cluster.machine(2).ask(core::ClearOverride{key("a")}));
  fleet.cluster.run_for(5s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "none");
}

TEST_CASE("a node whose clock is ahead does not end the drains of all nodes") {
  Fleet fleet;
  fleet.cluster.machine(2).clock().step_wall(20min);
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  REQUIRE(fleet.cluster.machine(0).ask(drain("a", 600s, "deploy"))->result == core::Result::ok);
  fleet.cluster.run_for(5s);
  for (std::size_t i = 0; i < 2; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "deploy");
}

TEST_CASE("a drain survives the restart of the node that accepted it, whose clock is behind") {
  Fleet fleet;
  fleet.cluster.machine(0).clock().step_wall(-20min);
  fleet.cluster.machine(1).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  REQUIRE(fleet.cluster.machine(0).ask(drain("a", 600s, "deploy"))->result == core::Result::ok);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).save();
  fleet.cluster.machine(0).kill();
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(0).start();
  fleet.cluster.run_for(300s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "deploy");
  fleet.cluster.run_for(300s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "none");
}

TEST_CASE("a cancel that ends an old drain does not end a later drain") {
  // Node 0 has an override of the Eureka API, which ends with a cancel. While node 2 is cut off, an operator sets a
  // later native override there.
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  core::SetOverride eureka = drain("a", 3600s, "eureka");
  eureka.kind = core::OverrideKind::status;
  eureka.ttl.reset();
  fleet.cluster.machine(0).ask(eureka);
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  REQUIRE(fleet.cluster.machine(2).ask(drain("a", 7200s, "operator"))->result == core::Result::ok);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.machine(0).ask(registration("a", 2, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(drained(fleet.cluster.machine(i), "a") == "operator");
}

TEST_CASE("a cancel and the end of a drain leave nothing behind, whichever a node receives first") {
  // Each round registers the same instance, drains it for 100 s and cancels it. The pause until the next round grows.
  ClusterOptions options;
  options.settings.tombstone_retention = 10s;
  Fleet fleet(options);
  for (int round = 0; round < 20; ++round) {
    fleet.cluster.machine(0).ask(registration("a", static_cast<core::Incarnation>(round + 1)));
    fleet.cluster.machine(0).ask(drain("a", 100s, "x"));
    fleet.cluster.run_for(1s);
    fleet.cluster.machine(1).ask(cancel("a"));
    fleet.cluster.run_for(std::chrono::seconds(10 + round * 5));
    fleet.cluster.machine(2).ask(core::ClearOverride{key("a")});
    fleet.cluster.run_for(3s);
  }
  fleet.cluster.run_for(2h);
  for (std::size_t i = 0; i < 3; ++i) {
    const auto g = fleet.cluster.node(i).gauges();
    CHECK(g.orphaned_overrides == 0);
    CHECK(g.tombstones == 0);
    CHECK(fleet.cluster.node(i).snapshot().dead.list().empty());
  }
}

TEST_CASE("a metadata key that was removed does not come back from another node") {
  ClusterOptions options;
  options.settings.limits.metadata_override_entries = 2;
  Fleet fleet(options);
  Machine& machine = fleet.cluster.machine(0);
  machine.ask(registration("a", 1, 600, 3000));
  machine.ask(core::PatchMetadata{key("a"), {{"old", "1"}}});
  fleet.cluster.run_for(5s);
  REQUIRE(machine.ask(core::PatchMetadata{key("a"), {{"old", std::nullopt}, {"x", "1"}, {"y", "1"}}})->result ==
          core::Result::ok);
  fleet.cluster.run_for(60s);
  for (std::size_t i = 0; i < 3; ++i) {
    const auto found = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")});
    CHECK_FALSE(found->state.entry->record.metadata_overrides->at("old").value);
  }
}

TEST_CASE("instances that a metadata override has moved to a zone are preserved with that zone") {
  Fleet fleet;
  const std::size_t patching_node = GENERATE(0u, 1u);
  for (int i = 0; i < 12; ++i) {
    model::Instance instance;
    instance.address = "10.0." + std::to_string(i) + ".1";
    instance.zone = "old";
    core::Register command = registration(std::to_string(i));
    command.key.service = "service-" + std::to_string(i % 4);
    command.payload = model::pack(instance);
    fleet.cluster.machine(0).ask(command);
    fleet.cluster.run_for(20ms);
    fleet.cluster.machine(patching_node).ask(core::PatchMetadata{command.key, {{"zone", "new"}}});
  }
  fleet.cluster.run_for(17s);
  const auto shown = fleet.cluster.node(0).self_preservation(fleet.cluster.machine(0).now()).preservations;
  REQUIRE(shown.size() == 1);
  CHECK(shown[0].name == "new");
}

}  // namespace muster::sim
