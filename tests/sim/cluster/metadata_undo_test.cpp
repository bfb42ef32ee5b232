#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/fleet.hpp"

// Goal: after an override is undone, every node shows the registered value, also one that is registered later. Method:
// the undo and the registration reach the nodes in different orders.
namespace muster::sim {
namespace {

core::Register weighted_registration(const std::string& weight) {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.1";
  instance.metadata = {{"weight", weight}};
  core::Register command = registration("a", 1, 600, 3000);
  command.payload = model::pack(instance);
  return command;
}

/// Reads the record as every release does: an override replaces the registered value.
void check_weight_everywhere(Fleet& fleet, const std::string& weight) {
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) {
    const core::EntryPtr entry = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")})->state.entry;
    CHECK(entry->record.metadata_overrides->at("weight").value == weight);
    CHECK(fleet.cluster.node(i).registry()->hash == fleet.cluster.node(0).registry()->hash);
  }
}

void override_weight(Fleet& fleet) {
  fleet.cluster.machine(0).ask(weighted_registration("100"));
  fleet.cluster.machine(0).ask(core::PatchMetadata{key("a"), {{"weight", "5"}}});
  check_weight_everywhere(fleet, "5");
}

}  // namespace

TEST_CASE("an undone override follows a registration at a node that did not know of the undo") {
  Fleet fleet;
  override_weight(fleet);
  fleet.cut_off(2);
  REQUIRE(fleet.cluster.machine(0).ask(core::UndoMetadata{key("a"), {"weight"}})->result == core::Result::ok);
  fleet.cluster.machine(2).ask(weighted_registration("70"));
  fleet.cluster.run_for(1s);
  check_weight_everywhere(fleet, "70");
  fleet.cluster.machine(1).ask(weighted_registration("80"));
  check_weight_everywhere(fleet, "80");
}

TEST_CASE("an override that is set after an undo at another node stays") {
  Fleet fleet;
  override_weight(fleet);
  fleet.cut_off(2);
  fleet.cluster.machine(0).ask(core::UndoMetadata{key("a"), {}});
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(2).ask(core::PatchMetadata{key("a"), {{"weight", "100"}}});
  check_weight_everywhere(fleet, "100");
  fleet.cluster.machine(0).ask(weighted_registration("70"));
  check_weight_everywhere(fleet, "100");
}

TEST_CASE("an undo outlasts the restart of all nodes") {
  Fleet fleet;
  override_weight(fleet);
  fleet.cluster.machine(1).ask(core::UndoMetadata{key("a"), {}});
  check_weight_everywhere(fleet, "100");
  for (std::size_t i = 0; i < 3; ++i) {
    fleet.cluster.machine(i).save();
    fleet.cluster.machine(i).kill();
  }
  fleet.cluster.run_for(100ms);
  for (std::size_t i = 0; i < 3; ++i) fleet.cluster.machine(i).start();
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(2).ask(weighted_registration("70"));
  check_weight_everywhere(fleet, "70");
}

}  // namespace muster::sim
