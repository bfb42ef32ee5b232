#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/oracles/roaming_reader.hpp"
#include "tests/sim/cluster/scenario.hpp"

// Scenarios of faults that random clusters found.
namespace muster::sim {

TEST_CASE("a cut-off node that evicted instances does not remove them at the nodes to which they moved") {
  ClusterOptions options;
  options.machines = 4;
  options.settings.self_preservation.enabled = false;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    options.seed = seed;
    Fleet fleet(options);
    Tenant& tenant = fleet.tenant("a", 2);
    fleet.cluster.run_for(10s);
    fleet.cut_off(2);
    fleet.cluster.run_for(2s);
    tenant.move(1);
    fleet.cluster.run_for(60s + fleet.cluster.random().below(1000) * 1ms);
    REQUIRE_FALSE(lists(fleet.cluster.machine(2), key("a")));
    fleet.cluster.heal_all();
    int missing = 0;
    for (int i = 0; i < 1000; ++i) {
      fleet.cluster.run_for(20ms);
      for (const std::size_t other : {0u, 1u, 3u}) missing += lists(fleet.cluster.machine(other), key("a")) ? 0 : 1;
    }
    CHECK(missing == 0);
    CHECK(fleet.listed_by_all("a"));
  }
}

/// A client moves to node 2 and back, while node 2 is cut off and its clock is 55 s ahead. Then the cut ends.
struct Ahead : Fleet {
  Ahead(std::uint64_t seed, Time cut) : Fleet(with_seed(seed)) {
    cluster.machine(2).clock().step_wall(55s);
    Tenant& a = tenant("a", 0);
    cluster.run_for(10s);
    cut_off(2);
    cluster.run_for(1s);
    a.move(2);
    a.set_payload("two");  // the version of this write is 55 s ahead
    a.move(0);
    cluster.run_for(1s);
    a.set_payload("three");
    cluster.run_for(cut + cluster.random().below(1000) * 1ms);
    cluster.heal_all();
  }
  static ClusterOptions with_seed(std::uint64_t seed) {
    ClusterOptions options;
    options.seed = seed;
    options.settings.self_preservation.enabled = false;  // so that node 2 evicts
    return options;
  }
};

TEST_CASE("a write with a clock that is ahead moves a lease, but does not end the incarnation") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Ahead fleet(seed, 12s);  // the lease at node 2 takes 15 seconds
    fleet.cluster.run_for(20s);
    CHECK(fleet.cluster.evictions() == 0);
    CHECK(fleet.listed_by_all("a"));
  }
}

TEST_CASE("an eviction with a clock that is ahead is undone at once, because the client renews elsewhere") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Ahead fleet(seed, 20s);
    REQUIRE_FALSE(lists(fleet.cluster.machine(2), key("a")));
    fleet.cluster.run_for(100ms);
    int missing = 0;
    for (int i = 0; i < 1000; ++i) {
      fleet.cluster.run_for(20ms);
      missing += fleet.listed_by_all("a") ? 0 : 1;
    }
    CHECK(missing == 0);
  }
}

TEST_CASE("a cut-off node that evicted an instance does not remove it at the node to which it returned") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ClusterOptions options;
    options.machines = 4;
    options.seed = seed;
    options.settings.self_preservation.enabled = false;
    Fleet fleet(options);
    Tenant& tenant = fleet.tenant("a", 0);
    tenant.use_api(Api::eureka);
    fleet.cluster.run_for(12s);  // the next renewal makes node 2 the home, since it is not isolated yet
    fleet.cut_off(2);
    fleet.cluster.run_for(2s);
    tenant.move(2);
    fleet.cluster.run_for(10s);
    tenant.move(0);
    fleet.cluster.run_for(20s + fleet.cluster.random().below(1000) * 1ms);
    REQUIRE_FALSE(lists(fleet.cluster.machine(2), key("a")));
    fleet.cluster.heal_all();
    int missing = 0;
    for (int i = 0; i < 5000; ++i) {
      fleet.cluster.run_for(1ms);
      for (const std::size_t other : {0u, 1u, 3u}) missing += lists(fleet.cluster.machine(other), key("a")) ? 0 : 1;
    }
    CHECK(missing == 0);
    CHECK(fleet.listed_by_all("a"));
  }
}

TEST_CASE("a cancel is remembered until all peers know it, also peers that this boot has never reached") {
  ClusterOptions options;
  options.settings.tombstone_retention = 10s;
  Fleet fleet(options);
  fleet.cluster.machine(1).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(0).save();
  for (std::size_t i : {1u, 2u}) {
    // Writes again with the same incarnation, while node 0 is cut off.
    fleet.cut_off(0);
    core::Register again = registration("a", 1, 600, 3000);
    again.reported = i == 1 ? model::Status::starting : model::Status::up;
    fleet.cluster.machine(i).ask(again);
  }
  fleet.cluster.machine(0).kill();
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).start();
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.run_for(120s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  CHECK(fleet.listed_by_none("a"));
}

TEST_CASE("if a record differs at one node under the same version, it becomes the same everywhere") {
  Fleet fleet;
  fleet.cluster.run_for(2s);
  for (const std::size_t from : {0u, 2u}) fleet.cluster.slow(from, 1, 100ms);
  const auto written = fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  core::Record damaged = written->state.entry->record;
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.9";  // as after a flipped bit in memory
  damaged.registration->payload = model::pack(instance);
  const model::Origin origin = fleet.cluster.machine(0).origin();
  const std::uint64_t known = fleet.cluster.node(1).known().at(origin);
  fleet.cluster.machine(1).deliver(core::PeerMessage{
      origin, peer::Changes{origin, known, damaged.registration->version.clock, false, {{key("a"), damaged}}}});
  fleet.cluster.run_for(1s);
  fleet.cluster.heal_all();
  REQUIRE(lists(fleet.cluster.machine(1), key("a")));
  REQUIRE_FALSE(fleet.cluster.node(0).registry()->hash == fleet.cluster.node(1).registry()->hash);
  fleet.cluster.run_for(30s);
  CHECK(fleet.cluster.node(0).registry()->hash == fleet.cluster.node(1).registry()->hash);
}

TEST_CASE("changes that wait for a missing one are dropped when their origin has died") {
  Fleet fleet;
  WireOptions wire;
  wire.loss_permille = 1000;
  fleet.cluster.set_wire(wire);
  fleet.cluster.machine(0).ask(registration("lost", 1, 600, 3000));
  fleet.cluster.run_for(10ms);
  fleet.cluster.set_wire({});
  fleet.cluster.machine(0).ask(registration("next", 1, 600, 3000));
  fleet.cluster.cut(1, 0);  // so that no node can ask for the first change
  fleet.cluster.cut(2, 0);
  fleet.cluster.run_for(10ms);
  fleet.cluster.machine(0).kill();
  fleet.cluster.run_for(1s);
  CHECK(fleet.cluster.node(1).gauges().waiting_changes == 1);
  fleet.cluster.run_for(60s);
  CHECK(fleet.cluster.node(1).gauges().waiting_changes == 0);
}

TEST_CASE("a new incarnation at a node whose clock is behind survives the cancel of the old one") {
  const bool one_by_one = GENERATE(true, false);
  Fleet fleet;
  fleet.cluster.machine(0).clock().step_wall(-60s);
  fleet.cut_off(0);
  fleet.cluster.run_for(5s);
  if (one_by_one) fleet.cluster.heal_all(), fleet.cluster.run_for(2s);
  fleet.cluster.machine(1).ask(registration("a", 10, 600, 3000));
  fleet.cluster.machine(1).ask(cancel("a"));
  CHECK(fleet.cluster.machine(0).ask(registration("a", 20, 600, 3000))->result == core::Result::created);
  fleet.cluster.run_for(3s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  CHECK(fleet.listed_by_all("a"));
  for (const std::size_t i : fleet.cluster.members()) {
    const core::EntryPtr entry = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")})->state.entry;
    REQUIRE(entry);
    CHECK(entry->record.registration->incarnation == 20);
  }
}

TEST_CASE(
    "an instance that renews at a cut-off node is not evicted when that node restarts before it is linked again") {
  Fleet fleet;
  Tenant& tenant = fleet.tenant("a", 0);
  fleet.cluster.run_for(10s);
  fleet.cut_off(0);
  fleet.cluster.run_for(Fleet::longest_doubt);
  REQUIRE_FALSE(lists(fleet.cluster.machine(1), key("a")));
  tenant.stop_registering();
  fleet.cluster.machine(0).save();
  fleet.cluster.machine(0).kill();
  fleet.cluster.machine(0).start();
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  CHECK(fleet.listed_by_all("a"));
}

TEST_CASE("a renewal at another node just before the end of the lease keeps the lease") {
  for (Time before = 10ms; before <= 100ms; before += 10ms) {
    Fleet fleet;
    fleet.cluster.machine(0).ask(registration("a"));  // a lease of 15 s
    fleet.cluster.run_for(15s - before);
    CHECK(fleet.cluster.machine(1).ask(core::Renew{key("a"), std::nullopt, renewal_rules(Api::native)})->result ==
          core::Result::unchanged);
    fleet.cluster.run_for(5s);
    CHECK(fleet.cluster.evictions() == 0);
    CHECK(fleet.listed_by_all("a"));
  }
}

TEST_CASE(
    "a renewal of a later incarnation does not keep the earlier one alive at a node that knows only the earlier one") {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.machine(0).ask(registration("a", 2));
  const auto renew = [&](std::size_t machine, core::Incarnation incarnation) {
    return fleet.cluster.machine(machine)
        .ask(core::Renew{key("a"), std::nullopt, renewal_rules(Api::native), false, incarnation})
        ->result;
  };
  // The client then registers here, so this node lists the instance from now on.
  CHECK(renew(2, 2) == core::Result::unknown_instance);
  CHECK(renew(2, 1) == core::Result::unchanged);
  CHECK(renew(0, 1) == core::Result::ignored_as_late);
  CHECK(renew(0, 2) == core::Result::unchanged);
}

TEST_CASE("nodes merge the entries of an ended boot within a second of each other, and then ask for nothing more") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ClusterOptions options;
    options.machines = 4;
    options.seed = seed;
    Fleet fleet(options);
    Cluster& cluster = fleet.cluster;
    cluster.machine(2).ask(registration("a", 1, 600, 3000));
    cluster.run_for(1s + cluster.random().below(1000) * 1ms);
    cluster.remove(3);  // nothing is merged until the others have forgotten this node, each at its own time
    cluster.machine(2).kill();
    cluster.machine(2).start();
    cluster.run_for(1s);
    cluster.machine(2).ask(registration("b", 1, 600, 3000));
    cluster.run_for(1s);
    const std::uint64_t pulls = cluster.sent().messages_of<peer::Pull>();
    Time differs{0};
    for (int i = 0; i < 8000; ++i) {
      cluster.run_for(10ms);
      differs += agrees(cluster) ? 0ms : 10ms;
    }
    CHECK(differs < 1s);
    CHECK(cluster.sent().messages_of<peer::Pull>() - pulls <= 2);  // at most one by each other node
    const model::Origin ended{3, 1};
    for (const std::size_t i : cluster.members())
      CHECK(cluster.node(i).known().at(ended) == model::VersionVector::settled);
  }
}

TEST_CASE("a moving reader drops an instance that it saw only because a repair overtook its registration") {
  Fleet fleet;
  Cluster& cluster = fleet.cluster;
  cluster.run_for(2s);
  cluster.set_wire(losing(1000));
  cluster.machine(0).ask(registration("a", 1, 600, 3000));
  peer::Repair repair;
  cluster.node(0).service("orders")->for_each([&](const core::EntryPtr& entry) {
    repair.records.push_back({entry->key(), entry->record});
  });
  cluster.machine(1).deliver(core::PeerMessage{cluster.machine(0).origin(), repair});
  RoamingReader reader({"orders"});
  reader.poll(cluster.machine(1));
  REQUIRE(reader.ids().size() == 1);
  CHECK_NOTHROW(reader.poll(cluster.machine(2)));
  CHECK(reader.ids().empty());
  cluster.set_wire({});
  cluster.run_for(5s);
  CHECK(fleet.listed_by_all("a"));
  CHECK_FALSE(cluster.node(1).shows_more_than_known());
}

}  // namespace muster::sim
