#include <catch2/catch.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/program.hpp"

// Goal: when a partition ends, no node drops an instance that works, even for a moment.
// Method: nodes 0 and 1 are the near side, where the instances work. The far side links with node 1 first, and node 0
// is slow to reach that, so node 1 gets the far side's writes before any correction.
namespace muster::sim {
namespace {

struct TwoSides : Programs {
  explicit TwoSides(ClusterOptions options) : Programs(0, std::move(options)) {}

  static ClusterOptions with_nodes(std::size_t count) {
    ClusterOptions out;
    out.machines = count;
    out.settings.checks.allow = {*model::parse_ip_network("10.0.0.0/8")};
    out.settings.self_preservation.preserve_max_infrastructure = 60s;
    return out;
  }
  Machine& near() { return cluster.machine(0); }
  Machine& far() { return cluster.machine(2); }
  void split() {
    for (std::size_t i = 2; i < cluster.size(); ++i) cluster.cut_both(0, i), cluster.cut_both(1, i);
  }
  /// Returns how often an instance that was UP at a near node has ceased to be so.
  std::size_t drops_while_healing() {
    const Time began = cluster.now();
    cluster.slow(0, 1, 200ms);
    cluster.heal(1, 2), cluster.heal(2, 1);
    cluster.run_for(2s);
    cluster.heal_all();
    cluster.run_for(30s);
    std::size_t drops = 0;
    for (const std::size_t node : {0U, 1U})
      for (const auto& [at, change] : cluster.machine(node).changes())
        if (at >= began && !change.past && change.old_status == model::Status::up &&
            change.new_status != model::Status::up)
          ++drops;
    return drops;
  }
  /// The registration of a client that sends no incarnation.
  core::Register process(Api api, model::Status status = model::Status::up) {
    cluster.run_for(10ms);
    core::Register out = registration("a", 1, 600, 3000);
    out.incarnation.reset();
    out.reported = status;
    out.rules = registration_rules(api);
    if (api == Api::eureka) out.dirty_ms = near().now().wall_ms;
    return out;
  }
  void report_every(Time period) {
    near().ask(core::Renew{.key = key("a"), .report = std::make_shared<core::CheckReport>(core::CheckReport{"ttl"})});
    cluster.schedule().after(period, [this, period] { report_every(period); });
  }
};

}  // namespace

TEST_CASE("end of a split: a process that has restarted across it stays, with its later status") {
  const Api api = GENERATE(Api::eureka, Api::nacos);
  const Time until_restart = GENERATE(values<Time>({100ms, 10s}));
  const bool was_near = GENERATE(false, true), is_held = GENERATE(false, true), starts_slowly = GENERATE(false, true);
  CAPTURE(api, until_restart.count(), was_near, is_held, starts_slowly);
  TwoSides all(TwoSides::with_nodes(3));
  (was_near ? all.near() : all.far()).ask(all.process(api));
  all.cluster.run_for(1s);
  all.split();
  all.far().ask(all.process(api, model::Status::down));
  all.far().ask(cancel("a"));
  all.cluster.run_for(until_restart);
  if (starts_slowly) all.near().ask(all.process(api, model::Status::starting));
  all.near().ask(all.process(api));
  const model::Status status = is_held ? model::Status::out_of_service : model::Status::up;
  if (is_held) all.near().ask(core::SetOverride{.key = key("a"), .value = status, .kind = core::OverrideKind::status});
  all.cluster.run_for(10s);
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.all_show("a", status));
  expect_agreement(all.cluster);
}

TEST_CASE("end of a split: the last of many starts and stops on both sides decides") {
  const Api api = GENERATE(Api::eureka, Api::nacos);
  const unsigned sides = GENERATE(range(0U, 16U));
  const bool ends_with_cancel = GENERATE(false, true);
  CAPTURE(api, sides, ends_with_cancel);
  TwoSides all(TwoSides::with_nodes(3));
  all.far().ask(all.process(api));
  all.cluster.run_for(1s);
  all.split();
  for (unsigned step = 0; step < 4; ++step) {
    all.cluster.run_for(5s);
    Machine& node = (sides >> step & 1U) != 0 ? all.far() : all.near();
    step % 2 == 0 ? node.ask(cancel("a")) : node.ask(all.process(api));
    if (step == 3 && ends_with_cancel) node.ask(cancel("a"));
  }
  all.cluster.run_for(1s);
  const std::size_t drops = all.drops_while_healing();
  CHECK((ends_with_cancel ? all.listed_by_none("a") : drops == 0 && all.listed_by_all("a")));
  expect_agreement(all.cluster);
}

TEST_CASE("end of a split: a repeated registration does not outlast a later deregistration") {
  const Api api = GENERATE(Api::eureka, Api::nacos);
  TwoSides all(TwoSides::with_nodes(3));
  all.near().ask(all.process(api));
  all.cluster.run_for(1s);
  all.split();
  all.cluster.run_for(5s);
  all.near().ask(all.process(api));
  CHECK(all.near().changes().size() == 1);
  all.cluster.run_for(1s);
  all.far().ask(cancel("a"));
  all.drops_while_healing();
  CHECK(all.listed_by_none("a"));
}

TEST_CASE("end of a split: a repeated registration does not undo a later status") {
  const bool goes_up = GENERATE(false, true);
  const model::Status first = goes_up ? model::Status::starting : model::Status::up;
  const model::Status later = goes_up ? model::Status::up : model::Status::out_of_service;
  TwoSides all(TwoSides::with_nodes(3));
  core::Register plain = registration("a", 1, 600, 3000);
  plain.incarnation.reset();
  plain.reported = first;
  all.far().ask(plain);
  all.cluster.run_for(1s);
  all.split();
  all.cluster.run_for(10s);
  all.far().ask(plain);
  all.cluster.run_for(5s);
  all.near().ask(core::SetStatus{.key = key("a"), .status = later});
  all.cluster.run_for(5s);
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.all_show("a", later));
}

TEST_CASE("end of a split: a Eureka process with a slow clock stays after its restart") {
  TwoSides all(TwoSides::with_nodes(3));
  const auto process = [&](model::Status status) {
    core::Register out = all.process(Api::eureka, status);
    *out.dirty_ms -= 60'000;
    return out;
  };
  all.far().ask(process(model::Status::up));
  all.cluster.run_for(1s);
  all.split();
  all.cluster.run_for(10s);
  all.far().ask(process(model::Status::up));
  all.far().ask(process(model::Status::down));
  all.far().ask(cancel("a"));
  all.cluster.run_for(10s);
  all.near().ask(process(model::Status::starting));
  all.near().ask(process(model::Status::up));
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.all_show("a", model::Status::up));
}

TEST_CASE("end of a split: the crash of the old process does not hide the new one") {
  TwoSides all(TwoSides::with_nodes(5));
  Program& program = *all.programs.emplace_back(std::make_unique<Program>(all.cluster, 0, 2));
  program.start();
  all.cluster.run_for(12s);
  all.split();
  all.cluster.run_for(12s);
  program.kill();
  all.cluster.run_for(2s);
  REQUIRE(all.status(2, "0") == model::Status::down);
  program.move(0);
  program.start();
  all.cluster.run_for(1s);
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.all_show("0", model::Status::up));
}

TEST_CASE("end of a split: leases stay that the far side has evicted, or even forgotten, but the dead do not") {
  ClusterOptions options = TwoSides::with_nodes(GENERATE(3U, 5U));
  options.seed = GENERATE(1U, 2U, 3U);
  if (GENERATE(false, true)) options.settings.limits.tombstones = 1;
  CAPTURE(options.machines, options.seed, options.settings.limits.tombstones);
  TwoSides all(options);
  for (std::size_t i = 0; i < 12; ++i) all.tenant(std::to_string(i), i % options.machines).stop_registering();
  Tenant& dead = all.tenant("dead", 0);
  all.cluster.run_for(10s);
  all.split();
  dead.die();
  all.cluster.run_for(3min);
  REQUIRE_FALSE(lists(all.far(), key("0")));
  CHECK(all.drops_while_healing() == 0);
  for (std::size_t i = 0; i < 12; ++i) CHECK(all.listed_by_all(std::to_string(i)));
  CHECK(all.listed_by_none("dead"));
  expect_agreement(all.cluster);
}

TEST_CASE("end of a split: leases stay that run out on the other side just as the link returns") {
  const int length_ms = GENERATE(range(24'000, 27'000, 250));  // they last for a lease and two intervals there
  CAPTURE(length_ms);
  TwoSides all(TwoSides::with_nodes(3));
  for (std::size_t i = 0; i < 30; ++i) all.tenant(std::to_string(i), i % 3);
  all.cluster.run_for(10s);
  all.split();
  all.cluster.run_for(std::chrono::milliseconds(length_ms));
  for (Machine* node : {&all.near(), &all.far()}) node->ask(registration("new", 1, 600, 3000));
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.cluster.evictions() == 0);
}

TEST_CASE("end of a split: a lease stays whose last heartbeat is late") {
  TwoSides all(TwoSides::with_nodes(3));
  all.near().ask(registration("a", 1, 5, 90));
  all.cluster.run_for(1s);
  all.split();
  for (int i = 0; i < 40; ++i) all.near().ask(core::Renew{key("a")}), all.cluster.run_for(5s);
  REQUIRE_FALSE(lists(all.far(), key("a")));
  all.cluster.run_for(10s);
  CHECK(all.drops_while_healing() == 0);
}

TEST_CASE("end of a split: a checked instance stays that only the far side could not reach") {
  using model::CheckOutcome;
  const bool has_ttl = GENERATE(false, true);
  const CheckOutcome from_far = GENERATE(CheckOutcome::refused, CheckOutcome::timed_out);
  const Time length = GENERATE(values<Time>({300ms, 30s, 3min}));  // after the far side has hidden it
  const std::uint32_t remove_after_s = GENERATE(0U, 60U);
  CAPTURE(has_ttl, from_far, length.count(), remove_after_s);
  TwoSides all(TwoSides::with_nodes(5));
  for (std::size_t i = 0; i < all.cluster.size(); ++i)
    all.cluster.machine(i).check_by([&all, from_far, i](const core::CheckTarget&) {
      return model::CheckResult{i < 2 || all.cluster.reaches(1, 2) ? CheckOutcome::passed : from_far};
    });
  model::Instance instance;
  instance.host_name = instance.address = "10.0.1.1";
  instance.checks = {{.kind = has_ttl ? model::CheckKind::ttl : model::CheckKind::tcp,
                      .interval_s = 10,
                      .remove_after_s = remove_after_s,
                      .id = has_ttl || remove_after_s > 0 ? "ttl" : ""}};
  all.near().ask(core::Register{.key = key("a"), .payload = model::pack(instance)});
  if (has_ttl) all.report_every(7s);
  all.cluster.run_for(40s);
  REQUIRE(all.all_show("a", model::Status::up));
  all.split();
  for (int i = 0; i < 3'000 && all.status(2, "a") == model::Status::up; ++i) all.cluster.run_for(100ms);
  REQUIRE(all.status(2, "a") != model::Status::up);
  all.cluster.run_for(length);
  CHECK(all.drops_while_healing() == 0);
  CHECK(all.all_show("a", model::Status::up));
}

}  // namespace muster::sim
