#include <catch2/catch.hpp>

#include <optional>
#include <string>

#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/merge/merge.hpp"
#include "tests/sim/cluster/fleet.hpp"

// Goal: the drain of a host covers every instance at its address, and no other, for as long as it lasts.
// Method: instances with long leases register at three nodes, while the drain begins and ends at one of them.
namespace muster::sim {
namespace {

struct HostFleet : Fleet {
  static constexpr const char* address = "10.0.0.7";

  core::Outcome write(std::size_t node, const core::Command& command) {
    const auto outcome = cluster.machine(node).ask(command);
    REQUIRE(outcome);
    cluster.run_for(1s);
    return *outcome;
  }
  /// Returns the status that the instance has at the moment of its registration.
  core::Status start(std::size_t node, const std::string& id, const std::string& at = address,
                     const std::string& name = "") {
    model::Instance instance;
    instance.address = at;
    instance.host_name = name.empty() ? at : name;
    const core::Register command{.key = key(id), .payload = model::pack(instance), .lease = {100'000, 300'000}};
    return write(node, command).state.entry->visible;
  }
  void drain_host(std::size_t node, std::optional<std::chrono::seconds> ttl = {}, const std::string& name = "") {
    write(node, core::SetOverride{
                    .key = core::DrainedMachine{address, name}.key(), .reason = "kernel", .ttl = ttl, .owner = "host"});
  }
  void undrain_host(std::size_t node) {
    write(node, core::ClearOverride{.key = core::DrainedMachine{address}.key(), .owner = "host"});
  }
  void heal() {
    cluster.heal_all();
    cluster.run_for(10s);
  }
  /// Also checks that the nodes agree, and have stopped writing.
  bool is_drained(const std::string& id) {
    const core::EntryPtr first = cluster.node(0).instance(key(id)).entry;
    REQUIRE(first);
    cluster.run_for(2s);
    for (const std::size_t node : cluster.members())
      CHECK(core::same_writes(cluster.node(node).instance(key(id)).entry->record, first->record));
    return first->visible == core::Status::out_of_service;
  }
};

}  // namespace

TEST_CASE_METHOD(HostFleet, "host drain: a new instance is never UP, and gets calls when the drain is ended") {
  start(1, "old");
  drain_host(0);
  CHECK(start(2, "new") == core::Status::out_of_service);
  CHECK(start(2, "elsewhere", "10.0.0.77") == core::Status::up);
  CHECK(is_drained("old"));
  CHECK(is_drained("new"));
  CHECK(cluster.node(0).orphaned_override_count() == 0);
  write(2, cancel("old"));
  undrain_host(1);
  CHECK_FALSE(is_drained("new"));
  CHECK(start(0, "old") == core::Status::up);
  CHECK(cluster.node(2).host_drains().empty());
}

TEST_CASE_METHOD(HostFleet, "host drain: it lasts until its end, or for a day, also through a restart of all nodes") {
  const auto [ttl, length] = GENERATE(table<std::optional<std::chrono::seconds>, std::chrono::seconds>(
      {{30min, 30min}, {std::nullopt, 24h}, {72h, 72h}}));
  drain_host(0, ttl);
  for (const std::size_t node : cluster.members()) {
    cluster.machine(node).save();
    cluster.machine(node).kill();
    cluster.machine(node).clock().step_wall(length - 2min);
  }
  for (const std::size_t node : cluster.members()) cluster.machine(node).start();
  cluster.run_for(40s);
  CHECK(start(1, "new") == core::Status::out_of_service);
  cluster.run_for(3min);
  CHECK_FALSE(is_drained("new"));
  CHECK(start(1, "later") == core::Status::up);
}

TEST_CASE_METHOD(HostFleet, "host drain: another machine that gets the address is spared") {
  start(0, "old", address, "Web-1");
  REQUIRE(cluster.node(0).host_name_at(address) == "web-1");
  drain_host(0, 1h, "web-1");
  CHECK(start(1, "rebooted", address, "WEB-1") == core::Status::out_of_service);
  CHECK(start(1, "full name", address, "web-1.example.com") == core::Status::out_of_service);
  CHECK(start(1, "longer name", address, "web-10") == core::Status::up);
  CHECK(start(1, "nameless") == core::Status::out_of_service);
  CHECK(start(1, "heir", address, "web-2") == core::Status::up);
  CHECK(start(1, "muster-sync.pods.10.0.0.7:80") == core::Status::up);
  CHECK_FALSE(is_drained("heir"));
}

TEST_CASE_METHOD(HostFleet, "host drain: an operator can put one instance back, and its own drain is kept") {
  start(0, "endless");
  write(0, core::SetOverride{.key = key("endless"), .owner = "host"});
  drain_host(0, 5min);
  start(1, "new");
  const bool ends_all = GENERATE(true, false);
  write(2, core::ClearOverride{.key = key("new"), .owner = ends_all ? "" : "host", .of_all_owners = ends_all});
  CHECK_FALSE(is_drained("new"));
  for (const char* id : {"new", "endless"}) write(0, cancel(id));
  CHECK(start(0, "new") == core::Status::up);
  CHECK(start(0, "endless") == core::Status::out_of_service);
  cluster.run_for(6min);
  CHECK(is_drained("endless"));
}

TEST_CASE_METHOD(HostFleet, "host drain: instances that were drained just before their host come back once") {
  start(0, "old");
  write(0, core::SetOverride{.key = key("old"), .ttl = 60s, .owner = "host"});
  cluster.run_for(20s);
  drain_host(0, 60s);
  cluster.run_for(45s);
  CHECK_FALSE(is_drained("old"));
}

TEST_CASE_METHOD(HostFleet, "host drain: its beginning and its end reach the instances of the other side") {
  cut_off(2);
  drain_host(0);
  CHECK(start(2, "unaware") == core::Status::up);
  heal();
  CHECK(is_drained("unaware"));
  cut_off(2);
  undrain_host(0);
  CHECK(start(2, "late") == core::Status::out_of_service);
  heal();
  CHECK_FALSE(is_drained("unaware"));
  CHECK_FALSE(is_drained("late"));
}

TEST_CASE_METHOD(HostFleet, "host drain: a repeated one extends the drains of new instances") {
  drain_host(0, 60s);
  start(1, "new");
  drain_host(2, 300s);
  cluster.run_for(200s);
  CHECK(is_drained("new"));
  cluster.run_for(110s);
  CHECK_FALSE(is_drained("new"));
}

}  // namespace muster::sim
