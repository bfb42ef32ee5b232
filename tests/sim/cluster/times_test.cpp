#include <catch2/catch.hpp>

#include <utility>

#include "server/core/values/write_times.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Goal: every node shows when an instance registered and came up, whatever happens to the nodes. Method: an instance
// changes at known times; then the nodes restart with and without their data.
namespace muster::sim {
namespace {

using RegisteredAndUp = std::pair<core::WallMs, core::WallMs>;

struct TimedFleet : Fleet {
  /// Lets some time pass, executes the command, and returns the time by the clock of that machine.
  core::WallMs later(std::size_t machine, core::Command command) {
    cluster.run_for(3s);
    cluster.machine(machine).ask(std::move(command));
    return cluster.machine(machine).now().wall_ms;
  }
  core::Times times_at(std::size_t machine) {
    const auto entry = cluster.machine(machine).ask(core::ReadInstance{key("a")})->state.entry;
    REQUIRE(entry);
    return entry->times;
  }
  void expect_everywhere(RegisteredAndUp expected) {
    cluster.run_for(5s);
    for (std::size_t i = 0; i < 3; ++i)
      CHECK(RegisteredAndUp(times_at(i).registered_ms, times_at(i).up_since_ms) == expected);
  }
  void expect_through_restarts(RegisteredAndUp expected) {
    expect_everywhere(expected);
    cluster.machine(0).save();
    for (std::size_t i = 0; i < 3; ++i) cluster.machine(i).kill();
    for (std::size_t i = 0; i < 3; ++i) cluster.machine(i).start();  // two of them have no snapshot
    expect_everywhere(expected);
  }
};

core::Register lasting_registration(model::Status status = model::Status::up) {
  core::Register command = registration("a", 1, 600, 3000);
  command.reported = status;
  return command;
}

}  // namespace

TEST_CASE("the times of an instance that is UP from its registration need no memory, and outlast restarts") {
  TimedFleet fleet;
  const core::WallMs registered = fleet.later(0, lasting_registration());
  const core::WallMs drained = fleet.later(1, core::SetOverride{key("a")});
  fleet.expect_through_restarts({registered, registered});
  CHECK(fleet.times_at(2).updated_ms == drained);
  CHECK_FALSE(fleet.cluster.machine(0).ask(core::ReadInstance{key("a")})->state.entry->record.extensions);
}

TEST_CASE("setting the status changes neither when an instance registered nor when it was first UP") {
  TimedFleet fleet;
  const core::WallMs registered = fleet.later(0, lasting_registration(model::Status::starting));
  fleet.expect_everywhere({registered, 0});
  const core::WallMs up = fleet.later(1, core::SetStatus{key("a"), model::Status::up});
  fleet.later(2, core::SetStatus{key("a"), model::Status::down});
  fleet.expect_through_restarts({registered, up});
  const core::WallMs again = fleet.later(1, lasting_registration());
  fleet.expect_through_restarts({again, up});
}

TEST_CASE("an instance that registers under a drain is UP since the end of the drain") {
  TimedFleet fleet;
  fleet.later(0, lasting_registration());
  fleet.later(0, core::SetOverride{key("a")});
  fleet.later(0, cancel("a"));
  const core::WallMs registered = fleet.later(1, registration("a", 2, 600, 3000));
  fleet.expect_everywhere({registered, 0});
  const core::WallMs up = fleet.later(2, core::ClearOverride{key("a")});
  fleet.later(0, core::SetOverride{key("a")});
  fleet.expect_through_restarts({registered, up});
}

TEST_CASE("an instance registers at the time of its node, also if the versions of that node are ahead") {
  TimedFleet fleet;
  fleet.cluster.machine(1).clock().step_wall(55s);
  fleet.later(1, registration("other"));
  const core::WallMs registered = fleet.later(0, lasting_registration());
  fleet.expect_through_restarts({registered, registered});
}

TEST_CASE("writes on both sides of a split keep their times, also if versions are ahead") {
  TimedFleet fleet;
  fleet.later(0, lasting_registration());
  fleet.cluster.machine(1).clock().step_wall(55s);
  fleet.later(1, registration("other"));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  const core::WallMs drained = fleet.later(0, core::SetOverride{key("a")});
  const core::WallMs down = fleet.later(2, core::SetStatus{key("a"), model::Status::down});
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) {
    const core::EntryPtr entry = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")})->state.entry;
    CHECK(core::overridden_since(entry->record) == drained);
    CHECK(core::reported_since(entry->record) == down);
  }
}

}  // namespace muster::sim
