#include <catch2/catch.hpp>

#include <optional>
#include <string>

#include "tests/sim/cluster/program.hpp"

// Goal: a status that is set through the Eureka API follows Eureka's rules on every node. Method: instances of a
// simulated cluster get their status at one node and renew, crash or end at another.
namespace muster::sim {
namespace {

using model::Status;

struct StatusCluster : Programs {
  using Programs::Programs;

  core::Result send(std::size_t machine, core::Command command) {
    const core::Result result = cluster.machine(machine).ask(std::move(command))->result;
    cluster.run_for(100ms);
    return result;
  }
  /// Registers the instance "0" with a lease of 15 s.
  core::Result register_as(std::size_t machine, Status status) {
    core::Register command = registration("0");
    command.incarnation.reset();
    command.dirty_ms = ++dirty_ms;
    command.reported = status;
    command.rules = registration_rules(Api::eureka);
    return send(machine, command);
  }
  core::Result renew(std::size_t machine) {
    return send(machine, core::Renew{key("0"), {}, renewal_rules(Api::eureka)});
  }
  core::Result set(std::size_t machine, Status status, Api api = Api::eureka) {
    return send(machine, core::SetOverride{key("0"), status, "", "", {}, {}, override_kind(api)});
  }
  core::Result remove(std::size_t machine, std::optional<Status> status = {}, Api api = Api::eureka) {
    return send(machine, core::ClearOverride{key("0"), {}, override_kind(api), status});
  }
  void expect(Status status, std::optional<Status> overridden) {
    for (const std::size_t i : cluster.members()) {
      INFO("node " << i);
      const core::EntryPtr entry = cluster.machine(i).ask(core::ReadInstance{key("0")})->state.entry;
      REQUIRE(entry);
      CHECK(entry->visible == status);
      CHECK(core::override_value(entry->record) == overridden);
    }
    expect_same_records(cluster);
    expect_same_hashes(cluster);
  }
  void heal() {
    cluster.heal_all();
    cluster.run_for(10s);
  }

  std::int64_t dirty_ms = 1000;
};

constexpr Status all_statuses[] = {Status::up, Status::down, Status::starting, Status::out_of_service, Status::unknown};

}  // namespace

TEST_CASE("a new Eureka status shows at once and lasts over heartbeats, and an equal one records nothing") {
  for (const Status registered : all_statuses) {
    for (const Status value : all_statuses) {
      INFO(to_string(registered) << " is set to " << to_string(value));
      StatusCluster all;
      all.register_as(0, registered);
      const std::size_t changes = all.cluster.machine(2).changes().size();
      const bool same = value == registered;
      CHECK(all.set(1, value) == (same ? core::Result::unchanged : core::Result::ok));
      CHECK(all.renew(0) == (value == Status::unknown ? core::Result::unknown_status : core::Result::unchanged));
      all.expect(value, same ? std::nullopt : std::optional(value));
      REQUIRE(all.cluster.machine(2).changes().size() == changes + (same ? 0 : 1));
      if (!same) CHECK(all.cluster.machine(2).changes().back().change.entry->action == core::Action::modified);
    }
  }
}

TEST_CASE("a registration as DOWN shows in spite of a Eureka status, until the status is set again") {
  StatusCluster all;
  all.register_as(0, Status::starting);
  all.set(1, Status::up);
  all.register_as(0, Status::down);
  all.expect(Status::down, Status::up);
  all.set(2, Status::up);
  all.expect(Status::up, Status::up);
}

TEST_CASE("removing a Eureka status restores the registered one, or asks the client if that is lost") {
  StatusCluster all;
  all.register_as(0, Status::down);
  all.set(1, Status::up);
  all.set(2, Status::out_of_service);
  SECTION("the registered status was replaced") {
    all.set(0, Status::out_of_service);
    all.remove(1);
    all.expect(Status::unknown, {});
    CHECK(all.renew(0) == core::Result::unknown_status);
  }
  SECTION("the instance has registered since") {
    all.register_as(0, Status::up);
    all.expect(Status::out_of_service, Status::out_of_service);
    all.remove(1);
    all.expect(Status::up, {});
  }
  SECTION("the instance has reported the same status since") {
    all.set(1, Status::up);
    GENERATE(true, false) ? all.register_as(0, Status::up) : all.send(0, core::SetStatus{key("0"), Status::up, {}});
    all.remove(1);
    all.expect(Status::up, {});
  }
  SECTION("the request names a status") {
    all.remove(1, Status::starting);
    all.remove(2, Status::up);  // there is no override any more
    all.expect(Status::starting, {});
  }
}

TEST_CASE("a Eureka status ends with a cancel or an eviction, and a drain does not") {
  const Api api = GENERATE(Api::eureka, Api::native);
  StatusCluster all;
  all.register_as(0, Status::up);
  all.set(1, Status::out_of_service, api);
  if (GENERATE(true, false)) all.send(2, cancel("0"));
  all.cluster.run_for(20s);
  REQUIRE(all.listed_by_none("0"));
  CHECK(all.cluster.node(1).delta()->entries.at(0)->visible == Status::out_of_service);  // the last status
  const bool drained = api == Api::native;
  for (const std::size_t i : all.cluster.members())
    CHECK(all.cluster.node(i).orphaned_overrides().size() == (drained ? 1u : 0u));
  all.register_as(2, Status::up);
  drained ? all.expect(Status::out_of_service, Status::out_of_service) : all.expect(Status::up, {});
}

TEST_CASE("a Eureka status ends with its instance even if the node that ended the instance did not know it") {
  StatusCluster all;
  all.register_as(0, Status::up);
  all.cut_off(2);
  all.set(2, Status::down);
  all.send(0, cancel("0"));
  const bool returns_first = GENERATE(true, false);
  if (returns_first) all.register_as(0, Status::up);
  all.heal();
  if (!returns_first) all.register_as(0, Status::up);
  all.expect(Status::up, {});
}

TEST_CASE("a Eureka status survives an eviction by a node that was cut off from the running instance") {
  StatusCluster all;
  all.programs[0]->start();
  all.cluster.run_for(1s);
  all.set(1, Status::out_of_service);
  all.expect(Status::out_of_service, Status::out_of_service);
  all.cut_off(0);
  all.cluster.run_for(Fleet::longest_doubt);
  REQUIRE_FALSE(lists(all.cluster.machine(1), key("0")));
  all.heal();
  all.expect(Status::out_of_service, Status::out_of_service);
  all.remove(2);
  all.expect(Status::up, {});
}

TEST_CASE("the last Eureka status wins even if it changed nothing at its node") {
  StatusCluster all;
  const bool overridden = GENERATE(true, false);
  all.register_as(0, overridden ? Status::starting : Status::up);
  all.set(0, Status::up);
  all.cut_off(2);
  all.set(2, Status::down);
  CHECK(all.set(0, Status::up) == core::Result::unchanged);
  all.heal();
  all.expect(Status::up, overridden ? std::optional(Status::up) : std::nullopt);
}

TEST_CASE("a Eureka status survives the restart of all nodes") {
  StatusCluster all;
  all.register_as(0, Status::starting);
  all.set(1, Status::up);
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).save();
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).kill();
  for (const std::size_t i : all.cluster.members()) all.cluster.machine(i).start();
  all.cluster.run_for(5s);
  all.expect(Status::up, Status::up);
  all.remove(2);
  all.expect(Status::unknown, {});
}

TEST_CASE("no override to UP hides a crash") {
  StatusCluster all;
  Program& program = *all.programs[0];
  program.start();
  const Status reported = GENERATE(Status::up, Status::starting, Status::out_of_service);
  all.send(0, core::SetStatus{key("0"), reported, {}});
  all.set(1, Status::down);
  const std::string when = GENERATE("before", "after", "at a node that is cut off");
  INFO(to_string(reported) << ", UP is set " << when);
  if (when != "after") all.set(1, Status::up);
  if (when == "after") all.remove(1, Status::up);
  all.cluster.run_for(12s);
  if (when == "at a node that is cut off") {
    all.cut_off(2);
    all.cluster.run_for(12s);
  }
  program.kill();
  all.cluster.run_for(1s);
  if (when != "before") {
    all.set(2, Status::out_of_service);
    all.set(2, Status::up);
  }
  all.cluster.heal_all();
  all.cluster.run_for(5s);
  all.expect(Status::down, {});
  if (when == "before") CHECK(all.accusations() == all.cluster.size());
  all.renew(0);
  // The node that was cut off has noted the closed port in the record, so the home node now notes the heartbeat.
  if (when == "at a node that is cut off") all.cluster.run_for(50ms);
  all.expect(Status::up, {});
}

TEST_CASE("a status that is set at another node just before a crash does not hide it") {
  StatusCluster all;
  Program& program = *all.programs[0];
  program.start();
  all.send(0, core::SetStatus{key("0"), Status::starting, {}});
  all.set(0, Status::up);
  all.cluster.run_for(12s);
  all.set(1, Status::up);
  program.kill();
  all.cluster.run_for(1s);
  CHECK(all.all_show("0", Status::down));
}

TEST_CASE("DOWN that is set while an instance is unreachable lasts when it renews again") {
  StatusCluster all;
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  all.expect(Status::down, {});
  all.set(1, Status::down);
  all.renew(0);
  all.expect(Status::down, Status::down);
}

TEST_CASE("a drain stays if Eureka's status changes nothing, and its end takes no instance out of service") {
  StatusCluster all;
  all.register_as(0, Status::up);
  all.set(1, Status::out_of_service, Api::native);
  CHECK(all.set(2, Status::out_of_service) == core::Result::unchanged);
  all.send(0, cancel("0"));
  all.register_as(0, Status::starting);
  all.expect(Status::starting, Status::out_of_service);
  all.set(0, Status::up);
  all.remove(1, {}, Api::native);
  all.expect(Status::up, {});
}

}  // namespace muster::sim
