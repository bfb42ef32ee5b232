#include <catch2/catch.hpp>

#include <memory>
#include <string>
#include <vector>

#include "server/core/values/checked_record.hpp"
#include "tests/sim/cluster/program.hpp"

// Goal: an instance with a TTL is DOWN when it stops reporting, but not because a node has failed; and it is removed
// only if it asks for that.
// Method: instances with a TTL of 30 s report to simulated nodes every 20 s.
namespace muster::sim {
namespace {

using model::CheckState;
using model::Status;

struct Reporters : Programs {
  explicit Reporters(std::size_t machines, unsigned count = 1, std::uint32_t remove_after_s = 0)
      : Programs(0, options(machines)) {
    for (std::size_t i = 0; i < machines; ++i)
      cluster.machine(i).check_by([this](const core::CheckTarget&) { return ++runs, model::CheckResult{port}; });
    cluster.run_for(40s);
    for (unsigned i = 0; i < count; ++i) add(i, {ttl("a", remove_after_s)});
    cluster.run_for(1s);
  }

  static ClusterOptions options(std::size_t machines) {
    ClusterOptions out{.seed = 1, .machines = machines, .settings = {}, .wire = {}, .snapshot_period = 5s};
    out.settings.checks.allow = {*model::parse_ip_network("10.0.0.0/8")};
    return out;
  }
  static model::Check ttl(std::string id, std::uint32_t remove_after_s = 0) {
    return {.kind = model::CheckKind::ttl, .interval_s = 30, .remove_after_s = remove_after_s, .id = std::move(id)};
  }
  void add(unsigned number, const std::vector<model::Check>& checks) {
    model::Instance instance;
    instance.host_name = instance.address = "10.0.1." + std::to_string(number);
    instance.checks = checks;
    cluster.machine(0).ask(core::Register{.key = key(std::to_string(number)),
                                          .payload = model::pack(instance),
                                          .reported = model::reported_by(checks),
                                          .new_incarnation = true});
  }
  core::Result report(std::size_t node, CheckState state = CheckState::passing, std::string id = "a") {
    const auto told = std::make_shared<const core::CheckReport>(core::CheckReport{std::move(id), state});
    return cluster.machine(node)
        .ask(core::Renew{.key = key("0"), .report = told}, std::make_shared<const core::Caller>(caller))
        ->result;
  }
  bool shows_after(Time span, Status wanted) {
    cluster.run_for(span);
    return all_show("0", wanted);
  }

  model::CheckOutcome port = model::CheckOutcome::passed;
  std::size_t runs = 0;
  core::Caller caller{"10.0.1.0"};
};

}  // namespace

TEST_CASE("reports: they may go to any node, and write nothing while they pass") {
  const std::size_t nodes = GENERATE(1u, 3u);
  Reporters all(nodes);
  const auto known = all.cluster.node(0).known();
  for (std::size_t i = 0; i < 9; ++i) {
    CHECK(all.report(i % nodes) == core::Result::unchanged);
    all.cluster.run_for(i == 4 ? Time(29'950ms) : Time(20s));
  }
  CHECK(all.cluster.node(0).known() == known);
  CHECK(all.runs == 0);
  CHECK(all.report(0, CheckState::passing, "other") == core::Result::unknown_instance);
}

TEST_CASE("reports: a TTL that runs out is DOWN although the port is open, until the next report") {
  Reporters all(GENERATE(1u, 2u, 3u));
  CHECK(all.shows_after(28s, Status::up));
  CHECK(all.shows_after(3s, Status::down));
  CHECK(all.shows_after(5min, Status::down));
  all.report(0, CheckState::warning);
  CHECK(all.shows_after(1s, Status::up));
  all.report(0, CheckState::failing);
  CHECK(all.shows_after(1s, Status::down));
}

TEST_CASE("reports: all checks must pass") {
  Reporters all(3, 0);
  all.add(0, {Reporters::ttl("a"), Reporters::ttl("b"), {.kind = model::CheckKind::tcp}});
  CHECK(all.shows_after(20s, Status::up));
  all.report(1);
  CHECK(all.shows_after(12s, Status::down));
  all.report(2, CheckState::passing, "b");
  CHECK(all.shows_after(1s, Status::up));
  all.port = model::CheckOutcome::refused;
  CHECK(all.shows_after(13s, Status::down));
  all.report(0, CheckState::warning);
  CHECK(all.shows_after(1s, Status::down));
}

TEST_CASE("reports: while the node that got them is gone, the port decides, for a limited time") {
  const std::size_t lost = GENERATE(0u, 1u, 2u), other = (lost + 1) % 3;
  Reporters all(3);
  all.report(lost);
  all.cluster.run_for(1s);
  GENERATE(false, true) ? all.cluster.machine(lost).kill() : all.cluster.machine(lost).pause();
  all.cluster.run_for(2min);
  CHECK(all.status(other, "0") == Status::up);
  all.port = model::CheckOutcome::refused;
  all.cluster.run_for(15s);
  CHECK(all.status(other, "0") == Status::down);
  all.report(other);
  CHECK(all.status(other, "0") == Status::up);
  all.port = model::CheckOutcome::passed;
  all.cluster.run_for(16min);
  CHECK(all.status(other, "0") == Status::down);
}

TEST_CASE("reports: a node that has ended does not keep the TTLs of others running") {
  const std::size_t nodes = GENERATE(2u, 3u);
  Reporters all(nodes);
  all.cluster.machine(1).kill();
  all.cluster.run_for(10s);
  all.report(0);
  all.cluster.run_for(32s);
  CHECK(all.status(0, "0") == Status::down);
}

TEST_CASE("reports: no side of a split hides or removes an instance that reports to the other") {
  const std::size_t alone = GENERATE(0u, 1u, 2u), reached = GENERATE(0u, 1u);
  Reporters all(3, 1, 60);
  const auto known = all.cluster.node(0).known();
  for (const std::size_t other : {(alone + 1) % 3, (alone + 2) % 3}) all.cluster.cut_both(alone, other);
  for (int i = 0; i < 12; ++i) {
    if (i == 9) all.cluster.heal_all();
    all.report(reached);
    REQUIRE(all.shows_after(20s, Status::up));
  }
  CHECK(all.cluster.node(0).known() == known);
}

TEST_CASE("reports: an instance is removed after the time that it has asked for, but not while it is drained") {
  Reporters all(GENERATE(1u, 3u), 2, 60);
  all.cluster.machine(0).ask(core::SetOverride{.key = key("1")});
  CHECK(all.shows_after(85s, Status::down));
  CHECK(all.shows_after(10s, Status::unknown));
  CHECK(all.report(0) == core::Result::unknown_instance);
  CHECK(all.all_show("1", Status::down));
}

TEST_CASE("reports: a new incarnation gets the whole TTL, and the whole time until its removal") {
  Reporters all(3, 1, 60);
  model::Check check = Reporters::ttl("a", 60);
  CHECK(all.shows_after(20s, Status::up));
  all.add(0, {check});
  CHECK(all.shows_after(20s, Status::up));
  CHECK(all.shows_after(60s, Status::down));
  check.state = CheckState::expired;
  all.add(0, {check});
  CHECK(all.shows_after(50s, Status::down));
  CHECK(all.shows_after(15s, Status::unknown));
}

TEST_CASE("reports: a check that the nodes run can remove its instance too, and a pass starts the time anew") {
  Reporters all(3, 0);
  all.add(0, {{.kind = model::CheckKind::tcp, .remove_after_s = 60}});
  for (int i = 0; i < 2; ++i) {
    all.port = model::CheckOutcome::passed;
    CHECK(all.shows_after(15s, Status::up));
    all.port = model::CheckOutcome::refused;
    CHECK(all.shows_after(45s, Status::down));
  }
  CHECK(all.shows_after(30s, Status::unknown));
}

TEST_CASE("reports: if most instances fail together, they are kept longer") {
  Reporters all(1, 6, 60);
  CHECK(all.shows_after(15min, Status::down));
  CHECK(all.shows_after(2min, Status::unknown));
}

TEST_CASE("reports: a lost node casts doubt only on those that may have gone to it") {
  Reporters all(3);
  std::vector<std::size_t> nodes{0, 0, 0};
  Status expected = Status::up;
  SECTION("always to another node") {
    expected = Status::down;
  }
  SECTION("to the lost node a short time ago") {
    nodes = {2, 0, 0};
  }
  SECTION("to nodes in turn") {
    nodes = {0, 1, 0};
  }
  SECTION("through a proxy that says so") {
    all.caller.through_proxy = true;
  }
  SECTION("from another address") {
    all.caller.address = "10.9.9.9";
  }
  for (const std::size_t node : nodes) {
    all.report(node);
    all.cluster.run_for(1s);
  }
  all.cluster.machine(2).pause();
  all.cluster.run_for(31s);
  for (const std::size_t node : {0u, 1u}) CHECK(all.status(node, "0") == expected);
}

}  // namespace muster::sim
