#include <catch2/catch.hpp>

#include "tests/sim/cluster/fleet.hpp"

// Goal: a slow node evicts no live instance, and a node that only stutters evicts the dead on time. Method: one of
// three nodes is stopped again and again, or is told that it is behind while nothing reaches it. Self-preservation is
// off, so that it hides no mistake.
namespace muster::sim {
namespace {

struct SlowFleet : Fleet {
  SlowFleet() : Fleet(without_preservation()) {}

  static ClusterOptions without_preservation() {
    ClusterOptions options;
    options.settings.self_preservation.enabled = false;
    options.settings.self_preservation.preserve_max_infrastructure = 120s;
    return options;
  }
  /// Renews every second at this node, also while it is stopped.
  void renew_for_ever(std::size_t node, const std::string& id) {
    cluster.machine(node).ask(core::Renew{key(id)});
    cluster.schedule().after(1s, [this, node, id] { renew_for_ever(node, id); });
  }
  void stutter(Time stopped, Time runs, Time span) {
    for (const Time end = cluster.now() + span; cluster.now() < end; cluster.run_for(runs)) {
      cluster.machine(0).pause();
      cluster.run_for(stopped);
      cluster.machine(0).resume();
    }
  }
  void set_behind(bool behind) { cluster.machine(0).deliver(core::Backlog{behind}); }
};

}  // namespace

TEST_CASE("a node that stutters evicts its dead on time, and no live instance") {
  const Time stopped = GENERATE(values<Time>({200ms, 450ms, 900ms, 1500ms}));
  const Time runs = GENERATE(values<Time>({5ms, 100ms, 400ms}));
  CAPTURE(stopped.count(), runs.count());
  SlowFleet fleet;
  fleet.cluster.set_wire({.gives_up_after = 1h});  // the simulated links overlook a node that runs for only 5 ms
  for (const std::size_t node : {0u, 1u}) {
    fleet.cluster.machine(node).ask(registration("at" + std::to_string(node), 1, 1, 3));
    fleet.renew_for_ever(node, "at" + std::to_string(node));
  }
  fleet.cluster.machine(0).ask(registration("dead", 1, 3, 10));
  const Time died = fleet.cluster.now();
  fleet.stutter(stopped, runs, 7s);
  CHECK(fleet.listed_by_all("dead"));
  fleet.stutter(stopped, runs, 30s);
  CHECK(fleet.listed_by_none("dead"));
  for (const auto& [at, change] : fleet.cluster.machine(0).changes()) {
    if (change.cause != core::Cause::expired) continue;
    CHECK(change.entry->id == "dead");
    const Time first_pause = stopped >= 1s ? stopped : Time{0};
    CHECK(at - died < 10500ms + first_pause + 2 * (stopped + runs));
  }
  CHECK(fleet.listed_by_all("at0"));
  CHECK(fleet.listed_by_all("at1"));
}

TEST_CASE("no lease ends at any node while its home node is behind, and the dead leave afterwards") {
  SlowFleet fleet;
  for (const char* id : {"live", "dead"}) fleet.cluster.machine(0).ask(registration(id, 1, 3, 10));
  fleet.cluster.run_for(3s);
  fleet.set_behind(true);
  fleet.cluster.run_for(100s);
  CHECK(fleet.cluster.node(0).gauges().behind);
  fleet.set_behind(false);
  fleet.cluster.run_for(6s);
  CHECK(fleet.cluster.evictions() == 0);
  fleet.renew_for_ever(0, "live");
  fleet.cluster.run_for(3s);
  CHECK(fleet.listed_by_all("live"));
  CHECK(fleet.listed_by_none("dead"));
}

TEST_CASE("a node that is behind does not take its peers for silent") {
  SlowFleet fleet;
  fleet.cluster.machine(1).ask(registration("a", 1, 1, 3));
  fleet.renew_for_ever(1, "a");
  fleet.cluster.run_for(2s);
  for (const std::size_t peer : {1u, 2u}) fleet.cluster.cut(peer, 0);
  fleet.cluster.run_for(1s);
  fleet.set_behind(true);
  fleet.cluster.run_for(100s);
  CHECK_FALSE(fleet.cluster.node(0).gauges().isolated);
  fleet.cluster.heal_all();
  fleet.set_behind(false);
  fleet.cluster.run_for(20s);
  CHECK(fleet.cluster.evictions() == 0);
}

TEST_CASE("a node that stays behind ends drains on time, answers writes, and evicts after the limit") {
  SlowFleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 3, 10));
  fleet.set_behind(true);
  core::SetOverride drain{key("a")};
  drain.ttl = 20s;
  fleet.cluster.machine(0).ask(drain);
  fleet.cluster.run_for(21s);
  CHECK_FALSE(core::override_value(fleet.cluster.node(1).instance(key("a")).entry->record));

  fleet.cluster.cut(1, 0), fleet.cluster.cut(2, 0);
  bool answered = false;
  fleet.cluster.machine(0).ask_confirmed(registration("b"), [&answered](const core::Outcome&) { answered = true; });
  fleet.cluster.run_for(1s);
  CHECK(answered);
  fleet.cluster.heal_all();

  fleet.cluster.run_for(106s);
  CHECK(fleet.listed_by_all("a"));
  fleet.cluster.run_for(4s);
  CHECK(fleet.listed_by_none("a"));
}

TEST_CASE("the delta of a node that is behind waits for its readers, but does not keep growing") {
  const auto [behind, kept] = GENERATE(table<Time, Time>({{0s, 180s}, {60s, 180s}, {200s, 290s}, {600s, 360s}}));
  CAPTURE(behind.count());
  ClusterOptions options;
  options.settings.limits.changes = GENERATE(4u, 100u);  // with the first, the log overflows
  Fleet fleet(options);
  for (const char* id : {"a", "b", "c", "d", "e"}) fleet.cluster.machine(0).ask(registration(id, 1, 1000, 3000));
  fleet.cluster.machine(0).deliver(core::Backlog{true});
  fleet.cluster.schedule().after(behind, [&fleet] { fleet.cluster.machine(0).deliver(core::Backlog{false}); });
  fleet.cluster.run_for(kept - 2s);
  CHECK(fleet.cluster.node(0).delta()->entries.size() == 5);
  fleet.cluster.run_for(4s);
  CHECK(fleet.cluster.node(0).delta()->entries.empty());
}

TEST_CASE("the delta of a node that has hung waits for readers that have backed off") {
  const auto [pause, kept] = GENERATE(table<Time, Time>({{60s, 180s}, {290s, 360s}}));
  Fleet fleet;
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).pause();
  fleet.cluster.machine(1).ask(registration("a", 1, 1000, 3000));
  fleet.cluster.run_for(pause);
  fleet.cluster.machine(0).resume();
  fleet.cluster.run_for(kept - 2s);
  CHECK(fleet.cluster.node(0).delta()->entries.size() == 1);
  fleet.cluster.run_for(10s);
  CHECK(fleet.cluster.node(0).delta()->entries.empty());
}

}  // namespace muster::sim
