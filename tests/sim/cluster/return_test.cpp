#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/fleet.hpp"

// A node returns after it was cut off or down. Meanwhile instances died, or clients renewed only at that node.
namespace muster::sim {
namespace {

/// Returns for how long node 1 lists any instance of `service` during the next `span`.
Time listed_at_another(Fleet& fleet, const std::string& service, Time span) {
  Time seen{0};
  for (Time at{0}; at < span; at += 100ms) {
    fleet.cluster.run_for(100ms);
    const core::ServiceViewPtr view = fleet.cluster.node(1).service(service);
    if (view && view->size > 0) seen += 100ms;
  }
  return seen;
}

}  // namespace

TEST_CASE("an instance that died together with its node and was evicted does not come back when the node returns") {
  for (const bool killed : {true, false}) {
    Fleet fleet;
    for (int i = 0; i < 60; ++i) {
      core::Register command = registration(std::to_string(i), 1, 30, 90);
      command.key.service = "rack";
      fleet.cluster.machine(0).ask(command);
    }
    for (int i = 0; i < 12; ++i) fleet.tenant(std::to_string(i), 1);
    fleet.cluster.run_for(20s);
    fleet.cluster.machine(0).save();
    killed ? fleet.cluster.machine(0).kill() : fleet.cluster.machine(0).pause();
    fleet.cluster.run_for(1h);
    REQUIRE(listed_at_another(fleet, "rack", 1s) == 0s);
    killed ? fleet.cluster.machine(0).start() : fleet.cluster.machine(0).resume();
    INFO("killed " << killed);
    CHECK(listed_at_another(fleet, "rack", 20min) == 0s);
    CHECK(fleet.cluster.node(1).registry()->size == 12);
  }
}

TEST_CASE("an instance that renews at a cut-off node stays, even if the other nodes forgot that they evicted it") {
  ClusterOptions options;
  options.lasting = false;
  Time cut = 2h;  // After less than two hours, nodes no longer wait for a node without a data directory.
  SECTION("the node was away for too long") {}
  SECTION("there is no room for more tombstones") {
    options.settings.limits.tombstones = 10;
    cut = 60s;
  }
  options.settings.self_preservation.enabled = false;
  Fleet fleet(options);
  for (int i = 0; i < 40; ++i) fleet.tenant(std::to_string(i), 0);
  fleet.cluster.machine(0).ask(core::PatchMetadata{key("1"), {{"rack", "7"}}});
  fleet.cluster.run_for(10s);
  fleet.cut_off(0);
  fleet.cluster.run_for(cut);
  REQUIRE(fleet.cluster.node(0).registry()->size == 40);
  REQUIRE(fleet.cluster.node(1).registry()->size == 0);
  const core::ContentHash before = fleet.cluster.node(0).registry()->hash;
  for (auto& tenant : fleet.tenants) tenant->stop_registering();  // these clients renew, and never register again
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  for (const std::size_t i : fleet.cluster.members()) CHECK(fleet.cluster.node(i).registry()->hash == before);
}

TEST_CASE("tombstones are forgotten even if two nodes reach each other only through a third") {
  ClusterOptions options;
  options.lasting = false;
  Fleet fleet(options);
  fleet.cluster.cut_both(0, 2);
  fleet.cluster.run_for(5s);
  for (int i = 0; i < 50; ++i) {
    fleet.cluster.machine(0).ask(registration(std::to_string(i), 1, 600, 3000));
    fleet.cluster.machine(0).ask(cancel(std::to_string(i)));
  }
  fleet.cluster.run_for(2h);
  for (const std::size_t i : fleet.cluster.members()) CHECK(fleet.cluster.node(i).gauges().tombstones == 0);
}

}  // namespace muster::sim
