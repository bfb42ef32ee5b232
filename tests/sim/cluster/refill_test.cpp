#include <catch2/catch.hpp>

#include "tests/sim/cluster/fleet.hpp"

// Goal: after a loss of all data, every node knows that it is refilling until the last instance has returned, and no
// other start is taken for such a loss. Method: nodes restart with empty disks in several orders, while instances
// renew.
namespace muster::sim {
namespace {

using peer::RefillPhase;

struct RefillingFleet : Fleet {
  /// Renews like a Eureka client, and registers again if the node does not know the instance.
  void renew_after(Time first, std::size_t node, const std::string& id, std::uint32_t interval_s) {
    cluster.schedule().after(first, [=, this] {
      const auto outcome = cluster.machine(node).ask(core::Renew{key(id)});
      if (outcome && outcome->result == core::Result::unknown_instance)
        cluster.machine(node).ask(registration(id, 1, interval_s, 3 * interval_s));
      renew_after(std::chrono::seconds(interval_s), node, id, interval_s);
    });
  }
  std::size_t in_phase(RefillPhase phase) {
    std::size_t count = 0;
    for (const std::size_t i : cluster.members()) count += cluster.node(i).refill().phase == phase ? 1u : 0u;
    return count;
  }
  void grow_old() {
    cluster.machine(0).ask(registration("old", 1, 600, 3000));
    cluster.run_for(41s);
    REQUIRE(in_phase(RefillPhase::complete) == 3);
  }
};

}  // namespace

TEST_CASE("no ready node is complete before the last instance has returned") {
  const Time apart = GENERATE(values<Time>({0s, 4s}));
  const std::uint32_t interval_s = GENERATE(3u, 30u, 90u);
  CAPTURE(apart.count(), interval_s);
  RefillingFleet fleet;
  fleet.grow_old();
  for (std::size_t i = 0; i < 3; ++i) fleet.cluster.machine(i).kill();
  for (std::size_t i = 0; i < 3; ++i) {
    fleet.cluster.machine(i).start(DiskFate::fresh);
    fleet.cluster.run_for(apart);
  }
  const Time interval = std::chrono::seconds(interval_s);
  fleet.renew_after(1s, 0, "first", interval_s);
  fleet.renew_after(interval, 1, "last", interval_s);
  fleet.cluster.run_for(1010ms);
  CHECK(fleet.in_phase(RefillPhase::refilling) == 3);
  fleet.cluster.add();
  fleet.cluster.run_for(interval);
  CHECK(fleet.in_phase(RefillPhase::refilling) == 4);
  CHECK(fleet.listed_by_all("last"));
  fleet.cluster.run_for(std::max<Time>(interval, 30s) * 4 / 3 - interval + 2s);
  CHECK(fleet.in_phase(RefillPhase::complete) == 4);
}

TEST_CASE("nodes that restart without data one after another lose nothing, and are complete when they are ready") {
  RefillingFleet fleet;
  fleet.grow_old();
  for (std::size_t i = 0; i < 3; ++i) {
    fleet.cluster.machine(i).kill();
    fleet.cluster.machine(i).start(DiskFate::fresh);
    fleet.cluster.machine(i).ask(core::Renew{key("old")});
    while (!fleet.cluster.machine(i).ready()) fleet.cluster.run_for(100us);
    CHECK(fleet.in_phase(RefillPhase::complete) == 3);
  }
  CHECK(fleet.listed_by_all("old"));
}

TEST_CASE("an instance that comes from a cut-off node of a new cluster is no sign") {
  RefillingFleet fleet;
  fleet.cluster.run_for(2s);
  fleet.cut_off(0);
  fleet.cluster.run_for(6s);
  fleet.cluster.machine(0).ask(registration("a"));
  fleet.renew_after(1s, 1, "a", 5);
  fleet.cluster.run_for(2s);
  REQUIRE(lists(fleet.cluster.machine(1), key("a")));
  CHECK(fleet.in_phase(RefillPhase::refilling) == 0);
}

TEST_CASE("a new cluster is ready at once, and its own instances and readers are no sign") {
  RefillingFleet fleet;
  CHECK(fleet.cluster.machine(0).ready());
  fleet.tenant("a", 0);
  fleet.cluster.machine(1).ask(registration("expires", 1, 1, 3));
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(1).ask(core::Renew{key("expires")});
  fleet.cluster.machine(2).deliver(core::Reader::got_instances);
  fleet.cluster.run_for(10ms);
  CHECK(fleet.in_phase(RefillPhase::read) == 3);
  fleet.cluster.run_for(40s);
  fleet.cluster.machine(1).ask(core::Renew{key("stray")});
  CHECK(fleet.in_phase(RefillPhase::complete) == 3);
}

TEST_CASE("a sign counts however late clients reach an empty cluster, and slow links do not prolong the refill") {
  RefillingFleet fleet;
  fleet.cluster.run_for(60s);
  fleet.cluster.slow(0, 1, 700ms), fleet.cluster.slow(1, 0, 700ms);
  fleet.cluster.machine(0).deliver(core::Reader::of_earlier_life);
  fleet.cluster.run_for(39s);
  CHECK(fleet.in_phase(RefillPhase::refilling) == 3);
  fleet.cluster.run_for(3s);
  CHECK(fleet.in_phase(RefillPhase::complete) == 3);
}

}  // namespace muster::sim
