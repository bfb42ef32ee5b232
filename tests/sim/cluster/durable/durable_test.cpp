// Goal: what was acknowledged is kept, and the later write wins. Method: random histories under a judge, and scenarios.
#include <catch2/catch.hpp>

#include "server/core/merge/maintenance_rules.hpp"
#include "server/core/merge/patches.hpp"
#include "tests/sim/cluster/durable/judge.hpp"
#include "tests/sim/cluster/durable/scenarios.hpp"
#include "tests/sim/cluster/durable/writes.hpp"
#include "tests/sim/cluster/scenario.hpp"
#include "tests/sim/rule_switches.hpp"
#include "tests/sim/seeds.hpp"

namespace muster::sim::durable {
namespace {

/// Three nodes with disks, and the checked instance "db". A partition cuts off `c`.
struct Trio : Fleet {
  explicit Trio(ClusterOptions options = {}) : Fleet(with_disks(std::move(options))) {
    write(a, checked(a, "db", "a", {lasting_check("x"), lasting_check("y")}));
  }
  static ClusterOptions with_disks(ClusterOptions options) {
    options.settings.has_disk = true;
    options.settings.checks.allow = {*model::parse_ip_network("10.0.0.0/8")};
    return options;
  }
  /// Returns at the moment of the reply.
  core::Outcome ask(Machine& at, core::Command command) {
    std::optional<core::Outcome> out;
    at.ask_and_wait(std::move(command), [&](const core::Outcome& outcome) { out = outcome; });
    for (took = {}; !out && took < 10s; took += 1ms) cluster.run_for(1ms);
    return out.value();
  }
  void write(Machine& at, core::Command command) {
    require(core::executed(ask(at, std::move(command)).result), "a write has failed");
    cluster.run_for(1s);
  }
  void split() { sim::cut_off(*this, 2); }
  void heal() { cluster.heal_all(), cluster.run_for(20s); }
  bool all_show(const std::string& part, const std::string& value) {
    return std::ranges::all_of(cluster.members(),
                               [&](std::size_t i) { return shown(cluster.node(i), "db", part) == value; });
  }
  void forget_tombstones() {
    for (const char* id : {"1", "2"}) write(a, registration(id)), write(a, cancel(id));
  }

  Machine &a = cluster.machine(0), &b = cluster.machine(1), &c = cluster.machine(2);
  Time took{0};
};

core::SetOverride draining(std::string reason) {
  return {.key = key("db"), .reason = std::move(reason)};
}

/// Writes what Nacos's API writes for a mark.
void set_mark(Trio& all, Machine& at, bool enabled, const std::string& weight) {
  all.write(at, core::PatchMetadata{key("db"), {{"on", enabled ? "true" : "false"}, {"weight", weight}}, true});
  if (enabled) return all.write(at, core::ClearOverride{key("db")});
  all.write(at, core::SetOverride{.key = key("db"), .kind = core::OverrideKind::status});
}

void restart_program(Trio& all, Machine& at, bool inherits) {
  const auto keys = core::heritable_keys(at.node().instance(key("db")).entry->record);
  all.write(at, cancel("db"));
  core::Register again = checked(at, "db");
  if (inherits) again.inheritance = std::make_shared<const core::Inheritance>(core::Inheritance{keys, "on"});
  all.write(at, again);
}

void remove_at_one_side(bool other_restarts) {
  Trio all;
  model::CheckOutcome at_majority = model::CheckOutcome::passed;
  for (Machine* each : {&all.a, &all.b}) each->check_by([&](const auto&) { return model::CheckResult{at_majority}; });
  all.c.check_by([](const auto&) { return model::CheckResult{model::CheckOutcome::passed}; });
  all.write(all.a, checked(all.a, "web", "a", {{.kind = model::CheckKind::tcp, .remove_after_s = 60, .id = "port"}}));
  all.split();
  at_majority = model::CheckOutcome::refused;
  all.cluster.run_for(2min);
  require(!lists(all.a, key("web")), "the instance was not removed");
  if (other_restarts) all.c.kill(), all.c.start();
  all.heal();
  demand(all.listed_by_all("web"), "an instance that passes is removed");
}

}  // namespace

void a_drain_is_repeated_in_a_partition() {
  Trio all;
  all.write(all.a, draining("why"));
  all.split();
  all.write(all.a, core::ClearOverride{key("db")});
  all.write(all.c, draining("why"));
  all.heal();
  demand(all.all_show("drain", "why"), "an earlier end has won over a drain");
}

void a_program_restarts_in_a_partition() {
  Trio all;
  all.split();
  all.write(all.a, cancel("db"));
  all.write(all.c, checked(all.c, "db"));
  all.heal();
  demand(all.listed_by_all("db"), "an earlier cancel has won over a registration");
}

void two_sides_write_different_parts() {
  Trio all;
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.a, adding(all.a, "db", lasting_check("left")));
  all.write(all.a, reporting("db", "x", model::CheckState::failing));
  all.write(all.c, adding(all.c, "db", lasting_check("right")));
  all.write(all.c, reporting("db", "y", model::CheckState::warning));
  all.heal();
  demand(all.all_show("zone", "moved") && all.all_show("left", "1") && all.all_show("right", "1") &&
             all.all_show("status", "DOWN"),
         "a write to one part has undone that to another");
}

void one_side_removes_what_passes_at_the_other() {
  remove_at_one_side(/*other_restarts=*/false);
}

void a_partition_outlasts_the_tombstones() {
  Trio all(forgetful());
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.a, cancel("db"));
  all.forget_tombstones();
  all.heal();
  demand(all.listed_by_none("db"), "an earlier registration has won over a cancel");
}

void a_stale_node_writes_a_result() {
  ClusterOptions options = forgetful();
  options.settings.limits.archived_tombstones = 0;
  Trio all(options);
  all.write(all.a, registration("leased", 1, 600, 3000));
  all.split();
  all.write(all.a, cancel("db"));
  all.write(all.a, cancel("leased"));
  all.forget_tombstones();
  all.write(all.c, reporting("db", "x", model::CheckState::failing));
  all.write(all.c, core::SetStatus{key("leased"), model::Status::down});
  all.heal();
  demand(all.listed_by_none("db"), "a result has registered an instance again");
  demand(all.listed_by_none("leased"), "a status has registered an instance again");
}

void a_node_loses_power_after_its_reply() {
  Trio all;
  all.split();
  all.ask(all.c, draining("why"));
  all.cluster.power_off(2);
  all.c.start();
  all.heal();
  demand(all.all_show("drain", "why"), "a crash has undone a drain");
}

TEST_CASE("random durable writes are kept") {
  Tally tally;
  const std::uint64_t runs = for_seeds(100, [&](std::uint64_t seed) { run_random_history(seed, tally); });
  WARN(runs << " histories, " << tally.acknowledged << " writes acknowledged. Exempt: " << tally.destroyed
            << " with every copy destroyed, " << tally.warned << " with a warning, " << tally.within_skew
            << " within the skew, " << tally.ended_with_instance << " ended with their instance");
}

TEST_CASE("durable: the judge fails under each rule of 0.3.0") {
  using core::Rule;
  const Rule rule = GENERATE(Rule::repeats_are_writes, Rule::owners_times_decide, Rule::parts_merge,
                             Rule::removals_are_archived, Rule::stored_before_reply);
  const auto run = [] {
    Tally tally;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) run_random_history(seed, tally);
  };
  switched_off(rule) = true;
  CHECK_THROWS_WITH(run(), Catch::Contains("shows"));
  switched_off(rule) = false;
}

TEST_CASE("durable: a removal outlasts a partition after which the nodes have forgotten each other") {
  Trio all;
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.c, checked(all.c, "new"));
  all.write(all.a, cancel("db"));
  all.forget_tombstones();
  all.b.kill();
  all.c.kill();
  all.cluster.run_for(25h);
  all.b.start();
  all.c.start();
  all.heal();
  CHECK(all.listed_by_none("db"));
  CHECK(all.listed_by_all("new"));
}

TEST_CASE("durable: under a memory limit, removals take room by their number, and not by their size") {
  ClusterOptions options;
  options.settings.limits.memory = {.tombstone_bytes = 5'000, .archive_bytes = 150'000, .whole_archive_bytes = 2'500};
  Trio all(options);
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.a, cancel("db"));
  const int later_removals = GENERATE(100, 150);
  for (int i = 0; i < later_removals; ++i) {
    all.ask(all.a, checked(all.a, std::to_string(i), "a", {lasting_check("x", std::string(200, 'x'))}));
    all.ask(all.a, cancel(std::to_string(i)));
  }
  if (GENERATE(false, true))
    for (Machine* each : {&all.a, &all.b}) each->kill(), each->start();
  all.cluster.run_for(5s);
  const bool fits = later_removals == 100;
  CHECK((all.a.node().removed_ms(key("db")) != 0) == fits);
  all.heal();
  if (fits) CHECK(all.listed_by_none("db"));
}

TEST_CASE("durable: under a memory limit, large removals that a node learns late do not displace earlier ones") {
  ClusterOptions options;
  options.settings.limits.memory = {.archive_bytes = 60'000, .whole_archive_bytes = 0};
  options.settings.tombstone_retention = 20s;
  Trio all(options);
  all.write(all.a, cancel("db"));
  all.cluster.run_for(2min);
  const bool knew_instances = GENERATE(false, true);
  if (!knew_instances) all.split();
  for (int i = 0; i < 40; ++i)
    all.write(all.a, checked(all.a, std::to_string(i), "a", {lasting_check("x", std::string(200, 'x'))}));
  all.split();
  for (int i = 0; i < 40; ++i) all.ask(all.a, cancel(std::to_string(i)));
  all.cluster.run_for(30s);
  all.heal();
  for (const char* id : {"db", "0", "39"}) {
    CHECK(all.c.node().removed_ms(key(id)) != 0);
    CHECK(all.listed_by_none(id));
  }
}

TEST_CASE("durable: under a memory limit, removals of unknown ids do not displace those of instances") {
  ClusterOptions options;
  options.settings.limits.memory = {.tombstone_bytes = 0, .archive_bytes = 50'000, .whole_archive_bytes = 0};
  Trio all(options);
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.a, cancel("db"));
  if (GENERATE(false, true))
    for (Machine* each : {&all.a, &all.b}) each->kill(), each->start();
  all.cluster.run_for(30s);
  for (int i = 0; i < 200; ++i)
    all.ask(all.a, core::Cancel{.key = key("unknown" + std::to_string(i)), .even_if_unknown = true});
  all.cluster.run_for(5s);
  for (Machine* each : {&all.a, &all.b}) {
    CHECK(each->node().removed_ms(key("db")) != 0);
    CHECK(each->node().removed_ms(key("unknown0")) == 0);
    CHECK(each->node().removed_ms(key("unknown199")) != 0);
  }
  all.heal();
  CHECK(all.listed_by_none("db"));
}

TEST_CASE("durable: under a memory limit, removals of instances leave half of the room to those of unknown ids") {
  ClusterOptions options;
  options.settings.limits.memory = {.tombstone_bytes = 0, .archive_bytes = 50'000, .whole_archive_bytes = 0};
  Trio all(options);
  all.split();
  all.write(all.c, checked(all.c, "unknown0"));
  for (int i = 0; i < 15; ++i)
    all.ask(all.a, core::Cancel{.key = key("unknown" + std::to_string(i)), .even_if_unknown = true});
  for (int i = 0; i < 100; ++i) {
    all.ask(all.a, checked(all.a, std::to_string(i)));
    all.ask(all.a, cancel(std::to_string(i)));
  }
  all.cluster.run_for(5s);
  CHECK(all.a.node().removed_ms(key("0")) == 0);
  all.heal();
  CHECK(all.listed_by_none("unknown0"));
}

TEST_CASE("durable: one disk is enough, and a node with its own waits for no other") {
  Trio all;
  const DiskHealth broken = GENERATE(DiskHealth::fails, DiskHealth::hangs);
  all.a.set_disk_health(broken);
  all.b.set_disk_health(broken);
  CHECK(all.ask(all.c, checked(all.c, "own")).result == core::Result::created);
  CHECK(all.took < 7ms);
  const core::Outcome outcome = all.ask(all.a, checked(all.a, "other"));
  REQUIRE(outcome.result == core::Result::created);
  CHECK(all.c.disk().has_stored(key("other"), outcome.state.entry->record.registration->version));
}

TEST_CASE("durable: without a disk, drains warn, removals fail until they are stored, and leases do not wait") {
  Trio all;
  const DiskHealth broken = GENERATE(DiskHealth::fails, DiskHealth::hangs);
  for (Machine* each : {&all.a, &all.b, &all.c}) each->set_disk_health(broken);
  const core::Outcome drained = all.ask(all.a, draining("why"));
  CHECK((drained.result == core::Result::ok && drained.not_stored && all.took < 1s));
  CHECK(all.all_show("drain", "why"));
  for (const core::Command& command :
       std::vector<core::Command>{registration("lease"), core::Renew{key("lease")}, cancel("lease"),
                                  reporting("db", "x", model::CheckState::failing)}) {
    CHECK(core::executed(all.ask(all.a, command).result));
    CHECK(all.took == 0s);
  }
  CHECK(all.ask(all.a, checked(all.a, "new")).result == core::Result::check_refused);
  for (Machine* each : {&all.a, &all.a, &all.b})
    CHECK(all.ask(*each, cancel("db")).result == core::Result::check_refused);
  all.cluster.run_for(100ms);
  CHECK(all.listed_by_none("db"));
  all.c.set_disk_health(DiskHealth::works);
  all.cluster.run_for(1s);
  CHECK(all.ask(all.a, cancel("db")).result == core::Result::unknown_instance);
}

TEST_CASE("durable: a repeated write wakes no reader") {
  Trio all;
  const auto write_all = [&] {
    all.write(all.a, checked(all.a, "db"));
    all.write(all.a, draining("why"));
    all.write(all.a, core::PatchMetadata{key("db"), {{"weight", "0"}}});
    return std::pair(all.a.node().revision(), all.b.node().revision());
  };
  const auto revisions = write_all();
  CHECK(write_all() == revisions);
}

TEST_CASE("durable: a removal's time does not fence the incarnations of a client") {
  Trio all;
  all.write(all.a, cancel("db"));
  all.cluster.run_for(12min);
  for (const core::Incarnation incarnation : {1u, 2u}) {
    all.write(all.a, registration("db", incarnation));
    CHECK(all.listed_by_all("db"));
    all.write(all.b, cancel("db"));
    CHECK(all.listed_by_none("db"));
    CHECK(all.ask(all.c, registration("db", incarnation)).result == core::Result::cancelled);
  }
}

TEST_CASE("durable: the end of maintenance ends only maintenance at the other side") {
  Trio all;
  const bool is_maintenance = GENERATE(true, false);
  all.split();
  all.write(all.c, is_maintenance ? core::drain_for(key("db"), {.of_instance = {"update"}}) : draining("operator"));
  all.write(all.a, core::ClearOverride{.key = key("db"), .unseen_purpose = core::Purpose::instance_maintenance});
  all.heal();
  CHECK(all.all_show("drain", is_maintenance ? "" : "operator"));
}

TEST_CASE("durable: a removal of a check that is applied late does not win over a later addition") {
  Trio all;
  all.split();
  const auto asked_ms = static_cast<core::Incarnation>(all.a.now().wall_ms);
  all.cluster.run_for(1s);
  all.write(all.c, adding(all.c, "db", lasting_check("x", "again")));
  all.write(all.a, checked(all.a, "db", "unused", {}, {{"x", "y"}, true, asked_ms}));
  all.heal();
  CHECK(all.all_show("x", "again"));
  CHECK(all.all_show("y", ""));
}

TEST_CASE("durable: a report that changes nothing at its node wins over an earlier one") {
  Trio all;
  all.split();
  all.write(all.a, reporting("db", "x", model::CheckState::failing));
  all.write(all.c, reporting("db", "x", model::CheckState::passing));
  all.heal();
  CHECK(all.all_show("status", "UP"));
}

TEST_CASE("durable: a node defends what it saw pass before its restart") {
  CHECK_NOTHROW(remove_at_one_side(/*other_restarts=*/true));
}

TEST_CASE("durable: a restart keeps the order of writes while the versions are ahead of the clocks") {
  Trio all;
  all.a.kill();
  all.a.clock().step_wall(150s);
  all.a.start();
  all.write(all.a, checked(all.a, "ahead"));
  all.a.kill();
  all.cluster.run_for(2s);
  all.write(all.b, draining("why"));
  all.c.kill();
  all.split();
  all.cluster.run_for(20s);
  all.c.start();
  all.write(all.b, cancel("db"));
  all.write(all.c, checked(all.c, "db"));
  all.heal();
  CHECK(lists(all.b, key("db")));
}

TEST_CASE("durable: checks that come and go do not grow a record") {
  Trio all;
  for (int i = 0; i < 100; ++i) {
    all.write(all.a, adding(all.a, "db", lasting_check(std::to_string(i))));
    all.write(all.b, removing(all.b, "db", std::to_string(i)));
  }
  const core::EntryPtr entry = all.c.node().instance(key("db")).entry;
  CHECK(entry->record.extensions->size() < 40);
  CHECK(core::checks_of(entry->record).size() == 2);
}

TEST_CASE("random marks and restarts at three sides leave the latest mark") {
  for_seeds(30, [](std::uint64_t seed) {
    Trio all;
    Random random(seed);
    bool enabled = true;
    std::string weight;
    all.split();
    all.cluster.cut_both(0, 1);
    for (int step = 0; step < 8; ++step) {
      Machine& at = all.cluster.machine(random.below(3));
      if (step > 0 && random.below(2) == 0) {
        restart_program(all, at, /*inherits=*/true);
      } else {
        enabled = random.below(2) == 0;
        weight = std::to_string(step);
        set_mark(all, at, enabled, weight);
      }
    }
    all.cluster.heal(0, 1);
    all.cluster.heal(1, 0);
    if (random.below(2) == 0) all.cluster.run_for(5s);
    all.heal();
    demand(all.all_show("weight", weight), "an earlier weight has won");
    for (const std::size_t node : all.cluster.members())
      demand(core::override_value(all.cluster.node(node).instance(key("db")).entry->record).has_value() != enabled,
             "an earlier status has won");
  });
}

TEST_CASE("durable: a mark does not pass a life that has inherited nothing") {
  Trio all;
  all.split();
  set_mark(all, all.a, /*enabled=*/false, "5");
  restart_program(all, all.c, /*inherits=*/false);
  restart_program(all, all.c, /*inherits=*/true);
  all.heal();
  CHECK(all.all_show("weight", ""));
  CHECK_FALSE(core::override_value(all.a.node().instance(key("db")).entry->record));
}

TEST_CASE("durable: an end by reason ends only earlier drains with that reason, also across a restart") {
  Trio all;
  const std::string reason = GENERATE("update", "update 2");
  const bool is_later = GENERATE(false, true);
  const std::size_t restarts_at = GENERATE(0u, 2u);
  all.split();
  all.write(all.c, draining(reason));
  for (int i = 0; i < 40; ++i)
    all.ask(all.a, core::ClearOverride{.key = key("db"), .reason = i == 24 ? "update" : std::to_string(i)});
  CHECK(all.a.node().instance(key("db")).entry->record.extensions->size() < 30);
  if (is_later) all.write(all.c, draining(reason));
  restart_program(all, all.cluster.machine(restarts_at), /*inherits=*/false);
  all.heal();
  CHECK(all.all_show("drain", reason == "update" && !is_later ? "" : reason));
}

TEST_CASE("durable: a removal outlasts an absence of almost seven days") {
  Trio all;
  all.split();
  all.write(all.c, checked(all.c, "db", "moved"));
  all.write(all.c, checked(all.c, "new"));
  all.write(all.a, cancel("db"));
  // To run through the week would take minutes. So it passes while all nodes are down, except for its end.
  for (Machine* each : {&all.a, &all.b, &all.c}) {
    each->save();
    each->kill();
    each->clock().step_wall(7 * 24h - 15min);
  }
  all.a.start();
  all.b.start();
  const bool in_time = GENERATE(true, false);
  all.cluster.run_for(in_time ? 14min : 16min);
  CHECK((all.a.node().removed_ms(key("db")) != 0) == in_time);
  all.c.start();
  all.heal();
  CHECK(all.listed_by_all("new"));
  if (in_time) CHECK(all.listed_by_none("db"));
}

TEST_CASE("durable: a node that was away for over a week brings back nothing that its peers have deregistered") {
  Trio all;
  model::CheckOutcome outcome = model::CheckOutcome::passed;
  all.c.check_by([&](const auto&) { return model::CheckResult{outcome}; });
  const bool has_snapshot = GENERATE(true, false);
  all.c.save();
  all.write(all.c, checked(all.c, "web", "a", {{.kind = model::CheckKind::tcp, .id = "port"}}));
  all.write(all.c, checked(all.c, "job", "a", {{.kind = model::CheckKind::ttl, .interval_s = 30, .id = "ttl"}}));
  all.write(all.c, checked(all.c, "kept"));
  if (has_snapshot) all.c.save();
  all.split();
  all.write(all.c, checked(all.c, "new"));
  all.write(all.c, core::PatchMetadata{key("db"), {{"weight", "5"}}});
  all.c.kill();
  for (const char* id : {"db", "web", "job"}) all.write(all.a, cancel(id));
  for (Machine* each : {&all.a, &all.b}) each->save(), each->kill();
  for (Machine* each : {&all.a, &all.b, &all.c}) each->clock().step_wall(7 * 24h - 15min);
  all.a.start();
  all.b.start();
  all.cluster.run_for(16min);
  REQUIRE(all.a.node().removed_ms(key("db")) == 0);
  const bool starts_alone = GENERATE(false, true);
  CAPTURE(has_snapshot, starts_alone);
  if (!starts_alone) all.cluster.heal_all();
  outcome = model::CheckOutcome::refused;
  all.c.start();
  all.cluster.run_for(2min);
  all.heal();
  for (const char* id : {"db", "web", "job"}) {
    CAPTURE(id);
    CHECK(all.listed_by_none(id));
  }
  CHECK(all.listed_by_all("kept"));
  CHECK(all.listed_by_all("new"));
}

}  // namespace muster::sim::durable
