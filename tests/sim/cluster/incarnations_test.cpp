#include <catch2/catch.hpp>

#include <string>

#include "tests/sim/cluster/fleet.hpp"

// Scenarios in which cancels, evictions and registrations of one instance reach some nodes late.
namespace muster::sim {
namespace {

core::Register eureka(core::Register out, std::int64_t dirty, model::Status status = model::Status::up) {
  out.incarnation.reset();
  out.rules = registration_rules(Api::eureka);
  out.dirty_ms = dirty;
  out.reported = status;
  return out;
}

}  // namespace

TEST_CASE("a cancel and a registration buffered in a frozen node do not undo a later cancel of that incarnation") {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).pause();
  fleet.cluster.machine(1).ask(cancel("a"));                      // times out for the client,
  fleet.cluster.machine(1).ask(registration("a", 2, 600, 3000));  // the client then renews at node 0
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.machine(0).ask(registration("a", 2, 600, 3000));
  REQUIRE(fleet.cluster.machine(0).ask(cancel("a"))->result == core::Result::ok);
  fleet.cluster.run_for(10s);
  REQUIRE(!lists(fleet.cluster.machine(0), key("a")));
  fleet.cluster.machine(1).resume();
  fleet.cluster.run_for(5s);
  CHECK(fleet.listed_by_none("a"));
}

TEST_CASE(
    "an instance that registers with an old timestamp after a cancel is listed by all nodes, until the next cancel") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty) { return eureka(registration("a", 1, 600, 3000), dirty); };
  const core::Cancel cancel_any{key("a")};
  fleet.cluster.machine(0).ask(client(2000));
  fleet.cluster.run_for(1s);
  for (const std::int64_t dirty : {2000, 1000, 500}) {
    fleet.cluster.machine(0).ask(cancel_any);
    REQUIRE(fleet.cluster.machine(0).ask(client(dirty))->result == core::Result::created);
    fleet.cluster.run_for(1s);
    CHECK(fleet.listed_by_all("a"));
  }
  fleet.cluster.machine(1).ask(cancel_any);
  fleet.cluster.run_for(1s);
  CHECK(fleet.listed_by_none("a"));
  CHECK_NOTHROW(expect_agreement(fleet.cluster));
}

TEST_CASE("behind a balancer a node requests a newer timestamp once, not at every other heartbeat") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty) { return eureka(registration("a", 1, 30, 90), dirty); };
  fleet.cluster.machine(0).ask(client(1000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).ask(client(2000));  // the client has started again
  for (std::size_t beat = 0; beat < 9; ++beat) {
    fleet.cluster.run_for(5s);
    CHECK(fleet.cluster.machine(beat % 3).ask(core::Renew{key("a"), 2000, renewal_rules(Api::eureka)})->result ==
          core::Result::unchanged);
  }
  CHECK_NOTHROW(expect_agreement(fleet.cluster));
}

TEST_CASE(
    "a registration that a node accepted before it received the cancel is removed, and the next heartbeat gets a 404") {
  const std::int64_t dirty = GENERATE(2000, 2001);
  Fleet fleet;
  const auto client = [](std::int64_t stamp, model::Status status) {
    return eureka(registration("a", 1, 600, 3000), stamp, status);
  };
  fleet.cluster.machine(0).ask(client(2000, model::Status::starting));
  fleet.cluster.run_for(1s);
  fleet.cut_off(1);
  fleet.cluster.machine(0).ask(core::Cancel{key("a")});
  fleet.cluster.machine(1).ask(client(dirty, model::Status::up));
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  if (dirty > 2000) {
    CHECK(fleet.listed_by_all("a"));
    return;
  }
  CHECK(fleet.listed_by_none("a"));
  CHECK(fleet.cluster.machine(1).ask(core::Renew{key("a"), dirty, renewal_rules(Api::eureka)})->result ==
        core::Result::cancelled);
  fleet.cluster.machine(1).ask(client(dirty, model::Status::up));
  fleet.cluster.run_for(1s);
  CHECK(fleet.listed_by_all("a"));
}

TEST_CASE("an eviction that knew of a registration does not replace a cancel that did not know of it") {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1));
  fleet.cluster.run_for(1s);
  fleet.cut_off(0);
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.run_for(Fleet::longest_doubt);
  REQUIRE(fleet.listed_by_none("a"));  // nodes 1 and 2 have evicted it
  fleet.cluster.machine(1).ask(
      registration("a", 1, 600, 3000));  // a POST of the cancelled incarnation that waited in a proxy
  fleet.cluster.run_for(1s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  CHECK(fleet.listed_by_none("a"));
}

TEST_CASE(
    "after a client's clock was set back, a late write of its earlier incarnation does not hide its registration") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty, model::Status status) {
    return eureka(registration("a", 1, 600, 3000), dirty, status);
  };
  fleet.cluster.machine(0).ask(client(2000, model::Status::up));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).pause();
  fleet.cluster.machine(1).ask(client(2000, model::Status::starting));
  fleet.cluster.machine(0).ask(core::Cancel{key("a")});
  fleet.cluster.run_for(90s);
  REQUIRE(fleet.cluster.machine(0).ask(client(1000, model::Status::up))->result == core::Result::created);
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).resume();
  fleet.cluster.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) {
    const auto found = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")});
    REQUIRE(found->state.entry);
    CHECK(found->state.entry->record.registration->dirty_ms == 1000);
  }
}

TEST_CASE("after an eviction, a late status of the old incarnation does not hide the new one") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty) { return eureka(registration("a"), dirty); };
  fleet.cluster.machine(0).ask(client(2'000'000));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.run_for(60s);
  REQUIRE(!lists(fleet.cluster.machine(0), key("a")));
  REQUIRE(fleet.cluster.machine(0).ask(client(1'000'000))->result == core::Result::created);
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(2).ask(core::SetStatus{key("a"), model::Status::down, std::nullopt});
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  const auto found = fleet.cluster.machine(0).ask(core::ReadInstance{key("a")});
  REQUIRE(found->state.entry);
  CHECK(found->state.entry->record.registration->dirty_ms == 1'000'000);
}

TEST_CASE("a process that has returned during a partition gives way to the later one on the other side") {
  constexpr core::Incarnation old = 1000, later = 2000;
  ClusterOptions options;
  options.settings.self_preservation.enabled = false;
  Fleet fleet(options);
  const auto start = [&](std::size_t node, core::Incarnation incarnation) {
    return fleet.cluster.machine(node).ask(registration("a", incarnation, 5, 15))->result;
  };
  const auto renew = [&](std::size_t node, core::Incarnation incarnation) {
    return *fleet.cluster.machine(node).ask(core::Renew{.key = key("a"), .incarnation = incarnation});
  };
  start(0, old);
  start(2, later);
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  for (int beat = 0; beat < 12; ++beat) {
    REQUIRE(renew(2, later).result == core::Result::unchanged);
    fleet.cluster.run_for(5s);
  }
  const core::Incarnation stand_in = renew(0, old).next_incarnation;
  REQUIRE(start(0, stand_in) == core::Result::created);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(4s);

  REQUIRE(renew(2, later).result == core::Result::unknown_instance);
  REQUIRE(start(2, later) == core::Result::ok);
  fleet.cluster.run_for(1s);
  for (const std::size_t node : fleet.cluster.members()) {
    CHECK(renew(node, stand_in).replacement == core::Replacement::registered);
    CHECK(start(node, stand_in) == core::Result::ignored_as_late);
    CHECK(renew(node, later).result == core::Result::unchanged);
  }
}

TEST_CASE("of two processes that have returned on the sides of a partition, the later one gets the id") {
  constexpr core::Incarnation failed = 3000;
  const bool old_returns_last = GENERATE(false, true), old_leaves = GENERATE(false, true);
  Fleet fleet;
  const auto renew = [&](std::size_t node, core::Incarnation incarnation) {
    return *fleet.cluster.machine(node).ask(core::Renew{.key = key("a"), .incarnation = incarnation});
  };
  const auto come_back = [&](std::size_t node, core::Incarnation replaced) {
    const core::Outcome told = renew(node, replaced);
    REQUIRE(told.replacement == core::Replacement::left);
    REQUIRE(executed(fleet.cluster.machine(node).ask(registration("a", told.next_incarnation, 600, 3000))->result));
    fleet.cluster.run_for(1s);
    return told.next_incarnation;
  };
  fleet.cluster.machine(0).ask(registration("a", failed, 600, 3000));
  fleet.cluster.machine(0).ask(core::Cancel{key("a"), failed});
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  core::Incarnation old = 1000, later = 2000;
  if (!old_returns_last) old = come_back(0, old);
  later = come_back(2, later);
  if (old_returns_last) old = come_back(0, old);
  if (old_leaves) REQUIRE(fleet.cluster.machine(0).ask(core::Cancel{key("a"), old})->result == core::Result::ok);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);

  if (old_returns_last || old_leaves) later = come_back(2, later);
  for (const std::size_t node : fleet.cluster.members()) {
    CHECK(renew(node, later).result == core::Result::unchanged);
    CHECK(renew(node, old).replacement == (old_leaves ? core::Replacement::cancelled : core::Replacement::registered));
  }
  CHECK_NOTHROW(expect_agreement(fleet.cluster));
}

TEST_CASE("nodes agree after a client's clock was set back to before an earlier cancel") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty) {
    const auto status = dirty == 2'000'000 ? model::Status::starting : model::Status::up;
    return eureka(registration("a", 1, 600, 3000), dirty, status);
  };
  fleet.cluster.machine(0).ask(client(1'000'000));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.machine(2).ask(client(2'000'000));
  fleet.cluster.machine(0).ask(core::Cancel{key("a")});
  fleet.cluster.run_for(5s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(90s);
  REQUIRE(fleet.listed_by_all("a"));
  REQUIRE(agrees(fleet.cluster));
  REQUIRE(fleet.cluster.machine(0).ask(client(500'000))->result == core::Result::ok);
  fleet.cluster.run_for(60s);
  CHECK(fleet.listed_by_all("a"));
  CHECK_NOTHROW(expect_agreement(fleet.cluster));
  fleet.cluster.run_for(600s);
}

TEST_CASE("an older dirty timestamp is accepted minutes later, whichever node has the newer one") {
  Fleet fleet;
  const auto client = [](std::int64_t dirty, const char* address) {
    core::Register out = registration("a", 1, 30, 90);
    model::Instance instance;
    instance.host_name = instance.address = address;
    out.payload = model::pack(instance);
    return eureka(std::move(out), dirty);
  };
  fleet.cut_off(0);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).ask(client(2'000'000, "10.0.0.1"));
  fleet.cluster.run_for(5min);
  const auto later = client(1'000'000, "10.0.0.2");
  REQUIRE(fleet.cluster.machine(1).ask(later)->result == core::Result::created);
  fleet.cluster.run_for(1s);
  fleet.cluster.heal_all();
  for (int i = 0; i < 20; ++i) {
    fleet.cluster.run_for(30s);
    const auto out = fleet.cluster.machine(1).ask(core::Renew{key("a"), 1'000'000, renewal_rules(Api::eureka)});
    if (out->result == core::Result::unknown_instance) fleet.cluster.machine(1).ask(later);
  }
  for (std::size_t i = 0; i < 3; ++i) {
    const auto found = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")});
    REQUIRE(found->state.entry);
    CHECK(*found->state.entry->record.registration->payload == *later.payload);
  }
}

TEST_CASE("a cancel is remembered for a node without a data directory that is cut off") {
  ClusterOptions options;
  options.lasting = false;
  Fleet fleet(options);
  fleet.cluster.run_for(2h);  // After less than two hours, nodes no longer wait for a node without a data directory.
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cut_off(2);
  fleet.cluster.run_for(5s);
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.run_for(30min);
  CHECK(fleet.cluster.machine(2).ask(core::SetStatus{key("a"), model::Status::down, std::nullopt})->result ==
        core::Result::ok);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(10s);
  CHECK(fleet.listed_by_none("a"));
}

}  // namespace muster::sim
