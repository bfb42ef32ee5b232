#include <catch2/catch.hpp>

#include <cstdlib>

#include "server/core/base/hybrid_clock.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Goal: a wrong wall clock does no lasting harm, and a right step is followed. Method: clocks of three nodes step while
// instances register, renew, die and are drained; then nodes restart with what they have stored.
namespace muster::sim {
namespace {

using WallSpan = std::chrono::milliseconds;
constexpr WallSpan a_week = 7 * 24h;

struct SteppedFleet : Fleet {
  void step(std::size_t node, WallSpan by) { cluster.machine(node).clock().step_wall(by); }
  void add(std::size_t node, const std::string& id) { cluster.machine(node).ask(registration(id, 1, 600, 3000)); }
  void drain(std::size_t node, const std::string& id, std::chrono::seconds ttl) {
    core::SetOverride command{key(id)};
    command.ttl = ttl;
    cluster.machine(node).ask(command);
  }
  /// The number of nodes that show the instance as drained.
  int drained(const std::string& id) {
    int count = 0;
    for (std::size_t i = 0; i < 3; ++i)
      count += core::override_value(cluster.node(i).instance(key(id)).entry->record) ? 1 : 0;
    return count;
  }
  void restart(std::size_t node, WallSpan by = {}) {
    cluster.machine(node).save();
    cluster.machine(node).kill();
    step(node, by);
    cluster.machine(node).start();
  }
  /// How far a new version of the node is from its wall clock.
  WallSpan lead(std::size_t node) {
    add(node, "lead" + std::to_string(cluster.now().count()));
    const auto version_ms = core::HybridClock::physical_ms({cluster.node(node).clock(), {}});
    return WallSpan(std::abs(static_cast<core::WallMs>(version_ms) - cluster.machine(node).now().wall_ms));
  }
};

}  // namespace

TEST_CASE("a clock that is wrong for five seconds leaves no trace") {
  const WallSpan by = GENERATE(values<WallSpan>({2h, a_week, 365 * 24h, -a_week}));
  const std::size_t stepped = GENERATE(1u, 3u);
  CAPTURE(by.count(), stepped);
  SteppedFleet fleet;
  fleet.tenant("live", 0);
  fleet.cluster.machine(0).ask(registration("dead", 1, 3, 10));
  for (const char* id : {"own", "other"}) fleet.add(1, id);
  fleet.cluster.run_for(1s);
  for (std::size_t i = 0; i < stepped; ++i) fleet.step(i, by);
  fleet.add(0, "meanwhile");
  fleet.drain(0, "own", 60s);
  fleet.drain(1, "other", 60s);
  fleet.cluster.run_for(5s);
  CHECK(fleet.listed_by_all("meanwhile"));
  for (std::size_t i = 0; i < stepped; ++i) fleet.step(i, -by);
  fleet.cluster.run_for(6s);
  CHECK(fleet.listed_by_none("dead"));
  CHECK(fleet.lead(0) < 1s);

  fleet.restart(0);
  fleet.cluster.run_for(47s);
  CHECK(fleet.drained("own") + fleet.drained("other") == 6);
  fleet.cluster.run_for(4s);
  CHECK(fleet.drained("own") + fleet.drained("other") == 0);
  CHECK(fleet.listed_by_all("live"));
  CHECK(fleet.lead(0) < 1s);
  CHECK(fleet.cluster.clocks_refused() == 0);
}

TEST_CASE("a node that starts with a wrong clock stays in the cluster, and ends no drain early") {
  const WallSpan by = GENERATE(values<WallSpan>({a_week, 365 * 24h, -a_week}));
  const bool writes_before_link = GENERATE(false, true);
  CAPTURE(by.count(), writes_before_link);
  SteppedFleet fleet;
  fleet.add(0, "a");
  fleet.drain(0, "a", 60s);
  fleet.cluster.run_for(1s);
  fleet.restart(0, by);
  if (!writes_before_link) fleet.cluster.run_for(500ms);
  fleet.add(0, "meanwhile");
  fleet.cluster.run_for(5s);
  CHECK(fleet.listed_by_all("meanwhile"));
  fleet.step(0, -by);
  fleet.cluster.run_for(5s);
  // A clock that was set back resumes at its stored mark, 10 s ahead. That lead shrinks by half a second each second.
  if (!writes_before_link) CHECK(fleet.lead(1) < (by > 0s ? 1s : 5s));

  fleet.restart(0);
  fleet.add(0, "later");
  fleet.cluster.run_for(10s);
  if (!writes_before_link) CHECK(fleet.lead(1) < 100ms);
  fleet.cluster.run_for(37s);
  CHECK(fleet.listed_by_all("later"));
  CHECK(fleet.drained("a") == 3);
  fleet.cluster.run_for(4s);
  CHECK(fleet.drained("a") == 0);
  CHECK(fleet.cluster.clocks_refused() == 0);
}

TEST_CASE("while versions are a week ahead, the later write wins after a split, and a new node joins") {
  SteppedFleet fleet;
  fleet.restart(0, a_week);
  fleet.add(0, "a");
  fleet.step(0, -a_week);
  fleet.cluster.run_for(2s);
  REQUIRE(fleet.lead(1) > 24h);
  fleet.cut_off(2);
  for (int i = 0; i < 20; ++i) fleet.add(1, std::to_string(i));
  fleet.drain(1, "a", 600s);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(2).ask(core::ClearOverride{key("a")});
  fleet.cluster.heal_all();
  fleet.cluster.add();
  fleet.cluster.run_for(5s);
  CHECK(fleet.drained("a") == 0);
  CHECK(fleet.listed_by_all("19"));
}

TEST_CASE("the later write wins until the clocks have caught up with the versions") {
  const WallSpan ahead = GENERATE(values<WallSpan>({700ms, 2s, 9s, 30s}));
  CAPTURE(ahead.count());
  SteppedFleet fleet;
  fleet.step(0, ahead);
  fleet.add(0, "a");
  fleet.step(0, -ahead);
  fleet.cluster.run_for(500ms);
  fleet.cut_off(2);
  for (int i = 0; i < 20; ++i) fleet.add(1, std::to_string(i));
  fleet.drain(1, "a", 600s);
  fleet.cluster.run_for(100ms);
  fleet.cluster.machine(2).ask(core::ClearOverride{key("a")});
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  CHECK(fleet.drained("a") == 0);
}

TEST_CASE("the clocks catch up with the versions while all nodes write") {
  SteppedFleet fleet;
  for (std::size_t node = 0; node < 3; ++node) {  // so that their timers fire at different times
    fleet.restart(node);
    fleet.cluster.run_for(1033ms);
  }
  fleet.step(0, 12s);
  fleet.add(0, "a");
  fleet.step(0, -12s);
  for (std::size_t i = 0; i < 2500; ++i) {
    fleet.cluster.run_for(10ms);
    fleet.drain(i % 3, "a", 600s);
  }
  CHECK(fleet.lead(1) < 100ms);
}

TEST_CASE("a node whose clock is set right believes it as soon as a peer agrees") {
  SteppedFleet fleet;
  fleet.restart(0, -a_week);
  fleet.cluster.run_for(3s);
  fleet.step(0, a_week);
  fleet.cluster.run_for(3s);
  CHECK(fleet.lead(0) < 1s);
}

TEST_CASE("when all clocks are set for good, writes and drains work at once, and versions follow in ten minutes") {
  SteppedFleet fleet;
  for (const char* id : {"before", "after"}) fleet.add(0, id);
  fleet.drain(0, "before", 700s);
  for (std::size_t i = 0; i < 3; ++i) fleet.step(i, 365 * 24h);
  fleet.add(1, "new");
  const core::WallMs registered = fleet.cluster.machine(1).now().wall_ms;
  fleet.drain(0, "after", 20s);
  fleet.cluster.run_for(19s);
  CHECK(fleet.cluster.node(2).instance(key("new")).entry->times.registered_ms == registered);
  CHECK(fleet.drained("after") == 3);
  fleet.cluster.run_for(2s);
  CHECK(fleet.drained("after") == 0);

  fleet.cluster.run_for(590s);
  CHECK(fleet.lead(1) < 1s);
  fleet.restart(0);
  fleet.cluster.run_for(87s);
  CHECK(fleet.drained("before") == 3);
  fleet.cluster.run_for(4s);
  CHECK(fleet.drained("before") == 0);
}

}  // namespace muster::sim
