#include <catch2/catch.hpp>

#include <memory>
#include <string>

#include "tests/sim/cluster/program.hpp"

// Goal: an open port is only a hint. It keeps a lease for a limited time, and not at all if something else explains it.
// Method: three programs with a lease of 5 and 15 s renew at three nodes. Program 0 has the faults.
namespace muster::sim {
namespace {

using core::Evidence;
using model::Status;

ClusterOptions with_disks() {
  ClusterOptions options{.settings = {}, .wire = {}, .snapshot_period = 1h, .addresses = true};
  options.settings.has_disk = true;
  options.settings.crash_detection.allow = {*model::parse_ip_network("10.0.0.0/24")};
  return options;
}

struct Pods : Programs {
  explicit Pods(model::NodeChoice choice = model::NodeChoice::sticky) : Programs(3, with_disks()), first(*programs[0]) {
    for (std::size_t i = 0; i < programs.size(); ++i) {
      programs[i]->move(i);
      programs[i]->node_choice = choice;
      programs[i]->start();
    }
    cluster.run_for(11s);
    save_all();
  }

  /// Registers another service at the port of program 0. Without a `caller`, it calls from that address.
  void add_neighbour(std::size_t node, const std::string& version = "1", const std::string& caller = {}) {
    model::Instance instance;
    instance.host_name = instance.address = first.target().address;
    instance.port = {first.target().port, true};
    instance.metadata = {{"version", version}};
    core::Register command{.key = {"billing", "new"}, .payload = model::pack(instance), .lease = {600, 1'800}};
    command.new_incarnation = true;
    REQUIRE(cluster.machine(node).ask(
        command, std::make_shared<core::Caller>(core::Caller{caller.empty() ? instance.address : caller})));
    cluster.run_for(300ms);
  }
  void save_all() {
    for (const std::size_t node : cluster.members())
      if (cluster.machine(node).alive()) cluster.machine(node).save();
  }
  void restart(std::size_t node, DiskFate fate = DiskFate::newest) {
    cluster.machine(node).kill();
    cluster.machine(node).start(fate);
  }
  std::optional<Evidence> evidence(std::size_t node) {
    return cluster.machine(node).ask(core::ReadInstance{key("0")})->state.evidence;
  }
  /// Whether nodes 1 and 2 show program 0 with this status all the time.
  bool stays(Status expected, Time span) {
    for (const Time end = cluster.now() + span; cluster.now() < end; cluster.run_for(200ms))
      if (status(1, "0") != expected || status(2, "0") != expected) return false;
    return true;
  }

  Program& first;
};

}  // namespace

TEST_CASE("open ports: that of a successor does not keep a dead lease, however its home node restarts") {
  Pods pods;
  pods.first.freeze();
  const bool restarts_first = GENERATE(false, true);
  if (restarts_first) pods.restart(0);
  pods.add_neighbour(GENERATE(0u, 1u));
  if (GENERATE(false, true)) pods.save_all();
  if (!restarts_first) pods.restart(0, GENERATE(DiskFate::newest, DiskFate::lost));
  pods.cluster.run_for(18s);
  for (const std::size_t node : pods.cluster.members()) CHECK(pods.status(node, "0") != Status::up);
  pods.cluster.run_for(30s);
  CHECK(pods.listed_by_none("0"));
}

TEST_CASE("open ports: a neighbour that was there before the last heartbeat, or behind an ingress, is no successor") {
  Pods pods;
  SECTION("it came first, and only repeats its registration") {
    pods.add_neighbour(1);
    pods.cluster.run_for(6s);
    pods.first.freeze();
    pods.add_neighbour(1, "2");
  }
  SECTION("it calls from another address") {
    pods.first.freeze();
    pods.add_neighbour(1, "1", "10.0.7.7");
  }
  pods.restart(0);
  CHECK(pods.stays(Status::up, 60s));
  CHECK(pods.evidence(1) == Evidence::port_open);
}

TEST_CASE("open ports: a lease with a neighbour writes nothing for further heartbeats") {
  Pods pods;
  pods.add_neighbour(1);
  pods.cluster.run_for(6s);
  const auto known = pods.cluster.node(0).known();
  pods.cluster.run_for(60s);
  CHECK(pods.cluster.node(0).known() == known);
}

TEST_CASE("open ports: an instance that renews at an unreachable node stays, whoever appears at its port") {
  Pods pods;
  pods.cut_off(0);
  pods.cluster.run_for(4s);
  pods.add_neighbour(1);
  CHECK(pods.stays(Status::up, 60s));
  pods.cluster.heal_all();
  CHECK(pods.stays(Status::up, 30s));
}

TEST_CASE("open ports: a lease that was found dead does not return with its successor, but with a heartbeat") {
  Pods pods;
  pods.cluster.power_off(0);
  pods.first.vanish();
  pods.cluster.run_for(30s);
  pods.first.rename("new");
  pods.first.move(1);
  pods.first.start();
  CHECK(pods.stays(Status::down, 20s));
  pods.save_all();
  for (const std::size_t node : {1u, 2u}) {
    pods.restart(node, GENERATE(DiskFate::newest, DiskFate::fresh));
    pods.cluster.run_for(500ms);
    CHECK(pods.stays(Status::down, 5s));
    CHECK(pods.evidence(node) == Evidence::succeeded);
  }
  pods.cluster.machine(1).ask(core::Renew{key("0")});
  pods.cluster.run_for(300ms);
  CHECK(pods.stays(Status::up, 12s));
}

TEST_CASE("open ports: a failed probe still counts after all nodes that made it were killed") {
  Pods pods;
  pods.cluster.power_off(0);
  pods.first.vanish();
  pods.cluster.run_for(30s);
  pods.first.rename("new");
  pods.first.move(1);
  for (const std::size_t node : {1u, 2u}) pods.cluster.machine(node).kill();
  pods.first.start();
  for (const std::size_t node : {1u, 2u}) pods.cluster.machine(node).start();
  pods.cluster.run_for(20s);
  CHECK(pods.stays(Status::down, 60s));
  CHECK(pods.evidence(2) == Evidence::succeeded);
}

TEST_CASE("open ports: a node that starts from an old snapshot does not take a succeeded lease back") {
  Pods pods;
  pods.first.freeze();
  pods.add_neighbour(1);
  pods.cluster.run_for(18s);
  REQUIRE(pods.status(1, "0") != Status::up);
  pods.restart(0);
  for (int second = 0; second < 60; ++second) {
    pods.cluster.run_for(1s);
    for (const std::size_t node : pods.cluster.members()) REQUIRE(pods.status(node, "0") != Status::up);
  }
}

TEST_CASE("open ports: a home node that hangs, and returns empty, keeps no succeeded lease") {
  Pods pods;
  pods.cluster.machine(0).pause();
  pods.first.freeze();
  pods.add_neighbour(1);
  pods.cluster.run_for(10s);
  pods.restart(0, DiskFate::fresh);
  pods.cluster.run_for(30s);
  CHECK(pods.listed_by_none("0"));
}

TEST_CASE("open ports: an evicted id that returns to its address is the successor of whoever had it meanwhile") {
  Pods pods;
  const auto replace_by = [&](const std::string& id) {
    pods.first.vanish();
    pods.cluster.run_for(1s);
    pods.first.rename(id);
    pods.first.start();
  };
  replace_by("between");
  pods.cluster.run_for(20s);
  REQUIRE(pods.listed_by_none("0"));
  replace_by("0");
  pods.cluster.run_for(16s);
  CHECK(pods.listed_by_none("between"));
  CHECK(pods.all_show("0", Status::up));
}

TEST_CASE("open ports: an id that returns is a successor, also at a node that has missed its absence") {
  Pods pods;
  pods.first.freeze();
  pods.add_neighbour(GENERATE(1u, 2u));
  REQUIRE(pods.cluster.machine(0).ask(cancel("0")));
  pods.cluster.run_for(1s);
  pods.save_all();
  pods.cluster.machine(2).kill();
  if (GENERATE(false, true)) REQUIRE(pods.cluster.machine(1).ask(core::Cancel{{"billing", "new"}}));
  pods.first.rename("between");
  pods.first.start();
  pods.cluster.run_for(6s);
  pods.first.freeze();
  pods.save_all();
  for (const std::size_t node : {0u, 1u}) pods.cluster.machine(node).kill();
  pods.cluster.machine(2).start();
  pods.cluster.run_for(4s);
  pods.add_neighbour(2, "2");
  for (const std::size_t node : {0u, 1u}) pods.cluster.machine(node).start();
  pods.cluster.run_for(20s);
  for (const std::size_t node : pods.cluster.members()) CHECK(pods.status(node, "between") != Status::up);
}

TEST_CASE("open ports: a neighbour that only repeats its registration at a restarted node is no successor") {
  Pods pods;
  pods.add_neighbour(0);
  pods.cluster.run_for(6s);
  pods.save_all();
  pods.first.freeze();
  pods.restart(0);
  pods.add_neighbour(0);
  CHECK(pods.stays(Status::up, 60s));
}

TEST_CASE("open ports: a Eureka lease gets two more intervals, once after each heartbeat") {
  Pods pods;
  for (int time = 0; time < 2; ++time) {  // the next heartbeat comes after four intervals
    pods.first.freeze();
    CHECK(pods.stays(Status::up, 15s));
    pods.first.thaw();
    CHECK(pods.stays(Status::up, 5s));
  }
  pods.first.freeze();  // one second after its last heartbeat
  CHECK(pods.stays(Status::up, 23s));
  pods.cluster.run_for(2s);
  CHECK(pods.listed_by_none("0"));
}

TEST_CASE("open ports: other leases, and those without an open port, end on time") {
  const bool is_eureka = GENERATE(true, false);
  Pods pods(is_eureka ? model::NodeChoice::sticky : model::NodeChoice::avoids_isolated);
  is_eureka ? pods.first.vanish() : pods.first.freeze();
  pods.cluster.run_for(15s);
  CHECK(pods.listed_by_none("0"));
}

TEST_CASE("open ports: a deregistered instance does not return after all nodes were killed") {
  Pods pods;
  pods.first.freeze();
  REQUIRE(pods.cluster.machine(0).ask(cancel("0")));
  pods.cluster.run_for(200ms);
  const bool returns = GENERATE(false, true);
  if (returns) {
    pods.first.start();
    pods.cluster.run_for(200ms);
  }
  for (const std::size_t node : pods.cluster.members()) pods.cluster.machine(node).kill();
  for (const std::size_t node : pods.cluster.members()) pods.cluster.machine(node).start();
  pods.cluster.run_for(1s);
  CHECK((returns ? pods.listed_by_all("0") : pods.listed_by_none("0")));
}

TEST_CASE("open ports: a dead lease ends if all nodes were killed, and its home node has lost its id") {
  Pods pods;
  pods.first.vanish();
  pods.cluster.remove(0);
  for (const std::size_t node : {1u, 2u}) pods.cluster.machine(node).kill();
  pods.cluster.add();
  for (const std::size_t node : {1u, 2u}) pods.cluster.machine(node).start();
  pods.cluster.run_for(5s);
  REQUIRE(pods.listed_by_all("0"));
  pods.cluster.run_for(25s);
  CHECK(pods.listed_by_none("0"));
  CHECK(pods.listed_by_all("2"));
}

TEST_CASE("open ports: a home node that fails again and again does not keep a lease for ever") {
  Pods pods;
  pods.first.freeze();
  for (int minutes = 0; minutes < 32; minutes += 4) {
    REQUIRE(pods.status(1, "0") == Status::up);
    pods.cluster.machine(0).kill();
    pods.cluster.run_for(1min);
    pods.cluster.machine(0).start(DiskFate::lost);
    pods.cluster.run_for(3min);
  }
  CHECK(pods.listed_by_none("0"));
}

TEST_CASE("a link that comes up and stalls is no reason to evict an instance") {
  Pods pods(GENERATE(model::NodeChoice::sticky, model::NodeChoice::avoids_isolated, model::NodeChoice::any));
  const bool is_inbound = GENERATE(false, true);
  for (const std::size_t peer : {1u, 2u})
    is_inbound ? pods.cluster.limit_size(peer, 0, 1'400) : pods.cluster.limit_size(0, peer, 1'400);
  if (GENERATE(false, true)) pods.restart(0);
  pods.add_neighbour(is_inbound ? 1 : 0, std::string(2'000, 'x'), "10.0.7.7");
  for (int second = 0; second < 120; ++second) {
    pods.cluster.run_for(1s);
    for (const char* id : {"0", "1", "2"}) {
      CAPTURE(second, id);
      REQUIRE(pods.listed_by_all(id));
    }
  }
  pods.cluster.heal_all();
  pods.cluster.run_for(10s);
  expect_agreement(pods.cluster);
}

}  // namespace muster::sim
