#include <catch2/catch.hpp>

#include <algorithm>
#include <functional>
#include <map>
#include <string>

#include "server/core/values/checked_record.hpp"
#include "tests/sim/cluster/program.hpp"

// Goal: the status of a checked instance follows the instance, and no fault of a node or its network changes it.
// Method: simulated nodes check every 10 s. Each test decides what each node sees of each instance.
namespace muster::sim {
namespace {

using model::CheckOutcome;

ClusterOptions with_checks(std::size_t machines, std::uint64_t seed) {
  ClusterOptions options{.seed = seed, .machines = machines, .settings = {}, .wire = {}, .snapshot_period = 5s};
  options.settings.checks.allow = {*model::parse_ip_network("10.0.0.0/8")};
  options.settings.self_preservation.preserve_max_infrastructure = 2min;
  return options;
}

core::Register checked_registration(unsigned number, const model::Check& check = {model::CheckKind::tcp},
                                    model::Metadata metadata = {}) {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.1." + std::to_string(number);
  instance.metadata = std::move(metadata);
  instance.checks = {check};
  return {.key = key(std::to_string(number)), .payload = model::pack(instance)};
}

struct Databases : Programs {
  explicit Databases(unsigned count, std::size_t machines = 3, std::uint64_t seed = 1)
      : Programs(0, with_checks(machines, seed)) {
    for (std::size_t i = 0; i < machines; ++i) {
      cluster.machine(i).check_by([this, i](const core::CheckTarget& target) {
        ++runs[i];
        const auto number = static_cast<unsigned>(std::stoul(target.address.substr(target.address.rfind('.') + 1)));
        return model::CheckResult{seen(i, number), 0, target.address == moved_to[i] ? "" : moved_to[i]};
      });
    }
    if (machines == 0) throw std::invalid_argument("the instances need a node");
    for (unsigned i = 0; i < count; ++i) cluster.machine(i % machines).ask(checked_registration(i));
    cluster.run_for(11s);
  }

  void restart_all() {
    for (const std::size_t node : cluster.members()) cluster.machine(node).kill();
    for (const std::size_t node : cluster.members()) cluster.machine(node).start();
    cluster.run_for(1s);
  }
  /// All nodes see this of the first `count` instances.
  void fail(unsigned count, CheckOutcome outcome) {
    seen = [=](std::size_t, unsigned number) { return number < count ? outcome : CheckOutcome::passed; };
  }
  /// One node sees this of all instances.
  void blind(std::size_t node, CheckOutcome outcome) {
    seen = [=](std::size_t at, unsigned) { return at == node ? outcome : CheckOutcome::passed; };
  }
  void heal() { fail(0, CheckOutcome::passed), cluster.heal_all(); }
  std::size_t owner(const std::string& id = "0") {
    for (const std::size_t i : cluster.members())
      if (cluster.machine(i).answers() && cluster.node(i).owns_check(key(id))) return i;
    FAIL("no node owns the check");
    return 0;
  }
  std::optional<core::Evidence> evidence(std::size_t node, const std::string& id = "0") {
    return cluster.machine(node).ask(core::ReadInstance{key(id)})->state.evidence;
  }
  std::string address(std::size_t node) {
    return core::check_target_of(*cluster.node(node).instance(key("0")).entry->record.registration->payload).address;
  }
  std::size_t changes_at(std::size_t node) { return cluster.machine(node).changes().size(); }

  std::function<CheckOutcome(std::size_t node, unsigned number)> seen = [](auto, auto) { return CheckOutcome::passed; };
  std::map<std::size_t, std::size_t> runs;
  std::map<std::size_t, std::string> moved_to;  ///< the address that a node finds for host names
};

}  // namespace

TEST_CASE("checks: an instance is STARTING until its first result, and stays without a renewal or a write") {
  Databases all(0, GENERATE(1u, 3u));
  CHECK(all.cluster.machine(0).ask(checked_registration(0))->state.entry->visible == model::Status::starting);
  all.cluster.run_for(500ms);
  CHECK(all.all_show("0", model::Status::up));
  CHECK(all.evidence(0) == core::Evidence::check_passed);
  const auto known = all.cluster.node(0).known();
  all.cluster.run_for(3min);
  CHECK(all.all_show("0", model::Status::up));
  CHECK(all.cluster.node(0).known() == known);
  CHECK(all.cluster.node(0).gauges().late == 0);
}

TEST_CASE("checks: one node runs each check, all nodes take a share, and all know the last result") {
  Databases all(60);
  all.runs.clear();
  all.cluster.run_for(100s);
  CHECK(all.runs[0] + all.runs[1] + all.runs[2] == 600);
  for (const std::size_t node : {0u, 1u, 2u}) {
    CHECK(all.runs[node] >= 100);
    const core::LastCheck last = all.cluster.node(node).last_check(key("0"));
    CHECK(last.result.passed());
    CHECK(last.node == all.cluster.machine(all.owner()).origin().node);
  }
}

TEST_CASE("checks: a refusal or a bad status is DOWN even for the only instance, until it passes again") {
  const std::size_t nodes = GENERATE(1u, 2u, 3u);
  Databases all(1, nodes);
  all.fail(1, GENERATE(CheckOutcome::refused, CheckOutcome::http_status, CheckOutcome::bad_response));
  all.cluster.run_for(12s);
  CHECK(all.all_show("0", model::Status::down));
  CHECK(all.evidence(0) == core::Evidence::check_failed);
  CHECK((all.cluster.node(0).last_check(key("0")).witness != 0) == (nodes > 1));
  all.cluster.run_for(3min);
  CHECK(all.accusations() == nodes);
  all.heal();
  all.cluster.run_for(12s);
  CHECK(all.all_show("0", model::Status::up));
}

TEST_CASE("checks: an instance that fails every other time keeps its status") {
  Databases all(1, 1);
  bool passes = false;
  all.seen = [&](auto, auto) { return (passes = !passes) ? CheckOutcome::passed : CheckOutcome::http_status; };
  all.cluster.run_for(2min);
  CHECK(all.accusations() == 0);
}

TEST_CASE("checks: nothing is hidden while one node can reach the instance") {
  Databases all(12);
  const CheckOutcome outcome = GENERATE(CheckOutcome::refused, CheckOutcome::timed_out);
  all.seen = [=](std::size_t node, unsigned) { return node == 2 ? CheckOutcome::passed : outcome; };
  all.cluster.run_for(3min);
  CHECK(all.accusations() == 0);
}

TEST_CASE("checks: another node takes over without a change of the status") {
  const bool is_dead = GENERATE(false, true);
  const CheckOutcome outcome = GENERATE(CheckOutcome::refused, CheckOutcome::timed_out);
  Databases all(2);
  if (is_dead) all.fail(1, outcome);
  all.cluster.run_for(40s);
  const std::size_t owner = all.owner(), other = (owner + 1) % 3, changes = all.changes_at(other);
  GENERATE(false, true) ? all.cluster.machine(owner).kill() : all.cluster.machine(owner).pause();
  all.cluster.run_for(40s);
  CHECK(all.changes_at(other) == changes);
  CHECK(all.status(other, "0") == (is_dead ? model::Status::down : model::Status::up));
  is_dead ? all.heal() : all.fail(1, outcome);
  all.cluster.run_for(35s);
  CHECK(all.status(other, "0") == (is_dead ? model::Status::up : model::Status::down));
}

TEST_CASE("checks: a node that restarts learns at once who is silent, and since when") {
  Databases all(2, GENERATE(2u, 3u));
  all.fail(1, CheckOutcome::timed_out);
  all.cluster.run_for(60s);
  const std::size_t owner = all.owner(), other = owner == 0 ? 1 : 0, changes = all.changes_at(other);
  all.cluster.machine(owner).kill();
  all.cluster.run_for(1s);
  all.cluster.machine(owner).start(GENERATE(DiskFate::newest, DiskFate::lost));
  all.cluster.run_for(1500ms);
  CHECK(all.all_show("0", model::Status::down));
  all.cluster.run_for(30s);
  CHECK(all.changes_at(other) == changes);
  all.cluster.run_for(55s);
  CHECK(all.evidence(other) == core::Evidence::check_failed);
}

TEST_CASE("checks: a node that was cut off does not pass its blindness on to its peers") {
  Databases all(20);
  all.cut_off(0);
  all.seen = [](std::size_t node, unsigned number) {
    return node == 0 && number < 4 ? CheckOutcome::timed_out : CheckOutcome::passed;
  };
  all.cluster.run_for(40s);
  all.cluster.run_for(std::chrono::seconds(GENERATE(range(0, 10, 2))));
  all.cluster.machine(1).kill();
  all.heal();
  all.cluster.machine(1).start();
  all.cluster.run_for(6s);
  CHECK(all.cluster.node(0).gauges().late == 0);
  for (const std::size_t node : {1u, 2u})
    CHECK(std::ranges::none_of(all.cluster.machine(node).changes(),
                               [](const Machine::Happened& each) { return each.change.entry->presumed_dead(); }));
}

TEST_CASE("checks: a node without a link to the owner still follows a silent instance") {
  Databases all(2);
  const std::size_t owner = all.owner();
  const bool was_silent = GENERATE(false, true);
  all.fail(was_silent ? 1 : 0, CheckOutcome::timed_out);
  all.cluster.run_for(30s);
  all.cluster.cut_both(owner, (owner + GENERATE(1u, 2u)) % 3);
  all.fail(was_silent ? 0 : 1, CheckOutcome::timed_out);
  all.cluster.run_for(45s);
  CHECK(all.all_show("0", was_silent ? model::Status::up : model::Status::down));
}

TEST_CASE("checks: a status that was set to UP does not hide a failure") {
  Databases all(1, GENERATE(1u, 3u));
  for (const model::Status status : {model::Status::out_of_service, model::Status::up})
    all.cluster.machine(0).ask(core::SetOverride{.key = key("0"), .value = status, .kind = core::OverrideKind::status});
  all.fail(1, CheckOutcome::refused);
  all.cluster.run_for(12s);
  CHECK(all.all_show("0", model::Status::down));
  all.heal();
  all.cluster.run_for(12s);
  CHECK(all.all_show("0", model::Status::up));
}

TEST_CASE("checks: the end of a set status does not wait for a registration that never comes") {
  Databases all(1, 1);
  Machine& node = all.cluster.machine(0);
  node.ask(core::SetStatus{key("0"), model::Status::starting});
  node.ask(core::SetOverride{.key = key("0"), .value = model::Status::up, .kind = core::OverrideKind::status});
  node.ask(core::ClearOverride{.key = key("0"), .kind = core::OverrideKind::status});
  CHECK(all.status(0, "0") == model::Status::up);
}

TEST_CASE("checks: the copy that a Java server sends back does not replace the check by a lease") {
  Databases all(1, 1);
  core::Register copy = registration("0");
  copy.incarnation.reset();
  copy.dirty_ms = all.cluster.machine(0).now().wall_ms;
  all.cluster.machine(0).ask(copy, std::make_shared<const core::Caller>(core::Caller{.gateway = "10.9.0.1"}));
  all.cluster.run_for(2min);
  CHECK(all.all_show("0", model::Status::up));
}

TEST_CASE("checks: an instance follows its host name within checks.allow, also with the kind none") {
  Databases all(0, 1);
  const model::Check check{.kind = GENERATE(model::CheckKind::tcp, model::CheckKind::none), .resolve = true};
  all.cluster.machine(0).ask(checked_registration(0, check));
  for (const char* address : {"10.0.2.0", "192.0.2.0"}) {
    all.moved_to[0] = address;
    all.cluster.run_for(11s);
    CHECK(all.address(0) == "10.0.2.0");
  }
}

TEST_CASE("checks: a cut-off node that follows a host name does not undo a newer registration") {
  Databases all(0);
  all.cluster.machine(0).ask(checked_registration(0, {.kind = model::CheckKind::tcp, .resolve = true}));
  all.cluster.run_for(1s);
  all.cut_off(0);
  all.cluster.machine(1).ask(checked_registration(0));
  all.moved_to[0] = "10.0.2.0";
  all.cluster.run_for(25s);
  REQUIRE(all.address(0) == "10.0.2.0");
  all.heal();
  all.cluster.run_for(20s);
  for (const std::size_t node : {0u, 1u, 2u}) CHECK(all.address(node) == "10.0.1.0");
}

TEST_CASE("checks: a silent instance is hidden at all nodes if enough others are left") {
  Databases all(GENERATE(2u, 20u), GENERATE(1u, 3u));
  all.fail(1, CheckOutcome::timed_out);
  all.cluster.run_for(30s);
  CHECK(all.all_show("0", model::Status::down));
  CHECK(all.all_show("1", model::Status::up));
  CHECK(all.evidence(0) == core::Evidence::check_silent);
  all.heal();
  all.cluster.run_for(11s);
  CHECK(all.all_show("0", model::Status::up));
  CHECK(all.cluster.node(0).gauges().late == 0);
}

TEST_CASE("checks: a firewall at all nodes hides nothing until the time limit") {
  const unsigned count = GENERATE(1u, 2u, 20u);
  Databases all(count, GENERATE(1u, 3u), GENERATE(1u, 2u));
  all.fail(count, CheckOutcome::timed_out);
  all.cluster.run_for(110s);
  CHECK(all.accusations() == 0);
  CHECK(all.evidence(0) == core::Evidence::check_short);
  all.cluster.run_for(40s);
  CHECK(all.all_show("0", model::Status::down));
  CHECK(all.evidence(0) == core::Evidence::check_failed);
  CHECK(all.cluster.node(0).gauges().late == 0);
}

TEST_CASE("checks: a node that is cut off hides nothing, neither then nor after the heal") {
  Databases all(GENERATE(1u, 20u), GENERATE(2u, 3u));
  const std::size_t node = all.owner();
  all.cut_off(node);
  all.blind(node, GENERATE(CheckOutcome::refused, CheckOutcome::timed_out));
  all.cluster.run_for(3min);
  all.heal();
  all.cluster.run_for(1min);
  CHECK(all.accusations() == 0);
  CHECK(all.cluster.node(node).gauges().late == 0);
}

TEST_CASE("checks: the last node still finds a dead instance") {
  Databases all(1);
  const bool peers_ended = GENERATE(false, true);
  for (const std::size_t node : {1u, 2u})
    peers_ended ? all.cluster.machine(node).kill() : all.cluster.machine(node).pause();
  if (!peers_ended) all.cluster.run_for(15s);
  all.fail(1, CheckOutcome::refused);
  all.cluster.run_for(25s);
  CHECK(all.status(0, "0") == model::Status::down);
}

TEST_CASE("checks: the time-outs of a node that is behind do not count") {
  Databases all(2, 1);
  all.cluster.machine(0).deliver(core::Backlog{true});
  all.fail(1, CheckOutcome::timed_out);
  all.cluster.run_for(2min);
  CHECK(all.evidence(0) == core::Evidence::check_passed);
}

TEST_CASE("checks: registering again keeps the status, unless the port changes") {
  Databases all(2);
  all.fail(1, CheckOutcome::refused);
  all.cluster.run_for(12s);
  for (const unsigned number : {0u, 1u}) {
    const model::Status status = number == 0 ? model::Status::down : model::Status::up;
    Machine& node = all.cluster.machine(1);
    CHECK(node.ask(checked_registration(number))->result == core::Result::unchanged);
    CHECK(node.ask(core::Renew{key(std::to_string(number))})->result == core::Result::unchanged);
    CHECK(node.ask(checked_registration(number, {model::CheckKind::http, 5}, {{"a", "b"}}))->state.entry->visible ==
          status);
    const model::Check other_port{.kind = model::CheckKind::tcp, .port = 9};
    CHECK(node.ask(checked_registration(number, other_port))->state.entry->visible == model::Status::starting);
  }
}

TEST_CASE("checks: a result never brings back a cancelled instance, and its checks end") {
  Databases all(1);
  all.fail(1, CheckOutcome::refused);
  all.cluster.run_for(12s);
  all.cut_off(0);
  all.cluster.machine(1).ask(cancel("0"));
  all.fail(0, CheckOutcome::passed);
  all.cluster.run_for(30s);
  REQUIRE(all.status(0, "0") == model::Status::up);
  all.heal();
  all.cluster.run_for(10s);
  CHECK(all.listed_by_none("0"));
  all.runs.clear();
  all.cluster.run_for(1min);
  CHECK(all.runs.empty());
}

TEST_CASE("checks: an instance can change between a lease and a check") {
  Databases all(0);
  all.cluster.machine(0).ask(registration("0"));
  all.cluster.run_for(10s);
  core::Register with_check = checked_registration(0, {model::CheckKind::none});
  all.cluster.machine(1).ask(with_check);
  all.cluster.run_for(5min);
  CHECK(all.all_show("0", model::Status::up));
  CHECK(all.evidence(0) == core::Evidence::not_checked);
  CHECK(all.runs.empty());
  core::Register with_lease = registration("0");
  with_lease.incarnation.reset();
  all.cluster.machine(2).ask(with_lease);
  all.cluster.run_for(1min);
  CHECK(all.listed_by_none("0"));
  CHECK(all.cluster.node(0).gauges().checked_instances == 0);
}

TEST_CASE("checks: after random faults of nodes and links, exactly the dead are DOWN, and no live one ever was") {
  Databases all(8, 3, GENERATE(range(1u, 9u)));
  all.fail(3, CheckOutcome::refused);
  Random& random = all.cluster.random();
  for (int step = 0; step < 25; ++step) {
    const std::size_t node = random.below(3);
    Machine& machine = all.cluster.machine(node);
    switch (random.below(5)) {
      case 0:
        machine.alive() ? machine.kill() : machine.start();
        break;
      case 1:
        machine.answers() ? machine.pause() : machine.resume();
        break;
      case 2:
        all.cluster.cut(node, (node + 1) % 3);
        break;
      case 3:
        all.cut_off(node);
        break;
      default:
        all.cluster.heal_all();
    }
    all.cluster.run_for(std::chrono::seconds(random.below(20)));
  }
  all.cluster.heal_all();
  for (const std::size_t node : {0u, 1u, 2u}) {
    Machine& machine = all.cluster.machine(node);
    machine.alive() ? machine.resume() : machine.start();
  }
  all.cluster.run_for(1min);
  for (unsigned i = 0; i < 8; ++i)
    CHECK(all.all_show(std::to_string(i), i < 3 ? model::Status::down : model::Status::up));
  for (const std::size_t node : {0u, 1u, 2u}) {
    CHECK(all.cluster.node(node).content_root() == all.cluster.node(0).content_root());
    CHECK(std::ranges::none_of(all.cluster.machine(node).changes(), [](const Machine::Happened& each) {
      return each.change.entry->id >= "3" && each.change.new_status == model::Status::down;
    }));
  }
}

TEST_CASE("checks: those that were hidden earlier stay hidden while one passes, also when nodes restart") {
  const std::size_t nodes = GENERATE(1u, 3u);
  Databases all(8, nodes);
  for (const unsigned dead : {4u, 5u, 7u}) {
    all.fail(dead, CheckOutcome::timed_out);
    all.cluster.run_for(32s);
    for (unsigned i = 0; i < dead; ++i) CHECK(all.all_show(std::to_string(i), model::Status::down));
  }
  CHECK(all.accusations() == 7 * nodes);
  CHECK(all.cluster.node(0).troubled_services().mostly_silent.size() == 1);
  all.cluster.run_for(6s);
  all.restart_all();
  for (unsigned i = 0; i < 7; ++i) CHECK(all.all_show(std::to_string(i), model::Status::down));
}

TEST_CASE("checks: a service that fails open is reported although one instance passes") {
  Databases all(8);
  all.fail(7, CheckOutcome::timed_out);
  all.cluster.run_for(30s);
  CHECK(all.accusations() == 0);
  CHECK(all.cluster.node(0).troubled_services().checks_time_out.size() == 1);
}

TEST_CASE("checks: a slow firewall empties no service, and the earlier dead are hidden again when it is lifted") {
  Databases all(3, GENERATE(1u, 3u));
  for (const unsigned blocked : {1u, 2u, 3u}) {
    all.fail(blocked, CheckOutcome::timed_out);
    all.cluster.run_for(30s);
  }
  for (const char* id : {"0", "1", "2"}) CHECK(all.all_show(id, model::Status::up));
  CHECK(all.cluster.node(0).troubled_services().checks_time_out.size() == 1);
  all.fail(1, CheckOutcome::timed_out);
  all.cluster.run_for(13s);
  CHECK(all.all_show("0", model::Status::down));
  CHECK(all.all_show("1", model::Status::up));
  CHECK(all.cluster.node(0).troubled_services().checks_time_out.empty());
}

}  // namespace muster::sim
